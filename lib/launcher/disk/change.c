/* SPDX-License-Identifier: MIT */
/* Writes the sentence that says between which two file changes a program has crashed. */
#include "disk/change.h"

#include <string.h>

#include "base/text.h"

static bool has_call(const struct raft_disk_change *change)
{
    return change->call != RAFT_FILE_NO_CALL && change->call < RAFT_FILE_CALL_END;
}

static void add_name(const char *before, const char *name, char *text, size_t bytes)
{
    char shown[RAFT_DISK_CHANGE_NAME];
    raft_text_escape((struct raft_span){name, strnlen(name, RAFT_DISK_CHANGE_NAME)}, shown,
                     sizeof shown);
    raft_text_append(text, bytes, "%s %s", before, shown);
}

static void add_change(const struct raft_disk_change *change, char *text, size_t bytes)
{
#define X(name, word, phrase) phrase,
    static const char *const phrases[] = { "", RAFT_FILE_CALLS(X) };
#undef X
    add_name(phrases[change->call], change->name, text, bytes);
    if (change->new_name[0] != 0) {
        add_name(" to", change->new_name, text, bytes);
    }
    if (change->truncates) {
        raft_text_append(text, bytes, " with O_TRUNC");
    }
}

void raft_disk_moment_text(const struct raft_disk_moment *moment, char *text, size_t bytes)
{
    const struct raft_disk_change *last = &moment->last;
    const struct raft_disk_change *next = &moment->next;
    text[0] = 0;
    if (!has_call(next) && has_call(&moment->waiting)) {
        raft_text_append(text, bytes, "while ");
        add_change(&moment->waiting, text, bytes);
    }
    if (!has_call(next)) {
        return;
    }

    if (has_call(last)) {
        raft_text_append(text, bytes, "after ");
        add_change(last, text, bytes);
        raft_text_append(text, bytes, ", ");
    }

    raft_text_append(text, bytes, "before ");

    const char *file = last->new_name[0] != 0 ? last->new_name : last->name;
    bool is_same_file = has_call(last) && strncmp(file, next->name, sizeof next->name) == 0;
    if (is_same_file && (next->call == RAFT_FILE_WRITE || next->call == RAFT_FILE_SYNC)) {
        bool is_again = last->call == next->call || last->call == RAFT_FILE_SYNC;
        raft_text_append(text, bytes, "its %s%s", is_again ? "next " : "",
                         raft_file_call_word(next->call));
    } else {
        add_change(next, text, bytes);
    }
}

void raft_disk_error_text(const struct raft_disk_change *change, char *text, size_t bytes)
{
    text[0] = 0;
    if (has_call(change)) {
        add_change(change, text, bytes);
    }
    raft_text_join(text, bytes, " ", "fails with EIO");
}
