/* SPDX-License-Identifier: MIT */
/* An allowed kind of problem is a step of the test (test_warnings.h). */
#include "common/test_verdict.h"

#include <stdlib.h>
#include <string.h>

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
    {"unused", TEST_UNUSED, EXIT_INCONCLUSIVE, "it never used the cluster"},
};

enum { KINDS_COUNT = sizeof kinds / sizeof kinds[0] };

struct allowance {
    char step[32];
};

static struct allowance name_allowance(const char *word)
{
    struct allowance allowance;
    raft_text_format(allowance.step, sizeof allowance.step, "allows-%s", word);
    return allowance;
}

static bool is_allowed(const char *word)
{
    return test_has_taken(name_allowance(word).step);
}

bool test_verdict_is_kind(const char *word)
{
    for (const struct problem_kind *kind = kinds; kind < kinds + KINDS_COUNT; kind++) {
        if (strcmp(kind->word, word) == 0) {
            return true;
        }
    }
    return false;
}

bool test_verdict_allow(const char *word)
{
    (void)test_repeats(name_allowance(word).step); /* A repetition does no harm. */
    return is_allowed(word);
}

static bool fails_test(const struct problem_kind *kind)
{
    FILE *file = test_open(kind->file);
    if (file == NULL) {
        return false;
    }

    bool has_line = fgetc(file) != EOF;
    (void)fclose(file); /* It was only read. */
    return has_line && !is_allowed(kind->word);
}

int test_verdict_code(void)
{
    for (const struct problem_kind *kind = kinds; kind < kinds + KINDS_COUNT; kind++) {
        if (fails_test(kind)) {
            return kind->code;
        }
    }
    return EXIT_DONE;
}

/* Prints each line of a file once, after a label. */
static void print_file(FILE *out, enum test_file file, const char *label)
{
    FILE *lines = test_open(file);
    if (lines == NULL) {
        return;
    }

    /* A command in a loop may have recorded the same line many times. */
    struct raft_json *seen = raft_json_object();
    char *line = NULL;
    size_t room = 0;
    while (getline(&line, &room, lines) > 0) {
        if (raft_json_get(seen, line) == NULL) {
            raft_json_add_bool(seen, line, true);
            fprintf(out, "%s%s", label, line);
        }
    }

    free(line);
    raft_json_free(&seen);
    (void)fclose(lines); /* It was only read. */
}

void test_verdict_print(FILE *out)
{
    for (const struct problem_kind *kind = kinds; kind < kinds + KINDS_COUNT; kind++) {
        print_file(out, kind->file, is_allowed(kind->word) ? "allowed: " : "");
    }
    print_file(out, TEST_NOTES, "");

    for (const struct problem_kind *kind = kinds; kind < kinds + KINDS_COUNT; kind++) {
        if (fails_test(kind)) {
            fprintf(out,
                    "raftctl: the test fails because %s; if it expects that, let it run: raftctl "
                    "allow %s\n",
                    kind->reason, kind->word);
        }
    }
}
