/* SPDX-License-Identifier: MIT
 *
 * Writes the sentences that users see for a trace of the core and a difference (difference.h).
 * Tests and event lists compare them, so their wording is an interface. Nodes that run a user's
 * program have traces too, but some of their numbers are not known.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/node.h"
#include "raft/known.h"
#include "raft/vote_refusal.h"

/* What follows the trace's own text. $n is the peer; $a and $b are the numbers; $v, $d, $m and $r
 * are $a as a reason of a refused vote, a reason to step down, a message type and a role. */
static const char *const endings[] = {
    [RAFT_TRACE_TIMEOUT] = ": no leader heard for $a ms",
    [RAFT_TRACE_PRE_VOTE_STARTED] = " for term $a",
    [RAFT_TRACE_ELECTION_STARTED] = " for term $a",
    [RAFT_TRACE_VOTE_GRANTED] = " to $n in term $a",
    [RAFT_TRACE_VOTE_REFUSED] = " to $n: $v",
    [RAFT_TRACE_VOTE_RECEIVED] = " from $n -> $a so far",
    [RAFT_TRACE_VOTE_DENIED] = " by $n, which is in term $a",
    [RAFT_TRACE_WON] = " with $a of $b votes",
    [RAFT_TRACE_TERM_SEEN] = " from $n -> term $a",
    [RAFT_TRACE_STEPPED_DOWN] = ": $d",
    [RAFT_TRACE_STALE_DROPPED] = ": $m of term $b from $n",
    [RAFT_TRACE_MALFORMED_DROPPED] = ": $m from $n",
    [RAFT_TRACE_APPEND_REFUSED] =
        ": no entry matches entry $a of $n; the logs may agree at entry $b",
    [RAFT_TRACE_APPEND_DENIED] = " $n at entry $a; the logs may agree at entry $b",
    [RAFT_TRACE_TRUNCATED] = ": entries $a..$b removed",
    [RAFT_TRACE_COMMITTED] = " to $a",
    [RAFT_TRACE_PROBING] = ": $n from entry $a",
    [RAFT_TRACE_REPLICATING] = ": $n has up to entry $a",
    [RAFT_TRACE_TRANSFER_STARTED] = " to $n",
    [RAFT_TRACE_TRANSFER_ABORTED] = " to $n",
    [RAFT_TRACE_TRANSFER_ASKED] = " by $n",
    [RAFT_TRACE_CONFIG_ADOPTED] = ": entry $a -> $b voters",
    [RAFT_TRACE_CONFIG_DROPPED] = ": entry $a -> $b voters",
    [RAFT_TRACE_CONFIG_COMMITTED] = ": entry $a",
    [RAFT_TRACE_CAUGHT_UP] = ": $n in $a ms",
    [RAFT_TRACE_SPACE_GONE] = "",
    [RAFT_TRACE_SPACE_BACK] = "",
    [RAFT_TRACE_SNAPSHOT_TAKEN] = " up to entry $a; the log begins at entry $b",
    [RAFT_TRACE_SNAPSHOT_INSTALLED] = " up to entry $a; the log had ended at entry $b",
    [RAFT_TRACE_FORCED] = ": $r of term $b",
    [RAFT_TRACE_FORGOTTEN] = ": $n had up to entry $b -> $a",
    [RAFT_TRACE_EDITED] = " -> term $a, last entry $b",
    [RAFT_TRACE_REPAIRING] = ": the log ends at $a, not $b -> the leader must send them",
    [RAFT_TRACE_REPAIRED] = ": up to $a -> the node may campaign again",
    [RAFT_TRACE_SNAPSHOT_ABANDONED] =
        " of entry $a: after $b bytes the app announces more, but writes nothing new",
    [RAFT_TRACE_DISK_HANGS] = ": no write finished for $a ms -> another node should lead",
    [RAFT_TRACE_REPLACED] = ": $n -> it votes again when it has caught up",
    [RAFT_TRACE_SNAPSHOT_DAMAGED] = " -> a snapshot after entry $a will replace it",
    [RAFT_TRACE_PORT_CLOSED] = ": the port of $n is closed",
    [RAFT_TRACE_EARLY_ELECTION] = ": the port of leader $n is closed",
};

/* These replace the trace's own text, so that events use the same words as `step`. */
static const char *const beginnings[] = {
    [RAFT_TRACE_VOTE_DENIED] = "vote was refused",
    [RAFT_TRACE_APPEND_DENIED] = "AppendEntries was refused by",
};

static void expand_template(const char *ending, raft_id peer, const uint64_t numbers[2], char *text,
                            size_t bytes);
static size_t write_value(char key, raft_id peer, const uint64_t numbers[2], char *text,
                          size_t bytes);

static bool is_pre_vote(enum raft_trace_code code, uint64_t b)
{
    bool is_vote = code == RAFT_TRACE_VOTE_GRANTED || code == RAFT_TRACE_VOTE_REFUSED ||
                   code == RAFT_TRACE_VOTE_RECEIVED || code == RAFT_TRACE_VOTE_DENIED;
    return is_vote && b != 0;
}

/* Returns the template for a trace of a user's program that lacks a number; nullptr = it has all.
 */
static const char *choose_shorter_ending(enum raft_trace_code code, uint64_t a, uint64_t b)
{
    if (code == RAFT_TRACE_WON && a == 0) {
        return ": the votes were not read";
    }

    /* The reply of a program has no term. */
    if (code == RAFT_TRACE_VOTE_DENIED && a == 0 && !is_pre_vote(code, b)) {
        return " by $n";
    }

    /* A program does not tell why it refuses. */
    if (code == RAFT_TRACE_VOTE_REFUSED && !raft_refusal_has_reason(a)) {
        return " to $n";
    }
    if (code == RAFT_TRACE_APPEND_REFUSED && b == RAFT_UNREAD) {
        return " to $n after entry $a";
    }
    if (code == RAFT_TRACE_APPEND_DENIED && b == RAFT_UNREAD) {
        return " $n after entry $a";
    }

    return nullptr;
}

/* Returns the template from endings[], or another one if the numbers do not fit it. raft/effect.h
 * says what a and b mean for each code. */
static const char *choose_ending(enum raft_trace_code code, uint64_t a, uint64_t b)
{
    if (code == RAFT_TRACE_TIMEOUT && b != 0) {
        return ": forced by a command";
    }
    if (code == RAFT_TRACE_TIMEOUT && a == 0) {
        return ": no leader was heard";
    }
    if (code == RAFT_TRACE_VOTE_GRANTED && is_pre_vote(code, b)) {
        return " to $n for term $a";
    }
    if (code == RAFT_TRACE_TRUNCATED && a == b) {
        return ": entry $a removed";
    }

    const char *shorter = choose_shorter_ending(code, a, b);
    if (shorter != nullptr) {
        return shorter;
    }

    return code < sizeof endings / sizeof endings[0] ? endings[code] : "";
}

static const char *choose_beginning(enum raft_trace_code code)
{
    if (code < sizeof beginnings / sizeof beginnings[0] && beginnings[code] != nullptr) {
        return beginnings[code];
    }

    return raft_trace_text(code);
}

void raft_node_trace_text(enum raft_trace_code code, raft_id peer, uint64_t a, uint64_t b,
                          char *text, size_t bytes)
{
    /* A win without votes has a peer to mark that the election was not seen. */
    if (code == RAFT_TRACE_WON && a == 0 && peer != 0) {
        (void)snprintf(text, bytes,
                       "acts as leader, but was not seen to ask for votes in this term");
        return;
    }

    if (code == RAFT_TRACE_SNAPSHOT_OFFERED) {
        (void)snprintf(text, bytes, "sends n%u a snapshot, because it no longer has entry %" PRIu64,
                       peer, b);
        return;
    }

    const char *prefix = is_pre_vote(code, b) ? "pre-" : "";
    size_t used = (size_t)snprintf(text, bytes, "%s%s", prefix, choose_beginning(code));
    if (used < bytes) {
        const uint64_t numbers[2] = {a, b};
        expand_template(choose_ending(code, a, b), peer, numbers, text + used, bytes - used);
    }
}

/* Writes `ending` to an empty text, with each $x replaced by its value. */
static void expand_template(const char *ending, raft_id peer, const uint64_t numbers[2], char *text,
                            size_t bytes)
{
    size_t used = 0;
    while (*ending != '\0' && used < bytes) {
        size_t plain = strcspn(ending, "$");
        if (plain > 0) {
            used += (size_t)snprintf(text + used, bytes - used, "%.*s", (int)plain, ending);
            ending += plain;
        } else {
            used += write_value(ending[1], peer, numbers, text + used, bytes - used);
            ending += 2;
        }
    }
}

/* Writes the value of $key. Returns its full length, as snprintf() does. */
static size_t write_value(char key, raft_id peer, const uint64_t numbers[2], char *text,
                          size_t bytes)
{
    const char *name = "";
    switch (key) {
    case 'n':
        return (size_t)snprintf(text, bytes, "n%" PRIu32, peer);
    case 'v':
        name = raft_vote_reason_text((enum raft_vote_reason)numbers[0]);
        break;
    case 'd':
        name = raft_step_down_reason_text((enum raft_step_down_reason)numbers[0]);
        break;
    case 'm':
        name = raft_message_type_name((enum raft_message_type)numbers[0]);
        break;
    case 'r':
        name = raft_role_name((enum raft_role)numbers[0]);
        break;
    default: /* 'a' or 'b' */
        return (size_t)snprintf(text, bytes, "%" PRIu64, numbers[key == 'b' ? 1 : 0]);
    }

    return (size_t)snprintf(text, bytes, "%s", name);
}

void raft_node_difference_text(const struct raft_node_difference *difference, char *text,
                               size_t bytes)
{
    char equal[48] = "";
    if (difference->lost != 0 && difference->heals) {
        (void)snprintf(text, bytes,
                       difference->is_over ? "n%u has caught up after the loss of its data"
                                           : "n%u came back without its data. It has no vote until "
                                             "a leader has sent it all entries",
                       difference->node);
        return;
    }

    if (difference->lost != 0) {
        (void)snprintf(text, bytes,
                       "n%u came back without its data, which went up to entry %llu. It could vote "
                       "twice: let a new node take its place",
                       difference->node, (unsigned long long)difference->lost);
        return;
    }

    if (difference->other == 0) { /* the difference has ended, or a former process found it */
        (void)snprintf(text, bytes,
                       difference->is_over
                           ? "n%u's state is no longer known to differ"
                           : "n%u's state differed from that of the majority before this start. It "
                             "does not lead or answer reads until a leader finds the states equal",
                       difference->node);
        return;
    }

    if (difference->equal != 0) {
        (void)snprintf(equal, sizeof equal, " (equal after entry %llu)",
                       (unsigned long long)difference->equal);
    }

    int used = snprintf(text, bytes,
                        "n%u's state differs from n%u's after entry %llu%s: the app is not "
                        "deterministic, or data was damaged",
                        difference->node, difference->other,
                        (unsigned long long)difference->differs, equal);

    if (difference->is_sure && used > 0 && (size_t)used < bytes) {
        (void)snprintf(text + used, bytes - (size_t)used,
                       ". Replace n%u, but keep its data: the others may be wrong",
                       difference->node);
    }
}
