/* SPDX-License-Identifier: MIT
 *
 * Special cases of the core that the stories do not cover: names of enum values, numbers that wrap,
 * messages of an unknown type, and late replies.
 */
#include "unit/library/raft/raft_fixture.h"

#include "raft/state.h"

/* Each value has its own name, and other numbers have none. */
#define CHECK_WORDS(function, type, first, end)                                                    \
    do {                                                                                           \
        for (int i = first; i < (end); i++) {                                                      \
            assert_string_not_equal(function((enum type)i), "unknown");                            \
            for (int j = first; j < i; j++) {                                                      \
                assert_string_not_equal(function((enum type)i), function((enum type)j));           \
            }                                                                                      \
        }                                                                                          \
        assert_string_equal(function((enum type)(end)), "unknown");                                \
    } while (0)

#define X(...) +1
enum {
    ROLES = 0 RAFT_ROLES(X),
    ENTRY_TYPES = 0 RAFT_ENTRY_TYPES(X),
    MESSAGES = 0 RAFT_MESSAGES(X),
    EVENTS = 0 RAFT_EVENTS(X),
    EFFECTS = 0 RAFT_EFFECTS(X),
    REFUSALS = 0 RAFT_REFUSALS(X),
    TRACES = 0 RAFT_TRACES(X),
    VOTE_REASONS = 0 RAFT_VOTE_REASONS(X),
    STEP_DOWN_REASONS = 0 RAFT_STEP_DOWN_REASONS(X)
};
#undef X

static void every_enum_value_has_a_name(void **state)
{
    (void)state;
    CHECK_WORDS(raft_role_name, raft_role, 0, ROLES);
    CHECK_WORDS(raft_substate_name, raft_substate, 0, RAFT_SUBSTATE_COUNT);
    CHECK_WORDS(raft_timer_name, raft_timer, 0, RAFT_TIMER_COUNT);
    CHECK_WORDS(raft_entry_type_name, raft_entry_type, 1, ENTRY_TYPES + 1);
    CHECK_WORDS(raft_message_type_name, raft_message_type, 1, MESSAGES + 1);
    CHECK_WORDS(raft_event_name, raft_event_type, 0, EVENTS);
    CHECK_WORDS(raft_effect_name, raft_effect_type, 0, EFFECTS);
    CHECK_WORDS(raft_refusal_text, raft_refusal, 0, REFUSALS);
    CHECK_WORDS(raft_refusal_name, raft_refusal, 0, REFUSALS);
    CHECK_WORDS(raft_trace_text, raft_trace_code, 0, TRACES);
    CHECK_WORDS(raft_vote_reason_text, raft_vote_reason, 0, VOTE_REASONS);
    CHECK_WORDS(raft_step_down_reason_text, raft_step_down_reason, 0, STEP_DOWN_REASONS);
    CHECK_WORDS(raft_progress_state_name, raft_progress_state, 0, RAFT_PROGRESS_SNAPSHOT + 1);
}

static void a_message_of_an_unknown_type_is_dropped(void **state)
{
    static struct fx fx;
    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, nullptr);
    fx_receive(&fx,
               (struct raft_message){.type = (enum raft_message_type)99, .from = 2, .term = 1});
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    assert_int_equal(fx.status.term, 1);
    fx_finish(&fx);
}

/* The highest term and index are valid; higher numbers are damaged data. */
static void the_highest_term_and_index_are_accepted(void **state)
{
    static struct fx fx;
    struct raft_message reply = {.type = RAFT_MESSAGE_READ_REPLY, .from = 2, .term = 1};
    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, nullptr);
    fx_vote(&fx, 2, RAFT_TERM_MAX + 1, (struct raft_vote){0});
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    fx_vote(&fx, 2, RAFT_TERM_MAX, (struct raft_vote){0});
    assert_int_equal(fx.status.term, RAFT_TERM_MAX);
    assert_true(fx_traced(&fx, RAFT_TRACE_VOTE_GRANTED));
    fx_offer(&fx, 2, RAFT_TERM_MAX, fx_snapshot(RAFT_INDEX_MAX + 1, RAFT_TERM_MAX));
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    fx_offer(&fx, 2, RAFT_TERM_MAX, fx_snapshot(RAFT_INDEX_MAX, RAFT_TERM_MAX));
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_FETCH, 0)->fetch.snapshot.index, RAFT_INDEX_MAX);
    fx_finish(&fx);

    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, nullptr);
    fx_append(&fx, 2, 1, (struct raft_append){0}, nullptr);
    fx_step(&fx, &(struct raft_event){.type = RAFT_EVENT_READ, .read = {.id = 5}});
    reply.id = fx.raft->next_id - 1;
    reply.read_reply.index = RAFT_INDEX_MAX + 1;
    fx_receive(&fx, reply);
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    reply.read_reply.index = RAFT_INDEX_MAX;
    fx_receive(&fx, reply);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_READ, 0)->read.index, RAFT_INDEX_MAX);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_READ, 0)->read.leader, 2);
    fx_finish(&fx);

    fx_lead_with_peer(&fx);
    reply = (struct raft_message){.type = RAFT_MESSAGE_APPEND_REPLY, .from = 3, .term = 2};
    reply.id = fx.raft->next_id - 1;
    reply.append_reply.hint_index = RAFT_INDEX_MAX + 1;
    fx_receive(&fx, reply);
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    reply.append_reply.hint_index = RAFT_INDEX_MAX;
    fx_receive(&fx, reply);
    assert_false(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    reply.append_reply.index = RAFT_INDEX_MAX;
    reply.term = 3;
    fx_receive(&fx, reply);
    assert_int_equal(fx.status.term, 3);
    fx_finish(&fx);
}

/* Id 0 means no batch, so request ids skip it when they wrap. */
static void request_id_zero_is_skipped(void **state)
{
    static struct fx fx;
    (void)state;
    fx_init(&fx, 1, 3);
    fx.disk.term = 1;
    fx_boot(&fx, false, UINT64_MAX - 1);
    fx_lead(&fx);
    for (uint32_t i = 0; i < fx.count; i++) {
        if (fx.effects[i].type == RAFT_EFFECT_REPLICATE) {
            assert_int_not_equal(fx.effects[i].replicate.id, 0);
        }
    }
    fx_carry(&fx, 2);
    fx_finish(&fx);
}

/* The core requests a batch again if the host does not answer, also after a batch with id 1. */
static void an_unanswered_batch_is_requested_again(void **state)
{
    static struct fx fx;
    struct raft_message alive = {.type = RAFT_MESSAGE_APPEND_REPLY, .from = 2, .term = 2};
    (void)state;
    fx_init(&fx, 1, 3);
    fx.disk.term = 1;
    fx_boot(&fx, false, UINT64_MAX - 1);
    fx_lead(&fx);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.id, 1);
    assert_int_equal(fx_batch_for(&fx, 2)->replicate.last_max, 1);
    for (int beats = FX_T / FX_BEAT; beats > 0; beats--) {
        fx_pass(&fx, FX_BEAT);
        assert_int_equal(fx_batch_for(&fx, 2)->replicate.last_max, beats == 1 ? 1 : 0);
        alive.id = fx_batch_for(&fx, 2)->replicate.id;
        fx_receive(&fx, alive);
    }
    fx_finish(&fx);
}

/* The peer's reply may come before the host's sent event. */
static void a_reply_may_come_before_the_sent_event(void **state)
{
    static struct fx fx;
    struct raft_effect batch;
    (void)state;
    fx_lead_with_peer(&fx);
    fx_propose(&fx, 1, 10);
    assert_non_null(fx_batch_for(&fx, 2));
    batch = *fx_batch_for(&fx, 2);
    fx_ack(&fx, 2, batch.replicate.id, batch.replicate.last_max);
    fx_answer_batch(&fx, &batch, batch.replicate.last_max);
    assert_int_equal(fx_peer(&fx, 2)->inflight, 0);
    assert_int_equal(fx_peer(&fx, 2)->match, 2);
    fx_finish(&fx);
}

/* A host without a nonce counts from 1. An answer that belongs to no batch is ignored. */
static void a_nonce_of_zero_starts_at_id_one(void **state)
{
    static struct fx fx;
    struct raft_event event = {.type = RAFT_EVENT_SENT};
    (void)state;
    fx_init(&fx, 1, 3);
    fx_boot(&fx, false, 0);
    fx_time_out(&fx);
    assert_int_equal(fx_sent_to(&fx, 2)->send.message.id, 1);
    fx_lead(&fx);
    assert_non_null(fx_batch_for(&fx, 2));
    assert_in_range(fx_batch_for(&fx, 2)->replicate.id, 1, 10);
    event.sent.peer = 2;
    fx_step(&fx, &event);
    assert_int_equal(fx.count, 0);
    fx_finish(&fx);
}

/* A node that is not a member yet has no election timer. */
static void a_node_without_configuration_waits(void **state)
{
    static struct fx fx;
    (void)state;
    fx_init(&fx, 1, 3);
    fx.config.count = 0;
    fx_boot(&fx, true, 1);
    assert_int_equal(fx.status.election_deadline, RAFT_NEVER);
    fx_plain(&fx, RAFT_EVENT_CAMPAIGN);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_enum_value_has_a_name),
        cmocka_unit_test(a_message_of_an_unknown_type_is_dropped),
        cmocka_unit_test(the_highest_term_and_index_are_accepted),
        cmocka_unit_test(request_id_zero_is_skipped),
        cmocka_unit_test(an_unanswered_batch_is_requested_again),
        cmocka_unit_test(a_nonce_of_zero_starts_at_id_one),
        cmocka_unit_test(a_node_without_configuration_waits),
        cmocka_unit_test(a_reply_may_come_before_the_sent_event),
    };
    return cmocka_run_group_tests_name("raft_corners", tests, nullptr, nullptr);
}
