/* SPDX-License-Identifier: MIT
 *
 * Messages of a user's own program: what they mean, and what is said about lines that are none.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "dialect/message.h"

static const struct raft_program_names usual;

static void read_as(const char *text, const struct raft_program_names *names,
                    struct raft_program_message *message)
{
    char why[256] = "?";
    assert_int_equal(raft_program_read(text, strlen(text), names, message, why, sizeof why),
                     RAFT_OK);
    assert_string_equal(why, "");
}

static void assert_refused(const char *text, const char *expected)
{
    struct raft_program_message message;
    char why[256] = "";
    assert_int_not_equal(raft_program_read(text, strlen(text), &usual, &message, why, sizeof why),
                         RAFT_OK);
    assert_string_equal(why, expected);
    assert_null(message.json);
    assert_string_equal(message.type, "");
    raft_program_message_finish(&message);
}

static void request_for_a_vote(void **state)
{
    (void)state;
    struct raft_program_message message;
    read_as(
        "{\"src\": \"n1\", \"dest\": \"n12\", \"body\": {\"type\": \"request_vote\", \"msg_id\": "
        "7, \"term\": 3, \"candidate_id\": \"n1\", \"last_log_index\": 5, \"last_log_term\": "
        "2}}\r\n",
        &usual, &message);
    assert_int_equal(message.from, 1);
    assert_int_equal(message.to, 12);
    assert_int_equal(message.id, 7);
    assert_int_equal(message.reply_to, -1);
    assert_int_equal(message.meaning.type, RAFT_MESSAGE_VOTE);
    assert_int_equal(message.meaning.term, 3);
    assert_int_equal(message.meaning.id, 7);
    assert_int_equal(message.meaning.vote.last_index, 5);
    assert_int_equal(message.meaning.vote.last_term, 2);
    raft_program_message_finish(&message);
}

/* As the Go programs of MIT's lab write them. */
static void entries_in_camel_case(void **state)
{
    (void)state;
    struct raft_program_message message;
    read_as(
        "{\"src\":\"n2\",\"dest\":\"n1\",\"body\":{\"type\":\"append_entries\",\"msg_id\":1,"
        "\"Term\":4,\"LeaderId\":1,\"PrevLogIndex\":1,\"PrevLogTerm\":0,\"LeaderCommit\":1,"
        "\"Entries\":[{\"Term\":3,\"Command\":{\"b\":1,\"a\":2}},{\"Term\":4,\"Command\":null}]}"
        "}",
        &usual, &message);
    const struct raft_append *append = &message.meaning.append;
    assert_int_equal(message.meaning.type, RAFT_MESSAGE_APPEND);
    assert_int_equal(append->prev_index, 1);
    assert_int_equal(append->commit, 1);
    assert_int_equal(append->count, 2);
    assert_int_equal(append->entries[0].index, 2);
    assert_int_equal(append->entries[0].term, 3);
    assert_int_equal(append->entries[0].type, RAFT_ENTRY_COMMAND);
    assert_memory_equal(append->entries[0].data, "{\"a\":2,\"b\":1}", append->entries[0].bytes);
    assert_int_equal(append->entries[1].type, RAFT_ENTRY_NOOP);
    raft_program_message_finish(&message);
}

/* Reads a message from n2 to n1 whose body has these fields. The caller finishes it. */
static const struct raft_message *read_body(struct raft_program_message *message, const char *type,
                                            const char *fields)
{
    char line[512];
    char why[256];
    (void)snprintf(line, sizeof line,
                   "{\"src\": \"n2\", \"dest\": \"n1\", \"body\": {\"type\": \"%s\", %s}}", type,
                   fields);
    assert_int_equal(raft_program_read(line, strlen(line), &usual, message, why, sizeof why),
                     RAFT_OK);
    return &message->meaning;
}

static void each_name_of_a_type_has_each_ending(void **state)
{
    static const char *const names[] = {"requestVote", "APPEND_ENTRIES", "append-entry",
                                        "heartbeat"};
    static const char *const endings[] = {
        "",     "Handler", "RPC",      "_req",  "Request", "Args", "_msg", "Message",
        "_res", "_resp",   "Response", "Reply", "Result",  "_ok",  "_ack", "_answer"};
    enum { FIRST_REPLY = 8, ENDINGS = sizeof endings / sizeof endings[0] };
    (void)state;
    for (size_t i = 0; i < 4 * ENDINGS; i++) {
        struct raft_program_message message;
        char type[64];
        size_t ending = i % ENDINGS;
        bool is_vote = i < ENDINGS;
        (void)snprintf(type, sizeof type, "%s%s", names[i / ENDINGS], endings[ending]);
        (void)read_body(&message, type,
                        ending == ENDINGS - 1 ? "\"in_reply_to\": 0, \"term\": 1" : "\"term\": 1");
        int request_type = is_vote ? RAFT_MESSAGE_VOTE : RAFT_MESSAGE_APPEND;
        int reply_type = is_vote ? RAFT_MESSAGE_VOTE_REPLY : RAFT_MESSAGE_APPEND_REPLY;
        assert_int_equal(message.meaning.type, ending < FIRST_REPLY ? request_type : reply_type);
        raft_program_message_finish(&message);
    }
}

static void each_name_of_a_field_is_read(void **state)
{
    static const char *const appends[][6] = {
        {"term", "prevLogIndex", "prevLogTerm", "leaderCommit", "entries", "term"},
        {"currentTerm", "previousLogIndex", "previousLogTerm", "leaderCommitIndex", "logEntries",
         "logTerm"},
        {"term", "prevIndex", "prevTerm", "commitIndex", "entries", "entryTerm"},
        {"term", "previousIndex", "previousTerm", "commit", "entries", "term"}};
    static const char *const others[][4] = {
        {"lastLogIndex", "lastLogTerm", "voteGranted", "matchIndex"},
        {"lastIndex", "lastTerm", "granted", "match"}};
    struct raft_program_message message;
    char fields[400];
    (void)state;
    for (size_t i = 0; i < 4; i++) {
        const char *const *name = appends[i];
        (void)snprintf(fields, sizeof fields,
                       "\"%s\": 9, \"%s\": 8, \"%s\": 7, \"%s\": 6, \"%s\": [{\"%s\": 5, "
                       "\"index\": 9, \"op\": 4}]",
                       name[0], name[1], name[2], name[3], name[4], name[5]);
        const struct raft_append *append = &read_body(&message, "append_entries", fields)->append;
        assert_true(message.meaning.term == 9 && append->prev_index == 8 && append->prev_term == 7);
        assert_true(append->commit == 6 && append->count == 1 && append->entries[0].term == 5);
        assert_true(append->entries[0].bytes == 1 && message.missing == 0);
        raft_program_message_finish(&message);
        name = others[i % 2];
        (void)snprintf(fields, sizeof fields,
                       "\"term\": 9, \"%s\": 8, \"%s\": 7, \"%s\": true, \"%s\": 6, "
                       "\"success\": true, \"isPreVote\": true",
                       name[0], name[1], name[2], name[3]);
        const struct raft_message *meaning = read_body(&message, "request_vote", fields);
        assert_true(meaning->vote.last_index == 8 && meaning->vote.last_term == 7 &&
                    meaning->vote.pre);
        raft_program_message_finish(&message);
        assert_true(read_body(&message, "request_vote_res", fields)->vote_reply.granted);
        raft_program_message_finish(&message);
        meaning = read_body(&message, "append_entries_res", fields);
        assert_true(meaning->append_reply.ok && meaning->append_reply.index == 6);
        raft_program_message_finish(&message);
    }
}

static void each_entry_has_its_own_command(void **state)
{
    struct raft_program_message message;
    (void)state;
    const struct raft_message *meaning =
        read_body(&message, "append_entries",
                  "\"term\": 2, \"prev_index\": 4, \"prev_term\": 1, \"commit\": 0, \"entries\": "
                  "[{\"term\": 1, \"op\": 1}, {\"term\": 1}, {\"term\": 2, \"b\": 1, \"a\": 2}]");
    const struct raft_entry *entries = meaning->append.entries;
    assert_true(entries[0].index == 5 && entries[0].bytes == 1 && entries[1].bytes == 0);
    assert_int_equal(entries[2].index, 7);
    assert_memory_equal(entries[0].data, "1", 1);
    assert_memory_equal(entries[2].data, "{\"a\":2,\"b\":1,\"term\":2}", 22);
    raft_program_message_finish(&message);
    meaning = read_body(&message, "append_entries",
                        "\"term\": 2, \"prev_index\": 4, \"prev_term\": 1, \"commit\": 0, "
                        "\"entries\": [{\"term\": 1, \"op\": 1}, {\"op\": 2}]");
    assert_true(meaning->append.count == 0 && meaning->append.prev_index == 0);
    assert_int_equal(message.missing, RAFT_PROGRAM_BIT(ENTRIES) | RAFT_PROGRAM_BIT(ENTRY_TERM) |
                                          RAFT_PROGRAM_BIT(PREV_LOG_INDEX));
    raft_program_message_finish(&message);
}

static void entries_as_arrays(void **state)
{
    static const struct {
        const char *list;
        raft_term term; /* of the last entry; 0 = not read */
        const char *command;
    } rows[] = {{"[[3, \"a\"], [4, \"b\"]]", 4, "\"b\""},
                {"[[7, 9, {\"k\": 1}, 5]]", 5, "{\"k\":1}"},
                {"[[false, 3, 77]]", 3, "77"},
                {"[[4, 4]]", 4, "4"},
                {"[[5, 3], [4, 3]]", 3, "4"},
                {"[{\"term\": 3, \"k\": 1, \"v\": 2, \"committed\": true}]", 3,
                 "{\"k\":1,\"term\":3,\"v\":2}"},
                {"[[4, 5]]", 0, ""},
                {"[[2, 6, \"a\"]]", 0, ""},
                {"[[3, \"a\"], 3]", 0, ""}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_program_message message;
        char fields[256];
        (void)snprintf(
            fields, sizeof fields,
            "\"term\": 5, \"prev_index\": 4, \"prev_term\": 3, \"commit\": 0, \"entries\": %s",
            rows[i].list);
        const struct raft_append *append = &read_body(&message, "append_entries", fields)->append;
        assert_int_equal(message.missing != 0, rows[i].term == 0);
        if (rows[i].term != 0) {
            const struct raft_entry *last = &append->entries[append->count - 1];
            assert_int_equal(last->term, rows[i].term);
            assert_int_equal(last->bytes, strlen(rows[i].command));
            assert_memory_equal(last->data, rows[i].command, last->bytes);
        }
        raft_program_message_finish(&message);
    }
}

static void fields_tell_a_request_from_a_reply(void **state)
{
#define PLACE "\"term\": 1, \"prev_index\": 0, \"prev_term\": 0, \"entries\": [], "
    static const struct {
        const char *fields;
        enum raft_message_type type;
    } rows[] = {{"\"term\": 1, \"success\": true", RAFT_MESSAGE_APPEND_REPLY},
                {PLACE "\"in_reply_to\": 7", RAFT_MESSAGE_APPEND},
                {PLACE "\"in_reply_to\": 0, \"success\": false", RAFT_MESSAGE_APPEND},
                {PLACE "\"in_reply_to\": 7, \"success\": false", RAFT_MESSAGE_APPEND_REPLY},
                {PLACE "\"leader_id\": \"n2\"", RAFT_MESSAGE_APPEND},
                {PLACE "\"leader_id\": \"n3\"", 0}}; /* A follower passes it on. */
    struct raft_program_message message;
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(read_body(&message, "append_entries", rows[i].fields)->type, rows[i].type);
        raft_program_message_finish(&message);
    }
    assert_true(
        read_body(&message, "request_vote", "\"term\": 1, \"phase\": \"PreVote\"")->vote.pre);
    raft_program_message_finish(&message);
    assert_true(read_body(&message, "request_vote", "\"term\": 1, \"pre_vote\": 1")->vote.pre);
    raft_program_message_finish(&message);
}

static void names_have_limits(void **state)
{
    static const struct {
        const char *name;
        raft_id id;
    } rows[] = {{"n4294967295", UINT32_MAX},
                {"n4294967297", 0},
                {"n01", 0},
                {"c1", 0},
                {"n", 0},
                {"n1x", 0}};
    struct raft_program_message message;
    char line[256];
    char why[256];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)snprintf(line, sizeof line,
                       "{\"src\": \"%s\", \"dest\": \"n1\", \"body\": {\"type\": \"x\"}}",
                       rows[i].name);
        read_as(line, &usual, &message);
        assert_int_equal(message.from, rows[i].id);
        raft_program_message_finish(&message);
    }
    for (int i = 0; i < 4; i++) {
        (void)snprintf(line, sizeof line,
                       "{\"src\": \"%0*d\", \"dest\": \"n1\", \"body\": {\"type\": \"%0*d\"}}",
                       RAFT_PROGRAM_NAME_BYTES - 1 + i % 2, 0, RAFT_PROGRAM_TYPE_BYTES - 1 + i / 2,
                       0);
        assert_int_equal(raft_program_read(line, strlen(line), &usual, &message, why, sizeof why),
                         i == 0 ? RAFT_OK : RAFT_TOO_LARGE);
        raft_program_message_finish(&message);
    }
}

static void heartbeats_of_their_own_kind(void **state)
{
    (void)state;
    struct raft_program_message message;
    read_as("{\"src\": \"n1\", \"dest\": \"n2\", \"body\": {\"type\": \"heartbeat\", \"term\": 3, "
            "\"leader_commit\": 5}}",
            &usual, &message);
    assert_int_equal(message.meaning.type, RAFT_MESSAGE_APPEND);
    assert_int_equal(message.meaning.term, 3);
    assert_int_equal(message.meaning.append.commit, 5);
    assert_true((message.missing & 1 << RAFT_PROGRAM_PREV_LOG_INDEX) != 0);
    raft_program_message_finish(&message);
}

static void other_messages_mean_nothing(void **state)
{
    (void)state;
    static const char *const bodies[] = {
        "{\"type\": \"init_ok\", \"in_reply_to\": 1}",
        "{\"type\": \"request_vote_soon\", \"term\": 1}",
        "{\"type\": \"pre_vote\", \"term\": 1, \"last_log_index\": 1, \"last_log_term\": 1}"};
    for (size_t i = 0; i < sizeof bodies / sizeof bodies[0]; i++) {
        struct raft_program_message message;
        char line[256];
        (void)snprintf(line, sizeof line, "{\"src\": \"n2\", \"dest\": \"n1\", \"body\": %s}",
                       bodies[i]);
        read_as(line, &usual, &message);
        assert_int_equal(message.meaning.type, 0);
        raft_program_message_finish(&message);
    }
}

static void names_of_a_cluster_file(void **state)
{
    (void)state;
    struct raft_program_names names = {.list = {[RAFT_PROGRAM_REQUEST_VOTE] = "ask",
                                                [RAFT_PROGRAM_TERM] = "epoch",
                                                [RAFT_PROGRAM_LAST_LOG_INDEX] = "Last_Index",
                                                [RAFT_PROGRAM_LAST_LOG_TERM] = "lt"}};
    struct raft_program_message message;
    read_as("{\"src\": \"n1\", \"dest\": \"n2\", \"body\": {\"type\": \"ask\", \"term\": 9, "
            "\"epoch\": 3, \"lastindex\": 5, \"lt\": 2}}",
            &names, &message);
    assert_int_equal(message.meaning.type, RAFT_MESSAGE_VOTE);
    assert_int_equal(message.meaning.term, 3);
    assert_int_equal(message.meaning.vote.last_index, 5);
    raft_program_message_finish(&message);
}

static void blank_lines_are_no_error(void **state)
{
    (void)state;
    static const char *const lines[] = {"", "\n", "\r\n", "  \t \n"};
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        struct raft_program_message message;
        read_as(lines[i], &usual, &message);
        assert_string_equal(message.type, "");
        assert_null(message.json);
        raft_program_message_finish(&message);
    }
}

static void wrong_lines_are_explained(void **state)
{
    (void)state;
#define EXAMPLE "{\"src\": \"n1\", \"dest\": \"n2\", \"body\": {\"type\": \"request_vote\", ..}}"
    assert_refused("hello\n",
                   "stdout has a line that is no JSON: \"hello\"; print debug output to stderr");
    assert_refused("42",
                   "stdout has a line that is no message: \"42\"; print debug output to stderr, "
                   "and messages as " EXAMPLE);
    assert_refused("{'src': 'n1'}", "stdout has a line that is no JSON: {'src': 'n1'}; JSON has "
                                    "double quotes: print the message with json.dumps()");
    assert_refused("{\"dest\": \"n2\", \"body\": {\"type\": \"x\"}}",
                   "a message has no src; it looks like " EXAMPLE);
    assert_refused("{\"src\": \"n1\", \"body\": {\"type\": \"x\"}}",
                   "a message has no dest; it looks like " EXAMPLE);
    assert_refused("{\"src\": \"n1\", \"dest\": 2, \"body\": {\"type\": \"x\"}}",
                   "a message has a dest that is no string; it looks like " EXAMPLE);
    assert_refused("{\"src\": \"n1\", \"dest\": \"n2\"}",
                   "a message has no body; it looks like " EXAMPLE);
    assert_refused("{\"src\": \"n1\", \"dest\": \"n2\", \"body\": {}}",
                   "the body of a message has no type; it looks like " EXAMPLE);
}

/* The message has the parser's reason, too. */
static void half_a_message_is_refused(void **state)
{
    (void)state;
    struct raft_program_message message;
    char why[256];
    assert_int_equal(raft_program_read("{\"src\":", 7, &usual, &message, why, sizeof why),
                     RAFT_MALFORMED);
    assert_non_null(strstr(why, "stdout has a line that is no JSON (line 1, column"));
    assert_non_null(strstr(why, "{\"src\":; a message is one line"));
}

static void long_lines_are_refused(void **state)
{
    (void)state;
    struct raft_program_message message;
    char why[256];
    size_t bytes = RAFT_PROGRAM_LINE_MAX + 1;
    char *line = malloc(bytes);
    assert_non_null(line);
    memset(line, 'x', bytes);
    assert_int_equal(raft_program_read(line, bytes - 1, &usual, &message, why, sizeof why),
                     RAFT_MALFORMED);
    assert_int_equal(raft_program_read(line, bytes, &usual, &message, why, sizeof why),
                     RAFT_TOO_LARGE);
    assert_string_equal(why,
                        "stdout has a line of more than 1500000 bytes, the limit of a message: "
                        "send fewer entries at once");
    free(line);
}

static void a_delivered_message_has_one_id(void **state)
{
    static const char *const rows[][2] = {{" {\"a\":1}", "{\"id\":7,\"a\":1}"},
                                          {"{\"a\":{\"id\":2}}", "{\"id\":7,\"a\":{\"id\":2}}"},
                                          {"{\"a\":1,\"id\":2}", "{\"a\":1,\"id\":2}"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char *line = raft_program_add_id((struct raft_span){rows[i][0], strlen(rows[i][0])}, 7);
        assert_string_equal(line, rows[i][1]);
        free(line);
    }
}

static void names_are_normalized_and_learnt_once(void **state)
{
    static struct raft_program_names learnt;
    char simple[RAFT_PROGRAM_TYPE_BYTES];
    char why[128];
    (void)state;
    raft_program_simplify("@AZ[`az{/09:", 12, simple);
    assert_string_equal(simple, "azaz09");
    for (int i = 0; i < 2; i++) {
        assert_true(raft_program_names_add(
            &learnt, "entry_term=2 ignore=a from_zero=unknown request_vote=ask term=ask", why,
            sizeof why));
    }
    assert_string_equal(learnt.list[RAFT_PROGRAM_ENTRY_TERM], "2");
    assert_string_equal(learnt.list[RAFT_PROGRAM_IGNORE], "a");
    assert_string_equal(learnt.list[RAFT_PROGRAM_FROM_ZERO], "unknown");
    assert_false(raft_program_names_add(&learnt, "install_snapshot=ask term=x", why, sizeof why));
    assert_true(raft_program_names_add(&learnt, "install_snapshot=save", why, sizeof why));
    assert_false(raft_program_names_add(&learnt, "request_vote=save", why, sizeof why));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(request_for_a_vote),
        cmocka_unit_test(entries_in_camel_case),
        cmocka_unit_test(entries_as_arrays),
        cmocka_unit_test(fields_tell_a_request_from_a_reply),
        cmocka_unit_test(heartbeats_of_their_own_kind),
        cmocka_unit_test(each_name_of_a_type_has_each_ending),
        cmocka_unit_test(each_name_of_a_field_is_read),
        cmocka_unit_test(each_entry_has_its_own_command),
        cmocka_unit_test(names_have_limits),
        cmocka_unit_test(other_messages_mean_nothing),
        cmocka_unit_test(names_of_a_cluster_file),
        cmocka_unit_test(blank_lines_are_no_error),
        cmocka_unit_test(wrong_lines_are_explained),
        cmocka_unit_test(half_a_message_is_refused),
        cmocka_unit_test(long_lines_are_refused),
        cmocka_unit_test(a_delivered_message_has_one_id),
        cmocka_unit_test(names_are_normalized_and_learnt_once),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
