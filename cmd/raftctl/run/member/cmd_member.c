/* SPDX-License-Identifier: MIT
 *
 * member: lists the members and changes them.
 *
 * A change has up to three steps, and the cluster works after each of them: the supervisor starts a
 * node or records the command, the leader changes the configuration, and the supervisor waits for
 * the commit and updates cluster.json, the process and the status table.
 * The requests to the supervisor are "add" (start a node), "touch" (record the command), "settle"
 * (wait for a state), "expel" (remove a node that is in no configuration) and "finish" (end a
 * replacement): see control.h. The command has the cluster's lock only for those that rewrite
 * cluster.json.
 *
 * The leader of socket servers gets the steps of their recipe instead (member_server.h).
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/remove.h"
#include "base/text.h"
#include "cluster/lock.h"
#include "command/arguments.h"
#include "member/connected.h"
#include "member/member_change.h"
#include "member/member_server.h"
#include "nodes/own_command.h"
#include "raft/config.h"
#include "spec/restoring.h"
#include "spec/stored.h"

static void check_member(struct call *call);
static int run_member(struct call *call);

static const struct option_row member_options[] = {
    FLAG_OPTION(0, "learner",
                "with add: create a learner, which receives the log but does not vote"),
    FLAG_OPTION(0, "wipe", "with remove or replace: also delete the node's data"),
    TEXT_OPTION(0, "program", "PATH", "files",
                "with add or replace: run this program on the new node"),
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
        "ls | add | remove NODE | replace NODE | promote NODE | demote NODE | move NODE HOST:PORT",
    .details = "Lists or changes the cluster's membership. The subcommands are:\n"
               "  ls       List each node as `voter`, `learner`, `joining` (it becomes a voter\n"
               "           once it has caught up), `leaving`, `new` or `gone`.\n"
               "  add      Start a new node, and wait until it is a voter.\n"
               "  remove   Remove a node, and stop it once the change is committed. Its id is\n"
               "           never reused.\n"
               "  replace  Replace a voter with a new node, for example after its disk was lost.\n"
               "  promote  Turn a learner into a voter.\n"
               "\n"
               "A new node runs the leader's program. A replacement runs the program and the\n"
               "arguments of its predecessor.\n"
               "\n"
               "The leader makes one change at a time. A change is refused with exit code 5 if\n"
               "it would leave no quorum. After a timeout, exit codes 6 and 124 mean that the\n"
               "change was not made, and 7 means that it may still take effect. Repeat an\n"
               "interrupted change to finish it.\n"
               "\n"
               "For a socket server such as etcd, `member` runs the steps of the recipe, and\n"
               "`replace` removes the old node first. The members of stdio nodes cannot be\n"
               "changed.\n"
               "\n"
               "Built-in and embedded nodes replace a voter in a single change. Only they\n"
               "support `demote NODE`, which turns a voter into a learner.\n"
               "\n"
               "If you have attached to such nodes with `raftctl connect`, `add` takes the\n"
               "arguments `NODE HOST:PORT [HTTP]`, where HTTP is the node's client address.\n"
               "Only then does `move` work, which takes the same arguments and changes the\n"
               "address of a member. The node must already be running; if it does not respond\n"
               "at that address, the exit code is 5.\n"
               "\n"
               "Examples:\n"
               "  raftctl member add         # grow the cluster by one node\n"
               "  raftctl member replace n2  # after n2 has lost its disk\n"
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
    bool has_servers;         /* the nodes are socket servers */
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

    char program[RAFT_SPEC_OWN_BYTES];
    if (own_command_find_program(run->call, program)) {
        raft_json_add_string(request, "program", program);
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
    member_require_same(run->call);
    return send_step(run, request, &run->call->answer);
}

/* Takes the lock for a later step of the change. */
static void lock_again(struct call *call)
{
    member_require_same(call);
    must(lock_take(call, (struct lock_request){}));
    member_require_same(call);
}

/* Removes a node that is in no configuration, and waits until it is gone. */
static int remove_unconfigured(struct member_run *run, raft_id id)
{
    lock_again(run->call);
    int code = send_step(run, make_request(run->call, "expel", id), &run->call->answer);
    lock_release(run->call);

    return code == EXIT_DONE ? await_state(run, id, "gone") : code;
}

/* Deletes the store, the logs and the other files of a removed node. */
static int delete_files(struct call *call, raft_id id)
{
    static const char *const endings[] = {".log", ".log.1", ".ended", ".ids", ".ids.new", ".undo"};
    char path[PATH_MAX];
    lock_again(call);

    for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++) {
        raft_paths_node_data(&call->paths, id, path, sizeof path);
        append(path, sizeof path, "%s", endings[i]);
        (void)raft_remove_tree(path); /* Only the store must not remain. */
    }

    raft_paths_node_data(&call->paths, id, path, sizeof path);
    int code = EXIT_DONE;
    if (!raft_remove_tree(path)) {
        code = complain(call, exit_of_errno(errno), "cannot remove %s: %s", path, strerror(errno));
    }

    lock_release(call);
    return code;
}

/* Removes a new node that no leader has accepted, and its files. */
static void undo_add(struct call *call, raft_id id)
{
    struct member_run undo = {.call = call, .deadline = member_deadline(GRACE_MS)};
    if (remove_unconfigured(&undo, id) == EXIT_DONE) {
        (void)delete_files(call, id); /* Both print their own errors. */
    }
}

static struct member_change make_change(const struct member_run *run, raft_id id, const char *as)
{
    return (struct member_change){
        .call = run->call, .deadline = run->deadline, .count = 1, .goals = {{id, as}}};
}

/* Asks the leader for a change, and waits until it is made. */
static int apply(const struct member_run *run, struct member_change *change)
{
    return run->has_servers ? member_server_run(change) : member_change_run(change);
}

static void require_step(const struct member_run *run, enum raft_recipe_member_step step)
{
    if (run->has_servers) {
        member_server_require(run->call, step);
    }
}

/* Sends the first step of a change, and releases the lock for the waits that follow. */
static int begin_change(struct member_run *run, struct raft_json *request)
{
    lock_announce(true);
    int code = send_step(run, request, &run->answer);
    lock_release(run->call);
    return code;
}

/* Records the command, so that the supervisor follows the change of this node. */
static void announce(struct member_run *run, raft_id id)
{
    must(begin_change(run, make_request(run->call, "touch", id)));
}

/* Records that this node is no longer in the middle of replacing another one. */
static void end_replacement(struct member_run *run, raft_id id)
{
    const struct raft_spec_node *node = member_find_stored(run->call, id);
    if (node == nullptr || node->replaces == 0) {
        return;
    }

    lock_again(run->call);
    must(send_step(run, make_request(run->call, "finish", id), &run->call->answer));
    lock_release(run->call);
}

static void print_changed(const struct member_run *run, raft_id id, const char *what)
{
    struct raft_target target = {.count = 1, .ids = {id}};
    print_change(run->call, run->answer, &target, "n%u %s", id, what);
}

/* -- add, promote and demote ------------------------------------------------------------------- */

/* Returns the node that an earlier command has created to replace this one; 0 = none. */
static raft_id find_replacement(const struct call *call, raft_id old)
{
    for (uint32_t i = 0; old != 0 && i < call->view->nodes_count; i++) {
        const struct raft_spec_node *node = member_find_stored(call, call->view->nodes[i].id);
        if (node != nullptr && node->replaces == old && node->member != RAFT_SPEC_GONE) {
            return node->id;
        }
    }
    return 0;
}

/* A server admits one node at a time, so any change continues with the one that has begun. */
static bool can_continue_with(const struct member_run *run, raft_id id)
{
    if (run->has_servers) {
        return id != run->node && member_server_is_unfinished(run->call, id);
    }

    /* The command that has created the node may still be running. */
    if (run->node != 0 || lock_is_announced()) {
        return false;
    }

    const struct raft_spec_node *node = member_find_stored(run->call, id);
    return node != nullptr && node->member == RAFT_SPEC_NEW && node->replaces == 0;
}

/* Returns the node that an interrupted run of this command was adding; 0 = none. */
static raft_id find_unfinished(const struct member_run *run)
{
    const struct raft_view *view = run->call->view;
    raft_id id = find_replacement(run->call, run->node);
    for (uint32_t i = 0; id == 0 && i < view->nodes_count; i++) {
        if (can_continue_with(run, view->nodes[i].id)) {
            id = view->nodes[i].id;
        }
    }
    return id;
}

/* An earlier command may have made the node with another program. */
static void require_program(const struct call *call, raft_id id)
{
    char program[RAFT_SPEC_OWN_BYTES];
    if (!own_command_find_program(call, program)) {
        return;
    }

    const struct raft_spec_node *node = member_find_stored(call, id);
    if (node != nullptr && strcmp(node->program, program) != 0) {
        fatal(call, EXIT_REFUSED,
              "n%u was created with another program; omit --program, or first run: raftctl member "
              "remove n%u",
              id, id);
    }
}

/* A server is started later, when the others expect it. */
static void start_if_down(struct member_run *run, raft_id id)
{
    const struct raft_view_node *node = raft_view_find(run->call->view, id);
    if (run->has_servers || node == nullptr || !raft_view_is_down(node)) {
        return;
    }

    struct raft_json *request = request_new(run->call, "start");
    request_add_nodes(request, &(struct raft_target){.count = 1, .ids = {id}});
    must(send_step(run, request, &run->call->answer));
}

/* Makes the node that is to become a "learner", or "joining": a learner that votes once it has
 * caught up. cluster.json has it before the leader is told, so that a command can continue with it.
 */
static struct member_change begin_add(struct member_run *run, const char *as)
{
    struct call *call = run->call;
    struct member_change change = make_change(run, find_unfinished(run), as);
    raft_id *id = &change.goals[0].id;
    if (*id != 0) {
        require_program(call, *id);
        announce(run, *id);
        say(call, "continuing with n%u, which an earlier command began to add", *id);
        start_if_down(run, *id);
        change.is_taken = true;
        return change;
    }

    int code = begin_change(run, make_add_request(run));
    if (code == EXIT_SUPERVISOR_LOST) {
        say(call, "if member ls shows a new node, finish the change with member promote, or undo "
                  "it with member remove");
    }
    must(code);

    *id = (raft_id)raft_json_integer(run->answer, "id", 0);
    require_program(call, *id);
    return change;
}

/* As must(), for a step while a node is being added. That node is removed again only if no leader
 * can have made it a member. */
static void must_add(const struct member_run *run, const struct member_change *addition, int code)
{
    raft_id id = addition->goals[0].id;
    if (code == EXIT_DONE) {
        return;
    }

    if (!addition->is_taken) {
        undo_add(run->call, id);
    } else if (run->has_servers || run->node != 0) {
        say(run->call,
            "to finish adding n%u, repeat this command; to give up, run: raftctl member remove n%u",
            id, id);
    } else {
        say(run->call,
            "n%u was started for this change and is still running; remove it with: raftctl member "
            "remove n%u",
            id, id);
    }
    end_program(code);
}

static void finish_add(struct member_run *run, struct member_change *addition, const char *want)
{
    must_add(run, addition, apply(run, addition));
    must(await_state(run, addition->goals[0].id, want));
}

static void run_add(struct member_run *run)
{
    bool is_learner = options_given(&run->call->options, "learner");
    require_step(run, RAFT_RECIPE_ADD);
    if (is_learner) {
        require_step(run, RAFT_RECIPE_PROMOTE);
    }

    struct member_change addition = begin_add(run, is_learner ? "learner" : "joining");
    finish_add(run, &addition, is_learner ? "learner" : "voter");
    end_replacement(run, addition.goals[0].id);
    print_changed(run, addition.goals[0].id,
                  is_learner ? "added as a learner" : "added as a voter");
}

int member_server_add_learner(struct call *call, raft_id id)
{
    struct member_run run = {
        .call = call, .deadline = member_deadline(TIMEOUT_MS), .has_servers = true};
    struct member_change change = make_change(&run, id, "learner");

    int code = apply(&run, &change);
    return code == EXIT_DONE ? await_state(&run, id, "learner") : code;
}

static void change_vote(struct member_run *run, const char *as, const char *want)
{
    struct member_change change = make_change(run, run->node, as);
    announce(run, run->node);
    must(apply(run, &change));
    must(await_state(run, run->node, want));
    end_replacement(run, run->node);
}

static void run_promote(struct member_run *run)
{
    require_step(run, RAFT_RECIPE_PROMOTE);
    change_vote(run, "joining", "voter");
    print_changed(run, run->node, "is a voter");
}

static void run_demote(struct member_run *run)
{
    const struct call *call = run->call;
    if (raft_view_find(call->view, run->node)->member == 0) {
        fatal(call, EXIT_FALSE, "n%u is not a member of cluster %s", run->node, call->paths.name);
    }

    change_vote(run, "learner", "learner");
    print_changed(run, run->node, "is a learner");
}

/* -- remove and replace ------------------------------------------------------------------------ */

/* A server takes one change at a time, so the next one waits however long that takes. */
static bool yields_to_change(const struct raft_view *view, uint64_t waited_ms)
{
    return (view_runs(view) && raft_view_has_servers(view)) ||
           lock_yields_to_change(view, waited_ms);
}

static void await_turn(struct call *call, uint64_t deadline)
{
    must(lock_take(call, (struct lock_request){.timeout_ms = member_left_ms(deadline),
                                               .yields = yields_to_change}));
}

static void confirm_wipe(const struct member_run *run)
{
    struct call *call = run->call;
    if (!options_given(&call->options, "wipe") || options_given(&call->options, "yes")) {
        return;
    }

    lock_release(call);
    call_confirm(call, "Delete all data of n%u?", run->node);
    await_turn(call, run->deadline);
    must(lock_check(call, SAME_DATA));
}

/* Applies a change that removes run->node, and waits until that node is gone. */
static int remove_node(struct member_run *run, struct member_change *change)
{
    int code = apply(run, change);
    if (code != EXIT_DONE) {
        return code;
    }

    /* The supervisor removes a member when it sees the committed change. A node that was no member
     * causes no change, and a server's list may not prove one, so their removal is requested. */
    bool is_seen = !run->has_servers && !change->is_already;
    code = is_seen ? await_state(run, run->node, "gone") : remove_unconfigured(run, run->node);
    if (code != EXIT_DONE || !options_given(&run->call->options, "wipe")) {
        return code;
    }

    return delete_files(run->call, run->node);
}

static void run_remove(struct member_run *run)
{
    require_step(run, RAFT_RECIPE_REMOVE);
    confirm_wipe(run);

    struct member_change removal = make_change(run, run->node, "none");
    announce(run, run->node);
    must(remove_node(run, &removal));
    print_changed(run, run->node, "removed");
}

/* As must(), for a step after the new node was started. */
static void must_replace(const struct member_run *run, raft_id added, int code)
{
    if (code != EXIT_DONE) {
        say(run->call, "n%u was started to replace n%u; to finish that, repeat this command", added,
            run->node);
        end_program(code);
    }
}

/* The new node is a learner first, so it does not count for the quorum while it catches up. It then
 * gets the old one's vote in one joint change. Returns its id. */
static raft_id swap_jointly(struct member_run *run)
{
    struct member_change addition = begin_add(run, "learner");
    raft_id added = addition.goals[0].id;
    const struct raft_view_node *node = raft_view_find(run->call->view, added);
    if (node == nullptr || node->member == 0) {
        must_add(run, &addition, apply(run, &addition));
    }

    struct member_change swap = make_change(run, run->node, "none");
    swap.goals[swap.count++] = (struct member_goal){added, "voter"};

    must_replace(run, added, member_await_catch_up(run->call, added, run->deadline));
    must_replace(run, added, remove_node(run, &swap));
    must_replace(run, added, await_state(run, added, "voter"));
    return added;
}

/* A server may refuse a new member while a voter is dead, so the old one is removed first, unless
 * it is the only one. Returns the id of the new node. */
static raft_id swap_in_turn(struct member_run *run)
{
    struct member_change addition = begin_add(run, "joining");
    struct member_change removal = make_change(run, run->node, "none");
    raft_id added = addition.goals[0].id;

    const struct raft_view_node *old = raft_view_find(run->call->view, run->node);
    if (old != nullptr && raft_view_is_voter(old) && run->call->view->voters == 1) {
        finish_add(run, &addition, "voter");
        must_replace(run, added, remove_node(run, &removal));
        return added;
    }

    int code = remove_node(run, &removal);
    addition.is_taken |= removal.is_taken || code == EXIT_DONE;
    must_add(run, &addition, code);
    finish_add(run, &addition, "voter");
    return added;
}

static bool is_replaceable(const struct member_run *run)
{
    /* An interrupted command may have removed the node already. */
    const struct raft_spec_node *stored = member_find_stored(run->call, run->node);
    if (stored == nullptr || stored->member == RAFT_SPEC_GONE) {
        return find_unfinished(run) != 0;
    }

    if (run->has_servers) {
        return stored->member == RAFT_SPEC_VOTER;
    }

    const struct raft_view_node *node = raft_view_find(run->call->view, run->node);
    return find_unfinished(run) != 0 || (node != nullptr && raft_view_is_voter(node));
}

static void run_replace(struct member_run *run)
{
    require_step(run, RAFT_RECIPE_REMOVE);
    require_step(run, RAFT_RECIPE_ADD);
    if (!is_replaceable(run)) {
        fatal(run->call, EXIT_FALSE, "n%u is not a voter; use member remove and member add instead",
              run->node);
    }
    confirm_wipe(run);

    raft_id added = run->has_servers ? swap_in_turn(run) : swap_jointly(run);
    end_replacement(run, added);

    char what[48];
    snprintf(what, sizeof what, "replaces n%u", run->node);
    print_changed(run, added, what);
}

/* -- the subcommands --------------------------------------------------------------------------- */

static const struct local_verb {
    const char *name;
    bool takes_node;
    bool works_stopped;
    bool needs_built_in; /* no step of a recipe can do it */
    const char *options; /* those that only some verbs take */
    void (*run)(struct member_run *run);
} verbs[] = {
    {"ls", .works_stopped = true, .options = "", .run = run_list},
    {"add", .options = "learner program force", .run = run_add},
    {"remove", .takes_node = true, .options = "wipe force", .run = run_remove},
    {"promote", .takes_node = true, .options = "force", .run = run_promote},
    {"demote", .takes_node = true, .needs_built_in = true, .options = "force", .run = run_demote},
    {"replace", .takes_node = true, .options = "wipe program force", .run = run_replace},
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
    static const char *const names[] = {"learner", "wipe", "program", "force"};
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

/* A change of the members would not reach the data that a restore has staged. */
static void refuse_interrupted_restore(const struct call *call)
{
    if (raft_restoring_state(&call->paths) != RAFT_RESTORE_NONE) {
        fatal(call, EXIT_REFUSED, "a restore was interrupted; complete it with: raftctl -c %s up",
              call->paths.name);
    }
}

static void read_node(struct member_run *run, const struct local_verb *verb)
{
    struct call *call = run->call;

    /* An interrupted command may have removed the node already. */
    run->node = raft_text_node(call->argv[1]);
    bool is_resumed = verb->run == run_replace && run->node != 0 &&
                      raft_view_find(call->view, run->node) == nullptr &&
                      find_unfinished(run) > run->node;
    if (!is_resumed) {
        must(call_node(call, call->argv[1], &run->node));
    }
}

/* For socket servers that run here, each subcommand checks for its own step. */
static void admit_servers(struct call *call)
{
    static struct raft_spec spec;
    static struct command for_servers;

    call->command = &command_member;
    if (raft_stored_peek(&call->paths, &spec) && raft_spec_runs_servers(&spec)) {
        for_servers = command_member;
        for_servers.flags &= ~(unsigned)COMMAND_OWN_NODES;
        call->command = &for_servers;
    }
}

static int run_local_verb(struct call *call, const struct local_verb *verb, uint64_t timeout)
{
    check_local_arguments(call, verb);

    struct member_run run = {.call = call, .deadline = member_deadline(timeout)};
    if (!verb->works_stopped) {
        await_turn(call, run.deadline);
        admit_servers(call); /* Another command may have replaced the cluster. */
    }

    must(call_open(call, verb->works_stopped));
    if (!verb->works_stopped) {
        refuse_interrupted_restore(call);
    }

    run.has_servers = call->view != nullptr && raft_view_has_servers(call->view);
    if (run.has_servers && verb->needs_built_in) {
        fatal(call, EXIT_USAGE,
              "cluster %s runs socket servers, but member %s requires built-in nodes",
              call->paths.name, verb->name);
    }

    if (verb->takes_node) {
        read_node(&run, verb);
    }

    verb->run(&run);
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

static int run_member(struct call *call)
{
    const struct local_verb *verb = find_verb(call->argv[0]);
    admit_servers(call);

    if (call_exists(call) && !verb->works_stopped) {
        must(call_open(call, true));
    }

    uint64_t timeout = options_number(&call->options, "timeout", TIMEOUT_MS);
    if (view_runs(call->view) && raft_view_is_connected(call->view)) {
        if (options_given(&call->options, "program")) {
            fatal(call, EXIT_USAGE, "--program requires nodes that raftctl starts itself");
        }
        return connected_member(call, timeout); /* The nodes run on other hosts. */
    }
    return run_local_verb(call, verb, timeout);
}
