/* SPDX-License-Identifier: MIT
 *
 * The parts of raftctl_node.h that need no running cluster: configurations, error codes, the queue
 * of results, and the calls of the program's functions.
 */
#include <poll.h>

#include "server/internal.h"
#include "unit/library/embed/join_fixture.h"

static void each_name_sets_its_own_field(void **state)
{
#define ROW(name)                                                                                  \
    {                                                                                              \
        #name, offsetof(struct raftctl_config, name)                                               \
    }
    static const struct {
        const char *name;
        size_t offset;
    } texts[] = {ROW(cluster), ROW(directory),  ROW(members),  ROW(transport), ROW(key_file),
                 ROW(http),    ROW(http_token), ROW(founding), ROW(copies)},
      pointers[] = {ROW(context),    ROW(apply),          ROW(query),  ROW(snapshot),
                    ROW(restore),    ROW(applied),        ROW(recall), ROW(stored),
                    ROW(failed),     ROW(snapshot_piece), ROW(log),    ROW(freeze),
                    ROW(load_piece), ROW(state_bytes)},
      numbers[] = {ROW(id), ROW(joins), ROW(election_ms), ROW(heartbeat_ms)};
#undef ROW
    struct raftctl_config *config = raftctl_config_new();
    char *const bytes = (char *)config;
    (void)state;
    assert_int_equal(config->size, sizeof *config);
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        char text[] = "first";
        assert_int_equal(raftctl_config_set(config, texts[i].name, text), RAFTCTL_OK);
        text[0] = 'x'; /* The configuration has a copy. */
        assert_string_equal(*(const char **)(bytes + texts[i].offset), "first");
        assert_int_equal(raftctl_config_set(config, texts[i].name, nullptr), RAFTCTL_OK);
        assert_null(*(const char **)(bytes + texts[i].offset));
    }
    for (size_t i = 0; i < sizeof pointers / sizeof pointers[0]; i++) {
        assert_int_equal(raftctl_config_set(config, pointers[i].name, &pointers[i]), RAFTCTL_OK);
        assert_ptr_equal(*(const void **)(bytes + pointers[i].offset), &pointers[i]);
    }
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        assert_int_equal(raftctl_config_set(config, numbers[i].name, "4294967295"), RAFTCTL_OK);
        assert_int_equal(raftctl_config_set(config, numbers[i].name, "4294967296"),
                         RAFTCTL_INVALID);
        assert_int_equal(raftctl_config_set(config, numbers[i].name, "1x"), RAFTCTL_INVALID);
        assert_int_equal(raftctl_config_set(config, numbers[i].name, nullptr), RAFTCTL_INVALID);
        assert_int_equal(*(const uint32_t *)(bytes + numbers[i].offset), UINT32_MAX);
    }
    assert_int_equal(raftctl_config_set(config, "size", "1"), RAFTCTL_INVALID);
    raftctl_config_free(config);
    raftctl_config_free(nullptr);
}

/* The folder cannot be made, so a configuration without another mistake fails with "directory". */
static void check_mistake(const char *field, const void *value, const char *why)
{
    struct raftctl_config *config = raftctl_config_new();
    *config = (struct raftctl_config){.size = sizeof *config,
                                      .cluster = "c",
                                      .key_file = "none",
                                      .directory = "/dev/null",
                                      .members = "2=127.0.0.1:2\n1=127.0.0.1:1",
                                      .id = 1,
                                      .apply = apply,
                                      .query = query,
                                      .snapshot = snapshot,
                                      .restore = restore};
    assert_int_equal(raftctl_config_set(config, field, value), RAFTCTL_OK);
    assert_null(raftctl_open(config, message, sizeof message));
    if (strncmp(message, why, strlen(why)) != 0) {
        fail_msg("%s: expected \"%s\", not \"%s\"", field, why, message);
    }
    raftctl_config_free(config);
}

static void a_wrong_field_is_named_and_a_right_one_passes(void **state)
{
    static const char *const rows[][3] = {
        {"apply", nullptr, "apply: "},
        {"query", nullptr, "apply: "},
        {"snapshot", nullptr, "apply: "},
        {"restore", nullptr, "apply: "},
        {"applied", "a function", "applied: "},
        {"freeze", "a function", "freeze: "},
        {"cluster", "", "cluster: "},
        {"members", nullptr,
         "members: the list must include this node, as ID=ADDRESS:PORT (under raftctl up, add "
         "--embedded)"},
        {"members", "2=127.0.0.1:2", "members: the list must include this node"},
        {"members", "1=127.0.0.1:1 two", "members: expected ID=ADDRESS:PORT, not 'two'"},
        {"members", "1=127.0.0.1:1 0=127.0.0.1:2", "members: expected ID="},
        {"members", "1=127.0.0.1:1 4294967298=127.0.0.1:2", "members: expected ID="},
        {"members", "1=127.0.0.1:1 4294967295=127.0.0.1:2", "directory: "},
        {"members", "1=127.0.0.1:1 1=127.0.0.1:2", "members: id: "},
        {"members", "1=127.0.0.1:1 2=127.0.0.1:1", "members: endpoint: "},
        {"members", "1=127.0.0.1:1 2=[::1]:2", "members: endpoint: "},
        {"transport", "tcp", "directory: "},
        {"transport", "TCP", "transport: expected udp or tcp, not 'TCP'"},
        {"founding", "never", "directory: "},
        {"founding", "most", "founding: expected all, majority or never, not 'most'"},
        {"copies", "trust", "directory: "},
        {"copies", "", "copies: "},
        {"http", "127.0.0.1:3", "directory: "},
        {"http", "127.0.0.1", "http: "},
        {"heartbeat_ms", "249", "directory: "},
        {"heartbeat_ms", "250", "heartbeat_ms: "},
        {"election_ms", "101", "directory: "},
        {"election_ms", "100", "heartbeat_ms: "}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_mistake(rows[i][0], rows[i][1], rows[i][2]);
    }
}

static void a_cluster_has_at_most_63_members(void **state)
{
    char members[2048];
    size_t used = 0;
    (void)state;
    for (unsigned id = 1; id <= 66; id++) {
        used += (size_t)snprintf(members + used, sizeof members - used, " %u=127.0.0.1:%u", id, id);
        if (id >= 63) {
            check_mistake("members", members, id == 63 ? "directory: " : "members: ");
        }
    }
}

static void port_0_does_not_remove_a_member(void **state)
{
    struct raftctl_node node = {.server = nullptr};
    (void)state;
    assert_int_equal(raftctl_add(&node, 2, "127.0.0.1:0"), RAFTCTL_INVALID);
    assert_int_equal(raftctl_add(&node, 0, "127.0.0.1:2"), RAFTCTL_INVALID);
    assert_int_equal(raftctl_add(&node, 2, nullptr), RAFTCTL_INVALID);
    assert_int_equal(raftctl_add(&node, 2, "127.0.0.1:2"), RAFTCTL_CLOSED);
}

static const struct outcome {
    enum raft_error error;
    enum raft_reply_status status;
    enum raftctl_error expected;
} outcomes[] = {{RAFT_OK, RAFT_REPLY_OK, RAFTCTL_OK},
                {RAFT_OK, RAFT_REPLY_NOT_LEADER, RAFTCTL_NO_LEADER},
                {RAFT_OK, RAFT_REPLY_NO_LEADER, RAFTCTL_NO_LEADER},
                {RAFT_OK, RAFT_REPLY_TRANSFERRING, RAFTCTL_NO_LEADER},
                {RAFT_OK, RAFT_REPLY_BUSY, RAFTCTL_BUSY},
                {RAFT_OK, RAFT_REPLY_DISK_FULL, RAFTCTL_DISK_FULL},
                {RAFT_OK, RAFT_REPLY_TOO_LARGE, RAFTCTL_TOO_LARGE},
                {RAFT_OK, RAFT_REPLY_UNKNOWN, RAFTCTL_UNKNOWN},
                {RAFT_OK, RAFT_REPLY_EXPIRED, RAFTCTL_UNKNOWN},
                {RAFT_TIMEOUT, RAFT_REPLY_UNKNOWN, RAFTCTL_UNKNOWN},
                {RAFT_LIMIT, RAFT_REPLY_OK, RAFTCTL_NO_ROOM},
                {RAFT_TOO_LARGE, RAFT_REPLY_BUSY, RAFTCTL_TOO_LARGE},
                {RAFT_CLOSED, RAFT_REPLY_BUSY, RAFTCTL_CLOSED},
                {RAFT_MEMORY, RAFT_REPLY_BUSY, RAFTCTL_BUSY},
                {RAFT_INVALID, RAFT_REPLY_BUSY, RAFTCTL_INVALID}};

/* The command is the outcome to report. */
static enum raft_error report_outcome(struct raft_server *server, struct raft_span command,
                                      const struct raft_server_wait *wait,
                                      struct raft_server_reply *reply)
{
    const struct outcome *outcome = command.data;
    (void)server;
    *reply = (struct raft_server_reply){.status = outcome->status, .result = {wait->buffer, 3}};
    return outcome->error;
}

/* A program repeats a command that "did not run". A wrong code would run it twice. */
static void each_outcome_has_its_code(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof outcomes / sizeof outcomes[0]; i++) {
        char result[8];
        size_t bytes = sizeof result;
        const struct raft_span command = {&outcomes[i], sizeof outcomes[i]};
        assert_int_equal(raft_embed_call(nullptr, report_outcome, command, 0, result, &bytes),
                         outcomes[i].expected);
        assert_int_equal(bytes, outcomes[i].expected == RAFTCTL_OK ? 3 : 0);
    }
}

static char calls[128];

static void note_done(void *context, enum raftctl_error error, const void *result, size_t bytes)
{
    size_t used = strlen(calls);
    (void)snprintf(calls + used, sizeof calls - used, "%s:%d:%.*s ", (const char *)context, error,
                   (int)bytes, (const char *)result);
}

static bool is_readable(int fd)
{
    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 0) == 1;
}

static void results_wait_in_order_and_only_refused_commands_block(void **state)
{
    struct raftctl_node node = {
        .answers = {.lock = PTHREAD_MUTEX_INITIALIZER, .fd = -1, .last = &node.answers.first}};
    char name[] = "c", text[] = "one";
    struct raft_embed_request request = {&node, note_done, name, true, 31};
    const struct raft_span result = {text, 3};
    (void)state;
    raft_embed_answers_give(&request, RAFTCTL_OK, result);
    assert_string_equal(calls, "c:0:one ");
    int fd = raftctl_fd(&node);
    assert_int_equal(raftctl_fd(&node), fd);
    for (int error = RAFTCTL_OK; error <= RAFTCTL_CLOSED; error++) {
        char expected[32];
        bool did_not_run =
            error == RAFTCTL_NO_LEADER || error == RAFTCTL_BUSY || error == RAFTCTL_DISK_FULL;
        calls[0] = '\0';
        assert_false(is_readable(fd));
        for (int is_command = 0; is_command < 2; is_command++) {
            request.is_command = is_command;
            text[0] = (char)('a' + is_command);
            raft_embed_answers_give(&request, (enum raftctl_error)error, result);
            assert_int_equal(node.answers.blocked, is_command && did_not_run ? 1U << 31 : 0);
        }
        assert_true(is_readable(fd) && calls[0] == '\0');
        raftctl_dispatch(&node);
        (void)snprintf(expected, sizeof expected, "c:%d:ane c:%d:bne ", error, error);
        assert_string_equal(calls, expected);
    }
    assert_int_equal(close(fd), 0);
}

/* Does what raftctl_close does to a node without a server, but frees nothing. */
static void close_node(void *context, enum raftctl_error error, const void *result, size_t bytes)
{
    struct raftctl_node *node = context;
    (void)error, (void)result, (void)bytes;
    raftctl_dispatch(node);
    assert_string_not_equal(calls, ""); /* The other answers come before the close returns. */
}

static void a_callback_can_close_the_node_while_a_refusal_waits(void **state)
{
    struct raftctl_node node = {
        .answers = {.lock = PTHREAD_MUTEX_INITIALIZER, .fd = -1, .last = &node.answers.first}};
    char name[] = "c", expected[32];
    const struct raft_embed_request closing = {&node, close_node, &node, true, 0};
    const struct raft_embed_request refused = {&node, note_done, name, true, 0};
    const struct raft_span result = {"x", 1};
    int fd = raftctl_fd(&node);
    (void)state;
    calls[0] = '\0';
    raft_embed_answers_give(&closing, RAFTCTL_OK, result);
    raft_embed_answers_give(&refused, RAFTCTL_BUSY, result);
    raftctl_dispatch(&node);
    (void)snprintf(expected, sizeof expected, "c:%d:x ", RAFTCTL_BUSY);
    assert_string_equal(calls, expected);
    assert_int_equal(close(fd), 0);
}

static uint64_t give_applied(void *context)
{
    return *(const uint32_t *)context;
}

static void give_index(void *context, uint64_t index, struct raftctl_output *result)
{
    (void)context;
    assert_int_equal(raftctl_write(result, &index, sizeof index), RAFTCTL_OK);
}

static void note_stored(void *context, uint64_t index)
{
    *(uint32_t *)context = (uint32_t)index;
}

static void note_failed(void *context, const char *why)
{
    *(uint32_t *)context = (uint32_t)strlen(why);
}

static void a_state_on_disk_gets_its_calls_and_has_no_digest(void **state)
{
    uint32_t count = 7;
    uint64_t result = 0;
    struct raftctl_config config = {.context = &count, .apply = apply, .failed = note_failed};
    struct raft_app *app = raft_embed_machine(&config);
    (void)state;
    assert_false(raft_app_applied(app, &result));
    raft_app_destroy(&app);
    config.applied = give_applied;
    config.recall = give_index;
    config.stored = note_stored;
    app = raft_embed_machine(&config);
    assert_true(raft_app_applied(app, &result));
    assert_int_equal(result, 7);
    assert_int_equal(app->ops->recall(app, 5, &result), sizeof result);
    assert_int_equal(result, 5);
    app->ops->stored(app, 6);
    assert_int_equal(count, 6);
    assert_int_equal(app->ops->apply(app, 8, (struct raft_span){"ab", 2}, &result), sizeof count);
    assert_int_equal(app->ops->digest(app), 0);
    app->ops->unrecoverable(app, RAFT_IO, "why");
    assert_int_equal(count, strlen("why"));
    raft_app_destroy(&app);
}

static void the_choices_of_a_program_reach_its_node(void **state)
{
    char members[96], folder[128];
    uint32_t count = 0;
    const struct raftctl_config config = {.size = sizeof config,
                                          .cluster = "c",
                                          .key_file = "none",
                                          .directory = folder,
                                          .members = members,
                                          .id = 1,
                                          .election_ms = 700,
                                          .heartbeat_ms = 30,
                                          .founding = "never",
                                          .copies = "assume",
                                          .http_token = "t",
                                          .context = &count,
                                          .apply = apply,
                                          .query = query,
                                          .snapshot = snapshot,
                                          .restore = restore};
    (void)state;
    (void)snprintf(folder, sizeof folder, "%s/n1", directory);
    (void)snprintf(members, sizeof members, "1=%s", endpoints[0]);
    struct raftctl_node *node = raftctl_open(&config, message, sizeof message);
    assert_non_null(node);
    const struct raft_server_options options = node->server->options;
    raftctl_close(node);
    assert_true(options.node.founding == RAFT_FOUNDING_NEVER &&
                options.node.copies == RAFT_COPIES_ASSUME);
    assert_true(options.node.core.election_timeout == 700000 &&
                options.node.core.heartbeat_interval == 30000);
    assert_true(options.node.forwards && options.node.folder != 0 &&
                options.http.token == config.http_token);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_name_sets_its_own_field),
        cmocka_unit_test(a_wrong_field_is_named_and_a_right_one_passes),
        cmocka_unit_test(a_cluster_has_at_most_63_members),
        cmocka_unit_test(port_0_does_not_remove_a_member),
        cmocka_unit_test(each_outcome_has_its_code),
        cmocka_unit_test(results_wait_in_order_and_only_refused_commands_block),
        cmocka_unit_test(a_callback_can_close_the_node_while_a_refusal_waits),
        cmocka_unit_test(a_state_on_disk_gets_its_calls_and_has_no_digest),
        cmocka_unit_test_setup_teardown(the_choices_of_a_program_reach_its_node, make_directory,
                                        remove_nodes),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
