/* SPDX-License-Identifier: MIT
 *
 * member: lists the members and changes them.
 *
 * A change has up to three steps, and the cluster works after each of them: the supervisor starts a
 * node or records the command, the leader changes the configuration, and the supervisor waits for
 * the commit and updates cluster.json, the process and the status table.
 * The requests to the supervisor are "add" (start a node), "touch" (record the command), "settle"
 * (wait for a state) and "expel" (remove a node that is in no configuration): see control.h.
 *
 * The leader of socket servers gets the steps of their recipe instead (member_server.h).
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/remove.h"
#include "base/text.h"
#include "command/arguments.h"
#include "member/connected.h"
#include "member/member_change.h"
#include "member/member_server.h"
#include "raft/config.h"

static void check_member(struct call *call);
static int run_member(struct call *call);

static const struct option_row member_options[] = {
    FLAG_OPTION(0, "learner",
                "with add: create a learner, which receives the log but does not vote"),
    FLAG_OPTION(0, "wipe", "with remove or replace: also delete the node's data"),
    FLAG_OPTION(0, "force", "skip the quorum check and the check of a remote address"),
    TIMEOUT_OPTION("how long to wait for the change to commit (default: 60s)"),
    YES_OPTION,
    {.kind = OPTION_END},
};

const struct command command_member = {
    .name = "member",
    .group = GROUP_NODES,
    .summary = "list or change the members",
    .usage =
        "ls | add | remove NODE | promote NODE | demote NODE | replace NODE | move NODE HOST:PORT",
    .details = "Lists or changes the cluster's membership. The subcommands are:\n"
               "  ls       List each node as `voter`, `learner`, `joining` (it becomes a voter\n"
               "           once it has caught up), `leaving`, `new` or `gone`.\n"
               "  add      Start a new node, and wait until it is a voter.\n"
               "  remove   Remove a node, and stop it once the change is committed. Its id is\n"
               "           never reused.\n"
               "  promote  Turn a learner into a voter.\n"
               "  demote   Turn a voter into a learner.\n"
               "  replace  Replace a voter with a new node in a single change, for example after\n"
               "           its disk was lost.\n"
               "  move     Change the address of a member of a connected cluster.\n"
               "\n"
               "On a cluster that you have attached with `raftctl connect`, the subcommands\n"
               "`add` and `move` take the arguments `NODE HOST:PORT [HTTP]`, where HTTP is the\n"
               "node's client address. The node must already be running.\n"
               "\n"
               "For socket servers, all subcommands but `demote` run the recipe's steps, and\n"
               "`replace` removes the old node first. Repeat an interrupted change to finish it.\n"
               "\n"
               "The leader makes one change at a time. A change is refused with exit code 5 if\n"
               "it would leave no quorum, or if the node does not respond at the given address.\n"
               "After a timeout, exit codes 6 and 124 mean that the change was not made, and 7\n"
               "means that it may still take effect.\n"
               "\n"
               "Examples:\n"
               "  raftctl member add  # grow the cluster by one node\n"
               "  raftctl member ls",
    .options = member_options,
    .completes = "ls|add|remove|promote|demote|replace|move",
    .completes_rest = "nodes",
    .flags = COMMAND_OWN_NODES | COMMAND_ASKS_LEADER,
    .args_min = 1,
    .args_max = 4,
    .check = check_member,
    .run = run_member,
};

enum { TIMEOUT_MS = 60000, GRACE_MS = 15000 }; /* GRACE_MS: extra time for the supervisor */

/* One run of the command. */
struct member_run {
    struct call *call;
    uint64_t deadline;
    raft_id node;             /* of the second argument */
    struct raft_json *answer; /* has the seq of the change */
};

static void run_list(struct member_run *run)
{
    member_list(run->call);
}

static struct raft_json *make_request(const struct call *call, const char *op, raft_id id)
{
    struct raft_json *request = request_new(call, "member");
    raft_json_add_string(request, "op", op);
    raft_json_add_integer(request, "id", id);
    return request;
}

static struct raft_json *make_add_request(const struct member_run *run)
{
    struct raft_json *request = make_request(run->call, "add", 0);
    if (run->node != 0) {
        raft_json_add_integer(request, "replaces", run->node);
    }
    return request;
}

/* Sends one step of a change to the supervisor. Its answer replaces *answer. */
static int send_step(struct member_run *run, struct raft_json *request, struct raft_json **answer)
{
    raft_json_free(answer);
    return send_to_supervisor(run->call, request, member_left_ms(run->deadline) + GRACE_MS, answer);
}

/* Waits until the supervisor has seen this node in the wanted state. */
static int await_state(struct member_run *run, raft_id id, const char *want)
{
    struct raft_json *request = make_request(run->call, "settle", id);
    raft_json_add_string(request, "want", want);
    raft_json_add_integer(request, "timeout_ms", member_left_ms(run->deadline));
    return send_step(run, request, &run->call->answer);
}

/* Removes a node that is in no configuration, and waits until it is gone. */
static int remove_unconfigured(struct member_run *run, raft_id id)
{
    int code = send_step(run, make_request(run->call, "expel", id), &run->call->answer);
    return code == EXIT_DONE ? await_state(run, id, "gone") : code;
}

/* Deletes the store, the logs and the other files of a removed node. */
static int delete_files(struct call *call, raft_id id)
{
    static const char *const endings[] = {".log", ".log.1", ".ended", ".ids", ".ids.new", ".undo"};
    char path[PATH_MAX];

    for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++) {
        raft_paths_node_data(&call->paths, id, path, sizeof path);
        append(path, sizeof path, "%s", endings[i]);
        (void)raft_remove_tree(path); /* Only the store must not remain. */
    }

    raft_paths_node_data(&call->paths, id, path, sizeof path);
    if (!raft_remove_tree(path)) {
        return complain(call, exit_of_errno(errno), "cannot remove %s: %s", path, strerror(errno));
    }
    return EXIT_DONE;
}

/* Removes a new node that no leader has accepted, and its files. */
static void undo_add(struct call *call, raft_id id)
{
    struct member_run undo = {.call = call, .deadline = member_deadline(GRACE_MS)};
    if (remove_unconfigured(&undo, id) == EXIT_DONE) {
        (void)delete_files(call, id); /* Both print their own errors. */
    }
}

/* Starts a node and adds it as "learner", or as "joining": a learner that votes once it has caught
 * up. Removes it and its files if no leader accepts that. Returns its id, or ends the program. */
static raft_id start_and_add(struct member_run *run, const char *as)
{
    struct call *call = run->call;
    int code = send_step(run, make_add_request(run), &run->answer);
    if (code == EXIT_SUPERVISOR_LOST) {
        say(call, "if member ls shows a new node, finish the change with member promote, or undo "
                  "it with member remove");
    }
    must(code);

    raft_id id = (raft_id)raft_json_integer(run->answer, "id", 0);
    struct member_change change = {
        .call = call, .deadline = run->deadline, .count = 1, .goals = {{id, as}}};
    code = member_change_run(&change);
    if (code == EXIT_DONE) {
        return id;
    }

    /* The new node is removed again only if no leader can have made it a member. */
    if (change.is_taken) { /* A leader may have accepted it. */
        say(call,
            "n%u was started for this change and is still running; remove it with: raftctl member "
            "remove n%u",
            id, id);
    } else {
        undo_add(call, id);
    }

    end_program(code);
}

/* Names the nodes that an interrupted run of this command may have left: those that are no members
 * yet, and those with the flags `left_as`. They are not used again: a user may want them. */
static void warn_of_leftovers(const struct call *call, uint32_t left_as)
{
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        if (node->member == 0 || node->member == left_as) {
            call_warn(call,
                      "n%u is not a voter, and this command starts another node. If n%u is left "
                      "over from an interrupted command, run: raftctl member remove n%u",
                      node->id, node->id, node->id);
        }
    }
}

static void print_changed(const struct member_run *run, raft_id id, const char *what)
{
    struct raft_target target = {.count = 1, .ids = {id}};
    print_change(run->call, run->answer, &target, "n%u %s", id, what);
}

static void run_add(struct member_run *run)
{
    bool is_learner = options_given(&run->call->options, "learner");
    warn_of_leftovers(run->call, is_learner ? RAFT_MEMBER_LEARNER : 0);
    raft_id id = start_and_add(run, is_learner ? "learner" : "joining");
    must(await_state(run, id, is_learner ? "learner" : "voter"));
    print_changed(run, id, is_learner ? "added as a learner" : "added as a voter");
}

/* Records the command, so that the supervisor follows the change, and changes the node. Returns
 * false if there was nothing to change. */
static bool change_node(struct member_run *run, const char *as)
{
    struct member_change change = {
        .call = run->call, .deadline = run->deadline, .count = 1, .goals = {{run->node, as}}};

    must(send_step(run, make_request(run->call, "touch", run->node), &run->answer));
    must(member_change_run(&change));
    return !change.is_already;
}

static void run_promote(struct member_run *run)
{
    (void)change_node(run, "joining");
    must(await_state(run, run->node, "voter"));
    print_changed(run, run->node, "is a voter");
}

static void run_demote(struct member_run *run)
{
    const struct call *call = run->call;
    if (raft_view_find(call->view, run->node)->member == 0) {
        fatal(call, EXIT_FALSE, "n%u is not a member of cluster %s", run->node, call->paths.name);
    }

    (void)change_node(run, "learner");
    must(await_state(run, run->node, "learner"));
    print_changed(run, run->node, "is a learner");
}

static int wipe(struct call *call, raft_id id)
{
    return options_given(&call->options, "wipe") ? delete_files(call, id) : EXIT_DONE;
}

static void confirm_wipe(const struct member_run *run)
{
    if (options_given(&run->call->options, "wipe")) {
        call_confirm(run->call, "Delete all data of n%u?", run->node);
    }
}

static void run_remove(struct member_run *run)
{
    confirm_wipe(run);
    bool was_member = change_node(run, "none");

    /* The supervisor removes a member when it sees the committed change. A node that was no member
     * causes no change, so its removal must be requested. */
    must(was_member ? await_state(run, run->node, "gone") : remove_unconfigured(run, run->node));
    must(wipe(run->call, run->node));
    print_changed(run, run->node, "removed");
}

/* As must(), for a step after the new node was started. */
static void must_replace(const struct member_run *run, raft_id added, int code)
{
    if (code != EXIT_DONE) {
        say(run->call, "n%u was started to replace n%u (raftctl member ls shows its state)", added,
            run->node);
        end_program(code);
    }
}

/* Waits until the new node has caught up, and gives it the old one's vote in one joint change. */
static void run_replace(struct member_run *run)
{
    struct call *call = run->call;
    raft_id old = run->node;
    const struct raft_view_node *node = raft_view_find(call->view, old);
    if (node == nullptr || !raft_view_is_voter(node)) {
        fatal(call, EXIT_FALSE, "n%u is not a voter; use member remove and member add instead",
              old);
    }

    confirm_wipe(run);
    warn_of_leftovers(call, RAFT_MEMBER_LEARNER);

    /* The new node is a learner first, so it does not count for the quorum while it catches up. */
    raft_id added = start_and_add(run, "learner");
    struct member_change swap = {.call = call,
                                 .deadline = run->deadline,
                                 .count = 2,
                                 .goals = {{old, "none"}, {added, "voter"}}};

    must_replace(run, added, member_await_catch_up(call, added, run->deadline));
    must_replace(run, added, member_change_run(&swap));
    must_replace(run, added, await_state(run, old, "gone"));
    must_replace(run, added, wipe(call, old));
    must_replace(run, added, await_state(run, added, "voter"));

    char what[48];
    snprintf(what, sizeof what, "replaces n%u", old);
    print_changed(run, added, what);
}

/* -- socket servers ---------------------------------------------------------------------------- */

static struct member_change make_change(const struct member_run *run, raft_id id, const char *as)
{
    return (struct member_change){
        .call = run->call, .deadline = run->deadline, .count = 1, .goals = {{id, as}}};
}

static enum raft_spec_member find_stored(const struct call *call, raft_id id)
{
    static struct raft_spec spec;
    must(call_spec(call, &spec));
    const struct raft_spec_node *node = raft_spec_find(&spec, id);
    return node != nullptr ? node->member : RAFT_SPEC_GONE;
}

static bool is_unfinished(const struct call *call, raft_id id)
{
    enum raft_spec_member member = find_stored(call, id);
    return member == RAFT_SPEC_NEW || member == RAFT_SPEC_JOINING;
}

/* Returns the node that an interrupted command was adding; 0 = none. */
static raft_id find_unfinished(const struct member_run *run)
{
    const struct raft_view *view = run->call->view;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (view->nodes[i].id != run->node && is_unfinished(run->call, view->nodes[i].id)) {
            return view->nodes[i].id;
        }
    }
    return 0;
}

/* Begins to add a node. cluster.json has it before the servers are told, so that the next command
 * can continue with it. */
static struct member_change begin_server_add(struct member_run *run)
{
    raft_id id = find_unfinished(run);
    must(send_step(run, id != 0 ? make_request(run->call, "touch", id) : make_add_request(run),
                   &run->answer));

    struct member_change change =
        make_change(run, id != 0 ? id : (raft_id)raft_json_integer(run->answer, "id", 0), "voter");
    if (id != 0) {
        say(run->call, "continuing with n%u, which an earlier command began to add", id);
        change.is_taken = true;
    }
    return change;
}

/* As must(), for a step while a node is being added. */
static void must_add(const struct member_change *change, int code)
{
    raft_id id = change->goals[0].id;
    if (code == EXIT_DONE) {
        return;
    }

    if (change->is_taken) {
        say(change->call,
            "to finish adding n%u, repeat this command; to give up, run: raftctl member remove n%u",
            id, id);
    } else {
        undo_add(change->call, id);
    }
    end_program(code);
}

static void finish_server_add(struct member_run *run, struct member_change *change, bool is_learner)
{
    must_add(change, member_server_admit(change));
    if (!is_learner) {
        must_add(change, member_server_promote(change));
    }
    must_add(change, await_state(run, change->goals[0].id, is_learner ? "learner" : "voter"));
}

static void run_server_add(struct member_run *run)
{
    bool is_learner = options_given(&run->call->options, "learner");
    member_server_require(run->call, RAFT_RECIPE_ADD);
    if (is_learner) {
        member_server_require(run->call, RAFT_RECIPE_PROMOTE);
    }

    struct member_change change = begin_server_add(run);
    finish_server_add(run, &change, is_learner);
    print_changed(run, change.goals[0].id, is_learner ? "added as a learner" : "added as a voter");
}

static void run_server_promote(struct member_run *run)
{
    struct member_change change = make_change(run, run->node, "voter");
    member_server_require(run->call, RAFT_RECIPE_PROMOTE);
    must(send_step(run, make_request(run->call, "touch", run->node), &run->answer));

    if (is_unfinished(run->call, run->node)) {
        must(member_server_admit(&change));
    }
    must(member_server_promote(&change));
    must(await_state(run, run->node, "voter"));
    print_changed(run, run->node, "is a voter");
}

static int remove_server(struct member_run *run, struct member_change *removal)
{
    int code = member_server_remove(removal);
    if (code == EXIT_DONE) {
        code = remove_unconfigured(run, run->node);
    }
    return code == EXIT_DONE ? wipe(run->call, run->node) : code;
}

static void run_server_remove(struct member_run *run)
{
    struct member_change removal = make_change(run, run->node, "none");
    member_server_require(run->call, RAFT_RECIPE_REMOVE);
    confirm_wipe(run);

    must(send_step(run, make_request(run->call, "touch", run->node), &run->answer));
    must(remove_server(run, &removal));
    print_changed(run, run->node, "removed");
}

/* A server may refuse a new member while a voter is dead, so the old one is removed first. */
static void run_server_replace(struct member_run *run)
{
    struct call *call = run->call;
    member_server_require(call, RAFT_RECIPE_REMOVE);
    member_server_require(call, RAFT_RECIPE_ADD);

    enum raft_spec_member stored = find_stored(call, run->node);
    if (stored != RAFT_SPEC_VOTER && (stored != RAFT_SPEC_GONE || find_unfinished(run) == 0)) {
        fatal(call, EXIT_FALSE, "n%u is not a voter; use member remove and member add instead",
              run->node);
    }
    confirm_wipe(run);

    struct member_change removal = make_change(run, run->node, "none");
    struct member_change addition = begin_server_add(run);
    bool is_last_voter = stored == RAFT_SPEC_VOTER && call->view->voters == 1;
    if (is_last_voter) {
        finish_server_add(run, &addition, false);
    }

    int code = remove_server(run, &removal);
    addition.is_taken |= removal.is_taken || code == EXIT_DONE;
    if (is_last_voter) {
        must_replace(run, addition.goals[0].id, code);
    } else {
        must_add(&addition, code);
        finish_server_add(run, &addition, false);
    }

    char what[48];
    snprintf(what, sizeof what, "replaces n%u", run->node);
    print_changed(run, addition.goals[0].id, what);
}

/* -- the subcommands --------------------------------------------------------------------------- */

static const struct local_verb {
    const char *name;
    bool takes_node;
    bool works_stopped;
    const char *options; /* those that only some verbs take */
    void (*run)(struct member_run *run);
    void (*run_servers)(struct member_run *run); /* nullptr = no step can do it */
} verbs[] = {
    {"ls", .works_stopped = true, .options = "", .run = run_list, .run_servers = run_list},
    {"add", .options = "learner force", .run = run_add, .run_servers = run_server_add},
    {"remove", .takes_node = true, .options = "wipe force", .run = run_remove,
     .run_servers = run_server_remove},
    {"promote", .takes_node = true, .options = "force", .run = run_promote,
     .run_servers = run_server_promote},
    {"demote", .takes_node = true, .options = "force", .run = run_demote},
    {"replace", .takes_node = true, .options = "wipe force", .run = run_replace,
     .run_servers = run_server_replace},
    {"move", .takes_node = true, .options = "force", .run = nullptr}, /* on other hosts only */
};

static const struct local_verb *find_verb(const char *name)
{
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        if (strcmp(verbs[i].name, name) == 0) {
            return &verbs[i];
        }
    }
    return nullptr;
}

/* Returns an option that is given, but belongs to other verbs; nullptr = none. */
static const char *find_wrong_option(const struct call *call, const struct local_verb *verb)
{
    static const char *const names[] = {"learner", "wipe", "force"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (options_given(&call->options, names[i]) && strstr(verb->options, names[i]) == nullptr) {
            return names[i];
        }
    }
    return nullptr;
}

/* Refuses what only a cluster on other hosts takes. */
static void check_local_arguments(const struct call *call, const struct local_verb *verb)
{
    if (verb->run == nullptr) {
        fatal(call, EXIT_USAGE,
              "move requires a cluster on other hosts (see raftctl help connect)");
    }

    bool is_add = verb->run == run_add;
    if (call->argc > 2) {
        fatal(call, EXIT_USAGE, "unexpected argument \"%s\"%s", call->argv[2],
              is_add ? "; an address is accepted only after raftctl connect" : "");
    }

    if (call->argc > 1 && !verb->takes_node) {
        fatal(call, EXIT_USAGE, "%s does not take a node argument%s", verb->name,
              is_add ? ": the new node gets the next free id, so just run raftctl member add" : "");
    }

    if (call->argc < 2 && verb->takes_node) {
        fatal(call, EXIT_USAGE, "%s needs a node, as in: raftctl member %s n2", verb->name,
              verb->name);
    }
}

static void run_server_verb(struct member_run *run, const struct local_verb *verb)
{
    struct call *call = run->call;
    if (verb->run_servers == nullptr) {
        fatal(call, EXIT_USAGE,
              "cluster %s runs socket servers, but member %s requires built-in nodes",
              call->paths.name, verb->name);
    }

    if (!verb->works_stopped) {
        member_server_lock(call, run->deadline);
    }

    /* An interrupted command may have removed the node already. */
    raft_id named = verb->takes_node ? raft_text_node(call->argv[1]) : 0;
    bool is_resumed = verb->run == run_replace && named != 0 &&
                      raft_view_find(call->view, named) == nullptr && find_unfinished(run) > named;
    if (is_resumed) {
        run->node = named;
    } else if (verb->takes_node) {
        must(call_node(call, call->argv[1], &run->node));
    }

    verb->run_servers(run);
}

static int run_local_verb(struct call *call, const struct local_verb *verb, uint64_t timeout)
{
    check_local_arguments(call, verb);

    if (!view_runs(call->view)) { /* ls opens the cluster here; the others end with an error. */
        must(call->view != nullptr ? call_stopped(call) : call_open(call, verb->works_stopped));
    }

    struct member_run run = {.call = call, .deadline = member_deadline(timeout)};
    if (call->view != nullptr && raft_view_has_servers(call->view)) {
        run_server_verb(&run, verb);
    } else {
        if (verb->takes_node) {
            must(call_node(call, call->argv[1], &run.node));
        }
        verb->run(&run);
    }

    raft_json_free(&run.answer);
    return EXIT_DONE;
}

static void check_member(struct call *call)
{
    const struct local_verb *verb = find_verb(call->argv[0]);
    if (verb == nullptr) {
        fatal(
            call, EXIT_USAGE,
            "unknown subcommand \"%s\": expected ls, add, remove, promote, demote, replace or move",
            call->argv[0]);
    }

    const char *wrong_option = find_wrong_option(call, verb);
    if (wrong_option != nullptr) {
        fatal(call, EXIT_USAGE, "%s does not take --%s", verb->name, wrong_option);
    }

    /* A real call first finds out whether the nodes run on other hosts, where the verbs differ. */
    if (call->is_rehearsal) {
        check_local_arguments(call, verb);
        check_node(call, verb->takes_node ? call->argv[1] : nullptr);
    }
}

/* For socket servers that run here, each subcommand checks for its own step. */
static void admit_servers(struct call *call)
{
    static struct raft_spec spec;
    static struct command for_servers;
    char path[PATH_MAX];
    char why[256];
    raft_paths_spec(&call->paths, path, sizeof path);

    if (raft_spec_read(path, &spec, why, sizeof why) == RAFT_OK &&
        raft_spec_kind(&spec) == RAFT_KIND_SERVER) {
        for_servers = command_member;
        for_servers.flags &= ~(unsigned)COMMAND_OWN_NODES;
        call->command = &for_servers;
    }
}

static int run_member(struct call *call)
{
    const struct local_verb *verb = find_verb(call->argv[0]);
    admit_servers(call);

    if (call_exists(call) && !verb->works_stopped) {
        must(call_open(call, true));
    }

    uint64_t timeout = options_number(&call->options, "timeout", TIMEOUT_MS);
    if (view_runs(call->view) && raft_view_is_connected(call->view)) {
        return connected_member(call, timeout); /* The nodes run on other hosts. */
    }
    return run_local_verb(call, verb, timeout);
}
