/* SPDX-License-Identifier: MIT */
/* Prints and records the warnings that the author of a test must see. */
#include "command/test_warnings.h"

#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/process.h"
#include "command/remark.h"

enum { WARNING_BYTES = 1024 };

/* Writes the path of the warnings with this suffix. Returns false outside a test. */
static bool find_path(const char *suffix, char path[PATH_MAX])
{
    const char *warnings = getenv("RAFTCTL_TEST_WARNINGS");
    if (warnings == nullptr || warnings[0] == '\0') {
        return false;
    }

    raft_text_format(path, PATH_MAX, "%s%s%s", warnings, suffix[0] != '\0' ? "." : "", suffix);
    return true;
}

bool test_is_running(void)
{
    char path[PATH_MAX];
    return find_path("", path);
}

static const char *const suffixes[] = {
    [TEST_VIOLATIONS] = "violations", [TEST_CRASHES] = "crashes",     [TEST_WARNINGS] = "",
    [TEST_UNUSED] = "unused",         [TEST_UNKNOWN_NAMES] = "names", [TEST_NOTES] = "notes",
    [TEST_FAILED_CHECKS] = "checks",  [TEST_SCOPES] = "scopes"};

struct test_lines test_open(enum test_file file)
{
    char path[PATH_MAX];
    return (struct test_lines){.stream =
                                   find_path(suffixes[file], path) ? fopen(path, "re") : nullptr};
}

bool test_read(struct test_lines *lines)
{
    if (lines->stream == nullptr) {
        return false;
    }

    lines->offset = (uint64_t)ftello(lines->stream);
    if (getline(&lines->text, &lines->room, lines->stream) > 0) {
        lines->text[strcspn(lines->text, "\n")] = '\0';
        return true;
    }

    free(lines->text);
    (void)fclose(lines->stream); /* It was only read. */
    *lines = (struct test_lines){.stream = nullptr};
    return false;
}

uint64_t test_measure(enum test_file file)
{
    char path[PATH_MAX];
    struct stat status;
    return find_path(suffixes[file], path) && stat(path, &status) == 0 ? (uint64_t)status.st_size
                                                                       : 0;
}

bool test_record(enum test_file file, const char *format, ...)
{
    char path[PATH_MAX];
    if (!find_path(suffixes[file], path)) {
        return true;
    }

    char text[TEST_LINE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(text, sizeof text, format, arguments);
    va_end(arguments);

    /* The stream buffers the line, so concurrent commands do not interleave their lines. */
    FILE *stream = fopen(path, "ae");
    if (stream != nullptr) {
        raft_text_print(stream, text);
        fputc('\n', stream);
    }

    /* A note changes no result, so its loss is not worth changing the output of a command. */
    bool is_written = stream != nullptr && fclose(stream) == 0;
    if (!is_written && file != TEST_NOTES && file != TEST_FAILED_CHECKS) {
        fprintf(stderr, "raftctl: cannot record a warning in %s: %s\n", path, strerror(errno));
    }
    return is_written;
}

void test_record_check(const char *line, int code)
{
    if (!test_is_running()) {
        return;
    }

    char lineage[256] = "/";
    for (pid_t pid = getpid(); pid > 1; pid = raft_process_parent(pid)) {
        append(lineage, sizeof lineage, "%d/", pid);
    }
    test_record(TEST_FAILED_CHECKS, "%s %s failed unnoticed, with exit code %d", lineage, line,
                code);
}

/* The link leads to the stderr of the process that prints the files. */
#define SUMMARY_LINK "stderr"

void test_announce_summary(void)
{
    char link[PATH_MAX];
    char stream[48];
    raft_text_format(stream, sizeof stream, "/proc/%d/fd/%d", getpid(), STDERR_FILENO);
    if (find_path(SUMMARY_LINK, link)) {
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
    bool is_repeated = find_path(SUMMARY_LINK, link) && stat(link, &summary) == 0 &&
                       fstat(STDERR_FILENO, &own) == 0 && summary.st_dev == own.st_dev &&
                       summary.st_ino == own.st_ino;
    if (!is_repeated) {
        remark_print(call, label, text);
    }
}

static void record_warning(const struct call *call, const char *text)
{
    test_record(TEST_WARNINGS, "raftctl: %s: warning: %s", call->command->name, text);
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

    test_record(TEST_NOTES, "raftctl: %s: note: %s", call->command->name, text);
    print_recorded(call, "note", text);
}

bool test_repeats(const char *step)
{
    char marker[PATH_MAX];
    return find_path(step, marker) && mknod(marker, S_IFREG | 0600, 0) != 0 && errno == EEXIST;
}

bool test_has_taken(const char *step)
{
    char marker[PATH_MAX];
    return find_path(step, marker) && access(marker, F_OK) == 0;
}

bool test_forget(const char *step)
{
    char marker[PATH_MAX];
    return find_path(step, marker) && unlink(marker) == 0;
}
