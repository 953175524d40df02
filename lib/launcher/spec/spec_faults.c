/* SPDX-License-Identifier: MIT */
/* Reads, checks and compares the link faults of a cluster's description. */
#include "spec/spec_faults.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "faults/line.h"

struct link_reading {
    const struct raft_spec *spec;
    uint32_t sides; /* that were well formed */
    char missing[RAFT_SPEC_LINKS_BYTES];
};

static raft_id find_name(const void *spec, const char *name)
{
    const struct raft_spec_node *node = raft_spec_find_name(spec, name);
    if (node != NULL) {
        return node->id;
    }
    return raft_spec_is_node_name(name) ? RAFT_TARGET_ABSENT : 0;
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
        *slots |= UINT64_C(1) << spec->nodes[__builtin_ctzll(left)].slot;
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
    return raft_fault_line_links(&site, text, fault);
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

enum raft_error raft_spec_check_faults(const struct raft_spec *spec, char *message,
                                       size_t message_bytes)
{
    for (uint32_t i = 0; i < spec->faults_count; i++) {
        struct raft_fault fault = {.id = 0};
        char unknown_name[RAFT_SPEC_LINKS_BYTES];
        bool has_link = raft_spec_fault_links(spec, &spec->faults[i], &fault, unknown_name);

        if (unknown_name[0] != 0) {
            return raft_text_fail(
                message, message_bytes, RAFT_INVALID,
                "faults[%u].link: there is no node %s in this cluster (it has n1..n%u)", i,
                unknown_name, spec->nodes_count);
        }

        if (!has_link) {
            return raft_text_fail(message, message_bytes, RAFT_INVALID,
                                  "faults[%u].link: there is no link between two nodes in %s", i,
                                  spec->faults[i].links);
        }
    }
    return RAFT_OK;
}

bool raft_spec_faults_are_equal(const struct raft_spec *a, const struct raft_spec *b)
{
    bool equal = a->faults_count == b->faults_count;
    for (uint32_t i = 0; equal && i < a->faults_count; i++) {
        equal = strcmp(a->faults[i].links, b->faults[i].links) == 0 &&
                memcmp(&a->faults[i].link, &b->faults[i].link, sizeof a->faults[i].link) == 0;
    }
    return equal;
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
