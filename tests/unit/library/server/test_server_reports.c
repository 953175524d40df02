/* SPDX-License-Identifier: MIT
 *
 * What a server reports about its node: lines, events, files and exit codes. And what it tells its
 * transport about the other nodes. The node and the transport are stubs.
 */
#include "base/file.h"
#include "comms/datagram.h"
#include "server/differences.h"
#include "server/mailbox.h"
#include "server/open.h"
#include "server/resolver.h"
#include "unit/stub_server_fixture.h"

static struct raft_shm_cursor cursor;
static struct raft_shm_event event; /* the last one that count_events() has found */

/* Counts the events of this type since the last call. */
static uint32_t count_events(enum raft_shm_event_type type)
{
    struct raft_shm_event next;
    uint32_t count = 0;
    while (raft_shm_event_next(world.shm, &cursor, &next)) {
        if (next.type == type) {
            event = next;
        }
        count += next.type == type;
    }
    return count;
}

static int start(void **state)
{
    cursor = (struct raft_shm_cursor){.next = 1};
    return start_stub_server(state);
}

/* Compares the beginning of a file; "" = there is no such file. */
static void check_file(const char *name, const char *prefix)
{
    char text[256] = "";
    (void)raft_file_read(path_of(name), text, sizeof text);
    check_prefix(text, prefix);
}

static void tell_difference(struct raft_node_difference difference, const char *line)
{
    TELL(differs, &difference);
    check_lines(line);
    assert_int_equal(count_events(RAFT_SHM_EVENT_CLUSTER), line[0] != '\0');
}

static void note_loss(struct raft_node *node, raft_index lost)
{
    (void)node;
    NOTE("lost %d; ", (int)lost);
}

static void note_difference(struct raft_node *node, raft_index differs)
{
    (void)node;
    NOTE("differs %d; ", (int)differs);
}

static void only_the_own_problems_are_kept_in_files_until_they_end(void **state)
{
    char message[256];
    (void)state;
    tell_difference((struct raft_node_difference){.node = 9, .other = ID, .differs = 4}, "error");
    tell_difference((struct raft_node_difference){.node = 9, .lost = 4}, "error");
    check_file("state_differs", "");
    check_file("data_lost", "");
    for (int round = 0; round < 2; round++) {
        tell_difference((struct raft_node_difference){.node = ID, .lost = 5}, "error");
        tell_difference((struct raft_node_difference){.node = ID, .other = 9, .lost = 6}, "");
        check_file("state_differs", "");
        tell_difference((struct raft_node_difference){.node = ID, .other = 9, .differs = 7},
                        "error");
        check_file("data_lost", "6\n");
        tell_difference((struct raft_node_difference){.node = ID, .lost = 6, .is_over = true},
                        "notice");
        check_file("data_lost", "");
        check_file("state_differs", "7\n");
        tell_difference((struct raft_node_difference){.node = ID, .is_over = true}, "notice");
        check_file("state_differs", "");
    }
    tell_difference((struct raft_node_difference){.node = ID, .other = 9, .differs = 7}, "error");
    raft_shm_cluster_write(world.shm, &(struct raft_shm_cluster){.edited = 1}); /* by `poke` */
    tell_difference((struct raft_node_difference){.node = ID, .other = 9, .differs = 8}, "");
    tell_difference((struct raft_node_difference){.node = ID, .lost = 6}, "");

    stub_kind.recall_loss = note_loss; /* The rest is what a restart does. */
    stub_kind.recall_difference = note_difference;
    raft_node_unobserve(&stub.node, &world.server->differences);
    raft_server_differences_init(world.server);
    check_calls("differs 7; lost 6; ");
    for (int is_new_log = 0; is_new_log < 2; is_new_log++) {
        stub.difference.node = is_new_log ? 0 : ID;
        assert_int_equal(raft_server_differences_start(world.server, message, sizeof message),
                         RAFT_OK);
        check_file("state_differs", is_new_log ? "" : "7\n");
        check_file("data_lost", is_new_log ? "" : "6\n");
    }
}

static void each_failure_has_its_exit_code_and_only_the_first_is_reported(void **state)
{
    static const struct {
        enum raft_error error;
        int exit_code;
        const char *trouble;
    } rows[] = {{RAFT_CORRUPT, RAFT_SHM_EXIT_CORRUPT, " n3 commit_lost\nwhy\n"},
                {RAFT_VERSION, RAFT_SHM_EXIT_CORRUPT, " n3 start_failed\n"},
                {RAFT_INVALID, RAFT_SHM_EXIT_INVARIANT, " n3 log_failed\nwhy\n"},
                {RAFT_IO, RAFT_SHM_EXIT_IO, " n3 log_failed\nwhy\n"}};
    char report[512];
    for (size_t i = 0; i < COUNT(rows); i++) {
        TELL(failed, rows[i].error, "why");
        raft_server_fail(world.server, RAFT_TROUBLE_LOG_FAILED, RAFT_IO, "later");
        assert_int_equal(world.server->exit_code, rows[i].exit_code);
        assert_true(raft_file_read(path_of("errors.txt"), report, sizeof report) > 0);
        check_part(report, rows[i].trouble);
        assert_null(strstr(report, "later"));
        check_file("commit_lost", i == 0 ? "0\nwhy" : "");
        assert_int_equal(end_stub_server(state) + make_stub_server(state), 0);
    }
}

static void a_node_of_an_edited_cluster_shows_that_its_leader_lacks_a_commit(void **state)
{
    struct raft_server_publisher *publisher = &world.server->publisher;
    struct raft_status *core = &stub.status.core;
    (void)state;
    publisher->record.edited = 1;
    core->leader = 2;
    core->commit = 9;
    core->substate = RAFT_SUBSTATE_SYNCED;
    TELL(failed, RAFT_CORRUPT, "why");
    assert_false(world.server->stopping);
    assert_int_equal(raft_server_substate(publisher, core), RAFT_SUBSTATE_OUT_OF_SYNC);
    assert_int_equal(raft_server_find_wait(publisher, core), RAFT_SHM_WAITS_AHEAD);
    core->commit++; /* A snapshot has replaced its log. */
    assert_int_equal(raft_server_substate(publisher, core), RAFT_SUBSTATE_SYNCED);
}

static void other_members_than_the_stored_ones_are_refused_only_for_a_single_founder(void **state)
{
    static const struct {
        uint32_t given, stored, index;
        bool is_unregistered;
        enum raft_error error;
        const char *line;
    } rows[] = {{2, 2, 1, false, RAFT_OK, ""},      {2, 1, 1, false, RAFT_INVALID, ""},
                {2, 1, 1, true, RAFT_OK, "notice"}, {1, 2, 1, false, RAFT_OK, "notice"},
                {2, 1, 2, false, RAFT_OK, ""},      {0, 1, 1, false, RAFT_OK, ""}};
    char message[256];
    (void)state;
    world.server->options.node.config = stub.status.core.config;
    for (size_t i = 0; i < COUNT(rows); i++) {
        world.server->options.node.config.count = rows[i].given;
        stub.status.core.config.count = rows[i].stored;
        stub.status.core.config_index = rows[i].index;
        stub.is_unregistered = rows[i].is_unregistered;
        assert_int_equal(raft_server_differences_start(world.server, message, sizeof message),
                         rows[i].error);
        check_lines(rows[i].line);
    }
}

static void three_drops_without_a_good_message_show_another_key(void **state)
{
    static const struct {
        uint32_t received, key, forged;
        bool differ, is_reported;
    } rows[] = {{1, 9, 0, false, false}, {1, 10, 1, false, false}, {1, 10, 2, true, true},
                {1, 20, 2, true, false}, {2, 30, 2, false, false}, {2, 33, 2, true, true}};
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        stub.counters.received = rows[i].received;
        stub.counters.dropped[RAFT_DROP_KEY] = rows[i].key;
        stub.counters.dropped[RAFT_DROP_FORGED] = rows[i].forged;
        TELL(trace, RAFT_TRACE_TIMEOUT, 0, 0, 0);
        assert_int_equal(world.server->keys.differ, rows[i].differ);
        check_lines(rows[i].is_reported ? "notice: no leader was heard" : "");
    }
    TELL(trace, RAFT_TRACE_SNAPSHOT_DAMAGED, 0, 7, 0);
    check_part(stub.lines, "an entry after 7\n");
    check_lines("error: the stored snapshot is damaged");
    for (int kind = RAFT_WAIT_NOTHING; kind <= RAFT_WAIT_UNUSABLE; kind++) {
        TELL(waits, (&(struct raft_node_wait){(enum raft_wait_kind)kind, 9}));
        check_lines(kind <= RAFT_WAIT_LISTENS || kind == RAFT_WAIT_RECOVERED ? "" : "notice");
        assert_int_equal(count_events(RAFT_SHM_EVENT_CLUSTER), kind == RAFT_WAIT_FOREIGN);
    }
    TELL(waits, (&(struct raft_node_wait){RAFT_WAIT_NOTHING, 0})); /* deletes other_history */
}

static void run_second(raft_time second)
{
    set_clock(NOW + second * 1000000);
    run_turn();
}

static void wait_as_copy(void)
{
    stub.status.core.leader = 0;
    stub.status.core.role = RAFT_ROLE_FOLLOWER;
    stub.is_unregistered = true;
    stub.wait = (struct raft_node_wait){RAFT_WAIT_ABSENT, 9};
}

static void advice_is_logged_once_if_the_wait_lasts(void **state)
{
    (void)state;
    wait_as_copy();
    for (raft_time second = 1; second <= 3; second++) {
        run_second(second);
        check_lines(second == 2 ? "notice: data folders may be older copies" : "");
    }
}

static void trust_once_stays_only_while_the_node_waits_for_its_vote(void **state)
{
    (void)state;
    raft_waits_init(world.server, &(struct raft_server_parts){.host = RAFT_ADVICE_EMBEDDED});
    assert_true(raft_file_replace(path_of("trust_once"), (struct raft_span){"x", 1}, 0));
    wait_as_copy();
    run_second(1);
    run_second(2);
    check_lines("notice: data folders");
    stub.is_unregistered = false;
    run_second(3);
    check_file("trust_once", "x"); /* A restart may follow. */
    run_second(4);
    check_file("trust_once", "");
    check_lines("notice: the unused file trust_once was deleted");
}

static void a_cause_is_reported_once_and_its_end_two_seconds_later(void **state)
{
    static const struct {
        uint32_t ms, sent, refused;
        const char *text;
    } rows[] = {{1, 0, 1, "no message leaves: "},
                {500, 0, 2, nullptr},
                {501, 1, 3, nullptr},
                {2499, 1, 3, nullptr},
                {2500, 1, 3, "messages leave again"},
                {9000, 1, 3, nullptr},
                {9001, 1, 4, "no message leaves: "}};
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        set_clock(NOW + rows[i].ms * 1000);
        stub.counters = (struct raft_comms_counters){
            .sent = rows[i].sent, .refused = rows[i].refused, .refusal = EPERM};
        run_turn();
        assert_int_equal(count_events(RAFT_SHM_EVENT_CAUSE), rows[i].text != nullptr);
        if (rows[i].text != nullptr) {
            check_prefix(event.text, rows[i].text);
        }
    }
}

static void another_version_is_reported_once_for_each_sender(void **state)
{
    static const struct {
        raft_id sender;
        uint32_t version;
        const char *text;
    } rows[] = {{9, 77, "n9 at 127.0.0.9:9 has wire version 77"},
                {9, 77, nullptr},
                {0, 77, "a client at"},
                {9, RAFT_WIRE_VERSION | RAFT_WIRE_SEALED, "n9 at 127.0.0.9:9 has a key"},
                {9, 77, nullptr}};
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        stub.counters.dropped[rows[i].version == 77 ? RAFT_DROP_VERSION : RAFT_DROP_KEY]++;
        stub.counters.other_version = (struct raft_comms_other_version){
            rows[i].version, {.id = rows[i].sender, .host = "127.0.0.9", .port = 9}};
        run_turn();
        assert_int_equal(count_events(RAFT_SHM_EVENT_CLUSTER), rows[i].text != nullptr);
        if (rows[i].text != nullptr) {
            check_prefix(event.text, rows[i].text);
        }
    }
}

static void the_record_says_why_a_folder_has_no_vote(void **state)
{
    static const struct {
        enum raft_wait_kind kind;
        raft_id leader;
        bool is_unregistered;
        uint64_t waiting;
    } rows[] = {{RAFT_WAIT_FOREIGN, 0, false, RAFT_SHM_WAITS_FOREIGN},
                {RAFT_WAIT_FOREIGN, 9, true, 0},
                {RAFT_WAIT_VOTE, 9, true, RAFT_SHM_WAITS_FOR_VOTE},
                {RAFT_WAIT_COPY, 0, false, 0},
                {RAFT_WAIT_COPY, 0, true, RAFT_SHM_WAITS_AS_COPY},
                {RAFT_WAIT_ABSENT, 0, true, RAFT_SHM_WAITS_AS_COPY},
                {RAFT_WAIT_JOINS, 9, true, 0}};
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        stub.wait.kind = rows[i].kind;
        stub.status.core.leader = rows[i].leader;
        stub.is_unregistered = rows[i].is_unregistered;
        run_turn();
        assert_int_equal(world.server->publisher.record.waiting, rows[i].waiting);
    }
}

static void receive_many(uint32_t count)
{
    const struct raft_packet packet = {
        .kind = RAFT_PACKET_MESSAGE, .from = 9, .to = ID, .message.type = RAFT_MESSAGE_READ};
    for (uint32_t i = 0; i < count; i++) {
        stub.receiver(stub.receiver_context, &packet, &(struct raft_address){.bytes = 0});
    }
    run_turn();
}

static void lost_messages_are_reported_once_in_each_freeze(void **state)
{
    const struct raft_shm_node *record = &world.server->publisher.record;
    (void)state;
    for (uint64_t round = 1; round <= 2; round++) {
        raft_shm_freeze_slots(world.shm, 1 << SLOT);
        run_turn();
        assert_int_not_equal(world.server->http->frozen_since, 0);
        receive_many(RAFT_GATE_HELD_MAX);
        assert_int_equal(count_events(RAFT_SHM_EVENT_FREEZE), 0);
        receive_many(1);
        receive_many(1);
        assert_int_equal(count_events(RAFT_SHM_EVENT_FREEZE), 1);
        assert_true(record->held_in == RAFT_GATE_HELD_MAX && record->held_out == 0);
        assert_int_equal(record->held_lost, 2 * round);
        raft_shm_freeze_slots(world.shm, 0);
        run_turn();
        assert_true(record->parked == 0 && record->held_in == 0);
        assert_int_equal(world.server->http->frozen_since, 0);
    }
}

static void set_service(uint32_t slot, struct raft_shm_service service, const char *calls)
{
    raft_shm_service_write(world.shm, slot, &service);
    raft_server_update_peers(world.server);
    check_calls(calls);
}

static void the_transport_follows_the_nodes_of_the_supervisor(void **state)
{
    (void)state;
    stub.place =
        (struct raft_member_place){.id = 9, .endpoint = {.id = 9, .host = "::9", .port = 9}};
    set_service(SLOT, (struct raft_shm_service){.id = ID, .host = "::1", .port = 3}, "");
    set_service(0, (struct raft_shm_service){.id = 9, .host = "::1", .port = 1}, "n9 at ::1:1; ");
    set_service(0, (struct raft_shm_service){.id = 9, .host = "::1", .port = 1}, "");
    set_service(0, (struct raft_shm_service){.id = 9, .host = "::1", .port = 2}, "n9 at ::1:2; ");
    set_service(0, (struct raft_shm_service){.id = 9, .host = "::2", .port = 2}, "n9 at ::2:2; ");
    stub.error = RAFT_LIMIT;
    set_service(0, (struct raft_shm_service){.id = 7, .host = "::2", .port = 2},
                "forget n9; n7 at ::2:2; ");
    check_lines("error: cannot reach n7");
    stub.error = RAFT_OK;
    set_service(1, (struct raft_shm_service){.id = 0}, "n7 at ::2:2; ");
    set_service(0, (struct raft_shm_service){.id = 0}, "forget n7; ");
}

static void update_place(raft_id id, uint16_t port, const char *calls)
{
    stub.place =
        (struct raft_member_place){.id = id, .endpoint = {.id = id, .host = "::1", .port = port}};
    run_turn();
    raft_server_update_peers(world.server);
    check_calls(calls);
}

static void the_transport_follows_the_log_and_the_program(void **state)
{
    struct raft_discovery *discovery = world.server->discovery;
    char text[80];
    (void)state;
    raft_discovery_offer(discovery, &(struct raft_endpoint){.id = 9, .host = "::1", .port = 1});
    check_calls("n9 at ::1:1; ");
    update_place(9, 2, "n9 at ::1:2; ");
    update_place(9, 2, "");
    raft_mailbox_find_endpoint(world.server, 9, text);
    assert_string_equal(text, "[::1]:2");
    assert_int_equal(raft_discovery_endpoints(discovery, 9).endpoint.port, 2);
    assert_int_equal(raft_discovery_endpoints(discovery, 9).http.port, http_place.port); /* moved */
    raft_discovery_offer(discovery, &(struct raft_endpoint){.id = 9, .host = "::1", .port = 3});
    check_calls("n9 at ::1:3; ");
    update_place(ID, 4, "");
    assert_int_equal(raft_discovery_endpoints(discovery, 9).endpoint.port, 3);
    update_place(7, 5, "n7 at ::1:5; ");
    stub.status.core.config = (struct raft_config){1, {{ID, VOTER}}};
    update_place(0, 0, ""); /* The removal may be undone. */
    stub.status.core.config = (struct raft_config){2, {{ID, VOTER}, {11, VOTER}}};
    stub.status.core.config_committed = true;
    update_place(0, 0, "forget n7; ");
    raft_discovery_offer(discovery, &(struct raft_endpoint){.id = 9});
    check_calls("forget n9; ");
}

static void an_address_counts_as_tried_wherever_it_is_in_the_answer(void **state)
{
    struct raft_tried tried = {.count = 0};
    struct raft_resolved answer = {.count = 3};
    struct raft_endpoint endpoints[RAFT_RESOLVED_MAX + 4];
    uint32_t attempt = 4;
    (void)state;
    for (uint32_t i = 0; i < COUNT(endpoints); i++) {
        endpoints[i].port = 1;
        (void)snprintf(endpoints[i].host, sizeof endpoints[i].host, "127.0.0.%u", i + 1);
        assert_true(i > 2 || raft_endpoint_parse(&endpoints[i], &answer.addresses[i]) == RAFT_OK);
    }
    raft_resolver_add_tried(&tried, &(struct raft_endpoint){.host = "name", .port = 1});
    assert_true(raft_resolver_skip_tried(&tried, &answer, &attempt) && attempt == 4);
    for (uint32_t i = 0; i < 4; i++) {
        raft_resolver_add_tried(&tried, &endpoints[1 + i % 2]);
    }
    assert_int_equal(tried.count, 2);
    assert_true(raft_resolver_skip_tried(&tried, &answer, &attempt) && attempt == 6);
    raft_resolver_add_tried(&tried, &endpoints[0]);
    assert_false(raft_resolver_skip_tried(&tried, &answer, &attempt));
    tried.count = 0;
    for (uint32_t i = 3; i < COUNT(endpoints); i++) {
        raft_resolver_add_tried(&tried, &endpoints[i]);
        assert_int_equal(raft_resolver_skip_tried(&tried, &answer, &attempt),
                         i - 2 < RAFT_RESOLVED_MAX);
    }
    assert_int_equal(tried.count, RAFT_RESOLVED_MAX);

    assert_null(raft_resolver_own(&answer, AF_INET)); /* This host has all three. */
    answer.addresses[1] = answer.addresses[0];
    answer.count = 2;
    assert_ptr_equal(raft_resolver_own(&answer, AF_INET), &answer.addresses[0]);
    assert_null(raft_resolver_own(&answer, AF_INET6));
}

static void leadership_goes_only_to_a_node_that_stays(void **state)
{
    static const struct raft_shm_service leaving[] = {
        {.id = 9, .process = RAFT_SHM_PROCESS_UP},
        {.id = 9, .process = RAFT_SHM_PROCESS_PAUSED, .desired_up = 1}};
    struct raft_server *server = world.server;
    (void)state;
    stub.status.core.peers_count = 2;
    stub.status.core.peers[0] =
        (struct raft_peer_status){.id = 9, .match = 5, .heard = NOW, .flags = VOTER};
    stub.status.core.peers[1] =
        (struct raft_peer_status){.id = 7, .match = 4, .heard = NOW, .flags = VOTER};
    stub.refusal = RAFT_REFUSAL_NOT_LEADER;
    for (size_t i = 0; i < COUNT(leaving); i++) {
        raft_shm_service_write(world.shm, 0, &leaving[i]);
        assert_false(raft_handover_on_signal(server));
        check_calls("transfer to n7; ");
    }
    stub.refusal = RAFT_REFUSAL_NONE;
    raft_shm_freeze_slots(world.shm, 1 << SLOT);
    assert_false(raft_handover_on_signal(server));
    raft_shm_freeze_slots(world.shm, 0);
    stub.status.core.transferee = 7;
    assert_true(raft_handover_on_signal(server));
    assert_false(raft_handover_on_signal(server)); /* A second signal ends it at once. */
    check_calls("transfer to n7; ");
    server->handover.transfer_deadline = 1;
    (void)raft_handover_turn(server, 5);
    assert_true(server->stopping);
    server->stopping = false;
    server->handover.phase = RAFT_HANDOVER_TRANSFERRING;
    server->handover.deadline = UINT64_MAX;
    server->handover.transfer_deadline = UINT64_MAX;
    raft_shm_service_write(world.shm, 1, &(struct raft_shm_service){.id = 7});
    (void)raft_handover_turn(server, 5);
    assert_true(server->stopping);
}

static void new_keys_reach_the_transport_and_its_refusal_is_logged(void **state)
{
    static const char *const lines[] = {"", "notice: accepts one key",
                                        "notice: accepts the new key and", ""};
    (void)state;
    for (uint32_t count = 0; count < COUNT(lines); count++) {
        assert_int_equal(raft_server_change_keys(world.server, &(struct raft_keys){.count = count}),
                         lines[count][0] != '\0' ? RAFT_OK : RAFT_INVALID);
        run_turn();
        check_lines(lines[count]);
    }
    check_calls("1 keys; 2 keys; ");
    stub.error = RAFT_INVALID;
    assert_int_equal(raft_server_change_keys(world.server, &(struct raft_keys){.count = 1}),
                     RAFT_OK);
    run_turn();
    check_lines("error: the transport rejected");
    world.server->options.key_file = path_of("missing");
    raft_server_reload_keys(world.server);
    check_lines("error: keeps its key: ");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, start, end_stub_server)
    const struct CMUnitTest tests[] = {
        TEST(only_the_own_problems_are_kept_in_files_until_they_end),
        MADE(each_failure_has_its_exit_code_and_only_the_first_is_reported),
        MADE(a_node_of_an_edited_cluster_shows_that_its_leader_lacks_a_commit),
        MADE(other_members_than_the_stored_ones_are_refused_only_for_a_single_founder),
        TEST(three_drops_without_a_good_message_show_another_key),
        TEST(advice_is_logged_once_if_the_wait_lasts),
        TEST(trust_once_stays_only_while_the_node_waits_for_its_vote),
        TEST(a_cause_is_reported_once_and_its_end_two_seconds_later),
        TEST(another_version_is_reported_once_for_each_sender),
        TEST(the_record_says_why_a_folder_has_no_vote),
        TEST(lost_messages_are_reported_once_in_each_freeze),
        TEST(the_transport_follows_the_nodes_of_the_supervisor),
        TEST(the_transport_follows_the_log_and_the_program),
        cmocka_unit_test(an_address_counts_as_tried_wherever_it_is_in_the_answer),
        TEST(leadership_goes_only_to_a_node_that_stays),
        TEST(new_keys_reach_the_transport_and_its_refusal_is_logged),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
