/* SPDX-License-Identifier: MIT
 *
 * Decides which clients may use a node over HTTP.
 *
 * A node with a token serves all who send it. Without a token it listens on the loopback only,
 * and serves the user that runs it and root; options.open admits the machine's other users too.
 *
 * Without a token web pages are refused, because any page on the web can make the user's browser
 * send a request here. Two things reveal such a request:
 *
 * - Origin and Sec-Fetch-Site, which only browsers send, and which name the page's site.
 * - Host. Browsers omit the two headers in a GET to a host that they believe to be another
 *   machine, such as a name that the page's owner has pointed to 127.0.0.1 (DNS rebinding).
 *
 * A client can name its cluster in X-Raft-Cluster, because another cluster may reuse a port.
 */
#include <inttypes.h>
#include <stdio.h>
#include <strings.h>
#include <unistd.h>

#include "http/account.h"
#include "http/http_origin.h"
#include "server/http/http.h"

/* Asks the kernel which user has opened the connection, if that matters. */
void raft_http_guard_identify(struct raft_http_connection *connection)
{
    const struct raft_http *http = connection->http;
    if (!http->options.open && http->options.token == nullptr) {
        connection->has_user = raft_account_find(http->diag, connection->fd, &connection->user);
    }
}

/* Refuses a request that names another cluster, and returns false. */
static bool check_cluster(struct raft_http_call *call)
{
    const char *wanted =
        raft_http_find_header(&call->connection->reader, "X-Raft-Cluster", nullptr);
    char own[17];
    (void)snprintf(own, sizeof own, "%016" PRIx64, call->http->cluster);
    if (wanted == nullptr || call->http->cluster == 0 || strcasecmp(wanted, own) == 0) {
        return true;
    }

    raft_http_refuse(call, 421, "this node belongs to another cluster than X-Raft-Cluster names");
    return false;
}

/* Whether the client is root or our user. has_shared_user: our id may stand for other users too. */
static bool is_own_user(const struct raft_http_connection *connection)
{
    bool is_same = connection->user == geteuid() && !connection->http->has_shared_user;
    return connection->has_user && (connection->user == 0 || is_same);
}

/* The reason is in a header, and also in the body, where people see it. */
static void refuse_user(struct raft_http_call *call)
{
    enum raft_http_error_style style = call->route != nullptr
                                           ? call->route->error_style
                                           : raft_http_default_error_style(call->http);

    char reason[320];
    char client[48] = "a client whose user is not known";
    char own[32] = "root";
    if (call->connection->has_user) {
        (void)snprintf(client, sizeof client, "user %u", call->connection->user);
    }
    if (geteuid() != 0) {
        (void)snprintf(own, sizeof own, "user %u and root", geteuid());
    }

    (void)snprintf(reason, sizeof reason,
                   "this node serves only %s, not %s: use that account, or have the cluster "
                   "started with an http_token (raftctl help rest). up --http-open would admit "
                   "every user, and every client of a proxy",
                   own, client);

    raft_http_header(call, "X-Raft-Reason", reason);
    call->is_last = true; /* Closes the connection, to make room for other clients. */

    struct raft_json *json = raft_json_object();
    if (style == RAFT_HTTP_STYLE_SUCCESS) {
        raft_json_add_bool(json, "success", false);
    }
    raft_json_add_string(json, "error", reason);
    raft_http_answer_json(call, 403, json);
}

bool raft_http_guard(struct raft_http_call *call)
{
    const struct raft_http_reader *reader = &call->connection->reader;
    if (call->http->options.token != nullptr) {
        if (raft_http_has_token(reader, call->http->options.token)) {
            return check_cluster(call);
        }
        raft_http_header(call, "WWW-Authenticate", "Bearer");
        raft_http_refuse(call, 401,
                         raft_http_is_redirected(call)
                             ? "the token is missing or wrong: many clients do not send it again "
                               "after a redirect (curl does with --location-trusted)"
                             : "the token is missing or wrong");
    } else if (!call->http->options.open && !is_own_user(call->connection)) {
        refuse_user(call);
    } else if (raft_http_is_from_page(reader)) {
        raft_http_refuse(call, 403, "requests from a web page need a token, and none is set");
    } else if (!raft_http_is_local_name(reader->host)) {
        raft_http_refuse(call, 403,
                         "the Host may be a web site's, and no token is set: use localhost or "
                         "127.0.0.1");
    } else {
        return check_cluster(call);
    }

    return false;
}
