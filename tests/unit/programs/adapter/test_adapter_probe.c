/* SPDX-License-Identifier: MIT
 *
 * The probe that tests a program's vote after a restart, the proofs of a verdict, and the checks
 * that a program's messages do not allow.
 */
#include "unit/programs/adapter/adapter_fixture.h"

#include <stdlib.h>
#include <unistd.h>

#include "adapter/internal.h"
#include "spec/program.h"
#include "unit/files_fixture.h"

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
        assert_int_equal(strstr(host.verdicts, "n1 forgot its vote for n2 in term 5") != nullptr,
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
        {"'who':'n2'", "", "'who':'n3'"},           {"'CandidateId':2", "", "'CandidateId':3"},
        {"'CandidateId':1", "", "'CandidateId':2"}, {"'candidate_id':2", "", "'candidate_id':3"},
        {"'CandidateId':7", "", nullptr},           {"'clock':7", "", nullptr},
        {"'force':false", "", "'force':false"},     {"'transfer':true", "", nullptr},
        {"'clock':7", "ignore=clock", "'clock':7"}, {"'clock':2", "ignore=clock", nullptr},
        {"'clock':'1'", "ignore=clock", nullptr},   {"'sender':7", "ignore=sender", nullptr}};
    char why[128];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        begin();
        assert_true(raft_program_names_add(&names, rows[i][1], why, sizeof why));
        ask("n2", 5, rows[i][0]);
        answer("n2", 5, true);
        restart();
        if (rows[i][2] != nullptr ? strstr(host.written, rows[i][2]) == nullptr
                                  : host.written[0] != 0) {
            fail_msg("%s: the probe is \"%s\"", rows[i][0], host.written);
        }
        end();
    }
}

static void a_vote_that_cannot_be_tested_is_named(void **state)
{
    char why[RAFT_LIVE_WHY_BYTES];
    (void)state;
    begin();
    assert_true(raft_program_names_add(&names, "ignore=From", why, sizeof why));
    ask("n2", 5, "'From':1");
    answer("n2", 5, true);
    assert_false(raft_adapter_unread(&adapter, RAFT_LIVE_PROMISES, why, sizeof why));
    restart();
    assert_true(raft_adapter_unread(&adapter, RAFT_LIVE_PROMISES, why, sizeof why));
    assert_non_null(strstr(why, "From in request_vote may identify the candidate"));
    end();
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

static void a_probe_has_only_one_answer(void **state)
{
    (void)state;
    begin();
    ask("n2", 5, "'candidate_id':'n2'");
    answer("n2", 5, true);
    restart();
    answer("n3", PROBE, false);
    pass("n1", "n3", "'type':'request_vote_res','term':6,'vote_granted':true");
    answer("n2", SECOND_PROBE, false);
    assert_string_equal(host.verdicts, "");
    end();
}

static void the_notice_of_a_vote_for_a_third_node_is_no_vote(void **state)
{
    (void)state;
    for (int named = 2; named <= 3; named++) {
        begin();
        ask("n2", 5, "'candidate_id':'n2'");
        ask("n3", 5, "'candidate_id':'n3'");
        pass("n1", "n2",
             "'type':'request_vote_res','term':5,'vote_granted':true,'candidate_id':'n2'");
        pass("n1", "n3",
             "'type':'request_vote_res','term':5,'vote_granted':true,'candidate_id':'n%d'", named);
        assert_int_equal(host.verdicts[0] != 0, named == 3);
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

static void logs_are_not_said_to_match_if_values_are_left_out(void **state)
{
    static const char *const entries[] = {"[5,'write',7,9]",       "[7,9,5]",
                                          "[5,null,'set']",        "[5,'set',{'c':1}]",
                                          "[5,'write',true,null]", "[5,['write',7]]"};
    (void)state;
    for (int i = 0; i < 6; i++) {
        begin();
        pass("n2", "n1",
             "'type':'append_entries','msg_id':6,'term':5,'prev_log_index':0,'prev_log_term':0,"
             "'entries':[%s],'leader_commit':0",
             entries[i]);
        assert_int_equal(find_unchecked(), i < 4 ? CHECK(LOG_MATCHING) : 0);
        end();
    }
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
        {"  File a, in <module>\n    f()\nKeyError: 1\nException in thread T:\n  File b\nlate\n",
         ": KeyError: 1"},
        {"  File a, in <module>\nKeyError: 1\nlast\n", ": last"},
        {"bad flag\nUsage: x\n", ": bad flag"},
        {"==> starts\n    1 [ERROR] no id\n    2 [INFO] ends\n", ": 1 [ERROR] no id"},
        {"level=error no id\nlevel=info ends\n", ": level=error no id"},
        {"[ERROR] old\n[INFO] runs\nKeyError: 1\n", ": KeyError: 1"},
        {"panic: nil\n[ERROR] ends\n", ": panic: nil"},
        {"Usage: x\n", ": Usage: x"},
        {"  indented\n", ":   indented"},
        {"Exception in thread \"main\" a:\nb\n", ": Exception in thread \"main\" a:"},
        {"thread 'a' panicked at b\nnote\n", ": thread 'a' panicked at b"},
        {"[a] ERROR first\n[a] ERROR second\n", ": [a] ERROR second"},
        {"[a] ERROR Exiting JVM\n", ": [a] ERROR Exiting JVM"},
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
    assert_non_null(strstr(raft_spec_module_hint("ModuleNotFoundError: a", false, ""), "install"));
    assert_non_null(
        strstr(raft_spec_module_hint("python3: No module named raft", false, ""), "--folder"));
    assert_string_equal(raft_spec_module_hint("no such file", false, "folder"), "folder");
    assert_string_equal(raft_spec_module_hint("./a.sh: 2: ./node: not found", false, "folder"),
                        "folder");
    assert_string_equal(raft_spec_module_hint("config: not found", false, "folder"), "folder");
    assert_non_null(
        strstr(raft_spec_module_hint("./a.sh: 2: pyhton3: not found", false, ""), "#!"));
    assert_non_null(
        strstr(raft_spec_module_hint("a: line 1: import: command not found", false, ""), "#!"));
}

static void a_granted_probe_is_reported_without_a_second_answer(void **state)
{
    (void)state;
    begin();
    ask("n2", 5, "'candidate_id':'n2'");
    ask("n2", 6, "'pre_vote':true");
    answer("n2", 5, true);
    for (int process = 0; process < 2; process++) { /* The second one has a fresh probe. */
        restart();
        answer("n3", PROBE, true);
        adapter.now += 1000000;
        pass("n1", "n2", "'type':'ping'");
        assert_string_equal(host.verdicts, "");
    }
    adapter.now++;
    pass("n1", "n2", "'type':'ping'");
    pass("n1", "n2", "'type':'ping'");
    assert_string_equal(
        host.verdicts,
        "n1 forgot its vote for n2 in term 5, or checks it wrongly: after a restart "
        "it granted another vote in that term, for n3 (raftctl made up this request)\n");
    end();
}

static void the_stored_request_must_be_that_of_the_promise(void **state)
{
    static const struct raft_program_promise rows[] = {{6, 2, 0}, {5, 3, 0}, {5, 0, 0}, {5, 2, 0}};
    char folder[TEMP_PATH_BYTES];
    char path[64];
    (void)state;
    temp_folder(folder);
    begin();
    adapter.folder = folder;
    ask("n2", 5, "'candidate_id':'n2'");
    answer("n2", 5, true);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        end();
        begin();
        adapter.folder = folder;
        raft_adapter_stop(&adapter);
        assert_int_equal(raft_adapter_start(&adapter, &rows[i], 1000), RAFT_OK);
        assert_int_equal(host.writes, i == 3);
    }
    answer("n3", PROBE, true);
    answer("n2", SECOND_PROBE, false);
    assert_int_equal(count_proofs(), 6); /* Two are from the file. */
    end();
    raft_text_format(path, sizeof path, "%s/.raftctl-vote", folder);
    assert_true(unlink(path) == 0 && rmdir(folder) == 0);
}

/* Returns the mark 'm' of each message that a verdict of term 5 quotes. */
static const char *quote(enum raft_program_rule rule, raft_id from, int64_t id)
{
    static char marks[32];
    note_broken(&adapter, &(struct raft_program_verdict){rule, 5, {{from, id}}}, "");
    marks[0] = 0;
    for (const char *at = host.proofs; (at = strstr(at, "\"m\":\"")) != nullptr; at++) {
        raft_text_append(marks, sizeof marks, "%c", at[5]);
    }
    return marks;
}

static void a_verdict_quotes_a_request_its_answers_and_the_newest_message(void **state)
{
#define REQUEST "'type':'append_entries','entries':[],'msg_id':%d,'term':%d,'m':'%c'"
#define REPLY   "'type':'append_entries_res','msg_id':7,'in_reply_to':%d,'term':5,'m':'%c'"
    (void)state;
    begin();
    for (int i = 0; i < 4090; i++) { /* The ring of messages wraps around. */
        raft_adapter_remember(&adapter, &(struct raft_program_message){.id = -1},
                              (struct raft_span){"", 0});
    }
    pass("n2", "n1", REQUEST, 7, 4, 'a');
    pass("n3", "n1", REQUEST, 7, 5, 'b');
    pass("n2", "n1", REQUEST, 7, 5, 'c');
    pass("n1", "n2", REPLY, 7, 'd');
    pass("n1", "n3", REPLY, 7, 'e');
    pass("n1", "n2", REPLY, 8, 'f');
    pass("n2", "n1", REQUEST, 7, 5, 'c'); /* a duplicate */
    pass("n1", "n2", REPLY, 7, 'g');
    pass("n2", "n1", REQUEST, 7, 6, 'h'); /* The id is used again. */
    pass("n1", "n2", REPLY, 7, 'i');
    for (int id = 1; id <= 3; id++) {
        pass("n1", id == 1 ? "n3" : "n2", REQUEST, id, 5, '0' + id);
        pass(id == 1 ? "n3" : "n2", "n1", REPLY, id, 'w' + id);
    }
    pass("n1", "n2", "'type':'ping','pad':'%0500d','m':'!'", 0);
    pass("n1", "c2", "'type':'read_ok','m':'?'");
    assert_string_equal(quote(RAFT_PROGRAM_RULE_LOG_CUT, 2, 7), "cdg!");
    assert_string_equal(quote(RAFT_PROGRAM_RULE_LOG_CUT, 2, -1), "!");
    assert_true(strstr(host.proofs, "0 ... 0") != nullptr && strlen(host.proofs) == 456);
    assert_string_equal(quote(RAFT_PROGRAM_RULE_COMMIT_MAJORITY, 0, 0), "1x3z!");
    end();
}

static bool names_cause(const struct raft_program_verdict *verdict, const char *cause)
{
    struct raft_note_verdict note = raft_adapter_describe(&adapter, verdict, 1, "", nullptr);
    bool is_named = strstr(note.causes, cause) != nullptr;
    raft_note_verdict_finish(&note);
    return is_named;
}

static void the_messages_choose_the_causes_of_a_verdict(void **state)
{
#define VOTE "'type':'request_vote_res','in_reply_to':%d,'term':%d,'vote_granted':true"
    const struct raft_program_verdict majority = {RAFT_PROGRAM_RULE_MAJORITY, 5, {{0}}};
    struct raft_program_verdict lost = {RAFT_PROGRAM_RULE_LOG_KEPT, 5, {[2] = {2, -1}}};
    (void)state;
    begin();

    pass("n2", "n1", VOTE, 1, 4); /* It has come before the election. */
    assert_false(names_cause(&majority, "a vote from an older term"));
    pass("n1", "n2", "'type':'request_vote','msg_id':3,'term':5");
    pass("n2", "n1", VOTE, 2, 4);
    assert_true(names_cause(&majority, "a vote from an older term"));

    pass("n2", "n1", VOTE, 3, 5);
    assert_false(names_cause(&majority, "a vote twice"));
    pass("n2", "n1", VOTE, 3, 5);
    assert_true(names_cause(&majority, "a vote twice"));

    pass("n2", "n1", "'type':'install_snapshot','msg_id':9,'term':5");
    assert_false(names_cause(&lost, "always truncates") || names_cause(&lost, "install_snapshot"));
    lost.proofs[2].id = 8;
    assert_true(names_cause(&lost, "always truncates") && !names_cause(&lost, "install_snapshot"));
    lost.proofs[2].id = 9;
    assert_true(!names_cause(&lost, "always truncates") && names_cause(&lost, "install_snapshot"));
    end();
}

static void the_host_learns_when_the_unread_fields_change(void **state)
{
#define APPEND                                                                                     \
    "'type':'append_entries','term':1,'prev_log_index':0,'prev_log_term':0,'leader_commit':0"
#define GRANT "'type':'request_vote_res','term':1,'vote_granted':true,'round':%d"
    char why[RAFT_LIVE_WHY_BYTES];
    (void)state;
    begin();
    pass("n2", "n1", GRANT, 0);
    pass("n1", "n2", GRANT, 1);
    pass("n1", "n2", GRANT, 1);
    assert_true(host.unread == 1 && find_unchecked() == 0);
    pass("n1", "n2", GRANT, 2); /* Only a field that changes may mark a pre-vote. */
    pass("n1", "n2", GRANT, 3);
    assert_true(host.unread == 2 &&
                raft_adapter_unread(&adapter, RAFT_LIVE_VOTES, why, sizeof why));
    assert_non_null(strstr(why, "round in the answer to request_vote is not understood"));
    end();

    begin();
    pass("n2", "n1", "'type':'request_vote','term':1,'last_log_term':0,'cLogLength':0");
    assert_true(raft_adapter_unread(&adapter, RAFT_LIVE_VOTES, why, sizeof why));
    assert_true(strstr(why, "add last_log_index=NAME") != nullptr &&
                strstr(why, "ignore") == nullptr);
    end();

    begin();
    pass("n2", "n1", APPEND ",'entries':[]");
    pass("n2", "n1", "'type':'gossip'");
    pass("n2", "n1", APPEND ",'entries':[]");
    pass("n2", "n1", APPEND ",'entries':[]");
    assert_true(host.unread == 2 && find_unchecked() == CHECK(COMPLETENESS));
    pass("n2", "n1", APPEND ",'entries':['a']");
    pass("n2", "n1", APPEND ",'entries':[]"); /* It does not show that entries can be read. */
    assert_true(host.unread == 3 && (find_unchecked() & CHECK(LOG_MATCHING)) != 0);
    pass("n2", "n1", APPEND ",'entries':[{'term':1}]");
    assert_true(host.unread == 4 && find_unchecked() == CHECK(COMPLETENESS));
    end();
}

static void the_host_gets_each_term_of_a_leader_and_each_entry_once(void **state)
{
#define ENTRY                                                                                      \
    "'type':'append_entries','msg_id':%d,'term':%d,'prev_log_index':6,'prev_log_term':1,"          \
    "'leader_commit':0,'entries':[{'term':2,'op':'%s'}],'pad':'%0*d'"
    (void)state;
    begin();
    pass("n1", "n2", "'type':'request_vote','term':2");
    assert_true(adapter.has_sent);
    pass("n1", "n2", ENTRY, 8, 2, "a", 1, 0);
    pass("n1", "n3", ENTRY, 9, 2, "a", 1, 0);
    expect_told("entry:7 2 { leads:2,8 ");
    pass("n1", "n3", ENTRY, 10, 3, "b", 500, 0);
    expect_told("entry:7 2 { (entry 7: \"b\") leads:3,10 ");
    pass("n1", "n2", "'type':'save_snapshot'");
    pass("n2", "n1", "'type':'request_vote','term':2,'last_log_index':-1");
    expect_told("lesson:0x2000 lesson:0 from_zero=last_log_index ");
    pass("n1", "raftctl", "'type':'applied','index':1,'command':7");
    pass("n1", "raftctl", "'type':'hello'");
    pass("n1", "raftctl", "'type':'applied','command':7");
    expect_told("applied hello notice:4 applied ");
    for (int i = 0; i < 2; i++) {
        assert_false(raft_adapter_take(&adapter, (struct raft_span){"hi", 2}));
        assert_false(raft_adapter_take(&adapter, (struct raft_span){"{ }", 3}));
        expect_told(i == 0 ? "log:2 notice:1 log:3 notice:2 " : "log:2 log:3 ");
    }
    end();
    assert_true(adapter.led == 0 && adapter.promised.term == 0 && adapter.facts == nullptr);
}

static size_t count_parsed(void)
{
    size_t count = 0;
    for (size_t i = 0; i < RAFT_ADAPTER_PARSED; i++) {
        count += adapter.parsed->hashes[i] != 0;
    }
    return count;
}

static void a_parsed_message_is_reused_until_names_are_learnt(void **state)
{
    static struct raft_adapter_parsed parsed;
    static const char line[] =
        "{\"src\":\"n1\",\"dest\":\"n2\",\"body\":{\"type\":\"request_vote\",\"term\":4}}";
    struct raft_packet packet = {.kind = RAFT_PACKET_LINE, .line.text = {line, sizeof line - 1}};
    (void)state;
    begin();
    adapter.parsed = &parsed;
    pass("n1", "n2", "'type':'ping'"); /* Its receiver may find another meaning. */
    for (int i = 0; i < 2; i++) {
        assert_false(raft_adapter_take(&adapter, packet.line.text));
        assert_int_equal(count_parsed(), 1);
    }
    for (int i = 0; i < 2; i++) {
        packet.line.meaning.term = 0;
        raft_adapter_explain(&adapter.base, &packet);
        assert_true(packet.line.meaning.term == 4 && count_parsed() == 0);
    }
    assert_false(raft_adapter_take(&adapter, packet.line.text));
    pass("n1", "n2", "'type':'request_vote','term':5,'last_log_index':-1");
    assert_int_equal(count_parsed(), 0);
    end();
}

static void an_answer_without_an_id_is_for_the_probe_only_once(void **state)
{
#define GRANT_5 "'type':'request_vote_res','term':5,'vote_granted':true"
    (void)state;
    begin();
    ask("n2", 5, "'candidate_id':'n2'");
    answer("n2", 5, true);
    restart();
    pass("n1", "n2", GRANT_5); /* The probe names n3. */
    pass("n3", "n1", "'type':'append_entries','term':4");
    pass("n2", "n1", "'type':'ping'");
    pass("n1", "n3", "'type':'request_vote_res','in_reply_to':%d,'term':5,'vote_granted':false",
         PROBE + 3);
    assert_int_equal(host.packets, 3);
    pass("n1", "n3", GRANT_5);
    assert_true(host.packets == 3 && strstr(host.written, "'msg_id':1000000008") != nullptr);
    pass("n1", "n2", GRANT_5);
    assert_int_equal(host.verdict.rule, RAFT_PROGRAM_RULE_ONE_VOTE);
    assert_non_null(strstr(host.verdicts, "n1 voted twice in term 5: for n3 and for n2"));
    pass("n1", "n2", GRANT_5);
    assert_int_equal(host.packets, 4);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_vote_is_tested_if_other_requests_came_before_the_answer),
        cmocka_unit_test(a_probe_is_sent_only_if_it_names_another_candidate),
        cmocka_unit_test(a_vote_that_cannot_be_tested_is_named),
        cmocka_unit_test(an_answer_without_an_id_may_be_for_a_real_request),
        cmocka_unit_test(a_probe_has_only_one_answer),
        cmocka_unit_test(the_notice_of_a_vote_for_a_third_node_is_no_vote),
        cmocka_unit_test(logs_are_not_said_to_match_if_values_are_left_out),
        cmocka_unit_test(a_verdict_about_an_election_quotes_its_votes),
        cmocka_unit_test(a_check_is_not_made_without_its_fields),
        cmocka_unit_test(the_cause_of_an_end_is_found),
        cmocka_unit_test(a_granted_probe_is_reported_without_a_second_answer),
        cmocka_unit_test(the_stored_request_must_be_that_of_the_promise),
        cmocka_unit_test(a_verdict_quotes_a_request_its_answers_and_the_newest_message),
        cmocka_unit_test(the_messages_choose_the_causes_of_a_verdict),
        cmocka_unit_test(the_host_learns_when_the_unread_fields_change),
        cmocka_unit_test(the_host_gets_each_term_of_a_leader_and_each_entry_once),
        cmocka_unit_test(a_parsed_message_is_reused_until_names_are_learnt),
        cmocka_unit_test(an_answer_without_an_id_is_for_the_probe_only_once),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
