/* SPDX-License-Identifier: MIT
 *
 * What raftserver concludes from its probes: state, voters, members and events.
 */
#include "unit/cmd/raftserver/raftserver_fixture.h"

#define PROBE(rules) "'probe':{" STATUS_RULES rules "}"
#define ANEW         ": the cluster may be restored or new, so the checks begin anew"
#define STALE        "it says that it leads, but no majority is seen to follow it"

static char observed[256];

static void note_role(void *context, enum raft_role from, enum raft_role to, raft_term term)
{
    (void)context;
    raft_text_append(observed, sizeof observed, "%s>%s@%d ", raft_role_name(from),
                     raft_role_name(to), (int)term);
}

static void note_leader(void *context, raft_id leader, raft_term term)
{
    (void)context;
    raft_text_append(observed, sizeof observed, "n%u@%d ", leader, (int)term);
}

static void note_commit(void *context, raft_index commit, raft_index applied)
{
    (void)context;
    raft_text_append(observed, sizeof observed, "%d/%d ", (int)commit, (int)applied);
}

static struct raft_node_observer observer = {
    .role = note_role, .leader = note_leader, .commit = note_commit};

static void expect_observed(const char *wanted)
{
    assert_string_equal(observed, wanted);
    observed[0] = 0;
}

static void expect_probed(const char *part)
{
    expect_note(RAFT_SHM_NOTE_PROBED, slots[2], part);
}

/* wanted: "2v 5l": each id with the first letters of voter, old voter, learner and joining. */
static void expect_members(const char *wanted)
{
    const struct raft_config config = read_status().core.config;
    char text[64] = "";
    for (uint32_t i = 0; i < config.count; i++) {
        uint32_t flags = raft_config_flags(&config, config.members[i].id);
        raft_text_append(
            text, sizeof text, "%s%u%s%s%s%s", i > 0 ? " " : "", config.members[i].id,
            flags & RAFT_MEMBER_VOTER ? "v" : "", flags & RAFT_MEMBER_OLD_VOTER ? "o" : "",
            flags & RAFT_MEMBER_LEARNER ? "l" : "", flags & RAFT_MEMBER_JOINING ? "j" : "");
    }
    assert_string_equal(text, wanted);
}

/* -- probes ------------------------------------------------------------------------------------ */

static void observers_get_each_change_once(void **state)
{
    static const char *const rows[][2] = {
        {"{'role':'follower','term':3,'leader':5,'c':4,'a':2}", "follower>follower@3 n5@3 4/2 "},
        {"{'role':'follower','term':3,'leader':5,'c':4,'a':2}", ""},
        {"{'role':'follower','term':3,'leader':5,'c':6,'a':2}", "6/2 "},
        {"{'role':'follower','term':3,'leader':5,'c':6,'a':5}", "6/5 "},
        {"{'role':'follower','term':3,'leader':7,'c':6,'a':5}", "n7@3 6/5 "},
        {"{'role':'follower','term':4,'leader':7,'c':6,'a':5}", "follower>follower@4 6/5 "},
        {"{'role':'candidate','term':5,'c':6,'a':5}", "follower>candidate@5 n0@5 6/5 "},
        {"{'role':'leader','term':5,'c':6,'a':5}", "candidate>leader@5 n2@5 6/5 "},
        {nullptr, "6/5 "},
        {"{'role':'leader','term':5,'c':6,'a':5}", "6/5 "},
        {nullptr, "6/5 "},
        {"{'role':'candidate','term':6,'c':6,'a':5}", "candidate>candidate@6 n0@6 6/5 "}};
    (void)state;
    begin(LOCAL, PROBE(",'commit':'.c','applied':'.a'"));
    adapter.common.base.observers = &observer;
    turn(0);
    expect_observed("0/0 ");
    for (size_t i = 0; i < COUNT(rows); i++) {
        show(rows[i][0]);
        expect_observed(rows[i][1]);
        assert_int_equal(read_status().unknown & ~(uint32_t)RAFT_KNOWN_ALL,
                         RAFT_SHM_POLLED | RAFT_SHM_ANSWERED |
                             (rows[i][0] == nullptr ? RAFT_SHM_SILENT : 0));
    }
}

static void the_pause_depends_on_the_leader_and_on_the_time_of_an_answer(void **state)
{
    static const struct {
        int leader, status;
        uint32_t takes_ms, pause_ms, limit_ms;
    } rows[] = {{5, 200, 0, 250, 2000},   {5, 200, 100, 250, 2000}, {5, 200, 200, 400, 2000},
                {5, 500, 900, 250, 3600}, {5, 200, 900, 800, 3600}, {0, 200, 9000, 2000, 30000},
                {0, 200, 0, 50, 2000}};
    char body[64];
    (void)state;
    begin(LOCAL, "'probe':{'command':'ask','leader':'.leader'}");
    adapter.common.base.observers = &observer;
    turn(0);
    for (size_t i = 0; i < COUNT(rows); i++) {
        turn(rows[i].takes_ms);
        raft_text_format(body, sizeof body, "{'leader':%d}", rows[i].leader);
        respond("ask", rows[i].status, body);
        turn(rows[i].pause_ms - 1);
        assert_int_equal(asked_count, 0);
        turn(1);
        assert_int_equal(asked_count, 1);
        assert_int_equal(asked[0].request.timeout_ms, rows[i].limit_ms);
    }
}

static void the_note_says_what_is_wrong_with_a_probe(void **state)
{
    (void)state;
    begin(LOCAL, PROBE());
    turn(0);
    expect_probed("'trouble':''");
    show("{'role':'follower'}");
    expect_probed("'trouble':'the leader rule of the recipe does not match its response'");
    expect_probed("'read':{'role':'follower','term':null,'leader':null}");
    show(nullptr);
    expect_probed("'trouble':'its last probe failed: lost'");
    expect_probed("'failure':'lost'");
    respond("/status", 403, "no\nentry");
    expect_probed("'trouble':'its probe got HTTP 403: no'");
    expect_probed("'cause':'its probe was denied access");
    expect_probed("'failure':null,'http_status':403,'answer':'no\\nentry'");
    show("{'role':'follower','leader':'eve'}");
    expect_probed("'cause':'','other_leader':'eve'");
    expect_probed("'trouble':''");
}

static void a_file_is_followed_from_its_end(void **state)
{
    static char long_line[4200];
    char path[400];
    (void)state;
    write_in_home("state", "w", "term 9\n");
    begin(LOCAL, "'probe':{'file':'../state','term':'term (.*)'}");
    expect_note(RAFT_SHM_NOTE_CHECKED, slots[2], "'monotone':'the recipe reads the term");
    write_in_home("state", "a", "term 1\r\nterm 2");
    turn(50);
    assert_int_equal(read_status().core.term, 1);
    write_in_home("state", "w", "term 3\n"); /* shorter */
    turn(50);
    assert_int_equal(read_status().core.term, 3);
    raft_text_format(long_line, sizeof long_line, "%4096s\n", "term 8");
    write_in_home("state", "a", long_line);
    turn(50);
    assert_int_equal(read_status().core.term, 3);
    raft_text_format(path, sizeof path, "%s/state", home);
    raft_text_format(long_line, sizeof long_line, "term 4\n%4150s\n",
                     ""); /* another, longer file */
    assert_true(raft_file_replace(path, (struct raft_span){long_line, strlen(long_line)}, 0));
    turn(50);
    assert_true(read_status().core.term == 4 && (read_status().unknown & RAFT_SHM_SILENT) == 0);
    assert_int_equal(unlink(path), 0);
    turn(50);
    assert_true(read_status().unknown & RAFT_SHM_SILENT);
}

/* -- watched servers --------------------------------------------------------------------------- */

/* Term 0: the server does not answer. */
static void watch(enum raft_role role, raft_term term, raft_index commit)
{
    const struct raft_node_status status = {.core = {.role = role, .term = term, .commit = commit},
                                            .unknown = term == 0 ? RAFT_SHM_SILENT : 0};
    watch_terms(&status, now_ms);
}

static void the_checks_begin_anew_if_the_cluster_may_be_another(void **state)
{
    static const struct {
        raft_term term;
        raft_index commit;
        bool has_majority; /* all three others answer, not two */
        const char *events;
    } rows[] = {{0, 0, false, ""},
                {5, 10, false, ""},
                {5, 10, false, ""},
                {4, 11, true, "its term went back" ANEW},
                {4, 10, true, "its commit index went back" ANEW},
                {0, 10, true, ""},
                {4, 3, true, ""},
                {0, 0, false, ""},
                {4, 3, false, "no majority answered" ANEW},
                {0, 0, true, ""},
                {3, 3, true, "its term went back" ANEW}};
    (void)state;
    begin(WATCHED, PROBE());
    expect_note(RAFT_SHM_NOTE_CHECKED, slots[2],
                "{'state_machine_safety':'a probe does not show which entries a node has applied',"
                "'monotone':'a remote node");
    publish_all(5, 5);
    for (size_t i = 0; i < COUNT(rows); i++) {
        publish(9, rows[i].has_majority ? 5 : 0, 5);
        watch(RAFT_ROLE_FOLLOWER, rows[i].term, rows[i].commit);
        expect_events(rows[i].events);
    }
    assert_true(event.node == 2 && event.data.change == RAFT_SHM_CHANGE_ANEW);
}

static void two_leaders_of_a_term_must_lead_at_one_moment(void **state)
{
    static const char *const harmless[] = {
        "{'led':4,'from_ms':1000,'until_ms':2000}", "{'led':5,'from_ms':2000,'until_ms':3000}",
        "{'led':5,'from_ms':500,'until_ms':1000}",
        "{'led':5,'from_ms':1001,'until_ms':3000,'gap_ms':1001}"};
    (void)state;
    begin(WATCHED, PROBE());
    publish_all(5, 2);
    for (now_ms = 0; now_ms <= 2500; now_ms += 500) { /* It leads at 0, and from 1000 to 2000. */
        watch(now_ms % 2000 == 500 ? RAFT_ROLE_FOLLOWER : RAFT_ROLE_LEADER, 5, 0);
    }
    for (size_t i = 0; i < COUNT(harmless); i++) {
        write_note(RAFT_SHM_NOTE_PROBED, 7, harmless[i]);
        probes_write_note();
        expect_events("");
    }
    expect_probed("'led':5,'from_ms':1000,'until_ms':2000,'gap_ms':0");
    write_note(RAFT_SHM_NOTE_PROBED, 7, "{'led':5,'from_ms':1999,'until_ms':3000,'gap_ms':1000}");
    probes_write_note();
    probes_write_note();
    expect_events("n7 and n2 both lead term 5");
    assert_true(event.program.check_number == RAFT_LIVE_ELECTION + 1 && event.program.term == 5 &&
                event.data.change == RAFT_SHM_CHANGE_VERDICT);
    for (now_ms = 3000; now_ms <= 3002; now_ms++) { /* After a silence a new period begins. */
        watch(RAFT_ROLE_LEADER, now_ms == 3001 ? 0 : 5, 0);
    }
    probes_write_note();
    expect_probed("'led':5,'from_ms':3002,'until_ms':3002,'gap_ms':3002");
}

static void check_leader(uint64_t after_ms, raft_term term, const char *events)
{
    now_ms += after_ms;
    stale_check(&(struct raft_node_status){.core = {.role = RAFT_ROLE_LEADER, .term = term}});
    expect_events(events);
}

static void a_leader_is_stale_after_a_second_without_a_majority(void **state)
{
    (void)state;
    begin(LOCAL, PROBE());
    publish_all(3, 2);
    publish(9, 4, 0);
    check_leader(0, 3, "");
    publish(7, 4, 0);
    check_leader(5000, 3, "");
    publish(7, 3, 2); /* The second begins again. */
    check_leader(900, 3, "");
    publish(7, 4, 0);
    check_leader(900, 3, "");
    check_leader(999, 3, "");
    check_leader(1, 3, STALE);
    assert_int_equal(event.data.change, RAFT_SHM_CHANGE_STALE);
    check_leader(5000, 3, "");
    check_leader(5000, 3, "");
    publish_all(6, 0);
    publish(2, 5, 2); /* A new term is reported on its own. */
    check_leader(0, 5, "");
    check_leader(1000, 5, STALE);
    publish_all(5, 2);
    check_leader(0, 5, "a majority follows it again");
    assert_int_equal(event.data.change, RAFT_SHM_CHANGE_FOLLOWED);
}

/* -- voters and members ------------------------------------------------------------------------ */

static void the_rule_for_voters_gives_the_quorum(void **state)
{
    enum { NONE = RAFT_SHM_NO_VOTERS, OTHERS = RAFT_SHM_OTHER_VOTERS, ROLE = RAFT_KNOWN_ROLE };
    static const struct {
        const char *answer, *members, *events;
        uint32_t unknown, needed;
        bool has_doubt, has_left;
    } rows[] = {
        {"{'role':'follower'}", "2v 5v 7v 9v", "", NONE, 4, false, false},
        {"{'role':'follower','v':[9,7,5,2]}", "2v 5v 7v 9v", "", 0, 3, false, false},
        {"{'role':'leader','v':[2,7,9]}", "2v 7v 9v", "its voters: n2 n7 n9", 0, 2, false, false},
        {"{'role':'leader','v':[7,9]}", "2v 5v 7v 9v", "its voters: n7 n9", NONE, 4, true, true},
        {"{'role':'follower','v':[7,9]}", "7v 9v", "", 0, 4, false, true},
        {"{'role':'follower','leader':7,'v':[2,7,9,4]}", "2v 7v 9v", "its voters: 4 n2 n7 n9",
         OTHERS, 3, true, false},
        {"{'role':'follower','leader':4,'v':[2,7,9,4]}", "2v 7v 9v", "", OTHERS | ROLE, 3, true,
         false},
        {"{'role':'follower','leader':4}", "2v 5v 7v 9v",
         "its voters: some that raftctl does not run", NONE | OTHERS | ROLE, 4, false, false},
        {"{'role':'candidate'}", "2v 5v 7v 9v", "", NONE | OTHERS, 4, false, false},
        {"{'role':'follower','v':[2,5,7,9]}", "2v 5v 7v 9v", "its voters: n2 n5 n7 n9", 0, 3, false,
         false}};
    (void)state;
    begin(LOCAL, PROBE(",'voters':'.v'"));
    for (size_t i = 0; i < COUNT(rows); i++) {
        show(rows[i].answer);
        expect_members(rows[i].members);
        expect_events(rows[i].events);
        assert_int_equal(event.voters.has_others, (rows[i].unknown & OTHERS) != 0);
        assert_int_equal(read_status().unknown & (NONE | OTHERS | ROLE), rows[i].unknown);
        struct raft_note_probed note = {.needed = 0};
        voters_add_to_note(&note);
        assert_int_equal(note.needed, rows[i].needed);
        assert_int_equal(voters_find_doubt() != nullptr, rows[i].has_doubt);
        assert_int_equal(voters_has_left(), rows[i].has_left);
    }
}

static void a_raftnode_lists_its_members(void **state)
{
    static const char *const useless[] = {
        "{'members':[{'id':'n2','as':'voter'}]}", "{'index':9,'members':[]}",
        "{'index':9,'members':[{'id':'n2','as':'voter'},{'id':'x','as':'voter'}]}"};
    (void)state;
    begin(WATCHED, "'rest':true," PROBE());
    turn(0);
    respond("/members", 200,
            "{'index':7,'joint':true,'members':[{'id':'n2','as':'voter','http':'db:1'},"
            "{'id':'n5','as':'leaving','endpoint':'db:7005'},{'id':'n7','as':'joining'},"
            "{'id':'n8','as':'learner'}]}");
    for (size_t i = 0; i < COUNT(useless); i++) {
        turn(250);
        respond("/members", 200, useless[i]);
        expect_members("2vo 5o 7lj 8l");
    }
    assert_true(read_status().core.config_index == 7 && !read_status().core.config_committed);
    expect_probed("'has_one_port':true");
    expect_probed("'http':{'n2':'db:1'}");
    for (int is_silent = 0; is_silent < 2; is_silent++) {
        publish(7, is_silent ? 0 : 3, 5);
        write_note(RAFT_SHM_NOTE_PROBED, 5, "{'http':{'n2':'127.0.0.1:7002'}}");
        write_note(RAFT_SHM_NOTE_PROBED, 7, "{'http':{'n2':'127.0.0.1:7003'}}");
        publish(5, 3, 5);
        turn(250);
        turn(250); /* One request is enough. */
        respond("/members", 200,
                "{'index':8,'committed':true,'members':[{'id':'n5','as':'voter'}]}");
        assert_null(find_asked("/members"));
        assert_int_equal(strstr(members_cause(true), "127.0.0.1:7003") == nullptr, is_silent);
        assert_string_equal(members_cause(false), "");
    }
    expect_members("5v");
    assert_true(read_status().core.config_committed && !probes.has_one_port);
}

static void another_founding_is_ignored_only_by_a_majority(void **state)
{
    (void)state;
    begin(WATCHED, "'rest':true," PROBE(",'self':'.id'"));
    publish_all(3, 5);
    write_note(RAFT_SHM_NOTE_PROBED, 5, "{'founding':'a'}");
    write_note(RAFT_SHM_NOTE_PROBED, 7, "{}");
    show("{'id':'n2','founding':'a'}");
    assert_int_equal(members_find_other_founding(), 0);
    write_note(RAFT_SHM_NOTE_PROBED, 9, "{'founding':'b'}");
    show("{'id':'n2','founding':'a'}");
    assert_int_equal(members_find_other_founding(), 9); /* Two of four are no majority. */
    assert_true(read_status().unknown & RAFT_SHM_OTHER_FOUNDING);
    write_note(RAFT_SHM_NOTE_PROBED, 7, "{'founding':'a'}");
    assert_int_equal(members_find_other_founding(), 0);
    publish(9, 1, 9);
    assert_int_equal(members_find_other_founding(), 9);
    publish_process(9, RAFT_SHM_PROCESS_DOWN); /* It is not watched. */
    assert_int_equal(members_find_other_founding(), 0);
}

static void an_outside_voter_is_remembered_until_a_list_lacks_it(void **state)
{
    (void)state;
    begin(LOCAL, "'removed':'is gone'," PROBE(",'voters':'.v'"));
    show("{'role':'follower','leader':7,'v':[2,7,9,4]}");
    assert_true(read_status().unknown & RAFT_SHM_OTHER_VOTERS);

    show("{'role':'follower'}");
    voters_open(); /* as after a restart */
    assert_true(read_status().unknown & RAFT_SHM_OTHER_VOTERS);

    show("{'role':'follower','leader':7,'v':[2,7,9]}");
    expect_members("2v 7v 9v");
    show("{'role':'follower'}");
    voters_open();
    assert_false(read_status().unknown & RAFT_SHM_OTHER_VOTERS);
}

static void a_server_is_removed_if_its_output_matches_the_recipe(void **state)
{
    (void)state;
    begin(LOCAL, "'removed':'member \\\\w+ is gone'," PROBE(",'voters':'.v'"));
    assert_true(voters_was_removed("starting\nmember n2 is gone\n"));
    assert_false(voters_was_removed("starting\nmember n2 is slow\n"));
}

static uint32_t find_doubts(const char *answer)
{
    static char program;
    show(answer);
    adapter.lines.program = (struct raft_program *)&program; /* It is only compared with nullptr. */
    uint32_t unknown = read_status().unknown;
    adapter.lines.program = nullptr;
    return unknown & (RAFT_SHM_SILENT | RAFT_KNOWN_COMMIT);
}

static void a_server_may_start_slowly_and_restart_unseen(void **state)
{
    (void)state;
    begin(LOCAL, PROBE(",'commit':'.c'"));
    assert_int_equal(find_doubts(nullptr), RAFT_KNOWN_COMMIT);                   /* after 6 s */
    assert_int_equal(find_doubts(nullptr), RAFT_KNOWN_COMMIT | RAFT_SHM_SILENT); /* after 12 s */
    assert_int_equal(find_doubts("{'c':9}"), 0);
    assert_int_equal(find_doubts("{'c':8}"), 0); /* The checks must see this mistake. */
    assert_int_equal(find_doubts(nullptr), RAFT_KNOWN_COMMIT | RAFT_SHM_SILENT);
    assert_int_equal(find_doubts("{'c':8}"), RAFT_KNOWN_COMMIT);
    assert_int_equal(find_doubts("{'c':9}"), 0);
}

static void without_a_role_no_event_has_the_term_of_a_leader(void **state)
{
    (void)state;
    begin(WATCHED,
          "'probe':{'http':'GET {port}/status','term':'.term','leader':'.l','self':'.id'}");
    expect_note(RAFT_SHM_NOTE_CHECKED, slots[2],
                "'election_safety':'the recipe does not read roles");
    adapter.common.base.observers = &observer;
    write_note(RAFT_SHM_NOTE_PROBED, 9, "{'self':'eve'}");
    turn(0);
    expect_observed("0/0 ");
    show("{'term':3,'l':'bob','id':'bob'}");
    expect_observed("leader>leader@0 n2@0 0/0 ");
    expect_probed("'self':'bob'");
    expect_probed("'led':0");
    show("{'term':4,'l':'eve','id':'bob'}");
    expect_observed("leader>follower@0 n9@0 0/0 follower>follower@4 0/0 ");
}

/* `member` and `transfer` reach a raftnode in this way. */
static void a_rest_request_has_no_effect_only_after_307_and_503(void **state)
{
    static const int rows[][2] = {{200, RAFT_KV_OK},
                                  {409, RAFT_KV_BAD},
                                  {307, -RAFT_REPLY_NO_LEADER},
                                  {503, -RAFT_REPLY_NO_LEADER},
                                  {NO_ANSWER, -RAFT_REPLY_UNKNOWN}};
    const struct raft_kv_command command = {RAFT_KV_PUT, {"leader", 6}, {"", 0}, {"n5", 2}};
    uint8_t bytes[64] = {RAFT_RECIPE_REST_MARK};
    const struct raft_span marked = {bytes, 1 + raft_kv_encode(&command, bytes + 1, 63)};
    (void)state;
    begin(LOCAL, "'rest':true," PROBE());
    for (size_t i = 0; i < COUNT(rows); i++) {
        int outcome = 99;
        clients_submit(nullptr, nullptr, marked, keep_outcome, &outcome);
        respond("PUT http://127.0.0.1:7002/leader [n5]", rows[i][0], "");
        assert_int_equal(outcome, rows[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(observers_get_each_change_once),
        TEST(the_pause_depends_on_the_leader_and_on_the_time_of_an_answer),
        TEST(the_note_says_what_is_wrong_with_a_probe),
        TEST(a_file_is_followed_from_its_end),
        TEST(the_checks_begin_anew_if_the_cluster_may_be_another),
        TEST(two_leaders_of_a_term_must_lead_at_one_moment),
        TEST(a_leader_is_stale_after_a_second_without_a_majority),
        TEST(the_rule_for_voters_gives_the_quorum),
        TEST(a_raftnode_lists_its_members),
        TEST(another_founding_is_ignored_only_by_a_majority),
        TEST(an_outside_voter_is_remembered_until_a_list_lacks_it),
        TEST(a_server_is_removed_if_its_output_matches_the_recipe),
        TEST(a_server_may_start_slowly_and_restart_unseen),
        TEST(without_a_role_no_event_has_the_term_of_a_leader),
        TEST(a_rest_request_has_no_effect_only_after_307_and_503),
    };
    return run_each_alone(tests, COUNT(tests));
}
