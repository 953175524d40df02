/* SPDX-License-Identifier: MIT
 *
 * The evidence about servers that make no progress: what their probes have read, their error
 * responses and their last appends. A probe is written by the user, so it may be the cause of a
 * verdict.
 */
#include <string.h>

#include "base/text.h"
#include "guest/server/internal.h"
#include "guest/standstill.h"

enum { RECENT_TIMEOUTS = 10 }; /* An older error does not explain a standstill. */

static bool has_recent_error(const struct raft_guest *guest, const struct raft_guest_host *host)
{
    raft_time recent = RECENT_TIMEOUTS * guest->sim->options.election_timeout;
    return host->is_up && host->error.text[0] != '\0' &&
           guest->sim->now <= host->error.time + recent;
}

void raft_guest_servers_add_evidence(const struct raft_guest *guest, struct raft_json *messages)
{
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        const struct raft_guest_host *host = &guest->servers->hosts[i];
        char line[2 * RAFT_TRAFFIC_LINE_BYTES];
        if (has_recent_error(guest, host)) {
            raft_text_format(line, sizeof line, "n%u %s", i + 1, host->error.text);
            raft_json_add_string(messages, nullptr, line);
        } else if (host->is_up && guest->servers->source == RAFT_GUEST_PROBES) {
            raft_probe_quote_role(&host->poller, line, sizeof line);
            raft_json_add_string(messages, nullptr, line);
        }
    }
}

uint32_t raft_guest_servers_find_facts(const struct raft_guest *guest)
{
    bool has_error = false;
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        has_error |= has_recent_error(guest, &guest->servers->hosts[i]);
    }

    const struct raft_sim_clues *seen = &guest->sim->clues;
    const struct raft_guest_fact facts[] = {
        {RAFT_STANDSTILL_ERROR_RESPONSE, has_error},
        {RAFT_STANDSTILL_LAGS_IN_APPLYING, raft_guest_lags_in_applying(guest, seen->suspect)},

        /* Requests go to every node in turn, so a lack of answers does not rest on a probe. */
        {RAFT_STANDSTILL_ONLY_PROBED,
         guest->servers->source == RAFT_GUEST_PROBES && seen->has_missed_leader},
    };
    return raft_guest_collect_facts(facts, sizeof facts / sizeof facts[0]);
}

static void quote(const struct raft_traffic_reading *reading, const struct raft_message *message,
                  char line[RAFT_TRAFFIC_LINE_BYTES])
{
    char text[RAFT_TRAFFIC_TEXT_BYTES];
    raft_traffic_quote(reading, text);
    raft_text_format(line, RAFT_TRAFFIC_LINE_BYTES, "n%u to n%u: %s", message->from, message->to,
                     text);
}

/* With several appends in flight, the newest one that has arrived need not be the one answered. */
static bool answers(const struct raft_traffic_message *reply, const struct raft_message *append)
{
    if (reply->request == nullptr) {
        return true;
    }

    const struct raft_message *request = &reply->request->meaning;
    return request->term == append->term && request->append.prev_index == append->append.prev_index;
}

void raft_guest_note_exchange(struct raft_guest_appends *exchange, bool is_sent,
                              const struct raft_traffic_reading *reading,
                              const struct raft_traffic_message *message)
{
    const struct raft_message *meaning = &message->meaning;
    if (!is_sent && meaning->type == RAFT_MESSAGE_APPEND) {
        exchange->newest = *meaning;
        quote(reading, meaning, exchange->newest_line);
        return;
    }

    if (!is_sent || meaning->type != RAFT_MESSAGE_APPEND_REPLY) {
        return;
    }

    /* A follower accepts a blank heartbeat whatever its log holds, so that hides no refusal. */
    const struct raft_append *append = &exchange->newest.append;
    bool is_blank = append->prev_index == 0 && append->count == 0;
    if (!answers(message, &exchange->newest) || (is_blank && exchange->is_refusal)) {
        return;
    }

    memcpy(exchange->request_line, exchange->newest_line, sizeof exchange->request_line);
    quote(reading, meaning, exchange->reply_line);
    exchange->is_refusal = !message->is_yes;
}

void raft_guest_servers_add_exchange(const struct raft_guest *guest, raft_id follower,
                                     struct raft_json *messages)
{
    const struct raft_guest_appends *exchange = &guest->servers->hosts[follower - 1].exchange;
    bool has_reply = exchange->reply_line[0] != '\0';
    const char *request = has_reply ? exchange->request_line : exchange->newest_line;

    if (request[0] != '\0') {
        raft_json_add_string(messages, nullptr, request);
    }
    if (has_reply) {
        raft_json_add_string(messages, nullptr, exchange->reply_line);
    }
}
