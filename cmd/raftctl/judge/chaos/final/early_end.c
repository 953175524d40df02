/* SPDX-License-Identifier: MIT */
/* Reads the writes from the cluster as it is. Only the end of a test may repair it first. */
#include "chaos/final/early_end.h"

#include <signal.h>

#include "chaos/clients/listed.h"
#include "chaos/clients/lost_writes.h"
#include "chaos/final/liveness.h"
#include "chaos/final/steps.h"
#include "chaos/user_faults.h"
#include "chaos/watch.h"
#include "command/test_warnings.h"

bool chaos_wants_verdict(const struct chaos *chaos, int signal)
{
    if (chaos->child.signals_count > 1) {
        return false;
    }
    return signal == SIGINT || signal == SIGTERM || signal == CHAOS_REQUESTED;
}

static bool has_writes(const struct chaos *chaos)
{
    return chaos->clients != nullptr || chaos->writers.is_listed;
}

/* The reads must follow a new write (data/read_back.h). If a fault of the user can explain why none
 * succeeds, the writes stay unread, which is no failure of the cluster. */
static int read_writes(struct chaos *chaos)
{
    if (chaos->clients == nullptr) {
        return chaos_list_check(chaos);
    }

    chaos_user_faults_begin(chaos);
    int code = chaos->is_excused ? chaos_try_write(chaos) : chaos_demand_write(chaos);
    if (chaos_goes_on(chaos, code)) {
        chaos->has_recovered = !chaos->has_undone_user_faults;
        return chaos_writes_check(chaos);
    }

    chaos_writes_give_up(chaos);
    return code == EXIT_NOT_LIVE && chaos->is_excused ? chaos_user_faults_judge(chaos) : code;
}

/* A forced recovery starts one node with changed files or as a cluster of its own. A node that has
 * missed this would come back with the former cluster's members and data. */
static bool is_left_behind(const struct raft_view *view, const struct raft_view_node *node)
{
    if (node->member == 0) {
        return true;
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *other = &view->nodes[i];
        if (!other->has_record) {
            continue;
        }

        if ((other->node.unknown & RAFT_SHM_OTHER_FOUNDING) != 0) {
            return true;
        }
        if (other != node && other->node.edited != 0 &&
            other->service.started > node->service.ended) {
            return true;
        }
    }
    return false;
}

static bool has_breakpoints(const struct raft_view *view)
{
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        if (view->breaks.list[i].id != 0) {
            return true;
        }
    }
    return false;
}

static int undo_user_faults(struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    chaos->has_undone_user_faults = true;
    chaos->has_recovered = false;
    test_note(chaos->call, "undoing the test's faults, because the writes cannot be read "
                           "otherwise; this does not show that the cluster recovers");

    int code = has_breakpoints(view) ? undo_run_command(chaos->call, &chaos->child, "break rm all")
                                     : EXIT_DONE;
    if (chaos_goes_on(chaos, code) && view->frozen) {
        code = undo_run_command(chaos->call, &chaos->child, "thaw");
    }
    if (!chaos_goes_on(chaos, code)) {
        return code;
    }

    /* A node that stays down would make a miss on the others inconclusive, so all are started. */
    struct undo_baseline all = {.needed = view->needed.slots, .fault = 1, .must_thaw = true};
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (!raft_view_is_down(node) || !is_left_behind(view, node)) {
            all.nodes.ids[all.nodes.count++] = node->id;
        }
    }
    return undo_faults(chaos->call, &chaos->child, &all);
}

static bool may_undo_user_faults(const struct chaos *chaos)
{
    char text[CHAOS_USER_FAULT_BYTES];
    if (read_request_find(&chaos->listener) != READ_REQUEST_TEST_END ||
        chaos->has_undone_user_faults) {
        return false;
    }
    return chaos->call->view->frozen || chaos_user_faults_find(chaos, CHAOS_SEVERE_FAULTS, text);
}

/* After a forced recovery, a leader may need fewer nodes than raftctl knows of. */
static bool is_known_to_stand_still(const struct raft_view *view)
{
    struct raft_reach reach;
    raft_view_reach(view, &reach);
    return view->frozen ||
           (raft_view_has_votes(view) && !view->edited && !raft_reach_can_elect(&reach));
}

static bool has_unread_writes(const struct chaos *chaos, int code)
{
    struct chaos_doubt doubt;
    return code == EXIT_INCONCLUSIVE ||
           (code == EXIT_DONE && chaos_writes_find_doubt(chaos, &chaos->acked, &doubt));
}

static int read_or_repair(struct chaos *chaos)
{
    if (!may_undo_user_faults(chaos) || !is_known_to_stand_still(chaos->call->view)) {
        int code = read_writes(chaos);
        if (chaos->child.signal != 0 || !has_unread_writes(chaos, code) ||
            !may_undo_user_faults(chaos)) {
            return code;
        }
    }

    int code = undo_user_faults(chaos);
    return chaos_goes_on(chaos, code) ? read_writes(chaos) : code;
}

int chaos_end_early(struct chaos *chaos)
{
    if (!has_writes(chaos)) {
        chaos->is_healed = false; /* A freeze prevents no verdict if nothing has to be read. */
        return chaos_watch(chaos);
    }

    int code = chaos->has_read_back ? EXIT_DONE : read_or_repair(chaos);
    if (!chaos_goes_on(chaos, code)) {
        return code;
    }

    /* The responses of the last second have not been checked yet. */
    chaos->must_judge = true;
    code = chaos_watch(chaos);

    return chaos_goes_on(chaos, code) ? chaos_compare_replicas(chaos) : code;
}
