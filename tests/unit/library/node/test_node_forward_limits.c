/* SPDX-License-Identifier: MIT
 *
 * The limits and times of forwarding, packet by packet. The node is n1; the test plays n2.
 */
#include "base/bytes.h"
#include "node/internal.h"
#include "unit/library/node/node_loop_fixture.h"

enum {
    COMMANDS_MAX = 100,
    BATCH_MAX = 64,
    BATCH_BYTES = 32 << 10,
    QUEUE_BYTES = 16 << 20,
    PART_HEAD = 5,
    PROCESS = 77, /* of n2 */
    SECOND = 1000 * 1000,
    PATIENCE = 10 * SECOND
};

static struct fixture *f;
static raft_time now;
static raft_term term;           /* of n2 */
static uint64_t own_process = 5; /* of the node */
static unsigned answers[RAFT_REPLY_EXPIRED + 1];
static const uint8_t zeros[1 << 20];

static void adjust(struct raft_node_options *options)
{
    options->forwards = true;
    options->compares = true;
    options->fresh = true;
    options->incarnation = own_process;
    options->clients_max = COMMANDS_MAX;
    options->core.election_timeout = SECOND;
}

static void deliver(struct raft_packet packet)
{
    packet.from = 2;
    packet.to = 1;
    if (packet.incarnation == 0) {
        packet.incarnation = PROCESS;
    }
    raft_comms_memory_deliver(f->comms, &packet, &(struct raft_address){.bytes = 0});
    complete_all(f);
}

/* Lets time pass, in which n2 leads. f->sent has only what the node sends at the end. */
static void pass(raft_time time)
{
    now += time;
    raft_node_advance(f->node, now);
    deliver((struct raft_packet){
        .kind = RAFT_PACKET_MESSAGE,
        .message = {.type = RAFT_MESSAGE_APPEND, .from = 2, .to = 1, .term = term}});
    f->sent_count = 0;
    raft_node_run(f->node);
}

static int begin(void **state)
{
    int failed = set_up(state);
    f = *state;
    f->adjust = adjust;
    now = 0;
    term = 1;
    build(f, 3, 0);
    memset(answers, 0, sizeof answers);
    return failed;
}

static int begin_follower(void **state)
{
    int failed = begin(state);
    pass(0);
    deliver((struct raft_packet){.kind = RAFT_PACKET_STATE, .state.features = RAFT_FEATURES});
    return failed;
}

static void note_answer(void *context, enum raft_reply_status status, raft_index index,
                        struct raft_span result)
{
    (void)context, (void)index, (void)result;
    answers[status]++;
}

static void send_commands(unsigned count, size_t bytes)
{
    for (unsigned i = 0; i < count; i++) {
        raft_node_submit(f->node, (struct raft_span){zeros, bytes}, note_answer, nullptr);
    }
}

static bool has_sent(void)
{
    return find_sent(f, RAFT_PACKET_REQUEST, 0) != nullptr;
}

/* Returns the batch that is sent after this time, and not before. Its commands are not valid. */
static struct raft_packet await_batch(raft_time time)
{
    if (time > 0) {
        pass(time - 1);
        assert_false(has_sent());
        assert_true(raft_node_deadline(f->node) <= now + 1);
    }
    pass(time > 0);
    assert_true(has_sent());
    return *find_sent(f, RAFT_PACKET_REQUEST, 0);
}

static void answer(const struct raft_packet *batch, unsigned place, enum raft_reply_status status,
                   size_t bytes)
{
    struct raft_packet packet = {
        .kind = RAFT_PACKET_REPLY,
        .id = batch->id,
        .reply = {.seq = batch->request.seq, .status = status, .result = {zeros, bytes}}};
    memcpy(packet.reply.client, batch->request.client, sizeof packet.reply.client);
    packet.reply.client[15] = (uint8_t)place;
    deliver(packet);
}

/* Answers the next batch, whose commands have this size. Returns their number. */
static unsigned answer_batch(size_t bytes, size_t result_bytes)
{
    const struct raft_packet batch = await_batch(0);
    unsigned count = (unsigned)(batch.request.command.bytes / (PART_HEAD + bytes));
    for (unsigned i = 0; i < count; i++) {
        answer(&batch, i, RAFT_REPLY_OK, result_bytes);
    }
    return count;
}

/* The commands are answered in the first rounds, and given up in the others. */
static void fill_again_and_again(unsigned count, size_t bytes, size_t more_bytes)
{
    for (unsigned round = 0; round < 5; round++) {
        memset(answers, 0, sizeof answers);
        send_commands(count, bytes);
        assert_int_equal(answers[RAFT_REPLY_BUSY], 0);
        send_commands(1, more_bytes);
        assert_int_equal(answers[RAFT_REPLY_BUSY], 1);
        while (round < 2 && answers[RAFT_REPLY_OK] < count) {
            (void)answer_batch(bytes, 0);
        }
        pass(0);
        pass(PATIENCE);
        assert_int_equal(answers[RAFT_REPLY_OK] + answers[RAFT_REPLY_UNKNOWN] +
                             answers[RAFT_REPLY_NO_LEADER],
                         count);
        assert_true(raft_node_deadline(f->node) > now); /* It is idle. */
    }
}

static void the_places_of_the_queue_come_back(void **state)
{
    (void)state;
    fill_again_and_again(COMMANDS_MAX, 1, 0);
}

static void the_bytes_of_the_queue_come_back(void **state)
{
    (void)state;
    fill_again_and_again(QUEUE_BYTES / sizeof zeros, sizeof zeros, 1);
}

static void a_batch_is_limited_in_commands_and_bytes(void **state)
{
    static const struct {
        unsigned count;
        size_t bytes;
        unsigned first; /* commands of the first batch */
    } rows[] = {{BATCH_MAX, 1, BATCH_MAX},
                {BATCH_MAX + 1, 1, BATCH_MAX},
                {2, BATCH_BYTES / 2, 2},
                {2, BATCH_BYTES / 2 + 1, 1},
                {2, BATCH_BYTES + 1, 1}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        send_commands(rows[i].count, rows[i].bytes);
        assert_int_equal(answer_batch(rows[i].bytes, 0), rows[i].first);
        if (rows[i].first < rows[i].count) {
            assert_int_equal(answer_batch(rows[i].bytes, 0), 1);
        }
    }
}

static void only_the_batch_after_a_large_result_is_small(void **state)
{
    (void)state;
    for (size_t more = 0; more < 2; more++) {
        send_commands(1, 1);
        (void)answer_batch(1, RAFT_SESSIONS_LARGE_BYTES + more);
        send_commands(BATCH_MAX, 1);
        assert_int_equal(answer_batch(1, 0), more ? RAFT_SESSIONS_LARGE_MAX / 8 : BATCH_MAX);
    }
    assert_int_equal(answer_batch(1, 0), BATCH_MAX - RAFT_SESSIONS_LARGE_MAX / 8);
}

static void copies_become_rarer_and_the_next_batch_begins_anew(void **state)
{
    static const raft_time waits[] = {200000, 400000, 800000, 1600000, 1600000};
    enum { BYTES = 1000 }; /* Each one adds a microsecond. */
    (void)state;
    for (int round = 0; round < 2; round++) {
        send_commands(1, BYTES - PART_HEAD);
        const struct raft_packet first = await_batch(0);
        for (size_t i = 0; i < sizeof waits / sizeof waits[0]; i++) {
            assert_int_equal(await_batch(waits[i] + BYTES).request.seq, first.request.seq);
        }
        answer(&first, 0, RAFT_REPLY_OK, 0);
    }
    assert_int_equal(answers[RAFT_REPLY_OK], 2);
}

static void only_commands_that_were_sent_end_as_unknown(void **state)
{
    (void)state;
    send_commands(3, 1);
    const struct raft_packet batch = await_batch(0);
    answer(&batch, 0, RAFT_REPLY_OK, 0);
    send_commands(4, 1);
    pass(PATIENCE - 1);
    assert_int_equal(answers[RAFT_REPLY_UNKNOWN], 0);
    pass(SECOND);
    assert_int_equal(answers[RAFT_REPLY_OK], 1);
    assert_int_equal(answers[RAFT_REPLY_UNKNOWN], 2);
    assert_int_equal(answers[RAFT_REPLY_NO_LEADER], 4);
}

/* One command, of which so many copies are sent. The last one gets a reply, and then no other. */
static void each_reply_has_its_outcome(void **state)
{
    static const struct {
        enum raft_reply_status reply, after_one, after_two;
    } rows[] = {{RAFT_REPLY_OK, RAFT_REPLY_OK, RAFT_REPLY_OK},
                {RAFT_REPLY_NOT_LEADER, RAFT_REPLY_NO_LEADER, RAFT_REPLY_UNKNOWN},
                {RAFT_REPLY_NO_LEADER, RAFT_REPLY_NO_LEADER, RAFT_REPLY_UNKNOWN},
                {RAFT_REPLY_BUSY, RAFT_REPLY_NO_LEADER, RAFT_REPLY_UNKNOWN},
                {RAFT_REPLY_DISK_FULL, RAFT_REPLY_DISK_FULL, RAFT_REPLY_UNKNOWN},
                {RAFT_REPLY_TOO_LARGE, RAFT_REPLY_TOO_LARGE, RAFT_REPLY_TOO_LARGE},
                {RAFT_REPLY_TRANSFERRING, RAFT_REPLY_NO_LEADER, RAFT_REPLY_UNKNOWN},
                {RAFT_REPLY_UNKNOWN, RAFT_REPLY_UNKNOWN, RAFT_REPLY_UNKNOWN}};
    (void)state;
    for (size_t i = 0; i < 2 * (sizeof rows / sizeof rows[0]); i++) {
        memset(answers, 0, sizeof answers);
        send_commands(1, 0);
        struct raft_packet batch = await_batch(0);
        if (i % 2 == 1) {
            batch = await_batch(200000 + PART_HEAD);
        }
        answer(&batch, 0, rows[i / 2].reply, 0);
        pass(PATIENCE);
        assert_int_equal(answers[i % 2 == 1 ? rows[i / 2].after_two : rows[i / 2].after_one], 1);
    }
}

static void an_expired_command_gets_a_new_name_only_after_one_copy(void **state)
{
    (void)state;
    send_commands(2, 0);
    const struct raft_packet first = await_batch(0);
    answer(&first, 0, RAFT_REPLY_OK, 0);
    answer(&first, 1, RAFT_REPLY_EXPIRED, 0);
    send_commands(1, 0);
    const struct raft_packet second = await_batch(0);
    assert_int_equal(second.request.seq, first.request.seq + 1);
    assert_int_equal(second.request.command.bytes, 2 * PART_HEAD);
    answer(&first, 0, RAFT_REPLY_OK, 0);  /* a late one */
    answer(&second, 2, RAFT_REPLY_OK, 0); /* of no command */
    const struct raft_packet copy = await_batch(200000 + 2 * PART_HEAD);
    answer(&copy, 0, RAFT_REPLY_EXPIRED, 0);
    answer(&copy, 0, RAFT_REPLY_OK, 0);
    assert_int_equal(answers[RAFT_REPLY_OK], 1);
    assert_int_equal(answers[RAFT_REPLY_UNKNOWN], 1);
}

/* The first command may have run, although the leader has refused the second one. */
static void a_refusal_says_nothing_of_earlier_commands(void **state)
{
    (void)state;
    send_commands(2, 0);
    const struct raft_packet batch = await_batch(0);
    answer(&batch, 1, RAFT_REPLY_DISK_FULL, 0);
    assert_int_equal(await_batch(20000).request.command.bytes, 2 * PART_HEAD);
    pass(PATIENCE);
    assert_int_equal(answers[RAFT_REPLY_UNKNOWN], 2);
}

/* Else the leader would answer the first commands of a new process with the former results. */
static void each_process_has_names_of_its_own(void **state)
{
    send_commands(1, 0);
    const struct raft_packet former = await_batch(0);
    own_process++;
    assert_int_equal(tear_down(state) | begin_follower(state), 0);
    send_commands(1, 0);
    const struct raft_packet batch = await_batch(0);
    assert_int_equal(batch.request.seq, former.request.seq);
    answer(&former, 0, RAFT_REPLY_OK, 0);
    assert_int_equal(answers[RAFT_REPLY_OK], 0);
}

static void a_read_waits_for_a_leader_as_long_as_a_command(void **state)
{
    (void)state;
    raft_node_query(f->node, (struct raft_span){zeros, 1}, note_answer, nullptr);
    for (now = PATIENCE - 1; now <= PATIENCE; now++) {
        assert_true(answers[RAFT_REPLY_NO_LEADER] == 0 && raft_node_deadline(f->node) <= PATIENCE);
        raft_node_advance(f->node, now);
        raft_node_run(f->node);
        complete_all(f);
    }
    assert_int_equal(answers[RAFT_REPLY_NO_LEADER], 1);
}

/* n2 leads, but does not answer. */
static void a_read_is_repeated_until_its_time_is_over(void **state)
{
    const struct raft_packet *sent = nullptr;
    (void)state;
    raft_node_query(f->node, (struct raft_span){zeros, 1}, note_answer, nullptr);
    for (unsigned tenths = 1; tenths <= 120; tenths++) {
        assert_true(tenths > 100 || answers[RAFT_REPLY_NO_LEADER] == 0);
        now += SECOND / 10;
        f->sent_count = 0;
        raft_node_advance(f->node, now);
        raft_node_run(f->node);
        sent = find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_READ);
        assert_true(tenths != 10 || sent != nullptr);
        pass(0);
        assert_true(raft_node_deadline(f->node) > now);
    }
    assert_int_equal(answers[RAFT_REPLY_NO_LEADER], 1);
}

/* Starts a read, and gives it the index of an entry that the node lacks. */
static void read_ahead(void)
{
    raft_node_query(f->node, (struct raft_span){zeros, 1}, note_answer, nullptr);
    struct raft_packet packet = *find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_READ);
    packet.message = (struct raft_message){.type = RAFT_MESSAGE_READ_REPLY,
                                           .from = 2,
                                           .to = 1,
                                           .term = term,
                                           .id = packet.message.id,
                                           .read_reply.index = 1};
    deliver(packet);
}

static void a_read_with_an_index_ends_if_its_entries_cannot_come(void **state)
{
    (void)state;
    read_ahead();
    for (unsigned halves = 0; halves < 60; halves++) {
        if (halves == 30) {
            assert_int_equal(answers[RAFT_REPLY_NO_LEADER] + answers[RAFT_REPLY_DISK_FULL], 0);
            raft_node_space(f->node, true);
        }
        pass(SECOND / 2);
    }
    assert_int_equal(answers[RAFT_REPLY_DISK_FULL], 1);
    raft_node_space(f->node, false);
    read_ahead();
    raft_node_advance(f->node, now + PATIENCE);
    raft_node_run(f->node);
    assert_int_equal(answers[RAFT_REPLY_NO_LEADER], 1);
}

/* An app with its state on disk gets only stored entries. */
static void a_read_ends_if_its_committed_entry_cannot_be_stored(void **state)
{
    const struct raft_entry entry = {.index = 1, .term = 1, .type = RAFT_ENTRY_COMMAND};
    struct raft_packet packet = {
        .kind = RAFT_PACKET_MESSAGE, .from = 2, .to = 1, .incarnation = PROCESS};
    struct raft_native *node = (struct raft_native *)f->node;
    (void)state;
    node->is_app_durable = true;
    read_ahead();
    packet.message = (struct raft_message){.type = RAFT_MESSAGE_APPEND,
                                           .from = 2,
                                           .to = 1,
                                           .term = term,
                                           .append = {.commit = 1, .entries = &entry, .count = 1}};
    raft_comms_memory_deliver(f->comms, &packet, &(struct raft_address){.bytes = 0});
    raft_node_run(f->node);
    assert_int_equal(node->commit, 1);
    raft_node_space(f->node, true);
    raft_node_advance(f->node, now + PATIENCE);
    raft_node_run(f->node);
    assert_int_equal(answers[RAFT_REPLY_DISK_FULL], 1);
}

/* The next leader may have its command. */
static void a_former_leader_waits_for_the_outcome_of_its_command(void **state)
{
    (void)state;
    lead_and_settle(f);
    send_commands(1, 1);
    term = 2;
    pass(0);
    pass(PATIENCE - 1);
    assert_int_equal(answers[RAFT_REPLY_UNKNOWN], 0);
    assert_int_equal(raft_node_deadline(f->node), PATIENCE);
    assert_string_equal(raft_node_timer_name(f->node, PATIENCE), "forward timer");
    pass(1);
    assert_int_equal(answers[RAFT_REPLY_UNKNOWN], 1);
    assert_true(raft_node_deadline(f->node) > now);
}

static void a_leader_of_an_older_version_gets_nothing(void **state)
{
    (void)state;
    pass(SECOND);
    send_commands(1, 0);
    pass(0);
    pass(SECOND - 1);
    assert_false(has_sent());
    assert_true(raft_node_deadline(f->node) > now);
    assert_int_equal(answers[RAFT_REPLY_NOT_LEADER], 0);
    pass(20000);
    assert_int_equal(answers[RAFT_REPLY_NOT_LEADER], 1);
}

/* -- on the leader ------------------------------------------------------------------------------*/

/* Returns how many commands of a packet the leader has accepted. */
static uint64_t count_accepted(uint64_t process, uint64_t id, const char *parts, size_t bytes)
{
    static uint64_t seq;
    struct raft_node_status before, after;
    raft_node_status(f->node, &before);
    deliver((struct raft_packet){.kind = RAFT_PACKET_REQUEST,
                                 .incarnation = process,
                                 .id = id,
                                 .request = {.seq = ++seq, .command = {parts, bytes}}});
    raft_node_status(f->node, &after);
    return after.clients - before.clients;
}

static void the_leader_takes_whole_and_new_batches_only(void **state)
{
    char parts[] = {0, 0, 0, 0, 0, BATCH_MAX - 1, 0, 0, 0, 0, 'c'};
    (void)state;
    (void)raft_bytes_put((uint8_t *)parts + 6, 1, 4);
    lead_and_settle(f);
    for (size_t bytes = 1; bytes <= sizeof parts; bytes++) {
        assert_int_equal(count_accepted(PROCESS, bytes, parts, bytes),
                         bytes == sizeof parts ? 2 : bytes == PART_HEAD);
    }
    assert_int_equal(count_accepted(PROCESS, sizeof parts, parts, sizeof parts), 0);
    assert_int_equal(count_accepted(PROCESS, 1, parts, sizeof parts), 0);
    assert_int_equal(count_accepted(PROCESS + 1, 1, parts, sizeof parts), 2);
    parts[PART_HEAD] = BATCH_MAX;
    assert_int_equal(count_accepted(PROCESS + 1, 2, parts, sizeof parts), 0);
}

#define FOLLOWER(test) cmocka_unit_test_setup_teardown(test, begin_follower, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        FOLLOWER(the_places_of_the_queue_come_back),
        FOLLOWER(the_bytes_of_the_queue_come_back),
        FOLLOWER(a_batch_is_limited_in_commands_and_bytes),
        FOLLOWER(only_the_batch_after_a_large_result_is_small),
        FOLLOWER(copies_become_rarer_and_the_next_batch_begins_anew),
        FOLLOWER(only_commands_that_were_sent_end_as_unknown),
        FOLLOWER(a_refusal_says_nothing_of_earlier_commands),
        FOLLOWER(each_process_has_names_of_its_own),
        cmocka_unit_test_setup_teardown(a_read_waits_for_a_leader_as_long_as_a_command, begin,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_former_leader_waits_for_the_outcome_of_its_command, begin,
                                        tear_down),
        FOLLOWER(a_read_is_repeated_until_its_time_is_over),
        FOLLOWER(a_read_with_an_index_ends_if_its_entries_cannot_come),
        FOLLOWER(a_read_ends_if_its_committed_entry_cannot_be_stored),
        FOLLOWER(each_reply_has_its_outcome),
        FOLLOWER(an_expired_command_gets_a_new_name_only_after_one_copy),
        cmocka_unit_test_setup_teardown(a_leader_of_an_older_version_gets_nothing, begin,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_leader_takes_whole_and_new_batches_only, begin,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
