/* SPDX-License-Identifier: MIT */
/* Ends the program, after a command or in the middle of one. */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/command.h"
#include "command/judging.h"
#include "command/mistakes.h"
#include "command/test_log.h"

/* The running command and its arguments, from ending_prepare(). */
static struct {
    const struct call *call;
    int argc;
    char *const *argv;
    const struct advisor *advisor; /* nullptr before ending_prepare() */
} program;

/* The latest error, from ending_note_complaint(). */
static struct {
    int code;
    char text[1024];
} complaint;

/* Text that was copied from a web page may have these characters in place of ASCII ones. They are
 * valid in keys and values, so they are reported only after a command has failed. */
static const struct {
    const char *bytes; /* UTF-8 */
    const char *name;
    const char *meant;
} lookalikes[] = {
    {"\u00a0", "a no-break space (U+00A0)", "a plain space"},
    {"\u202f", "a narrow no-break space (U+202F)", "a plain space"},
    {"\u2009", "a thin space (U+2009)", "a plain space"},
    {"\u3000", "an ideographic space (U+3000)", "a plain space"},
    {"\u200b", "a zero-width space (U+200B)", "nothing"},
    {"\ufeff", "a byte-order mark (U+FEFF)", "nothing"},
    {"\u2010", "a typographic hyphen (U+2010)", "-"},
    {"\u2011", "a no-break hyphen (U+2011)", "-"},
    {"\u2013", "an en dash (U+2013)", "- or --"},
    {"\u2014", "an em dash (U+2014)", "--"},
    {"\u2212", "a minus sign (U+2212)", "-"},
    {"\u2018", "a curly quote (U+2018)", "'"},
    {"\u2019", "a curly quote (U+2019)", "'"},
    {"\u201c", "a curly quote (U+201C)", "\""},
    {"\u201d", "a curly quote (U+201D)", "\""},
};

/* Names on stderr the first character that only looks like a space, a dash or a quote. */
static void explain_lookalike(int argc, char *const *argv)
{
    for (int i = 0; i < argc; i++) {
        for (size_t k = 0; k < sizeof lookalikes / sizeof lookalikes[0]; k++) {
            if (strstr(argv[i], lookalikes[k].bytes) != nullptr) {
                fprintf(stderr, "  argument %d contains %s: type %s instead\n", i + 1,
                        lookalikes[k].name, lookalikes[k].meant);
                return;
            }
        }
    }
}

/* Tells a user whose fault for clients was refused how to make one. */
static void explain_client_fault(const struct command *command, int argc, char *const *argv)
{
    if (command == nullptr || command->group != GROUP_FAULTS ||
        command_has(command, COMMAND_RANDOM_FAULTS)) {
        return; /* chaos has an option --clients. */
    }

    for (int i = 0; i < argc; i++) {
        if (strstr(argv[i], "client") != nullptr) {
            fputs("  To cut a client off, run it with raftctl exec NAME -- COMMAND.\n"
                  "  Then use partition isolate NAME, or link NAME delay=300ms.\n",
                  stderr);
            return;
        }
    }
}

void ending_prepare(const struct call *call, int argc, char *const *argv,
                    const struct advisor *advisor)
{
    program.call = call;
    program.argc = argc;
    program.argv = argv;
    program.advisor = advisor;
    advisor->prepare(call, argc, argv);
}

bool ending_has_suggestion(void)
{
    return program.advisor != nullptr && program.advisor->has_suggestion();
}

void ending_note_complaint(int code, const char *text)
{
    fprintf(test_log_remarks(), "%s\n", text);
    complaint.code = code;
    raft_text_format(complaint.text, sizeof complaint.text, "%s", text);
}

/* A test does not see the exit code of a command in the background, and may expect a failure. */
static void report_to_test(int code)
{
    /* `exec` returns the exit code of its command without a complaint. */
    bool has_complaint = code != EXIT_DONE && code == complaint.code;
    const struct judging_line line = judging_describe(program.argc, program.argv);
    mistakes_report(line.text, code, has_complaint ? complaint.text : nullptr);

    /* A line may be rejected before it begins. */
    if (code != EXIT_DONE) {
        test_log_begin(line.text);
    }
    test_log_end(code);
    judging_end(code);
}

/* Is the reader of stdout gone, as after `| head`? */
static bool has_lost_reader(void)
{
    struct pollfd out = {.fd = STDOUT_FILENO};
    return poll(&out, 1, 0) > 0 && (out.revents & POLLERR) != 0;
}

void end_program(int code)
{
    if (program.call != nullptr && program.call->is_rehearsal) {
        _exit(code);
    }

    /* An exit code without a complaint is a result, or that of the command under `exec`. */
    if (code != EXIT_DONE && code == complaint.code && program.advisor != nullptr) {
        program.advisor->print(code, complaint.text);
    }

    if (code == EXIT_USAGE || code == EXIT_NO_SUCH) {
        explain_lookalike(program.argc, program.argv);
    }
    if (code == EXIT_USAGE && program.call != nullptr) {
        explain_client_fault(program.call->command, program.argc, program.argv);
    }

    report_to_test(code);
    if (code != EXIT_DONE) {
        char key[32];
        raft_text_format(key, sizeof key, REQUEST_FAILURE_KEY, (long long)getpid());
        request_tell_run(key, code, nullptr);
    }

    /* Lost output makes a command fail. A reader that has left needs no message. */
    int cause = fflush(stdout) != 0 ? errno : 0;
    bool is_lost = cause != 0 || ferror(stdout) != 0;
    if (is_lost && !has_lost_reader()) {
        (void)complain(program.call, EXIT_FALSE, "%scannot write the output: %s",
                       code == EXIT_DONE ? "the command succeeded, but " : "",
                       cause != 0 ? strerror(cause) : "is the disk full?");
    }

    exit(is_lost && code == EXIT_DONE ? EXIT_FALSE : code);
}

void must_succeed(const struct call *call, enum raft_error error, const char *message)
{
    if (error != RAFT_OK) {
        fatal(call, exit_of(error), "%s", message);
    }
}
