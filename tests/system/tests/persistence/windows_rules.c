/* Preloaded on Linux, this library aborts a process that makes a file call which Windows refuses. */
#define _GNU_SOURCE
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static void require(int holds, const char *rule) {
    if (holds) return;
    fprintf(stderr, "Windows refuses this: %s\n", rule);
    abort();
}

static int is_read_only(int fd) {
    struct stat file;
    return !fstat(fd, &file) && S_ISREG(file.st_mode) && (fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY;
}

/* On Windows, Rust's append mode gives a handle without write access. */
static int appends(int fd) { return fcntl(fd, F_GETFL) & O_APPEND; }

/* Does this descriptor hold a lock? Only on Unix does a node lock a file that it replaces: nodes.conf. */
static int holds_lock(const char *fd) {
    char path[300], info[1024] = {0};
    snprintf(path, sizeof path, "/proc/self/fdinfo/%s", fd);
    FILE *file = fopen(path, "r");
    if (!file) return 0;
    int holds = fread(info, 1, sizeof info - 1, file) && strstr(info, "FLOCK");
    fclose(file);
    return holds;
}

/* Does this process have the file open, other than for its lock? */
static int is_open(const char *path) {
    struct stat wanted, file;
    if (stat(path, &wanted)) return 0;
    DIR *fds = opendir("/proc/self/fd");
    int found = 0;
    for (struct dirent *fd; fds && !found && (fd = readdir(fds));)
        found = !fstatat(dirfd(fds), fd->d_name, &file, 0) && file.st_dev == wanted.st_dev && file.st_ino == wanted.st_ino
            && !holds_lock(fd->d_name);
    if (fds) closedir(fds);
    return found;
}

static int flush(long call, int fd) {
    require(!is_read_only(fd) && !appends(fd), "FlushFileBuffers needs write access");
    return syscall(call, fd);
}

int fsync(int fd) { return flush(SYS_fsync, fd); }

int fdatasync(int fd) { return flush(SYS_fdatasync, fd); }

int ftruncate64(int fd, off64_t length) {
    require(!appends(fd), "setting the end of a file needs write access");
    return syscall(SYS_ftruncate, fd, length);
}

int flock(int fd, int operation) {
    require(!appends(fd) || (fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDWR, "LockFileEx needs read or write access");
    return syscall(SYS_flock, fd, operation);
}

/* An open file may be renamed, because Rust opens files with FILE_SHARE_DELETE. */
int rename(const char *from, const char *to) {
    require(!is_open(to), "MoveFileEx does not replace an open file");
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

int unlink(const char *path) {
    require(!is_open(path), "a deleted file keeps its name until it is closed");
    return unlinkat(AT_FDCWD, path, 0);
}
