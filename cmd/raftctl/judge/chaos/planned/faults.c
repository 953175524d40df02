/* SPDX-License-Identifier: MIT
 *
 * Runs the commands that make and end the faults of a planned situation.
 *
 * The "stage" is the state that the steps of a situation share (steps.h). A node is "halted" while
 * the run has killed or paused it. A set of nodes is a mask of their slots.
 */
#include "chaos/planned/faults.h"

#include <inttypes.h>
#include <signal.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/process.h"
#include "chaos/act.h"
#include "chaos/random/apply.h"
#include "chaos/watch.h"

enum { NAMES_BYTES = 400 };

/* Writes "n1,n3". */
static void write_names(const struct chaos_stage *stage, uint64_t nodes, char names[NAMES_BYTES])
{
    const struct raft_target *all = &stage->chaos->before.nodes;
    names[0] = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        if ((nodes & chaos_stage_node(stage, all->ids[i])) != 0) {
            raft_text_join(names, NAMES_BYTES, ",", "n%u", all->ids[i]);
        }
    }
}

static bool end_command(struct chaos_stage *stage)
{
    /* The events after the last command of a situation are not its own. */
    call_refresh(stage->chaos->call);
    stage->chaos->test_seq = stage->chaos->call->view->seq;

    /* A start fails if the program dies. */
    int code = stage->code == EXIT_FALSE ? chaos_read_period(stage->chaos) : EXIT_DONE;
    if (code != EXIT_DONE) {
        stage->code = code;
    }
    return chaos_stage_goes_on(stage);
}

static bool make_fault(struct chaos_stage *stage, const struct raft_fault_line *line)
{
    struct chaos *chaos = stage->chaos;
    stage->code = chaos_make(chaos, line);
    if (raft_fault_row(line->kind)->scope == RAFT_FAULT_OF_LINKS) {
        chaos->own_fault = chaos->last_fault;
    }

    if (stage->fault_ms == 0) {
        stage->fault_ms = raft_clock_ms();
        stage->played = stage->row;
    }
    return end_command(stage);
}

/* Notes the state of these nodes. until_ms is UINT64_MAX if they stay halted until the situation
 * revives them, and 0 if they run. */
static void note_halt(struct chaos_stage *stage, uint64_t nodes, uint64_t until_ms, bool is_killed)
{
    struct chaos *chaos = stage->chaos;
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        if ((nodes & chaos_stage_node(stage, chaos->before.nodes.ids[i])) != 0) {
            chaos->nodes[i].until_ms = until_ms;
            chaos->nodes[i].is_killed = is_killed;
        }
    }
}

static bool hit_nodes(struct chaos_stage *stage, enum raft_fault_kind kind, uint64_t nodes)
{
    struct raft_fault_line line = {kind, .adds = true};
    if (kind == RAFT_FAULT_PARTITION) {
        line.words[line.count++] = "isolate";
    } else {
        note_halt(stage, nodes, UINT64_MAX, kind == RAFT_FAULT_CRASH);
    }

    char names[NAMES_BYTES];
    write_names(stage, nodes, names);
    line.words[line.count++] = names;
    return make_fault(stage, &line);
}

bool chaos_stage_hit(struct chaos_stage *stage, enum raft_fault_kind kind, raft_id id)
{
    uint64_t nodes = id != 0 ? chaos_stage_node(stage, id) : chaos_stage_all(stage);
    if (nodes == 0) {
        return chaos_stage_skip(stage, "n%u was removed during the test", id);
    }

    if (kind == RAFT_FAULT_PARTITION) {
        stage->cut_off = id;
    }
    return hit_nodes(stage, kind, nodes);
}

bool chaos_stage_kill(struct chaos_stage *stage, uint64_t nodes)
{
    return hit_nodes(stage, RAFT_FAULT_CRASH, nodes);
}

bool chaos_stage_delay(struct chaos_stage *stage, uint64_t nodes, uint64_t ms)
{
    char names[NAMES_BYTES];
    char links[2 * NAMES_BYTES] = "";
    write_names(stage, nodes, names);
    append(links, sizeof links, "%s:%s", names, names);

    const struct raft_fault_line line = {RAFT_FAULT_LINK,
                                         .link.quality[RAFT_LINK_DELAY] = (uint32_t)ms * 1000,
                                         .count = 1, .words = {links}};
    return make_fault(stage, &line);
}

static bool heal_links(struct chaos_stage *stage, uint64_t fault)
{
    stage->code = chaos_act(stage->chaos, "heal f%" PRIu64, fault);
    return end_command(stage);
}

bool chaos_stage_move_cut(struct chaos_stage *stage, raft_id id)
{
    /* The new cut comes first, so there is no moment in which all nodes are connected. */
    uint64_t old = stage->chaos->own_fault;
    return chaos_stage_hit(stage, RAFT_FAULT_PARTITION, id) && heal_links(stage, old);
}

bool chaos_stage_cut_successor(struct chaos_stage *stage)
{
    raft_id successor = stage->chaos->call->view->leader;
    if (successor == 0 || successor == stage->leader) {
        return chaos_stage_skip(stage, "the new leader was replaced too soon (try again)");
    }

    stage->leader = successor;
    stage->term = chaos_term_of(stage->chaos, successor);
    return chaos_stage_move_cut(stage, successor);
}

bool chaos_stage_has_fault(const struct chaos_stage *stage)
{
    return stage->chaos->own_fault != 0 || chaos_find_halted(stage->chaos) != 0;
}

/* verb: "start" or "resume". */
static bool let_run(struct chaos_stage *stage, const char *verb, uint64_t nodes)
{
    char names[NAMES_BYTES];
    write_names(stage, nodes, names);

    note_halt(stage, nodes, 0, false);
    stage->code = chaos_act(stage->chaos, "%s %s", verb, names);
    return end_command(stage);
}

bool chaos_stage_start(struct chaos_stage *stage, raft_id id)
{
    uint64_t node = chaos_stage_node(stage, id);
    if (node == 0) {
        return chaos_stage_skip(stage, "n%u was removed during the test", id);
    }
    return let_run(stage, "start", node);
}

bool chaos_stage_resume(struct chaos_stage *stage, uint64_t nodes)
{
    return let_run(stage, "resume", nodes);
}

bool chaos_stage_revive(struct chaos_stage *stage)
{
    if (chaos_find_halted(stage->chaos) == 0) {
        return true;
    }

    stage->code = chaos_start_together(stage->chaos);
    if (stage->code == EXIT_DONE) {
        stage->code = chaos_revive_nodes(stage->chaos, true);
    }
    return end_command(stage);
}

bool chaos_stage_resume_with_requests(struct chaos_stage *stage)
{
    struct chaos *chaos = stage->chaos;
    pid_t pid = (pid_t)raft_view_find(chaos->call->view, stage->leader)->service.pid;
    int pidfd = chaos_runs_servers(chaos) ? raft_process_open(pid) : -1;
    enum chaos_wait wait = CHAOS_MISSED;

    /* A pause also stops raftserver, which passes the requests on. So raftserver is resumed first,
     * and the server below it a moment later. The wait of 1 ms lasts until the stopwatch has taken
     * a sample. */
    if (pidfd >= 0) {
        stage->is_resuming = true;
        (void)raft_process_signal(pidfd, SIGCONT); /* The checks notice its end. */
        wait = chaos_stage_await(stage, 1, nullptr, nullptr);
        raft_process_signal_below(pid, SIGCONT);
        stage->is_resuming = false;
    }
    raft_file_close(&pidfd);

    return chaos_stage_goes_on(stage) && chaos_stage_revive(stage) && wait != CHAOS_ENDED;
}

static bool act_on_leader(struct chaos_stage *stage, const char *verb)
{
    stage->code = chaos_act(stage->chaos, "%s n%u", verb, stage->leader);
    return end_command(stage);
}

bool chaos_stage_freeze_leader(struct chaos_stage *stage)
{
    stage->chaos->own.must_thaw = true;
    stage->chaos->frozen = stage->leader;
    return act_on_leader(stage, "freeze");
}

bool chaos_stage_thaw_leader(struct chaos_stage *stage)
{
    /* After a failed check or a signal, the end of the run thaws the node. */
    if (!chaos_stage_goes_on(stage) || !act_on_leader(stage, "thaw")) {
        return false;
    }

    stage->chaos->own.must_thaw = false;
    stage->chaos->frozen = 0;
    chaos_own_keep_halted(stage->chaos);
    return true;
}

bool chaos_stage_heal(struct chaos_stage *stage)
{
    /* After a failed check or a signal, the end of the run undoes the faults. */
    struct chaos *chaos = stage->chaos;
    if (!chaos_stage_goes_on(stage) || !chaos_stage_revive(stage)) {
        return false;
    }

    /* The user may have healed the links already. */
    uint64_t fault = chaos_has_own_fault(chaos) ? chaos->own_fault : 0;
    chaos->own_fault = 0;
    stage->cut_off = 0;
    return fault == 0 || heal_links(stage, fault);
}
