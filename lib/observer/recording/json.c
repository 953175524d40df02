/* SPDX-License-Identifier: MIT
 *
 * A recording as JSON, for pages that play it:
 *
 *   {"schema": "raftctl.recording/1", "title", "about", "from", "begins", "nodes": ["n1", ..],
 *    "quorum", "unit": "ms", "zero_us", "events": [[ms, kind, ..], ..]}
 *
 *   node n role term vote [pre]   votes n voters..    log n first [terms]     commit n index
 *   snapshot n index term         timer n ms          send number from to term {text | from, terms}
 *   got | lost | held number      sides [[n, ..], ..] part text               fact kind n term
 *   say text why entry            late n true|false   unseen number
 *   members [voters] [learners] quorum               frozen all [n, ..]      again [text why]
 *
 * A simulated program adds "prints": [[ms, "n1", line], ..], the newest lines of its stderr.
 * `fact` is what the next `say` is about. `pre` is true while a candidate asks for pre-votes.
 * The fact of wrong answers adds the ms of the last one; it may be before earlier events.
 * `sides` adds the number of the side with a majority of the voters, from 1; 0 = none has one.
 * `send` adds true if the receiver is down or on another side.
 * `again` says that its step repeats a campaign that cannot succeed. A page that folds such steps
 * shows the one with a text, and merges those without.
 * "lacks_records": true says that older messages and changes of the logs were no longer kept.
 * An `unseen` message is overdue, but nothing shows that it is lost.
 * While a node is `late`, its log and its commit index may be ahead of what the events show.
 * A `commit` of a program or server adds what its state is inferred from: "messages" or "probes".
 * Nodes are numbers from 1, in the order of `nodes`. A role, term or commit index that is unknown
 * is null. A reader ignores kinds that it does not know.
 *
 * The events are made from recording->changes, each of which alters one detail of the scene. A
 * "step" is some consecutive changes that end with their sentence, a change of the kind SENTENCE.
 * The first recording->finished_end changes belong to complete steps, and only these are written.
 * Old changes may have been removed: recording->dropped counts them, and recording->base is the
 * scene after them. The event "part" is a heading between steps. The "head" is the object above
 * without its events.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "recording/writer.h"

enum { STEPS_SHOWN = 2000, CHANGE_BYTES = 34 /* estimated size of one change in JSON */ };

/* -- a whole recording at once ------------------------------------------------------------------*/

/* Returns the first change to write, so that only the newest steps that fit are written. */
static size_t find_first_change(const struct raft_recording *recording, size_t bytes_max)
{
    size_t begin = recording->finished_end;
    size_t steps = 0;
    size_t bytes = 0;

    /* Goes back from the end. The output may begin only after a sentence, so that its first step is
     * whole. */
    for (size_t i = recording->finished_end; i > 0 && steps <= STEPS_SHOWN && bytes < bytes_max;
         i--) {
        const struct raft_recording_change *change = &recording->changes[i - 1];
        if (change->kind == RAFT_RECORDING_SENTENCE) {
            begin = i;
            steps++;
        }

        /* The size is an estimate: an entry takes a digit and a comma. */
        uint64_t entries = change->kind == RAFT_RECORDING_LOG ? change->entries.count : 0;
        bytes +=
            CHANGE_BYTES +
            2 * (entries < RAFT_RECORDING_ENTRIES_SHOWN ? entries : RAFT_RECORDING_ENTRIES_SHOWN);
        if (change->text != nullptr) {
            bytes += CHANGE_BYTES + strlen(change->text);
        }
        if (change->why != nullptr) {
            bytes += strlen(change->why);
        }

        if (i == 1) {
            begin = 0; /* All changes fit. */
        }
    }
    return begin;
}

/* Writes the heading "Term N" if the step that begins at change `first` begins a term. */
static void write_term_heading(struct raft_recording_writer *writer, size_t first)
{
    const struct raft_recording *recording = writer->recording;
    const struct raft_recording_change *end = &recording->changes[first];
    char text[32];

    while (end->kind != RAFT_RECORDING_SENTENCE) {
        end++;
    }

    const struct raft_recording_sentence *say = &end->sentence;
    bool is_election =
        say->fact == RAFT_FACT_ASK || say->fact == RAFT_FACT_WON || say->fact == RAFT_FACT_ROLE;
    if (is_election && say->term > writer->heading_term) {
        writer->heading_term = say->term;
        (void)snprintf(text, sizeof text, "Term %" PRIu64, say->term);
        raft_recording_write_part(writer, recording->changes[first].time, text, true);
    }
}

/* Writes what a reader needs before the first change: the state, if has_state is set, and the
 * members. These are left out if all nodes vote and the quorum is that of write_head(). */
static void write_start(struct raft_recording_writer *writer, bool has_state)
{
    if (has_state) {
        raft_recording_write_state(writer, writer->begin);
    }
    if (raft_scene_voters(writer->scene) < writer->scene->count ||
        raft_scene_quorum(writer->scene) != raft_scene_quorum(&writer->recording->present)) {
        raft_recording_write_members(writer, writer->begin);
    }
}

/* Writes the fates of messages that were found after the last step, at the time of that step. */
static void write_late_fates(struct raft_recording_writer *writer)
{
    const struct raft_recording *recording = writer->recording;
    for (size_t i = recording->finished_end; i < recording->count; i++) {
        struct raft_recording_change change = recording->changes[i];
        change.time = recording->changes[recording->finished_end - 1].time;
        if (change.kind == RAFT_RECORDING_WAITS || change.kind == RAFT_RECORDING_OVERDUE ||
            change.kind == RAFT_RECORDING_GONE) {
            raft_recording_write_change(writer, &change);
        }
    }
}

/* Writes the changes from this one to the end of the last step, with or without "Term N". is_whole:
 * no later step follows. */
static void write_changes(struct raft_recording_writer *writer, size_t first, bool has_headings,
                          bool is_whole)
{
    const struct raft_recording_change *changes = writer->recording->changes;
    for (size_t i = first; i < writer->recording->finished_end; i++) {
        if (has_headings && (i == 0 || changes[i - 1].kind == RAFT_RECORDING_SENTENCE)) {
            write_term_heading(writer, i);
        }
        if (is_whole && i + 1 == writer->recording->finished_end &&
            !writer->recording->is_simulated) {
            write_late_fates(writer);
        }
        raft_recording_apply(writer->scene, &changes[i]);
        raft_recording_write_change(writer, &changes[i]);
    }
}

/* Applies the changes before `begin` to the scene without writing them, then writes the others.
 * Adds headings for terms if the recording has no headings of its own. */
static void write_events(struct raft_recording_writer *writer, size_t begin)
{
    const struct raft_recording *recording = writer->recording;
    bool has_parts = false;
    for (size_t i = 0; i < recording->finished_end; i++) {
        has_parts |= recording->changes[i].kind == RAFT_RECORDING_HEADING;
        if (i < begin) {
            raft_recording_apply(writer->scene, &recording->changes[i]);
        }
    }

    if (begin < recording->finished_end) {
        write_start(writer, begin > 0 || recording->dropped > 0);
        write_changes(writer, begin, !has_parts, true);
    }
}

/* Makes the object without its events. begins: a note on a missing beginning, or nullptr. */
static struct raft_json *write_head(const struct raft_recording *recording, const char *title,
                                    const char *from, const char *begins)
{
    struct raft_json *json = raft_json_object();
    struct raft_json *nodes = raft_json_array();
    const char *lost = "Older events are not in the record.";
    bool is_whole = recording->is_whole || recording->is_simulated;

    for (uint32_t i = 0; i < recording->present.count; i++) {
        raft_json_add_id(nodes, nullptr, 'n', recording->present.nodes[i].id);
    }

    raft_json_add_string(json, "schema", "raftctl.recording/1");
    raft_json_add_string(json, "title", title);
    raft_json_add_string(json, "about", recording->about);
    raft_json_add_string(json, "from", from);

    if (begins == nullptr && !is_whole) {
        begins = lost;
    }

    char note[320];
    if (recording->lacks_nodes) {
        (void)snprintf(
            note, sizeof note,
            "%s%sOnly the first %d nodes of this run are shown: counts of nodes may be too low.",
            begins != nullptr ? begins : "", begins != nullptr ? " " : "", RAFT_NODES_MAX);
        begins = note;
    }

    raft_json_add_string(json, "begins", begins);
    if (recording->reading.lacks_votes) {
        raft_json_add_bool(json, "lacks_votes", true);
    }
    if (recording->lacks_records) {
        raft_json_add_bool(json, "lacks_records", true);
    }
    raft_json_add(json, "nodes", nodes);
    raft_json_add_integer(json, "quorum", raft_scene_quorum(&recording->present));
    raft_json_add_string(json, "unit", "ms");
    return json;
}

static struct raft_scene *copy_base(const struct raft_recording *recording)
{
    struct raft_scene *scene = raft_malloc(sizeof *scene);
    *scene = recording->base;
    raft_scene_repoint_runs(scene);
    return scene;
}

static void write_prints(const struct raft_recording *recording, uint64_t begin,
                         struct raft_json *json)
{
    size_t count = recording->prints_count;
    struct raft_json *list = count > 0 ? raft_json_add_array(json, "prints") : nullptr;
    for (size_t i = count > RAFT_RECORDING_PRINTS ? count - RAFT_RECORDING_PRINTS : 0; i < count;
         i++) {
        const struct raft_recording_change *print = &recording->prints[i % RAFT_RECORDING_PRINTS];
        if (print->time >= begin) {
            struct raft_json *row = raft_json_add_array(list, nullptr);
            uint64_t us = (print->time - begin) / 1000;
            raft_json_add_number(row, nullptr, (double)us / 1000);
            raft_json_add_id(row, nullptr, 'n', print->node);
            raft_json_add_string(row, nullptr, print->text);
        }
    }
}

struct raft_json *raft_recording_json(const struct raft_recording *recording, const char *title,
                                      const char *from, size_t bytes_max)
{
    char begins[160];
    size_t begin = find_first_change(recording, bytes_max);
    struct raft_recording_writer writer = {
        .recording = recording, .scene = copy_base(recording), .events = raft_json_array()};

    writer.begin = begin > 0 ? recording->changes[begin - 1].time : recording->begin;
    uint64_t left_out_ms = (writer.begin - recording->begin) / 1000000;
    (void)snprintf(
        begins, sizeof begins,
        "The run is long, so its first %.3f s are omitted. Times are measured from that point.",
        (double)left_out_ms / 1000);

    struct raft_json *json = write_head(recording, title, from,
                                        begin > 0 || recording->lacks_beginning ? begins : nullptr);
    raft_json_add_count(json, "zero_us", writer.begin / 1000);
    write_events(&writer, begin);
    raft_json_add(json, "events", writer.events);
    write_prints(recording, writer.begin, json);

    free(writer.scene);
    return json;
}

/* -- a growing list -----------------------------------------------------------------------------*/

struct raft_recording_stream {
    struct raft_recording_writer writer;
    char *title;
    uint32_t nodes;   /* number of nodes in the last head */
    bool lacks_nodes; /* as the last head said */
    uint64_t next;    /* the next change to write, counted from the beginning of the run */
};

struct raft_recording_stream *raft_recording_stream_create(const struct raft_recording *recording,
                                                           const char *title)
{
    struct raft_recording_stream *stream = raft_calloc(1, sizeof *stream);
    stream->title = raft_strdup(title);
    stream->writer = (struct raft_recording_writer){
        .recording = recording, .scene = copy_base(recording), .begin = recording->begin};
    stream->next = recording->dropped;
    return stream;
}

/* Writes a new head and goes back to the oldest change. That is needed when a new node has changed
 * the numbers of the nodes, or when changes were dropped before they were written. */
static void begin_again(struct raft_recording_stream *stream)
{
    const struct raft_recording *recording = stream->writer.recording;
    free(stream->writer.scene);
    stream->writer.scene = copy_base(recording);
    stream->writer.begin = recording->begin;
    stream->writer.heading_term = 0;
    stream->next = recording->dropped;
    stream->nodes = recording->present.count;
    stream->lacks_nodes = recording->lacks_nodes;
    const char *begins =
        recording->lacks_beginning ? "The run is long, so its first steps are omitted." : nullptr;
    raft_json_add(stream->writer.events, nullptr,
                  write_head(recording, stream->title, nullptr, begins));
    write_start(&stream->writer, recording->dropped > 0);
}

struct raft_json *raft_recording_stream_read(struct raft_recording_stream *stream)
{
    struct raft_recording_writer *writer = &stream->writer;
    const struct raft_recording *recording = writer->recording;
    writer->events = raft_json_array();
    if (recording->steps == 0) {
        return writer->events;
    }

    if (stream->nodes != recording->present.count ||
        stream->lacks_nodes != recording->lacks_nodes || stream->next < recording->dropped) {
        begin_again(stream);
    }

    write_changes(writer, stream->next - recording->dropped, true, false);
    stream->next = recording->dropped + recording->finished_end;
    return writer->events;
}

void raft_recording_stream_free(struct raft_recording_stream **stream)
{
    if (*stream != nullptr) {
        free((*stream)->writer.scene);
        free((*stream)->title);
        free(*stream);
        *stream = nullptr;
    }
}
