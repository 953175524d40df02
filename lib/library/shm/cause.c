/* SPDX-License-Identifier: MIT */
/* Times a node's disk writes, and diagnoses why it makes no progress. */
#include "shm/cause.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/text.h"
#include "base/units.h"
#include "raft/known.h"
#include "raft/persist.h"
#include "shm/layout.h"
#include "shm/node_notes.h"

enum {
    PPM = 1000000,              /* the unit of the clock's rate */
    WRITE_RECENT_US = 10000000, /* older writes are ignored */
    OVERLOAD_US = 10000000,     /* a refused write counts as a cause for this long */
    COMMIT_WAIT_US = 2000000,   /* a commit may take this long on a busy machine */
    SEND_RECENT_US = 1000000    /* a refused datagram counts as a cause for this long */
};

/* -- the writes ---------------------------------------------------------------------------------*/

static uint64_t load(const raft_shm_word *word)
{
    return atomic_load_explicit(word, memory_order_relaxed);
}

static void store(raft_shm_word *word, uint64_t value)
{
    atomic_store_explicit(word, value, memory_order_relaxed);
}

void raft_shm_disk_clear(struct raft_shm *shm, uint32_t slot)
{
    ASSERT(shm->writable && slot < RAFT_NODES_MAX);
    struct raft_shm_disk_cell *cell = &shm->table->disks[slot];
    store(&cell->began, 0);
    store(&cell->ended, 0);
    store(&cell->count, 0);
    store(&cell->refused, 0);
}

void raft_shm_note_overload(struct raft_shm *shm, uint32_t slot)
{
    store(&shm->table->disks[slot].refused, raft_shm_boottime());
}

void raft_shm_disk_begin(struct raft_shm *shm, uint32_t slot)
{
    store(&shm->table->disks[slot].began, raft_shm_boottime());
}

void raft_shm_disk_end(struct raft_shm *shm, uint32_t slot)
{
    struct raft_shm_disk_cell *cell = &shm->table->disks[slot];
    uint64_t now = raft_shm_boottime();
    uint64_t count = load(&cell->count);

    store(&cell->took[count % RAFT_SHM_WRITES], now - load(&cell->began));
    store(&cell->count, count + 1);
    store(&cell->ended, now);
    store(&cell->began, 0);
}

/* Returns the microseconds from `then` to now; both are in nanoseconds. */
static uint64_t elapsed_us(uint64_t then, uint64_t now)
{
    return now > then ? (now - then) / 1000 : 0;
}

void raft_shm_disk_read(const struct raft_shm *shm, uint32_t slot, struct raft_shm_disk *disk)
{
    ASSERT(slot < RAFT_NODES_MAX);
    const struct raft_shm_disk_cell *cell = &shm->table->disks[slot];
    uint64_t now = raft_shm_boottime();
    uint64_t began = load(&cell->began);
    uint64_t count = load(&cell->count);
    *disk = (struct raft_shm_disk){.present = began != 0 ? elapsed_us(began, now) : 0};
    if (count == 0) {
        return;
    }

    disk->age = elapsed_us(load(&cell->ended), now);
    disk->last = load(&cell->took[(count - 1) % RAFT_SHM_WRITES]) / 1000 + 1; /* never 0 */

    /* The shortest of the last writes is used, so that a single slow one does not make a disk
     * slow. */
    disk->least = count < RAFT_SHM_WRITES ? 0 : disk->last;
    for (uint32_t i = 0; i < RAFT_SHM_WRITES && disk->least != 0; i++) {
        uint64_t took = load(&cell->took[i]) / 1000 + 1;
        disk->least = MIN(disk->least, took);
    }
}

/* -- the cause ----------------------------------------------------------------------------------*/

/* Writes a short text, which may be cut. */
[[gnu::format(printf, 2, 3)]]
static void write_text(char text[RAFT_SHM_CAUSE_MORE], const char *format, ...)
{
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text, RAFT_SHM_CAUSE_MORE, format, list);
    va_end(list);
}

/* Returns the usual remedy for this errno, if there is one. */
static const char *advise_network(uint32_t number)
{
    switch (number) {
    case ENETUNREACH:
    case ENETDOWN:
        return "Is the network interface up? Try: ip link set lo up";
    case EPERM:
    case EACCES:
        return "A firewall is blocking the messages.";
    default:
        return "";
    }
}

/* A disk that hangs replaces any other cause. A slow disk counts only if there is no other. */
static void diagnose_disk(const struct raft_shm *shm, uint32_t slot,
                          const struct raft_shm_node *record, struct raft_shm_cause *cause)
{
    struct raft_shm_disk disk;
    raft_shm_disk_read(shm, slot, &disk);

    uint64_t rate = raft_shm_rate(shm);
    uint64_t timeout = record->election_timeout * PPM / (rate != 0 ? rate : 1); /* in real time */
    if (timeout == 0 || raft_shm_is_frozen(shm)) {
        return;
    }

    /* Without a leader the limit is lower: an election needs the write of the candidate, and then
     * that of a voter, within one timeout. */
    uint64_t slow_us = record->leader != 0 ? timeout : timeout / 2;
    if (disk.present >= RAFT_DISK_HANGS * timeout) {
        cause->kind = RAFT_SHM_CAUSE_DISK_HANGS;
        write_text(cause->text, "the disk hangs: a write takes %.1f s already",
                   (double)disk.present / 1e6);
        write_text(cause->more, "%s", "");
    } else if (cause->kind == RAFT_SHM_CAUSE_NONE && disk.age < WRITE_RECENT_US &&
               disk.least >= slow_us) {
        cause->kind = RAFT_SHM_CAUSE_DISK_SLOW;
        write_text(cause->text, "the disk is slow: a write takes %" PRIu64 " ms",
                   disk.least / 1000);
        write_text(cause->more, "Elections and writes take longer.");
    }
}

static void diagnose_overload(const struct raft_shm *shm, uint32_t slot,
                              struct raft_shm_cause *cause)
{
    uint64_t refused = load(&shm->table->disks[slot].refused);
    if (cause->kind == RAFT_SHM_CAUSE_NONE && refused != 0 &&
        elapsed_us(refused, raft_shm_boottime()) < OVERLOAD_US) {
        cause->kind = RAFT_SHM_CAUSE_OVERLOAD;
        write_text(cause->text, "it is overloaded, and refuses some writes");
        write_text(cause->more, "Writes arrive faster than it can commit them. Clients can retry.");
    }
}

bool raft_shm_cause_has_advice(const struct raft_shm_cause *cause,
                               const struct raft_shm_node *record)
{
    return cause->kind == RAFT_SHM_CAUSE_NO_VOTE || cause->kind == RAFT_SHM_CAUSE_JOINS ||
           (cause->kind == RAFT_SHM_CAUSE_FOREIGN && record->waiting != RAFT_SHM_WAITS_AHEAD) ||
           (cause->kind == RAFT_SHM_CAUSE_REPAIRS && record->leader == 0);
}

/* Replaces the general sentences by the node's own advice, if it has published one. */
static void use_advice(struct raft_shm_sentence advice, struct raft_shm_cause *cause)
{
    if (advice.text[0] != '\0') {
        raft_text_format(cause->text, sizeof cause->text, "%s", advice.text);
        cause->more[0] = '\0';
    }
}

void raft_shm_cause(const struct raft_shm *shm, uint32_t slot, const struct raft_shm_node *record,
                    struct raft_shm_cause *cause)
{
    raft_time now = raft_shm_now(shm);
    raft_time commit_timeout = RAFT_DISK_HANGS * record->election_timeout;
    commit_timeout = MAX(commit_timeout, COMMIT_WAIT_US);
    /* `waiting` is a RAFT_SHM_WAITS_* code, or since when a leader's oldest open entry waits. */
    bool is_commit_late = record->waiting != 0 && now > record->waiting + commit_timeout;

    *cause = (struct raft_shm_cause){.kind = RAFT_SHM_CAUSE_NONE};

    /* The first cause that applies is shown, unless diagnose_disk() finds that the disk hangs. */
    if ((record->unknown & RAFT_SHM_SILENT) != 0) {
        cause->kind = RAFT_SHM_CAUSE_SILENT;
        write_text(cause->text, "its probe has no usable answer, so its values are old");
        write_text(cause->more, "raftctl config shows the probes.");
    } else if (record->disk_full != 0) {
        cause->kind = RAFT_SHM_CAUSE_DISK_FULL;
        write_text(cause->text, "the disk is full");
        write_text(cause->more, "Free some space, and the node resumes automatically.");
        use_advice(raft_shm_space_read(shm, slot), cause);
    } else if (record->send_error != 0 && now < record->send_failed + SEND_RECENT_US) {
        cause->kind = RAFT_SHM_CAUSE_NETWORK;
        write_text(cause->text, "no message leaves: %s", strerror((int)record->send_error));
        write_text(cause->more, "%s", advise_network(record->send_error));
    } else if (raft_shm_lacks_vote(record) && record->lost == 0) {
        cause->kind = RAFT_SHM_CAUSE_NO_VOTE;
        write_text(cause->text, "the data folder is new or may be a copy, and has no vote");
    } else if (record->waiting == RAFT_SHM_WAITS_FOREIGN) {
        cause->kind = RAFT_SHM_CAUSE_FOREIGN;
        write_text(cause->text, "it and another node have the data of different foundings");
    } else if (record->waiting == RAFT_SHM_WAITS_AHEAD) {
        cause->kind = RAFT_SHM_CAUSE_FOREIGN;
        write_text(cause->text,
                   "it has committed entries that the leader lacks, and takes no new ones");
        write_text(
            cause->more,
            "To discard them, stop the node, move its data directory away and start it. To keep "
            "them, stop it immediately and see --recover in raftctl help troubleshooting.");
    } else if (is_commit_late && (record->unknown & RAFT_KNOWN_COMMIT) == 0) {
        cause->kind = RAFT_SHM_CAUSE_WAITS;
        write_text(cause->text, "unable to commit new entries for %" PRIu64 " s",
                   (now - record->waiting) / US_PER_S);
    } else if (record->lost != 0) {
        cause->kind = RAFT_SHM_CAUSE_REPAIRS;
        write_text(cause->text, "the disk has lost entries up to %" PRIu64, record->lost);
        write_text(cause->more, "The leader will resend them.");
    } else if (raft_shm_awaits_log(record)) {
        cause->kind = RAFT_SHM_CAUSE_JOINS;
        write_text(cause->text, "it is empty, and waits for a leader to send it the log");
    }

    if (raft_shm_cause_has_advice(cause, record)) {
        use_advice(raft_shm_advice_read(shm, slot), cause);
    }

    diagnose_disk(shm, slot, record, cause);
    diagnose_overload(shm, slot, cause);
}

bool raft_shm_is_edited(const struct raft_shm *shm)
{
    struct raft_shm_cluster cluster;
    struct raft_shm_node node;
    bool is_found = raft_shm_cluster_read(shm, &cluster) && cluster.edited != 0;

    for (uint32_t slot = 0; slot < RAFT_NODES_MAX && !is_found; slot++) {
        is_found = raft_shm_node_read(shm, slot, &node) && node.edited != 0;
    }

    return is_found;
}
