/* SPDX-License-Identifier: MIT
 *
 * Collects operations, and judges them object by object (history.h). A "part" holds the operations
 * of one object. given_order.c checks their given order; if that fails, search.c tries all orders.
 */
#include "history/history.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/text.h"
#include "history/internal.h"

enum { STATES_MAX_DEFAULT = 4 * 1024 * 1024 };

static int compare_by_object(const void *a, const void *b, void *history);
static void search_part(const struct raft_history_part *part, uint64_t states_max,
                        struct raft_history_report *report);

struct raft_history *raft_history_create(const struct raft_history_model *model)
{
    struct raft_history *history = raft_calloc(1, sizeof *history);
    history->model = model;
    return history;
}

void raft_history_destroy(struct raft_history **history)
{
    if (*history != nullptr) {
        free((*history)->operations);
    }
    free(*history);
    *history = nullptr;
}

uint32_t raft_history_add(struct raft_history *history,
                          const struct raft_history_operation *operation)
{
    history->operations =
        raft_array_reserve(history->operations, &history->capacity, (size_t)history->count + 1,
                           sizeof *history->operations);
    history->operations[history->count] = *operation;
    return history->count++;
}

uint32_t raft_history_count(const struct raft_history *history)
{
    return history->count;
}

struct raft_history_operation *raft_history_at(struct raft_history *history, uint32_t number)
{
    ASSERT(number < history->count);
    return &history->operations[number];
}

void raft_history_check(const struct raft_history *history, uint64_t states_max,
                        struct raft_history_report *report)
{
    const struct raft_history_operation *operations = history->operations;
    uint32_t *sorted = raft_calloc((size_t)history->count + 1, sizeof *sorted);
    struct raft_history_part part = raft_history_part_create(history->model, history->count);

    /* Each object is judged alone, so the operations are sorted by their objects. */
    for (uint32_t i = 0; i < history->count; i++) {
        sorted[i] = i;
    }
    qsort_r(sorted, history->count, sizeof *sorted, compare_by_object, (void *)(uintptr_t)history);

    *report = (struct raft_history_report){.verdict = RAFT_HISTORY_LINEARIZABLE};
    for (uint32_t i = 0; i < history->count && report->verdict != RAFT_HISTORY_ILLEGAL; i++) {
        raft_history_part_add(&part, &operations[sorted[i]], sorted[i]);
        bool has_more_of_object =
            i + 1 < history->count && operations[sorted[i + 1]].object == part.operations[0].object;
        if (has_more_of_object) {
            continue;
        }

        report->objects++;

        /* The given order is quick to check. The search may be exponential, so it comes second. */
        if (raft_history_check_given_order(&part)) {
            report->in_given_order++;
        } else {
            search_part(&part, states_max, report);
        }
        part.count = 0;
    }

    raft_history_part_finish(&part);
    free(sorted);
}

void raft_history_search(const struct raft_history *history, uint64_t object, uint64_t states_max,
                         struct raft_history_report *report)
{
    struct raft_history_part part = raft_history_part_create(history->model, history->count);
    *report = (struct raft_history_report){.object = object, .objects = 1};
    for (uint32_t i = 0; i < history->count; i++) {
        if (history->operations[i].object == object) {
            raft_history_part_add(&part, &history->operations[i], i);
        }
    }

    search_part(&part, states_max, report);
    raft_history_part_finish(&part);
}

const char *raft_history_cause(const struct raft_history_report *report)
{
    return report->is_too_long ? "too many operations" : "too many possible orders";
}

void raft_history_text(const struct raft_history_operation *operation, char *text, size_t bytes)
{
    bool is_known = operation->done != RAFT_HISTORY_NEVER;
    (void)snprintf(text, bytes, "client %" PRIu64 ": %s", operation->client,
                   raft_history_action_name(operation->action));

    if (operation->action == RAFT_HISTORY_CAS) {
        raft_text_append(text, bytes, " %" PRIx64 " by %" PRIx64, operation->expected,
                         operation->argument);
    } else if (operation->argument != 0) {
        raft_text_append(text, bytes, " %" PRIx64, operation->argument);
    }

    const char *word = nullptr;
    if (!is_known) {
        word = "unknown";
    } else if (operation->status == RAFT_HISTORY_ABSENT) {
        word = "absent";
    } else if (operation->status == RAFT_HISTORY_REFUSED) {
        word = "refused";
    } else if (raft_history_hides_value(operation)) {
        word = "mismatch";
    } else if (operation->result == 0) {
        word = "ok";
    }

    if (word != nullptr) {
        raft_text_append(text, bytes, " -> %s", word);
    } else {
        raft_text_append(text, bytes, " -> %s%" PRIx64,
                         operation->status == RAFT_HISTORY_MISMATCH ? "found " : "",
                         operation->result);
    }

    raft_text_append(text, bytes, is_known ? " [%" PRIu64 ", %" PRIu64 "]" : " [%" PRIu64 ", ..]",
                     operation->call, operation->done);
}

const char *raft_history_action_name(enum raft_history_action action)
{
    static const char *const names[] = {
#define X(name, text) [RAFT_HISTORY_##name] = text,
        RAFT_HISTORY_ACTIONS(X)
#undef X
    };
    return names[action];
}

/* Sorts the numbers of operations by their object, and within an object by number. */
static int compare_by_object(const void *a, const void *b, void *history)
{
    const struct raft_history_operation *operations = ((struct raft_history *)history)->operations;
    uint32_t x = *(const uint32_t *)a;
    uint32_t y = *(const uint32_t *)b;
    if (operations[x].object != operations[y].object) {
        return operations[x].object < operations[y].object ? -1 : 1;
    }
    return x < y ? -1 : x > y;
}

struct raft_history_part raft_history_part_create(const struct raft_history_model *model,
                                                  uint32_t count_max)
{
    struct raft_history_part part = {.model = model};
    part.operations = raft_calloc((size_t)count_max + 1, sizeof *part.operations);
    part.numbers = raft_calloc((size_t)count_max + 1, sizeof *part.numbers);
    return part;
}

void raft_history_part_add(struct raft_history_part *part,
                           const struct raft_history_operation *operation, uint32_t number)
{
    part->operations[part->count] = *operation;
    part->numbers[part->count++] = number;
}

void raft_history_part_finish(struct raft_history_part *part)
{
    free(part->operations);
    free(part->numbers);
}

/* Searches for a legal order. If it finds none, it puts the verdict and its details in *report. */
static void search_part(const struct raft_history_part *part, uint64_t states_max,
                        struct raft_history_report *report)
{
    uint64_t max = states_max == 0 ? STATES_MAX_DEFAULT : states_max;
    uint64_t states_before = report->states;
    enum raft_history_verdict verdict = raft_history_wing_gong(part, max, &report->states);

    if (verdict == RAFT_HISTORY_LINEARIZABLE) {
        return; /* Keeps the report's verdict: an earlier object may be undecided. */
    }

    report->verdict = verdict;
    report->object = part->operations[0].object;

    /* There are too many operations if the search did not begin for lack of memory, or if a single
     * order (one state per operation) uses more than half of the allowed states. */
    report->is_too_long = report->verdict == RAFT_HISTORY_UNDECIDED &&
                          (report->states == states_before || part->count > max / 2);

    if (report->verdict == RAFT_HISTORY_ILLEGAL) {
        raft_history_shrink(part, report);
    }
}

bool raft_history_read_value(const char *text, uint64_t *value)
{
    char *end = nullptr;
    double number = strtod(text, &end);
    bool is_number = end != text && *end == 0;

    *value = RAFT_HISTORY_FOREIGN;
    if (is_number && number >= 1 && number < 1e18) {
        *value = (uint64_t)number;
    }
    return is_number;
}
