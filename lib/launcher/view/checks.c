/* SPDX-License-Identifier: MIT
 *
 * Feeds the checks of a running cluster (live/live.h) from its status table, which has:
 * - a "record" of each node: its role, term, commit index and so on;
 * - its "marks": its newest votes, log entries and applied entries (shm/marks.h);
 * - the events of the cluster;
 * - "notes": texts that any process can leave for the others, found by a kind and a number.
 */
#include "view/checks.h"

#include "base/text.h"
#include "notes/checked.h"
#include "notes/edits.h"
#include "notes/probed.h"
#include "notes/run.h"
#include "shm/cause.h"
#include "shm/event_text.h"
#include "shm/marks.h"
#include "shm/node_notes.h"
#include "shm/run.h"
#include "view/traffic.h"

static void check_node(struct raft_live *live, const struct raft_shm *shm, uint32_t slot);

void raft_view_checks_init(struct raft_view_checks *checks)
{
    *checks = (struct raft_view_checks){.live = raft_live_create(), .cursor = {.next = 1}};
}

void raft_view_checks_finish(struct raft_view_checks *checks)
{
    raft_live_destroy(&checks->live);
    for (uint32_t i = 0; i < RAFT_LIVE_COUNT; i++) {
        raft_note_verdict_finish(&checks->verdicts[i]);
    }
}

/* Adds the proof of a broken check: the AppendEntries messages that have carried the entries which
 * differ, or what the probes of two leaders have read. Built-in nodes leave no such notes. */
static void add_messages(struct raft_json *messages, const struct raft_shm *shm,
                         const struct raft_live_result *result)
{
    enum { SHOWN_MAX = 6 }; /* The verdict must fit into a note. */
    struct raft_note_evidence evidence;
    uint32_t cursor = 0;
    while (result->state == RAFT_LIVE_BROKEN && raft_note_evidence_next(shm, &cursor, &evidence)) {
        if (raft_live_is_about(result, evidence.index, evidence.term) &&
            raft_json_count(messages) < SHOWN_MAX) {
            raft_json_add_string(messages, nullptr, evidence.line);
        }
    }
}

static struct raft_note_verdict read_verdict(const struct raft_shm *shm,
                                             enum raft_note_finder finder,
                                             enum raft_live_check check, bool omits_former)
{
    struct raft_note_verdict verdict = raft_note_verdict_read(shm, finder, check);
    if (omits_former) {
        raft_note_verdict_drop_former(shm, &verdict);
    }
    return verdict;
}

/* Returns the check's stored verdict, if it has one. That of an adapter has the better proof,
 * unless an edit explains it. */
static struct raft_note_verdict load_verdict(const struct raft_shm *shm, enum raft_live_check check,
                                             bool omits_former)
{
    struct raft_note_verdict verdict = read_verdict(shm, RAFT_NOTE_BY_ADAPTER, check, omits_former);
    if (verdict.text != nullptr && !verdict.is_after_edit) {
        return verdict;
    }

    struct raft_note_verdict other = read_verdict(shm, RAFT_NOTE_BY_COMMAND, check, omits_former);
    if (verdict.text != nullptr && (other.text == nullptr || other.is_after_edit)) {
        raft_note_verdict_finish(&other);
        return verdict;
    }

    raft_note_verdict_finish(&verdict);
    return other;
}

/* Returns the mask of the checks whose verdict no edit can explain. */
static uint32_t find_failed_before_edit(const struct raft_shm *shm, bool omits_former)
{
    uint32_t failed = 0;
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        struct raft_note_verdict verdict = load_verdict(shm, check, omits_former);
        if (verdict.text != nullptr && !verdict.is_after_edit) {
            failed |= 1U << check;
        }
        raft_note_verdict_finish(&verdict);
    }
    return failed;
}

static void drop_if_after_edit(struct raft_note_verdict *verdict)
{
    if (verdict->is_after_edit) {
        raft_note_verdict_finish(verdict);
    }
}

/* Loads the check's stored verdict. If no verdict is stored, stores `text`, unless it is nullptr.
 * Marks the check as broken if it then has a verdict. */
void raft_view_checks_accuse(struct raft_view_checks *checks, const struct raft_shm *shm,
                             enum raft_live_check check, const char *text,
                             const struct raft_view_rule *rule)
{
    struct raft_note_verdict *known = &checks->verdicts[check];
    const struct raft_view_rule details = rule != nullptr ? *rule : (struct raft_view_rule){0};

    /* Clients see the present data, so their finding is never a copy of a former verdict. */
    struct raft_note_verdict verdict =
        load_verdict(shm, check, checks->omits_former || details.is_of_clients);

    /* What clients have seen replaces a violation that accuses nobody. */
    if (details.is_of_clients) {
        drop_if_after_edit(&verdict);
        drop_if_after_edit(known);
        raft_live_uphold(checks->live, check);
    }

    if (verdict.text == nullptr && text != nullptr && known->text == nullptr) {
        struct raft_live_result result;
        raft_live_result(checks->live, check, &result);

        verdict = raft_note_verdict_make(text, details.words, details.causes);
        if (!details.is_of_clients) {
            raft_note_edits_mark(shm, check, &verdict);
        }
        verdict.time_ms = (int64_t)(raft_shm_now(shm) / 1000);
        verdict.zero_us = details.zero_us;
        verdict.end_us = details.end_us;
        add_messages(verdict.messages, shm, &result);
        raft_note_verdict_write(shm, RAFT_NOTE_BY_COMMAND, check, &verdict);
    }

    if (verdict.text != nullptr) {
        raft_note_verdict_finish(known);
        *known = verdict;
    }

    if (known->text != nullptr) {
        raft_live_found(checks->live, check, known->text);
    }
}

static bool reads_probes(const struct raft_shm *shm)
{
    struct raft_shm_cluster cluster;
    return raft_shm_cluster_read(shm, &cluster) &&
           raft_kinds[raft_kind_of(cluster.lacks)].is_server &&
           !raft_view_is_of_traffic(cluster.lacks);
}

static bool has_ended_process(const struct raft_shm *shm)
{
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        struct raft_shm_service service;
        if (raft_shm_service_read(shm, slot, &service) && service.ended != 0) {
            return true;
        }
    }
    return false;
}

/* Appends the usual causes of a failure in the user's code. */
static void add_causes(const struct raft_shm *shm, enum raft_live_check check, bool runs_own_raft,
                       char *text, size_t bytes)
{
    bool is_embedded = raft_shm_kind(shm) == RAFT_KIND_EMBEDDED;
    if (is_embedded && check == RAFT_LIVE_STATE_MACHINE) {
        bool is_after_restore =
            raft_shm_contradiction_read(shm, RAFT_SHM_CONTRADICTED_STATE).text[0] != 0;
        raft_text_append(text, bytes, "%s", raft_live_app_causes(is_after_restore));
        return;
    }

    bool rests_on_probe = check == RAFT_LIVE_ELECTION && reads_probes(shm);
    if (rests_on_probe) {
        raft_text_append(text, bytes, RAFT_LIVE_PROBE_CAUSE);
    }
    if (rests_on_probe || (runs_own_raft && !is_embedded)) {
        raft_live_add_causes(check, has_ended_process(shm), text, bytes);
    }
}

/* The state of an embedded app is visible only through its digest callback. */
static void limit_states(struct raft_live *live, const struct raft_shm *shm, uint32_t slot)
{
    struct raft_shm_node node;
    if (!raft_shm_node_read(shm, slot, &node) || node.applied == 0) {
        return;
    }

    if (node.digest == 0) {
        raft_live_limit_states(
            live, "the applied entries match; states without a digest are not compared");
    } else if (raft_shm_digest_read(shm, slot) == RAFT_SHM_DIGEST_ABSENT) {
        raft_live_limit_states(
            live, "the results of apply match; add a digest callback to compare the states");
    }
}

static void take_replicas(struct raft_view_checks *checks)
{
    if (checks->are_replicas_equal) {
        raft_live_program(checks->live, true);
        raft_live_limit_states(checks->live, checks->replicas);
    }

    raft_live_set_unchecked(checks->live, RAFT_LIVE_STATE_MACHINE,
                            checks->are_replicas_equal ? nullptr : checks->replicas);
}

/* Tells the checks what adapters and raftserver have noted: that their nodes' state is inferred,
 * and why a check cannot be made. Then loads or stores each verdict. */
static void exchange_notes(struct raft_view_checks *checks, const struct raft_shm *shm)
{
    if (raft_shm_kind(shm) == RAFT_KIND_EMBEDDED) {
        for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
            limit_states(checks->live, shm, slot);
        }
    }

    if (raft_shm_kind(shm) == RAFT_KIND_SERVER) {
        raft_live_limit_states(checks->live,
                               "nodes at the same applied index have the same digest");
    }

    /* Each check gets the reason of the first node that has one. */
    struct raft_note_checked note;
    bool runs_own_raft = false;
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        raft_live_set_unchecked(checks->live, check, nullptr);
    }
    for (uint32_t slot = RAFT_NODES_MAX; slot-- > 0;) {
        if (!raft_note_checked_read(shm, slot, &note, nullptr)) {
            continue;
        }

        runs_own_raft |= slot == 0;
        raft_live_program(checks->live, note.has_compared);
        for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
            if (note.unchecked[check][0] != 0) {
                raft_live_set_unchecked(checks->live, check, note.unchecked[check]);
            }
            if (note.doubts[check][0] != 0) {
                raft_text_format(checks->doubts[check], sizeof checks->doubts[check], "%s",
                                 note.doubts[check]);
            }
        }
    }

    if (checks->replicas[0] != 0) {
        take_replicas(checks);
    }

    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        struct raft_live_result result;
        raft_live_result(checks->live, check, &result);

        const char *failure = result.state == RAFT_LIVE_BROKEN
                                  ? result.text
                                  : raft_live_suspended_violation(checks->live, check);
        char causes[512] = "";
        if (failure != nullptr) {
            add_causes(shm, check, runs_own_raft, causes, sizeof causes);
        }

        const struct raft_view_rule rule = {.causes = causes[0] != 0 ? causes : nullptr};
        raft_view_checks_accuse(checks, shm, check, failure, &rule);

        /* A proof settles the doubt. */
        if (checks->verdicts[check].text != nullptr) {
            checks->doubts[check][0] = 0;
        }
    }
}

void raft_view_checks_store(const struct raft_shm *shm)
{
    struct raft_view_checks checks;
    raft_view_checks_init(&checks);
    raft_view_checks_read(&checks, shm);
    raft_view_checks_finish(&checks);
}

void raft_view_checks_keep(const struct raft_view_checks *checks, const struct raft_shm *shm)
{
    struct raft_note_passed passed;
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        struct raft_live_result result;
        raft_live_result(checks->live, check, &result);
        passed.counts[check] = result.state == RAFT_LIVE_OK ? result.judged : 0;
    }
    raft_note_passed_write(shm, &passed);
}

/* Tells the checks how many comparisons each has passed in an earlier command. */
static void load_passed_counts(struct raft_live *live, const struct raft_shm *shm)
{
    const struct raft_note_passed passed = raft_note_passed_read(shm);
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        raft_live_chaos_passed(live, check, passed.counts[check]);
    }
}

static bool reads_traffic(const struct raft_shm *shm)
{
    struct raft_shm_cluster cluster;
    return raft_shm_cluster_read(shm, &cluster) && raft_view_is_of_traffic(cluster.lacks);
}

/* Returns the term that the node in this slot is known to lead, or 0. */
static raft_term read_led_term(const struct raft_shm *shm, uint32_t slot, raft_id *id)
{
    struct raft_shm_service service;
    struct raft_shm_node node;
    /* LOOSE_TERM: the term that a probe shows for this leader may be an earlier one. */
    uint32_t doubts = RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM | RAFT_SHM_LOOSE_TERM;
    if (!raft_shm_service_read(shm, slot, &service) || service.process != RAFT_SHM_PROCESS_UP ||
        !raft_shm_node_read(shm, slot, &node) || node.role != RAFT_ROLE_LEADER ||
        (node.unknown & doubts) != 0) {
        return 0;
    }
    *id = node.id;
    return node.term;
}

/* Reports two nodes that lead the same term, from their records. Events are not enough for
 * connected nodes: check_events() may make the checks forget all leaders, and a node that goes on
 * leading writes no new event. */
static void check_leaders_of_one_term(struct raft_live *live, const struct raft_shm *shm)
{
    raft_id ids[RAFT_NODES_MAX] = {0};
    raft_term terms[RAFT_NODES_MAX];
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        terms[slot] = read_led_term(shm, slot, &ids[slot]);
        for (uint32_t other = 0; other < slot && terms[slot] != 0; other++) {
            if (terms[other] == terms[slot]) {
                raft_live_leader(live, ids[other], terms[slot]);
                raft_live_leader(live, ids[slot], terms[slot]);
            }
        }
    }
}

static bool may_create_groups(const struct raft_shm *shm)
{
    if (raft_shm_kind(shm) != RAFT_KIND_SERVER) {
        return false;
    }

    /* All nodes have the same recipe, so any note tells. */
    struct raft_note_probed note;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if (raft_note_probed_read(shm, slot, &note)) {
            return note.may_repeat_terms;
        }
    }
    return false;
}

bool raft_view_checks_may_repeat_terms(const struct raft_shm *shm)
{
    return raft_shm_kind(shm) == RAFT_KIND_CONNECTED || may_create_groups(shm);
}

/* Passes the events up to last_seq to the checks. The event ANEW says that the nodes may
 * be another cluster or Raft group, whose terms repeat; the checks then forget all leaders and
 * votes. They also do that after lost events, because ANEW may be among them. */
static void check_events(struct raft_view_checks *checks, const struct raft_shm *shm,
                         uint64_t last_seq)
{
    struct raft_shm_event event;
    uint64_t lost = checks->cursor.lost;
    while (checks->cursor.next <= last_seq && raft_shm_event_next(shm, &checks->cursor, &event)) {
        if (checks->cursor.lost > lost && raft_view_checks_may_repeat_terms(shm)) {
            raft_live_forget_terms(checks->live);
        }
        raft_view_checks_event(checks, &event);
        lost = checks->cursor.lost;
    }
}

/* Fails a check if a node has ended because a leader or a snapshot contradicted it. The leader may
 * be gone before any command has seen it. Returns the mask of these checks; they failed before any
 * edit. */
static uint32_t check_contradictions(struct raft_live *live, const struct raft_shm *shm)
{
    static const enum raft_live_check checks[] = {
        [RAFT_SHM_CONTRADICTED_COMMIT] = RAFT_LIVE_COMPLETENESS,
        [RAFT_SHM_CONTRADICTED_TERM] = RAFT_LIVE_ELECTION,
        [RAFT_SHM_CONTRADICTED_STATE] = RAFT_LIVE_STATE_MACHINE};
    uint32_t failed = 0;

    for (enum raft_shm_contradiction what = 0; what < RAFT_SHM_CONTRADICTIONS; what++) {
        const struct raft_shm_sentence note = raft_shm_contradiction_read(shm, what);
        if (note.text[0] != 0) {
            raft_live_found(live, checks[what], note.text);
            failed |= 1U << checks[what];
        }
    }
    return failed;
}

/* Passes the events up to the last restore to the checks, which then begin anew. */
static void follow_restore(struct raft_view_checks *checks, const struct raft_shm *shm,
                           uint64_t restored)
{
    if (restored > checks->restored) {
        check_events(checks, shm, restored);
    }

    /* The event was lost. The supervisor has stored the failures that preceded it. */
    if (restored > checks->restored) {
        raft_live_begin_anew(checks->live, false);
        checks->restored = restored;
    }
}

/* A leader's log is compared with what nodes have applied, also those in later slots. So the first
 * read needs two passes. */
static void check_nodes(struct raft_view_checks *checks, const struct raft_shm *shm)
{
    uint32_t passes = checks->is_reading ? 1 : 2;
    for (;;) {
        uint64_t restored = raft_shm_restored(shm);
        follow_restore(checks, shm, restored);
        for (uint32_t i = 0; i < passes * RAFT_NODES_MAX; i++) {
            check_node(checks->live, shm, i % RAFT_NODES_MAX);
        }

        if (raft_shm_restored(shm) == restored) {
            return;
        }

        /* Records from before and after a restore may have been compared. */
        raft_live_begin_anew(checks->live, false);
    }
}

void raft_view_checks_learn_kind(struct raft_view_checks *checks, const struct raft_shm *shm)
{
    if (raft_shm_kind(shm) == RAFT_KIND_CONNECTED) {
        raft_live_set_connected(checks->live);
    }
    if (may_create_groups(shm)) {
        raft_live_allow_new_groups(checks->live);
    }
    if (reads_traffic(shm)) {
        raft_live_demand_proofs(checks->live);
    }
}

/* Reads the nodes before the events, because the table keeps only their newest marks. */
void raft_view_checks_read(struct raft_view_checks *checks, const struct raft_shm *shm)
{
    uint64_t lost = checks->cursor.lost;
    uint64_t last_seq = raft_shm_seq(shm);
    bool is_first_read = !checks->is_reading;

    raft_view_checks_learn_kind(checks, shm);
    if (is_first_read) {
        exchange_notes(checks, shm); /* They tell whether the nodes are programs. */
        load_passed_counts(checks->live, shm);
    }

    check_nodes(checks, shm);
    check_events(checks, shm, last_seq);
    uint32_t contradicted = check_contradictions(checks->live, shm);

    if (raft_shm_kind(shm) == RAFT_KIND_CONNECTED) {
        check_leaders_of_one_term(checks->live, shm);
    }

    if (!is_first_read && checks->cursor.lost > lost) { /* The checks begin with the first read. */
        raft_live_gap(checks->live, checks->cursor.lost - lost);
    }
    checks->is_reading = true;

    if (raft_shm_is_edited(shm)) { /* Last, because `edited` is set before a node is changed. */
        uint32_t standing = contradicted | find_failed_before_edit(shm, checks->omits_former);
        if (raft_note_edits_only_files(shm)) {
            raft_live_suspend(checks->live, RAFT_NOTE_CHECKS_OF_FILES & ~standing);
        } else {
            raft_live_edited(checks->live, standing);
        }
    }

    exchange_notes(checks, shm);
}

void raft_view_checks_event(struct raft_view_checks *checks, const struct raft_shm_event *event)
{
    struct raft_live *live = checks->live;
    if (event->data.change == RAFT_SHM_CHANGE_ANEW) {
        raft_live_forget_terms(live);
    } else if (event->data.change == RAFT_SHM_CHANGE_RESTORED) {
        /* An edit may explain a failure. Those that preceded the edit are stored. */
        raft_live_begin_anew(live, event->restored.was_edited == 0 && !checks->omits_former);
        checks->restored = event->seq;
    } else if (event->type == RAFT_SHM_EVENT_ROLE && event->role.to == RAFT_ROLE_LEADER) {
        raft_live_leader(live, event->node, event->role.term);
    } else if (event->type == RAFT_SHM_EVENT_PROGRAM && event->program.check_number > 0 &&
               event->program.check_number <= RAFT_LIVE_COUNT) {
        char text[RAFT_SHM_SENTENCE];
        raft_shm_event_text(event, text, sizeof text);
        raft_live_found(live, (enum raft_live_check)(event->program.check_number - 1), text);
    }
}

static void check_marks(struct raft_live *live, const struct raft_shm *shm, uint32_t slot,
                        const struct raft_shm_node *node)
{
    struct raft_shm_mark marks[RAFT_SHM_MARKS];
    struct raft_shm_node after;
    uint32_t count = raft_shm_marks_read(shm, slot, RAFT_SHM_MARK_APPLIED, marks);
    for (uint32_t i = 0; i < count; i++) {
        const struct raft_live_applied applied = {.id = node->id,
                                                  .index = marks[i].index,
                                                  .term = marks[i].term,
                                                  .digest = marks[i].value,
                                                  .present = marks[i].present};
        raft_live_apply(live, &applied);
    }

    count = raft_shm_marks_read(shm, slot, RAFT_SHM_MARK_VOTE, marks);
    for (uint32_t i = 0; i < count; i++) {
        raft_id candidate = (raft_id)marks[i].value;
        raft_term term = marks[i].index; /* Votes are filed by term. */
        raft_live_vote(live, node->id, candidate, term);
    }

    count = raft_shm_marks_read(shm, slot, RAFT_SHM_MARK_ENTRY, marks);
    /* They are the leader's only if it led this term before and after they were read. */
    bool is_leader = node->role == RAFT_ROLE_LEADER && (node->unknown & RAFT_KNOWN_LOG) == 0 &&
                     raft_shm_node_read(shm, slot, &after) && after.role == RAFT_ROLE_LEADER &&
                     after.term == node->term;

    for (uint32_t i = 0; i < count; i++) {
        raft_live_entry(live, node->id, marks[i].index, marks[i].term, marks[i].value,
                        is_leader ? node->term : 0);
    }
}

static void check_node(struct raft_live *live, const struct raft_shm *shm, uint32_t slot)
{
    struct raft_shm_node node;
    struct raft_shm_service service;
    bool has_record = raft_shm_node_read(shm, slot, &node);
    if (!raft_shm_service_read(shm, slot, &service)) {
        return;
    }

    bool is_current = has_record && node.incarnation == service.incarnation;
    /* Without a supervisor, only the node's own record has the exit code. */
    if ((service.exit_signal == 0 && service.exit_code == RAFT_SHM_EXIT_INVARIANT) ||
        (is_current && node.exit_reason == RAFT_SHM_EXIT_INVARIANT)) {
        raft_live_stopped(live, service.id);
    }

    /* A record without a written state is that of a process that has just started. */
    if (!is_current || node.written == 0) {
        return;
    }

    /* As in read_led_term(), a node with a loose term counts as no leader. */
    if ((node.unknown & RAFT_SHM_LOOSE_TERM) != 0) {
        node.role = RAFT_ROLE_FOLLOWER;
    }

    const struct raft_live_node seen = {
        .id = node.id,
        .incarnation = node.incarnation,
        .role = (enum raft_role)node.role,
        .term = node.term,
        .commit = node.commit,
        .last = node.last,
        .promised_term = node.promised_term,
        .promised_vote = node.promised_vote,
        .promised_index = node.promised_index,
        .vote = node.vote,
        .boots = node.boots,
        .unknown = raft_view_checks_unknown(&node),
        .is_read_from_messages = (node.unknown & RAFT_SHM_POLLED) == 0,
        /* disk_full hides the substate. */
        .is_repairing = node.substate == RAFT_SUBSTATE_REPAIRING || node.disk_full != 0};
    raft_live_node(live, &seen);

    check_marks(live, shm, slot, &node);
}
