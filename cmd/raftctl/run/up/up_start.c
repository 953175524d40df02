/* SPDX-License-Identifier: MIT */
/* Starts the processes of a cluster for `up`, and explains what did not start. */
#include "up/up.h"

#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/remove.h"
#include "children/starter.h"
#include "cluster/lock.h"
#include "cluster/remove.h"
#include "cluster/swap.h"
#include "dialect/names.h"
#include "explain/explain_traffic.h"
#include "notes/probed.h"
#include "probe/marker.h"
#include "project/lab.h"
#include "project/recipes.h"
#include "shm/event_text.h"
#include "supervisor/supervisor.h"
#include "time/parked.h"
#include "view/checks.h"
#include "view/fields.h"
#include "view/traffic.h"
#include "waiting/waiting.h"

enum { ANSWER_MS = 10000, START_MS = 30000, HANDSHAKE_HOPS = 4 };

/* Has a command asked for the end of this node's process, which may still be running? */
static bool is_down_or_ending(const struct raft_view_node *node)
{
    return raft_view_is_down(node) || node->service.exit_asked != 0;
}

/* Finds the nodes that match, except new servers: only `member add` starts those. */
static struct raft_target find_down(const struct call *call,
                                    bool (*matches)(const struct raft_view_node *node))
{
    static struct raft_spec spec;
    const struct raft_view *view = call->view;
    struct raft_target down = {.count = 0};
    bool has_servers = raft_view_has_servers(view) && call_spec(call, &spec) == EXIT_DONE;

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_spec_node *stored =
            has_servers ? raft_spec_find(&spec, view->nodes[i].id) : nullptr;
        bool is_new = stored != nullptr && stored->member == RAFT_SPEC_NEW;
        if (matches(&view->nodes[i]) && !is_new) {
            down.ids[down.count++] = view->nodes[i].id;
        }
    }
    return down;
}

/* Asks the supervisor why these nodes are down. Returns "" if it has no reason. */
static const char *ask_why(struct call *call, const struct raft_target *down)
{
    struct raft_json *request = request_new(call, "why");
    request_add_nodes(request, down);
    (void)try_supervisor(call, request, ANSWER_MS); /* Without an answer there is no text. */
    return raft_json_string(call->answer, "text", "");
}

int up_explain_nodes(struct call *call)
{
    struct raft_target down = find_down(call, raft_view_is_down);
    if (down.count == 0) {
        return EXIT_DONE;
    }

    const char *why = call->view->supervised ? ask_why(call, &down) : "";
    if (why[0] != 0) {
        return complain(call, EXIT_FALSE, "%.2047s", why);
    }

    for (uint32_t i = 0; i < down.count; i++) {
        const struct raft_view_node *node = raft_view_find(call->view, down.ids[i]);
        char state[RAFT_FIELD_TEXT_BYTES];
        raft_field_print(raft_field_find("process", strlen("process")), call->view, node, state,
                         sizeof state);
        (void)complain(call, EXIT_FALSE,
                       "n%u did not start and is %s; see raftctl events and raftctl logs n%u",
                       node->id, state, node->id);
    }

    return EXIT_FALSE;
}

void up_start_supervisor(struct up *up, bool is_frozen)
{
    struct call *call = up->call;
    const struct raft_spec_sockets *sockets = &up->sockets;
    char message[512] = "";

    raft_shm_close(&call->shm);

    /* No restore runs while this command has the lock, so any files of one are leftovers. So are
     * those of a backup, which needs running servers. */
    swap_resume(call);
    swap_abandon(call);
    must(remove_directory(call, backup_join(call->paths.data, BACKUP_STAGED).text));

    const struct raft_supervisor_start start = {.start_all = true,
                                                .frozen = is_frozen,
                                                .owner = up->owner,
                                                .sockets = sockets->fds,
                                                .sockets_count = sockets->count};
    enum raft_error error = starter_spawn(&call->paths, &start, message, sizeof message);
    if (error == RAFT_BUSY) { /* Another `up` was faster, maybe with another run directory. */
        up_remove_empty(call);
    } else if (error == RAFT_INVALID) {
        up_mark_unstarted(up, EXIT_REFUSED);
        up_remove_empty(call);
        fatal(call, EXIT_REFUSED, "%s", message);
    } else if (error != RAFT_OK) {
        fatal(call, error == RAFT_PERMISSION ? EXIT_NOT_PERMITTED : EXIT_FALSE,
              "the supervisor did not start: %s (its log: %s/supervisor.log)",
              message[0] != 0 ? message : raft_error_text(error), call->paths.data);
    }

    must(call_open(call, false));
    raft_spec_sockets_close(&up->sockets);
}

/* Prints the warnings about fields that raftctl did not find in the messages of a user's program.
 * Then prints a line `program_fields` in which the user can fill in their names. */
static void report_missing_fields(struct call *call, uint64_t start_seq)
{
    struct raft_shm_cursor cursor = {.next = start_seq + 1};
    struct raft_shm_event event;
    struct raft_spec spec;
    char text[RAFT_SHM_SENTENCE];
    uint64_t missing = 0;

    /* Several nodes warn of the same fields. Print a warning only if it names a new one. */
    while (raft_shm_event_next(call->shm, &cursor, &event)) {
        bool is_warning = event.type == RAFT_SHM_EVENT_PROGRAM && event.program.check_number == 0;
        uint64_t fields = is_warning ? event.program.unread : 0;
        if ((fields & ~missing) != 0) {
            missing |= fields;
            raft_shm_event_text(&event, text, sizeof text);
            say(call, "%s", text);
        }
    }

    if (missing == 0 || call_spec(call, &spec) != EXIT_DONE) {
        return;
    }

    struct raft_program_names names = {0};
    (void)raft_program_names_add(&names, spec.program_fields, text, sizeof text); /* It is valid. */
    text[0] = '\0';
    for (int i = 0; i < RAFT_PROGRAM_FIELD_COUNT; i++) {
        bool is_result = i == RAFT_PROGRAM_SUCCESS || i == RAFT_PROGRAM_VOTE_GRANTED;
        char *list = names.list[i];
        if ((missing >> i & 1) != 0) {
            raft_text_join(list, sizeof names.list[i], ",", "NAME%s",
                           is_result ? ":VALUE_FOR_YES" : "");
        }

        if (list[0] != '\0') {
            raft_text_append(text, sizeof text,
                             strchr(list, ' ') != nullptr ? " %s=\"%s\"" : " %s=%s",
                             raft_program_field_name((enum raft_program_field)i), list);
        }
    }

    say(call, "the columns and checks that need these fields are disabled; to enable them, "
              "complete this line in a cluster file (see raftctl help own-nodes):");
    say(call, "program_fields:%s", text);
}

/* True if there will be no leader without an election. False at the first start, where the cluster
 * file may name a leader. */
static bool needs_election(const struct raft_view *view)
{
    bool has_run = false;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        has_run |= view->nodes[i].node.boots > 1;
    }
    return has_run && view->leader == 0 && view->voters > 1;
}

/* Says what a node of this kind does before it counts as up. */
static const char *describe_start(const struct raft_view *view)
{
    if (raft_view_has_servers(view)) {
        return "a server must open a port";
    }
    return raft_view_can(view, RAFT_CAN_REPORT)
               ? "a node must read its log"
               : "your program must read init, print init_ok and flush stdout";
}

/* Waits a few election timeouts for the traffic to show a leader, and twice as long if it shows an
 * election. It may never show one, so that is no failure. */
static void listen_for_leader(struct call *call, uint64_t limit_ms)
{
    enum { TIMEOUTS = 6, RECHECK_NS = 20000000 };
    uint64_t began = raft_clock_ms();
    uint64_t patience_ms = TIMEOUTS * call->view->cluster.election_timeout / 1000;

    /* Stop when no election can be expected: at most one server is up, or time stands still. */
    while (call->view->leader == 0 && call->view->up > 1 && !call->view->frozen) {
        enum traffic_progress progress = explain_traffic_progress(call);
        uint64_t ms = progress == TRAFFIC_UNDERSTOOD ? 2 * patience_ms : patience_ms;
        if (progress == TRAFFIC_UNREADABLE || raft_clock_ms() >= began + MIN(ms, limit_ms)) {
            return;
        }

        (void)raft_shm_bell_wait(call->shm, raft_shm_bell(call->shm), RECHECK_NS);
        call_refresh(call);
    }

    /* Wait up to one more election timeout for the cluster to look healthy. */
    for (began = raft_clock_ms(); call->view->health == RAFT_HEALTH_DEGRADED &&
                                  raft_clock_ms() < began + patience_ms / TIMEOUTS;) {
        (void)raft_shm_bell_wait(call->shm, raft_shm_bell(call->shm), RECHECK_NS);
        call_refresh(call); /* The other followers show their roles a moment later. */
    }
}

/* For nodes that show their roles. Returns the exit code. */
static int wait_for_election(struct call *call, struct waiting *waiting)
{
    /* No timer runs in a frozen cluster. */
    if (call->view->frozen) {
        return waiting_for(call, waiting, "quorum");
    }

    bool is_timeout_short = call->view->cluster.election_timeout / 1000 < START_MS;
    if (is_timeout_short || !raft_view_has_votes(call->view) ||
        options_given(&call->options, "timeout")) {
        return waiting_for(call, waiting, "leader");
    }

    /* An election would take too long, so wait for a leader only if it needs none. */
    int code = waiting_for(call, waiting, "quorum");
    if (code != EXIT_DONE) {
        return code;
    }

    if (needs_election(call->view)) {
        say(call, "the election timeout is long, so up does not wait for a leader; start an "
                  "election with: raftctl campaign NODE");
        return EXIT_DONE;
    }
    return waiting_for(call, waiting, "leader");
}

static void explain_slow_start(const struct call *call, raft_id node)
{
    /* The cluster of a test is removed, and its logs are saved as files. */
    if (call->starts_test) {
        complain(call, EXIT_TIMEOUT,
                 "n%u is still starting; check n%u.log, or wait longer by adding -t 300 (%s)", node,
                 node, describe_start(call->view));
        return;
    }

    complain(call, EXIT_TIMEOUT,
             "n%u is still starting; check raftctl logs n%u, or wait longer with raftctl "
             "up -t 300 (%s)",
             node, node, describe_start(call->view));
}

static void explain_timeout(const struct call *call)
{
    const struct raft_view *view = call->view;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (node->process == RAFT_SHM_PROCESS_STARTING) {
            explain_slow_start(call, node->id);
            return;
        }
    }

    /* An unfinished setup is a cause too, but it may itself be waiting for a leader. */
    struct raft_note_probed note;
    bool lacks_setup =
        raft_note_probed_read(call->shm, view->nodes[0].slot, &note) && !note.is_set_up;
    bool probe_names_cause = view->nodes[0].cause.kind == RAFT_SHM_CAUSE_TOLD && !lacks_setup;

    if (view->nodes_count == 1 && raft_view_has_servers(view) && raft_view_has_votes(view) &&
        !probe_names_cause) {
        say(call, "some servers, such as NATS, need at least two nodes to elect a leader");
    }
}

static void explain_failure(struct call *call, int code)
{
    if (code == EXIT_FALSE || code == EXIT_TIMEOUT) {
        (void)up_explain_nodes(call); /* only adds the reasons */
    }

    if (code == EXIT_TIMEOUT) {
        explain_timeout(call);
    }
}

/* A server with a long election timeout, such as RabbitMQ, tends to start slowly too. */
static uint64_t choose_timeout_ms(const struct raft_view *view)
{
    enum { TIMEOUTS = 20, LONGEST_MS = 120000 };
    if (!raft_view_has_servers(view)) {
        return START_MS;
    }
    return MIN(MAX(START_MS, TIMEOUTS * view->cluster.election_timeout / 1000), LONGEST_MS);
}

/* A recipe's `setup` begins when all nodes are up, and no role is shown before it has succeeded. */
static bool awaits_setup(const struct call *call)
{
    if (!raft_view_runs_servers(call->view) || recipes_read_stored(call)->setup.count == 0) {
        return false;
    }

    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        char folder[PATH_MAX];
        raft_paths_node_data(&call->paths, call->view->nodes[i].id, folder, sizeof folder);
        if (raft_probe_mark_setup(folder, false)) {
            return false;
        }
    }
    return true;
}

/* Waits for a leader. Waits only for running nodes if the cluster is frozen, shows no roles, or
 * needs an election that would take too long. Explains a failure, and returns the exit code.
 * start_seq is the number of the last event before the nodes were started. */
static int wait_for_leader(struct call *call, uint64_t start_seq)
{
    call_refresh(call);
    uint64_t timeout_ms = options_number(&call->options, "timeout", choose_timeout_ms(call->view));
    struct waiting waiting = {.after = start_seq, .timeout_ms = timeout_ms, .quorum_matters = true};

    int code;
    if (raft_view_reads_traffic(call->view)) {
        waiting.needs_all = true;
        code = waiting_for(call, &waiting, "up all");
        if (code == EXIT_DONE) {
            listen_for_leader(call, waiting.timeout_ms);
            explain_traffic(call);
            return EXIT_DONE;
        }
    } else if (raft_view_can(call->view, RAFT_CAN_SHOW_ROLE)) {
        waiting.needs_all = awaits_setup(call);
        code = wait_for_election(call, &waiting);
    } else {
        waiting.needs_all = true;
        code = waiting_for(call, &waiting, "up all");
        if (code == EXIT_DONE) {
            say(call,
                "the roles are not known, because there is no probe (raftctl help own-server)");
        }
    }

    code = waiting_settle(call, &waiting, code);
    report_missing_fields(call, start_seq);
    if (code != EXIT_DONE) {
        explain_failure(call, code);
    }
    return code;
}

/* The supervisor refuses an empty node unless most voters have their data. After --recover, it
 * learns the new voters only from the running node. So it is asked again when there is a leader. */
static void start_empty_nodes(struct call *call)
{
    struct raft_target empty = {.count = 0};
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        char folder[PATH_MAX];
        raft_paths_node_data(&call->paths, node->id, folder, sizeof folder);

        /* Select the nodes that were refused for an empty directory, and that are no voters. */
        if (raft_view_is_down(node) && node->service.exit_code == RAFT_SHM_EXIT_CORRUPT &&
            !raft_view_is_voter(node) && !raft_paths_has_log(folder)) {
            empty.ids[empty.count++] = node->id;
        }
    }

    if (empty.count > 0) {
        struct raft_json *request = request_new(call, "start");
        request_add_nodes(request, &empty);
        raft_json_add_bool(request, "continues", true);
        raft_json_add_count(request, "timeout_ms", START_MS);
        (void)try_supervisor(call, request, START_MS + 1000); /* See up_explain_nodes(). */
        call_refresh(call);
    }
}

/* Returns whether one of these nodes is empty and may have to wait for start_empty_nodes(). */
static bool may_await_recovery(const struct call *call, const struct raft_target *down)
{
    if (call->view->leader != 0 || !raft_view_can(call->view, RAFT_CAN_REPORT)) {
        return false;
    }

    for (uint32_t i = 0; i < down->count; i++) {
        char folder[PATH_MAX];
        raft_paths_node_data(&call->paths, down->ids[i], folder, sizeof folder);
        if (!raft_paths_has_log(folder)) {
            return true;
        }
    }
    return false;
}

/* Starts the nodes that are down in a cluster that runs. The supervisor starts one that is still
 * stopping after its exit. Returns the seq of the newest event. */
static uint64_t start_missing(const struct up *up)
{
    struct call *call = up->call;
    call_refresh(call);

    struct raft_target down = find_down(call, is_down_or_ending);
    uint64_t seq = call->view->seq;
    if (down.count == 0) {
        say(call, "cluster %s is already running", call->paths.name);
        return seq;
    }

    if (!up->is_restore) {
        bool are_all_down = find_down(call, raft_view_is_down).count == down.count;
        say(call, "cluster %s is already running; starting %s, which %s %s", call->paths.name,
            names_of(&down).text, down.count == 1 ? "was" : "were",
            are_all_down ? "down" : "down or stopping");
    }

    struct raft_json *request = request_new(call, "start");
    raft_json_add_bool(request, "continues", up->is_restore);
    request_add_nodes(request, &down);

    /* A short --timeout limits the wait for a leader, but not the start of the nodes. */
    uint32_t ms = call_timeout(call, START_MS);
    ms = MIN(MAX(ms, (uint32_t)START_MS), (uint32_t)INT32_MAX);
    raft_json_add_count(request, "timeout_ms", ms);

    /* A node may take long to start. Only a restore has changed the data, and must keep the next
     * command from finding all nodes down. */
    if (!up->is_restore) {
        lock_release(call);
    }

    /* If no leader appears either, the wait for it explains the refusal. `restore` has more to say
     * after a failure, such as how to undo it. */
    if (up->is_restore || may_await_recovery(call, &down)) {
        (void)try_supervisor(call, request, ms + 1000);
        return (uint64_t)raft_json_integer(call->answer, "seq", (int64_t)seq);
    }

    const struct raft_json *answer = must_send_to_supervisor(call, request, ms + 1000);
    return (uint64_t)raft_json_integer(answer, "seq", (int64_t)seq);
}

/* New nodes pair (comms/seal.h) and exchange their states. Until then a message can be lost, and a
 * frozen node would not repeat it. A node reads its socket before it answers "held". */
static void finish_handshakes(struct call *call)
{
    for (int hop = 0; hop < HANDSHAKE_HOPS; hop++) {
        for (uint32_t i = 0; i < call->view->nodes_count; i++) {
            const struct raft_view_node *node = &call->view->nodes[i];
            if (node->process == RAFT_SHM_PROCESS_UP) {
                (void)must_send_to_node(call, node->id, request_new(call, "held"), ANSWER_MS);
            }
        }
    }
}

/* Returns the index that the leader must commit before it is ready, or 0 for no such index. A
 * leader from a start state commits nothing until it has an entry of the current term. */
static raft_index find_first_commit(const struct raft_view *view)
{
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    return leader != nullptr && leader->node.last_term == leader->node.term ? leader->node.last : 0;
}

/* A leader shows its role before its first entry is on disk. Until that entry commits, the next
 * command could find empty logs, the commit index of the last snapshot, or copied folders that have
 * no vote yet. A fault may prevent the commit, so giving up is no failure. */
static void wait_for_first_commit(struct call *call)
{
    enum { PATIENCE_MS = 5000, RECHECK_NS = 20000000 };
    uint64_t end = raft_clock_ms() + MIN(call_timeout(call, PATIENCE_MS), (uint32_t)PATIENCE_MS);
    raft_index awaited = UINT64_MAX;

    for (;;) {
        uint32_t bell = raft_shm_bell(call->shm);
        call_refresh(call);

        /* Clients may already be extending the log, and their entries are not awaited. */
        awaited = MIN(awaited, find_first_commit(call->view));
        const struct raft_view_node *leader = raft_view_find(call->view, call->view->leader);
        if (leader == nullptr || leader->node.commit >= awaited) {
            return;
        }

        if (call->view->frozen || raft_clock_ms() >= end) {
            return;
        }

        (void)raft_shm_bell_wait(call->shm, bell, RECHECK_NS);
    }
}

/* Does what a cluster needs after it was stopped, when its nodes have started. */
static void finish_cold_start(struct call *call)
{
    if (raft_view_has_servers(call->view)) {
        up_sync_disks(call);
        up_say_notices(call);
    }

    if (!call->view->frozen) {
        if (raft_view_can(call->view, RAFT_CAN_REPORT)) {
            wait_for_first_commit(call);
        }
        return;
    }

    if (raft_view_can(call->view, RAFT_CAN_REPORT)) {
        finish_handshakes(call);
    }
    struct raft_target parked;
    parked_find(call, nullptr, false, &parked); /* Waits until the nodes have parked. */
}

/* For servers whose roles come from their traffic, `up` succeeds without a leader. */
static bool lacks_leader(const struct raft_view *view)
{
    return raft_view_reads_traffic(view) && view->leader == 0 && view->up > 1 && !view->frozen;
}

/* A `down` that was interrupted leaves a supervisor that still stops its nodes. That
 * can take their whole grace period, which is as long as one wait. */
static void await_shutdown(struct call *call)
{
    ASSERT(call->view != nullptr);

    enum { WAITS = 2 };
    for (int i = 0; i < WAITS && call->view->supervised && call->view->cluster.going_down != 0;
         i++) {
        await_supervisor_end(call);
        call_refresh(call);
    }
}

/* Servers that have elected a leader since their start have accepted the cluster's values. */
static void drop_pending_values(struct call *call)
{
    const struct backup_path pending = swap_find_pending_values(call);
    if (call->view->leader == 0 || access(pending.text, F_OK) != 0) {
        return;
    }

    must(lock_resume(call, SAME_RUN));
    (void)raft_remove_tree(pending.text); /* They only cause a hint. */
    lock_release(call);
}

static bool are_all_down(struct call *call)
{
    call_refresh(call);
    return find_down(call, raft_view_is_down).count == call->view->nodes_count;
}

int up_start(struct up *up, uint64_t *seq)
{
    struct call *call = up->call;
    bool wants_frozen = options_given(&call->options, "frozen");
    uint64_t start_seq = call->view != nullptr ? call->view->seq : 0;
    uint64_t start_date = raft_clock_read(CLOCK_REALTIME);
    const struct raft_project_state linked = up_survey_links(call);

    if (up->runs) {
        await_shutdown(call);
    }

    if (up->runs && supervisor_serves(call)) {
        if (wants_frozen && !call->view->frozen) {
            (void)must_send_to_supervisor(call, request_new(call, "freeze"), ANSWER_MS);
        }
        *seq = start_missing(up);
    } else {
        up_start_supervisor(up, wants_frozen);
        *seq = call->view->seq;
        if (start_seq > *seq) {
            start_seq = 0; /* A new status table counts from 0. */
        }
    }

    lock_release(call);

    /* If no node accepts the restored data, a leader cannot appear. */
    if (up->is_restore && are_all_down(call)) {
        return up_explain_nodes(call);
    }

    if (up->runs && !up->is_restore) {
        lab_restart_old(call);
    }

    if (!up->is_restore) {
        swap_warn_of_pending_values(call);
    }

    int code = wait_for_leader(call, start_seq);
    must(lock_check(call, code == EXIT_DONE ? SAME_RUN : SAME_CLUSTER));
    if (!up->runs) {
        up_warn_of_shared_files(call, start_date);
        up_warn_of_links(call, &linked);
    }

    /* The view may have shown a node's exit before the supervisor published the reason. */
    if (code != EXIT_DONE) {
        call_refresh(call);
    }
    if (code != EXIT_DONE || lacks_leader(call->view)) {
        up_hint_at_program(up);
    }

    if (code == EXIT_TIMEOUT && !call->starts_test) {
        say(call, "cluster %s is still running; stop it with: raftctl -c %s down", call->paths.name,
            call->paths.name);
    }
    if (code != EXIT_DONE) {
        return code;
    }

    if (call->view->leader != 0 && raft_view_can(call->view, RAFT_CAN_REPORT)) {
        start_empty_nodes(call);
    }

    if (!up->runs || up->is_restore) {
        finish_cold_start(call);
        drop_pending_values(call);
    }
    return EXIT_DONE;
}
