/* SPDX-License-Identifier: MIT
 *
 * A "doubt" is a violation that the traffic of a server shows, but does not prove: its two leaders
 * may be of two Raft groups, for example. Only the user can settle that, so every result names its
 * doubts. A run with a doubt has not passed.
 */
#include <inttypes.h>

#include "simulate/sim_search.h"

void sim_warn_unchecked(const struct sim_search *search)
{
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        const char *why = search->tally.unchecked[check];
        if (search->tally.worst.verdict == RAFT_SEARCH_HELD && why[0] != '\0') {
            call_warn(search->call, "not checked: %s: %s", raft_live_name(check), why);
        }
    }
}

void sim_name_doubts(const struct sim_search *search, char *text, size_t bytes)
{
    const char *before = "; in doubt: ";
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        if (search->tally.doubts[check].text[0] != '\0') {
            append(text, bytes, "%s%s", before, raft_live_name(check));
            before = ", ";
        }
    }
}

struct raft_json *sim_list_doubts(const struct sim_search *search)
{
    struct raft_json *list = raft_json_array();
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        const struct raft_search_doubt *doubt = &search->tally.doubts[check];
        char text[2 * RAFT_LIVE_WHY_BYTES] = "";
        if (doubt->text[0] == '\0') {
            continue;
        }

        append(text, sizeof text, "%s", raft_live_name(check));
        if (doubt->runs > 0) {
            append(text, sizeof text, ", in %" PRIu64 " of %" PRIu64 " runs (seed %" PRIu64 ")",
                   doubt->runs, search->tally.counts.runs, doubt->seed);
        }
        append(text, sizeof text, ": %s", doubt->text);
        raft_json_add_string(list, nullptr, text);
    }

    return list;
}

void sim_print_doubts(const struct sim_search *search)
{
    if (search->call->json) {
        return;
    }

    struct raft_json *list = sim_list_doubts(search);
    for (size_t i = 0; i < raft_json_count(list); i++) {
        (void)fputs("DOUBT: ", stdout);
        raft_text_print(stdout, raft_json_string_at(list, i));
        (void)putchar('\n');
    }

    (void)fflush(stdout); /* The verdict may follow on stderr. */
    raft_json_free(&list);
}
