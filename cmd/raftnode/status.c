/* SPDX-License-Identifier: MIT */
/* raftnode --status: asks a running node for its status over HTTP. */

#include <errno.h>
#include <inttypes.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "comms/endpoint.h"
#include "parts.h"
#include "server/server.h"
#include "spec/spec.h"
#include "json/json.h"

enum { WAIT_SECONDS = 2, ANSWER_BYTES = 65536 };

/* Returns a connected socket, or -1 with errno. */
static int connect_to(const struct addrinfo *address)
{
    const struct timeval wait = {.tv_sec = WAIT_SECONDS};
    int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return -1;
    }

    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &wait, sizeof wait); /* for connect() too */
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof wait);
    if (connect(fd, address->ai_addr, address->ai_addrlen) == 0) {
        return fd;
    }

    raft_file_close(&fd);
    return -1;
}

/* Returns a connected socket, or -1 and the reason. A node whose host is a name listens on all
 * addresses. So this uses the loopback (host nullptr), which needs no name server. */
static int connect_to_node(const struct raft_endpoint *http, const char **reason)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *addresses = nullptr;
    char port[8];
    int fd = -1;
    (void)snprintf(port, sizeof port, "%u", http->port);
    const char *host = raft_endpoint_is_name(http->host) ? nullptr : http->host;
    int code = getaddrinfo(host, port, &hints, &addresses);
    if (code != 0) {
        *reason = gai_strerror(code);
        return -1;
    }

    for (const struct addrinfo *address = addresses; fd < 0 && address != nullptr;
         address = address->ai_next) {
        fd = connect_to(address);
    }

    *reason = errno == EINPROGRESS ? "no answer" : strerror(errno); /* EINPROGRESS: timed out */
    freeaddrinfo(addresses);
    return fd;
}

/* Sends the request and reads the whole answer. Returns its body; nullptr = it is not complete. */
static const char *send_request(int fd, const struct raft_spec *spec, char answer[ANSWER_BYTES])
{
    const char *token = spec->http_token;
    char request[RAFT_HTTP_TOKEN_MAX + 160];
    size_t used = 0;
    ssize_t got = 0;
    int bytes = snprintf(request, sizeof request,
                         "GET /status HTTP/1.0\r\nHost: localhost\r\nX-Raft-Cluster: %016" PRIx64
                         "\r\n%s%s%s\r\n",
                         spec->cluster, token[0] != 0 ? "Authorization: Bearer " : "", token,
                         token[0] != 0 ? "\r\n" : "");
    if (send(fd, request, (size_t)bytes, MSG_NOSIGNAL) != bytes) {
        return nullptr;
    }

    do {
        used += (size_t)got;
        got = recv(fd, answer + used, ANSWER_BYTES - 1 - used, 0);
    } while (got > 0);
    answer[used] = 0;

    const char *end = strstr(answer, "\r\n\r\n");
    return got == 0 && end != nullptr ? end + 4 : nullptr;
}

/* Returns the status code and sets *text to the body, or returns 0 and sets it to the reason. The
 * next call overwrites the body. */
static uint64_t get_status(const struct raft_spec *spec, const struct raft_spec_node *node,
                           const char **text)
{
    static char answer[ANSWER_BYTES];
    int fd = connect_to_node(&node->http, text);
    if (fd < 0) {
        return 0;
    }

    const char *body = send_request(fd, spec, answer);
    raft_file_close(&fd);
    if (body == nullptr) {
        *text = "no answer";
        return 0;
    }

    const char *digits = answer + strcspn(answer, " "); /* in "HTTP/1.1 200 OK" */
    digits += strspn(digits, " ");
    uint64_t code = 0;
    *text = body;
    return raft_text_digits(&digits, &code) ? code : 0;
}

/* Returns nullptr if the body is the status of this node. Else returns the reason, for which it may
 * use the buffer `text`. */
static const char *check_sender(const char *body, raft_id id, char *text, size_t text_bytes)
{
    struct raft_json *json = nullptr;
    char name[16];
    if (raft_json_parse(body, strlen(body), &json, text, text_bytes) != RAFT_OK) {
        return "the response is not a node status";
    }

    (void)snprintf(name, sizeof name, "n%u", id);
    const char *sender = raft_json_string(json, "id", "another program");
    bool is_own = strcmp(sender, name) == 0;
    (void)snprintf(text, text_bytes, "the response is from %.20s: run this on the host of %s",
                   sender, name);
    raft_json_free(&json);
    return is_own ? nullptr : text;
}

int print_status(const struct node_options *options)
{
    static struct parts parts; /* large */
    char message[512] = "";
    char text[128];

    if (read_spec(options, &parts) != RAFT_OK) {
        return fail_job("status", RAFT_INVALID, parts.message);
    }

    const struct raft_spec_node *node = raft_spec_find(&parts.spec, options->id);
    if (node == nullptr || node->http.port == 0) {
        (void)snprintf(message, sizeof message, "cluster %s has no node n%u that serves HTTP",
                       parts.spec.name, options->id);
        return fail_job("status", RAFT_INVALID, message);
    }

    const char *body = nullptr;
    bool is_ok = get_status(&parts.spec, node, &body) == 200;
    const char *reason = is_ok ? check_sender(body, options->id, text, sizeof text) : body;
    if (reason != nullptr) {
        (void)snprintf(message, sizeof message, "n%u at %s:%u: %s", options->id, node->http.host,
                       node->http.port, reason);
        return fail_job("status", RAFT_BUSY, message);
    }

    (void)fputs(body, stdout);
    return finish_output("status");
}
