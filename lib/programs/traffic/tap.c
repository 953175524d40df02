/* SPDX-License-Identifier: MIT */
/* Decides which values of a connection reach the state and the examiner of a node. */
#include "traffic/tap.h"

#include <stdlib.h>

static bool is_alive(const struct raft_traffic_tap *tap)
{
    return tap->node->host != nullptr && tap->life == tap->node->life;
}

void raft_traffic_tap_init(struct raft_traffic_tap *tap, const uint16_t *ports,
                           uint32_t ports_count)
{
    tap->life = tap->node->life;
    for (uint32_t i = 0; i < ports_count; i++) {
        if (ports[i] == tap->port) {
            tap->port_kind = i + 1;
        }
    }
}

static void note_protocol(const struct raft_traffic_tap *tap,
                          const struct raft_traffic_value *value)
{
    if (tap->node->protocol != nullptr) {
        raft_traffic_note_protocol(tap->node->protocol, tap->reader, value, tap->port_kind);
    }
}

static void take_message(struct raft_traffic_tap *tap, const struct raft_traffic_reading *reading)
{
    struct raft_traffic_node *node = tap->node;
    bool is_sent = raft_traffic_is_sent(tap, reading);
    const struct raft_traffic_route route = {.from = is_sent ? node->id : tap->peer,
                                             .to = is_sent ? tap->peer : node->id,
                                             .connection = tap->id};
    const struct raft_traffic_way way = {.port = tap->port,
                                         .port_kind = tap->port_kind,
                                         .port_owner = tap->is_opener ? tap->peer : node->id,
                                         .greeting = tap->greeting};

    raft_time now = node->host->now(node->context);
    const struct raft_traffic_message message =
        raft_traffic_state_take(node->state, reading, route, now);
    raft_traffic_examiner_take(node->examiner, reading, &message, &way, now);

    /* Two leaders of one group also make messages alternate. Once that is proved, no second group
     * is suspected. */
    if (raft_traffic_is_mixed(node->state) && node->host->has_two_leaders(node->context)) {
        raft_traffic_assume_one_group(node->state);
    }

    tap->has_messages |= message.meaning.type != 0;
    node->host->take(tap, reading, &message);
}

void raft_traffic_tap_take(void *context, const struct raft_traffic_value *value)
{
    struct raft_traffic_tap *tap = context;
    struct raft_traffic_node *node = tap->node;
    struct raft_traffic_reading reading;
    char group[RAFT_TRAFFIC_NAME_BYTES];
    if (!is_alive(tap)) {
        return;
    }

    if (value->side == RAFT_TRAFFIC_OPENER) {
        note_protocol(tap, value);
    }

    raft_traffic_list_keys(&reading, value, node->names, node->layouts);
    raft_traffic_find_group(&reading, group);
    if (group[0] != 0 && raft_traffic_has_type(&reading) &&
        !node->host->is_first_group(node->context, group)) {
        return;
    }

    if (!tap->has_messages) {
        raft_traffic_note_greeting(&reading, &tap->greeting);
    }

    if (node->state != nullptr) {
        take_message(tap, &reading);
    } else {
        node->host->take_early(tap, &reading);
    }
}

static void skip_bytes(void *context, const char *why, bool is_final)
{
    struct raft_traffic_tap *tap = context;
    if (!is_alive(tap)) {
        return;
    }

    note_protocol(tap, nullptr);
    if (tap->node->state != nullptr) {
        raft_traffic_miss(tap->node->state);
    }
    if (is_final && tap->has_messages && !tap->is_lost) {
        tap->is_lost = true;
        tap->node->lost_taps++;
    }
    tap->node->host->skip(tap, why);
}

static void take_error(void *context, enum raft_traffic_side side, const char *text)
{
    struct raft_traffic_tap *tap = context;
    bool is_sent = tap->is_opener == (side == RAFT_TRAFFIC_OPENER);
    if (is_alive(tap) && is_sent) {
        tap->node->host->take_error(tap, text);
    }
}

void raft_traffic_tap_feed(struct raft_traffic_tap *tap, bool is_sent, struct raft_span bytes)
{
    if (!is_alive(tap) || bytes.bytes == 0) {
        return;
    }

    if (tap->reader == nullptr) {
        const struct raft_traffic_sink sink = {raft_traffic_tap_take, skip_bytes, tap,
                                               tap->node->proto, take_error};
        tap->reader = raft_traffic_open(&sink);
    }

    bool is_of_opener = is_sent == tap->is_opener;
    raft_traffic_feed(tap->reader, is_of_opener ? RAFT_TRAFFIC_OPENER : RAFT_TRAFFIC_ACCEPTOR,
                      bytes);
}

void raft_traffic_tap_finish(struct raft_traffic_tap *tap)
{
    if (tap->reader != nullptr) {
        raft_traffic_close(&tap->reader);
    }
    if (tap->is_lost && is_alive(tap)) {
        tap->node->lost_taps--;
    }
    free(tap->greeting);
}

void raft_traffic_node_stop(struct raft_traffic_node *node)
{
    raft_traffic_examiner_destroy(&node->examiner);
    raft_traffic_state_destroy(&node->state);
    *node = (struct raft_traffic_node){.life = node->life + 1};
}

void raft_traffic_node_status(const struct raft_traffic_node *node, raft_time now,
                              struct raft_node_status *status)
{
    if (node->state != nullptr && node->lost_taps == 0) {
        raft_traffic_status(node->state, now, status);
    }
}
