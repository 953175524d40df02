/* SPDX-License-Identifier: MIT
 *
 * The names of all enums of the core, from the tables that declare them.
 */
#include "raft/raft.h"

#define CASE(prefix, name, text)                                                                   \
    case prefix##name:                                                                             \
        return text;

/* Defines a function that returns the text of an enum's value. */
#define NAMES(function, type, cases)                                                               \
    const char *function(enum type value)                                                          \
    {                                                                                              \
        switch (value) {                                                                           \
            cases                                                                                  \
        }                                                                                          \
        return "unknown";                                                                          \
    }

#define ROLE(name, text) CASE(RAFT_ROLE_, name, text)
NAMES(raft_role_name, raft_role, RAFT_ROLES(ROLE))

#define SUBSTATE(name, text) CASE(RAFT_SUBSTATE_, name, text)
NAMES(raft_substate_name, raft_substate, RAFT_SUBSTATES(SUBSTATE) case RAFT_SUBSTATE_COUNT : break;)

#define TIMER(name, text) CASE(RAFT_TIMER_, name, text)
NAMES(raft_timer_name, raft_timer, RAFT_TIMERS(TIMER) case RAFT_TIMER_COUNT : break;)

#define ENTRY(name, value, text) CASE(RAFT_ENTRY_, name, text)
NAMES(raft_entry_type_name, raft_entry_type, RAFT_ENTRY_TYPES(ENTRY))

#define MESSAGE(name, value, text) CASE(RAFT_MESSAGE_, name, text)
NAMES(raft_message_type_name, raft_message_type, RAFT_MESSAGES(MESSAGE))

#define EVENT(name, text) CASE(RAFT_EVENT_, name, text)
NAMES(raft_event_name, raft_event_type, RAFT_EVENTS(EVENT))

#define EFFECT(name, text) CASE(RAFT_EFFECT_, name, text)
NAMES(raft_effect_name, raft_effect_type, RAFT_EFFECTS(EFFECT))

#define REFUSAL(name, text) CASE(RAFT_REFUSAL_, name, text)
NAMES(raft_refusal_text, raft_refusal, RAFT_REFUSALS(REFUSAL))

#define TRACE(name, text) CASE(RAFT_TRACE_, name, text)
NAMES(raft_trace_text, raft_trace_code, RAFT_TRACES(TRACE))

#define VOTE_REASON(name, text) CASE(RAFT_VOTE_REASON_, name, text)
NAMES(raft_vote_reason_text, raft_vote_reason, RAFT_VOTE_REASONS(VOTE_REASON))

#define STEP_DOWN(name, text) CASE(RAFT_STEP_DOWN_, name, text)
NAMES(raft_step_down_reason_text, raft_step_down_reason, RAFT_STEP_DOWN_REASONS(STEP_DOWN))

const char *raft_refusal_name(enum raft_refusal refusal)
{
    static const char *const names[] = {
        [RAFT_REFUSAL_NONE] = "none",           [RAFT_REFUSAL_NOT_LEADER] = "not_leader",
        [RAFT_REFUSAL_NO_LEADER] = "no_leader", [RAFT_REFUSAL_BUSY] = "busy",
        [RAFT_REFUSAL_DISK_FULL] = "disk_full", [RAFT_REFUSAL_TRANSFERRING] = "transferring",
        [RAFT_REFUSAL_TOO_LARGE] = "too_large", [RAFT_REFUSAL_NO_SUCH_PEER] = "no_such_peer",
        [RAFT_REFUSAL_ALREADY] = "already",     [RAFT_REFUSAL_CHANGING] = "changing",
        [RAFT_REFUSAL_CHANGED] = "changed",     [RAFT_REFUSAL_NOT_READY] = "not_ready",
        [RAFT_REFUSAL_NO_VOTER] = "no_voter",   [RAFT_REFUSAL_IMPOSSIBLE] = "impossible",
        [RAFT_REFUSAL_NO_QUORUM] = "no_quorum", [RAFT_REFUSAL_NOT_HEARD_YET] = "not_heard_yet",
        [RAFT_REFUSAL_DIFFERS] = "differs",     [RAFT_REFUSAL_UNSUPPORTED] = "unsupported",
    };
    return (size_t)refusal < sizeof names / sizeof names[0] ? names[refusal] : "unknown";
}

const char *raft_progress_state_name(enum raft_progress_state state)
{
    switch (state) {
    case RAFT_PROGRESS_PROBE:
        return "probe";
    case RAFT_PROGRESS_REPLICATE:
        return "replicate";
    case RAFT_PROGRESS_SNAPSHOT:
        return "snapshot";
    }
    return "unknown";
}
