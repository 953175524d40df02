/* SPDX-License-Identifier: MIT */
/* Reads the allowances from the lines of a script. */
#include "scripts/script_verdict.h"

#include "judge_commands.h"
#include "run_commands.h"
#include "verdict/verdict.h"

void script_verdict_begin(struct period *period, const struct call *call)
{
    /* What the surrounding test allows, its script allows too. */
    struct raft_ledger test = test_read_ledger();
    for (size_t i = 0; i < test.count; i++) {
        if (test.lines[i].mark >= RAFT_LEDGER_BEGIN) {
            raft_ledger_add(&period->ledger, &test.lines[i]);
        }
    }
    raft_ledger_finish(&test);

    period->names_remarks = true;
    period_cover_script(period, call);
}

static void allow(struct period *period, const char *word)
{
    raft_ledger_add(
        &period->ledger,
        &(struct raft_ledger_line){.mark = RAFT_LEDGER_ALLOW, .number = verdict_parse_kind(word)});
}

size_t script_verdict_before(struct period *period, const struct call *call,
                             const struct script_line *line, const struct raft_words *words)
{
    char unused[8];
    struct options options = {};
    options_add(&options, global_options);
    options_add(&options, line->command->options);

    /* The command reports a mistake itself. The first argument is its name. */
    bool is_valid = options_parse(&options, (int)(words->count - line->first),
                                  words->words + line->first, false, unused, sizeof unused);
    for (int i = 1; is_valid && line->command == &command_allow && i < options.argc; i++) {
        allow(period, options.argv[i]);
    }
    options_free(&options);

    /* This line may delete the ledger of a run that the last one has begun. */
    period_follow(period, call);

    /* Only the excuse of this line needs to know which problems came before it. */
    if (line->shall_fail) {
        (void)period_judge(period, RAFT_LEDGER_SO_FAR);
    }
    return period->ledger.count;
}

void script_verdict_excuse(struct period *period, const struct call *call,
                           const struct command *command, int code, size_t first)
{
    /* A start fails if its node crashes. The exit code of exec is that of the user's program. */
    bool starts_nodes = command->group == GROUP_NODES || command == &command_up;
    bool has_judged = command != &command_exec && (code == EXIT_VIOLATED || code == EXIT_NODE_DIED);
    if (!starts_nodes && !has_judged) {
        return;
    }

    period_review(period, call);
    (void)period_judge(period, RAFT_LEDGER_SO_FAR); /* It reads the new lines. */
    period_excuse(period, code == EXIT_VIOLATED ? RAFT_LEDGER_VIOLATION : RAFT_LEDGER_CRASH,
                  has_judged ? 0 : first);
}

const char *script_verdict_end(struct period *period, const struct call *call)
{
    period_review(period, call);
    enum raft_ledger_mark result = period_judge(period, RAFT_LEDGER_AT_END)->result;
    period_print_remarks(period);
    period_print(period, call);

    if (result == RAFT_LEDGER_VIOLATION) {
        return "an invariant was violated; if the script expects that, add the line: allow "
               "violation";
    }
    if (result == RAFT_LEDGER_CRASH) {
        return "a process crashed; if the script expects that, add the line: allow crash";
    }
    if (result != RAFT_LEDGER_PASSED) {
        call_warn(call, PERIOD_INCOMPLETE);
    }
    return nullptr;
}
