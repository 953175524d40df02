/* SPDX-License-Identifier: MIT
 *
 * Finds the processes of a node and sums what they use (usage.h).
 */
#include "view/usage.h"

#include <inttypes.h>
#include <signal.h>
#include <sys/param.h>

#include "base/text.h"

/* The context of a visit is const, so it points to the results. */
struct child_search {
    pid_t parent;
    pid_t *child;          /* 0 = none found yet */
    uint64_t *start_ticks; /* of that process */
};

struct hosts {
    pid_t adapter;
    pid_t keeper; /* of the server */
};

struct sum {
    struct raft_process_usage *total;
    uint32_t *count; /* of processes */
};

/* The commands of probes have keepers too, but they start after the server. */
static void choose_oldest_child(pid_t pid, const void *context)
{
    const struct child_search *search = context;
    if (raft_process_parent(pid) != search->parent) {
        return;
    }

    char state = 0;
    uint64_t ticks = 0;
    if (raft_process_read_state(pid, &state, &ticks) && ticks < *search->start_ticks) {
        *search->child = pid;
        *search->start_ticks = ticks;
    }
}

/* Returns 0 if the process has no child. */
static pid_t find_oldest_child(pid_t parent)
{
    pid_t child = 0;
    uint64_t start_ticks = UINT64_MAX;
    raft_process_visit_below(parent, choose_oldest_child,
                             &(struct child_search){parent, &child, &start_ticks});
    return child;
}

pid_t raft_usage_find_program(const struct raft_view *view, const struct raft_view_node *node)
{
    pid_t pid = (pid_t)node->service.pid;
    enum raft_kind kind = raft_view_kind(view);
    if (!raft_kinds[kind].runs_program || raft_process_state(pid, node->service.start_ticks) == 0) {
        return 0;
    }

    /* An embedded node names its own process, which a script may have started. */
    if (kind == RAFT_KIND_EMBEDDED) {
        return node->node.incarnation == node->service.incarnation ? (pid_t)node->node.pid : 0;
    }

    pid_t keeper = find_oldest_child(pid);
    return keeper != 0 ? find_oldest_child(keeper) : 0;
}

static void note_sleeper(pid_t pid, const void *context)
{
    bool *const *is_found = context;
    char state = 0;
    uint64_t ticks = 0;
    **is_found |= raft_process_read_state(pid, &state, &ticks) && state == 'S';
}

bool raft_usage_has_sleeper(pid_t adapter)
{
    bool is_found = false;
    pid_t keeper = find_oldest_child(adapter);
    if (keeper != 0) {
        raft_process_visit_below(keeper, note_sleeper, &(bool *){&is_found});
    }
    return is_found;
}

static void continue_process(pid_t pid, const void *)
{
    (void)kill(pid, SIGCONT); /* It may have ended. */
}

static void continue_probe(pid_t pid, const void *context)
{
    const struct hosts *hosts = context;
    if (pid != hosts->keeper && raft_process_parent(pid) == hosts->adapter) {
        raft_process_visit_below(pid, continue_process, nullptr);
    }
}

void raft_usage_continue_probes(pid_t adapter)
{
    raft_process_visit_below(adapter, continue_probe,
                             &(struct hosts){adapter, find_oldest_child(adapter)});
}

static void add_process(pid_t pid, const void *context)
{
    const struct sum *sum = context;
    struct raft_process_usage usage;
    if (!raft_process_read_usage(pid, &usage)) {
        return;
    }

    sum->total->uptime_ms = MAX(sum->total->uptime_ms, usage.uptime_ms);
    sum->total->cpu_us += usage.cpu_us;
    sum->total->memory_bytes += usage.memory_bytes;
    (*sum->count)++;
}

bool raft_usage_read(const struct raft_view *view, const struct raft_view_node *node,
                     struct raft_process_usage *usage)
{
    pid_t pid = (pid_t)node->service.pid;
    *usage = (struct raft_process_usage){.cpu_us = 0};

    /* The process of a node that runs elsewhere only probes it. */
    if (raft_view_is_connected(view)) {
        return false;
    }

    /* After an exit, the pid may belong to an unrelated process. */
    if (raft_process_state(pid, node->service.start_ticks) == 0) {
        return false;
    }

    /* A node that reports its own state has no adapter, unless a program embeds it. */
    if (raft_view_can(view, RAFT_CAN_REPORT) && raft_view_kind(view) != RAFT_KIND_EMBEDDED) {
        return raft_process_read_usage(pid, usage);
    }

    pid_t keeper = find_oldest_child(pid);
    if (keeper == 0) {
        return false;
    }

    uint32_t count = 0;
    raft_process_visit_below(keeper, add_process, &(struct sum){usage, &count});
    return count > 0;
}

void raft_usage_memory_text(uint64_t memory_bytes, char *text, size_t bytes)
{
    double amount = (double)memory_bytes / (1024 * 1024);
    const char *unit = "MiB";
    if (amount >= 1000) {
        amount /= 1024;
        unit = "GiB";
    }

    raft_text_format(text, bytes, "%.*f %s", amount < 99 ? 1 : 0, amount, unit);
}
