/* SPDX-License-Identifier: MIT
 *
 * A user's own program as the nodes of a simulated world.
 *
 * The guest joins three parts: the world (sim/guest.h) has the time, the network and the faults,
 * the adapter (adapter/adapter.h) reads and judges the messages, and lib/simulator/virtual runs the
 * processes. A broken rule, the end of a program and a refusal all stop the world.
 *
 * If a program changes a file after it has sent a message, its turn ends before that, and the rest
 * is the next event. So a kill can come between a message and a late write to disk. A story can
 * also plan a crash before any such change (crashes.c).
 *
 * The program is a stdio node (node.c) or a socket server (server/server.h).
 *
 * A guest serves one world after the other, and keeps its templates meanwhile.
 */
#ifndef RAFT_GUEST_GUEST_H
#define RAFT_GUEST_GUEST_H

#include <signal.h>

#include "adapter/adapter.h"
#include "guest/server/server.h"
#include "notes/verdict.h"
#include "sim/guest.h"
#include "virtual/virtual.h"

/* What `init` tells a program, in microseconds. It may have other timers. */
enum { RAFT_GUEST_ELECTION_TIMEOUT = 500 * 1000, RAFT_GUEST_HEARTBEAT = 100 * 1000 };
enum { RAFT_GUEST_TEXT = 2048, RAFT_GUEST_FILES_TEXT = 200 };

struct raft_guest;

/* The program and the names must outlive the guest. nullptr: *end says why. */
struct raft_guest *raft_guest_open(const struct raft_virtual_program *program,
                                   const struct raft_program_names *names,
                                   struct raft_virtual_end *end);
/* The same for a socket server. */
struct raft_guest *raft_guest_open_server(struct raft_guest_server *server,
                                          const struct raft_program_names *names,
                                          struct raft_virtual_end *end);
void raft_guest_close(struct raft_guest **guest); /* nullptr is fine */

/* A signal handler sets it. While it is set, each world stops after one turn, as OVERWORKED. */
extern volatile sig_atomic_t raft_guest_is_interrupted;

/* For raft_sim_host(). nullptr gives nullptr. */
const struct raft_sim_guest *raft_guest_nodes(const struct raft_guest *guest);

/* Gives each later world these normal links. The topology is borrowed. */
void raft_guest_set_topology(struct raft_guest *guest, const struct raft_topology *topology);

/* Why the guest has stopped a world. raft_sim_failure() has the sentence. */
enum raft_guest_stop {
    RAFT_GUEST_RUNS,       /* it has not */
    RAFT_GUEST_BROKEN,     /* a rule of Raft */
    RAFT_GUEST_ENDED,      /* a program has ended by itself */
    RAFT_GUEST_OVERWORKED, /* the run has used up its system calls or its output */
    RAFT_GUEST_REFUSED,    /* the program cannot run in virtual time */
    RAFT_GUEST_FAILED      /* it does not start, or does not answer `init` */
};

/* A violation that the traffic of a server shows, but does not prove. */
struct raft_guest_doubt {
    enum raft_live_check check;
    char text[RAFT_LIVE_WHY_BYTES]; /* what was seen, and how to settle it; "" = there is none */
};

/* The messages of elections that the traffic of a server has shown. */
struct raft_guest_votes {
    uint32_t requests;
    uint32_t replies;
    uint32_t refusals; /* of the replies, those that certainly refuse */
};

/* What the newest world has shown. */
struct raft_guest_report {
    enum raft_guest_stop stop;
    struct raft_note_verdict verdict; /* of BROKEN; otherwise all zeros */
    uint32_t rule;                    /* 1 + its enum raft_program_rule; 0 = there is no verdict */
    struct raft_guest_doubt doubt;    /* the first one */
    char errors[RAFT_GUEST_TEXT];     /* ENDED: the last output on the program's stderr */
    char stacks[RAFT_GUEST_TEXT];     /* of a program that spins or hangs, one in each line */
    char notices[RAFT_GUEST_TEXT];    /* lines about output that was not understood */
    const struct raft_program_names *names; /* with the learnt ones */
    char losses[RAFT_GUEST_TEXT];       /* a line for each of the last power cuts that took data */
    char crashes[RAFT_GUEST_TEXT];      /* the same for crashes just before a change of a file */
    char failed_calls[RAFT_GUEST_TEXT]; /* the same for disk errors */
    char unchecked_files[RAFT_GUEST_FILES_TEXT]; /* that a cut has named (disk/cut.h) */
    char skipped[RAFT_GUEST_TEXT]; /* a line for each step of the lab's tester that was left out */
    struct raft_guest_votes votes;
    uint32_t cuts;
    uint32_t disk_errors;
    uint32_t transfers; /* transfer steps of a recipe that were sent */
    uint32_t situations[RAFT_SITUATION_COUNT];
    uint32_t planned_errors;   /* by a story, counted once for each node */
    uint32_t planned_crashes;  /* the same for crashes before a call */
    uint32_t reached_crashes;  /* those whose call a node has reached */
    bool has_outlived_error;   /* a node has kept running after a disk error, and then restarted */
    bool has_dialled;          /* a server has opened a TCP connection */
    bool has_hit_limit;        /* REFUSED: a node has too many files, threads or the like */
    bool has_written_link;     /* REFUSED: a node has tried to write through a link */
    bool has_ended_in_restart; /* ENDED: after a restart, before its first message */
    raft_id bad_restart;       /* the node whose last restart has lost its state; 0 = none */
    uint32_t idle_messages;    /* the most that have arrived in a second without progress */
    bool has_leader;
    bool has_entry;       /* in an append; one of term 0 does not count */
    bool has_commit;      /* of such an entry */
    bool has_logged_read; /* an entry has the read of a client */
    /* Measured times; 0 = not seen. */
    raft_time silence_min; /* before a node asks for votes */
    raft_time silence_max;
    uint32_t silences;
    raft_time heartbeat; /* the longest between two appends of a leader to one node */
};
const struct raft_guest_report *raft_guest_report(const struct raft_guest *guest);

/* These three need a world that has failed and still exists. The first appends the likeliest
 * causes.
 */
void raft_guest_causes(const struct raft_guest *guest, char *text, size_t bytes);
/* For a cluster without progress: returns an array of the last messages between the
 * leader and the node that stays behind, and for servers their recent errors or what their probes
 * have read. The caller frees it. */
struct raft_json *raft_guest_exchange(const struct raft_guest *guest);
/* For the same: appends a line about each node. Ends the node that seems to hang, and puts its
 * stacks into the report. */
void raft_guest_examine(struct raft_guest *guest, char *text, size_t bytes);

/* Returns true if no node of the newest world has sent a message to another node. nullptr: false.
 */
bool raft_guest_is_silent(const struct raft_guest *guest);

/* Has a node of the newest world written a file? */
bool raft_guest_has_file(const struct raft_guest *guest);
bool raft_guest_has_synced(const struct raft_guest *guest); /* Has one synced a file? */

/* Returns whether the newest world has ended before the setup of its recipe, and says why. */
bool raft_guest_awaits_setup(const struct raft_guest *guest, char *why, size_t why_bytes);

/* Returns whether the servers of the newest world have dialled peers that it lacks, and says so. */
bool raft_guest_lacks_nodes(const struct raft_guest *guest, char *why, size_t why_bytes);

/* As raft_virtual_denied(), for the newest world. nullptr gives "". */
const char *raft_guest_denied(const struct raft_guest *guest);

/* Returns whether a message of the newest world has turned off this check, and says why. */
bool raft_guest_unread(const struct raft_guest *guest, enum raft_live_check check, char *why,
                       size_t why_bytes);
/* Says why the newest world could not make this check; "" if it could. */
void raft_guest_unchecked(const struct raft_guest *guest, enum raft_live_check check, char *why,
                          size_t why_bytes);

#endif
