/* SPDX-License-Identifier: MIT
 *
 * The order of the work in a turn of a server, and what it does with the outcomes of its log. The
 * node and the transport are stubs.
 */
#include <semaphore.h>

#include "unit/stub_server_fixture.h"

static struct raft_comms_ops comms_ops;
static struct raft_log_ops log_ops;
static uint32_t reads;  /* of the socket */
static bool is_flooded; /* each read leaves datagrams */
static raft_time timer;
static sem_t write_began, write_may_end;

static bool count_read(struct raft_comms *comms, uint32_t budget)
{
    (void)comms, (void)budget;
    reads++;
    return is_flooded;
}

static raft_time give_timer(const struct raft_node *node)
{
    (void)node;
    return timer;
}

static void note_run(struct raft_node *node)
{
    (void)node;
    NOTE("timer after %u reads; ", reads);
    timer = UINT64_MAX;
}

static enum raft_error write_slowly(struct raft_log *log, const struct raft_log_write *writes,
                                    uint32_t count)
{
    (void)log, (void)writes, (void)count;
    return sem_post(&write_began) == 0 && sem_wait(&write_may_end) == 0 ? RAFT_OK : RAFT_IO;
}

static enum raft_error fail_to_compact(struct raft_log *log, const struct raft_snapshot *snapshot,
                                       const void *image, raft_index first)
{
    (void)log, (void)snapshot, (void)image, (void)first;
    return stub.error;
}

static enum raft_error fail_to_read_image(struct raft_log *log, raft_index index, uint64_t offset,
                                          size_t bytes, void *buffer)
{
    (void)log, (void)index, (void)offset, (void)bytes, (void)buffer;
    return stub.error;
}

static void note_stored(struct raft_node *node, enum raft_error error)
{
    (void)node;
    NOTE("stored%s; ", error == stub.error ? "" : " with another error");
}

static void note_image(struct raft_node *node, uint64_t token, enum raft_error error,
                       struct raft_span data)
{
    (void)node, (void)data;
    NOTE("image %d%s; ", (int)token, error == stub.error ? "" : " with another error");
}

static int set_up(void **state)
{
    char message[256];
    (void)make_stub_server(state);
    comms_ops = stub_comms_ops;
    comms_ops.read = count_read;
    stub_comms.ops = &comms_ops;
    log_ops = *world.log->ops;
    log_ops.write = write_slowly;
    log_ops.prepare = nullptr;
    log_ops.compact = fail_to_compact;
    log_ops.read_image = fail_to_read_image;
    world.log->ops = &log_ops;
    stub_kind.timer = give_timer;
    stub_kind.run = note_run;
    stub_kind.stored = note_stored;
    stub_kind.image = note_image;
    timer = UINT64_MAX;
    is_flooded = false;
    assert_int_equal(sem_init(&write_began, 0, 0) | sem_init(&write_may_end, 0, 0), 0);
    assert_int_equal(raft_server_start(world.server, message, sizeof message), RAFT_OK);
    run_turn();
    return 0;
}

static int tear_down(void **state)
{
    (void)sem_post(&write_may_end); /* after a failed assertion */
    int failed = end_stub_server(state);
    return failed | sem_destroy(&write_began) | sem_destroy(&write_may_end);
}

static void await_calls(const char *expected)
{
    while (stub.calls[0] == '\0') {
        run_turn();
    }
    check_calls(expected);
}

/* A waiting heartbeat may prevent an election, but a flood must not stop the node's own. */
static void a_due_timer_waits_for_unread_datagrams_but_not_for_ever(void **state)
{
    (void)state;
    timer = NOW + 1;
    run_turn();
    check_calls("");
    for (int round = 0; round < 4; round++) {
        is_flooded = round % 2 != 0;
        timer = NOW;
        reads = 0;
        await_calls(is_flooded ? "timer after 16 reads; " : "timer after 1 reads; ");
        is_flooded = false;
        run_turn();
    }
}

static void submit_write(void)
{
    static uint64_t seq;
    stub.ports.writer->ops->submit(stub.ports.writer, ++seq, &(struct raft_log_write){.term = 1});
}

static int request(const char *text)
{
    int fd = connect_control();
    assert_true(say(fd, replace_quotes(text, '\'', '"')) && say(fd, "\n"));
    return fd;
}

static void check_answer(int fd, const char *part)
{
    char answer[2048];
    run_until_readable(fd);
    answer[hear_some(fd, answer, sizeof answer - 1)] = '\0';
    check_part(answer, part);
    assert_int_equal(close(fd), 0);
}

static void receive(const struct raft_packet *packet)
{
    stub.receiver(stub.receiver_context, packet, &(struct raft_address){.bytes = 0});
}

static const char *accept_edit(struct raft_node *node, const struct raft_edit *edit)
{
    (void)node, (void)edit;
    return nullptr;
}

/* Freezes the node, and begins a step whose write does not end. Returns the socket of the step. */
static int begin_step_with_write(void)
{
    raft_shm_freeze_slots(world.shm, 1 << SLOT);
    run_turn();
    assert_int_not_equal(world.server->publisher.record.parked, 0);
    receive(&(struct raft_packet){
        .kind = RAFT_PACKET_MESSAGE, .from = 9, .to = ID, .message.type = RAFT_MESSAGE_VOTE});
    stub.on_call = submit_write;
    stub_kind.edit = accept_edit;
    int fd = request("{'verb':'step'}");
    while (sem_trywait(&write_began) != 0) {
        run_loop();
    }
    check_answer(request("{'verb':'poke','term':5}"), "n3 is still writing to its log");
    run_turn();
    assert_int_equal(world.server->publisher.record.parked, 0);
    assert_false(is_readable(fd));
    return fd;
}

static void a_step_is_answered_when_its_write_is_on_disk(void **state)
{
    (void)state;
    int fd = begin_step_with_write();
    assert_int_equal(sem_post(&write_may_end), 0);
    check_answer(fd, "'notes':[],");
    run_turn();
    assert_int_not_equal(world.server->publisher.record.parked, 0);
    assert_int_equal(world.server->publisher.record.held_in, 1); /* the outcome of the write */
}

static void after_a_thaw_a_step_says_that_its_write_goes_on(void **state)
{
    (void)state;
    int fd = begin_step_with_write();
    raft_shm_freeze_slots(world.shm, 0);
    run_turn();
    check_answer(fd, "'notes':['time goes on, and the node is still writing to its log']");
}

static void a_snapshot_without_room_is_a_notice_and_a_damaged_one_ends_the_node(void **state)
{
    struct raft_writer *writer = stub.ports.writer;
    (void)state;
    for (int is_full = 0; is_full < 2; is_full++) {
        stub.error = is_full ? RAFT_FULL : RAFT_OK;
        writer->ops->store(writer, &(struct raft_snapshot){.index = 5, .term = 1}, "", 1);
        await_calls("stored; ");
        check_lines(is_full ? "notice: no space left for a snapshot" : "");
    }
    stub.error = RAFT_NOT_FOUND; /* A newer snapshot has replaced it. */
    writer->ops->read_image(writer, 7, 5, 0, 1);
    await_calls("image 7; ");
    assert_false(world.server->stopping);
    stub.error = RAFT_CORRUPT;
    writer->ops->read_image(writer, 8, 5, 0, 1);
    await_calls("image 8; ");
    assert_true(world.server->stopping && world.server->exit_code == RAFT_SHM_EXIT_CORRUPT);
}

static void note_request(void *node, const struct raft_packet *packet,
                         const struct raft_address *from)
{
    (void)node, (void)from;
    NOTE("%d ", (int)packet->id);
}

/* The answer must go to the newest copy, for which the client waits. */
static void a_repeated_request_waits_once_and_a_local_read_not_at_all(void **state)
{
    static const struct raft_request requests[] = {
        {.client = {1}, .seq = 1},
        {.client = {1}, .seq = 2},
        {.client = {[0] = 1, [15] = 1}, .seq = 1},
        {.client = {1}, .seq = 1},
        {.client = {1}, .seq = 3, .read = RAFT_READ_LOCAL}};
    (void)state;
    assert_int_equal(raft_comms_start(stub.ports.comms, note_request, nullptr), RAFT_OK);
    raft_shm_freeze_slots(world.shm, 1 << SLOT);
    run_turn();
    for (size_t i = 0; i < COUNT(requests); i++) {
        receive(&(struct raft_packet){
            .kind = RAFT_PACKET_REQUEST, .to = ID, .id = i + 1, .request = requests[i]});
    }
    check_calls("5 ");
    raft_shm_freeze_slots(world.shm, 0);
    run_turn();
    check_calls("4 2 3 ");
}

static bool end_later(struct raft_node *node)
{
    (void)node;
    return true;
}

static void only_a_running_node_may_take_its_time_to_end(void **state)
{
    (void)state;
    assert_false(raft_handover_on_signal(world.server));
    stub_kind.terminate = end_later;
    assert_true(raft_handover_on_signal(world.server));
    raft_shm_freeze_slots(world.shm, 1 << SLOT);
    assert_false(raft_handover_on_signal(world.server));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_due_timer_waits_for_unread_datagrams_but_not_for_ever),
        TEST(a_step_is_answered_when_its_write_is_on_disk),
        TEST(after_a_thaw_a_step_says_that_its_write_goes_on),
        TEST(a_snapshot_without_room_is_a_notice_and_a_damaged_one_ends_the_node),
        TEST(a_repeated_request_waits_once_and_a_local_read_not_at_all),
        TEST(only_a_running_node_may_take_its_time_to_end),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
