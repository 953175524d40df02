/* SPDX-License-Identifier: MIT
 *
 * Begins and ends the call of a request, and finds its handler: the first row in the tables that
 * matches its path and method.
 */
#include <ctype.h>
#include <event2/buffer.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/assert.h"
#include "base/text.h"
#include "server/http/http.h"

enum { METHODS_BYTES = 64 };

static const struct raft_http_route *const route_tables[] = {
    raft_http_node_routes, raft_http_members_routes, raft_http_queue_routes,
    raft_http_kv_routes,   raft_http_bank_routes,
};

static const struct {
    enum raft_http_method method;
    const char *name;
} methods[] = {
    {RAFT_HTTP_GET, "GET"},   {RAFT_HTTP_HEAD, "HEAD"},     {RAFT_HTTP_PUT, "PUT"},
    {RAFT_HTTP_POST, "POST"}, {RAFT_HTTP_DELETE, "DELETE"},
};

/* Reads one character of a path; %41 is an A. Returns how many bytes it has there. */
static size_t read_character(const char *path, char *character)
{
    *character = path[0];
    if (path[0] != '%' || !isxdigit((unsigned char)path[1]) || !isxdigit((unsigned char)path[2])) {
        return 1;
    }

    const char digits[] = {path[1], path[2], '\0'};
    *character = (char)strtoul(digits, nullptr, 16);
    return 3; /* the % and two digits */
}

/* Returns what follows the prefix in the path, or nullptr. %6B is the same as k, because k is not
 * reserved (RFC 3986, 2.3); %2F is not the same as a slash. */
static const char *skip_prefix(const char *path, const char *prefix)
{
    for (; *prefix != '\0'; prefix++) {
        char sent;
        size_t bytes = read_character(path, &sent);
        if (sent != *prefix || (sent == '/' && bytes > 1)) {
            return nullptr;
        }
        path += bytes;
    }

    return path;
}

/* A route whose path ends with a slash also matches all paths below it. A route of an app matches
 * only if the node runs that app. */
static bool matches_path(const struct raft_http_route *route, const struct raft_http_call *call,
                         const char *path)
{
    const char *app = call->http->options.app;
    const char *rest = skip_prefix(path, route->path);
    if (rest == nullptr ||
        (route->app != nullptr && (app == nullptr || strcmp(app, route->app) != 0))) {
        return false;
    }

    return *rest == '\0' || route->path[strlen(route->path) - 1] == '/';
}

static void refuse_method(struct raft_http_call *call, unsigned allowed)
{
    char list[METHODS_BYTES] = "";
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
        if ((allowed & methods[i].method) != 0) {
            raft_text_join(list, sizeof list, ", ", "%s", methods[i].name);
        }
    }

    raft_http_header(call, "Allow", list);
    raft_http_refuse(call, 405, "this path does not know the method");
}

/* Stores the decoded part of the path after the route's own, such as a key, in call->rest. */
static void decode_rest(struct raft_http_call *call, const char *path)
{
    const char *at = skip_prefix(path, call->route->path);
    if (call->route->path[strlen(call->route->path) - 1] != '/') {
        return;
    }

    call->rest = raft_malloc(strlen(at) + 1);
    while (*at != '\0') {
        at += read_character(at, &call->rest[call->rest_bytes++]);
    }
    call->rest[call->rest_bytes] = '\0';
}

size_t raft_http_parameter(const struct raft_http_call *call, const char *name, char *value,
                           size_t room)
{
    const char *at = call->target + strcspn(call->target, "?#");
    const char *equals = nullptr;
    while (equals == nullptr || *equals != '=') {
        if (*at == '\0' || *at == '#') {
            return 0;
        }
        equals = skip_prefix(at + 1, name);
        at += 1 + strcspn(at + 1, "&#");
    }

    size_t bytes = 0;
    for (const char *from = equals + 1; from < at; bytes++) {
        char character = ' '; /* In a query, a plus sign stands for a space. */
        from += *from == '+' ? 1 : read_character(from, &character);
        if (bytes < room) {
            value[bytes] = character;
        }
    }
    return bytes;
}

/* Returns the name in the list that a parameter of so many bytes has, or nullptr. */
static const char *find_name(const char *parameter, size_t bytes, const char *const *names)
{
    for (; *names != nullptr; names++) {
        const char *rest = skip_prefix(parameter, *names);
        if (rest != nullptr && (*rest == '=' || rest == parameter + bytes)) {
            return *names;
        }
    }
    return nullptr;
}

bool raft_http_has_only_parameters(const struct raft_http_call *call, const char *const *names)
{
    const char *at = call->target + strcspn(call->target, "?#");
    while (*at != '\0' && *at != '#') {
        size_t bytes = strcspn(++at, "&#");
        if (bytes > 0 && find_name(at, bytes, names) == nullptr) {
            return false;
        }
        at += bytes;
    }

    return true;
}

const char *raft_http_find_parameter(const struct raft_http_call *call, const char *const *names)
{
    const char *at = call->target + strcspn(call->target, "?#");
    while (*at != '\0' && *at != '#') {
        size_t bytes = strcspn(++at, "&#");
        const char *name = find_name(at, bytes, names);
        if (name != nullptr) {
            return name;
        }
        at += bytes;
    }

    return nullptr;
}

/* Refuses an update with an unsupported header, and then returns false. Ignoring the header would
 * do harm: for example, a part of a value would replace the whole value (curl -C). */
static bool check_update_headers(struct raft_http_call *call)
{
    static const struct {
        const char *name;
        const char *harmless; /* a value that changes nothing; nullptr = none */
        int code;
        const char *reason;
    } rows[] = {
        {"Content-Range", nullptr, 400, "Content-Range is not supported: send the whole value"},
        {"Content-Encoding", "identity", 415,
         "Content-Encoding is not supported: send the body uncompressed"},
        {"If-Match", nullptr, 501, "If-Match is not supported for an update"},
        {"If-None-Match", nullptr, 501, "If-None-Match is not supported for an update"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *value = raft_http_find_header(&call->connection->reader, rows[i].name, nullptr);
        bool is_harmless = value == nullptr || (rows[i].harmless != nullptr &&
                                                strcasecmp(value, rows[i].harmless) == 0);
        if (!is_harmless) {
            raft_http_refuse(call, rows[i].code, rows[i].reason);
            return false;
        }
    }

    return true;
}

/* Calls the handler of the call, or answers 401, 403, 404 or 405. */
static void route_call(struct raft_http_call *call)
{
    unsigned method = RAFT_HTTP_OTHER;
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
        if (strcmp(methods[i].name, call->method) == 0) {
            method = methods[i].method;
        }
    }

    char *path = strndup(call->target, strcspn(call->target, "?#"));
    ASSERT(path != nullptr);
    unsigned allowed = 0; /* the methods of the routes that match the path */
    for (size_t i = 0; i < sizeof route_tables / sizeof route_tables[0]; i++) {
        const struct raft_http_route *route = route_tables[i];

        /* The search stops at the first route with this method. Without one, it collects the
         * methods for the header Allow. */
        for (; route->path != nullptr && (allowed & method) == 0; route++) {
            if (matches_path(route, call, path)) {
                call->route = route;
                allowed |= route->method;
            }
        }
    }

    if ((allowed & method) != 0) {
        decode_rest(call, path);
    }
    free(path);

    /* Checks access only now, so that a refusal has the error format of the route. */
    if (!raft_http_guard(call)) {
        return;
    }

    if ((allowed & method) != 0) {
        if ((method & RAFT_HTTP_GET_OR_HEAD) != 0 || check_update_headers(call)) {
            call->route->handle(call);
        }
    } else if (allowed != 0) {
        refuse_method(call, allowed);
    } else {
        raft_http_refuse(call, 404, "there is nothing at this path");
    }
}

enum raft_http_error_style raft_http_default_error_style(const struct raft_http *http)
{
    for (size_t i = 0; i < sizeof route_tables / sizeof route_tables[0]; i++) {
        const char *app = route_tables[i]->app;
        if (app != nullptr && http->options.app != nullptr && strcmp(app, http->options.app) == 0) {
            return route_tables[i]->error_style;
        }
    }

    return RAFT_HTTP_STYLE_ERROR;
}

/* -- the state of a request until its answer ----------------------------------------------------*/

void raft_http_call_begin(struct raft_http_connection *connection)
{
    const struct raft_http_reader *reader = &connection->reader;
    struct raft_http_call *call = raft_calloc(1, sizeof *call);
    ASSERT(connection->call == nullptr && reader->part == RAFT_HTTP_WHOLE);
    call->http = connection->http;
    call->connection = connection;
    call->method = reader->method;
    call->target = reader->target;
    call->body = (struct raft_span){reader->body.data, reader->body.bytes};

    call->out = evbuffer_new();
    ASSERT(call->out != nullptr);

    connection->call = call;
    call->http->requests++;
    raft_http_connection_enter(connection, RAFT_HTTP_WAITING);
    route_call(call);
}

void raft_http_call_end(struct raft_http_call *call)
{
    raft_http_end_waiting(call);
    raft_http_unhold(call);

    call->connection->call = nullptr;
    call->connection = nullptr;
    if (!call->is_pending) { /* Otherwise the node's callback frees it. */
        raft_http_call_free(call);
    }
}

void raft_http_call_free(struct raft_http_call *call)
{
    ASSERT(call->connection == nullptr && !call->is_pending);
    free(call->headers.data);
    evbuffer_free(call->out);
    free(call->context);
    free(call->removal);
    free(call->rest);
    free(call);
}
