/* SPDX-License-Identifier: MIT
 *
 * The network, the clocks, the clients and the disk ids of a world do what they are asked
 * to. A fault that is weaker than intended breaks no rule of Raft, so random runs would not notice
 * it.
 */
#include "unit/simulator/sim/sim_world_fixture.h"

static void a_packet_takes_the_time_of_its_link(void **state)
{
    unsigned seen = 0;
    (void)state;
    options.delay_max = MS + 2;
    create();
    for (int i = 0; i < 40; i++) {
        seen |= 1U << (post(3, 1, 0) - MS);
    }
    assert_int_equal(seen, 7);
    raft_sim_link_delay(sim, 1, 2, 7 * MS);
    assert_int_equal(post(1, 2, 5), 7 * MS + 5);
    assert_in_range(post(2, 1, 0), MS, MS + 2);
    raft_sim_link_clog(sim, 1, 2, 20 * MS);
    run_for(MS);
    assert_int_equal(post(1, 2, 0), 20 * MS);
    run_for(14 * MS);
    assert_int_equal(post(1, 2, 0), 22 * MS);
    assert_true(raft_sim_flight_delay(sim, sim->datagrams, 16 * MS));
    assert_int_equal(list_flights(), 2);
    assert_int_equal(flights[0].at, 16 * MS);
    assert_true(flights[0].from == 1 && flights[0].to == 2);
    assert_true(raft_sim_flight_fate(sim, flights[0].number, RAFT_SIM_COPY));
    assert_int_equal(list_flights(), 2);
    assert_true(raft_sim_flight_fate(sim, flights[0].number, RAFT_SIM_LOSE));
    assert_false(raft_sim_flight_delay(sim, flights[0].number, 0));
    assert_int_equal(list_flights(), 1);
    assert_int_equal(flights[0].at, 20 * MS);
}

static void the_binary_value_of_a_client_is_shown_by_its_size(void **state)
{
    bool has_size = false;
    (void)state;
    elect();
    raft_sim_start_workload(sim, &(struct raft_sim_workload){.clients = 3});
    for (int ms = 0; ms < 300; ms++) {
        run_for(MS);
        for (uint32_t i = list_flights(); i > 0; i--) {
            assert_null(strstr(flights[i - 1].text, "\\x00"));
            has_size |= strstr(flights[i - 1].text, " bytes)") != nullptr;
        }
    }
    assert_true(has_size);
}

static void size_and_rate_limit_a_link(void **state)
{
    (void)state;
    create();
    (void)post(1, 2, 0);
    uint32_t bytes = (uint32_t)sim->counts.bytes;
    options.mtu_permille = 1000;
    for (options.mtu_bytes = bytes - 1; options.mtu_bytes <= bytes; options.mtu_bytes++) {
        create();
        assert_int_equal(post(1, 2, 0), options.mtu_bytes == bytes ? MS : 0);
    }
    options.rate = bytes + 100; /* one packet with its headers in each millisecond */
    create();
    for (raft_time i = 1; i <= 301; i++) {
        assert_int_equal(post(1, 2, 0), i * MS + MS);
    }
    assert_int_equal(post(1, 2, 0), 0);
    assert_int_equal(post(2, 1, 0), 2 * MS);
    options.stale_permille = 1000;
    create();
    for (int i = 0; i < 100; i++) {
        (void)post(1, 2, 0);
    }
    assert_in_range(list_flights(), 200 - RAFT_SIM_ARCHIVE, 199);
}

static void each_share_of_the_options_reaches_the_links(void **state)
{
    (void)state;
    options.loss_permille = 100;
    options.duplicate_permille = 200;
    options.far_permille = 250;
    options.corrupt_permille = 500;
    create();
    assert_int_equal(sim->quality.quality[RAFT_LINK_LOSS], RAFT_LINK_SHARE_MAX / 10);
    assert_int_equal(sim->quality.quality[RAFT_LINK_DUP], RAFT_LINK_SHARE_MAX / 5);
    assert_int_equal(sim->quality.quality[RAFT_LINK_REORDER], RAFT_LINK_SHARE_MAX / 4);
    assert_int_equal(sim->quality.quality[RAFT_LINK_CORRUPT], RAFT_LINK_SHARE_MAX / 2);
    raft_sim_calm(sim);
    assert_false(raft_link_is_shaped(&sim->quality));
}

static void packets_wait_for_a_paused_process_until_it_crashes(void **state)
{
    (void)state;
    for (int crashes = 0; crashes < 2; crashes++) {
        create();
        raft_sim_start(sim, 2);
        raft_sim_pause(sim, 2, false);
        for (int i = 0; i <= RAFT_SIM_INBOX; i++) {
            (void)post(1, 2, 0);
        }
        run_for(5 * MS);
        if (crashes) {
            raft_sim_crash(sim, 2, 0);
            raft_sim_start(sim, 2);
            assert_non_null(raft_sim_awake(sim, 2));
            raft_sim_pause(sim, 2, false);
        }
        raft_sim_resume(sim, 2);
        assert_int_equal(list_flights(), crashes ? 0 : RAFT_SIM_INBOX);
        assert_true(crashes || (flights[0].number == 1 && flights[0].at == 5 * MS));
    }
}

static void a_clock_has_its_rate_and_its_jumps(void **state)
{
    (void)state;
    elect();
    struct raft_sim_process *process = raft_sim_process(sim, 3);
    raft_time begin = raft_sim_now(sim);
    raft_sim_clock(sim, 3, 1500, 7);
    run_for(2 * MS);
    assert_int_equal(raft_sim_process_time(process), begin + 3007);
    assert_int_equal(raft_sim_clock_when(&process->clock, begin + 3007, 0), begin + 2000);
    assert_int_equal(raft_sim_clock_when(&process->clock, begin + 3008, 0), begin + 2001);
    assert_int_equal(raft_sim_clock_when(&process->clock, begin + 8, begin + 9), begin + 9);
    raft_sim_clock(sim, 3, 1000, -7);
    for (int is_frozen = 0; is_frozen < 2; is_frozen++) {
        raft_sim_pause(sim, 3, is_frozen);
        run_for(MS);
        raft_sim_resume(sim, 3);
        assert_int_equal(raft_sim_process_time(process), begin + 4000);
    }
    run_for(MS);
    assert_int_equal(raft_sim_process_time(process), begin + 5000);
    raft_sim_clock(sim, 3, 1000, -SECOND);
    assert_int_equal(raft_sim_process_time(process), 0);
}

static void a_lease_on_a_slow_clock_is_found(void **state)
{
    (void)state;
    options.lease_reads = true;
    options.clock_drift_permille = 20;
    elect();
    for (int i = 0; i < 50; i++) { /* The injected clocks keep the contract. */
        sim->workload.periods[RAFT_SIM_FAULT_CLOCK] = SECOND;
        raft_sim_inject_act(sim, RAFT_SIM_FAULT_CLOCK, RAFT_SIM_SINGLE_FAULT);
        assert_in_range(sim->processes[1].clock.rate_permille, 990, 1010);
        assert_int_equal(sim->processes[1].clock.local, raft_sim_now(sim));
    }
    raft_sim_clock(sim, 2, 1, 0);
    raft_sim_partition(sim, 2);
    raft_sim_run(sim, SECOND);
    assert_string_equal(raft_sim_failure_check(sim), "linearizability");
    assert_non_null(
        strstr(raft_sim_failure(sim), "n2 serves a lease read as of entry 1, but entry 2 is"));
}

/* Runs until a client sends a request, and takes it from the network. */
static struct raft_packet take_request(void)
{
    struct raft_packet packet;
    while (list_flights() == 0) {
        assert_true(raft_sim_step(sim, 100 * SECOND));
    }
    size_t place = 0;
    while (raft_sim_queue_at(&sim->queue, place)->kind != RAFT_SIM_EVENT_DATAGRAM) {
        place++;
    }
    assert_true(raft_sim_datagram_unpack(raft_sim_queue_at(&sim->queue, place)->datagram, &packet,
                                         nullptr));
    assert_true(raft_sim_flight_fate(sim, flights[0].number, RAFT_SIM_LOSE));
    return packet;
}

static void a_client_has_a_default_timeout(void **state)
{
    (void)state;
    create();
    raft_sim_start_workload(sim, &(struct raft_sim_workload){.clients = 1});
    (void)take_request();
    raft_time sent = raft_sim_now(sim);
    (void)take_request();
    assert_int_equal(raft_sim_now(sim), sent + 2 * options.election_timeout);
}

static void an_id_without_a_node_has_no_status(void **state)
{
    struct raft_node_status status;
    (void)state;
    create();
    assert_false(raft_sim_status(sim, 0, &status));
    assert_false(raft_sim_status(sim, options.nodes + 1, &status));
}

static void a_client_repeats_a_command_until_it_knows_the_outcome(void **state)
{
    (void)state;
    create();
    sim->started_max = 2; /* The client does not choose n3 by itself. */
    raft_sim_start_workload(sim, &(struct raft_sim_workload){.clients = 1, .client_timeout = T});
    assert_int_equal(take_request().request.seq, 1);
    raft_time sent = raft_sim_now(sim);
    raft_sim_client_reply(sim, 0, 1, &(struct raft_reply){.seq = 2, .status = RAFT_REPLY_EXPIRED});
    assert_int_equal(take_request().request.seq, 1);
    assert_int_equal(raft_sim_now(sim), sent + T);
    raft_sim_client_reply(
        sim, 0, 1,
        &(struct raft_reply){.seq = 1, .status = RAFT_REPLY_NO_LEADER, .leader = 3, .index = 9});
    struct raft_packet again = take_request();
    assert_true(again.to == 3 && again.request.seq == 1 && again.request.known == 0);
    raft_sim_clients_rest(sim, true);
    for (int copy = 0; copy < 2; copy++) {
        raft_sim_client_reply(sim, 0, 3,
                              &(struct raft_reply){.seq = 1, .status = RAFT_REPLY_EXPIRED});
    }
    run_for(SECOND);
    assert_true(sim->counts.refused == 1 && sim->counts.unknown == 1 && sim->counts.answered == 0);
    assert_int_equal(sim->counts.packets, 3);
    raft_sim_clients_rest(sim, false);
    again = take_request();
    assert_true(again.to != 3 && again.request.seq == 2 && again.request.known == 9);
}

static void healed_nodes_must_agree(void **state)
{
    (void)state;
    for (uint64_t set = 3; set <= 7; set += 4) {
        elect();
        raft_sim_heal(sim, 7);
        assert_true(raft_sim_is_settled(sim, 6));
        assert_false(raft_sim_is_settled(sim, 5)); /* Their leader is outside. */
        raft_sim_link_hold(sim, 2, 3, RAFT_MESSAGE_APPEND);
        raft_sim_propose(sim, 2, "a");
        run_for(MS / 2);
        assert_false(raft_sim_is_settled(sim, 2));
        run_for(T / 2);
        raft_sim_pause(sim, 1, false);
        assert_false(raft_sim_is_settled(sim, 3));
        raft_sim_resume(sim, 1);
        assert_int_equal(raft_sim_is_settled(sim, set), set == 3);
        sim->audit->without = RAFT_SIM_UNCHECKED; /* The world compares the nodes itself. */
        raft_sim_demand(sim, set);
        assert_int_equal(raft_sim_failure(sim) == nullptr, set == 3);
    }
    assert_string_equal(raft_sim_failure_check(sim), "liveness");
    elect();
    raft_sim_heal(sim, 7);
    run_for(T);
    raft_sim_demand(sim, 7); /* They have committed nothing since then. */
    assert_non_null(raft_sim_failure(sim));
}

static void empty_disks_have_no_vote_and_may_not_found_a_second_cluster(void **state)
{
    (void)state;
    options.nodes = 4;
    for (options.founding = RAFT_SIM_FOUNDING_GIVEN; options.founding <= RAFT_SIM_FOUNDING_ALL;
         options.founding++) {
        create();
        for (raft_id id = 1; id <= 4; id++) {
            raft_sim_start(sim, id);
        }
        run_for(SECOND);
        assert_true(raft_sim_is_founded(sim) && raft_sim_unregistered(sim) == 0);
        for (raft_id id = 1; id <= 3; id++) {
            assert_int_equal(raft_sim_inject_may_lose(sim, 4), id == 1);
            raft_sim_wipe(sim, id);
            assert_int_equal(raft_sim_unregistered(sim), (1U << id) - 1);
            assert_int_equal(raft_sim_without_founding(sim), (1U << id) - 1);
            assert_false(raft_sim_is_copy(sim, id) || sim->has_forgotten);
            raft_id enough = options.founding == RAFT_SIM_FOUNDING_MAJORITY ? 2 : 3;
            assert_int_equal(raft_sim_could_found_again(sim, 4),
                             options.founding != RAFT_SIM_FOUNDING_GIVEN && id >= enough);
        }
        raft_sim_inject_empty(sim, 4);
        assert_int_equal(raft_sim_without_founding(sim), 7);
    }
}

static void a_process_knows_only_the_addresses_that_it_has_learnt(void **state)
{
    (void)state;
    options.nodes = 5;
    options.voters = 3;
    elect();
    struct raft_sim_process *process = raft_sim_process(sim, 3);
    assert_true(raft_sim_addresses_has(process, 1) && !raft_sim_addresses_has(process, 4));
    raft_sim_inject_add_member(sim);
    run_for(T);
    assert_true(raft_sim_addresses_has(process, 4) && !raft_sim_addresses_has(process, 5));
    struct raft_config target = {.count = 0};
    raft_config_voters(&target, 3);
    (void)raft_config_set(&target, 1, 0);
    assert_int_equal(raft_sim_change(sim, 2, &target), RAFT_REFUSAL_NONE);
    run_for(T);
    assert_true(raft_sim_addresses_has(process, 1) && !raft_sim_addresses_has(process, 4));
    process->listed = 5;
    raft_sim_addresses_reload(process);
    assert_true(raft_sim_addresses_has(process, 5));
}

static void a_minority_begins_with_a_log(void **state)
{
    raft_term terms[8];
    unsigned seen = 0;
    (void)state;
    options.nodes = 6;
    for (options.seed = 1; options.seed <= 20; options.seed++) {
        create();
        raft_sim_draw_start_states(sim);
        unsigned with_log = 0;
        for (raft_id id = 1; id <= 6; id++) {
            uint32_t count = raft_sim_log(sim, id, terms, 8);
            with_log += count > 0;
            assert_true(count == 0 ||
                        raft_sim_process(sim, id)->facts->disk.term >= terms[count - 1]);
        }
        seen |= 1U << with_log;
    }
    assert_int_equal(seen, 6);
}

/* Makes the follower n1 report something that a correct node never does. */
static void report_wrongly(const struct raft_node_observer *node, size_t how)
{
    const struct raft_entry entry = {.index = 5, .term = 1, .type = RAFT_ENTRY_NOOP};
    struct raft_message message = {.type = RAFT_MESSAGE_VOTE, .from = 1, .to = 3, .term = 1};
    switch (how) {
    case 0:
        node->role(node->context, RAFT_ROLE_CANDIDATE, RAFT_ROLE_LEADER, 1);
        break;
    case 1:
        node->leader(node->context, 0, 0);
        break;
    case 2:
        node->promise(node->context, 2, 0, 0);
        break;
    case 3:
        node->promise(node->context, 1, 3, 0);
        break;
    case 4:
        node->promise(node->context, 1, 2, 2);
        break;
    case 5:
        node->message(node->context, true, &message);
        break;
    case 6:
        node->truncated(node->context, 1);
        break;
    case 7:
        node->commit(node->context, 2, 1);
        break;
    case 8:
        node->applied(node->context, &entry, 0);
        break;
    case 9:
        node->failed(node->context, RAFT_FULL, "why");
        break;
    case 10:
        node->removed(node->context, 0);
        break;
    default:
        node->waits(node->context, &(struct raft_node_wait){.kind = RAFT_WAIT_FOREIGN});
        break;
    }
}

static void each_report_of_a_node_reaches_its_checker(void **state)
{
    static const char *const checkers[] = {"election safety",
                                           "monotone",
                                           "durable promises",
                                           "one vote",
                                           "durable promises",
                                           "one vote",
                                           "commitment",
                                           "commitment",
                                           "state-machine safety",
                                           "world",
                                           "world",
                                           "world"};
    (void)state;
    for (size_t i = 0; i < sizeof checkers / sizeof checkers[0]; i++) {
        elect();
        report_wrongly(&raft_sim_process(sim, 1)->observer, i);
        assert_non_null(raft_sim_failure(sim));
        assert_string_equal(raft_sim_failure_check(sim), checkers[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_packet_takes_the_time_of_its_link),
        TEST(the_binary_value_of_a_client_is_shown_by_its_size),
        TEST(size_and_rate_limit_a_link),
        TEST(each_share_of_the_options_reaches_the_links),
        TEST(packets_wait_for_a_paused_process_until_it_crashes),
        TEST(a_clock_has_its_rate_and_its_jumps),
        TEST(a_lease_on_a_slow_clock_is_found),
        TEST(a_client_repeats_a_command_until_it_knows_the_outcome),
        TEST(a_client_has_a_default_timeout),
        TEST(an_id_without_a_node_has_no_status),
        TEST(healed_nodes_must_agree),
        TEST(empty_disks_have_no_vote_and_may_not_found_a_second_cluster),
        TEST(a_process_knows_only_the_addresses_that_it_has_learnt),
        TEST(a_minority_begins_with_a_log),
        TEST(each_report_of_a_node_reaches_its_checker),
    };
    return cmocka_run_group_tests(tests, reset, nullptr);
}
