/* SPDX-License-Identifier: MIT
 *
 * The status table: the state of every process of a cluster, in one file that all of them map.
 *
 * The file is in the run directory and remains after any process has ended, so readers need no
 * running process. Each slot has two records with one writer each: the node writes its role, term,
 * log and peers; the supervisor writes the pid, the desired and actual state and the last exit. A
 * record has two copies with versions: if its writer is killed in the middle, the last complete
 * copy stays readable. Reads are bounded. Readers check the header and clamp all numbers; there are
 * no pointers and no locks.
 *
 * The table also holds the cluster clock (virtual = base_virtual + (real - base_real) * rate), the
 * fault plan, and event rings: one for each node and one for the supervisor and commands. next_seq
 * numbers all events of the cluster, and readers merge the rings by these numbers. bell is a futex
 * word that changes with each event, when a node parks, goes on or begins to hold messages, and at
 * most once a millisecond when entries are committed; `wait` sleeps on it.
 * All data has a fixed size. Its words are copied with relaxed atomics (Boehm, MSPC 2012).
 */
#ifndef RAFT_SHM_SHM_H
#define RAFT_SHM_SHM_H

#include "base/error.h"
#include "comms/comms.h"
#include "faults/faults.h"
#include "raft/raft.h"
#include "shm/event.h"
#include "shm/gate.h"

/* Programs with different RAFT_SHM_ABI must not run in one cluster. Raise it when an older program
 * would misread the table, and together with RAFT_WIRE_VERSION. */
enum { RAFT_SHM_ABI = 17, RAFT_SHM_RING_EVENTS = 1024, RAFT_SHM_NAME = 16 };
enum { RAFT_SHM_FAILURE = 256 };
struct raft_shm; /* one mapping of one table */

/* Written by the node itself. Times are cluster time in microseconds. */
struct raft_shm_node {
    uint64_t incarnation; /* of the process that wrote it; 0 = never written */
    raft_id id;
    uint32_t pid;
    uint32_t role;     /* enum raft_role */
    uint32_t substate; /* enum raft_substate */
    uint64_t term;
    raft_id vote;
    raft_id leader;
    uint64_t commit;
    uint64_t applied;
    uint64_t first;
    uint64_t last;
    uint64_t last_term;
    uint64_t durable;
    uint64_t snapshot_index; /* of the stored one; 0 = none */
    uint64_t snapshot_term;
    uint64_t digest;            /* of the app's state at applied */
    uint64_t written;           /* when this record was published */
    uint64_t heard;             /* when the leader was last heard; 0 = never */
    uint64_t election_deadline; /* follower, candidate; 0 = none */
    uint64_t promised_term;     /* published before a vote, acknowledgement or leader's commit: */
    uint64_t promised_index;    /* the state after a restart must be at least this */
    raft_id promised_vote;
    uint32_t exit_reason; /* enum raft_shm_exit, set before the process ends by itself */
    char exit_text[116];  /* why it ends; "" = see the reason */
    uint32_t unknown;     /* mask of the fields without a value (raft/known.h) */
    uint64_t votes_granted;
    uint64_t boots;
    uint64_t sent;
    uint64_t received;
    uint64_t dropped[RAFT_DROP_COUNT];
    uint64_t shaped[RAFT_SHAPE_COUNT];
    uint64_t config_index;     /* of the present members; 0 = the founders */
    uint32_t config_committed; /* 1: this node knows that they are committed */
    struct raft_config config; /* the present members; count 0 = unknown */
    uint32_t disk_full;
    uint32_t send_error;       /* errno of the last datagram that the kernel refused; 0 = none */
    uint64_t send_failed;      /* when that was */
    uint64_t lost;             /* the disk has lost entries up to this one; 0 = none */
    uint64_t election_timeout; /* microseconds; if its timer is unknown: measured, 0 = not yet */
    uint64_t waiting;          /* of a leader: since when its oldest open entry waits; 0 = none */
    uint64_t parked;    /* raft_shm_gate_epoch() while it stands between two inputs; 0 = it runs */
    uint64_t timer;     /* when its next timer is due; UINT64_MAX = never */
    uint32_t held_in;   /* inputs that wait while it is parked */
    uint32_t held_out;  /* messages that a breakpoint keeps from leaving */
    uint64_t held_lost; /* inputs that were lost because too many waited */
    uint32_t edited;    /* 1: a user has changed its state or folder, also in an earlier life */
    uint32_t peers_count; /* of a leader */
    struct {
        raft_id id;
        uint32_t state; /* enum raft_progress_state */
        uint64_t match;
        uint64_t next;
        uint64_t heard;
        uint32_t inflight;
        uint32_t rtt_us;
    } peers[RAFT_NODES_MAX];
};

/* The reason for which a node ended itself; also its exit code. */
#define RAFT_SHM_EXITS(X)                                                                          \
    X(STOP, 0, "stopped")                                                                          \
    X(CONFIG, 64, "bad configuration")                                                             \
    X(CORRUPT, 65, "damaged or foreign data")                                                      \
    X(REMOVED, 68, "removed from the cluster")                                                     \
    X(PROGRAM, 69, "program failed")                                                               \
    X(INVARIANT, 70, "invariant violated")                                                         \
    X(IO, 74, "storage error")                                                                     \
    X(TEMPORARY, 75, "temporary failure")

enum raft_shm_exit {
#define X(name, value, text) RAFT_SHM_EXIT_##name = value,
    RAFT_SHM_EXITS(X)
#undef X
};
const char *raft_shm_exit_text(int code); /* NULL outside the table */

#define RAFT_SHM_PROCESSES(X)                                                                      \
    X(NONE, "none")         /* free slot */                                                        \
    X(DOWN, "down")         /* no process */                                                       \
    X(STARTING, "starting") /* forked, not ready */                                                \
    X(UP, "up")                                                                                    \
    X(PAUSED, "paused")     /* SIGSTOP sent */                                                     \
    X(STOPPING, "stopping") /* SIGTERM sent */                                                     \
    X(BACKOFF, "backoff")   /* waits before the next start */

enum raft_shm_process {
#define X(name, text) RAFT_SHM_PROCESS_##name,
    RAFT_SHM_PROCESSES(X)
#undef X
};
const char *raft_shm_process_name(uint32_t process);

/* Written by the supervisor, one per slot. */
struct raft_shm_service {
    raft_id id;           /* 0 = free slot */
    uint32_t process;     /* enum raft_shm_process: actual */
    uint32_t desired_up;  /* 0 or 1 */
    uint32_t pid;         /* 0 = none */
    uint64_t start_ticks; /* kernel start time (field 22 of /proc/PID/stat) */
    uint64_t incarnation; /* given to the process */
    uint64_t started;     /* raft_shm_wall() */
    uint64_t ended;       /* raft_shm_wall() of the last exit, 0 = never */
    int32_t exit_code;    /* of the last exit; -1 = none or unknown */
    int32_t exit_signal;  /* 0 = none */
    uint32_t exit_asked;  /* 1: a command caused the exit (kill, stop, down) */
    uint32_t restarts;
    uint16_t port; /* of the transport between nodes */
    char host[46];
    uint16_t http_port; /* 0 = no HTTP */
    char http_host[46];
    char name[RAFT_SHM_NAME];       /* from the cluster file; "" = none */
    char failure[RAFT_SHM_FAILURE]; /* why it did not start or ended by itself; "" = unknown */
};

/* Written by the supervisor: the cluster as a whole. */
struct raft_shm_cluster {
    char name[64];
    uint64_t cluster;        /* id */
    uint32_t supervisor_pid; /* 0 = none */
    uint32_t transport;      /* enum raft_transport */
    uint64_t supervisor_start_ticks;
    uint64_t supervisor_incarnation;
    uint64_t seed;
    uint64_t created;          /* raft_shm_wall() */
    uint64_t election_timeout; /* microseconds */
    uint64_t heartbeat_interval;
    char app[16];
    char timing[16];
    uint32_t going_down;  /* 1 while `down` runs */
    uint32_t edited;      /* 1: a user has changed a node or its folder, as in cluster.json */
    uint32_t has_program; /* 1: the nodes run a program of the user */
    uint32_t lacks;       /* mask of what the nodes cannot do (shm/node_kinds.h) */
};

struct raft_shm_clock {
    uint64_t epoch;
    uint64_t rate;         /* Q32.32: 1 << 32 is real time, 0 frozen */
    uint64_t base_real;    /* CLOCK_BOOTTIME ns */
    uint64_t base_virtual; /* microseconds */
};

/* -- opening ------------------------------------------------------------------------------------*/

/* Maps the table of this cluster for writing, or creates a new one if there is none since the last
 * boot. For the supervisor, which must hold its lock. */
enum raft_error raft_shm_create(const char *path, uint64_t cluster, struct raft_shm **shm,
                                char *message, size_t message_bytes);

/* Maps an existing table; writable for nodes and commands. RAFT_NOT_FOUND, RAFT_VERSION (another
 * ABI: message says which), RAFT_FOREIGN (another boot's), RAFT_CORRUPT. */
enum raft_error raft_shm_open(const char *path, bool writable, struct raft_shm **shm, char *message,
                              size_t message_bytes);

/* Creates a table in anonymous memory, for a node without supervisor and for tests. */
struct raft_shm *raft_shm_private(uint64_t cluster);
void raft_shm_close(struct raft_shm **shm); /* NULL is allowed */

/* -- records ------------------------------------------------------------------------------------*/

void raft_shm_node_write(struct raft_shm *shm, uint32_t slot, const struct raft_shm_node *record);
void raft_shm_service_write(struct raft_shm *shm, uint32_t slot,
                            const struct raft_shm_service *record);
void raft_shm_cluster_write(struct raft_shm *shm, const struct raft_shm_cluster *record);

/* False: there is no record; it is zeroed. The time is bounded even if the writer is busy. */
bool raft_shm_node_read(const struct raft_shm *shm, uint32_t slot, struct raft_shm_node *record);
bool raft_shm_service_read(const struct raft_shm *shm, uint32_t slot,
                           struct raft_shm_service *record);
bool raft_shm_cluster_read(const struct raft_shm *shm, struct raft_shm_cluster *record);

/* Clears the records of a slot for a new node. Supervisor only. */
void raft_shm_slot_clear(struct raft_shm *shm, uint32_t slot);

/* -- clock --------------------------------------------------------------------------------------*/

void raft_shm_clock_write(struct raft_shm *shm, const struct raft_shm_clock *clock);
void raft_shm_clock_read(const struct raft_shm *shm, struct raft_shm_clock *clock);
/* Cluster time now, in microseconds. It never goes back for one mapping. */
raft_time raft_shm_now(const struct raft_shm *shm);
/* Real nanoseconds until that cluster time; UINT64_MAX if frozen or never. */
uint64_t raft_shm_real_until(const struct raft_shm *shm, raft_time deadline);
uint64_t raft_shm_realtime(void); /* CLOCK_REALTIME ns */
/* Returns the real time of events, in ns. It starts from the wall clock as it was when this process
 * mapped the table, and does not jump when the wall clock is set. So it can order events and
 * measure durations. All real times in records, events and messages are of this clock. */
uint64_t raft_shm_wall(const struct raft_shm *shm);

/* -- faults -------------------------------------------------------------------------------------*/

/* Publishes a plan (supervisor). */
void raft_shm_faults_write(struct raft_shm *shm, const struct raft_faults *faults);
/* Copies the plan and updates *epoch if the plan has changed since *epoch. Otherwise it returns
 * false after two loads. */
bool raft_shm_faults_read(const struct raft_shm *shm, uint64_t *epoch, struct raft_faults *faults);

/* -- events and bell ----------------------------------------------------------------------------*/
enum { RAFT_SHM_RING_SUPERVISOR = RAFT_NODES_MAX, RAFT_SHM_RINGS = RAFT_NODES_MAX + 1 };

/* Writes an event with the next seq into the ring of a slot (or RAFT_SHM_RING_SUPERVISOR) and rings
 * the bell. Sets seq, real, time and text; returns the seq. Each ring has one writer. */
uint64_t raft_shm_event_write(struct raft_shm *shm, uint32_t ring,
                              const struct raft_shm_event *event);
/* Returns the last seq in use. */
uint64_t raft_shm_seq(const struct raft_shm *shm);

/* A reading position in all rings. */
struct raft_shm_cursor {
    uint64_t next; /* the lowest seq that was not read */
    uint64_t lost; /* events that were overwritten before they were read, or came too late */
};

/* Returns the next event in the order of seq; false if there is none. If a live process is still
 * writing an event and later ones exist, it waits up to a second, because the writer may have been
 * stopped. It skips the number of a writer that was killed. */
bool raft_shm_event_next(const struct raft_shm *shm, struct raft_shm_cursor *cursor,
                         struct raft_shm_event *event);

/* Rings for commit progress, at most once a millisecond; false: too early, try again after one. */
bool raft_shm_ring(struct raft_shm *shm);
uint32_t raft_shm_bell(const struct raft_shm *shm);
/* Sleeps until the bell differs from seen, a signal arrives (both true) or the time is over
 * (false). UINT64_MAX = no limit. */
bool raft_shm_bell_wait(const struct raft_shm *shm, uint32_t seen, uint64_t timeout_ns);

#endif
