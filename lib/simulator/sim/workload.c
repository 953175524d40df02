/* SPDX-License-Identifier: MIT
 *
 * Names the simulated faults and kinds of founding. Prints and parses lists such as "all,-crash".
 */
#include "sim/workload.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "sim/fault_list.h"

enum { WORD_BYTES = 32 };

static const uint64_t all_faults = (UINT64_C(1) << RAFT_SIM_FAULT_COUNT) - 1;

const char *raft_sim_fault_name(enum raft_sim_fault fault)
{
    static const char *const names[RAFT_SIM_FAULT_COUNT] = {
#define X(name, text, what) [RAFT_SIM_FAULT_##name] = text,
        RAFT_SIM_FAULTS(X)
#undef X
    };
    return names[fault];
}

const char *raft_sim_founding_name(enum raft_sim_founding founding)
{
#define X(name, text) text,
    static const char *const names[RAFT_SIM_FOUNDING_COUNT] = { RAFT_SIM_FOUNDINGS(X) };
#undef X
    return names[founding];
}

void raft_sim_faults_text(uint64_t mask, char *text, size_t bytes)
{
    if ((mask & all_faults) == all_faults || (mask & all_faults) == 0) {
        (void)snprintf(text, bytes, "%s", (mask & all_faults) == 0 ? "none" : "all");
        return;
    }

    text[0] = '\0';
    for (uint32_t fault = 0; fault < RAFT_SIM_FAULT_COUNT; fault++) {
        if ((mask >> fault & 1) != 0) {
            raft_text_join(text, bytes, ",", "%s", raft_sim_fault_name((enum raft_sim_fault)fault));
        }
    }
}

/* Returns the fault that the simulator draws for a kind; RAFT_SIM_FAULT_COUNT = none. */
static enum raft_sim_fault find_counterpart(enum raft_fault_kind kind)
{
    switch (kind) {
    case RAFT_FAULT_CRASH:
        return RAFT_SIM_FAULT_CRASH;
    case RAFT_FAULT_PAUSE:
        return RAFT_SIM_FAULT_PAUSE;
    case RAFT_FAULT_PARTITION:
        return RAFT_SIM_FAULT_PARTITION;
    case RAFT_FAULT_HOLD:
        return RAFT_SIM_FAULT_HANG;
    case RAFT_FAULT_DELAY:
        return RAFT_SIM_FAULT_SLOW;
    case RAFT_FAULT_FAIL:
        return RAFT_SIM_FAULT_IO;
    case RAFT_FAULT_FULL:
        return RAFT_SIM_FAULT_FULL;
    case RAFT_FAULT_LOSS:
        return RAFT_SIM_FAULT_LOSS;
    case RAFT_FAULT_DUPLICATE:
        return RAFT_SIM_FAULT_DUPLICATE;
    case RAFT_FAULT_REORDER:
        return RAFT_SIM_FAULT_REORDER;
    case RAFT_FAULT_CORRUPT:
        return RAFT_SIM_FAULT_CORRUPT;
    case RAFT_FAULT_CLOCK:
        return RAFT_SIM_FAULT_CLOCK;
    case RAFT_FAULT_LINK:
    case RAFT_FAULT_POWER:
    case RAFT_FAULT_TORN:
    case RAFT_FAULT_SYNC:
    case RAFT_FAULT_KINDS:
        break;
    }
    return RAFT_SIM_FAULT_COUNT;
}

/* Adds the simulator's faults for the kinds, and the other way round. */
static struct raft_fault_set add_counterparts(struct raft_fault_set set)
{
    for (enum raft_fault_kind kind = 0; kind < RAFT_FAULT_KINDS; kind++) {
        enum raft_sim_fault fault = find_counterpart(kind);
        if (fault != RAFT_SIM_FAULT_COUNT &&
            ((set.kinds >> kind | set.simulated >> fault) & 1) != 0) {
            set.kinds |= UINT64_C(1) << kind;
            set.simulated |= UINT64_C(1) << fault;
        }
    }
    return set;
}

static struct raft_fault_set find_faults(const char *word, bool has_variants)
{
    struct raft_fault_set set = {0, 0};
    bool is_all = strcmp(word, "all") == 0;
    enum raft_fault_kind named = raft_fault_kind_named(word);

    for (enum raft_fault_kind kind = 0; kind < RAFT_FAULT_KINDS; kind++) {
        if ((is_all && !raft_fault_row(kind)->needs_naming) || kind == named ||
            (has_variants && (raft_fault_row(kind)->varies & set.kinds) != 0)) {
            set.kinds |= UINT64_C(1) << kind;
        }
    }

    for (enum raft_sim_fault fault = 0; fault < RAFT_SIM_FAULT_COUNT; fault++) {
        if (is_all || strcmp(word, raft_sim_fault_name(fault)) == 0) {
            set.simulated |= UINT64_C(1) << fault;
        }
    }

    return is_all ? set : add_counterparts(set);
}

static void change_set(struct raft_fault_set *set, struct raft_fault_set faults, bool removes)
{
    set->kinds = removes ? set->kinds & ~faults.kinds : set->kinds | faults.kinds;
    set->simulated =
        removes ? set->simulated & ~faults.simulated : set->simulated | faults.simulated;
}

bool raft_fault_list_read(const char *text, struct raft_fault_list *list, char *message,
                          size_t message_bytes)
{
    const char *at = text;
    *list = (struct raft_fault_list){.has_all = false};
    do {
        char word[WORD_BYTES];
        bool removes = *at == '-';
        const char *name = removes ? at + 1 : at;
        (void)snprintf(word, sizeof word, "%.*s", (int)strcspn(name, ","), name);

        if (removes && at == text) {
            (void)snprintf(message, message_bytes,
                           "-%s excludes a fault from a list: write all,-%s", word, word);
            return false;
        }

        struct raft_fault_set faults = find_faults(word, removes);
        if (faults.kinds == 0 && faults.simulated == 0 && strcmp(word, "none") != 0) {
            (void)snprintf(message, message_bytes,
                           "unknown fault \"%s\" (raftctl help sim-faults lists them)", word);
            return false;
        }

        change_set(&list->chosen, faults, removes);
        change_set(&list->excluded, faults, !removes);
        if (strcmp(word, "all") == 0 && !removes) {
            list->has_all = true;
        } else {
            change_set(&list->named, faults, removes);
        }

        at += strcspn(at, ",");
    } while (*at++ == ',');
    return true;
}

const char *raft_fault_list_excess(const struct raft_fault_list *list,
                                   struct raft_fault_set possible)
{
    struct raft_fault_set excess = list->named;
    change_set(&excess, add_counterparts(possible), true);

    if (excess.kinds != 0) {
        return raft_fault_row((enum raft_fault_kind)__builtin_ctzll(excess.kinds))->names[0];
    }
    if (excess.simulated != 0) {
        return raft_sim_fault_name((enum raft_sim_fault)__builtin_ctzll(excess.simulated));
    }
    return nullptr;
}

bool raft_sim_faults_parse(const char *text, uint64_t *mask, char *message, size_t message_bytes)
{
    struct raft_fault_list list;
    bool is_list = raft_fault_list_read(text, &list, message, message_bytes);
    const char *excess = raft_fault_list_excess(&list, (struct raft_fault_set){0, all_faults});
    *mask = list.chosen.simulated;

    if (is_list && excess != nullptr) {
        (void)snprintf(message, message_bytes,
                       "the simulator cannot inject the fault %s here (raftctl help sim-faults "
                       "lists its faults)",
                       excess);
        return false;
    }
    return is_list;
}
