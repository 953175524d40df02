/* SPDX-License-Identifier: MIT
 *
 * The client side of the control socket: requests, answers, long paths, timeouts and errors.
 */
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cmocka.h>

#include "control/control.h"
#include "unit/files_fixture.h"

struct place {
    char top[TEMP_PATH_BYTES];
    char root[512]; /* top, or a folder in it */
    char path[600];
    int listener;
    const char
        *reply; /* what the server sends after one line; nullptr = it closes the connection */
    char received[256];
    char message[1024];
};

static int enter_place(void **state)
{
    struct place *place = calloc(1, sizeof *place);
    assert_non_null(place);
    snprintf(place->root, sizeof place->root, "%s", temp_folder(place->top));
    snprintf(place->path, sizeof place->path, "%s/ctl", place->root);
    place->listener = -1;
    *state = place;
    return 0;
}

static int leave_place(void **state)
{
    struct place *place = *state;
    if (place->listener >= 0) {
        close(place->listener);
    }
    int status = remove_tree(place->top);
    free(place);
    return status;
}

static void listen_there(struct place *place)
{
    assert_int_equal(
        raft_control_listen(place->path, &place->listener, place->message, sizeof place->message),
        RAFT_OK);
}

/* A server for one connection: it reads one line and answers. */
static void *serve_once(void *context)
{
    struct place *place = context;
    struct pollfd watched = {.fd = place->listener, .events = POLLIN};
    size_t used = 0;
    poll(&watched, 1, -1);
    int fd = -1;
    if (raft_control_accept(place->listener, &fd) != RAFT_OK) {
        return nullptr; /* The timeout of the program ends the test. */
    }
    watched.fd = fd;
    while (memchr(place->received, '\n', used) == nullptr && used < sizeof place->received - 1) {
        poll(&watched, 1, -1);
        ssize_t got = recv(fd, place->received + used, sizeof place->received - 1 - used, 0);
        if (got <= 0) {
            break;
        }
        used += (size_t)got;
    }
    for (size_t sent = 0; place->reply != nullptr && sent < strlen(place->reply);) {
        watched.events = POLLOUT;
        poll(&watched, 1, -1);
        ssize_t done =
            send(fd, place->reply + sent, strlen(place->reply) - sent, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (done < 0 && errno != EAGAIN) {
            break;
        }
        sent += done > 0 ? (size_t)done : 0;
    }
    close(fd);
    return nullptr;
}

static enum raft_error call(struct place *place, uint32_t timeout_ms, struct raft_json **answer)
{
    struct raft_json *request = raft_json_object();
    raft_json_add_string(request, "verb", "ping");
    enum raft_error error = raft_control_request(place->path, request, timeout_ms, answer,
                                                 place->message, sizeof place->message);
    raft_json_free(&request);
    return error;
}

static enum raft_error call_served(struct place *place, const char *reply,
                                   struct raft_json **answer)
{
    pthread_t server;
    place->reply = reply;
    listen_there(place);
    assert_int_equal(pthread_create(&server, nullptr, serve_once, place), 0);
    enum raft_error error = call(place, 0, answer);
    pthread_join(server, nullptr);
    return error;
}

static void a_request_gets_its_answer(void **state)
{
    struct place *place = *state;
    struct raft_json *answer = nullptr;
    assert_int_equal(call_served(place, "{\"ok\":true,\"seq\":7}\n", &answer), RAFT_OK);
    assert_string_equal(place->received, "{\"verb\":\"ping\"}\n");
    assert_true(raft_json_bool(answer, "ok", false));
    assert_int_equal(raft_json_integer(answer, "seq", 0), 7);
    raft_json_free(&answer);
    struct stat about;
    assert_int_equal(stat(place->path, &about), 0);
    assert_int_equal(about.st_mode & 0777, 0600);
}

/* A Unix address has room for 107 bytes. */
static void a_path_may_be_longer_than_107_bytes(void **state)
{
    struct place *place = *state;
    struct raft_json *answer = nullptr;
    size_t used = strlen(place->root);
    for (int i = 0; i < 4; i++) {
        used += (size_t)snprintf(place->root + used, sizeof place->root - used,
                                 "/a_directory_with_a_rather_long_name_%d", i);
        assert_int_equal(mkdir(place->root, 0700), 0);
    }
    snprintf(place->path, sizeof place->path, "%s/n1.sock", place->root);
    assert_true(strlen(place->path) > 107);
    assert_int_equal(call(place, 1000, &answer), RAFT_NOT_FOUND);
    assert_int_equal(call_served(place, "{\"ok\":true}\n", &answer), RAFT_OK);
    raft_json_free(&answer);
    close(place->listener);
    place->listener = -1;
    assert_int_equal(unlink(place->path), 0);
}

static void a_socket_without_a_server_is_not_found(void **state)
{
    struct place *place = *state;
    struct raft_json *answer = nullptr;
    assert_int_equal(call(place, 1000, &answer), RAFT_NOT_FOUND);
    listen_there(place);
    close(place->listener);
    assert_int_equal(call(place, 1000, &answer), RAFT_NOT_FOUND); /* a stale socket file */
    listen_there(place);                                          /* is replaced */
}

static void a_server_that_does_not_accept_is_a_timeout(void **state)
{
    struct place *place = *state;
    struct raft_json *answer = nullptr;
    listen_there(place); /* The kernel connects, but no process accepts. */
    assert_int_equal(call(place, 1, &answer), RAFT_TIMEOUT);
    assert_null(answer);
}

static void a_full_backlog_is_a_timeout(void **state)
{
    struct place *place = *state;
    struct raft_json *answer = nullptr;
    enum raft_error error = RAFT_TIMEOUT;
    listen_there(place);
    assert_int_equal(listen(place->listener, 0), 0);
    int held[4];
    for (int i = 0; i < 4; i++) {
        struct sockaddr_un address = {.sun_family = AF_UNIX};
        held[i] = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        snprintf(address.sun_path, sizeof address.sun_path, "%.100s", place->path);
        (void)connect(held[i], (struct sockaddr *)&address, sizeof address); /* until it is full */
    }
    error = call(place, 1, &answer);
    assert_int_equal(error, RAFT_TIMEOUT);
    for (int i = 0; i < 4; i++) {
        close(held[i]);
    }
}

static void a_closed_connection_is_reported(void **state)
{
    struct place *place = *state;
    struct raft_json *answer = nullptr;
    assert_int_equal(call_served(place, nullptr, &answer), RAFT_CLOSED);
    assert_null(answer);
    close(place->listener);
    assert_int_equal(call_served(place, "{\"ok\":tr", &answer), RAFT_CLOSED);
}

static void a_malformed_or_too_long_answer_is_refused(void **state)
{
    struct place *place = *state;
    struct raft_json *answer = nullptr;
    assert_int_equal(call_served(place, "certainly\n", &answer), RAFT_MALFORMED);
    assert_null(answer);
    close(place->listener);
    size_t bytes = 2 << 20;
    char *endless = malloc(bytes);
    assert_non_null(endless);
    memset(endless, 'x', bytes);
    endless[bytes - 1] = 0;
    assert_int_equal(call_served(place, endless, &answer), RAFT_TOO_LARGE);
    free(endless);
}

static void standard_answers_have_their_fields(void **state)
{
    (void)state;
    struct raft_json *answer = raft_control_ok(12);
    char *text = raft_json_text(answer);
    assert_string_equal(text, "{\"ok\":true,\"seq\":12}");
    free(text);
    raft_json_free(&answer);
    answer = raft_control_error(4, "no node n%d", 9);
    text = raft_json_text(answer);
    assert_string_equal(text, "{\"ok\":false,\"exit\":4,\"error\":\"no node n9\"}");
    free(text);
    raft_json_free(&answer);
    answer = raft_control_fail("kill", 4, "no node n%d", 9);
    assert_int_equal(raft_json_integer(answer, "exit", 0), 4);
    assert_string_equal(raft_json_string(answer, "error", ""), "kill: no node n9");
    assert_string_equal(raft_json_string(answer, "verb", ""), "kill");
    assert_string_equal(raft_json_string(answer, "reason", ""), "no node n9");
    raft_json_free(&answer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_request_gets_its_answer, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(a_path_may_be_longer_than_107_bytes, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(a_socket_without_a_server_is_not_found, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(a_server_that_does_not_accept_is_a_timeout, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(a_full_backlog_is_a_timeout, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(a_closed_connection_is_reported, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(a_malformed_or_too_long_answer_is_refused, enter_place,
                                        leave_place),
        cmocka_unit_test(standard_answers_have_their_fields),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
