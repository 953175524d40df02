/* SPDX-License-Identifier: MIT
 *
 * Reads the start state of a node (start_state.h). It has three forms. IN_FILE: the node's field
 * `start` in a cluster file. IN_COURSE: the node's item of `addresses` in a config.json. IN_STORE:
 * the file that raftctl writes (start_file.c). "Progress" is a leader's next_index and match_index.
 * tree/fields.h reads the fields by the tables below, and calls take_*() to parse a value.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "spec/spec_reading.h"

#define ROWS(rows) ((struct raft_fields_rows){rows, sizeof rows / sizeof rows[0]})
#define NUMBER_MAX ((UINT64_C(1) << 53) - 1) /* larger ones are not exact in many JSON readers */

static void take_vote(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    raft_id id = 0;
    if (value->kind == RAFT_TREE_NULL || !raft_spec_take_id(fields, value, &id)) {
        return; /* null: no vote */
    }

    if (raft_spec_find(&reading->file->spec, id) == nullptr) {
        raft_fields_expect(fields, value, "a node defined in this file");
    }

    reading->start->voted_for = id;
}

/* Returns the progress of a node as a leader knows it; adds it if it is new. */
static struct raft_start_peer *find_or_add_peer(struct raft_start_state *start, raft_id id)
{
    for (uint32_t i = 0; i < start->peers_count; i++) {
        if (start->peers[i].id == id) {
            return &start->peers[i];
        }
    }

    ASSERT(start->peers_count < RAFT_NODES_MAX);
    start->peers[start->peers_count] = (struct raft_start_peer){.id = id};
    return &start->peers[start->peers_count++];
}

/* Reads the index for one peer. The key of value's parent is next_index or match_index. */
static void take_progress_of(struct raft_fields *fields, const struct raft_tree *value, raft_id id)
{
    struct raft_start_peer *peer = find_or_add_peer(raft_spec_reading_of(fields)->start, id);
    struct raft_fields_range range = {0, NUMBER_MAX, .what = "an index, 0 or more"};
    bool is_match = strcmp(value->parent->key, "match_index") == 0;
    (void)raft_fields_number(fields, value, range, is_match ? &peer->match : &peer->next);
}

/* Reads one number for each other node, in the order of the file. */
static void take_progress_list(struct raft_fields *fields, const struct raft_tree *list)
{
    struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    const struct raft_spec *spec = &reading->file->spec;
    const struct raft_tree *at = list->first;
    if (list->count != spec->nodes_count - 1) {
        raft_fields_complain(
            fields, list, "expected %u number%s, one for each other node in order, got %u",
            spec->nodes_count - 1, raft_plural(spec->nodes_count - 1), list->count);
        return;
    }

    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (&spec->nodes[i] != reading->node) {
            take_progress_of(fields, at, spec->nodes[i].id);
            at = at->next;
        }
    }
}

/* Reads {n2: 6, n3: 1}. */
static void take_progress_map(struct raft_fields *fields, const struct raft_tree *map)
{
    struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    for (const struct raft_tree *at = map->first; !fields->failed && at != nullptr; at = at->next) {
        const struct raft_spec_node *named = raft_spec_find_name(&reading->file->spec, at->key);
        uint64_t id = named != nullptr ? named->id : 0;
        const char *digits = at->key[0] == 'n' ? at->key + 1 : at->key;
        bool has_id = named != nullptr || raft_fields_digits(digits, UINT32_MAX, &id);
        if (!has_id || raft_spec_find(&reading->file->spec, (raft_id)id) == nullptr ||
            id == reading->node->id) {
            raft_fields_complain(fields, at,
                                 "expected another node defined in this file, such as n2");
        } else {
            take_progress_of(fields, at, (raft_id)id);
        }
    }
}

static void take_progress(struct raft_fields *fields, const struct raft_tree *value)
{
    bool is_course = fields->form == IN_COURSE;
    if (value->kind == RAFT_TREE_LIST) {
        take_progress_list(fields, value);
    } else if (value->kind == RAFT_TREE_MAP && !is_course) {
        take_progress_map(fields, value);
    } else {
        raft_fields_expect(fields, value, "a list of numbers, one for each other node%s",
                           is_course ? "" : ", or a map such as {n2: 6}");
    }
}

/* -- the log ----------------------------------------------------------------------------------- */

/* Checks that the index of an entry is its place in the log. */
static void check_index(struct raft_fields *fields, const struct raft_tree *value)
{
    uint64_t position = (uint64_t)value->parent->position + 1;
    uint64_t index = 0;
    bool is_scalar = value->kind == RAFT_TREE_INTEGER || value->kind == RAFT_TREE_TEXT;
    if (!is_scalar || !raft_fields_digits(value->text, NUMBER_MAX, &index) || index != position) {
        raft_fields_expect(fields, value, "%llu, its position in the log",
                           (unsigned long long)position);
    }
}

static const struct raft_fields_row entry_rows[] = {
    {"term", .needed = IN_FILE | IN_COURSE, .wanted = "a term, 1 or more",
     .shape = &raft_spec_word_shape, .about = "The term of the entry."},
    {"index", .forms = IN_COURSE, .take = check_index},
    {.name = "command", .about = "The command of the entry, such as put KEY VALUE."},
    {"result", .forms = IN_COURSE},
};

/* Reads an entry: a term, or a map of term and command. */
static void take_entry(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_start_state *start = raft_spec_reading_of(fields)->start;
    struct raft_fields_range range = {1, NUMBER_MAX, .what = "a term, 1 or more"};
    bool is_map = value->kind == RAFT_TREE_MAP;
    uint64_t term = 0;
    if (is_map && !raft_fields_read(fields, value, ROWS(entry_rows))) {
        return;
    }

    const struct raft_tree *term_value = is_map ? raft_tree_find(value, "term") : value;
    if (!raft_fields_number(fields, term_value, range, &term)) {
        return;
    }

    raft_term previous_term = raft_start_last_term(start);
    if (term < previous_term) {
        raft_fields_expect(fields, term_value,
                           "a term of at least %llu, the term of the previous entry",
                           (unsigned long long)previous_term);
        return;
    }

    uint8_t *encoded = raft_malloc(RAFT_SPEC_COMMAND_BYTES_MAX);
    const struct raft_tree *command = raft_tree_find(value, "command");
    size_t bytes = command != nullptr ? raft_spec_take_command(fields, command, encoded) : 0;
    if (!fields->failed && !raft_start_append(start, term, encoded, bytes)) {
        raft_fields_complain(fields, value, "more than %d entries", RAFT_START_ENTRIES_MAX);
    }
    free(encoded);
}

static void take_log(struct raft_fields *fields, const struct raft_tree *value)
{
    if (value->kind != RAFT_TREE_LIST) {
        raft_fields_expect(
            fields, value, "a list of entries%s",
            fields->form == IN_COURSE ? "" : ": terms (1, 1, 4) or {term: 1, command: ...}");
        return;
    }

    for (const struct raft_tree *at = value->first; !fields->failed && at != nullptr;
         at = at->next) {
        take_entry(fields, at);
    }
}

#define START(member) RAFT_FIELD_MEMBER(raft_start_state, member)
#define PEER(member)  RAFT_FIELD_MEMBER(raft_start_peer, member)

#define X(name, text) text,
static const char *const roles[] = {RAFT_START_ROLES(X) nullptr};
#undef X

const char *raft_start_role_name(enum raft_start_role role)
{
    return role < RAFT_START_ROLE_KINDS ? roles[role] : "unknown";
}

/* A row begins with the key, its kind, the forms that allow it (0 = all), the forms that need it,
 * and its `given` bit (0 here). After the member come the least and the largest value. */
static const struct raft_fields_row peer_rows[] = {
    {"id", RAFT_FIELD_NUMBER, 0, IN_STORE, 0, PEER(id), 1, UINT32_MAX, .wanted = "an id"},
    {"next", RAFT_FIELD_NUMBER, 0, IN_STORE, 0, PEER(next), 0, NUMBER_MAX, .wanted = "an index"},
    {"match", RAFT_FIELD_NUMBER, 0, IN_STORE, 0, PEER(match), 0, NUMBER_MAX, .wanted = "an index"},
};
static const struct raft_fields_rows peers = {peer_rows, sizeof peer_rows / sizeof peer_rows[0]};

static const struct raft_fields_shape vote_shape = {.types = RAFT_TYPE_WORD | RAFT_TYPE_NULL};
static const struct raft_fields_shape progress_shape = {.types = RAFT_TYPE_LIST | RAFT_TYPE_MAP,
                                                        .items = RAFT_TYPE_WORD};
static const struct raft_fields_shape log_shape = {
    .types = RAFT_TYPE_LIST,
    .items = RAFT_TYPE_WORD | RAFT_TYPE_MAP,
    .name = "entry",
    .rows = {entry_rows, sizeof entry_rows / sizeof entry_rows[0]},
    .form = IN_FILE,
};

static const struct raft_fields_row rows[] = {
    {"id", RAFT_FIELD_NUMBER, IN_STORE, IN_STORE, 0, START(id), 1, UINT32_MAX, .wanted = "an id"},
    {"role", RAFT_FIELD_WORD, 0, IN_STORE, 0, START(role), .words = roles,
     .wanted = "leader, candidate or follower", .about = "The role in which the node starts."},
    {"term", RAFT_FIELD_NUMBER, 0, IN_STORE, 0, START(term), 0, NUMBER_MAX,
     .wanted = "a term, 0 or more", .about = "The node's current term."},
    {"voted_for", .forms = IN_FILE | IN_COURSE, .take = take_vote, .shape = &vote_shape,
     .about = "The node that this node has voted for, or null."},
    {"voted_for", RAFT_FIELD_NUMBER, IN_STORE, IN_STORE, 0, START(voted_for), 0, UINT32_MAX,
     .wanted = "an id, or 0"},
    {"next_index", .forms = IN_FILE | IN_COURSE, .take = take_progress, .shape = &progress_shape,
     .about = "A leader's next index for each other node, as a list or a map."},
    {"match_index", .forms = IN_FILE | IN_COURSE, .take = take_progress, .shape = &progress_shape,
     .about = "A leader's match index for each other node, as a list or a map."},
    {"peers", RAFT_FIELD_LIST, IN_STORE, 0, 0, offsetof(struct raft_start_state, peers_count),
     offsetof(struct raft_start_state, peers), sizeof(struct raft_start_peer), 0, RAFT_NODES_MAX,
     .rows = &peers, .wanted = "at most 63 nodes"},
    {"log", .forms = IN_FILE | IN_COURSE, .take = take_log, .shape = &log_shape,
     .about = "The log. Each entry is a term, or a map with term and command."},
    {"log", .forms = IN_STORE}, /* start_file.c reads and writes it */
    RAFT_SPEC_COMMENT_ROW,
};
const struct raft_fields_rows raft_start_fields = {rows, sizeof rows / sizeof rows[0]};

const struct raft_fields_shape raft_start_shape = {
    .types = RAFT_TYPE_MAP,
    .name = "start",
    .rows = {rows, sizeof rows / sizeof rows[0]},
    .form = IN_FILE,
};

void raft_spec_take_start(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    fields->into = reading->start;
    fields->is_partial = reading->file->is_course;            /* its item has other fields too */
    (void)raft_fields_read(fields, value, raft_start_fields); /* fields->failed has the result */
    fields->into = &reading->file->spec;
}
