/* SPDX-License-Identifier: MIT */
/* The log has a JSON object on each line: one for the start of a command, and one for its end. */
#include "command/test_log.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "command/test_warnings.h"

#define SUFFIX        ".commands"
#define OMIT_VARIABLE "RAFTCTL_TEST_UNLOGGED"

enum { REMARKS_BYTES = 6000, COMMANDS_MAX = 200, EARLY_MAX = 20 };

static struct {
    pid_t pid; /* of the command, and not of its workers; 0 = it has not begun */
    uint64_t begin_us;
    char path[PATH_MAX]; /* "" = it is not logged */
    char line[256];
    char remarks[REMARKS_BYTES];
} own;

static struct raft_json *make_entry(void)
{
    struct raft_json *entry = raft_json_object();
    raft_json_add_string(entry, "line", own.line);
    raft_json_add_integer(entry, "pid", own.pid);
    raft_json_add_count(entry, "begin_us", own.begin_us);
    return entry;
}

/* Frees the entry. One write keeps it whole among those of other processes. */
static void append_entry(struct raft_json *entry)
{
    char *text = raft_json_text(entry);
    size_t bytes = strlen(text);
    text[bytes] = '\n';

    int fd = open(own.path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666);
    ssize_t written = write(fd, text, bytes + 1);
    (void)written;

    raft_file_close(&fd);
    free(text);
    raft_json_free(&entry);
}

void test_log_begin(const char *line)
{
    if (own.pid != 0) {
        return;
    }

    own.pid = getpid();
    raft_text_format(own.line, sizeof own.line, "%s", line);
    own.begin_us = raft_clock_read(CLOCK_REALTIME) / 1000;
    if (getenv(OMIT_VARIABLE) == nullptr && test_find_path(SUFFIX, own.path)) {
        append_entry(make_entry());
    }
}

void test_log_end(int code)
{
    if (own.pid != getpid() || own.path[0] == '\0') {
        return;
    }

    (void)fflush(test_log_remarks()); /* It fails if the remarks are cut. */
    raft_text_mark_cut(own.remarks, sizeof own.remarks - 1);

    struct raft_json *entry = make_entry();
    raft_json_add_count(entry, "end_us", raft_clock_read(CLOCK_REALTIME) / 1000);
    raft_json_add_integer(entry, "exit", code);
    raft_json_add_string(entry, "remarks", own.remarks);
    append_entry(entry);
}

void test_log_omit_rest(void)
{
    (void)setenv(OMIT_VARIABLE, "1", 1); /* Otherwise the log is only longer. */
}

FILE *test_log_remarks(void)
{
    static FILE *stream;
    if (stream == nullptr) {
        stream = fmemopen(own.remarks, sizeof own.remarks - 1, "w");
        ASSERT(stream != nullptr);
    }
    return stream;
}

void test_log_copy_output(void (*print)(void *context), void *context)
{
    int copy = own.path[0] != '\0' ? memfd_create("output", MFD_CLOEXEC) : -1;
    int out = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
    (void)fflush(stdout); /* The end of the program reports an error. */
    bool is_copied = copy >= 0 && out >= 0 && dup2(copy, STDOUT_FILENO) >= 0;

    print(context);

    if (is_copied) {
        (void)fflush(stdout);
        (void)dup2(out, STDOUT_FILENO); /* Both are open. */

        char piece[BUFSIZ];
        ssize_t bytes;
        for (off_t at = 0; (bytes = pread(copy, piece, sizeof piece, at)) > 0; at += bytes) {
            (void)fwrite(piece, 1, (size_t)bytes, stdout);
            (void)fwrite(piece, 1, (size_t)bytes, test_log_remarks());
        }
    }

    raft_file_close(&copy);
    raft_file_close(&out);
}

/* Returns an object with the last entry of each command, in the order of their starts. */
static struct raft_json *read_entries(void)
{
    char path[PATH_MAX];
    struct raft_json *entries = raft_json_object();
    FILE *file = test_find_path(SUFFIX, path) ? fopen(path, "re") : nullptr;
    if (file == nullptr) {
        return entries;
    }

    char *text = nullptr;
    size_t room = 0;
    for (ssize_t bytes; (bytes = getline(&text, &room, file)) > 0;) {
        struct raft_json *entry = nullptr;
        char key[64];
        if (raft_json_parse(text, (size_t)bytes, &entry, key, sizeof key) == RAFT_OK) {
            raft_text_format(key, sizeof key, "%" PRId64 "@%" PRId64,
                             raft_json_integer(entry, "pid", 0),
                             raft_json_integer(entry, "begin_us", 0));
            raft_json_add(entries, key, entry);
        }
    }

    free(text);
    (void)fclose(file); /* It was only read. */
    return entries;
}

static bool are_equal(const struct raft_json *one, const struct raft_json *other)
{
    return strcmp(raft_json_string(one, "line", ""), raft_json_string(other, "line", "")) == 0 &&
           raft_json_integer(one, "exit", -1) == raft_json_integer(other, "exit", -1);
}

void test_log_add_json(struct raft_json *json)
{
    struct raft_json *entries = read_entries();
    struct raft_json **list = nullptr;
    size_t count = 0;
    size_t room = 0;

    for (const char *key; (key = raft_json_key(entries, 0)) != nullptr;) {
        struct raft_json *entry = raft_json_take(entries, key);
        int64_t times = 1;
        if (count > 0 && are_equal(list[count - 1], entry)) {
            struct raft_json **former = &list[--count];
            times += raft_json_integer(*former, "count", 0);
            raft_json_add_integer(entry, "begin_us", raft_json_integer(*former, "begin_us", 0));
            raft_json_free(former);
        }

        raft_json_add_integer(entry, "count", times);
        list = raft_array_reserve(list, &room, count + 1, sizeof *list);
        list[count++] = entry;
    }

    /* A command with remarks, such as a long `chaos`, may have begun before all the others. */
    struct raft_json *shown = raft_json_add_array(json, "commands");
    for (size_t i = 0; i < count; i++) {
        bool is_early_remark = raft_json_count(shown) < EARLY_MAX &&
                               raft_json_string(list[i], "remarks", "")[0] != '\0';
        if (i + COMMANDS_MAX >= count || is_early_remark) {
            raft_json_add(shown, nullptr, list[i]);
        } else {
            raft_json_free(&list[i]);
        }
    }

    raft_json_add_count(json, "omitted", count - raft_json_count(shown));
    free(list);
    raft_json_free(&entries);
}
