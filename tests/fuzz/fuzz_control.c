/* SPDX-License-Identifier: MIT
 *
 * Feeds bytes to the supervisor's control socket, like a faulty or hostile client. The nodes have
 * no processes, so nothing is started or killed. Each answer must be one line of JSON with "ok", or
 * with an error and an exit status.
 */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/assert.h"
#include "control/control.h"
#include "supervisor/program.h"
#include "supervisor/requests.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

enum { NODES = 4, INPUT_MAX = 64 * 1024, ANSWERS_MAX = 4 * 1024 * 1024, EVENTS_MAX = 4096 };

static struct raft_supervisor supervisor;
static int no_process; /* stands for a process that receives no signals */

/* One node in each state that has a process. None of them ever exits, so none is restarted. */
static void make_children(void)
{
    static const enum raft_shm_process states[NODES] = {
        RAFT_SHM_PROCESS_UP, RAFT_SHM_PROCESS_PAUSED, RAFT_SHM_PROCESS_STARTING,
        RAFT_SHM_PROCESS_STOPPING};
    supervisor.children_count = NODES;
    for (uint32_t i = 0; i < NODES; i++) {
        supervisor.children[i] =
            (struct raft_child){.id = i + 1,
                                .slot = i,
                                .state = states[i],
                                .desired_up = true,
                                .end_asked = states[i] == RAFT_SHM_PROCESS_STOPPING,
                                .next_event = -1,
                                .process = {.pidfd = no_process, .ready = -1}};
    }
}

static void make_supervisor(void)
{
    static struct raft_supervisor_options options;
    supervisor.options = &options;
    no_process = open("/dev/null", O_RDONLY | O_CLOEXEC);
    ASSERT(no_process >= 0);
    supervisor.shm = raft_shm_private(1);
    ASSERT(supervisor.shm != nullptr);
    (void)snprintf(supervisor.spec.name, sizeof supervisor.spec.name, "fuzz");
    supervisor.spec.nodes_count = NODES;
    for (uint32_t i = 0; i < NODES; i++) {
        supervisor.spec.nodes[i] = (struct raft_spec_node){
            .id = i + 1, .slot = i, .endpoint = {.id = i + 1, .host = "127.0.0.1", .port = 9}};
    }
    (void)signal(SIGPIPE, SIG_IGN); /* The supervisor does the same. */
}

/* These replace the functions of program.c, so that no process is started. */
bool raft_program_is_missing(const struct raft_supervisor *owner, char *why, size_t why_bytes)
{
    (void)owner;
    (void)snprintf(why, why_bytes, "no program");
    return true;
}

bool raft_program_fits(const struct raft_supervisor *owner, raft_id id, char *why, size_t why_bytes)
{
    (void)owner;
    (void)snprintf(why, why_bytes, "no node %u", id);
    return id % 2 == 1;
}

static void judge_answer(const char *line, size_t bytes)
{
    struct raft_json *answer = nullptr;
    char message[256];
    ASSERT(raft_json_parse(line, bytes, &answer, message, sizeof message) == RAFT_OK);
    if (raft_json_bool(answer, "ok", false)) {
        ASSERT(raft_json_integer(answer, "seq", -1) >= 0);
    } else {
        ASSERT(raft_json_integer(answer, "exit", 0) > 0);
        ASSERT(raft_json_string(answer, "error", "")[0] != '\0');
    }
    raft_json_free(&answer);
}

/* Reads the answers so far. */
static void read_answers(int fd)
{
    static char text[ANSWERS_MAX];
    size_t bytes = 0;
    ssize_t got;
    while ((got = recv(fd, text + bytes, sizeof text - bytes, MSG_DONTWAIT)) > 0) {
        bytes += (size_t)got;
    }
    for (const char *line = text; line < text + bytes;) {
        const char *end = memchr(line, '\n', (size_t)(text + bytes - line));
        ASSERT(end != nullptr);
        judge_answer(line, (size_t)(end - line));
        line = end + 1;
    }
}

static void send_all(int fd, const uint8_t *data, size_t bytes)
{
    while (bytes > 0) {
        ssize_t sent = send(fd, data, bytes, MSG_DONTWAIT);
        if (sent <= 0) {
            return; /* The input exceeds the socket buffer; the rest is not sent. */
        }
        data += sent;
        bytes -= (size_t)sent;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    if (bytes > INPUT_MAX) {
        return 0;
    }
    if (supervisor.options == nullptr) {
        make_supervisor();
    }
    make_children();
    raft_faults_init(&supervisor.faults);
    raft_breaks_init(&supervisor.breaks);
    supervisor.leaving = false;
    memset(supervisor.requests, 0, sizeof supervisor.requests);
    char message[256];
    ASSERT(raft_control_server_open(nullptr, raft_request_start, &supervisor, &supervisor.server,
                                    message, sizeof message) == RAFT_OK);
    int pair[2];
    ASSERT(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) == 0);
    raft_control_server_add(supervisor.server, pair[0]);
    send_all(pair[1], data, bytes);
    (void)shutdown(pair[1], SHUT_WR); /* An error here has no effect on the test. */
    struct pollfd ready = {.fd = raft_control_server_fd(supervisor.server), .events = POLLIN};
    for (int i = 0; i < EVENTS_MAX && poll(&ready, 1, 0) > 0; i++) {
        raft_control_server_run(supervisor.server);
        raft_requests_answer(&supervisor);
        read_answers(pair[1]);
    }
    raft_fault_end_expired(&supervisor);
    raft_control_server_free(&supervisor.server, 0);
    close(pair[1]);
    return 0;
}
