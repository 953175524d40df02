/* SPDX-License-Identifier: MIT
 *
 * Says what the nodes have understood of their servers' traffic, and what the user can add. It
 * reads their notes, which traffic/note.h describes.
 */
#include "explain/explain_traffic.h"

#include <string.h>

#include "base/text.h"
#include "dialect/names.h"
#include "notes/probed.h"
#include "traffic/note.h"

static void keep_first(char *kept, const char *text)
{
    if (kept[0] == 0) {
        raft_text_format(kept, RAFT_TRAFFIC_NOTE_TEXT, "%s", text);
    }
}

/* Returns the texts and hints of all nodes as one note, which is valid until the next call. A field
 * that any node has found needs no hint. */
static const struct raft_traffic_note *read_notes(const struct call *call)
{
    static struct raft_traffic_note all;
    static struct raft_traffic_note note;
    memset(&all, 0, sizeof all);

    for (uint32_t i = 0; call->shm != nullptr && i < call->view->nodes_count; i++) {
        (void)raft_traffic_note_read(call->shm, call->view->nodes[i].slot, &note);
        keep_first(all.format, note.format);
        keep_first(all.unread, note.unread);
        keep_first(all.needs_proto, note.needs_proto);
        keep_first(all.group, note.group);
        keep_first(all.mixed, note.mixed);
        for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
            keep_first(all.checked.doubts[check], note.checked.doubts[check]);
        }

        all.hints.has_term |= note.hints.has_term;
        all.hints.found |= note.hints.found;
        all.hints.hinted = (all.hints.hinted | note.hints.hinted) & ~all.hints.found;
        for (uint32_t left = note.hints.hinted; left != 0; left &= left - 1) {
            int field = __builtin_ctz(left);
            memcpy(all.hints.texts[field], note.hints.texts[field], RAFT_TRAFFIC_NOTE_TEXT);
        }
    }
    return &all;
}

static bool has_note(const struct call *call)
{
    struct raft_note_checked note;
    return call->shm != nullptr && call->view->nodes_count > 0 &&
           raft_note_checked_read(call->shm, call->view->nodes[0].slot, &note, nullptr);
}

enum traffic_progress explain_traffic_progress(const struct call *call)
{
    const struct raft_traffic_note *notes = read_notes(call);
    if (notes->format[0] != 0) {
        return TRAFFIC_UNDERSTOOD;
    }

    return notes->unread[0] != 0 ? TRAFFIC_UNREADABLE : TRAFFIC_NOT_SEEN;
}

bool explain_traffic_is_whole(const struct call *call)
{
    const struct raft_traffic_note *notes = read_notes(call);
    return notes->format[0] != 0 && notes->unread[0] == 0 && notes->mixed[0] == 0;
}

bool explain_traffic_lacks_proto(const struct call *call)
{
    return read_notes(call)->needs_proto[0] != 0;
}

/* Prints a hint for each field that no node has found, and a line `program_fields` to complete.
 * Returns whether there was a hint. */
static bool print_hints(const struct call *call, const struct raft_traffic_hints *hints)
{
    static struct raft_spec spec;
    char line[RAFT_SPEC_FIELDS_BYTES] = "";
    for (enum raft_program_field field = 0; field < RAFT_PROGRAM_FIELD_COUNT; field++) {
        const char *name = raft_program_field_name(field);
        const char *hint = hints->texts[field];
        if ((hints->hinted >> field & 1) == 0) {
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
              "up --fields (raftctl help own-server):");
    say(call, "program_fields:%s%s%s", spec.program_fields[0] != 0 ? " " : "", spec.program_fields,
        line);
    return true;
}

/* The roles are hidden until `setup` has succeeded. */
static void explain_setup(const struct call *call)
{
    struct raft_note_probed note;
    if (call->shm == nullptr || call->view->nodes_count == 0 ||
        !raft_note_probed_read(call->shm, call->view->nodes[0].slot, &note) || note.is_set_up) {
        return;
    }

    say(call, "the roles are not shown yet: %s", note.cause);
}

static bool has_doubt(const struct raft_traffic_note *notes)
{
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        if (notes->checked.doubts[check][0] != 0) {
            return true;
        }
    }
    return false;
}

void explain_traffic(const struct call *call)
{
    const struct raft_traffic_note *notes = read_notes(call);
    explain_setup(call);

    if (has_doubt(notes)) {
        say(call, "a violation is in doubt; run raftctl check to see it");
    }
    if (notes->format[0] != 0) {
        bool has_commit = (call->view->unknown & RAFT_KNOWN_COMMIT) == 0;
        say(call, "%s read from the traffic (%s)%s",
            has_commit ? "roles, terms and commit indexes are" : "roles and terms are",
            notes->format, call->view->leader == 0 ? "; no leader was seen" : "");
    }
    if (notes->group[0] != 0) {
        say(call, "only the messages with %s are shown and checked", notes->group);
    }
    if (notes->mixed[0] != 0) {
        say(call, "%s", notes->mixed);
    }
    if (notes->unread[0] != 0) {
        say(call, "%s", notes->unread);
    }

    /* If some traffic is unreadable and no message had a term, the readable messages are probably
     * not Raft's. Then they get no hints. */
    bool is_raft_unread = notes->format[0] == 0 && notes->unread[0] != 0;
    bool has_hints = (!is_raft_unread || notes->hints.has_term) && print_hints(call, &notes->hints);
    if (is_raft_unread && notes->needs_proto[0] != 0) {
        say(call, "the roles are not known; " TRAFFIC_PROTO_ADVICE);
    } else if (is_raft_unread) {
        say(call, "the roles are not known; add a probe that reads them from a request or from the "
                  "log (see raftctl help own-server)");
    } else if (has_hints && notes->format[0] == 0 && !notes->hints.has_term) {
        say(call, "no name helps if the term is inside an encoded payload; then add a probe that "
                  "reads the roles from a request or from the log");
    } else if (!has_hints && notes->format[0] == 0) {
        if (call->view->nodes_count == 1 || !has_note(call)) {
            say(call,
                "the roles are not known, because there is no probe (raftctl help own-server)");
        } else {
            say(call, "the roles are not known yet: no message between the nodes was seen "
                      "(raftctl wait leader waits for an election)");
        }
    }
}
