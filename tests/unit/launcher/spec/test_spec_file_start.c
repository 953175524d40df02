/* SPDX-License-Identifier: MIT
 *
 * The start states of a cluster file: logs, their commands, and states that cannot exist.
 */
#include "unit/launcher/spec/spec_file_fixture.h"

static void start_states_are_read(void **state)
{
    static const char text[] =
        "app: bank\nnodes:\n"
        "- start: {role: leader, term: 8, log: [1, {term: 1, command: credit 5}, 4]}\n"
        "- start: {log: [1, 2, 2], next_index: [4, 1], match_index: {n1: 1, 3: 0}}\n"
        "- start: {role: candidate, term: 5}\n"
        "- start: {term: 3, voted_for: n2}\n- {}\n";
    struct place *place = *state;
    const struct raft_start_state *starts = place->file.starts;
    struct raft_bank_command command;
    /* Two lists are too short for five nodes. */
    expect_complaint(
        place, "c.yaml", text,
        ":4: nodes[1].start.next_index: expected 4 numbers, one for each other node in "
        "order, got 2");
    char shorter[sizeof text];
    snprintf(shorter, sizeof shorter, "%s", text);
    *strstr(shorter, "- start: {term: 3") = 0;
    expect_load(place, "c.yaml", shorter);
    assert_true(place->file.has_starts);
    assert_int_equal(starts[0].role, RAFT_START_LEADER);
    assert_int_equal(starts[0].term, 8);
    assert_int_equal(starts[0].voted_for, 1);
    assert_int_equal(starts[0].entries_count, 3);
    assert_int_equal(starts[0].entries[2].term, 4);
    assert_null(starts[0].entries[0].command);
    assert_true(raft_bank_decode(
        (struct raft_span){starts[0].entries[1].command, starts[0].entries[1].bytes}, &command));
    assert_int_equal(command.op, RAFT_BANK_CREDIT);
    assert_int_equal(command.amount, 5);
    assert_int_equal(starts[1].role, RAFT_START_NONE);
    assert_int_equal(starts[1].term, 8); /* the newest term with a leader, n1 */
    assert_int_equal(starts[1].voted_for, 1);
    assert_int_equal(starts[1].peers_count, 2);
    assert_int_equal(starts[1].peers[0].id, 1);
    assert_int_equal(starts[1].peers[0].next, 4);
    assert_int_equal(starts[1].peers[0].match, 1);
    assert_int_equal(starts[1].peers[1].id, 3);
    assert_int_equal(starts[1].peers[1].next, 1);
    assert_int_equal(starts[2].role, RAFT_START_CANDIDATE);
    assert_int_equal(starts[2].voted_for, 3);
}

static void commands_of_every_app_are_encoded(void **state)
{
    static const struct {
        const char *app;
        const char *command;
        const char *verb;
        size_t arguments;
    } cases[] = {
        {"kv", "put color dark blue", "put", 2}, {"kv", "\"put color \"", "put", 2},
        {"kv", "del color", "del", 1},           {"bank", "debit 7", "debit", 1},
        {"queue", "create dog", "create", 1},    {"queue", "put dog I love dogs!", "put", 2},
        {"queue", "get dog", "get", 1},
    };
    struct place *place = *state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct raft_app_words words;
        char text[256];
        snprintf(text, sizeof text, "app: %s\nnodes: [{start: {log: [{term: 1, command: %s}]}}]\n",
                 cases[i].app, cases[i].command);
        expect_load(place, "c.yaml", text);
        const struct raft_start_entry *entry = &place->file.starts[0].entries[0];
        assert_true(raft_app_describe((struct raft_span){entry->command, entry->bytes}, &words));
        assert_string_equal(words.verb, cases[i].verb);
        assert_int_equal(words.count, cases[i].arguments);
    }
}

static void a_start_command_is_quoted_as_in_a_shell(void **state)
{
    static const struct {
        const char *command;
        const char *arguments;
    } cases[] = {
        {"put \"my key\" value", "my key|value"},
        {"put 'my key' 'a  b'", "my key|a  b"},
        {"put my\\ key two  words", "my key|two  words"},
        {"put key \"say \\\"hi\\\"\"", "key|say \"hi\""},
        {"put key ''", "key|"},
        {"\"put key\\nvalue\"", "key|value"},
    };
    struct place *place = *state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct raft_app_words words;
        char text[256];
        snprintf(text, sizeof text, "nodes: [{start: {log: [{term: 1, command: %s}]}}]\n",
                 cases[i].command);
        expect_load(place, "c.yaml", text);
        const struct raft_start_entry *entry = &place->file.starts[0].entries[0];
        assert_true(raft_app_describe((struct raft_span){entry->command, entry->bytes}, &words));
        snprintf(text, sizeof text, "%.*s|%.*s", (int)words.arguments[0].bytes,
                 (const char *)words.arguments[0].data, (int)words.arguments[1].bytes,
                 (const char *)words.arguments[1].data);
        assert_string_equal(text, cases[i].arguments);
    }
}

static const struct {
    /* For the first of two nodes; the second one has term 2 and the log 1, 1, 2. */
    const char *text;
    const char *complaint;
} impossible[] = {
    {"role: king", "role: expected leader, candidate or follower, got \"king\""},
    {"role: leader", "a leader must have a term of at least 1"},
    {"role: candidate, term: 0", "term: a candidate must have a term of at least 1"},
    {"role: leader, term: 3, voted_for: 2", "voted_for: a leader must have voted for itself"},
    {"voted_for: 2", "voted_for: there is no vote in term 0"},
    {"voted_for: 3, term: 1", "voted_for: expected a node defined in this file, got 3"},
    {"voted_for: me, term: 1",
     "voted_for: expected a node's id (2 or n2, up to 1000000000) or its name, got \"me\""},
    {"term: x", "term: expected a term, 0 or more, got \"x\""},
    {"term: 9007199254740992",
     "term: expected a term, 0 or more, at most 9007199254740991, got 9007199254740992"},
    {"term: 3, log: [4]", "term: expected at least 4, the term of the last entry, got 3"},
    {"log: [2, 1]", "log[1]: expected a term of at least 2, the term of the previous entry, got 1"},
    {"log: [0]", "log[0]: expected a term, 1 or more, got 0"},
    {"log: 5", "log: expected a list of entries: terms (1, 1, 4) or {term: 1, command: ...}, "
               "got 5"},
    {"log: [{command: del x}]", "log[0]: term is missing: expected a term, 1 or more"},
    {"log: [{term: 1, comand: del x}]", "log[0].comand: unknown field; did you mean command?"},
    {"log: [{term: 1, command: put \"my key value}]", "log[0].command: the quote \" is not closed"},
    {"log: [{term: 1, command: x}]", "log[0].command: expected a command for the kv app: \"put "
                                     "KEY VALUE\" or \"del KEY\", got \"x\""},
    {"log: [{term: 1, command: {endpoint: topic}}]",
     "log[0].command: expected a command for the kv app: \"put KEY VALUE\" or \"del KEY\", got "
     "a map"},
    {"next_index: 5", "next_index: expected a list of numbers, one for each other node, or a "
                      "map such as {n2: 6}, got 5"},
    {"next_index: [2]", "next_index: expected 1..1 for n2, got 2"},
    {"next_index: [x]", "next_index[0]: expected an index, 0 or more, got \"x\""},
    {"next_index: {n3: 1}",
     "next_index.n3: expected another node defined in this file, such as n2"},
    {"next_index: {n1: 1}",
     "next_index.n1: expected another node defined in this file, such as n2"},
    {"log: [1, 1, 1], match_index: [3]",
     "match_index: expected at most 2 for n2, got 3: the logs differ after that index"},
    {"log: [1, 1, 1], match_index: [2], next_index: [2]",
     "next_index: expected 3..4 for n2, got 2"},
    {"rule: leader", "rule: unknown field; did you mean role?"},
};

static void impossible_start_states_are_refused(void **state)
{
    struct place *place = *state;
    for (size_t i = 0; i < sizeof impossible / sizeof impossible[0]; i++) {
        char text[256];
        char complaint[256];
        bool is_field = strncmp(impossible[i].complaint, "a leader", 8) != 0;
        snprintf(text, sizeof text, "nodes:\n- start: {%s}\n- start: {log: [1, 1, 2]}\n",
                 impossible[i].text);
        snprintf(complaint, sizeof complaint, ":2: nodes[0].start%s%s", is_field ? "." : ": ",
                 impossible[i].complaint);
        expect_complaint(place, "c.yaml", text, complaint);
    }
    expect_complaint(
        place, "c.yaml",
        "nodes:\n- start: {role: leader, term: 6}\n- {}\n- start:\n    term: 6\n"
        "    role: leader\n",
        ":6: nodes[2].start.role: a second leader of term 6: n1 already leads it (line 2)");
    expect_complaint(
        place, "c.yaml",
        "nodes:\n- start: {log: [1, 1, {term: 2, command: del x}]}\n- start:\n"
        "    log:\n    - 1\n    - 1\n    - {term: 2, command: del y}\n",
        ":7: nodes[1].start.log[2]: the entry of term 2 at this index is different in n1 (line 2)");
}

/* Entry 3 of term 2 may be committed, and a leader without it would remove it. */
static void a_leader_needs_a_majority_with_older_logs(void **state)
{
    struct place *place = *state;
    expect_complaint(
        place, "c.yaml",
        "nodes:\n- start: {role: leader, term: 3, log: [1]}\n- start: {log: [1, 1, 2]}\n"
        "- start: {log: [1, 1, 2]}\n",
        ":2: nodes[0].start.role: no majority can have elected n1 in term 3: too many "
        "nodes, n2 among them, have a newer log or have voted for a different node");
    expect_complaint(place, "c.yaml",
                     "nodes:\n- start: {role: leader, term: 3, log: [1, 3]}\n- {}\n"
                     "- start: {term: 3, voted_for: n4}\n- start: {log: [1, 1]}\n",
                     ":2: nodes[0].start.role: no majority can have elected n1 in term 3: too many "
                     "nodes, n3 among them, have a newer log or have voted for a different node");
    /* n2 got an entry of term 3 after its vote; n3 may have another log since it is in term 4. */
    expect_load(place, "c.yaml",
                "nodes:\n- start: {role: leader, term: 3, log: [1, 3, 3]}\n- start: {log: [1, 3]}\n"
                "- start: {term: 4, log: [1, 2, 2]}\n");
    expect_load(place, "config.json",
                "{\"addresses\": [{\"ip\": \"127.0.0.1\", \"port\": 8001, \"internal_port\": 9001, "
                "\"role\": \"leader\", \"term\": 2}, {\"ip\": \"127.0.0.1\", \"port\": 8002, "
                "\"internal_port\": 9002, \"log\": [{\"term\": 1}]}]}");
}

static void a_wrong_command_is_refused(void **state)
{
    static const char *const cases[][2] = {
        {"kv", "put a"},
        {"kv", "del a b"},
        {"kv", "get a"},
        {"bank", "credit 0"},
        {"bank", "credit -1"},
        {"bank", "credit 1 2"},
        {"bank", "pay 1"},
        {"bank", "debit 9223372036854775808"},
        {"queue", "create a b"},
        {"queue", "put a"},
        {"queue", "get a b"},
        {"queue", "{endpoint: topic, method: GET, body: {topic: a}}"},
        {"queue", "{endpoint: message, method: PUT, body: {topic: a}}"}};
    struct place *place = *state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char text[256];
        snprintf(text, sizeof text, "app: %s\nnodes: [{start: {log: [{term: 1, command: %s}]}}]\n",
                 cases[i][0], cases[i][1]);
        assert_int_equal(load(place, "c.yaml", text), RAFT_INVALID);
        assert_non_null(strstr(place->message, "log[0].command"));
    }
}

static void progress_and_votes_name_nodes_by_their_ids(void **state)
{
    struct place *place = *state;
    const struct raft_start_state *starts = place->file.starts;
    expect_load(place, "c.yaml",
                "nodes:\n- {id: 3, start: {term: 2, voted_for: null, log: [1]}}\n"
                "- {id: 5, start: {role: leader, term: 2, log: [1, 2], match_index: [1, 2]}}\n"
                "- {id: 9, start: {log: [1, 2]}}\n");
    assert_true(starts[0].id == 3 && starts[0].voted_for == 5 && starts[2].voted_for == 5);
    assert_true(starts[1].peers[0].id == 3 && starts[1].peers[0].match == 1);
    assert_true(starts[1].peers[1].id == 9 && starts[1].peers[1].match == 2);
    const struct raft_spec_options options = {.name = "a", .file = &place->file, .app = "bank"};
    static struct raft_spec spec;
    assert_int_equal(raft_spec_fill(&options, &spec, place->message, 512), RAFT_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(start_states_are_read, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(a_start_command_is_quoted_as_in_a_shell, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(commands_of_every_app_are_encoded, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(impossible_start_states_are_refused, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(a_leader_needs_a_majority_with_older_logs, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(a_wrong_command_is_refused, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(progress_and_votes_name_nodes_by_their_ids, enter_place,
                                        leave_place),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
