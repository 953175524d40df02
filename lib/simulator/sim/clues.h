/* SPDX-License-Identifier: MIT
 *
 * What a story has seen on its way to a finding. No checker reads these facts: they only choose
 * the likely causes that a user is shown.
 */
#ifndef RAFT_SIM_CLUES_H
#define RAFT_SIM_CLUES_H

#include "raft/types.h"

/* Whether a node was last seen as a leader, and as which kind. */
enum raft_sim_standing {
    RAFT_SIM_NO_LEADER,
    RAFT_SIM_OLD_LEADER,    /* another node leads a higher term */
    RAFT_SIM_NEW_LEADER,    /* it has not been seen to commit yet */
    RAFT_SIM_SETTLED_LEADER /* it has committed an entry */
};

struct raft_sim_clues {
    /* For a wrong answer. */
    enum raft_sim_standing last_reader; /* of the node that answered the last read, on arrival */
    bool last_read_lacks_key;           /* that node found no such key */
    bool last_reader_has_heard;         /* it got a packet of a peer while the read was open */
    bool has_unreplicated_write;        /* in the conflict: confirmed before a majority had it */
    bool has_unstored_read;             /* a read was answered before a majority wrote anything */
    bool has_wrong_cas;                 /* the answer that fits no order is that of a cas */
    bool has_lost_write;                /* a read has missed the only write of its key */
    bool has_read_refused;              /* a read has returned the value of a refused write */

    /* For a lack of progress. */
    raft_id suspect;          /* the node that the finding is about; 0 = none */
    bool has_fault;           /* a step may have lost a message or ended a connection */
    bool has_unanswered_read; /* the run has failed because no read got a result */
    bool has_missed_leader;   /* the run has failed only because no lasting leader was seen */
};

#endif
