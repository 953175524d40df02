/* SPDX-License-Identifier: MIT */
/* Maps and reads the note of disk_calls.h. */
#include "shm/disk_calls.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "shm/layout.h"
#include "shm/notes.h"

struct raft_shm_disk_calls *raft_shm_disk_calls_map(const struct raft_shm *shm, uint32_t slot)
{
    off_t offset = raft_shm_note_offset(RAFT_SHM_NOTE_DISK_CALLS, slot);
    errno = posix_fallocate(shm->fd, offset, sizeof(struct raft_shm_disk_calls));
    if (errno != 0) {
        return nullptr;
    }

    off_t in_page = offset % sysconf(_SC_PAGESIZE);
    char *page = mmap(nullptr, (size_t)in_page + sizeof(struct raft_shm_disk_calls),
                      PROT_READ | PROT_WRITE, MAP_SHARED, shm->fd, offset - in_page);
    return page != MAP_FAILED ? (struct raft_shm_disk_calls *)(page + in_page) : nullptr;
}

struct raft_shm_disk_calls raft_shm_disk_calls_read(const struct raft_shm *shm, uint32_t slot)
{
    /* A note that was never written may lie beyond the end of the file. */
    struct raft_shm_disk_calls calls = {};
    (void)!pread(shm->fd, &calls, sizeof calls,
                 raft_shm_note_offset(RAFT_SHM_NOTE_DISK_CALLS, slot));
    return calls;
}

bool raft_shm_disk_calls_have_met(const struct raft_shm *shm, uint64_t fault)
{
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        const struct raft_shm_disk_calls calls = raft_shm_disk_calls_read(shm, slot);
        for (uint32_t place = 0; place < RAFT_FAULTS_MAX; place++) {
            if (calls.met[place] == fault) {
                return true;
            }
        }
    }
    return false;
}
