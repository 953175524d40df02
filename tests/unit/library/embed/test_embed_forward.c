/* SPDX-License-Identifier: MIT
 *
 * Three nodes with the interface of raftctl_node.h, over both transports, with and without a key:
 * each one gets commands, which reach the leader once and in their order. So they do when a program
 * sends more than the nodes take.
 */
#include <poll.h>
#include <pthread.h>
#include <sys/stat.h>

#include "embed/internal.h"
#include "unit/library/embed/embed_fixture.h"

enum { NODES = 3, COMMANDS = 200, FLOOD = 4000, LARGE_BYTES = 1026 << 10, WAIT_MS = 60000 };

/* A command; its result is the same. One of each node has more bytes. */
struct said {
    uint32_t id; /* of its node */
    uint32_t number;
};

struct tally {
    uint32_t last[NODES + 1];
    bool is_wrong;
};

struct member {
    struct raftctl_node *node;
    struct tally tally; /* its app's state */
    uint32_t id;
    bool has_loop;
    int fd;               /* of this loop; else -1 */
    pthread_mutex_t lock; /* guards the fields below */
    pthread_cond_t changed;
    uint32_t answers;
    uint32_t failures;
    uint32_t refused; /* the first one that was; 0 = none */
};

static void apply(void *context, uint64_t index, const void *command, size_t bytes,
                  struct raftctl_output *result)
{
    struct tally *tally = &((struct member *)context)->tally;
    struct said said;
    (void)index;
    memcpy(&said, command, sizeof said);
    tally->is_wrong = tally->is_wrong || said.number != tally->last[said.id] + 1;
    tally->last[said.id] = said.number;
    assert_int_equal(raftctl_write(result, command, bytes), RAFTCTL_OK);
}

static void snapshot(void *context, struct raftctl_output *image)
{
    const struct tally *tally = &((struct member *)context)->tally;
    assert_int_equal(raftctl_write(image, tally, sizeof *tally), RAFTCTL_OK);
}

static void query(void *context, const void *question, size_t bytes, struct raftctl_output *answer)
{
    (void)question;
    (void)bytes;
    snapshot(context, answer);
}

static int restore(void *context, const void *image, size_t bytes)
{
    memcpy(&((struct member *)context)->tally, image, bytes);
    return 0;
}

static void note_answer(void *context, enum raftctl_error error, const void *result, size_t bytes)
{
    struct member *member = context;
    struct said said = {.id = 0};
    memcpy(&said, result, error == RAFTCTL_OK ? sizeof said : 0);
    assert_int_equal(pthread_mutex_lock(&member->lock), 0);
    member->answers++;
    member->failures +=
        said.id != member->id || bytes != (said.number == COMMANDS / 2 ? LARGE_BYTES : sizeof said);
    assert_int_equal(pthread_cond_signal(&member->changed), 0);
    assert_int_equal(pthread_mutex_unlock(&member->lock), 0);
}

/* Returns false if another process has taken a port. */
static bool open_members(struct member members[NODES], const char *transport, const char *key_file)
{
    char places[128], folder[128];
    find_ports(endpoints, NODES);
    (void)snprintf(places, sizeof places, "1=%s 2=%s 3=%s", endpoints[0], endpoints[1],
                   endpoints[2]);
    for (uint32_t i = 0; i < NODES; i++) {
        struct raftctl_config config = {.size = sizeof config,
                                        .cluster = "forward",
                                        .directory = folder,
                                        .members = places,
                                        .id = i + 1,
                                        .transport = transport,
                                        .key_file = key_file != nullptr ? key_file : "none",
                                        .election_ms = 10000, /* on a busy machine */
                                        .heartbeat_ms = 200,
                                        .context = &members[i],
                                        .apply = apply,
                                        .query = query,
                                        .snapshot = snapshot,
                                        .restore = restore};
        (void)snprintf(folder, sizeof folder, "%s/n%u", directory, i + 1);
        members[i] = (struct member){
            .id = i + 1, .lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};
        members[i].node = raftctl_open(&config, message, sizeof message);
        members[i].has_loop = key_file != nullptr;
        members[i].fd = -1;
        if (members[i].node == nullptr) {
            assert_non_null(strstr(message, "in use"));
            return false;
        }
    }
    return true;
}

static void close_members(struct member members[NODES])
{
    char folder[128];
    for (uint32_t i = 0; i < NODES; i++) {
        raftctl_close(members[i].node);
        members[i].node = nullptr;
        (void)snprintf(folder, sizeof folder, "%s/n%u", directory, i + 1);
        if (access(folder, F_OK) == 0) {
            remove_files(folder);
        }
    }
}

static void await_answers(struct member *member, uint32_t count)
{
    struct pollfd results = {.fd = member->fd, .events = POLLIN};
    while (member->fd >= 0 && member->answers < count) { /* This thread calls the callbacks. */
        assert_int_equal(poll(&results, 1, WAIT_MS), 1);
        raftctl_dispatch(member->node);
    }
    assert_int_equal(pthread_mutex_lock(&member->lock), 0);
    while (member->answers < count) {
        assert_int_equal(pthread_cond_wait(&member->changed, &member->lock), 0);
    }
    assert_int_equal(pthread_mutex_unlock(&member->lock), 0);
}

static void send_commands(struct member *member)
{
    uint8_t *command = calloc(1, LARGE_BYTES);
    assert_non_null(command);
    for (uint32_t i = 1; i <= COMMANDS; i++) {
        memcpy(command, &(struct said){member->id, i}, sizeof(struct said));
        size_t bytes = i == COMMANDS / 2 ? LARGE_BYTES : sizeof(struct said);
        assert_int_equal(raftctl_submit(member->node, command, bytes, note_answer, member),
                         RAFTCTL_OK);
    }
    free(command);
    await_answers(member, COMMANDS);
}

/* -- more commands than the nodes take ----------------------------------------------------------*/

struct flood {
    struct member *member;
    uint32_t number;
};

static void note_flood(void *context, enum raftctl_error error, const void *result, size_t bytes)
{
    struct flood *flood = context;
    struct member *member = flood->member;
    (void)result;
    (void)bytes;
    assert_int_equal(pthread_mutex_lock(&member->lock), 0);
    if (error == RAFTCTL_BUSY && (member->refused == 0 || flood->number < member->refused)) {
        member->refused = flood->number;
    }
    member->failures += error != RAFTCTL_OK && error != RAFTCTL_BUSY;
    member->answers++;
    assert_int_equal(pthread_cond_signal(&member->changed), 0);
    assert_int_equal(pthread_mutex_unlock(&member->lock), 0);
    free(flood);
}

/* Sends a command unless one was refused: under the lock of note_flood, so that none can be refused
 * in between. */
static bool send_flood(struct member *member, uint32_t number)
{
    const struct said said = {member->id, number};
    raftctl_dispatch(member->node);
    assert_int_equal(pthread_mutex_lock(&member->lock), 0);
    bool goes_on = member->refused == 0;
    if (goes_on) {
        struct flood *flood = malloc(sizeof *flood);
        assert_non_null(flood);
        *flood = (struct flood){member, number};
        assert_int_equal(raftctl_submit(member->node, &said, sizeof said, note_flood, flood),
                         RAFTCTL_OK);
    }
    assert_int_equal(pthread_mutex_unlock(&member->lock), 0);
    return goes_on;
}

/* As the manual says: after the first refusal, waits for all answers, and goes on from there. */
static void flood_node(struct member *member)
{
    uint32_t next = COMMANDS + 1;
    while (next <= FLOOD) {
        uint32_t first = next;
        member->answers = member->refused = 0;
        while (next <= FLOOD && send_flood(member, next)) {
            next++;
        }
        await_answers(member, next - first);
        if (member->refused != 0) {
            next = member->refused;
        }
    }
}

/* -- three of them ------------------------------------------------------------------------------*/

/* The others go on. */
static void close_leader(struct member members[NODES])
{
    struct tally tally;
    size_t bytes = sizeof tally;
    uint64_t leader = raftctl_status_number(members[0].node, "leader");
    uint32_t place = leader != 0 ? (uint32_t)leader - 1 : 0;
    raftctl_close(members[place].node);
    members[place].node = nullptr;
    struct raftctl_node *other = members[(place + 1) % NODES].node;
    assert_int_equal(raftctl_ask(other, "?", 1, WAIT_MS, &tally, &bytes), RAFTCTL_OK);
}

static void *use_node(void *context)
{
    struct member *member = context;
    send_commands(member);
    member->fd = member->has_loop ? raftctl_fd(member->node) : -1;
    flood_node(member);
    return nullptr;
}

static void campaign(void *context, struct raft_node *node)
{
    struct raft_node_status status;
    (void)context;
    raft_node_status(node, &status);
    if (status.core.role == RAFT_ROLE_FOLLOWER && status.core.leader == 0) {
        raft_node_campaign(node);
    }
}

/* Saves the wait for the election timeout. A node cannot campaign until the cluster is founded. */
static void elect(struct raftctl_node *node)
{
    do {
        assert_int_equal(raft_server_post(node->server, campaign, nullptr), RAFT_OK);
    } while (raft_server_wait_leader(node->server, 50, nullptr, nullptr) == RAFT_TIMEOUT);
}

/* With a key, the programs have a loop of their own. */
static void play(const char *transport, const char *key_file)
{
    static struct member members[NODES];
    pthread_t threads[NODES];
    while (!open_members(members, transport, key_file)) {
        close_members(members);
    }
    for (uint32_t i = 0; i < NODES; i++) {
        assert_int_equal(pthread_create(&threads[i], nullptr, use_node, &members[i]), 0);
    }
    elect(members[0].node);
    for (uint32_t i = 0; i < NODES; i++) {
        assert_int_equal(pthread_join(threads[i], nullptr), 0);
        assert_int_equal(members[i].failures, 0);
    }
    for (uint32_t i = 0; i < NODES; i++) {
        struct tally tally;
        size_t bytes = sizeof tally;
        assert_int_equal(raftctl_ask(members[i].node, "?", 1, WAIT_MS, &tally, &bytes), RAFTCTL_OK);
        assert_false(tally.is_wrong);
        for (uint32_t id = 1; id <= NODES; id++) {
            assert_int_equal(tally.last[id], FLOOD);
        }
    }
    if (key_file != nullptr) {
        assert_int_equal(raftctl_read_keys(members[0].node, key_file, message, sizeof message),
                         RAFTCTL_OK);
        assert_int_equal(raftctl_read_keys(members[0].node, "/nowhere", message, sizeof message),
                         RAFTCTL_INVALID);
        assert_non_null(strstr(message, "/nowhere"));
    }
    close_leader(members);
    close_members(members);
}

static void each_node_takes_commands_over_udp(void **state)
{
    (void)state;
    play("udp", nullptr);
}

static void each_node_takes_commands_over_tcp(void **state)
{
    (void)state;
    play("tcp", nullptr);
}

static void each_node_takes_commands_with_a_key(void **state)
{
    char path[128];
    (void)state;
    (void)snprintf(path, sizeof path, "%s/key", directory);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(fwrite(message, 1, RAFT_KEY_BYTES, file), RAFT_KEY_BYTES);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(chmod(path, 0600), 0);
    play("udp", path);
    play("tcp", path);
    assert_int_equal(unlink(path), 0);
}

static int remove_empty(void **state)
{
    (void)state;
    return rmdir(directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_node_takes_commands_over_udp, make_directory,
                                        remove_empty),
        cmocka_unit_test_setup_teardown(each_node_takes_commands_over_tcp, make_directory,
                                        remove_empty),
        cmocka_unit_test_setup_teardown(each_node_takes_commands_with_a_key, make_directory,
                                        remove_empty),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
