/* SPDX-License-Identifier: MIT
 *
 * Writes the node's messages and the changes of its log into the status table (shm/messages.h).
 *
 * A rate limit (the quota) allows BURST records at once, then one each REFILL_US. Vote messages
 * refill it, so that an election is recorded completely.
 *
 * While the quota is used up, appended entries are collected and written later as one change. The
 * changes then have is_late, which tells readers that the table is behind the log. The flag is
 * cleared when the quota allows RESUME_QUOTA records again.
 */
#include "base/quota.h"
#include "raft/config.h"
#include "raft/known.h"
#include "server/internal.h"
#include "shm/messages.h"

enum { BURST = 400, RESUME_QUOTA = 20, REFILL_US = 1000000 / 40 };
enum { KEPT_ENTRIES = 64 }; /* A node that starts shows the terms of so many of its entries. */

/* Takes one from the quota; false: it is used up. */
static bool take_quota(struct raft_server *server)
{
    return raft_quota_take(&server->changes.used_until, server->now, BURST, REFILL_US);
}

/* -- the log ------------------------------------------------------------------------------------*/

/* Writes the collected change, and begins an empty one (first > last) after it. */
static void write_change(struct raft_server *server, enum raft_shm_message_kind kind)
{
    struct raft_server_changes *changes = &server->changes;
    raft_shm_log_change_write(server->options.shm, server->options.slot,
                              server->options.node.core.id, kind, &changes->log);
    changes->log.first = changes->log.last + 1;
    changes->has_unwritten = false;
}

/* Writes the collected change if the quota allows it, or if is_late changes. */
static void write_if_allowed(struct raft_server *server)
{
    struct raft_server_changes *changes = &server->changes;
    bool can_resume =
        changes->used_until < server->now + (uint64_t)(BURST - RESUME_QUOTA) * REFILL_US;
    if (changes->log.is_late && can_resume) {
        changes->log.is_late = false;
        write_change(server, RAFT_SHM_LOG);
    } else if (changes->has_unwritten && take_quota(server)) {
        write_change(server, RAFT_SHM_LOG);
    } else if (changes->has_unwritten && !changes->log.is_late) {
        changes->log.is_late = true;
        write_change(server, RAFT_SHM_LOG);
    }
}

static void note_appended(void *context, const struct raft_entry *entry)
{
    struct raft_server *server = context;
    struct raft_shm_log_change *log = &server->changes.log;
    bool is_new_term = log->term != entry->term && log->first <= log->last;
    if (log->last + 1 != entry->index || is_new_term) { /* A change is one run of one term. */
        if (server->changes.has_unwritten) {
            write_change(server, RAFT_SHM_LOG);
        }
        log->first = entry->index;
    }

    log->last = entry->index;
    log->term = entry->term;
    server->changes.has_unwritten = true;
    write_if_allowed(server);
}

static void note_truncated(void *context, raft_index first)
{
    struct raft_server *server = context;

    /* Readers must get the changes in their order, so a truncation does not wait for the quota. */
    if (server->changes.has_unwritten) {
        write_change(server, RAFT_SHM_LOG);
    }

    server->changes.log.first = first;
    server->changes.log.last = first - 1;
    write_change(server, RAFT_SHM_LOG);
}

static void note_installed(void *context, const struct raft_snapshot *snapshot, bool keep_suffix,
                           uint64_t)
{
    struct raft_server *server = context;
    if (!keep_suffix) {
        server->changes.log.term = snapshot->term;
        server->changes.log.first = snapshot->index;
        server->changes.log.last = snapshot->index;
        server->changes.log.is_snapshot = true;
        write_change(server, RAFT_SHM_LOG);
        server->changes.log.is_snapshot = false;
    }
}

static void note_commit(void *context, raft_index commit, raft_index)
{
    struct raft_server *server = context;
    if (server->changes.log.commit != commit) {
        server->changes.log.commit = commit;
        server->changes.has_unwritten = true;
        write_if_allowed(server);
    }
}

/* Records the moment of a leader's commit among its messages. Only a leader counts copies. */
static void note_trace(void *context, enum raft_trace_code code, raft_id, uint64_t index,
                       uint64_t copies)
{
    struct raft_server *server = context;
    if (code != RAFT_TRACE_COMMITTED || copies == 0) {
        return;
    }
    if (!raft_shm_messages_wanted(server->options.shm) &&
        (server->changes.has_unwritten || !take_quota(server))) {
        return;
    }

    struct raft_node_status status;
    raft_node_status(server->node, &status);
    uint32_t flags = raft_config_flags(&status.core.config, status.core.id);
    bool is_voter = (flags & (RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER)) != 0;
    const struct raft_shm_commit commit = {index, (uint32_t)copies,
                                           is_voter && status.core.durable >= index};
    raft_shm_commit_write(server->options.shm, server->options.slot, status.core.id, commit);
}

/* -- messages -----------------------------------------------------------------------------------*/

/* Returns false for the messages of reads, and for a heartbeat or reply that repeats the last. */
static bool is_new_information(struct raft_server_changes *changes, bool outgoing,
                               const struct raft_message *message)
{
    raft_id peer = outgoing ? message->to : message->from;
    raft_index *last = &changes->last_index[outgoing ? 1 : 0][peer % RAFT_NODES_MAX];
    raft_index previous = *last;

    if (message->type == RAFT_MESSAGE_APPEND) {
        *last = message->append.commit;
        return message->append.count > 0 || *last != previous;
    }

    if (message->type == RAFT_MESSAGE_APPEND_REPLY) {
        *last = message->append_reply.index;
        return !message->append_reply.ok || *last != previous;
    }

    return message->type != RAFT_MESSAGE_READ && message->type != RAFT_MESSAGE_READ_REPLY;
}

/* Returns true if the message repeats entries or a pre-vote request to a peer that has not
 * answered. During a partition, such retries would overwrite all other records. */
static bool is_retry(struct raft_server_changes *changes, bool outgoing,
                     const struct raft_message *message)
{
    bool has_entries = message->type == RAFT_MESSAGE_APPEND && message->append.count > 0;
    bool is_pre = message->type == RAFT_MESSAGE_VOTE && message->vote.pre;
    struct raft_last *sent =
        &changes->unanswered[(outgoing ? message->to : message->from) % RAFT_NODES_MAX];
    const struct raft_last previous = *sent;

    if (!outgoing) {
        *sent = (struct raft_last){0, 0};
    } else if (has_entries || is_pre) {
        raft_index last_index = is_pre ? 0 : message->append.prev_index + message->append.count;
        *sent = (struct raft_last){last_index, message->term};
        return sent->index == previous.index && sent->term == previous.term;
    }

    return false;
}

static void note_message(void *context, bool outgoing, const struct raft_message *message)
{
    struct raft_server *server = context;
    bool is_vote = message->type == RAFT_MESSAGE_VOTE || message->type == RAFT_MESSAGE_VOTE_REPLY;

    /* Both functions remember the message, so both must be called. */
    bool is_new = is_new_information(&server->changes, outgoing, message);
    is_new &= !is_retry(&server->changes, outgoing, message);
    is_new &= is_vote || !server->changes.has_unwritten; /* The log gets the quota first. */

    /* An election is recorded completely, so a vote refills the quota. */
    if (is_vote) {
        server->changes.used_until = 0;
    }

    if (raft_shm_messages_wanted(server->options.shm) || (is_new && take_quota(server))) {
        raft_shm_message_write(server->options.shm, server->options.slot, outgoing, message);
    }

    write_if_allowed(server);
}

/* Writes the terms of the last KEPT_ENTRIES entries. If the log cannot be read, it writes none. */
static void write_last_terms(struct raft_server *server, raft_index last)
{
    struct raft_run runs[KEPT_ENTRIES];
    uint32_t count = 0;
    raft_index first = last > KEPT_ENTRIES ? last + 1 - KEPT_ENTRIES : 1;
    if (last == 0 ||
        raft_log_runs(server->options.log, first, runs, KEPT_ENTRIES, &count) != RAFT_OK) {
        return;
    }

    for (uint32_t i = 0; i < count; i++) {
        server->changes.log =
            (struct raft_shm_log_change){.first = runs[i].first,
                                         .last = i + 1 < count ? runs[i + 1].first - 1 : last,
                                         .term = runs[i].term};
        write_change(server, RAFT_SHM_KEPT);
    }
}

void raft_server_changes_start(struct raft_server *server)
{
    struct raft_server_changes *changes = &server->changes;
    struct raft_node_status status;
    if (server->options.embedded) {
        return;
    }

    raft_node_status(server->node, &status);
    write_last_terms(server, status.core.last);

    changes->log = (struct raft_shm_log_change){
        .first = status.core.last,
        .last = status.core.last,
        .term = status.core.last_term,
        .commit = status.core.commit,
        .own_term = status.core.term,
        .vote = status.core.vote,
        .has_vote = (status.unknown & (RAFT_KNOWN_TERM | RAFT_KNOWN_VOTE)) == 0};
    write_change(server, RAFT_SHM_LOADED);

    changes->observer = (struct raft_node_observer){.context = server,
                                                    .appended = note_appended,
                                                    .truncated = note_truncated,
                                                    .installed = note_installed,
                                                    .commit = note_commit,
                                                    .trace = note_trace,
                                                    .message = note_message};
    raft_node_observe(server->node, &changes->observer);
}
