/* Preloaded into a process that writes a database. At each fsync, it prints the file descriptor and stops the whole
 * process, so that the parent can inspect the files. The parent then writes one byte to standard input: 0 for success,
 * or an error number. The real fsync is never called.
 */
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static pthread_mutex_t order = PTHREAD_MUTEX_INITIALIZER;

int fsync(int fd) {
    unsigned char error;
    pthread_mutex_lock(&order);
    dprintf(1, "stopped child syncs %d\n", fd);
    raise(SIGSTOP);
    if (read(0, &error, 1) != 1) abort();
    pthread_mutex_unlock(&order);
    errno = error;
    return error == 0 ? 0 : -1;
}

int fdatasync(int fd) { return fsync(fd); }
