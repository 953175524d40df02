/* SPDX-License-Identifier: MIT
 *
 * Checks in each turn of the loop whether all nodes of a request have reached its goal or failed,
 * and then answers it.
 */
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/hash.h"
#include "base/text.h"
#include "control/control.h"
#include "faults/disks.h"
#include "supervisor/children.h"
#include "supervisor/members.h"
#include "supervisor/ports.h"
#include "supervisor/requests.h"

enum { POLL_MS = 1 }; /* while a client waits for a pause, a freeze, their end, or a power cut */

bool raft_request_is_about_pause(const struct raft_client_request *request)
{
    return request->goal == RAFT_GOAL_PAUSED || request->goal == RAFT_GOAL_RESUMED;
}

static bool is_about_time(const struct raft_client_request *request)
{
    return request->goal == RAFT_GOAL_PARKED || request->goal == RAFT_GOAL_THAWED;
}

bool raft_request_has_failed(const struct raft_client_request *request,
                             const struct raft_child *child)
{
    return (request->failed >> child->slot & 1) != 0;
}

/* Leaves out the name of the node's directory, in which equal failures differ. */
static uint64_t hash_reason(const char *why, raft_id id)
{
    char folder[16];
    uint64_t hash = RAFT_HASH_SEED;
    snprintf(folder, sizeof folder, "/n%u/", id);

    for (const char *at; (at = strstr(why, folder)) != nullptr; why = at + strlen(folder)) {
        hash = raft_hash_bytes(hash, why, (size_t)(at - why));
    }
    return raft_hash_bytes(hash, why, strlen(why));
}

void raft_request_fail_node(struct raft_client_request *request, const struct raft_child *child,
                            const char *why)
{
    char before[sizeof request->refused];
    memcpy(before, request->refused, sizeof before);

    size_t bytes = sizeof request->refused - RAFT_ADVICE_TEXT;
    uint64_t hash = hash_reason(why, child->id);
    bool is_repeated =
        before[0] != 0 && hash == request->reason_hash && request->goal == RAFT_GOAL_UP;
    if (is_repeated) {
        raft_text_format(request->refused, bytes, "%s%s n%u", before,
                         request->is_reason_shared ? "," : "; the same for", child->id);
    } else {
        raft_text_format(request->refused, bytes, "%s%sn%u %s", before, before[0] != 0 ? "; " : "",
                         child->id, why);
    }

    request->reason_hash = hash;
    request->is_reason_shared = is_repeated;
    request->failed |= UINT64_C(1) << child->slot;
}

/* Has the node reached the goal, or a state from which it will not reach it? */
static bool is_wait_over(const struct raft_supervisor *supervisor,
                         const struct raft_client_request *request, const struct raft_child *child)
{
    switch (request->goal) {
    case RAFT_GOAL_NONE:
    case RAFT_GOAL_PARKED:
    case RAFT_GOAL_THAWED:
        return true;
    case RAFT_GOAL_UP:
        /* A node that is ending starts again after its exit. A frozen node must also have
         * parked. */
        return child->state != RAFT_SHM_PROCESS_STARTING && !raft_child_is_ending(child) &&
               !raft_time_awaits_parking(supervisor, child);
    case RAFT_GOAL_DOWN:
        return (request->ended >> child->slot & 1) != 0;
    case RAFT_GOAL_PAUSED:
        return child->state == RAFT_SHM_PROCESS_PAUSED || raft_child_is_down(child);
    case RAFT_GOAL_RESUMED:
        return child->state != RAFT_SHM_PROCESS_PAUSED;
    case RAFT_GOAL_MEMBER: /* A wait for GONE ends in is_finished(), when the child is gone. */
        return raft_members_find(supervisor, child->id) == request->want &&
               request->want != RAFT_SPEC_GONE;
    }
    return true;
}

static void fail_late_node(struct raft_supervisor *supervisor, struct raft_client_request *request,
                           struct raft_child *child)
{
    char why[160];
    if (request->goal == RAFT_GOAL_MEMBER) {
        snprintf(why, sizeof why, "is still %s",
                 raft_spec_member_name(raft_members_find(supervisor, child->id)));
        raft_fault_append_hint(supervisor, child->slot, why, sizeof why);
    } else if (request->goal == RAFT_GOAL_UP) {
        struct raft_disk_fault disk;
        snprintf(why, sizeof why, "is still starting (raftctl logs n%u)", child->id);
        if (raft_faults_disk(&supervisor->faults, raft_shm_now(supervisor->shm), child->slot,
                             &disk)) {
            raft_text_append(why, sizeof why, "; its disk has a fault (raftctl faults lists it)");
        }
    } else if (request->goal == RAFT_GOAL_DOWN) {
        raft_child_note_survival(supervisor, child, request->signal);
        snprintf(why, sizeof why, "is still %s: it survived the signal (use kill without -s)",
                 raft_shm_process_name(child->state));
    } else {
        snprintf(why, sizeof why, "is still %s: the signal had no visible effect",
                 raft_shm_process_name(child->state));
    }

    raft_request_fail_node(request, child, why);
}

void raft_request_fail_if_ended(struct raft_client_request *request, const struct raft_child *child)
{
    bool may_be_down = request->goal == RAFT_GOAL_DOWN || request->goal == RAFT_GOAL_NONE ||
                       request->goal == RAFT_GOAL_MEMBER;

    /* Nothing is marked if the node has left, is not down, has failed already, or need not run. */
    if (child == nullptr || !raft_child_is_down(child) || raft_request_has_failed(request, child) ||
        may_be_down) {
        return;
    }

    char why[3 * RAFT_CHILD_TEXT];
    if (request->goal == RAFT_GOAL_UP && child->end_asked && !child->desired_up) {
        snprintf(why, sizeof why, RAFT_STOPPED_MEANWHILE);
    } else if (request->goal == RAFT_GOAL_UP) {
        raft_child_start_text(child, why, sizeof why);
    } else {
        raft_child_exit_text(child, why, sizeof why);
    }
    raft_request_fail_node(request, child, why);
}

static struct raft_json *render_nodes(struct raft_supervisor *supervisor,
                                      const struct raft_client_request *request)
{
    struct raft_json *nodes = raft_json_array();
    for (uint32_t i = 0; i < request->count; i++) {
        const struct raft_child *child = raft_child_find(supervisor, request->ids[i]);
        if (child == nullptr) {
            continue; /* It has left the cluster. */
        }
        struct raft_json *node = raft_json_add_object(nodes, nullptr);
        raft_json_add_integer(node, "id", child->id);
        raft_json_add_string(node, "process", raft_shm_process_name(child->state));
        raft_json_add_integer(node, "pid", child->process.pid);
        raft_json_add_bool(node, "already", (request->already >> child->slot & 1) != 0);
    }
    return nodes;
}

/* Is the wait over for all nodes? After the deadline, marks the remaining ones as failed. */
static bool is_finished(struct raft_supervisor *supervisor, struct raft_client_request *request)
{
    for (uint32_t i = 0; i < request->count; i++) {
        struct raft_child *child = raft_child_find(supervisor, request->ids[i]);
        if (child != nullptr && raft_request_is_about_pause(request)) {
            raft_child_poll(supervisor, child); /* An adopted process sends no SIGCHLD. */
        }

        if (child == nullptr || raft_request_has_failed(request, child) ||
            is_wait_over(supervisor, request, child)) {
            continue;
        }

        if (request->deadline == 0 || raft_clock_ms() < request->deadline) {
            return false;
        }
        fail_late_node(supervisor, request, child);
    }
    return true;
}

/* The second half of a restart: the nodes are down. */
static void start_again(struct raft_supervisor *supervisor, struct raft_client_request *request)
{
    request->restart = false;
    request->goal = RAFT_GOAL_UP;
    for (uint32_t i = 0; i < request->count; i++) {
        struct raft_child *child = raft_child_find(supervisor, request->ids[i]);
        if (child != nullptr && !raft_request_has_failed(request, child)) {
            raft_child_start(supervisor, child);
        }
    }
}

/* Returns whether the request fails if one of its nodes has left the cluster. */
static bool needs_members(const struct raft_client_request *request)
{
    return request->goal != RAFT_GOAL_DOWN && request->goal != RAFT_GOAL_NONE &&
           request->want != RAFT_SPEC_GONE;
}

/* The answer tells the client what has happened in spite of the failure. */
static struct raft_json *render_failure(const struct raft_client_request *request)
{
    /* A change of the members outlasts the deadline. */
    if (request->goal == RAFT_GOAL_MEMBER) {
        return raft_control_fail(request->verb, EXIT_UNKNOWN,
                                 "%s; the change may still be completed (see raftctl member ls)",
                                 request->refused);
    }

    bool has_other_nodes = (request->slots & ~request->failed) != 0;
    if (request->signal != 0 && has_other_nodes) {
        return raft_control_fail(request->verb, EXIT_FALSE, "%s; the other nodes got the signal",
                                 request->refused);
    }

    return raft_control_fail(request->verb, EXIT_FALSE, "%s", request->refused);
}

static struct raft_json *render_answer(struct raft_supervisor *supervisor,
                                       const struct raft_client_request *request)
{
    struct raft_json *answer;
    if (request->refused[0] == 0) {
        answer = raft_control_ok(request->seq);
    } else {
        answer = render_failure(request);
        raft_json_add_count(answer, "seq", request->seq);
    }

    if (request->is_add) {
        raft_json_add_integer(answer, "id", request->ids[0]);
    }
    raft_json_add(answer, "nodes", render_nodes(supervisor, request));
    if (request->cut_deadline != 0) {
        raft_json_add(answer, "lost", raft_request_render_cut(supervisor, request));
    }
    return answer;
}

/* Returns the answer if the request is finished, else nullptr. */
static struct raft_json *finish_request(struct raft_supervisor *supervisor,
                                        struct raft_client_request *request)
{
    if (!is_finished(supervisor, request) || !raft_request_finish_cut(supervisor, request)) {
        return nullptr;
    }

    if (request->restart) {
        if (supervisor->leaving) {
            return raft_control_fail("restart", EXIT_FALSE, "cluster %s is shutting down",
                                     supervisor->spec.name);
        }
        start_again(supervisor, request);
    }

    /* Checks again, because a start may fail at once. */
    if (!is_finished(supervisor, request)) {
        return nullptr;
    }

    for (uint32_t i = 0; i < request->count; i++) {
        raft_id id = request->ids[i];
        if (needs_members(request) && raft_members_find(supervisor, id) == RAFT_SPEC_GONE) {
            return raft_control_fail(request->verb, EXIT_FALSE, "n%u was removed from the cluster",
                                     id);
        }
        raft_request_fail_if_ended(request, raft_child_find(supervisor, id));
    }

    raft_ports_advise(supervisor, request);

    /* A node that was made for this request does not stay if it has not started. */
    if (request->is_add && request->refused[0] != 0) {
        char why[RAFT_CHILD_TEXT];
        if (raft_members_remove(supervisor, request->ids[0], why, sizeof why) != RAFT_OK) {
            raft_request_fail_node(request, raft_child_find(supervisor, request->ids[0]), why);
        }
    }

    return render_answer(supervisor, request);
}

void raft_requests_answer(struct raft_supervisor *supervisor)
{
    for (uint32_t i = 0; i < RAFT_CONTROL_CLIENTS_MAX; i++) {
        struct raft_client_request *request = &supervisor->requests[i];
        if (request->verb == nullptr || request->is_down) { /* `down` is answered at the exit. */
            continue;
        }

        struct raft_json *answer = is_about_time(request) ? raft_time_finish(supervisor, request)
                                                          : finish_request(supervisor, request);
        if (answer != nullptr) {
            *request = (struct raft_client_request){.verb = nullptr};
            raft_control_server_answer(supervisor->server, i, answer);
        }
    }
}

uint64_t raft_request_next(const struct raft_client_request *request, uint64_t now, bool has_frozen)
{
    /* No descriptor reports that these goals are reached, so the loop must look often. */
    bool polls = raft_request_is_about_pause(request) || is_about_time(request) ||
                 (request->goal == RAFT_GOAL_UP && has_frozen) || request->uncut != 0;
    return polls ? now + POLL_MS : request->deadline;
}
