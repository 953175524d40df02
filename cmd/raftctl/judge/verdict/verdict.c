/* SPDX-License-Identifier: MIT */
/* Prints the findings by their kind, and then the way out for the gravest. */
#include "verdict/verdict.h"

#include <stdlib.h>
#include <string.h>

#include "command/judging.h"
#include "review/period.h"

/* The gravest kind comes first. */
static const struct problem_kind {
    const char *word; /* of `raftctl allow` */
    enum raft_ledger_mark result;
    const char *reason;
} kinds[] = {
    {"violation", RAFT_LEDGER_VIOLATION, "an invariant was violated"},
    {"crash", RAFT_LEDGER_CRASH, "a process crashed"},
    {"warning", RAFT_LEDGER_UNKNOWN, "a result is unknown, unnoticed or meaningless"},
    {"unused", RAFT_LEDGER_UNUSED, "it never used the cluster"},
};

enum { KINDS_COUNT = sizeof kinds / sizeof kinds[0] };

static const struct problem_kind *find_kind(const char *word)
{
    for (const struct problem_kind *kind = kinds; kind < kinds + KINDS_COUNT; kind++) {
        if (strcmp(kind->word, word) == 0) {
            return kind;
        }
    }
    return nullptr;
}

enum raft_ledger_mark verdict_parse_kind(const char *word)
{
    const struct problem_kind *kind = find_kind(word);
    return kind != nullptr ? kind->result : RAFT_LEDGER_PASSED;
}

/* nullptr = there is none. */
static const char *find_scope(void)
{
    const char *scope = getenv("RAFTCTL_TEST_SCOPE");
    return scope != nullptr && scope[0] != '\0' ? scope : nullptr;
}

bool verdict_has_scope(void)
{
    return find_scope() != nullptr;
}

bool verdict_allow(const char *word, bool is_once)
{
    /* Only the whole run can be unused. */
    enum raft_ledger_mark result = find_kind(word)->result;
    return test_write(
        &(struct raft_ledger_line){.mark = is_once ? RAFT_LEDGER_ALLOW_ONCE : RAFT_LEDGER_ALLOW,
                                   .key = result != RAFT_LEDGER_UNUSED ? find_scope() : nullptr,
                                   .number = result});
}

/* Returns the title of the innermost scope that has ended after a line, or "". */
static const char *find_title(const struct raft_ledger *ledger, const struct raft_ledger_line *line)
{
    for (const struct raft_ledger_line *end = line; end < ledger->lines + ledger->count; end++) {
        if (end->mark == RAFT_LEDGER_END && raft_ledger_find_begin(ledger, end) < line) {
            return end->text;
        }
    }
    return "";
}

/* Prints each finding with this result once. */
static void print_findings(const struct period *period, enum raft_ledger_mark result, FILE *out)
{
    const struct raft_ledger_verdict *verdict = &period->verdict;
    struct raft_json *printed = raft_json_object(); /* A command in a loop repeats its line. */

    for (size_t i = 0; i < verdict->count; i++) {
        const struct raft_ledger_finding *finding = &verdict->findings[i];
        if (finding->result != result) {
            continue;
        }

        char line[2 * RAFT_LEDGER_TEXT_BYTES];
        raft_text_format(line, sizeof line, "%s%s", finding->is_allowed ? "allowed: " : "",
                         finding->line->text);

        const char *title = find_title(&period->ledger, finding->line);
        if (title[0] != '\0') {
            append(line, sizeof line, " (during \"%s\")", title);
        }

        if (raft_json_get(printed, line) == nullptr) {
            raft_json_add_bool(printed, line, true);
            fprintf(out, "%s\n", line);
        }
    }

    raft_json_free(&printed);
}

static void print_verdict(const struct period *period, FILE *out)
{
    const struct raft_ledger_verdict *verdict = &period->verdict;
    for (enum raft_ledger_mark result = RAFT_LEDGER_VIOLATION; result >= RAFT_LEDGER_NOTE;
         result--) {
        print_findings(period, result, out);
    }

    /* Milder problems are often consequences of the gravest, so allowing them would be bad advice.
     */
    for (size_t i = 0; i < KINDS_COUNT && verdict->cause != nullptr; i++) {
        if (kinds[i].result == verdict->result) {
            fprintf(out,
                    "raftctl: the test fails because %s; if it expects that, let it run: raftctl "
                    "allow %s\n",
                    kinds[i].reason, kinds[i].word);
        }
    }

    if (period->ledger.is_incomplete) {
        fputs("raftctl: the test fails because its record could not be written completely; check "
              "the free space of the temporary directory\n",
              out);
    }
}

int verdict_judge(enum raft_ledger_moment moment, FILE *out)
{
    struct period period = {};
    period_cover_test(&period);
    int code = judging_exit_code(period_judge(&period, moment));
    if (out != nullptr) {
        print_verdict(&period, out);
    }

    period_finish(&period);
    return code;
}

void verdict_begin_scope(void)
{
    /* A failure has marked the ledger as incomplete, here and below. */
    (void)test_write(&(struct raft_ledger_line){RAFT_LEDGER_BEGIN, .key = find_scope()});
}

int verdict_end_scope(const char *title, FILE *out)
{
    struct period period = {};
    period_cover_scope(&period, find_scope());
    (void)test_write(&(struct raft_ledger_line){RAFT_LEDGER_END, find_scope(), .text = title});

    int code = judging_exit_code(period_judge(&period, RAFT_LEDGER_SO_FAR));
    if (code != EXIT_DONE) {
        print_verdict(&period, out);
    }

    period_finish(&period);
    return code;
}

bool verdict_fails(enum raft_ledger_moment moment)
{
    return verdict_judge(moment, nullptr) != EXIT_DONE;
}
