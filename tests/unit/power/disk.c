/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "power.h"

enum { PAGE_BYTES = 4096, SYNCS_A_BUG = 16 };

/* A file and what a power cut leaves of it. */
struct file {
    char name[POWER_NAME_BYTES];
    char durable_name[POWER_NAME_BYTES]; /* "" = the file may be missing */
    uint8_t *bytes;                      /* what is durable */
    size_t size;
    size_t room;
    const struct power_event **pending; /* changes since then */
    size_t pending_count;
    size_t pending_room;
};

struct power_disk {
    const struct power_record *record;
    enum power_bug bug;
    struct raft_random *random;
    size_t next; /* event */
    uint64_t acknowledged;
    uint32_t syncs;
    struct file files[POWER_FILES];
    uint8_t *zeros; /* room for the copy of a file; new memory for each cut is slow */
    size_t zeros_room;
};

struct power_disk *power_disk_create(const struct power_record *record, enum power_bug bug,
                                     struct raft_random *random)
{
    struct power_disk *disk = calloc(1, sizeof *disk);
    ASSERT(disk != nullptr);
    disk->record = record;
    disk->bug = bug;
    disk->random = random;
    return disk;
}

void power_disk_free(struct power_disk *disk)
{
    for (uint32_t i = 0; i < POWER_FILES; i++) {
        free(disk->files[i].bytes);
        free(disk->files[i].pending);
    }
    free(disk->zeros);
    free(disk);
}

static void make_size(struct file *file, size_t size)
{
    file->bytes = raft_array_reserve(file->bytes, &file->room, size, 1);
    file->size = MAX(file->size, size);
}

/* Applies a write completely, or each of its sectors with a probability of one half. */
static void apply_event(struct file *file, const struct power_event *event,
                        struct raft_random *torn)
{
    if (event->type == POWER_RESIZE) {
        make_size(file, event->number);
        return;
    }
    make_size(file, event->number + event->bytes);
    for (size_t done = 0; done < event->bytes;) {
        uint64_t at = event->number + done;
        size_t sector = POWER_SECTOR_BYTES - at % POWER_SECTOR_BYTES;
        size_t part = sector < event->bytes - done ? sector : event->bytes - done;
        if (torn == nullptr || raft_random_below(torn, 2) == 0) {
            memcpy(file->bytes + at, event->data + done, part);
        }
        done += part;
    }
}

static void apply_rest(struct file *file, enum power_rest rest, struct raft_random *random)
{
    for (size_t i = 0; i < file->pending_count; i++) {
        uint64_t luck = rest == POWER_REST_TORN ? raft_random_below(random, 3) : 2;
        if (rest != POWER_REST_LOST && luck > 0) {
            apply_event(file, file->pending[i], luck == 1 ? random : nullptr);
        }
    }
}

static bool is_sync_ignored(struct power_disk *disk, const struct file *file)
{
    if (disk->bug == POWER_BUG_NOSYNC) {
        return strcmp(file->name, "data.mdb") == 0;
    }
    return disk->bug == POWER_BUG_SKIPPED_SYNC && strcmp(file->name, "journal") == 0 &&
           ++disk->syncs % SYNCS_A_BUG == 0;
}

static void add_pending(struct file *file, const struct power_event *event)
{
    file->pending = raft_array_reserve(file->pending, &file->pending_room, file->pending_count + 1,
                                       sizeof(struct power_event *));
    file->pending[file->pending_count++] = event;
}

bool power_disk_step(struct power_disk *disk)
{
    if (disk->next == disk->record->count) {
        return false;
    }
    const struct power_event *event = &disk->record->events[disk->next++];
    struct file *file = &disk->files[event->file];
    switch (event->type) {
    case POWER_WRITE:
    case POWER_RESIZE:
        if (event->is_synced && !is_sync_ignored(disk, file)) {
            apply_event(file, event, nullptr);
        } else {
            add_pending(file, event);
        }
        break;
    case POWER_SYNC:
    case POWER_SYNC_LOST:
        if (event->type == POWER_SYNC_LOST || !is_sync_ignored(disk, file)) {
            apply_rest(file, event->type == POWER_SYNC ? POWER_REST_KEPT : POWER_REST_TORN,
                       disk->random);
            file->pending_count = 0;
        }
        break;
    case POWER_NAME:
        for (uint32_t i = 0; i < POWER_FILES; i++) { /* It replaces another file. */
            if (strcmp(disk->files[i].name, (char *)event->data) == 0) {
                disk->files[i].name[0] = '\0';
            }
        }
        (void)snprintf(file->name, sizeof file->name, "%s", (char *)event->data);
        break;
    case POWER_SYNC_NAMES:
        for (uint32_t i = 0; i < POWER_FILES; i++) {
            memcpy(disk->files[i].durable_name, disk->files[i].name, POWER_NAME_BYTES);
        }
        break;
    case POWER_ACKNOWLEDGE:
        disk->acknowledged = event->number;
        break;
    }
    return true;
}

uint64_t power_disk_acknowledged(const struct power_disk *disk)
{
    return disk->acknowledged;
}

/* Writes the pages that are not zero. */
static void write_file(const struct file *file, const char *directory, const char *name)
{
    static const uint8_t zeros[PAGE_BYTES];
    char path[256];
    (void)snprintf(path, sizeof path, "%s/%s", directory, name);
    int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    ASSERT(fd >= 0 && ftruncate(fd, (off_t)file->size) == 0);
    for (size_t at = 0; at < file->size; at += PAGE_BYTES) {
        size_t bytes = file->size - at < PAGE_BYTES ? file->size - at : PAGE_BYTES;
        if (memcmp(file->bytes + at, zeros, bytes) != 0) {
            ssize_t written = pwrite(fd, file->bytes + at, bytes, (off_t)at);
            ASSERT(written == (ssize_t)bytes);
        }
    }
    (void)close(fd);
}

void power_disk_cut(struct power_disk *disk, enum power_rest rest, const char *directory)
{
    bool is_renamed = rest == POWER_REST_KEPT ||
                      (rest == POWER_REST_TORN && raft_random_below(disk->random, 2) == 0);
    for (uint32_t i = 0; i < POWER_FILES; i++) {
        const struct file *file = &disk->files[i];
        const char *name = is_renamed ? file->name : file->durable_name;
        if (name[0] == '\0') {
            continue;
        }
        struct file left = {.size = file->size, .room = disk->zeros_room};
        left.bytes = raft_array_reserve(disk->zeros, &left.room, file->size + 1, 1);
        memcpy(left.bytes, file->bytes != nullptr ? file->bytes : left.bytes, file->size);
        left.pending = file->pending;
        left.pending_count = file->pending_count;
        apply_rest(&left, rest, disk->random);
        write_file(&left, directory, name);
        disk->zeros = memset(left.bytes, 0, left.size);
        disk->zeros_room = left.room;
    }
}
