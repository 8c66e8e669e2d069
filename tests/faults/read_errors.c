/* Read errors for bad_disk.py, loaded by LD_PRELOAD.
 *
 * BAD_FILE   names a hard link. While it exists, reads of its file fail with EIO, under any name.
 * BAD_BYTE   is an offset. If it is set, only the reads that touch its block fail. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define NEXT(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))
#define BLOCK 4096

/* A negative offset stands for the file's position. */
static int fails(int file, off64_t offset, size_t length) {
    struct stat bad, own;
    const char *link = getenv("BAD_FILE"), *byte = getenv("BAD_BYTE");
    if (!link || stat(link, &bad) || fstat(file, &own) || bad.st_ino != own.st_ino || bad.st_dev != own.st_dev) return 0;
    if (offset < 0) offset = lseek(file, 0, SEEK_CUR);
    off64_t block = byte ? atoll(byte) / BLOCK * BLOCK : offset;
    errno = EIO;
    return offset < block + BLOCK && block < offset + (off64_t)length;
}

ssize_t read(int file, void *into, size_t length) {
    return fails(file, -1, length) ? -1 : NEXT(read)(file, into, length);
}

ssize_t pread64(int file, void *into, size_t length, off64_t offset) {
    return fails(file, offset, length) ? -1 : NEXT(pread64)(file, into, length, offset);
}

ssize_t copy_file_range(int from, off64_t *from_offset, int to, off64_t *to_offset, size_t length, unsigned flags) {
    return fails(from, -1, length) ? -1 : NEXT(copy_file_range)(from, from_offset, to, to_offset, length, flags);
}
