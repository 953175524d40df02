/* SPDX-License-Identifier: MIT
 *
 * Prints the present value of each term of a condition, such as `leader=n3` (condition_term.h).
 * Also finds terms that hold only because their node does not exist.
 */
#include <inttypes.h>

#include "base/duration.h"
#include "base/text.h"
#include "view/condition_term.h"
#include "view/fields.h"
#include "view/target.h"
#include "view/traffic.h"

/* Prints the leader. If there is none, prints the paused nodes, stale leaders and candidates. */
static void print_leader(const struct raft_view *view, FILE *file)
{
    char term[RAFT_FIELD_NUMBER_BYTES];
    raft_field_highest(view, RAFT_KNOWN_TERM, term);
    if (view->leader != 0) {
        char text[RAFT_FIELD_TEXT_BYTES];
        const char *format = raft_view_has_votes(view) ? "{id} (term {term})" : "{id}";
        fputs(raft_fields_format(format, view, raft_view_find(view, view->leader), text), file);
        return;
    }

    bool knows_voters = raft_view_knows_voters(view);
    fputs((view->unknown & RAFT_KNOWN_LEADER) != 0 ? "not known (" : "none (", file);
    if (raft_view_has_votes(view)) {
        fprintf(file, "term %s, ", term);
    }
    fprintf(file, "%u of %u up", knows_voters ? view->voters_up : view->up,
            knows_voters ? view->voters : view->nodes_count);

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (node->process == RAFT_SHM_PROCESS_PAUSED) {
            fprintf(file, ", n%u paused", node->id);
        } else if (node->stale_leader) {
            fprintf(file, ", n%u stale leader", node->id);
        } else if (raft_view_has_role(node, RAFT_ROLE_CANDIDATE)) {
            fprintf(file, ", n%u candidate", node->id);
        }
    }
    fprintf(file, ")");
}

/* Says that `converged` is not known, and names the first voter that lacks an index for it. */
static void print_unknown_voter(const struct raft_view *view, const struct raft_view_node *leader,
                                FILE *file)
{
    bool is_polled = raft_view_hides_log(view, leader);
    bool needs_commit = !is_polled || raft_view_knows(leader, RAFT_KNOWN_COMMIT);
    fputs("; it is not known whether the nodes have converged", file);

    for (const struct raft_view_node *node = view->nodes; node < view->nodes + view->nodes_count;
         node++) {
        bool lacks_commit = needs_commit && !raft_view_knows(node, RAFT_KNOWN_COMMIT);
        bool lacks_log = !is_polled && !raft_view_knows(node, RAFT_KNOWN_LOG);
        if (raft_view_is_voter(node) && raft_view_is_up(node) && (lacks_commit || lacks_log)) {
            fprintf(file, ", because n%u has not shown its %s", node->id,
                    lacks_commit ? "commit index" : "last entry");
            return;
        }
    }
}

static void print_health(const struct raft_view *view, FILE *file)
{
    fputs(raft_health_text(view->health), file);
    if (view->has_needed_trouble) {
        fputs("; a cluster that it needs, or a link to it, has a fault", file);
    }
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (raft_view_expects_vote(view, &view->nodes[i])) {
            fprintf(file, "; n%u has no vote yet", view->nodes[i].id);
        }
    }
}

/* Says so if the leader has an entry that is not committed, which keeps `converged` false. */
static void print_uncommitted(const struct raft_view *view, const struct raft_view_node *leader,
                              FILE *file)
{
    const struct raft_shm_node *record = &leader->node;
    if (raft_view_hides_log(view, leader) ||
        !raft_view_knows(leader, RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT)) {
        return;
    }

    if (record->last <= record->commit) {
        return;
    }

    /* A former leader may have committed an entry of its term, and no node may know that. */
    fprintf(file, "; the last entry of the leader, %" PRIu64 ", is not committed%s", record->last,
            record->last_term == record->term ? "" : " as far as the leader knows");

    if (record->last_term != 0 && record->last_term < record->term) {
        fputs(". This is expected: the entry is from an older term, so the leader commits it only "
              "with an entry of its own term (section 5.4.2). A write, such as put, adds one",
              file);
    }
}

/* Prints how a node differs from the leader. */
static void print_lag(const struct raft_view *view, const struct raft_view_node *node,
                      const struct raft_view_node *leader, enum raft_lag lag, FILE *file)
{
    static const struct {
        const char *of_node;
        const char *of_leader;
    } formats[] = {[RAFT_LAG_VOTE] = {"has no vote yet", ""},
                   [RAFT_LAG_STARTING] = {"is still starting", ""},
                   [RAFT_LAG_ROLE] = {"has the role {state}", " instead of follower"},
                   [RAFT_LAG_TERM] = {"is in term {term}", " instead of {term}"},
                   [RAFT_LAG_LEADER] = {"has the leader {leader}", " instead of {id}"},
                   [RAFT_LAG_COMMIT] = {"has commit index {commit}", " instead of {commit}"},
                   [RAFT_LAG_LAST] = {"has a longer log than the leader", ""},
                   [RAFT_LAG_APPLIED] = {"has applied {applied} of {commit} committed entries", ""},
                   [RAFT_LAG_DIGEST] = {"has digest {digest}", " instead of {digest}"}};
    char text[RAFT_FIELD_TEXT_BYTES];

    if (lag == RAFT_LAG_LEADER && node->node.leader == 0) {
        fprintf(file, "; n%u knows no leader", node->id);
        return;
    }
    fprintf(file, "; n%u %s", node->id, raft_fields_format(formats[lag].of_node, view, node, text));
    fputs(raft_fields_format(formats[lag].of_leader, view, leader, text), file);
}

static void print_converged(const struct raft_condition_term *term, const struct raft_view *view,
                            FILE *file)
{
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    fputs("leader ", file);
    print_leader(view, file);
    if (view->health == RAFT_HEALTH_SPLIT) {
        fputs("; the nodes belong to different clusters", file);
        return;
    }

    if (leader == nullptr) {
        return;
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        enum raft_lag lag = raft_condition_find_lag(view, &view->nodes[i], leader);
        if (lag != RAFT_LAG_NONE) {
            print_lag(view, &view->nodes[i], leader, lag, file);
        }
    }

    if (term->is_unknown) {
        print_unknown_voter(view, leader, file);
    } else if (term->holds != term->negated) {
        fputs("; all running voters agree with it", file);
    }
    print_uncommitted(view, leader, file);
}

/* Returns what a running node shows of the value in the term; nullptr = the term has none. */
static const char *name_node_value(const struct raft_condition_term *term,
                                   const struct raft_view_node *node)
{
    /* A frozen node was told to stop, and a parked one has stopped. */
    if (term->kind == RAFT_CONDITION_FROZEN) {
        if (node->parked) {
            return "frozen";
        }
        return node->frozen ? "still freezing" : "runs";
    }

    if (term->kind == RAFT_CONDITION_STATE) {
        bool is_known = raft_view_knows(node, RAFT_KNOWN_ROLE);
        return is_known ? raft_role_name((enum raft_role)node->node.role) : "-";
    }

    if (term->kind == RAFT_CONDITION_SUBSTATE) {
        bool is_known = raft_view_knows(node, RAFT_KNOWN_SUBSTATE);
        return is_known ? raft_substate_name((enum raft_substate)node->node.substate) : "-";
    }

    return nullptr;
}

static void print_node(const struct raft_condition_term *term, const struct raft_view_node *node,
                       FILE *file)
{
    fprintf(file, "n%u %s", node->id, raft_view_process_name(node));

    /* A node that is down has a log too. */
    if (term->kind == RAFT_CONDITION_LAST) {
        fprintf(file,
                raft_view_knows(node, RAFT_KNOWN_LOG) ? ", last entry %" PRIu64 : ", last entry -",
                node->node.last);
        return;
    }

    if (!node->has_record || node->process == RAFT_SHM_PROCESS_DOWN) {
        return;
    }

    const char *value = name_node_value(term, node);
    if (value != nullptr) {
        fprintf(file, " %s", value);
    }
}

static void print_target(const struct raft_condition_term *term, const struct raft_view *view,
                         FILE *file)
{
    struct raft_target target;
    char message[160];
    const char *text = term->target[0] != 0 ? term->target : "all";
    if (raft_target_parse(text, view, nullptr, &target, message, sizeof message) != RAFT_OK) {
        fprintf(file, "%s", message);
        return;
    }

    for (uint32_t i = 0; i < target.count; i++) {
        fprintf(file, "%s", i == 0 ? "" : ", ");
        print_node(term, raft_view_find(view, target.ids[i]), file);
    }

    if (term->kind == RAFT_CONDITION_SUBSTATE && !raft_view_can(view, RAFT_CAN_REPORT) &&
        !raft_condition_can_infer(term->number)) {
        fputs("; messages and probes do not show this substate", file);
    }
}

static void print_versions(const struct raft_condition_term *term, const struct raft_view *view,
                           FILE *file)
{
    char text[RAFT_FIELD_TEXT_BYTES];
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        fprintf(file, "%s%s", i == 0 ? "" : ", ",
                raft_fields_format("{id} {version}", view, &view->nodes[i], text));
    }

    if (term->is_unknown) {
        fputs("; only a running server whose probe has a version rule shows one", file);
    }
}

static void print_faults(const struct raft_view *view, FILE *file)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &view->faults.list[i];
        if (fault->id != 0) {
            fprintf(file, "%sf%" PRIu64 " %s", count == 0 ? "" : ", ", fault->id, fault->kind);
            count++;
        }
    }

    if (count == 0) {
        fprintf(file, "no faults");
    }
}

/* "b1 role=leader: 0 hits" */
static void print_breaks(const struct raft_condition_term *term, const struct raft_view *view,
                         FILE *file)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        const struct raft_break *one = &view->breaks.list[i];
        if (one->id != 0 && (term->number == 0 || term->number == one->id)) {
            fprintf(file, "%sb%" PRIu64 " %s: %" PRIu64 " hit%s", count == 0 ? "" : ", ", one->id,
                    one->text, view->hits[i], raft_plural(view->hits[i]));
            count++;
        }
    }

    if (count == 0) {
        fprintf(file, term->number == 0 ? "there are no breakpoints" : "it does not exist");
    }
}

static void print_stable(const struct raft_condition *condition,
                         const struct raft_condition_term *term, const struct raft_view *view,
                         FILE *file)
{
    const struct raft_tenure *tenure = &condition->stability.present;
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    print_leader(view, file);

    if (tenure->id == 0) {
        fputs(" for 0 ms", file);
        if (leader != nullptr) {
            bool is_paused = leader->process == RAFT_SHM_PROCESS_PAUSED;
            fputs(is_paused ? "; it is paused" : "; it cannot reach a majority", file);
        }
        return;
    }

    fprintf(file, " for %s%" PRIu64 " ms", tenure->may_be_older ? "at least " : "",
            (view->now - tenure->since) / 1000);

    raft_time fault_at = condition->stability.fault_at;
    if (condition->counts_from_fault && fault_at > tenure->since && fault_at <= view->now) {
        fprintf(file, "; --hold counts from the latest fault, %" PRIu64 " ms ago",
                (view->now - fault_at) / 1000);
    } else if (term->is_unknown) {
        fputs("; no event shows when it was elected", file);
    }
}

/* `quorum` counts the voters that are up. After a partition the user wants another condition. */
static void print_partition_hint(const struct raft_view *view, FILE *file)
{
    struct raft_reach reach;
    raft_view_reach(view, &reach);
    if (view->has_seen_quorum && view->faults.used != 0 && !raft_reach_can_elect(&reach)) {
        fputs("; quorum ignores partitions: use the condition no-leader", file);
    }
}

static void print_quorum(const struct raft_view *view, FILE *file)
{
    if (raft_view_has_unknown_voters(view)) {
        fputs(raft_view_has_different_voters(view)
                  ? "not known: the nodes report different voters"
                  : "not known: a node reports no voters, or a name that matches no node",
              file);
        return;
    }

    if (!raft_view_knows_voters(view)) {
        fputs(view->has_seen_quorum
                  ? "a leader is seen"
                  : "not known: no leader is seen, and the probes do not show who votes",
              file);
        return;
    }

    fprintf(file, "%u of %u up, needs %u%s", view->voters_up, view->voters, view->quorum,
            view->joint ? ", and a majority of the outgoing members" : raft_view_premise(view));
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (raft_view_lacks_vote(&view->nodes[i])) {
            fprintf(file, "; n%u has no vote", view->nodes[i].id);
        }
    }
}

static void print_outage_blind_spot(const struct raft_run_figure *figure, FILE *file)
{
    const struct raft_duration_text most = raft_duration_show(figure->most, RAFT_DURATION_OUTAGE);
    if (figure->blind_spot == RAFT_BLIND_SHORT_WAITS) {
        fputs("raftctl does not see writes that wait for less than a second; use 'outage<1s', or "
              "failovers=0",
              file);
    } else if (figure->blind_spot == RAFT_BLIND_HANDOVER) {
        fprintf(file, "a handover took %s, which is not counted as an outage; use a higher bound",
                most.text);
    } else {
        fprintf(file,
                "outages are not measured before the first commit, which took %s; wait for "
                "converged before the first fault",
                most.text);
    }
}

static void print_unwatched(const struct raft_run_figure *figure, FILE *file)
{
    if (figure->most != UINT64_MAX) {
        fprintf(file,
                "it may have lasted %s, because no client reported for that long around a fault or "
                "change; keep raftctl load running, or use a higher bound",
                raft_duration_show(figure->most, RAFT_DURATION_OUTAGE).text);
        return;
    }

    fputs("a server's stalls show only while a client writes; run raftctl load in the "
          "background during each fault, change and alarm, or skip the others with --after SEQ; a "
          "put step that is a command is too slow to measure them",
          file);
}

/* Says what raftctl could not see, and which condition can be used instead. */
static void print_blind_spot(const struct raft_run_figure *figure, FILE *file)
{
    switch (figure->blind_spot) {
    case RAFT_BLIND_NONE:
        break;
    case RAFT_BLIND_SHORT_WAITS:
    case RAFT_BLIND_HANDOVER:
    case RAFT_BLIND_START:
        print_outage_blind_spot(figure, file);
        break;
    case RAFT_BLIND_UNSEEN_WAITS:
        fputs("these nodes do not show whether writes wait, so only time without a leader is "
              "measured; use failovers=0, or limit a write with put --timeout",
              file);
        break;
    case RAFT_BLIND_UNWATCHED:
        print_unwatched(figure, file);
        break;
    case RAFT_BLIND_REFUSED:
        fputs("the cluster refused a write while no client measured outages, and the writes around "
              "it do not prove the bound; keep raftctl load running, or skip it with --after SEQ",
              file);
        break;
    case RAFT_BLIND_PAUSE:
        fprintf(file, "it may have lasted %s, because load paused between its writes; raise --rate",
                raft_duration_show(figure->most, RAFT_DURATION_OUTAGE).text);
        break;
    case RAFT_BLIND_ROLES:
        fprintf(file,
                "for %s, one node led while another was not seen to follow; see raftctl timeline",
                raft_duration_show(figure->most, RAFT_DURATION_OUTAGE).text);
        break;
    case RAFT_BLIND_NO_LEADER:
        fputs("no leader has been seen in this run; wait for leader first", file);
        break;
    case RAFT_BLIND_MISSING_EVENTS:
        fputs("part of the run was not recorded; use --after SEQ to skip that part, or stable with "
              "--hold",
              file);
        break;
    case RAFT_BLIND_CONNECTED:
        fputs("it is not measured in a connected cluster; use stable with --hold", file);
        break;
    }
}

static void print_figure(const struct raft_condition *condition,
                         const struct raft_condition_term *term, FILE *file)
{
    const struct raft_run_figure *figure = raft_condition_find_figure(condition, term);
    if (term->kind == RAFT_CONDITION_FAILOVERS) {
        fprintf(file, "%" PRIu64 " seen", figure->least);
    } else if (figure->least == 0) {
        fputs("none seen", file);
    } else if (term->kind == RAFT_CONDITION_OVERLAP) {
        fprintf(file, "one lasted at least %s",
                raft_duration_show(figure->least, RAFT_DURATION_OUTAGE).text);
    } else {
        fprintf(file, "%s at the longest",
                raft_duration_show(figure->least, RAFT_DURATION_OUTAGE).text);
    }

    if (condition->figures_after != 0) {
        fprintf(file, " after seq %" PRIu64, condition->figures_after);
    }

    if (term->is_unknown) {
        fputs(", but ", file);
        print_blind_spot(figure, file);
    }
}

void raft_condition_print_value(const struct raft_condition *condition,
                                const struct raft_condition_term *term,
                                const struct raft_view *view, FILE *file)
{
    char number[RAFT_FIELD_NUMBER_BYTES];
    switch (term->kind) {
    case RAFT_CONDITION_LEADER:
    case RAFT_CONDITION_NO_LEADER:
        print_leader(view, file);
        break;
    case RAFT_CONDITION_NEW_LEADER:
        print_leader(view, file);
        fprintf(file,
                condition->succession.hit.id != 0
                    ? "; the former leader is n%u"
                    : "; no leader was seen killed, paused or cut off",
                condition->succession.hit.id);
        break;
    case RAFT_CONDITION_STABLE:
        print_stable(condition, term, view, file);
        break;
    case RAFT_CONDITION_QUORUM:
        print_quorum(view, file);
        if (term->negated) {
            print_partition_hint(view, file);
        }
        break;
    case RAFT_CONDITION_TERM:
        fputs(raft_field_highest(view, RAFT_KNOWN_TERM, number), file);
        break;
    case RAFT_CONDITION_COMMIT:
        if (term->counts_writes) {
            fprintf(file,
                    "no commit index is known, and %" PRIu64 " writes of put, load or chaos were "
                    "acknowledged",
                    view->acked_writes - term->acked_base);
            break;
        }
        fputs(raft_field_highest(view, RAFT_KNOWN_COMMIT, number), file);
        if (term->is_relative && term->seen) {
            fprintf(file, " (began at %" PRIu64 ")", term->base);
        }
        break;
    case RAFT_CONDITION_CONVERGED:
        print_converged(term, view, file);
        break;
    case RAFT_CONDITION_OUTAGE:
    case RAFT_CONDITION_OVERLAP:
    case RAFT_CONDITION_FAILOVERS:
        print_figure(condition, term, file);
        break;
    case RAFT_CONDITION_HEALTHY:
        print_health(view, file);
        break;
    case RAFT_CONDITION_VERSION:
        print_versions(term, view, file);
        break;
    case RAFT_CONDITION_HEALED:
        print_faults(view, file);
        break;
    case RAFT_CONDITION_BREAK:
        print_breaks(term, view, file);
        break;
    case RAFT_CONDITION_EVENT:
        fprintf(file, "%s after seq %" PRIu64, term->seen ? "seen" : "not seen", condition->after);
        break;
    case RAFT_CONDITION_UP:
    case RAFT_CONDITION_DOWN:
    case RAFT_CONDITION_PAUSED:
    case RAFT_CONDITION_FROZEN:
    case RAFT_CONDITION_STATE:
    case RAFT_CONDITION_SUBSTATE:
    case RAFT_CONDITION_LAST:
        print_target(term, view, file);
        break;
    case RAFT_CONDITION_EXTENSION:
    case RAFT_CONDITION_KINDS:
        break;
    }
}

void raft_condition_explain(const struct raft_condition *condition, const struct raft_view *view,
                            FILE *file)
{
    for (uint32_t i = 0; i < condition->terms_count; i++) {
        const struct raft_condition_term *term = &condition->terms[i];
        fprintf(file, "%s%s: ", term->negated ? "not " : "", term->text);
        raft_condition_print_value(condition, term, view, file);
        fprintf(file, "\n");
    }
}

bool raft_condition_lacks_node(const struct raft_condition *condition, const struct raft_view *view,
                               char *message, size_t message_bytes)
{
    for (uint32_t i = 0; i < condition->terms_count; i++) {
        const struct raft_condition_term *term = &condition->terms[i];
        struct raft_target target;
        char why[160];
        char id[16];

        snprintf(id, sizeof id, "n%u", term->id);
        const char *text = term->id != 0 ? id : term->target;

        /* A term about a node that does not exist can be true, which is rarely what the user has
         * meant. */
        if (term->holds &&
            raft_target_parse(text, view, nullptr, &target, why, sizeof why) != RAFT_OK &&
            target.lacks_node) {
            snprintf(message, message_bytes, "%s%s is true, but there is %s",
                     term->negated ? "not " : "", term->text, why);
            return true;
        }
    }
    return false;
}
