/* slow-syncs MS PROGRAM [ARGUMENT...]: becomes PROGRAM, and every fsync and fdatasync of it and of its children starts MS milliseconds late.
 *
 * A seccomp filter hands these two calls to a helper process, which lets each continue when it is due. Unlike a preloaded library that also
 * reaches programs in Go. Unlike strace it stops no thread for any other call or signal. Syncs wait side by side, as on a network disk.
 * Needs Linux 5.19, and no privileges. The helper ends with PROGRAM. */
#define _GNU_SOURCE
#include <err.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sched.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* More syncs at once wait in the kernel. */
enum { MOST_WAITING = 1024 };

static const long long SECOND_NS = 1000000000;

static long long now_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * SECOND_NS + now.tv_nsec;
}

/* Returns the descriptor at which the syncs arrive. */
static int divert_syncs(void) {
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
    };
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    /* Without the second flag a signal, such as Go's for preemption, would start a sync's wait again. */
    unsigned flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
    int syncs = prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) ? -1 : (int)syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter);
    if (syncs < 0) err(1, "no seccomp filter");
    return syncs;
}

/* All syncs wait equally long, so the oldest is due first. */
static void delay(int syncs, int program, long long delay_ns) {
    static struct { __u64 id; long long due_ns; } waiting[MOST_WAITING];
    size_t first = 0, end = 0;
    /* Busy cores must not add to the delay. Only root gets this priority. */
    sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){.sched_priority = 1});
    for (;;) {
        long long left_ns = first == end ? SECOND_NS : waiting[first % MOST_WAITING].due_ns - now_ns();
        if (left_ns <= 0) {
            struct seccomp_notif_resp go = {.id = waiting[first++ % MOST_WAITING].id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
            /* Fails if the caller was killed meanwhile. */
            ioctl(syncs, SECCOMP_IOCTL_NOTIF_SEND, &go);
            continue;
        }
        struct pollfd events[] = {{program, POLLIN, 0}, {syncs, end - first < MOST_WAITING ? POLLIN : 0, 0}};
        ppoll(events, 2, &(struct timespec){left_ns / SECOND_NS, left_ns % SECOND_NS}, NULL);
        if (events[0].revents) return;
        struct seccomp_notif call = {0};
        if (events[1].revents & POLLIN && ioctl(syncs, SECCOMP_IOCTL_NOTIF_RECV, &call) == 0) {
            waiting[end % MOST_WAITING].id = call.id;
            waiting[end++ % MOST_WAITING].due_ns = now_ns() + delay_ns;
        }
    }
}

int main(int count, char **words) {
    char *rest = NULL;
    long ms = count > 2 ? strtol(words[1], &rest, 10) : 0;
    if (ms < 1 || ms > 60000 || *rest) errx(2, "usage: slow-syncs MS PROGRAM [ARGUMENT...], with 1 to 60000 ms");
    int syncs = divert_syncs(), program = (int)syscall(SYS_pidfd_open, getpid(), 0), status = 1;
    if (program < 0) err(1, "pidfd_open");
    /* A grandchild, so that PROGRAM has no child that it does not know. */
    pid_t child = fork();
    if (child == 0) {
        pid_t helper = fork();
        if (helper == 0) delay(syncs, program, ms * 1000000LL);
        _exit(helper < 0);
    }
    if (child < 0 || waitpid(child, &status, 0) < 0 || status) errx(1, "cannot start the helper");
    execvp(words[2], words + 2);
    err(127, "%s", words[2]);
}
