/* SPDX-License-Identifier: MIT
 *
 * continue: thaws the cluster. With --wait it then waits until a breakpoint freezes it again.
 */

#include "command/arguments.h"
#include "shm/event_text.h"
#include "waiting/waiting.h"

static int run_continue(struct call *call);

static const struct option_row continue_options[] = {
    FLAG_OPTION('w', "wait", "wait for the next breakpoint and print it"),
    TIMEOUT_OPTION("time limit for --wait, after which the exit code is 124 (default: 30s)"),
    {.kind = OPTION_END},
};

const struct command command_continue = {
    .name = "continue",
    .group = GROUP_TIME,
    .summary = "run to the next breakpoint",
    .usage = "",
    .details = "Restarts the clock, like `thaw`. With `--wait`, it returns when a breakpoint\n"
               "stops the cluster again, and prints the breakpoint, the node and the message.",
    .options = continue_options,
    .ignores = {.name = "timeout", .without = "wait"},
    .check = check_nothing_more,
    .run = run_continue,
};

enum { TIMEOUT_MS = 30000 };

/* Is there a breakpoint that can still freeze the cluster? The first `skip` hits do not count. */
static bool has_freezing_breakpoint(const struct call *call)
{
    bool is_found = false;
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        const struct raft_break *breakpoint = &call->view->breaks.list[i];
        uint64_t hits = call->view->hits[i];
        bool is_at_limit = breakpoint->count != 0 && hits >= breakpoint->skip + breakpoint->count;
        bool ends_at_thaw =
            breakpoint->is_once != 0 && call->view->frozen && hits > breakpoint->skip;
        bool is_used_up = is_at_limit || ends_at_thaw;
        is_found |= breakpoint->id != 0 && breakpoint->action == RAFT_BREAK_FREEZE && !is_used_up;
    }
    return is_found;
}

/* With node 0, a BREAK event is no hit: the breakpoint was added or removed. */
static bool is_freezing_hit(const struct raft_shm_event *event, const struct waiting *)
{
    return event->type == RAFT_SHM_EVENT_BREAK && event->node != 0 &&
           event->data.action == RAFT_BREAK_FREEZE;
}

/* Prints the first freezing hit whose seq is higher than `after`. */
static void print_hit(const struct call *call, uint64_t after)
{
    struct raft_shm_cursor cursor = {.next = after + 1};
    struct raft_shm_event event;
    while (raft_shm_event_next(call->shm, &cursor, &event)) {
        if (!is_freezing_hit(&event, nullptr)) {
            continue;
        }

        char text[RAFT_SHM_SENTENCE];
        raft_shm_event_text(&event, text, sizeof text);
        if (call->json) {
            struct raft_json *json = new_object("raftctl.hit/1", call->paths.name);
            raft_json_add_count(json, "seq", event.seq);
            raft_json_add_id(json, "break", 'b', event.breakpoint.id);
            raft_json_add_id(json, "node", 'n', event.node);
            raft_json_add_string(json, "text", text);
            print_object(json);
        }
        print_seq(call, text, event.seq);
        return;
    }
}

static int run_continue(struct call *call)
{
    bool waits = options_given(&call->options, "wait");
    must(call_open(call, false));
    if (waits && !has_freezing_breakpoint(call)) {
        fatal(call, EXIT_FALSE,
              "no breakpoint would stop the cluster; add one with: raftctl break add POINT");
    }

    const struct raft_json *answer =
        must_send_to_supervisor(call, request_new(call, "thaw"), TIMEOUT_MS);

    if (!waits) {
        print_change(call, answer, nullptr, "%s",
                     raft_json_bool(answer, "already", false) ? "not frozen" : "thawed");
        return EXIT_DONE;
    }

    /* Only a hit after the event of this thaw counts. */
    struct waiting waiting = {.after = (uint64_t)raft_json_integer(answer, "seq", 0),
                              .timeout_ms = options_number(&call->options, "timeout", TIMEOUT_MS),
                              .is_awaited = is_freezing_hit,
                              .late = "no breakpoint has stopped the cluster, so it is still "
                                      "running; see the hit counts with: raftctl break ls"};

    must(waiting_for(call, &waiting, "frozen"));
    print_hit(call, waiting.after);
    return EXIT_DONE;
}
