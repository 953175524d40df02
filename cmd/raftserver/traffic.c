/* SPDX-License-Identifier: MIT */
/* Connects the relay with the taps of the node (traffic/tap.h), and publishes what they find. */
#include "traffic.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/text.h"
#include "grpc/steps.h"
#include "probes.h"
#include "raft/config.h"
#include "traffic/tap.h"
#include "traffic_note.h"

enum { EARLY_BYTES_MAX = 16 << 20 };
enum { NEWS_NS = 10000000 }; /* Messages that change no role, term or leader may wait so long. */

/* A message that has come before the node runs. */
struct early_message {
    struct raft_traffic_tap tap;     /* owns its greeting */
    struct raft_traffic_value value; /* without its path and body */
    char path[RAFT_TRAFFIC_NAME_BYTES];
    char *body; /* as a text */
};

static struct {
    struct raft_traffic_node node;
    struct raft_proto *proto;
    struct raft_traffic_layouts layouts;
    bool has_missed; /* some traffic was not read before the node ran */
    bool has_news;
    bool has_told_error;
    struct {
        uint64_t at; /* raft_clock_ns() */
        uint64_t changes;
        bool is_overdue;
    } told; /* when traffic_has_news() was last true */
    struct early_message *early;
    size_t early_count;
    size_t early_capacity;
    size_t early_bytes;
} traffic;

/* -- messages ---------------------------------------------------------------------------------- */

static raft_time read_clock(void *)
{
    adapter.common.now = MAX(adapter.common.now, raft_shm_now(adapter.shm));
    return adapter.common.now;
}

/* A request must not be dropped, because its reply could then be taken for a request. */
static void keep_early(struct raft_traffic_tap *tap, const struct raft_traffic_reading *reading)
{
    const struct raft_traffic_value *value = reading->value;
    if (!raft_traffic_has_type(reading) && traffic.early_count == 0) {
        return;
    }
    if (traffic.early_bytes > EARLY_BYTES_MAX) {
        traffic.has_missed = true;
        return;
    }

    traffic.early = raft_array_reserve(traffic.early, &traffic.early_capacity,
                                       traffic.early_count + 1, sizeof *traffic.early);
    struct early_message *early = &traffic.early[traffic.early_count++];
    *early = (struct early_message){.tap = *tap, .value = *value};
    raft_text_format(early->path, sizeof early->path, "%s", value->path);
    early->body = raft_json_text(value->body);
    traffic.early_bytes += sizeof *early + sizeof *tap->greeting + strlen(early->body);

    /* The connection may close before the node runs. */
    if (tap->greeting != nullptr) {
        early->tap.greeting = raft_malloc(sizeof *tap->greeting);
        *early->tap.greeting = *tap->greeting;
    }
}

static void repeat_early(void)
{
    for (size_t i = 0; i < traffic.early_count; i++) {
        struct early_message *early = &traffic.early[i];
        char why[128];
        early->value.path = early->path;
        if (raft_json_parse(early->body, strlen(early->body), &early->value.body, why,
                            sizeof why) == RAFT_OK) {
            raft_traffic_tap_take(&early->tap, &early->value);
            raft_json_free(&early->value.body);
        } else {
            raft_traffic_miss(traffic.node.state);
        }

        free(early->tap.greeting);
        free(early->body);
    }

    free(traffic.early);
    traffic.early = nullptr;
    traffic.early_count = traffic.early_capacity = traffic.early_bytes = 0;
}

static void take_message(struct raft_traffic_tap *tap, const struct raft_traffic_reading *reading,
                         const struct raft_traffic_message *message)
{
    if (!probes.recipe.reads_traffic) {
        return;
    }

    if (raft_traffic_is_sent(tap, reading) || message->meaning.type != 0) {
        traffic_note_message(reading, message);
    }
    if (raft_traffic_is_mixed(traffic.node.state)) {
        traffic_note_mixed();
    }

    traffic.has_news |= message->meaning.type != 0;
}

static void skip_bytes(struct raft_traffic_tap *tap, const char *why)
{
    traffic.has_missed = true;
    if (!probes.recipe.reads_traffic) {
        return;
    }

    traffic.has_news |= tap->is_lost;

    if (raft_traffic_lacks_proto(tap->reader)) {
        traffic_note_needs_proto(why);
    }
    traffic_note_unread(tap->peer, why, tap->is_lost);
}

/* Errors tend to repeat with each heartbeat, so only the first of a process becomes an event. */
static void take_error(struct raft_traffic_tap *tap, const char *error)
{
    if (traffic.has_told_error || !tap->has_messages || !probes.recipe.reads_traffic) {
        return;
    }

    char text[RAFT_SHM_DETAIL];
    raft_text_format(text, sizeof text, "responded to n%u with an error: %s", tap->peer, error);
    adapter_tell(&adapter.common, 0, text);
    traffic.has_told_error = true;
}

/* -- the decoder ------------------------------------------------------------------------------- */

static struct raft_traffic_tap *create_tap(uint64_t id, raft_id peer, uint16_t port, bool is_opener)
{
    struct raft_traffic_tap *tap = raft_malloc(sizeof *tap);
    *tap = (struct raft_traffic_tap){&traffic.node, peer, id, is_opener, .port = port};

    const struct raft_spec_node *dialled =
        is_opener ? raft_spec_find(&server.parts->spec, peer) : server.parts->self;
    static const uint16_t no_ports[RAFT_SPEC_SERVER_PORTS];
    raft_traffic_tap_init(tap, dialled != nullptr ? dialled->server.ports : no_ports,
                          RAFT_SPEC_SERVER_PORTS);
    return tap;
}

static void *open_tap(struct raft_relay_connection *connection, raft_id peer, uint16_t port,
                      bool is_opener)
{
    /* A program that dials across a cut may campaign, and send its request only after a greeting
     * that cannot come. So its role may change unseen (traffic/state.h). */
    if (is_opener && traffic.node.state != nullptr && raft_relay_is_blocked(connection)) {
        raft_traffic_expect_message(traffic.node.state, raft_shm_now(adapter.shm));
    }

    return create_tap(raft_relay_id(connection), peer, port, is_opener);
}

static void read_sent(void *tap, struct raft_span bytes)
{
    raft_traffic_tap_feed(tap, true, bytes);
}

static void read_received(void *tap, struct raft_span bytes)
{
    raft_traffic_tap_feed(tap, false, bytes);
}

static void close_tap(void *tap)
{
    raft_traffic_tap_finish(tap);
    free(tap);
}

static void read_datagram(const struct raft_relay_copy *copy)
{
    struct raft_traffic_tap *tap = create_tap(copy->id, copy->peer, copy->port, copy->is_sent);
    raft_traffic_tap_feed(tap, copy->is_sent, copy->bytes);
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
    static const struct raft_traffic_host host = {
        read_clock, traffic_note_shows_group, take_message, keep_early,
        skip_bytes, traffic_note_has_verdict, take_error};
    const struct raft_spec *spec = &server.parts->spec;
    char why[RAFT_SHM_DETAIL];

    if (!raft_program_names_add(&adapter.names, spec->program_fields, why, sizeof why)) {
        adapter_tell(&adapter.common, 0, why);
    }

    if (!raft_grpc_load_proto(spec, &traffic.proto, why, sizeof why)) {
        adapter_tell(&adapter.common, 0, why);
    }

    traffic.node =
        (struct raft_traffic_node){&host, .id = adapter.common.id, .names = &adapter.names,
                                   .layouts = &traffic.layouts, .proto = traffic.proto};
    if (probes.recipe.reads_traffic) { /* Otherwise the probes have opened it. */
        traffic_note_open();
    }
    return &decoder;
}

/* -- the node ---------------------------------------------------------------------------------- */

bool traffic_is_awaited(void)
{
    return probes.recipe.reads_traffic && traffic.early_count > 0 &&
           raft_relay_count_ports(server.relay) > 0;
}

/* A node may send messages before it is known as a member. */
static struct raft_config list_senders(void)
{
    const struct raft_spec *spec = &server.parts->spec;
    struct raft_config senders = {.count = 0};
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        (void)raft_config_set(&senders, spec->nodes[i].id, RAFT_MEMBER_VOTER); /* All fit. */
    }
    return senders;
}

void traffic_follow_members(void)
{
    if (traffic.node.state == nullptr) {
        return;
    }

    const struct raft_config senders = list_senders();
    raft_traffic_set_nodes(traffic.node.state, &senders);

    /* A probe shows a change of the voters later than the messages do. */
    if (!probes.recipe.reads_traffic || !voters_are_founders()) {
        raft_traffic_examiner_doubt_voters(traffic.node.examiner);
    }
}

void traffic_start(void)
{
    struct raft_facts_options options = {.self = adapter.common.id,
                                         .config = list_senders(),
                                         .election_timeout =
                                             adapter.common.options.core.election_timeout};
    if (probes.recipe.reads_traffic) {
        options.observer = adapter.common.base.observers;
    }

    if (traffic.node.host == nullptr) {
        return;
    }

    traffic.node.state = raft_traffic_state_create(&options);
    traffic.node.examiner = traffic_note_create_examiner(traffic.node.state);
    traffic_follow_members();
    if (traffic.has_missed) {
        raft_traffic_miss(traffic.node.state);
    }

    repeat_early();
}

/* The .proto stays, because the relay closes its taps later. */
void traffic_stop(void)
{
    raft_traffic_node_stop(&traffic.node);
}

bool traffic_has_news(void)
{
    if (traffic.node.state == nullptr || !probes.recipe.reads_traffic) {
        return false;
    }

    uint64_t now = raft_clock_ns();
    uint64_t changes = raft_traffic_count_changes(traffic.node.state);
    bool is_overdue = raft_traffic_is_overdue(traffic.node.state, raft_shm_now(adapter.shm));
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
    raft_traffic_node_status(&traffic.node, adapter.common.now, status);
}

raft_time traffic_find_timeout(const struct raft_node *)
{
    bool is_measured = traffic.node.state != nullptr && probes.recipe.reads_traffic;
    return is_measured ? raft_traffic_timeout(traffic.node.state)
                       : adapter.common.options.core.election_timeout;
}
