/* SPDX-License-Identifier: MIT
 *
 * The kind of node (node/kind.h) that is a user's program in virtual time. The program runs only
 * when it gets a "turn" (virtual/virtual.h). Lines for its stdin wait in a queue, and a turn passes
 * at most one of them. Afterwards its output goes to the adapter, which reads its state from it.
 *
 * A life begins in three steps: start() queues the line `init`; at the time node->begin, run()
 * passes it; the other lines wait for its answer, which must come before node->init_end.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/hash.h"
#include "guest/internal.h"

enum { INIT_US = 10 * 1000 * 1000, WAITING_MAX = 16 << 20 };

static void run(struct raft_node *base);

static struct raft_guest_node *as_guest_node(void *node)
{
    return node;
}

/* -- turns ------------------------------------------------------------------------------------- */

bool raft_guest_write(struct raft_adapter *adapter, struct raft_span line)
{
    struct raft_guest_node *node = as_guest_node(adapter);
    if (node->waiting_from == node->waiting_bytes) {
        node->waiting_from = node->waiting_bytes = 0;
    }

    size_t used = node->waiting_bytes;
    if (used + line.bytes >= WAITING_MAX) {
        return false;
    }

    node->waiting =
        raft_array_reserve(node->waiting, &node->waiting_capacity, used + line.bytes + 1, 1);
    memcpy(node->waiting + used, line.data, line.bytes);
    node->waiting[used + line.bytes] = '\n';
    node->waiting_bytes += line.bytes + 1;
    return true;
}

/* Drops the messages of a process that a fault has killed meanwhile. */
static void take_output(struct raft_guest_node *node, const struct raft_virtual_output *output)
{
    if (output->is_stderr) {
        return;
    }

    raft_sim_hash_add(node->guest->sim,
                      raft_hash_words(output->time, output->line.data, output->line.bytes));
    if (raft_guest_can_run(node) && raft_adapter_take(&node->adapter, output->line)) {
        node->init_end = 0; /* The line was the answer to `init`. */
    }
    raft_guest_judge(node->guest);
}

static void run_turn(struct raft_guest_node *node, struct raft_span line)
{
    /* The time that it waits for a slow disk does not count towards its answer to `init`. */
    if (node->init_end != 0 && node->accesses.count > 0) {
        node->init_end = node->adapter.now + INIT_US;
    }

    raft_guest_run_turn(node, line, take_output);
}

/* Whether the program has yet to get its first line, at the time node->begin. */
static bool awaits_init(const struct raft_guest_node *node)
{
    return node->begin != UINT64_MAX;
}

/* Whether a line waits that the program may get. */
static bool has_input(const struct raft_guest_node *node)
{
    /* The thread that reads the lines may be the one that waits for the disk. */
    if (node->accesses.count > 0 &&
        raft_virtual_has_unread_input(node->guest->cluster, node->adapter.id - 1)) {
        return false;
    }

    bool has_answered_init = node->init_end == 0;
    return node->waiting_from < node->waiting_bytes && has_answered_init;
}

/* Takes the oldest line from the queue, and runs a turn with it. */
static void pass_line(struct raft_guest_node *node)
{
    const char *line = node->waiting + node->waiting_from;
    const char *end = memchr(line, '\n', node->waiting_bytes - node->waiting_from);
    struct raft_span plain = {line, (size_t)(end - line)};

    char *text = node->guest->has_ids ? raft_program_add_id(plain, ++node->guest->id) : nullptr;
    node->waiting_from += plain.bytes + 1;
    run_turn(node, text != nullptr ? (struct raft_span){text, strlen(text)} : plain);
    free(text);
}

/* Passes the waiting lines one by one, each when the program has finished the former one. A program
 * that mixes select() with buffered reading would miss a second line that came with the first.
 * After TURNS_MAX turns a busy program gets its line anyway. */
static void pass_input(struct raft_guest_node *node)
{
    enum { TURNS_MAX = 200 };
    for (int turns = 1; turns <= TURNS_MAX && has_input(node) && raft_guest_can_run(node);
         turns++) {
        if (raft_virtual_is_stopped(node->guest->cluster, node->adapter.id - 1) &&
            turns < TURNS_MAX) {
            run_turn(node, (struct raft_span){0});
        } else {
            pass_line(node);
        }
    }
}

/* -- the kind ---------------------------------------------------------------------------------- */

static enum raft_error start(struct raft_node *base, raft_time now)
{
    struct raft_guest_node *node = as_guest_node(base);
    struct raft_adapter *adapter = &node->adapter;
    const struct raft_virtual_life life = raft_guest_begin_life(node, now);
    const struct raft_program_promise promised = adapter->promised;

    struct raft_json *init = raft_adapter_init(adapter->id, &adapter->options, RAFT_VIRTUAL_FOLDER);
    if (node->guest->sim->guest_options.has_slow_service) {
        raft_json_add_string(init, "service", "slow");
    }

    node->waiting_from = node->waiting_bytes = 0;
    node->init_end = now + INIT_US;

    /* `init` must be the first line in the queue, and the start of the adapter may add a probe. */
    (void)raft_adapter_send(adapter, 0, &init); /* The queue is empty, so it fits. */
    enum raft_error error = raft_adapter_start(adapter, &promised, now);
    raft_guest_start_life(node, &life);

    if (raft_guest_can_run(node) && node->begin == now) {
        run(base);
    }

    return error;
}

static raft_time find_timer(const struct raft_node *base)
{
    const struct raft_guest_node *node = (const struct raft_guest_node *)base;
    raft_time due = raft_guest_find_due(node);

    if (awaits_init(node)) {
        return node->begin;
    }
    if (has_input(node)) {
        return node->adapter.now;
    }

    return node->init_end != 0 && node->init_end < due ? node->init_end : due;
}

static void run(struct raft_node *base)
{
    struct raft_guest_node *node = as_guest_node(base);
    char text[160];

    if (awaits_init(node)) {
        node->begin = UINT64_MAX; /* ends awaits_init() */
        pass_line(node);
    } else if (has_input(node)) {
        pass_input(node);
    } else if (raft_guest_can_run(node)) {
        run_turn(node, (struct raft_span){0});
    }

    bool is_overdue = node->init_end != 0 && node->adapter.now >= node->init_end;
    if (is_overdue && node->process->disk.has_failed) {
        raft_guest_kill_failed(node, "the program has not answered init");
    } else if (is_overdue) {
        (void)snprintf(text, sizeof text,
                       "n%u has not answered init in 10 s: print init_ok with in_reply_to %d and a "
                       "newline, then flush stdout",
                       node->adapter.id, RAFT_ADAPTER_INIT_ID);
        raft_guest_stop(node->guest, RAFT_GUEST_FAILED, "program", text);
    }
}

static void receive(void *base, const struct raft_packet *packet, const struct raft_address *from)
{
    raft_adapter_receive(base, packet, from);
    pass_input(as_guest_node(base));
}

static void submit(struct raft_node *base, const struct raft_session_name *name,
                   struct raft_span command, raft_node_done done, void *context)
{
    raft_adapter_submit(base, name, command, done, context);
    pass_input(as_guest_node(base));
}

const struct raft_node_kind raft_guest_kind = {
    .create = raft_guest_create_node,
    .start = start,
    .destroy = raft_guest_destroy_node,
    .advance = raft_guest_advance,
    .timer = find_timer,
    .run = run,
    .receive = receive,
    .submit = submit,
    .status = raft_adapter_status,
    .tail = raft_adapter_tail,
    .explain = raft_adapter_explain,
};
