/* SPDX-License-Identifier: MIT
 *
 * The verbs `freeze`, `thaw` and `rate`: they change the cluster's clock and wait until the nodes
 * have stopped ("parked") or resumed. If `poke` has edited a frozen node, this file
 * marks the cluster as edited in cluster.json.
 */

#include "base/clock.h"
#include "base/text.h"
#include "control/control.h"
#include "spec/timing.h"
#include "supervisor/children.h"
#include "supervisor/members.h"
#include "supervisor/requests.h"

enum {
    WAIT_MS = 5000,     /* until all nodes must have parked or resumed */
    BRIEF_NS = 3000000, /* how long begin_wait() blocks; most nodes park within this time */
};

constexpr int PPM = 1000000; /* the rate of real time, in parts per million */

struct raft_json *raft_request_slots(struct raft_supervisor *supervisor,
                                     const struct raft_client_request *request,
                                     const struct raft_json *json, const char *field,
                                     uint64_t *slots)
{
    const struct raft_json *nodes = raft_json_get(json, field);
    *slots = 0;
    for (size_t i = 0; i < raft_json_count(nodes); i++) {
        int64_t id = raft_json_integer_at(nodes, i, 0);
        const struct raft_child *child =
            id > 0 && id <= UINT32_MAX ? raft_child_find(supervisor, (raft_id)id) : nullptr;
        if (child == nullptr) {
            return raft_control_fail(request->verb, EXIT_NO_SUCH, "no node n%lld in cluster %s",
                                     (long long)id, supervisor->spec.name);
        }
        *slots |= UINT64_C(1) << child->slot;
    }
    return nullptr;
}

/* Writes the event of a freeze or a thaw. `slots` are its nodes; 0 = the whole cluster. `former`
 * are the nodes that were frozen on their own before. */
static void report_freeze(struct raft_supervisor *supervisor, bool is_frozen, uint64_t slots,
                          uint64_t former)
{
    struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_FREEZE,
        .freeze = {.state = is_frozen ? RAFT_SHM_FROZEN : RAFT_SHM_THAWED,
                   .slots = slots,
                   .former_slots = former}};
    event.freeze.was_running = !is_frozen && !raft_shm_is_frozen(supervisor->shm);
    event.data.change = is_frozen ? RAFT_SHM_CHANGE_FROZEN : RAFT_SHM_CHANGE_THAWED;

    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        const struct raft_child *child = &supervisor->children[i];
        if ((slots >> child->slot & 1) != 0) {
            event.data.nodes.ids[event.data.nodes.nodes_count++] = child->id;
        }
    }

    raft_shm_event_write(supervisor->shm, RAFT_SHM_RING_SUPERVISOR, &event);
}

/* Signals the nodes and blocks for at most BRIEF_NS; the bell is a futex in the status table.
 * Returns the answer, or nullptr if the main loop must go on waiting. */
static struct raft_json *begin_wait(struct raft_supervisor *supervisor,
                                    struct raft_client_request *request)
{
    raft_members_announce(supervisor);
    request->deadline = raft_clock_ms() + WAIT_MS;
    for (;;) {
        uint32_t bell = raft_shm_bell(supervisor->shm);
        struct raft_json *answer = raft_time_finish(supervisor, request);
        uint64_t passed = raft_clock_ns() - request->began;
        if (answer != nullptr || passed >= BRIEF_NS) {
            return answer;
        }
        (void)raft_shm_bell_wait(supervisor->shm, bell, BRIEF_NS - passed); /* It may time out. */
    }
}

/* Freezes these nodes; 0 = the cluster. False: they were frozen already. */
static bool freeze(struct raft_supervisor *supervisor, uint64_t slots)
{
    uint64_t former = raft_shm_frozen_slots(supervisor->shm);
    bool is_new = slots == 0 ? raft_shm_freeze(supervisor->shm) : (slots & ~former) != 0;
    if (slots != 0) {
        raft_shm_freeze_slots(supervisor->shm, former | slots);
    }

    if (is_new) {
        report_freeze(supervisor, true, slots, former);
    }
    return is_new;
}

/* Thaws these nodes; 0 = the cluster and all nodes. False: none of them was frozen. */
static bool thaw(struct raft_supervisor *supervisor, uint64_t slots)
{
    struct raft_shm *shm = supervisor->shm;
    uint64_t frozen_slots = raft_shm_frozen_slots(shm);
    uint64_t staying = slots != 0 ? frozen_slots & ~slots : 0;
    bool is_frozen = raft_shm_is_frozen(shm);
    if (!is_frozen && staying == frozen_slots) {
        return false;
    }

    report_freeze(supervisor, false, slots, frozen_slots);
    raft_time_note_edits(supervisor); /* The mark is on disk before an edited node goes on. */

    if (is_frozen) {
        raft_supervisor_end_once_breaks(supervisor);
    }

    raft_shm_freeze_slots(shm, staying);
    raft_shm_thaw(shm);
    return true;
}

struct raft_json *raft_request_time(struct raft_supervisor *supervisor,
                                    struct raft_client_request *request,
                                    const struct raft_json *json)
{
    bool is_freeze = request->goal == RAFT_GOAL_PARKED;
    uint64_t slots;
    struct raft_json *error = raft_request_slots(supervisor, request, json, "nodes", &slots);
    if (error != nullptr) {
        return error;
    }

    if (!is_freeze && slots != 0 && raft_shm_is_frozen(supervisor->shm)) {
        return raft_control_fail(
            "thaw", EXIT_FALSE,
            "the whole cluster is frozen; run raftctl thaw without a node to resume it");
    }

    request->seq = raft_supervisor_report_command(supervisor, json);
    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        request->slots |= UINT64_C(1) << supervisor->children[i].slot;
    }
    if (slots != 0) {
        request->slots = slots;
    }

    request->began = raft_clock_ns();
    bool is_changed = is_freeze ? freeze(supervisor, slots) : thaw(supervisor, slots);
    request->already = is_changed ? 0 : request->slots;

    /* A repeated freeze waits too, because the nodes may not have parked yet. */
    return is_changed || is_freeze ? begin_wait(supervisor, request)
                                   : raft_time_finish(supervisor, request);
}

/* -- answers ------------------------------------------------------------------------------------*/

static bool is_parked(const struct raft_supervisor *supervisor, const struct raft_child *child)
{
    struct raft_shm_node record;
    return raft_child_read(supervisor, child, &record) &&
           raft_shm_is_parked(supervisor->shm, child->slot, &record);
}

bool raft_time_awaits_parking(const struct raft_supervisor *supervisor,
                              const struct raft_child *child)
{
    return child->state == RAFT_SHM_PROCESS_UP && raft_shm_is_gated(supervisor->shm, child->slot) &&
           !is_parked(supervisor, child);
}

static bool has_gone_on(const struct raft_supervisor *supervisor, const struct raft_child *child)
{
    struct raft_shm_node record;
    return raft_shm_is_gated(supervisor->shm, child->slot) || /* It was frozen again. */
           !raft_child_read(supervisor, child, &record) || record.parked == 0;
}

/* Counts the live nodes that have reached the goal, and lists the others. Nodes that are down,
 * paused or starting are left out. */
static uint32_t count_done(struct raft_supervisor *supervisor,
                           const struct raft_client_request *request, char late[RAFT_CHILD_TEXT])
{
    uint32_t count = 0;
    late[0] = 0;
    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        struct raft_child *child = &supervisor->children[i];
        if ((request->slots >> child->slot & 1) == 0 || child->state != RAFT_SHM_PROCESS_UP) {
            continue;
        }

        bool is_freeze = request->goal == RAFT_GOAL_PARKED;
        if (is_freeze ? is_parked(supervisor, child) : has_gone_on(supervisor, child)) {
            count++;
            continue;
        }

        raft_child_poll(supervisor, child); /* If it is adopted, a pause sends no SIGCHLD. */
        if (child->state == RAFT_SHM_PROCESS_UP) {
            raft_text_join(late, RAFT_CHILD_TEXT, ", ", "n%u", child->id);
        }
    }
    return count;
}

static struct raft_json *render_nodes(const struct raft_supervisor *supervisor,
                                      const struct raft_client_request *request)
{
    struct raft_json *nodes = raft_json_array();
    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        const struct raft_child *child = &supervisor->children[i];
        if ((request->slots >> child->slot & 1) != 0) {
            struct raft_json *node = raft_json_add_object(nodes, nullptr);
            raft_json_add_integer(node, "id", child->id);
            raft_json_add_string(node, "process", raft_shm_process_name(child->state));
            raft_json_add_bool(node, "parked", is_parked(supervisor, child));
        }
    }
    return nodes;
}

/* Returns the time from the request until the last node held its inputs. Its last write may have
 * taken longer. */
static uint64_t measure_parking_ns(const struct raft_supervisor *supervisor,
                                   const struct raft_client_request *request)
{
    uint64_t last = request->began;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        uint64_t stopped = raft_shm_stopped(supervisor->shm, slot);
        if ((request->slots >> slot & 1) != 0 && stopped > last) {
            last = stopped;
        }
    }
    return last - request->began;
}

struct raft_json *raft_time_finish(struct raft_supervisor *supervisor,
                                   const struct raft_client_request *request)
{
    bool is_freeze = request->goal == RAFT_GOAL_PARKED;
    /* A thaw has overtaken this freeze. */
    bool is_overtaken = is_freeze && !raft_shm_is_frozen(supervisor->shm) &&
                        (request->slots & ~raft_shm_frozen_slots(supervisor->shm)) != 0;
    const char *late_text =
        is_freeze ? "is still processing an input (a slow disk?), but the clock has stopped"
                  : "has not resumed, although the clock is running";

    char late[RAFT_CHILD_TEXT];
    uint32_t count = count_done(supervisor, request, late);

    /* Late nodes get time until the deadline. After a thaw they will not park, so the wait ends. */
    if (late[0] != 0 && !is_overtaken && raft_clock_ms() < request->deadline) {
        return nullptr;
    }

    struct raft_json *answer;
    if (late[0] == 0) {
        answer = raft_control_ok(request->seq);
    } else if (is_overtaken) {
        answer = raft_control_fail("freeze", EXIT_FALSE,
                                   "the cluster was thawed before %s had frozen", late);
    } else {
        answer = raft_control_fail(request->verb, EXIT_FALSE, "after %d s %s %s", WAIT_MS / 1000,
                                   late, late_text);
    }
    if (late[0] != 0) {
        raft_json_add_count(answer, "seq", request->seq);
    }

    raft_json_add_bool(answer, "already", request->already != 0);
    raft_json_add_integer(answer, is_freeze ? "parked" : "thawed", count);

    uint64_t total = raft_clock_ns() - request->began;
    uint64_t parking = is_freeze ? measure_parking_ns(supervisor, request) : total;
    raft_json_add_count(answer, "us", parking / 1000);
    raft_json_add_count(answer, "answered_us", total / 1000);

    raft_json_add(answer, "nodes", render_nodes(supervisor, request));
    return answer;
}

void raft_time_end_freeze(struct raft_supervisor *supervisor)
{
    const struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_FREEZE,
        .freeze = {.former_slots = raft_shm_frozen_slots(supervisor->shm),
                   .was_running = !raft_shm_is_frozen(supervisor->shm)}};

    if (!event.freeze.was_running || event.freeze.former_slots != 0) {
        raft_shm_freeze_slots(supervisor->shm, 0);
        raft_shm_thaw(supervisor->shm);
        raft_supervisor_report(supervisor, &event, "thawed: no node was left");
    }
}

/* -- edited nodes -------------------------------------------------------------------------------*/

static void mark_edited(struct raft_supervisor *supervisor, raft_id id)
{
    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER};
    struct raft_spec spec = supervisor->spec;
    spec.edited = true;
    if (raft_supervisor_set_spec(supervisor, &spec, nullptr, 0) != RAFT_OK) {
        return; /* The next poll retries. */
    }

    supervisor->record.edited = 1;
    raft_shm_cluster_write(supervisor->shm, &supervisor->record);
    raft_supervisor_report(supervisor, &event, "n%u was edited by hand: the cluster stays marked",
                           id);
}

void raft_time_note_edits(struct raft_supervisor *supervisor)
{
    for (uint32_t i = 0; !supervisor->spec.edited && i < supervisor->children_count; i++) {
        const struct raft_child *child = &supervisor->children[i];
        struct raft_shm_node record;
        if (raft_shm_node_read(supervisor->shm, child->slot, &record) && record.id == child->id &&
            record.edited != 0) {
            mark_edited(supervisor, child->id);
        }
    }
}

/* -- rate ---------------------------------------------------------------------------------------*/

struct raft_json *raft_request_rate(struct raft_supervisor *supervisor,
                                    struct raft_client_request *, const struct raft_json *json)
{
    uint64_t timeout = supervisor->spec.election_timeout;
    int64_t ppm_max = raft_timing_rate_max(timeout);
    int64_t permille_max = ppm_max / 1000;

    int64_t ppm = raft_json_integer(json, "ppm", -1);
    if (ppm < RAFT_TIMING_RATE_MIN || ppm > ppm_max) {
        return raft_control_fail("rate", EXIT_USAGE,
                                 "%g is out of range: expected 0.001 to %g with an election "
                                 "timeout of %g ms; raftctl freeze stops time",
                                 (double)ppm / PPM, (double)permille_max / 1000,
                                 (double)timeout / 1000);
    }

    struct raft_json *answer = raft_control_ok(raft_supervisor_report_command(supervisor, json));
    raft_json_add_count(answer, "former", raft_shm_rate(supervisor->shm));
    raft_json_add_integer(answer, "ppm", ppm);

    raft_shm_set_rate(supervisor->shm, (uint64_t)ppm);
    raft_members_announce(supervisor); /* They set their timers anew. */
    return answer;
}
