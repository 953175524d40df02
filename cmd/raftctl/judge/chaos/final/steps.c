/* SPDX-License-Identifier: MIT */
#include "chaos/final/steps.h"

#include <inttypes.h>

#include "chaos/act.h"
#include "chaos/final/liveness.h"
#include "chaos/random/apply.h"
#include "chaos/setup.h"
#include "chaos/watch.h"
#include "review/replicas.h"

enum { TRANSFERS = 2 }; /* The second one begins at a leader that a transfer has made. */
enum { TRANSFER_MS = 2000, TRANSFER_TIMEOUTS = 2 }; /* Their sum is the time limit of each. */
enum { REST_MS = 1500 };                            /* for the probes to read one state twice */

static bool has_step(const struct chaos *chaos, const struct raft_recipe_step *step)
{
    return chaos_runs_servers(chaos) && step->source != RAFT_RECIPE_NONE;
}

/* A correct server may refuse or abandon a transfer, but it must work afterwards. */
static int test_transfers(struct chaos *chaos)
{
    int code = EXIT_DONE;
    for (uint32_t i = 0; i < TRANSFERS && chaos_goes_on(chaos, code); i++) {
        uint64_t ms = TRANSFER_MS + TRANSFER_TIMEOUTS * chaos_timeout_ms(chaos);
        if (chaos_act(chaos, "transfer --timeout %" PRIu64 "ms", ms) == EXIT_DONE) {
            chaos->transfers++;
        }

        code = chaos_demand_work(chaos);
    }
    return code;
}

/* Only one node takes a snapshot, so that its restored state is compared with complete ones. */
static int test_snapshot(struct chaos *chaos)
{
    raft_id id = chaos->call->view->leader;
    if (chaos_node_bit(chaos, id) == 0) {
        id = chaos->before.nodes.ids[0];
    }

    if (chaos_act(chaos, "snapshot n%u", id) != EXIT_DONE) {
        return EXIT_DONE; /* The command has printed why, and the report says what is missing. */
    }
    chaos->has_snapshot = true;

    if ((chaos_choose_faults(chaos) & RAFT_FAULT_BIT(CRASH)) == 0) {
        return EXIT_DONE;
    }

    chaos->next =
        (struct chaos_fault){.kind = RAFT_FAULT_CRASH, .nodes = chaos_node_bit(chaos, id)};
    int code = chaos_make_next(chaos);
    if (chaos_goes_on(chaos, code)) {
        code = chaos_revive_nodes(chaos, true);
        chaos->has_restored = code == EXIT_DONE;
    }
    return chaos_goes_on(chaos, code) ? chaos_demand_work(chaos) : code;
}

int chaos_test_steps(struct chaos *chaos)
{
    if (!chaos_runs_servers(chaos) || chaos_is_passive(chaos)) {
        return EXIT_DONE;
    }

    int code = EXIT_DONE;
    if (has_step(chaos, &chaos->recipe->transfer) && chaos->before.nodes.count > 1) {
        code = test_transfers(chaos);
    }
    if (has_step(chaos, &chaos->recipe->snapshot) && chaos_goes_on(chaos, code)) {
        code = test_snapshot(chaos);
    }
    return code;
}

/* Returns the applied index that all running nodes show, or 0. */
static raft_index find_common_index(const struct raft_view *view)
{
    raft_index common = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (!raft_view_is_up(node)) {
            continue;
        }

        if (!raft_view_knows(node, RAFT_KNOWN_APPLIED) ||
            (common != 0 && node->node.applied != common)) {
            return 0;
        }
        common = node->node.applied;
    }
    return common;
}

/* The probes compare their digests while the applied index stands still. */
static int await_rest(struct chaos *chaos)
{
    uint64_t end_ms = chaos_now_ms(chaos) + chaos_recovery_ms(chaos);
    uint64_t since_ms = chaos_now_ms(chaos);
    raft_index index = 0;
    int code = EXIT_DONE;
    while (chaos_goes_on(chaos, code) && chaos_now_ms(chaos) < end_ms &&
           chaos_now_ms(chaos) < since_ms + REST_MS) {
        code = chaos_watch(chaos);

        raft_index former = index;
        index = find_common_index(chaos->call->view);
        if (index == 0 || index != former) {
            since_ms = chaos_now_ms(chaos);
        }
    }
    return code;
}

static const char *explain_no_steps(const struct chaos *chaos)
{
    if (chaos_is_passive(chaos)) {
        return "--faults none requests none";
    }
    return chaos->ends_early ? "the run ended early" : nullptr;
}

int chaos_compare_replicas(struct chaos *chaos)
{
    if (!chaos_runs_servers(chaos)) {
        return EXIT_DONE;
    }

    bool has_digest = raft_recipe_has_digest(chaos->recipe);
    bool has_hash = has_step(chaos, &chaos->recipe->hash);
    if (!has_digest && !has_hash) {
        return EXIT_DONE;
    }

    chaos_writers_stop(&chaos->writers);
    if (chaos->clients != nullptr) {
        chaos_clients_pause(chaos->clients);
    }

    /* The replicas come to rest only if all nodes are connected. */
    bool can_rest = !chaos->ends_early || !chaos->is_excused;
    int code = has_digest && can_rest ? await_rest(chaos) : EXIT_DONE;
    if (!has_hash || !chaos_goes_on(chaos, code)) {
        return code;
    }

    replicas_check(chaos->call, REPLICAS_PATIENTLY, &chaos->checks);
    return chaos_watch(chaos);
}

const char *chaos_explain_no_snapshot(const struct chaos *chaos)
{
    if (chaos->kind != RAFT_KIND_SERVER || !chaos_has_data(chaos->recipe) || chaos->has_restored) {
        return nullptr;
    }

    if (explain_no_steps(chaos) != nullptr) {
        return explain_no_steps(chaos);
    }

    if (!has_step(chaos, &chaos->recipe->snapshot)) {
        return "none was requested, and a run is too short for most servers to take one; add a "
               "snapshot step to the recipe, or make the server take one every 10 entries";
    }
    return chaos->has_snapshot ? "a snapshot was taken, but its node was not restarted"
                               : "the snapshot step has not succeeded";
}

const char *chaos_explain_no_transfer(const struct chaos *chaos)
{
    if (!chaos_runs_servers(chaos) || !has_step(chaos, &chaos->recipe->transfer)) {
        return nullptr;
    }
    if (chaos->transfers > 0) {
        return nullptr;
    }
    return explain_no_steps(chaos) != nullptr ? explain_no_steps(chaos)
                                              : "no transfer has succeeded";
}
