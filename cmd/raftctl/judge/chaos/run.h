/* SPDX-License-Identifier: MIT
 *
 * The state of a run of `chaos`, and what all its phases use: counts and times. The nodes
 * are built-in, a user's program, or a server such as etcd, which has a recipe (spec/recipe.h).
 */
#ifndef RAFTCTL_CHAOS_RUN_H
#define RAFTCTL_CHAOS_RUN_H

#include "chaos/clients/threads.h"
#include "chaos/clients/writers.h"
#include "chaos/random/draw.h"
#include "chaos/verdict.h"
#include "coverage/coverage.h"
#include "data/read_back.h"
#include "faults/line.h"
#include "inject/undo.h"
#include "review/period.h"
#include "spec/recipe.h"
#include "state/check_results.h"
#include "view/run_figures.h"
#include "waiting/read_request.h"

enum { CHAOS_PATIENCE_MS = 60 * 1000 }; /* the least default of --timeout */

enum { CHAOS_ANSWER_MS = 1000 };    /* A request gets this time and two election timeouts. */
enum { CHAOS_ANSWERS_ENOUGH = 30 }; /* Fewer answers are too few for a verdict. */
enum { CHAOS_USER_FAULT_BYTES = 320 };

enum { CHAOS_SITUATIONS = 11, CHAOS_LEASE_SITUATIONS = 2 }; /* of a Raft, and of an application */

/* In chaos->child.signal: another command has asked for the verdict (waiting/read_request.h). */
enum { CHAOS_REQUESTED = -1 };

enum chaos_result {
    CHAOS_OPEN,
    CHAOS_OK,
    CHAOS_FAILED,      /* a rule was broken, or a connected majority stalled for too long */
    CHAOS_NOT_TRIED,   /* the test could not be set up, or its result cannot be seen */
    CHAOS_INCONCLUSIVE /* a wrong response or a stall was seen, but proves nothing */
};

/* The result of a planned situation (planned/table.h). */
struct chaos_row {
    const char *name; /* for programs */
    const char *title;
    enum chaos_result result;
    uint64_t ms;          /* that it took, if it is ok */
    char text[400];       /* what was seen, or why it was not tried */
    char advice[200];     /* how to settle a doubt, or where to look; "" = none */
    const char *commands; /* that play it by hand, each with a line end */
    bool shows_election;  /* it lacked a leader, and the messages show why */
};

/* What the recipe's list step has shown, besides the counts of the writes (clients/listed.h). */
struct chaos_list {
    uint64_t duplicated; /* acknowledged writes that it has more than once */
    char doubt[300];     /* why some are unread; "" = none is, or no list was requested */
};

struct chaos {
    struct call *call;
    enum raft_kind kind;         /* of the nodes; never RAFT_KIND_CONNECTED */
    struct undo_baseline before; /* its `nodes` take part in the run */
    struct undo_baseline own;    /* see act.h */
    struct raft_process guard;   /* undoes the faults if this process dies */
    int guard_file;              /* see undo_guard_start() */
    struct read_listener listener;
    enum read_request request; /* the first one that has arrived */
    struct script_child child; /* runs the commands that make the faults */
    struct raft_view_checks checks;
    struct period period;
    struct chaos_needed *needed;   /* nullptr = the cluster is no application (needed.h) */
    struct chaos_clients *clients; /* nullptr = the cluster needs none */
    struct chaos_writers writers;
    struct chaos_list list;
    enum app_kind app;
    struct read_back_counts acked; /* the keys of `writers`, after they were read */
    uint64_t unproven;             /* the nodes that were not seen to catch up, as in `readers` */
    raft_id behind;                /* a node that does not catch up; 0 = none */
    bool has_surplus;              /* see struct chaos_bank */
    struct raft_recipe *recipe;    /* defines the requests; nullptr = the nodes take commands */
    bool lacks_missing;            /* its get did not recognize a key that does not exist */
    struct client_request doubted; /* a get whose text leaves the verdict open; node 0 = none */
    struct chaos_plan plan;
    struct chaos_fault next;
    uint64_t begin_ms;
    uint64_t blocked_ms;   /* for which the situations have waited for answers, in all */
    raft_time timeout_max; /* limits an estimated election timeout; 0 = no limit */
    uint64_t own_fault;    /* id of the present situation's fault of links; 0 = none */
    uint64_t last_fault;   /* id of the newest fault that the run has made; 0 = it has none */
    raft_id frozen;        /* the node that this situation has frozen; 0 = none */
    uint64_t seed;
    uint64_t faults;                 /* mask of those that may be drawn */
    uint64_t made[RAFT_FAULT_KINDS]; /* faults so far */
    uint64_t stops;                  /* of nodes by the user, in a passive run */
    bool had_faults;                 /* before a restore */
    bool had_responses;              /* enough of them, before a restore */
    uint64_t planned;                /* those of them that the situations have made */
    uint64_t drawn;                  /* those of them that were drawn at random */
    uint64_t idle;                   /* faults without effect, which the counts omit at the end */
    uint64_t broken_ms;              /* when a check failed */
    uint64_t counted_ms;             /* when nodes[].sent was noted */
    uint64_t judged_ms;              /* when the answers were last judged */
    raft_term leader_term;           /* the term of the last leader that was seen */
    raft_id leader;                  /* its id */
    uint32_t leader_changes;         /* of these two, while faults were made */
    uint32_t node_changes;           /* how often a node has joined or left the run */
    uint32_t missing;                /* the last result of chaos_answers_missing() */
    uint64_t readers; /* the leaders under which all keys were read; bit i is before.nodes.ids[i] */
    bool asks_leader; /* see chaos_clients */
    uint32_t failed_before;                  /* checks that had failed before the run */
    bool lacks_links;                        /* network faults do not work in this cluster */
    struct raft_run_figure overlap;          /* of an application, at the end of the run */
    struct chaos_verdict verdict;            /* at the end of the run */
    uint64_t answered[RAFT_HISTORY_CAS + 1]; /* at the end of the run */
    uint64_t run_seq;                        /* of the last event before the run */
    uint64_t test_seq;                       /* of the last event before the latest test */
    char user_fault[CHAOS_USER_FAULT_BYTES]; /* a fault at that time (user_faults.h); "" = none */
    bool is_excused;                         /* that fault can explain a standstill */
    uint64_t situations_before[RAFT_SITUATION_COUNT]; /* see chaos_record_begin() */
    bool plays_only_situations;
    bool has_seen_followers; /* all nodes but the leader, at the beginning of a situation */
    bool has_missed_leader;  /* a situation has waited in vain for one stable leader */
    uint64_t announced_ms;   /* the --timeout that the user was last told of; 0 = none */
    bool has_rows;           /* the planned situations were played */
    struct chaos_row rows[CHAOS_SITUATIONS];
    uint32_t transfers; /* by a recipe's step, that have succeeded */
    bool has_snapshot;  /* a recipe's snapshot step has succeeded */
    bool has_restored;  /* its node was restarted afterwards */
    bool is_healed;
    bool is_undone;              /* no fault of the run is left */
    bool ends_early;             /* see final/early_end.h */
    bool has_recovered;          /* at an early end, a write has succeeded without a repair */
    bool has_undone_user_faults; /* at the end of a test */
    bool has_read_back;          /* the last reads have ended without an interruption */
    bool must_judge;             /* the next look checks the responses */
    bool was_frozen;             /* the cluster, at some time of the run */
    bool lacks_files;            /* no node has written a file, so crashes are left out */
    struct raft_json *wrong;     /* the first answers that are not linearizable; nullptr = none */
    struct raft_json *lost;      /* the lost writes, for the evidence; nullptr = none */
    uint64_t
        since_ns; /* raft_shm_wall() from which the writes of a passive run must cover faults */
    bool has_missed_fault; /* the user's last fault came before the first acknowledged write */
    bool has_early_fault;  /* any of the user's faults did */
    char wrong_text[4096]; /* the same in words */
    struct {
        uint64_t until_ms;              /* when it runs again; 0 = it runs */
        uint64_t sent;                  /* its messages at counted_ms */
        bool is_killed;                 /* else it is paused */
    } nodes[RAFT_NODES_MAX];            /* in the order of before.nodes */
    raft_id former_ids[RAFT_NODES_MAX]; /* before the run, by slot */
};

/* Returns whether the nodes run our Raft. Their states are then compared without reads. */
static inline bool chaos_is_native(const struct chaos *chaos)
{
    return !raft_kinds[chaos->kind].is_foreign;
}

static inline bool chaos_runs_servers(const struct chaos *chaos)
{
    return raft_kind_runs_servers(chaos->kind);
}

static inline bool chaos_has_votes(const struct chaos *chaos)
{
    return raft_kind_has_votes(chaos->kind);
}

/* Returns whether a step has returned this exit code without ending the run. */
static inline bool chaos_goes_on(const struct chaos *chaos, int code)
{
    return code == EXIT_DONE && chaos->child.signal == 0;
}

/* Returns the node at this position of before.nodes; nullptr = it has just been removed. */
static inline const struct raft_view_node *chaos_node(const struct chaos *chaos, uint32_t position)
{
    return raft_view_find(chaos->call->view, chaos->before.nodes.ids[position]);
}

static inline uint32_t chaos_count_situations(const struct chaos *chaos)
{
    return chaos_has_votes(chaos) ? CHAOS_SITUATIONS : CHAOS_LEASE_SITUATIONS;
}

/* Returns whether the run makes no faults, and only observes those of the user. */
static inline bool chaos_is_passive(const struct chaos *chaos)
{
    return chaos->faults == 0 && chaos->plan.disks == 0 && !chaos->plan.has_clocks;
}

/* Returns whether the run is passive, and reads its writes back after the faults of the user. */
static inline bool chaos_checks_user_faults(const struct chaos *chaos)
{
    return chaos_is_passive(chaos) && (chaos->clients != nullptr || chaos->writers.is_listed);
}

/* Returns whether the run has ended early only for a restore, after which it begins anew. */
static inline bool chaos_awaits_restore(const struct chaos *chaos)
{
    return chaos->request == READ_REQUEST_RESTORE && chaos->child.signals_count == 0;
}

uint64_t chaos_count_faults(const struct chaos *chaos);   /* that were made so far */
uint64_t chaos_count_restarts(const struct chaos *chaos); /* crashes and power cuts so far */
bool chaos_has_cut_power(const struct chaos *chaos);      /* with or without torn writes */

/* These return sets, in which bit i is before.nodes.ids[i]: that of one node, which is empty if it
 * takes no part in the run, and that of the nodes which the run has killed or paused. */
uint64_t chaos_node_bit(const struct chaos *chaos, raft_id id);
uint64_t chaos_find_halted(const struct chaos *chaos);

bool chaos_has_own_fault(const struct chaos *chaos); /* own_fault is still in force */

/* Returns the term that a node certainly has; 0 = not known. */
raft_term chaos_term_of(const struct chaos *chaos, raft_id id);

bool chaos_is_halted_member(const struct raft_view_node *node); /* paused or down */

/* Returns "healed cluster", or "cluster" if a member is halted or the test had a fault of the user.
 */
const char *chaos_name_cluster(const struct chaos *chaos);

uint64_t chaos_now_ms(const struct chaos *chaos); /* since the run began */
/* Converts an earlier raft_clock_ms() to the time of the events. */
uint64_t chaos_wall_ns(const struct chaos *chaos, uint64_t clock_ms);
/* Returns the election timeout in real time. It is longer if the cluster's clock is slow. */
uint64_t chaos_timeout_ms(const struct chaos *chaos);
/* Returns how long the healed cluster may make no progress. */
uint64_t chaos_patience_ms(const struct chaos *chaos);

/* Returns how long to wait for a stable leader at the end: briefly, if that has failed before. */
uint64_t chaos_leader_patience_ms(const struct chaos *chaos);
/* Says so if --timeout is too short for this cluster, and has been raised. */
void chaos_announce_patience(struct chaos *chaos);

/* Returns a shorter time, in which a working cluster normally recovers. */
uint64_t chaos_recovery_ms(const struct chaos *chaos);

/* Calls `change` under the lock of the clients, if there are clients. */
void chaos_tell_clients(struct chaos *chaos, void (*change)(struct chaos_answers *answers));

/* Returns why the rest of a run is left out: for this exit code, or for a signal if it is 0. */
const char *chaos_explain_end(int code);

#endif
