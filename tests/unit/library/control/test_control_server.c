/* SPDX-License-Identifier: MIT
 *
 * The server of control sockets, with clients over socket pairs and a handler that answers when the
 * test wants it to.
 */
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cmocka.h>

#include "control/control.h"
#include "control/server.h"
#include "unit/files_fixture.h"

static struct raft_control_server *server;
static uint32_t requests[4096]; /* the clients that sent the requests so far */
static uint32_t requests_count;

/* {"verb": "now"} is answered at once, anything else later. */
static struct raft_json *handle(void *context, uint32_t client, const struct raft_json *request)
{
    (void)context;
    requests[requests_count++] = client;
    return strcmp(raft_json_string(request, "verb", ""), "now") == 0 ? raft_control_ok(0) : nullptr;
}

static void serve(const char *path)
{
    char message[256];
    requests_count = 0;
    assert_int_equal(
        raft_control_server_open(path, handle, nullptr, &server, message, sizeof message), RAFT_OK);
}

/* Handles all pending events. */
static void run(void)
{
    struct pollfd ready = {.fd = raft_control_server_fd(server), .events = POLLIN};
    while (poll(&ready, 1, 0) > 0) {
        raft_control_server_run(server);
    }
}

static int add_client(void)
{
    int pair[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair), 0);
    raft_control_server_add(server, pair[0]);
    return pair[1];
}

static void send_text(int fd, const char *text)
{
    assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), (ssize_t)strlen(text));
}

/* Reads what has arrived; "closed" after the end of the connection. */
static const char *receive(int fd)
{
    static char text[4096];
    run();
    ssize_t got = recv(fd, text, sizeof text - 1, MSG_DONTWAIT);
    if (got == 0) {
        return "closed";
    }
    text[got > 0 ? got : 0] = 0;
    return text;
}

static void a_request_waits_for_the_answer_to_the_previous_one(void **state)
{
    (void)state;
    serve(nullptr);
    int fd = add_client();
    send_text(fd, "{\"verb\":\"later\"}\n{\"verb\":\"now\"}\n{\"verb\":");
    assert_string_equal(receive(fd), "");
    assert_int_equal(requests_count, 1);
    raft_control_server_answer(server, requests[0], raft_control_ok(7));
    assert_string_equal(receive(fd), "{\"ok\":true,\"seq\":7}\n{\"ok\":true,\"seq\":0}\n");
    send_text(fd, "\"now\"}\n");
    assert_string_equal(receive(fd), "{\"ok\":true,\"seq\":0}\n");
    close(fd);
    raft_control_server_free(&server, 0);
}

static void a_client_that_stops_sending_gets_its_answer(void **state)
{
    (void)state;
    serve(nullptr);
    int fd = add_client();
    send_text(fd, "{\"verb\":\"later\"}\n");
    assert_int_equal(shutdown(fd, SHUT_WR), 0);
    assert_string_equal(receive(fd), "");
    raft_control_server_answer(server, requests[0], raft_control_ok(1));
    assert_string_equal(receive(fd), "{\"ok\":true,\"seq\":1}\n");
    assert_string_equal(receive(fd), "closed");
    close(fd);
    raft_control_server_free(&server, 0);
}

static void requests_of_a_disconnected_client_are_executed(void **state)
{
    (void)state;
    serve(nullptr);
    int fd = add_client();
    send_text(fd, "{\"verb\":\"now\"}\n{\"verb\":\"now\"}\n{\"verb\":\"later\"}\n");
    close(fd);
    run();
    assert_int_equal(requests_count, 3);
    raft_control_server_answer(server, requests[2], raft_control_ok(1));
    run();
    raft_control_server_free(&server, 0);
}

static void a_malformed_or_too_long_request_is_refused(void **state)
{
    (void)state;
    serve(nullptr);
    int fd = add_client();
    send_text(fd, "certainly\n");
    assert_non_null(strstr(receive(fd), "the request is not JSON"));
    static char endless[64 * 1024];
    memset(endless, 'x', sizeof endless);
    while (send(fd, endless, sizeof endless, MSG_NOSIGNAL | MSG_DONTWAIT) > 0) {
        run();
    }
    assert_non_null(strstr(receive(fd), "larger than 1 MiB"));
    close(fd);
    raft_control_server_free(&server, 0);
}

static int connect_to(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
    assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    return fd;
}

/* If all places are taken, a new client replaces the client that has been inactive longest. A
 * client that waits for an answer is never replaced. */
static void a_new_client_replaces_an_inactive_one(void **state)
{
    (void)state;
    char folder[TEMP_PATH_BYTES];
    char path[64];
    temp_folder(folder);
    snprintf(path, sizeof path, "%s/ctl", folder);
    serve(path);
    int clients[RAFT_CONTROL_CLIENTS_MAX];
    for (uint32_t i = 0; i < RAFT_CONTROL_CLIENTS_MAX; i++) {
        clients[i] = connect_to(path);
        run();
    }
    send_text(clients[0], "{\"verb\":\"later\"}\n");
    send_text(clients[1], " "); /* Any input counts as activity. */
    run();
    int late = connect_to(path);
    send_text(late, "{\"verb\":\"now\"}\n");
    assert_string_equal(receive(late), "{\"ok\":true,\"seq\":0}\n");
    assert_string_equal(receive(clients[0]), "");
    assert_string_equal(receive(clients[2]), "closed");
    for (uint32_t i = 2; i < RAFT_CONTROL_CLIENTS_MAX; i++) {
        send_text(clients[i == 2 ? 1 : i], "{\"verb\":\"later\"}\n");
    }
    send_text(late, "{\"verb\":\"later\"}\n");
    run();
    int last = connect_to(path);
    send_text(last, "{\"verb\":\"now\"}\n");
    assert_string_equal(receive(last), ""); /* nothing until another client has its answer */
    raft_control_server_answer(server, requests[0], raft_control_ok(5));
    assert_string_equal(receive(clients[0]), "{\"ok\":true,\"seq\":5}\n");
    assert_string_equal(receive(last), "{\"ok\":true,\"seq\":0}\n");
    for (uint32_t i = 0; i < RAFT_CONTROL_CLIENTS_MAX; i++) {
        close(clients[i]);
    }
    close(late);
    close(last);
    raft_control_server_free(&server, 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(folder), 0);
}

static void a_large_answer_arrives_whole_and_the_last_one_is_sent_at_the_end(void **state)
{
    static char text[900000];
    size_t bytes = 0;
    (void)state;
    serve(nullptr);
    int fd = add_client();
    send_text(fd, "{}\n{}\n");
    run();
    struct raft_json *answer = raft_json_object();
    memset(text, 'x', sizeof text - 1);
    raft_json_add_string(answer, "a", text);
    raft_control_server_answer(server, requests[0], answer);
    while (requests_count < 2 || bytes < sizeof text + strlen("{\"a\":\"\"}")) {
        const char *part = receive(fd);
        assert_true(part[0] != '\0' && (bytes == 0 || strchr(part, '{') == nullptr));
        bytes += strlen(part);
    }
    raft_control_server_answer(server, requests[1], raft_control_ok(2));
    raft_control_server_free(&server, 0);
    assert_int_equal(recv(fd, text, sizeof text, MSG_DONTWAIT),
                     strlen("{\"ok\":true,\"seq\":2}\n"));
    close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_waits_for_the_answer_to_the_previous_one),
        cmocka_unit_test(a_client_that_stops_sending_gets_its_answer),
        cmocka_unit_test(requests_of_a_disconnected_client_are_executed),
        cmocka_unit_test(a_malformed_or_too_long_request_is_refused),
        cmocka_unit_test(a_new_client_replaces_an_inactive_one),
        cmocka_unit_test(a_large_answer_arrives_whole_and_the_last_one_is_sent_at_the_end),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
