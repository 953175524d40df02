/* SPDX-License-Identifier: MIT */
/* Reads, checks and compares the link faults and the network of a cluster's description. */
#include "spec/spec_faults.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "faults/line.h"
#include "spec/recipe.h"

struct link_reading {
    const struct raft_spec *spec;
    uint32_t sides; /* that were well formed */
    char missing[RAFT_SPEC_LINKS_BYTES];
    struct raft_link_ends ends;
};

static raft_id find_name(const void *context, const char *name)
{
    const struct raft_spec *spec = context;
    const struct raft_spec_node *node = raft_spec_find_name(spec, name);
    if (node != nullptr) {
        return node->id;
    }

    for (uint32_t i = 0; i < spec->predecessors_count; i++) {
        if (name[0] != '\0' && strcasecmp(spec->predecessors[i].name, name) == 0) {
            return spec->predecessors[i].id;
        }
    }
    return raft_spec_is_node_name(name) ? RAFT_TARGET_ABSENT : 0;
}

static void enrol(struct raft_roster *roster, raft_id id)
{
    for (uint32_t i = 0; i < roster->count; i++) {
        if (roster->ids[i] == id) {
            return;
        }
    }

    if (roster->count < RAFT_NODES_MAX) {
        roster->ids[roster->count++] = id;
    }
}

static uint64_t find_slot(const struct raft_spec *spec, raft_id id)
{
    const struct raft_spec_node *node = raft_spec_find(spec, id);
    return node != nullptr ? UINT64_C(1) << node->slot : 0;
}

/* Returns the slots of a node and of its heirs. */
static uint64_t find_with_heirs(const struct raft_spec *spec, raft_id id)
{
    uint64_t slots = find_slot(spec, id);
    for (uint32_t i = 0; i < spec->predecessors_count; i++) {
        if (spec->predecessors[i].id == id) {
            slots |= find_slot(spec, spec->predecessors[i].heir);
        }
    }
    return slots;
}

/* A missing node is only noted, because it may have left the cluster. */
static bool find_slots(void *context, const char *target, uint64_t *slots)
{
    struct link_reading *reading = context;
    const struct raft_spec *spec = reading->spec;
    struct raft_roster roster = {spec->nodes_count, .find_name = find_name, .context = spec};
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        roster.ids[i] = spec->nodes[i].id;
    }
    for (uint32_t i = 0; i < spec->predecessors_count; i++) {
        enrol(&roster, spec->predecessors[i].id);
    }

    const struct raft_target_set set = raft_target_read(target, &roster);
    if (set.problem == RAFT_TARGET_MALFORMED || set.problem == RAFT_TARGET_BACKWARDS) {
        return false;
    }

    if (set.problem == RAFT_TARGET_NO_NODE) {
        bool is_id = set.wrong.first != 0 && set.wrong.first != RAFT_TARGET_ABSENT;
        if (!is_id && !raft_spec_is_node_name(set.wrong.text)) {
            return false;
        }
        raft_text_format(reading->missing, sizeof reading->missing, "%s", set.wrong.text);
    }

    *slots = set.later ? RAFT_FAULT_LATER_BIT : 0;
    for (uint64_t left = set.nodes; left != 0; left &= left - 1) {
        *slots |= find_with_heirs(spec, roster.ids[__builtin_ctzll(left)]);
    }

    reading->sides++;
    return true;
}

static bool read_links(struct link_reading *reading, const char *text, struct raft_fault *fault)
{
    struct raft_fault_site site = {RAFT_FAULT_IN_NODES, .find = find_slots, .context = reading};
    for (uint32_t i = 0; i < reading->spec->nodes_count; i++) {
        site.ids[reading->spec->nodes[i].slot] = reading->spec->nodes[i].id;
    }

    bool has_link = raft_fault_line_links(&site, text, fault);
    reading->ends = site.ends;
    return has_link;
}

bool raft_spec_links_are_fine(const char *text)
{
    static const struct raft_spec empty;
    struct link_reading reading = {.spec = &empty};
    (void)read_links(&reading, text, &(struct raft_fault){.id = 0}); /* It has no links. */

    /* Without nodes there is no link, so the text is judged by its two sides having been read. */
    return strlen(text) < RAFT_SPEC_LINKS_BYTES && reading.sides == 2;
}

bool raft_spec_fault_links(const struct raft_spec *spec, const struct raft_spec_fault *fault,
                           struct raft_fault *made, char missing[RAFT_SPEC_LINKS_BYTES])
{
    struct link_reading reading = {.spec = spec};
    bool has_link = read_links(&reading, fault->links, made);
    memcpy(missing, reading.missing, sizeof reading.missing);
    return has_link;
}

bool raft_spec_fault_has_made(const struct raft_spec_fault *item, const struct raft_fault *fault)
{
    /* The target spells the links as the file does, as far as it has room. */
    return strncmp(fault->target, item->links, sizeof fault->target - 1) == 0 &&
           memcmp(&fault->link, &item->link, sizeof fault->link) == 0;
}

void raft_spec_topology(const struct raft_spec *spec, struct raft_topology *topology)
{
    topology->count = 0;
    for (uint32_t i = 0; i < spec->network_count; i++) {
        const struct raft_spec_fault *item = &spec->network[i];
        struct link_reading reading = {.spec = spec};

        /* An item has no link if its nodes have left the cluster. */
        if (read_links(&reading, item->links, &(struct raft_fault){.id = 0})) {
            /* There is room. */
            (void)raft_topology_add(topology, &reading.ends, &item->link, item->zeros);
        }
    }
}

static void add_predecessor(struct raft_spec *spec, raft_id id, const char *name, raft_id heir)
{
    if (spec->predecessors_count < RAFT_NODES_MAX) {
        struct raft_spec_predecessor added = {.id = id, .heir = heir};
        raft_text_format(added.name, sizeof added.name, "%s", name);
        spec->predecessors[spec->predecessors_count++] = added;
    }
}

void raft_spec_inherit_links(struct raft_spec *spec, raft_id heir, raft_id replaced)
{
    const struct raft_spec_node *node = raft_spec_find(spec, replaced);
    if (node == nullptr) {
        return;
    }

    uint32_t kept = 0;
    for (uint32_t i = 0; i < spec->predecessors_count; i++) {
        if (raft_spec_find(spec, spec->predecessors[i].heir) != nullptr) {
            spec->predecessors[kept++] = spec->predecessors[i];
        }
    }
    spec->predecessors_count = kept;

    /* The replaced node keeps its own inheritance, because the replacement may fail. */
    for (uint32_t i = 0; i < kept; i++) {
        if (spec->predecessors[i].heir == replaced) {
            add_predecessor(spec, spec->predecessors[i].id, spec->predecessors[i].name, heir);
        }
    }
    add_predecessor(spec, replaced, node->name, heir);
}

/* Writes what is wrong with an item of `faults` or `network`, after its name. False: nothing is. */
static bool find_problem(const struct raft_spec *spec, const struct raft_spec_fault *item,
                         char *text, size_t bytes)
{
    const char *why =
        raft_link_refusal(&item->link, raft_spec_fault_place(raft_recipe_lacks(spec)));
    if (why != nullptr) {
        raft_text_format(text, bytes, ": %s", why);
        return true;
    }

    char unknown_name[RAFT_SPEC_LINKS_BYTES];
    bool has_link = raft_spec_fault_links(spec, item, &(struct raft_fault){.id = 0}, unknown_name);
    if (unknown_name[0] != 0) {
        raft_text_format(text, bytes, ".link: there is no node %s in this cluster (it has n1..n%u)",
                         unknown_name, spec->nodes_count);
        return true;
    }

    if (!has_link) {
        raft_text_format(text, bytes, ".link: there is no link between two nodes in %s",
                         item->links);
    }
    return !has_link;
}

enum raft_error raft_spec_check_faults(const struct raft_spec *spec, char *message,
                                       size_t message_bytes)
{
    char problem[512];
    for (uint32_t i = 0; i < spec->faults_count; i++) {
        if (find_problem(spec, &spec->faults[i], problem, sizeof problem)) {
            return raft_text_fail(message, message_bytes, RAFT_INVALID, "faults[%u]%s", i, problem);
        }
    }

    for (uint32_t i = 0; i < spec->network_count; i++) {
        if (find_problem(spec, &spec->network[i], problem, sizeof problem)) {
            return raft_text_fail(message, message_bytes, RAFT_INVALID, "network[%u]%s", i,
                                  problem);
        }
    }
    return RAFT_OK;
}

static bool are_equal(const struct raft_spec_fault *a, const struct raft_spec_fault *b,
                      uint32_t count, bool counts_zeros)
{
    for (uint32_t i = 0; i < count; i++) {
        if (strcmp(a[i].links, b[i].links) != 0 || (counts_zeros && a[i].zeros != b[i].zeros) ||
            memcmp(&a[i].link, &b[i].link, sizeof a[i].link) != 0) {
            return false;
        }
    }
    return true;
}

bool raft_spec_faults_are_equal(const struct raft_spec *a, const struct raft_spec *b)
{
    return a->faults_count == b->faults_count &&
           are_equal(a->faults, b->faults, a->faults_count, false);
}

bool raft_spec_networks_are_equal(const struct raft_spec *a, const struct raft_spec *b)
{
    return a->network_count == b->network_count &&
           are_equal(a->network, b->network, a->network_count, true);
}

void raft_spec_copy_links(struct raft_spec *to, const struct raft_spec *from)
{
    to->faults_count = from->faults_count;
    to->network_count = from->network_count;
    memcpy(to->faults, from->faults, sizeof to->faults);
    memcpy(to->network, from->network, sizeof to->network);
}

enum raft_fault_place raft_spec_fault_place(uint32_t lacks)
{
    if ((lacks & RAFT_CAN_LOSE) != 0) {
        return RAFT_FAULT_IN_STREAMS;
    }
    if (raft_kinds[raft_kind_of(lacks)].is_server) {
        return RAFT_FAULT_IN_SERVERS;
    }
    return (lacks & RAFT_CAN_REPORT) != 0 ? RAFT_FAULT_IN_PROGRAMS : RAFT_FAULT_IN_NODES;
}
