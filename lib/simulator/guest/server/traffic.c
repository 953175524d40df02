/* SPDX-License-Identifier: MIT
 *
 * Connects the frames of servers with the taps of their nodes (traffic/tap.h).
 *
 * If probes supply the roles, the traffic only adds what its examiner proves. The checks do not
 * observe its messages then, so that none of them mixes the two sources. Its notices are left out
 * too.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/text.h"
#include "guest/server/internal.h"

static raft_time read_clock(void *node)
{
    return ((struct raft_guest_node *)node)->adapter.now;
}

static bool is_source(const struct raft_guest_node *node)
{
    return node->guest->servers->source == RAFT_GUEST_TRAFFIC;
}

static struct raft_node_observer *find_observers(const struct raft_guest_node *node)
{
    return is_source(node) ? node->adapter.base.observers
                           : raft_guest_host_of(node)->messages.observers;
}

struct raft_node *raft_guest_find_messages(void *context, raft_id id)
{
    struct raft_guest_node *node = &((struct raft_guest *)context)->list[id - 1];
    struct raft_guest_host *host = raft_guest_host_of(node);
    return host->traffic.state != nullptr && !is_source(node) ? &host->messages : nullptr;
}

static bool is_first_group(void *node, const char *group)
{
    char *first = ((struct raft_guest_node *)node)->guest->servers->group;
    if (first[0] == '\0') {
        raft_text_format(first, RAFT_TRAFFIC_NAME_BYTES, "%s", group);
    }
    return strcmp(first, group) == 0;
}

static bool has_two_leaders(void *node)
{
    return ((struct raft_guest_node *)node)->guest->report.rule == 1 + RAFT_PROGRAM_RULE_ONE_LEADER;
}

static bool has_place(const struct raft_traffic_message *append)
{
    uint32_t needed = RAFT_PROGRAM_BIT(PREV_LOG_INDEX) | RAFT_PROGRAM_BIT(ENTRIES);
    return append->meaning.type == RAFT_MESSAGE_APPEND && (append->missing & needed) == 0;
}

static void count_votes(struct raft_guest *guest, const struct raft_traffic_message *message)
{
    struct raft_guest_votes *votes = &guest->report.votes;
    if (message->meaning.type == RAFT_MESSAGE_VOTE) {
        votes->requests++;
    }
    if (message->meaning.type != RAFT_MESSAGE_VOTE_REPLY) {
        return;
    }

    votes->replies++;
    if (message->is_yes) {
        guest->has_vote = true;
    } else if ((message->missing & RAFT_PROGRAM_BIT(VOTE_GRANTED)) == 0) {
        votes->refusals++;
    }
}

/* Notes what a message of the node shows about its log, the election and the members. */
static void note_sent(struct raft_guest_node *node, const struct raft_traffic_message *message)
{
    struct raft_guest_host *host = raft_guest_host_of(node);
    struct raft_guest *guest = node->guest;
    const struct raft_traffic_message *request = message->request;

    if (request == nullptr) {
        guest->servers->hosts[message->meaning.to - 1].is_addressed = true;
    }

    count_votes(guest, message);
    guest->report.has_entry |= has_place(message) && message->meaning.append.count > 0;

    if (request != nullptr && message->is_yes && has_place(request)) {
        const struct raft_message *append = &request->meaning;
        raft_index last = append->append.prev_index + append->append.count;
        if (append->term > host->accepted.term ||
            (append->term == host->accepted.term && last > host->accepted.last)) {
            host->accepted = (struct raft_guest_acceptance){.term = append->term, .last = last};
        }
    }

    /* A story may wait for a commit, which the state does not report as such. */
    raft_index former = host->commit;
    host->commit = raft_traffic_commit(host->traffic.state);
    guest->report.has_commit |= host->commit > 0;
    for (struct raft_node_observer *o = find_observers(node); o != nullptr; o = o->next) {
        if (o->committed != nullptr && host->commit > former) {
            o->committed(o->context, former, host->commit);
        }
    }
}

/* Such messages are not decoded, so they only prove that the run has at least one snapshot. A node
 * has installed one if it has got one, and then accepts entries. */
static void note_snapshot(struct raft_traffic_tap *tap, const struct raft_traffic_reading *reading,
                          const struct raft_traffic_message *message)
{
    struct raft_guest_node *node = tap->node->context;
    struct raft_guest_host *host = raft_guest_host_of(node);
    uint32_t *counts = node->guest->report.situations;
    bool is_sent = raft_traffic_is_sent(tap, reading);

    if (strstr(reading->layout->name, "snap") != nullptr) {
        counts[RAFT_SITUATION_SNAPSHOT_TAKEN] = MAX(counts[RAFT_SITUATION_SNAPSHOT_TAKEN], 1);

        /* What a leader gets is the reply to its own snapshot. */
        host->is_installing |= !is_sent && node->process->facts->role != RAFT_ROLE_LEADER;
        return;
    }

    const struct raft_traffic_message *request = message->request;
    bool accepts = is_sent && message->is_yes && request != nullptr && has_place(request);
    if (host->is_installing && accepts && request->meaning.append.count > 0) {
        host->is_installing = false;
        counts[RAFT_SITUATION_SNAPSHOT_INSTALLED]++;
    }
}

static void take_message(struct raft_traffic_tap *tap, const struct raft_traffic_reading *reading,
                         const struct raft_traffic_message *message)
{
    struct raft_guest_node *node = tap->node->context;
    bool is_sent = raft_traffic_is_sent(tap, reading);
    note_snapshot(tap, reading, message);
    raft_guest_note_exchange(&raft_guest_host_of(node)->exchange, is_sent, reading, message);
    if (message->meaning.type == 0 || !is_sent) {
        return;
    }

    node->guest->servers->has_messages = true;
    note_sent(node, message);
    if (!is_source(node)) {
        return;
    }

    raft_guest_host_of(node)->sent = raft_program_shown(
        &(struct raft_program_message){.meaning = message->meaning, .missing = message->missing});

    char why[RAFT_LIVE_WHY_BYTES];
    bool is_first = node->guest->servers->doubts[RAFT_LIVE_VOTES][0] == '\0';
    if (is_first && raft_traffic_explain_unread_vote(reading, message, why, sizeof why)) {
        raft_guest_doubt(node->guest->servers, RAFT_LIVE_VOTES, why);
        raft_text_append(node->guest->report.notices, RAFT_GUEST_TEXT, "%s\n", why);
    }
}

static void skip_bytes(struct raft_traffic_tap *tap, const char *why)
{
    struct raft_guest_node *node = tap->node->context;
    if (!is_source(node)) {
        return;
    }

    char text[RAFT_LIVE_WHY_BYTES];
    raft_text_format(text, sizeof text, "some traffic between the nodes is not read: %s", why);

    /* The bytes may differ in each message, so only the first of these notices is kept. */
    if (node->guest->report.notices[0] == '\0') {
        raft_text_append(node->guest->report.notices, RAFT_GUEST_TEXT, "%s\n", text);
    }
    if (tap->is_lost) {
        raft_guest_doubt(node->guest->servers, RAFT_LIVE_ELECTION, text);
    }
}

static void take_error(struct raft_traffic_tap *tap, const char *error)
{
    struct raft_guest_node *node = tap->node->context;
    struct raft_guest_error *last = &raft_guest_host_of(node)->error;
    struct raft_sim *sim = node->guest->sim;
    if (!is_source(node)) {
        return;
    }

    char text[sizeof last->text];
    raft_text_format(text, sizeof text, "responds to n%u with an error: %s", tap->peer, error);
    raft_sim_trace(sim, RAFT_SIM_WHY, node->adapter.id, "%s", text);

    /* A page shows it among the node's output, but not again with each heartbeat. */
    if (strcmp(text, last->text) != 0 && sim->guest->printed != nullptr) {
        sim->guest->printed(sim->guest->viewer, node->adapter.id, text);
    }

    memcpy(last->text, text, sizeof text);
    last->time = sim->now;
}

static struct raft_traffic_tap make_tap(struct raft_guest_node *node, raft_id peer, bool is_opener,
                                        const struct raft_frame *frame)
{
    const struct raft_spec_node *nodes = node->guest->servers->cluster->spec.nodes;
    raft_id dialled = is_opener ? peer : node->adapter.id;
    struct raft_traffic_tap tap = {&raft_guest_host_of(node)->traffic, peer, frame->connection,
                                   is_opener, .port = (uint16_t)frame->to.port};
    raft_traffic_tap_init(&tap, nodes[dialled - 1].server.ports, RAFT_SPEC_SERVER_PORTS);
    return tap;
}

/* Returns the last Raft message that the node has sent with these bytes. */
static struct raft_message feed(struct raft_traffic_tap *tap, bool is_sent, struct raft_span bytes)
{
    if (tap->node->host == nullptr) {
        return (struct raft_message){.id = 0};
    }

    struct raft_guest_host *host = raft_guest_host_of(tap->node->context);
    host->sent = (struct raft_message){.id = 0};
    raft_traffic_tap_feed(tap, is_sent, bytes);
    return host->sent;
}

struct raft_message raft_guest_read_datagram(struct raft_guest_node *node, raft_id peer,
                                             bool is_sent, const struct raft_frame *frame,
                                             struct raft_span data)
{
    struct raft_traffic_tap tap = make_tap(node, peer, is_sent, frame);
    const struct raft_message message = feed(&tap, is_sent, data);
    raft_traffic_tap_finish(&tap);
    return message;
}

/* -- taps: the two readers of a connection, by is_of_opener ------------------------------------ */

static void *open_tap(void *context, raft_id opener, raft_id acceptor,
                      const struct raft_frame *open)
{
    struct raft_guest *guest = context;
    struct raft_traffic_tap *readers = raft_malloc(2 * sizeof *readers);
    readers[true] = make_tap(&guest->list[opener - 1], acceptor, true, open);
    readers[false] = make_tap(&guest->list[acceptor - 1], opener, false, open);
    return readers;
}

static struct raft_message read_sent(void *tap, bool is_of_opener, struct raft_span bytes)
{
    struct raft_traffic_tap *readers = tap;
    return feed(&readers[is_of_opener], true, bytes);
}

static void read_received(void *tap, bool is_of_opener, struct raft_span bytes)
{
    struct raft_traffic_tap *readers = tap;
    raft_traffic_tap_feed(&readers[!is_of_opener], false, bytes);
}

static void close_tap(void *tap)
{
    struct raft_traffic_tap *readers = tap;
    raft_traffic_tap_finish(&readers[true]);
    raft_traffic_tap_finish(&readers[false]);
    free(readers);
}

void raft_guest_traffic_tap(struct raft_carrier_host *host)
{
    host->open_tap = open_tap;
    host->sent = read_sent;
    host->received = read_received;
    host->close_tap = close_tap;
}

/* -- the examiner -------------------------------------------------------------------------------
 */

static void take_finding(void *context, const struct raft_traffic_finding *finding)
{
    struct raft_guest *guest = ((struct raft_guest_node *)context)->guest;
    enum raft_live_check check = raft_adapter_rule(finding->rule)->check;
    if (finding->doubt == nullptr) {
        raft_guest_accuse(context, finding, false);
        return;
    }

    /* A wipe excuses a broken rule. */
    struct raft_guest_doubt doubt = {.check = check};
    raft_text_format(doubt.text, sizeof doubt.text, "%s, but %s", finding->text, finding->doubt);
    if (guest->report.doubt.text[0] == '\0' && !guest->sim->has_forgotten) {
        guest->report.doubt = doubt;
    }

    if (is_source(context)) {
        raft_guest_doubt(guest->servers, check, doubt.text);
    }
}

/* All records are in this process. */
static void share_record(void *)
{
}

static bool read_record(void *context, uint32_t slot, struct raft_traffic_record *other)
{
    const struct raft_guest_node *node = context;
    if (slot >= raft_sim_nodes(node->guest->sim) || slot == node->adapter.id - 1) {
        return false;
    }

    *other = node->guest->servers->hosts[slot].record;
    return other->node != 0;
}

void raft_guest_traffic_start(struct raft_guest_node *node)
{
    struct raft_guest_host *host = raft_guest_host_of(node);
    const struct raft_adapter *adapter = &node->adapter;

    /* The state keeps the head of its list of observers, so that list must not be empty. */
    host->first_observer = (struct raft_node_observer){.context = nullptr};
    host->messages = (struct raft_node){.observers = &host->first_observer};

    const struct raft_facts_options facts = {.self = adapter->id,
                                             .config = adapter->options.config,
                                             .election_timeout =
                                                 node->guest->sim->options.election_timeout,
                                             .observer = find_observers(node)};

    host->record.has_restarted = host->record.node != 0;
    host->record.node = adapter->id;
    host->commit = 0;
    host->error.text[0] = '\0';
    host->exchange = (struct raft_guest_appends){.is_refusal = false};
    host->accepted = (struct raft_guest_acceptance){.term = 0};

    static const struct raft_traffic_host virtual_time = {
        read_clock, is_first_group, take_message, nullptr, skip_bytes, has_two_leaders, take_error};
    host->traffic = (struct raft_traffic_node){&virtual_time,
                                               node,
                                               adapter->id,
                                               &node->guest->names,
                                               &node->guest->servers->layouts,
                                               node->guest->server->proto,
                                               &node->guest->servers->server->protocol,
                                               .state = raft_traffic_state_create(&facts),
                                               .life = host->traffic.life};

    const struct raft_traffic_examiner_options options = {.record = &host->record,
                                                          .state = host->traffic.state,
                                                          .find = take_finding,
                                                          .share = share_record,
                                                          .read = read_record,
                                                          .context = node};
    host->traffic.examiner = raft_traffic_examiner_create(&options);
    if (!is_source(node)) {
        raft_traffic_examiner_doubt_voters(host->traffic.examiner);
    }
}
