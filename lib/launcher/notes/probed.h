/* SPDX-License-Identifier: MIT
 *
 * The note (shm/notes.h) in which the process of a socket server or a connected node publishes what
 * its probes have read. cmd/raftserver/probes.h explains the terms. An empty text means that there
 * is none.
 */
#ifndef RAFT_NOTES_PROBED_H
#define RAFT_NOTES_PROBED_H

#include "shm/cause.h"
#include "json/json.h"

enum {
    RAFT_NOTE_PROBES_MAX = 6,
    RAFT_NOTE_RULES_MAX = 14,
    RAFT_NOTE_PORTS_MAX = 16,
    RAFT_NOTE_VERSION_BYTES = 48,
    RAFT_NOTE_VALUE_BYTES = 400 /* JSON turns a byte that is not UTF-8 into three. */
};

/* The last result of one probe. */
struct raft_note_probe {
    uint32_t line;        /* in the cluster file */
    uint32_t http_status; /* 0 = none */
    bool has_failed;
    char failure[RAFT_NOTE_VALUE_BYTES];
    char answer[2048];
    uint32_t values_count;
    struct raft_note_value {
        char rule[16];
        bool is_found;
        char text[RAFT_NOTE_VALUE_BYTES];
    } values[RAFT_NOTE_RULES_MAX]; /* one for each rule of the probe */
};

struct raft_note_ports {
    uint32_t count;
    uint16_t list[RAFT_NOTE_PORTS_MAX];
};

struct raft_note_probed {
    uint32_t probes_count;
    struct raft_note_probe probes[RAFT_NOTE_PROBES_MAX];
    int64_t read_ms; /* raft_clock_ms() of the oldest result; INT64_MAX = there is no probe */
    bool is_set_up;  /* `setup` has succeeded at some node */
    bool leads;      /* only until then, because `setup` hides the role in the status table */
    raft_term term;  /* in which it leads; 0 = unknown */
    bool has_self;
    char self[RAFT_NOTE_VALUE_BYTES];         /* the server's own name for the node */
    char other_leader[RAFT_NOTE_VALUE_BYTES]; /* a leader's name that fits no node */
    char cause[RAFT_SHM_CAUSE_TEXT];          /* why the node does not work */
    char trouble[RAFT_SHM_CAUSE_TEXT];        /* why a probe gives no role */
    char version[RAFT_NOTE_VERSION_BYTES];    /* of the server, as printable text */
    char ailment[RAFT_SHM_CAUSE_TEXT];        /* why the server calls itself unhealthy */

    /* The cluster time of its last answer, if it led then and the next one is overdue; else 0. */
    raft_time led_until;

    uint64_t digest_ms;  /* raft_clock_ms() of the last request for the digest that has a result */
    raft_index compared; /* the applied index of that digest, if it has been compared; else 0 */

    bool may_repeat_terms; /* the recipe has the rule `new_group` */

    /* The progress of `after_start`. A note outlasts the process that has written it. */
    uint64_t process;                       /* see raft_note_probed_process() */
    char unfinished[RAFT_NOTE_VALUE_BYTES]; /* the step that has not succeeded yet, and why */
    struct raft_note_ports unanswered; /* local ones that it has dialled while no node had them */

    /* Whether the right server answers (cmd/raftserver/identity.c). A hash of 0 = none. */
    char answers_as[RAFT_NOTE_VALUE_BYTES];
    bool is_asked;
    bool has_former_self;
    uint64_t self_pinned;
    uint64_t cluster_shown;
    uint64_t cluster_pinned;

    /* The members (cmd/raftserver/members.c). */
    char founding[24];
    uint32_t needed;   /* nodes that make a majority for sure; 0 = the voters are not read */
    bool has_one_port; /* a member has the same port number for Raft and HTTP */
    uint32_t members_count;
    struct raft_note_member {
        raft_id id;
        char http[280];
    } members[RAFT_NODES_MAX]; /* those with an HTTP address */

    /* The list of a server that runs here (cmd/raftserver/voters.c). */
    struct raft_config listed; /* the voters and learners that are nodes; count 0 = there is none */
    uint64_t listed_ms;        /* raft_clock_ms() when the request for it began */
    bool has_outside_voters;   /* it has voters that match no node */
    bool is_removal_final;     /* the recipe has the field `removed` */
    bool is_survivor; /* it has founded the cluster anew with this list (cmd/raftserver/split.c) */

    /* The last period in which a connected node led (cmd/raftserver/watch.c). A node of an
     * application has only from_ms. */
    raft_term led;
    uint64_t from_ms;
    uint64_t until_ms;
    uint64_t gap_ms;
};

/* Returns what identifies a node's process in the note, whose numbers have only 63 bits. */
static inline uint64_t raft_note_probed_process(uint64_t incarnation)
{
    return incarnation & INT64_MAX;
}

/* Errors are ignored, because the note is written again soon. */
void raft_note_probed_write(const struct raft_shm *shm, uint32_t slot,
                            const struct raft_note_probed *note);
/* Returns false if there is none. Then `needed` is RAFT_NODES_MAX and read_ms is INT64_MAX, and all
 * else is zero. */
[[nodiscard]] bool raft_note_probed_read(const struct raft_shm *shm, uint32_t slot,
                                         struct raft_note_probed *note);

/* Returns the HTTP address of a member, or the fallback. */
const char *raft_note_probed_http(const struct raft_note_probed *note, raft_id id,
                                  const char *fallback);

/* Convert a probe to its object in the note, which `config --json` prints too, and back. */
struct raft_json *raft_note_probe_encode(const struct raft_note_probe *probe);
void raft_note_probe_decode(const struct raft_json *json, struct raft_note_probe *probe);

#endif
