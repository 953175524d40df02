/* SPDX-License-Identifier: MIT
 *
 * The REST interface of a node.
 *
 * A request passes these files in order: http.c listens, http_connections.c keeps the connections
 * and their bytes, lib/library/http parses them, http_routes.c makes a call of the request and
 * finds its handler, http_guard.c checks whether the client is allowed. Handlers are in one file
 * per group (http_node.c, http_kv.c, ...): they read the call's path and body, send a command to
 * the cluster (http_command.c) or query the app, and answer with the functions of http_answer.c.
 *
 * Every call gets exactly one answer. A call that waits for the cluster gets 503 if it has no
 * outcome after options.answer_ms, unless this node leads and a majority still answers
 * (http_deadlines.c). A later outcome is dropped. When a client disconnects, its call is dropped
 * too. Updates that cannot be committed in time are refused (admission.h).
 *
 * While the node is frozen, calls that would give it an input wait at its gate (http_held.c), and
 * their time limits are suspended.
 *
 * A connection has one deadline for a whole request, one for sending the whole answer and one for
 * being idle. At the limit of connections, the one that has been silent longest is closed.
 *
 * All HTTP events have a lower priority than Raft's.
 */
#ifndef RAFT_SERVER_HTTP_H
#define RAFT_SERVER_HTTP_H

#include <sys/queue.h>
#include <sys/types.h>

#include "http/http_reader.h"
#include "server/internal.h"
#include "json/json.h"

struct evbuffer;
struct event;
struct raft_http;
struct raft_http_call;
struct raft_http_connection;
struct raft_http_removal;

enum { RAFT_HTTP_INPUT_BYTES = 64 * 1024 }; /* read at once */

#define RAFT_HTTP_RETRY_AFTER "1" /* seconds, for a client of a busy node */

/* A callback of libevent; context is the struct raft_http. */
typedef void raft_http_callback(int fd, short what, void *context);

/* -- routes -------------------------------------------------------------------------------------*/

/* The body of an error: {"error": "why"}, or exactly {"success": false}. */
enum raft_http_error_style { RAFT_HTTP_STYLE_ERROR, RAFT_HTTP_STYLE_SUCCESS };

enum raft_http_method {
    RAFT_HTTP_GET = 1,
    RAFT_HTTP_PUT = 2,
    RAFT_HTTP_POST = 4,
    RAFT_HTTP_DELETE = 8,
    RAFT_HTTP_HEAD = 16,
    RAFT_HTTP_GET_OR_HEAD = RAFT_HTTP_GET | RAFT_HTTP_HEAD,
    RAFT_HTTP_OTHER = 32
};

struct raft_http_route {
    enum raft_http_method method;
    const char *path; /* with a / at its end, all paths below it too; nullptr ends the table */
    const char *app;  /* only nodes with this app serve it; nullptr = all nodes */
    enum raft_http_error_style error_style;
    void (*handle)(struct raft_http_call *call);
    int op; /* of the command for the app, if the handler has several routes */
};

extern const struct raft_http_route raft_http_node_routes[];
extern const struct raft_http_route raft_http_members_routes[];
extern const struct raft_http_route raft_http_queue_routes[];
extern const struct raft_http_route raft_http_kv_routes[];
extern const struct raft_http_route raft_http_bank_routes[];

/* Handles GET /metrics. */
void raft_http_metrics(struct raft_http_call *call);
/* Handles GET /kv. */
void raft_http_list_keys(struct raft_http_call *call);

/* Finds the user that opened the connection, once for all its requests. */
void raft_http_guard_identify(struct raft_http_connection *connection);
/* Returns whether the client may make this call; if not, answers it with 401 or 403. */
bool raft_http_guard(struct raft_http_call *call);
/* Returns the error style of the node's app, for paths without a route. */
enum raft_http_error_style raft_http_default_error_style(const struct raft_http *http);

/* -- a call, as its handler sees it -------------------------------------------------------------*/

struct raft_http_call {
    struct raft_http *http;
    struct raft_http_connection *connection; /* nullptr: answered, or the client has disconnected */
    const struct raft_http_route *route;
    const char *method; /* valid while there is a connection, like target and body */
    const char *target; /* the path as it was sent, with the query */
    char *rest;         /* percent-decoded path below the route's, terminated; nullptr = none */
    size_t rest_bytes;  /* rest may hold any byte */
    struct raft_span body;
    struct raft_buffer headers; /* of the answer so far */
    struct evbuffer *out;       /* its body so far */
    const char *refusal;        /* raft_refusal_name() for the body of an error; or nullptr */
    bool is_last;               /* the connection is closed after the answer */
    void (*on_result)(struct raft_http_call *call, struct raft_span result);
    void (*probed)(struct raft_http_call *call,
                   bool can_read); /* of a probe or pause; or nullptr */
    bool (*write_piece)(struct raft_http_call *call, void *context);
    void *context;                     /* the handler's data; freed with the call */
    struct raft_session_name name;     /* the client's session; seq 0 = none */
    uint64_t fingerprint;              /* of the command, if it has a session */
    bool is_read;                      /* the command changes nothing */
    bool is_pending;                   /* the node will call back */
    uint64_t deadline;                 /* for the answer; 0 = the call does not wait */
    raft_time waits_since;             /* cluster time when the deadline was set */
    struct raft_admitted admitted;     /* an update that the node has got */
    struct raft_gate_input input;      /* the command */
    struct raft_span command;          /* owned while it is held */
    bool is_ran_unknown;               /* in on_result: an unknown earlier update gave it */
    bool is_held;                      /* it waits at the gate of the node */
    struct raft_http_removal *removal; /* owned; nullptr = the command removes nothing */
    TAILQ_ENTRY(raft_http_call) link;  /* in the list of waiting calls */
};

/* Parses the body as JSON; the caller frees it. nullptr: it is not JSON, and the call was answered.
 * With wants_integers, an integer of more than 64 bits is an error too. */
struct raft_json *raft_http_body(struct raft_http_call *call, bool wants_integers);

/* Decodes up to `room` bytes of a query parameter, without a terminator. Returns the length of the
 * whole value, or 0 if the parameter is missing. */
size_t raft_http_parameter(const struct raft_http_call *call, const char *name, char *value,
                           size_t room);

/* Returns whether each query parameter has one of these names. The list ends with nullptr. */
bool raft_http_has_only_parameters(const struct raft_http_call *call, const char *const *names);

/* Returns the first of these names that the query has, with or without a value; nullptr = none. */
const char *raft_http_find_parameter(const struct raft_http_call *call, const char *const *names);

/* Appends to the answer's body. */
void raft_http_write(struct raft_http_call *call, const void *data, size_t bytes);
[[gnu::format(printf, 2, 3)]]
void raft_http_print(struct raft_http_call *call, const char *format, ...);

/* Adds a header to the answer. The value must not contain a line end. */
void raft_http_header(struct raft_http_call *call, const char *name, const char *value);

/* Each of the following functions answers the call, which must not be used afterwards.
 * This one sends the body written so far; type may be nullptr. */
void raft_http_answer(struct raft_http_call *call, int code, const char *type);
/* Sends json as the body and frees it. */
void raft_http_answer_json(struct raft_http_call *call, int code, struct raft_json *json);
/* Sends an error in the style of the route, with the reason in X-Raft-Reason. */
void raft_http_refuse(struct raft_http_call *call, int code, const char *reason);
/* The same, with the sentence of a cause in the body; nullptr = none is known. */
void raft_http_refuse_for(struct raft_http_call *call, int code, const char *reason,
                          const char *cause);
/* Sends the error for a command that the cluster did not run. Redirects an update to the leader,
 * once, unless the route's error style forbids it. */
void raft_http_refuse_status(struct raft_http_call *call, enum raft_reply_status status);
/* Returns whether another node has redirected the client here. */
bool raft_http_is_redirected(const struct raft_http_call *call);
/* Sends the body piece by piece: write_piece writes the next one and returns whether more follow.
 * It is called when the former piece has been sent. context is freed with the call. */
void raft_http_answer_pieces(struct raft_http_call *call, const char *type,
                             bool (*write_piece)(struct raft_http_call *call, void *context),
                             void *context);

/* Runs a command through the log, or as a linearizable read; on_result gets the app's result and
 * answers the call. Errors are answered without it. */
void raft_http_submit(struct raft_http_call *call, struct raft_span command,
                      void (*on_result)(struct raft_http_call *call, struct raft_span result));
void raft_http_query(struct raft_http_call *call, struct raft_span command,
                     void (*on_result)(struct raft_http_call *call, struct raft_span result));
/* Like raft_http_submit(), for a command that takes a message or deletes a key. A full disk does
 * not refuse it at once (http_removal.c). `absent` is the reason of its 404. */
void raft_http_submit_removal(struct raft_http_call *call, struct raft_span command,
                              const char *absent,
                              void (*on_result)(struct raft_http_call *call,
                                                struct raft_span result));
/* Tests whether a linearizable read completes in time; probed() answers the call. For a frozen
 * node, probed() gets true without a test. */
void raft_http_probe(struct raft_http_call *call,
                     void (*probed)(struct raft_http_call *call, bool can_read));
/* Calls again(call, false) after ms, which must be less than answer_ms. Use it only for a call that
 * has had no effect yet. */
void raft_http_pause(struct raft_http_call *call, uint32_t ms,
                     void (*again)(struct raft_http_call *call, bool can_read));

/* -- http_routes.c ------------------------------------------------------------------------------*/

/* Begins the call of a complete request. */
void raft_http_call_begin(struct raft_http_connection *connection);
/* Detaches a call from its connection, after its answer or a disconnect. */
void raft_http_call_end(struct raft_http_call *call);
/* Frees a call that was detached, and that the node will not call back. */
void raft_http_call_free(struct raft_http_call *call);

/* -- http_command.c -----------------------------------------------------------------------------*/

/* Gets the outcome of a command from the node. */
void raft_http_outcome(void *context, enum raft_reply_status status, raft_index index,
                       struct raft_span result);

/* For raft_http_pause(): lets the handler make the update again from its request. */
void raft_http_retry_update(struct raft_http_call *call, bool can_read);

/* -- http_removal.c -----------------------------------------------------------------------------*/

/* The node has refused the removal of this call for a full disk. Lets it wait, or answers it. */
void raft_http_removal_refused(struct raft_http_call *call);
/* A removal was committed: lets the one go on that has waited longest. */
void raft_http_removal_wake(struct raft_http *http);

/* -- http_deadlines.c ---------------------------------------------------------------------------*/

/* Starts the time limit of a call. */
void raft_http_begin_waiting(struct raft_http_call *call);
/* Ends the time limit of a call, if it has one. */
void raft_http_end_waiting(struct raft_http_call *call);
/* Suspends or resumes the time limits of all waiting calls. */
void raft_http_freeze(struct raft_http *http, bool is_frozen);
/* Answers the waiting calls whose deadline has passed. */
raft_http_callback raft_http_call_expire;
/* Answers all waiting calls, because the server stops. */
void raft_http_call_stop(struct raft_http *http);

/* -- http_held.c --------------------------------------------------------------------------------*/

/* Makes the input that gives the node the command of a call. */
struct raft_gate_input raft_http_input(void);
/* Copies the command of a call that must wait at the gate, or refuses the call if too many wait. */
void raft_http_hold(struct raft_http_call *call);
/* Returns whether the client of a waiting call has closed its socket. */
bool raft_http_has_left(const struct raft_http_call *call);
/* Forgets the command of a call if it waits; it has had no effect. */
void raft_http_unhold(struct raft_http_call *call);

/* -- http_answer.c ------------------------------------------------------------------------------*/

/* Answers a malformed request, and ends its connection. */
void raft_http_answer_malformed(struct raft_http_connection *connection);
/* Sends the next piece of an answer, after the former one has been sent. */
void raft_http_answer_more(struct raft_http_call *call);

/* -- http_connections.c -------------------------------------------------------------------------*/

enum raft_http_phase {
    RAFT_HTTP_IDLE,
    RAFT_HTTP_READING,
    RAFT_HTTP_WAITING, /* for the outcome of the call, which has a deadline of its own */
    RAFT_HTTP_ANSWERING,
    RAFT_HTTP_CLOSING /* after a malformed request; further input is discarded */
};

struct raft_http_connection {
    struct raft_http *http;
    int fd;
    struct event *readable;
    struct event *writable;
    enum raft_http_phase phase;
    struct raft_http_reader reader; /* of the request that is being read or answered */
    struct raft_buffer later;       /* input after that request */
    struct evbuffer *out;           /* answers that the kernel has not taken yet */
    bool is_paused;                 /* its input is not watched */
    bool is_ending;                 /* it is closed when out has been sent */
    bool has_left;                  /* the client has disconnected */
    bool is_large;                  /* its request counts as a large one */
    bool has_user;                  /* user is known */
    uid_t user;                     /* of the process that opened it */
    uint64_t since;                 /* when the phase began, in monotonic milliseconds */
    struct raft_http_call *call;    /* nullptr = none */
    LIST_ENTRY(raft_http_connection) link;
};

/* Accepts the waiting connections. */
raft_http_callback raft_http_connections_accept;
void raft_http_connection_enter(struct raft_http_connection *connection,
                                enum raft_http_phase phase);
/* Sends what is in out. The connection stays valid until the next event. */
void raft_http_connection_send(struct raft_http_connection *connection);
/* Closes and frees it. Drops its call. */
void raft_http_connection_close(struct raft_http_connection *connection);
/* Closes the connections that have exceeded the time limit of their phase. */
raft_http_callback raft_http_connections_sweep;

/* -- http.c -------------------------------------------------------------------------------------*/

struct raft_http {
    struct raft_server *server;
    struct raft_http_options options; /* with the defaults filled in */
    struct raft_endpoint peers[RAFT_NODES_MAX];
    uint64_t cluster; /* its id; 0 = not known, because the program has opened comms */
    char *token;      /* owned, of the options */
    char *app;
    struct event *listener; /* nullptr = HTTP is off */
    int fd;                 /* of the listener */
    int diag;               /* for raft_account_find */
    bool has_shared_user;   /* our user id may stand for other users too */
    bool is_paused;         /* the listener is off */
    struct event *sweep;    /* timer that closes late connections */
    bool is_sweeping;
    struct event *expire; /* timer for the deadline of the first waiting call */
    LIST_HEAD(, raft_http_connection) connections; /* newest first */
    uint32_t connections_count;
    uint32_t large_count;                                /* connections with is_large */
    TAILQ_HEAD(raft_http_calls, raft_http_call) waiting; /* sorted by deadline */
    raft_index applied;                                  /* when a deadline passed last */
    uint64_t applied_since; /* when it was first seen, in monotonic milliseconds */
    uint64_t frozen_since;  /* monotonic milliseconds; 0 = the node is not frozen */
    uint32_t held_count;    /* calls with is_held, and the size of their commands */
    size_t held_bytes;
    uint64_t removals_wait_until; /* monotonic milliseconds; no removal is paused after that */
    const struct raft_http_call *delivered; /* the node is getting its command; nullptr = none */
    uint64_t requests;                      /* since start */
    uint64_t answers[6];                    /* by the first digit of the code */
    uint64_t overload_refusals;             /* since start */
    char input[RAFT_HTTP_INPUT_BYTES];
};

struct raft_http *raft_http_create(struct raft_server *server);
/* Counts an update that is refused as busy, for the metrics and the node's cause (shm/cause.h). */
void raft_http_note_overload(struct raft_http *http);
/* Starts to listen, if the options have a port. */
enum raft_error raft_http_open(struct raft_http *http, char *message, size_t message_bytes);
void raft_http_free(struct raft_http **http);

/* Writes the "http://HOST:PORT" at which the client of this call reaches the leader; false if the
 * leader or its address is not known. */
bool raft_http_find_leader(const struct raft_http_call *call, char *text, size_t bytes);
/* Switches the listener on again if there is room for another connection. */
void raft_http_resume_listening(struct raft_http *http);
void raft_http_pause_listening(struct raft_http *http);

#endif
