/* SPDX-License-Identifier: MIT
 *
 * Prints the counts of rare situations, as text or JSON.
 */
#include "coverage/coverage.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

static const char *const names[] = {
#define X(name, key, words) words,
    RAFT_SITUATIONS(X)
#undef X
};

const char *coverage_explain_votes(uint32_t nodes, bool has_crashed)
{
    if (nodes < 3) {
        return "a second candidate needs three nodes";
    }
    if (!has_crashed) {
        return "it needs the fault crash";
    }
    return "no node restarted in the term of its vote, or a field of request_vote is not "
           "understood";
}

static bool is_untried(const struct coverage *coverage, enum raft_situation situation)
{
    return situation < RAFT_SITUATION_COUNT && coverage->advice[situation] != nullptr &&
           coverage->counts[situation] == 0;
}

/* Adjacent situations with the same advice share a line. */
static void print_untried(const struct coverage *coverage, const char *title)
{
    char list[256] = "";
    for (enum raft_situation i = 0; i < RAFT_SITUATION_COUNT; i++) {
        if (!is_untried(coverage, i)) {
            continue;
        }

        raft_text_join(list, sizeof list, ", ", "%s", names[i]);
        if (!is_untried(coverage, i + 1) ||
            strcmp(coverage->advice[i], coverage->advice[i + 1]) != 0) {
            printf("%s: %s (%s)\n", title, list, coverage->advice[i]);
            list[0] = '\0';
        }
    }
}

void coverage_print(const struct coverage *coverage, const char *tried, const char *not_tried)
{
    char list[256] = "";
    for (enum raft_situation i = 0; i < RAFT_SITUATION_COUNT; i++) {
        if (coverage->advice[i] != nullptr && coverage->counts[i] > 0) {
            raft_text_append(list, sizeof list, "%s%s %" PRIu64, list[0] != '\0' ? ", " : "",
                             names[i], coverage->counts[i]);
        }
    }

    if (list[0] != '\0') {
        printf("%s: %s\n", tried, list);
    }

    print_untried(coverage, not_tried);
}

void coverage_add(const struct coverage *coverage, struct raft_json *json)
{
    struct raft_json *counts = raft_json_add_object(json, "coverage");
    struct raft_json *untried = raft_json_add_object(json, "not_tried");
    for (enum raft_situation i = 0; i < RAFT_SITUATION_COUNT; i++) {
        raft_json_add_known(counts, raft_situation_key(i), coverage->advice[i] != nullptr,
                            (int64_t)coverage->counts[i]);
        if (is_untried(coverage, i)) {
            raft_json_add_string(untried, raft_situation_key(i), coverage->advice[i]);
        }
    }
}
