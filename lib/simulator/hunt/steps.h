/* SPDX-License-Identifier: MIT
 *
 * What the generators of stories share: random draws, and single steps. A step writes nothing if
 * the plan does not allow its fault.
 */
#ifndef RAFT_HUNT_STEPS_H
#define RAFT_HUNT_STEPS_H

#include <stdio.h>

#include "base/random.h"
#include "hunt/scenes.h"
#include "sim/guest.h"

enum { BURST_KEY = 3 }; /* Bursts have their own key: the history check gives up on them. */
enum { CAS_KEY = 5 };   /* So has cas: it makes that check slower. */

struct story_writer {
    const struct raft_hunt_plan *plan;
    struct raft_random random;
    FILE *out;
    char bad_links[96];            /* the step that makes links bad; empty = none */
    raft_id order[RAFT_NODES_MAX]; /* the nodes, shuffled */
    raft_time timeout_ms;
    raft_time beat_ms;
    bool can_elect; /* the plan allows the faults of `elect` */
    uint32_t restarts;
    bool has_backlog;             /* the logs may differ in more entries than fit into a message */
    uint32_t lines;               /* so far */
    uint32_t goal;                /* the line of the newest `elect` or `until` */
    struct raft_hunt_scene scene; /* of the present round */
    struct raft_hunt_scenes *scenes;
};

/* A set of nodes or a time, as a word of a story. */
struct story_word {
    char text[4 * RAFT_NODES_MAX + 1];
};

/* Writes one or more lines of the story. If no client can send requests, it leaves out those with
 * `ask`, so that a seed has the same faults with and without them. */
[[gnu::format(printf, 2, 3)]]
void raft_hunt_step(struct story_writer *writer, const char *format, ...);
/* Lists a scene that ends with the newest line. */
void raft_hunt_add_scene(struct story_writer *writer, const struct raft_hunt_scene *scene);
uint32_t raft_hunt_below(struct story_writer *writer, uint32_t bound);
bool raft_hunt_chance(struct story_writer *writer, uint32_t percent);
/* Returns a random element of an array. */
#define RAFT_HUNT_PICK(writer, array) array[raft_hunt_below(writer, sizeof array / sizeof array[0])]
/* Returns whether the plan allows the fault, and it can affect the nodes. */
bool raft_hunt_allows(const struct story_writer *writer, enum raft_sim_fault fault);
void raft_hunt_shuffle(struct story_writer *writer);
/* The nodes in the places [first, end) of the order. */
struct story_word raft_hunt_names(const struct story_writer *writer, uint32_t first, uint32_t end);
/* The leader, or any node. */
struct story_word raft_hunt_any_node(struct story_writer *writer);
void raft_hunt_run(struct story_writer *writer, raft_time ms);
void raft_hunt_ask(struct story_writer *writer, const char *who);
/* Heals all faults, and then makes the links bad again if the story has bad links. */
void raft_hunt_heal(struct story_writer *writer);
/* Makes all links bad for the rest of the story. */
void raft_hunt_bad_links(struct story_writer *writer);
/* command: "kill" or "restart" */
void raft_hunt_crash(struct story_writer *writer, const char *command, const char *who);
void raft_hunt_restart(struct story_writer *writer, const char *who);
void raft_hunt_cut_off(struct story_writer *writer, const char *who);
/* Isolates the node (3 of 8), restarts it (2), cuts the links to it (1), may pause it, or heals. */
void raft_hunt_fault(struct story_writer *writer, const char *who);
/* Asks for a write, often of a key that is written only once. */
void raft_hunt_put(struct story_writer *writer, const char *who);

/* situations.c. All nodes must run and have caught up, and `elect` must be allowed. */
void raft_hunt_situations(struct story_writer *writer);

/* walk.c. It writes the whole story after the head, with its checks. */
void raft_hunt_walk(struct story_writer *writer);

/* terms.c. The same, and `elect` must be allowed. */
void raft_hunt_terms(struct story_writer *writer);

/* saves.c */
/* Returns how many calls of this kind a planned fault lets pass. */
uint32_t raft_hunt_draw_skip(struct story_writer *writer, enum raft_file_call call);
/* Plans a crash before one of the next calls of this kind. command: "kill" or "restart" */
void raft_hunt_plan_crash(struct story_writer *writer, const char *command, const char *who,
                          enum raft_file_call call);
/* Returns a copy of the plan in which either all crashes cut the power, or none does. */
struct raft_hunt_plan raft_hunt_choose_kind_of_crashes(struct story_writer *writer);
void raft_hunt_crashes_in_saves(struct story_writer *writer);
void raft_hunt_crashed_nodes_needed(struct story_writer *writer); /* `elect` must be allowed */
/* Writes nothing unless the plan has slow disks and power cuts. The cluster must be healthy. */
void raft_hunt_writes_during_sync(struct story_writer *writer);

/* disk_errors.c */
void raft_hunt_plan_error(struct story_writer *writer, const char *who);
void raft_hunt_disk_errors(struct story_writer *writer); /* the whole story after the head */

/* late.c */
void raft_hunt_late_messages(struct story_writer *writer);
void raft_hunt_lagging_nodes(struct story_writer *writer);

#endif
