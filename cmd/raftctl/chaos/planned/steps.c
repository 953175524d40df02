/* SPDX-License-Identifier: MIT */
/* Makes and repairs the faults of a planned situation, and waits for what must follow. */
#include "chaos/planned/steps.h"

#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/process.h"
#include "chaos/events.h"
#include "chaos/final/catch_up.h"
#include "chaos/random/apply.h"
#include "chaos/run.h"
#include "chaos/setup.h"
#include "chaos/user_faults.h"
#include "common/explain_traffic.h"
#include "view/contact.h"
#include "view/traffic.h"

/* An election may take so many election timeouts and so much time more. */
enum { PATIENCE_TIMEOUTS = 10, PATIENCE_MS = 5000 };
enum {
    FIRST_ELECTION_MS_MAX = 12000, /* A later one has waited for something else than a timer. */
    STEADY_MS = 300,               /* A leader counts as steady after so long. */
    SAMPLE_MS = 250,               /* between two measurements of the load */
    SAMPLE_MS_MAX = 1000,          /* After a longer one, the machine has stood still. */
    ENOUGH_PERCENT = 20,           /* of a processor, for one node */
    BUSY_FACTOR = 4,               /* A wait gives up after so many times its length, */
    BUSY_MS_MAX = 30000,           /* or after so much more time. */
    SILENCE_MS = 10000,            /* A longer wait says what it waits for. */
    FAILED_TERMS = 20              /* So many prove that the election timers run. */
};

/* The adapter estimates a program's timeout from its heartbeats, which may be far more frequent.
 * The time until the first election shows the timer itself. */
static uint64_t measure_first_election(const struct chaos *chaos)
{
    struct raft_archive *record = chaos_record_open(chaos, 0);
    struct raft_shm_event event;
    raft_time started = 0;
    uint64_t ms = 0;
    while (ms == 0 && chaos_record_next(record, &event)) {
        if (event.type == RAFT_SHM_EVENT_PROCESS && started == 0) {
            started = event.time;
        } else if (event.type == RAFT_SHM_EVENT_ROLE && event.role.to != RAFT_ROLE_FOLLOWER &&
                   event.time > started) {
            ms = (event.time - started) / 1000 + 1;
        }
    }
    raft_archive_close(&record);
    return MIN(ms, FIRST_ELECTION_MS_MAX);
}

uint64_t chaos_stage_timeout_ms(const struct chaos_stage *stage)
{
    return MAX(chaos_timeout_ms(stage->chaos), stage->slowest_ms / 3);
}

static uint64_t patience_for(const struct chaos_stage *stage, uint64_t timeout_ms)
{
    uint64_t given_ms = options_number(&stage->chaos->call->options, "timeout", 0);
    return MAX(PATIENCE_TIMEOUTS * timeout_ms + PATIENCE_MS, given_ms);
}

uint64_t chaos_stage_patience_ms(const struct chaos_stage *stage)
{
    return patience_for(stage, MAX(chaos_stage_timeout_ms(stage), stage->first_election_ms));
}

const struct raft_view_node *chaos_stage_node(const struct chaos_stage *stage, uint32_t position)
{
    return raft_view_find(stage->chaos->call->view, stage->chaos->before.nodes.ids[position]);
}

raft_term chaos_stage_term(const struct chaos_stage *stage, raft_id id)
{
    const struct raft_view_node *node = raft_view_find(stage->chaos->call->view, id);
    bool is_known = node != NULL && raft_view_knows(node, RAFT_KNOWN_TERM | RAFT_SHM_LOOSE_TERM);
    return is_known ? node->node.term : 0;
}

/* -- results ----------------------------------------------------------------------------------- */

static void set_result(struct chaos_row *row, enum chaos_result result, const char *format,
                       va_list arguments) __attribute__((format(printf, 3, 0)));

static void set_result(struct chaos_row *row, enum chaos_result result, const char *format,
                       va_list arguments)
{
    if (row->result == CHAOS_OPEN || (row->result != CHAOS_FAILED && result == CHAOS_FAILED)) {
        row->result = result;
        (void)vsnprintf(row->text, sizeof row->text, format, arguments);
    }
}

bool chaos_stage_skip(struct chaos_stage *stage, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    set_result(stage->row, CHAOS_NOT_TRIED, format, arguments);
    va_end(arguments);
    return false;
}

bool chaos_stage_fail(struct chaos_stage *stage, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    set_result(stage->row, CHAOS_FAILED, format, arguments);
    va_end(arguments);
    return false;
}

bool chaos_stage_accuse(struct chaos_stage *stage, enum raft_live_check check, const char *text,
                        const struct raft_view_rule *rule)
{
    struct chaos *chaos = stage->chaos;
    (void)chaos_stage_fail(stage, "%.*s", (int)strcspn(text, "\n"), text);
    raft_view_checks_accuse(&chaos->checks, chaos->call->shm, check, text, rule);
    stage->code = chaos_watch(chaos); /* It saves the evidence. */
    return false;
}

/* A check that fails before the fault of the present row belongs to the situation before it. */
static bool end_for_code(struct chaos_stage *stage)
{
    const struct raft_view_checks *checks = &stage->chaos->checks;
    if (stage->code == EXIT_NODE_DIED && stage->fault_ms != 0) {
        return chaos_stage_fail(stage, "a node died by itself");
    }
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        const struct raft_live_result result = check_result(checks, check);
        if (result.state == RAFT_LIVE_BROKEN && stage->played != NULL) {
            struct chaos_row *own = stage->row;
            stage->row = stage->played;
            (void)chaos_stage_fail(stage, "%.*s", (int)strcspn(result.text, "\n"), result.text);
            stage->row = own;
        }
    }
    return chaos_stage_skip(stage, "%s", chaos_explain_end(stage->code));
}

static bool goes_on(struct chaos_stage *stage)
{
    return (stage->code == EXIT_DONE && stage->chaos->child.signal == 0) || end_for_code(stage);
}

/* -- waiting ----------------------------------------------------------------------------------- */

static bool is_cut_in_force(const struct chaos_stage *stage)
{
    const struct raft_faults *faults = &stage->chaos->call->view->faults;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        if (faults->list[i].id == stage->cut_id) {
            return true;
        }
    }
    return false;
}

bool chaos_stage_look(struct chaos_stage *stage)
{
    struct chaos *chaos = stage->chaos;
    uint32_t count = chaos->before.nodes.count;
    stage->code = chaos_watch(chaos);
    if (!goes_on(stage)) {
        return false;
    }
    bool is_changed =
        chaos->before.nodes.count != count || (stage->cut_off != 0 && !is_cut_in_force(stage));
    for (uint32_t i = 0; i < count && !is_changed; i++) {
        const struct raft_view_node *node = chaos_stage_node(stage, i);
        is_changed = (stage->halted >> i & 1) != 0
                         ? raft_view_is_up(node)
                         : stage->fault_ms != 0 && raft_view_is_voter(node) &&
                               node->process == RAFT_SHM_PROCESS_DOWN;
    }
    return !is_changed || chaos_stage_skip(stage, "someone else has changed the cluster meanwhile");
}

/* Returns the longest time that one running node has waited for a processor in the passed_ms since
 * the last call. A node that computes much causes its waits itself, so these do not count. */
static uint64_t measure_delay_ms(const struct chaos_stage *stage, struct raft_process_times *before,
                                 uint64_t passed_ms)
{
    uint64_t longest_ms = 0;
    for (uint32_t i = 0; i < stage->chaos->before.nodes.count; i++) {
        const struct raft_view_node *node = chaos_stage_node(stage, i);
        if (node == NULL || !raft_view_is_up(node)) {
            continue;
        }
        /* The sums fall when a thread ends. */
        const struct raft_process_times now = raft_process_read_times((pid_t)node->service.pid);
        uint64_t ran_ms = (now.ran_ns - MIN(now.ran_ns, before[i].ran_ns)) / 1000000;
        uint64_t waited_ms = (now.waited_ns - MIN(now.waited_ns, before[i].waited_ns)) / 1000000;
        if (100 * ran_ms < ENOUGH_PERCENT * passed_ms) {
            longest_ms = MAX(longest_ms, waited_ms);
        }
        before[i] = now;
    }
    return longest_ms;
}

enum chaos_wait chaos_stage_await(struct chaos_stage *stage, uint64_t ms,
                                  bool (*holds)(struct chaos_stage *stage, void *context),
                                  void *context)
{
    struct raft_process_times times[RAFT_NODES_MAX] = {{0}};
    uint64_t begin_ms = raft_clock_ms();
    uint64_t sampled_ms = begin_ms;
    uint64_t counted_ms = 0;
    uint64_t limit_ms = MIN(BUSY_FACTOR * ms + SAMPLE_MS_MAX, ms + BUSY_MS_MAX);
    const char *awaited = stage->awaited;
    stage->awaited = NULL;
    (void)measure_delay_ms(stage, times, 0);
    while (chaos_stage_look(stage)) {
        if (holds != NULL && holds(stage, context)) {
            return CHAOS_MET;
        }
        uint64_t now = raft_clock_ms();
        uint64_t passed_ms = now - sampled_ms;
        if (counted_ms >= ms) {
            return CHAOS_MISSED;
        }
        if (awaited != NULL && now - begin_ms > SILENCE_MS) {
            say(stage->chaos->call, "still waiting for %s, at most %" PRIu64 " s more", awaited,
                (limit_ms - MIN(limit_ms, now - begin_ms)) / 1000 + 1);
            awaited = NULL;
        }
        if (now - begin_ms > limit_ms) {
            (void)chaos_stage_skip(stage,
                                   "the machine was too busy: the nodes could run for %.1f of "
                                   "%.0f s (try again with less load)",
                                   (double)counted_ms / 1000, (double)(now - begin_ms) / 1000);
            return CHAOS_ENDED;
        }
        if (passed_ms >= SAMPLE_MS) {
            uint64_t delay_ms = measure_delay_ms(stage, times, passed_ms);
            if (passed_ms <= SAMPLE_MS_MAX && delay_ms < passed_ms) {
                counted_ms += passed_ms - delay_ms;
            }
            sampled_ms = now;
        }
    }
    return CHAOS_ENDED;
}

bool chaos_stage_is_undisturbed(struct chaos_stage *stage)
{
    char text[CHAOS_FOREIGN_BYTES];
    return !chaos_foreign_find_event(stage->chaos, text) ||
           chaos_stage_skip(stage, "someone else has made a fault meanwhile: %s", text);
}

/* Messages give the time of the last reply of a follower. A probe gives only its leader. */
static bool follows_since(const struct raft_view_node *leader, const struct raft_view_node *node,
                          raft_time since)
{
    if (node == NULL || !raft_view_follows(leader, node)) {
        return false;
    }
    for (uint32_t i = 0; i < leader->node.peers_count && i < RAFT_NODES_MAX; i++) {
        if (leader->node.peers[i].id == node->id && leader->node.peers[i].heard > since) {
            return true;
        }
    }
    return raft_view_is_polled(node);
}

/* Returns the leader and the nodes that have followed it since this time; 0 without a leader. */
static uint64_t find_team(const struct chaos_stage *stage, raft_time since)
{
    const struct raft_view *view = stage->chaos->call->view;
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    uint64_t team = 0;
    for (uint32_t i = 0; leader != NULL && i < stage->chaos->before.nodes.count; i++) {
        if (chaos_stage_node(stage, i) == leader ||
            follows_since(leader, chaos_stage_node(stage, i), since)) {
            team |= UINT64_C(1) << i;
        }
    }
    return team;
}

static uint64_t find_bit(const struct chaos_stage *stage, raft_id id)
{
    uint64_t bits = 0;
    for (uint32_t i = 0; i < stage->chaos->before.nodes.count; i++) {
        if (id == 0 || stage->chaos->before.nodes.ids[i] == id) {
            bits |= UINT64_C(1) << i;
        }
    }
    return bits;
}

/* Followers that never answer, or that no probe shows, get two election timeouts. */
static bool is_steady(struct chaos_stage *stage, uint64_t *since_ms)
{
    const struct raft_view *view = stage->chaos->call->view;
    raft_term term = chaos_stage_term(stage, view->leader);
    if (view->leader == 0 || view->leader != stage->leader || term != stage->term) {
        stage->leader = view->leader;
        stage->term = term;
        *since_ms = raft_clock_ms();
        return false;
    }
    uint64_t team = find_team(stage, view->now - MIN(view->now, view->patience));
    uint64_t ms = STEADY_MS;
    if (team != find_bit(stage, 0)) {
        ms += 2 * chaos_timeout_ms(stage->chaos);
    }
    stage->followers = team & ~find_bit(stage, stage->leader);
    return raft_clock_ms() >= *since_ms + ms;
}

static bool shows_all(const struct chaos_stage *stage)
{
    return (stage->followers | find_bit(stage, stage->leader)) == find_bit(stage, 0);
}

bool chaos_stage_settle(struct chaos_stage *stage, uint64_t ms)
{
    uint64_t since_ms = 0;
    uint64_t end_ms = raft_clock_ms() + ms;
    stage->leader = 0;
    stage->fault_ms = 0;
    while (chaos_stage_look(stage)) {
        if (is_steady(stage, &since_ms)) {
            stage->chaos->has_seen_followers |= shows_all(stage);
            stage->refusing = chaos_catch_up_find_refusing(stage);
            if (stage->first_election_ms == 0 && !stage->chaos->has_digests) {
                stage->first_election_ms = measure_first_election(stage->chaos);
            }
            return true;
        }
        if (raft_clock_ms() > end_ms) {
            stage->lacks_leader = true;
            return chaos_stage_skip(stage,
                                    "no steady leader was seen in %.3g s (raftctl status says why)",
                                    (double)ms / 1000);
        }
    }
    return false;
}

/* -- faults ------------------------------------------------------------------------------------ */

/* The events after the last command of a situation are not its own. */
static bool end_command(struct chaos_stage *stage)
{
    call_refresh(stage->chaos->call);
    stage->chaos->test_seq = stage->chaos->call->view->seq;
    if (stage->code == EXIT_FALSE && chaos_look_for_deaths(stage->chaos) != EXIT_DONE) {
        stage->code = EXIT_NODE_DIED; /* A start fails if the program dies. */
    }
    return goes_on(stage);
}

bool chaos_stage_hit(struct chaos_stage *stage, enum raft_fault_kind kind, raft_id id)
{
    struct chaos *chaos = stage->chaos;
    uint64_t nodes = find_bit(stage, id);
    char names[512];
    struct raft_fault_line line = {kind, .adds = true};
    undo_write_nodes(&chaos->before, nodes, names, sizeof names);
    if (kind == RAFT_FAULT_PARTITION) {
        call_refresh(chaos->call);
        stage->cut_id = chaos->call->view->faults.next_id;
        stage->cut_off = id;
        line.words[line.count++] = "isolate";
    } else {
        stage->halted |= nodes;
    }
    for (uint32_t i = 0; i < chaos->before.nodes.count && kind != RAFT_FAULT_PARTITION; i++) {
        if ((nodes >> i & 1) != 0) {
            chaos->nodes[i].until_ms = UINT64_MAX;
            chaos->nodes[i].is_killed = kind == RAFT_FAULT_CRASH;
        }
    }
    line.words[line.count++] = names;
    stage->code = chaos_make(chaos, &line);
    if (stage->fault_ms == 0) {
        stage->fault_ms = raft_clock_ms();
        stage->played = stage->row;
    }
    return end_command(stage);
}

static void heal_cut(struct chaos_stage *stage, uint64_t id)
{
    char line[32];
    (void)snprintf(line, sizeof line, "heal f%" PRIu64, id);
    stage->code = chaos_act(stage->chaos, line);
}

bool chaos_stage_move_cut(struct chaos_stage *stage, raft_id id)
{
    uint64_t old = stage->cut_id;
    if (!chaos_stage_hit(stage, RAFT_FAULT_PARTITION, id)) {
        return false;
    }
    heal_cut(stage, old);
    return end_command(stage);
}

bool chaos_stage_cut_successor(struct chaos_stage *stage)
{
    raft_id successor = stage->chaos->call->view->leader;
    if (successor == 0 || successor == stage->leader) {
        return chaos_stage_skip(stage, "the new leader did not stay (try again)");
    }
    if (shows_all(stage)) {
        stage->followers = find_bit(stage, 0);
    }
    stage->followers &= ~find_bit(stage, successor);
    stage->leader = successor;
    stage->term = chaos_stage_term(stage, successor);
    return chaos_stage_move_cut(stage, successor);
}

static bool has_successor(struct chaos_stage *stage, void *context)
{
    raft_id leader = stage->chaos->call->view->leader;
    (void)context;
    return leader != 0 && leader != stage->leader;
}

/* Returns a node that may be the successor although no leader is seen; 0 = none. A server whose
 * whole traffic is read cannot win an election unseen. */
static raft_id find_possible_successor(const struct chaos_stage *stage)
{
    const struct call *call = stage->chaos->call;
    bool reads_all = raft_view_reads_traffic(call->view) && explain_traffic_is_whole(call);
    for (uint32_t i = 0; i < stage->chaos->before.nodes.count; i++) {
        const struct raft_view_node *node = chaos_stage_node(stage, i);
        bool is_unknown = !raft_view_knows(node, RAFT_KNOWN_ROLE) && !reads_all;
        if (node->id != stage->leader && raft_view_is_voter(node) &&
            (is_unknown || raft_view_has_role(node, RAFT_ROLE_LEADER))) {
            return node->id;
        }
    }
    return 0;
}

/* Writes what the nodes show: "n1 is candidate in term 7, n3 is follower in term 7". */
static void describe_nodes(const struct chaos_stage *stage, uint64_t nodes, char *text,
                           size_t bytes)
{
    text[0] = 0;
    for (uint32_t i = 0; i < stage->chaos->before.nodes.count; i++) {
        const struct raft_view_node *node = chaos_stage_node(stage, i);
        if ((nodes >> i & 1) == 0) {
            continue;
        }
        append(text, bytes, "%sn%u ", text[0] != 0 ? ", " : "", node->id);
        if (!raft_view_is_current(node) || !raft_view_knows(node, RAFT_KNOWN_ROLE)) {
            append(text, bytes, "shows no role");
            continue;
        }
        append(text, bytes, "is %s", raft_role_name((enum raft_role)node->node.role));
        if (chaos_stage_term(stage, node->id) != 0) {
            append(text, bytes, " in term %" PRIu64, node->node.term);
        }
    }
}

static bool have_many_elections_failed(const struct chaos_stage *stage, raft_term since)
{
    bool is_found = false;
    for (uint32_t i = 0; i < stage->chaos->before.nodes.count && since != 0; i++) {
        raft_id id = stage->chaos->before.nodes.ids[i];
        is_found |= id != stage->leader && chaos_stage_term(stage, id) >= since + FAILED_TERMS;
    }
    return is_found;
}

/* The time of the first election is allowed for only while the timers may be that slow. */
static enum chaos_wait await_election(struct chaos_stage *stage, uint64_t *patience_ms)
{
    static const char awaited[] = "a new leader";
    uint64_t longest_ms = chaos_stage_patience_ms(stage);
    *patience_ms = patience_for(stage, chaos_stage_timeout_ms(stage));
    stage->awaited = awaited;
    enum chaos_wait wait = chaos_stage_await(stage, *patience_ms, has_successor, NULL);
    if (wait == CHAOS_MISSED && longest_ms > *patience_ms &&
        !have_many_elections_failed(stage, stage->term)) {
        stage->awaited = awaited;
        wait = chaos_stage_await(stage, longest_ms - *patience_ms, has_successor, NULL);
        *patience_ms = longest_ms;
    }
    return wait;
}

bool chaos_stage_await_successor(struct chaos_stage *stage, bool is_demanded)
{
    uint64_t patience_ms = 0;
    uint64_t begin_ms = raft_clock_ms();
    char nodes[160];
    enum chaos_wait wait = await_election(stage, &patience_ms);
    if (wait == CHAOS_MET) {
        stage->row->ms = raft_clock_ms() - stage->fault_ms;
        stage->slowest_ms = MAX(stage->slowest_ms, raft_clock_ms() - begin_ms);
        return true;
    }
    if (wait == CHAOS_ENDED || !chaos_stage_is_undisturbed(stage)) {
        return false;
    }
    describe_nodes(stage, ~find_bit(stage, stage->leader), nodes, sizeof nodes);
    raft_id possible = find_possible_successor(stage);
    if (possible != 0) {
        return chaos_stage_skip(stage, "it is not known whether n%u leads: %s (a probe can tell)",
                                possible, nodes);
    }
    if (!is_demanded) {
        return chaos_stage_skip(stage, "it needs a new leader, and none was elected");
    }
    return chaos_stage_fail(stage, "no new leader in %.3g s: %s%s", (double)patience_ms / 1000,
                            nodes,
                            raft_view_can(stage->chaos->call->view, RAFT_CAN_SHOW_VOTERS)
                                ? ""
                                : " (all nodes count as voters)");
}

bool chaos_stage_revive(struct chaos_stage *stage)
{
    if (stage->halted == 0) {
        return true;
    }
    stage->halted = 0;
    stage->code = chaos_start_together(stage->chaos);
    if (stage->code == EXIT_DONE) {
        stage->code = chaos_revive_nodes(stage->chaos, true);
    }
    return end_command(stage);
}

/* A pause also stops raftserver, which passes the requests on. So it goes on alone for a moment. */
bool chaos_stage_resume_with_requests(struct chaos_stage *stage)
{
    struct chaos *chaos = stage->chaos;
    pid_t pid = (pid_t)raft_view_find(chaos->call->view, stage->leader)->service.pid;
    int pidfd = chaos->recipe != NULL ? raft_process_open(pid) : -1;
    uint64_t halted = stage->halted;
    enum chaos_wait wait = CHAOS_MISSED;
    if (pidfd >= 0) {
        stage->halted = 0;
        (void)raft_process_signal(pidfd, SIGCONT); /* The checks notice its end. */
        wait = chaos_stage_await(stage, 1, NULL, NULL);
        raft_process_signal_below(pid, SIGCONT);
        stage->halted = halted;
    }
    raft_file_close(&pidfd);
    return goes_on(stage) && chaos_stage_revive(stage) && wait != CHAOS_ENDED;
}

/* If all followers were seen, the former leader must be seen as one too. */
static uint64_t find_missing(const struct chaos_stage *stage)
{
    uint64_t wanted = shows_all(stage) ? find_bit(stage, 0) : stage->followers;
    return wanted & ~find_team(stage, stage->repaired);
}

static bool have_rejoined(struct chaos_stage *stage, void *context)
{
    (void)context;
    return stage->chaos->call->view->leader != 0 && find_missing(stage) == 0;
}

static bool has_foreign_fault(struct chaos_stage *stage)
{
    char text[CHAOS_FOREIGN_BYTES];
    return chaos_foreign_find_present(stage->chaos, text) && !chaos_stage_skip(stage, "%s", text);
}

static bool judge_rejoin(struct chaos_stage *stage, const struct chaos_row *repaired)
{
    const struct chaos *chaos = stage->chaos;
    /* A log need not have a line for a node that gives up its campaign or its role. */
    bool is_provable = chaos->recipe == NULL || !chaos_has_roles_from_log(chaos->recipe);
    uint64_t patience_ms = is_provable ? chaos_patience_ms(chaos) : chaos_stage_patience_ms(stage);
    uint64_t begin_ms = raft_clock_ms();
    char nodes[160];
    if (has_foreign_fault(stage)) {
        return false;
    }
    stage->row->commands = repaired->commands;
    stage->awaited = "all nodes to follow one leader";
    enum chaos_wait wait = chaos_stage_await(stage, patience_ms, have_rejoined, NULL);
    if (wait == CHAOS_MET) {
        chaos_catch_up_await(stage);
        stage->row->ms = MAX(stage->row->ms, raft_clock_ms() - begin_ms);
        stage->repairs++;
        if (stage->row->result == CHAOS_FAILED) {
            return false;
        }
        return stage->followers != 0 ||
               !chaos_stage_skip(stage, "no node is seen to follow (a probe can show it)");
    }
    if (wait == CHAOS_ENDED || !chaos_stage_is_undisturbed(stage)) {
        return false;
    }
    raft_id leader = chaos->call->view->leader;
    bool is_leader_unknown = leader == 0 && chaos->call->view->health == RAFT_HEALTH_UNKNOWN;
    bool is_unread =
        raft_view_reads_traffic(chaos->call->view) && !explain_traffic_is_whole(chaos->call);
    describe_nodes(stage, leader != 0 ? find_missing(stage) : UINT64_MAX, nodes, sizeof nodes);
    if (!is_provable || is_leader_unknown || is_unread) {
        return chaos_stage_skip(stage, "it is not known whether all follow: %s", nodes);
    }
    if (leader == 0) {
        return chaos_stage_fail(stage, "no leader %.3g s after a repair: %s",
                                (double)patience_ms / 1000, nodes);
    }
    return chaos_stage_fail(stage, "%.3g s after a repair n%u leads, but %s",
                            (double)patience_ms / 1000, leader, nodes);
}

bool chaos_stage_repair(struct chaos_stage *stage)
{
    struct chaos_row *own = stage->row;
    if (stage->fault_ms == 0 || !goes_on(stage) || !chaos_stage_revive(stage)) {
        return false; /* The end of the run undoes the faults. */
    }
    if (stage->cut_off != 0 && is_cut_in_force(stage)) {
        heal_cut(stage, stage->cut_id);
    }
    stage->cut_off = 0;
    if (!end_command(stage)) {
        return false;
    }
    stage->repaired = stage->chaos->call->view->now;
    const struct chaos_row before = *stage->rejoin;
    stage->row = stage->rejoin;
    bool has_rejoined = judge_rejoin(stage, own);
    stage->row = own;
    if (stage->code != EXIT_DONE) { /* A rule was broken by this situation, not by the repairs. */
        *stage->rejoin = before;
        return end_for_code(stage);
    }
    return has_rejoined;
}
