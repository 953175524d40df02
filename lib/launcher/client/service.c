/* SPDX-License-Identifier: MIT */
/* Moves the messages of service.h, and makes a client's attempt with them. */
#include "client/service.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "client/attempt.h"

socklen_t raft_service_address(uint32_t pid, struct sockaddr_un *address)
{
    *address = (struct sockaddr_un){.sun_family = AF_UNIX};
    raft_text_format(address->sun_path + 1, sizeof address->sun_path - 1, "raftctl-service-%u",
                     pid);
    return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + strlen(address->sun_path + 1));
}

void raft_service_fill(struct raft_service_message *message, enum raft_reply_status status,
                       struct raft_span body)
{
    char *copy = raft_malloc(body.bytes + 1);
    if (body.bytes > 0) {
        memcpy(copy, body.data, body.bytes);
    }

    free(message->body);
    *message = (struct raft_service_message){.head = {status, (uint32_t)body.bytes}, .body = copy};
}

enum raft_service_progress raft_service_move(int fd, struct raft_service_message *message,
                                             bool is_sending)
{
    const size_t head_bytes = sizeof message->head;
    while (message->moved < head_bytes + message->head.bytes) {
        bool is_head = message->moved < head_bytes;
        char *at = is_head ? (char *)&message->head + message->moved
                           : message->body + (message->moved - head_bytes);
        size_t left = head_bytes + (is_head ? 0 : message->head.bytes) - message->moved;

        ssize_t bytes = is_sending ? send(fd, at, left, MSG_DONTWAIT | MSG_NOSIGNAL)
                                   : recv(fd, at, left, MSG_DONTWAIT);
        if (bytes < 0 && errno == EAGAIN) {
            return RAFT_SERVICE_PARTIAL;
        }
        if (bytes <= 0 || message->head.bytes > RAFT_COMMAND_BYTES_MAX) {
            return RAFT_SERVICE_BROKEN;
        }

        message->moved += (size_t)bytes;
        if (!is_sending && message->moved == head_bytes) {
            message->body = raft_malloc((size_t)message->head.bytes + 1);
        }
    }
    return RAFT_SERVICE_WHOLE;
}

/* Any process can take an abstract name, so the peer is checked. Returns -1 after a failure. */
static int connect_wrapper(uint32_t pid)
{
    struct sockaddr_un address;
    socklen_t address_bytes = raft_service_address(pid, &address);
    struct ucred peer;
    socklen_t peer_bytes = sizeof peer;

    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (connect(fd, (struct sockaddr *)&address, address_bytes) != 0 ||
        getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &peer_bytes) != 0 ||
        peer.pid != (pid_t)pid) {
        raft_file_close(&fd);
    }
    return fd;
}

/* Moves the client's message until the deadline of its call. */
static enum raft_service_progress await_message(struct raft_client *client, int fd, bool is_sending)
{
    for (;;) {
        enum raft_service_progress progress = raft_service_move(fd, &client->message, is_sending);
        int left_ms = raft_clock_left_ms(client->deadline_ms);
        if (progress != RAFT_SERVICE_PARTIAL || left_ms <= 0) {
            return progress;
        }

        struct pollfd watched = {.fd = fd, .events = is_sending ? POLLOUT : POLLIN};
        (void)poll(&watched, 1, MIN(left_ms, ABORT_MS)); /* The next round shows the result. */
    }
}

enum attempt raft_attempt_service(struct raft_client *client, struct client_call *call)
{
    static const char ended[] = "the node ended before it responded";
    struct raft_service_message *message = &client->message;
    raft_id id = client->wire.members.list[call->target].id;
    uint32_t pid = client->find_wrapper(client->context, id, call->is_single);
    int fd = pid != 0 ? connect_wrapper(pid) : -1;

    /* The wrapper does not run a part of a command. */
    raft_service_fill(message, RAFT_REPLY_OK, call->command);
    if (fd < 0 || await_message(client, fd, true) != RAFT_SERVICE_WHOLE) {
        raft_file_close(&fd);
        return ATTEMPT_CLOSED;
    }

    free(message->body);
    *message = (struct raft_service_message){.body = nullptr};
    enum raft_service_progress progress = await_message(client, fd, false);
    raft_file_close(&fd);

    /* The time of the call is over, so no attempt follows. */
    if (progress == RAFT_SERVICE_PARTIAL) {
        return ATTEMPT_SILENT;
    }

    if (progress == RAFT_SERVICE_BROKEN) {
        raft_service_fill(message,
                          call->read == RAFT_READ_NOT ? RAFT_REPLY_UNKNOWN : RAFT_REPLY_NO_LEADER,
                          (struct raft_span){ended, strlen(ended)});
    }

    call->from = call->target;
    call->reply = (struct raft_reply){.seq = call->seq,
                                      .status = (enum raft_reply_status)message->head.status,
                                      .leader = message->head.status == RAFT_REPLY_OK ? id : 0,
                                      .result = {message->body, message->head.bytes}};
    return ATTEMPT_ANSWERED;
}
