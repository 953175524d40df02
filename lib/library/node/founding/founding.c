/* SPDX-License-Identifier: MIT
 *
 * Decides when a node may "found" a cluster, which gives the cluster its random id. The "founders"
 * are the members of the first configuration. A node is "empty" if it has no entries. Its "folder"
 * is the id of its data directory, and its "label" stores both ids (folders.h). Folder 0 means that
 * a peer's is not known, or that the node works without these ids.
 *
 * An empty founder cannot know whether the cluster is new or its own data is lost. So:
 * 1. It "listens": for some time it queries the known nodes, and takes no part in elections.
 * 2. A node that shows entries (a "witness") restarts that time. Committed entries make it endless.
 * 3. Enough founders must report that they are empty: a majority, or with RAFT_FOUNDING_ALL all
 *    known nodes. With a bare majority it waits once more for the rest (extend_listening()).
 * 4. Then founding is allowed, and the empty founder with the lowest id campaigns at once.
 *
 * In a "restore", one node has a backup and founds the cluster again (consider_restore()). All
 * other members are empty and name it as their only founder (options.founder). They report this in
 * `awaits` of their state packets. For an upgrade see upgrade.c.
 *
 * raft_native_wait() tells users what a node waits for (wait.h), also in the cases of copies.c.
 */
#include "base/hash.h"
#include "log/origin.h"
#include "node/internal.h"

enum {
    QUERY_HEARTBEATS = 2,         /* between two queries of an empty founder */
    SILENCE_US_MAX = 1000 * 1000, /* upper limit for silence_time() */
    LISTEN_US_MAX = 3 * SILENCE_US_MAX,
    FOREIGN_TIMEOUTS = 8 /* election timeouts for which a node of another founding is reported */
};

/* The answers of the founders, this node included. */
struct founder_answers {
    uint32_t empty;       /* the number of empty founders */
    raft_id lowest_empty; /* the lowest id among them */
    raft_id missing; /* a founder or later member that has not reported to be empty; 0 = none */
    bool has_older;  /* a founder runs an older version */
};

static void note_packet_when_empty(struct raft_native *node, struct raft_peer_info *peer_info,
                                   const struct raft_packet *packet, bool is_answer);
static void extend_listening(struct raft_native *node);
static void query_members(struct raft_native *node);
static void query_founders(struct raft_native *node);
static void consider_restore(struct raft_native *node);
static struct raft_node_wait find_copy_wait(const struct raft_native *node, raft_id copy,
                                            const struct raft_config *members);
static struct raft_node_wait find_founder_wait(struct raft_native *node);

/* How long an empty node listens for an existing cluster before it may found one. */
static raft_time listen_time(const struct raft_native *node)
{
    const struct raft_options *core = &node->options.core;
    raft_time time = 2 * core->election_timeout + core->heartbeat_interval;
    return time < LISTEN_US_MAX ? time : LISTEN_US_MAX;
}

/* How long a node waits for a message of the leader before it queries the members. */
static raft_time silence_time(const struct raft_native *node)
{
    raft_time time = node->options.core.election_timeout;
    return time < SILENCE_US_MAX ? time : SILENCE_US_MAX;
}

/* During a restore, the empty members count as founders too. */
static bool is_empty_founder(const struct raft_native *node)
{
    const struct raft_node_options *options = &node->options;
    bool may_found = options->config.count > 0 && node->folders.label.founding == 0;
    return !node->folders.has_entries && options->founding != RAFT_FOUNDING_NEVER &&
           (may_found || options->founder != 0);
}

static bool awaits_backup(const struct raft_native *node)
{
    return node->founding.awaits_recovery && !node->folders.has_entries &&
           node->folders.label.founding == 0;
}

/* Returns what a packet shows of the sender's log: nothing, entries, or committed entries. Older
 * versions send no extent, but a digest proves that an entry is committed. */
static enum raft_extent find_extent(const struct raft_packet *packet)
{
    const struct raft_message *message = &packet->message;
    if (packet->kind == RAFT_PACKET_STATE) {
        return packet->state.digests[0].index > 0 ? RAFT_EXTENT_COMMITTED : packet->state.extent;
    }
    if (message->type == RAFT_MESSAGE_APPEND) {
        return message->append.commit > 0 ? RAFT_EXTENT_COMMITTED : RAFT_EXTENT_ENTRIES;
    }
    if (message->type == RAFT_MESSAGE_VOTE && message->vote.last_index > 0) {
        return RAFT_EXTENT_ENTRIES;
    }
    return message->type == RAFT_MESSAGE_SNAPSHOT ? RAFT_EXTENT_COMMITTED : RAFT_EXTENT_NONE;
}

static struct founder_answers count_answers(struct raft_native *node)
{
    const struct raft_config *founders = &node->options.config;
    struct founder_answers answers = {.empty = 0};
    for (uint32_t i = 0; i < founders->count; i++) {
        raft_id id = founders->members[i].id;
        const struct raft_peer_info *peer_info =
            id != node->options.core.id ? raft_node_peer_info(node, id) : NULL;
        answers.has_older |= peer_info != NULL && raft_peer_is_older_version(peer_info);
        if (peer_info != NULL && !peer_info->is_empty) {
            if (answers.missing == 0) {
                answers.missing = id;
            }
        } else {
            if (answers.empty == 0) {
                answers.lowest_empty = id;
            }
            answers.empty++;
        }
    }
    /* If the cluster has grown, the nodes that were added may have the only data. */
    const struct raft_config *others = &node->options.others;
    for (uint32_t i = 0; answers.missing == 0 && i < others->count; i++) {
        raft_id id = others->members[i].id;
        if (id != node->options.core.id && !raft_node_peer_info(node, id)->is_empty) {
            answers.missing = id;
        }
    }
    return answers;
}

/* Whether the extra wait of extend_listening() goes on, because a node has not reported. */
static bool awaits_missing(struct raft_native *node)
{
    return node->now < node->founding.awaits_until && count_answers(node).missing != 0;
}

void raft_node_founding_begin(struct raft_native *node)
{
    /* With options.fresh, the caller knows that the cluster is new. */
    node->founding.listens_until = node->now + (node->options.fresh ? 0 : listen_time(node));
    bool asks_at_once = is_empty_founder(node) || node->founding.recovered.is_open;
    node->founding.due = node->now + (asks_at_once ? 0 : silence_time(node));
}

void raft_native_await_search(struct raft_node *base, const struct raft_config *nodes)
{
    raft_native_of(base)->founding.searched = *nodes;
}

/* Step 1. It lasts beyond its time while the host still tries the addresses of a silent node
 * (`searched`). */
bool raft_node_founding_listens(const struct raft_native *node)
{
    const struct raft_config *searched = &node->founding.searched;
    for (uint32_t i = 0; i < searched->count; i++) {
        const struct raft_peer_info *peer_info =
            raft_node_find_peer_info(node, searched->members[i].id);
        if (peer_info == NULL || (peer_info->folder == 0 && !peer_info->is_empty)) {
            return true;
        }
    }
    return node->now < node->founding.listens_until;
}

/* Handles a peer's state packet or Raft message. A leader's message postpones the next query. A
 * node with entries also notes a witness of its own founding, and which peers wait for a
 * restore. */
void raft_node_founding_note_packet(struct raft_native *node, struct raft_peer_info *peer_info,
                                    const struct raft_packet *packet)
{
    struct raft_node_founding *founding = &node->founding;
    bool is_state = packet->kind == RAFT_PACKET_STATE;
    /* An answer names this process in `known`, so it was sent after our start. */
    bool is_answer =
        is_state && packet->stamp.folder != 0 && packet->state.known == node->options.incarnation;
    bool from_leader = !is_state && (packet->message.type == RAFT_MESSAGE_APPEND ||
                                     packet->message.type == RAFT_MESSAGE_SNAPSHOT);
    if (from_leader) {
        node->copies.leader_heard_at = node->now;
    }
    if (founding->recovered.is_open) {
        bool has_commits = find_extent(packet) == RAFT_EXTENT_COMMITTED;
        raft_node_recovered_note_packet(node, peer_info, packet, has_commits);
    } else if (from_leader && !is_empty_founder(node)) {
        founding->due = node->now + silence_time(node);
    }
    if (!node->folders.has_entries) {
        note_packet_when_empty(node, peer_info, packet, is_answer);
        return;
    }
    bool peer_has_entries = is_state ? packet->state.extent != RAFT_EXTENT_NONE : from_leader;
    if (peer_has_entries && packet->stamp.founding == node->folders.voter_folders.founding) {
        founding->witness = packet->from;
    }
    if (is_state) {
        peer_info->awaits = is_answer ? packet->state.awaits : 0;
        consider_restore(node);
    }
}

/* Steps 2 and 3 on an empty node: notes whether the peer is empty or a witness. The entries of
 * options.founder do not count: they are the backup of a restore. */
static void note_packet_when_empty(struct raft_native *node, struct raft_peer_info *peer_info,
                                   const struct raft_packet *packet, bool is_answer)
{
    struct raft_node_founding *founding = &node->founding;
    /* A committed founding counts like committed entries, except during a restore. */
    bool is_founded = packet->stamp.is_settled && node->options.founder == 0;
    enum raft_extent extent = is_founded ? RAFT_EXTENT_COMMITTED : find_extent(packet);
    if (extent == RAFT_EXTENT_NONE) { /* Older versions show an empty log only by a vote request. */
        bool is_vote =
            packet->kind != RAFT_PACKET_STATE && packet->message.type == RAFT_MESSAGE_VOTE;
        bool was_empty = peer_info->is_empty;
        bool counts_vote = is_vote && node->options.founding != RAFT_FOUNDING_ALL;
        peer_info->is_empty |= is_answer || counts_vote;
        if (peer_info->is_empty && !was_empty) {
            extend_listening(node);
        }
    } else if (packet->from != node->options.founder) {
        bool is_final = extent == RAFT_EXTENT_COMMITTED || founding->listens_until == UINT64_MAX;
        peer_info->is_empty = false;
        founding->witness = packet->from;
        founding->listens_until = is_final ? UINT64_MAX : node->now + listen_time(node);
    }
}

void raft_node_founding_describe(const struct raft_native *node, struct raft_state *state)
{
    /* A backup has committed entries, so the others also wait while this node is stopped for the
     * next --recover (step 2). */
    if (awaits_backup(node)) {
        state->extent = RAFT_EXTENT_COMMITTED;
    } else if (node->folders.has_entries) {
        state->extent = node->commit > 0 ? RAFT_EXTENT_COMMITTED : RAFT_EXTENT_ENTRIES;
    }
    state->awaits = raft_node_founding_awaits(node);
}

raft_id raft_node_founding_awaits(const struct raft_native *node)
{
    bool is_ready = !node->folders.has_entries && !raft_node_founding_listens(node);
    return is_ready && node->options.founding != RAFT_FOUNDING_NEVER ? node->options.founder : 0;
}

bool raft_node_founding_is_allowed(struct raft_native *node)
{
    const struct raft_node_options *options = &node->options;
    bool is_in_cluster = node->folders.label.founding != 0 || node->folders.has_entries;
    if (!raft_node_uses_folders(node) || is_in_cluster ||
        options->founding == RAFT_FOUNDING_NEVER || raft_node_founding_listens(node) ||
        awaits_missing(node)) {
        return false;
    }
    const struct founder_answers answers = count_answers(node);
    return options->founding == RAFT_FOUNDING_ALL ? answers.empty > 0 && answers.missing == 0
                                                  : 2 * answers.empty > options->config.count;
}

/* If a founder has an older version, the cluster starts without a founding. */
enum raft_standing raft_node_founding_standing(struct raft_native *node)
{
    if (!raft_node_founding_is_allowed(node)) {
        return RAFT_STANDING_ABSTAINS;
    }
    return count_answers(node).has_older ? RAFT_STANDING_NORMAL : RAFT_STANDING_FOUNDS;
}

/* Returns when to query the other nodes next; UINT64_MAX = never. */
raft_time raft_node_founding_due(const struct raft_native *node)
{
    const struct raft_node_options *options = &node->options;
    /* No queries are needed if the configuration names this node's folder, no voter runs on a copy,
     * and neither this node nor another one may found a cluster by itself. */
    bool is_plain_voter = options->founding == RAFT_FOUNDING_NEVER &&
                          !node->folders.is_unregistered && node->copies.copied_voter == 0;
    bool others_may_found = options->others.count != 0 && !options->has_launcher;
    bool is_idle =
        !raft_node_uses_folders(node) || node->leading || (is_plain_voter && !others_may_found);
    return is_idle && !node->founding.recovered.is_open ? UINT64_MAX : node->founding.due;
}

void raft_node_founding_run(struct raft_native *node)
{
    raft_node_upgrade_run(node);
    if (!node->started || node->now < raft_node_founding_due(node)) {
        return;
    }
    if (is_empty_founder(node)) {
        query_founders(node);
    } else {
        query_members(node);
        raft_node_recovered_run(node);
    }
    struct raft_status status;
    raft_status(node->core, &status);
    bool has_election_timer = status.election_deadline != UINT64_MAX;
    if (status.leader != 0 && !node->leading && !has_election_timer) {
        /* A non-voter has no timeout. This call only makes it forget its silent leader. */
        raft_node_campaign(&node->base);
    }
}

/* Returns what the node waits for, and the peer that this is about. If several reasons apply, the
 * first one below counts. A "foreign" node belongs to another founding. */
struct raft_node_wait raft_native_wait(struct raft_node *base)
{
    struct raft_native *node = raft_native_of(base);
    const struct raft_node_folders *folders = &node->folders;
    struct raft_status status;
    raft_status(node->core, &status);
    bool has_no_vote = folders->abstains || (node->data_loss.node != 0 && node->data_loss.heals);
    uint32_t flags = raft_config_flags(&status.config, status.id);
    if (!raft_node_uses_folders(node) && node->founding.foreign_node == 0) {
        return (struct raft_node_wait){RAFT_WAIT_NOTHING, 0};
    }
    const struct raft_node_wait recovered = raft_node_recovered_wait(node);
    if (recovered.kind != RAFT_WAIT_NOTHING) {
        return recovered;
    }
    bool has_leader = status.leader != 0;
    bool is_joining = flags == 0 || (flags & RAFT_MEMBER_JOINING) != 0;
    if (has_leader && (has_no_vote || is_joining)) {
        enum raft_wait_kind kind = has_no_vote ? RAFT_WAIT_VOTE : RAFT_WAIT_JOINS;
        return (struct raft_node_wait){kind, status.leader};
    }
    raft_time foreign_age = node->now - node->founding.foreign_heard_at;
    bool is_foreign_recent = foreign_age < FOREIGN_TIMEOUTS * node->options.core.election_timeout;
    if (node->founding.foreign_node != 0 && (!has_leader || is_foreign_recent)) {
        return (struct raft_node_wait){RAFT_WAIT_FOREIGN, node->founding.foreign_node};
    }
    if (has_leader) { /* A leader may still wait for a voter that blocks the upgrade. */
        raft_id voter = node->leading ? node->founding.silent_voter : 0;
        return (struct raft_node_wait){voter != 0 ? RAFT_WAIT_UPGRADE : RAFT_WAIT_NOTHING, voter};
    }
    raft_id copied_peer = has_no_vote ? 0 : node->copies.copied_voter;
    raft_id copied_node = folders->is_copy ? status.id : copied_peer;
    if (copied_node != 0 && !node->copies.are_most_lost) {
        return find_copy_wait(node, copied_node, &status.config);
    }
    if (has_no_vote) {
        return (struct raft_node_wait){RAFT_WAIT_LEADER, 0};
    }
    for (uint32_t i = 0; i < folders->voter_folders.count; i++) {
        const struct raft_voter_folder *voter = &folders->voter_folders.voters[i];
        uint64_t folder = voter->id != status.id ? raft_node_peer_info(node, voter->id)->folder : 0;
        if (folder != 0 && !raft_folder_is_related(folder, voter->folder)) {
            return (struct raft_node_wait){RAFT_WAIT_VOTERS, voter->id}; /* It has lost its data. */
        }
    }
    return find_founder_wait(node);
}

/* Called when a peer first reports to be empty. If that completes a majority, the node waits once
 * more for the silent nodes: the network or the name service may have only just begun to work, so
 * their silence proves nothing yet. The host then tries their addresses again. */
static void extend_listening(struct raft_native *node)
{
    const struct raft_node_options *options = &node->options;
    if (options->fresh || options->founding != RAFT_FOUNDING_MAJORITY || !is_empty_founder(node)) {
        return;
    }
    const struct founder_answers answers = count_answers(node);
    if (answers.missing != 0 && answers.empty == options->config.count / 2 + 1) {
        node->founding.awaits_until = node->now + listen_time(node);
        node->founding.due = node->now;
        node->founding.reported.kind = RAFT_WAIT_NOTHING; /* The wait is reported again. */
    }
}

static void query_all(struct raft_native *node, const struct raft_config *nodes)
{
    for (uint32_t i = 0; i < nodes->count; i++) {
        if (nodes->members[i].id != node->options.core.id) {
            raft_node_state_query(node, nodes->members[i].id);
        }
    }
}

/* The leader is silent, and may have restarted without its data: asks all known nodes. */
static void query_members(struct raft_native *node)
{
    struct raft_status status;
    raft_status(node->core, &status);
    node->founding.due = node->now + silence_time(node) / 2;
    query_all(node, &status.config);
    query_all(node, &node->options.others);
}

/* Queries all known nodes, and tells the observers if the node waits for something else than
 * before. Then does step 4. */
static void query_founders(struct raft_native *node)
{
    struct raft_node_founding *founding = &node->founding;
    const struct raft_node_options *options = &node->options;
    founding->due = node->now + QUERY_HEARTBEATS * options->core.heartbeat_interval;
    if (node->now < founding->listens_until && founding->listens_until < founding->due) {
        founding->due = founding->listens_until;
    }
    query_all(node, &options->config);
    query_all(node, &options->others);
    if (options->founder != 0) {
        raft_node_state_query(node, options->founder);
    }
    const struct raft_node_wait wait = raft_node_wait(&node->base);
    if (wait.kind != founding->reported.kind || wait.peer != founding->reported.peer) {
        founding->reported = wait;
        NOTIFY(node, waits, &wait);
    }
    bool is_allowed = raft_node_founding_is_allowed(node);
    bool is_newly_allowed = is_allowed && !founding->was_allowed;
    founding->was_allowed = is_allowed;
    if (is_newly_allowed && count_answers(node).lowest_empty == options->core.id) {
        raft_node_campaign(&node->base);
    }
}

/* Founds the cluster again from this node's backup. The new id locks out nodes with newer entries.
 * All of this must hold:
 * - This node is one of several voters, and has listened without finding a witness.
 * - Each other member waits for this node, with another folder than the configuration gives it.
 * - This node's own file does not name it as the only founder, which may be a mistake. */
static void consider_restore(struct raft_native *node)
{
    const struct raft_voter_folders *voter_folders = &node->folders.voter_folders;
    raft_id self = node->options.core.id;
    struct raft_config_at newest;
    bool is_one_of_voters =
        voter_folders->count >= 2 && raft_metadata_find_voter(voter_folders, self) != NULL;
    bool may_find_entries = node->founding.witness != 0 || raft_node_founding_listens(node);
    bool is_only_founder =
        node->options.config.count == 1 && node->options.founding != RAFT_FOUNDING_MAJORITY;
    if (node->founding.is_requested || !is_one_of_voters || may_find_entries || is_only_founder ||
        !raft_config_at(node->core, UINT64_MAX, &newest)) {
        return;
    }
    for (uint32_t i = 0; i < newest.config.count; i++) {
        raft_id id = newest.config.members[i].id;
        const struct raft_voter_folder *voter = raft_metadata_find_voter(voter_folders, id);
        const struct raft_peer_info *peer_info = id != self ? raft_node_peer_info(node, id) : NULL;
        if (peer_info != NULL &&
            (peer_info->awaits != self || (voter != NULL && peer_info->folder == voter->folder))) {
            return;
        }
    }
    uint64_t random = raft_hash_u64(node->options.folder, voter_folders->founding);
    if (!node->leading && raft_node_store_founding(node, raft_founding_make(random, 1))) {
        node->founding.is_requested = true;
        raft_node_folders_update(node);
        NOTIFY(node, waits, &(struct raft_node_wait){.kind = RAFT_WAIT_RESTORES});
    }
}

/* Returns what a cluster with a copy (copies.c) waits for. A silent node is named only after it has
 * had time to answer. */
static struct raft_node_wait find_copy_wait(const struct raft_native *node, raft_id copy,
                                            const struct raft_config *members)
{
    raft_id ahead = raft_node_later_find_ahead(node);
    raft_id silent = raft_node_later_find_silent(node);
    bool has_waited = node->now - node->copies.leader_heard_at >= listen_time(node);
    if (ahead != 0) {
        return (struct raft_node_wait){RAFT_WAIT_AHEAD, ahead};
    }
    if (silent != 0 && has_waited) {
        return (struct raft_node_wait){RAFT_WAIT_SILENT, silent};
    }
    for (uint32_t i = 0; has_waited && i < members->count; i++) {
        const struct raft_peer_info *peer_info =
            raft_node_find_peer_info(node, members->members[i].id);
        if (peer_info != NULL && peer_info->folder == 0) {
            return (struct raft_node_wait){RAFT_WAIT_ABSENT, peer_info->peer};
        }
    }
    raft_id dropped = has_waited ? raft_node_dropped_find(node) : 0;
    if (dropped != 0) {
        return (struct raft_node_wait){RAFT_WAIT_ABSENT, dropped};
    }
    bool is_alone = members->count == 1 && node->options.copies == RAFT_COPIES_ASSUME;
    return (struct raft_node_wait){is_alone ? RAFT_WAIT_ALONE : RAFT_WAIT_COPY, copy};
}

/* Returns why this node, if it is an empty founder, may not found the cluster yet. */
static struct raft_node_wait find_founder_wait(struct raft_native *node)
{
    const struct raft_node_options *options = &node->options;
    struct raft_node_wait wait = {RAFT_WAIT_NOTHING, 0};
    if (awaits_backup(node)) {
        return (struct raft_node_wait){RAFT_WAIT_BACKUP, 0};
    }
    if (node->folders.has_entries || node->folders.label.founding != 0 ||
        options->config.count == 0 || raft_node_founding_is_allowed(node)) {
        return wait;
    }
    raft_time until = node->founding.listens_until;
    bool has_seen_commit = until == UINT64_MAX;
    bool has_seen_entries = has_seen_commit || (node->founding.witness != 0 && node->now < until);
    if (options->founding == RAFT_FOUNDING_NEVER || has_seen_entries) {
        wait.kind = RAFT_WAIT_LEADER;
    } else if (raft_node_founding_listens(node) || awaits_missing(node)) {
        wait.kind = RAFT_WAIT_LISTENS;
    } else {
        wait.kind = options->founding == RAFT_FOUNDING_ALL ? RAFT_WAIT_ALL : RAFT_WAIT_MAJORITY;
        wait.peer = count_answers(node).missing;
    }
    return wait;
}
