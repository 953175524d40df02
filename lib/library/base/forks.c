/* SPDX-License-Identifier: MIT */
/* Keeps a list of descriptors, and closes them in a handler of pthread_atfork(). */
#include "base/forks.h"

#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/lock.h"

struct private_descriptor {
    int fd;
    dev_t device;
    ino_t inode;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static bool is_watching;
static struct private_descriptor *list;
static size_t count;
static size_t room;

static void lock_list(void)
{
    raft_lock(&mutex);
}

static void unlock_list(void)
{
    raft_unlock(&mutex);
}

static void close_in_child(void)
{
    struct stat file;
    for (size_t i = 0; i < count; i++) {
        /* The number may belong to another file by this time. */
        if (fstat(list[i].fd, &file) == 0 && file.st_dev == list[i].device &&
            file.st_ino == list[i].inode) {
            (void)close(list[i].fd); /* The child has written nothing. */
        }
    }

    count = 0;
    unlock_list();
}

void raft_forks_watch(void)
{
    lock_list();
    if (!is_watching) {
        /* The list is locked during a fork(), so that the child gets it in a consistent state. */
        is_watching = pthread_atfork(lock_list, unlock_list, close_in_child) == 0;
    }
    unlock_list();
}

void raft_forks_add(int fd)
{
    struct stat file;
    raft_forks_remove(fd); /* A closed socket may have had this number. */

    lock_list();
    if (is_watching && fstat(fd, &file) == 0) {
        list = raft_array_reserve(list, &room, count + 1, sizeof *list);
        list[count++] = (struct private_descriptor){fd, file.st_dev, file.st_ino};
    }
    unlock_list();
}

void raft_forks_remove(int fd)
{
    lock_list();
    for (size_t i = 0; i < count; i++) {
        if (list[i].fd == fd) {
            list[i] = list[--count];
            break;
        }
    }
    unlock_list();
}
