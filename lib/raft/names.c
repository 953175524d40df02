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
    switch (refusal) {
    case RAFT_REFUSAL_NONE:
        return "none";
    case RAFT_REFUSAL_NOT_LEADER:
        return "not_leader";
    case RAFT_REFUSAL_NO_LEADER:
        return "no_leader";
    case RAFT_REFUSAL_BUSY:
        return "busy";
    case RAFT_REFUSAL_DISK_FULL:
        return "disk_full";
    case RAFT_REFUSAL_TRANSFERRING:
        return "transferring";
    case RAFT_REFUSAL_TOO_LARGE:
        return "too_large";
    case RAFT_REFUSAL_NO_SUCH_PEER:
        return "no_such_peer";
    case RAFT_REFUSAL_ALREADY:
        return "already";
    case RAFT_REFUSAL_CHANGING:
        return "changing";
    case RAFT_REFUSAL_CHANGED:
        return "changed";
    case RAFT_REFUSAL_NOT_READY:
        return "not_ready";
    case RAFT_REFUSAL_NO_VOTER:
        return "no_voter";
    case RAFT_REFUSAL_IMPOSSIBLE:
        return "impossible";
    case RAFT_REFUSAL_OLD_MEMBER:
        return "old_member";
    case RAFT_REFUSAL_NO_QUORUM:
        return "no_quorum";
    case RAFT_REFUSAL_NOT_HEARD_YET:
        return "not_heard_yet";
    case RAFT_REFUSAL_DIFFERS:
        return "differs";
    case RAFT_REFUSAL_UNSUPPORTED:
        return "unsupported";
    }
    return "unknown";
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
