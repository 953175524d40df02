/* SPDX-License-Identifier: MIT
 *
 * Edits of a node by hand: they are in its log after a restart, and its clients learn that their
 * commands may be gone.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/error.h"
#include "unit/library/node_fixture.h"

enum { T = 100000 };

struct fixture {
    struct raft_log *log;
    struct raft_writer writer;
    struct raft_comms *comms;
    struct raft_app *app;
    struct raft_node *node;
    struct raft_node_status status;
    uint64_t submitted;
    enum raft_reply_status answer;
    uint32_t answers;
};

static void submit_write(struct raft_writer *writer, uint64_t seq,
                         const struct raft_log_write *write)
{
    struct fixture *f = (struct fixture *)((char *)writer - offsetof(struct fixture, writer));

    f->submitted = seq;
    assert_int_equal(raft_log_write(f->log, write, 1), RAFT_OK);
}

static const struct raft_writer_ops writer_ops = {.submit = submit_write};

static void ignore_sent(void *context, const struct raft_packet *packet,
                        const struct raft_address *address)
{
    (void)context;
    (void)packet;
    (void)address;
}

static void note_answer(void *context, enum raft_reply_status status, raft_index index,
                        struct raft_span result)
{
    struct fixture *f = context;

    (void)index;
    (void)result;
    f->answer = status;
    f->answers++;
}

static void start(struct fixture *f, uint32_t voters)
{
    struct raft_node_options options = choose_node_options(voters, T);
    struct raft_node_ports ports = {.log = f->log, .writer = &f->writer, .comms = f->comms};

    f->node = make_node(&options, ports, &f->app);
    assert_int_equal(raft_node_start(f->node, 0), RAFT_OK);
}

static void stop_node(struct fixture *f)
{
    raft_node_destroy(&f->node);
    raft_app_destroy(&f->app);
}

static int setup(void **state)
{
    struct raft_log_identity identity = {.cluster = 1, .node = 1};
    struct fixture *f = calloc(1, sizeof *f);

    f->log = raft_log_memory_open(&identity);
    f->writer.ops = &writer_ops;
    f->comms = raft_comms_memory_create(1, ignore_sent, f);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    stop_node(f);
    raft_comms_destroy(&f->comms);
    raft_log_close(&f->log);
    free(f);
    return 0;
}

static void an_edit_survives_a_restart(void **state)
{
    static const raft_term terms[] = {1, 1, 4};
    struct fixture *f = *state;

    start(f, 3);
    assert_null(raft_node_edit(
        f->node, &(struct raft_edit){
                     .term = 9, .has_vote = true, .vote = 2, .append = terms, .append_count = 3}));
    assert_null(raft_node_edit(
        f->node,
        &(struct raft_edit){.term = 5, .truncate = 2, .append = terms + 2, .append_count = 1}));
    assert_non_null(raft_node_edit(f->node, &(struct raft_edit){.truncate = 7}));
    stop_node(f);
    start(f, 3);
    raft_node_status(f->node, &f->status);
    assert_int_equal(f->status.core.term, 5);
    assert_int_equal(f->status.core.vote, 0);
    assert_int_equal(f->status.core.last, 2);
    assert_int_equal(f->status.core.last_term, 4);
}

static void a_client_of_a_removed_entry_gets_unknown(void **state)
{
    struct fixture *f = *state;
    const struct raft_kv_command put = {
        .op = RAFT_KV_PUT, .key = {"key", 3}, .value = {"value", 5}};
    uint8_t bytes[64];
    struct raft_span command = {bytes, raft_kv_encode(&put, bytes, sizeof bytes)};

    start(f, 1);
    raft_node_persisted(f->node, f->submitted);
    raft_node_persisted(f->node, f->submitted);
    raft_node_submit(f->node, command, note_answer, f);
    raft_node_status(f->node, &f->status);
    assert_int_equal(f->answers, 0);
    assert_int_equal(f->status.core.last, 2);
    assert_null(raft_node_edit(f->node, &(struct raft_edit){.truncate = 2}));
    assert_int_equal(f->answers, 1);
    assert_int_equal(f->answer, RAFT_REPLY_UNKNOWN);
    raft_node_submit(f->node, command, note_answer, f);
    raft_node_persisted(f->node, f->submitted);
    assert_int_equal(f->answers, 2);
    assert_int_equal(f->answer, RAFT_REPLY_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_edit_survives_a_restart, setup, teardown),
        cmocka_unit_test_setup_teardown(a_client_of_a_removed_entry_gets_unknown, setup, teardown),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
