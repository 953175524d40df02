/* SPDX-License-Identifier: MIT
 * Observes the node, and reports problems that an operator must fix:
 * - A node's state differs from that of the others, or its data was lost (node/compare.c).
 * - This node was removed, has another key, belongs to another cluster, or waits for the cluster's
 *   bootstrap (node/wait.h).
 * - The app never finishes a snapshot, or the stored snapshot is damaged.
 *
 * A node can log its problems in an error file (errors.h). Four files in the same folder keep
 * problems across restarts (side_files.h):
 * - data_lost: the last lost entry.
 * - state_differs: the entry after which the state differed.
 * - other_history: the founding of a recovered node that has heard another history.
 * - commit_lost: the id of the data folder. The reason why the node has ended follows.
 *
 * After a user has edited a node, differences are expected and are not reported. A node
 * whose leader lacks a committed entry then keeps running, and its record says that it is stuck.
 */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>

#include "base/text.h"
#include "log/origin.h"
#include "node/digest.h"
#include "raft/config.h"
#include "server/internal.h"
#include "server/side_files.h"
#include "server/simulated.h"
#include "server/snapshot_failures.h"
#include "shm/cause.h"
#include "shm/event_text.h"
#include "shm/node_notes.h"

enum { KEY_DROPS = 3 }; /* so many dropped messages show that the others have another key */

static const char lost_file[] = "data_lost";
static const char differs_file[] = "state_differs";
static const char rival_file[] = "other_history";

/* Returns whether a user has edited this node or another one. */
static bool is_edited(const struct raft_server *server)
{
    struct raft_shm_cluster cluster;
    return server->publisher.record.edited != 0 ||
           (raft_shm_cluster_read(server->options.shm, &cluster) && cluster.edited != 0);
}

/* Writes an event for a text that has been logged. */
static void publish(struct raft_server *server, const char *text)
{
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER};
    raft_shm_event_set_text(&event, text);

    /* The logger of server/embed.h gets every event, and programs may rely on that. */
    if (server->has_callbacks) {
        raft_server_publish_logged(&server->publisher, &event);
    } else {
        (void)raft_server_publish_event(&server->publisher, &event);
    }
}

/* A loss or a difference of this node is over: removes its file, and reports the end. */
static void end_difference(struct raft_server *server, bool is_loss, const char *text)
{
    if (is_loss) {
        server->loss.last = 0;
        server->loss.is_reported = false;
    }

    raft_side_file_remove(server->errors, is_loss ? lost_file : differs_file);
    if (is_loss || !is_edited(server)) {
        raft_errors_say(server->errors, RAFT_LINE_NOTICE, "%s", text);
        publish(server, text);
    }
}

/* Reports that a node has lost entries. A loss of this node is stored, and reported only once. */
static void handle_loss(struct raft_server *server, raft_index lost, bool is_self, const char *text)
{
    if (is_self && lost != server->loss.last) {
        server->loss.last = lost;
        raft_side_file_write(server->errors, lost_file, lost, "");
    }

    if (is_edited(server)) {
        raft_node_ignore_differences(server->node);
    } else if (!is_self || !server->loss.is_reported) {
        server->loss.is_reported = server->loss.is_reported || is_self;
        raft_errors_handled(server->errors, RAFT_TROUBLE_DATA_LOST, text);
        publish(server, text);
    }
}

static void report_other_state(struct raft_server *server, const char *text)
{
    static const char hint[] =
        "This app's results are compared, so an upgrade that changes a reply has the same effect: "
        "add a digest callback (see Upgrades in raftctl-node(3))";
    char whole[RAFT_NODE_DIFFERENCE_TEXT + sizeof hint + 2];
    raft_text_format(whole, sizeof whole, "%s. %s", text, hint);

    raft_simulated_report(server, RAFT_SIMULATED_DIFFERS, text);
    raft_errors_handled(server->errors, RAFT_TROUBLE_STATE_DIFFERS,
                        server->compares_results ? whole : text);
    publish(server, text);
    if (server->compares_results) { /* An event has no room for both. */
        publish(server, hint);
    }
}

/* Reports a loss or a different state of any node. An end (is_over) comes only for this node. */
static void note_differs(void *context, const struct raft_node_difference *difference)
{
    struct raft_server *server = context;
    char text[RAFT_NODE_DIFFERENCE_TEXT];
    bool is_self = difference->node == server->options.node.core.id;
    bool is_from_file = difference->other == 0; /* It was read at the start, and not compared. */
    raft_node_difference_text(difference, text, sizeof text);

    if (difference->is_over) {
        end_difference(server, difference->lost != 0, text);
    } else if (difference->lost != 0) {
        if (server->options.node.founds_late && !difference->heals) { /* It catches up by itself. */
            raft_text_format(text, sizeof text,
                             "n%u came back without its data, which went up to entry %llu. It "
                             "could vote twice: keep the others running until it has caught up",
                             difference->node, (unsigned long long)difference->lost);
        }
        handle_loss(server, difference->lost, is_self, text);
    } else if (is_edited(server)) {
        raft_node_ignore_differences(server->node);
    } else {
        if (is_self && !is_from_file) {
            raft_side_file_write(server->errors, differs_file, difference->differs, "");
        }
        report_other_state(server, text);
    }
}

static void note_waits(void *context, const struct raft_node_wait *wait)
{
    struct raft_server *server = context;
    char text[RAFT_NODE_WAIT_TEXT];
    raft_node_wait_text(wait, text, sizeof text);

    if (wait->kind == RAFT_WAIT_RIVAL) {
        raft_side_file_write(server->errors, rival_file, raft_node_founding(server->node), text);
    } else if (wait->kind == RAFT_WAIT_NOTHING) {
        raft_side_file_remove(server->errors, rival_file);
    }

    if (wait->kind == RAFT_WAIT_FOREIGN) { /* These have no room for the advice; waits.c logs it. */
        raft_errors_handled(server->errors, RAFT_TROUBLE_OTHER_FOUNDING, text);
        publish(server, text);
    } else {
        raft_waits_log(server, wait);
    }
}

/* Returns the id of the data folder; 0 = the log has none. */
static uint64_t read_folder_id(const struct raft_server *server)
{
    struct raft_log_label label = {.folder = 0};
    return raft_log_label(server->options.log, &label) == RAFT_OK ? label.folder : 0;
}

/* Programs commonly give raftctl_open 256 bytes for this message. */
static void describe_mismatch(const struct raft_server *server, struct raft_mismatch mismatch,
                              char *message, size_t message_bytes)
{
    if (!mismatch.is_empty) {
        raft_text_format(message, message_bytes,
                         "restore did not rebuild the state that snapshot saved at entry %" PRIu64
                         ". Fix them, but copy your data from a running node before it restarts. "
                         "If digest has changed, first run a version where it returns 0, which "
                         "accepts missing data",
                         mismatch.index);
        return;
    }

    raft_waiver_describe_empty(server, mismatch.index, message, message_bytes);
}

bool raft_server_check_recovered_app(struct raft_server *server, char *message,
                                     size_t message_bytes)
{
    bool is_later = false;
    raft_index index = raft_node_app_before_recovery(server->node, &is_later);
    if (index == 0) {
        return true;
    }

    /* An operator may have recovered the log that this state belongs to, and may know that. But
     * raftctl restore gives the node a new directory, so the state is an oversight there. */
    if (!is_later && server->wrapper == nullptr) {
        raft_errors_say(server->errors, RAFT_LINE_NOTICE,
                        "warning: the log was recovered, but the app has kept its state on disk. "
                        "Unless that state comes from the same log, stop the node, move the state "
                        "away, and recover again");
        return true;
    }

    raft_text_format(message, message_bytes,
                     "the log was restored, but the app's state on disk (up to entry %" PRIu64
                     ") is from before the restore. Move that state away on every node, and start "
                     "again: the nodes rebuild it from the log",
                     index);
    return false;
}

bool raft_server_report_mismatch(struct raft_server *server, char *message, size_t message_bytes)
{
    const struct raft_mismatch mismatch = raft_node_digest_mismatch(server->node);
    if (mismatch.index == 0) {
        return false;
    }

    raft_waiver_store(server);
    describe_mismatch(server, mismatch, message, message_bytes);

    char note[RAFT_SHM_DETAIL];
    raft_text_format(note, sizeof note, "n%u has ended: %s", server->publisher.record.id, message);
    raft_shm_contradiction_write(server->options.shm, RAFT_SHM_CONTRADICTED_STATE, note);
    raft_simulated_report(server, RAFT_SIMULATED_MISMATCH,
                          "restore has not brought back the state that snapshot saved");
    return true;
}

/* The node must end. Here RAFT_CORRUPT means that a leader contradicts its committed entries, and
 * RAFT_VERSION that the app cannot restore a snapshot. Other errors are those of the log. */
static void note_failed(void *context, enum raft_error error, const char *why)
{
    struct raft_server *server = context;
    struct raft_node_status status;
    bool is_commit_lost = error == RAFT_CORRUPT;
    if (server->stopping) {
        return;
    }

    /* After an edit by hand, such a contradiction is expected. The node keeps running, and its
     * record shows that it is stuck. */
    if (is_commit_lost && is_edited(server)) {
        raft_node_status(server->node, &status);
        server->publisher.contradicted =
            (struct raft_last){.index = status.core.commit, .term = status.core.term};
        server->publisher.is_dirty = true;
        return;
    }

    char mismatch[RAFT_SHM_FAILURE];
    if (raft_server_report_mismatch(server, mismatch, sizeof mismatch)) {
        raft_server_fail(server, RAFT_TROUBLE_STATE_DIFFERS, RAFT_CORRUPT, mismatch);
        publish(server, mismatch);
        return;
    }

    if (error == RAFT_VERSION) { /* For the user, this is damaged data. */
        char text[RAFT_ERROR_TEXT];
        raft_watchdog_explain(&server->app, RAFT_CORRUPT, text, sizeof text);
        raft_server_fail(server, RAFT_TROUBLE_START_FAILED, RAFT_CORRUPT, text);
        return;
    }

    if (is_commit_lost) {
        char text[RAFT_ERROR_TEXT];
        raft_node_status(server->node, &status);
        raft_text_format(text, sizeof text, "n%u has ended: %s", server->publisher.record.id, why);
        if (!raft_shm_is_edited(server->options.shm)) { /* Another node may just be edited. */
            raft_shm_contradiction_write(server->options.shm,
                                         status.core.role == RAFT_ROLE_LEADER
                                             ? RAFT_SHM_CONTRADICTED_TERM
                                             : RAFT_SHM_CONTRADICTED_COMMIT,
                                         text);
        }

        /* This file keeps the node from starting again: see check_commit_lost(). */
        raft_side_file_write(server->errors, RAFT_SERVER_COMMIT_LOST_FILE, read_folder_id(server),
                             why);
    }

    raft_server_fail(server, is_commit_lost ? RAFT_TROUBLE_COMMIT_LOST : RAFT_TROUBLE_LOG_FAILED,
                     error, why);
}

static void note_removed(void *context, raft_index)
{
    struct raft_server *server = context;
    char text[sizeof RAFT_SERVER_REMOVED + 16];
    (void)snprintf(text, sizeof text, "n%u " RAFT_SERVER_REMOVED, server->options.node.core.id);
    raft_errors_handled(server->errors, RAFT_TROUBLE_REMOVED, text);
}

/* At each election timeout, checks whether all messages since the last one had another key. Damaged
 * messages look the same, so a few are no proof. */
static void check_key(struct raft_server *server)
{
    struct raft_comms_counters counters;
    raft_comms_counters(server->comms, &counters);
    uint64_t dropped = counters.dropped[RAFT_DROP_KEY] + counters.dropped[RAFT_DROP_FORGED];

    /* A valid message shows that the key is right, so the count of dropped ones begins again. */
    if (counters.received != server->keys.received) {
        server->keys.received = counters.received;
        server->keys.dropped = dropped;
        server->keys.differ = false;
    } else if (dropped >= server->keys.dropped + KEY_DROPS && !server->keys.differ) {
        server->keys.differ = true;
        raft_errors_handled(server->errors, RAFT_TROUBLE_OTHER_KEY,
                            "no leader was heard, and messages with another key are dropped: all "
                            "nodes need the same key");
    }
}

static void note_trace(void *context, enum raft_trace_code code, raft_id, uint64_t a, uint64_t)
{
    struct raft_server *server = context;
    if (code == RAFT_TRACE_TIMEOUT) {
        check_key(server);
    } else if (code == RAFT_TRACE_CONFIG_COMMITTED) {
        /* A wait of copies ends with such a commit. An unused file must not get into a backup. */
        raft_waits_remove_trust(server);
    } else if (code == RAFT_TRACE_SNAPSHOT_DAMAGED) {
        raft_errors_say(server->errors, RAFT_LINE_ERROR,
                        "the stored snapshot is damaged: check the disk. Keep this node running "
                        "until it takes a new snapshot, which requires an entry after %" PRIu64,
                        a);
    } else if (code == RAFT_TRACE_SNAPSHOT_ABANDONED) {
        raft_errors_handled(
            server->errors, RAFT_TROUBLE_SNAPSHOT_ENDLESS,
            "app.snapshot returned true (more pieces follow), but wrote nothing new and did not "
            "change *cursor: return false after the last piece (or 0 from snapshot_piece)");
        if (server->has_callbacks) {
            raft_snapshot_failures_add(server, "snapshot_piece never returns 0");
        }
    }
}

void raft_server_differences_init(struct raft_server *server)
{
    raft_index differs = raft_side_file_read(server->errors, differs_file);
    if (differs != 0) {
        raft_node_recall_difference(server->node, differs);
    }

    server->loss.last = raft_side_file_read(server->errors, lost_file);
    if (server->loss.last != 0) {
        raft_node_recall_loss(server->node, server->loss.last);
    }

    uint64_t yielded = raft_side_file_read(server->errors, rival_file);
    if (yielded != 0) {
        raft_node_recall_rival(server->node, yielded);
    }

    server->differences = (struct raft_node_observer){.context = server,
                                                      .differs = note_differs,
                                                      .removed = note_removed,
                                                      .trace = note_trace,
                                                      .waits = note_waits,
                                                      .failed = note_failed};
    raft_node_observe(server->node, &server->differences);
}

/* If the members have never changed, compares them with the configured list. A longer list is an
 * error for a cluster of one node: the other nodes would be a majority of that list and would
 * bootstrap a second cluster. Any other mismatch gets only a notice. */
static enum raft_error check_founders(struct raft_server *server, char *message,
                                      size_t message_bytes)
{
    const struct raft_config *given = &server->options.node.config;
    struct raft_node_status status;
    raft_node_status(server->node, &status);
    bool has_first_members = status.core.config_index == 1; /* Entry 1 is the bootstrap. */

    /* Nothing can be compared after a change of the members, or if this node joins and has no
     * list. */
    if (!has_first_members || given->count == 0 || raft_config_equals(given, &status.core.config)) {
        return RAFT_OK;
    }

    if (status.core.config.count == 1 && !raft_node_is_unregistered(server->node)) {
        return raft_text_fail(
            message, message_bytes, RAFT_INVALID,
            "members: this data belongs to a cluster that n%u bootstrapped alone. List only n%u, "
            "and add new nodes to the running cluster, or start with an empty directory",
            status.core.id, status.core.id);
    }

    raft_errors_say(server->errors, RAFT_LINE_NOTICE,
                    "the given members differ from the stored ones and are ignored. Members can "
                    "only be changed in a running cluster");
    return RAFT_OK;
}

/* Refuses to start if this log once had a committed entry that a leader lacked. After a restart the
 * node might not detect that again. It could then lead beside another leader, or let a leader
 * overwrite the only copy of a write. A new or recovered log has another id, and may start. */
static enum raft_error check_commit_lost(struct raft_server *server, char *message,
                                         size_t message_bytes)
{
    char path[PATH_MAX];
    uint64_t marked_folder = raft_side_file_read(server->errors, RAFT_SERVER_COMMIT_LOST_FILE);
    bool is_same_log = raft_folder_is_related(marked_folder, read_folder_id(server));
    if (!is_same_log || !raft_side_file_path(server->errors, RAFT_SERVER_COMMIT_LOST_FILE, path)) {
        raft_side_file_remove(server->errors, RAFT_SERVER_COMMIT_LOST_FILE);
        return RAFT_OK;
    }

    return raft_text_fail(message, message_bytes, RAFT_CORRUPT,
                          "this data may have writes that the others lack. Keep it, and see "
                          "commit_lost in raftctl-hosts(7). The reason is in %s",
                          path);
}

enum raft_error raft_server_differences_start(struct raft_server *server, char *message,
                                              size_t message_bytes)
{
    struct raft_node_difference list[RAFT_NODES_MAX];
    uint32_t count = raft_node_differences(server->node, list);
    if (count == 0) { /* The node has ignored the files, if any: its log is new. */
        server->loss.last = 0;
        raft_side_file_remove(server->errors, lost_file);
        raft_side_file_remove(server->errors, differs_file);
    }

    enum raft_error error = check_commit_lost(server, message, message_bytes);
    return error == RAFT_OK ? check_founders(server, message, message_bytes) : error;
}

uint32_t raft_server_differences(const struct raft_server *server,
                                 struct raft_node_difference list[RAFT_NODES_MAX])
{
    uint32_t count = raft_node_differences(server->node, list);
    return count > 0 && is_edited(server) ? 0 : count;
}

/* Does the leader lack an entry that is committed here? A new term or commit index ends that. */
static bool is_ahead(const struct raft_server_publisher *publisher, const struct raft_status *core)
{
    return core->leader != 0 && core->commit != 0 &&
           publisher->contradicted.index == core->commit &&
           publisher->contradicted.term == core->term;
}

enum raft_substate raft_server_substate(const struct raft_server_publisher *publisher,
                                        const struct raft_status *core)
{
    return is_ahead(publisher, core) ? RAFT_SUBSTATE_OUT_OF_SYNC : core->substate;
}

uint64_t raft_server_find_wait(const struct raft_server_publisher *publisher,
                               const struct raft_status *core)
{
    bool is_unregistered = raft_node_is_unregistered(publisher->node);
    if (is_ahead(publisher, core)) {
        return RAFT_SHM_WAITS_AHEAD;
    }

    if (!is_unregistered && core->leader != 0) {
        return 0;
    }

    enum raft_wait_kind kind = raft_node_wait(publisher->node).kind;
    bool has_rival = kind == RAFT_WAIT_RIVAL || kind == RAFT_WAIT_YIELDED;
    if ((kind == RAFT_WAIT_FOREIGN || has_rival) && core->leader == 0) {
        return RAFT_SHM_WAITS_FOREIGN;
    }

    if (!is_unregistered || !raft_node_wait_is_for_vote(kind)) {
        return 0;
    }

    return kind == RAFT_WAIT_COPY || kind == RAFT_WAIT_ABSENT ? RAFT_SHM_WAITS_AS_COPY
                                                              : RAFT_SHM_WAITS_FOR_VOTE;
}
