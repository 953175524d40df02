/* SPDX-License-Identifier: MIT
 *
 * The probe that tests a program's vote after a restart, the proofs of a verdict, and the checks
 * that a program's messages do not allow.
 */
#include "adapter_fixture.h"

#define CHECK(name) (1U << RAFT_LIVE_##name)

enum { PROBE = 1000000007, SECOND_PROBE };

static void ask(const char *from, int term, const char *fields)
{
    pass(from, "n1",
         "'type':'request_vote','msg_id':%d,'term':%d,%s,'last_log_index':0,'last_log_term':0",
         term, term, fields);
}

static void answer(const char *to, int id, bool is_granted)
{
    pass("n1", to, "'type':'request_vote_res','in_reply_to':%d,'term':5,'vote_granted':%s", id,
         is_granted ? "true" : "false");
}

static int count_proofs(void)
{
    int count = 0;
    for (const char *at = host.proofs; *at != 0; at++) {
        count += *at == '\n';
    }
    return count;
}

static void a_vote_is_tested_if_other_requests_came_before_the_answer(void **state)
{
    (void)state;
    for (int grants = 0; grants <= 2; grants++) {
        begin();
        ask("n2", 5, "'candidate_id':'n2'");
        ask("n3", 5, "'candidate_id':'n3'"); /* a second candidate */
        ask("n2", 4, "'candidate_id':'n2'"); /* a delayed request */
        answer("n2", 5, true);
        answer("n3", 5, false);
        restart();
        assert_string_equal(host.written, "{'src':'n3','dest':'n1','body':{'type':'request_vote',"
                                          "'msg_id':1000000007,'term':5,'candidate_id':'n3',"
                                          "'last_log_index':1000000000,'last_log_term':5}}");
        answer("n3", PROBE, grants > 0);
        assert_string_equal(host.verdicts, "");
        answer("n2", SECOND_PROBE, grants > 1);
        assert_true(host.packets == 2 && adapter.promised.vote == 2); /* Probes change nothing. */
        assert_int_equal(host.verdicts[0] != 0, grants > 0);
        assert_int_equal(strstr(host.verdicts, "n1 forgot its vote for n2 in term 5") != NULL,
                         grants == 1);
        assert_int_equal(host.verdict.rule == RAFT_PROGRAM_RULE_VOTE_KEPT, grants == 1);
        assert_int_equal(count_proofs(), grants > 0 ? 6 : 0); /* three requests and their answers */
        end();
    }
}

/* A probe that still names the first candidate would accuse a correct program. */
static void a_probe_is_sent_only_if_it_names_another_candidate(void **state)
{
    static const char *const rows[][3] = {
        /* a field of the request of n2, program_fields, and that field in the probe */
        {"'who':'n2'", "", "'who':'n3'"},
        {"'CandidateId':2", "", "'CandidateId':3"},
        {"'CandidateId':1", "", "'CandidateId':2"},
        {"'CandidateId':7", "", NULL},
        {"'clock':7", "", NULL},
        {"'clock':7", "ignore=clock", "'clock':7"},
        {"'clock':2", "ignore=clock", NULL},
        {"'clock':'1'", "ignore=clock", NULL},
        {"'sender':7", "ignore=sender", NULL}};
    char why[128];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        begin();
        assert_true(raft_program_names_add(&names, rows[i][1], why, sizeof why));
        ask("n2", 5, rows[i][0]);
        answer("n2", 5, true);
        restart();
        if (rows[i][2] != NULL ? strstr(host.written, rows[i][2]) == NULL : host.written[0] != 0) {
            fail_msg("%s: the probe is \"%s\"", rows[i][0], host.written);
        }
        end();
    }
}

static void an_answer_without_an_id_may_be_for_a_real_request(void **state)
{
    (void)state;
    for (int is_asked = 0; is_asked < 2; is_asked++) {
        begin();
        ask("n2", 5, "'candidate_id':'n2'");
        answer("n2", 5, true);
        restart();
        if (is_asked) {
            ask("n3", 6, "'candidate_id':'n3'");
        }
        pass("n1", "n3", "'type':'request_vote_res','term':%d,'vote_granted':true", 5 + is_asked);
        pass("n1", "n2", "'type':'request_vote_res','term':5,'vote_granted':false");
        assert_int_equal(host.verdicts[0] != 0, !is_asked);
        end();
    }
}

static void a_verdict_about_an_election_quotes_its_votes(void **state)
{
    (void)state;
    begin();
    for (int term = 4; term <= 5; term++) {
        pass("n1", "n2", "'type':'request_vote','msg_id':%d,'term':%d", term, term);
        pass("n2", "n1",
             "'type':'request_vote_res','in_reply_to':%d,'term':%d,'vote_granted':false", term,
             term);
    }
    pass("n1", "n2",
         "'type':'append_entries','msg_id':6,'term':5,'prev_log_index':0,'prev_log_term':0,"
         "'entries':[],'leader_commit':0");
    assert_true(host.verdict.rule == RAFT_PROGRAM_RULE_MAJORITY && count_proofs() == 3);
    assert_null(strchr(host.proofs, '4'));
    end();
}

static uint32_t find_unchecked(void)
{
    char why[RAFT_LIVE_WHY_BYTES];
    uint32_t checks = 0;
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        checks |= raft_adapter_unread(&adapter, check, why, sizeof why) ? 1U << check : 0;
    }
    return checks;
}

static void a_check_is_not_made_without_its_fields(void **state)
{
    enum {
        LOG = CHECK(APPEND_ONLY) | CHECK(LOG_MATCHING) | CHECK(COMPLETENESS) | CHECK(MONOTONE) |
              CHECK(PROMISES)
    };
    static const struct {
        const char *type;
        const char *fields;
        const char *names;
        uint32_t unchecked;
    } rows[] = {{"request_vote", ",'last_log_index':1,'last_log_term':1", "", 0},
                {"request_vote", ",'last_log_index':1", "", CHECK(COMPLETENESS)},
                {"request_vote", ",'last_log_term':1", "",
                 CHECK(APPEND_ONLY) | CHECK(COMPLETENESS) | CHECK(PROMISES)},
                {"request_vote", ",'last_log_index':1,'last_log_term':1,'round':9", "",
                 CHECK(VOTES) | CHECK(PROMISES)},
                {"request_vote_res", "", "", CHECK(VOTES) | CHECK(COMPLETENESS) | CHECK(PROMISES)},
                {"append_entries_res", "", "", LOG},
                {"append_entries", ",'prev_log_index':0,'prev_log_term':0,'entries':[]", "",
                 CHECK(COMPLETENESS) | CHECK(MONOTONE)},
                {"append_entries", ",'prev_log_index':0,'entries':[],'leader_commit':0", "", LOG},
                {"append_entries", ",'prev_log_term':0,'entries':[],'leader_commit':0", "", LOG},
                {"append_entries",
                 ",'prev_log_index':0,'prev_log_term':0,'entries':['a'],'leader_commit':0", "",
                 LOG},
                {"read", "", "from_zero=unknown", LOG},
                {"read", "", "ignore=append_entries_reply", LOG},
                {"read", "", "ignore=unelected_heartbeat", CHECK(ELECTION)}};
    char why[128];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        begin();
        assert_true(raft_program_names_add(&names, rows[i].names, why, sizeof why));
        pass("n2", "n1", "'type':'%s','term':1%s", rows[i].type, rows[i].fields);
        if (find_unchecked() != rows[i].unchecked) {
            fail_msg("row %zu: unchecked are %#x", i, find_unchecked());
        }
        end();
    }
}

static void the_cause_of_an_end_is_found(void **state)
{
    static const char *const rows[][2] = {
        {"", ""},
        {"first\nlast\n\n", ": last"},
        {"first\npanic: nil\n\ngoroutine 1\n", ": panic: nil"},
        {"fatal error: deadlock\nexit status 2\n", ": fatal error: deadlock"},
        {"thread 'a' panicked:\nno index\nnote\n", ": thread 'a' panicked: no index"},
        {"Error: bad\n    at f\n\tat g\n}\nNode.js v20\n", ": Error: bad"},
        {"bad flag\nUsage of x:\nflags\n", ": bad flag"},
        {"[a] ERROR no port\n[a] ERROR Exiting JVM\n", ": [a] ERROR no port"}};
    char text[256];
    char wanted[256];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        raft_adapter_explain_end(rows[i][0], 3, 0, text, sizeof text);
        raft_text_format(wanted, sizeof wanted, "its program ended with exit code 3%s", rows[i][1]);
        assert_string_equal(text, wanted);
    }
    raft_adapter_explain_end("harmless\n", 0, 9, text, sizeof text);
    assert_string_equal(text, "signal 9 ended its program");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_vote_is_tested_if_other_requests_came_before_the_answer),
        cmocka_unit_test(a_probe_is_sent_only_if_it_names_another_candidate),
        cmocka_unit_test(an_answer_without_an_id_may_be_for_a_real_request),
        cmocka_unit_test(a_verdict_about_an_election_quotes_its_votes),
        cmocka_unit_test(a_check_is_not_made_without_its_fields),
        cmocka_unit_test(the_cause_of_an_end_is_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
