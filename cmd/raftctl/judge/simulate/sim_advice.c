/* SPDX-License-Identifier: MIT
 *
 * What to do after a search has passed. Each sentence closes one gap of the search, and the gaps
 * that hide the most bugs come first.
 */
#include "simulate/sim_search.h"

enum { PRINTED_MAX = 3 }; /* without -v */

static void add_sentence(struct raft_json *list, const char *text)
{
    raft_json_add_string(list, nullptr, text);
}

static bool is_lab(const struct sim_search *search)
{
    return options_given(&search->call->options, "lab");
}

/* Without these, a program is hardly tested at all. */
static void advise_on_basics(const struct sim_search *search, struct raft_json *list)
{
    const struct raft_guest_abilities *abilities = sim_abilities(search);
    bool has_requests = abilities == nullptr || abilities->no_requests[0] == '\0';

    if (!has_requests && abilities->skips_requests) {
        add_sentence(list, "Replace the recipe's steps that cannot run in virtual time, or test "
                           "the log with raftctl chaos, because no client wrote.");
    } else if (sim_lacks_reads(search)) {
        add_sentence(list, "Add a get to the recipe if the server can read a key, because a lost "
                           "write shows only when it is read back.");
    } else if (!has_requests) {
        add_sentence(list, "Pass a recipe with put and get to -f, because no client wrote, and "
                           "most bugs of the log need writes.");
    }

    if (!search->survey.has_file) {
        add_sentence(list, "Store the term, the vote and the log in the node's directory, so that "
                           "they survive a restart.");
    } else if (search->survey.may_cut_power && !search->plan.cuts_power) {
        add_sentence(list, "Add --faults all,power to test power cuts, because the program was not "
                           "seen to sync its files.");
    }

    if (abilities != nullptr && has_requests && !abilities->lacks_reads &&
        abilities->has_stale_reads) {
        add_sentence(list, "Add reads: linearizable to the recipe if a stale read is a bug; until "
                           "then, stale reads pass.");
    }
}

/* Libraries keep thousands of entries behind a snapshot, so no follower of a search needs one. */
static void advise_on_installs(const struct sim_search *search, struct raft_json *list)
{
    bool lacks_install = search->tally.counts.situations[RAFT_SITUATION_SNAPSHOT_INSTALLED] == 0;
    if (search->subject.server != nullptr && lacks_install && search->plan.nodes > 1) {
        add_sentence(list, "Make the server keep only a few log entries after a snapshot, unless "
                           "it already does, because no follower was seen to install one.");
    }
}

static void advise_on_snapshots(const struct sim_search *search, struct raft_json *list)
{
    const struct raft_guest_abilities *abilities = sim_abilities(search);
    if (search->plan.lacks_requests) {
        return;
    }

    if (search->tally.counts.situations[RAFT_SITUATION_SNAPSHOT_TAKEN] > 0) {
        advise_on_installs(search, list);
    } else if (abilities == nullptr && is_lab(search)) {
        add_sentence(list, "Use --snapshot-every 3 once Snapshot() is implemented, because no "
                           "snapshot was seen.");
    } else if (abilities == nullptr) {
        add_sentence(list, "If the program takes snapshots, make it use snapshot_every from init, "
                           "because no snapshot was seen.");
    } else if (!abilities->has_snapshot) {
        add_sentence(list, "Add a snapshot step to the recipe, unless the server already takes a "
                           "snapshot about every 10 entries, because no snapshot was seen.");
    } else if (search->tally.planned[RAFT_HUNT_RESTORED_SNAPSHOT] > 0) {
        add_sentence(list, "Try the recipe's snapshot step with raftctl snapshot, because it never "
                           "succeeded in the search.");
    }
}

static void advise_on_recipe(const struct sim_search *search, struct raft_json *list)
{
    const struct raft_guest_abilities *abilities = sim_abilities(search);
    if (abilities == nullptr || abilities->is_embedded || search->plan.lacks_requests) {
        return;
    }

    if (!abilities->has_digest) {
        add_sentence(list, "Add a probe with the rules applied and digest to the recipe, so that "
                           "the replicas are compared.");
    }
}

static void advise_on_length(const struct sim_search *search, struct raft_json *list)
{
    char text[100] = "";
    append(text, sizeof text, "Search longer with %s, because some bugs need thousands of runs.",
           options_given(&search->call->options, "seeds") ? "more --seeds" : "--for");
    add_sentence(list, text);
}

static void advise_on_faults(const struct sim_search *search, struct raft_json *list)
{
    char text[400] = "";
    if (search->tally.unchecked_files[0] != '\0') {
        append(text, sizeof text,
               "Test the syncs with plain writes, because the power cuts could not check %s.",
               search->tally.unchecked_files);
        add_sentence(list, text);
    }

    if (sim_omitted_faults(search) != 0) {
        add_sentence(list, "Search again without --faults if the nodes should survive the faults "
                           "that were left out.");
    }

    const struct raft_guest_abilities *abilities = sim_abilities(search);
    if (abilities != nullptr && !abilities->has_transfer && !abilities->is_embedded &&
        !search->plan.lacks_requests) {
        add_sentence(list, "Add a transfer step to the recipe if the server can transfer its "
                           "leadership.");
    }

    if (search->plan.has_files && !search->plan.tears_writes) {
        add_sentence(list,
                     "Add --faults all,torn to test the recovery from a partly written file.");
    }
    if (search->plan.has_files && !search->plan.fails_disks) {
        add_sentence(list, "Add --faults all,io to test the handling of a failed write or sync.");
    }
}

struct raft_json *sim_list_advice(const struct sim_search *search)
{
    struct raft_json *list = raft_json_array();
    bool has_few_runs = search->tally.counts.runs < SIM_FEW_RUNS;
    if (search->tally.worst.verdict != RAFT_SEARCH_HELD || !search->is_search) {
        return list;
    }

    if (search->subject.guest != nullptr && search->tally.counts.runs > 0) {
        advise_on_basics(search, list);
        advise_on_snapshots(search, list);
        advise_on_recipe(search, list);
    }

    if (has_few_runs) {
        advise_on_length(search, list);
    }
    advise_on_faults(search, list);
    if (!has_few_runs) {
        advise_on_length(search, list);
    }
    return list;
}

void sim_print_advice(const struct sim_search *search)
{
    struct raft_json *list = sim_list_advice(search);
    for (size_t i = 0; i < raft_json_count(list); i++) {
        if (i < PRINTED_MAX || search->call->verbose) {
            sim_print_lines(stdout, "Next: ", raft_json_string_at(list, i), 1);
        }
    }
    raft_json_free(&list);
}
