/* SPDX-License-Identifier: MIT
 *
 * Repeats the probes of a recipe, and turns what they read (status.h) into changes of the role,
 * the term and the leader. Like caller.h, it has no I/O and no clock.
 */
#ifndef RAFT_PROBE_POLLER_H
#define RAFT_PROBE_POLLER_H

#include "probe/caller.h"

/* The pause between two requests of a probe: without a leader, and usually with one. */
enum { RAFT_PROBE_QUICK_MS = 50, RAFT_PROBE_CALM_MS = 250 };
enum { RAFT_PROBE_SHOWN_BYTES = 2000, RAFT_PROBE_LINE_BYTES = 4096 };

struct raft_probe_run {
    struct raft_probe_poller *poller;
    bool is_asking;
    bool has_hit_limit; /* a rule was given up, and the user was told */
    uint64_t began_ms;
    uint64_t due_ms;
    uint64_t slow_ms;  /* the pause that the last good answer would need */
    uint32_t limit_ms; /* for the next answer; 0 = the default */
    uint64_t read_ms;  /* when the request began that gave the reading or failure */
    long status;       /* of HTTP, in the last answer; 0 = none */
    char failure[160]; /* of the last request that failed */
    char answer[RAFT_PROBE_SHOWN_BYTES]; /* quotes the last answer, or last line with a value */
};

/* The owner sets the first two members; all others begin as zeros. */
struct raft_probe_poller {
    struct raft_probe_caller *caller;
    struct raft_probe_reading *reading;
    struct raft_probe_run runs[RAFT_RECIPE_STEPS_MAX];
    struct raft_node_status told; /* to the observers, with the last known role, leader and term */
    bool has_told_role;           /* the role in the last status was known */
};

/* Sends the probe with this index if it is due. The context of `done` is its run. */
void raft_probe_repeat(struct raft_probe_poller *poller, uint32_t index, uint64_t now_ms,
                       void (*done)(void *run, struct raft_probe_answer *answer));
/* Takes the answer, and schedules the next request. calm_ms: the pause while there is a leader. */
void raft_probe_take_answer(struct raft_probe_run *run, struct raft_probe_answer *answer,
                            uint64_t now_ms, uint64_t calm_ms);
/* Takes a line of the probe's file. Returns whether it had a value. */
bool raft_probe_take_line(struct raft_probe_poller *poller, uint32_t index, struct raft_span line);

/* Writes a printable line for a verdict, with what the probe for the role has read last. */
void raft_probe_quote_role(const struct raft_probe_poller *poller, char *line, size_t bytes);

/* Hides the role and the leader until `setup` has succeeded. */
void raft_probe_hide_unprepared(const struct raft_probe_poller *poller,
                                struct raft_node_status *status);
/* A term is "loose" without a rule for the role: it may be older than the leader named with it. */
bool raft_probe_has_loose_terms(const struct raft_probe_reading *reading);
/* Returns whether the Raft group was created again since the last call. The next report then has
 * the role and the term, even if the former group had the same ones. */
bool raft_probe_take_new_group(struct raft_probe_poller *poller);
/* Reports what differs from `told`. Returns the term that the node has begun to lead, or 0. */
raft_term raft_probe_report(struct raft_probe_poller *poller, const struct raft_node_status *now,
                            struct raft_node_observer *observers);

#endif
