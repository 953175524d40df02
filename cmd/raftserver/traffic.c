/* SPDX-License-Identifier: MIT
 *
 * Connects the relay with the readers of traffic, and these with the state of the node (traffic.h).
 * A "tap" reads one connection or datagram between our server and a peer.
 */
#include "traffic.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/text.h"
#include "probes.h"
#include "raft/known.h"
#include "spec/program.h"
#include "traffic_note.h"

enum { EARLY_MAX = 16 };
enum { NEWS_NS = 10000000 }; /* Messages that change no role, term or leader may wait so long. */

struct tap {
    struct raft_traffic_connection *reader;
    uint64_t id;
    raft_id peer;
    uint16_t port; /* the one that was dialled */
    enum raft_traffic_side own_side;
    bool has_messages;                   /* of Raft */
    bool is_lost;                        /* it has had such messages, and cannot be read any more */
    struct raft_traffic_marks *greeting; /* of a first message that is none of Raft; or NULL */
};

/* A message that has come before the node runs. */
struct early_message {
    struct tap tap;
    struct raft_traffic_value value;
    char path[RAFT_TRAFFIC_NAME_BYTES];
    char *body; /* as a text */
};

static struct {
    bool is_open;
    struct raft_proto *proto;
    struct raft_traffic_layouts layouts;
    struct raft_traffic_state *state; /* NULL while the node does not run */
    struct raft_traffic_witness *witness;
    bool has_missed;    /* some traffic was not read before the node ran */
    uint32_t lost_taps; /* the state is unknown while there are any */
    bool has_news;
    struct {
        uint64_t at; /* raft_clock_ns() */
        uint64_t changes;
        bool is_overdue;
    } told; /* when traffic_has_news() was last true */
    struct early_message early[EARLY_MAX];
    uint32_t early_count;
} traffic;

/* -- messages ---------------------------------------------------------------------------------- */

static struct raft_traffic_way find_way(const struct tap *tap)
{
    struct raft_traffic_way way = {
        .port = tap->port,
        .port_owner = tap->own_side == RAFT_TRAFFIC_OPENER ? tap->peer : adapter.common.id,
        .greeting = tap->greeting};

    const struct raft_spec_node *node = raft_spec_find(&server.parts->spec, way.port_owner);
    for (uint32_t i = 0; node != NULL && i < RAFT_SPEC_SERVER_PORTS; i++) {
        if (node->server.ports[i] == tap->port) {
            way.port_kind = i + 1;
        }
    }

    return way;
}

static void miss_traffic(void)
{
    traffic.has_missed = true;
    if (traffic.state != NULL) {
        raft_traffic_miss(traffic.state);
    }
}

static void keep_early(const struct tap *tap, const struct raft_traffic_value *value)
{
    if (traffic.early_count == EARLY_MAX || tap->greeting != NULL) {
        miss_traffic();
        return;
    }

    struct early_message *early = &traffic.early[traffic.early_count++];
    *early = (struct early_message){.tap = *tap, .value = *value};
    raft_text_format(early->path, sizeof early->path, "%s", value->path);
    early->value.path = early->path;
    early->body = raft_json_text(value->body);
}

static void take_message(struct tap *tap, const struct raft_traffic_reading *reading)
{
    bool is_sent = reading->value->side == tap->own_side;
    const struct raft_traffic_route route = {.from = is_sent ? adapter.common.id : tap->peer,
                                             .to = is_sent ? tap->peer : adapter.common.id,
                                             .connection = tap->id};

    adapter.common.now = MAX(adapter.common.now, raft_shm_now(adapter.shm));
    const struct raft_traffic_message message =
        raft_traffic_state_take(traffic.state, reading, route, adapter.common.now);
    const struct raft_traffic_way way = find_way(tap);
    raft_traffic_witness_take(traffic.witness, reading, &message, &way, adapter.common.now);

    if (is_sent || message.meaning.type != 0) {
        traffic_note_message(reading, &message);
    }

    if (message.meaning.type == 0) {
        return;
    }

    tap->has_messages = true;

    /* Two leaders of one group also make messages alternate. Once that is proved, no second group
     * is suspected. */
    if (raft_traffic_is_mixed(traffic.state) && traffic_note_has_verdict()) {
        raft_traffic_assume_one_group(traffic.state);
    } else if (raft_traffic_is_mixed(traffic.state)) {
        traffic_note_mixed();
    }

    traffic.has_news = true;
}

static void take_value(void *context, const struct raft_traffic_value *value)
{
    struct tap *tap = context;
    struct raft_traffic_reading reading;
    char group[RAFT_TRAFFIC_NAME_BYTES];
    if (!traffic.is_open) {
        return;
    }

    raft_traffic_list_keys(&reading, value, &adapter.names, &traffic.layouts);
    bool has_type = raft_traffic_has_type(&reading);

    raft_traffic_find_group(&reading, group);
    if (has_type && group[0] != 0 && !traffic_note_shows_group(group)) {
        return;
    }

    if (!tap->has_messages) {
        raft_traffic_note_greeting(&reading, &tap->greeting);
    }

    if (traffic.state != NULL) {
        take_message(tap, &reading);
    } else if (has_type || traffic.early_count > 0) {
        keep_early(tap, value);
    }
}

static void skip_bytes(void *context, const char *why, bool is_final)
{
    struct tap *tap = context;
    if (!traffic.is_open) {
        return;
    }

    miss_traffic();
    tap->is_lost = is_final && tap->has_messages;
    if (tap->is_lost) {
        traffic.lost_taps++;
        traffic.has_news = true;
    }

    if (raft_traffic_lacks_proto(tap->reader)) {
        traffic_note_needs_proto(why);
    }
    traffic_note_unread(tap->peer, why, tap->is_lost);
}

/* -- the decoder ------------------------------------------------------------------------------- */

static struct tap *create_tap(uint64_t id, raft_id peer, uint16_t port, bool is_opener)
{
    struct tap *tap = raft_malloc(sizeof *tap);
    const struct raft_traffic_sink sink = {take_value, skip_bytes, tap, traffic.proto};
    *tap = (struct tap){.reader = raft_traffic_open(&sink),
                        .id = id,
                        .peer = peer,
                        .port = port,
                        .own_side = is_opener ? RAFT_TRAFFIC_OPENER : RAFT_TRAFFIC_ACCEPTOR};
    return tap;
}

static void *open_tap(struct raft_relay_connection *connection, raft_id peer, uint16_t port,
                      bool is_opener)
{
    /* A program that dials across a cut may campaign, and send its request only after a greeting
     * that cannot come. So its role may change unseen (traffic/state.h). */
    if (is_opener && traffic.state != NULL && raft_relay_is_blocked(connection)) {
        raft_traffic_expect_message(traffic.state, raft_shm_now(adapter.shm));
    }

    return create_tap(raft_relay_id(connection), peer, port, is_opener);
}

static void read_sent(void *state, struct raft_span bytes)
{
    struct tap *tap = state;
    raft_traffic_feed(tap->reader, tap->own_side, bytes);
}

static void read_received(void *state, struct raft_span bytes)
{
    struct tap *tap = state;
    bool is_opener = tap->own_side == RAFT_TRAFFIC_OPENER;
    raft_traffic_feed(tap->reader, is_opener ? RAFT_TRAFFIC_ACCEPTOR : RAFT_TRAFFIC_OPENER, bytes);
}

static void close_tap(void *state)
{
    struct tap *tap = state;
    raft_traffic_close(&tap->reader);
    if (tap->is_lost) {
        traffic.lost_taps--;
    }

    free(tap->greeting);
    free(tap);
}

static void read_datagram(const struct raft_relay_copy *copy)
{
    struct tap *tap = create_tap(copy->id, copy->peer, copy->port, copy->is_sent);
    raft_traffic_feed(tap->reader, RAFT_TRAFFIC_OPENER, copy->bytes);
    close_tap(tap);
}

const struct raft_relay_decoder *traffic_open(void)
{
    static const struct raft_relay_decoder decoder = {.open = open_tap,
                                                      .sent = read_sent,
                                                      .received = read_received,
                                                      .close = close_tap,
                                                      .datagram = read_datagram,
                                                      .only_reads = true};
    const struct raft_spec *spec = &server.parts->spec;
    char path[PATH_MAX] = "";
    char why[RAFT_SHM_DETAIL];

    if (!raft_program_names_add(&adapter.names, spec->program_fields, why, sizeof why)) {
        adapter_tell(&adapter.common, 0, why);
    }

    if (spec->proto[0] != 0) {
        traffic.proto = raft_proto_load(spec->proto, why, sizeof why);
        if (traffic.proto == NULL) {
            adapter_tell(&adapter.common, 0, why);
        }
    } else if (raft_spec_find_only_proto(spec, path)) {
        traffic.proto = raft_proto_load(path, why, sizeof why);
    }

    traffic.is_open = true;
    traffic_note_open();
    return &decoder;
}

/* -- the node ---------------------------------------------------------------------------------- */

bool traffic_is_awaited(void)
{
    return traffic.early_count > 0 && raft_relay_count_ports(server.relay) > 0;
}

void traffic_start(void)
{
    const struct raft_facts_options options = {.self = adapter.common.id,
                                               .config = adapter.common.options.config,
                                               .election_timeout =
                                                   adapter.common.options.core.election_timeout,
                                               .observer = adapter.common.base.observers};

    if (!traffic.is_open) {
        return;
    }

    traffic.state = raft_traffic_state_create(&options);
    traffic.witness = traffic_note_create_witness(traffic.state);
    if (traffic.has_missed) {
        raft_traffic_miss(traffic.state);
    }

    for (uint32_t i = 0; i < traffic.early_count; i++) {
        struct early_message *early = &traffic.early[i];
        char why[128];
        if (raft_json_parse(early->body, strlen(early->body), &early->value.body, why,
                            sizeof why) == RAFT_OK) {
            take_value(&early->tap, &early->value);
            free(early->tap.greeting);
            raft_json_free(&early->value.body);
        }

        free(early->body);
    }
}

/* The .proto stays, because the relay reads on until the server has ended. */
void traffic_stop(void)
{
    traffic.is_open = false;
    raft_traffic_witness_destroy(&traffic.witness);
    raft_traffic_state_destroy(&traffic.state);
}

bool traffic_has_news(void)
{
    if (traffic.state == NULL) {
        return false;
    }

    uint64_t now = raft_clock_ns();
    uint64_t changes = raft_traffic_count_changes(traffic.state);
    bool is_overdue = raft_traffic_is_overdue(traffic.state, raft_shm_now(adapter.shm));
    if (!traffic.has_news && is_overdue == traffic.told.is_overdue) {
        return false;
    }

    /* A message that changes nothing waits, so that the status is not published for each one. */
    if (changes == traffic.told.changes && now < traffic.told.at + NEWS_NS) {
        raft_relay_poll_at(server.relay, traffic.told.at + NEWS_NS);
        return false;
    }

    traffic.has_news = false;
    traffic.told.at = now;
    traffic.told.changes = changes;
    traffic.told.is_overdue = is_overdue;
    return true;
}

void traffic_status(struct raft_node_status *status)
{
    if (traffic.state != NULL && traffic.lost_taps == 0) {
        raft_traffic_status(traffic.state, adapter.common.now, status);
    }
}

raft_time traffic_find_timeout(const struct raft_node *node)
{
    (void)node;
    return traffic.state != NULL ? raft_traffic_timeout(traffic.state)
                                 : adapter.common.options.core.election_timeout;
}
