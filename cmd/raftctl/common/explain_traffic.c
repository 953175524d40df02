/* SPDX-License-Identifier: MIT
 *
 * Says what the nodes have understood of their servers' traffic, and what the user can add. It
 * reads their notes, which cmd/raftserver/traffic_note.h describes.
 */
#include "common/explain_traffic.h"

#include <string.h>

#include "dialect/names.h"
#include "view/checks.h"

struct traffic_notes {
    struct raft_json *list[RAFT_NODES_MAX];
    uint32_t count;
};

static struct traffic_notes read_notes(const struct call *call)
{
    struct traffic_notes notes = {.count = call->shm != NULL ? call->view->nodes_count : 0};
    for (uint32_t i = 0; i < notes.count; i++) {
        notes.list[i] = raft_view_note(call->shm, RAFT_SHM_NOTE_CHECKED, call->view->nodes[i].slot);
    }
    return notes;
}

static void free_notes(struct traffic_notes *notes)
{
    for (uint32_t i = 0; i < notes->count; i++) {
        raft_json_free(&notes->list[i]);
    }
}

static const char *find_text(const struct traffic_notes *notes, const char *key)
{
    const char *text = NULL;
    for (uint32_t i = 0; i < notes->count && text == NULL; i++) {
        text = raft_json_string(notes->list[i], key, NULL);
    }
    return text;
}

/* Returns NULL if no node has a hint, or if one has found the field: its hint is null then. */
static const char *find_hint(const struct traffic_notes *notes, enum raft_program_field field)
{
    const char *name = raft_program_field_name(field);
    const char *hint = NULL;
    for (uint32_t i = 0; i < notes->count; i++) {
        const struct raft_json *hints = raft_json_get(notes->list[i], "hints");
        if (raft_json_kind(raft_json_get(hints, name)) == RAFT_JSON_NULL) {
            return NULL;
        }
        hint = raft_json_string(hints, name, hint);
    }
    return hint;
}

enum traffic_progress explain_traffic_progress(const struct call *call)
{
    struct traffic_notes notes = read_notes(call);
    enum traffic_progress progress = TRAFFIC_NOT_SEEN;

    if (find_text(&notes, "format") != NULL) {
        progress = TRAFFIC_UNDERSTOOD;
    } else if (find_text(&notes, "unread") != NULL) {
        progress = TRAFFIC_UNREADABLE;
    }

    free_notes(&notes);
    return progress;
}

bool explain_traffic_is_whole(const struct call *call)
{
    struct traffic_notes notes = read_notes(call);
    bool is_whole = find_text(&notes, "format") != NULL && find_text(&notes, "unread") == NULL &&
                    find_text(&notes, "mixed") == NULL;
    free_notes(&notes);
    return is_whole;
}

bool explain_traffic_lacks_proto(const struct call *call)
{
    struct traffic_notes notes = read_notes(call);
    bool lacks_proto = find_text(&notes, "needs_proto") != NULL;
    free_notes(&notes);
    return lacks_proto;
}

/* Prints a hint for each field that no node has found, and a line `program_fields` to complete.
 * Returns whether there was a hint. */
static bool print_hints(const struct call *call, const struct traffic_notes *notes)
{
    static struct raft_spec spec;
    char line[RAFT_SPEC_FIELDS_BYTES] = "";
    for (enum raft_program_field field = 0; field < RAFT_PROGRAM_FIELD_COUNT; field++) {
        const char *name = raft_program_field_name(field);
        const char *hint = find_hint(notes, field);
        if (hint == NULL) {
            continue;
        }

        if (field == RAFT_PROGRAM_REQUEST_VOTE || field == RAFT_PROGRAM_APPEND_ENTRIES) {
            say(call, "no message was recognised as %s; unrecognised messages: %s", name, hint);
        } else if (field == RAFT_PROGRAM_SUCCESS) {
            say(call, "cannot tell whether this reply reports a success: %s", hint);
        } else {
            say(call, "no field %s was found in: %s", name, hint);
        }
        append(line, sizeof line, " %s=NAME%s", name,
               field == RAFT_PROGRAM_SUCCESS ? ":VALUE_FOR_YES" : "");
    }

    if (line[0] == 0 || call_spec(call, &spec) != EXIT_DONE) {
        return false;
    }

    say(call, "run raftctl down, then complete this line in a cluster file, or pass its value to "
              "up --fields (raftctl help servers):");
    say(call, "program_fields:%s%s%s", spec.program_fields[0] != 0 ? " " : "", spec.program_fields,
        line);
    return true;
}

static bool has_seen_term(const struct traffic_notes *notes)
{
    bool has_term = false;
    for (uint32_t i = 0; i < notes->count; i++) {
        has_term |= raft_json_bool(notes->list[i], "has_term", false);
    }
    return has_term;
}

void explain_traffic(const struct call *call)
{
    struct traffic_notes notes = read_notes(call);
    const char *format = find_text(&notes, "format");
    const char *unread = find_text(&notes, "unread");
    const char *group = find_text(&notes, "group");
    const char *mixed = find_text(&notes, "mixed");

    if (format != NULL) {
        bool has_commit = (call->view->unknown & RAFT_KNOWN_COMMIT) == 0;
        say(call, "%s read from the traffic (%s)%s",
            has_commit ? "roles, terms and commit indexes are" : "roles and terms are", format,
            call->view->leader == 0 ? "; no leader was seen" : "");
    }
    if (group != NULL) {
        say(call, "only the messages with %s are shown and checked", group);
    }
    if (mixed != NULL) {
        say(call, "%s", mixed);
    }
    if (unread != NULL) {
        say(call, "%s", unread);
    }

    /* If some traffic is unreadable and no message had a term, the readable messages are probably
     * not Raft's. Then they get no hints. */
    bool is_raft_unread = format == NULL && unread != NULL;
    bool has_hints = (!is_raft_unread || has_seen_term(&notes)) && print_hints(call, &notes);
    if (is_raft_unread && explain_traffic_lacks_proto(call)) {
        say(call, "the roles are not known; " TRAFFIC_PROTO_ADVICE);
    } else if (is_raft_unread) {
        say(call, "the roles are not known; add a probe that reads them from a request or from the "
                  "log (see raftctl help servers)");
    } else if (!has_hints && format == NULL) {
        if (call->view->nodes_count == 1 || notes.list[0] == NULL) {
            say(call, "the roles are not known, because there is no probe (raftctl help servers)");
        } else {
            say(call, "the roles are not known yet: no message between the nodes was seen "
                      "(raftctl wait leader waits for an election)");
        }
    }

    free_notes(&notes);
}
