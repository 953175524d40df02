/* SPDX-License-Identifier: MIT */
/* Describes the program and the timing of a cluster, without the arguments of the program. */
#include "spec/summary.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "base/words.h"
#include "spec/recipe.h"
#include "spec/stored.h"
#include "spec/timing.h"

/* The name may end with a version, as python3.11 does. */
static bool is_interpreter(const char *name)
{
    static const char *const names[] = {"bash", "bun",  "deno", "dotnet", "elixir", "java",
                                        "node", "perl", "php",  "python", "ruby",   "sh"};
    size_t length = strcspn(name, "0123456789");
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strlen(names[i]) == length && strncmp(name, names[i], length) == 0) {
            return true;
        }
    }
    return false;
}

void raft_summary_program(const char *const *words, size_t count, char text[RAFT_SUMMARY_TEXT])
{
    raft_text_format(text, RAFT_SUMMARY_TEXT, "%s", count > 0 ? basename(words[0]) : "");

    if (!is_interpreter(text)) {
        return;
    }

    /* The script is the first word that is neither an option nor a class path: "python3 -u
     * /home/me/node.py 8080" gives "python3 node.py". */
    for (size_t i = 1; i < count; i++) {
        if (words[i][0] == '-' || strcmp(words[i - 1], "-cp") == 0) {
            continue;
        }
        if (strchr(words[i], ' ') == nullptr) { /* Else it may be code, as after sh -c. */
            raft_text_append(text, RAFT_SUMMARY_TEXT, " %s", basename(words[i]));
        }
        return;
    }
}

bool raft_summary_timing_at_start(const struct raft_spec *spec, char text[RAFT_SUMMARY_TEXT])
{
    if (raft_recipe_takes_timing(spec) && !raft_recipe_is_timing_overridden(spec)) {
        raft_text_format(text, RAFT_SUMMARY_TEXT, "election timeout %" PRIu64 " ms",
                         raft_recipe_election_timeout(spec) / 1000);
        if (raft_recipe_takes_heartbeat(spec)) {
            raft_text_append(text, RAFT_SUMMARY_TEXT, ", heartbeat %" PRIu64 " ms",
                             spec->heartbeat_interval / 1000);
        }
        if (raft_recipe_election_timeout(spec) != spec->election_timeout) {
            raft_text_append(text, RAFT_SUMMARY_TEXT, " (rounded down to whole heartbeats)");
        }
        return true;
    }

    if (raft_spec_is_foreign(spec)) {
        return false;
    }

    raft_text_format(text, RAFT_SUMMARY_TEXT,
                     "election timeout %" PRIu64 "-%" PRIu64 " ms, heartbeat %" PRIu64 " ms, %s",
                     spec->election_timeout / 1000, raft_timing_longest(spec) / 1000,
                     spec->heartbeat_interval / 1000, spec->pre_vote ? "pre-vote" : "no pre-vote");
    if (spec->fast_failover) {
        raft_text_append(text, RAFT_SUMMARY_TEXT, ", fast failover");
    }
    return true;
}

struct raft_summary raft_summary_read(const struct raft_paths *paths, uint64_t timeout_us)
{
    struct raft_summary summary = {.program = ""};
    struct raft_spec spec;
    char why[256];

    if (!raft_stored_peek(paths, &spec)) {
        return summary;
    }

    struct raft_words words = {.count = 0};
    if (raft_spec_kind(&spec) == RAFT_KIND_BUILT_IN) {
        raft_text_format(summary.program, sizeof summary.program, RAFT_SUMMARY_OWN);
    } else if (raft_words_split(spec.program, &(struct raft_words_rules){0}, &words, why,
                                sizeof why)) {
        raft_summary_program((const char *const *)words.words, words.count, summary.program);
    }
    raft_words_finish(&words);

    if (!raft_spec_is_foreign(&spec)) {
        (void)raft_summary_timing_at_start(&spec, summary.timing); /* It is known. */
        return summary;
    }

    /* Other programs have their own timers, of which raftctl's default says nothing. */
    bool is_known = strcmp(spec.timing, RAFT_TIMING_CUSTOM) == 0;
    uint64_t given_us = spec.election_timeout;
    if (raft_recipe_takes_timing(&spec)) {
        is_known = !raft_recipe_is_timing_overridden(&spec) && timeout_us != 0;
        given_us = timeout_us;
    }

    if (is_known) {
        raft_text_format(summary.timing, sizeof summary.timing,
                         "election timeout %" PRIu64 " ms (as given to raftctl, not measured)",
                         given_us / 1000);
    }
    return summary;
}
