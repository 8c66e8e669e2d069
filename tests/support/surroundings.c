/* A slow disk, a resolver and a source address for the nodes of failover.py and of chaos, loaded by LD_PRELOAD.
 *
 * SLOW_SYNC_FILE      names a file with a number. Every fsync and fdatasync takes that many milliseconds longer.
 * LONGEST_SYNCS_FILE  names a file. While it exists, each thread appends its name and the milliseconds of its longest fdatasync so far.
 * RESOLVER_DOWN_FILE  names a file. While it exists, the lookup of a name does not return.
 * SOURCE_ADDRESS      is an IPv4 address of this machine. All connections come from it.
 *
 * Names that end in ".test" are 127.0.0.1, and no other name exists: nothing reaches the machine's own resolver. */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#define NEXT(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static void pause_ms(long ms) {
    struct timespec left = {ms / 1000, ms % 1000 * 1000000};
    while (ms > 0 && nanosleep(&left, &left) == -1 && errno == EINTR) {}
}

static long sync_ms(void) {
    const char *path = getenv("SLOW_SYNC_FILE");
    int file = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (file < 0) return 0;
    char text[16] = {0};
    ssize_t length = read(file, text, sizeof text - 1);
    close(file);
    return length > 0 ? strtol(text, NULL, 10) : 0;
}

int fsync(int file) {
    pause_ms(sync_ms());
    return NEXT(fsync)(file);
}

static long now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void record_sync(long ms) {
    static __thread long longest = -1;
    const char *path = getenv("LONGEST_SYNCS_FILE");
    int file = path && ms > longest ? open(path, O_WRONLY | O_APPEND | O_CLOEXEC) : -1;
    if (file < 0) return;
    char thread[16] = {0};
    prctl(PR_GET_NAME, thread);
    longest = ms;
    dprintf(file, "%s %ld\n", thread, ms);
    close(file);
}

int fdatasync(int file) {
    long began = now_ms();
    pause_ms(sync_ms());
    int result = NEXT(fdatasync)(file);
    if (result == 0) record_sync(now_ms() - began);
    return result;
}

int connect(int socket, const struct sockaddr *to, socklen_t length) {
    const char *source = getenv("SOURCE_ADDRESS");
    struct sockaddr_in from = {.sin_family = AF_INET};
    if (source && to->sa_family == AF_INET && inet_pton(AF_INET, source, &from.sin_addr) == 1) {
        if (bind(socket, (struct sockaddr *)&from, sizeof from) == -1) return -1;
    }
    return NEXT(connect)(socket, to, length);
}

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
    const char *down = getenv("RESOLVER_DOWN_FILE"), *ending = name ? strrchr(name, '.') : NULL;
    if (ending && strcmp(ending, ".test") == 0) {
        while (down && access(down, F_OK) == 0) pause_ms(20);
        name = "127.0.0.1";
    }
    struct addrinfo numeric = hints ? *hints : (struct addrinfo){0};
    numeric.ai_flags |= AI_NUMERICHOST;
    return NEXT(getaddrinfo)(name, service, &numeric, found);
}
