/* SPDX-License-Identifier: MIT */
#include "top/why.h"

#include <stdio.h>

#include "top/logs.h"

static void advise_start(const struct top_model *model, struct top_why *why);
static void advise_cut(const struct raft_view *view, struct top_why *why);
static void advise(struct top_why *why, const char *keys, const char *does);

/* Lists the keyboard keys that remove this cause. */
static void choose_keys(const struct top_model *model, struct top_why *why)
{
    const struct raft_view *view = &model->view;
    switch (why->reason.kind) {
    case RAFT_REASON_DOWN:
        advise_start(model, why);
        break;
    case RAFT_REASON_CUT:
        advise_cut(view, why);
        break;
    case RAFT_REASON_SPLIT:
    case RAFT_REASON_VOTES:
    case RAFT_REASON_TIMEOUT:
        if (view->faults.shaping != 0) { /* Then votes may be lost or come too late. */
            advise(why, "H", "heal the links");
        }
        break;
    case RAFT_REASON_NONE:
    case RAFT_REASON_NODES:
    case RAFT_REASON_STARTING:
    case RAFT_REASON_NODE:
    case RAFT_REASON_FROZEN:
        break;
    }
}

bool top_why_find(const struct top_model *model, struct top_why *why)
{
    const struct raft_view *view = &model->view;
    *why = (struct top_why){.keys = ""};
    bool is_stopped = view->frozen && !model->simulated; /* Only keys advance simulated time. */
    bool is_found = !model->gone && raft_reasons_find(view, &model->elections, &why->reason);
    bool has_trouble = is_found && why->reason.kind != RAFT_REASON_FROZEN;
    if (!has_trouble && !top_logs_explain(model, &why->reason) && !(is_found && is_stopped)) {
        *why = (struct top_why){.keys = ""};
        return false;
    }
    choose_keys(model, why);
    if (is_stopped && why->keys[0] == '\0') {
        advise(why, "f", "thaw");
    }
    if (model->readonly) {
        why->keys[0] = '\0';
    }
    return true;
}

static void advise(struct top_why *why, const char *keys, const char *does)
{
    snprintf(why->keys, sizeof why->keys, "%s", keys);
    snprintf(why->does, sizeof why->does, "%s", does);
}

/* Names the keys that let the first stopped voter run again. */
static void advise_start(const struct top_model *model, struct top_why *why)
{
    const struct raft_view *view = &model->view;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        bool is_paused = node->process == RAFT_SHM_PROCESS_PAUSED;
        if (!raft_view_is_voter(node) || (!is_paused && node->process != RAFT_SHM_PROCESS_DOWN)) {
            continue;
        }
        const char *key = is_paused ? "p" : "s";
        const char *verb = is_paused ? "resume" : "start";
        char keys[32];
        char does[32];
        snprintf(does, sizeof does, "%s n%u", verb, node->id);
        if (node->id == model->selected) {
            snprintf(keys, sizeof keys, "%s", key);
        } else if (node->id < 10) {
            snprintf(keys, sizeof keys, "%u %s", node->id, key);
        } else {
            snprintf(keys, sizeof keys, ":%s n%u", verb, node->id);
            does[0] = '\0';
        }
        advise(why, keys, does);
        return;
    }
}

/* Names the keys that let messages pass again. */
static void advise_cut(const struct raft_view *view, struct top_why *why)
{
    bool is_one_frozen = false;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        is_one_frozen |= view->nodes[i].frozen;
    }
    if (view->faults.used != 0) {
        advise(why, "H", "heal");
    } else if (is_one_frozen) {
        advise(why, ":thaw", "");
    }
}
