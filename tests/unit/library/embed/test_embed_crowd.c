/* SPDX-License-Identifier: MIT
 *
 * Three nodes that many threads of one program use at once, while they are closed and opened again:
 * no command that was confirmed is lost, and none runs twice. bin/soak threads looks for races
 * here.
 */
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/param.h>

#include "base/random.h"
#include "embed/raftctl_node.h"
#include "unit/library/embed/embed_fixture.h"

enum { NODES = 3, THREADS = 6, ACTIONS = 40, WAIT_MS = 60000 };

struct place {
    struct raftctl_node *node;
    pthread_rwlock_t lock; /* shared by those who use the node */
    uint32_t id;
    uint32_t count; /* the app's state */
};

static struct place places[NODES];
static char members[128], key_file[128];
static const char *transport;
static atomic_uint confirmed, unknown, working;

static void query(void *context, const void *question, size_t bytes, struct raftctl_output *answer)
{
    (void)question;
    (void)bytes;
    assert_int_equal(raftctl_write(answer, context, sizeof(uint32_t)), RAFTCTL_OK);
}

static void apply(void *context, uint64_t index, const void *command, size_t bytes,
                  struct raftctl_output *result)
{
    (void)index;
    ++*(uint32_t *)context;
    query(context, command, bytes, result);
}

static void snapshot(void *context, struct raftctl_output *image)
{
    query(context, nullptr, 0, image);
}

static int restore(void *context, const void *image, size_t bytes)
{
    assert_int_equal(bytes, sizeof(uint32_t));
    memcpy(context, image, bytes);
    return 0;
}

static void drop_line(void *context, int level, const char *text)
{
    (void)context;
    (void)level;
    (void)text;
}

static void open_place(struct place *place)
{
    char folder[128];
    const struct raftctl_config config = {.size = sizeof config,
                                          .cluster = "crowd",
                                          .directory = folder,
                                          .members = members,
                                          .id = place->id,
                                          .transport = transport,
                                          .key_file = key_file,
                                          .election_ms = 500,
                                          .context = &place->count,
                                          .apply = apply,
                                          .query = query,
                                          .snapshot = snapshot,
                                          .restore = restore,
                                          .log = drop_line};
    (void)snprintf(folder, sizeof folder, "%s/n%u", directory, place->id);
    place->count = 0;
    do { /* Another process may have the port for a moment. */
        place->node = raftctl_open(&config, message, sizeof message);
    } while (place->node == nullptr && strstr(message, "in use") != nullptr);
    if (place->node == nullptr) {
        fail_msg("%s", message);
    }
}

static void count_answer(enum raftctl_error error)
{
    confirmed += error == RAFTCTL_OK;
    unknown += error == RAFTCTL_UNKNOWN;
}

static void note_answer(void *context, enum raftctl_error error, const void *result, size_t bytes)
{
    (void)context;
    (void)result;
    (void)bytes;
    count_answer(error);
}

static void look(struct raftctl_node *node)
{
    char text[256];
    struct raftctl_status status = {.size = sizeof status};
    raftctl_get_status(node, &status);
    assert_true(raftctl_members(node, text, sizeof text) < sizeof text);
    assert_int_equal(raftctl_read_keys(node, key_file, text, sizeof text), RAFTCTL_OK);
    (void)raftctl_add(node, NODES, endpoints[NODES - 1]); /* is a member */
}

static void *use_nodes(void *context)
{
    struct raft_random random;
    raft_random_seed(&random, (uintptr_t)context);
    for (uint32_t i = 0; i < ACTIONS; i++) {
        struct place *place = &places[raft_random_below(&random, NODES)];
        uint32_t count = 0;
        size_t bytes = sizeof count;
        assert_int_equal(pthread_rwlock_rdlock(&place->lock), 0);
        switch (i % 4) {
        case 0:
            count_answer(raftctl_call(place->node, "x", 1, WAIT_MS, &count, &bytes));
            break;
        case 1:
            assert_int_equal(raftctl_submit(place->node, "x", 1, note_answer, nullptr), RAFTCTL_OK);
            break;
        case 2:
            (void)raftctl_ask(place->node, "?", 1, WAIT_MS, &count, &bytes);
            break;
        default:
            look(place->node);
        }
        assert_int_equal(pthread_rwlock_unlock(&place->lock), 0);
    }
    working--;
    return nullptr;
}

static void ask(struct raftctl_node *node)
{
    uint32_t count = 0;
    size_t bytes = sizeof count;
    assert_int_equal(raftctl_ask(node, "?", 1, WAIT_MS, &count, &bytes), RAFTCTL_OK);
}

/* Closes and opens one node after the other, while the others serve. */
static void restart_nodes(void)
{
    for (uint32_t i = 0; working > 0; i = (i + 1) % NODES) {
        struct place *place = &places[i];
        assert_int_equal(pthread_rwlock_wrlock(&place->lock), 0);
        raftctl_close(place->node); /* Submitted commands are still open. */
        open_place(place);
        assert_int_equal(pthread_rwlock_unlock(&place->lock), 0);
        ask(place->node);
    }
}

/* The last leader has all commands. */
static void close_all(void)
{
    uint32_t most = 0;
    for (uint32_t i = 0; i < NODES; i++) {
        ask(places[i].node);
    }
    for (uint32_t i = 0; i < NODES; i++) {
        raftctl_close(places[i].node);
        most = MAX(most, places[i].count);
    }
    assert_in_range(most, confirmed, confirmed + unknown);
}

static void use_all(const char *over)
{
    pthread_t threads[THREADS];
    pthread_rwlockattr_t fair;
    transport = over;
    confirmed = 0;
    unknown = 0;
    working = THREADS;
    assert_int_equal(pthread_rwlockattr_init(&fair), 0);
    assert_int_equal(
        pthread_rwlockattr_setkind_np(&fair, PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP), 0);
    for (uint32_t i = 0; i < NODES; i++) {
        places[i] = (struct place){.id = i + 1};
        assert_int_equal(pthread_rwlock_init(&places[i].lock, &fair), 0);
        open_place(&places[i]);
    }
    for (uintptr_t i = 0; i < THREADS; i++) {
        assert_int_equal(pthread_create(&threads[i], nullptr, use_nodes, (void *)(i + 1)), 0);
    }
    restart_nodes();
    for (uint32_t i = 0; i < THREADS; i++) {
        assert_int_equal(pthread_join(threads[i], nullptr), 0);
    }
    close_all();
}

static void many_threads_use_nodes_over_udp(void **state)
{
    (void)state;
    use_all("udp");
}

static void many_threads_use_nodes_over_tcp(void **state)
{
    (void)state;
    use_all("tcp");
}

static int prepare(void **state)
{
    const char key[] = "a key of thirty-two bytes for us";
    (void)make_directory(state);
    (void)snprintf(members, sizeof members, "1=%s 2=%s 3=%s", endpoints[0], endpoints[1],
                   endpoints[2]);
    (void)snprintf(key_file, sizeof key_file, "%s/key", directory);
    int file = open(key_file, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(write(file, key, strlen(key)), strlen(key));
    return close(file);
}

static int clean_up(void **state)
{
    char folder[128];
    (void)state;
    for (uint32_t i = 1; i <= NODES; i++) {
        (void)snprintf(folder, sizeof folder, "%s/n%u", directory, i);
        remove_files(folder);
    }
    (void)unlink(key_file);
    return rmdir(directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(many_threads_use_nodes_over_udp, prepare, clean_up),
        cmocka_unit_test_setup_teardown(many_threads_use_nodes_over_tcp, prepare, clean_up),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
