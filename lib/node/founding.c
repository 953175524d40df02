/* SPDX-License-Identifier: MIT
 *
 * When a cluster is founded.
 *
 * An empty founder cannot know whether the cluster is new or its own data is lost. So it asks the
 * other founders, and listens: a leader sends heartbeats, and members without one ask for votes
 * within two election timeouts. It takes part in the first election only if no node has shown
 * entries meanwhile, and enough founders have said that they are empty.
 *
 * A node with entries founds in two cases. It leads a cluster of an earlier version, and all
 * members send stamps. Or it has a backup, and each other voter is empty and was told that this
 * node is the only founder.
 */
#include "base/hash.h"
#include "node/change.h"
#include "node/internal.h"

enum {
    ASK_HEARTBEATS = 2,
    LISTEN_US_MAX = 3 * 1000 * 1000 /* a single node with a long election timeout must start too */
};

/* What the founders have said, this node included. */
struct answers {
    uint32_t empty;
    raft_id first;   /* the empty one with the lowest id */
    raft_id missing; /* one that has not said so; 0 = none */
    bool has_older;
};

static raft_time find_listening(const struct raft_node *node);
static enum raft_extent find_extent(const struct raft_packet *packet);
static struct answers count_answers(struct raft_node *node);
static void ask_founders(struct raft_node *node);
static void consider_restore(struct raft_node *node);
static void consider_upgrade(struct raft_node *node);
static struct raft_node_wait find_founder_wait(struct raft_node *node);

void raft_node_founding_begin(struct raft_node *node)
{
    node->founding.listens_until = node->now + (node->options.fresh ? 0 : find_listening(node));
    node->founding.due = node->now;
}

void raft_node_founding_hear(struct raft_node *node, struct raft_node_partner *partner,
                             const struct raft_packet *packet)
{
    struct raft_node_founding *founding = &node->founding;
    bool is_state = packet->kind == RAFT_PACKET_STATE;
    bool is_answer =
        is_state && packet->stamp.folder != 0 && packet->state.known == node->options.incarnation;
    if (node->folders.has_entries) {
        if (is_state) {
            partner->awaits = is_answer ? packet->state.awaits : 0;
            consider_restore(node);
        }
        return;
    }
    enum raft_extent extent = find_extent(packet);
    if (extent == RAFT_EXTENT_NONE) { /* Older versions say it only with a request for votes. */
        partner->is_empty |= is_answer || (!is_state && packet->message.type == RAFT_MESSAGE_VOTE &&
                                           node->options.founding != RAFT_FOUNDING_ALL);
    } else if (packet->from != node->options.founder) {
        bool is_final = extent == RAFT_EXTENT_COMMITTED || founding->listens_until == UINT64_MAX;
        partner->is_empty = false;
        founding->witness = packet->from;
        founding->listens_until = is_final ? UINT64_MAX : node->now + find_listening(node);
    }
}

void raft_node_founding_describe(const struct raft_node *node, struct raft_state *state)
{
    if (node->folders.has_entries) {
        state->extent = node->commit > 0 ? RAFT_EXTENT_COMMITTED : RAFT_EXTENT_ENTRIES;
    }
    state->awaits = raft_node_founding_awaits(node);
}

raft_id raft_node_founding_awaits(const struct raft_node *node)
{
    bool is_ready = !node->folders.has_entries && node->now >= node->founding.listens_until;
    return is_ready && node->options.founding != RAFT_FOUNDING_NEVER ? node->options.founder : 0;
}

bool raft_node_founding_is_allowed(struct raft_node *node)
{
    const struct raft_node_options *options = &node->options;
    if (node->folders.label.folder == 0 || node->folders.label.founding != 0 ||
        node->folders.has_entries || options->founding == RAFT_FOUNDING_NEVER ||
        node->now < node->founding.listens_until) {
        return false;
    }
    const struct answers answers = count_answers(node);
    return options->founding == RAFT_FOUNDING_ALL ? answers.empty > 0 && answers.missing == 0
                                                  : 2 * answers.empty > options->config.count;
}

/* With a founder of an older version, the cluster begins as that version does. */
enum raft_standing raft_node_founding_standing(struct raft_node *node)
{
    return !raft_node_founding_is_allowed(node) ? RAFT_STANDING_ABSTAINS
           : count_answers(node).has_older      ? RAFT_STANDING_NORMAL
                                                : RAFT_STANDING_FOUNDS;
}

raft_time raft_node_founding_due(const struct raft_node *node)
{
    const struct raft_node_folders *folders = &node->folders;
    if (folders->has_entries || folders->label.folder == 0 ||
        node->options.founding == RAFT_FOUNDING_NEVER) {
        return UINT64_MAX;
    }
    bool may_found = node->options.config.count > 0 && folders->label.founding == 0;
    return may_found || node->options.founder != 0 ? node->founding.due : UINT64_MAX;
}

void raft_node_founding_run(struct raft_node *node)
{
    if (node->leading && node->folders.label.folder != 0 && node->folders.named.founding == 0) {
        consider_upgrade(node);
    }
    if (node->started && node->now >= raft_node_founding_due(node)) {
        ask_founders(node);
    }
}

struct raft_node_wait raft_node_wait(struct raft_node *node)
{
    const struct raft_node_folders *folders = &node->folders;
    struct raft_status status;
    raft_status(node->core, &status);
    bool has_no_vote = folders->abstains || (node->emptied.node != 0 && node->emptied.heals);
    /* A node that does not campaign keeps a silent leader. */
    bool is_silent = status.role == RAFT_ROLE_FOLLOWER &&
                     node->now - status.heard >= 2 * node->options.core.election_timeout;
    if (has_no_vote && status.leader != 0) {
        return (struct raft_node_wait){is_silent ? RAFT_WAIT_LEADER : RAFT_WAIT_VOTE,
                                       status.leader};
    }
    if (status.leader != 0 && is_silent && status.election_deadline == UINT64_MAX) {
        return (struct raft_node_wait){RAFT_WAIT_SILENT, status.leader};
    }
    if (folders->label.folder == 0 || status.leader != 0) {
        return (struct raft_node_wait){RAFT_WAIT_NOTHING, 0};
    }
    if (node->founding.foreigner != 0) {
        return (struct raft_node_wait){RAFT_WAIT_FOREIGN, node->founding.foreigner};
    }
    if (has_no_vote) {
        return (struct raft_node_wait){RAFT_WAIT_LEADER, 0};
    }
    for (uint32_t i = 0; i < folders->named.count; i++) {
        const struct raft_named_voter *voter = &folders->named.voters[i];
        uint64_t told = voter->id != status.id ? raft_node_partner(node, voter->id)->told : 0;
        if (told != 0 && told != voter->folder) {
            return (struct raft_node_wait){RAFT_WAIT_VOTERS, voter->id};
        }
    }
    return find_founder_wait(node);
}

static raft_time find_listening(const struct raft_node *node)
{
    const struct raft_options *core = &node->options.core;
    raft_time time = 2 * core->election_timeout + core->heartbeat_interval;
    return time < LISTEN_US_MAX ? time : LISTEN_US_MAX;
}

/* Older versions do not tell it, but digests of applied entries. */
static enum raft_extent find_extent(const struct raft_packet *packet)
{
    const struct raft_message *message = &packet->message;
    if (packet->stamp.is_settled) {
        return RAFT_EXTENT_COMMITTED;
    }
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

static struct answers count_answers(struct raft_node *node)
{
    const struct raft_config *founders = &node->options.config;
    struct answers answers = {.empty = 0};
    for (uint32_t i = 0; i < founders->count; i++) {
        raft_id id = founders->members[i].id;
        const struct raft_node_partner *partner =
            id != node->options.core.id ? raft_node_partner(node, id) : NULL;
        answers.has_older |= partner != NULL && raft_partner_is_older(partner);
        if (partner != NULL && !partner->is_empty) {
            answers.missing = answers.missing != 0 ? answers.missing : id;
        } else if (answers.empty++ == 0) {
            answers.first = id;
        }
    }
    return answers;
}

/* The founder with the lowest id does not wait for its election timeout. */
static void ask_founders(struct raft_node *node)
{
    struct raft_node_founding *founding = &node->founding;
    const struct raft_node_options *options = &node->options;
    founding->due = node->now + ASK_HEARTBEATS * options->core.heartbeat_interval;
    if (node->now < founding->listens_until && founding->listens_until < founding->due) {
        founding->due = founding->listens_until;
    }
    for (uint32_t i = 0; i < options->config.count; i++) {
        if (options->config.members[i].id != options->core.id) {
            raft_node_state_ask(node, options->config.members[i].id);
        }
    }
    if (options->founder != 0) {
        raft_node_state_ask(node, options->founder);
    }
    const struct raft_node_wait wait = raft_node_wait(node);
    if (wait.kind != founding->reported.kind || wait.peer != founding->reported.peer) {
        founding->reported = wait;
        NOTIFY(node, waits, &wait);
    }
    bool was_allowed = founding->was_allowed;
    founding->was_allowed = raft_node_founding_is_allowed(node);
    if (founding->was_allowed && !was_allowed && count_answers(node).first == options->core.id) {
        raft_node_campaign(node);
    }
}

/* The new founding keeps out the nodes that have newer entries than the backup. */
static void consider_restore(struct raft_node *node)
{
    const struct raft_named *named = &node->folders.named;
    const struct raft_node_wait wait = {RAFT_WAIT_RESTORES, 0};
    raft_id self = node->options.core.id;
    if (node->founding.is_ordered || named->count < 2 ||
        raft_notes_find_voter(named, self) == NULL) {
        return;
    }
    for (uint32_t i = 0; i < named->count; i++) {
        const struct raft_named_voter *voter = &named->voters[i];
        const struct raft_node_partner *partner =
            voter->id != self ? raft_node_partner(node, voter->id) : NULL;
        if (partner != NULL && (partner->awaits != self || partner->told == voter->folder)) {
            return;
        }
    }
    uint64_t random = raft_hash_u64(node->options.folder, named->founding);
    if (!node->leading && raft_node_folders_settle(node, raft_founding_make(random, 1))) {
        node->founding.is_ordered = true;
        raft_node_folders_update(node);
        NOTIFY(node, waits, &wait);
    }
}

/* A member that has lost its data must have it again before its folder is named. */
static void consider_upgrade(struct raft_node *node)
{
    struct raft_status status;
    const struct raft_member_places none = {NULL, 0};
    raft_status(node->core, &status);
    for (uint32_t i = 0; i < status.peers_count; i++) {
        const struct raft_peer_status *peer = &status.peers[i];
        const struct raft_node_partner *partner = raft_node_partner(node, peer->id);
        if (peer->flags != 0 &&
            (!raft_partner_stamps(partner) || peer->heard == 0 ||
             partner->counted != partner->told || peer->match < partner->needs)) {
            return;
        }
    }
    const struct raft_change_request request = {.target = &status.config, .places = &none};
    node->founding.is_ordered = true;
    (void)raft_node_request_change(node, &request, NULL); /* Else with the next heartbeat. */
    node->founding.is_ordered = false;
}

static struct raft_node_wait find_founder_wait(struct raft_node *node)
{
    const struct raft_node_options *options = &node->options;
    struct raft_node_wait wait = {RAFT_WAIT_NOTHING, 0};
    if (node->folders.has_entries || node->folders.label.founding != 0 ||
        options->config.count == 0 || raft_node_founding_is_allowed(node)) {
        return wait;
    }
    if (options->founding == RAFT_FOUNDING_NEVER || node->founding.listens_until == UINT64_MAX ||
        (node->founding.witness != 0 && node->now < node->founding.listens_until)) {
        wait.kind = RAFT_WAIT_LEADER;
    } else if (node->now < node->founding.listens_until) {
        wait.kind = RAFT_WAIT_LISTENS;
    } else {
        wait.kind = options->founding == RAFT_FOUNDING_ALL ? RAFT_WAIT_ALL : RAFT_WAIT_MAJORITY;
        wait.peer = count_answers(node).missing;
    }
    return wait;
}
