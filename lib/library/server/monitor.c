/* SPDX-License-Identifier: MIT */
/* Calls the user's monitors at each change of the node's role or substate. */
#include "server/monitor.h"

#include <stdio.h>

#include "server/internal.h"
#include "server/mailbox.h"

enum callback { NEW_STATE, NEW_SUBSTATE, FINISH_STATE_CHANGE };

struct role_change {
    enum raft_role from;
    enum raft_role to;
    raft_term term;
    enum raft_substate substate;
};

/* Returns false if the callback reports a failure. A missing callback succeeds. */
static bool call_monitor(const struct raft_server_monitor *monitor, enum callback callback,
                         const struct role_change *change)
{
    void *context = monitor->context;
    switch (callback) {
    case NEW_STATE:
        return monitor->new_state == nullptr ||
               monitor->new_state(context, change->from, change->to, change->term);
    case NEW_SUBSTATE:
        return monitor->new_substate == nullptr ||
               monitor->new_substate(context, change->to, change->substate);
    case FINISH_STATE_CHANGE:
        return monitor->finish_state_change == nullptr ||
               monitor->finish_state_change(context, change->to);
    }
    return true;
}

/* A monitor may add and remove monitors, and may be freed once it has removed itself. So its name
 * is copied first, and the position is in monitors->next, which a removal corrects. */
static void call_all(struct raft_server_monitors *monitors, enum callback callback,
                     const struct role_change *change)
{
    static const char *const callback_names[] = {"new_state", "new_substate",
                                                 "finish_state_change"};

    monitors->next = monitors->first;
    while (monitors->next != nullptr) {
        const struct raft_server_monitor *monitor = monitors->next;
        char name[RAFT_ERROR_TEXT];
        (void)snprintf(name, sizeof name, "monitor %.60s %s",
                       monitor->name != nullptr ? monitor->name : "without a name",
                       callback_names[callback]);

        monitors->next = monitor->next;
        uint64_t begin = raft_watchdog_begin(monitors->watchdog);
        bool is_ok = call_monitor(monitor, callback, change);
        raft_watchdog_end(monitors->watchdog, begin, name);

        if (!is_ok) {
            raft_errors_handled(monitors->watchdog->errors, RAFT_TROUBLE_MONITOR_FAILED, name);
        }
    }
}

/* Calls finish_state_change if a change of the role is still open. This happens at the role's first
 * substate, at the next change of the role, or after the loop's turn, whichever is first. */
void raft_monitor_turn(struct raft_server_monitors *monitors)
{
    if (monitors->is_changing) {
        const struct role_change change = {.to = monitors->role};
        monitors->is_changing = false;
        call_all(monitors, FINISH_STATE_CHANGE, &change);
    }
}

static void on_role_change(void *context, enum raft_role from, enum raft_role to, raft_term term)
{
    struct raft_server_monitors *monitors = context;
    const struct role_change change = {.from = from, .to = to, .term = term};
    raft_monitor_turn(monitors);
    monitors->role = to;
    monitors->is_changing = true;
    call_all(monitors, NEW_STATE, &change);
}

static void on_substate_change(void *context, enum raft_substate substate)
{
    struct raft_server_monitors *monitors = context;
    const struct role_change change = {.to = monitors->role, .substate = substate};
    call_all(monitors, NEW_SUBSTATE, &change);
    raft_monitor_turn(monitors);
}

void raft_monitor_init(struct raft_server_monitors *monitors, struct raft_node *node,
                       const struct raft_server_watchdog *watchdog)
{
    *monitors = (struct raft_server_monitors){
        .observer = {.context = monitors, .role = on_role_change, .substate = on_substate_change},
        .watchdog = watchdog,
        .role = RAFT_ROLE_FOLLOWER};
    raft_node_observe(node, &monitors->observer);
}

/* Returns the pointer to the monitor in the list, or the list's final nullptr pointer. Warns if
 * another thread calls it, because the loop reads the list without a lock. */
static struct raft_server_monitor **find_link(struct raft_server *server,
                                              const struct raft_server_monitor *monitor)
{
    if (raft_mailbox_has_loop(server->mailbox) && !raft_mailbox_is_loop_thread(server->mailbox)) {
        raft_errors_say(server->errors, RAFT_LINE_ERROR,
                        "monitors were changed outside the event loop's thread, which may crash: "
                        "use raft_server_post");
    }

    struct raft_server_monitor **link = &server->monitors.first;
    while (*link != nullptr && *link != monitor) {
        link = &(*link)->next;
    }
    return link;
}

void raft_server_add_monitor(struct raft_server *server, struct raft_server_monitor *monitor)
{
    struct raft_server_monitor **link = find_link(server, monitor);
    if (*link == nullptr) {
        monitor->next = nullptr;
        *link = monitor;
    }
}

void raft_server_remove_monitor(struct raft_server *server, struct raft_server_monitor *monitor)
{
    struct raft_server_monitor **link = find_link(server, monitor);
    if (*link == nullptr) {
        return;
    }

    *link = monitor->next;
    if (server->monitors.next == monitor) {
        server->monitors.next = monitor->next;
    }
}
