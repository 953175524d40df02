/* SPDX-License-Identifier: MIT
 *
 * A recipe: the keys of a cluster file that say how to run a third-party server such as etcd, and
 * how to query its state and its data. raftctl-recipes(7) describes them. A "step" is one request
 * to the server, and its "rules" extract values from the answer. A "probe" is a step that asks for
 * the Raft state.
 *
 * A cluster stores `run` as spec->program and the other keys as spec->recipe. That is JSON, with
 * line breaks so that each value has the same line number as in the file. A recipe without `run`
 * describes servers that run elsewhere. Host and ports of a server are in raft_spec_node.server;
 * the other endpoints of that node belong to raftserver.
 *
 * "Words" are placeholders in braces, such as {port}. They are replaced unless they follow a $.
 * Other braces are text. The key and the values of a client are escaped for the place where they
 * stand. Where there is no safe way to do that, the request is refused.
 *
 * A step of `setup` can "keep" values of its answer, such as a token. Each is a file in the folder
 * that all nodes share, and the word {setup.NAME} reads it. A step that needs such a value waits
 * for it, and a header that needs it is omitted until then. An interrupted `setup` runs again, but
 * skips the steps whose values are kept. Each of its steps goes to the first node, and then to the
 * leader if that node refuses it. After a timeout the step may have run, so it stays with the same
 * node. After a redirect (HTTP 307 or 308) that `ok` does not match, the other nodes are tried.
 *
 * Without `step_env`, the steps `backup` and `restore` take that key from a bundled recipe with
 * the same `package` and `backup`. Without `once`, "wire: etcd" implies --force-new-cluster. If a
 * node that was started with such a flag leads without some members, and none of those runs, a
 * recipe with `removed` drops them.
 */
#ifndef RAFT_SPEC_RECIPE_H
#define RAFT_SPEC_RECIPE_H

#include <limits.h>

#include "base/span.h"
#include "base/words.h"
#include "spec/spec.h"

enum {
    RAFT_RECIPE_STEPS_MAX = 6,
    RAFT_RECIPE_PAIRS_MAX = 16,
    RAFT_RECIPE_HEADERS_MAX = 8,
    RAFT_RECIPE_KEPT_MAX = 8,
    RAFT_RECIPE_VALUE_BYTES = 4096, /* of a kept one, with its NUL */
    RAFT_RECIPE_TEXT_BYTES = 1024,
    RAFT_RECIPE_RULE_BYTES = 256
};

#define RAFT_RECIPE_SHARED_FOLDER "nodes-shared" /* beside the folders of the nodes */
#define RAFT_RECIPE_GOSSIP_KEY    "gossip.key"   /* in that folder */
#define RAFT_RECIPE_HELPER_LOG    "helper.log"   /* in the same place */

#define RAFT_RECIPE_BUNDLED "../share/raftctl/recipes" /* relative to the installed programs */

#define RAFT_RECIPE_LOGIN     "{login}"          /* in a header */
#define RAFT_RECIPE_IN_SHARED "{shared_folder}/" /* may begin a path of `tls` */

#define RAFT_RECIPE_NO_GRPC_TLS                                                                    \
    "a grpc step cannot use TLS; use a command step, or a port without TLS"

/* With has_rest: a put command that follows this byte is sent as the HTTP request PUT /KEY, with
 * the value as its body. */
enum { RAFT_RECIPE_REST_MARK = 0xff };

enum { RAFT_RECIPE_LIST_MS = 60000, RAFT_RECIPE_HASH_MS = 30000 }; /* the limits of these steps */

/* What is read from an answer, by a JSON path (".a.0.b") or a regular expression. */
#define RAFT_RECIPE_PROBE_RULES(X)                                                                 \
    X(ROLE, "role", "finds the node's role.")                                                      \
    X(TERM, "term", "finds the node's term.")                                                      \
    X(LEADER, "leader", "finds the leader's name or address.")                                     \
    X(COMMIT, "commit", "finds the commit index.")                                                 \
    X(APPLIED, "applied", "finds the applied index.")                                              \
    X(DIGEST, "digest", "finds a hash of the state at the applied index of this response.")        \
    X(VOTERS, "voters", "finds the voters' names, in the form that leader has.")                   \
    X(LEARNERS, "learners", "finds the names of the members without a vote.")                      \
    X(CLUSTER, "cluster", "finds a value that only the nodes of this cluster share.")              \
    X(NEW_GROUP, "new_group", "matches the line with which the server creates its Raft group.")    \
    X(UNHEALTHY, "unhealthy", "finds the reason why the server calls itself unhealthy.")           \
    X(VERSION, "version", "finds the version of the server's program.")                            \
    X(SELF, "self", "finds the node's own name, in the form that leader has.")
#define RAFT_RECIPE_CLIENT_RULES(X)                                                                \
    X(OK, "ok", "matches if the request succeeded.")                                               \
    X(VALUE, "value", "finds the value for get, or each value for list.")                          \
    X(MISSING, "missing", "matches if the key does not exist.")                                    \
    X(DIFFERS, "differs", "matches if cas found a different value.")                               \
    X(REFUSED, "refused", "matches if the request did not and never will take effect.")            \
    X(ERROR, "error", "finds the message for a request that had no effect and would fail again.")
#define RAFT_RECIPE_OTHER_RULES(X)                                                                 \
    X(REVISION, "revision", "finds the number of the newest change of the node's data.")           \
    X(BASIS, "basis", "finds a value that two hashes must share to be comparable.")                \
    X(WHEN, "when", "matches a response that asks for a login, and whose request had no effect.")

enum raft_recipe_rule {
#define X(name, text, purpose) RAFT_RECIPE_##name,
    RAFT_RECIPE_PROBE_RULES(X) RAFT_RECIPE_CLIENT_RULES(X) RAFT_RECIPE_OTHER_RULES(X)
#undef X
        RAFT_RECIPE_RULES
};

/* The steps of `raftctl member`. They name their subject with words such as {member.id}. */
#define RAFT_RECIPE_MEMBER_STEPS(X)                                                                \
    X(ADD, "add", "The step that adds a member; with a promote step, as a learner.")               \
    X(PROMOTE, "promote", "The step that turns a learner into a voter.")                           \
    X(LEAVE, "leave", "The step that a running member gets before it is removed.")                 \
    X(REMOVE, "remove", "The step that removes a member.")                                         \
    X(LOOKUP, "lookup", "The step that asks the leader for {member.self}.")

enum raft_recipe_member_step {
#define X(name, text, purpose) RAFT_RECIPE_##name,
    RAFT_RECIPE_MEMBER_STEPS(X)
#undef X
        RAFT_RECIPE_MEMBER_STEPS_COUNT
};

enum raft_recipe_source {
    RAFT_RECIPE_NONE, /* the recipe has no such step */
    RAFT_RECIPE_HTTP,
    RAFT_RECIPE_GRPC,
    RAFT_RECIPE_NETRPC,
    RAFT_RECIPE_TCP,
    RAFT_RECIPE_COMMAND,
    RAFT_RECIPE_SESSION, /* a command that stays alive, and answers each line of `send` */
    RAFT_RECIPE_FILE     /* probes only; "log" is the output of the program */
};

/* How a probe's response holds the term and the indexes. */
enum raft_recipe_numbers { RAFT_RECIPE_DIGITS, RAFT_RECIPE_LITTLE_ENDIAN, RAFT_RECIPE_BIG_ENDIAN };

/* One request to a server. A text that is not given is "". */
struct raft_recipe_step {
    enum raft_recipe_source source;
    uint32_t line;                       /* in the cluster file */
    char target[RAFT_RECIPE_TEXT_BYTES]; /* the text of its source, such as http */
    char body[RAFT_RECIPE_TEXT_BYTES];
    char send[RAFT_RECIPE_TEXT_BYTES];
    char until[RAFT_RECIPE_RULE_BYTES]; /* tcp: a regular expression that ends the answer */
    char rules[RAFT_RECIPE_RULES][RAFT_RECIPE_RULE_BYTES];
    bool is_base64; /* the value of get */
    enum raft_recipe_numbers numbers;
};

/* Returns whether a step makes a remote call, whose body and response are shown as JSON. */
static inline bool raft_recipe_is_rpc(const struct raft_recipe_step *step)
{
    return step->source == RAFT_RECIPE_GRPC || step->source == RAFT_RECIPE_NETRPC;
}

/* Returns whether the target of a step is the command line of a client program. */
static inline bool raft_recipe_runs_program(const struct raft_recipe_step *step)
{
    return step->source == RAFT_RECIPE_COMMAND || step->source == RAFT_RECIPE_SESSION;
}

/* Steps that run in this order. Each is repeated until its rule `ok` matches. */
struct raft_recipe_sequence {
    uint32_t count;
    struct raft_recipe_step steps[RAFT_RECIPE_STEPS_MAX];
};

struct raft_recipe_kept {
    char name[32];
    char rule[RAFT_RECIPE_RULE_BYTES];
    uint32_t step; /* of `setup`, whose answer has it */
};

/* Maps names to texts. For `files`: a file name to its contents. For `roles`: the server's name of
 * a role to "leader", "follower" or "candidate". For `env`: a variable to its default value. */
struct raft_recipe_pairs {
    uint32_t count;
    struct {
        char name[RAFT_RECIPE_RULE_BYTES];
        char text[4 * RAFT_RECIPE_TEXT_BYTES];
    } list[RAFT_RECIPE_PAIRS_MAX];
};

/* The step `backup` or `restore`. It is always a command, which raftctl runs itself. */
struct raft_recipe_tool {
    struct raft_recipe_step step;
    bool is_offline; /* restore: it makes the data of one node, not through a running server */
};

/* How `up` creates a cluster that an application needs. 0 and "" mean that it is not given. */
struct raft_recipe_need {
    char name[RAFT_SPEC_NEED_NAME_MAX + 1];
    char like[64];
    char file[PATH_MAX]; /* absolute */
    uint32_t nodes;
};

/* Lists of flags and keys, with blanks, that can lead outside the cluster (confine.h). */
struct raft_recipe_confine {
    bool is_given;
    char paths[RAFT_RECIPE_TEXT_BYTES];
    char addresses[RAFT_RECIPE_TEXT_BYTES];
    char settings[RAFT_RECIPE_RULE_BYTES];  /* these load settings, which the lists apply to */
    char unchecked[RAFT_RECIPE_RULE_BYTES]; /* these load settings that cannot be checked */
};

enum raft_recipe_wire { RAFT_RECIPE_AUTO, RAFT_RECIPE_BYTES, RAFT_RECIPE_ETCD };

/* A server with stops_children waits for its own processes, so only it learns how they end. */
#define RAFT_RECIPE_UNSEEN_CRASHES                                                                 \
    "raftctl does not see crashes of the server's child processes; look for them in the nodes' "   \
    "logs"

/* It is large, and owns no memory. */
struct raft_recipe {
    char each[RAFT_RECIPE_TEXT_BYTES];     /* the text for one node in {all} and {peers} */
    char join[RAFT_RECIPE_RULE_BYTES];     /* the separator between these texts */
    char helper[RAFT_RECIPE_TEXT_BYTES];   /* a command that runs once for the whole cluster */
    char client[RAFT_RECIPE_RULE_BYTES];   /* the address for a node's clients */
    char package[RAFT_RECIPE_RULE_BYTES];  /* how to install the server */
    char tuning[RAFT_RECIPE_RULE_BYTES];   /* a sentence: which timeouts are not the server's own */
    char notice[RAFT_RECIPE_RULE_BYTES];   /* a sentence that `up` prints */
    char add_args[RAFT_RECIPE_TEXT_BYTES]; /* follow the command of a node that is no founder */
    char removed[RAFT_RECIPE_RULE_BYTES];  /* matches the last output of a removed server */
    char identity[17]; /* with has_rest: the cluster's id, which each request names */
    /* "NAME: VALUE" for each request by HTTP; "" = none. They may be secrets. */
    char headers[RAFT_RECIPE_HEADERS_MAX][4 * RAFT_RECIPE_TEXT_BYTES];
    /* Absolute paths, or ones that begin with {shared_folder}; "" = not given. */
    char tls_ca[RAFT_RECIPE_TEXT_BYTES];
    char tls_cert[RAFT_RECIPE_TEXT_BYTES];
    char tls_key[RAFT_RECIPE_TEXT_BYTES];
    struct raft_recipe_pairs files;
    struct raft_recipe_pairs roles;
    struct raft_recipe_pairs env;
    struct raft_recipe_pairs client_env;         /* for the programs of steps, and `port --env` */
    uint16_t base_ports[RAFT_SPEC_SERVER_PORTS]; /* of the first node; 0 = not given */
    enum raft_recipe_wire wire;
    bool taps_traffic;    /* wire: auto, for servers that run here */
    bool reads_traffic;   /* .. and their Raft state comes from it, because no probe shows that */
    bool is_etcd;         /* wire: etcd */
    bool has_udp;         /* udp: true */
    bool has_rest;        /* the servers are raftnodes; only `connect` writes this key */
    bool is_linearizable; /* reads: linearizable */
    bool is_hexadecimal;  /* radix: 16 */
    bool all_vote;
    bool auto_join;        /* a new server joins by itself, before any add step */
    bool forwards_changes; /* a follower passes a step for members on to the leader */
    bool stop_before_remove;
    bool stops_children; /* only the first process gets SIGTERM */
    bool sync_at_up;
    bool owner_only;
    bool refuses_root;
    struct raft_recipe_exit {
        bool has_code;
        uint32_t code;
        char log[RAFT_RECIPE_RULE_BYTES]; /* a regular expression; "" = any output */
    } intended_exit;                      /* without either part, no exit is intended */
    uint32_t needs_count;                 /* 0 = it is no application */
    struct raft_recipe_need needs[RAFT_SPEC_NEEDS_MAX];
    uint32_t stop_code; /* the exit code of an orderly stop; 0 = the usual ones */
    uint32_t max_nodes; /* 0 = the server has no limit of its own */
    /* Prefixes of the variables that the server does not get, with blanks. */
    char ignore_env[RAFT_RECIPE_RULE_BYTES];
    char concatenate[RAFT_RECIPE_RULE_BYTES]; /* the spellings of one flag, with blanks */
    char fixed[RAFT_RECIPE_TEXT_BYTES];       /* flags that must not change, with blanks */
    char once[RAFT_RECIPE_RULE_BYTES];        /* flags that apply to one start only, with blanks */
    char discard[RAFT_RECIPE_RULE_BYTES];     /* a file that is deleted before each start */
    char step_env[RAFT_RECIPE_TEXT_BYTES];    /* patterns of variables, with blanks */
    bool has_step_env;                        /* the programs of steps get only those variables */
    /* Flags and variables that the user cannot give to the server, with blanks. */
    char refused_names[RAFT_RECIPE_TEXT_BYTES];
    char refusal[RAFT_RECIPE_RULE_BYTES]; /* the reason */
    struct raft_recipe_confine confine;
    struct raft_recipe_tool backup, restore;
    struct raft_recipe_step before_start; /* a command, for one node at a time */
    struct raft_recipe_step login;        /* finds the value of RAFT_RECIPE_LOGIN */
    uint32_t probes_count;
    struct raft_recipe_step probes[RAFT_RECIPE_STEPS_MAX];
    struct raft_recipe_step put, get, cas, list;
    struct raft_recipe_step snapshot, transfer;
    struct raft_recipe_step hash, position; /* compare the replicas on request */
    struct raft_recipe_step members[RAFT_RECIPE_MEMBER_STEPS_COUNT];
    struct raft_recipe_sequence setup;       /* once for the cluster */
    struct raft_recipe_sequence after_start; /* at each node */
    uint32_t kept_count;
    struct raft_recipe_kept kept[RAFT_RECIPE_KEPT_MAX];
};

/* Parses spec->recipe. Messages name `file` and the line. A cluster without a recipe gets an empty
 * one. */
enum raft_error raft_recipe_read(const struct raft_spec *spec, const char *file,
                                 struct raft_recipe *recipe, char *message, size_t message_bytes);

/* Does the same without a message. Returns nullptr for an invalid recipe, which is reported where
 * it is used. The caller frees the result. */
struct raft_recipe *raft_recipe_peek(const struct raft_spec *spec);

/* Returns what the nodes of a cluster cannot do, as a mask of shm/node_kinds.h. */
uint32_t raft_recipe_lacks(const struct raft_spec *spec);

/* Whether the ports of the servers and the helper refuse all users but the owner and root. */
static inline bool raft_recipe_admits_only_owner(const struct raft_recipe *recipe,
                                                 const struct raft_spec *spec)
{
    return recipe->owner_only && !spec->http_open;
}

/* Writes {gossip_key} into the shared folder, unless it is there. False: errno and `path`. */
[[nodiscard]] bool raft_recipe_make_gossip_key(const char *node_folder, char path[PATH_MAX]);

/* Whether the recipe has the field `tls`. */
bool raft_recipe_has_tls(const struct raft_spec *spec);

/* Whether the nodes exchange etcd's messages without TLS. */
bool raft_recipe_shows_etcd(const struct raft_recipe *recipe);

/* Whether the recipe has "wire: etcd". */
bool raft_recipe_is_etcd(const struct raft_spec *spec);

/* Returns the step that carries out the command of this name, even if the recipe lacks it. nullptr
 * = no step stands for that command. */
const struct raft_recipe_step *raft_recipe_find_action(const struct raft_recipe *recipe,
                                                       const char *name);

static inline uint32_t raft_recipe_nodes_max(const struct raft_recipe *recipe)
{
    return recipe->max_nodes != 0 ? recipe->max_nodes : RAFT_NODES_MAX;
}

/* Returns whether the Raft group may be created again, so that its terms repeat. */
bool raft_recipe_has_new_group(const struct raft_recipe *recipe);

bool raft_recipe_has_digest(const struct raft_recipe *recipe);

/* Returns the first probe that has this rule, or nullptr. */
const struct raft_recipe_step *raft_recipe_find_probe(const struct raft_recipe *recipe,
                                                      enum raft_recipe_rule rule);
bool raft_recipe_has_rule(const struct raft_recipe *recipe, enum raft_recipe_rule rule);

/* Returns the key of a step, such as "add". */
const char *raft_recipe_member_step_name(enum raft_recipe_member_step step);
/* Returns whether `raftctl member` can add or remove a node. */
bool raft_recipe_changes_members(const struct raft_recipe *recipe);

/* Returns whether the transfer step names the new leader, with a word such as {to.id}. */
bool raft_recipe_names_successor(const struct raft_recipe *recipe);

/* Returns whether the recipe passes the cluster's timing to its servers, with the word
 * {election_timeout_ms}. Otherwise the timing only describes them. */
bool raft_recipe_takes_timing(const struct raft_spec *spec);
bool raft_recipe_takes_heartbeat(const struct raft_spec *spec); /* with {heartbeat_ms} */
/* Returns the shortest raft_recipe_node_timeout() of all nodes. */
raft_time raft_recipe_election_timeout(const struct raft_spec *spec);
/* Returns whether the timing of such a cluster can change. It cannot if it is in `files`, which are
 * written only once. */
bool raft_recipe_can_change_timing(const struct raft_spec *spec);
/* Returns whether a flag or a variable of the user replaces a part of that timing. */
bool raft_recipe_is_timing_overridden(const struct raft_spec *spec);
/* Refuses a timing that the servers would get, but cannot take. */
enum raft_error raft_recipe_check_timing(const struct raft_spec *spec, char *message,
                                         size_t message_bytes);

/* Returns the key of a rule, such as "term". */
const char *raft_recipe_rule_name(enum raft_recipe_rule rule);

/* Returns whether a rule is a JSON path such as ".a.0". "." and ".*" are regular expressions. */
bool raft_recipe_is_path(const char *rule);

/* Returns the highest N of the words {port} to {portN} in a text; 0 if it has none. */
uint32_t raft_recipe_count_ports(const char *text);

/* Returns the port of the first node that base_port gives for {port} (kind 0), {port2} (kind 1) and
 * so on; 0 = none. */
uint32_t raft_recipe_base_port(const struct raft_recipe *recipe, uint32_t kind);

/* Returns whether a command line is that of a server: it has a port, or {all} or {peers} as an
 * argument. Inside an argument these two may be code, as in python3 -c. */
bool raft_recipe_marks_server(const char *program);
/* Returns whether raftctl tells the server its members. Otherwise it has a list of its own. */
bool raft_recipe_passes_members(const struct raft_spec *spec);

/* Returns the first word in a text that stands for a node or all nodes, as "{id}"; nullptr = none.
 */
const char *raft_recipe_find_node_word(const char *text);

/* Returns whether a text begins with any word other than {setup.NAME}. */
bool raft_recipe_begins_with_word(const char *text);
/* Returns whether a text has {request_number} or a length such as {key_bytes}. */
bool raft_recipe_has_request_word(const char *text);

/* Bits for the words that a text may have besides {port}, {id}, {index}, {count} and {host}. */
enum raft_recipe_place {
    RAFT_RECIPE_IN_NODE = 1,    /* {folder}, {shared_folder}, {helper_port}, {all}, {peers} */
    RAFT_RECIPE_IN_CLIENT = 2,  /* {key}, {value}, {old} and their Base64 forms */
    RAFT_RECIPE_IN_SEND = 4,    /* {body}, {bytes}, {random}, {hex:00} */
    RAFT_RECIPE_IN_MEMBER = 64, /* {member.id}, {member.port} and the like */
    RAFT_RECIPE_IN_TRANSFER = 8 /* {to.id}, {to.port} and the like */
};
/* False: the text has a word that is not allowed in this place, or seems mistyped. */
bool raft_recipe_check_words(const char *text, enum raft_recipe_place place, char *why,
                             size_t why_bytes);

/* What the words stand for. */
struct raft_recipe_words {
    const struct raft_recipe *recipe;
    const struct raft_spec *spec;
    const struct raft_spec_node *node; /* one of spec->nodes */
    const char *folder;                /* of the node */
    const struct raft_spec_node *to;   /* the new leader, or the member; nullptr = `node` */
    const char *to_self; /* its `self`; "" = unknown, nullptr = the step is only checked */
    struct raft_span key, value, old; /* of a client; old is what cas expects */
    const char *file;                 /* of `backup` and `restore`; nullptr = {file} is text */
    const char *once;                 /* further arguments for this start; nullptr or "" = none */
    uint64_t request_number;          /* counts the requests, for {request_number} */
    uint64_t revision;                /* of the step `hash`; 0 = the newest */
    /* These two are for a simulation, which has no shared folder and must repeat. */
    char (
        *kept)[RAFT_RECIPE_VALUE_BYTES]; /* the values of recipe->kept; nullptr = they are files */
    uint64_t random;                     /* {random}; 0 = it is drawn */
};

/* Makes the arguments of the server. False: message says why. Call raft_words_finish() in any
 * case. */
[[nodiscard]] bool raft_recipe_command(const struct raft_recipe_words *words,
                                       struct raft_words *command, char *message,
                                       size_t message_bytes);

/* The same for the helper. */
[[nodiscard]] bool raft_recipe_helper_command(const struct raft_recipe_words *words,
                                              struct raft_words *command, char *message,
                                              size_t message_bytes);

/* Returns the variables of `env` that the user has not overridden, as bits. */
uint32_t raft_recipe_select_variables(const struct raft_recipe_words *words);
/* Returns the election timeout that the node uses if this process starts it. etcd prefers the
 * user's flags and variables, and rounds down to whole heartbeats. If the value cannot be read, the
 * cluster's timeout is assumed. */
raft_time raft_recipe_node_timeout(const struct raft_recipe_words *words);
/* Adds these variables to the environment of this process. */
void raft_recipe_set_variables(const struct raft_recipe_words *words);
/* Returns whether a server does not get this NAME=VALUE of the user's environment. */
bool raft_recipe_drops_variable(const struct raft_recipe *recipe, const char *variable);
/* Returns whether the program of a step gets this NAME=VALUE. */
bool raft_recipe_passes_to_step(const struct raft_recipe *recipe, const char *variable);
/* Returns a copy of these variables, in which those of `client_env` are set for the node. */
char **raft_recipe_add_client_env(const struct raft_recipe_words *words, char *const *variables);
void raft_recipe_free_variables(char **variables); /* nullptr is allowed */
/* Refuses an environment with a variable that the recipe lists in `refuse`. */
enum raft_error raft_recipe_check_variables(const struct raft_spec *spec, char *message,
                                            size_t message_bytes);
/* Returns whether a variable is dropped because it may belong to the user's own etcd. */
bool raft_recipe_is_of_other_etcd(const struct raft_recipe *recipe, const char *variable);

/* Replaces the words of a node in a text. The caller frees the result. */
char *raft_recipe_text(const struct raft_recipe_words *words, const char *text);

/* The same for a rule of this step. */
char *raft_recipe_step_text(const struct raft_recipe_words *words,
                            const struct raft_recipe_step *step, const char *text);

/* The same for a header. nullptr: it needs a value that `setup` has not kept, or that does not fit.
 */
char *raft_recipe_header(const struct raft_recipe_words *words, const char *text);

/* Writes the path of a file in the shared folder, or with "" that of the folder. */
void raft_recipe_shared_path(const char *node_folder, const char *name, char path[PATH_MAX]);

/* Returns the value whose word {setup.NAME} begins at `at`; nullptr = the recipe keeps no such one.
 */
const struct raft_recipe_kept *raft_recipe_find_kept(const struct raft_recipe *recipe,
                                                     const char *at);

/* A step with all words replaced. */
struct raft_recipe_request {
    char method[16]; /* http */
    char *target;    /* http: the whole URL; grpc, netrpc and tcp: the port; file: its name */
    char *data;      /* the body; tcp, session: what is sent. nullptr = nothing */
    size_t data_bytes;
    bool is_json;              /* the body is JSON */
    struct raft_words command; /* its arguments */
};

/* RAFT_INVALID: a key or a value cannot stand where the step has it, or was not kept yet; message
 * says why. Call raft_recipe_request_finish in any case. */
enum raft_error raft_recipe_request(const struct raft_recipe_words *words,
                                    const struct raft_recipe_step *step,
                                    struct raft_recipe_request *request, char *message,
                                    size_t message_bytes);
void raft_recipe_request_finish(struct raft_recipe_request *request);

/* Whether the servers run here, and not all on 127.0.0.1. Two of them may then have the same port
 * number, so only the host and the port together name a node. */
bool raft_recipe_has_own_hosts(const struct raft_spec *spec);

/* Prepares each start of a server: makes the node's folder, adds the missing files and links, and
 * waits a moment until the ports are free (else RAFT_BUSY). *line is the command for
 * base/words.h; the caller frees it. */
enum raft_error raft_recipe_prepare(const struct raft_recipe_words *words, char **line,
                                    char *message, size_t message_bytes);

#endif
