/* SPDX-License-Identifier: MIT
 *
 * Bisects a log for the beginnings of its runs. The beginning in question always lies above `below`
 * and at or below `run.first`.
 */
#include "server/run_search.h"

#include "node/kind.h"
#include "raft/known.h"

void raft_run_search_begin(struct raft_run_search *search, const struct raft_node *node)
{
    struct raft_node_status status;
    raft_node_status(node, &status);
    *search = (struct raft_run_search){.last = status.core.last};

    if ((status.unknown & RAFT_KNOWN_STORE) == 0) {
        search->stored = status.first;
    }

    bool knows_end = (status.unknown & RAFT_KNOWN_LOG) == 0 && status.core.last_term != RAFT_UNREAD;
    if (knows_end && status.core.last > 0) {
        search->run = (struct raft_run){.first = status.core.last, .term = status.core.last_term};
    }
}

static raft_index find_middle(const struct raft_run_search *search)
{
    return search->below + (search->run.first - search->below) / 2;
}

void raft_run_search_take(struct raft_run_search *search, raft_term term)
{
    raft_index middle = find_middle(search);
    if (term == search->run.term) {
        search->run.first = middle;
    } else {
        search->below = middle;
        search->below_term = term;
    }
}

static void restart_bisection(struct raft_run_search *search)
{
    search->below = search->reads_disk ? search->stored - 1 : 0;
    search->below_term = 0;
}

/* The bisection has ended. Stores the run and turns to the one before it. */
static void end_run(struct raft_run_search *search)
{
    /* The run may go on in the part of the log that is only on disk. */
    bool has_older_on_disk = search->stored != 0 && search->stored < search->run.first;
    if (search->below_term == 0 && has_older_on_disk && !search->reads_disk) {
        search->reads_disk = true;
        restart_bisection(search);
        return;
    }

    search->found[search->count++] = search->run;
    bool is_full = search->count == RAFT_RUN_SEARCH_MAX;
    search->run = (struct raft_run){search->below, is_full ? 0 : search->below_term};
    restart_bisection(search);
}

raft_index raft_run_search_continue(struct raft_run_search *search, const struct raft_node *node)
{
    while (search->run.term != 0) {
        if (search->below + 1 >= search->run.first) {
            end_run(search);
        } else if (search->reads_disk) {
            return find_middle(search);
        } else {
            raft_run_search_take(search, raft_node_term_at(node, find_middle(search)));
        }
    }

    return 0;
}

void raft_run_search_render(const struct raft_run_search *search, struct raft_json *answer)
{
    raft_json_add_count(answer, "last", search->last);

    struct raft_json *runs = raft_json_add_array(answer, "runs");
    for (uint32_t i = search->count; i > 0; i--) {
        struct raft_json *run = raft_json_add_object(runs, nullptr);
        raft_json_add_count(run, "first", search->found[i - 1].first);
        raft_json_add_count(run, "term", search->found[i - 1].term);
    }
}
