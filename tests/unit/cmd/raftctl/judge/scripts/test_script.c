/* SPDX-License-Identifier: MIT
 *
 * The language of `raftctl run`: how a line is split, which scripts are valid, and what `expect`
 * checks.
 */
#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/process.h"
#include "children/script_child.h"
#include "scripts/script.h"

/* Splits a line and joins its words with bars; an error gives "! reason". */
static const char *join(const char *line)
{
    static char text[512];
    char why[200];
    size_t used = 0;
    struct raft_words words;
    struct script_variables variables = {0};
    script_set(&variables, "a", "1 2");
    script_set(&variables, "b_2", "two");
    script_set(&variables, "b_2", "~x");
    text[0] = 0;
    if (!script_split(line, &variables, &words, why, sizeof why)) {
        snprintf(text, sizeof text, "! %s", why);
    } else {
        for (size_t i = 0; i < words.count; i++) {
            int n = snprintf(text + used, sizeof text - used, "%s%s%s", i > 0 ? "|" : "",
                             words.is_quoted[i] ? "'" : "", words.words[i]);
            used += (size_t)n;
        }
    }
    raft_words_finish(&words);
    script_variables_finish(&variables);
    return text;
}

static void splits_lines_into_words(void **state)
{
    (void)state;
    assert_string_equal(join(""), "");
    assert_string_equal(join(" \t # comment"), "");
    assert_string_equal(join("put  a\tb"), "put|a|b");
    assert_string_equal(join("a#b # c"), "a#b");
    assert_string_equal(join("one-way n1>n2 leader|quorum *;&"), "one-way|n1>n2|leader|quorum|*;&");
    assert_string_equal(join("'a  b' \"c d\" e' f'"), "'a  b|'c d|e f");
    assert_string_equal(join("'' \"\""), "'|'");
    assert_string_equal(join("a\\ b \\# '\\'"), "a b|'#|'\\");
    assert_string_equal(join("\"\\\"\\\\\\$a\""), "'\"\\$a");
}

static void replaces_variables_in_words(void **state)
{
    (void)state;
    assert_string_equal(join("put k$a ${a}x"), "put|k1 2|'1 2x");
    assert_string_equal(join("\"<$a>\" '$a'"), "'<1 2>|'$a");
    assert_string_equal(join("$b_2 $b_2.x"), "'~x|'~x.x");
    assert_string_equal(join("~^70$ $ a$1"), "~^70$|'$|a$1");
}

static void explains_the_error_in_a_line(void **state)
{
    (void)state;
    assert_string_equal(join("a 'b"), "! the quote ' is not closed");
    assert_string_equal(join("a \"b'"), "! the quote \" is not closed");
    assert_string_equal(join("a\\"), "! the line ends after a \\");
    assert_string_equal(join("\"a\\"), "! the line ends after a \\");
    assert_non_null(strstr(join("put $nosuch"), "! $nosuch is not set"));
    assert_string_equal(join("${a"), "! ${ needs a name: ${NAME}");
    assert_string_equal(join("${}"), "! ${ needs a name: ${NAME}");
    char line[2 * RAFT_WORDS_MAX + 3];
    for (size_t i = 0; i + 1 < sizeof line; i++) {
        line[i] = i % 2 == 0 ? 'a' : ' ';
    }
    line[sizeof line - 1] = 0;
    assert_string_equal(join(line), "! more than 128 words");
    line[(size_t)2 * RAFT_WORDS_MAX] = 0;
    assert_int_equal(join(line)[0], 'a');
}

/* Returns the error in a script, or "". */
static const char *judge(const char *text)
{
    static char message[300];
    struct script script;
    message[0] = 0;
    if (!script_parse("file", text, strlen(text), &script, message, sizeof message)) {
        assert_memory_equal(message, "file:", 5);
    }
    script_finish(&script);
    return message;
}

static void reads_scripts(void **state)
{
    (void)state;
    struct script script;
    char message[300];
    static const char text[] = "# no line\n\n up 3 # three\nlet x = ! raftctl -c two kill n1\n"
                               "repeat 2\nexpect 1 times =$x\nend";
    assert_true(script_parse("f", text, sizeof text - 1, &script, message, sizeof message));
    assert_int_equal(script.count, 5);
    assert_int_equal(script.lines[0].number, 3);
    assert_string_equal(script.lines[0].text, "up 3 # three");
    assert_string_equal(script.lines[0].name, "");
    assert_false(script.lines[0].shall_fail);
    assert_string_equal(script.lines[1].name, "x");
    assert_true(script.lines[1].shall_fail);
    assert_int_equal(script.lines[1].first, 5);
    assert_int_equal(script.lines[2].rounds, 2);
    assert_int_equal(script.lines[2].matching_line, 4);
    assert_int_equal(script.lines[4].kind, SCRIPT_END);
    assert_int_equal(script.lines[4].matching_line, 2);
    script_finish(&script);
    assert_string_equal(judge("repeat 2\nrepeat 3\nup 3\nend\nend\n"), "");
    assert_string_equal(judge("'kill' n1"), "");
    assert_string_equal(judge("repeat 1000000\nup\nexpect 'exit'\nend"), "");
}

static void explains_the_error_in_a_script(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *message;
    } cases[] = {
        {"up 3\n\nwat leader\n", "file:3: unknown command \"wat\"; did you mean wait?"},
        {"", "file: the script contains no commands"},
        {"# nothing\nrepeat 2\nend", "file: the script contains no commands"},
        {"xyzzy", "file:1: unknown command \"xyzzy\" (see raftctl help)"},
        {"-c", "file:1: unknown command \"-c\""},
        {"!", "file:1: a command is missing"},
        {"! ", "file:1: a command is missing"},
        {"-c x", "file:1: a command is missing"},
        {"top", "file:1: top cannot be used in a script"},
        {"run x", "file:1: run cannot be used in a script"},
        {"supervise", "file:1: supervise cannot be used in a script"},
        {"seed 1", "file:1: this is a story"},
        {"nodes 3", "file:1: this is a story"},
        {"replay 1", "file:1: this is a story"},
        {"repeat 1000001\nend", "file:1: repeat takes a number"},
        {"repeat 1 2\nend", "file:1: repeat takes a number"},
        {"let a-b = up 3", "file:1: invalid let"},
        {"'!' up", "file:1: unknown command \"!\""},
        {"let x up 3", "file:1: invalid let: expected let NAME = COMMAND..."},
        {"let 2x = up 3", "file:1: invalid let"},
        {"let x = ", "file:1: invalid let"},
        {"put a $x\nlet x = get a", "file:1: $x is not set"},
        {"expect x", "file:1: expect must follow a command"},
        {"up\nexpect", "file:2: expect needs TEXT, ~REGEX, =TEXT or exit N"},
        {"up\nexpect a b", "file:2: expect takes one argument; quote text"},
        {"up\nexpect ''", "file:2: an empty string matches any output"},
        {"up\nexpect ~(", "file:2: invalid regular expression \"(\": "},
        {"up\nexpect exit", "file:2: expect exit requires at least one exit code"},
        {"up\nexpect exit no", "file:2: invalid exit code \"no\""},
        {"up\nexpect exit 256", "file:2: invalid exit code \"256\""},
        {"up\nexpect 3 times", "file:2: expect needs TEXT"},
        {"up\nend", "file:2: end has no matching repeat"},
        {"repeat 2\nend all", "file:2: end takes no arguments"},
        {"up\nrepeat 2\nup", "file:2: this repeat has no matching end"},
        {"repeat 0\nend", "file:1: repeat takes a number from 1 to 1000000"},
        {"repeat x\nend", "file:1: repeat takes a number"},
        {"repeat\nend", "file:1: repeat takes a number"},
        {"repeat 1\nrepeat 1\nrepeat 1\nrepeat 1\nrepeat 1\nrepeat 1\nrepeat 1\nrepeat 1\n"
         "repeat 1\n",
         "file:9: more than 8 nested repeats"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const char *message = judge(cases[i].text);
        if (strncmp(message, cases[i].message, strlen(cases[i].message)) != 0) {
            fail_msg("%s: %s, not %s", cases[i].text, message, cases[i].message);
        }
    }
    struct script script;
    char message[300];
    assert_false(script_parse("f", "up\nup \0 3", 9, &script, message, sizeof message));
    assert_string_equal(message, "f:2: unexpected NUL byte; a script must be a text file");
    script_finish(&script);
}

/* Whether the expectation holds for this output. */
/* An output that ends in "..." counts as cut. */
static bool holds(const char *line, const char *output, int exit)
{
    char why[200] = "";
    struct raft_words words;
    struct script_variables variables = {0};
    struct script_seen seen = {.output = output, .bytes = strlen(output), .exit = exit};
    seen.is_cut = seen.bytes >= 3 && strcmp(output + seen.bytes - 3, "...") == 0;
    assert_true(script_split(line, &variables, &words, why, sizeof why));
    bool result = script_expect(&words, &seen, why, sizeof why);
    raft_words_finish(&words);
    return result;
}

static void checks_the_expected_output(void **state)
{
    (void)state;
    assert_true(holds("expect b", "abc\n", 0));
    assert_false(holds("expect d", "abc\n", 0));
    assert_true(holds("expect \"a\nb\"", "a\nb\n", 0));
    assert_true(holds("expect =abc", "abc\n", 0));
    assert_false(holds("expect =ab", "abc\n", 0));
    assert_true(holds("expect =", "", 0));
    assert_true(holds("expect =", "\n", 0));
    assert_false(holds("expect =", "a", 0));
    assert_true(holds("expect ~^b+$", "a\nbb\nc\n", 0));
    assert_false(holds("expect ~^b$", "a\nbb\nc\n", 0));
    assert_true(holds("expect '~'", "a~\n", 0));
    assert_false(holds("expect '~b'", "b\n", 0));
    assert_true(holds("expect 2 times a", "a\nb\nca\n", 0));
    assert_false(holds("expect 1 times a", "a\nb\nca\n", 0));
    assert_true(holds("expect 1 times =a", "a\nb\nca\n", 0));
    assert_true(holds("expect 1 times ~^b", "ab\nba", 0));
    assert_true(holds("expect 0 times a", "b\n", 0));
    assert_true(holds("expect 0 times =", "", 0));
    assert_false(holds("expect 0 times a", "b...", 0));
    assert_true(holds("expect b", "b...", 0));
    for (int code = 0; code <= 255; code++) {
        assert_int_equal(holds("expect exit 6 255 0", "", code), code == 6 || code % 255 == 0);
    }
    char why[200];
    struct raft_words words;
    struct script_variables variables = {0};
    struct script_seen seen = {.output = "a\0b\n", .bytes = 4};
    assert_true(script_split("expect 'a b'", &variables, &words, why, sizeof why));
    assert_true(script_expect(&words, &seen, why, sizeof why));
    raft_words_finish(&words);
}

static void collects_the_output_of_a_child_that_has_ended(void **state)
{
    (void)state;
    struct raft_process process;
    char output[6];
    size_t bytes = 0;
    int code = 0;
    process.pid = raft_spawn_worker(&process.ready);
    if (process.pid == 0) {
        dprintf(process.ready, "last words");
        raise(SIGKILL);
    }
    process.pidfd = raft_process_open(process.pid);
    assert_int_equal(fcntl(process.ready, F_SETFL, O_NONBLOCK), 0);
    assert_int_equal(poll(&(struct pollfd){.fd = process.pidfd, .events = POLLIN}, 1, -1), 1);
    assert_true(child_collect(&process, output, sizeof output, &bytes, &code));
    assert_string_equal(output, "last ");
    assert_int_equal(code, EXIT_SIGNAL + SIGKILL);
    assert_int_equal(process.ready, -1);
    assert_int_equal(process.pidfd, -1);
}

static struct raft_spawn_self spawned;
static const int *sent_signals; /* ends with 0 */
static bool obeys_interrupt;

/* Replaces the start of raftctl. This process gets signals while the child runs. The child exits
 * with 7 after SIGINT, if it obeys it. */
pid_t raft_spawn_self_into(const struct raft_spawn_self *self, int output, int errors)
{
    sigset_t interrupt;
    assert_int_equal(errors, output);
    spawned = *self;
    pid_t pid = fork();
    if (pid == 0) { /* It has the blocked signals of its parent. */
        sigemptyset(&interrupt);
        sigaddset(&interrupt, obeys_interrupt ? SIGINT : SIGUSR1);
        while (sigwaitinfo(&interrupt, nullptr) < 0) {
        }
        _exit(7);
    }
    for (const int *number = sent_signals; *number != 0; number++) {
        assert_int_equal(raise(*number), 0);
    }
    return pid;
}

static int passed_signals[4];
static size_t passed_count;

/* Notes the signal. */
bool raft_process_signal(int pidfd, int number)
{
    assert_true(passed_count < 4);
    passed_signals[passed_count++] = number;
    return syscall(SYS_pidfd_send_signal, pidfd, number, nullptr, 0) == 0;
}

static void the_first_signal_interrupts_a_command_and_the_second_kills_it(void **state)
{
    static const struct raft_process guard = {.ready = 77};
    static const struct {
        bool has_guard;
        int sent[3];
        int passed[4];
        int code;
    } rows[] = {
        {false, {SIGINT}, {SIGINT}, 7},
        {false, {SIGHUP}, {SIGINT}, 7},
        {false, {SIGTERM}, {SIGINT}, 7},
        {false, {SIGHUP, SIGTERM}, {SIGINT, SIGKILL}, EXIT_SIGNAL + SIGKILL},
        {true, {SIGHUP, SIGTERM}, {SIGKILL}, EXIT_SIGNAL + SIGKILL},
    };
    static const struct call call;
    char why[64];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct script_child child = {.guard = rows[i].has_guard ? &guard : nullptr};
        sent_signals = rows[i].sent;
        obeys_interrupt = rows[i].code == 7;
        passed_count = 0;
        memset(passed_signals, 0, sizeof passed_signals);
        script_child_open(&call, &child);
        assert_int_equal(script_child_run(&child, nullptr, why, sizeof why), rows[i].code);
        assert_memory_equal(passed_signals, rows[i].passed, sizeof passed_signals);
        assert_int_equal(child.signal, rows[i].sent[rows[i].sent[1] != 0 ? 1 : 0]);
        assert_int_equal(spawned.kept, rows[i].has_guard ? guard.ready : child.result);
        assert_int_equal(spawned.outlives_us, rows[i].has_guard);
        script_child_close(&child);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(splits_lines_into_words),
        cmocka_unit_test(replaces_variables_in_words),
        cmocka_unit_test(explains_the_error_in_a_line),
        cmocka_unit_test(reads_scripts),
        cmocka_unit_test(explains_the_error_in_a_script),
        cmocka_unit_test(checks_the_expected_output),
        cmocka_unit_test(collects_the_output_of_a_child_that_has_ended),
        cmocka_unit_test(the_first_signal_interrupts_a_command_and_the_second_kills_it),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
