/* SPDX-License-Identifier: MIT
 *
 * The moments of a real run that matter, each with the state of the cluster at that time.
 *
 * A moment is a command, an election or a write. It stays open and takes in the consequences, such
 * as the copies of an entry, until something else happens. The repair that follows a start or a
 * heal is folded into that moment, and so is a change of members that follows a start or a stop.
 * Its state is the scene of the recording after the last consequence, so it agrees with the HTML
 * pages.
 *
 * The moments are the only source of the dashboard's replays. Those of elections follow the
 * contests of timeline/elections.h.
 *
 * Of writes that follow each other closely, only the first is a moment. Memory is bounded: a full
 * list forgets its oldest write or repair, or else its oldest moment.
 */
#ifndef RAFT_RECORDING_MOMENTS_H
#define RAFT_RECORDING_MOMENTS_H

#include "narrator/membership.h"
#include "recording/recording.h"
#include "timeline/election_flows.h"
#include "view/reading.h"
#include "view/runs.h"

enum raft_moment_kind {
    RAFT_MOMENT_FAULT, /* or its end */
    RAFT_MOMENT_ELECTION,
    RAFT_MOMENT_WRITE,
    RAFT_MOMENT_REPAIR,
    RAFT_MOMENT_MEMBERS
};

enum raft_moment_act {
    RAFT_MOMENT_OTHER,  /* the moment has the text of its event */
    RAFT_MOMENT_HEALED, /* the same, for the end of a fault */
    RAFT_MOMENT_KILLED,
    RAFT_MOMENT_STOPPED,
    RAFT_MOMENT_ENDED, /* by itself */
    RAFT_MOMENT_PAUSED,
    RAFT_MOMENT_RESUMED,
    RAFT_MOMENT_STARTED,
    RAFT_MOMENT_RESTARTED,
    RAFT_MOMENT_RESTORED
};

/* How the last process of a node has ended. */
struct raft_moment_exit {
    uint64_t real; /* 0 = none has */
    int32_t code;
    int32_t signal;
    bool was_asked;
};

struct raft_moment_node {
    raft_id id;
    enum raft_shm_process process;
    enum raft_reading_role role;
    uint32_t unknown; /* mask of raft/known.h */
    bool is_frozen;   /* alone */
    raft_term term;
    raft_id vote;
    raft_id leader;
    raft_index commit;
    raft_time contact;  /* the last time at which nothing kept it from a leader; 0 = never */
    raft_time majority; /* the last time at which it led, and nothing kept a majority from it */
    struct raft_moment_exit exit;
    struct raft_runs log; /* If the log is unknown, it had at least this length. */
};

struct raft_moment_state {
    uint64_t real; /* raft_shm_wall() */
    raft_time time;
    uint64_t seq;      /* of the last event */
    uint64_t restored; /* that of the reading */
    struct raft_config members;
    struct raft_cuts cuts;
    uint64_t faults; /* the RAFT_FAULT_BIT() of their kinds; it is not known what they affect */
    uint32_t count;
    struct raft_moment_node *nodes; /* owned; ascending by id */
};

struct raft_past_moment {
    enum raft_moment_kind kind;
    uint64_t number; /* from 1, in the order of time */
    uint64_t begin;  /* raft_shm_wall() */
    uint64_t
        cause_begin; /* that of the fault which it follows without a command, or else `begin` */
    char cause[2 * RAFT_SHM_TEXT]; /* the sentence of the moment that was folded into it, or "" */
    struct raft_moment_state before;
    struct raft_moment_state after;

    uint32_t subjects_count;
    raft_id subjects[RAFT_NODES_MAX]; /* the faulty nodes, the candidates, or the repaired nodes */
    enum raft_moment_act act;         /* FAULT */
    uint32_t others;                  /* FAULT: further events of the same command */
    char text[RAFT_SHM_TEXT];         /* of its event, if that says it all */
    raft_id leader;                   /* of an ELECTION the winner; 0 = nobody has won */
    raft_term term;                   /* of an ELECTION the last one that it has begun, or 0 */
    raft_index index; /* WRITE: its entry; REPAIR: the last one that the followers need */
    bool is_wanted;   /* WRITE: see `wanted_from` */
    raft_id replier;  /* WRITE: for a caller that has got the reply; 0 = it is not known */
    struct raft_membership_change change; /* MEMBERS */

    struct raft_flows_reader records; /* WRITE, REPAIR, MEMBERS: from the rings of the nodes */
    bool lacks_records;
};

/* All 0 is empty. */
struct raft_moments {
    size_t count;
    size_t room;
    struct raft_past_moment **list; /* owned; the oldest first */
    bool has_forgotten;
    uint64_t wanted_from; /* the first write from this time on is a moment even under load; or 0 */

    struct raft_past_moment *open; /* the last one, or nullptr */
    bool is_outdated;              /* the open one has taken in an item that its state lacks */
    uint64_t last_number;
    uint64_t seq;
    bool has_command; /* one has followed the beginning of the last moment */
    bool has_config_traces;
    uint64_t last_write; /* raft_shm_wall() */
    raft_id last_leader; /* whose members count */
    struct raft_moments_node {
        raft_id id;
        raft_time contact;
        raft_time majority;
        struct raft_last missed; /* a leader's last index and its term, while it did not reach it */
        uint64_t last_record;    /* raft_shm_wall() */
        bool has_start;          /* the start of its process has a moment already */
        struct raft_moment_exit exit;
    } nodes[2 * RAFT_NODES_MAX];
};

void raft_moments_free(struct raft_moments *moments); /* leaves it empty */

/* Returns the position of the first moment with at least this number; `count` if there is none. */
size_t raft_moments_find(const struct raft_moments *moments, uint64_t number);

/* Returns nullptr if there was no such node. */
const struct raft_moment_node *raft_moment_node(const struct raft_moment_state *state, raft_id id);

/* Fills a view with a state. `present` gives the settings of the cluster, and the nodes' slots. */
void raft_moment_view(const struct raft_moment_state *state, const struct raft_view *present,
                      struct raft_view *view);

/* Has a repair or a change of members come to its end? Other moments always have. */
bool raft_moment_is_finished(const struct raft_past_moment *moment);

/* Writes one sentence, such as "n1 and n2 are killed." */
void raft_moment_describe(const struct raft_past_moment *moment, char *text, size_t bytes);

/* Replaces the script by the moment's replay, which may be empty. `view` is that of `after`.
 * Returns false if more of it may still be recorded. */
bool raft_moment_narrate(const struct raft_recording *recording,
                         const struct raft_past_moment *moment, const struct raft_view *view,
                         struct raft_script *script);

/* -- for recording/table.c --------------------------------------------------------------------- */

/* Adds the event to the recording too. */
void raft_moments_event(struct raft_moments *moments, struct raft_recording *recording,
                        const struct raft_shm_event *event);

/* Call it before the recording gets the record. */
void raft_moments_record(struct raft_moments *moments, struct raft_recording *recording,
                         const struct raft_shm_message *record);

/* Brings the state of the open moment up to date. */
void raft_moments_update(struct raft_moments *moments, struct raft_recording *recording);

/* Events are missing after the last update. */
void raft_moments_gap(struct raft_moments *moments);

#endif
