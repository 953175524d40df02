/* SPDX-License-Identifier: MIT
 *
 * When a node sends which messages: only after the write that they promise.
 */
#include "node/internal.h"
#include "unit/library/node/node_loop_fixture.h"

static void second_start_is_refused(void **state)
{
    struct fixture *f = *state;
    build(f, 3, 0);
    assert_int_equal(raft_node_start(f->node, 0), RAFT_EXISTS);
}

static void a_vote_is_sent_after_it_is_stored_and_published(void **state)
{
    struct fixture *f = *state;
    build(f, 3, 0);
    struct raft_message vote = {.type = RAFT_MESSAGE_VOTE, .from = 2, .to = 1, .term = 3, .id = 77};
    receive(f, &vote);
    assert_null(find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_VOTE_REPLY));
    assert_int_equal(f->promises, 0);
    complete_all(f);
    const struct raft_packet *reply = find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_VOTE_REPLY);
    assert_non_null(reply);
    assert_true(reply->message.vote_reply.granted);
    assert_int_equal(reply->message.id, 77);
    assert_int_equal(reply->incarnation, 5);
    assert_int_equal(f->promises, 1);
    assert_int_equal(f->promised_vote, 2);
}

/* The table of the cluster must not forget the vote when the node restarts. */
static void a_restarted_node_still_promises_its_vote(void **state)
{
    struct fixture *f = *state;
    const struct raft_log_identity identity = {.cluster = 1, .node = 1};
    const struct raft_log_write voted = {.term = 3, .vote = 2};
    f->log = raft_log_memory_open(&identity);
    assert_int_equal(raft_log_write(f->log, &voted, 1), RAFT_OK);
    build(f, 3, 0);
    struct raft_message beat = {.type = RAFT_MESSAGE_APPEND, .from = 2, .to = 1, .term = 3};
    receive(f, &beat);
    assert_int_equal(f->promises, 1);
    assert_int_equal(f->promised_vote, 2);
    beat.term = 4;
    receive(f, &beat);
    complete_all(f);
    assert_int_equal(f->promises, 2);
    assert_int_equal(f->promised_vote, 0);
}

static void an_acknowledgement_is_sent_after_its_write(void **state)
{
    struct fixture *f = *state;
    build(f, 3, 0);
    struct raft_entry entries[2] = {{.index = 1, .term = 1, .type = RAFT_ENTRY_NOOP},
                                    {.index = 2, .term = 1, .type = RAFT_ENTRY_NOOP}};
    struct raft_message append = {.type = RAFT_MESSAGE_APPEND,
                                  .from = 2,
                                  .to = 1,
                                  .term = 1,
                                  .id = 5,
                                  .append = {.count = 2, .entries = entries}};
    receive(f, &append);
    assert_int_equal(raft_node_tail(f->node, 1, 2, entries, 2), 2);
    assert_null(find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_APPEND_REPLY));
    complete_all(f);
    const struct raft_packet *reply = find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_APPEND_REPLY);
    assert_non_null(reply);
    assert_int_equal(reply->message.append_reply.index, 2);
    assert_int_equal(f->promised_acked, 2);
}

static void a_client_is_answered_after_commit_and_apply(void **state)
{
    struct fixture *f = *state;
    build(f, 3, 0);
    lead_and_settle(f);
    request(f, 1, 100, put_command("v"));
    assert_null(find_reply(f));
    complete_all(f);
    assert_null(find_reply(f));
    acknowledge(f);
    const struct raft_reply *reply = find_reply(f);
    assert_non_null(reply);
    assert_int_equal(reply->status, RAFT_REPLY_OK);
    assert_int_equal(reply->index, 2);
    assert_int_equal(reply->result.bytes, 1);
    assert_int_equal(((const uint8_t *)reply->result.data)[0], RAFT_KV_OK);
    struct raft_node_status status;
    raft_node_status(f->node, &status);
    assert_int_equal(status.applied, 2);
    assert_int_equal(status.clients, 0);
}

static void a_duplicated_datagram_is_executed_once(void **state)
{
    struct fixture *f = *state;
    build(f, 3, 0);
    lead_and_settle(f);
    struct raft_node_status status;
    request(f, 1, 100, put_command("v"));
    request(f, 1, 100, put_command("v"));
    raft_node_status(f->node, &status);
    assert_int_equal(status.core.last, 2);
    complete_all(f);
    acknowledge(f);
    unsigned sent = f->sent_count;
    request(f, 1, 101, put_command("v"));
    raft_node_status(f->node, &status);
    assert_int_equal(status.core.last, 2);
    assert_int_equal(f->sent_count, sent + 1);
    const struct raft_packet *again = find_sent(f, RAFT_PACKET_REPLY, RAFT_MESSAGE_VOTE);
    assert_int_equal(again->id, 101);
    assert_int_equal(again->reply.status, RAFT_REPLY_OK);
    assert_int_equal(again->reply.index, 2);
    request(f, 2, 102, put_command("w"));
    raft_node_status(f->node, &status);
    assert_int_equal(status.core.last, 3);
}

static void refused_commands_are_not_in_the_log(void **state)
{
    struct fixture *f = *state;
    static uint8_t large[RAFT_COMMAND_BYTES_MAX + 1];
    build(f, 3, 0);
    request(f, 1, 1, put_command("v"));
    assert_int_equal(find_reply(f)->status, RAFT_REPLY_NO_LEADER);
    struct raft_message beat = {
        .type = RAFT_MESSAGE_APPEND, .from = 3, .to = 1, .term = 1, .id = 5};
    receive(f, &beat);
    complete_all(f);
    request(f, 1, 1, put_command("v"));
    assert_int_equal(find_reply(f)->status, RAFT_REPLY_NOT_LEADER);
    assert_int_equal(find_reply(f)->leader, 3);
    lead(f);
    request(f, 1, 1, (struct raft_span){large, sizeof large});
    assert_int_equal(find_reply(f)->status, RAFT_REPLY_TOO_LARGE);
    for (uint64_t seq = 2; seq <= 6; seq++) {
        request(f, seq, seq, put_command("v"));
    }
    assert_int_equal(find_reply(f)->status, RAFT_REPLY_BUSY);
    struct raft_node_status status;
    raft_node_status(f->node, &status);
    assert_int_equal(status.clients, 4);
    assert_int_equal(status.core.last, 5);
}

static void after_lost_leadership_the_outcome_is_unknown_and_a_retry_is_accepted(void **state)
{
    struct fixture *f = *state;
    build(f, 3, 0);
    lead(f);
    request(f, 1, 1, put_command("v"));
    struct raft_message beat = {
        .type = RAFT_MESSAGE_APPEND, .from = 3, .to = 1, .term = 9, .id = 5};
    receive(f, &beat);
    assert_int_equal(find_reply(f)->status, RAFT_REPLY_UNKNOWN);
    /* The reply has no index, because nothing is committed. */
    assert_int_equal(find_reply(f)->index, 0);
    complete_all(f);
    request(f, 1, 2, put_command("v"));
    assert_int_equal(find_reply(f)->status, RAFT_REPLY_NOT_LEADER);
    assert_int_equal(find_reply(f)->leader, 3);
}

static void note_done(void *context, enum raft_reply_status status, raft_index index,
                      struct raft_span result)
{
    struct fixture *f = context;
    (void)index;
    (void)result;
    f->done_calls++;
    f->done_status = status;
}

static void the_nodes_own_commands_have_one_callback(void **state)
{
    struct fixture *f = *state;
    build(f, 1, 0);
    raft_node_submit(f->node, put_command("v"), note_done, f);
    assert_int_equal(f->done_calls, 1);
    assert_int_equal(f->done_status, RAFT_REPLY_NO_LEADER);
    raft_node_campaign(f->node);
    complete_all(f);
    raft_node_submit(f->node, put_command("v"), note_done, f);
    assert_int_equal(f->done_calls, 1);
    complete_all(f);
    assert_int_equal(f->done_calls, 2);
    assert_int_equal(f->done_status, RAFT_REPLY_OK);
    raft_node_submit(f->node, put_command("w"), note_done, f);
    /* Commands that are open when the node is destroyed get "unknown". */
    raft_node_destroy(&f->node);
    assert_int_equal(f->done_calls, 3);
    assert_int_equal(f->done_status, RAFT_REPLY_UNKNOWN);
}

/* A follower stores a command but does not apply it before it learns of the commit, also after a
 * restart. */
static void a_follower_applies_only_committed_entries(void **state)
{
    struct fixture *f = *state;
    const struct raft_session_name name = {.seq = 0};
    const struct raft_span command = put_command("v");
    uint8_t payload[256 + RAFT_SESSION_NAME_BYTES];
    raft_session_name_put(&name, payload);
    memcpy(payload + RAFT_SESSION_NAME_BYTES, command.data, command.bytes);
    struct raft_entry entry = {.index = 1,
                               .term = 1,
                               .type = RAFT_ENTRY_COMMAND,
                               .bytes = (uint32_t)(RAFT_SESSION_NAME_BYTES + command.bytes),
                               .data = payload};
    struct raft_message append = {.type = RAFT_MESSAGE_APPEND,
                                  .from = 2,
                                  .to = 1,
                                  .term = 1,
                                  .id = 5,
                                  .append = {.count = 1, .entries = &entry}};
    build(f, 3, 0);
    const uint64_t empty = f->app->ops->digest(f->app);
    receive(f, &append);
    complete_all(f);
    assert_int_equal(f->app->ops->digest(f->app), empty);
    raft_node_destroy(&f->node);
    raft_comms_destroy(&f->comms);
    raft_app_destroy(&f->app);

    build(f, 3, 0);
    assert_int_equal(f->read_token, 0); /* The node does not even read the entry. */
    receive(f, &append);
    assert_int_equal(f->app->ops->digest(f->app), empty);
    append.append.commit = 1;
    receive(f, &append);
    complete_all(f);
    if (f->read_token != 0) {
        answer_read(f);
    }
    assert_true(f->app->ops->digest(f->app) != empty);
}

/* Fills the log with count entries of term 1 before the node starts. */
static void give_past(struct fixture *f, uint32_t count, raft_index commit)
{
    struct raft_log_identity identity = {.cluster = 1, .node = 1};
    struct raft_entry *entries = calloc(count, sizeof *entries);
    static uint8_t payload[2024];
    assert_non_null(entries);
    f->log = raft_log_memory_open(&identity);
    for (uint32_t i = 0; i < count; i++) {
        entries[i] = (struct raft_entry){.index = i + 1,
                                         .term = 1,
                                         .type = RAFT_ENTRY_COMMAND,
                                         .bytes = sizeof payload,
                                         .data = payload};
    }
    struct raft_log_write write = {.term = 1, .commit = commit, .entries = entries, .count = count};
    assert_int_equal(raft_log_write(f->log, &write, 1), RAFT_OK);
    free(entries);
}

static void committed_commands_are_applied_at_boot_from_the_log(void **state)
{
    struct fixture *f = *state;
    struct raft_node_status status;
    give_past(f, 300, 200);
    build(f, 3, 0);
    unsigned reads = 0;
    while (f->read_token != 0) {
        answer_read(f);
        reads++;
    }
    /* It reads the log in several steps, so that the loop is never blocked for long. */
    assert_true(reads >= 2);
    raft_node_status(f->node, &status);
    assert_int_equal(status.applied, 200);
    assert_int_equal(status.core.last, 300);
    assert_int_equal(status.boots, 1);
}

static void a_slow_peer_gets_old_entries_without_waiting_for_a_timer(void **state)
{
    struct fixture *f = *state;
    give_past(f, 100, 0);
    build(f, 3, 1);
    lead(f);
    complete_all(f);
    /* Node 2 has an empty log, so it refuses the probe. */
    const struct raft_packet *probe = find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_APPEND);
    struct raft_message refusal = {.type = RAFT_MESSAGE_APPEND_REPLY,
                                   .from = 2,
                                   .to = 1,
                                   .term = probe->message.term,
                                   .append_reply = {.index = 100}};
    for (unsigned i = 0; i < f->sent_count; i++) {
        if (f->sent[i].to == 2 && f->sent[i].message.type == RAFT_MESSAGE_APPEND) {
            refusal.id = f->sent[i].message.id;
        }
    }
    receive(f, &refusal);
    assert_true(f->read_token != 0);
    answer_read(f);
    const struct raft_packet *append = find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_APPEND);
    assert_int_equal(append->message.append.prev_index, 0);
    uint32_t count = append->message.append.count;
    /* One datagram has room for about 30 entries of 2 kB. */
    assert_true(count >= 20 && count < 31);
    /* The acknowledgement makes the core request more entries while its last request is being
     * served. That request must not be lost, so each finished read leads to the next read without a
     * timer. */
    acknowledge(f);
    raft_index sent = count;
    while (sent < 101) {
        assert_true(f->read_token != 0 || sent == 100);
        if (f->read_token == 0) {
            break;
        }
        answer_read(f);
        append = find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_APPEND);
        assert_int_equal(append->message.append.prev_index, sent);
        sent += append->message.append.count;
    }
    assert_true(sent >= 100);
}

/* Most sentences contain the name of their trace. */
static const char *expected_words(int code, const char *name)
{
    switch (code) {
    case RAFT_TRACE_VOTE_DENIED:
        return "vote was refused by n1";
    case RAFT_TRACE_APPEND_DENIED:
        return "AppendEntries was refused by n1";
    case RAFT_TRACE_SNAPSHOT_OFFERED:
        return "sends n1 a snapshot";
    default:
        return name;
    }
}

static void trace_sentences(void **state)
{
    (void)state;
    char text[160];
    raft_node_trace_text(RAFT_TRACE_VOTE_REFUSED, 4, RAFT_VOTE_REASON_LOG, 0, text, sizeof text);
    assert_string_equal(text, "vote refused to n4: its log is behind");
    raft_node_trace_text(RAFT_TRACE_VOTE_GRANTED, 2, 7, 1, text, sizeof text);
    assert_string_equal(text, "pre-vote granted to n2 for term 7");
    raft_node_trace_text(RAFT_TRACE_STEPPED_DOWN, 0, RAFT_STEP_DOWN_QUORUM, 0, text, sizeof text);
    assert_string_equal(text, "stepped down: no quorum heard");
#define X(name, what)                                                                              \
    raft_node_trace_text(RAFT_TRACE_##name, 1, 1, 1, text, sizeof text);                           \
    assert_non_null(strstr(text, expected_words(RAFT_TRACE_##name, what)));
    RAFT_TRACES(X)
#undef X
    /* The text is cut at the end of the buffer. */
    raft_node_trace_text(RAFT_TRACE_WON, 0, 3, 5, text, 9);
    assert_string_equal(text, "election");
}

/* After a restart the log must contain what was promised, so a promise of more stops the node. */
static void only_votes_and_acknowledgements_are_promises(void **state)
{
    static const struct {
        struct raft_message sent;
        unsigned promises;
        raft_id vote;
        raft_index acked;
    } rows[] = {
        {{.type = RAFT_MESSAGE_VOTE_REPLY, .term = 2}, 0, 0, 0},
        {{.type = RAFT_MESSAGE_VOTE_REPLY, .term = 2, .vote_reply = {.granted = true, .pre = true}},
         0,
         0,
         0},
        {{.type = RAFT_MESSAGE_APPEND_REPLY, .term = 2, .append_reply.index = 9}, 0, 0, 0},
        {{.type = RAFT_MESSAGE_APPEND_REPLY, .term = 2, .append_reply = {.ok = true, .index = 5}},
         1,
         0,
         5},
        {{.type = RAFT_MESSAGE_VOTE_REPLY, .term = 2, .vote_reply.granted = true}, 2, 3, 5},
        {{.type = RAFT_MESSAGE_APPEND_REPLY, .term = 2, .append_reply = {.ok = true, .index = 4}},
         3,
         3,
         5},
        {{.type = RAFT_MESSAGE_APPEND_REPLY, .term = 1, .append_reply = {.ok = true, .index = 8}},
         3,
         3,
         5},
        {{.type = RAFT_MESSAGE_APPEND_REPLY, .term = 3, .append_reply = {.ok = true, .index = 2}},
         4,
         0,
         2},
    };
    struct fixture *f = *state;
    build(f, 3, 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_message message = rows[i].sent;
        message.to = 3;
        raft_node_send_message(raft_native_of(f->node), &message);
        assert_int_equal(f->promises, rows[i].promises);
        assert_int_equal(f->promised_vote, rows[i].vote);
        assert_int_equal(f->promised_acked, rows[i].acked);
    }
}

static void the_newest_duplicate_gets_the_answer(void **state)
{
    struct fixture *f = *state;
    const struct raft_session_name name = {.client = "bob", .seq = 7};
    build(f, 3, 0);
    lead_and_settle(f);
    request(f, 0, 99, put_command("v")); /* A hello runs nothing. */
    assert_int_equal(find_reply(f)->index, 1);
    request(f, 7, 100, put_command("v"));
    request(f, 7, 101, put_command("v"));
    raft_node_submit_as(f->node, &name, put_command("v"), note_done, f);
    assert_int_equal(f->done_status, RAFT_REPLY_BUSY);
    complete_all(f);
    acknowledge(f);
    for (uint64_t id = 101; id <= 102; id++) { /* from the entry, and then from the session */
        const struct raft_packet *answer = find_sent(f, RAFT_PACKET_REPLY, RAFT_MESSAGE_VOTE);
        assert_int_equal(answer->id, id);
        assert_string_equal((const char *)answer->reply.client, "bob");
        assert_int_equal(answer->reply.seq, 7);
        assert_int_equal(answer->reply.leader, 1);
        assert_int_equal(answer->reply.index, 2);
        assert_int_equal(answer->reply.term, 1);
        assert_int_equal(answer->reply.result.bytes, 1);
        request(f, 7, 102, put_command("v"));
    }
}

/* It was not proposed, so its outcome is known. */
static void a_gathered_command_is_refused_when_the_node_ends(void **state)
{
    struct fixture *f = *state;
    build(f, 3, 0);
    lead_and_settle(f);
    raft_node_gather(f->node);
    raft_node_submit(f->node, put_command("v"), note_done, f);
    raft_node_destroy(&f->node);
    assert_int_equal(f->done_calls, 1);
    assert_int_equal(f->done_status, RAFT_REPLY_BUSY);
}

#define NODE_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        NODE_TEST(second_start_is_refused),
        NODE_TEST(a_vote_is_sent_after_it_is_stored_and_published),
        NODE_TEST(a_restarted_node_still_promises_its_vote),
        NODE_TEST(an_acknowledgement_is_sent_after_its_write),
        NODE_TEST(a_client_is_answered_after_commit_and_apply),
        NODE_TEST(a_duplicated_datagram_is_executed_once),
        NODE_TEST(refused_commands_are_not_in_the_log),
        NODE_TEST(after_lost_leadership_the_outcome_is_unknown_and_a_retry_is_accepted),
        NODE_TEST(a_follower_applies_only_committed_entries),
        NODE_TEST(the_nodes_own_commands_have_one_callback),
        NODE_TEST(committed_commands_are_applied_at_boot_from_the_log),
        NODE_TEST(a_slow_peer_gets_old_entries_without_waiting_for_a_timer),
        cmocka_unit_test(trace_sentences),
        NODE_TEST(only_votes_and_acknowledgements_are_promises),
        NODE_TEST(the_newest_duplicate_gets_the_answer),
        NODE_TEST(a_gathered_command_is_refused_when_the_node_ends),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
