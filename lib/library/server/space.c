/* SPDX-License-Identifier: MIT */
/* Sets the size of the log's reserve, and reports a full disk with its cause. The "reserve" is disk
 * space that the log allocates in advance, so that data can still be deleted on a full disk. */
#include "server/space.h"

#include <inttypes.h>
#include <sys/param.h>

#include "app/builtin.h"
#include "base/text.h"
#include "log/log_journal.h"
#include "node/native.h"
#include "shm/event_text.h"
#include "shm/node_notes.h"

enum { REMOVAL_BYTES = 256 }; /* on disk, for a command that removes an item of the app */
enum { MEBIBYTE = 1 << 20 };

/* Returns the room for the commands that empty the state, but no more than for a snapshot of it. */
static uint64_t count_removal_room(const struct raft_app *app)
{
    uint64_t bytes = raft_app_items(app) * REMOVAL_BYTES;
    if (bytes == 0) {
        return 0;
    }

    uint64_t state_bytes = raft_app_state_bytes(app);
    return MIN(bytes, state_bytes);
}

void raft_server_set_reserve(struct raft_server *server)
{
    struct raft_log *log = server->options.log;
    raft_log_set_reserve(log, count_removal_room(&server->app.base));

    /* Only a snapshot frees the space of deleted data. Other apps need not know their size. */
    if (server->node->kind != &raft_native_kind || !raft_app_is_builtin(server->options.app)) {
        return;
    }

    bool is_loaded;
    uint64_t bytes = raft_native_snapshot_bytes(server->node, &is_loaded);
    raft_log_set_snapshot_room(log, bytes, is_loaded);

    if (!server->has_warned_of_room && raft_log_lacks_snapshot_room(log)) {
        server->has_warned_of_room = true;
        raft_errors_say(server->errors, RAFT_LINE_NOTICE,
                        "warning: the disk has no room for a snapshot of %" PRIu64
                        " MiB. Writes still work, but if the disk fills up, deleting data may not "
                        "free it. Provide five times the state size plus 100 MiB",
                        (bytes + MEBIBYTE - 1) / MEBIBYTE);
    }
}

static void publish_event(struct raft_server *server, bool is_full, const char *text)
{
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_STORAGE,
                                   .storage.state =
                                       is_full ? RAFT_SHM_STORAGE_FULL : RAFT_SHM_STORAGE_ROOM};
    raft_shm_event_set_text(&event, text);
    (void)raft_server_publish_event(&server->publisher, &event);
}

static void report_full(struct raft_server *server)
{
    char text[RAFT_SHM_TEXT] =
        "no space left on its disk, or ulimit -f is reached: it continues when there is room";
    uint64_t map_bytes = raft_log_short_map_bytes(server->options.log);
    if (map_bytes != 0) {
        raft_text_format(text, sizeof text,
                         "no space left in the %" PRIu64 " MiB that it can map of data.mdb: delete "
                         "data, or raise any ulimit -v and restart it",
                         map_bytes / MEBIBYTE);
    }

    /* Without the note, `status` says that the disk is full. */
    raft_shm_space_write(server->options.shm, server->options.slot, map_bytes != 0 ? text : "");
    raft_errors_handled(server->errors, RAFT_TROUBLE_DISK_FULL, text);
    publish_event(server, true, text);
}

void raft_server_note_space(void *context, enum raft_space space)
{
    struct raft_server *server = context;
    bool is_full = space != RAFT_SPACE_ENOUGH;
    if (is_full && !server->is_disk_full) {
        report_full(server);
    } else if (!is_full && server->is_disk_full) {
        publish_event(server, false, "its disk has room again");
    }

    server->is_disk_full = is_full;
    raft_node_set_space(server->node, space);
}
