/* SPDX-License-Identifier: MIT
 *
 * Decides how large the reserve of a log is (log_journal.h), and allocates it.
 */
#include <sys/param.h>

#include "log/image.h"
#include "log/log_journal.h"

/* Parts of the reserve. A leader may have FLIGHT_BYTES of entries under way when it learns of a
 * full disk; a smaller log reserves only its own size for them. A log that has lacked its reserve
 * needs MARGIN_BYTES more, so that its state does not change with each write. */
enum { BASE_BYTES = 512 * 1024, FLIGHT_BYTES = 16 * 1024 * 1024, MARGIN_BYTES = 256 * 1024 };

void raft_log_set_reserve(struct raft_log *log, uint64_t app_bytes)
{
    struct raft_log_journal *self = raft_log_journal_find(log);
    if (self != nullptr) {
        atomic_store_explicit(&self->app_bytes, app_bytes, memory_order_relaxed);
    }
}

void raft_log_set_snapshot_room(struct raft_log *log, uint64_t bytes, bool is_loaded)
{
    struct raft_log_journal *self = raft_log_journal_find(log);
    if (self != nullptr) {
        atomic_store_explicit(&self->snapshot_bytes, bytes, memory_order_relaxed);
        atomic_store_explicit(&self->is_state_loaded, is_loaded, memory_order_release);
    }
}

bool raft_log_lacks_reserve(struct raft_log *log)
{
    const struct raft_log_journal *self = raft_log_journal_find(log);
    return self != nullptr && self->lacks_reserve;
}

bool raft_log_lacks_snapshot_room(struct raft_log *log)
{
    const struct raft_log_journal *self = raft_log_journal_find(log);
    return self != nullptr && self->lacks_snapshot_room;
}

uint64_t raft_log_short_map_bytes(struct raft_log *log)
{
    const struct raft_log_journal *self = raft_log_journal_find(log);
    return self != nullptr ? raft_table_short_map_bytes(self->store->table) : 0;
}

/* Returns the disk space that the next snapshot still needs. One that is being written uses the
 * reserve, so its stored part does not count again. */
static uint64_t count_snapshot_room(const struct raft_log_journal *self)
{
    uint64_t bytes = self->snapshot_bytes;
    uint64_t stored = raft_store_count_prepared(self->store, self->summary.snapshot.index);
    bytes -= MIN(bytes, stored);

    /* Each piece of an image takes one page more than its bytes. */
    uint64_t piece_pages = RAFT_IMAGE_PIECE_BYTES / raft_table_page_bytes(self->store->table);
    return bytes + bytes / piece_pages;
}

uint64_t raft_log_journal_copy_room(const struct raft_log_journal *self)
{
    return BASE_BYTES + (self->store->had_snapshot_room ? self->snapshot_bytes : 0);
}

/* Allocates room for the frames of the journal, the writes under way, and `bytes` more. */
static bool keep_room(const struct raft_log_journal *self, uint64_t bytes)
{
    uint64_t frames = MIN(self->uncopied_bytes, FLIGHT_BYTES);
    bytes += self->uncopied_bytes + frames + BASE_BYTES;
    if (self->lacks_reserve) {
        bytes += MARGIN_BYTES;
    }
    return raft_table_keep_room(self->store->table, bytes, FLIGHT_BYTES - frames);
}

void raft_log_journal_keep_reserve(struct raft_log_journal *self)
{
    struct raft_store *store = self->store;

    /* The flag is read before the size, because the setter writes it last. If it is true, the size
     * is that of the whole state. */
    const bool is_state_loaded = self->is_state_loaded; /* first: the size is then as new */

    /* No room for a snapshot is wanted, so the reserve needs only what the app has asked for. */
    if (self->snapshot_bytes == 0) {
        self->lacks_reserve = !keep_room(self, self->app_bytes);
        return;
    }

    const uint64_t room = count_snapshot_room(self);
    if (store->had_snapshot_room) {
        self->lacks_reserve = !keep_room(self, room);
        return;
    }

    /* A store that has never had this room goes on without it. It has had the room only if that
     * was for the whole state: not for a part that is loaded, nor for the rest of a snapshot. */
    const bool has_room = keep_room(self, room);
    if (is_state_loaded && room >= self->snapshot_bytes) {
        store->had_snapshot_room = has_room;
        self->lacks_snapshot_room = !has_room;
    }
    self->lacks_reserve = !has_room && !keep_room(self, self->app_bytes);
}
