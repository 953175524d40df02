/* SPDX-License-Identifier: MIT
 *
 * Tests whether the nodes show one leader.
 */
#include "chaos/leader.h"

#include "chaos/user_faults.h"
#include "chaos/waiting.h"
#include "chaos/watch.h"

bool chaos_has_rivals(const struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    uint32_t leaders = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (raft_view_has_role(&view->nodes[i], RAFT_ROLE_LEADER)) {
            leaders++;
        }
    }
    return chaos_runs_servers(chaos) && leaders > 1;
}

bool chaos_has_one_leader(const struct chaos *chaos)
{
    return chaos->call->view->leader != 0 && !chaos_has_rivals(chaos);
}

int chaos_doubt_rivals(const struct chaos *chaos)
{
    char states[CHAOS_STATES_BYTES];
    chaos_describe_nodes(chaos, UINT64_MAX, states, sizeof states);
    return complain(chaos->call, EXIT_INCONCLUSIVE,
                    "INCONCLUSIVE: several nodes of the %s claim to be the leader (%s): %s",
                    chaos_name_cluster(chaos), states, CHAOS_RIVALS_ADVICE);
}

/* Any running node of an application may lead, unless it says otherwise. */
static bool may_have_rivals(const struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    for (uint32_t i = 0; i < view->nodes_count && !chaos_has_votes(chaos); i++) {
        if (raft_view_is_up(&view->nodes[i]) &&
            !raft_view_knows(&view->nodes[i], RAFT_KNOWN_ROLE)) {
            return true;
        }
    }
    return chaos_has_rivals(chaos);
}

int chaos_outwait_rivals(struct chaos *chaos, uint64_t ms)
{
    uint64_t end_ms = chaos_now_ms(chaos) + ms;
    struct chaos_waiting waiting = chaos_waiting_begin(chaos, "a former leader to step down");
    int code = EXIT_DONE;

    while (chaos_goes_on(chaos, code) && may_have_rivals(chaos)) {
        uint64_t now_ms = chaos_now_ms(chaos);
        if (now_ms >= end_ms) {
            break;
        }

        chaos_waiting_announce(chaos, &waiting, end_ms - now_ms);
        code = chaos_watch(chaos);
    }
    return code;
}

int chaos_demand_one_leader(struct chaos *chaos)
{
    char text[CHAOS_USER_FAULT_BYTES];

    /* A fault of the user may keep a former leader from learning of its successor. */
    if (!chaos_has_rivals(chaos) || chaos_user_faults_find(chaos, CHAOS_SEVERE_FAULTS, text)) {
        return EXIT_DONE;
    }

    int code = chaos_outwait_rivals(chaos, chaos_leader_patience_ms(chaos));
    if (!chaos_goes_on(chaos, code)) {
        return code;
    }
    return chaos_has_rivals(chaos) ? chaos_doubt_rivals(chaos) : EXIT_DONE;
}
