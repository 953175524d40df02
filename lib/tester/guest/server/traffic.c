/* SPDX-License-Identifier: MIT
 *
 * Connects the frames of servers with the readers of traffic (traffic/flow.h), and these with the
 * state and the witness of each node, as raftserver does in real time. Each end of a connection has
 * a reader of its own, because a node knows only what has reached it.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "guest/server/internal.h"
#include "rules/causes.h"

/* Reads a connection or a datagram at one of its nodes. */
struct end_reader {
    struct raft_traffic_connection *connection; /* NULL = no byte has passed yet */
    struct raft_guest_node *node;
    uint64_t life; /* of the process that has this end */
    raft_id peer;
    uint64_t id;
    uint16_t port; /* the one that was dialled */
    enum raft_traffic_side side;
    bool has_messages;                   /* of Raft */
    struct raft_traffic_marks *greeting; /* NULL = none */
    struct raft_message newest;          /* as it is shown; the type 0 = none in the last bytes */
};

static bool is_alive(const struct end_reader *reader)
{
    return raft_guest_host_of(reader->node)->state != NULL &&
           reader->life == reader->node->process->lives;
}

static struct raft_traffic_way find_way(const struct end_reader *reader)
{
    const struct raft_spec *spec = &reader->node->guest->servers->cluster->spec;
    struct raft_traffic_way way = {
        .port = reader->port,
        .port_owner = reader->side == RAFT_TRAFFIC_OPENER ? reader->peer : reader->node->adapter.id,
        .greeting = reader->greeting};

    for (uint32_t i = 0; i < RAFT_SPEC_SERVER_PORTS; i++) {
        if (spec->nodes[way.port_owner - 1].server.ports[i] == reader->port) {
            way.port_kind = i + 1;
        }
    }
    return way;
}

/* Only the first Raft group that a message names is read. */
static bool is_of_other_group(struct raft_guest_servers *servers,
                              const struct raft_traffic_reading *reading)
{
    char group[RAFT_TRAFFIC_NAME_BYTES];
    raft_traffic_find_group(reading, group);
    if (group[0] == '\0' || !raft_traffic_has_type(reading)) {
        return false;
    }

    if (servers->group[0] == '\0') {
        memcpy(servers->group, group, sizeof group);
    }
    return strcmp(servers->group, group) != 0;
}

static bool has_place(const struct raft_traffic_message *append)
{
    uint32_t needed = RAFT_PROGRAM_BIT(PREV_LOG_INDEX) | RAFT_PROGRAM_BIT(ENTRIES);
    return append->meaning.type == RAFT_MESSAGE_APPEND && (append->missing & needed) == 0;
}

/* Notes what a message of the node shows about its log. */
static void note_sent(struct raft_guest_node *node, const struct raft_traffic_message *message)
{
    struct raft_guest_host *host = raft_guest_host_of(node);
    struct raft_guest *guest = node->guest;
    const struct raft_traffic_message *request = message->request;

    guest->has_vote |= message->meaning.type == RAFT_MESSAGE_VOTE_REPLY && message->is_yes;
    guest->report.has_entry |= has_place(message) && message->meaning.append.count > 0;

    if (request != NULL && message->is_yes && has_place(request)) {
        const struct raft_message *append = &request->meaning;
        raft_index last = append->append.prev_index + append->append.count;
        if (append->term > host->accepted.term ||
            (append->term == host->accepted.term && last > host->accepted.last)) {
            host->accepted = (struct raft_guest_acceptance){.term = append->term, .last = last};
        }
    }

    /* A story may wait for a commit, which the state does not report as such. */
    raft_index former = host->commit;
    host->commit = raft_traffic_commit(host->state);
    guest->report.has_commit |= host->commit > 0;
    for (struct raft_node_observer *o = node->adapter.base.observers; o != NULL; o = o->next) {
        if (o->committed != NULL && host->commit > former) {
            o->committed(o->context, former, host->commit);
        }
    }
}

static void take_value(void *context, const struct raft_traffic_value *value)
{
    struct end_reader *reader = context;
    struct raft_guest_node *node = reader->node;
    struct raft_guest_host *host = raft_guest_host_of(node);
    struct raft_traffic_reading reading;

    raft_traffic_list_keys(&reading, value, &node->guest->names, &node->guest->servers->layouts);
    if (is_of_other_group(node->guest->servers, &reading)) {
        return;
    }
    if (!reader->has_messages) {
        raft_traffic_note_greeting(&reading, &reader->greeting);
    }

    bool is_sent = value->side == reader->side;
    const struct raft_traffic_route route = {.from = is_sent ? node->adapter.id : reader->peer,
                                             .to = is_sent ? reader->peer : node->adapter.id,
                                             .connection = reader->id};
    const struct raft_traffic_message message =
        raft_traffic_state_take(host->state, &reading, route, node->adapter.now);
    const struct raft_traffic_way way = find_way(reader);
    raft_traffic_witness_take(host->witness, &reading, &message, &way, node->adapter.now);

    if (message.meaning.type == 0) {
        return;
    }

    reader->has_messages = true;
    reader->newest = raft_program_shown(
        &(struct raft_program_message){.meaning = message.meaning, .missing = message.missing});
    if (is_sent) {
        note_sent(node, &message);
    }
}

static void skip_bytes(void *context, const char *why, bool is_final)
{
    const struct end_reader *reader = context;
    struct raft_guest_node *node = reader->node;
    char text[RAFT_LIVE_WHY_BYTES];
    if (!is_alive(reader)) {
        return;
    }

    raft_traffic_miss(raft_guest_host_of(node)->state);
    raft_text_format(text, sizeof text, "some traffic between the nodes is not read: %s", why);

    /* The bytes may differ in each message, so only the first of these notices is kept. */
    if (node->guest->report.notices[0] == '\0') {
        raft_text_append(node->guest->report.notices, RAFT_GUEST_TEXT, "%s\n", text);
    }
    if (is_final && reader->has_messages) {
        raft_guest_doubt(node->guest->servers, RAFT_LIVE_ELECTION, text);
    }
}

static struct end_reader make_reader(struct raft_guest_node *node, raft_id peer,
                                     enum raft_traffic_side side, const struct raft_frame *frame)
{
    return (struct end_reader){.node = node,
                               .life = node->process->lives,
                               .peer = peer,
                               .id = frame->connection,
                               .port = (uint16_t)frame->to.port,
                               .side = side};
}

/* Returns the last Raft message that the bytes complete. */
static struct raft_message feed(struct end_reader *reader, bool is_of_opener,
                                struct raft_span bytes)
{
    reader->newest = (struct raft_message){.id = 0};
    if (!is_alive(reader) || bytes.bytes == 0) {
        return reader->newest;
    }

    if (reader->connection == NULL) {
        const struct raft_traffic_sink sink = {.take = take_value,
                                               .skip = skip_bytes,
                                               .context = reader,
                                               .proto = reader->node->guest->server->proto};
        reader->connection = raft_traffic_open(&sink);
    }

    raft_traffic_feed(reader->connection,
                      is_of_opener ? RAFT_TRAFFIC_OPENER : RAFT_TRAFFIC_ACCEPTOR, bytes);
    return reader->newest;
}

static void finish_reader(struct end_reader *reader)
{
    if (reader->connection != NULL) {
        raft_traffic_close(&reader->connection);
    }
    free(reader->greeting);
}

struct raft_message raft_guest_read_datagram(struct raft_guest_node *node, raft_id peer,
                                             bool is_sent, const struct raft_frame *frame,
                                             struct raft_span data)
{
    struct end_reader reader =
        make_reader(node, peer, is_sent ? RAFT_TRAFFIC_OPENER : RAFT_TRAFFIC_ACCEPTOR, frame);
    const struct raft_message message = feed(&reader, true, data);
    finish_reader(&reader);
    return message;
}

/* -- taps: the two readers of a connection, by is_of_opener ------------------------------------ */

static void *open_tap(void *context, raft_id opener, raft_id acceptor,
                      const struct raft_frame *open)
{
    struct raft_guest *guest = context;
    struct end_reader *readers = raft_malloc(2 * sizeof *readers);
    readers[true] = make_reader(&guest->list[opener - 1], acceptor, RAFT_TRAFFIC_OPENER, open);
    readers[false] = make_reader(&guest->list[acceptor - 1], opener, RAFT_TRAFFIC_ACCEPTOR, open);
    return readers;
}

static struct raft_message read_sent(void *tap, bool is_of_opener, struct raft_span bytes)
{
    struct end_reader *readers = tap;
    return feed(&readers[is_of_opener], is_of_opener, bytes);
}

static void read_received(void *tap, bool is_of_opener, struct raft_span bytes)
{
    struct end_reader *readers = tap;
    (void)feed(&readers[!is_of_opener], is_of_opener, bytes); /* The observers have got it. */
}

static void close_tap(void *tap)
{
    struct end_reader *readers = tap;
    finish_reader(&readers[true]);
    finish_reader(&readers[false]);
    free(readers);
}

void raft_guest_traffic_tap(struct raft_carrier_host *host)
{
    host->open_tap = open_tap;
    host->sent = read_sent;
    host->received = read_received;
    host->close_tap = close_tap;
}

/* -- the witness ------------------------------------------------------------------------------- */

static bool has_any_restarted(const struct raft_guest *guest)
{
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        if (guest->list[i].process->lives > 1) {
            return true;
        }
    }
    return false;
}

static void take_finding(void *context, const struct raft_traffic_finding *finding)
{
    struct raft_guest *guest = ((struct raft_guest_node *)context)->guest;
    char text[512] = "";

    if (finding->doubt != NULL) {
        raft_text_format(text, sizeof text, "%s, but %s", finding->text, finding->doubt);
        raft_guest_doubt(guest->servers, raft_adapter_rule(finding->rule)->check, text);
        return;
    }

    uint32_t clues = finding->clues | (has_any_restarted(guest) ? RAFT_CLUE_RESTART : 0);
    raft_guest_accuse(guest, finding, clues);
}

/* All records are in this process. */
static void share_record(void *context)
{
    (void)context;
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
    const struct raft_facts_options facts = {.self = adapter->id,
                                             .config = adapter->options.config,
                                             .election_timeout =
                                                 node->guest->sim->options.election_timeout,
                                             .observer = adapter->base.observers};

    host->record.has_restarted = host->record.node != 0;
    host->record.node = adapter->id;
    host->commit = 0;
    host->accepted = (struct raft_guest_acceptance){.term = 0};
    host->state = raft_traffic_state_create(&facts);

    const struct raft_traffic_witness_options options = {.record = &host->record,
                                                         .state = host->state,
                                                         .find = take_finding,
                                                         .share = share_record,
                                                         .read = read_record,
                                                         .context = node};
    host->witness = raft_traffic_witness_create(&options);
}

void raft_guest_traffic_stop(struct raft_guest_node *node)
{
    raft_traffic_witness_destroy(&raft_guest_host_of(node)->witness);
    raft_traffic_state_destroy(&raft_guest_host_of(node)->state);
}
