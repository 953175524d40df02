/* SPDX-License-Identifier: MIT
 *
 * The nodes of a cluster share what they learn about the program's field names (dialect/names.h) in
 * a file beside their folders. A node appends a line before it passes on the message that it has
 * learnt from, so the receiver can read that message in the same way.
 */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "adapter.h"
#include "base/text.h"
#include "shm/event_text.h"

static int file = -1; /* Without it each process learns for itself. */
static off_t taken;   /* bytes of it that were read */

void adapter_follow_names(void)
{
    char text[1024];
    char why[128];
    ssize_t bytes = 0;
    char *end = nullptr;
    while ((bytes = pread(file, text, sizeof text, taken)) > 0 &&
           (end = memchr(text, '\n', (size_t)bytes)) != nullptr) {
        *end = '\0';
        taken += end - text + 1;
        (void)raft_program_names_add(&adapter.names, text, why, sizeof why); /* may be invalid */
    }
}

bool adapter_open_names(const char *fields, char *why, size_t why_bytes)
{
    char path[PATH_MAX + 16];
    const char *slash = strrchr(adapter.common.folder, '/');
    (void)snprintf(path, sizeof path, "%.*slearnt-fields",
                   slash != nullptr ? (int)(slash - adapter.common.folder) + 1 : 0,
                   adapter.common.folder);
    file = open(path, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0600);

    bool is_fine = raft_program_names_add(&adapter.names, fields, why, why_bytes);

    /* A learnt entry_term is dropped: the program may have been edited, and its messages show the
     * place of the term again. They do not show again whether indexes count from 0. */
    char given[RAFT_PROGRAM_LIST_BYTES];
    memcpy(given, adapter.names.list[RAFT_PROGRAM_ENTRY_TERM], sizeof given);
    adapter_follow_names();
    memcpy(adapter.names.list[RAFT_PROGRAM_ENTRY_TERM], given, sizeof given);
    return is_fine;
}

void adapter_take_lesson(struct raft_adapter *common, const struct raft_program_lesson *lesson)
{
    if (lesson->learnt[0] != '\0') {
        (void)dprintf(file, "%s\n", lesson->learnt);
        (void)fdatasync(file); /* After an error only this process knows it. */
    }

    if (lesson->unread != 0) {
        struct raft_shm_event event = {
            .type = RAFT_SHM_EVENT_PROGRAM,
            .node = common->id,
            .program = {.unread = lesson->unread, .hides_leader = lesson->hides_leader}};
        char text[sizeof lesson->text];
        raft_text_escape((struct raft_span){lesson->text, strlen(lesson->text)}, text, sizeof text);
        (void)fprintf(stderr, "n%u: %s (see program_fields)\n", common->id, text);
        raft_shm_event_set_text(&event, text);
        (void)raft_shm_event_write(adapter.shm, adapter.slot, &event);
    }
}
