/* SPDX-License-Identifier: MIT */
/* Collects the files that the libraries and `chaos` have left beside the warnings of the test. */
#include "verdict/failure.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "command/test_log.h"
#include "output/print.h"
#include "verdict/keep.h"
#include "verdict/verdict.h"

/* With these, the description stays within the limit of the JSON parser. */
enum { FAILURES_MAX = 20, FAILURE_BYTES = 24000, VERDICT_BYTES = 32000 };
enum { LONG_US = 500000 };     /* The summary shows the end of a command that takes so long. */
enum { OUTPUT_BYTES = 16000 }; /* from the end of the output of `raftctl test` */

static void add_failure(struct raft_json *list, const char *title, const char *reason,
                        const char *output, uint64_t end_ns)
{
    struct raft_json *json = raft_json_add_object(list, nullptr);
    raft_json_add_string(json, "title", title);
    raft_json_add_string(json, "reason", reason);
    raft_json_add_string(json, "output", output);
    raft_json_add_count(json, "end_us", end_ns / 1000);
}

static void read_failure(struct raft_json *list, const char *path)
{
    static char text[FAILURE_BYTES];
    struct stat file;
    if (stat(path, &file) != 0 || raft_file_read(path, text, sizeof text) == 0) {
        return;
    }

    char *reason = text;
    const char *title = strsep(&reason, "\n");
    char *gap = reason != nullptr ? strstr(reason, "\n\n") : nullptr;
    if (gap != nullptr) {
        *gap = '\0';
    }

    add_failure(list, title, reason, gap != nullptr ? gap + 2 : "",
                (uint64_t)file.st_mtim.tv_sec * 1000000000 + (uint64_t)file.st_mtim.tv_nsec);
}

static void add_files(struct raft_json *failures, struct raft_json *evidence)
{
    char warnings[PATH_MAX];
    if (!test_find_path("", warnings) || strrchr(warnings, '/') == nullptr) {
        return;
    }

    char *own_name = strrchr(warnings, '/');
    *own_name++ = '\0';

    DIR *folder = opendir(warnings);
    for (const char *name; (name = raft_file_next(&folder)) != nullptr;) {
        char path[PATH_MAX];
        const char *suffix = raft_text_starts_with(name, own_name) ? name + strlen(own_name) : "";
        if (raft_text_starts_with(suffix, TEST_EVIDENCE_SUFFIX)) {
            raft_json_add_string(evidence, nullptr, suffix + strlen(TEST_EVIDENCE_SUFFIX));
        } else if (raft_text_starts_with(suffix, ".failure.") &&
                   raft_json_count(failures) < FAILURES_MAX && test_find_path(suffix, path)) {
            read_failure(failures, path);
        }
    }
}

struct raft_json *failure_describe(const struct test_end *end, enum raft_ledger_moment moment)
{
    static char verdict[VERDICT_BYTES];
    memset(verdict, 0, sizeof verdict);
    FILE *stream = fmemopen(verdict, sizeof verdict - 1, "w");
    ASSERT(stream != nullptr);

    struct raft_json *json = raft_json_object();
    raft_json_add_string(json, "title", end->title);
    raft_json_add_bool(json, "has_problem", verdict_judge(moment, stream) != EXIT_DONE);
    (void)fclose(stream); /* It fails if the text is cut, and the gravest findings come first. */
    raft_json_add_string(json, "verdict", verdict);

    struct raft_json *failures = raft_json_add_array(json, "failures");
    add_files(failures, raft_json_add_array(json, "evidence"));
    if (end->has_failed && raft_json_count(failures) == 0) {
        const char *output = end->output != nullptr ? end->output : "";
        add_failure(failures, end->title,
                    end->reason != nullptr ? end->reason : "The test runner reports a failure.",
                    output + strlen(output) - MIN(strlen(output), OUTPUT_BYTES),
                    raft_clock_read(CLOCK_REALTIME));
    }

    test_log_add_json(json);
    return json;
}

/* Prints each line with an indent, and without the control characters that it may contain. */
static void print_lines(const char *text, int indent, FILE *out)
{
    char *copy = raft_strdup(text);
    for (char *rest = copy; rest != nullptr && *rest != '\0';) {
        fprintf(out, "%*s", indent, "");
        raft_text_print(out, strsep(&rest, "\n"));
        fputc('\n', out);
    }
    free(copy);
}

static void print_command(const struct raft_json *command, FILE *out)
{
    char at[48];
    char result[32] = "no exit";
    int64_t code = raft_json_integer(command, "exit", -1);
    print_clock((uint64_t)raft_json_integer(command, "begin_us", 0) * 1000, at, sizeof at);
    if (code >= 0) {
        raft_text_format(result, sizeof result, code == 0 ? "ok" : "EXIT %" PRId64, code);
    }

    fprintf(out, "%s  %-8s  ", at, result);
    raft_text_print(out, raft_json_string(command, "line", ""));
    if (raft_json_integer(command, "count", 1) > 1) {
        fprintf(out, "  (%" PRId64 " times)", raft_json_integer(command, "count", 1));
    }

    int64_t end_us = raft_json_integer(command, "end_us", 0);
    if (end_us - raft_json_integer(command, "begin_us", 0) >= LONG_US) {
        print_clock((uint64_t)end_us * 1000, at, sizeof at);
        fprintf(out, "  (until %s)", at);
    }

    fputc('\n', out);
    print_lines(raft_json_string(command, "remarks", ""), (int)strlen(at) + 14, out);
}

static void print_summary(const struct raft_json *failure, FILE *out)
{
    fputs("FAILED: ", out);
    print_lines(raft_json_string(failure, "title", ""), 0, out);

    const struct raft_json *failures = raft_json_get(failure, "failures");
    for (size_t i = 0; i < raft_json_count(failures); i++) {
        const struct raft_json *one = raft_json_at(failures, i);
        char at[48];
        print_clock((uint64_t)raft_json_integer(one, "end_us", 0) * 1000, at, sizeof at);
        fprintf(out, "\nAt %s, this test failed: ", at);
        print_lines(raft_json_string(one, "title", ""), 0, out);
        print_lines(raft_json_string(one, "reason", ""), 2, out);
        print_lines(raft_json_string(one, "output", ""), 4, out);
    }

    fputs(raft_json_bool(failure, "has_problem", false)
              ? "\nraftctl has found:\n"
              : "\nraftctl has found no problem of its own.\n",
          out);
    print_lines(raft_json_string(failure, "verdict", ""), 2, out);

    fputs("\nCommands:\n", out);
    if (raft_json_integer(failure, "omitted", 0) > 0) {
        fprintf(out, "(%" PRId64 " earlier ones are omitted)\n",
                raft_json_integer(failure, "omitted", 0));
    }

    const struct raft_json *shown = raft_json_get(failure, "commands");
    for (size_t i = 0; i < raft_json_count(shown); i++) {
        print_command(raft_json_at(shown, i), out);
    }
}

bool failure_save(const struct raft_json *failure, const char *output, const char *folder)
{
    char path[PATH_MAX];
    raft_text_format(path, sizeof path, "%s/summary.txt", folder);
    FILE *out = fopen(path, "we");
    if (out == nullptr) {
        return false;
    }

    print_summary(failure, out);

    raft_text_format(path, sizeof path, "%s/output.txt", folder);
    bool is_saved =
        output == nullptr || raft_file_replace(path, (struct raft_span){output, strlen(output)}, 0);

    const struct raft_json *evidence = raft_json_get(failure, "evidence");
    for (size_t i = 0; i < raft_json_count(evidence); i++) {
        const char *name = raft_json_string_at(evidence, i);
        char source[PATH_MAX] = "";
        (void)test_find_path(TEST_EVIDENCE_SUFFIX, source); /* Only a test has evidence. */
        append(source, sizeof source, "%s", name);
        raft_text_format(path, sizeof path, "%s/%s", folder, name);

        is_saved &= keep_copy(source, path);
        fputs("\nThe evidence of chaos, with any lost writes: ", out);
        print_lines(name, 0, out);
    }

    return fclose(out) == 0 && is_saved;
}
