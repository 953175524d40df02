/* SPDX-License-Identifier: MIT
 *
 * The dashboard gets held messages and logs from the control sockets of nodes, which this test
 * serves.
 */
#include <unistd.h>

#include "control/control.h"
#include "control/server.h"
#include "spec/running.h"
#include "top/fetcher.h"
#include "unit/clock_fixture.h"
#include "unit/cmd/raftctl/watch/top/top_fixture.h"
#include "unit/files_fixture.h"

enum { NODES = 2 };

static uint32_t rows_each; /* messages that each node holds */

/* Message i of node n arrives at NODES * i + n. A request of a client comes last. */
static struct raft_json *answer_held(void *context, uint32_t client,
                                     const struct raft_json *request)
{
    const raft_id *id = context;
    struct raft_json *answer = raft_control_ok(0);
    struct raft_json *list = raft_json_add_array(answer, "held");
    (void)client;
    assert_string_equal(raft_json_string(request, "verb", ""), "held");
    raft_json_add_integer(answer, "writes", 2);
    for (uint32_t i = 0; i <= rows_each; i++) {
        struct raft_json *row = raft_json_add_object(list, nullptr);
        raft_json_add_integer(row, "id", i + 1);
        raft_json_add_integer(row, "arrived", NODES * i + *id);
        raft_json_add_string(row, "peer", "n12");
        raft_json_add_string(row, "type", i < rows_each ? "append" : "request");
        raft_json_add_string(row, "text", "append from n12: term 7");
        raft_json_add_integer(row, "term", 7);
        raft_json_add_integer(row, "index", 8);
        raft_json_add_integer(row, "entries", 2);
        raft_json_add_integer(row, "content_at", i == 0 ? 17 : 9999);
    }
    return answer;
}

static struct raft_running running;
static struct raft_paths paths = {.running = &running};
static raft_id ids[NODES] = {1, 2};
static struct raft_control_server *servers[NODES];
static struct top_fetcher *fetcher;

static void open_nodes(struct raft_json *(*answer)(void *, uint32_t, const struct raft_json *))
{
    char path[PATH_MAX];
    char message[256];
    temp_folder(running.sockets);
    for (int i = 0; i < NODES; i++) {
        raft_paths_node_socket(&paths, ids[i], path, sizeof path);
        assert_int_equal(
            raft_control_server_open(path, answer, &ids[i], &servers[i], message, sizeof message),
            RAFT_OK);
    }
    standing = 1000;
    tf_begin(NODES);
    tf_node(1)->node.last = tf_node(2)->node.last = 0; /* An empty log is not requested. */

    /* Only a node with raftctl's own Raft is also asked for the types of its entries. */
    tf_node(1)->node.unknown = tf_node(2)->node.unknown = RAFT_KNOWN_INVARIANTS;
    fetcher = top_fetcher_create(&paths);
}

static void close_nodes(void)
{
    char path[PATH_MAX];
    top_fetcher_destroy(&fetcher);
    for (int i = 0; i < NODES; i++) {
        raft_control_server_free(&servers[i], 0);
        raft_paths_node_socket(&paths, ids[i], path, sizeof path);
        assert_int_equal(unlink(path), 0);
    }
    assert_int_equal(rmdir(running.sockets), 0);
}

/* Brings the details up to date. Returns how many requests that took. */
static size_t fetch(struct top_needs needs)
{
    struct pollfd fds[RAFT_NODES_MAX];
    top_fetcher_read(fetcher, &needs, &tf_model);
    size_t count = top_fetcher_fds(fetcher, fds);
    while (top_fetcher_fds(fetcher, fds) > 0) {
        raft_control_server_run(servers[0]);
        raft_control_server_run(servers[1]);
        (void)top_fetcher_work(fetcher);
    }
    top_fetcher_read(fetcher, &needs, &tf_model);
    return count;
}

static void fetch_held(uint32_t rows)
{
    rows_each = rows;
    open_nodes(answer_held);
    tf_freeze();
    assert_int_equal(fetch((struct top_needs){.held = true}), NODES);
    close_nodes();
}

static void the_lists_of_nodes_are_merged_by_arrival(void **state)
{
    const struct top_details *details = &tf_model.details;
    (void)state;
    fetch_held(3);
    assert_int_equal(details->held_count, 3 * NODES);
    assert_int_equal(details->held_others, (2 + 1) * NODES); /* writes and requests */
    for (uint32_t i = 0; i < details->held_count; i++) {
        const struct raft_gate_message *held = &details->held[i].message;
        assert_int_equal(details->held[i].node, i % NODES + 1);
        assert_int_equal(held->id, i / NODES + 1);
        assert_int_equal(held->peer, 12);
        assert_int_equal(held->type, RAFT_MESSAGE_APPEND);
        assert_string_equal(held->text + held->content_at, i < NODES ? "term 7" : held->text);
    }
}

static void messages_that_do_not_fit_are_counted(void **state)
{
    static const uint32_t counts[] = {TOP_HELD_MAX / NODES, TOP_HELD_MAX / NODES + 1,
                                      TOP_HELD_MAX + 1};
    (void)state;
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        fetch_held(counts[i]);
        assert_int_equal(tf_model.details.held_count, TOP_HELD_MAX);
        assert_int_equal(tf_model.details.held_more, NODES * counts[i] - TOP_HELD_MAX);
    }
}

static const char *answer_text; /* a ' stands for a " */

static struct raft_json *answer_with_text(void *context, uint32_t client,
                                          const struct raft_json *request)
{
    char text[1024];
    char why[128];
    struct raft_json *answer = nullptr;
    (void)context, (void)client, (void)request;
    snprintf(text, sizeof text, "%s", answer_text);
    for (char *at = text; (at = strchr(at, '\'')) != nullptr;) {
        *at = '"';
    }
    assert_int_equal(raft_json_parse(text, strlen(text), &answer, why, sizeof why), RAFT_OK);
    return answer;
}

static void each_message_has_the_content_that_its_node_tells(void **state)
{
    static const char *const wanted[][2] = {
        {"PreVote", "for term 4"}, {"append_reply", "no result"}, {"vote", "no fields"}};
    const struct top_needs needs = {.held = true};
    const struct top_details *details = &tf_model.details;
    (void)state;
    answer_text = "{'ok':true,'requests':3,'held':[{'type':'vote','term':4,'pre':true,'out':true,"
                  "'title':'PreVote','summary':'for term 4'},"
                  "{'type':'append_reply','term':4,'text':'no result'},"
                  "{'type':'vote','text':'no fields'}]}";
    open_nodes(answer_with_text);
    tf_node(2)->frozen = true;
    tf_node(2)->slot = 5;
    assert_int_equal(fetch(needs), 1);
    assert_true(details->held_count == 3 && details->held_others == 3);
    for (uint32_t i = 0; i < details->held_count; i++) {
        char text[RAFT_GATE_TEXT];
        assert_string_equal(top_words_message(&details->held[i], text, sizeof text), wanted[i][0]);
        assert_string_equal(text, wanted[i][1]);
        assert_int_equal(details->held[i].message.is_outgoing, i == 0);
    }

    /* It asks again after some time, or at once after an event of a frozen cluster. */
    tf_model.view.seq++;
    assert_int_equal(fetch(needs), 0);
    tf_model.view.frozen = true;
    assert_int_equal(fetch(needs), 1);
    assert_int_equal(fetch(needs), 0);
    standing++;
    answer_text = "{'ok':false}";
    assert_int_equal(fetch(needs), 1);
    assert_int_equal(details->held_count, 3);

    standing++;
    tf_node(2)->process = RAFT_SHM_PROCESS_DOWN;
    assert_int_equal(fetch(needs), 0);
    assert_true(details->held_count == 0 && details->held_others == 0);
    close_nodes();
}

/* Each digit is the term of one entry; 0 is an unknown one. */
static void expect_terms(raft_id id, const char *wanted)
{
    const struct raft_runs *runs = &tf_model.details.logs[id - 1].runs;
    char terms[32] = "";
    for (raft_index index = 1; index <= runs->last; index++) {
        terms[index - 1] = (char)('0' + raft_runs_term(runs, index));
    }
    assert_string_equal(terms, wanted);
}

static const char two_runs[] =
    "{'ok':true,'last':4,'runs':[{'first':1,'term':5},{'first':3,'term':7}]}";

static void a_log_is_requested_only_if_its_terms_do_not_follow(void **state)
{
    const struct top_needs needs = {.held = false};
    struct raft_shm_node *node = &tf_node(2)->node;
    (void)state;
    open_nodes(answer_with_text);
    node->last = 4;
    answer_text = two_runs;
    assert_int_equal(fetch(needs), 1);
    expect_terms(2, "5577");

    standing++;
    node->last = 6;
    node->commit = 4;
    assert_int_equal(fetch(needs), 0);
    expect_terms(2, "557777");
    node->edited = 1; /* `poke` may have changed earlier entries. */
    tf_model.view.seq++;
    assert_int_equal(fetch(needs), 1);

    /* After an election the log has its true length, and its committed terms until the answer is
     * overdue. */
    node->last = 8;
    node->last_term = 8;
    top_fetcher_read(fetcher, &needs, &tf_model);
    assert_int_equal(tf_model.details.logs[1].state, TOP_LOG_PARTIAL);
    expect_terms(2, "55770008");
    node->last = 6;
    standing++;
    top_fetcher_read(fetcher, &needs, &tf_model);
    expect_terms(2, "000008");

    node->last_term = 7;
    tf_node(2)->id = 3; /* A new node has the slot, and does not answer. */
    assert_int_equal(fetch(needs), 0);
    expect_terms(2, "000007");
    close_nodes();
}

static void a_killed_node_keeps_its_log(void **state)
{
    const struct top_needs needs = {.held = false};
    (void)state;
    open_nodes(answer_with_text);
    answer_text = two_runs;
    tf_node(2)->node.last = 4;

    /* n1 was never asked. Its log follows from that of n2, unless a user has edited a log. */
    tf_node(1)->process = RAFT_SHM_PROCESS_DOWN;
    tf_node(1)->node.last = 3;
    tf_node(1)->node.last_term = 5;
    assert_int_equal(fetch(needs), 1);
    expect_terms(1, "555");

    tf_node(2)->process = RAFT_SHM_PROCESS_DOWN;
    tf_model.view.edited = true;
    assert_int_equal(fetch(needs), 0);
    expect_terms(1, "005");
    expect_terms(2, "5577");
    close_nodes();
}

static int finish(void **state)
{
    (void)state;
    top_model_forget(&tf_model);
    top_frame_finish(&tf_frame);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_lists_of_nodes_are_merged_by_arrival),
        cmocka_unit_test(messages_that_do_not_fit_are_counted),
        cmocka_unit_test(each_message_has_the_content_that_its_node_tells),
        cmocka_unit_test(a_log_is_requested_only_if_its_terms_do_not_follow),
        cmocka_unit_test(a_killed_node_keeps_its_log),
    };
    return cmocka_run_group_tests(tests, nullptr, finish);
}
