/* SPDX-License-Identifier: MIT
 *
 * Reads the records of each follower in its own order, and tells them as steps (repair.h). An
 * "exchange" is a series of requests of one kind, with the follower's answer.
 */
#include "narrator/repair.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/text.h"

#define TEXT   RAFT_SPEECH(step->text)
#define RESULT RAFT_SPEECH(step->result)

enum exchange_kind { REJECTED, ENTRIES, SNAPSHOT };

struct repair_exchange {
    enum exchange_kind kind;
    uint32_t count;                        /* of requests */
    struct raft_message first;             /* request */
    struct raft_message last;              /* request */
    raft_index end;                        /* the highest index that they bring */
    const struct raft_shm_message *answer; /* the last rejection, or the confirmation of `end` */
    bool deletes;
};

struct repair {
    struct raft_script *script;
    const struct raft_watch *watch;
    const struct raft_view *view;
    const struct raft_view_node *leader;
    const struct raft_view_node *follower;
    const struct raft_runs *leader_log;
    struct raft_runs log; /* of the follower, before the repair */
    raft_index commit;    /* the highest that the follower had reported by then */
    raft_index target;    /* the repair ends when the follower confirms this index */
    raft_index conflict;  /* its first entry that conflicts with the leader's; 0 = none */
    bool is_done;
    bool is_known_done; /* the leader has received that confirmation */
    size_t count;
    size_t room;
    struct repair_exchange *exchanges; /* owned */

    /* As far as the steps have got. */
    bool has_deleted;
    raft_index filled;   /* the last entry that has arrived */
    raft_index snapshot; /* the last entry of the snapshot that has arrived */
};

/* -- finding the exchanges --------------------------------------------------------------------- */

static bool is_reply(const struct repair *repair, const struct raft_shm_message *record)
{
    const struct raft_message *message = &record->message;
    return record->kind == RAFT_SHM_SENT && message->type == RAFT_MESSAGE_APPEND_REPLY &&
           message->from == repair->follower->id && message->to == repair->leader->id &&
           message->term == repair->leader->node.term &&
           message->append_reply.hint_term != RAFT_UNREAD;
}

/* Returns the follower's rejection of a request; nullptr = there is none. */
static const struct raft_shm_message *find_rejection(const struct repair *repair,
                                                     const struct raft_shm_message *request)
{
    const struct raft_flows_reader *reader = &repair->watch->reader;
    for (const struct raft_shm_message *record = request; record < reader->list + reader->count;
         record++) {
        if (is_reply(repair, record) && record->message.id == request->message.id) {
            return record->message.append_reply.ok ? nullptr : record;
        }
    }
    return nullptr;
}

/* Counts a request in the last exchange, or begins a new one. */
static struct repair_exchange *add_request(struct repair *repair, enum exchange_kind kind,
                                           const struct raft_message *request)
{
    if (repair->count == 0 || repair->exchanges[repair->count - 1].kind != kind) {
        repair->exchanges = raft_array_reserve(repair->exchanges, &repair->room, repair->count + 1,
                                               sizeof *repair->exchanges);
        repair->exchanges[repair->count++] =
            (struct repair_exchange){.kind = kind, .first = *request};
    }

    struct repair_exchange *exchange = &repair->exchanges[repair->count - 1];
    exchange->count++;
    exchange->last = *request;
    return exchange;
}

static void take_request(struct repair *repair, const struct raft_shm_message *record)
{
    const struct raft_message *request = &record->message;
    if (request->type == RAFT_MESSAGE_SNAPSHOT) {
        add_request(repair, SNAPSHOT, request)->end = request->snapshot.index;
        return;
    }
    if (request->type != RAFT_MESSAGE_APPEND) {
        return;
    }

    const struct raft_append *append = &request->append;
    const struct raft_shm_message *rejection = find_rejection(repair, record);
    if (rejection != nullptr) {
        add_request(repair, REJECTED, request)->answer = rejection;
        if (repair->count == 1) {
            repair->target = MAX(repair->target, append->prev_index);
        }
    } else if (append->count > 0 && append->prev_index < repair->target) {
        struct repair_exchange *exchange = add_request(repair, ENTRIES, request);
        exchange->end = MAX(exchange->end, append->prev_index + append->count);
    }
}

/* The follower has confirmed its log up to an index. */
static void take_confirmation(struct repair *repair, const struct raft_shm_message *record)
{
    raft_index index = record->message.append_reply.index;
    for (size_t i = 0; i < repair->count; i++) {
        struct repair_exchange *exchange = &repair->exchanges[i];
        bool is_confirmed = exchange->answer != nullptr &&
                            exchange->answer->message.append_reply.index >= exchange->end;
        if (exchange->kind != REJECTED && !is_confirmed && index >= exchange->end) {
            exchange->answer = record;
        }
    }

    const struct repair_exchange *last =
        repair->count > 0 ? &repair->exchanges[repair->count - 1] : nullptr;
    repair->is_done = index >= repair->target && (last == nullptr || index >= last->end);
    repair->is_known_done =
        repair->is_done &&
        (last == nullptr || raft_watch_arrival(repair->watch, record) != nullptr);
}

/* Follows the log up to the first request of this leader. */
static void take_earlier_change(struct repair *repair, const struct raft_shm_log_change *change)
{
    repair->commit = MAX(repair->commit, change->commit);
    if (change->last <= repair->log.last) {
        repair->log.last = change->last;
        return;
    }

    raft_runs_append(&repair->log, MAX(change->first, repair->log.last + 1), change->term);
    repair->log.last = change->last;
}

static void take_change(struct repair *repair, const struct raft_shm_log_change *change)
{
    if (repair->count == 0) {
        take_earlier_change(repair, change);
        return;
    }

    /* A record that only reports the commit index begins after the end of the log. */
    struct repair_exchange *exchange = &repair->exchanges[repair->count - 1];
    bool is_truncation = change->last < change->first && change->first <= repair->log.last;
    if (repair->has_deleted || exchange->kind == REJECTED) {
        return;
    }

    if (change->is_snapshot) {
        repair->conflict = raft_runs_compare(repair->view, &repair->log, repair->leader_log).first;
        exchange->deletes = repair->conflict != 0;
        repair->has_deleted = true;
    } else if (is_truncation) {
        repair->conflict = change->first;
        exchange->deletes = true;
        repair->has_deleted = true;
    }
}

static void find_exchanges(struct repair *repair)
{
    const struct raft_flows_reader *reader = &repair->watch->reader;
    for (size_t i = 0; i < reader->count && !repair->is_done; i++) {
        const struct raft_shm_message *record = &reader->list[i];
        if (record->node != repair->follower->id) {
            continue;
        }

        if (record->kind == RAFT_SHM_LOG || record->kind == RAFT_SHM_LOADED) {
            take_change(repair, &record->change);
        } else if (is_reply(repair, record) && record->message.append_reply.ok) {
            take_confirmation(repair, record);
        } else if (record->kind == RAFT_SHM_RECEIVED &&
                   record->message.from == repair->leader->id &&
                   record->message.term == repair->leader->node.term) {
            take_request(repair, record);
        }
    }
    repair->has_deleted = false;
}

/* Returns the last entry of the follower that stays in its log. */
static raft_index find_kept(const struct repair *repair)
{
    return repair->conflict != 0 ? repair->conflict - 1 : repair->log.last;
}

/* Returns the first entry that is new to the follower. If only its answers were lost, the leader
 * sends entries that it already has. */
static raft_index find_first_new(const struct repair *repair,
                                 const struct repair_exchange *exchange)
{
    raft_index first = exchange->first.append.prev_index + 1;
    raft_index last = MIN(find_kept(repair), exchange->end);
    raft_term term = raft_runs_term(&repair->log, last);
    bool had_them = last >= first && term != 0 && term == raft_runs_term(repair->leader_log, last);
    return had_them ? last + 1 : first;
}

/* Under load, every follower gets entries all the time. */
static bool was_repaired(const struct repair *repair)
{
    bool was_absent = (repair->watch->absent >> repair->follower->slot & 1) != 0;
    for (size_t i = 0; i < repair->count; i++) {
        const struct repair_exchange *exchange = &repair->exchanges[i];
        if (exchange->kind != ENTRIES || exchange->deletes) {
            return true;
        }
        if (was_absent && find_first_new(repair, exchange) <= exchange->end) {
            return true;
        }
    }
    return false;
}

/* -- the logs ---------------------------------------------------------------------------------- */

/* Returns the index at which the leader's log ends in the pictures. */
static raft_index find_leader_end(const struct repair *repair)
{
    raft_index end = repair->target;
    for (size_t i = 0; i < repair->count; i++) {
        end = MAX(end, repair->exchanges[i].end);
    }
    return end;
}

/* Lowers *end to an index that a column must not reach beyond. */
static void limit(raft_index first, raft_index *end, raft_index index)
{
    if (index >= first) {
        *end = MIN(*end, index);
    }
}

/* A column is a range in which neither log changes. */
static raft_index find_column_end(const struct repair *repair, raft_index first, raft_index end)
{
    limit(first, &end, find_kept(repair));
    limit(first, &end, repair->log.last);
    limit(first, &end, find_leader_end(repair));
    for (uint32_t i = 0; i < repair->log.count; i++) {
        limit(first, &end, repair->log.list[i].first - 1);
    }
    for (uint32_t i = 0; i < repair->leader_log->count; i++) {
        limit(first, &end, repair->leader_log->list[i].first - 1);
    }
    for (size_t i = 0; i < repair->count; i++) {
        limit(first, &end, repair->exchanges[i].end);
    }
    return end;
}

static bool is_in_sent_snapshot(const struct repair *repair, raft_index index)
{
    for (size_t i = 0; i < repair->count; i++) {
        if (repair->exchanges[i].kind == SNAPSHOT && index <= repair->exchanges[i].end) {
            return true;
        }
    }
    return false;
}

static void fill_column(const struct repair *repair, struct raft_script_column *column)
{
    raft_index index = column->first;
    raft_term own = raft_runs_term(&repair->log, index);
    raft_term leaders = raft_runs_term(repair->leader_log, index);
    bool is_kept = index <= find_kept(repair);
    bool conflicts = !is_kept && index <= repair->log.last;
    struct raft_script_cell *cells = column->cells;
    memset(cells, 0, sizeof column->cells);

    if (index <= find_leader_end(repair)) {
        cells[RAFT_SCRIPT_LEADER] = (struct raft_script_cell){
            is_in_sent_snapshot(repair, index) ? RAFT_SCRIPT_IN_SNAPSHOT : RAFT_SCRIPT_ENTRY,
            leaders};
    }
    if (conflicts) {
        cells[repair->has_deleted ? RAFT_SCRIPT_DELETED : RAFT_SCRIPT_FOLLOWER] =
            (struct raft_script_cell){RAFT_SCRIPT_CONFLICT, own};
    }

    if (index <= repair->snapshot) {
        cells[RAFT_SCRIPT_FOLLOWER] = (struct raft_script_cell){RAFT_SCRIPT_IN_SNAPSHOT, leaders};
    } else if (is_kept) {
        cells[RAFT_SCRIPT_FOLLOWER] = (struct raft_script_cell){RAFT_SCRIPT_ENTRY, own};
    } else if (index <= repair->filled) {
        cells[RAFT_SCRIPT_FOLLOWER] = (struct raft_script_cell){RAFT_SCRIPT_NEW, leaders};
    }
}

/* Short differences get a column for each entry. */
static void show_logs(const struct repair *repair, struct raft_script_logs *logs)
{
    enum { ENTRIES_MAX = 7 };
    raft_index end = MAX(repair->log.last, find_leader_end(repair));
    raft_index first = MAX(1, MIN(find_kept(repair), find_leader_end(repair)));
    bool is_short = end < first + ENTRIES_MAX;

    for (logs->count = 0; first <= end && logs->count < RAFT_SCRIPT_COLUMNS; logs->count++) {
        struct raft_script_column *column = &logs->columns[logs->count];
        column->first = first;
        column->last = is_short ? first : find_column_end(repair, first, end);
        fill_column(repair, column);
        first = column->last + 1;
    }
}

/* -- the steps --------------------------------------------------------------------------------- */

static struct raft_entries_text name_range(const struct raft_runs *log, raft_index first,
                                           raft_index last)
{
    uint32_t changes = 0;
    for (uint32_t i = 0; i < log->count; i++) {
        if (log->list[i].first > first && log->list[i].first <= last) {
            changes++;
        }
    }
    return raft_say_entries((struct raft_said_entries){first, last, raft_runs_term(log, first),
                                                       raft_runs_term(log, last), changes == 1});
}

/* Names the entry that an append must follow. */
static struct raft_entries_text name_previous(const struct raft_message *request)
{
    const struct raft_append *append = &request->append;
    raft_term term = append->prev_term != RAFT_UNREAD ? append->prev_term : 0;
    return raft_say_entries(
        (struct raft_said_entries){append->prev_index, append->prev_index, term, term, false});
}

static struct raft_script_step *add_step(const struct repair *repair, uint8_t tone,
                                         const char *status)
{
    struct raft_script_step *step = raft_script_add_step(repair->script);
    step->leader = (uint32_t)(repair->leader - repair->view->nodes);
    step->follower = (uint32_t)(repair->follower - repair->view->nodes);
    step->before[step->leader] = raft_script_status(RAFT_TONE_GOOD | RAFT_TONE_STRONG, "leader");
    step->before[step->follower] = raft_script_status(tone, "%s", status);
    memcpy(step->after, step->before, sizeof step->after);
    show_logs(repair, &step->logs);
    return step;
}

static void add_count(struct raft_script_look *look, uint32_t count)
{
    if (count > 1) {
        raft_text_append(look->label, sizeof look->label, " (%u times)", count);
    }
}

static void send_answer(const struct repair *repair, const struct raft_script_step *step,
                        const struct repair_exchange *exchange, struct raft_script_look look)
{
    bool arrives = raft_watch_arrival(repair->watch, exchange->answer) != nullptr;
    raft_script_send(repair->script, step->follower, step->leader,
                     arrives ? RAFT_SCRIPT_ARRIVES : RAFT_SCRIPT_NOT_SEEN, look);
}

static void tell_beginning(const struct repair *repair)
{
    struct raft_script_step *step = add_step(repair, RAFT_TONE_PLAIN, "follower");
    raft_id id = repair->follower->id;
    raft_say(TEXT, "n%u, the leader of term %" PRIu64 ", reaches n%u.", repair->leader->id,
             repair->leader->node.term, id);

    if (repair->conflict != 0) {
        raft_say(RESULT, "n%u has %s, which the leader does not have.", id,
                 name_range(&repair->log, repair->conflict, repair->log.last).text);
    } else if (repair->log.last < repair->target) {
        raft_say(RESULT, "n%u lacks %s.", id,
                 name_range(repair->leader_log, repair->log.last + 1, repair->target).text);
    }
}

static void tell_rejection(const struct repair *repair, const struct repair_exchange *exchange)
{
    raft_index first = exchange->first.append.prev_index;
    raft_index last = exchange->last.append.prev_index;
    struct raft_script_look look = {.mark = 'A', .tone = RAFT_TONE_DATA | RAFT_TONE_STRONG};
    raft_text_format(look.label, sizeof look.label, "after %" PRIu64 "?", last);
    add_count(&look, exchange->count);

    struct raft_script_step *step = add_step(repair, RAFT_TONE_PLAIN, "follower");
    raft_script_send(repair->script, step->leader, step->follower, RAFT_SCRIPT_ARRIVES, look);
    if (first == last) {
        raft_say(TEXT, "n%u sends AppendEntries, which n%u can accept only if it has %s.",
                 repair->leader->id, repair->follower->id, name_previous(&exchange->last).text);
    } else {
        raft_say(TEXT,
                 "n%u tries %u appends. The first requires n%u to have entry %" PRIu64
                 ", and the last %s.",
                 repair->leader->id, exchange->count, repair->follower->id, first,
                 name_previous(&exchange->last).text);
    }

    look = (struct raft_script_look){"rejected", 'R', RAFT_TONE_BAD, false};
    add_count(&look, exchange->count);
    step = add_step(repair, RAFT_TONE_BAD, "no match");
    send_answer(repair, step, exchange, look);

    char name[16];
    raft_text_format(name, sizeof name, "n%u", repair->follower->id);
    raft_say_reject(TEXT, (struct raft_subject){name, true}, repair->leader->id);

    /* The log from before the repair is the reason only as long as it is unchanged. */
    raft_term own = raft_runs_term(&repair->log, last);
    bool is_unchanged = repair->filled == 0 && repair->snapshot == 0 && !repair->has_deleted;
    if (is_unchanged && last > repair->log.last) {
        raft_say(RESULT, "Its log ends at entry %" PRIu64 ", so it lacks entry %" PRIu64 ".",
                 repair->log.last, last);
    } else if (is_unchanged && own != 0 && own != exchange->last.append.prev_term) {
        raft_say(RESULT, "Its entry %" PRIu64 " is of term %" PRIu64 ", so the logs differ there.",
                 last, own);
    } else {
        raft_say_why_rejected(RESULT, true, name_previous(&exchange->last).text,
                              repair->leader->id);
    }
}

/* Returns the term of the leader's entry in the place of the first deleted one; 0 = unknown. */
static raft_term find_replacement(const struct repair *repair)
{
    raft_term term = raft_runs_term(repair->leader_log, repair->conflict);
    return term != raft_runs_term(&repair->log, repair->conflict) ? term : 0;
}

static struct raft_entries_text name_conflict(const struct repair *repair)
{
    return name_range(&repair->log, repair->conflict, repair->log.last);
}

static void tell_deletion(struct repair *repair)
{
    repair->has_deleted = true;
    struct raft_script_step *step = add_step(repair, RAFT_TONE_BAD | RAFT_TONE_STRONG, "deletes");
    raft_say_delete(TEXT, repair->follower->id, name_conflict(repair).text);
    if (find_replacement(repair) != 0) {
        raft_say_why_deleted(TEXT, repair->conflict, find_replacement(repair));
    }

    /* A leader has all committed entries, unless the nodes break Raft or a user has edited them. */
    if (repair->conflict <= repair->commit) {
        raft_say_committed_deleted(RESULT, repair->conflict);
    } else if (raft_runs_can_share(repair->view)) {
        raft_say_never_committed(RESULT, repair->conflict == repair->log.last, false);
    }
}

static void send_confirmation(const struct repair *repair, struct raft_script_step *step,
                              const struct repair_exchange *exchange)
{
    raft_index index = exchange->answer->message.append_reply.index;
    struct raft_script_look look = {.mark = 'S', .tone = RAFT_TONE_GOOD | RAFT_TONE_STRONG};
    raft_text_format(look.label, sizeof look.label, "stored %" PRIu64, index);
    send_answer(repair, step, exchange, look);
    raft_say(RESULT, "It confirms that the logs match up to entry %" PRIu64 ".", index);
}

static void tell_entries(struct repair *repair, const struct repair_exchange *exchange)
{
    raft_index first = exchange->first.append.prev_index + 1;
    const struct raft_entries_text entries = name_range(repair->leader_log, first, exchange->end);
    struct raft_script_look look = {.mark = 'E', .tone = RAFT_TONE_DATA | RAFT_TONE_STRONG};
    if (first == exchange->end) {
        raft_text_format(look.label, sizeof look.label, "entry %" PRIu64, first);
    } else {
        raft_text_format(look.label, sizeof look.label, "entries %" PRIu64 "-%" PRIu64, first,
                         exchange->end);
    }

    struct raft_script_step *step = add_step(repair, RAFT_TONE_PLAIN, "follower");
    bool steps_back = exchange > repair->exchanges && exchange[-1].kind == REJECTED;
    raft_script_send(repair->script, step->leader, step->follower, RAFT_SCRIPT_ARRIVES, look);
    raft_say(TEXT, "n%u %ssends %s", repair->leader->id, steps_back ? "steps back and " : "",
             entries.text);
    if (exchange->count > 1) {
        raft_say(TEXT, "in %u appends", exchange->count);
    }
    raft_text_append(step->text, sizeof step->text, ".");
    if (first > 1 && (exchange->answer != nullptr || exchange->deletes)) {
        raft_say(RESULT, "Both logs have %s, so n%u accepts.", name_previous(&exchange->first).text,
                 repair->follower->id);
    }

    if (exchange->deletes) {
        tell_deletion(repair);
    }
    if (exchange->answer == nullptr) {
        return;
    }

    char name[16];
    raft_text_format(name, sizeof name, "n%u", repair->follower->id);
    repair->filled = MAX(repair->filled, exchange->end);
    step = add_step(repair, RAFT_TONE_DATA, "stores");
    raft_index first_new = find_first_new(repair, exchange);
    if (first_new > first) {
        raft_say(TEXT, "%s already has %s.", name,
                 name_range(repair->leader_log, first, first_new - 1).text);
    }
    if (first_new <= exchange->end) {
        raft_say_store(TEXT, (struct raft_subject){name, true},
                       name_range(repair->leader_log, first_new, exchange->end).text, true);
    }
    send_confirmation(repair, step, exchange);
}

static void tell_snapshot(struct repair *repair, const struct repair_exchange *exchange)
{
    struct raft_script_look look = {.mark = 'P', .tone = RAFT_TONE_PAUSED | RAFT_TONE_STRONG};
    raft_text_format(look.label, sizeof look.label, "snapshot %" PRIu64, exchange->end);
    add_count(&look, exchange->count);

    struct raft_script_step *step = add_step(repair, RAFT_TONE_PLAIN, "follower");
    raft_script_send(repair->script, step->leader, step->follower, RAFT_SCRIPT_ARRIVES, look);
    if (exchange->count > 1) {
        raft_say(TEXT, "n%u offers the same snapshot %u times.", repair->leader->id,
                 exchange->count);
    } else {
        raft_say(TEXT, "n%u offers its snapshot.", repair->leader->id);
    }
    raft_say_why_snapshot(RESULT);

    if (exchange->deletes) {
        tell_deletion(repair);
    }
    if (exchange->answer == nullptr) {
        return;
    }

    char name[16];
    raft_text_format(name, sizeof name, "n%u", repair->follower->id);
    repair->snapshot = exchange->end;
    step = add_step(repair, RAFT_TONE_DATA, "installs");
    raft_say_snapshot(TEXT, (struct raft_subject){name, true}, exchange->end);
    send_confirmation(repair, step, exchange);
}

static void tell_end(const struct repair *repair)
{
    struct raft_script_step *step =
        add_step(repair, repair->is_done ? RAFT_TONE_DATA : RAFT_TONE_PLAIN,
                 repair->is_done ? "repaired" : "follower");
    if (repair->is_done) {
        raft_say(TEXT, "The log of n%u now matches that of the leader.", repair->follower->id);
    } else {
        raft_say(TEXT, "The record ends before n%u has caught up.", repair->follower->id);
    }

    if (repair->has_deleted && find_replacement(repair) != 0) {
        raft_say(RESULT,
                 "It has deleted %s, because the leader's entry %" PRIu64 " is of term %" PRIu64
                 ".",
                 name_conflict(repair).text, repair->conflict, find_replacement(repair));
    } else if (repair->has_deleted) {
        raft_say(RESULT, "It has deleted %s.", name_conflict(repair).text);
    } else if (repair->snapshot != 0) {
        raft_say(RESULT, "A snapshot has replaced its log up to entry %" PRIu64 ".",
                 repair->snapshot);
    } else if (repair->is_done && !repair->script->is_incomplete) {
        raft_say(RESULT, "It was only behind, so no entry was deleted.");
    }
}

static void tell_repair(struct repair *repair)
{
    tell_beginning(repair);
    for (size_t i = 0; i < repair->count; i++) {
        const struct repair_exchange *exchange = &repair->exchanges[i];
        if (exchange->kind == REJECTED) {
            tell_rejection(repair, exchange);
        } else if (exchange->kind == ENTRIES) {
            tell_entries(repair, exchange);
        } else {
            tell_snapshot(repair, exchange);
        }
    }
    tell_end(repair);
}

bool raft_repair_narrate(struct raft_script *script, const struct raft_watch *watch,
                         const struct raft_view *view, struct raft_repair_logs logs)
{
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    bool is_same_leader = watch->leader == leader->id && watch->term == leader->node.term;
    bool is_settled = true;
    raft_script_begin(script, view);
    script->is_incomplete = raft_watch_has_gap(watch);

    for (const struct raft_view_node *node = view->nodes; node < view->nodes + view->nodes_count;
         node++) {
        if (node == leader || node->member == 0) {
            continue;
        }

        struct repair repair = {.script = script,
                                .watch = watch,
                                .view = view,
                                .leader = leader,
                                .follower = node,
                                .leader_log = logs.leader,
                                .log = logs.before[node->slot],
                                .target = MAX(watch->commit, is_same_leader ? watch->last : 0)};
        find_exchanges(&repair);
        if (was_repaired(&repair)) {
            tell_repair(&repair);
        }

        is_settled &=
            repair.is_known_done || raft_watch_absence(view, node, leader->id) != RAFT_PRESENT;
        free(repair.exchanges);
    }
    return is_settled;
}
