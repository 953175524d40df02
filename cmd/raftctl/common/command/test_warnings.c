/* SPDX-License-Identifier: MIT */
/* Finds the test's ledger, writes to it, and prints the remarks that its author must see. */
#include "command/test_warnings.h"

#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "command/remark.h"
#include "command/script_ledger.h"

enum { WARNING_BYTES = 1024 };

static bool has_failed_to_write;

bool test_find_path(const char *suffix, char path[PATH_MAX])
{
    const char *warnings = getenv("RAFTCTL_TEST_WARNINGS");
    if (warnings == nullptr || warnings[0] == '\0') {
        return false;
    }

    raft_text_format(path, PATH_MAX, "%s%s", warnings, suffix);
    return true;
}

bool test_is_running(void)
{
    char path[PATH_MAX];
    return test_find_path("", path);
}

void test_create_ledger(void)
{
    char path[PATH_MAX];
    if (test_find_path(RAFT_LEDGER_SUFFIX, path)) {
        (void)mknod(path, S_IFREG | 0666, 0); /* The review finds a run that is not in it. */
    }
}

struct raft_ledger test_read_ledger(void)
{
    char path[PATH_MAX];
    if (!test_find_path(RAFT_LEDGER_SUFFIX, path)) {
        return (struct raft_ledger){.count = 0};
    }

    struct raft_ledger ledger = raft_ledger_read(path);
    ledger.is_incomplete |= has_failed_to_write;
    return ledger;
}

/* No verdict depends on this copy, so an error does not matter. */
static void copy_warning(const char *text)
{
    char path[PATH_MAX];
    FILE *stream = test_find_path("", path) ? fopen(path, "ae") : nullptr;
    if (stream != nullptr) {
        raft_text_print(stream, text);
        fputc('\n', stream);
        (void)fclose(stream);
    }
}

static void tell_script(const struct raft_ledger_line *line)
{
    if (line->mark == RAFT_LEDGER_UNKNOWN || line->mark == RAFT_LEDGER_NOTE) {
        script_ledger_write(&(struct raft_ledger_line){line->mark, .text = line->text});
    }
}

bool test_write(const struct raft_ledger_line *line)
{
    char path[PATH_MAX];
    if (!test_find_path(RAFT_LEDGER_SUFFIX, path)) {
        tell_script(line);
        return true;
    }

    if (line->mark == RAFT_LEDGER_UNKNOWN) {
        copy_warning(line->text);
    }
    if (raft_ledger_write(path, line)) {
        return true;
    }

    /* A command that outlives its test has nobody to tell. */
    if (!has_failed_to_write && errno != ENOENT) {
        fprintf(stderr, "raftctl: cannot write the test's record %s: %s\n", path, strerror(errno));
    }
    has_failed_to_write = true;
    return false;
}

void test_mark_incomplete(void)
{
    char path[PATH_MAX];
    has_failed_to_write = true;
    if (test_find_path(RAFT_LEDGER_SUFFIX, path)) {
        raft_ledger_mark_incomplete(path);
    }
}

void test_prepare(const struct raft_ledger_line *line, struct raft_ledger_prepared *prepared)
{
    char path[PATH_MAX] = "";
    (void)test_find_path(RAFT_LEDGER_SUFFIX, path); /* The caller knows that a test is running. */
    raft_ledger_prepare(path, line, prepared);
}

[[gnu::format(printf, 2, 0)]]
static void write_formatted(struct raft_ledger_line line, const char *format, va_list arguments)
{
    char text[RAFT_LEDGER_TEXT_BYTES];
    raft_text_vformat(text, sizeof text, format, arguments);
    line.text = text;
    (void)test_write(&line); /* A failure has marked the ledger as incomplete. */
}

void test_open(const char *key, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    write_formatted((struct raft_ledger_line){.mark = RAFT_LEDGER_OPEN, .key = key}, format,
                    arguments);
    va_end(arguments);
}

void test_close(const char *key, enum raft_ledger_mark result, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    write_formatted((struct raft_ledger_line){.mark = result, .key = key}, format, arguments);
    va_end(arguments);
}

void test_fail(const char *key, int code, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    write_formatted(
        (struct raft_ledger_line){.mark = RAFT_LEDGER_FAILED, .key = key, .number = (uint32_t)code},
        format, arguments);
    va_end(arguments);
}

/* The link leads to the stderr of the process that prints the verdict. */
#define SUMMARY_LINK ".stderr"

void test_announce_summary(void)
{
    char link[PATH_MAX];
    char stream[48];
    raft_text_format(stream, sizeof stream, "/proc/%d/fd/%d", getpid(), STDERR_FILENO);
    if (test_find_path(SUMMARY_LINK, link)) {
        int result = symlink(stream, link);
        (void)result; /* Without the link, a warning only appears twice. */
    }
}

/* Prints a recorded remark, unless the summary will print it to the same stream. */
static void print_recorded(const struct call *call, const char *label, const char *text)
{
    char link[PATH_MAX];
    struct stat summary;
    struct stat own;
    bool is_repeated = test_find_path(SUMMARY_LINK, link) && stat(link, &summary) == 0 &&
                       fstat(STDERR_FILENO, &own) == 0 && summary.st_dev == own.st_dev &&
                       summary.st_ino == own.st_ino;
    if (!is_repeated) {
        remark_print(call, label, text);
    }
}

static void record_warning(const struct call *call, const char *text)
{
    test_close(nullptr, RAFT_LEDGER_UNKNOWN, "raftctl: %s: warning: %s", call->command->name, text);
}

void test_warn(const struct call *call, const char *format, ...)
{
    char text[WARNING_BYTES];
    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(text, sizeof text, format, arguments);
    va_end(arguments);

    record_warning(call, text);
    print_recorded(call, "warning", text);
}

void test_warn_on_terminal(const struct call *call, const char *format, ...)
{
    char text[WARNING_BYTES];
    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(text, sizeof text, format, arguments);
    va_end(arguments);

    record_warning(call, text);
    if (isatty(STDERR_FILENO)) {
        print_recorded(call, "warning", text);
    }
}

void test_note(const struct call *call, const char *format, ...)
{
    char text[WARNING_BYTES];
    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(text, sizeof text, format, arguments);
    va_end(arguments);

    test_close(nullptr, RAFT_LEDGER_NOTE, "raftctl: %s: note: %s", call->command->name, text);
    print_recorded(call, "note", text);
}

static bool find_step(const char *step, char path[PATH_MAX])
{
    char suffix[NAME_MAX];
    raft_text_format(suffix, sizeof suffix, ".step.%s", step);
    return test_find_path(suffix, path);
}

bool test_repeats(const char *step)
{
    char path[PATH_MAX];
    if (!find_step(step, path) || mknod(path, S_IFREG | 0666, 0) == 0) {
        return false;
    }

    bool is_repeated = errno == EEXIST;
    if (!is_repeated) {
        test_mark_incomplete();
    }
    return is_repeated;
}

bool test_forget(const char *step)
{
    char path[PATH_MAX];
    return find_step(step, path) && unlink(path) == 0;
}
