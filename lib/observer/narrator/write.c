/* SPDX-License-Identifier: MIT
 *
 * Finds the records of one entry, and tells them as steps (write.h). An "ack" is a reply by which a
 * follower confirms that it has stored the entry.
 */
#include "narrator/write.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"

#define TEXT   RAFT_SPEECH(step->text)
#define RESULT RAFT_SPEECH(step->result)

enum { LEADING = RAFT_TONE_GOOD | RAFT_TONE_STRONG };

/* The first record of each kind about one follower; nullptr = there is none. */
struct entry_copy {
    const struct raft_shm_message *sent; /* an append with the entry */
    const struct raft_shm_message *received;
    const struct raft_shm_message *ack_sent;
    const struct raft_shm_message *ack_received;
    const struct raft_shm_message *learned; /* the arrival of an append that announces the commit */
};

struct write {
    struct raft_script *script;
    const struct raft_watch *watch;
    const struct raft_view *view;
    struct raft_write_reply reply;
    raft_id leader;
    uint32_t place; /* of the leader */
    raft_index index;
    raft_term term;
    const struct raft_shm_message *commit; /* the leader's first record that shows it */
    bool is_leader_counted;                /* its own copy is on its disk, and it is a voter */
    uint64_t stored;  /* the voters whose copy the leader knows of, as far as the steps have got */
    uint64_t unheard; /* the voters with a copy whose ack has not reached the leader */
    struct entry_copy copies[RAFT_NODES_MAX]; /* by place */
};

static uint64_t bit(uint32_t place)
{
    return UINT64_C(1) << place;
}

static uint32_t count_bits(uint64_t mask)
{
    return (uint32_t)__builtin_popcountll(mask);
}

static struct raft_nodes_text name_nodes(const struct write *write, uint64_t mask)
{
    return raft_text_nodes(write->script->ids, write->script->nodes_count, mask,
                           RAFT_NODES_SENTENCE);
}

static struct raft_entries_text name_entry(const struct write *write)
{
    return raft_say_entries(
        (struct raft_said_entries){write->index, write->index, write->term, write->term, false});
}

/* -- finding the records ----------------------------------------------------------------------- */

static bool is_append_of(const struct raft_shm_message *record, raft_term term)
{
    bool is_message = record->kind == RAFT_SHM_SENT || record->kind == RAFT_SHM_RECEIVED;
    return is_message && record->message.type == RAFT_MESSAGE_APPEND &&
           record->message.term == term;
}

/* Returns the newest entry that a record shows in the log of the first leader; 0 = none. */
static raft_index find_newest(const struct raft_watch *watch, const struct raft_shm_message *record)
{
    if (record->node != watch->leader) {
        return 0;
    }
    if (is_append_of(record, watch->term) && record->message.append.count > 0) {
        return record->message.append.prev_index + record->message.append.count;
    }
    return record->kind == RAFT_SHM_LOG && record->change.term == watch->term ? record->change.last
                                                                              : 0;
}

/* Returns false if the entry is not known. */
static bool find_entry(struct write *write)
{
    const struct raft_watch *watch = write->watch;
    if (write->reply.index != 0) {
        write->index = write->reply.index;
        write->term = write->reply.term;
        write->leader = write->reply.node != 0 ? write->reply.node : watch->leader;

        /* A later leader may have confirmed the entry. */
        for (size_t i = 0; i < watch->reader.count; i++) {
            if (is_append_of(&watch->reader.list[i], write->term)) {
                write->leader = watch->reader.list[i].message.from;
            }
        }
        return true;
    }

    for (size_t i = 0; i < watch->reader.count; i++) {
        write->index = MAX(write->index, find_newest(watch, &watch->reader.list[i]));
    }
    write->term = watch->term;
    write->leader = watch->leader;

    /* After a change of leader, a confirmed write may be another entry. */
    bool may_have_moved = write->reply.node != 0 && write->view->term != watch->term;
    return write->index == watch->last + 1 && !may_have_moved;
}

static bool announces_commit(const struct write *write, const struct raft_shm_message *record)
{
    return is_append_of(record, write->term) && record->message.append.commit != RAFT_UNREAD &&
           record->message.append.commit >= write->index;
}

static bool shows_commit(const struct write *write, const struct raft_shm_message *record)
{
    if (record->node != write->leader) {
        return false;
    }
    if (record->kind == RAFT_SHM_COMMITTED) {
        return record->commit.index >= write->index;
    }
    if (record->kind == RAFT_SHM_LOG) {
        return record->change.term == write->term && record->change.commit >= write->index;
    }
    return announces_commit(write, record);
}

static bool is_ack(const struct write *write, const struct raft_message *message)
{
    const struct raft_append_reply *reply = &message->append_reply;
    return message->type == RAFT_MESSAGE_APPEND_REPLY && message->term == write->term &&
           reply->ok && reply->hint_term != RAFT_UNREAD && reply->index >= write->index;
}

static void keep_first(const struct raft_shm_message **first, const struct raft_shm_message *record)
{
    if (*first == nullptr) {
        *first = record;
    }
}

static void take_message(struct write *write, const struct raft_shm_message *record)
{
    const struct raft_message *message = &record->message;
    const struct raft_view_node *peer =
        raft_view_find(write->view, message->from == write->leader ? message->to : message->from);
    if (peer == nullptr) {
        return;
    }

    struct entry_copy *copy = &write->copies[peer - write->view->nodes];
    bool is_sent = record->kind == RAFT_SHM_SENT;
    if (is_ack(write, message) && message->to == write->leader) {
        keep_first(is_sent ? &copy->ack_sent : &copy->ack_received, record);
    }
    if (!is_append_of(record, write->term)) {
        return;
    }

    const struct raft_append *append = &message->append;
    bool reaches_entry = append->prev_index + append->count >= write->index;
    if (reaches_entry && append->prev_index < write->index) {
        keep_first(is_sent ? &copy->sent : &copy->received, record);
    }

    /* A follower commits only what the append shows to be in its log. */
    if (!is_sent && announces_commit(write, record) &&
        (reaches_entry || append->prev_term == RAFT_UNREAD)) {
        keep_first(&copy->learned, record);
    }
}

static bool is_voter(const struct write *write, uint32_t place)
{
    return raft_view_is_voter(&write->view->nodes[place]);
}

/* Did the follower's ack reach the leader before the commit, if there is one? */
static bool is_in_time(const struct write *write, uint32_t place)
{
    const struct raft_shm_message *ack = write->copies[place].ack_received;
    return ack != nullptr && (write->commit == nullptr || ack->number < write->commit->number);
}

static bool has_stored(const struct write *write, const struct raft_view_node *leader)
{
    return raft_view_is_voter(leader) &&
           (!raft_view_knows(leader, RAFT_KNOWN_STORE) || leader->node.durable >= write->index);
}

/* The record of a commit says whether the leader has counted its own copy. */
static bool has_commit_record(const struct write *write)
{
    return write->commit != nullptr && write->commit->kind == RAFT_SHM_COMMITTED;
}

/* A leader writes to its disk while it sends, so the followers may be faster. */
static bool is_leader_counted(const struct write *write)
{
    if (!has_commit_record(write)) {
        return has_stored(write, &write->view->nodes[write->place]);
    }
    return write->commit->commit.has_own_copy;
}

static void find_records(struct write *write)
{
    const struct raft_flows_reader *reader = &write->watch->reader;
    for (size_t i = 0; i < reader->count; i++) {
        const struct raft_shm_message *record = &reader->list[i];
        if (shows_commit(write, record)) {
            keep_first(&write->commit, record);
        }
        if (record->kind == RAFT_SHM_SENT || record->kind == RAFT_SHM_RECEIVED) {
            take_message(write, record);
        }
    }
    write->is_leader_counted = is_leader_counted(write);
}

static enum raft_script_fate find_fate(const struct write *write,
                                       const struct raft_shm_message *sent)
{
    if (raft_watch_arrival(write->watch, sent) != nullptr) {
        return RAFT_SCRIPT_ARRIVES;
    }

    const struct raft_flows_wait wait = {.sent = sent->real, .sent_time = sent->time};
    return raft_flows_is_dropped(&wait, &sent->message, write->view) ? RAFT_SCRIPT_LOST
                                                                     : RAFT_SCRIPT_NOT_SEEN;
}

/* -- counts and statuses ----------------------------------------------------------------------- */

/* A joint configuration has no single majority. */
static bool knows_majority(const struct raft_view *view)
{
    return !view->joint && raft_view_knows_voters(view);
}

static bool has_majority(const struct write *write)
{
    return knows_majority(write->view) && count_bits(write->stored) >= write->view->quorum;
}

struct count_text {
    char text[32];
};

/* Returns "3 of 5", or "3 nodes" if the voters are not known. */
static struct count_text name_count(const struct write *write, uint64_t mask)
{
    struct count_text name;
    uint32_t count = count_bits(mask);
    if (knows_majority(write->view)) {
        raft_text_format(name.text, sizeof name.text, "%u of %u", count, write->view->voters);
    } else {
        raft_text_format(name.text, sizeof name.text, "%u node%s", count, raft_plural(count));
    }
    return name;
}

/* Shows the count at the leader, and says what it means. The picture may have more copies. */
static void tell_count(const struct write *write, struct raft_script_step *step)
{
    const struct count_text name = name_count(write, write->stored);
    const char *count = name.text;
    step->after[write->place] = raft_script_status(LEADING, "counts %s", count);
    if (has_majority(write)) {
        raft_say(RESULT, "n%u knows of copies on %s: a majority.", write->leader, count);
    } else if (knows_majority(write->view)) {
        raft_say(RESULT, "So far n%u knows of copies on %s, and a commit needs %u.", write->leader,
                 count, write->view->quorum);
    } else {
        raft_say(RESULT, "So far n%u knows of copies on %s.", write->leader, count);
    }
}

static struct raft_script_node describe_idle(const struct write *write, uint32_t place)
{
    const struct raft_view_node *node = &write->view->nodes[place];
    enum raft_watch_absence absence = raft_watch_absence(write->view, node, write->leader);
    if (absence != RAFT_PRESENT && write->copies[place].received == nullptr) {
        return raft_script_status(absence == RAFT_ABSENT_PAUSED ? RAFT_TONE_PAUSED : RAFT_TONE_BAD,
                                  "%s", raft_watch_absences[absence]);
    }

    if (write->leader == 0) {
        return raft_script_status(RAFT_TONE_PLAIN, "up");
    }
    return raft_script_status(RAFT_TONE_PLAIN, is_voter(write, place) ? "follower" : "no vote");
}

/* -- the steps --------------------------------------------------------------------------------- */

static struct raft_script_step *add_first_step(struct write *write)
{
    struct raft_script_step *step = raft_script_add_step(write->script);
    step->term = write->term;
    for (uint32_t place = 0; place < write->script->nodes_count; place++) {
        step->before[place] = write->script->ids[place] == write->leader
                                  ? raft_script_status(LEADING, "leader")
                                  : describe_idle(write, place);
    }
    memcpy(step->after, step->before, sizeof step->after);
    return step;
}

/* Returns the place of the node with which the client has talked. */
static uint32_t find_contact(const struct write *write)
{
    const struct raft_view_node *node = raft_view_find(write->view, write->reply.node);
    return node != nullptr ? (uint32_t)(node - write->view->nodes) : write->place;
}

static void tell_request(struct write *write)
{
    static const struct raft_script_look look = {"write", 'W', RAFT_TONE_RIVAL | RAFT_TONE_STRONG,
                                                 false};
    struct raft_script_step *step = add_first_step(write);

    /* Another kind of node may pass a write on to the leader. */
    bool redirects = raft_view_can(write->view, RAFT_CAN_REDIRECT);
    uint32_t contact = redirects ? write->place : find_contact(write);
    if (redirects || write->reply.node != 0) {
        raft_script_send(write->script, RAFT_SCRIPT_CLIENT, contact, RAFT_SCRIPT_ARRIVES, look);
        raft_say(TEXT, "A client sends a write to n%u.", write->script->ids[contact]);
    } else {
        raft_say(TEXT, "A client sends a write.");
    }
    raft_say_append(RESULT, write->leader, name_entry(write).text, RAFT_ENTRY_COMMAND);
}

static void send_entry(struct write *write, uint32_t place, enum raft_script_fate fate)
{
    struct raft_script_look look = {.mark = 'E', .tone = RAFT_TONE_DATA | RAFT_TONE_STRONG};
    raft_text_format(look.label, sizeof look.label, "entry %" PRIu64, write->index);
    raft_script_send(write->script, write->place, place, fate, look);

    if (fate == RAFT_SCRIPT_ARRIVES) {
        struct raft_script_step *step = &write->script->steps[write->script->steps_count - 1];
        step->after[place] = raft_script_status(RAFT_TONE_PLAIN, "received");
    }
}

static void tell_append(struct write *write)
{
    struct raft_script_step *step = raft_script_add_step(write->script);
    uint64_t receivers = 0;
    uint64_t lost = 0;
    for (uint32_t place = 0; place < write->script->nodes_count; place++) {
        const struct entry_copy *copy = &write->copies[place];
        if (copy->sent == nullptr && copy->received == nullptr) {
            write->script->is_incomplete |= copy->ack_received != nullptr;
            continue;
        }

        enum raft_script_fate fate =
            copy->sent != nullptr ? find_fate(write, copy->sent) : RAFT_SCRIPT_ARRIVES;
        send_entry(write, place, fate);
        receivers |= bit(place);
        lost |= fate == RAFT_SCRIPT_LOST ? bit(place) : 0;
    }

    if (receivers != 0) {
        raft_say(TEXT, "n%u sends the entry to %s.", write->leader,
                 name_nodes(write, receivers).text);
    }
    if (lost != 0) {
        raft_say(TEXT, "It does not reach %s.", name_nodes(write, lost).text);
    }

    if (write->is_leader_counted) {
        bool is_seen = has_commit_record(write) ||
                       raft_view_knows(&write->view->nodes[write->place], RAFT_KNOWN_STORE);
        raft_say(TEXT,
                 is_seen ? "n%u stores its own copy." : "n%u is assumed to store its own copy.",
                 write->leader);
        write->stored = bit(write->place);
    } else if (is_voter(write, write->place)) {
        raft_say(TEXT, "The copy of n%u is not on its disk yet.", write->leader);
    }
    tell_count(write, step);
}

/* Tells of the followers that have got the entry only with a later append. */
static void tell_repetition(struct write *write, uint64_t followers)
{
    uint64_t repeated = 0;
    for (uint32_t place = 0; place < write->script->nodes_count; place++) {
        const struct entry_copy *copy = &write->copies[place];
        if ((followers & bit(place)) != 0 && copy->sent != nullptr && copy->received != nullptr &&
            raft_watch_arrival(write->watch, copy->sent) == nullptr) {
            repeated |= bit(place);
        }
    }
    if (repeated == 0) {
        return;
    }

    struct raft_script_step *step = raft_script_add_step(write->script);
    raft_say(TEXT, "n%u sends the entry to %s again.", write->leader,
             name_nodes(write, repeated).text);
    for (uint64_t left = repeated; left != 0; left &= left - 1) {
        send_entry(write, (uint32_t)__builtin_ctzll(left), RAFT_SCRIPT_ARRIVES);
    }
}

static const struct raft_script_look ack_look = {"stored", 'S', RAFT_TONE_GOOD | RAFT_TONE_STRONG,
                                                 true};

/* Adds a step in which these followers answer. */
static struct raft_script_step *add_acks(struct write *write, uint64_t followers)
{
    tell_repetition(write, followers);
    struct raft_script_step *step = raft_script_add_step(write->script);
    const struct raft_nodes_text names = name_nodes(write, followers);
    const struct raft_subject subject = {names.text, count_bits(followers) == 1};
    const struct raft_said_entries entry = {.first = write->index, .last = write->index};
    raft_say_store(TEXT, subject, raft_say_entries(entry).text, true);

    for (uint64_t left = followers; left != 0; left &= left - 1) {
        uint32_t place = (uint32_t)__builtin_ctzll(left);
        const struct entry_copy *copy = &write->copies[place];
        step->before[place] = raft_script_status(RAFT_TONE_DATA, "has a copy");
        step->after[place] = step->before[place];

        bool arrives = copy->ack_received != nullptr;
        raft_script_send(write->script, place, write->place,
                         arrives ? RAFT_SCRIPT_ARRIVES : find_fate(write, copy->ack_sent),
                         ack_look);
        if (is_voter(write, place)) {
            write->stored |= arrives ? bit(place) : 0;
            write->unheard |= arrives ? 0 : bit(place);
        }
    }
    return step;
}

/* Returns the one of these followers whose ack has reached the leader first. */
static uint32_t find_earliest(const struct write *write, uint64_t followers)
{
    uint32_t first = (uint32_t)__builtin_ctzll(followers);
    for (uint64_t left = followers; left != 0; left &= left - 1) {
        uint32_t place = (uint32_t)__builtin_ctzll(left);
        if (write->copies[place].ack_received->number < write->copies[first].ack_received->number) {
            first = place;
        }
    }
    return first;
}

/* Tells the acks from before the commit one by one. Returns the other followers with an ack. */
static uint64_t tell_acks(struct write *write)
{
    uint64_t early = 0;
    uint64_t others = 0;
    for (uint32_t place = 0; place < write->script->nodes_count; place++) {
        const struct entry_copy *copy = &write->copies[place];
        if (is_in_time(write, place)) {
            early |= bit(place);
        } else if (copy->ack_sent != nullptr || copy->ack_received != nullptr) {
            others |= bit(place);
        }
    }

    while (early != 0) {
        uint32_t place = find_earliest(write, early);
        struct raft_script_step *step = add_acks(write, bit(place));
        if (!is_voter(write, place)) {
            raft_say(TEXT, "It has no vote, so its copy does not count.");
        }
        tell_count(write, step);
        early &= ~bit(place);
    }
    return others;
}

/* Draws the acks that the commit rests on, and says who they are from. */
static void show_reason(struct write *write, struct raft_script_step *step, uint64_t counted)
{
    for (uint64_t left = counted & ~bit(write->place); left != 0; left &= left - 1) {
        raft_script_add_arrow(write->script,
                              &(struct raft_script_arrow){.step = write->script->steps_count - 1,
                                                          .from = (uint32_t)__builtin_ctzll(left),
                                                          .to = write->place,
                                                          .has_left = true,
                                                          .look = ack_look,
                                                          .end_look = ack_look});
    }

    if (knows_majority(write->view) && count_bits(counted) >= write->view->quorum) {
        raft_say(RESULT, "%s had stored it, and %s is a majority.", name_nodes(write, counted).text,
                 name_count(write, counted).text);
    } else {
        raft_say(RESULT, "It was seen to be stored on %s.", name_count(write, counted).text);
    }
}

static void tell_commit(struct write *write)
{
    struct raft_script_step *step = raft_script_add_step(write->script);
    step->before[write->place] = raft_script_status(LEADING, "committed");
    step->after[write->place] = step->before[write->place];

    if (write->commit->kind == RAFT_SHM_COMMITTED) {
        raft_say_commit(TEXT, write->leader, name_entry(write).text);
        write->script->is_incomplete |= count_bits(write->stored) < write->commit->commit.copies;
    } else {
        raft_say(TEXT, "By now n%u shows that it has committed the entry.", write->leader);
    }
    show_reason(write, step, write->stored);
}

static void tell_reply(struct write *write)
{
    static const struct raft_script_look look = {"ok", 'K', RAFT_TONE_GOOD | RAFT_TONE_STRONG,
                                                 true};
    struct raft_script_step *step = raft_script_add_step(write->script);
    raft_script_send(write->script, find_contact(write), RAFT_SCRIPT_CLIENT, RAFT_SCRIPT_ARRIVES,
                     look);
    raft_say(TEXT, "n%u replies to the client that the write has succeeded.", write->reply.node);
}

static void tell_late_acks(struct write *write, uint64_t followers)
{
    uint64_t counted = write->stored;
    struct raft_script_step *step = add_acks(write, followers);
    if (write->unheard != 0) {
        raft_say(TEXT, "No answer from %s has reached n%u.", name_nodes(write, write->unheard).text,
                 write->leader);
    }
    if (write->commit == nullptr) {
        return;
    }

    const struct raft_view_node *leader = &write->view->nodes[write->place];
    if (!write->is_leader_counted && has_stored(write, leader)) {
        raft_say(TEXT, "The disk of n%u has finished too.", write->leader);
        write->stored |= bit(write->place);
    }

    uint64_t copies = write->stored | write->unheard;
    if (copies != counted) {
        raft_say(RESULT, "The entry is stored on %s. The commit did not wait for %s.",
                 name_count(write, copies).text, name_nodes(write, copies & ~counted).text);
    }
}

static bool has_learned(const struct entry_copy *copy)
{
    return copy->learned != nullptr && (copy->ack_sent != nullptr || copy->ack_received != nullptr);
}

static void tell_learning(struct write *write)
{
    uint64_t followers = 0;
    for (uint32_t place = 0; place < write->script->nodes_count; place++) {
        followers |= has_learned(&write->copies[place]) ? bit(place) : 0;
    }
    if (followers == 0) {
        return;
    }

    struct raft_script_step *step = raft_script_add_step(write->script);
    struct raft_script_look look = {.mark = 'C', .tone = RAFT_TONE_GOOD};
    for (uint64_t left = followers; left != 0; left &= left - 1) {
        uint32_t place = (uint32_t)__builtin_ctzll(left);
        raft_text_format(look.label, sizeof look.label, "commit %" PRIu64,
                         write->copies[place].learned->message.append.commit);
        raft_script_send(write->script, write->place, place, RAFT_SCRIPT_ARRIVES, look);
        step->after[place] = raft_script_status(RAFT_TONE_PLAIN, "committed");
        step->after[place].status_tone = RAFT_TONE_GOOD;
    }

    const struct raft_nodes_text names = name_nodes(write, followers);
    raft_say(TEXT, "The next appends of n%u carry its commit index.", write->leader);
    raft_say_learn(RESULT, (struct raft_subject){names.text, count_bits(followers) == 1},
                   write->index, false);
}

/* Returns "n2; n3 and n4 (down); n5 (cut off)". */
static struct raft_nodes_text name_awaited(const struct write *write, uint64_t awaited)
{
    struct raft_nodes_text list = {""};
    for (enum raft_watch_absence absence = RAFT_PRESENT; absence <= RAFT_ABSENT_CUT_OFF;
         absence++) {
        uint64_t nodes = 0;
        for (uint32_t place = 0; place < write->script->nodes_count; place++) {
            if (raft_watch_absence(write->view, &write->view->nodes[place], write->leader) ==
                absence) {
                nodes |= awaited & bit(place);
            }
        }
        if (nodes == 0) {
            continue;
        }

        raft_text_join(list.text, sizeof list.text, "; ", "%s", name_nodes(write, nodes).text);
        if (absence != RAFT_PRESENT) {
            raft_text_append(list.text, sizeof list.text, " (%s)", raft_watch_absences[absence]);
        }
    }
    return list;
}

static void tell_wait(struct write *write)
{
    struct raft_script_step *step = raft_script_add_step(write->script);
    uint64_t awaited = 0;
    for (uint32_t place = 0; place < write->script->nodes_count; place++) {
        if (is_voter(write, place) && (write->stored & bit(place)) == 0) {
            awaited |= bit(place);
        }
    }

    /* The messages of a program may not show its commit index. */
    if (has_majority(write)) {
        raft_say(TEXT, "A majority has entry %" PRIu64 ", but no commit or reply was seen.",
                 write->index);
    } else {
        raft_say(TEXT, "n%u has not committed entry %" PRIu64 ": it knows of copies on %s.",
                 write->leader, write->index, name_count(write, write->stored).text);
    }
    if (awaited != 0 && !has_majority(write)) {
        raft_say(RESULT, "It");
        if (knows_majority(write->view)) {
            uint32_t missing = write->view->quorum - count_bits(write->stored);
            raft_say(RESULT, "needs %u more answer%s, and", missing, raft_plural(missing));
        }
        raft_say(RESULT, "waits for %s.", name_awaited(write, awaited).text);
    }

    const struct raft_view_node *leader = &write->view->nodes[write->place];
    if (raft_view_knows(leader, RAFT_KNOWN_ROLE) && !raft_view_has_role(leader, RAFT_ROLE_LEADER)) {
        raft_say(RESULT, "n%u no longer leads.", write->leader);
    }
    write->script->is_open = true;
}

static void tell_summary(struct write *write, uint64_t counted)
{
    struct raft_script_step *step = raft_script_add_step(write->script);
    raft_say(TEXT, "Summary: The write is committed as %s.", name_entry(write).text);
    if (write->commit != nullptr) {
        show_reason(write, step, counted);
    } else {
        raft_say(RESULT, "The commit itself was not recorded.");
        write->script->is_incomplete = true;
    }
}

/* Without a leader, a write has no entry yet. */
static void tell_no_leader(struct write *write)
{
    uint64_t absent = 0;
    write->leader = 0;
    write->term = 0;
    for (uint32_t place = 0; place < write->script->nodes_count; place++) {
        const struct raft_view_node *node = &write->view->nodes[place];
        if (is_voter(write, place) && raft_watch_absence(write->view, node, 0) != RAFT_PRESENT) {
            absent |= bit(place);
        }
    }

    struct raft_script_step *step = add_first_step(write);
    raft_say(TEXT, "A client tries to write, but there is no leader.");
    struct raft_reach reach;
    raft_view_reach(write->view, &reach);
    if (absent != 0 && !raft_reach_can_elect(&reach)) {
        raft_say(RESULT, "An election waits for %s.", name_awaited(write, absent).text);
    } else {
        raft_say(RESULT, "The write waits for an election.");
    }
    write->script->is_open = true;
}

static bool is_settled(const struct write *write)
{
    for (uint32_t place = 0; place < write->script->nodes_count; place++) {
        const struct raft_view_node *node = &write->view->nodes[place];
        const struct entry_copy *copy = &write->copies[place];
        bool can_answer = place != write->place && node->member != 0 &&
                          raft_watch_absence(write->view, node, write->leader) == RAFT_PRESENT;
        if (can_answer && (copy->learned == nullptr || copy->ack_received == nullptr)) {
            return false;
        }
    }
    return write->commit != nullptr;
}

static void tell_entry(struct write *write)
{
    tell_request(write);
    tell_append(write);
    uint64_t late = tell_acks(write);
    uint64_t counted = write->stored;

    if (write->commit != nullptr) {
        tell_commit(write);
    }
    if (write->reply.node != 0) {
        tell_reply(write);
    }
    if (late != 0) {
        tell_late_acks(write, late);
    }
    tell_learning(write);

    if (write->commit != nullptr || write->reply.node != 0) {
        tell_summary(write, counted);
    } else {
        tell_wait(write);
    }
}

bool raft_write_narrate(struct raft_script *script, const struct raft_watch *watch,
                        const struct raft_view *view, struct raft_write_reply reply)
{
    struct write write = {.script = script, .watch = watch, .view = view, .reply = reply};
    raft_script_begin(script, view);

    bool has_entry = find_entry(&write);
    const struct raft_view_node *leader = raft_view_find(view, write.leader);
    if (!has_entry || leader == nullptr) {
        bool lacks_leader =
            view->health == RAFT_HEALTH_NO_LEADER || view->health == RAFT_HEALTH_NO_QUORUM;
        if (lacks_leader && reply.node == 0 && write.index <= watch->last) {
            tell_no_leader(&write);
        }
        return false;
    }

    write.place = (uint32_t)(leader - view->nodes);
    find_records(&write);
    tell_entry(&write);

    /* Records that were overwritten later do not matter if all of this write's are there. */
    script->is_incomplete |= raft_watch_has_gap(watch) && !is_settled(&write);
    return is_settled(&write);
}
