/* SPDX-License-Identifier: MIT */
/* Writes events to lock-free rings (layout.h), and reads them in the order of their seq. The seq
 * counts the events of the cluster, an "ordinal" the records of one ring. Each node and the
 * supervisor has its own ring. The "head" of a ring is the ordinal of its next record.
 * `ring` is always the index of a ring, and `cell` points to its memory. */
#include <errno.h>
#include <signal.h>
#include <string.h>

#include "base/assert.h"
#include "shm/event_text.h"
#include "shm/layout.h"
#include "shm/suspend.h"

/* How long readers wait for an event that is being written. A writer needs microseconds, or some
 * tenths of a second under heavy load. A writer that was stopped may never finish. */
#define OVERDUE_NS UINT64_C(1000000000)

/* Replaces the seq in the first word of a record while it is written. It is set before the writer
 * takes a number, so a reader that misses a number knows whether it can still come. */
#define WRITING UINT64_MAX

/* A read that a writer disturbs is repeated at most so often. */
enum { TRIES_MAX = 1000 };

/* The `data` of an event follows its first record in "parts": records with the type PART_TYPE and
 * the same seq. A reader that does not know parts skips them, because their seq is not higher. */
enum { PART_TYPE = 255, PART_BYTES = 144, RECORD_BYTES = offsetof(struct raft_shm_event, data) };
enum { DATA_BYTES = sizeof(struct raft_shm_event_data), PARTS_MAX = DATA_BYTES / PART_BYTES + 1 };

struct part {
    uint64_t seq, real, time;
    uint32_t type;
    raft_id node;
    uint64_t offset; /* in the data */
    unsigned char bytes[PART_BYTES];
};
static_assert(sizeof(struct part) == RECORD_BYTES, "a part fills a record");

static size_t part_bytes(uint64_t offset)
{
    return DATA_BYTES - offset < PART_BYTES ? DATA_BYTES - offset : PART_BYTES;
}

static uint64_t read_first_word(const struct raft_shm_ring_cell *cell, uint64_t ordinal)
{
    return atomic_load_explicit(&cell->records[ordinal % RAFT_SHM_RING_EVENTS][0],
                                memory_order_acquire);
}

static void write_first_word(struct raft_shm_ring_cell *cell, uint64_t ordinal, uint64_t word)
{
    atomic_store_explicit(&cell->records[ordinal % RAFT_SHM_RING_EVENTS][0], word,
                          memory_order_release);
}

/* Returns the seq of a record; 0 if there is none or it is being written. */
static uint64_t read_seq(const struct raft_shm_ring_cell *cell, uint64_t ordinal)
{
    uint64_t seq = read_first_word(cell, ordinal);
    return seq == WRITING ? 0 : seq;
}

/* Returns the head of a ring. Includes a complete event whose writer has not yet moved the head. */
static uint64_t read_head(const struct raft_shm_ring_cell *cell)
{
    uint64_t head = atomic_load_explicit(&cell->head, memory_order_acquire);
    uint64_t newest = head == 0 ? 0 : read_seq(cell, head - 1);
    uint64_t seq = read_seq(cell, head);
    bool is_uncounted = seq > newest; /* Else the record is unused, or left from the last round. */

    for (uint32_t i = 0; is_uncounted && i <= PARTS_MAX && read_seq(cell, head) == seq; i++) {
        head++;
    }
    return head;
}

/* Cuts the data into parts, and leaves out those that are all 0. Returns their number. */
static uint32_t cut_parts(const struct raft_shm_event *event, struct part parts[PARTS_MAX])
{
    static const unsigned char zeros[PART_BYTES];
    const unsigned char *data = (const unsigned char *)&event->data;
    uint32_t count = 0;

    for (size_t offset = 0; offset < DATA_BYTES; offset += PART_BYTES) {
        if (memcmp(data + offset, zeros, part_bytes(offset)) != 0) {
            parts[count] = (struct part){
                .real = event->real, .time = event->time, .type = PART_TYPE, .offset = offset};
            memcpy(parts[count++].bytes, data + offset, part_bytes(offset));
        }
    }

    return count;
}

/* Marks `count` records from the head on as WRITING, oldest first. A killed writer may have left
 * marks or parts of a longer event in the records that follow: sets their first word to 0. */
static void claim_records(struct raft_shm_ring_cell *cell, uint64_t head, uint32_t count)
{
    uint64_t newest = head == 0 ? 0 : read_seq(cell, head - 1);
    for (uint32_t i = 0; i <= PARTS_MAX; i++) {
        if (i < count) {
            write_first_word(cell, head + i, WRITING);
        } else if (read_first_word(cell, head + i) > newest) {
            write_first_word(cell, head + i, 0);
        }
    }
}

/* The parts are published first: an event that can be seen is complete. */
static uint64_t publish(struct raft_shm *shm, uint32_t ring, const struct raft_shm_event *event,
                        uint64_t real, raft_time now)
{
    ASSERT(shm->writable && ring < RAFT_SHM_RINGS);
    struct raft_shm_table *table = shm->table;
    struct raft_shm_ring_cell *cell = &table->rings[ring];
    struct part parts[PARTS_MAX];
    uint64_t head = read_head(cell);

    struct raft_shm_event filled = *event;
    filled.real = real;
    filled.time = now;
    raft_shm_event_text(event, filled.text, sizeof filled.text);
    uint32_t count = 1 + cut_parts(&filled, parts);

    claim_records(cell, head, count);
    atomic_thread_fence(memory_order_release);

    /* If the writer is stopped after it has taken a number, readers count the event as lost. So the
     * contents come first: storing them can cause a page fault, in which a SIGSTOP takes effect. */
    for (uint32_t i = 0; i < count; i++) {
        const unsigned char *record = i > 0 ? (const void *)&parts[i - 1] : &filled;
        raft_shm_words_store(cell->records[(head + i) % RAFT_SHM_RING_EVENTS] + 1,
                             record + sizeof filled.seq, RECORD_BYTES - sizeof filled.seq);
    }

    uint64_t seq = atomic_fetch_add_explicit(&table->header.next_seq, 1, memory_order_acq_rel) + 1;
    for (uint32_t i = count; i-- > 0;) {
        write_first_word(cell, head + i, seq);
    }

    atomic_store_explicit(&cell->head, head + count, memory_order_release);
    raft_shm_ring_now(shm); /* Rings the "bell", which wakes the readers. */
    return seq;
}

bool raft_shm_report_suspend(struct raft_shm *shm, uint32_t ring)
{
    struct raft_shm_event event;
    uint64_t asleep;
    if (!raft_shm_find_suspend(shm, &event, &asleep)) {
        return false;
    }

    /* The header changes last, so that no other writer can skip the report and overtake it. */
    publish(shm, ring, &event, raft_shm_wall_stored(shm), raft_shm_now(shm));
    uint64_t reported = event.suspend.id;
    (void)atomic_compare_exchange_strong(&shm->table->header.asleep, &reported, asleep);
    return true;
}

uint64_t raft_shm_event_write(struct raft_shm *shm, uint32_t ring,
                              const struct raft_shm_event *event)
{
    uint64_t real;
    raft_time now;

    /* The times are read first, so that they include no suspend that is reported later. */
    do {
        real = raft_shm_wall_stored(shm);
        now = raft_shm_now(shm);
    } while (raft_shm_report_suspend(shm, ring));

    return publish(shm, ring, event, real, now);
}

uint64_t raft_shm_seq(const struct raft_shm *shm)
{
    return atomic_load_explicit(&shm->table->header.next_seq, memory_order_acquire);
}

/* The result of one search in all rings. */
struct search_result {
    uint64_t found;       /* lowest seq >= next that can be read; UINT64_MAX = none */
    uint32_t ring;        /* that has it */
    uint64_t ordinal;     /* in this ring */
    bool is_overrun;      /* a ring has overwritten records that may have been >= next */
    uint64_t behind_mask; /* rings without a record >= next */
};

/* Returns the first ordinal whose record has a seq >= next; head if there is none. Records are
 * ascending. The oldest may have been overwritten in the meantime: those count as too low. */
static uint64_t bisect_records(const struct raft_shm_ring_cell *cell, uint64_t head, uint64_t next)
{
    uint64_t newest = read_seq(cell, head - 1);
    uint64_t low = head > RAFT_SHM_RING_EVENTS ? head - RAFT_SHM_RING_EVENTS : 0;
    uint64_t high = head;
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        uint64_t seq = read_seq(cell, middle);

        /* A seq above `newest` is of a record that was overwritten after the head was read. */
        if (seq >= next && seq <= newest) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }

    return low;
}

/* Were the records before this one overwritten? */
static bool is_after_gap(const struct raft_shm_ring_cell *cell, uint64_t head, uint64_t ordinal)
{
    if (ordinal == 0) {
        return false;
    }

    if (head > RAFT_SHM_RING_EVENTS && ordinal <= head - RAFT_SHM_RING_EVENTS) {
        return true;
    }

    uint64_t seq = read_seq(cell, ordinal - 1);
    return seq == 0 || seq > read_seq(cell, head - 1);
}

/* Adds what one ring has to the result. Returns false if it was overwritten during the search. */
static bool search_one_ring(const struct raft_shm *shm, uint32_t ring, uint64_t next,
                            struct search_result *result)
{
    const struct raft_shm_ring_cell *cell = &shm->table->rings[ring];
    uint64_t head = read_head(cell);
    uint64_t newest = head == 0 ? 0 : read_seq(cell, head - 1);
    if (newest < next) {
        result->behind_mask |= UINT64_C(1) << ring;
        return head == 0 || newest != 0; /* newest is 0 if it is being overwritten. */
    }

    uint64_t ordinal = bisect_records(cell, head, next);
    uint64_t seq = ordinal < head ? read_seq(cell, ordinal) : 0;
    if (seq < next || seq > newest) {
        return false;
    }

    result->is_overrun = result->is_overrun || (seq > next && is_after_gap(cell, head, ordinal));
    if (seq < result->found) {
        result->found = seq;
        result->ring = ring;
        result->ordinal = ordinal;
    }

    return true;
}

/* Searches each ring at most TRIES_MAX times. Events that are overwritten faster count as lost. */
static struct search_result search_all_rings(const struct raft_shm *shm, uint64_t next)
{
    struct search_result result = {.found = UINT64_MAX};
    for (uint32_t ring = 0; ring < RAFT_SHM_RINGS; ring++) {
        bool is_searched = false;
        for (uint32_t try = 0; !is_searched && try < TRIES_MAX; try++) {
            is_searched = search_one_ring(shm, ring, next, &result);
        }
    }
    return result;
}

static bool is_process_alive(uint32_t pid)
{
    return pid != 0 && pid <= INT32_MAX && (kill((pid_t)pid, 0) == 0 || errno == EPERM);
}

static bool is_writing(const struct raft_shm *shm, uint32_t ring)
{
    const struct raft_shm_ring_cell *cell = &shm->table->rings[ring];
    return read_first_word(cell, read_head(cell)) == WRITING;
}

static bool is_writer_alive(const struct raft_shm *shm, uint32_t ring)
{
    struct raft_shm_node node;
    struct raft_shm_service service;
    struct raft_shm_cluster cluster;
    if (ring == RAFT_SHM_RING_SUPERVISOR) {
        return raft_shm_cluster_read(shm, &cluster) && is_process_alive(cluster.supervisor_pid);
    }

    return (raft_shm_node_read(shm, ring, &node) && is_process_alive(node.pid)) ||
           (raft_shm_service_read(shm, ring, &service) && is_process_alive(service.pid));
}

/* Is a live process writing an event that may have a lower number than those that can be read? */
static bool is_event_coming(const struct raft_shm *shm, uint64_t behind_mask)
{
    for (uint32_t ring = 0; ring < RAFT_SHM_RINGS; ring++) {
        if (((behind_mask >> ring) & 1) != 0 && is_writing(shm, ring) &&
            is_writer_alive(shm, ring)) {
            return true;
        }
    }
    return false;
}

/* A damaged table may hold any count. */
static void clamp_sides(struct raft_sides *sides)
{
    if (sides->count > RAFT_NODES_MAX || sides->nodes_count > RAFT_NODES_MAX) {
        *sides = (struct raft_sides){.count = 0};
    }
}

/* False if the event was overwritten in the meantime. A writer reaches the first record before the
 * parts, so an unchanged first record proves that the parts were intact too. */
static bool copy_event(const struct raft_shm *shm, const struct search_result *result,
                       struct raft_shm_event *event)
{
    const struct raft_shm_ring_cell *cell = &shm->table->rings[result->ring];
    struct part part;
    raft_shm_words_load(cell->records[result->ordinal % RAFT_SHM_RING_EVENTS], event, RECORD_BYTES);

    memset(&event->data, 0, sizeof event->data);
    for (uint32_t i = 1; i <= PARTS_MAX && read_seq(cell, result->ordinal + i) == result->found;
         i++) {
        raft_shm_words_load(cell->records[(result->ordinal + i) % RAFT_SHM_RING_EVENTS], &part,
                            sizeof part);
        if (part.offset < DATA_BYTES) {
            memcpy((char *)&event->data + part.offset, part.bytes, part_bytes(part.offset));
        }
    }

    atomic_thread_fence(memory_order_acquire);
    event->seq = result->found;
    event->real = raft_shm_wall_load(shm, event->real);

    /* A damaged table may hold texts without an end. */
    event->text[RAFT_SHM_TEXT - 1] = '\0';
    event->data.kind[RAFT_FAULT_KIND - 1] = '\0';
    event->data.detail[RAFT_SHM_DETAIL - 1] = '\0';
    clamp_sides(&event->data.nodes);
    clamp_sides(&event->data.network);

    return read_seq(cell, result->ordinal) == result->found;
}

/* Waits for the bell if a live writer may still publish the missing seq. The first call sets the
 * deadline. Returns false if the event will not come. */
static bool wait_for_missing_seq(const struct raft_shm *shm, const struct search_result *result,
                                 uint32_t bell, uint64_t *deadline)
{
    uint64_t now = raft_shm_boottime();
    if (*deadline == 0) {
        *deadline = now + OVERDUE_NS;
    }

    if (now >= *deadline || !is_event_coming(shm, result->behind_mask)) {
        return false;
    }

    (void)raft_shm_bell_wait(shm, bell, *deadline - now); /* the caller searches again */
    return true;
}

bool raft_shm_event_next(const struct raft_shm *shm, struct raft_shm_cursor *cursor,
                         struct raft_shm_event *event)
{
    uint64_t deadline = 0;
    bool given_up = false; /* on a missing seq: searches once more, then skips it */

    if (cursor->next == 0) {
        cursor->next = 1;
    }

    for (uint32_t try = 0; raft_shm_seq(shm) >= cursor->next && try < TRIES_MAX; try++) {
        uint32_t bell = raft_shm_bell(shm);
        struct search_result result = search_all_rings(shm, cursor->next);
        if (result.found == UINT64_MAX) {
            return false;
        }

        /* The wanted seq is missing, but not overwritten: its writer is still busy, or was killed.
         * A killed writer has published nothing. The event of a stopped one counts as lost. */
        if (result.found > cursor->next && !result.is_overrun && !given_up) {
            given_up = !wait_for_missing_seq(shm, &result, bell, &deadline);
            continue;
        }

        if (!copy_event(shm, &result, event)) {
            continue;
        }

        /* Skipped numbers are lost events if they were overwritten, or if their writer still lives.
         * A killed writer's number never was an event. */
        bool is_lost = result.is_overrun || (given_up && is_event_coming(shm, result.behind_mask));
        if (is_lost) {
            cursor->lost += result.found - cursor->next;
        }

        cursor->next = result.found + 1;
        if (event->type != PART_TYPE) {
            return true;
        }

        cursor->lost++; /* Its first record is overwritten. */
    }
    return false;
}
