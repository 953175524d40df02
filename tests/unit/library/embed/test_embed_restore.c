/* SPDX-License-Identifier: MIT
 *
 * A program without raftctl whose restore does not rebuild its state: at once, in pieces, on disk.
 */
#include <inttypes.h>
#include <semaphore.h>

#include "unit/library/embed/join_fixture.h"

enum { LARGE_BYTES = 2 << 20, PIECE_BYTES = 4096 };

struct program {
    uint32_t count; /* first, for the callbacks of the fixture */
    uint64_t applied;
    uint32_t error; /* that restore adds to the count */
    bool is_large;
    bool is_on_disk;
    bool has_no_digest;
    sem_t failed;
};

static void apply_with_index(void *context, uint64_t index, const void *command, size_t bytes,
                             struct raftctl_output *result)
{
    ((struct program *)context)->applied = index;
    apply(context, index, command, bytes, result);
}

static void write_image(void *context, struct raftctl_output *image)
{
    static char padding[LARGE_BYTES];
    const struct program *program = context;
    (void)raftctl_write(image, program, offsetof(struct program, error));
    (void)raftctl_write(image, padding, program->is_large ? sizeof padding : 0);
}

static size_t load_piece(void *context, const void *rest, size_t bytes, uint64_t offset)
{
    (void)context, (void)rest, (void)offset;
    return bytes < PIECE_BYTES ? bytes : PIECE_BYTES;
}

static int read_image(void *context, const void *image, size_t bytes)
{
    struct program *program = context;
    (void)bytes;
    memcpy(program, image, offsetof(struct program, error));
    program->count += program->error;
    return 0;
}

static uint64_t hash_count(void *context)
{
    return 1 + (uint64_t)((struct program *)context)->count;
}

static uint64_t find_applied(void *context)
{
    return ((struct program *)context)->applied;
}

static void recall_result(void *context, uint64_t index, struct raftctl_output *result)
{
    (void)index;
    snapshot(context, result);
}

static void ignore_stored(void *context, uint64_t index)
{
    (void)context, (void)index;
}

static void note_failure(void *context, const char *why)
{
    if (strstr(why, "restore") != nullptr && strstr(why, "returns 0") != nullptr) {
        assert_int_equal(sem_post(&((struct program *)context)->failed), 0);
    }
}

static struct raftctl_node *try_program(struct program *program, uint32_t id)
{
    char members[256], folder[128];
    struct raftctl_config config = {.size = sizeof config,
                                    .cluster = "restore",
                                    .key_file = "none",
                                    .directory = folder,
                                    .members = members,
                                    .id = id,
                                    .joins = id != 1,
                                    .context = program,
                                    .apply = apply_with_index,
                                    .query = query,
                                    .snapshot = write_image,
                                    .load_piece = load_piece,
                                    .restore = read_image,
                                    .digest = hash_count,
                                    .failed = note_failure};
    if (program->has_no_digest) {
        config.digest = nullptr;
    }

    if (program->is_on_disk) {
        config.applied = find_applied;
        config.recall = recall_result;
        config.stored = ignore_stored;
    }

    (void)snprintf(folder, sizeof folder, "%s/n%u", directory, id);
    (void)snprintf(members, sizeof members, "1=%s 2=%s", endpoints[0], endpoints[1]);
    members[id == 1 ? strcspn(members, " ") : strlen(members)] = '\0';
    assert_int_equal(sem_init(&program->failed, 0, 0), 0);
    return raftctl_open(&config, message, sizeof message);
}

static void await_failure(struct program *program)
{
    struct timespec until;
    assert_int_equal(clock_gettime(CLOCK_REALTIME, &until), 0);
    until.tv_sec += WAIT_MS / 1000;
    assert_int_equal(sem_timedwait(&program->failed, &until), 0);
}

static void take_snapshot(void *context, struct raft_node *node)
{
    raft_index index;
    (void)context;
    assert_int_equal(raft_node_snapshot(node, 0, &index), RAFT_OK);
}

/* Returns a leader that has the count 3 only in a snapshot. */
static struct raftctl_node *open_with_snapshot(struct program *program)
{
    struct raftctl_node *node = try_program(program, 1);
    assert_int_equal(ask(node), 0);
    assert_int_equal(raftctl_call(node, "abc", 3, WAIT_MS, nullptr, nullptr), RAFTCTL_NO_ROOM);
    assert_int_equal(raft_server_post(node->server, take_snapshot, nullptr), RAFT_OK);

    struct raft_shm_node record;
    do {
        assert_int_equal(ask(node), 3);
        raft_server_read_record(node->server, &record);
    } while (record.snapshot_index == 0);
    return node;
}

static void restart_wrongly_then_rightly(bool is_large)
{
    struct program program = {.is_large = is_large};
    raftctl_close(open_with_snapshot(&program));

    /* A large snapshot is still being loaded when raftctl_open returns. */
    program = (struct program){.error = 1};
    struct raftctl_node *node = try_program(&program, 1);
    assert_int_equal(node != nullptr, is_large);
    enum raftctl_error error = raftctl_ask(node, "?", 1, WAIT_MS, nullptr, nullptr);
    assert_true(error != RAFTCTL_OK && error != RAFTCTL_NO_ROOM);
    await_failure(&program);
    raftctl_close(node);

    program = (struct program){.error = 0};
    node = try_program(&program, 1);
    assert_int_equal(ask(node), 3);
    raftctl_close(node);
}

static void a_wrong_restore_fails_the_open_and_keeps_the_data(void **state)
{
    (void)state;
    restart_wrongly_then_rightly(false);
}

static void a_wrong_restore_in_pieces_ends_the_node(void **state)
{
    (void)state;
    restart_wrongly_then_rightly(true);
}

static void a_wrong_state_on_disk_is_refused_after_a_restart_too(void **state)
{
    struct program first = {.is_on_disk = true};
    struct program second = {.is_on_disk = true, .error = 1};
    (void)state;
    struct raftctl_node *leader = open_with_snapshot(&first);
    struct raftctl_node *node = try_program(&second, 2);
    change(leader, 2, endpoints[1]);
    await_failure(&second);
    raftctl_close(node);
    assert_null(try_program(&second, 2));

    second = (struct program){.is_on_disk = true};
    node = try_program(&second, 2);
    assert_int_equal(ask(node), 3);
    raftctl_close(node);
    raftctl_close(leader);
}

static void close_finishes_a_backup_and_its_snapshot(void **state)
{
    static const char command[1 << 20];
    struct raft_shm_node record;
    char path[PATH_MAX];
    (void)state;

    /* The entries after the snapshot make the backup last longer than the node takes to stop. */
    struct program program = {.is_large = true, .has_no_digest = true};
    struct raftctl_node *node = open_with_snapshot(&program);
    for (int i = 0; i < 15; i++) {
        assert_int_equal(raftctl_call(node, command, sizeof command, WAIT_MS, nullptr, nullptr),
                         RAFTCTL_NO_ROOM);
    }
    raft_server_read_record(node->server, &record);
    const raft_index unverified = record.snapshot_index;
    raftctl_close(node);

    program = (struct program){.is_large = false, .has_no_digest = true};
    node = try_program(&program, 1);
    assert_int_equal(ask(node), 3 + 15 * sizeof command);
    assert_int_equal(raft_server_post(node->server, take_snapshot, nullptr), RAFT_OK);
    assert_int_equal(ask(node), 3 + 15 * sizeof command);
    raftctl_close(node);

    (void)snprintf(path, sizeof path, "%s/n1/unverified-%" PRIu64 ".backup", directory, unverified);
    assert_int_equal(unlink(path), 0);

    node = try_program(&program, 1);
    do {
        assert_int_equal(ask(node), 3 + 15 * sizeof command);
        raft_server_read_record(node->server, &record);
    } while (record.snapshot_index == 0);
    assert_true(record.snapshot_index > unverified);
    raftctl_close(node);

    (void)snprintf(path, sizeof path, "%s/n1/saved_states", directory);
    assert_int_equal(unlink(path), 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_nodes)
    const struct CMUnitTest tests[] = {
        TEST(a_wrong_restore_fails_the_open_and_keeps_the_data),
        TEST(a_wrong_restore_in_pieces_ends_the_node),
        TEST(a_wrong_state_on_disk_is_refused_after_a_restart_too),
        TEST(close_finishes_a_backup_and_its_snapshot),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
