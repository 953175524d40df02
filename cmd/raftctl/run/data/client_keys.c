/* SPDX-License-Identifier: MIT */
/* Reserves keys in the file `client-keys`, under a lock. */
#include "data/client_keys.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/file.h"
#include "base/random.h"
#include "base/text.h"
#include "data/client_id.h"

enum { FIRST_KEY = 1000001, KEYS_END = 2000000000, COUNT_MAX = 100000000, BLOCK = 4096 };

uint64_t client_keys_take(const struct call *call, uint64_t count)
{
    char path[PATH_MAX + 16];
    uint64_t first = 0;
    count = MIN(count, COUNT_MAX);

    raft_text_format(path, sizeof path, "%s/client-keys", call->paths.data);
    int fd = call->paths.data[0] != 0 ? open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600) : -1;
    bool is_locked = fd >= 0 && flock(fd, LOCK_EX) == 0;
    bool is_read = is_locked && pread(fd, &first, sizeof first, 0) == (ssize_t)sizeof first;

    /* Without a usable file, a random start makes it unlikely that an earlier run has used these
     * keys. */
    if (!is_read || first < FIRST_KEY || first > KEYS_END - count) {
        first = FIRST_KEY + raft_random_system() % (KEYS_END / 2);
    }

    if (is_locked) {
        uint64_t next = first + count;
        client_id_give_to_owner(fd, call->paths.data);
        /* If this fails, the next run may get the same keys, so the file is deleted. */
        if (pwrite(fd, &next, sizeof next, 0) != (ssize_t)sizeof next || fdatasync(fd) != 0) {
            (void)unlink(path);
        }
    }

    raft_file_close(&fd);
    return first;
}

uint64_t client_keys_next(const struct call *call, struct client_keys *keys)
{
    if (keys->next == keys->end) {
        keys->next = client_keys_take(call, BLOCK);
        keys->end = keys->next + BLOCK;
    }
    return keys->next++;
}
