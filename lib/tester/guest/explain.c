/* SPDX-License-Identifier: MIT
 *
 * Names the likely causes of a finding. A broken rule brings its own, and standstill.c has those of
 * a lack of progress. The causes of a wrong answer are chosen here, by what the run has shown.
 */
#include "base/text.h"
#include "guest/internal.h"
#include "rules/causes.h"

/* What has happened on any node of the run. */
struct run_history {
    bool has_forwarded; /* it has sent a message that is not one of Raft, such as a request */
    bool has_snapshot;
    bool has_restart;
};

static struct run_history read_history(const struct raft_guest *guest)
{
    struct run_history history = {.has_forwarded = false};
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        const struct raft_guest_node *node = &guest->list[i];
        history.has_forwarded |= node->adapter.has_sent_other;
        history.has_snapshot |= node->adapter.has_snapshot;
        history.has_restart |= node->process->lives > 1;
    }
    return history;
}

static void explain_answers(const struct raft_guest *guest, char *text, size_t bytes)
{
    const struct raft_sim *sim = guest->sim;
    const struct run_history history = read_history(guest);

    /* The likeliest come first. */
    const struct {
        bool fits;
        const char *text;
    } causes[] = {
        {sim->has_read_refused && guest->server == NULL,
         "a request is refused but applied later: if that can happen, respond with error 0"},
        {sim->has_read_refused && guest->server != NULL,
         "a request is refused but applied later: the recipe's refused rule must match only if "
         "that cannot happen"},
        {sim->has_wrong_cas,
         "a node evaluates a cas against its own store before the commit, or compares incorrectly"},
        {!guest->report.has_logged_read && !sim->has_wrong_cas && !guest->nodes.has_stale_reads,
         "a read does not go through the log, so a follower, an old leader or a leader that has "
         "not yet committed an entry answers it"},
        {history.has_forwarded,
         "a request is applied twice: a node forwards it, and the node or the link repeats it"},
        {history.has_snapshot, "a snapshot lacks data, or does not match its index"},
        {history.has_restart, "a restarted node does not reload and reapply its whole log"},
        {sim->counts.elections > 1,
         "a write is acknowledged before it is committed, or after its entry was replaced"},
        {sim->counts.elections > 1,
         "a follower stores or applies entries that it was not sent, and later becomes the leader: "
         "check prev_log_term and leader_commit"},
        {true, "the store loses a value, or a node skips or repeats entries when it applies them"}};

    size_t added = 0;
    for (size_t i = 0; i < sizeof causes / sizeof causes[0] && added < RAFT_RULES_CAUSES_MAX; i++) {
        if (causes[i].fits) {
            raft_text_append(text, bytes, "%s%s", added > 0 ? "\n" : "", causes[i].text);
            added++;
        }
    }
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
        raft_text_append(text, bytes, "%s", raft_guest_standstill_causes(guest));
        break;
    }
}
