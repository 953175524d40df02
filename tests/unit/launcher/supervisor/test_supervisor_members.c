/* SPDX-License-Identifier: MIT
 *
 * How a supervisor follows the members, and what that means for faults, breakpoints and freezes.
 */
#include "shm/cause.h"
#include "unit/launcher/supervisor/children_fixture.h"

/* Makes a record with committed members. Each letter is for one of the four nodes: voter, learner,
 * joining, old voter, or none. */
static struct raft_shm_node with_members(const char *letters, raft_index index)
{
    static const uint32_t flags[128] = {['v'] = RAFT_MEMBER_VOTER,
                                        ['l'] = RAFT_MEMBER_LEARNER,
                                        ['j'] = RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING,
                                        ['o'] = RAFT_MEMBER_OLD_VOTER};
    struct raft_shm_node record = {.config_index = index, .config_committed = 1};
    for (int i = 0; i < NODES; i++) {
        assert_true(raft_config_set(&record.config, node_ids[i], flags[(int)letters[i]]));
    }
    return record;
}

/* Compares cluster.json with the first letters of its kinds of member. */
static void expect_stored(const char *letters, raft_index index)
{
    static struct raft_spec spec;
    char path[PATH_MAX];
    char found[RAFT_NODES_MAX + 1] = "";
    raft_paths_spec(&supervisor.paths, path, sizeof path);
    assert_int_equal(raft_spec_read(path, &spec, message, sizeof message), RAFT_OK);
    for (uint32_t i = 0; i < spec.nodes_count; i++) {
        found[i] = raft_spec_member_name(spec.nodes[i].member)[0];
    }
    assert_string_equal(found, letters);
    assert_int_equal(spec.members_index, index);
}

static void expect_copied(raft_id id, struct raft_shm_node record, const char *letters,
                          raft_index index)
{
    publish(id, record);
    raft_members_copy(&supervisor);
    expect_stored(letters, index);
}

static void only_newer_committed_members_are_copied(void **state)
{
    (void)state;
    run(5);
    run(7);
    supervisor.spec.nodes[3].member = RAFT_SPEC_NEW;
    expect_copied(5, with_members("vvl-", 10), "vvln", 10);
    struct raft_shm_event event = expect_event(RAFT_SHM_EVENT_CLUSTER, RAFT_SHM_CHANGE_MEMBER, 7);
    assert_int_equal(event.data.member_was, RAFT_MEMBER_VOTER);
    assert_int_equal(event.data.member_now, RAFT_MEMBER_LEARNER);
    expect_no_event();

    struct raft_shm_node record = with_members("-vvj", 20);
    expect_copied(2, record, "vvln", 10); /* n2 is down. */
    record.config_committed = 0;
    expect_copied(7, record, "vvln", 10);
    record.config_committed = 1;
    record.unknown = RAFT_SHM_SILENT;
    expect_copied(7, record, "vvln", 10);
    expect_copied(7, with_members("ovvj", 20), "vvln", 10);
    expect_copied(7, with_members("-vvj", 10), "vvln", 10);
    expect_copied(7, with_members("----", 20), "vvln", 10);
    publish(7, with_members("vvll", 15));
    expect_copied(5, with_members("-vvj", 20), "gvvj", 20);
    expect_copied(5, with_members("-vvj", 21), "gvvj", 21);
}

static void only_a_recovered_leader_lowers_the_index(void **state)
{
    static const struct {
        const char *members;
        uint32_t role;
        bool is_copied;
    } rows[] = {{"lvll", RAFT_ROLE_FOLLOWER, false},
                {"lvl-", RAFT_ROLE_LEADER, false},
                {"lvlv", RAFT_ROLE_LEADER, false},
                {"vlll", RAFT_ROLE_LEADER, false},
                {"lvll", RAFT_ROLE_LEADER, true}};
    (void)state;
    run(5);
    run(7);
    expect_copied(7, with_members("vvvv", 20), "vvvv", 20); /* n7 has no leader. */
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_shm_node record = with_members(rows[i].members, 4);
        record.role = rows[i].role;
        record.leader = 5;
        expect_copied(5, record, rows[i].is_copied ? "lvll" : "vvvv", rows[i].is_copied ? 4 : 20);
    }
}

static void a_recovered_leader_counts_as_soon_as_it_has_the_role(void **state)
{
    (void)state;
    run(5);
    expect_copied(5, with_members("vvvv", 20), "vvvv", 20);

    struct raft_shm_node record = with_members("lvll", 4);
    record.role = RAFT_ROLE_LEADER;
    record.leader = 0;
    expect_copied(5, record, "lvll", 4);
}

static void the_members_are_polled_while_a_change_is_possible(void **state)
{
    uint64_t now = raft_clock_ms();
    (void)state;
    run(5);
    assert_int_equal(raft_members_next(&supervisor, now), 0);
    ask("'member', 'op': 'touch', 'id': 8, 'text': 'member demote n8', 'pid': 77");
    expect_answer("'seq':1");
    struct raft_shm_event event = expect_event(RAFT_SHM_EVENT_COMMAND, 0, 0);
    assert_string_equal(event.text, "member demote n8");
    assert_int_equal(event.command.pid, 77);
    assert_int_equal(raft_members_next(&supervisor, now), now);
    publish(5, with_members("vvvl", 10));
    raft_members_poll(&supervisor, now);
    publish(5, with_members("vvvj", 11));
    raft_members_poll(&supervisor, now + 999);
    expect_stored("vvvl", 10);
    assert_int_equal(raft_members_next(&supervisor, now + 59999), now + 1000);
    assert_int_equal(raft_members_next(&supervisor, now + 60000), 0);

    ask("'member', 'op': 'settle', 'id': 8, 'want': 'joining', 'timeout_ms': 1");
    expect_answer(nullptr);
    assert_int_equal(raft_members_next(&supervisor, now + 60000), now + 60020);
    raft_members_poll(&supervisor, now);
    expect_answer("'ok':true");
    assert_int_not_equal(raft_members_next(&supervisor, now + 60000), 0); /* n8 is joining. */

    publish(5, with_members("vvvv", 12));
    ask("'down'");
    expect_stored("vvvv", 12);
    assert_true(raft_shm_cluster_read(supervisor.shm, &supervisor.record));
    assert_int_equal(supervisor.record.going_down, 1);
    assert_int_equal(raft_members_next(&supervisor, now), 0);
}

static void a_frozen_cluster_keeps_its_members(void **state)
{
    (void)state;
    assert_true(raft_shm_freeze(supervisor.shm));
    ask("'member', 'op': 'add'");
    expect_answer("'exit':5");
    ask("'member', 'op': 'touch', 'id': 5");
    expect_answer("'exit':5");
    ask("'member', 'op': 'settle', 'id': 5, 'want': 'voter', 'timeout_ms': 1");
    expect_answer("'ok':true");
    ask("'member', 'op': 'settle', 'id': 5, 'want': 'boss', 'timeout_ms': 1");
    expect_answer("'exit':2");
    ask("'member', 'op': 'settle', 'id': 5, 'want': 'voter'");
    expect_answer("'exit':2");
}

static void a_node_that_leaves_frees_all_that_it_had(void **state)
{
    struct raft_child *child = run(5);
    int port = child->reserved[RAFT_RESERVE_HTTP];
    struct raft_shm_node record;
    (void)state;
    ask("'partition', 'kind': 'cut', 'rows': ['10']"); /* n5>n7 */
    expect_answer("'f1'");
    ask("'partition', 'kind': 'cut', 'rows': ['0', '10'], 'add': true"); /* n8>n7 */
    expect_answer("'f2'");
    ask("'break', 'op': 'add', 'point': 'before-send', 'nodes': [5]");
    expect_answer("'b1'");
    ask("'break', 'op': 'add', 'point': 'before-send', 'nodes': [5, 7], 'peers': [5, 8]");
    expect_answer("'b2'");
    raft_shm_freeze_slots(supervisor.shm, 1 << 0 | 1 << 4);
    publish(5, with_members("v-vv", 10));
    raft_members_expect(&supervisor);
    raft_members_poll(&supervisor, raft_clock_ms());
    expect_stored("vgvv", 10);
    assert_true(has_got(child, SIGTERM));
    raft_child_start(&supervisor, child);
    assert_false(child->desired_up);

    end_with(child, 0);
    run(8);
    publish(8, with_members("v-vv", 10));
    skip_events();
    raft_members_poll(&supervisor, raft_clock_ms());
    expect_stored("vvv", 10);
    assert_int_equal(expect_event(RAFT_SHM_EVENT_FAULT, RAFT_SHM_CHANGE_NODE_LEFT, 0).fault.id, 1);
    assert_int_equal(expect_event(RAFT_SHM_EVENT_BREAK, RAFT_SHM_CHANGE_NODE_LEFT, 0).breakpoint.id,
                     1);
    assert_string_equal(expect_event(RAFT_SHM_EVENT_CLUSTER, 0, 5).text,
                        "n5 has left: its place (slot 0) is free");
    assert_true(supervisor.breaks.list[1].nodes == 1 << 4 && supervisor.breaks.list[1].peers == 2);
    assert_int_equal(raft_shm_frozen_slots(supervisor.shm), 1 << 4);
    assert_true(supervisor.children_count == 3 && supervisor.children[2].id == 8);
    assert_true(has_got(child_of(8), SIGUSR1));
    assert_int_equal(fcntl(port, F_GETFD), -1);
    (void)raft_shm_node_read(supervisor.shm, 0, &record);
    assert_int_equal(record.id, 0);
    shell("test ! -e n5.new");
}

static void nothing_changes_while_the_file_cannot_be_written(void **state)
{
    raft_id id = 0;
    (void)state;
    shell("mkdir cluster.json.new");
    assert_int_not_equal(
        raft_members_add(&supervisor, &(struct raft_spec_node){0}, &id, message, 256), RAFT_OK);
    assert_int_not_equal(raft_members_remove(&supervisor, 7, message, 256), RAFT_OK);
    publish(7, (struct raft_shm_node){.edited = 1});
    raft_time_note_edits(&supervisor);
    supervisor.spec.nodes[0].member = RAFT_SPEC_GONE;
    raft_members_poll(&supervisor, raft_clock_ms());
    assert_true(supervisor.spec.next_id == 9 && supervisor.children_count == NODES);
    assert_true(raft_members_find(&supervisor, 7) == RAFT_SPEC_VOTER && !supervisor.spec.edited);
    expect_no_event();
    shell("test ! -e n9.new && rmdir cluster.json.new");

    assert_true(raft_shm_freeze(supervisor.shm));
    ask("'thaw'");
    shell("grep -q '\"edited\": true' cluster.json");
    assert_true(raft_shm_cluster_read(supervisor.shm, &supervisor.record));
    assert_int_equal(supervisor.record.edited, 1);
    skip_events();
    raft_time_note_edits(&supervisor);
    expect_no_event();
}

static void the_faults_of_the_file_are_made_once_and_hold_for_a_new_node(void **state)
{
    struct raft_spec *spec = &supervisor.spec;
    const struct raft_link lossy = {.quality[RAFT_LINK_LOSS] = 5};
    raft_id id = 0;
    (void)state;
    spec->faults[0] = (struct raft_spec_fault){.links = "n3>n2", .link = lossy}; /* n3 has left. */
    spec->faults[1] = spec->faults[2] = (struct raft_spec_fault){.links = "n7>n2", .link = lossy};
    spec->faults[3] = (struct raft_spec_fault){.links = "n8", .link = lossy};
    spec->faults_count = 4;
    raft_fault_begin(&supervisor);
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(expect_event(RAFT_SHM_EVENT_FAULT, RAFT_SHM_CHANGE_MADE, 0).seq,
                         supervisor.faults.list[i].since);
    }
    assert_int_equal(supervisor.faults.list[0].row[4], 1 << 3);
    assert_int_equal(raft_faults_heal(&supervisor.faults, 1, 0), 1);
    raft_fault_begin(&supervisor);
    assert_int_equal(expect_event(RAFT_SHM_EVENT_FAULT, RAFT_SHM_CHANGE_MADE, 0).fault.id, 4);
    expect_no_event();

    assert_int_equal(raft_members_add(&supervisor, &(struct raft_spec_node){0}, &id, message, 256),
                     RAFT_OK);
    assert_int_equal(expect_event(RAFT_SHM_EVENT_CLUSTER, RAFT_SHM_CHANGE_EXTENDED, 9).fault.id, 3);
    expect_event(RAFT_SHM_EVENT_PROCESS, 0, 9);
    expect_stored("vvvvn", 0);
    assert_int_equal(child_of(9)->slot, 2);
}

static void a_fault_of_the_file_with_a_long_rule_matches_only_itself(void **state)
{
    struct raft_spec_fault *wanted = &supervisor.spec.faults[0];
    struct raft_fault *made = &supervisor.faults.list[0];
    char link[RAFT_LINK_TEXT];
    (void)state;
    *wanted = (struct raft_spec_fault){
        .links = "n7,n7,n7,n7,n7,n7,n7,n7,n7,n7,n7,n7,n7,n7,n7,n7,n7,n7,n7,n7>n2"};
    for (uint32_t i = 0; i < RAFT_LINK_QUALITY_COUNT; i++) {
        wanted->link.quality[i] = 111111;
    }
    supervisor.spec.faults_count = 1;
    raft_fault_begin(&supervisor);
    raft_fault_begin(&supervisor);
    assert_string_equal(made->rule, "");
    raft_link_text(&wanted->link, link, sizeof link);
    /* Earlier versions store the truncated rule. */
    assert_true(snprintf(made->rule, sizeof made->rule, "link %s %s", wanted->links, link) >=
                (int)sizeof made->rule);
    raft_fault_begin(&supervisor);
    assert_int_equal(supervisor.faults.used, 1);
    made->rule[0] = '\0';
    made->target[1] = '8'; /* another fault without a rule */
    raft_fault_begin(&supervisor);
    assert_int_equal(supervisor.faults.used, 3);
}

static void each_end_of_a_fault_has_its_event(void **state)
{
    static const char *const requests[] = {
        "'partition', 'kind': 'cut', 'rows': ['2']",
        "'partition', 'kind': 'cut', 'rows': ['2'], 'for_ms': 900",
        "'partition', 'kind': 'cut', 'rows': ['8'], 'for_ms': 500, 'add': true",
        /* The command has seen n4 in slot 1, which n8 has taken meanwhile. */
        "'partition', 'kind': 'cut', 'rows': ['12'], 'members': [5, 4, 0, 2, 7], 'add': true"};
    (void)state;
    for (uint64_t i = 0; i < 4; i++) {
        ask(requests[i]);
        expect_answer("'ok':true");
        expect_event(RAFT_SHM_EVENT_COMMAND, 0, 0);
        if (i == 1) {
            assert_int_equal(
                expect_event(RAFT_SHM_EVENT_FAULT, RAFT_SHM_CHANGE_REPLACED, 0).fault.id, 1);
        }
        assert_int_equal(expect_event(RAFT_SHM_EVENT_FAULT, RAFT_SHM_CHANGE_MADE, 0).fault.id,
                         i + 1);
    }
    assert_int_equal(supervisor.faults.list[2].row[0], 0x10);
    assert_int_equal(raft_fault_next_expiry(&supervisor), raft_shm_now(supervisor.shm) + 500000);
    pass(501);
    raft_fault_end_expired(&supervisor);
    assert_int_equal(expect_event(RAFT_SHM_EVENT_FAULT, RAFT_SHM_CHANGE_EXPIRED, 0).fault.id, 3);
    ask("'heal', 'nodes': [8]");
    expect_answer("'healed':1");
    expect_event(RAFT_SHM_EVENT_COMMAND, 0, 0);
    assert_int_equal(expect_event(RAFT_SHM_EVENT_FAULT, RAFT_SHM_CHANGE_HEALED, 0).fault.id, 2);
    expect_no_event();
    assert_int_equal(raft_fault_next_expiry(&supervisor), 0);
}

/* Replaces the function of lib/library/shm, since the clock does not run by itself. */
bool raft_shm_bell_wait(const struct raft_shm *shm, uint32_t seen, uint64_t timeout_ns)
{
    pass((long)(timeout_ns / 1000000));
    return raft_shm_bell(shm) != seen;
}

static void a_freeze_and_a_thaw_wait_for_their_nodes_that_are_up(void **state)
{
    (void)state;
    run(2);
    run(7);
    run(8);
    ask("'freeze', 'nodes': [5, 7, 8]");
    expect_event(RAFT_SHM_EVENT_COMMAND, 0, 0);
    struct raft_shm_event event = expect_event(RAFT_SHM_EVENT_FREEZE, RAFT_SHM_CHANGE_FROZEN, 0);
    assert_true(event.freeze.state == RAFT_SHM_FROZEN && event.freeze.slots == 0x13 &&
                event.data.nodes.nodes_count == 3);
    assert_memory_equal(event.data.nodes.ids, node_ids + 1, 3 * sizeof node_ids[0]);
    publish(7, (struct raft_shm_node){.parked = raft_shm_gate_epoch(supervisor.shm)});
    raft_shm_note_stop(supervisor.shm, 4, supervisor.requests[0].began + 7000);
    raft_shm_note_stop(supervisor.shm, 3, supervisor.requests[0].began + 9000);
    pass(4996); /* The handler has waited 3 ms. */
    expect_answer(nullptr);
    assert_int_equal(raft_request_next(&supervisor.requests[0], 50, false), 51);
    pass(1);
    expect_answer("'exit':1,'error':'freeze: after 5 s n8 is still processing an input");
    assert_non_null(strstr(message, "'seq':1,'already':false,'parked':1,'us':7,"));
    assert_non_null(strstr(message, "[{'id':5,'process':'down','parked':false},"
                                    "{'id':7,'process':'up','parked':true},"
                                    "{'id':8,'process':'up','parked':false}]"));

    ask("'thaw', 'nodes': [7]");
    assert_true(has_got(child_of(7), SIGUSR1));
    expect_answer(nullptr);
    publish(7, (struct raft_shm_node){.parked = 0});
    expect_answer("'ok':true,'seq':3,'already':false,'thawed':1,");
    publish(2, (struct raft_shm_node){.parked = 0});
    ask("'rate', 'ppm': 500000");
    assert_true(has_got(child_of(2), SIGUSR1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(only_newer_committed_members_are_copied),
        CASE(only_a_recovered_leader_lowers_the_index),
        CASE(a_recovered_leader_counts_as_soon_as_it_has_the_role),
        CASE(the_members_are_polled_while_a_change_is_possible),
        CASE(a_frozen_cluster_keeps_its_members),
        CASE(a_node_that_leaves_frees_all_that_it_had),
        CASE(nothing_changes_while_the_file_cannot_be_written),
        CASE(the_faults_of_the_file_are_made_once_and_hold_for_a_new_node),
        CASE(a_fault_of_the_file_with_a_long_rule_matches_only_itself),
        CASE(each_end_of_a_fault_has_its_event),
        CASE(a_freeze_and_a_thaw_wait_for_their_nodes_that_are_up),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
