/* SPDX-License-Identifier: MIT */
/* Looks up and prints the normal qualities of links. */
#include "faults/topology.h"

#include "base/text.h"
#include "faults/clients.h"
#include "faults/line.h"

bool raft_topology_add(struct raft_topology *topology, const struct raft_link_ends *ends,
                       const struct raft_link *link, uint32_t zeros)
{
    if (topology->count == RAFT_TOPOLOGY_RULES_MAX) {
        return false;
    }

    const struct raft_link_ends sets = raft_link_ends_resolve(ends);
    topology->rules[topology->count++] =
        (struct raft_topology_rule){.from = sets.from & ~RAFT_FAULT_LATER_BIT,
                                    .to = sets.to & ~RAFT_FAULT_LATER_BIT,
                                    .both = sets.both,
                                    .link = *link,
                                    .zeros = zeros};
    return true;
}

static bool leads(const struct raft_topology_rule *rule, uint32_t one, uint32_t other)
{
    return (rule->from >> one & 1) != 0 && (rule->to >> other & 1) != 0;
}

static void apply_rule(const struct raft_topology_rule *rule, struct raft_link *link)
{
    for (uint32_t i = 0; i < RAFT_LINK_QUALITY_COUNT; i++) {
        if (rule->link.quality[i] != 0 || (rule->zeros >> i & 1) != 0) {
            link->quality[i] = rule->link.quality[i];
        }
    }
}

struct raft_link raft_topology_between(const struct raft_topology *topology, uint32_t from,
                                       uint32_t to)
{
    struct raft_link link = {.quality = {0}};
    for (uint32_t i = 0; i < topology->count && from != to; i++) {
        const struct raft_topology_rule *rule = &topology->rules[i];
        if (leads(rule, from, to) || (rule->both && leads(rule, to, from))) {
            apply_rule(rule, &link);
        }
    }
    return link;
}

bool raft_topology_link(const struct raft_topology *topology, const struct raft_faults *faults,
                        raft_time now, raft_id from, raft_id to, struct raft_link *link)
{
    bool has_fault = raft_faults_link(faults, now, from, to, link);
    if (topology == nullptr || topology->count == 0) {
        return has_fault;
    }

    uint32_t sender = raft_faults_slot(faults, from);
    uint32_t receiver = raft_faults_slot(faults, to);
    if (sender == RAFT_NODES_MAX || receiver == RAFT_NODES_MAX) {
        return has_fault;
    }

    const struct raft_link normal = raft_topology_between(topology, sender, receiver);
    raft_link_combine(link, &normal);
    return raft_link_is_shaped(link);
}

void raft_topology_links_text(const struct raft_topology_rule *rule,
                              const raft_id ids[RAFT_NODES_MAX],
                              char text[RAFT_TOPOLOGY_LINKS_TEXT])
{
    bool has_all = true;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        has_all &= ids[slot] == 0 || leads(rule, slot, slot);
    }

    if (has_all) {
        raft_text_format(text, RAFT_TOPOLOGY_LINKS_TEXT, "all");
        return;
    }

    raft_text_format(text, RAFT_TOPOLOGY_LINKS_TEXT, "%s%c%s",
                     raft_fault_nodes(ids, rule->from).text, rule->both ? '-' : ':',
                     raft_fault_nodes(ids, rule->to).text);
}

void raft_topology_quality_text(const struct raft_link *link, uint32_t zeros,
                                char text[RAFT_LINK_TEXT])
{
    raft_link_text(link, text, RAFT_LINK_TEXT);
    for (enum raft_link_quality i = 0; i < RAFT_LINK_QUALITY_COUNT; i++) {
        if ((zeros >> i & 1) != 0 && link->quality[i] == 0) {
            raft_text_join(text, RAFT_LINK_TEXT, " ", "%s=%s", raft_link_quality_name(i),
                           i == RAFT_LINK_BANDWIDTH ? "unlimited" : "0");
        }
    }
}
