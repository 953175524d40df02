/* SPDX-License-Identifier: MIT
 *
 * A committed entry that a program has acknowledged must outlast terms and restarts.
 */
#include "unit/programs/adapter/adapter_fixture.h"

enum { PROBE = 1000000010 };

static void offer(const char *from, int id, int term, const char *fields)
{
    pass(from, "n1", "'type':'append_entries','msg_id':%d,'term':%d,%s", id, term, fields);
}

static void answer(const char *to, int id, int term, bool is_accepted)
{
    pass("n1", to, "'type':'append_entries_res','in_reply_to':%d,'term':%d,'success':%s", id, term,
         is_accepted ? "true" : "false");
}

#define THREE_ENTRIES                                                                              \
    "'prev_log_index':0,'prev_log_term':0,'entries':[{'term':1},{'term':1},{'term':1}],"

/* n1 acknowledges three entries of term 1, learns this commit index, and restarts. */
static void acknowledge_and_restart(int commit)
{
    char heartbeat[128];
    raft_text_format(heartbeat, sizeof heartbeat,
                     "'prev_log_index':3,'prev_log_term':1,'entries':[],'leader_commit':%d",
                     commit);
    begin();
    offer("n2", 1, 1, THREE_ENTRIES "'leader_commit':0");
    answer("n2", 1, 1, true);
    offer("n2", 2, 1, heartbeat);
    answer("n2", 2, 1, true);
    restart();
}

static void refuse_next_leader(void)
{
    offer("n3", 3, 4, "'prev_log_index':4,'prev_log_term':4,'entries':[],'leader_commit':4");
    answer("n3", 3, 4, false);
}

/* Returns whether a probe has come before the entries. */
static bool send_entries_again(void)
{
    int writes = host.writes;
    offer("n3", 4, 4, THREE_ENTRIES "'leader_commit':4");
    return host.writes == writes + 2;
}

static void a_log_is_tested_before_a_leader_fills_it_again(void **state)
{
    static const struct {
        bool accepts_probe;
        bool accepts_entries;
        bool is_accused;
    } rows[] = {{true, true, false}, {false, true, true}, {false, false, false}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        acknowledge_and_restart(3);
        refuse_next_leader();
        assert_true(send_entries_again());
        int packets = host.packets;
        answer("n3", PROBE, 4, rows[i].accepts_probe);
        assert_int_equal(host.packets, packets);
        answer("n3", 4, 4, rows[i].accepts_entries);
        assert_int_equal(strstr(host.verdicts, "n1 forgot entry 3") != nullptr, rows[i].is_accused);
        if (rows[i].is_accused) {
            assert_non_null(strstr(host.proofs, "\"prev_log_index\":3,\"prev_log_term\":1,"
                                                "\"entries\":[],\"leader_commit\":0}"));
        }
        end();
    }
}

static void no_probe_is_sent_if_a_correct_program_may_refuse_it(void **state)
{
    (void)state;
    acknowledge_and_restart(0); /* The entries may have been replaced. */
    refuse_next_leader();
    assert_false(send_entries_again());
    end();

    acknowledge_and_restart(3); /* It would be the first append of the term. */
    assert_false(send_entries_again());
    end();

    acknowledge_and_restart(3);
    refuse_next_leader();
    pass("n3", "n1",
         "'type':'install_snapshot','msg_id':9,'term':4,'last_included_index':4,"
         "'last_included_term':4");
    assert_false(send_entries_again());
    end();
}

static void later_elections_must_show_the_entry(void **state)
{
    static const char empty_log[] = "'type':'request_vote','msg_id':7,'term':5,'last_log_index':0,"
                                    "'last_log_term':0";
    (void)state;
    for (int commit = 0; commit <= 3; commit += 3) {
        acknowledge_and_restart(commit);
        pass("n1", "n2", "%s", empty_log);
        assert_int_equal(strstr(host.verdicts, "n1 lost entry 3") != nullptr, commit == 3);
        end();

        acknowledge_and_restart(commit);
        pass("n3", "n1", "%s", empty_log);
        pass("n1", "n3", "'type':'request_vote_res','in_reply_to':7,'term':5,'vote_granted':true");
        assert_int_equal(strstr(host.verdicts, "had the committed entry 3") != nullptr,
                         commit == 3);
        end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_log_is_tested_before_a_leader_fills_it_again),
        cmocka_unit_test(no_probe_is_sent_if_a_correct_program_may_refuse_it),
        cmocka_unit_test(later_elections_must_show_the_entry),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
