/* SPDX-License-Identifier: MIT
 *
 * run: runs a script line by line, until its end or the first line that fails. script.h describes
 * the language. Each command runs as a child process (script_child.h).
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/input.h"
#include "base/text.h"
#include "children/script_child.h"
#include "command/arguments.h"
#include "command/command.h"
#include "output/print.h"
#include "scripts/script.h"
#include "scripts/script_verdict.h"

static int run_script(struct call *call);

static const struct option_row run_options[] = {
    TIMEOUT_OPTION("time limit for each command that does not set its own"),
    {.kind = OPTION_END},
};

const struct command command_run = {
    .name = "run",
    .group = GROUP_TOOLS,
    .summary = "run a script of commands",
    .usage = "FILE",
    .details = "Runs a script that contains one command per line, without the word `raftctl`. If\n"
               "FILE is `-`, the script is read from stdin. A line is one of:\n"
               "  COMMAND, ! COMMAND   The command must succeed, or must fail.\n"
               "  let NAME = COMMAND   Store the command's output in `$NAME`.\n"
               "  expect TEXT          The last output must contain TEXT. Use `~REGEX` for a\n"
               "                       pattern, or `=TEXT` for an exact match.\n"
               "  expect N times TEXT  Exactly N lines of the last output must match.\n"
               "  expect exit N...     The last exit code must be one of these.\n"
               "  repeat N, end        Repeat the enclosed lines 1 to 1000000 times.\n"
               "\n"
               "A command that is invalid or names an unknown node does not satisfy `!`, unless\n"
               "`expect exit` follows.\n"
               "\n"
               "`$seq` is the event number printed by the last command that changed the cluster,\n"
               "such as `kill` or `put`. Use it as in `events --since $seq`. `$run` is a number\n"
               "that differs in each run of the script, and `$round` counts the repetitions of\n"
               "`repeat`, starting at 1.\n"
               "\n"
               "The script stops with exit code 1 at the first line that fails. It also exits\n"
               "with 1 if a node has crashed or an invariant was violated meanwhile. A script\n"
               "with a syntax error does not start, and exits with 2. See \"Scripts\" in\n"
               "`raftctl help raftctl`.",
    .options = run_options,
    .completes = "files",
    .flags = COMMAND_NO_SCRIPT | COMMAND_JUDGES | COMMAND_READS_NAME,
    .args_min = 1,
    .args_max = 1,
    .check = check_files,
    .run = run_script,
};

enum { SHOWN_LINES = 40, SHOWN_BYTES = 1024, FIXED_WORDS = 4 /* raftctl -c NAME, nullptr */ };

/* One run of a script. */
struct script_run {
    struct call *call;
    struct script script;
    struct script_child child;
    struct script_variables variables;
    struct period period;
    struct raft_words words;        /* of the present line */
    const struct script_line *last; /* the last command; nullptr = none yet */
    int exit;                       /* its exit code */
    uint64_t commands;
    uint64_t expectations;
};

static void report_json(const struct script_run *run, const struct script_line *line,
                        const char *why)
{
    struct raft_json *json = new_object("raftctl.run/1", nullptr);
    raft_json_add_string(json, "file", run->script.file);
    raft_json_add_integer(json, "line", line->number);
    raft_json_add_string(json, "text", line->text);
    raft_json_add_bool(json, "ok", why == nullptr);
    raft_json_add_string(json, "why", why);
    raft_json_add_integer(json, "exit", run->exit);
    raft_json_add_bytes(json, "output", run->child.output, run->child.bytes);
    print_object(json);
    fflush(stdout);
}

/* Returns the start of the last SHOWN_LINES lines of a text. */
static const char *find_tail(const char *text, const char *end)
{
    int lines = 0;
    for (const char *at = end; at > text; at--) {
        bool begins_line = at != end && at[-1] == '\n';
        if (begins_line && ++lines == SHOWN_LINES) {
            return at;
        }
    }
    return text;
}

static void print_output(const struct script_run *run)
{
    char line[SHOWN_BYTES];
    const char *end = run->child.output + run->child.bytes;
    const char *at = find_tail(run->child.output, end);
    if (at > run->child.output) {
        fprintf(stderr, "    ..\n");
    }

    while (at < end) {
        const char *stop = memchr(at, '\n', (size_t)(end - at));
        if (stop == nullptr) {
            stop = end;
        }
        raft_text_escape((struct raft_span){at, (size_t)(stop - at)}, line, sizeof line);
        fprintf(stderr, "    %s\n", line);
        at = stop + 1;
    }
}

/* Reports the line, the reason and the output, and ends the program. */
[[noreturn]] static void fail(struct script_run *run, const struct script_line *line,
                              const char *why)
{
    const struct call *call = run->call;
    complain(call, EXIT_FALSE, "%s:%u: %s: %s", run->script.file, line->number, line->text, why);

    if (run->last != nullptr) {
        fputs("  seen", stderr);
        if (run->last != line) {
            fputs(" of \"", stderr);
            raft_text_print(stderr, run->last->text);
            fputc('"', stderr);
        }
        fprintf(stderr, ": exit code %d", run->exit);
        if (!run->last->runs_program) {
            fprintf(stderr, " (%s)", exit_text(run->exit));
        }
        fprintf(stderr, ", %s\n", run->child.bytes > 0 ? "output:" : "no output");
        print_output(run);
    }

    (void)script_verdict_end(&run->period, call); /* A crash may explain the failure. */
    end_program(EXIT_FALSE);
}

/* Ends a line: prints its JSON, and fails unless why is nullptr. */
static void finish_line(struct script_run *run, const struct script_line *line, const char *why)
{
    if (run->call->json) {
        report_json(run, line, why);
    }
    if (why != nullptr) {
        fail(run, line, why);
    }
}

static void store_output(struct script_run *run, const char *name)
{
    size_t bytes = run->child.bytes;
    bool has_newline = bytes > 0 && run->child.output[bytes - 1] == '\n';
    char *value = strndup(run->child.output, bytes - (has_newline ? 1 : 0));
    ASSERT(value != nullptr);
    script_set(&run->variables, name, value);
    free(value);
}

static int run_child(struct script_run *run, const struct script_line *line, char *message,
                     size_t message_bytes)
{
    char *argv[RAFT_WORDS_MAX + FIXED_WORDS] = {"raftctl"};
    size_t count = 1;

    /* The command inherits RAFTCTL_CLUSTER, which `sim` treats differently from -c. */
    if (options_typed(&run->call->options, "cluster")) {
        argv[count++] = "-c";
        argv[count++] = run->call->paths.name;
    }

    for (size_t i = line->first; i < run->words.count; i++) {
        argv[count++] = run->words.words[i];
    }
    argv[count] = nullptr;

    if (!line->prints_value || run->child.shown == nullptr || !isatty(STDOUT_FILENO)) {
        return script_child_run(&run->child, argv, message, message_bytes);
    }

    /* The child writes to a pipe, so it prints the value raw. This escapes it for the terminal. */
    run->child.shown = nullptr;
    int code = script_child_run(&run->child, argv, message, message_bytes);
    run->child.shown = stdout;
    print_value((struct raft_span){run->child.output, run->child.bytes}, true);
    fflush(stdout);
    return code;
}

static void print_warnings(const struct script_run *run, const struct script_line *line)
{
    char text[8192];
    raft_spawn_result_warnings(run->child.result, text, sizeof text);
    for (char *rest = text; !run->call->quiet && rest != nullptr && rest[0] != 0;) {
        complain(run->call, EXIT_DONE, "%s:%u: %s", run->script.file, line->number,
                 strsep(&rest, "\n"));
    }
}

/* Returns why a command that has run does not do what its line demands; nullptr = it does. */
static const char *judge_exit(const struct script_line *line, int code, bool is_mistake)
{
    /* A command that a signal has ended is no expected failure either. */
    if (code >= EXIT_SIGNAL) {
        return "it failed";
    }

    if (line->shall_fail && is_mistake && !line->has_expected_exit) {
        return "it is invalid or names an unknown node, so it tested nothing; if that is intended, "
               "add expect exit N";
    }

    if (line->shall_fail) {
        return code == EXIT_DONE ? "it succeeded, but was expected to fail" : nullptr;
    }
    return code == EXIT_DONE ? nullptr : "it failed";
}

/* Runs the command between its echo and its warnings. Sets run->exit; -1 = see `why`. */
static void run_shown(struct script_run *run, const struct script_line *line, char *why,
                      size_t why_bytes)
{
    FILE *shown = run->child.shown;
    if (shown != nullptr) {
        fputs("> ", shown);
        raft_text_print(shown, line->text);
        fputc('\n', shown);
        fflush(shown);
    }

    run->exit = run_child(run, line, why, why_bytes);

    /* The next echo begins a line, also after a user's program. */
    bool lacks_newline = run->child.bytes > 0 && run->child.output[run->child.bytes - 1] != '\n';
    if (line->runs_program && lacks_newline && shown != nullptr) {
        fputc('\n', shown);
    }

    print_warnings(run, line);
}

static void play_command(struct script_run *run, const struct script_line *line)
{
    char why_not_run[300] = "";
    size_t first = script_verdict_before(&run->period, run->call, line, &run->words);
    run_shown(run, line, why_not_run, sizeof why_not_run);
    struct raft_spawn_result result = raft_spawn_result_take(run->child.result);
    run->last = line;
    run->commands++;

    if (run->child.signal != 0) {
        fatal(run->call, EXIT_SIGNAL + run->child.signal, "%s:%u: %s: interrupted",
              run->script.file, line->number, line->text);
    }

    /* This returns only after a success. */
    finish_line(run, line,
                run->exit < 0 ? why_not_run : judge_exit(line, run->exit, result.is_mistake));
    if (line->shall_fail) {
        script_verdict_excuse(&run->period, run->call, line->command, run->exit, first);
    }

    if (result.has_seq) {
        script_set_number(&run->variables, "seq", result.seq);
    }
    if (line->name[0] != 0) { /* let NAME = COMMAND */
        store_output(run, line->name);
    }
}

static void play_expect(struct script_run *run, const struct script_line *line)
{
    char why[300] = "";
    struct script_seen seen = {.output = run->child.output,
                               .bytes = run->child.bytes,
                               .is_cut = run->child.bytes == SCRIPT_OUTPUT_BYTES_MAX,
                               .exit = run->exit};
    run->expectations++;
    finish_line(run, line, script_expect(&run->words, &seen, why, sizeof why) ? nullptr : why);
}

/* Starts the next round of a repeat. After the last round, $round gets the value of the enclosing
 * repeat again. Returns the index of the next line. */
static size_t play_end(struct script_run *run, size_t at)
{
    struct script_line *lines = run->script.lines;
    size_t first = lines[at].matching_line;
    if (lines[first].round < lines[first].rounds) {
        script_set_number(&run->variables, "round", ++lines[first].round);
        return first + 1;
    }

    lines[first].round = 0;
    while (first > 0 && lines[first].round == 0) { /* Only a running repeat has a round. */
        first--;
    }
    if (lines[first].round != 0) {
        script_set_number(&run->variables, "round", lines[first].round);
    }

    return at + 1;
}

/* Returns the index of the next line. */
static size_t play_line(struct script_run *run, size_t at)
{
    char why[300] = "";
    struct script_line *line = &run->script.lines[at];
    if (line->kind == SCRIPT_END) {
        return play_end(run, at);
    }

    /* The line is split again, this time with the values of its variables. */
    if (!script_split(line->text, &run->variables, &run->words, why, sizeof why)) {
        finish_line(run, line, why);
    }

    if (line->kind == SCRIPT_COMMAND) {
        play_command(run, line);
    } else if (line->kind == SCRIPT_EXPECT) {
        play_expect(run, line);
    } else if (script_read_rounds(&run->words, &line->rounds, why, sizeof why)) { /* repeat */
        script_set_number(&run->variables, "round", ++line->round);
    } else {
        finish_line(run, line, why);
    }

    raft_words_finish(&run->words);
    return at + 1;
}

static void read_script(const struct call *call, struct script *script)
{
    char message[1024] = "";
    char *text = nullptr;
    size_t bytes = 0;
    const char *path = call->argv[0];

    enum raft_error error =
        raft_input_read(path, SCRIPT_BYTES_MAX, &text, &bytes, message, sizeof message);
    bool is_good =
        error == RAFT_OK && script_parse(path, text, bytes, script, message, sizeof message);
    free(text);

    if (!is_good) {
        fatal(call, error == RAFT_PERMISSION ? EXIT_NOT_PERMITTED : EXIT_USAGE, "%s", message);
    }
}

static int run_script(struct call *call)
{
    const char *timeout = options_text(&call->options, "timeout", nullptr);
    struct script_run run = {.call = call,
                             .child.is_withdrawable = true,
                             .child.shown = call->json || call->quiet ? nullptr : stdout};

    read_script(call, &run.script);

    if (timeout != nullptr && setenv("RAFTCTL_TIMEOUT", timeout, 1) != 0) {
        fatal(call, EXIT_FALSE, "cannot set RAFTCTL_TIMEOUT: %s", strerror(errno));
    }
    setenv("RAFTCTL_IN_RUN", "1", 1); /* for call_warn() in the commands that it runs */
    script_child_open(call, &run.child);

    /* $run differs each time a script runs, also after a restart of the machine. */
    script_set_number(&run.variables, "run", raft_clock_read(CLOCK_REALTIME) / 1000000);
    script_set_number(&run.variables, "seq", 0);
    script_set_number(&run.variables, "round", 0);

    script_verdict_begin(&run.period, call);
    for (size_t at = 0; at < run.script.count;) {
        at = play_line(&run, at);
    }

    const char *why = script_verdict_end(&run.period, call);
    if (why != nullptr) {
        fatal(call, EXIT_FALSE, "%s: %s", run.script.file, why);
    }

    if (!call->json) {
        printf("%s: passed, %llu command%s and %llu expectation%s\n", run.script.file,
               (unsigned long long)run.commands, raft_plural(run.commands),
               (unsigned long long)run.expectations, raft_plural(run.expectations));
    }

    period_finish(&run.period);
    script_child_close(&run.child);
    script_variables_finish(&run.variables);
    script_finish(&run.script);
    return EXIT_DONE;
}
