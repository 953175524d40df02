/* SPDX-License-Identifier: MIT
 *
 * Writes the state of a frozen cluster as a story (raftctl-story(7)): terms, votes, logs, commit
 * indexes, and what the leader knows of the others. Messages on their way and the app's data are
 * not in it.
 */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "faults/line.h"
#include "project/needs.h"
#include "simulate/sim_stories.h"
#include "spec/stored.h"
#include "state/log_fetch.h"

enum { ENTRIES_MAX = 100000, ENTRIES_AFTER_COMMON_MAX = 10000 };
enum { TRAILING_MAX = 1024 }; /* of the entries that raftnode keeps before a snapshot */

/* The logs of all nodes from a common committed entry on. */
struct node_logs {
    raft_index common;     /* all nodes have committed up to here; 0 = nothing */
    raft_term common_term; /* of that entry, 0 = unknown; the story gives it to earlier ones too */
    struct {
        raft_index last;
        raft_term *terms; /* of the entries after common; 0 = unknown; owned */
    } nodes[RAFT_NODES_MAX];
};

static void check_cluster(const struct call *call);
static void read_logs(struct call *call, struct node_logs *logs);
static void read_log(struct call *call, uint32_t node_index, struct node_logs *logs);
static bool copy_log(const struct raft_view *view, uint32_t node_index, struct node_logs *logs);
static void fill_gaps(const struct raft_view *view, struct node_logs *logs);
static void write_story(const struct call *call, const struct node_logs *logs, FILE *out);
static void write_node(const struct raft_view_node *node, const struct node_logs *logs,
                       uint32_t node_index, FILE *out);
static void write_peers(const struct raft_shm_node *leader, FILE *out);
static void write_network(const struct raft_view *view, FILE *out);
static void write_timeouts(const struct raft_view *view, FILE *out);
static void write_starts(const struct raft_view *view, FILE *out);
static void write_faults(const struct raft_view *view, FILE *out);

/* The caller reports a cluster that is missing, damaged or remote. */
static void refuse_programs(const struct call *call)
{
    static struct raft_spec spec; /* large */
    if (!raft_stored_peek(&call->paths, &spec) || !raft_kinds[raft_spec_kind(&spec)].runs_program) {
        return;
    }

    needs_refuse_application(call, &spec, "a simulation runs only one cluster");
    fatal(call, EXIT_USAGE,
          "cluster %s runs %s, but --from copies only the state of built-in nodes; to simulate "
          "its program from the start, run: raftctl -c %s sim",
          call->paths.name, raft_kinds[raft_spec_kind(&spec)].plural, call->paths.name);
}

char *sim_from(struct call *call, const char *cluster)
{
    struct node_logs logs = {.common = 0};
    char message[300];
    char *story = nullptr;
    size_t bytes;
    if (raft_paths_for(cluster, &call->paths, message, sizeof message) != RAFT_OK) {
        fatal(call, EXIT_USAGE, "%s", message);
    }

    refuse_programs(call);
    must(call_open(call, false));
    must(call_own_nodes(call));
    check_cluster(call);
    read_logs(call, &logs);

    FILE *out = open_memstream(&story, &bytes);
    ASSERT(out != nullptr);
    write_story(call, &logs, out);
    int failed = fclose(out);
    ASSERT(failed == 0);

    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        free(logs.nodes[i].terms);
    }

    return story;
}

/* Ends the program unless the cluster is frozen, and its members are n1 to nN, all voters. */
static void check_cluster(const struct call *call)
{
    const struct raft_view *view = call->view;
    const char *name = call->paths.name;
    if (!view->frozen) {
        fatal(call, EXIT_REFUSED, "cluster %s is not frozen; freeze it with: raftctl -c %s freeze",
              name, name);
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        bool is_voter = view->nodes[i].member == RAFT_MEMBER_VOTER;
        if (view->nodes[i].id != i + 1 || !is_voter || view->joint) {
            fatal(call, EXIT_REFUSED,
                  "the simulator requires n1 to nN as voters, but the members of %s have changed "
                  "(raftctl member ls)",
                  name);
        }
    }

    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &view->faults.list[i];
        const char *why = raft_fault_refusal(raft_fault_kind_of(fault), RAFT_FAULT_IN_SIM_NODES);
        if (why != nullptr) {
            fatal(call, EXIT_REFUSED, "%s (raftctl -c %s heal f%" PRIu64 " removes this fault)",
                  why, name, fault->id);
        }
    }
}

static void read_logs(struct call *call, struct node_logs *logs)
{
    const struct raft_view *view = call->view;
    logs->common = view->commit;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_shm_node *node = &view->nodes[i].node;
        logs->common = MIN(logs->common, node->commit);
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        read_log(call, i, logs);
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (view->nodes[i].process == RAFT_SHM_PROCESS_PAUSED && !copy_log(view, i, logs)) {
            fatal(call, EXIT_REFUSED,
                  "cannot read the log of n%u: it is paused, and no other node has the same log; "
                  "run raftctl resume first",
                  view->nodes[i].id);
        }
    }

    fill_gaps(view, logs);
}

static void read_log(struct call *call, uint32_t node_index, struct node_logs *logs)
{
    const struct raft_view_node *node = &call->view->nodes[node_index];
    struct log_range range = {.first = (int64_t)(logs->common > 0 ? logs->common : 1), .last = -1};
    raft_index last = node->node.last;

    if (last > ENTRIES_MAX || last > logs->common + ENTRIES_AFTER_COMMON_MAX) {
        fatal(call, EXIT_REFUSED,
              "the log of n%u is too long for the simulator: it has %" PRIu64
              " entries (at most %d), and %" PRIu64 " are not committed on all nodes (at most %d)",
              node->id, last, ENTRIES_MAX, last - logs->common, ENTRIES_AFTER_COMMON_MAX);
    }

    logs->nodes[node_index].terms =
        raft_calloc(ENTRIES_AFTER_COMMON_MAX + 1, sizeof *logs->nodes[node_index].terms);
    logs->nodes[node_index].last = last;

    bool can_answer = node->process != RAFT_SHM_PROCESS_PAUSED;
    struct raft_json *entries =
        last > 0 && can_answer ? log_fetch(call, node->id, &range) : nullptr;
    for (size_t i = 0; entries != nullptr && i < raft_json_count(entries); i++) {
        const struct raft_json *entry = raft_json_at(entries, i);
        raft_index index = (raft_index)raft_json_integer(entry, "index", 0);
        raft_term term = (raft_term)raft_json_integer(entry, "term", 0);
        if (index == logs->common) {
            logs->common_term = term;
        } else if (index > logs->common && index <= last) {
            logs->nodes[node_index].terms[index - logs->common - 1] = term;
        }
    }
    raft_json_free(&entries);

    /* The entry of the snapshot may have left the log, but the record of the node has its term. */
    raft_index snapshot = node->node.snapshot_index;
    if (snapshot > logs->common && snapshot <= last) {
        logs->nodes[node_index].terms[snapshot - logs->common - 1] = node->node.snapshot_term;
    }
}

/* A paused node cannot answer, so this copies its terms from a node that has its last entry. Two
 * logs with the same entry at an index are the same up to there (Raft paper, figure 3). */
static bool copy_log(const struct raft_view *view, uint32_t node_index, struct node_logs *logs)
{
    raft_index count = logs->nodes[node_index].last - logs->common;
    raft_term *own = logs->nodes[node_index].terms;
    ASSERT(own != nullptr); /* read_log() made it. */

    for (uint32_t i = 0; i < view->nodes_count && count > 0; i++) {
        const raft_term *terms = logs->nodes[i].terms;
        if (terms != nullptr && logs->nodes[i].last >= logs->nodes[node_index].last &&
            terms[count - 1] == view->nodes[node_index].node.last_term) {
            memcpy(own, terms, count * sizeof *terms);
            return true;
        }
    }

    return count == 0;
}

/* Fills in the terms that are still 0, because a snapshot has replaced their entries. Such entries
 * are committed. So it goes down from the commit index, and at each index:
 * 1. takes the term from a log that is known to have the committed entry (`matches`). If none has
 *    it, the term of the entry above stays, as a guess.
 * 2. writes that term into the gaps. A log with that term matches from there down. */
static void fill_gaps(const struct raft_view *view, struct node_logs *logs)
{
    bool matches[RAFT_NODES_MAX] = {false}; /* This log has the committed entries up to `index`. */
    raft_term committed_term = 0;
    raft_index highest = MIN(view->commit, logs->common + ENTRIES_AFTER_COMMON_MAX);

    for (raft_index index = highest; index > logs->common; index--) {
        raft_index at = index - logs->common - 1;
        for (uint32_t i = 0; i < view->nodes_count; i++) {
            matches[i] |= index <= view->nodes[i].node.commit;
            if (matches[i] && logs->nodes[i].terms[at] != 0) {
                committed_term = logs->nodes[i].terms[at];
            }
        }

        for (uint32_t i = 0; i < view->nodes_count; i++) {
            raft_term *term = &logs->nodes[i].terms[at];
            if (*term == 0 && index <= logs->nodes[i].last) {
                *term = committed_term;
            }
            matches[i] |= *term == committed_term && committed_term != 0;
        }
    }

    /* Entries are still unknown if the log of a node that is down is shorter than its record says.
     * They get the term before them. */
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        raft_term previous = logs->common_term > 0 ? logs->common_term : 1;
        for (raft_index at = 0; logs->common + at < logs->nodes[i].last; at++) {
            raft_term *term = &logs->nodes[i].terms[at];
            *term = MAX(*term, previous);
            previous = *term;
        }
    }
}

static void write_story(const struct call *call, const struct node_logs *logs, FILE *out)
{
    const struct raft_view *view = call->view;
    struct raft_spec spec;
    must(call_spec(call, &spec));

    (void)fprintf(out, "# Cluster %s as it was frozen. Its messages on their way are lost.\n",
                  call->paths.name);
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (view->nodes[i].service.name[0] != '\0') {
            (void)fprintf(out, "# n%u is %s.\n", view->nodes[i].id, view->nodes[i].service.name);
        }
    }

    (void)fprintf(out, "nodes %u T=%" PRIu64 "us beat=%" PRIu64 "us prevote=%s checkquorum=%s%s",
                  view->nodes_count, view->cluster.election_timeout,
                  view->cluster.heartbeat_interval, spec.pre_vote ? "on" : "off",
                  spec.check_quorum ? "on" : "off", spec.fast_failover ? " fastfailover=on" : "");
    if (spec.append_max != 0) {
        (void)fprintf(out, " batch=%u", spec.append_max);
    }
    if (spec.snapshot_every != 0) {
        uint32_t trailing = MAX(1, MIN(spec.snapshot_every / 8, TRAILING_MAX));
        (void)fprintf(out, " snapshot=%u trailing=%u", spec.snapshot_every, trailing);
    }
    (void)fputc('\n', out);

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        write_node(&view->nodes[i], logs, i, out);
    }

    write_network(view, out);
    write_timeouts(view, out);
    write_starts(view, out);
    write_faults(view, out);
}

/* "state n1 log=1x40,2 term=2 vote=n1 commit=40" */
static void write_node(const struct raft_view_node *node, const struct node_logs *logs,
                       uint32_t node_index, FILE *out)
{
    const struct raft_shm_node *record = &node->node;
    const char *comma = "";
    if (!node->has_record || record->term == 0) {
        return; /* It begins empty. */
    }

    (void)fprintf(out, "state n%u term=%" PRIu64 " commit=%" PRIu64, node->id, record->term,
                  record->commit);
    (void)fprintf(out, record->last > 0 ? " log=" : "");

    /* The log is written as runs of equal terms. */
    if (logs->common > 0) {
        (void)fprintf(out, "%" PRIu64 "x%" PRIu64, logs->common_term > 0 ? logs->common_term : 1,
                      logs->common);
        comma = ",";
    }
    for (raft_index at = 0; logs->common + at < record->last;) {
        const raft_term *terms = logs->nodes[node_index].terms;
        raft_index same = 1;
        while (logs->common + at + same < record->last && terms[at + same] == terms[at]) {
            same++;
        }
        (void)fprintf(out, "%s%" PRIu64 "x%" PRIu64, comma, terms[at], same);
        comma = ",";
        at += same;
    }

    if (record->vote != 0) {
        (void)fprintf(out, " vote=n%u", record->vote);
    }

    if (node->process == RAFT_SHM_PROCESS_UP && record->role == RAFT_ROLE_LEADER &&
        record->vote == node->id) {
        (void)fprintf(out, " role=leader");
        write_peers(record, out);
    }

    (void)fputc('\n', out);
}

static void write_peers(const struct raft_shm_node *leader, FILE *out)
{
    for (uint32_t i = 0; i < leader->peers_count; i++) {
        (void)fprintf(out, "%sn%u:%" PRIu64, i == 0 ? " next=" : ",", leader->peers[i].id,
                      leader->peers[i].next);
    }

    for (uint32_t i = 0; i < leader->peers_count; i++) {
        (void)fprintf(out, "%sn%u:%" PRIu64, i == 0 ? " match=" : ",", leader->peers[i].id,
                      leader->peers[i].match);
    }
}

/* Writes timeouts so that the election timers fire in the same order as in the real cluster. */
static void write_timeouts(const struct raft_view *view, FILE *out)
{
    raft_time shortest = view->cluster.election_timeout;
    bool has_begun_line = false;

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_shm_node *node = &view->nodes[i].node;

        /* The difference is the timeout that the node has drawn. It is left out if it is not in [T,
         * 2T). */
        raft_time timeout = node->election_deadline - node->heard;
        if (node->heard != 0 && timeout >= shortest && timeout < 2 * shortest) {
            (void)fprintf(out, "%s n%u=%" PRIu64 "us", has_begun_line ? "" : "timeout", node->id,
                          timeout);
            has_begun_line = true;
        }
    }

    (void)fputs(has_begun_line ? "\n" : "", out);
}

static void write_starts(const struct raft_view *view, FILE *out)
{
    bool has_begun_line = false;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        enum raft_shm_process process = view->nodes[i].process;
        if (process == RAFT_SHM_PROCESS_UP || process == RAFT_SHM_PROCESS_PAUSED) {
            (void)fprintf(out, "%s n%u", has_begun_line ? "" : "start", view->nodes[i].id);
            has_begun_line = true;
        }
    }

    (void)fputs(has_begun_line ? "\n" : "", out);

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (view->nodes[i].process == RAFT_SHM_PROCESS_PAUSED) {
            (void)fprintf(out, "pause n%u\n", view->nodes[i].id);
        }
    }
}

/* Writes each fault with the time that it has left. A story has room for few faults, and needs one
 * for each sender, so the cuts without an end are merged. */
static void write_faults(const struct raft_view *view, FILE *out)
{
    uint64_t cut[RAFT_NODES_MAX] = {0};
    raft_id ids[RAFT_NODES_MAX] = {0};
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        ids[view->nodes[i].slot] = view->nodes[i].id;
    }

    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &view->faults.list[i];
        if (fault->until != 0 || raft_fault_kind_of(fault) != RAFT_FAULT_PARTITION) {
            raft_fault_print(fault, ids, view->now, out);
            continue;
        }

        for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
            uint64_t others = ~view->clients.slots & ~RAFT_FAULT_LATER_BIT & ~(UINT64_C(1) << slot);
            cut[slot] |= fault->row[slot] & others;
        }
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (cut[node->slot] != 0) {
            (void)fprintf(out, "cut n%u>%s\n", node->id,
                          raft_fault_nodes(ids, cut[node->slot]).text);
        }
    }
}

static void write_network(const struct raft_view *view, FILE *out)
{
    for (uint32_t i = 0; i < view->topology.count; i++) {
        const struct raft_topology_rule *rule = &view->topology.rules[i];
        char links[RAFT_TOPOLOGY_LINKS_TEXT];
        char quality[RAFT_LINK_TEXT];
        raft_topology_links_text(rule, view->faults.ids, links);
        raft_topology_quality_text(&rule->link, rule->zeros, quality);

        if (quality[0] != '\0') {
            (void)fprintf(out, "network %s %s\n", links, quality);
        }
    }
}
