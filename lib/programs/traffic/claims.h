/* SPDX-License-Identifier: MIT
 *
 * What the traffic of one node has proved, as far as its later processes and the other nodes need
 * it. Each fact comes with a "line": the message that shows it, as a verdict quotes it.
 *
 * A "claim" describes the first append that the node has sent in a term. Two claims of a term prove
 * two leaders only if they are of the same Raft group (marks.h).
 */
#ifndef RAFT_TRAFFIC_CLAIMS_H
#define RAFT_TRAFFIC_CLAIMS_H

#include "rules/facts.h"
#include "traffic/meaning.h"

enum {
    RAFT_TRAFFIC_LINE_BYTES = RAFT_TRAFFIC_TEXT_BYTES + 32,
    RAFT_TRAFFIC_DOUBT_BYTES = 160,
    RAFT_TRAFFIC_CLAIMS_MAX = 24
};

/* The port to which the requests for each node go, if the cluster has not assigned it. */
struct raft_traffic_ports {
    uint32_t count;
    struct raft_traffic_port {
        raft_id node;
        uint16_t port;
        bool has_several;
    } list[RAFT_NODES_MAX];
};

struct raft_traffic_claim {
    raft_term term;
    bool has_campaigned;                  /* the node has asked for votes in this term */
    bool is_vague;                        /* it has not, and a follower may send such a message */
    uint32_t clues;                       /* if it has not: why it may lead (rules/causes.h) */
    bool has_free_port;                   /* only `ports` can show that the group is the same */
    char leader[RAFT_TRAFFIC_NAME_BYTES]; /* as the message names it; "" = it does not */
    char line[RAFT_TRAFFIC_LINE_BYTES];
    struct raft_traffic_marks marks;
    struct raft_traffic_ports ports;
};

/* The marks of the first request of a kind. All later ones must have the same. */
struct raft_traffic_sample {
    bool is_taken;
    struct raft_traffic_marks marks;
};

/* Begins as zeros. */
struct raft_traffic_record {
    raft_id node;
    bool has_restarted;
    struct raft_traffic_claim claims[RAFT_TRAFFIC_CLAIMS_MAX]; /* the newest ones, oldest first */
    uint32_t claims_count;
    struct {
        raft_term term;
        raft_id vote;
        char line[RAFT_TRAFFIC_LINE_BYTES];
    } promise; /* that it must keep across a restart */
    struct {
        raft_term term;
        raft_index index;
        bool is_of_term; /* an entry up to this index certainly has this term */
        char line[RAFT_TRAFFIC_LINE_BYTES];
    } commit;       /* the highest commit index that it has sent as a leader, and when first */
    raft_index had; /* the highest commit index that its own log has reached */
    struct raft_traffic_sample votes, appends;
    char
        group_doubt[RAFT_TRAFFIC_DOUBT_BYTES]; /* why it may see several groups; "" = it sees one */
};

/* Returns a new claim of this term, in place of an older one of it, or of the oldest of all. */
struct raft_traffic_claim *raft_traffic_add_claim(struct raft_traffic_record *record,
                                                  raft_term term);
void raft_traffic_drop_claim(struct raft_traffic_record *record, uint32_t index);
/* Returns nullptr if there is none. */
const struct raft_traffic_claim *raft_traffic_find_claim(const struct raft_traffic_record *record,
                                                         raft_term term);

/* Returns whether two claims of one term prove two leaders. If not, `doubt` says why. */
bool raft_traffic_prove(const struct raft_traffic_claim *one,
                        const struct raft_traffic_claim *other, char *doubt, size_t doubt_bytes);

#endif
