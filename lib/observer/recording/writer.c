/* SPDX-License-Identifier: MIT
 *
 * Writes a recording as JSON for the page in the browser.
 *
 * A recording is a list of changes to the scene, the state of all nodes. writer->scene already
 * includes the change that is being written. A change becomes none, one or several "events" of the
 * page. An event is an array [milliseconds, kind, values..], so the order of the values matters. It
 * names a node by its position in the scene, counted from 1, and not by its id.
 *
 * Which fields a change has depends on its kind (internal.h).
 */
#include "recording/writer.h"

#include <stdio.h>

#include "base/bits.h"

/* -- helpers ------------------------------------------------------------------------------------*/

/* Adds an event with its time and kind, and returns it for its values. */
static struct raft_json *add_event(const struct raft_recording_writer *writer, uint64_t time,
                                   const char *kind)
{
    struct raft_json *event = raft_json_add_array(writer->events, nullptr);
    uint64_t us = time > writer->begin ? (time - writer->begin) / 1000 : 0;
    raft_json_add_number(event, nullptr, (double)us / 1000);
    raft_json_add_string(event, nullptr, kind);
    return event;
}

/* Adds the position of a node; 0 = none. */
static void add_node(const struct raft_recording_writer *writer, struct raft_json *event,
                     raft_id id)
{
    const struct raft_scene_node *node = raft_scene_find(writer->scene, id);
    raft_json_add_count(event, nullptr,
                        node != nullptr ? raft_scene_place(writer->scene, node) + 1 : 0);
}

/* Adds the positions of the nodes in a mask, where bit 0 is position 1. */
static void add_positions(struct raft_json *to, uint64_t mask)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        if ((mask >> i & 1) != 0) {
            raft_json_add_count(to, nullptr, i + 1);
        }
    }
}

/* Adds an event whose first value is a node. */
static struct raft_json *add_node_event(const struct raft_recording_writer *writer, uint64_t time,
                                        const char *kind, raft_id id)
{
    struct raft_json *event = add_event(writer, time, kind);
    add_node(writer, event, id);
    return event;
}

/* -- changes ------------------------------------------------------------------------------------*/

/* Writes role, term and vote. Term 0 counts as unknown, except for raftctl's own nodes. */
static void write_node(const struct raft_recording_writer *writer, uint64_t time,
                       const struct raft_scene_node *node)
{
    struct raft_json *event = add_node_event(writer, time, "node", node->id);
    /* A running node whose role is unknown is stored as a follower. */
    bool has_role = node->role != RAFT_SCENE_FOLLOWER || raft_scene_knows(node, RAFT_KNOWN_ROLE);
    raft_json_add_string(event, nullptr, has_role ? raft_scene_role_name(node->role) : nullptr);
    bool has_term =
        raft_scene_knows(node, RAFT_KNOWN_TERM) && (node->term != 0 || raft_scene_is_own(node));
    raft_json_add_known(event, nullptr, has_term, (int64_t)node->term);
    add_node(writer, event, node->vote);
    if (node->is_pre) {
        raft_json_add_bool(event, nullptr, true);
    }
}

static void write_snapshot(const struct raft_recording_writer *writer, uint64_t time, raft_id id,
                           raft_index index, raft_term term)
{
    struct raft_json *event = add_node_event(writer, time, "snapshot", id);
    raft_json_add_count(event, nullptr, index);
    raft_json_add_count(event, nullptr, term);
}

/* Writes entries of one term. If there are too many, a snapshot stands for the older ones. */
static void write_log(const struct raft_recording_writer *writer, uint64_t time, raft_id id,
                      raft_index first, raft_term term, uint64_t count)
{
    if (count > RAFT_RECORDING_ENTRIES_SHOWN) {
        first += count - RAFT_RECORDING_ENTRIES_SHOWN;
        count = RAFT_RECORDING_ENTRIES_SHOWN;
        write_snapshot(writer, time, id, first - 1, term);
    }

    struct raft_json *event = add_node_event(writer, time, "log", id);
    raft_json_add_count(event, nullptr, first);
    struct raft_json *terms = raft_json_add_array(event, nullptr);
    for (uint64_t i = 0; i < count; i++) {
        raft_json_add_count(terms, nullptr, term);
    }
}

/* Index 0 counts as unknown, except for raftctl's own nodes: others may have more on their disk. */
static void write_commit(const struct raft_recording_writer *writer, uint64_t time,
                         const struct raft_scene_node *node)
{
    struct raft_json *event = add_node_event(writer, time, "commit", node->id);
    bool is_known =
        node->commit > 0 ||
        (raft_scene_is_own(node) && raft_scene_knows(node, RAFT_KNOWN_COMMIT | RAFT_KNOWN_LOG));
    raft_json_add_known(event, nullptr, is_known, (int64_t)node->commit);
    if (!raft_scene_is_own(node)) { /* Adds where the index was read. */
        raft_json_add_string(event, nullptr,
                             (node->unknown & RAFT_SHM_POLLED) != 0 ? "probes" : "messages");
    }
}

/* Writes whether the node's log may be longer than the scene shows. */
static void write_late(const struct raft_recording_writer *writer, uint64_t time,
                       const struct raft_scene_node *node)
{
    raft_json_add_bool(add_node_event(writer, time, "late", node->id), nullptr, node->is_late);
}

static void write_votes(const struct raft_recording_writer *writer,
                        const struct raft_recording_change *change)
{
    struct raft_json *event = add_node_event(writer, change->time, "votes", change->node);
    add_positions(event, raft_scene_find(writer->scene, change->node)->counted_votes);
}

static void write_timer(const struct raft_recording_writer *writer,
                        const struct raft_recording_change *change)
{
    struct raft_json *event = add_node_event(writer, change->time, "timer", change->node);
    uint64_t us = change->left_ns / 1000;
    raft_json_add_number(event, nullptr, (double)us / 1000);
}

/* Writes a sent message. Later events refer to it by its number. */
static void write_send(const struct raft_recording_writer *writer,
                       const struct raft_recording_change *change)
{
    static const char *const loads[] = {[RAFT_RECORDING_OTHER] = "other",
                                        [RAFT_RECORDING_HEARTBEAT] = "heartbeat",
                                        [RAFT_RECORDING_REPLY] = "reply",
                                        [RAFT_RECORDING_GRANT] = "grant"};

    struct raft_json *event = add_event(writer, change->time, "send");
    const struct raft_scene_node *sender = raft_scene_find(writer->scene, change->node);
    raft_index first_entry = change->send.first;
    char text[32];

    raft_json_add_count(event, nullptr, change->send.flight);
    add_node(writer, event, change->node);
    add_node(writer, event, change->send.to);
    raft_json_add_count(event, nullptr, change->send.term);

    struct raft_json *payload = raft_json_add_object(event, nullptr);
    if (change->text != nullptr) {
        raft_json_add_string(payload, "text", change->text);
        raft_json_add_string(payload, "kind", loads[change->send.load]);
    } else if (change->send.count > RAFT_RECORDING_ENTRIES_SHOWN / 4) {
        (void)snprintf(text, sizeof text, "%u entries", change->send.count);
        raft_json_add_string(payload, "text", text);
    } else {
        raft_json_add_count(payload, "from", first_entry);
        struct raft_json *terms = raft_json_add_array(payload, "terms");
        for (uint32_t i = 0; i < change->send.count; i++) {
            raft_json_add_count(terms, nullptr, raft_terms_at(&sender->log, first_entry + i));
        }
    }

    if (raft_scene_is_blocked(writer->scene, change->node, change->send.to)) {
        raft_json_add_bool(event, nullptr, true);
    }
}

static void write_message_fate(const struct raft_recording_writer *writer,
                               const struct raft_recording_change *change)
{
    static const char *const kinds[] = {[RAFT_RECORDING_GOT] = "got",
                                        [RAFT_RECORDING_WAITS] = "held",
                                        [RAFT_RECORDING_OVERDUE] = "unseen",
                                        [RAFT_RECORDING_GONE] = "lost"};
    struct raft_json *event = add_event(writer, change->time, kinds[change->kind]);
    raft_json_add_count(event, nullptr, change->flight);
}

/* Writes the sides of the network: the groups of nodes that reach each other, or an empty list if
 * there is only one. Then follows the number of the side with a majority, from which the others are
 * cut off, or 0. Each node has its own change SIDE, so this runs once after a series of them.
 * Until then writer->sides_at has their time; 0 = none waits. */
static void write_sides(struct raft_recording_writer *writer)
{
    const struct raft_scene *scene = writer->scene;
    uint64_t all = scene->count < 64 ? (UINT64_C(1) << scene->count) - 1 : UINT64_MAX;
    struct raft_json *event = add_event(writer, writer->sides_at, "sides");
    struct raft_json *sides = raft_json_add_array(event, nullptr);
    uint64_t voters = 0;
    for (uint32_t i = 0; i < scene->count; i++) {
        voters |= (uint64_t)scene->nodes[i].votes << i;
    }

    size_t majority = 0;
    for (uint32_t i = 0; i < scene->count && raft_scene_side(scene, 0) != all; i++) {
        uint64_t side = raft_scene_side(scene, i);
        if (side != 0) {
            add_positions(raft_json_add_array(sides, nullptr), side);
        }
        if (2 * raft_count_bits(side & voters) > raft_count_bits(voters)) {
            majority = raft_json_count(sides);
        }
    }

    raft_json_add_count(event, nullptr, majority);
    writer->sides_at = 0;
}

void raft_recording_write_members(const struct raft_recording_writer *writer, uint64_t time)
{
    const struct raft_scene *scene = writer->scene;
    struct raft_json *event = add_event(writer, time, "members");
    struct raft_json *voters = raft_json_add_array(event, nullptr);
    struct raft_json *learners = raft_json_add_array(event, nullptr);
    for (uint32_t i = 0; i < scene->count; i++) {
        if (scene->nodes[i].votes || scene->nodes[i].learns) {
            raft_json_add_count(scene->nodes[i].votes ? voters : learners, nullptr, i + 1);
        }
    }
    raft_json_add_count(event, nullptr, raft_scene_quorum(scene));
}

/* Writes whether all nodes are frozen, and the list of the frozen ones. */
static void write_frozen(const struct raft_recording_writer *writer, uint64_t time)
{
    const struct raft_scene *scene = writer->scene;
    struct raft_json *event = add_event(writer, time, "frozen");
    struct raft_json *nodes = raft_json_array();
    bool is_all = true;

    for (uint32_t i = 0; i < scene->count; i++) {
        const struct raft_scene_node *node = &scene->nodes[i];
        if (node->is_frozen) {
            raft_json_add_count(nodes, nullptr, i + 1);
        }
        /* Skips a node that is down and no member: the scene also has those that join later. */
        is_all &=
            node->is_frozen || (node->role == RAFT_SCENE_DOWN && !node->votes && !node->learns);
    }

    raft_json_add_count(event, nullptr, is_all && raft_json_count(nodes) > 0 ? 1 : 0);
    raft_json_add(event, nullptr, nodes);
}

/* A change SENTENCE is a sentence for the reader. It is a comment, or tells a "fact", such as a won
 * election (fact.h). Writes the kind of that fact, and its node and term. */
static void write_fact(const struct raft_recording_writer *writer,
                       const struct raft_recording_change *change)
{
    static const char *const kinds[] = {
#define X(name, text) text,
        RAFT_FACT_KINDS(X)
#undef X
    };

    const struct raft_recording_sentence *say = &change->sentence;
    struct raft_json *event = add_event(writer, change->time, "fact");
    raft_json_add_string(event, nullptr, say->is_comment ? "comment" : kinds[say->fact]);
    add_node(writer, event, change->node);
    raft_json_add_count(event, nullptr, say->term);

    if (say->failed_at != 0) {
        raft_json_add_number(event, nullptr,
                             (double)(int64_t)(say->failed_at - writer->begin) / 1e6);
    } else if (say->has_error || say->has_client) {
        raft_json_add_bool(event, nullptr, true);
    }
}

static void write_repetition(const struct raft_recording_writer *writer,
                             const struct raft_recording_change *change)
{
    if (change->sentence.repetition == RAFT_RECORDING_NEWS) {
        return;
    }

    struct raft_json *event = add_event(writer, change->time, "again");
    if (change->sentence.repetition == RAFT_RECORDING_SECOND_ATTEMPT) {
        struct raft_describe out = {};
        raft_recording_describe_attempt(writer->scene, change->node, &out);
        raft_json_add_string(event, nullptr, out.text);
        raft_json_add_string(event, nullptr, out.why.text);
    }
}

/* Writes the sentence of a change SENTENCE, its reason, and the log entry that it is about. */
static void write_sentence(const struct raft_recording_writer *writer,
                           const struct raft_recording_change *change)
{
    struct raft_json *event = add_event(writer, change->time, "say");
    raft_json_add_string(event, nullptr, change->text);
    if (change->why != nullptr) {
        raft_json_add_string(event, nullptr, change->why);
    }
    if (change->why != nullptr && change->sentence.focus.index != 0) {
        struct raft_json *focus = raft_json_add_object(event, nullptr);
        raft_json_add_count(focus, "index", change->sentence.focus.index);
        raft_json_add_count(focus, "term", change->sentence.focus.term);
        if (change->sentence.focus.is_doomed) {
            raft_json_add_bool(focus, "doomed", true);
        }
    }
}

void raft_recording_write_part(const struct raft_recording_writer *writer, uint64_t time,
                               const char *text, bool is_term)
{
    struct raft_json *event = add_event(writer, time, "part");
    raft_json_add_string(event, nullptr, text);
    if (is_term) {
        raft_json_add_bool(event, nullptr, true);
    }
}

void raft_recording_write_change(struct raft_recording_writer *writer,
                                 const struct raft_recording_change *change)
{
    const struct raft_scene_node *node = raft_scene_find(writer->scene, change->node);

    /* A series of SIDE changes has ended, so the sides are complete. */
    if (writer->sides_at != 0 && change->kind != RAFT_RECORDING_SIDE) {
        write_sides(writer);
    }

    switch (change->kind) {
    case RAFT_RECORDING_NODE:
        write_node(writer, change->time, node);
        break;
    case RAFT_RECORDING_VOTES:
        write_votes(writer, change);
        break;
    case RAFT_RECORDING_LOG:
        write_log(writer, change->time, change->node, change->entries.first, change->entries.term,
                  change->entries.count);
        break;
    case RAFT_RECORDING_TRUNCATE: /* The same as writing no entries at the first removed index. */
        write_log(writer, change->time, change->node, change->index, 0, 0);
        break;
    case RAFT_RECORDING_SNAPSHOT:
        write_snapshot(writer, change->time, change->node, change->snapshot.index,
                       change->snapshot.term);
        write_commit(writer, change->time, node);
        break;
    case RAFT_RECORDING_COMMIT:
        write_commit(writer, change->time, node);
        break;
    case RAFT_RECORDING_UNKNOWN:
        write_node(writer, change->time, node);
        write_commit(writer, change->time, node);
        break;
    case RAFT_RECORDING_LATE:
        write_late(writer, change->time, node);
        break;
    case RAFT_RECORDING_TIMER:
        write_timer(writer, change);
        break;
    case RAFT_RECORDING_SEND:
        write_send(writer, change);
        break;
    case RAFT_RECORDING_GOT:
    case RAFT_RECORDING_WAITS:
    case RAFT_RECORDING_OVERDUE:
    case RAFT_RECORDING_GONE:
        write_message_fate(writer, change);
        break;
    case RAFT_RECORDING_SIDE:
        writer->sides_at = change->time; /* for write_sides() */
        break;
    case RAFT_RECORDING_MEMBER:
        raft_recording_write_members(writer, change->time);
        break;
    case RAFT_RECORDING_FROZEN:
        write_frozen(writer, change->time);
        break;
    case RAFT_RECORDING_HIDE_MAJORITIES:
    case RAFT_RECORDING_FORGET_TERMS:
        break;
    case RAFT_RECORDING_HEADING:
        raft_recording_write_part(writer, change->time, change->text, false);
        break;
    case RAFT_RECORDING_SENTENCE:
        write_repetition(writer, change);
        write_fact(writer, change);
        write_sentence(writer, change);
        break;
    }
}

void raft_recording_write_state(struct raft_recording_writer *writer, uint64_t time)
{
    for (uint32_t i = 0; i < writer->scene->count; i++) {
        const struct raft_scene_node *node = &writer->scene->nodes[i];
        raft_index first_known = node->log.count > 0 ? node->log.runs[0].first : node->log.last + 1;
        if (first_known > 1) {
            write_snapshot(writer, time, node->id, first_known - 1, node->log.base_term);
        }

        for (uint32_t r = 0; r < node->log.count; r++) {
            const struct raft_run *run = &node->log.runs[r];
            raft_index last = r + 1 < node->log.count ? run[1].first - 1 : node->log.last;
            write_log(writer, time, node->id, run->first, run->term, last + 1 - run->first);
        }

        write_commit(writer, time, node);
        write_node(writer, time, node);
        if (node->is_late) {
            write_late(writer, time, node);
        }
    }

    write_frozen(writer, time);
    writer->sides_at = time;
    write_sides(writer);
}
