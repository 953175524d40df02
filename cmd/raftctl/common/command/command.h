/* SPDX-License-Identifier: MIT
 *
 * A struct command has the names, arguments, options and help of a command, and the function that
 * runs it. Commands are defined in the files cmd_*.c and declared in WING_commands.h, and
 * commands.c lists them. Help, completion and the test of the manual read the same list.
 *
 * A call is one run of a command. After call_open() it has the cluster's status table in shared
 * memory (the "table") and a copy of the table's contents (the "view").
 *
 * The dispatcher (command_line.c) calls a command's `check`, and then its `run`. To find out
 * whether a line is valid, the advice "rehearses" it: a child process stops after `check`, or
 * silently at the first error or warning.
 *
 * An error is printed where it is found: "raftctl: COMMAND: what, why, what to do". If the command
 * cannot go on, fatal() ends the program there. A function that returns an exit code leaves this
 * choice to its caller, which mostly writes `must(call_open(call, false));`.
 */
#ifndef RAFTCTL_COMMAND_H
#define RAFTCTL_COMMAND_H

#include "base/text.h"
#include "command/options.h"
#include "control/exits.h"
#include "spec/paths.h"
#include "spec/spec.h"
#include "view/target.h"
#include "view/view.h"
#include "json/json.h"

struct call;

constexpr int REAL_RATE_PPM = 1000000; /* view->rate if the cluster's clock runs at normal speed */

/* In the environment of a command under `exec`: the name of the client. */
#define CLIENT_VARIABLE "RAFTCTL_CLIENT"

enum command_flags {
    COMMAND_HIDDEN = 1 << 0,         /* internal: not in help, completion or man page */
    COMMAND_NO_CLUSTER = 1 << 1,     /* does not look at a cluster: no name is chosen for it */
    COMMAND_OPTIONLESS = 1 << 2,     /* its arguments are left as they are (conditions, for one) */
    COMMAND_SIGNALS = 1 << 3,        /* -9 and -TERM stand for -s 9 and -s TERM */
    COMMAND_NO_JSON = 1 << 4,        /* what it prints is for people or shells: --json is refused */
    COMMAND_NO_SCRIPT = 1 << 5,      /* a script of `raftctl run` must not use it */
    COMMAND_ANY_VERSION = 1 << 6,    /* works too for a cluster that another version started */
    COMMAND_TARGETS = 1 << 7,        /* its arguments are targets, which it gets as one: "n3,n4" */
    COMMAND_OWN_NODES = 1 << 8,      /* needs raftctl's own nodes: a user's program cannot do it */
    COMMAND_ASKS_LEADER = 1 << 9,    /* also for a connected cluster whose leader takes requests */
    COMMAND_CLIENTS = 1 << 10,       /* its targets may name the clients of `exec` */
    COMMAND_PASSES_WORDS = 1 << 11,  /* words after its targets and `--` are for the nodes */
    COMMAND_JUDGES = 1 << 12,        /* gives a verdict, which a test must not lose */
    COMMAND_RANDOM_FAULTS = 1 << 13, /* injects faults under its own clients until it is stopped */
    COMMAND_FAULT_RULES = 1 << 14,   /* changes the list of faults in the status table */
    COMMAND_LOADS = 1 << 15,         /* writes many keys of its own choice */
    COMMAND_PRINTS_VALUE = 1 << 16,  /* scripts use its output as a value */
    COMMAND_GRACE = 1 << 17,         /* stops nodes, and --timeout is their grace period */
    COMMAND_STOPS_CLUSTER = 1 << 18, /* does not need its cluster afterwards */
    COMMAND_READS_NAME = 1 << 19     /* may learn the name of its cluster only from a file */
};

/* The headings of `raftctl help`. */
enum command_group {
    GROUP_CLUSTERS,
    GROUP_NODES,
    GROUP_TOOLS,
    GROUP_FAULTS,
    GROUP_WATCH,
    GROUP_DATA,
    GROUP_TIME,
    GROUP_NONE /* not listed */
};

/* An option that a command accepts, but never uses if it has neither `with` nor `without`. */
struct ignored_option {
    const char *name;    /* nullptr = none */
    const char *with;    /* it is ignored if this option is given */
    const char *without; /* it is ignored unless this option is given */
};

struct command {
    const char *name;
    const char *alias; /* nullptr = none */
    enum command_group group;
    const char *summary; /* at most 60 characters, no full stop */
    const char *usage;   /* its arguments: "[N]", "TARGET" */
    const char *details; /* for `help COMMAND` and raftctl(1); see man/tools/update */
    const struct option_row *options;
    const char *completes; /* what its first argument is: "targets", "nodes", .. or a list "a|b" */
    const char *completes_rest; /* and those after it; nullptr = nothing to offer */
    const char *app;            /* the state machine that it needs; nullptr = any */
    unsigned flags;
    struct ignored_option ignores;
    int args_min;
    int args_max; /* -1 = any number */
    /* Ends the program if the arguments or options are wrong. It changes nothing and opens no
     * cluster; see arguments.h. nullptr: the advice suggests only the command's name. */
    void (*check)(struct call *call);
    int (*run)(struct call *call);
};

static inline bool command_has(const struct command *command, enum command_flags flag)
{
    return (command->flags & flag) != 0;
}

/* The argv[0] with which `test` runs `up`. Unlike a variable, it does not reach the nodes. */
#define PROGRAM_OF_TEST "raftctl-test-up"

struct call {
    const struct command *command;
    struct options options; /* the command's and the global ones */
    int argc;               /* arguments */
    const char *const *argv;
    char typed[RAFT_SHM_DETAIL]; /* the command as a person typed it, for the event line */
    bool json;
    bool quiet;
    bool verbose;
    bool colour;       /* on stdout */
    bool starts_test;  /* `test` runs this `up`, so the messages speak of `test` */
    bool is_rehearsal; /* then `view` has the stored nodes, as if all ran, and `paths` is empty */

    /* For a command on nodes such as etcd/n1, `paths` is that of the needed cluster. */
    const char *need;  /* "etcd"; nullptr = the command is not redirected */
    uint64_t need_seq; /* of the command's event in the application, which it prints as its own */
    bool has_more_targets; /* in another cluster, where --wait applies instead */
    bool is_part;          /* of a command that prints the result itself */
    struct raft_paths paths;
    struct raft_shm *shm;
    struct raft_view *view;   /* of call_open or call_refresh */
    struct raft_json *answer; /* of must_send_to_supervisor, must_send_to_node or try_supervisor */
};

/* -- the list of commands (commands.c, command_find.c) -- */
extern const struct command *const commands[];
extern const uint32_t commands_count;

/* The words for several nodes: all, leader, .. (cmd_names.c). */
extern const char *const target_words[];
extern const uint32_t target_words_count;
extern const struct option_row global_options[];

/* Finds a command by name or alias; nullptr if there is none. */
const struct command *command_find(const char *name);
/* Returns the index of the first word after the global options; 0 if one of those is invalid. */
int command_find_word(int argc, char *const *argv);
/* Finds a command of two words, such as "bench failover". It is hidden in the lists of commands. */
const struct command *command_find_verb(const struct command *command, const char *verb);

/* Turns the first word like -9 or -TERM into -s9 or -sTERM, as kill(1) accepts it. */
void translate_signal(int argc, char **argv);

const char *signal_name(int signal); /* "KILL" for SIGKILL; nullptr for an unknown number */

/* Suggests a command for an unknown word: by the words of other tools ("set": "put"), else by the
 * most similar name. nullptr: none is similar. */
const char *command_nearest(const char *word);

/* Writes what follows "no command WORD": that suggestion, or how to list the commands. */
void command_describe_unknown(const char *word, char *text, size_t bytes);

/* -- the end of the program (ending.c) -- */

/* Suggests a command line after an error. It knows all commands, so it lies above this folder. */
struct advisor {
    void (*prepare)(const struct call *call, int argc, char *const *argv);
    void (*print)(int code, const char *complaint);
    bool (*has_suggestion)(void);
};

/* Keeps the call and the words of the command line for end_program(). */
void ending_prepare(const struct call *call, int argc, char *const *argv,
                    const struct advisor *advisor);

/* Returns whether a usage error would be followed by a suggested command line. */
bool ending_has_suggestion(void);

/* Keeps the latest error message, which end_program() may record for a test. */
void ending_note_complaint(int code, const char *text);

/* Writes the rest of the output and exits. Memory need not be freed before. */
[[noreturn]] void end_program(int code);

/* Complains and ends the program: fatal(call, code, format, ..). */
#define fatal(...) end_program(complain(__VA_ARGS__))

/* Ends the program if a function has complained and returned this exit code. */
static inline void must(int code)
{
    if (code != EXIT_DONE) {
        end_program(code);
    }
}

/* Ends the program if a function of lib/ has failed and written this message. */
void must_succeed(const struct call *call, enum raft_error error, const char *message);

/* -- what commands share (call.c) -- */

/* Prints "raftctl: VERB: sentence" to stderr and returns code. */
[[gnu::format(printf, 3, 4)]]
int complain(const struct call *call, int code, const char *format, ...);

/* Prints a notice to stderr unless -q or --json is given. */
[[gnu::format(printf, 2, 3)]]
void say(const struct call *call, const char *format, ...);

/* Prints a warning to stderr, also with --json. Prints nothing with -q. In a script, `run` prints
 * it, because `expect` and `let` read the command's stderr too. */
[[gnu::format(printf, 2, 3)]]
void call_warn(const struct call *call, const char *format, ...);

/* Says that the cluster is frozen, unless the dashboard runs this command and shows that itself. */
void say_frozen(const struct call *call, const char *advice);

/* Returns the exit code for an error of lib/. */
int exit_of(enum raft_error error);

/* Ends the program if the assertion with this text failed for lack of memory or descriptors. */
void end_without_memory(const char *text);

/* The exit code for an errno of a file that was to be written. */
int exit_of_errno(int number);

const char *exit_text(int code); /* what an exit code means */

/* Makes this the cluster of the call: sets call->paths. */
int call_choose(struct call *call, const char *name);

/* Returns whether the cluster of this call has a stored description. If not, errno says why. */
bool call_exists(const struct call *call);

/* Complains that the cluster does not run, and returns EXIT_NOT_RUNNING. */
int call_stopped(const struct call *call);

/* Reads the stored description of the cluster. Complains when it cannot. */
int call_spec(const struct call *call, struct raft_spec *spec);

/* Returns a JSON object for users. It begins with the name of its schema and, unless nullptr, of
 * its cluster. */
struct raft_json *new_object(const char *schema, const char *cluster);

/* Prints a JSON object on one line and frees it. */
void print_object(struct raft_json *json);

/* A short name for the many texts that commands build. */
#define append(...) raft_text_append(__VA_ARGS__)

/* Maps the table and reads the view. Complains if the cluster does not exist or, unless
 * stopped_is_fine, does not run. With stopped_is_fine and no table, call->view is nullptr. If
 * another version wrote the table, commands with COMMAND_ANY_VERSION get a view without a table
 * (raft_view_probe); others are refused. */
int call_open(struct call *call, bool stopped_is_fine);

/* Complains unless the open cluster runs raftctl's own nodes. */
int call_own_nodes(const struct call *call);

/* Ends the program if the cluster has embedded nodes: the command would need to know their app. */
void call_refuse_embedded(const struct call *call);

/* Ends the program if the open cluster cannot be frozen: it runs a program of the user, and the
 * cluster file or the system does not allow to control the program's clock. */
void call_stoppable(const struct call *call);
/* The test behind it. False: `why` has a sentence that says why the clocks are not controlled. */
bool call_controls_clocks(const struct call *call, char *why, size_t why_bytes);

/* Reads call->view again from the open table. */
void call_refresh(struct call *call);

/* Returns whether the supervisor or any node runs. */
bool view_runs(const struct raft_view *view);

/* Resolves a target against the view; prints nodes that were chosen at random. */
int call_target(const struct call *call, const char *text, struct raft_target *target);

/* Resolves a target that must be one node. */
int call_node(const struct call *call, const char *text, raft_id *id);

/* Runs call_open(), then call_node() for the first argument. */
int call_open_node(struct call *call, raft_id *id);

/* Finds a node of a stopped cluster. Only a target like "n1" or "1" works then. */
int call_stored_node(const struct call *call, const struct raft_spec *spec, const char *text,
                     raft_id *id);

/* Asks a question on the terminal unless --yes is given. Without a yes it ends the program. */
[[gnu::format(printf, 2, 3)]]
void call_confirm(const struct call *call, const char *format, ...);

/* Returns --timeout in milliseconds. */
uint32_t call_timeout(const struct call *call, uint32_t fallback_ms);

/* Returns --for in milliseconds; 0 = no limit. Warns if the user gave 0. */
uint64_t call_duration(const struct call *call);

/* Warns of each typed option that a mode does not use. The names have blanks between them. */
void call_warn_ignored(const struct call *call, const char *mode, const char *names);

void call_close(struct call *call);

/* Returns the names of the nodes, such as "n1, n2". */
struct raft_nodes_text names_of(const struct raft_target *target);

/* -- requests to the supervisor and to nodes (request.c) -- */

/* Sends a request to the supervisor; starts a new one if it is dead and a node lives. Complains
 * when it fails. The caller frees the answer; the request is freed here. */
int send_to_supervisor(struct call *call, struct raft_json *request, uint32_t timeout_ms,
                       struct raft_json **answer);

/* Returns whether the supervisor still accepts requests. If it is exiting, waits for its end. */
bool supervisor_serves(struct call *call);

/* Returns whether the supervisor of the view runs, but its socket has been removed. */
bool supervisor_lacks_socket(const struct call *call);

/* Waits until the supervisor that the view shows has ended, for 10 seconds at most. */
void await_supervisor_end(const struct call *call);

/* Sends a request to the socket of a node; complains at once if it is paused or down. */
int send_to_node(struct call *call, raft_id id, struct raft_json *request, uint32_t timeout_ms,
                 struct raft_json **answer);

/* The same two for a command that cannot go on without the answer. They return call->answer, which
 * is valid until the next request. */
struct raft_json *must_send_to_supervisor(struct call *call, struct raft_json *request,
                                          uint32_t timeout_ms);
struct raft_json *must_send_to_node(struct call *call, raft_id id, struct raft_json *request,
                                    uint32_t timeout_ms);

/* Sends a request once and frees it. Prints nothing and starts no supervisor. After an error
 * call->answer is nullptr. */
enum raft_error try_supervisor(struct call *call, struct raft_json *request, uint32_t timeout_ms);

/* Returns --timeout for a request to the supervisor: at most a day, and never 0, which would mean
 * the supervisor's default. */
uint32_t request_timeout(const struct call *call, uint32_t fallback_ms);

/* Returns {"verb": verb, "text": what was typed, "pid": of this process}. */
struct raft_json *request_new(const struct call *call, const char *verb);

/* If this process has sent a request, enters an exit code in the ledger of that run. A command has
 * its event before its result is known, so a failed one does that under this key, with its pid. */
void request_tell_run(const char *key, int code, const char *text);
#define REQUEST_FAILURE_KEY "command:%lld"

/* Adds "nodes": [ids]. */
void request_add_nodes(struct raft_json *request, const struct raft_target *target);

/* Prints "what  seq N", only N with -q, nothing with --json. A script gets N as $seq. */
void print_seq(const struct call *call, const char *what, uint64_t seq);

/* Prints the result of a change: "what  seq N", JSON with --json, only the seq with -q. answer
 * nullptr: there was nothing to change, and seq is null. */
[[gnu::format(printf, 4, 5)]]
void print_change(const struct call *call, const struct raft_json *answer,
                  const struct raft_target *target, const char *format, ...);

#endif
