/* SPDX-License-Identifier: MIT
 *
 * Tells a moment: in one sentence, and as a script of the narrator.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/text.h"
#include "narrator/repair.h"
#include "narrator/write.h"
#include "recording/moment_list.h"
#include "shm/event_text.h"

bool raft_moment_is_finished(const struct raft_past_moment *moment)
{
    if (moment->kind == RAFT_MOMENT_MEMBERS) {
        return moment->change.count == 0 || raft_membership_is_finished(&moment->change);
    }

    bool is_finished = true;
    for (uint32_t i = 0; i < moment->subjects_count && moment->kind == RAFT_MOMENT_REPAIR; i++) {
        const struct raft_moment_node *node = raft_moment_node(&moment->after, moment->subjects[i]);
        is_finished &= node != nullptr && node->log.last >= moment->index &&
                       raft_runs_term(&node->log, node->log.last) == moment->term;
    }
    return is_finished;
}

static struct raft_nodes_text name_subjects(const struct raft_past_moment *moment)
{
    return raft_text_nodes(moment->subjects, moment->subjects_count,
                           (UINT64_C(1) << moment->subjects_count) - 1, RAFT_NODES_SENTENCE);
}

static void describe_fault(const struct raft_past_moment *moment, struct raft_speech speech)
{
    static const char *const verbs[][2] = {[RAFT_MOMENT_KILLED] = {"is killed", "are killed"},
                                           [RAFT_MOMENT_STOPPED] = {"stops", "stop"},
                                           [RAFT_MOMENT_ENDED] = {"exits", "exit"},
                                           [RAFT_MOMENT_RESTARTED] = {"restarts", "restart"},
                                           [RAFT_MOMENT_PAUSED] = {"is paused", "are paused"},
                                           [RAFT_MOMENT_RESUMED] = {"resumes", "resume"},
                                           [RAFT_MOMENT_STARTED] = {"starts", "start"}};
    if (moment->act == RAFT_MOMENT_RESTORED) {
        raft_say(speech, "The data is restored from a backup.");
        return;
    }

    if (moment->act != RAFT_MOMENT_OTHER && moment->act != RAFT_MOMENT_HEALED) {
        raft_say(speech, "%s %s.", name_subjects(moment).text,
                 verbs[moment->act][moment->subjects_count == 1 ? 0 : 1]);
        return;
    }

    if (moment->subjects_count > 0) {
        raft_say(speech, "%s: %s.", name_subjects(moment).text, moment->text);
    } else if (moment->others > 0) {
        raft_say(speech, "Fault %s, and %u more.", moment->text, moment->others);
    } else {
        raft_say(speech, "Fault %s.", moment->text);
    }
    raft_shm_simplify_links(speech.text);
}

static void describe_election(const struct raft_past_moment *moment, struct raft_speech speech)
{
    const struct raft_moment_node *first = raft_moment_node(&moment->after, moment->subjects[0]);
    bool is_one = moment->subjects_count == 1;
    bool knows_votes = first != nullptr && (first->unknown & RAFT_KNOWN_VOTE) == 0;

    if (moment->leader == 0 && moment->term == 0 && knows_votes) {
        raft_say(speech, "%s ask%s for pre-votes.", name_subjects(moment).text, is_one ? "s" : "");
    } else if (moment->leader == 0) {
        raft_say(speech, "%s campaign%s.", name_subjects(moment).text, is_one ? "s" : "");
    } else if (moment->term == 0) {
        raft_say(speech, "n%u is elected.", moment->leader);
    } else {
        raft_say(speech, "n%u wins term %" PRIu64 ".", moment->leader, moment->term);
    }
}

static void describe_write(const struct raft_past_moment *moment, struct raft_speech speech)
{
    const struct raft_moment_node *leader = raft_moment_node(&moment->after, moment->leader);
    bool is_committed = leader != nullptr && leader->commit >= moment->index;
    raft_say(speech, "n%u %s a write, entry %" PRIu64 ".", moment->leader,
             is_committed ? "commits" : "appends", moment->index);
}

void raft_moment_describe(const struct raft_past_moment *moment, char *text, size_t bytes)
{
    const struct raft_speech speech = {text, bytes};
    raft_text_format(text, bytes, "%s", moment->cause);

    switch (moment->kind) {
    case RAFT_MOMENT_FAULT:
        describe_fault(moment, speech);
        return;
    case RAFT_MOMENT_ELECTION:
        describe_election(moment, speech);
        return;
    case RAFT_MOMENT_WRITE:
        describe_write(moment, speech);
        return;
    case RAFT_MOMENT_REPAIR:
        raft_say(speech, "n%u repairs the log%s of %s.", moment->leader,
                 raft_plural(moment->subjects_count), name_subjects(moment).text);
        return;
    case RAFT_MOMENT_MEMBERS:
        if (moment->change.count > 0) {
            raft_membership_describe(&moment->change, speech);
        } else {
            raft_say(speech, "%s.", moment->text);
        }
        return;
    }
}

/* Returns the watch that would have begun just before the moment. It borrows the records. */
static struct raft_watch recall_watch(const struct raft_past_moment *moment,
                                      const struct raft_view *view)
{
    const struct raft_moment_node *leader = raft_moment_node(&moment->before, moment->leader);
    struct raft_watch watch = {.reader = moment->records,
                               .is_full = moment->lacks_records,
                               .leader = moment->leader,
                               .term = moment->term};
    if (leader != nullptr) {
        watch.last = leader->log.last;
        watch.commit = leader->commit;
    }

    for (uint32_t i = 0; i < moment->subjects_count; i++) {
        const struct raft_view_node *node = raft_view_find(view, moment->subjects[i]);
        if (node != nullptr) {
            watch.absent |= UINT64_C(1) << node->slot;
        }
    }
    return watch;
}

static bool narrate_repair(const struct raft_past_moment *moment, const struct raft_view *view,
                           const struct raft_watch *watch, struct raft_script *script)
{
    if (view->leader != moment->leader) {
        return true;
    }

    struct raft_runs *before = raft_calloc(RAFT_NODES_MAX, sizeof *before);
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_moment_node *node = raft_moment_node(&moment->before, view->nodes[i].id);
        if (node != nullptr) {
            before[view->nodes[i].slot] = node->log;
        }
    }

    const struct raft_repair_logs logs = {before,
                                          &raft_moment_node(&moment->after, view->leader)->log};
    bool is_settled = raft_repair_narrate(script, watch, view, logs);
    free(before);
    return is_settled;
}

/* The state after the change lacks a removed node. */
static void narrate_members(const struct raft_past_moment *moment, const struct raft_view *view,
                            const struct raft_watch *watch, struct raft_script *script)
{
    struct raft_view *before = raft_malloc(sizeof *before);
    raft_moment_view(&moment->before, view, before);
    raft_membership_narrate(script, &moment->change, watch, before);
    free(before);
}

bool raft_moment_narrate(const struct raft_recording *recording,
                         const struct raft_past_moment *moment, const struct raft_view *view,
                         struct raft_script *script)
{
    const struct raft_watch watch = recall_watch(moment, view);
    const struct raft_write_reply reply = {moment->replier, moment->index, moment->term};
    raft_script_begin(script, view);

    switch (moment->kind) {
    case RAFT_MOMENT_FAULT:
        break;
    case RAFT_MOMENT_ELECTION:
        return raft_moment_narrate_election(recording, moment, script);
    case RAFT_MOMENT_WRITE:
        return raft_write_narrate(script, &watch, view, reply);
    case RAFT_MOMENT_REPAIR:
        return narrate_repair(moment, view, &watch, script);
    case RAFT_MOMENT_MEMBERS:
        narrate_members(moment, view, &watch, script);
        break;
    }
    return true;
}
