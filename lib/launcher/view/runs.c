/* SPDX-License-Identifier: MIT
 *
 * Builds and compares logs that are given as runs of equal terms.
 */
#include "view/runs.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"

raft_term raft_runs_term(const struct raft_runs *runs, raft_index index)
{
    for (uint32_t i = runs->count; i > 0 && index <= runs->last; i--) {
        if (runs->list[i - 1].first <= index) {
            return runs->list[i - 1].term;
        }
    }
    return 0;
}

raft_index raft_runs_end(const struct raft_runs *runs, uint32_t position)
{
    return position + 1 < runs->count ? runs->list[position + 1].first - 1 : runs->last;
}

static void add_run(struct raft_runs *runs, struct raft_run run)
{
    if (runs->count == RAFT_RUNS_MAX) {
        runs->count--;
        memmove(runs->list, runs->list + 1, runs->count * sizeof *runs->list);
    }
    runs->list[runs->count++] = run;
}

void raft_runs_append(struct raft_runs *runs, raft_index index, raft_term term)
{
    bool is_known = index != 0 && term != 0 && term != RAFT_UNREAD;
    if (index != runs->last + 1 || !is_known) {
        runs->count = 0;
    }

    if (is_known && raft_runs_term(runs, runs->last) != term) {
        add_run(runs, (struct raft_run){.first = index, .term = term});
    }
    runs->last = index;
}

void raft_runs_read(struct raft_runs *runs, const struct raft_json *answer)
{
    const struct raft_json *list = raft_json_get(answer, "runs");
    raft_index previous = 0;
    *runs = (struct raft_runs){.last = (raft_index)raft_json_integer(answer, "last", 0)};

    for (size_t i = 0; i < raft_json_count(list); i++) {
        const struct raft_json *row = raft_json_at(list, i);
        const struct raft_run run = {.first = (raft_index)raft_json_integer(row, "first", 0),
                                     .term = (raft_term)raft_json_integer(row, "term", 0)};
        if (run.first <= previous || run.first > runs->last || run.term == 0) {
            runs->count = 0;
            return;
        }

        add_run(runs, run);
        previous = run.first;
    }
}

/* Raft paper 5.3, Log Matching: the entries of a term come from one leader, so every log that has
 * one of them begins like the log of that leader. */
bool raft_runs_inherit(struct raft_runs *runs, const struct raft_runs *other)
{
    uint32_t shared = 0;
    while (runs->count > 0 && shared < other->count &&
           other->list[shared].term != runs->list[0].term) {
        shared++;
    }

    if (runs->count == 0 || shared == other->count ||
        other->list[shared].first > runs->list[0].first) {
        return false;
    }

    struct raft_runs joined = *other;
    joined.last = runs->last;
    joined.count = shared + 1;
    for (uint32_t i = 1; i < runs->count; i++) {
        add_run(&joined, runs->list[i]);
    }

    *runs = joined;
    return true;
}

bool raft_runs_can_share(const struct raft_view *view)
{
    return !view->edited && raft_view_can(view, RAFT_CAN_SHOW_LOG);
}

/* Returns the first index at which both terms are known and differ; 0 = there is none. */
static raft_index find_difference(const struct raft_runs *one, const struct raft_runs *other)
{
    const struct raft_runs *const logs[] = {one, other};
    raft_index first = UINT64_MAX;

    /* A difference can begin only where a run of either log begins. */
    for (size_t side = 0; side < 2; side++) {
        for (uint32_t i = 0; i < logs[side]->count; i++) {
            const struct raft_run *run = &logs[side]->list[i];
            raft_term facing = raft_runs_term(logs[1 - side], run->first);
            if (facing != 0 && facing != run->term) {
                first = MIN(first, run->first);
            }
        }
    }

    return first != UINT64_MAX ? first : 0;
}

struct raft_conflict raft_runs_compare(const struct raft_view *view, const struct raft_runs *runs,
                                       const struct raft_runs *leader_runs)
{
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    raft_index leader_last = leader_runs->last;
    struct raft_conflict conflict = {.missing = leader_last - MIN(leader_last, runs->last)};

    /* An entry of a later term shows that this leader was replaced while the logs were read. */
    if (raft_runs_term(runs, runs->last) > leader->node.term) {
        return (struct raft_conflict){.first = 0};
    }

    /* The leader appends only entries of its own term, so it will never have an older one beyond
     * its end. The end of a log that is inferred from messages is not certain enough for that. */
    raft_index first = find_difference(runs, leader_runs);
    raft_term beyond = raft_runs_term(runs, leader_last + 1);
    bool is_inferred = !raft_is_native(leader->node.unknown);
    if (first == 0 && beyond != 0 && beyond < leader->node.term && !is_inferred) {
        first = leader_last + 1;
    }

    if (first == 0) {
        return conflict;
    }

    conflict.first = first;
    conflict.count = runs->last - first + 1;
    conflict.missing = leader_last + 1 - first;
    conflict.is_exact = first == 1 || (raft_runs_term(runs, first - 1) != 0 &&
                                       raft_runs_term(leader_runs, first - 1) != 0);
    return conflict;
}

void raft_conflict_text(const struct raft_conflict *conflict, char text[RAFT_CONFLICT_TEXT])
{
    text[0] = '\0';

    if (conflict->first != 0 && !conflict->is_exact) {
        raft_text_format(text, RAFT_CONFLICT_TEXT, "at least %" PRIu64 " %s", conflict->count,
                         conflict->count == 1 ? "entry conflicts" : "entries conflict");
        return;
    }

    if (conflict->first != 0 && conflict->count == 1) {
        raft_text_format(text, RAFT_CONFLICT_TEXT, "entry %" PRIu64 " conflicts", conflict->first);
    } else if (conflict->first != 0) {
        raft_text_format(text, RAFT_CONFLICT_TEXT, "entries %" PRIu64 "-%" PRIu64 " conflict",
                         conflict->first, conflict->first + conflict->count - 1);
    }
    if (conflict->missing > 0) {
        raft_text_join(text, RAFT_CONFLICT_TEXT, ", ", "%" PRIu64 " missing", conflict->missing);
    }
}
