/* SPDX-License-Identifier: MIT
 *
 * The interpreter of a recipe (spec/recipe.h) for one process of a server. It decides which step to
 * send and what the response means. It has no I/O and no clock: its host carries the requests and
 * supplies the time. The hosts are real_time.c and, in a simulation, guest/server/calls.c.
 *
 *     caller.c    turns a step into a request, and quotes responses without their secrets
 *     requests.c  runs the steps that clients ask for, such as put, transfer and hash
 *     login.c     repeats a request after a login, if the server asks for one
 *     setup.c     runs `setup` and `after_start`
 *     check.c     checks a recipe before any server starts (check.h)
 *     poller.c    runs the probes (poller.h)
 */
#ifndef RAFT_PROBE_CALLER_H
#define RAFT_PROBE_CALLER_H

#include "app/kv.h"
#include "probe/ask.h"
#include "probe/status.h"

/* The time limits for a response. */
enum { RAFT_PROBE_STATE_MS = 2000, RAFT_PROBE_CLIENT_MS = 10000, RAFT_PROBE_COMMAND_MS = 30000 };
enum { RAFT_PROBE_TEXT_BYTES = 256 };
/* The steps for clients are numbered by enum raft_kv_op. REST serves `member` and `transfer` of
 * raftnodes. */
enum {
    RAFT_PROBE_REST = RAFT_KV_CAS + 1,
    RAFT_PROBE_SNAPSHOT,
    RAFT_PROBE_TRANSFER,
    RAFT_PROBE_LIST,
    RAFT_PROBE_HASH,
    RAFT_PROBE_POSITION,
    RAFT_PROBE_MEMBER, /* The steps of enum raft_recipe_member_step follow in their order. */
    RAFT_PROBE_OPS = RAFT_PROBE_MEMBER + RAFT_RECIPE_MEMBER_STEPS_COUNT
};

struct raft_probe_caller;

struct raft_probe_host {
    /* Begins a request, whose `done` it calls later. Returns why it can never be sent, or nullptr.
     */
    const char *(*send)(struct raft_probe_caller *caller, struct raft_probe_request *request);
    /* Stores the value of recipe->kept[index] for all nodes. Returns why that failed, or nullptr.
     */
    const char *(*keep)(struct raft_probe_caller *caller, uint32_t index, const char *value);
    bool (*has_kept)(const struct raft_probe_caller *caller, uint32_t index);
    /* Tells the user of a mistake in the recipe. nullptr = the caller's `warn` does that. */
    void (*warn_of_recipe)(const struct raft_probe_caller *caller, const char *text);
    bool wants_raw_quotes; /* It escapes all texts itself. */
};

/* The progress of `setup` or `after_start`. */
struct raft_probe_sequence {
    struct raft_probe_caller *caller;
    const char *name;
    const struct raft_recipe_sequence *steps;
    struct raft_probe_rules rules[RAFT_RECIPE_STEPS_MAX];
    uint32_t done; /* steps */
    bool is_asking;
    bool has_complained;                 /* of the present step */
    uint64_t complain_ms;                /* when a failure of it is reported; 0 = not tried yet */
    char failure[RAFT_PROBE_TEXT_BYTES]; /* of the present step; "" = none */
    /* For the present step of `setup`: */
    uint32_t turn;     /* the index of the node to ask */
    bool tries_all;    /* it was redirected, and no other node was known to lead */
    bool may_have_run; /* an attempt has got no response, or one that reports a timeout */
};

/* The owner sets the members up to `trace`; all others begin as zeros. */
struct raft_probe_caller {
    struct raft_recipe_words words; /* of the node */
    const struct raft_proto *proto; /* nullptr = it is loaded if a step needs it */
    const struct raft_probe_host *host;
    void *context;   /* of the host */
    bool *is_set_up; /* `setup` has succeeded; the owner shares this with the other nodes */
    const struct raft_probe_reading *reading; /* knows how each node names itself; may be nullptr */
    bool (*leads)(const struct raft_probe_caller *caller); /* for certain */
    /* Returns the node that says it leads, although `setup` still hides its role; 0 = none. May be
     * nullptr. */
    raft_id (*find_leader)(const struct raft_probe_caller *caller);
    /* These report trouble, and each finished step of a sequence. `trace` may be nullptr. */
    void (*warn)(const struct raft_probe_caller *caller, const char *text);
    void (*trace)(const struct raft_probe_caller *caller, const char *text);

    struct raft_proto *loaded_proto;
    char *headers[RAFT_RECIPE_HEADERS_MAX]; /* as last sent; nullptr = a value of `setup` is missing
                                             */
    struct raft_probe_rules rules[RAFT_PROBE_OPS];
    struct raft_probe_rules login_rules;
    char *token;                          /* from the last login; nullptr = there is none */
    uint64_t logins;                      /* that have ended */
    struct login_attempt *awaiting_login; /* oldest first; nullptr = no login is under way */
    raft_id login_node;                   /* which that login asks */
    uint32_t login_turn;                  /* the index of the next node, after a refusal */
    bool has_warned_of_rules;
    uint32_t open_count; /* requests of clients that wait for the server */
    struct raft_probe_field *kept[RAFT_RECIPE_KEPT_MAX];
    struct raft_probe_sequence setup, after_start;
    uint64_t now_ms; /* of the last raft_probe_run_setup() */
};

/* The host in real time. Its context is a struct raft_probe (ask.h). */
extern const struct raft_probe_host raft_probe_real_time;

/* Compiles the steps. False: one is invalid, and `why` names it. In any case, call
 * raft_probe_caller_finish() once the host has ended all requests. */
[[nodiscard]] bool raft_probe_caller_init(struct raft_probe_caller *caller, char *why,
                                          size_t why_bytes);
void raft_probe_caller_finish(struct raft_probe_caller *caller);

/* Sends a step. `request` brings the callback, is_write and until, and perhaps timeout_ms and
 * another node. `kv` has the key and values of a client, or is nullptr. False: `why` says why not.
 */
bool raft_probe_call(struct raft_probe_caller *caller, const struct raft_recipe_step *step,
                     const struct raft_kv_command *kv, struct raft_probe_request request,
                     char why[RAFT_PROBE_TEXT_BYTES]);
/* These two are for caller.c and login.c. The first adds the headers to a request and passes it to
 * the host. The second also logs in and repeats an HTTP request if the response asks for that. */
bool raft_probe_send(struct raft_probe_caller *caller, const struct raft_recipe_step *step,
                     struct raft_probe_request request, char why[RAFT_PROBE_TEXT_BYTES]);
bool raft_probe_send_with_login(struct raft_probe_caller *caller,
                                const struct raft_recipe_step *step,
                                struct raft_probe_request request, char why[RAFT_PROBE_TEXT_BYTES]);
/* Copies the beginning of a response into text, with *** for each secret. Returns the copy. */
struct raft_span raft_probe_quote(const struct raft_probe_caller *caller, struct raft_span answer,
                                  char *text, size_t bytes);
/* Describes a node's response for the user. is_raw: the reader of the text escapes it. */
void raft_probe_describe(const struct raft_probe_caller *caller, raft_id node, const char *verb,
                         const struct raft_probe_answer *answer, bool is_raw,
                         char text[RAFT_PROBE_TEXT_BYTES]);

/* Returns the step with this number. Its source is RAFT_RECIPE_NONE if the recipe lacks it. */
const struct raft_recipe_step *raft_probe_find_step(const struct raft_recipe *recipe, int op);
/* Sends a command of the key-value app, or one with a mark of spec/recipe.h, at most once. Returns
 * false if `done` has been called already. It gets one of these, and without a result a text for
 * the user:
 * - RAFT_REPLY_OK with a result of the app. That is RAFT_KV_BAD if the request can never succeed.
 * - RAFT_REPLY_BUSY or RAFT_REPLY_NO_LEADER: the request had no effect, and may be repeated.
 * - RAFT_REPLY_UNKNOWN: the write may have taken effect. */
bool raft_probe_submit(struct raft_probe_caller *caller, struct raft_span command,
                       raft_node_done done, void *context);
/* Makes only the first checks of raft_probe_submit(), and calls `done` if it returns false. */
bool raft_probe_admit(struct raft_probe_caller *caller, struct raft_span command,
                      raft_node_done done, void *context);

/* Sends the steps that are due: those of `after_start`, and at the first node those of `setup`. The
 * owner calls it every RAFT_PROBE_SETUP_MS until raft_probe_is_prepared(). */
enum { RAFT_PROBE_SETUP_MS = 250 };
void raft_probe_run_setup(struct raft_probe_caller *caller, bool are_all_up, uint64_t now_ms);
bool raft_probe_is_prepared(const struct raft_probe_caller *caller);
/* Says why `setup` has not finished. */
void raft_probe_describe_setup(const struct raft_probe_caller *caller, bool are_all_up, char *text,
                               size_t bytes);

#endif
