/* SPDX-License-Identifier: MIT */
/* What the data commands (put, bank, queue) share: opens a client, sends one request, explains a
 * failure, checks arguments, and writes results as JSON. */
#include "data/ask.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "command/arguments.h"
#include "command/mistakes.h"
#include "data/history.h"
#include "data/timekeeper.h"
#include "data/write_trace.h"
#include "explain/explain.h"
#include "explain/inactive_nodes.h"
#include "project/recipes.h"
#include "serializer/base64.h"
#include "shm/gate.h"
#include "spec/recipe.h"
#include "supervisor/spawn.h"
#include "json/bytes.h"

enum { TIMEOUT_MS = 30000 };

#define STALE_OPTION                                                                               \
    FLAG_OPTION(0, "stale", "allow an outdated result; with --at, this works without a leader")

#define RAW_OPTION FLAG_OPTION(0, "raw", "print the exact bytes of the value, without a newline")

#define CLIENT_OPTIONS                                                                             \
    TIMEOUT_OPTION("how long to wait for the response (default: 30s)"),                            \
        TEXT_OPTION(0, "at", "NODE", "nodes", "send the request to this node only"),               \
        TEXT_OPTION(0, "via", "NODE", "nodes", "send the request to this node first")

const struct option_row ask_change_options[] = {CLIENT_OPTIONS, {.kind = OPTION_END}};

const struct option_row ask_put_options[] = {
    CLIENT_OPTIONS,
    FLAG_OPTION(0, "trace", "print the steps by which the cluster commits the write"),
    {.kind = OPTION_END},
};

const struct option_row ask_call_options[] = {CLIENT_OPTIONS, RAW_OPTION, {.kind = OPTION_END}};

const struct option_row ask_read_options[] = {
    CLIENT_OPTIONS,
    STALE_OPTION,
    {.kind = OPTION_END},
};

const struct option_row ask_value_options[] = {
    CLIENT_OPTIONS,
    STALE_OPTION,
    RAW_OPTION,
    {.kind = OPTION_END},
};

const struct option_row ask_get_options[] = {
    CLIENT_OPTIONS,
    STALE_OPTION,
    RAW_OPTION,
    {.kind = OPTION_FLAG,
     .name = "prefix",
     .help = "list all keys that start with KEY, and their values"},
    {.kind = OPTION_FLAG, .name = "keys-only", .help = "with --prefix, omit the values"},
    {.kind = OPTION_END},
};

/* The highest commit index that a node has published since its last start. */
static raft_index highest_commit(const struct raft_view *view)
{
    raft_index known = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (raft_view_is_current(node) && node->node.commit > known) {
            known = node->node.commit;
        }
    }
    return known;
}

/* Returns whether a node is down or paused. It reads the table again: the node may have started or
 * ended since the view was read. */
static bool is_halted(const struct call *call, raft_id id)
{
    const struct raft_view_node *node = raft_view_find(call->view, id);
    struct raft_shm_service service;
    return node != nullptr && raft_shm_service_read(call->shm, node->slot, &service) &&
           (service.process == RAFT_SHM_PROCESS_DOWN ||
            service.process == RAFT_SHM_PROCESS_BACKOFF ||
            service.process == RAFT_SHM_PROCESS_PAUSED);
}

/* Returns whether a node is halted, or follows a leader that is. Such a follower would pass a write
 * on to that leader, and never learn the outcome. */
static bool is_dead_end(const void *context, raft_id id)
{
    const struct call *call = context;
    const struct raft_view_node *node = raft_view_find(call->view, id);
    struct raft_shm_node record;
    bool follows = node != nullptr && !raft_view_is_connected(call->view) &&
                   raft_shm_node_read(call->shm, node->slot, &record) &&
                   (record.unknown & (RAFT_KNOWN_ROLE | RAFT_KNOWN_LEADER)) == 0 &&
                   record.role == RAFT_ROLE_FOLLOWER;

    return is_halted(call, id) || (follows && is_halted(call, record.leader));
}

/* Returns the running node that leads the highest term. Any thread may call this. */
static struct raft_client_leader find_leader(const void *context)
{
    const struct call *call = context;
    struct raft_client_leader leader = {.id = 0};
    struct raft_shm_service service;
    struct raft_shm_node record;

    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if (raft_shm_service_read(call->shm, slot, &service) &&
            service.process == RAFT_SHM_PROCESS_UP &&
            raft_shm_node_read(call->shm, slot, &record) &&
            (record.unknown & RAFT_KNOWN_ROLE) == 0 && record.role == RAFT_ROLE_LEADER &&
            record.term >= leader.term) {
            leader = (struct raft_client_leader){.id = service.id, .term = record.term};
        }
    }
    return leader;
}

raft_id ask_find_leader(const struct call *call)
{
    return find_leader(call).id;
}

static bool find_service(const struct call *call, raft_id id, struct raft_shm_service *service)
{
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if (raft_shm_service_read(call->shm, slot, service) && service->id == id) {
            return true;
        }
    }
    return false;
}

static struct raft_endpoint make_endpoint(const struct raft_shm_service *service)
{
    struct raft_endpoint endpoint = {.id = service->id, .port = service->port};
    snprintf(endpoint.host, sizeof endpoint.host, "%.*s", (int)sizeof service->host, service->host);
    return endpoint;
}

/* Any thread may call this. */
static bool find_endpoint(const void *context, raft_id id, struct raft_endpoint *endpoint)
{
    struct raft_shm_service service;
    if (!find_service(context, id, &service)) {
        return false;
    }

    *endpoint = make_endpoint(&service);
    return true;
}

/* Any thread may call this. */
static uint32_t find_wrapper(const void *context, raft_id id, bool may_be_paused)
{
    struct raft_shm_service service;
    if (!find_service(context, id, &service)) {
        return 0;
    }
    return may_be_paused || service.process != RAFT_SHM_PROCESS_PAUSED ? service.pid : 0;
}

/* Any thread may call this. */
static struct raft_client_time read_time(const void *context)
{
    const struct call *call = context;
    return (struct raft_client_time){.now_ms = raft_shm_now(call->shm) / 1000,
                                     .is_frozen = raft_shm_is_frozen(call->shm)};
}

bool ask_has_service(const struct raft_view *view)
{
    return raft_view_kind(view) == RAFT_KIND_EMBEDDED &&
           !raft_view_can(view, RAFT_CAN_TAKE_COMMANDS);
}

bool ask_uses_service(const struct call *call)
{
    if (!ask_has_service(call->view)) {
        return false;
    }

    const char *app = call->command->app;
    return app == nullptr || strcmp(app, RAFT_SPEC_APP_EMBEDDED) != 0;
}

const char *ask_find_app(const struct call *call)
{
    return ask_uses_service(call) ? "kv" : call->view->cluster.app;
}

/* Returns the heartbeat in real time. 0 if time may stop: copies of a request would pile up. */
static uint32_t find_heartbeat_ms(const struct raft_view *view)
{
    bool may_stop = view->frozen || view->rate == 0;
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        may_stop |= view->breaks.list[i].id != 0;
    }

    uint64_t ms = may_stop ? 0 : view->cluster.heartbeat_interval * 1000 / view->rate;
    return ms < UINT32_MAX ? (uint32_t)ms : 0;
}

int ask_open_client(struct call *call, const struct client_id *id, struct raft_client **client)
{
    struct raft_endpoint endpoints[RAFT_NODES_MAX];
    struct raft_client_options options = {.cluster = call->view->cluster.cluster,
                                          .endpoints = endpoints,
                                          .endpoints_count = call->view->nodes_count,
                                          .serializer = raft_serializer_msgpack(),
                                          .transport = call->view->cluster.transport};
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        endpoints[i] = make_endpoint(&call->view->nodes[i].service);
    }

    struct raft_keys keys;
    char message[PATH_MAX + 256] = "";
    enum raft_error error = raft_paths_read_key(&call->paths, &keys, message, sizeof message);
    if (error != RAFT_OK) {
        return complain(call, error == RAFT_PERMISSION ? EXIT_NOT_PERMITTED : EXIT_FALSE, "%s",
                        message);
    }

    struct client_id new_id;
    if (id == nullptr) {
        client_id_make(&new_id);
        id = &new_id;
    } else { /* A client without an id may run in a thread, which must not read the view. */
        options.is_down = is_dead_end;
    }

    options.context = call;
    options.keys = &keys;
    options.read_time = read_time;
    options.heartbeat_ms = find_heartbeat_ms(call->view);
    if (options.heartbeat_ms != 0) {
        options.find_leader = find_leader;
    }

    if (raft_view_runs_servers(call->view) || ask_uses_service(call)) {
        options.find_endpoint = find_endpoint;
    }

    /* Nodes that cannot detect a repeated write get each write only once. */
    options.is_once = !raft_view_can(call->view, RAFT_CAN_DEDUPLICATE);
    if (ask_uses_service(call)) {
        options.find_wrapper = find_wrapper;
    } else if (ask_has_service(call->view)) {
        options.is_once = false; /* The node itself has sessions. */
    }

    memcpy(options.client, id->client, sizeof options.client);
    options.seq = id->seq;
    options.known = highest_commit(call->view);

    error = raft_client_open(&options, client, message, sizeof message);
    return error == RAFT_OK ? EXIT_DONE : complain(call, EXIT_FALSE, "%s", message);
}

const struct ask_verb *ask_find_verb(const struct call *call, const struct ask_verb *verbs)
{
    const struct command *command = call->command;
    const struct ask_verb *verb = verbs;
    while (verb->name != nullptr && strcmp(verb->name, call->argv[0]) != 0) {
        verb++;
    }

    if (verb->name == nullptr) {
        fatal(call, EXIT_USAGE, "unknown subcommand \"%s\"; usage: raftctl %s %s", call->argv[0],
              command->name, command->usage);
    }

    if (call->argc - 1 != verb->args) {
        fatal(call, EXIT_USAGE, "%s takes %s; usage: raftctl %s %s", verb->name, verb->takes,
              command->name, command->usage);
    }

    return verb;
}

/* Ends the program if the command must not be sent to a cluster that runs elsewhere. */
static void check_connected(const struct call *call)
{
    const char *app = call->view->cluster.app;
    if (strcmp(app, "kv") != 0) {
        fatal(call, EXIT_REFUSED,
              "cluster %s is remote, so raftctl cannot send requests to its %s app; use the HTTP "
              "API (see raftctl help rest)",
              call->paths.name, app);
    }

    if (command_has(call->command, COMMAND_LOADS)) {
        fatal(call, EXIT_REFUSED,
              "cluster %s is remote, and %s would overwrite its keys; select a local cluster with "
              "-c NAME",
              call->paths.name, call->command->name);
    }
}

/* Appends the commands that work with the cluster's app: "put, get, cas". */
static void list_app_commands(const struct raft_view *view, char *names, size_t bytes)
{
    unsigned refused = raft_view_can(view, RAFT_CAN_MANAGE) ? 0 : COMMAND_OWN_NODES;
    for (uint32_t i = 0; i < commands_count; i++) {
        const struct command *command = commands[i];
        bool is_of_app = command->app != nullptr && strcmp(command->app, view->cluster.app) == 0;
        if (!is_of_app || (command->flags & refused) != 0) {
            continue;
        }

        raft_text_join(names, bytes, ", ", "%s", command->name);
        if (command->completes != nullptr) { /* It has verbs. */
            append(names, bytes, " %s", command->usage);
        }
    }
}

/* Ends the program if the command does not suit the cluster: because it runs elsewhere, or has
 * another app. In the second case, names the commands for that app. */
static void check_app(const struct call *call)
{
    if (raft_view_is_connected(call->view)) {
        check_connected(call);
    }

    const char *app = call->view->cluster.app;
    const char *needed = call->command->app; /* nullptr: any app */
    if (needed == nullptr || strcmp(ask_find_app(call), needed) == 0) {
        return;
    }

    if (strcmp(needed, RAFT_SPEC_APP_EMBEDDED) == 0) {
        fatal(call, EXIT_USAGE,
              "cluster %s runs the app %s, but this command requires a program that was started "
              "with up --embedded",
              call->paths.name, app);
    }

    /* The recipe of a server may lack any verb, so none is named. */
    if (!raft_view_can(call->view, RAFT_CAN_TAKE_COMMANDS)) {
        fatal(call, EXIT_USAGE, "cluster %s runs the app %s, but this command requires %s",
              call->paths.name, app, needed);
    }

    char names[128] = "";
    list_app_commands(call->view, names, sizeof names);
    fatal(call, EXIT_USAGE,
          "cluster %s runs the app %s, but this command requires %s (commands for %s: %s); start "
          "another cluster with up -c NAME --app %s",
          call->paths.name, app, needed, app, names, needed);
}

void ask_check_recipe(struct call *call, const char *verb)
{
    must(call_open(call, false));
    if (raft_view_can(call->view, RAFT_CAN_TAKE_COMMANDS) ||
        strcmp(ask_find_app(call), "kv") != 0) {
        return;
    }

    const struct raft_recipe *recipe = recipes_read_stored(call);

    const struct raft_recipe_step *step = nullptr;
    if (strcmp(verb, "put") == 0) {
        step = &recipe->put;
    } else if (strcmp(verb, "get") == 0) {
        step = &recipe->get;
    } else if (strcmp(verb, "cas") == 0) {
        step = &recipe->cas;
    }

    if (step == nullptr || step->source == RAFT_RECIPE_NONE) {
        fatal(call, EXIT_USAGE,
              recipe->has_rest
                  ? "cluster %s is remote, and its HTTP API does not support %s"
                  : "the recipe of cluster %s does not define %s (see raftctl help recipes)",
              call->paths.name, verb);
    }
}

void ask_check_nodes(struct call *call)
{
    const char *at = options_text(&call->options, "at", nullptr);
    const char *via = options_text(&call->options, "via", nullptr);
    if (at != nullptr && via != nullptr) {
        fatal(call, EXIT_USAGE, "--at and --via cannot be used together");
    }
    check_node(call, at);
    check_node(call, via);
}

void ask_open(struct call *call, bool changes, struct asking *asking)
{
    *asking = (struct asking){.id.fd = -1};
    if (!changes) {
        asking->kind = options_given(&call->options, "stale") ? RAFT_READ_LOCAL : RAFT_READ_INDEX;
    }

    must(call_open(call, false));
    check_app(call);

    if (call->view->frozen && asking->kind != RAFT_READ_LOCAL) {
        say_frozen(call, "the request will wait until you run raftctl thaw or step");
    }

    const char *at = options_text(&call->options, "at", nullptr);
    const char *via = options_text(&call->options, "via", nullptr);

    if (at != nullptr) {
        must(call_node(call, at, &asking->target.only));
    } else if (via != nullptr) {
        must(call_node(call, via, &asking->target.hint));
    }

    /* Only a change needs a stored client id, by which the cluster applies it once. */
    if (changes) {
        client_id_take(call, &asking->id);
    }
    must(ask_open_client(call, changes ? &asking->id : nullptr, &asking->client));
}

void ask_close(struct asking *asking)
{
    raft_client_close(&asking->client);
    client_id_release(&asking->id);
}

/* Returns the node to ask first. If neither the leader nor the voters are known, this is a node
 * that says it leads, else the first node that is up. A node that is down gives no answer, which
 * would make the outcome of a write unknown. */
static raft_id guess_leader(const struct raft_view *view)
{
    raft_id id = view->leader;
    for (uint32_t i = 0;
         i < view->nodes_count && view->leader == 0 && raft_view_has_unknown_voters(view); i++) {
        const struct raft_view_node *node = &view->nodes[i];
        bool is_first = id == 0 && node->process == RAFT_SHM_PROCESS_UP;
        if (is_first || raft_view_has_role(node, RAFT_ROLE_LEADER)) {
            id = node->id;
        }
    }

    return id;
}

/* Explains why the node of --at has not served the request. Returns false if it shows no reason. */
static bool explain_asked_node(const struct raft_view *view, const struct raft_view_node *node)
{
    /* Without a quorum no node reaches a majority, and the cluster has the better reason. */
    if (raft_view_is_up(node) && view->has_quorum && raft_view_knows_voters(view)) {
        uint32_t reached = raft_reasons_reached(view, node, RAFT_MEMBER_VOTER);
        if (reached < view->quorum) {
            fprintf(stderr,
                    "  n%u cannot reach a majority (it reaches %u of %u, and the quorum is %u%s)\n",
                    node->id, reached, view->voters, view->quorum, raft_view_premise(view));
            return true;
        }
    }

    if (view->leader == 0) {
        return false;
    }

    if (node->cause.kind == RAFT_SHM_CAUSE_FOREIGN) {
        fprintf(stderr, "  n%u is out of sync with the leader n%u: %s\n", node->id, view->leader,
                node->cause.text);
        return true;
    }

    if (!raft_view_is_up(node) || node->id == view->leader) {
        return false;
    }

    /* A user's program may pass commands on, so only the facts are given for it. */
    fprintf(stderr,
            raft_view_can(view, RAFT_CAN_REDIRECT)
                ? "  n%u is the leader, and only the leader accepts commands; use --via n%u to "
                  "follow the redirect\n"
                : "  n%u is the leader, but the request was sent to n%u\n",
            view->leader, node->id);
    return true;
}

static void explain_freeze(const struct call *call)
{
    fprintf(stderr, "  the cluster is FROZEN: resume it with raftctl thaw\n");

    struct raft_reason reason;
    if (explain_find(call, &reason) && reason.kind != RAFT_REASON_FROZEN) {
        fprintf(stderr, "  %s\n", reason.text);
    }
}

/* Names the programs that have exited, except that of `explained`, and the nodes under repair. */
static void explain_nodes(const struct raft_view *view, raft_id explained)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (node->node.exit_reason == RAFT_SHM_EXIT_PROGRAM && node->id != explained) {
            fprintf(stderr, "  n%u: %s (raftctl logs n%u)\n", node->id, node->node.exit_text,
                    node->id);
        }

        if (raft_view_is_up(node) && node->node.substate == RAFT_SUBSTATE_REPAIRING) {
            fprintf(stderr,
                    "  n%u is waiting for entries that were lost from its disk; if no node has "
                    "them, see raftctl help start\n",
                    node->id);
        }
    }
}

/* Explains why the request found no leader. `only` is the node of --at, or 0. */
static void explain_no_leader(const struct call *call, raft_id only)
{
    const struct raft_view *view = call->view;
    const struct raft_view_node *asked = raft_view_find(view, only);

    raft_id explained = 0;
    if (view->frozen && view->up > 0) {
        explain_freeze(call);
    } else if (asked == nullptr || !explain_asked_node(view, asked)) {
        explained = explain_cause(call);

        /* A node whose failure was quoted would only fail again. */
        if (!view->has_quorum && explained == 0) {
            say_how_to_start(call);
        }
    }

    explain_nodes(view, explained);
}

/* Returns whether the node's own text (`said`) replaces the client's reason (`why`). */
static bool prefers_node_text(const struct raft_client_answer *answer)
{
    return answer->said[0] != 0 &&
           (answer->status == RAFT_REPLY_UNKNOWN || answer->outcome == RAFT_CLIENT_NO_LEADER);
}

void ask_describe_failure(const struct raft_client_answer *answer, char text[ASK_REASON_BYTES])
{
    raft_text_format(text, ASK_REASON_BYTES, "%s",
                     prefers_node_text(answer) ? answer->said : answer->why);
    if (!prefers_node_text(answer) && answer->said[0] != 0) {
        append(text, ASK_REASON_BYTES, ": %s", answer->said);
    }
}

static int find_failure_code(const struct raft_view *view, const struct raft_client_answer *answer)
{
    if (answer->outcome == RAFT_CLIENT_UNKNOWN) {
        return EXIT_UNKNOWN;
    }

    if (answer->outcome == RAFT_CLIENT_NO_LEADER || answer->status == RAFT_REPLY_NOT_LEADER ||
        answer->status == RAFT_REPLY_NO_LEADER) {
        return EXIT_NO_LEADER;
    }

    /* A node that does not campaign keeps its former leader, and is busy waiting for it. */
    if (answer->status == RAFT_REPLY_BUSY && view->leader == 0) {
        return EXIT_NO_LEADER;
    }

    return EXIT_FALSE;
}

int ask_explain(struct call *call, raft_id only, const struct raft_client_answer *answer)
{
    call_refresh(call);
    int code = find_failure_code(call->view, answer);

    const char *outcome =
        code == EXIT_UNKNOWN ? "outcome unknown, it may or may not have been applied" : "not done";
    complain(call, code, "%s: %s", outcome, prefers_node_text(answer) ? answer->said : answer->why);

    if (!prefers_node_text(answer) && answer->said[0] != 0) {
        fputs("  ", stderr);
        raft_text_print(stderr, answer->said);
        fputc('\n', stderr);
    }

    if (code != EXIT_FALSE) {
        explain_no_leader(call, only);
    }
    return code;
}

void ask_send(struct raft_client *client, struct raft_span command, enum raft_read_kind kind,
              const struct raft_client_target *target, struct raft_client_answer *answer)
{
    if (kind == RAFT_READ_NOT) {
        raft_client_call(client, command, target->hint, target->only, target->timeout_ms, answer);
    } else {
        raft_client_read(client, command, kind, target, answer);
    }
}

void ask(struct call *call, struct asking *asking, struct raft_span command,
         struct raft_client_answer *answer)
{
    struct raft_client_target target = asking->target;
    struct history_record record;
    if (target.hint == 0) {
        target.hint = guess_leader(call->view);
    }
    target.timeout_ms = call_timeout(call, TIMEOUT_MS);

    /* The call is recorded before it is sent, and the response after it has arrived. So the request
     * takes no longer than its two lines show. */
    history_begin(call, asking, command, &record);
    ask_send(asking->client, command, asking->kind, &target, answer);
    history_end(call, &record, answer);

    if (answer->outcome == RAFT_CLIENT_OK && asking->kind == RAFT_READ_NOT) {
        raft_spawn_result_confirm(
            (struct raft_spawn_write){answer->index, answer->term, answer->node});
    }
    if (answer->outcome != RAFT_CLIENT_OK && asking->kind == RAFT_READ_NOT && target.only == 0) {
        timekeeper_note_refusal(call);
    }
    if (asking->watch != nullptr) {
        write_trace_print(call, asking->watch, answer);
    }

    if (answer->outcome != RAFT_CLIENT_OK) {
        int code = ask_explain(call, target.only, answer);
        /* For most commands EXIT_FALSE is a result, such as "no such key", so a refusal needs
         * another code. is_never_false marks the others. "Busy" means that the time has run out. */
        if (code == EXIT_FALSE && answer->status == RAFT_REPLY_BUSY &&
            (!asking->is_never_false || !raft_view_can(call->view, RAFT_CAN_TAKE_COMMANDS))) {
            code = EXIT_TIMEOUT;
        }
        end_program(code == EXIT_FALSE && !asking->is_never_false ? EXIT_REFUSED : code);
    }

    if (answer->result.bytes == 0 && raft_view_kind(call->view) != RAFT_KIND_EMBEDDED) {
        fatal(call, EXIT_FALSE, "n%u sent an empty response", answer->node);
    }
}

int ask_check_output(const struct call *call, const struct asking *asking, int code)
{
    if (code != EXIT_DONE || (fflush(stdout) == 0 && ferror(stdout) == 0)) {
        return code;
    }

    return asking->kind == RAFT_READ_NOT
               ? complain(call, EXIT_UNKNOWN, "the command succeeded, but its output is lost")
               : EXIT_UNKNOWN;
}

struct raft_span ask_span(const char *text)
{
    return (struct raft_span){text, strlen(text)};
}

void ask_check(const struct call *call, const char *what, struct raft_span part, size_t min,
               size_t max)
{
    if (part.bytes > max) {
        mistakes_note_limit();
    }
    if (part.bytes < min || part.bytes > max) {
        fatal(call, EXIT_USAGE, "the %s is %s (expected %zu to %zu bytes)", what,
              part.bytes > max ? "too long" : "empty", min, max);
    }
}

struct raft_span ask_input(const struct call *call, const char *argument, char *buffer,
                           size_t bytes)
{
    if (strcmp(argument, "-") != 0) {
        return ask_span(argument);
    }

    struct raft_span input = {buffer, fread(buffer, 1, bytes, stdin)};
    if (ferror(stdin)) {
        fatal(call, EXIT_FALSE, "cannot read stdin");
    }
    return input;
}

void ask_done(const struct call *call, const struct raft_client_answer *answer, const char *what)
{
    char text[256];
    snprintf(text, sizeof text, "%s  n%u", what, answer->node);
    if (answer->index != 0) {
        append(text, sizeof text, " index %llu term %llu", (unsigned long long)answer->index,
               (unsigned long long)answer->term);
    }

    print_seq(call, text, raft_shm_seq(call->shm));
}

void ask_add_base64(struct raft_json *json, const char *key, struct raft_span bytes)
{
    char name[32];
    char *text = raft_base64_text(bytes);
    snprintf(name, sizeof name, "%s_base64", key);
    raft_json_add_string(json, name, text);
    free(text);
}

void ask_add_bytes(struct raft_json *json, const char *key, struct raft_span bytes)
{
    raft_json_add_bytes(json, key, bytes.data, bytes.bytes);
    if (!raft_json_is_text(bytes)) {
        ask_add_base64(json, key, bytes);
    }
}

void ask_add_result(struct raft_json *json, const char *key, struct raft_span bytes)
{
    if (bytes.data != nullptr) {
        ask_add_bytes(json, key, bytes);
    } else {
        raft_json_add_null(json, key);
    }
}

void ask_add_place(const struct call *call, const struct raft_client_answer *answer,
                   struct raft_json *json)
{
    raft_json_add_id(json, "node", 'n', answer->node);
    raft_json_add_known(json, "index", answer->index != 0, (int64_t)answer->index);
    raft_json_add_known(json, "term", answer->index != 0, (int64_t)answer->term);
    raft_json_add_count(json, "seq", raft_shm_seq(call->shm));
}
