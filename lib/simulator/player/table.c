/* SPDX-License-Identifier: MIT
 *
 * Fills a status table for a simulated cluster, as the supervisor and the nodes of a real one do.
 * It is written at three times:
 *
 * - During a step of the player, the nodes call the note_*() functions. These write events, or pass
 *   the call on to the player's observer.
 * - After the step, raft_player_table_step() writes events for changed processes and faults. It
 *   compares the world with what the table has shown so far: `shown` is this state of one node.
 * - raft_player_table() writes the present state of all nodes when a reader wants it.
 *
 * A story may run several worlds, one after another; story.worlds changes when one ends. No events
 * are written while player->is_quiet is set.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/process.h"
#include "base/text.h"
#include "faults/kinds.h"
#include "faults/split.h"
#include "player/internal.h"
#include "publish/publish.h"
#include "shm/event_fields.h"
#include "shm/event_text.h"
#include "shm/node_kinds.h"
#include "shm/timers.h"
#include "story/view.h"

/* So much of a command fits into one line of a dashboard with 80 columns. */
enum { COMMAND_BYTES = 52 };

static void add_event(struct raft_player *player, struct raft_shm_event event);
static void write_fault_changes(struct raft_player *player);
static void write_command(struct raft_player *player, const char *text);
static void set_clock(struct raft_player *player);
static void write_process_changes(struct raft_player *player);
static void write_stalls(struct raft_player *player);
static void observe(struct raft_player_node *shown, struct raft_sim_process *process);
static void report_role(struct raft_player_node *shown, const struct raft_sim_process *process);
static void write_cluster(struct raft_player *player);
static void write_service(struct raft_player *player, const struct raft_sim_process *process);
static void write_node(struct raft_player *player, struct raft_sim_process *process);

void raft_player_table_begin(struct raft_player *player)
{
    raft_shm_close(&player->shm);
    memset(player->nodes, 0, sizeof player->nodes);
    memset(player->faults, 0, sizeof player->faults);

    player->shm = raft_shm_private(1); /* the cluster's id, as in write_cluster() */
    player->slots = 0;
    player->life++; /* counts the tables; it is not the life of a node */

    char state;
    (void)raft_process_read_state(getpid(), &state, &player->start_ticks); /* our own pid */
}

void raft_player_table_step(struct raft_player *player, const char *command)
{
    const struct raft_sim *sim = player->story.sim;
    if (player->is_quiet) {
        /* The commits of these steps are not seen, so a wait would seem to go on. */
        for (uint32_t i = 0; sim != nullptr && i < sim->options.nodes; i++) {
            player->nodes[i].stall.leads = false;
        }
        return;
    }

    set_clock(player);
    if (command != nullptr) {
        write_command(player, command);
    }

    if (sim != nullptr) {
        write_process_changes(player);
        write_fault_changes(player);
        write_stalls(player);
        player->shown_world = player->story.worlds;
    }

    if ((player->marks & RAFT_PLAYER_BREAK) != 0) {
        add_event(player, raft_shm_event_of_hit(raft_player_hit(player)));
    }

    if (raft_player_failure(player) != nullptr) {
        struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER};
        (void)snprintf(event.data.detail, sizeof event.data.detail, "%s: %s",
                       raft_sim_failure_check(sim), raft_player_finding(player));
        add_event(player, event);
    }
}

/* Writes a command or a comment of the story as events, one for each line of the dashboard. */
static void write_command(struct raft_player *player, const char *text)
{
    if (text[0] == '#') {
        text += 1 + strspn(text + 1, " ");
    }

    while (*text != '\0') {
        struct raft_shm_event event = {.type = RAFT_SHM_EVENT_COMMAND};
        size_t bytes = raft_text_wrap(text, COMMAND_BYTES);
        (void)snprintf(event.text, sizeof event.text, "%.*s", (int)bytes, text);
        add_event(player, event);
        text += bytes;
        text += strspn(text, " ");
    }
}

const struct raft_shm *raft_player_table(struct raft_player *player, uint64_t *life)
{
    struct raft_sim *sim = player->story.sim;
    *life = player->life;

    set_clock(player);
    write_cluster(player);

    for (uint32_t i = 0; sim != nullptr && i < sim->options.nodes; i++) {
        write_service(player, &sim->processes[i]);
        write_node(player, &sim->processes[i]);
    }

    uint32_t slots = sim != nullptr ? sim->options.nodes : 0;
    for (uint32_t i = slots; i < player->slots; i++) {
        raft_shm_slot_clear(player->shm, i); /* of a former cluster of the story */
    }
    player->slots = slots;

    if (sim != nullptr) {
        raft_shm_faults_write(player->shm, &sim->faults);
        raft_shm_breaks_write(player->shm, &sim->breaks);
    }
    return player->shm;
}

/* The clock of the table has the rate 0: only steps move the time. */
static void set_clock(struct raft_player *player)
{
    const struct raft_sim *sim = player->story.sim;
    struct raft_shm_clock clock = {.epoch = 1, .base_virtual = sim != nullptr ? sim->now : 0};
    raft_shm_clock_write(player->shm, &clock);
}

/* Reports the start state of a new process to the player's observer. */
static void report_start(struct raft_player *player, const struct raft_sim_process *process)
{
    struct raft_node_status status;
    const struct raft_chain *chain = &process->facts->chain;
    if (player->observer == nullptr || player->observer->start == nullptr) {
        return;
    }

    raft_node_status(process->node, &status);
    struct raft_player_start start = {.id = process->id,
                                      .term = status.core.term,
                                      .vote = status.core.vote,
                                      .commit = status.core.commit,
                                      .last = chain->count};

    /* `chain` is its log. Collects the newest runs of one term, going backwards; i is an index. */
    for (size_t i = chain->count; i > 0 && start.runs_count < RAFT_PLAYER_RUNS; i--) {
        if (i == 1 || chain->entries[i - 2].term != chain->entries[i - 1].term) {
            memmove(&start.runs[1], &start.runs[0], start.runs_count * sizeof start.runs[0]);
            start.runs[0] = (struct raft_run){.first = i, .term = chain->entries[i - 1].term};
            start.runs_count++;
        }
    }

    player->observer->start(player->observer->context, &start);
    if (player->observer->config != nullptr) {
        player->observer->config(player->observer->context, process->id, status.core.config_index,
                                 &status.core.config);
    }
}

/* The record shows old times by the node's present clock. So a time is taken only while it is new.
 */
static void note_contact(struct raft_player_node *shown, struct raft_sim_process *process)
{
    const struct raft_shm_node record = raft_story_record(process);
    raft_time contact = raft_shm_last_contact(&record);
    raft_time by_own_clock = contact - (process->sim->now - raft_sim_process_time(process));
    if (contact <= 1 || by_own_clock != shown->own_contact) {
        shown->contact = contact;
        shown->own_contact = by_own_clock;
    }
}

/* Writes an event for each process that has changed, and updates `shown`. Sets the callbacks of a
 * process that has started. */
static void write_process_changes(struct raft_player *player)
{
    struct raft_sim *sim = player->story.sim;

    /* The story has begun another cluster, so nothing that was shown is valid. */
    if (player->shown_world != player->story.worlds) {
        memset(player->nodes, 0, sizeof player->nodes);
    }

    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        struct raft_sim_process *process = &sim->processes[i];
        struct raft_player_node *shown = &player->nodes[i];
        bool is_up = process->node != nullptr;
        bool has_started = is_up && process->lives != shown->lives;
        if (is_up != shown->is_up || process->paused != shown->is_paused || has_started) {
            struct raft_shm_event event = {.type = RAFT_SHM_EVENT_PROCESS, .node = process->id};
            if (!is_up) {
                event.process.state = RAFT_SHM_PROCESS_DOWN;
            } else if (process->paused) {
                event.process.state = RAFT_SHM_PROCESS_PAUSED;
            } else {
                event.process.state = RAFT_SHM_PROCESS_UP;
            }
            bool has_restarted = has_started && shown->is_up; /* within one step */
            event.process.is_restart = has_restarted;
            (void)snprintf(event.text, sizeof event.text, "%s",
                           has_restarted ? "restarted"
                                         : raft_shm_process_name((uint32_t)event.process.state));

            if (has_started) {
                report_start(player, process);
            }
            add_event(player, event);
        }

        if (has_started) {
            shown->player = player;
            shown->id = process->id;
            shown->stall = (struct raft_stall){.leads = false};
            observe(shown, process);
            report_role(shown, process);
            shown->started = sim->elapsed * 1000 + 1; /* in ns; + 1, because 0 means never */
        } else if (!is_up && shown->is_up) {
            shown->ended = sim->elapsed * 1000 + 1;
        }

        shown->timer = is_up ? raft_node_deadline(process->node) : 0;
        if (is_up) {
            note_contact(shown, process);
        }

        shown->lives = is_up ? process->lives : 0;
        shown->is_up = is_up;
        shown->is_paused = process->paused;
    }
}

static void add_node_event(const struct raft_player_node *shown, struct raft_shm_event event)
{
    event.node = shown->id;
    add_event(shown->player, event);
}

static bool disk_hangs(void *context, raft_id id)
{
    const struct raft_sim *sim = context;
    return id <= sim->options.nodes && sim->processes[id - 1].disk.held;
}

static void write_stalls(struct raft_player *player)
{
    struct raft_sim *sim = player->story.sim;
    struct raft_node_status status;
    struct raft_shm_event event;
    const struct raft_stall_sample sample = {.status = &status,
                                             .now = sim->now,
                                             .heartbeat_interval = sim->options.heartbeat_interval,
                                             .disk_hangs = disk_hangs,
                                             .context = sim};

    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        const struct raft_sim_process *process = &sim->processes[i];
        if (process->node == nullptr || process->paused) {
            continue;
        }

        raft_node_status(process->node, &status);
        while (raft_stall_next(&player->nodes[i].stall, &sample, &event)) {
            add_node_event(&player->nodes[i], event);
        }
    }
}

static void note_role(void *context, enum raft_role from, enum raft_role to, raft_term term)
{
    struct raft_player_node *shown = context;
    bool knows_term = term != 0 || to != RAFT_ROLE_LEADER; /* A lone program shows no term. */
    struct raft_shm_event event = raft_publish_role(from, to, term, knows_term);
    event.data.reports_stalls = to == RAFT_ROLE_LEADER;
    shown->is_candidate = to == RAFT_ROLE_CANDIDATE;
    add_node_event(shown, event);

    if (to == RAFT_ROLE_CANDIDATE && shown->player->story.guest != nullptr) {
        /* A program reports no substates, and is seen as a candidate only after its pre-votes. */
        add_node_event(shown, raft_publish_substate(RAFT_SUBSTATE_VOTING, to, term));
    }
}

/* A start state may make a new process a candidate or a leader. */
static void report_role(struct raft_player_node *shown, const struct raft_sim_process *process)
{
    struct raft_node_status status;
    raft_node_status(process->node, &status);
    if (status.core.role != RAFT_ROLE_FOLLOWER) {
        note_role(shown, RAFT_ROLE_FOLLOWER, status.core.role, status.core.term);
    }
}

static void note_leader(void *context, raft_id leader, raft_term term)
{
    struct raft_player_node *shown = context;
    if (leader != 0) {
        shown->has_led = leader == shown->id;
    }
    add_node_event(shown, raft_publish_leader(leader, term, term != 0));
}

/* raft_shm_add_next_timer() reads the other nodes' timers from the table. */
static void add_next_timer(struct raft_player *player, struct raft_shm_event *timeout)
{
    struct raft_sim *sim = player->story.sim;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        write_service(player, &sim->processes[i]);
        if (sim->processes[i].node != nullptr) {
            write_node(player, &sim->processes[i]);
        }
    }

    set_clock(player);
    raft_shm_add_next_timer(player->shm, timeout->node - 1, timeout);
}

static void note_trace(void *context, enum raft_trace_code code, raft_id peer, uint64_t a,
                       uint64_t b)
{
    const struct raft_player_node *shown = context;
    if (shown->player->is_quiet) {
        return;
    }

    struct raft_sim_process *process = &shown->player->story.sim->processes[shown->id - 1];
    raft_time now = raft_sim_process_time(process);
    /* A timeout before the node's timer was due comes from the command `campaign`. */
    const struct raft_publish_trace trace = {.code = code,
                                             .peer = peer,
                                             .first = a,
                                             .second = b,
                                             .now = now,
                                             .has_led = shown->has_led,
                                             .is_candidate = shown->is_candidate,
                                             .is_commanded = shown->timer > now};

    struct raft_shm_event event = raft_publish_trace(&trace, process->node);
    event.node = shown->id;

    if (code == RAFT_TRACE_TIMEOUT && trace.is_commanded) {
        event.data.change = RAFT_SHM_CHANGE_CAMPAIGN;
    } else if (code == RAFT_TRACE_TIMEOUT) {
        add_next_timer(shown->player, &event);
    }

    add_event(shown->player, event);
}

static void note_substate(void *context, enum raft_substate substate)
{
    const struct raft_player_node *shown = context;
    struct raft_node_status status;
    if (!shown->player->is_quiet) {
        raft_node_status(shown->player->story.sim->processes[shown->id - 1].node, &status);
        add_node_event(shown, raft_publish_substate(substate, status.core.role, status.core.term));
    }
}

static void note_commit(void *context, raft_index commit, raft_index)
{
    const struct raft_player_node *shown = context;
    if (shown->player->observer != nullptr && shown->player->observer->commit != nullptr) {
        shown->player->observer->commit(shown->player->observer->context, shown->id, commit);
    }
}

static void note_message(void *context, bool outgoing, const struct raft_message *message)
{
    const struct raft_player_node *shown = context;
    /* A process that is killed within a step runs to the end of the step, but sends nothing. */
    bool is_unsent = outgoing && shown->player->story.sim->processes[shown->id - 1].dead;
    if (!is_unsent && shown->player->observer != nullptr &&
        shown->player->observer->message != nullptr) {
        shown->player->observer->message(shown->player->observer->context, outgoing, message);
    }
}

static void note_appended(void *context, const struct raft_entry *entry)
{
    const struct raft_player_node *shown = context;
    if (shown->player->observer != nullptr && shown->player->observer->appended != nullptr) {
        shown->player->observer->appended(shown->player->observer->context, shown->id, entry);
    }
}

static void note_truncated(void *context, raft_index first)
{
    const struct raft_player_node *shown = context;
    if (shown->player->observer != nullptr && shown->player->observer->truncated != nullptr) {
        shown->player->observer->truncated(shown->player->observer->context, shown->id, first);
    }
}

static void note_config(void *context, raft_index index, const struct raft_config *config, bool)
{
    const struct raft_player_node *shown = context;
    if (shown->player->observer != nullptr && shown->player->observer->config != nullptr) {
        shown->player->observer->config(shown->player->observer->context, shown->id, index, config);
    }
}

static void note_installed(void *context, const struct raft_snapshot *snapshot, bool keep_suffix,
                           uint64_t)
{
    const struct raft_player_node *shown = context;
    if (shown->player->observer != nullptr && shown->player->observer->installed != nullptr) {
        shown->player->observer->installed(shown->player->observer->context, shown->id, snapshot,
                                           keep_suffix);
    }
}

void raft_player_observe(struct raft_player *player, const struct raft_player_observer *observer)
{
    player->observer = observer;
}

static void note_drop(void *player, const struct raft_hit *hit)
{
    add_event(player, raft_shm_event_of_hit(hit));
}

static void observe(struct raft_player_node *shown, struct raft_sim_process *process)
{
    process->sim->dropped = note_drop;
    process->sim->dropped_context = shown->player;

    shown->observer = (struct raft_node_observer){.context = shown,
                                                  .role = note_role,
                                                  .substate = note_substate,
                                                  .leader = note_leader,
                                                  .commit = note_commit,
                                                  .trace = note_trace,
                                                  .message = note_message,
                                                  .appended = note_appended,
                                                  .truncated = note_truncated,
                                                  .installed = note_installed,
                                                  .config = note_config};
    raft_node_observe(process->node, &shown->observer);
}

static void add_event(struct raft_player *player, struct raft_shm_event event)
{
    if (!player->is_quiet) {
        set_clock(player);
        if (event.node != 0) {
            raft_shm_add_contact(&event, raft_shm_now(player->shm),
                                 player->nodes[event.node - 1].contact);
        }

        event.seq = raft_shm_event_write(
            player->shm, event.node == 0 ? RAFT_SHM_RING_SUPERVISOR : event.node - 1, &event);
        if (player->observer != nullptr && player->observer->event != nullptr) {
            player->observer->event(player->observer->context, &event);
        }
    }
}

void raft_player_table_print(void *player, raft_id id, const char *text)
{
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_PROGRAM, .node = id};
    raft_shm_event_set_text(&event, text);
    add_event(player, event);
}

void raft_player_table_failed_call(void *player, raft_id id, const char *text)
{
    struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_STORAGE, .node = id, .storage.state = RAFT_SHM_CALL_FAILED};
    raft_shm_event_set_text(&event, text);
    add_event(player, event);
}

static void write_cluster(struct raft_player *player)
{
    const struct raft_sim *sim = player->story.sim;
    const struct raft_sim_options *options =
        sim != nullptr ? &sim->options : &player->story.options;
    struct raft_shm_cluster record = {.name = "sim",
                                      .cluster = 1,
                                      .seed = options->seed,
                                      .supervisor_pid = (uint32_t)getpid(),
                                      .election_timeout = options->election_timeout,
                                      .heartbeat_interval = options->heartbeat_interval,
                                      .app = "kv",
                                      .timing = "simulated"};
    record.lacks = player->guest.maker.kind != nullptr ? RAFT_CAN_SHOW_LOG : 0;
    record.supervisor_start_ticks = player->start_ticks;
    raft_shm_cluster_write(player->shm, &record);
}

/* lib/launcher/view asks the kernel whether the process of a node runs. All nodes that run get the
 * pid of this process. */
static void write_service(struct raft_player *player, const struct raft_sim_process *process)
{
    bool is_up = process->node != nullptr;
    enum raft_shm_process state = RAFT_SHM_PROCESS_DOWN;
    if (process->paused) {
        state = RAFT_SHM_PROCESS_PAUSED;
    } else if (is_up) {
        state = RAFT_SHM_PROCESS_UP;
    }

    struct raft_shm_service record = {.id = process->id,
                                      .process = state,
                                      .desired_up = 1,
                                      .incarnation = process->lives,
                                      .exit_code = process->lives > 0 ? -1 : 0,
                                      .exit_signal = !is_up && process->lives > 0 ? SIGKILL : 0,
                                      .started = player->nodes[process->id - 1].started,
                                      .ended = player->nodes[process->id - 1].ended,
                                      .exit_asked = 1, /* by a command or a fault */
                                      .restarts =
                                          process->lives > 1 ? (uint32_t)process->lives - 1 : 0};

    if (is_up) {
        record.pid = (uint32_t)getpid();
        record.start_ticks = player->start_ticks;
    }
    raft_shm_service_write(player->shm, process->id - 1, &record);
}

static void write_node(struct raft_player *player, struct raft_sim_process *process)
{
    struct raft_shm_node record = raft_story_record(process);
    record.pid = process->node != nullptr ? (uint32_t)getpid() : 0;
    raft_shm_node_write(player->shm, process->id - 1, &record);
}

/* -- faults -------------------------------------------------------------------------------------*/

/* Describes a fault by its links, without the spare nodes that never ran. */
static void write_fault(struct raft_player *player, struct raft_fault fault,
                        enum raft_shm_change change)
{
    const struct raft_sim *sim = player->story.sim;
    raft_id ids[RAFT_NODES_MAX] = {0};
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        bool is_founder = i < sim->options.voters;
        ids[i] = is_founder || sim->processes[i].lives > 0 ? i + 1 : 0;
    }

    struct raft_shm_event event = raft_shm_event_of_fault(&sim->faults, sim->now, &fault, change);
    switch (raft_fault_scope_stored(fault.kind)) {
    case RAFT_FAULT_OF_DISKS:
    case RAFT_FAULT_OF_CLOCKS:
    case RAFT_FAULT_OF_PROCESSES:
        add_event(player, event);
        return;
    case RAFT_FAULT_OF_LINKS:
        break;
    }

    fault.target[0] = '\0';
    raft_sides_of_fault(&fault, ids, &event.data.nodes);
    raft_fault_target(&fault, ids, event.data.detail, sizeof event.data.detail);
    if (event.data.detail[0] != '\0') { /* Else it has only links of spare nodes. */
        raft_fault_describe(&fault, ids, event.data.detail, sizeof event.data.detail);
    }

    const char *kind = "cut";
    if (raft_link_is_shaped(&fault.link)) {
        kind = "link";
    } else if (event.data.nodes.count > 0) {
        kind = "partition";
    }
    (void)snprintf(event.data.kind, sizeof event.data.kind, "%s", kind);
    add_event(player, event);
}

/* Writes an event for each fault that has ended or begun. */
static void write_fault_changes(struct raft_player *player)
{
    const struct raft_sim *sim = player->story.sim;
    bool is_new_world = player->shown_world != player->story.worlds;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &sim->faults.list[i];
        uint64_t id = fault->until == 0 || sim->now < fault->until ? fault->id : 0; /* 0 = none */
        if (player->faults[i].id != 0 && (player->faults[i].id != id || is_new_world)) {
            write_fault(player, player->faults[i],
                        is_new_world ? RAFT_SHM_CHANGE_NODE_LEFT : RAFT_SHM_CHANGE_HEALED);
            player->faults[i].id = 0;
        }

        if (player->faults[i].id != id) {
            write_fault(player, *fault, RAFT_SHM_CHANGE_MADE);
            player->faults[i] = *fault;
        }
    }
}
