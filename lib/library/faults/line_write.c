/* SPDX-License-Identifier: MIT
 *
 * Writes a fault as lines (line.h) that a command or a story can read again.
 */
#include "base/duration.h"
#include "base/text.h"
#include "faults/clocks.h"
#include "faults/line.h"
#include "faults/split.h"

void raft_fault_effect_text(const struct raft_link *link, const struct raft_clock_fault *clock,
                            char *text, size_t bytes)
{
    raft_link_text(link, text, bytes);
    raft_clock_fault_append(clock, text, bytes);
}

void raft_fault_line_write(const struct raft_fault_line *line, char *text, size_t bytes)
{
    const struct raft_fault_row *row = raft_fault_row(line->kind);
    (void)snprintf(text, bytes, "%s", row->command);

    /* Only a partition replaces other faults, so only it has --add. */
    if (line->adds && line->kind == RAFT_FAULT_PARTITION) {
        raft_text_append(text, bytes, " --add");
    }
    if (line->duration != 0) {
        raft_text_append(text, bytes, " --for %s", raft_duration_text(line->duration).text);
    }

    for (uint32_t i = 0; i < line->count; i++) {
        raft_text_append(text, bytes, " %s", line->words[i]);
    }

    /* The effect comes last: "loss=20%", or for a disk "delay=30ms" or "hold". */
    char qualities[RAFT_LINK_TEXT];
    raft_fault_effect_text(&line->link, &line->clock, qualities, sizeof qualities);
    if (qualities[0] != '\0') {
        raft_text_append(text, bytes, " %s", qualities);
        return;
    }

    switch (row->scope) {
    case RAFT_FAULT_OF_DISKS:
        raft_text_append(text, bytes, " %s", row->names[0]);
        break;
    case RAFT_FAULT_OF_LINKS:
    case RAFT_FAULT_OF_CLOCKS:
    case RAFT_FAULT_OF_PROCESSES:
        break; /* The command names the kind. */
    }
}

/* Prints a line that gives the effect of the fault to `target`, for the time that it has left. */
static void print_line(const struct raft_fault *fault, const char *target, raft_time now, FILE *out)
{
    /* A fault may need several lines. Without --add, each partition would replace the last one. */
    struct raft_fault_line line = {.kind = raft_fault_kind_of(fault),
                                   .link = fault->link,
                                   .clock = fault->clock,
                                   .duration = fault->until != 0 ? fault->until - now : 0,
                                   .adds = true};

    /* Any partition can be written as cuts in one direction. */
    if (line.kind == RAFT_FAULT_PARTITION) {
        line.words[line.count++] = raft_partition_name(RAFT_PARTITION_ONE_WAY);
    }
    line.words[line.count++] = target;

    char text[sizeof(struct raft_fault_nodes) + RAFT_FAULT_LINE];
    raft_fault_line_write(&line, text, sizeof text);
    (void)fprintf(out, "%s\n", text);
}

/* "disk n1,n2 hold" */
static void print_nodes(const struct raft_fault *fault, const raft_id ids[RAFT_NODES_MAX],
                        raft_time now, FILE *out)
{
    const struct raft_fault_nodes nodes = raft_fault_nodes(ids, raft_fault_slots(fault));
    if (nodes.text[0] != '\0') {
        print_line(fault, nodes.text, now, out);
    }
}

/* "link n1>n2,n3 loss=20%": one line for each sender. */
static void print_links(const struct raft_fault *fault, const raft_id ids[RAFT_NODES_MAX],
                        raft_time now, FILE *out)
{
    /* The lines name only present nodes: no clients, and no nodes that are added later. */
    uint64_t nodes = ~raft_fault_client_slots(fault, ids) & ~RAFT_FAULT_LATER_BIT;

    for (uint32_t sender = 0; sender < RAFT_NODES_MAX; sender++) {
        uint64_t receivers = fault->row[sender] & nodes & ~(UINT64_C(1) << sender);
        if (ids[sender] == 0 || receivers == 0) {
            continue;
        }

        char links[sizeof(struct raft_fault_nodes)];
        raft_text_format(links, sizeof links, "n%u>%s", ids[sender],
                         raft_fault_nodes(ids, receivers).text);
        print_line(fault, links, now, out);
    }
}

void raft_fault_print(const struct raft_fault *fault, const raft_id ids[RAFT_NODES_MAX],
                      raft_time now, FILE *out)
{
    switch (raft_fault_row(raft_fault_kind_of(fault))->scope) {
    case RAFT_FAULT_OF_DISKS:
    case RAFT_FAULT_OF_CLOCKS:
    case RAFT_FAULT_OF_PROCESSES:
        print_nodes(fault, ids, now, out);
        break;
    case RAFT_FAULT_OF_LINKS:
        print_links(fault, ids, now, out);
        break;
    }
}

/* Lists the nodes in these slots by ascending id, each after the prefix: "n1,n2" or "!n1,!n2". */
static struct raft_fault_nodes list_nodes(const raft_id ids[RAFT_NODES_MAX], uint64_t slots,
                                          const char *prefix)
{
    struct raft_fault_nodes nodes = {""};
    uint32_t order[RAFT_NODES_MAX];
    uint32_t count = raft_sides_order(ids, order);
    for (uint32_t i = 0; i < count; i++) {
        if ((slots >> order[i] & 1) != 0) {
            raft_text_join(nodes.text, sizeof nodes.text, ",", "%sn%u", prefix, ids[order[i]]);
        }
    }
    return nodes;
}

struct raft_fault_nodes raft_fault_nodes(const raft_id ids[RAFT_NODES_MAX], uint64_t slots)
{
    if ((slots & RAFT_FAULT_LATER_BIT) == 0) {
        return list_nodes(ids, slots, "");
    }

    /* Nodes that are added later have no ids yet, so the target names the nodes that it excludes.
     */
    const struct raft_fault_nodes excluded = list_nodes(ids, ~slots, "!");
    return excluded.text[0] != '\0' ? excluded : (struct raft_fault_nodes){"all"};
}
