/* SPDX-License-Identifier: MIT */
/* The table of the kinds of faults. */
#include "faults/kinds.h"

#include <string.h>

#include "base/assert.h"

#define DISK .command = "disk", .scope = RAFT_FAULT_OF_DISKS, .needs_disk_faults = true
#define NO_SIM_PROGRAMS                                                                            \
    .refused = RAFT_FAULT_IN_SIM_PROGRAMS,                                                         \
    .why = "this works only with built-in nodes, not with a program: the simulator can only "      \
           "slow its disk down (delay=, hold) or cut its power (kill --power)"
#define NO_FAILING_SIM                                                                             \
    .refused = RAFT_FAULT_IN_SIM,                                                                  \
    .why = "the simulator cannot keep a disk failing: for a program, use fail --next sync; a "     \
           "built-in node exits on a failed sync, so kill comes closest"
#define DISK_ROW(kind, word, value, example, help, ...)                                            \
    [RAFT_FAULT_##kind] = {.names[0] = word, DISK, .takes_time = sizeof value > 1, __VA_ARGS__},
#define PER_MESSAGE                                                                                \
    .command = "link", .scope = RAFT_FAULT_OF_LINKS, .varies = RAFT_FAULT_BIT(LINK),               \
    .refused = RAFT_FAULT_IN_STREAMS,                                                              \
    .why = "loss, dup, reorder and corrupt are not possible on TCP streams: use delay or a "       \
           "partition (if the server uses UDP, write udp: true in its recipe)"

static const struct raft_fault_row rows[RAFT_FAULT_KINDS] = {
    [RAFT_FAULT_CRASH] = {{"crash"}, .command = "kill", .scope = RAFT_FAULT_OF_PROCESSES},
    [RAFT_FAULT_PAUSE] = {{"pause"}, .command = "pause", .scope = RAFT_FAULT_OF_PROCESSES},
    [RAFT_FAULT_PARTITION] = {{"partition"}, .command = "partition", .scope = RAFT_FAULT_OF_LINKS},
    [RAFT_FAULT_LINK] = {{"link"},
                         .command = "link",
                         .scope = RAFT_FAULT_OF_LINKS,
                         .stored = "link"},
    [RAFT_FAULT_POWER] = {{"power"},
                          .command = "kill --power",
                          .scope = RAFT_FAULT_OF_PROCESSES,
                          .needs_disk_faults = true,
                          .varies = RAFT_FAULT_BIT(CRASH)},
    [RAFT_FAULT_TORN] = {{"torn"},
                         .command = "kill --power --torn",
                         .scope = RAFT_FAULT_OF_PROCESSES,
                         .needs_disk_faults = true,
                         .needs_naming = true,
                         .varies = RAFT_FAULT_BIT(POWER),
                         .refused = RAFT_FAULT_IN_SIM_NODES,
                         .why = "torn requires files, which simulated built-in nodes do not have: "
                                "use a stdio node, or a real cluster with up --disk-faults"},
    [RAFT_FAULT_LOSS] = {{"loss"}, PER_MESSAGE},
    [RAFT_FAULT_DUPLICATE] = {{"dup", "duplicate", "twice"}, PER_MESSAGE},
    [RAFT_FAULT_REORDER] = {{"reorder"}, PER_MESSAGE},
    [RAFT_FAULT_CORRUPT] = {{"corrupt"}, PER_MESSAGE},
    [RAFT_FAULT_CLOCK] = {{"clock"},
                          .command = "clock",
                          .scope = RAFT_FAULT_OF_CLOCKS,
                          .needs_naming = true,
                          .stored = "clock",
                          .refused = RAFT_FAULT_IN_SIM,
                          .why = "rate= and offset= work only in a real cluster: in a story, a "
                                 "clock can only jump forwards, as in: clock n1 +150ms"},
    RAFT_DISK_FAULTS(DISK_ROW, )};

const struct raft_fault_row *raft_fault_row(enum raft_fault_kind kind)
{
    ASSERT(kind < RAFT_FAULT_KINDS && rows[kind].command != nullptr);
    return &rows[kind];
}

enum raft_fault_kind raft_fault_kind_named(const char *name)
{
    for (enum raft_fault_kind kind = 0; kind < RAFT_FAULT_KINDS; kind++) {
        for (size_t i = 0; i < sizeof rows->names / sizeof rows->names[0]; i++) {
            if (rows[kind].names[i] != nullptr && strcmp(name, rows[kind].names[i]) == 0) {
                return kind;
            }
        }
    }
    return RAFT_FAULT_KINDS;
}

enum raft_fault_kind raft_fault_kind_stored(const char *stored)
{
    for (enum raft_fault_kind kind = 0; kind < RAFT_FAULT_KINDS; kind++) {
        if (rows[kind].stored != nullptr &&
            strncmp(stored, rows[kind].stored, RAFT_FAULT_KIND) == 0) {
            return kind;
        }
    }
    return RAFT_FAULT_PARTITION;
}

enum raft_fault_kind raft_fault_kind_of(const struct raft_fault *fault)
{
    enum raft_fault_kind kind = raft_fault_kind_stored(fault->kind);
    return kind == RAFT_FAULT_PARTITION && raft_link_is_shaped(&fault->link) ? RAFT_FAULT_LINK
                                                                             : kind;
}

enum raft_fault_scope raft_fault_scope_stored(const char *stored)
{
    return raft_fault_row(raft_fault_kind_stored(stored))->scope;
}

const char *raft_fault_refusal(enum raft_fault_kind kind, enum raft_fault_place place)
{
    const struct raft_fault_row *row = raft_fault_row(kind);
    return (row->refused & place) != 0 ? row->why : nullptr;
}

const char *raft_link_refusal(const struct raft_link *link, enum raft_fault_place place)
{
    for (enum raft_fault_kind kind = 0; kind < RAFT_FAULT_KINDS; kind++) {
        const struct raft_fault_row *row = &rows[kind];
        enum raft_link_quality quality;
        if (row->scope == RAFT_FAULT_OF_LINKS && (row->refused & place) != 0 &&
            raft_link_quality_parse(row->names[0], &quality) && link->quality[quality] != 0) {
            return row->why;
        }
    }
    return nullptr;
}
