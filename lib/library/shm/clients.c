/* SPDX-License-Identifier: MIT
 *
 * A client is stored as a service record with a name and no id. Older programs take its slot for a
 * free one.
 *
 * A subscription is a read lock on the file of the table, far beyond its end. Each byte there
 * stands for a nanosecond, and the lock covers all times that the subscriber has not confirmed. A
 * host of a client locks the byte of its pid, in a range for each slot.
 */
#include "shm/clients.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "shm/layout.h"

#define HOSTS_OFFSET (INT64_C(1) << 46)
#define HOSTS_RANGE  (INT64_C(1) << 32)
#define TIMES_OFFSET (INT64_C(1) << 48)

enum { SUBSCRIBERS_TIMEOUT_MS = 2000 };

static_assert((int)RAFT_FAULT_CLIENT_NAME == (int)RAFT_SHM_NAME, "a name is copied whole");

/* What the table's file stores about a client. */
struct client_room {
    struct raft_shm_client_contacts contacts;
    uint8_t has_proxy;
    uint8_t is_runner;
    enum raft_shm_standing standing; /* of a needed node */
    struct raft_shm_client_activities activities;
    struct raft_link_queue queues[2 * RAFT_NODES_MAX]; /* see find_queue() */
    uint8_t was_broken;                                /* a needed node */
    raft_time hosted; /* when a process of `exec` last began or ended */
};

void raft_shm_client_add(struct raft_shm *shm, uint32_t slot, const char *name)
{
    static const struct client_room none;
    struct raft_shm_service record = {.exit_code = -1};
    (void)snprintf(record.name, sizeof record.name, "%s", name);
    raft_shm_client_room_write(shm, slot, 0, &none, sizeof none); /* A node may have used it. */
    raft_shm_service_write(shm, slot, &record);
}

void raft_shm_clients_read(const struct raft_shm *shm, struct raft_fault_clients *clients)
{
    memset(clients, 0, sizeof *clients);
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        struct raft_shm_service record;
        if (raft_shm_service_read(shm, slot, &record) && record.id == 0 && record.name[0] != '\0') {
            clients->slots |= UINT64_C(1) << slot;
            memcpy(clients->names[slot], record.name, sizeof record.name);
        }
    }
}

void raft_shm_client_note_contact(const struct raft_shm *shm, uint32_t slot, uint32_t node_slot,
                                  enum raft_shm_contact_kind kind, struct raft_shm_contact contact)
{
    size_t index = (size_t)node_slot * RAFT_SHM_CONTACT_KINDS + kind;
    raft_shm_client_room_write(shm, slot, index * sizeof contact, &contact, sizeof contact);
}

uint64_t raft_shm_client_contacted(const struct raft_shm *shm, uint32_t slot,
                                   const raft_id ids[RAFT_NODES_MAX],
                                   enum raft_shm_contact_kind kind, uint64_t fault_id)
{
    struct raft_shm_client_contacts contacts;
    raft_shm_client_room_read(shm, slot, &contacts, sizeof contacts);

    /* A needed node has no id in this table, and never leaves its slot. */
    struct raft_fault_clients clients;
    raft_shm_clients_read(shm, &clients);
    uint64_t needed = raft_fault_clients_take_needed(&clients).slots;

    uint64_t slots = 0;
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        const struct raft_shm_contact *contact = &contacts.with[i][kind];
        bool is_present = contact->node == ids[i] || (needed >> i & 1) != 0;
        if (is_present && contact->next_fault > fault_id) {
            slots |= UINT64_C(1) << i;
        }
    }
    return slots;
}

bool raft_shm_clients_have_contact(const struct raft_shm *shm)
{
    struct raft_fault_clients clients;
    raft_shm_clients_read(shm, &clients);
    (void)raft_fault_clients_take_needed(&clients);

    bool has_contact = false;
    for (uint64_t left = clients.slots; left != 0; left &= left - 1) {
        struct raft_shm_client_contacts contacts;
        raft_shm_client_room_read(shm, (uint32_t)__builtin_ctzll(left), &contacts, sizeof contacts);
        for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
            has_contact |= contacts.with[i][RAFT_SHM_CONTACT_TCP].node != 0;
            has_contact |= contacts.with[i][RAFT_SHM_CONTACT_OTHER].node != 0;
        }
    }
    return has_contact;
}

void raft_shm_client_note_activity(const struct raft_shm *shm, uint32_t slot, uint32_t position,
                                   enum raft_shm_activity activity, uint32_t fault_id)
{
    size_t index = (size_t)position * RAFT_SHM_ACTIVITY_KINDS + activity;
    size_t offset = offsetof(struct client_room, activities) + index * sizeof fault_id;
    raft_shm_client_room_write(shm, slot, offset, &fault_id, sizeof fault_id);
}

bool raft_shm_client_has_activity(const struct raft_shm *shm, uint32_t slot,
                                  enum raft_shm_activity activity, uint64_t fault_id)
{
    struct client_room room;
    raft_shm_client_room_read(shm, slot, &room, sizeof room);

    for (uint32_t position = 0; position < RAFT_FAULTS_MAX; position++) {
        if (room.activities.during[position][activity] == fault_id) {
            return true;
        }
    }
    return false;
}

static size_t find_queue(uint32_t slot, uint32_t from, uint32_t to)
{
    return from == slot ? to : RAFT_NODES_MAX + from;
}

struct raft_link_queue raft_shm_client_read_queue(const struct raft_shm *shm, uint32_t slot,
                                                  uint32_t from, uint32_t to)
{
    struct client_room room;
    raft_shm_client_room_read(shm, slot, &room, sizeof room);
    return room.queues[find_queue(slot, from, to)];
}

void raft_shm_client_write_queue(const struct raft_shm *shm, uint32_t slot, uint32_t from,
                                 uint32_t to, const struct raft_link_queue *queue)
{
    size_t offset =
        offsetof(struct client_room, queues) + find_queue(slot, from, to) * sizeof *queue;
    raft_shm_client_room_write(shm, slot, offset, queue, sizeof *queue);
}

void raft_shm_client_note_proxy(const struct raft_shm *shm, uint32_t slot)
{
    const uint8_t has_proxy = 1;
    raft_shm_client_room_write(shm, slot, offsetof(struct client_room, has_proxy), &has_proxy,
                               sizeof has_proxy);
}

bool raft_shm_client_has_proxy(const struct raft_shm *shm, uint32_t slot)
{
    struct client_room room;
    raft_shm_client_room_read(shm, slot, &room, sizeof room);
    return room.has_proxy != 0;
}

void raft_shm_client_note_runner(const struct raft_shm *shm, uint32_t slot)
{
    const uint8_t is_runner = 1;
    raft_shm_client_room_write(shm, slot, offsetof(struct client_room, is_runner), &is_runner,
                               sizeof is_runner);
}

bool raft_shm_client_is_runner(const struct raft_shm *shm, uint32_t slot)
{
    struct client_room room;
    raft_shm_client_room_read(shm, slot, &room, sizeof room);
    return room.is_runner != 0;
}

void raft_shm_needed_note_standing(const struct raft_shm *shm, uint32_t slot,
                                   enum raft_shm_standing standing)
{
    raft_shm_client_room_write(shm, slot, offsetof(struct client_room, standing), &standing,
                               sizeof standing);
}

enum raft_shm_standing raft_shm_needed_standing(const struct raft_shm *shm, uint32_t slot)
{
    struct client_room room;
    raft_shm_client_room_read(shm, slot, &room, sizeof room);

    return room.standing;
}

void raft_shm_needed_note_broken(const struct raft_shm *shm, uint32_t slot)
{
    const uint8_t was_broken = 1;
    raft_shm_client_room_write(shm, slot, offsetof(struct client_room, was_broken), &was_broken,
                               sizeof was_broken);
}

bool raft_shm_needed_was_broken(const struct raft_shm *shm, uint32_t slot)
{
    struct client_room room;
    raft_shm_client_room_read(shm, slot, &room, sizeof room);
    return room.was_broken != 0;
}

void raft_shm_client_note_host(const struct raft_shm *shm, uint32_t slot, bool is_host)
{
    raft_time now = raft_shm_now(shm);
    raft_shm_client_room_write(shm, slot, offsetof(struct client_room, hosted), &now, sizeof now);

    struct flock lock = {.l_type = is_host ? F_RDLCK : F_UNLCK,
                         .l_start = HOSTS_OFFSET + slot * HOSTS_RANGE + getpid(),
                         .l_len = 1};
    (void)fcntl(shm->fd, F_OFD_SETLK, &lock); /* Without it, the client counts as not running. */
}

uint32_t raft_shm_client_next_host(const struct raft_shm *shm, uint32_t slot, uint32_t after)
{
    const off_t range = HOSTS_OFFSET + slot * HOSTS_RANGE;
    const off_t first = range + after + 1;
    uint32_t lowest = 0;

    /* The kernel names any one of the locks, so the search goes on below it. */
    for (off_t end = range + HOSTS_RANGE; end > first; end = range + lowest) {
        struct flock lock = {.l_type = F_WRLCK, .l_start = first, .l_len = end - first};
        if (fcntl(shm->fd, F_OFD_GETLK, &lock) != 0 || lock.l_type == F_UNLCK ||
            lock.l_start < first) {
            break;
        }
        lowest = (uint32_t)(lock.l_start - range);
    }
    return lowest;
}

bool raft_shm_client_was_hosted(const struct raft_shm *shm, uint32_t slot, raft_time since)
{
    /* A host writes the time before it releases its lock. */
    if (raft_shm_client_next_host(shm, slot, 0) != 0) {
        return true;
    }

    struct client_room room;
    raft_shm_client_room_read(shm, slot, &room, sizeof room);
    return room.hosted >= since;
}

const char *raft_shm_client_act_name(uint64_t act)
{
    static const char *const names[] = {[RAFT_SHM_CLIENT_SIGNALLED] = "signalled",
                                        [RAFT_SHM_CLIENT_KILLED] = "killed",
                                        [RAFT_SHM_CLIENT_STOPPED] = "stopped",
                                        [RAFT_SHM_CLIENT_PAUSED] = "paused",
                                        [RAFT_SHM_CLIENT_RESUMED] = "resumed"};
    return names[act < sizeof names / sizeof names[0] ? act : RAFT_SHM_CLIENT_SIGNALLED];
}

/* Locks or unlocks the times before this one; 0 = all times. Without locks no command waits. */
static void lock_times(const struct raft_shm *shm, short type, uint64_t before_ns)
{
    struct flock lock = {.l_type = type, .l_start = TIMES_OFFSET, .l_len = (off_t)before_ns};
    (void)fcntl(shm->fd, F_OFD_SETLK, &lock);
}

void raft_shm_faults_subscribe(const struct raft_shm *shm)
{
    lock_times(shm, F_RDLCK, 0);
}

void raft_shm_faults_unsubscribe(const struct raft_shm *shm)
{
    lock_times(shm, F_UNLCK, 0);
}

void raft_shm_faults_confirm(const struct raft_shm *shm, uint64_t before_ns)
{
    lock_times(shm, F_UNLCK, before_ns);
}

static bool is_confirmed(const struct raft_shm *shm, uint64_t before_ns)
{
    struct flock lock = {.l_type = F_WRLCK, .l_start = TIMES_OFFSET, .l_len = (off_t)before_ns};

    /* No read lock covers these times if a write lock on them would be granted. An error counts as
     * confirmed, so that the caller does not wait for ever. */
    return fcntl(shm->fd, F_OFD_GETLK, &lock) != 0 || lock.l_type == F_UNLCK;
}

void raft_shm_faults_await_subscribers(const struct raft_shm *shm)
{
    uint64_t now_ns = raft_clock_ns();
    uint64_t end_ms = raft_clock_ms() + SUBSCRIBERS_TIMEOUT_MS;

    /* A wait for a lock has no time limit, so this polls. */
    while (!is_confirmed(shm, now_ns) && raft_clock_ms() < end_ms) {
        (void)poll(nullptr, 0, 1);
    }
}

void raft_shm_power_set(struct raft_shm *shm, uint32_t slot, bool has_power)
{
    ASSERT(shm->writable && slot < RAFT_NODES_MAX);
    if (has_power) {
        atomic_fetch_and(&shm->table->without_power, ~(UINT64_C(1) << slot));
    } else {
        atomic_fetch_or(&shm->table->without_power, UINT64_C(1) << slot);
    }
}

bool raft_shm_has_power(const struct raft_shm *shm, uint32_t slot)
{
    return (atomic_load(&shm->table->without_power) >> slot & 1) == 0;
}

void raft_shm_reset_announce(struct raft_shm *shm)
{
    ASSERT(shm->writable);
    atomic_store(&shm->table->reset_after, raft_shm_pair_epoch(&shm->table->faults.pair));
}

bool raft_shm_has_reset(const struct raft_shm *shm, uint64_t epoch)
{
    return epoch != 0 && atomic_load(&shm->table->reset_after) >= epoch;
}
