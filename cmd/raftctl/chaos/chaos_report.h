/* SPDX-License-Identifier: MIT
 *
 * The state of a run of `chaos`, and its closing lines.
 */
#ifndef RAFTCTL_CHAOS_REPORT_H
#define RAFTCTL_CHAOS_REPORT_H

#include "chaos/chaos_clients.h"
#include "chaos/chaos_plan.h"
#include "chaos/chaos_restore.h"
#include "spec/recipe.h"
#include "status/check_results.h"

enum { CHAOS_ANSWERS_ENOUGH = 30 }; /* No pass rests on fewer answers to the clients. */

struct chaos {
    struct call *call;
    struct chaos_before before;
    struct raft_process guard;
    struct script_child child;
    struct raft_view_checks checks;
    struct chaos_clients *clients; /* NULL = the cluster needs none */
    struct raft_recipe *recipe;    /* of a server; NULL = the cluster has none */
    struct chaos_plan plan;
    struct chaos_fault next;
    uint64_t begin_ms;
    uint64_t seed;
    uint64_t faults;               /* mask of those that may be drawn */
    uint64_t made[CHAOS_LINK + 1]; /* faults so far */
    uint64_t drawn;                /* those of them that were drawn at random */
    uint64_t broken_ms;            /* when a check failed */
    uint64_t counted_ms;           /* when the healed cluster was last told to work */
    uint64_t judged_ms;            /* when the answers were last judged */
    raft_term led;                 /* the term of the last leader that was seen */
    raft_id leader;                /* its id */
    uint32_t changes;              /* of these two, while faults were made */
    uint32_t missing;              /* demanded answers */
    uint64_t readers; /* bits as before.nodes: all keys were read while it led, after the faults */
    bool asks_leader; /* see chaos_clients */
    uint32_t failed_before; /* checks that had failed before the run */
    bool lacks_links;       /* network faults do not work on this machine */
    bool is_unjudged;       /* the servers work, but no rule and no or few answers were checked */
    bool has_few_answers;   /* nothing has failed, but the clients got too few */
    uint64_t answered[RAFT_HISTORY_CAS + 1]; /* at the end of the run */
    bool is_healed;
    bool lacks_files;        /* so crashes are left out */
    struct raft_json *wrong; /* answers; NULL = none */
    struct {
        uint64_t until_ms;   /* when it runs again; 0 = it runs */
        uint64_t sent;       /* its messages at counted_ms */
        uint32_t restarts;   /* by the supervisor, before the run */
        bool is_killed;      /* else it is paused */
    } nodes[RAFT_NODES_MAX]; /* as before.nodes */
};

/* Writes the names of these bits, as before.nodes: "n1,n3". */
void chaos_write_nodes(const struct chaos *chaos, uint64_t nodes, char *text, size_t bytes);

/* Prints what the run has tried and found. code is its exit code. */
void chaos_report(struct chaos *chaos, int code);

#endif
