/* SPDX-License-Identifier: MIT
 *
 * Explains the findings that no single message proves: wrong answers, and a lack of progress.
 */
#include <inttypes.h>

#include "base/text.h"
#include "guest/internal.h"
#include "raft/known.h"

enum { SILENT_TIMEOUTS = 10 }; /* A node that sends nothing for so long seems to hang. */

struct guest_cause {
    bool fits;
    const char *text;
};

static void add_causes(const struct guest_cause *causes, size_t count, char *text, size_t bytes)
{
    for (size_t i = 0, added = 0; i < count && added < RAFT_ADAPTER_CAUSES; i++) {
        if (causes[i].fits) {
            raft_text_append(text, bytes, "%s%s", added++ > 0 ? "\n" : "", causes[i].text);
        }
    }
}

/* Returns for how long a running node has sent nothing; 0 if that is not suspicious. */
static raft_time measure_silence(const struct raft_guest_node *node)
{
    const struct raft_sim *sim = node->guest->sim;
    raft_time now = raft_sim_process_time(node->process);
    bool is_silent = node->process->node != NULL && raft_sim_nodes(sim) > 1 &&
                     now > node->adapter.sent + SILENT_TIMEOUTS * sim->options.election_timeout;
    return is_silent ? now - node->adapter.sent : 0;
}

/* Returns the node that was the first to fall silent; 0 = none has. */
static raft_id find_silent(const struct raft_guest *guest)
{
    raft_id found = 0;
    raft_time longest = 0;
    for (raft_id id = 1; id <= raft_sim_nodes(guest->sim); id++) {
        if (measure_silence(&guest->list[id - 1]) > longest) {
            longest = measure_silence(&guest->list[id - 1]);
            found = id;
        }
    }
    return found;
}

static void explain_answers(const struct raft_guest *guest, char *text, size_t bytes)
{
    const struct raft_sim *sim = guest->sim;
    bool passes_on = false;
    bool has_snapshot = false;
    bool has_restart = false;
    for (uint32_t i = 0; i < raft_sim_nodes(sim); i++) {
        passes_on |= guest->list[i].adapter.has_sent_other;
        has_snapshot |= guest->list[i].adapter.has_snapshot;
        has_restart |= guest->list[i].process->lives > 1;
    }
    const struct guest_cause causes[] = {
        {sim->has_read_refused,
         "a request is refused but applied later: if that can happen, answer with error 0"},
        {sim->has_wrong_cas,
         "a node compares a cas with its own store before the commit, or compares wrongly"},
        {!guest->report.has_logged_read && !sim->has_wrong_cas,
         "a read does not go through the log, so a follower, an old leader or a leader that has "
         "not yet committed an entry answers it"},
        {passes_on,
         "a request is applied twice: a node passes it on, and the node or the link repeats it"},
        {has_snapshot, "a snapshot lacks data, or does not fit its index"},
        {has_restart, "a restarted node does not read and apply its whole log again"},
        {sim->counts.elections > 1,
         "a write is answered before it is committed, or after its entry was replaced"},
        {sim->counts.elections > 1, "a follower stores or applies other entries than it was sent, "
                                    "and leads later: look at prev_log_term and leader_commit"},
        {true,
         "the store loses a value, or a node leaves out or repeats entries when it applies them"}};
    add_causes(causes, sizeof causes / sizeof causes[0], text, bytes);
}

/* Has the node that stays behind all entries that the leader has applied? */
static bool has_entries_to_apply(const struct raft_guest *guest, raft_id leader)
{
    const struct raft_guest_node *node = &guest->list[leader - 1];
    return guest->has_reports && !guest->flood.is_found &&
           raft_facts_stored(node->adapter.facts, guest->sim->suspect) >= node->told.applied;
}

/* Was its newest reply to an append a refusal? Without any acceptance, replies may be misread. */
static bool is_refusing(const struct raft_guest *guest, raft_id id)
{
    return guest->flood.has_acceptance && guest->flood.refusals[id - 1].count > 0;
}

/* Returns the running follower that has acknowledged least, if the leader has more. Otherwise
 * returns one that refuses appends, or 0. */
static raft_id find_behind(const struct raft_guest *guest, raft_id leader)
{
    struct raft_facts *facts = guest->list[leader - 1].adapter.facts;
    raft_id behind = leader;
    raft_id refusing = 0;
    for (raft_id id = 1; id <= raft_sim_nodes(guest->sim); id++) {
        if (id == leader || guest->list[id - 1].process->node == NULL) {
            continue;
        }

        if (raft_facts_stored(facts, id) < raft_facts_stored(facts, behind)) {
            behind = id;
        }
        if (is_refusing(guest, id)) {
            refusing = id;
        }
    }

    /* Until a leader gets its first acknowledgement, all nodes count as having nothing. */
    return behind != leader ? behind : refusing;
}

/* Does the leader lack a majority for its newest entry, because a running follower stays behind? */
static bool needs_follower(const struct raft_guest *guest, raft_id leader)
{
    struct raft_facts *facts = guest->list[leader - 1].adapter.facts;
    uint32_t copies = 1;
    for (raft_id id = 1; id <= raft_sim_nodes(guest->sim); id++) {
        if (id == leader || guest->list[id - 1].process->node == NULL || is_refusing(guest, id)) {
            continue;
        }

        if (raft_facts_stored(facts, id) >= raft_facts_stored(facts, leader)) {
            copies++;
        }
    }

    return 2 * copies <= raft_sim_nodes(guest->sim) && find_behind(guest, leader) != 0;
}

static void explain_flood(char *text, size_t bytes)
{
    const struct guest_cause causes[] = {
        {true, "after a refusal the leader sends again at once, but nextIndex has not moved"},
        {true, "the follower's hint is wrong, such as a place in its array after a snapshot"},
        {true, "the leader sends a snapshot or entries again, although they were accepted"}};
    add_causes(causes, sizeof causes / sizeof causes[0], text, bytes);
}

static void explain_standstill(const struct raft_guest *guest, char *text, size_t bytes)
{
    struct raft_sim *sim = guest->sim;
    raft_id leader = raft_sim_leader(sim);
    bool hangs = find_silent(guest) != 0;
    bool lacks_leader = !hangs && leader == 0;
    bool is_behind = !hangs && leader != 0 && (sim->suspect != 0 || needs_follower(guest, leader));
    bool has_entries = is_behind && sim->suspect != 0 && has_entries_to_apply(guest, leader);
    const struct guest_cause causes[] = {
        {hangs, "a deadlock: a thread waits for a channel, a call or a lock while it holds a lock"},
        {hangs, "the thread or timer for elections and heartbeats has ended, or was never started"},
        {lacks_leader,
         "the election timeout is not drawn anew, or a refused request for a vote resets it"},
        {lacks_leader, "votes are refused wrongly: votedFor stays in a new term, or the last index "
                       "or term is wrong"},
        {has_entries, "a follower does not take its commit index from leaderCommit"},
        {has_entries, "a follower does not apply or report committed entries, or the thread for "
                      "that is not woken"},
        {is_behind && !has_entries,
         "after a refusal the leader does not lower nextIndex far enough"},
        {is_behind && !has_entries,
         "the leader sends no snapshot when it lacks the entries, or does not go on after it"},
        {is_behind && !has_entries, "the leader does not send again after a message was lost"}};
    add_causes(causes, sizeof causes / sizeof causes[0], text, bytes);
}

void raft_guest_causes(const struct raft_guest *guest, char *text, size_t bytes)
{
    switch (guest->sim->audit->broken->subject) {
    case RAFT_CHECK_SAFETY:
        raft_text_append(text, bytes, "%s", raft_json_string(guest->report.verdict, "causes", ""));
        break;
    case RAFT_CHECK_ANSWERS:
        explain_answers(guest, text, bytes);
        break;
    case RAFT_CHECK_LIVENESS:
        if (guest->flood.is_found) {
            explain_flood(text, bytes);
        } else {
            explain_standstill(guest, text, bytes);
        }
        break;
    }
}

static void describe_node(const struct raft_guest_node *node, char *text, size_t bytes)
{
    struct raft_node_status status;
    raft_text_append(text, bytes, "n%u %s", node->adapter.id,
                     node->process->node != NULL ? "runs" : "is down\n");
    if (node->process->node == NULL) {
        return;
    }
    raft_facts_status(node->adapter.facts, &status);
    if (status.core.term != 0) {
        raft_text_append(text, bytes, ", last seen as %s in term %" PRIu64,
                         raft_role_name(status.core.role), status.core.term);
    }
    if ((status.unknown & RAFT_KNOWN_LOG) == 0) {
        raft_text_append(text, bytes, ", log up to %" PRIu64, status.core.last);
    }
    if (node->guest->has_reports) {
        raft_text_append(text, bytes, ", applied %" PRIu64, node->told.applied);
    }
    raft_text_append(text, bytes, measure_silence(node) > 0 ? ", silent for %.0f s\n" : "\n",
                     (double)measure_silence(node) / 1e6);
}

struct raft_json *raft_guest_exchange(const struct raft_guest *guest)
{
    raft_id leader = raft_sim_leader(guest->sim);
    raft_id behind = guest->sim->suspect;
    if (leader != 0 && behind == 0) {
        behind = find_behind(guest, leader);
    }
    if (leader == 0 || behind == 0 || behind == leader) {
        return NULL;
    }
    struct raft_json *proof = raft_json_object();
    raft_adapter_add_exchange(&guest->list[leader - 1].adapter, behind,
                              raft_json_add_array(proof, "messages"));
    return proof;
}

/* Returns the node whose threads may explain the standstill; 0 = its messages do. */
static raft_id find_stuck(const struct raft_guest *guest, raft_id leader)
{
    raft_id suspect = guest->sim->suspect;
    if (suspect == 0) {
        return leader;
    }
    return leader != 0 && has_entries_to_apply(guest, leader) ? suspect : 0;
}

void raft_guest_examine(struct raft_guest *guest, char *text, size_t bytes)
{
    raft_id leader = raft_sim_leader(guest->sim);
    raft_id silent = guest->flood.is_found ? 0 : find_silent(guest);
    raft_id id = silent != 0 ? silent : find_stuck(guest, leader);
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        describe_node(&guest->list[i], text, bytes);
    }
    if (id != 0) {
        raft_virtual_quit(guest->cluster, id - 1);
        if (raft_guest_read_stacks(&guest->list[id - 1]) == 1 && silent == 0) {
            guest->report.stacks[0] = '\0'; /* Its only thread still sends, so it does not hang. */
        }
    }
}
