/* SPDX-License-Identifier: MIT
 *
 * A second kind of node in the simulator, beside two nodes of our Raft. It has only the required
 * functions: it never votes, counts what it gets, and has a timer.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "sim/internal.h"

enum { SECOND = 1000 * 1000, TICK = SECOND / 10, LISTENER = 3 };

struct counts {
    uint32_t starts, ends, appends, ticks, commands;
};

struct listener {
    struct raft_node base;
    struct counts *counts;
    struct raft_comms *comms;
    raft_time now;
    raft_time due;
};

static struct listener *cast(const void *node)
{
    return (struct listener *)node;
}

static struct raft_node *create(void *context, const struct raft_node_options *options,
                                const struct raft_node_ports *ports)
{
    struct listener *self = calloc(1, sizeof *self);
    assert_non_null(self);
    assert_int_equal(options->core.id, LISTENER);
    self->counts = context;
    self->comms = ports->comms;
    return &self->base;
}

static enum raft_error start(struct raft_node *node, raft_time now)
{
    cast(node)->counts->starts++;
    cast(node)->due = now + TICK;
    return raft_comms_start(cast(node)->comms, raft_node_receive, node);
}

static void destroy(struct raft_node *node)
{
    cast(node)->counts->ends++;
    free(node);
}

static void advance(struct raft_node *node, raft_time now)
{
    cast(node)->now = now;
}

static raft_time find_timer(const struct raft_node *node)
{
    return cast(node)->due;
}

static void run(struct raft_node *node)
{
    cast(node)->counts->ticks++;
    cast(node)->due = cast(node)->now + TICK;
}

static void receive(void *node, const struct raft_packet *packet, const struct raft_address *from)
{
    (void)from;
    cast(node)->counts->appends +=
        packet->kind == RAFT_PACKET_MESSAGE && packet->message.type == RAFT_MESSAGE_APPEND;
}

static void submit(struct raft_node *node, const struct raft_session_name *name,
                   struct raft_span command, raft_node_done done, void *context)
{
    (void)name;
    cast(node)->counts->commands++;
    done(context, RAFT_REPLY_NOT_LEADER, 0, command);
}

static void copy_status(const struct raft_node *node, struct raft_node_status *status)
{
    (void)node;
    *status = (struct raft_node_status){.core = {.id = LISTENER}};
}

static const struct raft_node_kind listener_kind = {.create = create,
                                                    .start = start,
                                                    .destroy = destroy,
                                                    .advance = advance,
                                                    .timer = find_timer,
                                                    .run = run,
                                                    .receive = receive,
                                                    .submit = submit,
                                                    .status = copy_status};

static struct raft_sim *start_world(struct counts *counts)
{
    struct raft_sim_options options;
    raft_sim_options_init(&options, 3, 1);
    struct raft_sim *sim = raft_sim_create(&options);
    raft_sim_process(sim, LISTENER)->maker = (struct raft_node_maker){&listener_kind, counts};
    for (raft_id id = 1; id <= 3; id++) {
        raft_sim_start(sim, id);
    }
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    return sim;
}

static void run_second(struct raft_sim *sim)
{
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_null(raft_sim_failure(sim));
}

static void test_two_kinds_share_network_time_and_faults(void **state)
{
    struct counts counts = {0};
    struct raft_node_status status;
    struct raft_sim *sim = start_world(&counts);
    (void)state;
    assert_in_range(raft_sim_leader(sim), 1, 2);
    assert_int_equal(counts.ticks, SECOND / TICK);
    assert_true(counts.appends > 0);
    raft_sim_propose(sim, raft_sim_leader(sim), "a");
    raft_sim_partition(sim, 1 << (LISTENER - 1));
    run_second(sim);
    raft_node_status(raft_sim_node(sim, 1), &status);
    assert_int_equal(status.applied, 2);
    counts.appends = 0;
    run_second(sim);
    assert_int_equal(counts.appends, 0);

    raft_sim_partition(sim, 0);
    raft_sim_crash(sim, LISTENER, 0);
    assert_int_equal(counts.ends, 1);
    raft_sim_start(sim, LISTENER);
    run_second(sim);
    assert_int_equal(counts.starts, 2);
    assert_true(counts.appends > 0);
    raft_sim_destroy(&sim);
    assert_int_equal(counts.ends, 2);
}

static void note_status(void *context, enum raft_reply_status status, raft_index index,
                        struct raft_span result)
{
    (void)index;
    (void)result;
    *(enum raft_reply_status *)context = status;
}

static void test_missing_requests_are_refused(void **state)
{
    struct counts counts = {0};
    struct raft_sim *sim = start_world(&counts);
    struct raft_node *node = raft_sim_node(sim, LISTENER);
    const struct raft_config config = {.count = 0};
    raft_index index = 7;
    (void)state;
    static const char *const verbs[] = {"log",      "campaign", "transfer",
                                        "snapshot", "change",   "poke"};
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        assert_non_null(raft_node_refusal(raft_sim_node(sim, LISTENER), verbs[i]));
        assert_null(raft_node_refusal(raft_sim_node(sim, 1), verbs[i]));
    }
    assert_null(raft_node_refusal(raft_sim_node(sim, LISTENER), "step"));
    assert_int_equal(raft_sim_transfer(sim, LISTENER, 1), RAFT_REFUSAL_UNSUPPORTED);
    assert_int_equal(raft_sim_change(sim, LISTENER, &config), RAFT_REFUSAL_UNSUPPORTED);
    assert_int_equal(raft_node_snapshot(node, 0, &index), RAFT_INVALID);
    assert_int_equal(index, 0);
    assert_string_equal(raft_node_edit(node, &(struct raft_edit){.term = 9}),
                        raft_refusal_text(RAFT_REFUSAL_UNSUPPORTED));
    raft_id leader = raft_sim_leader(sim);
    raft_sim_campaign(sim, LISTENER);
    run_second(sim);
    assert_int_equal(raft_sim_leader(sim), leader);
    raft_sim_destroy(&sim);
}

static void test_missing_reads_and_facts_have_defaults(void **state)
{
    struct counts counts = {0};
    struct raft_sim *sim = start_world(&counts);
    struct raft_node *node = raft_sim_node(sim, LISTENER);
    const struct raft_entry entry = {.type = RAFT_ENTRY_COMMAND, .data = "put", .bytes = 3};
    struct raft_sim_timer timers[RAFT_TIMER_COUNT];
    struct raft_peer_status peers[RAFT_NODES_MAX];
    enum raft_reply_status status = RAFT_REPLY_UNKNOWN;
    (void)state;
    raft_node_query(node, (struct raft_span){"get", 3}, note_status, &status);
    assert_int_equal(status, RAFT_REPLY_NOT_LEADER);
    raft_node_probe(node, note_status, &status);
    assert_int_equal(status, RAFT_REPLY_OK);
    assert_int_equal(counts.commands, 1); /* the query, not the probe */
    assert_int_equal(raft_node_payload(node, &entry).bytes, 3);
    assert_int_equal(raft_node_deadline(node), cast(node)->due);
    assert_int_equal(raft_sim_timers(sim, LISTENER, timers), 0);
    assert_int_equal(raft_node_peers(node, peers), 0);
    assert_int_equal(raft_node_wait(node).kind, RAFT_WAIT_NOTHING);
    assert_int_equal(raft_node_fd(node), -1);
    assert_int_equal(raft_node_tail(node, 1, 1, nullptr, 1) + raft_node_places(node, nullptr) +
                         raft_node_differences(node, nullptr),
                     0);
    assert_int_equal(raft_node_features(node, 1) + raft_node_founding(node), 0);
    assert_string_equal(raft_node_timer_name(node, 0), "timer");
    assert_false(raft_node_pass(node));
    assert_false(raft_node_is_busy(node) || raft_node_is_behind(node) ||
                 raft_node_is_removed(node) || raft_node_is_unregistered(node));
    raft_sim_destroy(&sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_two_kinds_share_network_time_and_faults),
        cmocka_unit_test(test_missing_requests_are_refused),
        cmocka_unit_test(test_missing_reads_and_facts_have_defaults),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
