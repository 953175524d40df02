/* SPDX-License-Identifier: MIT
 *
 * What the adapter counts as tried.
 */
#include "unit/programs/adapter/adapter_fixture.h"

#define SNAPSHOT                                                                                   \
    "'type':'install_snapshot','msg_id':%d,'term':2,'last_included_index':%d,'last_included_term'" \
    ":1"
#define COUNT(name) host.situations[RAFT_SITUATION_##name]

static void a_snapshot_is_taken_once_however_often_it_is_sent(void **state)
{
    (void)state;
    begin();
    pass("n1", "raftctl", "'type':'snapshot_taken','index':4");
    pass("n1", "n2", SNAPSHOT, 1, 4);
    assert_int_equal(COUNT(SNAPSHOT_TAKEN), 1);
    pass("n1", "n2", SNAPSHOT, 2, 8);
    pass("n1", "n3", SNAPSHOT, 3, 8);
    assert_int_equal(COUNT(SNAPSHOT_TAKEN), 2);
    end();
}

static void a_snapshot_is_installed_when_the_log_goes_on_after_it(void **state)
{
    (void)state;
    begin();
    for (int i = 0; i < 3; i++) {
        pass("n2", "n1", SNAPSHOT, 1, 4);
        pass("n1", "n2", "'type':'install_snapshot_res','in_reply_to':1,'term':2");
        pass("n2", "n1",
             "'type':'append_entries','msg_id':2,'term':2,'prev_log_index':4,"
             "'prev_log_term':1,'entries':[{'term':2}],'leader_commit':4");
        pass("n1", "n2", "'type':'append_entries_res','in_reply_to':2,'term':2,'success':%s",
             i == 0 ? "false" : "true");
        assert_int_equal(COUNT(SNAPSHOT_INSTALLED), i == 0 ? 0 : 1);
    }
    assert_int_equal(COUNT(SNAPSHOT_TAKEN), 0);
    end();
}

static void a_vote_is_probed_only_if_the_answer_is_read(void **state)
{
    static const char *const answers[] = {
        "'type':'error','code':12", "'type':'request_vote_res','term':5,'vote_granted':false"};
    (void)state;
    begin();
    pass("n2", "n1",
         "'type':'request_vote','msg_id':1,'term':5,'last_log_index':0,'last_log_term':0");
    pass("n1", "n2", "'type':'request_vote_res','in_reply_to':1,'term':5,'vote_granted':true");
    for (int i = 0; i < 2; i++) {
        restart();
        assert_int_equal(COUNT(VOTE_PROBED), 0);
        pass("n1", "n3", "'in_reply_to':1000000007,%s", answers[i]);
        assert_int_equal(COUNT(VOTE_PROBED), i);
    }
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_snapshot_is_taken_once_however_often_it_is_sent),
        cmocka_unit_test(a_snapshot_is_installed_when_the_log_goes_on_after_it),
        cmocka_unit_test(a_vote_is_probed_only_if_the_answer_is_read),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
