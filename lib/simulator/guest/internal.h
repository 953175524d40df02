/* SPDX-License-Identifier: MIT
 *
 * The inside of a guest. node.c and server/node.c are the two kinds of node, and life.c runs their
 * processes. guest.c compares the nodes and keeps the report.
 */
#ifndef RAFT_GUEST_INTERNAL_H
#define RAFT_GUEST_INTERNAL_H

#include "guest/guest.h"
#include "rules/rules.h"
#include "sim/internal.h"

enum { RAFT_GUEST_APPLIED = 1024, RAFT_GUEST_TERMS = 64, RAFT_GUEST_ERRORS_BYTES = 1 << 15 };
enum { RAFT_GUEST_ENTRIES = 2048, RAFT_GUEST_ACCESS_TURNS = 64 };

/* The crashes of a node that wait for a call. They outlast its restarts. */
struct raft_guest_crashes {
    uint32_t calls; /* bits of enum raft_file_call: the valid ones of `planned` */
    struct raft_sim_file_crash planned[RAFT_FILE_CALL_END];
    raft_sim_plan_id crash_plans[RAFT_FILE_CALL_END];
    raft_sim_plan_id error_plan;
    struct raft_sim_file_crash due; /* the newest one that was reached .. */
    uint64_t due_life;              /* .. in this life; 0 = none */
    bool has_cut_first_start;       /* one came before its first message, or before any election */
    bool has_lost_unsynced;         /* a power cut has taken a write that was not durable */
    bool has_stopped_at_error;      /* this life has stopped working after its disk error */
    bool may_have_ignored_error;    /* an earlier life has kept running after one */
};

/* The accesses of one life to a slow disk (slow_disk.c). */
struct raft_guest_accesses {
    uint64_t ended; /* so many are over */
    uint32_t count; /* of `waiting`; 0 = no access waits */
    struct {
        uint64_t last;   /* the number of the newest access that this turn has begun */
        raft_time began; /* on the clock of the world */
    } waiting[RAFT_GUEST_ACCESS_TURNS]; /* the oldest turn first */
};

/* The newest stack trace of a life. Java exits some turns after it has printed one. */
struct raft_guest_trace {
    char text[RAFT_GUEST_TEXT / 2]; /* its beginning; "" = there is none */
    raft_time time;                 /* on the node's clock */
};

struct raft_guest_node {
    struct raft_adapter adapter;
    struct raft_guest *guest;
    struct raft_sim_process *process;
    struct raft_node_observer observer;
    struct raft_guest_crashes crashes;
    struct raft_guest_accesses accesses;
    struct raft_guest_trace trace;
    uint32_t wipes;     /* how often its disk had been wiped at its last start */
    raft_time begin;    /* when it gets `init`; UINT64_MAX = it has got it */
    raft_time init_end; /* the deadline for its answer to `init`; 0 = it has answered */
    char *waiting;      /* lines for stdin, each with its line end */
    size_t waiting_from;
    size_t waiting_bytes;
    size_t waiting_capacity;
    char main_error[200];    /* of this life, see raft_adapter_main_error(); "" = none */
    raft_term term;          /* as last seen */
    raft_time heard;         /* when its election timer was probably started */
    raft_time appended;      /* when it last sent an append to its first peer .. */
    raft_term led;           /* .. in this term */
    struct raft_guest_told { /* what this life has reported */
        raft_index applied;  /* the highest index */
        raft_time campaign;  /* when it last asked for a vote, on the world's clock; 0 = never */
        raft_time refusal;   /* the same for a vote that it has refused */
        bool has_sent;       /* a message of Raft */
        bool has_led;        /* and has not campaigned since */
        bool has_state;      /* a lab's GetState() has returned the next two */
        bool leads;
        int64_t term;
    } told;
};

/* The first append of a term. */
struct raft_guest_lead {
    raft_term term;
    raft_id id;
    char line[600];
};

/* Records a leader. If another node has led its term, returns that lead and writes the verdict. */
const struct raft_guest_lead *raft_guest_find_rival(struct raft_guest *guest,
                                                    const struct raft_guest_lead *lead, char *text,
                                                    size_t bytes);

enum { RAFT_GUEST_PLACES = 1024 };

/* The refusals of one follower in a row, since it got an append with a lower index (flood.c). */
struct raft_guest_refusals {
    raft_term term;
    raft_index lowest; /* previous index of the appends */
    raft_index newest; /* previous index of the last one */
    bool has_circled;  /* the leader has gone back to a higher index */
    raft_time since;   /* of the first one */
    uint32_t count;
    uint32_t blanks; /* blank heartbeats that the follower has not answered yet */
};

/* The messages that have arrived since the cluster last made progress (flood.c). */
struct raft_guest_flood {
    raft_time second; /* when the present second of counting began */
    raft_time since;  /* when the count began */
    uint32_t count;
    uint32_t requests[RAFT_NODES_MAX]; /* of them, appends and snapshots by receiver */
    uint64_t refusing;  /* the nodes that have refused an append among them, bit id - 1 */
    uint64_t accepting; /* those that have accepted one, or have got a snapshot */
    raft_term term;     /* the highest in a message */
    raft_index commit;  /* the same */
    /* By receiver and previous index: has such an append arrived in this second? */
    bool has_place[RAFT_NODES_MAX][RAFT_GUEST_PLACES];
    struct raft_guest_refusals refusals[RAFT_NODES_MAX];
    bool has_acceptance; /* Without one, the results of the replies may be unread. */
    bool is_found;
    raft_time excused_until; /* Until then, messages arrive that a fault has held up. */
};

struct raft_guest {
    struct raft_sim_guest nodes;
    struct raft_virtual *cluster;
    struct raft_guest_server *server; /* borrowed; nullptr = the program is a stdio node */
    const struct raft_program_names *given;
    struct raft_guest_report report;
    bool has_ids; /* messages get the key "id" */
    /* Of the newest world: */
    uint64_t id; /* of the newest message */
    struct raft_sim *sim;
    struct raft_guest_servers *servers; /* nullptr without `server` */
    struct raft_check check;            /* that has stopped it */
    struct raft_program_names names;    /* with the learnt ones */
    struct raft_adapter_parsed parsed;
    struct raft_live *live;
    bool has_compared; /* the applied commands of two nodes were compared */
    uint32_t unread;   /* mask of the fields that have a notice */
    bool has_vote;
    bool has_reports;                                        /* of applied commands */
    struct raft_guest_lead leads[RAFT_GUEST_TERMS];          /* by term */
    struct raft_program_applied applied[RAFT_GUEST_APPLIED]; /* the first report, by index */
    char applied_lines[RAFT_GUEST_APPLIED][300];
    struct raft_guest_flood flood;
    raft_time restarted;     /* the time of the newest restart; UINT64_MAX = none */
    raft_time restart_delay; /* how much later that node begins */
    uint64_t entry_count;
    struct raft_note_evidence entries[RAFT_GUEST_ENTRIES]; /* a ring of the newest */
    struct raft_guest_node list[RAFT_NODES_MAX];
    char errors[RAFT_GUEST_ERRORS_BYTES]; /* stderr of the present turn */
};

/* node.c */
extern const struct raft_node_kind raft_guest_kind;
[[nodiscard]] bool raft_guest_write(struct raft_adapter *adapter, struct raft_span line);

/* life.c: what both kinds of node do with their process. The first three are for their tables. */
struct raft_node *raft_guest_create_node(void *context, const struct raft_node_options *options,
                                         const struct raft_node_ports *ports);
void raft_guest_destroy_node(struct raft_node *base);
void raft_guest_advance(struct raft_node *base, raft_time now);
/* Forgets the former life, sets node->begin, and returns the settings of the next life. */
struct raft_virtual_life raft_guest_begin_life(struct raft_guest_node *node, raft_time now);
void raft_guest_start_life(struct raft_guest_node *node, const struct raft_virtual_life *life);
bool raft_guest_can_run(const struct raft_guest_node *node);
/* Returns when the program needs its next turn without input; UINT64_MAX = never. */
raft_time raft_guest_find_due(const struct raft_guest_node *node);
/* Gives the program a turn, with this line or with none, and `take` all its output. Stops the world
 * if the program ends. */
typedef void raft_guest_take(struct raft_guest_node *node,
                             const struct raft_virtual_output *output);
void raft_guest_run_turn(struct raft_guest_node *node, struct raft_span line,
                         raft_guest_take *take);
/* Stops the world, because a life has ended or could not begin. */
void raft_guest_report_end(struct raft_guest_node *node, const struct raft_virtual_end *end);
/* Reads the stacks that the node has printed in its last turn into the report. Returns their
 * number. */
uint32_t raft_guest_read_stacks(struct raft_guest_node *node);
/* Shows a line of the program in the trace. */
void raft_guest_print(struct raft_adapter *adapter, struct raft_span line);

/* slow_disk.c. Call the first function before each turn, and the second one after it. */
void raft_guest_end_accesses(struct raft_guest_node *node, struct raft_virtual_turn *turn);
void raft_guest_note_accesses(struct raft_guest_node *node);
/* Returns when an access may end, on the node's clock; UINT64_MAX = never. */
raft_time raft_guest_find_disk_due(const struct raft_guest_node *node);

/* server/node.c. The two functions are called for each world. */
extern const struct raft_node_kind raft_guest_server_kind;
void raft_guest_servers_begin(struct raft_guest *guest);
void raft_guest_servers_end(struct raft_guest *guest);
struct raft_sim_voters raft_guest_find_voters(void *context); /* for raft_sim_guest */

/* server/checks.c */
/* Returns why this world has not made a check that its kind of server allows; "" = it has. */
const char *raft_guest_servers_doubt(const struct raft_guest *guest, enum raft_live_check check);
/* Returns why this kind of server does not allow a check; nullptr = it does. */
const char *raft_guest_servers_limit(const struct raft_guest *guest, enum raft_live_check check);
raft_index raft_guest_servers_stored(const struct raft_guest *guest, raft_id leader, raft_id id);

/* server/evidence.c, for a lack of progress. The facts are those of standstill.h. */
void raft_guest_servers_add_evidence(const struct raft_guest *guest, struct raft_json *messages);
uint32_t raft_guest_servers_find_facts(const struct raft_guest *guest);
/* Adds the newest append that this follower has answered, and its reply. */
void raft_guest_servers_add_exchange(const struct raft_guest *guest, raft_id follower,
                                     struct raft_json *messages);

/* progress.c */
/* As raft_facts_stored(), for the facts of this leader. */
raft_index raft_guest_stored(const struct raft_guest *guest, raft_id leader, raft_id id);
/* Notes a message that the program has addressed to raftctl. */
void raft_guest_note_report(struct raft_guest_node *node,
                            const struct raft_program_message *message);
void raft_guest_progress(void *context, struct raft_sim_progress *progress);

/* flood.c */
void raft_guest_note_progress(struct raft_guest *guest);
/* Call it when messages that a fault has held up arrive at once. That is no flood. */
void raft_guest_excuse_backlog(struct raft_guest *guest);
/* Counts a message that a node has got. Stops the world at a flood. */
void raft_guest_count_arrival(struct raft_guest_node *node, const struct raft_message *message);

/* Bits of a mask of clues, and whether the run has shown them. */
struct raft_guest_fact {
    uint32_t bits;
    bool is_seen;
};

static inline uint32_t raft_guest_collect_facts(const struct raft_guest_fact *facts, size_t count)
{
    uint32_t mask = 0;
    for (size_t i = 0; i < count; i++) {
        mask |= facts[i].is_seen ? facts[i].bits : 0;
    }
    return mask;
}

/* standstill.c */
/* Appends the likely causes of a lack of progress, one in each line. */
void raft_guest_standstill_causes(const struct raft_guest *guest, char *text, size_t bytes);

/* crashes.c. sim/guest.h describes the first five. */
void raft_guest_cut_power(void *context, raft_id id, bool is_torn);
void raft_guest_plan_crash(void *context, raft_id id, const struct raft_sim_file_crash *crash);
void raft_guest_note_crash(void *context, raft_id id, char *text, size_t bytes);
void raft_guest_finish_crash(void *context, raft_id id);
void raft_guest_plan_error(void *context, raft_id id, enum raft_file_call call, uint64_t skip);
/* Call it after each turn, before its output is read. Notes a disk error of that turn. */
void raft_guest_note_error(struct raft_guest_node *node);
/* Kills a node that has had a disk error, in place of a finding. `how` says what it has done. */
void raft_guest_kill_failed(struct raft_guest_node *node, const char *how);
/* Call it after each turn. Kills the node if it has stopped at the call of a planned crash. */
void raft_guest_crash_if_due(struct raft_guest_node *node);

/* guest.c */
void raft_guest_observe(struct raft_guest_node *node);
bool raft_guest_has_restarted(const struct raft_guest *guest); /* Has any node? */
/* Stops the world if the nodes contradict each other. Call it after a message was judged alone:
 * those verdicts say more. */
void raft_guest_judge(struct raft_guest *guest);
/* Notes in the report that the node has broken this rule. */
void raft_guest_note_rule(struct raft_guest_node *node, enum raft_program_rule rule);
/* Stops the world, if nothing has. `check` must outlive the world. */
void raft_guest_stop(struct raft_guest *guest, enum raft_guest_stop stop, const char *check,
                     const char *text);

#endif
