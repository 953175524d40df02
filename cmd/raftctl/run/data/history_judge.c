/* SPDX-License-Identifier: MIT
 *
 * Checks that a history of client requests (history.h) is linearizable. The history is a file, the
 * "record", and its line numbers serve as times. An "object" is a key, a topic of a queue or a bank
 * account. The operations on one object are a "part", and each part is judged alone.
 *
 * The record may begin when the cluster has data, and it may lack some clients. Data that no
 * recorded client wrote is "foreign". It must not make a correct cluster look wrong, so
 * judge_part() works in these steps:
 *
 * 1. check_part() assumes that the foreign values which were read were there at the beginning. It
 *    then searches for an order of the operations that explains all answers.
 * 2. If there is no such order, the part is undecided if it has foreign data, or may have some that
 *    no answer shows. removes_foreign() and the may_*() functions test the latter.
 * 3. It is also undecided if its calls may belong to several clusters. Otherwise it is illegal.
 *
 * In an operation's `facts`, `call` and `done` are the times of request and answer. If `done` is
 * RAFT_HISTORY_NEVER, the outcome is unknown.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/text.h"
#include "command/test_warnings.h"
#include "data/history.h"
#include "data/history_read.h"

/* All operations on one key, topic or account, in the order of their calls. */
struct history_part {
    const struct history_operation *const *operations;
    uint32_t count;
    uint32_t foreign; /* values, or messages, that no recorded client wrote */
    uint64_t start;   /* the value that a key is assumed to have at the beginning; 0 = none */
};

struct totals {
    uint32_t observed; /* operations whose answer depends on the data */
    uint32_t operations;
    uint32_t unknown;                             /* operations with an unknown outcome */
    uint32_t objects[RAFT_HISTORY_UNDECIDED + 1]; /* keys, topics and accounts, by verdict */
    uint32_t foreign;           /* undecided objects with data that no recorded client wrote */
    uint32_t ambiguous;         /* undecided objects whose calls may belong to several clusters */
    const char *cause;          /* why the last search that gave up did so */
    uint32_t accounts;          /* how many of the objects are bank accounts */
    struct raft_json *conflict; /* texts of operations */
    uint32_t unlisted;          /* operations in conflict that are not in that list */
};

static struct totals judge_objects(const struct history *record);
static int print_verdict(const struct call *call, struct totals totals);

int history_judge(const struct call *call, const char *path)
{
    struct history record = {0};
    history_read(call, path, &record);
    int code = print_verdict(call, judge_objects(&record));
    free(record.operations);
    return code;
}

/* Has a recorded client written this value, with a call before this time? */
static bool is_written(const struct history_part *part, uint64_t value, uint64_t before)
{
    for (uint32_t i = 0; i < part->count && part->operations[i]->facts.call < before; i++) {
        const struct raft_history_operation *facts = &part->operations[i]->facts;
        if (facts->action != RAFT_HISTORY_GET && facts->argument == value) {
            return true;
        }
    }
    return false;
}

/* Returns the value that this operation has found; 0 = none. */
static uint64_t found_value(const struct raft_history_operation *facts)
{
    /* A cas that succeeds has found its expected value. One that fails reports the value in
     * `result`. */
    bool is_done = facts->done != RAFT_HISTORY_NEVER && facts->status != RAFT_HISTORY_ABSENT;
    if (is_done && facts->action == RAFT_HISTORY_CAS) {
        return facts->status == RAFT_HISTORY_OK ? facts->expected : facts->result;
    }
    return is_done ? facts->result : 0;
}

/* Adds a write at the beginning for each foreign value, in the order in which they were read.
 * Counts them in part->foreign. */
static void add_foreign(struct raft_history *history, struct history_part *part)
{
    uint64_t last = 0;
    for (uint32_t i = 0; i < part->count; i++) {
        const struct raft_history_operation *facts = &part->operations[i]->facts;
        uint64_t value = found_value(facts);
        bool is_queue = facts->action == RAFT_HISTORY_POP;
        bool is_read_again = value == last && !is_queue; /* Each pop needs its own message. */

        /* A pop can return only a message whose push was called before the pop's answer. For a key,
         * a write at any time counts. */
        uint64_t written_before = is_queue ? facts->done : RAFT_HISTORY_NEVER;
        if (value == 0 || is_read_again || is_written(part, value, written_before)) {
            continue;
        }

        const struct raft_history_operation written = {.order = ++part->foreign,
                                                       .object = facts->object,
                                                       .action = is_queue ? RAFT_HISTORY_PUSH
                                                                          : RAFT_HISTORY_PUT,
                                                       .argument = value};
        (void)raft_history_add(history, &written);
        last = value;
    }
}

/* Is the first write a del that found the key? No recorded client can have written that value. */
static bool removes_foreign(const struct history_part *part)
{
    for (uint32_t i = 0; i < part->count; i++) {
        const struct raft_history_operation *facts = &part->operations[i]->facts;
        if (facts->action == RAFT_HISTORY_DEL && facts->done != RAFT_HISTORY_NEVER) {
            return facts->status == RAFT_HISTORY_OK;
        }
        if (facts->action != RAFT_HISTORY_GET) {
            return false;
        }
    }
    return false;
}

/* Adds the operations that contradict each other as texts. */
static void list_conflict(const struct history_part *part, const struct raft_history_report *report,
                          struct raft_json *conflict)
{
    for (uint32_t i = 0; i < report->conflict_count && i < RAFT_HISTORY_CONFLICT_MAX; i++) {
        const struct history_operation *operation = part->operations[report->conflict[i]];
        char text[LINE_TEXT + 64];
        snprintf(text, sizeof text, "lines %" PRIu64 " to %" PRIu64 ": %s", operation->facts.call,
                 operation->answered, operation->text);
        raft_json_add_string(conflict, nullptr, text);
    }
}

static const struct raft_history_model *find_model(const struct history_part *part)
{
    enum raft_history_action action = part->operations[0]->facts.action;
    if (history_is_of_bank(action)) {
        return &raft_history_bank;
    }
    bool is_queue = action == RAFT_HISTORY_PUSH || action == RAFT_HISTORY_POP;
    return is_queue ? &raft_history_queue : &raft_history_register;
}

/* Checks one key, topic or account. A "hiding" cas is one that has failed, and whose answer does
 * not show the present value. These are left out unless with_hiding_cas is set. */
static void check_part(struct history_part *part, bool with_hiding_cas,
                       struct raft_history_report *report)
{
    const struct raft_history_model *model = find_model(part);
    struct raft_history *history = raft_history_create(model);

    /* The model of a bank begins with any balance. */
    if (model != &raft_history_bank) {
        add_foreign(history, part);
    }

    if (part->start != 0) {
        const struct raft_history_operation written = {.order = 1,
                                                       .object = part->operations[0]->facts.object,
                                                       .action = RAFT_HISTORY_PUT,
                                                       .argument = part->start};
        (void)raft_history_add(history, &written);
    }

    for (uint32_t i = 0; i < part->count; i++) {
        struct raft_history_operation facts = part->operations[i]->facts;
        if (!with_hiding_cas && raft_history_hides_value(&facts)) {
            /* A read without an answer proves nothing, but the others keep their indexes. */
            facts.action = RAFT_HISTORY_GET;
            facts.done = RAFT_HISTORY_NEVER;
        }
        (void)raft_history_add(history, &facts);
    }

    raft_history_check(history, 0, report);
    raft_history_destroy(&history);
}

/* Checks the part again without its hiding cas operations, and replaces the report. Returns true if
 * the conflict is gone then: such a cas may have failed on a foreign value. */
static bool may_hide_foreign(struct history_part *part, struct raft_history_report *report)
{
    bool has_hiding_cas = false;
    for (uint32_t i = 0; i < part->count; i++) {
        has_hiding_cas |= raft_history_hides_value(&part->operations[i]->facts);
    }

    if (has_hiding_cas) {
        check_part(part, false, report);
    }
    return report->verdict != RAFT_HISTORY_ILLEGAL;
}

/* Could the answers be right if the key had this value at the beginning? */
static bool may_start_with(struct history_part part, uint64_t value)
{
    struct raft_history_report report;
    part.start = value;
    check_part(&part, false, &report);
    return report.verdict != RAFT_HISTORY_ILLEGAL;
}

/* Returns the value that this operation has found, or else the one that it expects; 0 = none. */
static uint64_t named_value(const struct raft_history_operation *facts)
{
    return facts->done == RAFT_HISTORY_NEVER ? facts->expected : found_value(facts);
}

/* Could a value that the key had before the record explain the answers? Tries one value that no
 * operation names. Then tries the value of each operation that was called before the first
 * successful write had its answer. */
static bool may_have_had_value(const struct history_part *part)
{
    if (find_model(part) != &raft_history_register) {
        return false;
    }

    const uint64_t unnamed_value = UINT64_MAX;
    bool is_possible = may_start_with(*part, unnamed_value);

    uint64_t replaced = RAFT_HISTORY_NEVER; /* when the first write has its answer */
    for (uint32_t i = 0; i < part->count && !is_possible; i++) {
        const struct raft_history_operation *facts = &part->operations[i]->facts;
        uint64_t value = facts->call < replaced ? named_value(facts) : 0;

        for (uint32_t earlier = 0; earlier < i && value != 0; earlier++) { /* Skips a repeat. */
            if (named_value(&part->operations[earlier]->facts) == value) {
                value = 0;
            }
        }

        is_possible = value != 0 && may_start_with(*part, value);

        /* After the first successful write has its answer, the value from before the record is
         * gone. */
        if (facts->action != RAFT_HISTORY_GET && facts->status == RAFT_HISTORY_OK &&
            facts->done < replaced) {
            replaced = facts->done;
        }
    }
    return is_possible;
}

/* Returns how many "old" messages, from before the record, a topic can have had; INT64_MAX = any
 * number. When a pop answers "empty" (RAFT_HISTORY_ABSENT), all messages have been popped. So the
 * old ones are at most the pops until then minus the pushes. */
static int64_t count_old_max(const struct history_part *part)
{
    int64_t old_max = INT64_MAX;
    for (uint32_t e = 0; e < part->count && old_max > 0; e++) {
        const struct raft_history_operation *empty = &part->operations[e]->facts;
        if (empty->status != RAFT_HISTORY_ABSENT) {
            continue;
        }

        int64_t old = 0;
        for (uint32_t i = 0; i < part->count && part->operations[i]->facts.call < empty->done;
             i++) {
            const struct raft_history_operation *facts = &part->operations[i]->facts;
            if (facts->action == RAFT_HISTORY_POP && facts->status == RAFT_HISTORY_OK) {
                old++;
            }
            if (facts->action == RAFT_HISTORY_PUSH && facts->done < empty->call) {
                old--;
            }
        }

        old_max = MIN(old_max, old);
    }
    return old_max;
}

/* The model of a queue that begins with old messages of any value. Its state is the number of those
 * that are left, then the state of raft_history_queue. A queue has no PUT or DEL, so they are
 * borrowed here: PUT sets this number, and DEL (argument 0) clears it. */
static bool step_old_queue(void *state, const struct raft_history_operation *operation)
{
    uint64_t *old = state;
    if (operation->action == RAFT_HISTORY_PUT || operation->action == RAFT_HISTORY_DEL) {
        *old = operation->argument;
        return true;
    }

    if (operation->action == RAFT_HISTORY_POP && *old > 0) {
        --*old;
        return operation->done == RAFT_HISTORY_NEVER || operation->status == RAFT_HISTORY_OK;
    }

    return raft_history_queue.step(old + 1, operation);
}

static uint64_t hash_old_queue(const void *state)
{
    const uint64_t *old = state;
    return raft_hash_word(raft_history_queue.hash(old + 1), *old);
}

/* Could old messages explain the answers? The history begins with a PUT of the largest possible
 * number. A DEL with an unknown outcome follows, which the search may place after any number of
 * pops. So one search tries each smaller number too. */
static bool may_have_had_messages(const struct history_part *part)
{
    int64_t old_max = find_model(part) == &raft_history_queue ? count_old_max(part) : 0;
    if (old_max <= 0 || old_max == INT64_MAX) {
        return old_max > 0; /* With no answer "empty", old messages can explain any pop. */
    }

    struct raft_history_model model = raft_history_queue;
    model.bytes += sizeof(uint64_t);
    model.step = step_old_queue;
    model.hash = hash_old_queue;

    struct raft_history *history = raft_history_create(&model);
    uint64_t object = part->operations[0]->facts.object;
    const struct raft_history_operation old[] = {
        {.object = object, .action = RAFT_HISTORY_PUT, .argument = (uint64_t)old_max},
        {.object = object, .action = RAFT_HISTORY_DEL, .call = 1, .done = RAFT_HISTORY_NEVER}};
    (void)raft_history_add(history, &old[0]);
    (void)raft_history_add(history, &old[1]);

    for (uint32_t i = 0; i < part->count; i++) {
        (void)raft_history_add(history, &part->operations[i]->facts);
    }

    struct raft_history_report report;
    raft_history_check(history, 0, &report);
    raft_history_destroy(&history);
    return report.verdict != RAFT_HISTORY_ILLEGAL;
}

static enum raft_history_verdict judge_part(struct history_part *part, struct totals *totals)
{
    struct raft_history_report report;
    check_part(part, true, &report);

    if (report.verdict == RAFT_HISTORY_UNDECIDED) {
        totals->cause = raft_history_cause(&report);
    } else if (report.verdict == RAFT_HISTORY_ILLEGAL) {
        if (part->foreign > 0 || removes_foreign(part) || may_hide_foreign(part, &report) ||
            may_have_had_value(part) || may_have_had_messages(part)) {
            totals->foreign++;
            report.verdict = RAFT_HISTORY_UNDECIDED;
        } else if (part->operations[0]->is_ambiguous) {
            totals->ambiguous++;
            report.verdict = RAFT_HISTORY_UNDECIDED;
        } else {
            list_conflict(part, &report, totals->conflict);
            totals->unlisted += raft_history_unlisted(&report);
        }
    }
    return report.verdict;
}

static int compare_objects(const void *a, const void *b)
{
    const struct history_operation *x = *(const struct history_operation *const *)a;
    const struct history_operation *y = *(const struct history_operation *const *)b;
    if (x->facts.object != y->facts.object) {
        return x->facts.object < y->facts.object ? -1 : 1;
    }
    return x->facts.call < y->facts.call ? -1 : x->facts.call > y->facts.call;
}

static void print_caveat(const struct call *call, const struct totals *totals)
{
    bool is_illegal = totals->objects[RAFT_HISTORY_ILLEGAL] > 0;
    (void)fflush(stdout); /* The result comes first. The end of the program reports an error. */
    if (is_illegal && totals->accounts > 0) {
        printf("This verdict assumes that the history includes every client that changed the "
               "balance.\n");
    } else if (is_illegal) {
        say(call,
            "This verdict assumes that the history includes every client that changed the data.");
    } else if (totals->unknown == totals->operations) {
        say(call, "Every request failed or has an unknown outcome, so there is nothing to check.");
    } else if (totals->observed == 0) {
        say(call, "The history contains only writes%s, so a lost write would not be noticed.",
            totals->unknown > 0 ? " and unknown outcomes" : "");
    }
}

/* Prints the result and frees the conflict. */
static int print_verdict(const struct call *call, struct totals totals)
{
    uint32_t illegal = totals.objects[RAFT_HISTORY_ILLEGAL];
    uint32_t undecided = totals.objects[RAFT_HISTORY_UNDECIDED];
    uint32_t all = totals.objects[RAFT_HISTORY_LINEARIZABLE] + illegal + undecided;

    /* A history with only unknown outcomes proves nothing, so it does not count as linearizable. */
    bool is_unknown = undecided > 0 || totals.unknown == totals.operations;
    const char *verdict = "linearizable";
    if (illegal > 0) {
        verdict = "not linearizable";
    } else if (is_unknown) {
        verdict = "unknown";
    }

    if (call->json) {
        struct raft_json *json = new_object("raftctl.history/1", nullptr);
        raft_json_add_bool(json, "ok", illegal == 0 && !is_unknown);
        raft_json_add_string(json, "result", verdict);
        raft_json_add_integer(json, "operations", totals.operations);
        raft_json_add_integer(json, "unknown_outcomes", totals.unknown);
        raft_json_add_integer(json, "objects", all);
        raft_json_add_integer(json, "objects_wrong", illegal);
        raft_json_add_integer(json, "objects_undecided", undecided);
        raft_json_add(json, "conflict", totals.conflict);
        raft_json_add_integer(json, "conflict_unlisted", totals.unlisted);
        print_object(json);
    } else {
        printf("%s: %u operation%s on %u %s%s, %u with an unknown outcome\n", verdict,
               totals.operations, raft_plural(totals.operations), all,
               totals.accounts == all && all > 0 ? "account" : "key", raft_plural(all),
               totals.unknown);

        if (totals.foreign > 0) {
            printf(
                "undecided: %u. Their responses may contain data that no recorded client wrote\n",
                totals.foreign);
        }
        if (totals.ambiguous > 0) {
            printf(
                "undecided: %u. A call without a \"cluster\" field may explain their responses\n",
                totals.ambiguous);
        }
        if (undecided > totals.foreign + totals.ambiguous) {
            printf("undecided: %u. The search for a valid order gave up; the last case had %s\n",
                   undecided - totals.foreign - totals.ambiguous, totals.cause);
        }

        if (illegal > 0) {
            printf("no order of these operations explains their responses:\n");
        }
        for (size_t i = 0; i < raft_json_count(totals.conflict); i++) {
            printf("  %s\n", raft_json_string_at(totals.conflict, i));
        }
        if (totals.unlisted > 0) {
            char more[32] = "";
            raft_text_append_more(more, sizeof more, "  ", totals.unlisted);
            puts(more);
        }

        print_caveat(call, &totals);
        raft_json_free(&totals.conflict);
    }

    if (illegal > 0) {
        return EXIT_VIOLATED;
    }
    if (is_unknown) {
        return EXIT_INCONCLUSIVE;
    }

    if (totals.observed == 0) {
        test_close(nullptr, RAFT_LEDGER_NOTE,
                   "raftctl: check: note: the history contains no completed read, so "
                   "it cannot show a lost write; set RAFTCTL_HISTORY for reads too");
    }
    return EXIT_DONE;
}

static struct totals judge_objects(const struct history *record)
{
    struct totals totals = {.conflict = raft_json_array()};
    const struct history_operation **sorted =
        raft_calloc((size_t)record->count + 1, sizeof *sorted);
    for (uint32_t i = 0; i < record->count; i++) {
        const struct history_operation *operation = &record->operations[i];
        if (!operation->is_dropped) {
            sorted[totals.operations++] = operation;

            /* The answer to a put or a push is the same whatever the data was, so it observes
             * nothing. */
            if (operation->facts.done != RAFT_HISTORY_NEVER &&
                operation->facts.action != RAFT_HISTORY_PUT &&
                operation->facts.action != RAFT_HISTORY_PUSH) {
                totals.observed++;
            }
            if (operation->facts.done == RAFT_HISTORY_NEVER) {
                totals.unknown++;
            }
        }
    }

    qsort(sorted, totals.operations, sizeof *sorted, compare_objects);
    for (uint32_t first = 0, end = 0; first < totals.operations; first = end) {
        while (end < totals.operations &&
               sorted[end]->facts.object == sorted[first]->facts.object) {
            end++;
        }

        struct history_part part = {.operations = &sorted[first], .count = end - first};
        enum raft_history_verdict verdict = judge_part(&part, &totals);
        totals.objects[verdict]++;
        totals.accounts += history_is_of_bank(part.operations[0]->facts.action);
    }

    free(sorted);
    return totals;
}
