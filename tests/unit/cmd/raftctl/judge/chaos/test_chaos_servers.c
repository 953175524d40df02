/* SPDX-License-Identifier: MIT
 *
 * What `chaos` adds for programs and servers: its choice of faults, the trial of a recipe, and the
 * clients. The cluster is that of chaos_fixture.h.
 */
#include <poll.h>
#include <semaphore.h>
#include <sys/stat.h>
#include <unistd.h>

#include "app/kv.h"
#include "chaos/clients/recipe_test.h"
#include "data/ask.h"
#include "inject/fault_make.h"
#include "unit/cmd/raftctl/judge/chaos/chaos_fixture.h"
#include "unit/files_fixture.h"

enum mistake {
    NO_MISTAKE,
    LOSES_SECOND_PUT,
    FINDS_ANY_KEY,
    CAS_ALWAYS_WORKS,
    CAS_NEVER_WORKS,
    CAS_WRITES_NOTHING,
    SHOWS_LATE,
    FIRST_NODE_IS_SILENT,
    ALL_ARE_SILENT,
    FOLLOWERS_REFUSE
};

static struct server {
    enum mistake mistake;
    uint64_t values[64];
    uint64_t written_ms;
    uint32_t requests;
    uint32_t asked; /* bit n: node n got a request */
    uint32_t timeout_ms;
    bool has_wrong_kind; /* a read was not sent as one, or a write was */
} server;

static pthread_mutex_t server_lock = PTHREAD_MUTEX_INITIALIZER;
static sem_t may_send, has_paused;
static atomic_int pause_ms;
static bool has_links;
static char home[TEMP_PATH_BYTES];

/* A client pauses here after each request, until the test lets it go on. */
int poll(struct pollfd *watched, nfds_t count, int ms)
{
    (void)watched;
    if (count == 0) {
        if (ms != 0) {
            pause_ms = ms; /* 0 follows a cas that must fail. */
        }
        (void)sem_post(&has_paused);
        (void)sem_wait(&may_send);
    }
    return 0;
}

enum raft_error raft_recipe_read(const struct raft_spec *spec, const char *file,
                                 struct raft_recipe *read, char *message, size_t bytes)
{
    (void)spec;
    (void)snprintf(message, bytes, "%s", file);
    *read = recipe;
    return RAFT_OK;
}

bool fault_test_links(const struct call *of, char *why, size_t why_bytes)
{
    (void)of;
    (void)snprintf(why, why_bytes, "no filter");
    return has_links;
}

void raft_paths_node_data(const struct raft_paths *paths, raft_id id, char *path, size_t bytes)
{
    (void)paths;
    (void)snprintf(path, bytes, "%s%s", home, id == 7 ? "" : "/missing");
}

int ask_open_client(struct call *of, const struct client_id *id, struct raft_client **client)
{
    (void)of, (void)id;
    *client = nullptr;
    return EXIT_DONE;
}

static uint64_t read_number(struct raft_span span)
{
    char text[32] = "";
    append(text, sizeof text, "%.*s", (int)span.bytes,
           span.bytes > 0 ? (const char *)span.data : "");
    return strtoull(text, nullptr, 10);
}

static enum raft_kv_status apply(const struct raft_kv_command *kv, char *text, size_t bytes)
{
    uint64_t *value = &server.values[read_number(kv->key) % 64];
    enum mistake mistake = server.mistake;
    if (kv->op == RAFT_KV_GET) {
        bool is_hidden = mistake == SHOWS_LATE && world.ms < server.written_ms + 2900;
        append(text, bytes, "%llu", (unsigned long long)*value);
        return is_hidden || (*value == 0 && mistake != FINDS_ANY_KEY) ? RAFT_KV_NOT_FOUND
                                                                      : RAFT_KV_OK;
    }
    bool is_cas = kv->op == RAFT_KV_CAS;
    bool differs = *value != read_number(kv->expected) && mistake != CAS_ALWAYS_WORKS;
    if (is_cas && (differs || mistake == CAS_NEVER_WORKS)) {
        return RAFT_KV_MISMATCH;
    }
    bool is_lost = is_cas ? mistake == CAS_WRITES_NOTHING : mistake == LOSES_SECOND_PUT && *value;
    if (!is_lost) {
        *value = read_number(kv->value);
    }
    server.written_ms = world.ms;
    return RAFT_KV_OK;
}

void ask_send(struct raft_client *client, struct raft_span command, enum raft_read_kind kind,
              const struct raft_client_target *target, struct raft_client_answer *answer)
{
    static thread_local char result[32];
    struct raft_kv_command kv;
    (void)client;
    pthread_mutex_lock(&server_lock);
    server.has_wrong_kind |= !raft_kv_decode(command, &kv) ||
                             kind != (kv.op == RAFT_KV_GET ? RAFT_READ_INDEX : RAFT_READ_NOT);
    server.requests++;
    server.asked |= 1U << target->only;
    server.timeout_ms = target->timeout_ms;
    *answer =
        (struct raft_client_answer){.outcome = RAFT_CLIENT_UNKNOWN, .status = RAFT_REPLY_UNKNOWN};
    if (server.mistake == FOLLOWERS_REFUSE && target->only != 4) {
        answer->outcome = RAFT_CLIENT_REFUSED;
        answer->status = RAFT_REPLY_NOT_LEADER;
    } else if (server.mistake == ALL_ARE_SILENT ||
               (server.mistake == FIRST_NODE_IS_SILENT && target->only == 2)) {
        append(answer->said, sizeof answer->said, "op %d at n%u", kv.op, target->only);
    } else {
        memset(result, 0, sizeof result);
        result[0] = (char)apply(&kv, result + 1, sizeof result - 1);
        size_t bytes = result[0] == RAFT_KV_OK ? strlen(result + 1) + 1 : 1;
        *answer = (struct raft_client_answer){.result = {result, bytes}};
    }
    pthread_mutex_unlock(&server_lock);
}

/* -- the choice of faults -----------------------------------------------------------------------*/

static int choose(struct chaos *of)
{
    chaos_choose(of);
    return EXIT_DONE;
}

static void a_server_gets_only_the_faults_that_it_must_survive(void **state)
{
    enum { UDP = RAFT_CAN_USE_TRANSPORT, TCP = UDP | RAFT_CAN_LOSE };
    const uint64_t nodes = RAFT_FAULT_BIT(CRASH) | RAFT_FAULT_BIT(PAUSE);
    const uint64_t stream = nodes | RAFT_FAULT_BIT(PARTITION) | RAFT_FAULT_BIT(REORDER);
    const struct {
        const char *option;
        uint64_t given, chosen;
        uint32_t lacks;
        bool has_links;
        int code;
    } rows[] = {
        {"-v", CHAOS_ALL, CHAOS_ALL, RAFT_PROGRAM_LACKS, false, 0},
        {"-v", CHAOS_ALL, stream | RAFT_FAULT_BIT(LOSS), UDP, true, 0},
        {"--faults=all", CHAOS_ALL, CHAOS_ALL, UDP, true, 0},
        {"-v", CHAOS_ALL, stream, TCP, true, 0},
        {"--faults=all", CHAOS_ALL, stream, TCP, true, 0},
        {"--faults=reorder", RAFT_FAULT_BIT(REORDER), RAFT_FAULT_BIT(REORDER), TCP, true, 0},
        {"--faults=corrupt", RAFT_FAULT_BIT(CORRUPT), RAFT_FAULT_BIT(CORRUPT), TCP, true,
         EXIT_USAGE},
        {"--faults=reorder", RAFT_FAULT_BIT(REORDER), RAFT_FAULT_BIT(REORDER), TCP, false,
         EXIT_REFUSED},
        {"--faults=crash,pause", nodes, nodes, TCP, false, 0},
        {"-v", CHAOS_ALL, nodes, TCP, false, 0},
    };
    const size_t count = sizeof rows / sizeof rows[0];
    (void)state;
    for (size_t i = 0; i < count; i++) {
        give_options(rows[i].option);
        chaos.faults = rows[i].given;
        view.cluster.lacks = rows[i].lacks;
        has_links = rows[i].has_links;
        assert_int_equal(run_part(choose), rows[i].code);
        assert_int_equal(chaos.faults, rows[i].chosen);
        assert_int_equal(chaos.plan.is_stream, rows[i].lacks == TCP);
        assert_int_equal(chaos.lacks_links, i == count - 1);
        assert_int_equal(chaos.recipe != nullptr, i > 0);
        free(chaos.recipe);
        chaos.recipe = nullptr;
    }
    for (int i = 0; i < 4; i++) {
        recipe.put.source = (i & 1) != 0 ? RAFT_RECIPE_HTTP : RAFT_RECIPE_NONE;
        recipe.get.source = (i & 2) != 0 ? RAFT_RECIPE_HTTP : RAFT_RECIPE_NONE;
        assert_int_equal(chaos_has_data(&recipe), i == 3);
    }
}

static void only_a_file_of_the_node_itself_allows_crashes(void **state)
{
    static const char *const files[][2] = {
        {"empty", ""}, {".raftctl-id", "x"}, {"n7.conf", "x"}, {"role.log", "x"}, {"data", "x"}};
    char path[64];
    (void)state;
    recipe.files.count = recipe.probes_count = 1;
    append(recipe.files.list[0].name, RAFT_RECIPE_RULE_BYTES, "./n{id}.conf");
    append(recipe.probes[0].target, RAFT_RECIPE_TEXT_BYTES, "{folder}/role.log");
    view.cluster.lacks = RAFT_CAN_USE_TRANSPORT;
    has_links = chaos.lacks_files = true;
    assert_int_equal(run_part(choose), 0);
    temp_folder(home);
    for (size_t i = 0; i < 5; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", home, files[i][0]);
        FILE *file = fopen(path, "w");
        assert_true(file != nullptr && fputs(files[i][1], file) >= 0 && fclose(file) == 0);
        assert_int_equal(chaos_choose_faults(&chaos),
                         chaos.faults & ~(i < 4 ? RAFT_FAULT_BIT(CRASH) : 0));
    }
    for (size_t i = 0; i < 5; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", home, files[i][0]);
        assert_int_equal(unlink(path), 0);
    }
    assert_int_equal(rmdir(home), 0);
    assert_int_equal(chaos_choose_faults(&chaos), chaos.faults);
    free(chaos.recipe);
}

/* -- the trial ----------------------------------------------------------------------------------*/

static void the_trial_finds_each_mistake_of_a_recipe(void **state)
{
    static const struct {
        enum mistake mistake;
        int code;
        uint64_t ms; /* that it takes */
        const char *last_line;
    } rows[] = {
        {NO_MISTAKE, 0, 0, ""},
        {SHOWS_LATE, 0, 3 * 2900, ""},
        {FIRST_NODE_IS_SILENT, 0, LOOK_MS, ""},
        {LOSES_SECOND_PUT, EXIT_USAGE, 3000, " at n2: 101\n"},
        {FINDS_ANY_KEY, EXIT_USAGE, 3000,
         " at n2: 0 (read as a value, but the key was never written: check the missing rule)\n"},
        {CAS_ALWAYS_WORKS, EXIT_USAGE, 0, " 101 103 at n2: ok\n"},
        {CAS_NEVER_WORKS, EXIT_USAGE, 0, " 102 104 at n2: refused\n"},
        {CAS_WRITES_NOTHING, EXIT_USAGE, 3000, " at n2: 102\n"},
        {ALL_ARE_SILENT, EXIT_NOT_LIVE, 60000 + LOOK_MS, " 101 at n4: op 1 at n4\n"},
    };
    (void)state;
    chaos.kind = RAFT_KIND_SERVER;
    chaos.recipe = &recipe;
    recipe.cas.source = RAFT_RECIPE_HTTP;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint64_t begin_ms = world.ms;
        server = (struct server){.mistake = rows[i].mistake};
        world.is_guarded = true;
        assert_int_equal(run_part(chaos_trial), rows[i].code);
        assert_int_equal(world.ms - begin_ms, rows[i].ms);
        assert_string_equal(output + strlen(output) - strlen(rows[i].last_line), rows[i].last_line);
        assert_int_equal(world.is_guarded, rows[i].code == 0);
        assert_true(rows[i].code != 0 || chaos_now_ms(&chaos) == 0);
        assert_false(server.has_wrong_kind);
    }
    server = (struct server){.mistake = CAS_ALWAYS_WORKS};
    recipe.cas.source = RAFT_RECIPE_NONE;
    assert_int_equal(run_part(chaos_trial), 0);
    assert_int_equal(server.requests, 5);
}

static void the_trial_blames_no_recipe_if_the_user_has_stopped_the_quorum(void **state)
{
    (void)state;
    chaos.kind = RAFT_KIND_SERVER;
    chaos.recipe = &recipe;
    chaos.before.nodes.count = 2;
    run_on_nodes("kill", "n5,n7,n9");
    view.has_quorum = false;
    server = (struct server){.mistake = ALL_ARE_SILENT};
    assert_int_equal(run_part(chaos_trial), EXIT_INCONCLUSIVE);
    expect_output("n5 is down, which this run did not cause, and there is no quorum");
    expect_part("recipe", false);
    server = (struct server){.mistake = LOSES_SECOND_PUT}; /* A stale read may stay old. */
    recipe.is_linearizable = false;
    assert_int_equal(run_part(chaos_trial), EXIT_INCONCLUSIVE);
    expect_part("recipe", false);
    server = (struct server){.mistake = FINDS_ANY_KEY}; /* No fault excuses a wrong answer. */
    assert_int_equal(run_part(chaos_trial), EXIT_USAGE);
    server = (struct server){.mistake = LOSES_SECOND_PUT};
    recipe.is_linearizable = true;
    assert_int_equal(run_part(chaos_trial), EXIT_USAGE);
}

/* -- the clients --------------------------------------------------------------------------------*/

static struct chaos_clients *start_clients(enum mistake mistake, const struct raft_recipe *of)
{
    server = (struct server){.mistake = mistake};
    assert_true(sem_init(&may_send, 0, 0) == 0 && sem_init(&has_paused, 0, 0) == 0);
    struct chaos_clients *clients =
        chaos_clients_start(&call, &chaos.before.nodes, of, APP_KV, CHAOS_CLIENTS);
    for (int i = 0; i < CHAOS_CLIENTS; i++) {
        assert_int_equal(sem_wait(&has_paused), 0);
    }
    return clients;
}

/* Lets the clients send one request after the other. Returns the mask of the nodes that got one. */
static uint32_t send_requests(uint32_t count)
{
    server.asked = 0;
    for (uint32_t i = 0; i < count; i++) {
        assert_true(sem_post(&may_send) == 0 && sem_wait(&has_paused) == 0);
    }
    return server.asked;
}

static void stop_clients(struct chaos_clients *clients)
{
    clients->pool.is_over = true;
    for (int i = 0; i < CHAOS_CLIENTS; i++) {
        assert_int_equal(sem_post(&may_send), 0);
    }
    chaos_clients_stop(&clients);
    assert_true(sem_destroy(&may_send) == 0 && sem_destroy(&has_paused) == 0);
}

static void the_clients_ask_all_nodes_and_then_those_that_work(void **state)
{
    const uint32_t all = 1 << 2 | 1 << 4 | 1 << 5 | 1 << 7 | 1 << 9;
    (void)state;
    struct chaos_clients *clients = start_clients(FOLLOWERS_REFUSE, nullptr);
    clients->leader = 4;
    clients->answer_ms = 1234;
    assert_int_equal(send_requests(600), all);
    assert_true(server.timeout_ms == 1234 && pause_ms == 30 && !server.has_wrong_kind);
    assert_false(clients->has_healed_outcome);
    for (uint32_t i = 0; i < CHAOS_KEYS; i++) { /* The refusal of a follower is not noted. */
        assert_string_equal(clients->answers.keys[i].read_error, "");
    }
    for (int i = 0; i < CHAOS_CLIENTS; i++) {
        assert_true(clients->writers[i] == 4 || clients->writers[i] == 0);
        clients->writers[i] = 4;
    }
    clients->is_healed = clients->answers.lacks_cas = true;
    clients->leader = 9;
    assert_int_equal(send_requests(100), 1 << 4);
    assert_true(clients->has_healed_outcome);
    clients->asks_leader = true;
    assert_int_equal(send_requests(100), 1 << 9);
    assert_string_equal(clients->last_outcome[1][0], "ok");
    assert_string_equal(clients->last_outcome[4][1],
                        "not sent, because this node follows a leader");
    clients->leader = 0;
    assert_int_equal(send_requests(10), 0);
    stop_clients(clients);
}

static void the_clients_keep_what_the_healed_cluster_said(void **state)
{
    (void)state;
    recipe.put.source = RAFT_RECIPE_COMMAND;
    struct chaos_clients *clients = start_clients(ALL_ARE_SILENT, &recipe);
    assert_true(clients->answers.lacks_cas && clients->answers.has_stale_reads && pause_ms == 30);
    assert_int_equal(chaos_clients_pause_ms(clients, 800), 200);
    assert_int_equal(chaos_clients_pause_ms(clients, 9000), 2000);
    assert_string_equal(clients->unclear[RAFT_HISTORY_PUT], "");
    clients->is_healed = clients->asks_leader = true;
    clients->leader = 5;
    assert_int_equal(send_requests(300), 1 << 5);
    assert_string_equal(clients->last_outcome[2][0], "op 1 at n5");
    assert_string_equal(clients->last_outcome[2][1], "op 2 at n5");
    assert_string_equal(clients->unclear[RAFT_HISTORY_PUT], "op 1 at n5");
    assert_string_equal(clients->answers.keys[clients->answers.first_key % CHAOS_KEYS].read_error,
                        "op 2 at n5");
    server.mistake = NO_MISTAKE;
    (void)send_requests(100);
    assert_string_equal(clients->unclear[RAFT_HISTORY_PUT], "");
    stop_clients(clients);
    recipe.put.source = recipe.cas.source = RAFT_RECIPE_HTTP;
    recipe.is_linearizable = true;
    clients = start_clients(NO_MISTAKE, &recipe);
    assert_true(!clients->answers.lacks_cas && !clients->answers.has_stale_reads && pause_ms == 30);
    stop_clients(clients);
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, open_world, close_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_server_gets_only_the_faults_that_it_must_survive),
        TEST(only_a_file_of_the_node_itself_allows_crashes),
        TEST(the_trial_finds_each_mistake_of_a_recipe),
        TEST(the_trial_blames_no_recipe_if_the_user_has_stopped_the_quorum),
        TEST(the_clients_ask_all_nodes_and_then_those_that_work),
        TEST(the_clients_keep_what_the_healed_cluster_said),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
