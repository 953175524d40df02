/* SPDX-License-Identifier: MIT
 *
 * Checks a real cluster by comparing each report with earlier ones (live.h). Terms, entries and
 * applied entries are kept in rings, at term % TERMS and index % MARKS. A failure is recorded at
 * once; raft_live_result() decides whether a check without a failure is ok, unknown or unchecked.
 *
 * A "program" is a user's Raft. Its "adapter" infers its state from its messages, so some fields
 * may be unknown. A "promise" is a term, a vote or an entry that a node has confirmed to another.
 */
#include "live/live.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"

/* The sizes of the rings: how many of the newest terms and log indexes are remembered. */
enum { TERMS = 1024, MARKS = 16384 };

typedef unsigned long long ull;

/* What is known of one term. */
struct term_record {
    raft_term term;
    raft_id leader;
    raft_id votes[RAFT_NODES_MAX]; /* by the voter's index in raft_live.nodes */
};

/* A log entry, as node `id` has reported it. */
struct mark {
    raft_index index;
    raft_term term;
    uint64_t hash;
    raft_id id;
};

/* The earliest entry after which two nodes were seen to have different digests. */
struct divergence {
    raft_index index; /* 0 = none, or the check has failed for another reason */
    uint64_t nodes;   /* mask, by their index in raft_live.nodes */
};

struct raft_live {
    struct raft_live_result results[RAFT_LIVE_COUNT];
    struct term_record terms[TERMS];
    struct mark entries[MARKS];
    struct raft_live_applied applied[MARKS]; /* the first report of each */
    uint64_t agreeing[MARKS];                /* mask of the nodes with that digest */
    struct divergence divergence;
    struct raft_live_node nodes[RAFT_NODES_MAX];    /* as last seen; id 0 = free */
    uint32_t missing_fields[RAFT_NODES_MAX];        /* by node: what it has not shown */
    uint32_t fields_before_restart[RAFT_NODES_MAX]; /* by node: known in an earlier process */
    bool awaits_promises[RAFT_NODES_MAX]; /* restarted, and its promises are not known yet */
    bool is_inferred;                     /* programs or servers: adapters infer their state */
    bool has_node;                        /* at least one node has reported its state */
    char unchecked_reasons[RAFT_LIVE_COUNT][RAFT_LIVE_WHY_BYTES];
    uint64_t chaos_judged[RAFT_LIVE_COUNT]; /* comparisons in the last `raftctl chaos` */
    uint64_t lost;                          /* events that were overwritten */
    bool adapters_compare;                  /* the adapters compare the applied commands */
    uint32_t edited;                        /* mask of the checks that an edit makes unknown */
    uint32_t suspended;                     /* mask; see raft_live_suspend() */
    const char *states_limit; /* what is compared instead of states; nullptr = they are */
    bool demands_proofs;
    bool has_groups;   /* the Raft group may be created again */
    bool is_connected; /* the nodes run elsewhere, and may be restored unseen */
};

/* The fields that each check needs of every node. */
static const uint32_t needed_fields[RAFT_LIVE_COUNT] = {
    [RAFT_LIVE_ELECTION] = RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM,
    [RAFT_LIVE_VOTES] = RAFT_KNOWN_TERM | RAFT_KNOWN_VOTE,
    [RAFT_LIVE_APPEND_ONLY] = RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM | RAFT_KNOWN_LOG,
    [RAFT_LIVE_LOG_MATCHING] = RAFT_KNOWN_LOG,
    [RAFT_LIVE_COMPLETENESS] =
        RAFT_KNOWN_ROLE | RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT | RAFT_KNOWN_MATCH,
    [RAFT_LIVE_STATE_MACHINE] = RAFT_KNOWN_APPLIED,
    [RAFT_LIVE_MONOTONE] = RAFT_KNOWN_TERM | RAFT_KNOWN_COMMIT,
    [RAFT_LIVE_PROMISES] = RAFT_KNOWN_TERM | RAFT_KNOWN_VOTE | RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT,
    [RAFT_LIVE_SELF] = RAFT_KNOWN_INVARIANTS};

static struct raft_live_node *find_node(struct raft_live *live, raft_id id);
static struct term_record *find_term(struct raft_live *live, raft_term term);
static void count_pair(struct raft_live_result *result, raft_index index, raft_term one,
                       raft_term other);
[[gnu::format(printf, 3, 4)]]
static void fail(struct raft_live *live, enum raft_live_check check, const char *format, ...);

struct raft_live *raft_live_create(void)
{
    struct raft_live *live = raft_calloc(1, sizeof *live);
    for (uint32_t i = 0; i < RAFT_LIVE_COUNT; i++) {
        live->results[i].state = RAFT_LIVE_OK;
    }
    return live;
}

void raft_live_destroy(struct raft_live **live)
{
    free(*live);
    *live = nullptr;
}

void raft_live_leader(struct raft_live *live, raft_id id, raft_term term)
{
    struct term_record *known = find_term(live, term);
    if (known == nullptr) {
        return;
    }

    struct raft_live_result *result = &live->results[RAFT_LIVE_ELECTION];
    bool is_second_leader = known->leader != 0 && known->leader != id;
    count_pair(result, 0, term, term);
    if (is_second_leader && !live->is_connected) {
        fail(live, RAFT_LIVE_ELECTION, "n%u and n%u both lead term %llu", known->leader, id,
             (ull)term);
    } else if (is_second_leader && result->state == RAFT_LIVE_OK) {
        result->state = RAFT_LIVE_UNCHECKED;
        (void)snprintf(result->text, sizeof result->text,
                       "n%u and n%u both led term %llu, but the cluster may have been restored or "
                       "recreated in between",
                       known->leader, id, (ull)term);
    }

    known->leader = id;
    raft_live_vote(live, id, live->is_inferred ? 0 : id, term); /* A program may not have voted. */
}

void raft_live_set_connected(struct raft_live *live)
{
    live->is_connected = true;
}

void raft_live_allow_new_groups(struct raft_live *live)
{
    live->has_groups = true;
}

void raft_live_demand_proofs(struct raft_live *live)
{
    live->demands_proofs = true;
    live->is_inferred = true;
}

void raft_live_forget_terms(struct raft_live *live)
{
    memset(live->terms, 0, sizeof live->terms);
}

void raft_live_begin_anew(struct raft_live *live, bool keeps_failures)
{
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        struct raft_live_result *result = &live->results[check];
        if (!keeps_failures || result->state != RAFT_LIVE_BROKEN) {
            *result = (struct raft_live_result){.state = RAFT_LIVE_OK};
        }
    }

    raft_live_forget_terms(live);
    memset(live->entries, 0, sizeof live->entries);
    memset(live->applied, 0, sizeof live->applied);
    memset(live->agreeing, 0, sizeof live->agreeing);
    memset(live->nodes, 0, sizeof live->nodes);
    memset(live->missing_fields, 0, sizeof live->missing_fields);
    memset(live->fields_before_restart, 0, sizeof live->fields_before_restart);
    memset(live->awaits_promises, 0, sizeof live->awaits_promises);
    live->divergence = (struct divergence){.index = 0};
    live->has_node = false;
    live->edited = 0;
}

void raft_live_vote(struct raft_live *live, raft_id id, raft_id candidate, raft_term term)
{
    struct term_record *known = find_term(live, term);
    const struct raft_live_node *node = find_node(live, id);
    if (known == nullptr || node == nullptr || candidate == 0) {
        return;
    }

    raft_id *vote = &known->votes[node - live->nodes];
    live->results[RAFT_LIVE_VOTES].judged++;

    /* rules/rules.c reports a program's second vote, except if a third node leads the term. */
    bool is_judged_by_adapter = live->is_inferred && (known->leader == 0 || known->leader == id ||
                                                      known->leader == candidate);
    if (*vote != 0 && *vote != candidate && !is_judged_by_adapter) {
        fail(live, RAFT_LIVE_VOTES, "n%u votes for n%u and n%u in term %llu", id, *vote, candidate,
             (ull)term);
    }

    *vote = candidate;
}

/* Counts a comparison and returns true, unless the check needs one of the unknown fields. */
static bool count_if_known(struct raft_live *live, enum raft_live_check check, uint32_t unknown)
{
    bool is_known = (unknown & needed_fields[check]) == 0;
    if (is_known) {
        live->results[check].judged++;
    }
    return is_known;
}

/* Within one process, the term, the commit index and a leader's log never go back. */
static void judge_progress(struct raft_live *live, const struct raft_live_node *before,
                           const struct raft_live_node *node)
{
    uint32_t unknown = before->unknown | node->unknown;
    bool has_term_and_commit = count_if_known(live, RAFT_LIVE_MONOTONE, unknown);

    if (before->incarnation != node->incarnation) {
        return;
    }

    bool is_judged_by_adapter = live->is_inferred && node->is_read_from_messages;
    if ((unknown & RAFT_KNOWN_TERM) == 0 && node->term < before->term && !is_judged_by_adapter) {
        fail(live, RAFT_LIVE_MONOTONE, "the term of n%u goes back from %llu to %llu", node->id,
             (ull)before->term, (ull)node->term);
    }

    if (has_term_and_commit && node->commit < before->commit) {
        fail(live, RAFT_LIVE_MONOTONE, "the commit index of n%u goes back from %llu to %llu",
             node->id, (ull)before->commit, (ull)node->commit);
    }

    bool still_leads = node->term == before->term && before->role == RAFT_ROLE_LEADER &&
                       node->role == RAFT_ROLE_LEADER;
    if (still_leads && count_if_known(live, RAFT_LIVE_APPEND_ONLY, unknown) &&
        node->last < before->last && !live->is_inferred) { /* A program's `last` is inferred. */
        fail(live, RAFT_LIVE_APPEND_ONLY, "the log of leader n%u shrinks from %llu to %llu",
             node->id, (ull)before->last, (ull)node->last);
    }
}

/* A restarted node must keep its promises, unless its count of starts shows a new store. */
static void judge_promises(struct raft_live *live, const struct raft_live_node *before,
                           const struct raft_live_node *node)
{
    /* Each start on the same store raises `boots`. If it has not risen, the store is a new one. */
    bool has_new_store = node->boots != 0 && node->boots <= before->boots;
    if (before->incarnation == node->incarnation || has_new_store ||
        !count_if_known(live, RAFT_LIVE_PROMISES, node->unknown)) {
        return;
    }

    /* Vote and log are compared only in the promised term. In a later one the node may have voted
     * again, and a new leader may have replaced its entries. */
    bool is_vote_lost = node->term == before->promised_term && before->promised_vote != 0 &&
                        node->vote != before->promised_vote;
    bool is_log_lost = node->term == before->promised_term && node->last < before->promised_index &&
                       !node->is_repairing;

    if (is_vote_lost) {
        fail(live, RAFT_LIVE_PROMISES, "n%u restarted without its vote for n%u in term %llu",
             node->id, before->promised_vote, (ull)node->term);
    } else if (node->term < before->promised_term || is_log_lost) {
        fail(live, RAFT_LIVE_PROMISES,
             "n%u restarted with term %llu, entry %llu; it had promised term %llu, entry %llu",
             node->id, (ull)node->term, (ull)node->last, (ull)before->promised_term,
             (ull)before->promised_index);
    }
}

void raft_live_node(struct raft_live *live, const struct raft_live_node *node)
{
    struct raft_live_node *before = find_node(live, node->id);
    if (before == nullptr) {
        return;
    }

    size_t place = (size_t)(before - live->nodes);
    bool is_first_report = before->incarnation == 0;
    if (!is_first_report && before->incarnation != node->incarnation) {
        /* A field that was known before a restart does not make a check "not checked" after it. */
        live->fields_before_restart[place] = ~live->missing_fields[place];
        live->awaits_promises[place] = (node->unknown & needed_fields[RAFT_LIVE_PROMISES]) != 0;
    } else if (live->awaits_promises[place]) { /* Only counts: the adapter checks. */
        live->awaits_promises[place] = !count_if_known(live, RAFT_LIVE_PROMISES, node->unknown);
    }

    if (is_first_report || node->unknown != RAFT_KNOWN_ALL) { /* Not all fields are unknown. */
        live->missing_fields[place] = node->unknown & ~live->fields_before_restart[place];
    }

    bool is_of_one_history = !live->is_connected && !live->has_groups;
    if (!is_first_report && is_of_one_history) {
        judge_progress(live, before, node);
        judge_promises(live, before, node);
    }

    (void)count_if_known(live, RAFT_LIVE_SELF, node->unknown); /* The node checks itself. */
    if (node->role == RAFT_ROLE_LEADER &&
        (node->unknown & needed_fields[RAFT_LIVE_ELECTION]) == 0 && is_of_one_history) {
        raft_live_leader(live, node->id, node->term);
    }

    *before = *node;
    live->has_node = true;
}

/* Counts a comparison. Stores its index and terms for raft_live_is_about(), until one has failed.
 */
static void count_pair(struct raft_live_result *result, raft_index index, raft_term one,
                       raft_term other)
{
    result->judged++;
    if (result->state != RAFT_LIVE_BROKEN) {
        result->index = index;
        result->terms[0] = one;
        result->terms[1] = other;
    }
}

bool raft_live_is_about(const struct raft_live_result *result, raft_index index, raft_term term)
{
    bool has_term = term == result->terms[0] || term == result->terms[1];
    bool has_place = index != 0 || term != 0;
    return has_place && index == result->index && has_term;
}

/* A user's program may show an entry of term 0 only because it has left a field at 0. */
static bool may_be_placeholder(const struct raft_live *live, raft_term term)
{
    return live->is_inferred && term == 0;
}

void raft_live_entry(struct raft_live *live, raft_id id, raft_index index, raft_term term,
                     uint64_t hash, raft_term leading)
{
    struct mark *known = &live->entries[index % MARKS];
    const struct raft_live_applied *applied = &live->applied[index % MARKS];

    if (may_be_placeholder(live, term)) {
        return;
    }

    if (known->index == index && known->term == term) {
        count_pair(&live->results[RAFT_LIVE_LOG_MATCHING], index, term, term);
        if (known->hash != hash && known->id == id) {
            fail(live, RAFT_LIVE_LOG_MATCHING,
                 "n%u has had two different entries %llu of term %llu", id, (ull)index, (ull)term);
        } else if (known->hash != hash) {
            fail(live, RAFT_LIVE_LOG_MATCHING, "entry %llu of term %llu differs on n%u and n%u",
                 (ull)index, (ull)term, known->id, id);
        }
    } else if (index >= known->index) {
        *known = (struct mark){.index = index, .term = term, .hash = hash, .id = id};
    }

    /* A node has applied this entry in the term `present`, so each leader of a later term must have
     * it. */
    if (leading != 0 && applied->index == index && leading > applied->present) {
        count_pair(&live->results[RAFT_LIVE_COMPLETENESS], index, term, applied->term);
        if (applied->term != term) {
            fail(live, RAFT_LIVE_COMPLETENESS,
                 "leader n%u of term %llu has entry %llu of term %llu; committed is that of term "
                 "%llu",
                 id, (ull)leading, (ull)index, (ull)term, (ull)applied->term);
        }
    }
}

static uint64_t find_bit(struct raft_live *live, raft_id id)
{
    const struct raft_live_node *node = find_node(live, id);
    return node != nullptr ? UINT64_C(1) << (node - live->nodes) : 0;
}

static void keep_applied(struct raft_live *live, const struct raft_live_applied *applied)
{
    live->applied[applied->index % MARKS] = *applied;
    live->agreeing[applied->index % MARKS] = find_bit(live, applied->id);
}

/* Marks come in any order, so an earlier entry replaces the one that was found first. */
static void note_divergence(struct raft_live *live, raft_id one, raft_id other, raft_index index)
{
    struct raft_live_result *result = &live->results[RAFT_LIVE_STATE_MACHINE];
    if (result->state == RAFT_LIVE_BROKEN && index >= live->divergence.index) {
        return;
    }

    live->divergence = (struct divergence){index, find_bit(live, one) | find_bit(live, other)};
    result->state = RAFT_LIVE_OK; /* Else fail() would keep the earlier text. */
    if (one == other) {
        fail(live, RAFT_LIVE_STATE_MACHINE,
             "n%u's state differs from its own in an earlier process after entry %llu", one,
             (ull)index);
    } else {
        fail(live, RAFT_LIVE_STATE_MACHINE, "n%u's state differs from n%u's after entry %llu", one,
             other, (ull)index);
    }
}

/* Adds where the divergence began, as far as the marks show it. */
static void explain_divergence(const struct raft_live *live, struct raft_live_result *result)
{
    const struct divergence *divergence = &live->divergence;
    if (__builtin_popcountll(divergence->nodes) != 2) {
        return;
    }

    raft_index equal = 0;
    for (uint32_t i = 0; i < MARKS; i++) {
        raft_index index = live->applied[i].index;
        bool do_both_agree = (live->agreeing[i] & divergence->nodes) == divergence->nodes;
        if (do_both_agree && index > equal && index < divergence->index) {
            equal = index;
        }
    }

    if (equal != 0 && equal + 1 == divergence->index) {
        raft_text_append(result->text, sizeof result->text, ", the first entry that differed");
    } else if (equal != 0) {
        raft_text_append(result->text, sizeof result->text, " (equal after entry %llu)",
                         (ull)equal);
    }
}

void raft_live_apply(struct raft_live *live, const struct raft_live_applied *applied)
{
    struct raft_live_applied *known = &live->applied[applied->index % MARKS];
    if (may_be_placeholder(live, applied->term)) {
        return;
    }

    /* The first report of an index is kept for the comparisons. A newer index takes its place in
     * the ring. */
    if (known->index != applied->index) {
        if (applied->index > known->index) {
            keep_applied(live, applied);
        }
        return;
    }

    count_pair(&live->results[RAFT_LIVE_STATE_MACHINE], known->index, known->term, applied->term);
    if (live->adapters_compare) {
        return; /* The programs report what they really apply, and that is compared. */
    }

    if (known->term != applied->term) {
        fail(live, RAFT_LIVE_STATE_MACHINE,
             live->is_inferred ? "n%u has committed entry %llu of term %llu and n%u that of term "
                                 "%llu, according to the messages"
                               : "n%u applied entry %llu of term %llu, n%u that of term %llu",
             known->id, (ull)known->index, (ull)known->term, applied->id, (ull)applied->term);
    } else if (known->digest ==
               0) { /* The first node has no digest, so this one takes its place. */
        keep_applied(live, applied);
    } else if (applied->digest == known->digest) {
        live->agreeing[applied->index % MARKS] |= find_bit(live, applied->id);
    } else if (applied->digest != 0 && live->is_inferred) {
        fail(live, RAFT_LIVE_STATE_MACHINE,
             "n%u and n%u have different commands as the committed entry %llu, according to the "
             "messages",
             applied->id, known->id, (ull)known->index);
    } else if (applied->digest != 0) {
        note_divergence(live, applied->id, known->id, known->index);
    }
}

void raft_live_found(struct raft_live *live, enum raft_live_check check, const char *text)
{
    live->results[check].state = RAFT_LIVE_OK; /* Else fail() would keep an earlier text. */
    live->results[check].index = 0;
    if (check == RAFT_LIVE_STATE_MACHINE) {
        live->divergence = (struct divergence){.index = 0};
    }

    if (live->results[check].judged == 0) {
        live->results[check].judged++;
    }

    fail(live, check, "%s", text);
    live->results[check].state = RAFT_LIVE_BROKEN;
}

void raft_live_clear(struct raft_live *live, enum raft_live_check check)
{
    live->results[check] = (struct raft_live_result){.state = RAFT_LIVE_OK};
}

void raft_live_set_unchecked(struct raft_live *live, enum raft_live_check check, const char *why)
{
    (void)snprintf(live->unchecked_reasons[check], sizeof live->unchecked_reasons[check], "%s",
                   why != nullptr ? why : "");
}

void raft_live_limit_states(struct raft_live *live, const char *text)
{
    live->states_limit = text;
}

void raft_live_program(struct raft_live *live, bool has_applied)
{
    if (has_applied && !live->adapters_compare) {
        live->results[RAFT_LIVE_STATE_MACHINE].judged++;
    }
    live->adapters_compare |= has_applied;
    live->is_inferred = true;
}

void raft_live_chaos_passed(struct raft_live *live, enum raft_live_check check, uint64_t judged)
{
    live->chaos_judged[check] = judged;
}

void raft_live_stopped(struct raft_live *live, raft_id id)
{
    fail(live, RAFT_LIVE_SELF, "n%u has stopped itself: raftctl logs n%u says why", id, id);
}

void raft_live_gap(struct raft_live *live, uint64_t lost)
{
    live->lost += lost;
}

void raft_live_edited(struct raft_live *live, uint32_t failed)
{
    live->edited = ~failed;
}

void raft_live_suspend(struct raft_live *live, uint32_t checks)
{
    live->suspended = checks;
}

void raft_live_uphold(struct raft_live *live, enum raft_live_check check)
{
    live->edited &= ~(1U << check);
    live->suspended &= ~(1U << check);
}

static bool is_suspended(const struct raft_live *live, enum raft_live_check check)
{
    return (live->suspended >> check & 1) != 0;
}

const char *raft_live_suspended_violation(const struct raft_live *live, enum raft_live_check check)
{
    const struct raft_live_result *result = &live->results[check];
    return is_suspended(live, check) && result->state == RAFT_LIVE_BROKEN ? result->text : nullptr;
}

/* Makes an ok result "not checked" if an adapter cannot make the check, a node lacks a field that
 * the check needs, or nothing was compared. */
static void explain_unchecked(const struct raft_live *live, enum raft_live_check check,
                              struct raft_live_result *result)
{
    static const char *const names[] = {
#define X(name, bit, text) [bit] = text,
        RAFT_KNOWN_FIELDS(X)
#undef X
    };
    if (result->state == RAFT_LIVE_OK && live->unchecked_reasons[check][0] != 0) {
        result->state = RAFT_LIVE_UNCHECKED;
        (void)snprintf(result->text, sizeof result->text, "%s", live->unchecked_reasons[check]);
    }

    for (uint32_t i = 0; i < RAFT_NODES_MAX && result->state == RAFT_LIVE_OK; i++) {
        uint32_t missing = live->missing_fields[i] & needed_fields[check];
        missing &= live->adapters_compare ? ~(uint32_t)RAFT_KNOWN_APPLIED : UINT32_MAX;
        if (missing != 0) {
            result->state = RAFT_LIVE_UNCHECKED;
            (void)snprintf(result->text, sizeof result->text, "the %s of n%u is not known",
                           names[__builtin_ctz(missing)], live->nodes[i].id);
        }
    }

    if (result->state == RAFT_LIVE_OK && result->judged == 0 &&
        (live->is_inferred || !live->has_node)) {
        result->state = RAFT_LIVE_UNCHECKED;
        (void)snprintf(result->text, sizeof result->text, "this command saw nothing to compare");
    }
}

/* The logs of programs and servers are not seen, nor are all votes of raftctl's own nodes. The text
 * of a check that holds then says what was compared, and is shown in place of its meaning. */
static void explain_ok(const struct raft_live *live, enum raft_live_check check,
                       struct raft_live_result *result)
{
    static const char *const texts[RAFT_LIVE_COUNT] = {
        [RAFT_LIVE_APPEND_ONLY] = "no message shows that a leader removed entries",
        [RAFT_LIVE_LOG_MATCHING] = "entries in messages match",
        [RAFT_LIVE_COMPLETENESS] = "in messages, leaders have the committed entries",
        [RAFT_LIVE_PROMISES] = "this check found no lost vote or lost entry"};

    if (live->is_inferred && texts[check] != nullptr) {
        (void)snprintf(result->text, sizeof result->text, "%s; stored logs are not visible",
                       texts[check]);
    } else if (check == RAFT_LIVE_VOTES && !live->is_inferred) {
        (void)snprintf(result->text, sizeof result->text,
                       "%s (a node publishes only its last vote)", raft_live_meaning(check));
    } else if (check == RAFT_LIVE_STATE_MACHINE && live->states_limit != nullptr) {
        raft_text_format(result->text, sizeof result->text, "%s", live->states_limit);
    } else if (check == RAFT_LIVE_STATE_MACHINE && live->adapters_compare && result->judged == 1) {
        (void)snprintf(result->text, sizeof result->text,
                       "the commands that the nodes applied match (counted as one check)");
    }
}

void raft_live_result(const struct raft_live *live, enum raft_live_check check,
                      struct raft_live_result *result)
{
    *result = live->results[check];
    if (check == RAFT_LIVE_STATE_MACHINE) {
        explain_divergence(live, result);
    }

    if (live->demands_proofs && result->state == RAFT_LIVE_UNCHECKED) {
        const char *why = live->unchecked_reasons[check];
        raft_text_format(result->text, sizeof result->text, "%s",
                         why[0] != 0 ? why
                                     : "the traffic suggests a violation, but does not prove it");
    }

    if (is_suspended(live, check) && result->state != RAFT_LIVE_BROKEN) {
        result->state = RAFT_LIVE_UNCHECKED;
        raft_text_format(result->text, sizeof result->text, "a node was edited by hand");
        return;
    }

    /* After an edit, a failure may be the user's work. Lost events may have hidden a second
     * leader. */
    if ((live->edited >> check & 1) != 0 || is_suspended(live, check)) {
        const char *found = live->results[check].text;
        result->state = RAFT_LIVE_UNKNOWN;
        (void)snprintf(result->text, sizeof result->text, "a node was edited by hand%s%.160s",
                       found[0] != 0 ? ": " : "", found);
    } else if (result->state == RAFT_LIVE_OK && live->lost > 0 && check == RAFT_LIVE_ELECTION) {
        result->state = RAFT_LIVE_UNKNOWN;
        (void)snprintf(result->text, sizeof result->text, "%llu %s overwritten before being read",
                       (ull)live->lost, live->lost == 1 ? "event was" : "events were");
    }

    explain_unchecked(live, check, result);
    if (result->state == RAFT_LIVE_OK) {
        explain_ok(live, check, result);
    } else if (result->state == RAFT_LIVE_UNCHECKED && live->chaos_judged[check] > 0 &&
               live->unchecked_reasons[check][0] == 0) {
        const struct raft_live_result present = *result;
        (void)snprintf(result->text, sizeof result->text,
                       "passed in the last chaos run; not checked again: %.320s", present.text);
    }
}

/* The name and the meaning of each check. */
static const char *const words[RAFT_LIVE_COUNT][2] = {
#define X(name, text, what) [RAFT_LIVE_##name] = {text, what},
    RAFT_LIVE_CHECKS(X)
#undef X
};

const char *raft_live_name(enum raft_live_check check)
{
    return words[check][0];
}

const char *raft_live_meaning(enum raft_live_check check)
{
    return words[check][1];
}

/* Returns the record of a node, and adds one for an unknown node; nullptr = the table is full. */
static struct raft_live_node *find_node(struct raft_live *live, raft_id id)
{
    struct raft_live_node *free_place = nullptr;
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        if (live->nodes[i].id == id) {
            return &live->nodes[i];
        }
        if (live->nodes[i].id == 0 && free_place == nullptr) {
            free_place = &live->nodes[i];
        }
    }

    if (free_place != nullptr) {
        free_place->id = id;
    }
    return free_place;
}

/* Returns nullptr for a term that is too old to be remembered, and for term 0. */
static struct term_record *find_term(struct raft_live *live, raft_term term)
{
    struct term_record *known = &live->terms[term % TERMS];
    if (term == 0 || known->term > term) {
        return nullptr;
    }

    if (known->term < term) {
        *known = (struct term_record){.term = term};
    }
    return known;
}

/* Keeps the first error of each check. */
static void fail(struct raft_live *live, enum raft_live_check check, const char *format, ...)
{
    struct raft_live_result *result = &live->results[check];
    if (result->state == RAFT_LIVE_BROKEN) {
        return;
    }

    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(result->text, sizeof result->text, format, arguments);
    va_end(arguments);
    raft_text_mark_cut(result->text, sizeof result->text);

    /* With demands_proofs a finding is only a doubt. raft_live_found() alone breaks a check. */
    result->state = live->demands_proofs ? RAFT_LIVE_UNCHECKED : RAFT_LIVE_BROKEN;
}
