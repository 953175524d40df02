/* SPDX-License-Identifier: MIT */
/* Collects what the commands of a test have recorded, and turns it into an exit code. */
#include "test/findings.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/file.h"
#include "common/self_command.h"

#define CRASHES_FILE ".test-crashes"

/* The gravest kind comes first. */
static const struct finding_kind {
    const char *file; /* in the home */
    int code;
    const char *reason;
} kinds[] = {
    {".test-warnings.violations", EXIT_VIOLATED, "an invariant was violated"},
    {CRASHES_FILE, EXIT_NODE_DIED, "a node crashed"},
    {".test-warnings", EXIT_INCONCLUSIVE,
     "it may not have tested anything; see the warnings above"},
    {".test-warnings.notes", EXIT_DONE, NULL},
};

enum { KINDS_COUNT = sizeof kinds / sizeof kinds[0] };

/* Returns the gravest kind that was found and fails the test, or NULL. */
static const struct finding_kind *find_failure(const struct test_home *home)
{
    for (const struct finding_kind *kind = kinds; kind < kinds + KINDS_COUNT; kind++) {
        struct stat about;
        bool has_lines =
            stat(test_home_file(home, kind->file).text, &about) == 0 && about.st_size > 0;
        if (has_lines && kind->code != EXIT_DONE) {
            return kind;
        }
    }
    return NULL;
}

/* Prints each line of a file once. A command in a loop may have recorded the same one many times.
 */
static void print_lines(const char *path)
{
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return;
    }

    struct raft_json *seen = raft_json_object();
    char *line = NULL;
    size_t room = 0;
    while (getline(&line, &room, file) > 0) {
        if (raft_json_get(seen, line) == NULL) {
            raft_json_add_bool(seen, line, true);
            fputs(line, stderr);
        }
    }

    free(line);
    raft_json_free(&seen);
    (void)fclose(file); /* It was only read. */
}

/* Creates a directory and its missing parents. False: see errno. */
static bool make_folders(char *path)
{
    for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        (void)mkdir(path, 0777); /* If this matters, the last one fails too. */
        *slash = '/';
    }
    return mkdir(path, 0777) == 0 || errno == EEXIST;
}

void findings_keep(const struct call *call)
{
    const char *parent = getenv("RAFTCTL_TEST_ARTIFACTS");
    if (parent == NULL || parent[0] == '\0') {
        parent = "raftctl-failures";
    }

    char folder[PATH_MAX];
    raft_text_format(folder, sizeof folder, "%s/%s", parent, call->paths.name);
    if (!make_folders(folder)) {
        complain(call, EXIT_DONE,
                 "cannot save the logs in %s: %s; set RAFTCTL_TEST_ARTIFACTS to a writable "
                 "directory",
                 folder, strerror(errno));
        return;
    }

    const char *keep[] = {"raftctl", "review", "--", "keep", folder, NULL};
    bool is_whole = self_command_run(call, &(struct self_command){.argv = keep}) == EXIT_DONE;

    /* Each cluster of the test has its own directory. */
    DIR *clusters = opendir(folder);
    for (const char *name; (name = raft_file_next(&clusters)) != NULL;) {
        if (name[0] != '.') {
            complain(call, EXIT_DONE, "the logs %s in %s/%s", is_whole ? "and a report are" : "are",
                     folder, name);
        }
    }
}

/* Records the violations and the crashes. Returns whether all clusters could be read. */
static bool review_clusters(const struct call *call, const struct test_home *home)
{
    const char *invariants[] = {"raftctl", "review", NULL};
    if (self_command_run(call, &(struct self_command){.argv = invariants}) != EXIT_DONE) {
        return false;
    }

    const char *crashes[] = {"raftctl", "review", "crashes", NULL};
    const struct test_path path = test_home_file(home, CRASHES_FILE);
    const struct self_command list = {.argv = crashes, .output = path.text};
    return self_command_run(call, &list) == EXIT_DONE;
}

int findings_review(const struct call *call, const struct test_home *home, bool has_failed)
{
    bool is_reviewed = review_clusters(call, home);

    /* The status of a cluster is worth saving only while it runs. */
    bool is_kept = has_failed || !is_reviewed || find_failure(home) != NULL;
    if (is_kept) {
        findings_keep(call);
    }

    /* `down` warns of faults that expired or were never healed, if they missed their client. */
    int code = test_home_stop(call);
    const struct finding_kind *failure = find_failure(home);
    if (!is_kept && (failure != NULL || code != EXIT_DONE)) {
        findings_keep(call);
    }

    for (const struct finding_kind *kind = kinds; kind < kinds + KINDS_COUNT; kind++) {
        print_lines(test_home_file(home, kind->file).text);
    }

    if (failure != NULL) {
        return complain(call, failure->code, "the test fails because %s", failure->reason);
    }
    if (!is_reviewed) {
        return complain(call, EXIT_INCONCLUSIVE,
                        "the test fails because the invariants could not be checked");
    }
    return code;
}
