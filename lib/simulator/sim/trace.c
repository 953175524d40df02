/* SPDX-License-Identifier: MIT
 *
 * Lines of the trace: "[    12.500] n1 follower -> candidate (term 1)". Milliseconds, the node
 * (none if the line is about all), and what happened.
 */
#include <stdarg.h>
#include <stdio.h>

#include "gate/gate.h"
#include "sim/internal.h"

enum { LINE_BYTES = 320 };

static bool is_heartbeat(const struct raft_message *message);

bool raft_sim_traces(const struct raft_sim *sim, enum raft_sim_topic topic)
{
    return sim->options.line != nullptr && (sim->options.topics & topic) != 0;
}

void raft_sim_trace(struct raft_sim *sim, enum raft_sim_topic topic, raft_id id, const char *format,
                    ...)
{
    char line[LINE_BYTES];
    char what[LINE_BYTES - 40];
    if (!raft_sim_traces(sim, topic)) {
        return;
    }

    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(what, sizeof what, format, arguments);
    va_end(arguments);

    double at = (double)sim->elapsed / 1000.0;
    if (id != 0) {
        (void)snprintf(line, sizeof line, "[%9.3f] n%u %s", at, id, what);
    } else {
        (void)snprintf(line, sizeof line, "[%9.3f] %s", at, what);
    }
    sim->options.line(sim->options.line_context, line);
}

void raft_sim_trace_message(struct raft_sim *sim, raft_id id, const char *verb, bool is_input,
                            const struct raft_message *message)
{
    char text[LINE_BYTES / 2];
    if (!raft_sim_traces(sim, RAFT_SIM_MESSAGES)) {
        return;
    }

    bool is_received = message->to == id && is_input;
    if (is_heartbeat(message) && (sim->options.topics & RAFT_SIM_BEATS) == 0) {
        return;
    }

    bool is_request_vote = sim->guest != nullptr && message->type == RAFT_MESSAGE_VOTE;
    const char *type = is_request_vote ? "request_vote" : raft_message_type_name(message->type);
    raft_gate_message_text(message, text, sizeof text);
    raft_sim_trace(sim, RAFT_SIM_MESSAGES, id, "%s %s %s n%u: %s", verb, type,
                   is_received ? "from" : "to",
                   (unsigned)(is_received ? message->from : message->to), text);
}

/* A reply does not show which append it answers, so each successful one counts as a heartbeat's.
 * The effect of other appends is traced as commits and logs. */
static bool is_heartbeat(const struct raft_message *message)
{
    if (message->type == RAFT_MESSAGE_APPEND) {
        return message->append.count == 0;
    }

    return message->type == RAFT_MESSAGE_APPEND_REPLY && message->append_reply.ok;
}
