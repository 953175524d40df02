/* SPDX-License-Identifier: MIT
 *
 * Wrong calls of the embedding API: each one gets an error that says what is wrong, and the server
 * goes on.
 */
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "embed/internal.h"
#include "server/internal.h"
#include "unit/files_fixture.h"
#include "unit/library/embed/embed_fixture.h"

static int former_fd;

static void catch_errors(void)
{
    former_fd = begin_errors();
}

/* Checks that stderr got a line with this text. */
static void check_errors(const char *expected)
{
    char text[1024];
    end_errors(former_fd, text, sizeof text);
    if (strstr(text, expected) == nullptr) {
        fail_msg("expected \"%s\", got \"%s\"", expected, text);
    }
}

static void test_without_a_server_calls_return_closed(void **state)
{
    static struct raft_server_error errors[RAFT_ERRORS_KEPT];
    const struct raft_server_wait wait = {.timeout_ms = UINT32_MAX};
    const struct raft_span x = {"x", 1};
    struct raft_server_reply reply;
    char endpoint[80] = "?";
    raft_id leader = 9;
    (void)state;
    assert_int_equal(raft_server_start(nullptr, message, sizeof message), RAFT_CLOSED);
    assert_non_null(strstr(message, "there is no server"));
    assert_int_equal(raft_server_submit(nullptr, x, nullptr, nullptr), RAFT_CLOSED);
    assert_int_equal(raft_server_query(nullptr, x, nullptr, nullptr), RAFT_CLOSED);
    assert_int_equal(raft_server_call(nullptr, x, &wait, &reply), RAFT_CLOSED);
    assert_int_equal(raft_server_ask(nullptr, x, &wait, &reply), RAFT_CLOSED);
    assert_int_equal(raft_server_wait_leader(nullptr, UINT32_MAX, &leader, endpoint), RAFT_CLOSED);
    assert_int_equal(leader, 0);
    assert_string_equal(endpoint, "");
    assert_int_equal(raft_server_errors(nullptr, true, errors), 0);
    raft_server_quit(nullptr);
    catch_errors();
    assert_int_not_equal(raft_server_run(nullptr), 0);
    check_errors("raft_server_run: there is no server");
}

static void test_a_missing_argument_is_refused(void **state)
{
    (void)state;
    struct raft_server_config config = make_config(make_probe(), make_gate());
    struct raft_server *server = open_server(&config);
    const struct raft_server_wait wait = {.timeout_ms = UINT32_MAX};
    const struct raft_span x = {"x", 1};
    struct raft_server_reply reply;
    assert_int_equal(raft_server_call(server, x, nullptr, &reply), RAFT_INVALID);
    assert_int_equal(raft_server_ask(server, x, &wait, nullptr), RAFT_INVALID);
    assert_int_equal(raft_server_submit(server, (struct raft_span){nullptr, 1}, nullptr, nullptr),
                     RAFT_INVALID);
    assert_int_equal(raft_server_post(server, nullptr, nullptr), RAFT_INVALID);
    raft_server_free(&server);
    assert_int_equal(raft_server_open(nullptr, &server, message, sizeof message), RAFT_INVALID);
    assert_null(server);
    assert_non_null(strstr(message, "config: "));
}

static void test_a_node_without_a_key_refuses_new_keys(void **state)
{
    const struct raft_keys keys = {.count = 1};
    struct raft_server_config config = make_config(make_probe(), make_gate());
    struct raft_server *server = open_server(&config);
    (void)state;
    assert_int_equal(raft_server_change_keys(server, &keys), RAFT_INVALID);
    assert_int_equal(raft_server_read_keys(server, "key", message, sizeof message), RAFT_INVALID);
    assert_non_null(strstr(message, "started without a key"));
    raft_server_free(&server);
}

static void test_an_unknown_field_of_the_status_gets_a_warning(void **state)
{
    (void)state;
    catch_errors();
    assert_int_equal(raftctl_status_number(&(struct raftctl_node){.server = nullptr}, "commit"), 0);
    check_errors("raftctl_status_number: unknown field \"commit\"");
}

static void test_the_program_may_change_its_directory(void **state)
{
    struct raft_server_config config = make_config(make_probe(), make_gate());
    int former = open(".", O_PATH | O_CLOEXEC);
    (void)state;
    assert_int_equal(chdir(directory), 0);
    config.working_dir = ".";
    struct raft_server *server = open_server(&config);
    assert_int_equal(fchdir(former) | close(former), 0);
    raft_server_note_invariant(server, "x");
    (void)snprintf(message, sizeof message, "%s/errors.txt", directory);
    assert_int_equal(unlink(message), 0);
    raft_server_free(&server);
}

static void test_monitors_belong_to_the_loop(void **state)
{
    struct raft_server_monitor monitor = {.name = "late"};
    struct raft_server_config config = make_config(make_probe(), make_gate());
    struct raft_server *server = open_server(&config);
    (void)state;
    catch_errors();
    raft_server_remove_monitor(server, &monitor);
    pthread_t thread = start_loop(server);
    assert_int_equal(call(server, "x"), 1);
    assert_int_equal(lseek(STDERR_FILENO, 0, SEEK_END), 0);
    raft_server_remove_monitor(server, &monitor);
    check_errors("monitors were changed outside the event loop's thread");
    end_loop(&server, thread);
}

static void test_a_loop_needs_a_started_server(void **state)
{
    (void)state;
    struct raft_server_config config = make_config(make_probe(), make_gate());
    struct raft_server *server = open_server(&config);
    catch_errors();
    assert_int_not_equal(raft_server_run(server), 0);
    check_errors("raft_server_run: call raft_server_start first");
    pthread_t thread = start_loop(server);
    assert_int_equal(call(server, "x"), 1);
    end_loop(&server, thread);
}

static void misuse_loop(void *context, struct raft_node *node)
{
    struct raft_server **server = context;
    assert_non_null(node);
    assert_int_not_equal(raft_server_run(*server), 0);
    raft_server_free(server);
}

/* A callback cannot run the loop again or free the server, which goes on. */
static void test_a_running_server_is_not_freed(void **state)
{
    (void)state;
    struct raft_server_config config = make_config(make_probe(), make_gate());
    struct raft_server *server = open_server(&config);
    pthread_t thread = start_loop(server);
    catch_errors();
    assert_int_equal(raft_server_post(server, misuse_loop, &server), RAFT_OK);
    uint64_t sum = call(server, "x"); /* after the task */
    struct raft_server *same = server;
    raft_server_free(&server);
    check_errors("raft_server_run: the loop of this server is already running\n"
                 "raft_server_free: the loop of this server is running, so nothing was freed: ");
    assert_int_equal(sum, 1);
    assert_ptr_equal(server, same);
    end_loop(&server, thread);
    assert_null(server);
}

static void free_again(void *context, const struct raft_server_reply *reply)
{
    struct raft_server **server = context;
    assert_int_equal(reply->status, RAFT_REPLY_BUSY);
    assert_int_equal(raft_server_submit(*server, (struct raft_span){"x", 1}, nullptr, nullptr),
                     RAFT_CLOSED);
    raft_server_free(server);
}

/* Sends the command again, as after any BUSY. */
static void send_again(void *context, const struct raft_server_reply *reply)
{
    assert_int_equal(reply->status, RAFT_REPLY_BUSY);
    assert_int_equal(raft_server_submit(context, (struct raft_span){"x", 1}, send_again, context),
                     RAFT_CLOSED);
}

/* Freeing a server answers its open commands, and their callbacks may give it up too. */
static void test_a_callback_during_the_end_may_free_the_server(void **state)
{
    (void)state;
    struct raft_server_config config = make_config(make_probe(), make_gate());
    struct raft_server *server = open_server(&config);
    assert_int_equal(raft_server_submit(server, (struct raft_span){"x", 1}, send_again, server),
                     RAFT_OK);
    assert_int_equal(raft_server_submit(server, (struct raft_span){"x", 1}, free_again, &server),
                     RAFT_OK);
    raft_server_free(&server);
    assert_null(server);
}

static size_t return_error(struct raft_app *app, raft_index index, struct raft_span command,
                           void *result)
{
    (void)app, (void)index, (void)command, (void)result;
    return (size_t)-1;
}

/* Writes the whole state, and returns true for success. */
static bool return_success(const struct raft_app *app, uint64_t *cursor, size_t bytes_max,
                           struct raft_app_sink *sink)
{
    static const char whole[1 << 20] = "the state";
    (void)app, (void)cursor, (void)bytes_max;
    raft_app_put_span(sink, (struct raft_span){whole, sizeof whole});
    return true;
}

/* Checks that a node with such an app ends its process, and reports why. */
static void check_end(const struct raft_app_ops *ops, const char *reason)
{
    char path[128];
    char report[512];
    int status;
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        struct probe_app *app = make_probe();
        struct raft_server_config config = make_config(app, make_gate());
        config.snapshot_every = 1;
        app->base.ops = ops;
        struct raft_server *server = open_server(&config);
        pthread_t thread = start_loop(server);
        (void)call(server, "x");
        (void)join_loop(thread);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
    (void)snprintf(path, sizeof path, "%s/errors.txt", directory);
    FILE *file = fopen(path, "re");
    assert_non_null(file);
    report[fread(report, 1, sizeof report - 1, file)] = '\0';
    assert_int_equal(fclose(file), 0);
    if (strstr(report, reason) == nullptr) {
        fail_msg("%s is not in %s", reason, report);
    }
}

/* The app may have written beyond its buffer. */
static void test_a_result_of_a_wrong_size_is_reported(void **state)
{
    struct raft_app_ops ops = probe_ops;
    (void)state;
    ops.apply = return_error;
    check_end(&ops, "\napp.apply returned a result of 18446744073709551615 bytes; ");
}

/* Without an end the node would apply nothing more, and say nothing. */
static void test_a_snapshot_without_an_end_is_reported(void **state)
{
    static struct raft_server_error errors[RAFT_ERRORS_KEPT];
    struct raft_app_ops ops = probe_ops;
    struct probe_app *app = make_probe();
    struct raft_server_config config = make_config(app, make_gate());
    uint32_t newest = 0;
    (void)state;
    config.patience.callback_ms_max = TIMEOUT_MS; /* No report of a slow callback follows. */
    ops.snapshot = return_success;
    app->base.ops = &ops;
    config.snapshot_every = 1;
    struct raft_server *server = open_server(&config);
    pthread_t thread = start_loop(server);
    uint64_t sum = call(server, "x");
    do {
        assert_int_equal(call(server, "x"), ++sum);
        newest = raft_server_errors(server, false, errors);
    } while (newest == 0 || errors[newest - 1].trouble != RAFT_TROUBLE_SNAPSHOT_ENDLESS);
    assert_non_null(
        strstr(errors[newest - 1].text, "app.snapshot returned true (more pieces follow)"));
    end_loop(&server, thread);
}

static void read_snapshot(void *context, struct raft_node *node)
{
    struct raft_node_status status;
    raft_node_status(node, &status);
    *(raft_index *)context = status.core.snapshot.index;
}

static bool refuse_image(struct raft_app *app, struct raft_span image)
{
    (void)app, (void)image;
    return false;
}

static bool load_slowly(struct raft_app *app, struct raft_span image, uint64_t *cursor,
                        size_t bytes_max)
{
    (void)app, (void)bytes_max;
    return image.bytes > 0 && ++*cursor < 100;
}

/* The data is not damaged, and must not be replaced. */
static void test_a_snapshot_that_the_app_refuses_is_no_damage(void **state)
{
    struct raft_server_config config = make_config(make_probe(), nullptr);
    raft_index snapshot = 0;
    (void)state;
    config.snapshot_every = 1;
    struct raft_server *server = open_server(&config);
    pthread_t thread = start_loop(server);
    while (snapshot == 0) {
        assert_int_equal(raft_server_post(server, read_snapshot, &snapshot), RAFT_OK);
        (void)call(server, "x"); /* after the task */
    }
    end_loop(&server, thread);

    struct raft_app_ops ops = probe_ops;
    struct probe_app *app = make_probe();
    ops.restore = refuse_image;
    app->base.ops = &ops;
    config.app = &app->base;
    server = open_server(&config);
    assert_int_equal(raft_server_start(server, message, sizeof message), RAFT_CORRUPT);
    assert_non_null(strstr(message, "the app has refused its stored snapshot"));
    raft_server_free(&server);

    /* A large one is refused after the start. */
    struct raft_node_status status;
    app = make_probe();
    ops.load = load_slowly;
    app->base.ops = &ops;
    config.app = &app->base;
    server = open_server(&config);
    assert_int_equal(join_loop(start_loop(server)), RAFT_SHM_EXIT_CORRUPT);
    raft_node_status(server->node, &status);
    assert_int_equal(status.applied, 0);
    assert_non_null(strstr(server->publisher.record.exit_text, "the app has refused its stored"));
    raft_server_free(&server);
    (void)snprintf(message, sizeof message, "%s/" RAFT_SERVER_COMMIT_LOST_FILE, directory);
    assert_int_equal(access(message, F_OK), -1);
}

static bool find_applied(struct raft_app *app, raft_index *index)
{
    (void)app;
    *index = 1000;
    return true;
}

static size_t recall_nothing(const struct raft_app *app, raft_index index, void *result)
{
    (void)app, (void)index, (void)result;
    return 0;
}

static void ignore_stored(struct raft_app *app, raft_index index)
{
    (void)app, (void)index;
}

static void test_a_state_on_disk_that_is_newer_than_the_log_is_refused(void **state)
{
    struct raft_app_ops ops = probe_ops;
    struct probe_app *app = make_probe();
    struct raft_server_config config = make_config(app, nullptr);
    (void)state;
    ops.applied = find_applied;
    ops.recall = recall_nothing;
    ops.stored = ignore_stored;
    app->base.ops = &ops;
    struct raft_server *server = open_server(&config);
    assert_int_equal(raft_server_start(server, message, sizeof message), RAFT_NOT_FOUND);
    assert_non_null(strstr(message, "contains entry 1000, but the log ends before it"));
    assert_non_null(strstr(message, "move that state away"));
    const char *cut = server->publisher.record.exit_text; /* The message is too long for it. */
    assert_string_equal(strrchr(cut, ' '), " ...");
    raft_server_free(&server);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)
    const struct CMUnitTest tests[] = {
        TEST(test_without_a_server_calls_return_closed),
        TEST(test_a_missing_argument_is_refused),
        TEST(test_a_node_without_a_key_refuses_new_keys),
        TEST(test_an_unknown_field_of_the_status_gets_a_warning),
        TEST(test_the_program_may_change_its_directory),
        TEST(test_monitors_belong_to_the_loop),
        TEST(test_a_loop_needs_a_started_server),
        TEST(test_a_running_server_is_not_freed),
        TEST(test_a_callback_during_the_end_may_free_the_server),
        TEST(test_a_result_of_a_wrong_size_is_reported),
        TEST(test_a_snapshot_without_an_end_is_reported),
        TEST(test_a_snapshot_that_the_app_refuses_is_no_damage),
        TEST(test_a_state_on_disk_that_is_newer_than_the_log_is_refused),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
