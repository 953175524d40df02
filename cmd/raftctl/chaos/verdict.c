/* SPDX-License-Identifier: MIT */
/* Decides and words the verdict of a run of `chaos` in which no check has failed. */
#include "chaos/verdict.h"

#include <inttypes.h>
#include <string.h>

#include "chaos/planned/table.h"
#include "chaos/random/disks.h"
#include "cluster/lab.h"
#include "view/traffic.h"

/* A run with fewer faults or changes of the leader proves little. */
enum { FAULTS_ENOUGH = 10, CHANGES_ENOUGH = 3 };

/* Unless get recognizes a missing key, a lost write looks like a read without an answer. */
static bool may_hide_loss(const struct chaos *chaos)
{
    return chaos->lacks_missing && chaos->acked.unread > 0;
}

int chaos_judge_run(struct chaos *chaos, int code, int signal)
{
    enum raft_live_state worst = check_worst(&chaos->checks);
    uint64_t *answered = chaos->answered;
    if (chaos->clients != NULL) { /* They still run. */
        pthread_mutex_lock(&chaos->clients->lock);
        memcpy(answered, chaos->clients->answers.succeeded, sizeof chaos->answered);
        chaos->has_surplus = chaos->clients->answers.bank.has_surplus;
        if (!chaos->clients->answers.has_stale_reads || chaos->acked.unread > 0) {
            chaos->doubted = chaos->clients->answers.doubted;
        }
        pthread_mutex_unlock(&chaos->clients->lock);
    }
    bool may_have_loss =
        (chaos->acked.doubted > 0 || may_hide_loss(chaos) || chaos->doubted.node != 0) &&
        signal == 0;
    bool is_in_doubt = worst == RAFT_LIVE_UNKNOWN || chaos->has_surplus || may_have_loss;
    if (code == EXIT_DONE && is_in_doubt) {
        code = EXIT_INCONCLUSIVE;
    }
    if (code == EXIT_DONE && signal != 0) {
        code = EXIT_SIGNAL + signal;
    }
    if (chaos->plays_only_situations) {
        bool has_tried = chaos_situations_count(chaos, CHAOS_OK) > 0;
        return code == EXIT_DONE && !has_tried ? EXIT_INCONCLUSIVE : code;
    }
    uint64_t count =
        answered[RAFT_HISTORY_GET] + answered[RAFT_HISTORY_PUT] + answered[RAFT_HISTORY_CAS];
    bool lacks_answers = code == EXIT_DONE && count < CHAOS_ANSWERS_ENOUGH;
    chaos->has_few_answers = lacks_answers && chaos->clients != NULL;
    chaos->is_unjudged = lacks_answers && chaos->recipe != NULL && worst == RAFT_LIVE_UNCHECKED;
    return chaos->is_unjudged ? EXIT_INCONCLUSIVE : code;
}

/* Names all that was not checked in one line. */
static void print_unchecked(const struct chaos *chaos, const struct raft_json *not_checked)
{
    char names[512] = "";
    for (size_t i = 0; raft_json_key(not_checked, i) != NULL; i++) {
        append(names, sizeof names, ", %s", raft_json_key(not_checked, i));
    }
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        if (check != RAFT_LIVE_SELF &&
            check_result(&chaos->checks, check).state == RAFT_LIVE_UNCHECKED) {
            append(names, sizeof names, ", %s", raft_live_name(check));
        }
    }
    if (names[0] != 0) {
        printf("  not checked (-v says why):%s\n", names + 1);
    }
}

bool chaos_is_safety_unknown(const struct chaos *chaos)
{
    return chaos->recipe != NULL && check_worst(&chaos->checks) == RAFT_LIVE_UNCHECKED &&
           (chaos->clients == NULL || chaos->clients->answers.has_stale_reads) &&
           chaos->acked.kept == 0;
}

static void warn_of_short_run(const struct chaos *chaos)
{
    uint64_t all = chaos_count_faults(chaos);
    if (chaos->leader == 0) {
        printf("  it is not known how often the leader changed: none was seen during the faults\n");
    }
    if (chaos->drawn < FAULTS_ENOUGH ||
        (chaos->leader != 0 && chaos->leader_changes < CHANGES_ENOUGH)) {
        printf("  but little was tried: %" PRIu64 " fault%s", all, all == 1 ? "" : "s");
        uint64_t last = all - chaos->drawn - chaos->planned;
        if (chaos->planned > 0) {
            printf(" (%" PRIu64 " planned, %" PRIu64 " at random, %" PRIu64 " in the last tests)",
                   chaos->planned, chaos->drawn, last);
        } else if (last > 0) {
            printf(" (%" PRIu64 " at random, %" PRIu64 " in the last tests)", chaos->drawn, last);
        }
        if (chaos->leader != 0) {
            printf(", %u change%s of the leader or its term before the last tests",
                   chaos->leader_changes, chaos->leader_changes == 1 ? "" : "s");
        }
        printf(". A longer --for tries more\n");
    }
}

bool chaos_shows_followers(const struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    if (chaos->recipe == NULL) {
        return true;
    }
    return raft_view_reads_traffic(view) || chaos->has_seen_followers;
}

/* A pass needs only a majority, so it names the nodes that do not keep up. */
static void warn_of_nodes(const struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (chaos_is_halted_member(node)) {
            printf("  but n%u is %s\n", node->id, raft_shm_process_name(node->process));
        } else if (raft_view_is_up(node) && raft_view_knows(node, RAFT_KNOWN_SUBSTATE) &&
                   node->node.substate == RAFT_SUBSTATE_OUT_OF_SYNC) {
            printf("  but n%u is out_of_sync at the end: it has refused an append of the leader. "
                   "raftctl status shows whether it catches up\n",
                   node->id);
        } else if (node->cause.kind == RAFT_SHM_CAUSE_APART && chaos_shows_followers(chaos)) {
            printf("  but n%u is not seen to follow the leader at the end. raftctl status shows "
                   "whether it catches up\n",
                   node->id);
        }
    }
}

/* A check is "not checked" if one node lacks a field at the end. Says what it has compared.
 * Leaves out the two checks that need the inner state of a program. */
static void print_partly_checked(const struct chaos *chaos)
{
    char list[512] = "";
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        const struct raft_live_result result = check_result(&chaos->checks, check);
        if (result.state == RAFT_LIVE_UNCHECKED && result.judged > 0 &&
            check != RAFT_LIVE_STATE_MACHINE && check != RAFT_LIVE_SELF) {
            append(list, sizeof list, "%s %s (%" PRIu64 ")", list[0] != 0 ? "," : "",
                   raft_live_name(check), result.judged);
        }
    }
    if (list[0] != 0 && chaos->recipe == NULL) {
        printf("  checked in part; none of these comparisons has failed:%s\n", list);
    }
}

/* Prints the verdict of a run in which nothing failed, and its limits. The check RAFT_LIVE_SELF is
 * left out of the counts, because it is no rule of Raft. */
static void print_passed(const struct chaos *chaos)
{
    uint32_t unchecked = 0;
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        const struct raft_live_result result = check_result(&chaos->checks, check);
        if (result.state == RAFT_LIVE_UNCHECKED && check != RAFT_LIVE_SELF) {
            unchecked++;
        }
    }
    bool has_clients = chaos->clients != NULL;
    bool judges_reads = has_clients && !chaos->clients->answers.has_stale_reads;
    bool may_kill = !chaos->lacks_files && (chaos->faults & RAFT_FAULT_BIT(CRASH)) != 0;
    bool has_read_all =
        chaos->app == APP_BANK || (chaos->acked.kept > 0 && chaos->acked.unread == 0);
    bool has_kept_data = has_clients && (may_kill || chaos_disks_has_cut(chaos)) && has_read_all;
    bool is_only_alive = chaos_is_safety_unknown(chaos);
    bool has_few_answers = chaos->has_few_answers;
    const char *verdict = "PASSED: no check failed";
    if (chaos->is_unjudged) {
        verdict = "INCONCLUSIVE: safety was not judged. No node died by itself";
    } else if (is_only_alive) {
        verdict = "PASSED: only availability was checked. No node died by itself";
    } else if (judges_reads && !has_few_answers && unchecked > 0) {
        verdict = "PASSED: no wrong answer was found";
    }
    const char *proven = "has a leader";
    if (has_kept_data) {
        proven = "accepts writes and still has its data";
    } else if (has_clients) {
        proven = "accepts writes";
    }
    printf("%s, and the %s %s", verdict, chaos_name_cluster(chaos), proven);
    printf("%s", has_clients && !judges_reads ? "; reads were not judged" : "");
    if (chaos->acked.unread > 0) {
        printf("; %" PRIu64 " of the acknowledged writes could not be read", chaos->acked.unread);
    }
    printf("%s", has_few_answers ? "; too few requests were answered" : "");
    printf("%s", chaos->lacks_files ? "; no node was killed" : "");
    printf("%s", chaos->foreign[0] != 0 ? "; it had a fault that this run has not made" : "");
    printf("%s", chaos->lacks_links ? "; no link was cut" : "");
    uint32_t left = chaos_situations_count(chaos, CHAOS_NOT_TRIED);
    if (left > 0) {
        printf("; not tried: %u of %d situations", left, CHAOS_SITUATIONS);
    }
    printf(unchecked == 0 ? "\n" : "; not checked: %u of %d rules of Raft\n", unchecked,
           RAFT_LIVE_COUNT - 1);
    const struct raft_view *view = chaos->call->view;
    if (is_only_alive && raft_view_reads_traffic(view) && raft_view_can(view, RAFT_CAN_SHOW_ROLE)) {
        printf("  raftctl check says why the traffic does not show whether elections are safe\n");
    } else if (is_only_alive) {
        printf(
            "  to judge safety, the recipe needs a probe that reads each node's role and term from "
            "one answer or line, or put and get with reads: linearizable\n");
    }
}

/* Says what a run without a failure may have missed, and how to try more. */
static void print_advice(const struct chaos *chaos, const char *again)
{
    char folder[PATH_MAX];
    struct raft_spec spec;
    bool is_lab = call_spec(chaos->call, &spec) == EXIT_DONE && lab_folder(spec.program, folder);
    if (chaos->lacks_files) {
        printf("  but the nodes stored nothing in their data folders: a restart would lose all "
               "data%s\n"
               "  to test restarts: %s --faults all\n",
               is_lab ? "" : ", unless it is stored elsewhere", again);
    }
    warn_of_short_run(chaos);
    if (!chaos->call->verbose) {
        return;
    }
    print_partly_checked(chaos);
    if (chaos->clients != NULL && chaos->recipe == NULL && !chaos->has_digests) {
        printf("  a pass can miss a rare bug, such as a vote that is lost in a restart. raftctl "
               "sim %s searches for those: see raftctl-own-nodes(7)\n",
               is_lab ? "--lab DIR" : "-- PROGRAM");
    }
}

void chaos_print_verdict(const struct chaos *chaos, int code, const struct raft_json *report)
{
    const struct call *call = chaos->call;
    if (call->verbose) {
        check_print_unchecked(&chaos->checks);
    }
    if (code == EXIT_DONE || chaos->is_unjudged) {
        print_passed(chaos);
        warn_of_nodes(chaos);
        print_advice(chaos, raft_json_string(report, "again", ""));
        if (!call->verbose) {
            print_unchecked(chaos, raft_json_get(report, "not_checked"));
        }
    } else if (code == EXIT_INCONCLUSIVE && check_worst(&chaos->checks) == RAFT_LIVE_UNKNOWN) {
        printf("INCONCLUSIVE: %s\n", call->view->edited
                                         ? "a node was edited by hand, so safety was not judged "
                                           "(raftctl down --wipe deletes the data; then begin anew)"
                                         : "a check is unknown; the table says why");
    } else if (code == EXIT_INCONCLUSIVE && chaos->has_surplus) {
        printf("INCONCLUSIVE: another client has written to the bank, or a credit was applied "
               "twice\n");
    } else if (code == EXIT_INCONCLUSIVE && chaos->acked.doubted > 0) {
        printf("INCONCLUSIVE: %" PRIu64 " of the acknowledged writes may be lost: missing on each "
               "node that answers reads\n"
               "  if only the leader answers, and never with an old value, write reads: "
               "linearizable in the recipe\n",
               chaos->acked.doubted);
    } else if (code == EXIT_INCONCLUSIVE && may_hide_loss(chaos)) {
        printf("INCONCLUSIVE: %" PRIu64
               " of the acknowledged writes could not be read, and may be lost\n"
               "  give get a rule missing that matches the answer for a key that does not exist\n",
               chaos->acked.unread);
    } else if (code == EXIT_INCONCLUSIVE && chaos->doubted.node != 0) {
        printf("INCONCLUSIVE: '%s' is an error text or a damaged value\n"
               "  if it is an error, give get a rule refused that matches it\n",
               chaos->doubted.result);
    }
}
