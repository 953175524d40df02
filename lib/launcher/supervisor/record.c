/* SPDX-License-Identifier: MIT */
/* Stores the events of the run soon after they happen. An idle cluster causes no wake-up. */
#include "supervisor/record.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "shm/history.h"

enum {
    BATCH_MS = 50,   /* A ring overflows in this time only at 20,000 records a second. */
    RETRY_MS = 1000, /* after a failed write */
    STACK_BYTES = 256 << 10
};

/* This thread makes record->fd readable when the bell (the futex of the status table) rings. After
 * the last ring it does so once more, when the sample of the commit index is complete. */
static void *forward_bell(void *context)
{
    const struct raft_supervisor_record *record = context;
    for (bool has_rung = true;;) {
        (void)poll(nullptr, 0, BATCH_MS);
        uint32_t bell = raft_shm_bell(record->shm);
        (void)eventfd_write(record->fd, 1); /* It fails only if it is readable already. */
        has_rung = raft_shm_bell_wait(
            record->shm, bell, has_rung ? UINT64_C(1000000) * RAFT_SHM_HISTORY_MS : UINT64_MAX);
    }
    return nullptr;
}

void raft_supervisor_record_start(struct raft_supervisor_record *record,
                                  const struct raft_paths *paths, const struct raft_shm *shm)
{
    pthread_attr_t attributes;
    pthread_t thread;
    *record = (struct raft_supervisor_record){
        .paths = paths,
        .shm = shm,
        .writer = raft_archive_writer_create(paths->data, shm, RAFT_ARCHIVE_BYTES),
        .fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
        .deadline = raft_clock_ms()};

    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, STACK_BYTES);
    pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    if (record->fd >= 0 && pthread_create(&thread, &attributes, forward_bell, record) != 0) {
        raft_file_close(&record->fd); /* Then a deadline causes each write. */
    }
    pthread_attr_destroy(&attributes);

    raft_supervisor_record_poll(record);
}

/* Makes no file in a data folder that is being deleted. */
static void store(struct raft_supervisor_record *record, bool is_last)
{
    char spec[PATH_MAX];
    raft_paths_spec(record->paths, spec, sizeof spec);
    bool has_failed = access(spec, F_OK) != 0 || !raft_archive_write(record->writer, is_last);

    /* Log only the first of a series of failures. */
    if (has_failed && !record->has_failed) {
        fprintf(stderr, "supervisor: cannot store events in %s/record: %s\n", record->paths->data,
                strerror(errno));
    }
    record->has_failed = has_failed;
}

void raft_supervisor_record_poll(struct raft_supervisor_record *record)
{
    eventfd_t count;
    bool has_rung = record->fd >= 0 && eventfd_read(record->fd, &count) == 0;

    /* While a retry is planned, new events do not cause a write. */
    if (record->deadline != 0 ? raft_clock_ms() >= record->deadline : has_rung) {
        store(record, false);
        record->deadline = record->has_failed || record->fd < 0 ? raft_clock_ms() + RETRY_MS : 0;
    }
}

void raft_supervisor_record_stop(struct raft_supervisor_record *record)
{
    store(record, false); /* If it finds the file changed, the next call recovers. */
    store(record, true);
    raft_archive_writer_destroy(&record->writer);
}
