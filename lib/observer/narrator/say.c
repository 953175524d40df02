/* SPDX-License-Identifier: MIT
 *
 * The sentences for the acts that concern logs (say.h).
 */
#include "narrator/say.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"

void raft_say(struct raft_speech speech, const char *format, ...)
{
    size_t length = strlen(speech.text);
    if (length > 0 && speech.text[length - 1] != ' ') {
        raft_text_append(speech.text, speech.bytes, " ");
        length = strlen(speech.text);
    }

    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(speech.text + length, speech.bytes - length, format, arguments);
    va_end(arguments);
}

/* Returns the ending of a regular verb. */
static const char *conjugate(struct raft_subject subject)
{
    return subject.is_one ? "s" : "";
}

struct raft_entries_text raft_say_entries(struct raft_said_entries entries)
{
    struct raft_entries_text name;
    if (entries.first < entries.last) {
        raft_text_format(name.text, sizeof name.text, "entries %" PRIu64 " to %" PRIu64,
                         entries.first, entries.last);
    } else {
        raft_text_format(name.text, sizeof name.text, "entry %" PRIu64, entries.first);
    }

    if (entries.first_term == 0 || entries.last_term == 0) {
        return name;
    }

    if (entries.first_term == entries.last_term) {
        raft_say(RAFT_SPEECH(name.text), "of term %" PRIu64, entries.first_term);
    } else {
        raft_say(RAFT_SPEECH(name.text), "of terms %" PRIu64 " %s %" PRIu64, entries.first_term,
                 entries.has_two_terms ? "and" : "to", entries.last_term);
    }
    return name;
}

void raft_say_append(struct raft_speech speech, raft_id leader, const char *entries,
                     enum raft_entry_type type)
{
    const char *content = "";
    if (type == RAFT_ENTRY_NOOP) {
        content = ", which is empty";
    } else if (type == RAFT_ENTRY_CONFIG) {
        content = ", which is a member list";
    }
    raft_say(speech, "n%u appends %s%s.", leader, entries, content);
}

void raft_say_reject(struct raft_speech speech, struct raft_subject followers, raft_id leader)
{
    raft_say(speech, "%s reject%s AppendEntries from n%u.", followers.names, conjugate(followers),
             leader);
}

void raft_say_why_rejected(struct raft_speech speech, bool is_one, const char *entry,
                           raft_id leader)
{
    raft_say(speech,
             "A follower must have the entry before the new ones: %s. %s it, so n%u must try an "
             "earlier entry.",
             entry, is_one ? "This follower lacks" : "These followers lack", leader);
}

void raft_say_delete(struct raft_speech speech, raft_id follower, const char *entries)
{
    raft_say(speech, "n%u deletes %s.", follower, entries);
}

void raft_say_why_deleted(struct raft_speech speech, raft_index index, raft_term leader_term)
{
    raft_say(speech, "The leader has entry %" PRIu64 " of term %" PRIu64 " instead.", index,
             leader_term);
}

void raft_say_never_committed(struct raft_speech speech, bool is_one, bool had_majority)
{
    const char *subject = is_one ? "The deleted entry was" : "The deleted entries were";
    raft_say(speech, "%s never committed, so no client was told that %s safe.",
             had_majority ? "A majority had stored the deleted entry, but it was" : subject,
             is_one || had_majority ? "it is" : "they are");
}

void raft_say_committed_deleted(struct raft_speech speech, raft_index index)
{
    raft_say(speech, "Entry %" PRIu64 " was committed. Raft must never delete such an entry.",
             index);
}

void raft_say_store(struct raft_speech speech, struct raft_subject followers, const char *entries,
                    bool is_on_disk)
{
    raft_say(speech, "%s %s%s %s.", followers.names, is_on_disk ? "store" : "append",
             conjugate(followers), entries);
}

void raft_say_commit(struct raft_speech speech, raft_id leader, const char *entry)
{
    raft_say(speech, "n%u commits its log up to %s.", leader, entry);
}

void raft_say_learn(struct raft_speech speech, struct raft_subject followers, raft_index commit,
                    bool may_have_known)
{
    raft_say(speech, "%s %s%s that the log is committed up to entry %" PRIu64 ".", followers.names,
             may_have_known ? "know" : "learn", conjugate(followers), commit);
}

void raft_say_snapshot(struct raft_speech speech, struct raft_subject followers, raft_index last)
{
    raft_say(speech, "%s get%s a snapshot of everything up to entry %" PRIu64 ".", followers.names,
             conjugate(followers), last);
}

void raft_say_why_snapshot(struct raft_speech speech)
{
    raft_say(
        speech,
        "A leader sends InstallSnapshot if it no longer has the entries that a follower needs.");
}
