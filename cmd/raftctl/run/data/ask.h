/* SPDX-License-Identifier: MIT
 *
 * Requests to the replicated app, for its commands: put, bank credit, queue get ..
 *
 * ask_open() finds the running cluster, checks its app, and reads --at and --via. ask() sends one
 * command and waits for its outcome. A change has an id, so that it is applied once (client_id.h);
 * a read leaves no entry in the log. Without a result, ask() prints the reason and ends the
 * program. Errors of the other functions are fatal too, unless they return an exit code.
 */
#ifndef RAFTCTL_ASK_H
#define RAFTCTL_ASK_H

#include "client/client.h"
#include "command/command.h"
#include "data/client_id.h"
#include "narrator/watch.h"

/* The options of commands that change data, and of those that also read. */
extern const struct option_row ask_change_options[];
extern const struct option_row ask_put_options[];  /* with --trace */
extern const struct option_row ask_call_options[]; /* with --raw */
extern const struct option_row ask_read_options[];
extern const struct option_row ask_value_options[]; /* with --raw */
extern const struct option_row ask_get_options[];   /* also with --prefix and --keys-only */

/* An open client, and how it sends its requests. */
struct asking {
    struct raft_client *client;
    struct client_id id;
    enum raft_read_kind kind;
    bool is_never_false; /* A refusal may end with EXIT_FALSE: it tells nothing about the data. */
    struct raft_watch *watch;         /* for --trace; nullptr = the steps are not printed */
    struct raft_client_target target; /* --via and --at; the sender adds the timeout */
};

/* A verb of `bank` or `queue`. */
struct ask_verb {
    const char *name;  /* nullptr ends a table */
    int op;            /* of the app */
    int args;          /* number of arguments */
    const char *takes; /* describes them for an error message: "a topic" */
    bool reads;
};

/* Returns the verb in the first argument, and checks the number of the other ones. */
const struct ask_verb *ask_find_verb(const struct call *call, const struct ask_verb *verbs);

/* If the cluster runs a server such as etcd, refuses a verb that its recipe lacks: put, get, cas.
 */
void ask_check_recipe(struct call *call, const char *verb);

/* Prepares a change or a read (--stale: a stale one). */
void ask_open(struct call *call, bool changes, struct asking *asking);

/* Sends a command. answer->result is valid until the next request. It has at least one byte, unless
 * the app is embedded. */
void ask(struct call *call, struct asking *asking, struct raft_span command,
         struct raft_client_answer *answer);

/* Returns the exit code after a result was printed: `code`, or EXIT_UNKNOWN if the output of a
 * success is lost. EXIT_FALSE would mean "no such key", "no message" or "not done". */
int ask_check_output(const struct call *call, const struct asking *asking, int code);

void ask_close(struct asking *asking);

/* Opens one more client to the nodes of the view; id nullptr = a new one. Complains when it fails.
 */
int ask_open_client(struct call *call, const struct client_id *id, struct raft_client **client);

/* Sends a change (RAFT_READ_NOT) or a read, and prints nothing. */
void ask_send(struct raft_client *client, struct raft_span command, enum raft_read_kind kind,
              const struct raft_client_target *target, struct raft_client_answer *answer);

/* Prints why a request has no result, and returns the exit code. `only` is the node of --at. */
int ask_explain(struct call *call, raft_id only, const struct raft_client_answer *answer);

enum { ASK_REASON_BYTES = 368 };

/* Writes why a request has no result. The text may contain any bytes that a node has sent. */
void ask_describe_failure(const struct raft_client_answer *answer, char text[ASK_REASON_BYTES]);

/* Returns the bytes of a text, without its zero. */
struct raft_span ask_span(const char *text);

/* Refuses a part of a command that is too short or too long. */
void ask_check(const struct call *call, const char *what, struct raft_span part, size_t min,
               size_t max);

/* Returns the bytes of an argument, or for the word - those of stdin. The buffer has one byte more
 * than the limit, to detect longer input. */
struct raft_span ask_input(const struct call *call, const char *argument, char *buffer,
                           size_t bytes);

/* Reports an applied change with print_seq(): "what  n5 index 2 term 1  seq 78". */
void ask_done(const struct call *call, const struct raft_client_answer *answer, const char *what);

/* Adds bytes as a JSON string. Invalid UTF-8 becomes U+FFFD there, and KEY_base64 is then added
 * with the exact bytes. */
void ask_add_bytes(struct raft_json *json, const char *key, struct raft_span bytes);
/* Adds only KEY_base64. */
void ask_add_base64(struct raft_json *json, const char *key, struct raft_span bytes);

/* Like ask_add_bytes(), but adds null if bytes.data is nullptr. */
void ask_add_result(struct raft_json *json, const char *key, struct raft_span bytes);

/* Adds the node that answered, and the index, term and seq. */
void ask_add_place(const struct call *call, const struct raft_client_answer *answer,
                   struct raft_json *json);

/* Returns whether the nodes are embedded in a program whose recipe describes its own port. */
bool ask_has_service(const struct raft_view *view);
/* Returns whether the requests of this command go to the own port of an embedding program. Those of
 * `call` and `ask` always go to its node. */
bool ask_uses_service(const struct call *call);
/* Returns the app whose commands this command must send. */
const char *ask_find_app(const struct call *call);

/* The part of a command's `check` that concerns --at and --via. */
void ask_check_nodes(struct call *call);

/* Returns the running node that leads the highest term; 0 = none. Any thread may call this. */
raft_id ask_find_leader(const struct call *call);

#endif
