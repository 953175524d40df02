/* SPDX-License-Identifier: MIT */
/* A line of TEST_SCOPES is "MARK SCOPE FILE BYTES", in numbers. Files only grow, so the size that a
 * file had at both ends of a scope tells which of its lines belong to that scope. */
#include "verdict/verdict.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "command/mistakes.h"

/* The gravest kind comes first. */
static const struct problem_kind {
    const char *word; /* of `raftctl allow` */
    enum test_file file;
    int code;
    const char *reason;
} kinds[] = {
    {"violation", TEST_VIOLATIONS, EXIT_VIOLATED, "an invariant was violated"},
    {"crash", TEST_CRASHES, EXIT_NODE_DIED, "a node crashed"},
    {"warning", TEST_WARNINGS, EXIT_INCONCLUSIVE, "it may not have tested anything"},
    {"warning", TEST_UNKNOWN_NAMES, EXIT_INCONCLUSIVE, "it named an unknown node or client"},
    {"unused", TEST_UNUSED, EXIT_INCONCLUSIVE, "it never used the cluster"},
};

enum { KINDS_COUNT = sizeof kinds / sizeof kinds[0] };

enum scope_mark { MARK_BEGIN, MARK_ALLOW, MARK_END };

#define NO_SCOPE  0
#define UNBOUNDED UINT64_MAX

/* The part of one file that belongs to a scope. */
struct scope {
    uint64_t id;
    uint64_t first_byte;
    uint64_t end_byte; /* UNBOUNDED = the scope has not ended */
    bool is_allowed;
};

struct scopes {
    size_t count;
    size_t room;
    struct scope *list;
};

bool verdict_is_kind(const char *word)
{
    for (const struct problem_kind *kind = kinds; kind < kinds + KINDS_COUNT; kind++) {
        if (strcmp(kind->word, word) == 0) {
            return true;
        }
    }
    return false;
}

static bool record_mark(enum scope_mark mark, enum test_file file)
{
    /* Only the whole run can be unused. */
    const char *text = getenv("RAFTCTL_TEST_SCOPE");
    uint64_t id = text != nullptr && file != TEST_UNUSED ? strtoull(text, nullptr, 10) : NO_SCOPE;
    if (id == NO_SCOPE && mark != MARK_ALLOW) {
        return true;
    }

    return test_record(TEST_SCOPES, "%d %" PRIu64 " %d %" PRIu64, mark, id, file,
                       test_measure(file));
}

bool verdict_allow(const char *word)
{
    for (const struct problem_kind *kind = kinds; kind < kinds + KINDS_COUNT; kind++) {
        if (strcmp(kind->word, word) == 0 && !record_mark(MARK_ALLOW, kind->file)) {
            return false;
        }
    }
    return true;
}

static void mark_bound(enum scope_mark mark)
{
    for (const struct problem_kind *kind = kinds; kind < kinds + KINDS_COUNT; kind++) {
        (void)record_mark(mark, kind->file); /* It has complained. */
    }
}

void verdict_begin_scope(void)
{
    mark_bound(MARK_BEGIN);
}

void verdict_end_scope(void)
{
    mark_bound(MARK_END);
}

static struct scope *add_scope(struct scopes *scopes, uint64_t id, uint64_t first_byte)
{
    scopes->list =
        raft_array_reserve(scopes->list, &scopes->room, scopes->count + 1, sizeof *scopes->list);
    scopes->list[scopes->count] =
        (struct scope){.id = id, .first_byte = first_byte, .end_byte = UNBOUNDED};
    return &scopes->list[scopes->count++];
}

/* A scope that has not begun in this home covers all of it: the home belongs to that test alone. */
static struct scope *find_open_scope(struct scopes *scopes, uint64_t id)
{
    for (size_t i = scopes->count; i-- > 0;) {
        if (scopes->list[i].id == id && scopes->list[i].end_byte == UNBOUNDED) {
            return &scopes->list[i];
        }
    }
    return add_scope(scopes, id, 0);
}

/* The caller frees the list. */
static struct scopes read_scopes(enum test_file file)
{
    struct scopes scopes = {.count = 0};
    struct test_lines lines = test_open(TEST_SCOPES);
    while (test_read(&lines)) {
        char *at = lines.text;
        uint64_t mark = strtoull(at, &at, 10);
        uint64_t id = strtoull(at, &at, 10);
        uint64_t marked_file = strtoull(at, &at, 10);
        uint64_t bytes = strtoull(at, &at, 10);
        if (marked_file != file) {
            continue;
        }

        if (mark == MARK_BEGIN) {
            (void)add_scope(&scopes, id, bytes); /* Later marks find it by its id. */
        } else if (mark == MARK_ALLOW) {
            find_open_scope(&scopes, id)->is_allowed = true;
        } else {
            find_open_scope(&scopes, id)->end_byte = bytes;
        }
    }
    return scopes;
}

static bool is_allowed(const struct scopes *scopes, uint64_t offset)
{
    for (size_t i = 0; i < scopes->count; i++) {
        const struct scope *scope = &scopes->list[i];
        if (scope->is_allowed && scope->first_byte <= offset && offset < scope->end_byte) {
            return true;
        }
    }
    return false;
}

/* Prints each line of a file once, unless `out` is nullptr. Returns whether one is not allowed. */
static bool judge_file(enum test_file file, FILE *out)
{
    struct scopes scopes = read_scopes(file);
    struct raft_json *printed = raft_json_object(); /* A command in a loop repeats its line. */
    bool has_problem = false;

    struct test_lines lines = test_open(file);
    while (test_read(&lines)) {
        const char *text = file == TEST_UNKNOWN_NAMES ? mistakes_read_name(lines.text) : lines.text;
        if (text == nullptr) {
            continue;
        }

        bool is_excused = is_allowed(&scopes, lines.offset);
        has_problem |= !is_excused;

        char line[2 * TEST_LINE_BYTES];
        raft_text_format(line, sizeof line, "%s%s", is_excused ? "allowed: " : "", text);
        if (out != nullptr && raft_json_get(printed, line) == nullptr) {
            raft_json_add_bool(printed, line, true);
            fprintf(out, "%s\n", line);
        }
    }

    raft_json_free(&printed);
    free(scopes.list);
    return has_problem;
}

int verdict_judge(FILE *out)
{
    bool fails[KINDS_COUNT];
    for (size_t i = 0; i < KINDS_COUNT; i++) {
        fails[i] = judge_file(kinds[i].file, out);
    }
    (void)judge_file(TEST_NOTES, out); /* Notes fail no test. */

    int code = EXIT_DONE;
    for (size_t i = 0; i < KINDS_COUNT; i++) {
        if (fails[i] && code == EXIT_DONE) {
            code = kinds[i].code;
        }
        if (fails[i] && out != nullptr) {
            fprintf(out,
                    "raftctl: the test fails because %s; if it expects that, let it run: raftctl "
                    "allow %s\n",
                    kinds[i].reason, kinds[i].word);
        }
    }
    return code;
}
