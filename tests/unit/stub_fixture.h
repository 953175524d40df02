/* SPDX-License-Identifier: MIT
 *
 * A stub of a node. It reports what the test has put into `stub`, and writes the calls that it gets
 * into stub.calls. stub_server_fixture.h runs a server with it.
 */
#ifndef RAFT_TESTS_UNIT_STUB_FIXTURE_H
#define RAFT_TESTS_UNIT_STUB_FIXTURE_H

#include "base/text.h"
#include "server/http/http.h"
#include "server/internal.h"
#include "server/open.h"
#include "unit/http_fixture.h"

enum {
    NOW = 100000000,
    VOTER = RAFT_MEMBER_VOTER,
    LEARNER = RAFT_MEMBER_LEARNER,
    LONG_MS = 3600000
};

#define COUNT(array) (sizeof array / sizeof *array)

static struct stub {
    struct raft_node node;
    struct raft_node_ports ports; /* through which the node would send and receive */
    struct raft_node_status status;
    struct raft_node_wait wait;
    struct raft_node_difference difference; /* node 0 = none */
    struct raft_member_place place;         /* in the log; id 0 = none */
    struct raft_comms_counters counters;
    raft_comms_receiver receiver; /* of the server, for a packet from the network */
    void *receiver_context;
    bool is_removed, is_behind, is_unregistered;
    enum raft_refusal refusal;    /* of a transfer or a change */
    enum raft_error error;        /* of a snapshot or a call of the transport */
    enum raft_reply_status reply; /* to a command or a read */
    bool is_silent;               /* the test gives that reply later, by `done` */
    raft_index index;             /* of a reply, a change or a snapshot */
    raft_node_done done;
    void *done_context;
    struct raft_session_name name; /* of the last command */
    uint32_t heard_within_ms;      /* of the last change */
    void (*on_call)(void);         /* runs in a campaign, a change, or for a message; or nullptr */
    char calls[512];
    char lines[1024]; /* that the server has logged, but events */
} stub;

#define NOTE(...) raft_text_append(stub.calls, sizeof stub.calls, __VA_ARGS__)

/* Calls this function of all observers of the node. */
#define TELL(function, ...)                                                                        \
    for (struct raft_node_observer *at = stub.node.observers; at != nullptr; at = at->next) {      \
        if (at->function != nullptr) {                                                             \
            at->function(at->context, __VA_ARGS__);                                                \
        }                                                                                          \
    }

static inline void check_calls(const char *expected)
{
    assert_string_equal(stub.calls, expected);
    stub.calls[0] = '\0';
}

static inline void check_prefix(const char *text, const char *prefix)
{
    if (strncmp(text, prefix, strlen(prefix)) != 0 || (prefix[0] == '\0' && text[0] != '\0')) {
        fail_msg("expected \"%s\", not \"%s\"", prefix, text);
    }
}

/* Compares the beginning of the lines since the last check; "" = there are none. */
static inline void check_lines(const char *prefix)
{
    check_prefix(stub.lines, prefix);
    stub.lines[0] = '\0';
}

/* Tests write JSON with ' in place of ". The result is valid until the next call. */
static inline const char *replace_quotes(const char *text, char from, char to)
{
    static char copy[8192];
    (void)snprintf(copy, sizeof copy, "%s", text);
    for (char *at = strchr(copy, from); at != nullptr; at = strchr(at, from)) {
        *at = to;
    }
    return copy;
}

static inline void check_part(const char *json, const char *part)
{
    if (strstr(replace_quotes(json, '"', '\''), part) == nullptr) {
        fail_msg("no %s in %s", part, json);
    }
}

/* -- the node -----------------------------------------------------------------------------------*/

static inline void stub_campaign(struct raft_node *node)
{
    (void)node;
    if (stub.on_call != nullptr) {
        stub.on_call();
    }
}

static inline void stub_receive(void *node, const struct raft_packet *packet,
                                const struct raft_address *from)
{
    (void)from;
    NOTE("receive from n%u; ", packet->from);
    stub_campaign(node);
}

static inline struct raft_node *stub_create(void *context, const struct raft_node_options *options,
                                            const struct raft_node_ports *ports)
{
    (void)context, (void)options;
    stub.ports = *ports;
    return &stub.node;
}

static inline enum raft_error stub_start(struct raft_node *node, raft_time now)
{
    (void)now;
    return raft_comms_start(stub.ports.comms, stub_receive, node);
}

static inline void stub_ignore(struct raft_node *node)
{
    (void)node;
}

static inline void stub_advance(struct raft_node *node, raft_time now)
{
    (void)node, (void)now;
}

static inline raft_time stub_timer(const struct raft_node *node)
{
    (void)node;
    return UINT64_MAX;
}

static inline void stub_probe(struct raft_node *node, raft_node_done done, void *context)
{
    (void)node;
    stub.done = done;
    stub.done_context = context;
    if (!stub.is_silent) { /* A first byte of 0 means "ok" in each app. */
        done(context, stub.reply, stub.index, (struct raft_span){"\0ab", 3});
    }
}

static inline void stub_submit(struct raft_node *node, const struct raft_session_name *name,
                               struct raft_span command, raft_node_done done, void *context)
{
    (void)command;
    NOTE("submit; ");
    stub.name = name != nullptr ? *name : (struct raft_session_name){.seq = 0};
    stub_probe(node, done, context);
}

static inline void stub_query(struct raft_node *node, struct raft_span command, raft_node_done done,
                              void *context)
{
    (void)command;
    NOTE("query; ");
    stub_probe(node, done, context);
}

static inline void stub_status(const struct raft_node *node, struct raft_node_status *status)
{
    (void)node;
    *status = stub.status;
}

static inline enum raft_refusal stub_transfer(struct raft_node *node, raft_id to, raft_id *chosen)
{
    (void)node;
    NOTE("transfer to n%u; ", to);
    if (chosen != nullptr) {
        *chosen = to != 0 ? 0 : 9;
    }
    return stub.refusal;
}

static inline enum raft_refusal
stub_change(struct raft_node *node, const struct raft_change_request *request, raft_index *index)
{
    stub.heard_within_ms = request->heard_within_ms;
    if (index != nullptr) {
        *index = stub.index;
    }
    stub_campaign(node);
    return stub.refusal;
}

static inline uint32_t stub_places(const struct raft_node *node, struct raft_member_place *places)
{
    (void)node;
    places[0] = stub.place;
    return stub.place.id != 0;
}

static inline uint32_t stub_differences(const struct raft_node *node,
                                        struct raft_node_difference *list)
{
    (void)node;
    list[0] = stub.difference;
    return stub.difference.node != 0;
}

static inline struct raft_node_wait stub_wait(struct raft_node *node)
{
    (void)node;
    return stub.wait;
}

static inline bool stub_is_removed(const struct raft_node *node)
{
    (void)node;
    return stub.is_removed;
}

static inline bool stub_is_behind(const struct raft_node *node)
{
    (void)node;
    return stub.is_behind;
}

static inline bool stub_is_unregistered(const struct raft_node *node)
{
    (void)node;
    return stub.is_unregistered;
}

/* A test may add functions. */
static struct raft_node_kind stub_kind;

static inline void reset_stub_kind(void)
{
    stub_kind = (struct raft_node_kind){stub_create,
                                        stub_start,
                                        stub_ignore,
                                        stub_advance,
                                        stub_timer,
                                        stub_ignore,
                                        stub_receive,
                                        stub_submit,
                                        stub_status,
                                        .campaign = stub_campaign,
                                        .transfer = stub_transfer,
                                        .request_change = stub_change,
                                        .query = stub_query,
                                        .probe = stub_probe,
                                        .places = stub_places,
                                        .differences = stub_differences,
                                        .wait = stub_wait,
                                        .is_removed = stub_is_removed,
                                        .is_behind = stub_is_behind,
                                        .is_unregistered = stub_is_unregistered};
}

#endif
