/* SPDX-License-Identifier: MIT
 *
 * Builds the view of a cluster whose status table cannot be read, because another version wrote it.
 * The sources are cluster.json, /proc and the nodes' answers to `inspect`.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "control/control.h"
#include "raft/config.h"
#include "spec/processes.h"
#include "spec/stored.h"
#include "view/view.h"

enum {
    ANSWER_MS = 2000,    /* for one node to answer */
    REAL_PPM = 1000000,  /* the rate of a clock that runs in real time */
    NOW_US = 1000 * 1000 /* the moment of the view: only differences to it count */
};

static void read_cluster_file(const struct raft_paths *paths, struct raft_view *view);
static void add_process(struct raft_view *view, const struct raft_cluster_process *process);
static void ask_node(struct raft_view_node *node);

void raft_view_probe(const struct raft_paths *paths, struct raft_view *view)
{
    struct raft_cluster_process list[RAFT_PROCESSES_MAX];
    uint32_t count = raft_processes_find(paths, list);

    memset(view, 0, sizeof *view);
    view->is_probed = true;
    view->now = NOW_US;
    view->changes_at = UINT64_MAX;
    view->rate = REAL_PPM;
    raft_faults_init(&view->faults);
    raft_breaks_init(&view->breaks);
    snprintf(view->name, sizeof view->name, "%s", paths->name);

    read_cluster_file(paths, view);
    for (uint32_t i = 0; i < count; i++) {
        add_process(view, &list[i]);
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (raft_view_is_up(&view->nodes[i])) {
            ask_node(&view->nodes[i]);
        }
    }

    raft_view_judge(view);
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        view->nodes[i].heartbeat_age_ms = -1; /* unknown */
    }
}

/* Reads the nodes from cluster.json. If it cannot be read, add_process() finds those that run. */
static void read_cluster_file(const struct raft_paths *paths, struct raft_view *view)
{
    struct raft_spec spec;
    if (!raft_stored_peek(paths, &spec)) {
        return;
    }

    view->cluster.transport = spec.transport;
    view->cluster.election_timeout = spec.election_timeout;
    view->cluster.heartbeat_interval = spec.heartbeat_interval;
    snprintf(view->cluster.app, sizeof view->cluster.app, "%s", spec.app);
    snprintf(view->cluster.timing, sizeof view->cluster.timing, "%s", spec.timing);

    for (uint32_t i = 0; i < spec.nodes_count; i++) {
        const struct raft_spec_node *from = &spec.nodes[i];
        struct raft_view_node *node = &view->nodes[view->nodes_count++];
        node->id = from->id;
        node->slot = from->slot;
        node->process = RAFT_SHM_PROCESS_DOWN;
        node->service.id = from->id;
        node->service.exit_code = -1;
        node->service.port = from->endpoint.port;
        node->service.http_port = from->http.port;
        snprintf(node->service.host, sizeof node->service.host, "%.45s", from->endpoint.host);
        snprintf(node->service.http_host, sizeof node->service.http_host, "%.45s", from->http.host);
        snprintf(node->service.name, sizeof node->service.name, "%s", from->name);
    }
}

static struct raft_view_node *find_or_add_node(struct raft_view *view, raft_id id)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (view->nodes[i].id == id) {
            return &view->nodes[i];
        }
    }
    if (view->nodes_count == RAFT_NODES_MAX) {
        return nullptr;
    }

    struct raft_view_node *node = &view->nodes[view->nodes_count];
    node->id = id;
    node->slot = view->nodes_count++;
    node->service.id = id;
    return node;
}

static void add_process(struct raft_view *view, const struct raft_cluster_process *process)
{
    if (process->id == 0) { /* the supervisor */
        view->supervised = true;
        view->cluster.supervisor_pid = process->pid;
        view->cluster.supervisor_start_ticks = process->start_ticks;
        return;
    }

    struct raft_view_node *node = find_or_add_node(view, process->id);
    if (node != nullptr) {
        bool is_stopped = process->state == 'T' || process->state == 't'; /* proc(5) */
        node->process = is_stopped ? RAFT_SHM_PROCESS_PAUSED : RAFT_SHM_PROCESS_UP;
        node->service.pid = process->pid;
        node->service.start_ticks = process->start_ticks;
    }
}

static uint64_t read_count(const struct raft_json *answer, const char *key)
{
    int64_t count = raft_json_integer(answer, key, 0);
    return count > 0 ? (uint64_t)count : 0;
}

/* Reads role and substate. One that this version does not know stays unknown. */
static void read_state(const struct raft_json *answer, struct raft_shm_node *record)
{
    for (enum raft_role role = 0; role <= RAFT_ROLE_LEADER; role++) {
        if (strcmp(raft_role_name(role), raft_json_string(answer, "state", "")) == 0) {
            record->role = role;
            record->unknown &= ~(uint32_t)RAFT_KNOWN_ROLE;
        }
    }

    for (enum raft_substate one = 0; one < RAFT_SUBSTATE_COUNT; one++) {
        if (strcmp(raft_substate_name(one), raft_json_string(answer, "substate", "")) == 0) {
            record->substate = one;
            record->unknown &= ~(uint32_t)RAFT_KNOWN_SUBSTATE;
        }
    }
}

/* Reads the members that this node knows; none if its answer is not valid. */
static void read_config(const struct raft_json *answer, struct raft_shm_node *record)
{
    static const struct {
        const char *name;
        uint32_t flags;
    } kinds[] = {{"voter", RAFT_MEMBER_VOTER},
                 {"leaving", RAFT_MEMBER_OLD_VOTER},
                 {"learner", RAFT_MEMBER_LEARNER},
                 {"joining", RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING}};
    const struct raft_json *config = raft_json_get(answer, "config");
    const struct raft_json *members = raft_json_get(config, "members");

    /* The answer does not tell which voters of a joint configuration are new: all count in both
     * halves. */
    uint32_t old_voter_flag = raft_json_bool(config, "joint", false) ? RAFT_MEMBER_OLD_VOTER : 0;

    record->config_index = read_count(config, "index");
    record->config_committed = raft_json_bool(config, "committed", false);

    for (size_t i = 0; i < raft_json_count(members); i++) {
        const struct raft_json *member = raft_json_at(members, i);
        const char *as = raft_json_string(member, "as", "");
        for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
            if (strcmp(as, kinds[k].name) == 0) {
                uint32_t flags =
                    kinds[k].flags | (kinds[k].flags == RAFT_MEMBER_VOTER ? old_voter_flag : 0);
                (void)raft_config_set(&record->config,
                                      raft_text_node(raft_json_string(member, "id", "")), flags);
            }
        }
    }
}

/* Reads the node's answer to `inspect`. Without one only its process is shown. */
static void ask_node(struct raft_view_node *node)
{
    struct raft_shm_node *record = &node->node;
    struct raft_json *request = raft_json_object();
    struct raft_json *answer = nullptr;
    char path[PATH_MAX];
    char message[256];

    raft_json_add_string(request, "verb", "inspect");
    if (raft_processes_option(node->service.pid, "--socket", path, sizeof path) &&
        raft_control_request(path, request, ANSWER_MS, &answer, message, sizeof message) ==
            RAFT_OK &&
        raft_json_bool(answer, "ok", false)) {
        const struct raft_json *log = raft_json_get(answer, "log");
        node->has_record = true;
        record->id = node->id;
        record->unknown = RAFT_KNOWN_ROLE | RAFT_KNOWN_SUBSTATE | RAFT_KNOWN_MATCH |
                          RAFT_KNOWN_STORE | RAFT_KNOWN_TIMER;

        read_state(answer, record);
        record->term = read_count(answer, "term");
        record->vote = raft_text_node(raft_json_string(answer, "voted_for", ""));
        record->leader = raft_text_node(raft_json_string(answer, "leader", ""));
        record->commit = read_count(answer, "commit");
        record->applied = read_count(answer, "applied");
        record->first = read_count(log, "first");
        record->last = read_count(log, "last");
        record->heard = record->leader != 0 ? NOW_US : 0; /* It still follows its leader. */
        record->digest = strtoull(raft_json_string(answer, "digest", "0"), nullptr, 16);
        read_config(answer, record);
    }

    raft_json_free(&request);
    raft_json_free(&answer);
}
