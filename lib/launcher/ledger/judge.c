/* SPDX-License-Identifier: MIT */
/* Finds the result of each entry, and then applies the allowances to the problems. */
#include "ledger/judge.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "json/json.h"

static bool is_result(const struct raft_ledger_line *line)
{
    return line->mark < RAFT_LEDGER_OPEN;
}

static void add_finding(struct raft_ledger_verdict *verdict, const struct raft_ledger_line *line,
                        enum raft_ledger_mark result)
{
    if (result == RAFT_LEDGER_PASSED) {
        return;
    }

    verdict->findings = raft_array_reserve(verdict->findings, &verdict->room, verdict->count + 1,
                                           sizeof *verdict->findings);
    verdict->findings[verdict->count++] =
        (struct raft_ledger_finding){.line = line, .result = result};
}

/* Returns, by key, the position of the last line that has a result. */
static struct raft_json *find_last_results(const struct raft_ledger *ledger)
{
    struct raft_json *positions = raft_json_object();
    for (size_t i = 0; i < ledger->count; i++) {
        if (is_result(&ledger->lines[i]) && ledger->lines[i].key != nullptr) {
            raft_json_add_count(positions, ledger->lines[i].key, i);
        }
    }
    return positions;
}

static void collect_findings(const struct raft_ledger *ledger, enum raft_ledger_moment moment,
                             struct raft_ledger_verdict *verdict)
{
    struct raft_json *last_results = find_last_results(ledger);
    struct raft_json *closed = raft_json_object(); /* by key: whether its entry is closed so far */

    for (size_t i = 0; i < ledger->count; i++) {
        const struct raft_ledger_line *line = &ledger->lines[i];
        bool is_opening = line->mark == RAFT_LEDGER_OPEN;
        if (!is_opening && !is_result(line)) {
            continue;
        }

        if (line->key == nullptr) {
            add_finding(verdict, line, is_opening ? RAFT_LEDGER_UNKNOWN : line->mark);
            continue;
        }

        bool stays_open = is_opening && raft_json_integer(last_results, line->key, -1) < (int64_t)i;
        if (stays_open && moment == RAFT_LEDGER_AT_END) {
            add_finding(verdict, line, RAFT_LEDGER_UNKNOWN);
        }
        if (!is_opening && !raft_json_bool(closed, line->key, false)) {
            add_finding(verdict, line, line->mark);
        }
        raft_json_add_bool(closed, line->key, !is_opening);
    }

    raft_json_free(&closed);
    raft_json_free(&last_results);
}

static bool is_bound(const struct raft_ledger_line *line, enum raft_ledger_mark mark,
                     const char *scope)
{
    return line->mark == mark && scope != nullptr && line->key != nullptr &&
           strcmp(line->key, scope) == 0;
}

const struct raft_ledger_line *raft_ledger_find_begin(const struct raft_ledger *ledger,
                                                      const struct raft_ledger_line *line)
{
    const struct raft_ledger_line *first = line;
    while (first > ledger->lines && !is_bound(first, RAFT_LEDGER_BEGIN, line->key)) {
        first--;
    }
    return first;
}

static void allow_in_scope(const struct raft_ledger *ledger, const struct raft_ledger_line *allow,
                           struct raft_ledger_verdict *verdict)
{
    const struct raft_ledger_line *first = raft_ledger_find_begin(ledger, allow);

    /* A background command of a test that has ended still has the test's scope. */
    const struct raft_ledger_line *end = first;
    while (end < ledger->lines + ledger->count && !is_bound(end, RAFT_LEDGER_END, allow->key)) {
        end++;
    }

    for (size_t i = 0; i < verdict->count; i++) {
        struct raft_ledger_finding *finding = &verdict->findings[i];
        if (finding->result == allow->number && first <= finding->line && finding->line < end) {
            finding->is_allowed = true;
        }
    }
}

static const struct raft_ledger_line *find_next_change(const struct raft_ledger *ledger,
                                                       const struct raft_ledger_line *line)
{
    while (line < ledger->lines + ledger->count && line->mark != RAFT_LEDGER_CHANGE) {
        line++;
    }
    return line;
}

static void allow_once(const struct raft_ledger *ledger, const struct raft_ledger_line *allow,
                       struct raft_ledger_verdict *verdict)
{
    const struct raft_ledger_line *end = nullptr; /* of the incident, once that has begun */
    uint64_t excused_checks = 0;
    for (size_t i = 0; i < verdict->count; i++) {
        struct raft_ledger_finding *finding = &verdict->findings[i];
        if (finding->result != allow->number || finding->line < allow || finding->is_allowed) {
            continue;
        }

        if (end == nullptr) {
            end = find_next_change(ledger, finding->line);
        }

        /* A check that fails again, or after a change, belongs to the next incident. */
        uint64_t check = UINT64_C(1) << (finding->line->number % 64);
        if ((excused_checks & check) != 0 || finding->line > end) {
            return;
        }

        finding->is_allowed = true;
        excused_checks |= check;
        if (finding->result != RAFT_LEDGER_VIOLATION) {
            return;
        }
    }
}

struct raft_ledger_verdict raft_ledger_judge(const struct raft_ledger *ledger,
                                             enum raft_ledger_moment moment)
{
    struct raft_ledger_verdict verdict = {.result = RAFT_LEDGER_PASSED};
    collect_findings(ledger, moment, &verdict);

    for (size_t i = 0; i < ledger->count; i++) {
        if (ledger->lines[i].mark == RAFT_LEDGER_ALLOW) {
            allow_in_scope(ledger, &ledger->lines[i], &verdict);
        }
    }
    for (size_t i = 0; i < ledger->count; i++) {
        if (ledger->lines[i].mark == RAFT_LEDGER_ALLOW_ONCE) {
            allow_once(ledger, &ledger->lines[i], &verdict);
        }
    }

    for (size_t i = 0; i < verdict.count; i++) {
        const struct raft_ledger_finding *finding = &verdict.findings[i];
        bool fails = raft_ledger_is_problem(finding->result) && !finding->is_allowed;
        if (fails && finding->result > verdict.result) {
            verdict.result = finding->result;
            verdict.cause = finding;
        }
    }

    if (ledger->is_incomplete && verdict.result < RAFT_LEDGER_UNKNOWN) {
        verdict.result = RAFT_LEDGER_UNKNOWN;
        verdict.cause = nullptr;
    }
    return verdict;
}
