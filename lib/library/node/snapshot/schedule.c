/* SPDX-License-Identifier: MIT */
/* The rules that make a snapshot due. */
#include "node/snapshot/schedule.h"

#include <sys/param.h>

#include "base/hash.h"
#include "node/internal.h"

enum {
    BYTES_EVERY = 16 * 1024 * 1024,   /* bytes of applied entries after which a snapshot is due */
    SMALL_IMAGE_BYTES = 1024 * 1024,  /* see find_bytes_min() */
    LOG_BYTES_MAX = 64 * 1024 * 1024, /* see find_bytes_max() */
    FULL_DISK_BYTES = 64 * 1024,      /* see may_free_space() */
    SHRINK_SHARE = 8,                 /* see has_shrunk_for_space() */
    ENTRY_BYTES = 64,                 /* overhead of an entry */
    TRAILING_BYTES = 4 * 1024 * 1024, /* limit of the entries that stay before a snapshot, */
    TRAILING_SHARE = 8,               /* unless 1/8 of the new entries is more */
    SILENT_TIMEOUTS = 10,             /* election timeouts; then a peer is not waited for */
    PAUSE_BYTES_PER_US = 32,          /* see is_due_for_peer() */
    PAUSE_DOUBLINGS_MAX = 8,
};

static bool has_shrunk(const struct raft_native *node);
static bool may_free_space(const struct raft_native *node);
static bool is_due_for_peer(const struct raft_native *node);
static bool is_stored_in_use(const struct raft_native *node);
static uint64_t find_bytes_min(const struct raft_native *node);
static uint64_t find_bytes_max(const struct raft_native *node);

raft_index raft_node_snapshot_newest(const struct raft_native *node)
{
    bool is_installing = node->install.seq != 0;
    return is_installing ? node->install.snapshot.index : node->stored.index;
}

/* Returns whether a new snapshot can begin. `newest` is the index of the last one. */
static bool may_begin(const struct raft_native *node, raft_index newest)
{
    if (!raft_node_has_state(node) || node->taking.storing || node->applied == newest) {
        return false;
    }

    /* A snapshot that found no room is repeated without a new entry only for a full peer. */
    return node->applied != node->taking.snapshot.index || is_due_for_peer(node);
}

static bool has_long_log(const struct raft_native *node, uint64_t entries)
{
    if (node->taking.bytes < find_bytes_min(node)) {
        return false;
    }

    return entries >= node->options.snapshot_every || node->taking.bytes >= BYTES_EVERY;
}

bool raft_node_snapshot_is_due(const struct raft_native *node)
{
    raft_index newest = raft_node_snapshot_newest(node);
    newest = MAX(newest, node->taking.abandoned);
    if (node->taking.collecting || !may_begin(node, newest)) {
        return false;
    }

    if (node->image_check.has_failed && node->image_check.index == newest) {
        return true;
    }

    /* With the digest 0, the stored snapshot may hold data that the state lacks. */
    uint64_t entries = node->applied - newest;
    bool is_waived = raft_node_digest_waived(&node->base) != 0;
    if (is_waived && raft_node_verify_digest(node) == 0) {
        return has_long_log(node, entries);
    }

    /* A snapshot with an outdated digest is replaced. After one attempt, the usual rules apply. */
    if (is_waived && newest == node->verify.waived && node->taking.snapshot.index <= newest) {
        return true;
    }

    if (node->space == RAFT_SPACE_LOW && may_free_space(node)) {
        return true;
    }

    if (!has_long_log(node, entries) && !has_shrunk(node) && !is_due_for_peer(node)) {
        return false;
    }

    if (raft_node_fetch_delays_snapshot(node)) {
        return false;
    }

    /* It waits while this node or a peer catches up, but only until the log is too large. */
    bool is_catching_up = node->apply_token != 0; /* It reads entries from disk to apply them. */
    if (is_catching_up || is_stored_in_use(node)) {
        return node->taking.bytes + entries * ENTRY_BYTES >= find_bytes_max(node);
    }

    return true;
}

uint64_t raft_node_measure_state(const struct raft_native *node)
{
    uint64_t bytes = raft_app_state_bytes(node->ports.app);
    if (bytes == RAFT_APP_BYTES_UNKNOWN) {
        return bytes;
    }
    return bytes + raft_sessions_image_bytes(node->sessions);
}

/* Whether a large state has lost half of its size since the last snapshot. So all snapshots of a
 * shrinking state together cost no more than the first. If this process took the last one, two
 * numbers of the app are compared: a low estimate must not cause one snapshot after the other. */
static bool has_shrunk(const struct raft_native *node)
{
    /* The missing half may be data that only the stored snapshot still has. */
    if (raft_node_shrinkage(&node->base).index != 0) {
        return false;
    }

    bool is_own = node->taking.snapshot.index >= node->stored.index;
    uint64_t former = is_own ? node->taking.state_bytes : node->stored.bytes;
    return MIN(former, node->stored.bytes) > SMALL_IMAGE_BYTES &&
           raft_node_measure_state(node) < former / 2;
}

/* Whether the state is an eighth smaller than it has been since the last snapshot. With steps of
 * this size, a full node whose state loses half gets a snapshot that leaves room for its reserve.
 */
static bool has_shrunk_for_space(const struct raft_native *node)
{
    uint64_t largest = node->taking.app_bytes;
    uint64_t bytes = raft_app_state_bytes(node->ports.app);
    return bytes < largest && largest - bytes > MAX(largest / SHRINK_SHARE, FULL_DISK_BYTES / 2);
}

/* On a full disk only a snapshot frees space. One is tried at once, and again when the state has
 * shrunk, or the log has used up a part of its reserve. */
static bool may_free_space(const struct raft_native *node)
{
    const struct raft_node_taking *taking = &node->taking;
    uint64_t log_bytes = taking->bytes + (node->applied - taking->snapshot.index) * ENTRY_BYTES;
    uint64_t state_bytes = MAX(node->stored.bytes, taking->snapshot.bytes);
    return taking->is_due_for_space || has_shrunk_for_space(node) ||
           raft_app_state_bytes(node->ports.app) < taking->app_bytes / 2 ||
           log_bytes >= FULL_DISK_BYTES + MIN(state_bytes / TRAILING_SHARE, TRAILING_BYTES);
}

/* Returns whether a peer answers, but lags behind because its disk is full. */
static bool has_full_peer(const struct raft_native *node)
{
    struct raft_peer_status peers[RAFT_NODES_MAX];
    uint32_t count = raft_status_peers(node->core, peers);
    for (uint32_t i = 0; i < count; i++) {
        bool answers = node->now - peers[i].heard < node->options.core.election_timeout;
        if (peers[i].full && peers[i].match < node->applied && answers) {
            return true;
        }
    }
    return false;
}

void raft_node_snapshot_watch_peers(struct raft_native *node)
{
    struct raft_node_full_peer *peer = &node->full_peer;
    if (!has_full_peer(node)) {
        *peer = (struct raft_node_full_peer){.is_waiting = false};
    } else if (!peer->is_waiting) {
        *peer = (struct raft_node_full_peer){.is_waiting = true, .since = node->now};
    }
}

/* A full peer gets no entries, and the leader cannot know what would fit on its disk. So while the
 * peer waits, the leader keeps bringing its snapshot up to date, and the core offers it.
 *
 * A pause that grows with the size of a snapshot limits the cost. It doubles with each snapshot,
 * unless the state has become smaller, which makes it likely that the next one helps. */
static bool is_due_for_peer(const struct raft_native *node)
{
    const struct raft_node_full_peer *peer = &node->full_peer;
    if (!peer->is_waiting) {
        return false;
    }

    raft_time pause =
        node->options.core.election_timeout + node->taking.snapshot.bytes / PAUSE_BYTES_PER_US;
    if (raft_node_measure_state(node) >= node->taking.state_bytes) {
        pause <<= MIN(peer->snapshots, PAUSE_DOUBLINGS_MAX);
    }

    /* The pause begins anew while the stored snapshot is being fetched. */
    return node->now - MAX(peer->since, node->served_at) >= pause;
}

/* Whether a peer fetches the stored snapshot, or catches up with the entries after it. If a newer
 * one replaced them, it would have to begin anew. A full peer that still waits has no use for it.
 */
static bool is_stored_in_use(const struct raft_native *node)
{
    raft_time silence = SILENT_TIMEOUTS * node->options.core.election_timeout;
    bool is_served = node->served_at != 0 && node->now - node->served_at < silence;
    return (is_served && !is_due_for_peer(node)) || raft_has_peer_behind(node->core, silence);
}

/* Returns how many bytes of entries must be applied before the next snapshot: 50 to 100 % of the
 * size of the last one minus SMALL_IMAGE_BYTES. So the work for an entry does not depend on the
 * size of the state, and the nodes rarely take their snapshots at the same time. */
static uint64_t find_bytes_min(const struct raft_native *node)
{
    const struct raft_snapshot *last = &node->stored;
    uint64_t bytes = last->bytes > SMALL_IMAGE_BYTES ? last->bytes - SMALL_IMAGE_BYTES : 0;
    uint64_t jitter =
        raft_hash_word(raft_hash_word(RAFT_HASH_SEED, node->options.core.id), last->index);
    return bytes / 2 + bytes / 2 * (jitter >> 56) / 256; /* 8 bits of jitter: 0 to 255 */
}

/* Returns the bytes of applied entries after which a snapshot is taken in any case. A peer that has
 * not caught up by then is too slow to ever catch up. */
static uint64_t find_bytes_max(const struct raft_native *node)
{
    uint64_t bytes = 2 * node->stored.bytes;
    return bytes > LOG_BYTES_MAX ? bytes : LOG_BYTES_MAX;
}

uint64_t raft_node_snapshot_trailing(const struct raft_native *node)
{
    uint64_t every = node->options.snapshot_every;
    uint64_t entries = node->applied - raft_node_snapshot_newest(node);
    uint64_t bytes = node->taking.bytes;
    uint64_t keep = node->options.snapshot_trailing +
                    (entries > every ? (entries - every) / TRAILING_SHARE : 0);

    if (node->space == RAFT_SPACE_LOW) {
        return 0;
    }

    if (has_shrunk(node)) {
        keep = MIN(keep, entries); /* Older entries may be far larger than this average. */
    }

    uint64_t bytes_max = MAX(bytes / TRAILING_SHARE, TRAILING_BYTES);
    return bytes == 0 ? keep : MIN(keep, entries * bytes_max / bytes);
}
