/* SPDX-License-Identifier: MIT */
/* Requests the list in a thread, while the main thread goes on watching the cluster. */
#include "chaos/clients/listed.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "chaos/clients/lost_writes.h"
#include "chaos/waiting.h"
#include "chaos/watch.h"
#include "data/ask.h"
#include "data/client_keys.h"
#include "spec/recipe_order.h"

enum {
    PUT_MS = 15 * 1000,
    LIST_MS = RAFT_RECIPE_LIST_MS + 5000, /* The node gives up first, and says why. */
    PAUSE_MS = 500
};

struct listed_values {
    uint64_t *values;
    size_t count;
    size_t capacity;
};

/* Only the thread uses it until is_done is set. Times are those of raft_clock_ms(). */
struct list_reader {
    struct read_back plan; /* the writes, the nodes and the time limits */
    struct client_pool pool;
    struct client_keys keys;
    struct listed_values markers;
    bool is_trial;     /* the thread makes the write that it looks for */
    uint32_t position; /* of the node to ask */
    uint64_t end_ms;   /* no request begins after it */
    bool has_missed;   /* a list that counts has lacked a write */
    bool may_be_held;  /* an unanswered request may still hold some values */
    struct chaos_list result;
    atomic_bool is_done;
};

static int compare_values(const void *left, const void *right)
{
    uint64_t a = *(const uint64_t *)left;
    uint64_t b = *(const uint64_t *)right;
    return (a > b) - (a < b);
}

static void add_value(struct listed_values *list, uint64_t value)
{
    list->values = raft_array_reserve(list->values, &list->capacity, list->count + 1, sizeof value);
    list->values[list->count++] = value;
}

/* Returns the numbers in ascending order. Each value ends with a NUL, and those that are not
 * numbers come from other clients. */
static struct listed_values parse_values(const char *at, const char *end)
{
    struct listed_values list = {.count = 0};
    list.values = raft_array_reserve(nullptr, &list.capacity, 1, sizeof *list.values);

    for (const char *nul; (nul = memchr(at, 0, (size_t)(end - at))) != nullptr; at = nul + 1) {
        uint64_t value = 0;
        if (raft_text_number(at, &value)) {
            add_value(&list, value);
        }
    }

    qsort(list.values, list.count, sizeof *list.values, compare_values);
    return list;
}

static const uint64_t *find_value(const struct listed_values *list, uint64_t value)
{
    return bsearch(&value, list->values, list->count, sizeof value, compare_values);
}

static bool has_twin(const struct listed_values *list, const uint64_t *at)
{
    return (at > list->values && at[-1] == *at) ||
           (at + 1 < list->values + list->count && at[1] == *at);
}

static raft_id find_node(const struct list_reader *reader)
{
    return reader->plan.nodes.ids[reader->position % reader->plan.nodes.count];
}

static bool may_go_on(const struct list_reader *reader)
{
    return !reader->pool.is_over && raft_clock_ms() < reader->end_ms;
}

static void turn_to_next_node(struct list_reader *reader)
{
    reader->position++;
    (void)poll(nullptr, 0, PAUSE_MS); /* A short pause does no harm. */
}

static void note_failure(struct list_reader *reader, const char *what, const char *said)
{
    char shown[CLIENT_SAID_BYTES];
    raft_text_escape(ask_span(said), shown, sizeof shown);
    raft_text_format(reader->result.doubt, sizeof reader->result.doubt, "%s (%s)", what, shown);
}

/* Writes new values until one is acknowledged, and returns that one; 0 = none was. */
static uint64_t write_value(struct client_thread *self)
{
    struct list_reader *reader = self->pool->context;
    for (; may_go_on(reader); turn_to_next_node(reader)) {
        uint64_t key = client_keys_next(self->pool->call, &reader->keys);
        struct client_request put = {
            .facts = {.action = RAFT_HISTORY_PUT, .object = key, .argument = key},
            .node = find_node(reader)};

        char said[CLIENT_SAID_BYTES];
        if (client_request_run(&put, self->client, PUT_MS, said)) {
            return key;
        }
        note_failure(reader, "no put succeeded before the list", said);
    }
    return 0;
}

/* False: there is no complete list. It is sent like a write, so that it runs at most once. */
static bool request_list(struct client_thread *self, struct listed_values *list)
{
    struct list_reader *reader = self->pool->context;
    const struct raft_client_target target = {.only = find_node(reader), .timeout_ms = LIST_MS};
    uint8_t bytes[RAFT_RECIPE_ORDER_BYTES];
    const struct raft_recipe_order order = {.step = RAFT_RECIPE_ORDER_LIST};
    struct raft_client_answer answer;
    ask_send(self->client, raft_recipe_order_encode(order, bytes), RAFT_READ_NOT, &target, &answer);

    const char *result = answer.result.data;
    if (answer.outcome != RAFT_CLIENT_OK || answer.result.bytes == 0 || result[0] != RAFT_KV_OK) {
        reader->may_be_held |= answer.outcome == RAFT_CLIENT_UNKNOWN;

        char said[CLIENT_SAID_BYTES];
        client_request_describe(said, false, &answer);
        note_failure(reader, "the list failed or was incomplete", said);
        return false;
    }

    *list = parse_values(result + 1, result + answer.result.bytes);
    return true;
}

/* Takes a list that counts. Returns whether it has ended the check. */
static bool judge_list(struct list_reader *reader, const struct listed_values *list)
{
    struct raft_acked *acked = reader->plan.acked;
    bool is_proof = reader->has_missed && !reader->may_be_held;
    reader->result.duplicated = 0;

    for (size_t i = 0; i < acked->count; i++) {
        struct raft_acked_write *write = &acked->writes[i];
        const uint64_t *found = find_value(list, write->value);
        if (found != nullptr && has_twin(list, found)) {
            reader->result.duplicated++;
        }

        if (write->state == RAFT_ACKED_UNREAD && (found != nullptr || is_proof)) {
            raft_acked_note(acked, write, 0, found != nullptr ? *found : 0);
        }
    }

    if (raft_acked_count(acked, RAFT_ACKED_UNREAD) == 0) {
        reader->result.doubt[0] = 0;
        return true;
    }

    raft_text_format(reader->result.doubt, sizeof reader->result.doubt,
                     "the list lacks them, but an earlier request for it may still hold them");
    if (!reader->has_missed) {
        reader->has_missed = true;
        reader->end_ms = raft_clock_ms() + reader->plan.settle_ms + reader->plan.stall_ms;
    }
    return false;
}

static bool write_marker(struct client_thread *self)
{
    struct list_reader *reader = self->pool->context;
    uint64_t marker = write_value(self);
    if (marker != 0) {
        add_value(&reader->markers, marker);
    }
    return marker != 0;
}

static bool has_marker(const struct list_reader *reader, const struct listed_values *list)
{
    for (size_t i = 0; i < reader->markers.count; i++) {
        if (find_value(list, reader->markers.values[i]) != nullptr) {
            return true;
        }
    }
    return false;
}

/* Returns whether the check has ended. */
static bool try_list(struct client_thread *self)
{
    struct list_reader *reader = self->pool->context;
    struct listed_values list;
    if (!request_list(self, &list)) {
        return false;
    }

    bool has_ended = false;
    if (has_marker(reader, &list)) {
        has_ended = judge_list(reader, &list);
    } else {
        raft_text_format(reader->result.doubt, sizeof reader->result.doubt,
                         "the list of n%u lacks the newest write, so it may be stale or truncated",
                         find_node(reader));
        has_ended = !write_marker(self); /* The server may have lost the marker itself. */
    }

    free(list.values);
    return has_ended;
}

static void request_lists(struct client_thread *self)
{
    struct list_reader *reader = self->pool->context;
    reader->end_ms = raft_clock_ms() + reader->plan.stall_ms;

    for (uint64_t due_ms = 0; may_go_on(reader); turn_to_next_node(reader)) {
        if (raft_clock_ms() < due_ms) {
            continue;
        }
        if (try_list(self)) {
            return;
        }

        /* The next list may accuse, so the queue gets time to take back what it has delivered. */
        if (reader->has_missed) {
            due_ms = raft_clock_ms() + reader->plan.settle_ms;
        }
    }
}

static void read_lists(struct client_thread *self)
{
    struct list_reader *reader = self->pool->context;
    uint64_t value = reader->is_trial ? write_value(self) : 0;
    if (value != 0) {
        raft_acked_add(reader->plan.acked, &(struct raft_acked_write){value, .value = value});
    }

    if (write_marker(self)) {
        request_lists(self);
    }

    free(reader->markers.values);
    reader->is_done = true;
}

/* Looks the writes up, and fills chaos->list. Returns the exit code of the checks. */
static int look_up(struct chaos *chaos, struct raft_acked *acked, bool is_trial)
{
    struct list_reader reader = {.plan = chaos_writes_plan_reads(chaos, acked),
                                 .is_trial = is_trial,
                                 .end_ms = raft_clock_ms() + chaos_patience_ms(chaos),
                                 .result = {.doubt = "the run ended before a list was read"}};
    reader.position = read_back_find_leader(&reader.plan);

    client_pool_open(chaos->call, &reader.pool, 1, &reader);
    client_pool_start(&reader.pool, 1, read_lists);

    int code = EXIT_DONE;
    struct chaos_waiting waiting = chaos_waiting_begin(chaos, "a list of the acknowledged writes");
    while (chaos_goes_on(chaos, code) && !reader.is_done) {
        chaos_waiting_announce(chaos, &waiting, 0);
        code = chaos_watch(chaos);
    }

    client_pool_close(&reader.pool);
    chaos->list = reader.result;
    return code;
}

int chaos_list_try(struct chaos *chaos)
{
    struct raft_acked acked = {.count = 0};
    int code = look_up(chaos, &acked, true);
    const struct read_back_counts counts = read_back_count(&acked);
    bool has_written = acked.count > 0;
    raft_acked_finish(&acked);

    const struct chaos_list tried = chaos->list;
    chaos->list = (struct chaos_list){.duplicated = 0};
    if (!chaos_goes_on(chaos, code) || counts.kept > 0) {
        return code;
    }

    undo_guard_end(&chaos->guard);
    if (counts.lost > 0) {
        fatal(chaos->call, EXIT_USAGE,
              "no fault was injected, because the list shows only the second of two writes: "
              "either a put or list rule in the recipe is wrong, or the server is failing "
              "(raftctl help recipes)");
    }
    fatal(chaos->call, EXIT_INCONCLUSIVE,
          "no fault was injected, because writes cannot be checked: %s; %s", tried.doubt,
          has_written ? CHAOS_LIST_ADVICE : "check the recipe's put step with raftctl put");
}

int chaos_list_check(struct chaos *chaos)
{
    chaos_writers_stop(&chaos->writers);
    int code = look_up(chaos, &chaos->writers.acked, false);

    chaos->acked = read_back_count(&chaos->writers.acked);
    chaos->answered[RAFT_HISTORY_PUT] = chaos->acked.kept + chaos->acked.lost;
    return chaos_writes_conclude(chaos, code);
}
