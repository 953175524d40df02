/* SPDX-License-Identifier: MIT
 *
 * A leader sends the entries of one turn in few datagrams.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "node/proposals.h"
#include "unit/library/node_fixture.h"

enum { T = 100000, COMMANDS = 10 };

struct fixture {
    struct raft_log *log;
    struct raft_writer writer;
    struct raft_comms *comms;
    struct raft_app *app;
    struct raft_node *node;
    uint64_t submitted;
    struct raft_message newest; /* append */
    uint32_t appends;           /* with entries */
    uint32_t entries;
    uint32_t heartbeats; /* appends without entries */
};

static void submit_write(struct raft_writer *writer, uint64_t seq,
                         const struct raft_log_write *write)
{
    struct fixture *f = (struct fixture *)((char *)writer - offsetof(struct fixture, writer));
    f->submitted = seq;
    assert_int_equal(raft_log_write(f->log, write, 1), RAFT_OK);
}

static const struct raft_writer_ops writer_ops = {.submit = submit_write};

static void note_sent(void *context, const struct raft_packet *packet,
                      const struct raft_address *address)
{
    struct fixture *f = context;
    (void)address;
    if (packet->kind == RAFT_PACKET_MESSAGE && packet->message.type == RAFT_MESSAGE_APPEND) {
        f->newest = packet->message;
        f->appends += packet->message.append.count > 0 ? 1 : 0;
        f->heartbeats += packet->message.append.count == 0 ? 1 : 0;
        f->entries += packet->message.append.count;
    }
}

/* The only peer confirms the newest append. */
static void confirm(struct fixture *f)
{
    const struct raft_message *append = &f->newest;
    const raft_index last = append->append.prev_index + append->append.count;
    const struct raft_packet packet = {
        .kind = RAFT_PACKET_MESSAGE,
        .message = {.type = RAFT_MESSAGE_APPEND_REPLY,
                    .from = 2,
                    .to = 1,
                    .term = append->term,
                    .id = append->id,
                    .append_reply = {.ok = true, .index = last, .last = last}}};
    raft_node_receive(f->node, &packet, nullptr);
}

/* Node 1 leads a cluster of two, and its peer has the first entry. */
static int setup(void **state)
{
    const struct raft_log_identity identity = {.cluster = 1, .node = 1};
    const struct raft_log_write hard = {.term = 1, .vote = 1};
    struct raft_node_options options = choose_node_options(2, T);
    struct fixture *f = calloc(1, sizeof *f);
    f->log = raft_log_memory_open(&identity);
    f->writer.ops = &writer_ops;
    f->comms = raft_comms_memory_create(1, note_sent, f);
    *state = f;
    assert_int_equal(raft_log_write(f->log, &hard, 1), RAFT_OK);
    options.role = RAFT_ROLE_LEADER;
    f->node = make_node(
        &options, (struct raft_node_ports){.log = f->log, .writer = &f->writer, .comms = f->comms},
        &f->app);
    assert_int_equal(raft_node_start(f->node, 0), RAFT_OK);
    raft_node_persisted(f->node, f->submitted);
    confirm(f);
    f->appends = 0;
    f->entries = 0;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    raft_node_destroy(&f->node);
    raft_app_destroy(&f->app);
    raft_comms_destroy(&f->comms);
    raft_log_close(&f->log);
    free(f);
    return 0;
}

static void ignore_answer(void *context, enum raft_reply_status status, raft_index index,
                          struct raft_span result)
{
    (void)context;
    (void)status;
    (void)index;
    (void)result;
}

static void propose(struct fixture *f)
{
    const struct raft_kv_command put = {
        .op = RAFT_KV_PUT, .key = {"key", 3}, .value = {"value", 5}};
    uint8_t bytes[64];
    const struct raft_span command = {bytes, raft_kv_encode(&put, bytes, sizeof bytes)};
    for (int i = 0; i < COMMANDS; i++) {
        raft_node_submit(f->node, command, ignore_answer, nullptr);
    }
}

static void each_entry_leaves_at_once(void **state)
{
    struct fixture *f = *state;
    propose(f);
    assert_int_equal(f->appends, COMMANDS);
    assert_int_equal(f->entries, COMMANDS);
}

static void gathered_entries_leave_together(void **state)
{
    struct fixture *f = *state;
    raft_node_gather(f->node);
    propose(f);
    assert_int_equal(f->appends, 0);
    raft_node_release(f->node);
    assert_int_equal(f->appends, 1);
    assert_int_equal(f->entries, COMMANDS);
    confirm(f);
    propose(f);
    assert_int_equal(f->appends, 1 + COMMANDS);
    raft_node_release(f->node);
}

static void the_commit_index_leaves_with_the_next_entries(void **state)
{
    struct fixture *f = *state;
    propose(f);
    raft_node_gather(f->node);
    f->heartbeats = 0;
    raft_node_persisted(f->node, f->submitted - 1);
    confirm(f);
    raft_node_persisted(f->node, f->submitted);
    propose(f);
    raft_node_release(f->node);
    assert_int_equal(f->heartbeats, 0);
    assert_int_equal(f->newest.append.count, COMMANDS);
    assert_int_equal(f->newest.append.commit, f->newest.append.prev_index);
    raft_node_persisted(f->node, f->submitted);
    confirm(f);
}

static void count_busy(void *context, enum raft_reply_status status, raft_index index,
                       struct raft_span result)
{
    (void)index, (void)result;
    *(int *)context += status == RAFT_REPLY_BUSY;
}

/* The leader has room for the second command alone, and one batch cannot hold both. */
static void a_command_does_not_overtake_a_refused_batch(void **state)
{
    enum { KIB = 1024 };
    static const uint8_t bytes[1024 * KIB];
    struct fixture *f = *state;
    int busy = 0;
    for (int i = 0; i < 16; i++) {
        size_t size = i == 0 ? sizeof bytes - 150 * (size_t)KIB : sizeof bytes;
        raft_node_submit(f->node, (struct raft_span){bytes, size}, ignore_answer, nullptr);
    }
    raft_node_gather(f->node);
    raft_node_submit(f->node, (struct raft_span){bytes, 200 * (size_t)KIB}, count_busy, &busy);
    raft_node_submit(f->node, (struct raft_span){bytes, 100 * (size_t)KIB}, count_busy, &busy);
    raft_node_release(f->node);
    assert_int_equal(busy, 2);
}

/* The leader has room for the first command and for the third one. */
static void a_refused_batch_is_proposed_up_to_its_first_refused_command(void **state)
{
    enum { KIB = 1024 };
    static const uint8_t bytes[1024 * KIB];
    static const size_t sizes[] = {100, 100, 1};
    struct fixture *f = *state;
    int busy[3] = {0};
    for (int i = 0; i < 16; i++) {
        size_t size = i == 0 ? sizeof bytes - 150 * (size_t)KIB : sizeof bytes;
        raft_node_submit(f->node, (struct raft_span){bytes, size}, ignore_answer, nullptr);
    }
    raft_node_gather(f->node);
    for (int i = 0; i < 3; i++) {
        raft_node_submit(f->node, (struct raft_span){bytes, sizes[i] * KIB}, count_busy, &busy[i]);
    }
    raft_node_release(f->node);
    raft_node_destroy(&f->node); /* It ends the first command, whose counter is on this stack. */
    assert_true(busy[0] == 0 && busy[1] == 1 && busy[2] == 1);
}

static void more_commands_than_one_batch_holds_are_all_proposed(void **state)
{
    struct fixture *f = *state;
    struct raft_node_status status;
    raft_node_gather(f->node);
    for (int i = 0; i <= RAFT_PROPOSALS_MAX; i++) {
        raft_node_submit(f->node, (struct raft_span){"x", 1}, ignore_answer, nullptr);
    }
    raft_node_release(f->node);
    raft_node_status(f->node, &status);
    assert_int_equal(status.clients, RAFT_PROPOSALS_MAX + 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_entry_leaves_at_once, setup, teardown),
        cmocka_unit_test_setup_teardown(gathered_entries_leave_together, setup, teardown),
        cmocka_unit_test_setup_teardown(the_commit_index_leaves_with_the_next_entries, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_command_does_not_overtake_a_refused_batch, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_refused_batch_is_proposed_up_to_its_first_refused_command,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(more_commands_than_one_batch_holds_are_all_proposed, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
