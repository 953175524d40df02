/* SPDX-License-Identifier: MIT
 *
 * What a node knows about each peer: its version, its data folder and the digests of its state.
 * state_packets.c collects this, and compare.c compares the digests.
 */
#ifndef RAFT_NODE_PEER_INFO_H
#define RAFT_NODE_PEER_INFO_H

#include "node/native.h"

/* The messages of one process of a peer prove that its log reaches this entry. */
struct raft_node_proof {
    uint64_t incarnation;
    raft_index last; /* 0 = it has shown nothing */
};

struct raft_peer_info {
    /* An incarnation is the random id of one process of the peer. */
    raft_id peer;                     /* 0 = this slot is free */
    uint64_t incarnation;             /* of its newest packet */
    uint64_t state_sender;            /* incarnation of its newest state packet; 0 = none */
    uint64_t features;                /* mask of raft_feature */
    raft_time heard;                  /* when its last message arrived */
    raft_time send_at;                /* earliest time for the next state packet to it */
    uint32_t tries;                   /* state packets sent since its last answer */
    uint64_t forwarder;               /* incarnation of its newest packet with commands */
    uint64_t forwarded;               /* id of that packet */
    bool has_reported;                /* it has sent what it knows about this node's earlier log */
    struct raft_node_proof proofs[2]; /* of its last two processes, the newest first */

    /* Its data folder (folders.h). */
    uint64_t stamp_sender;       /* the last incarnation that sent a stamp */
    uint64_t folder;             /* the folder id in that stamp (stamps.c) */
    uint64_t founding;           /* the founding in that stamp */
    raft_index catch_up_index;   /* the commit index when that id first arrived */
    uint64_t counted_folder;     /* the folder whose replies the core got last; 0 = none */
    raft_index commit;           /* by its newest state packet */
    raft_index commit_of_others; /* by the same packet, see later.c */
    struct raft_last log_end;    /* see dropped.c */
    bool has_log_end;            /* it was heard since the last change of any peer's folder */
    bool was_member;             /* of a configuration that this process has used */
    bool is_empty;               /* it has reported an empty log since this node started */
    raft_id awaits;              /* the only founder, for which this empty peer waits; 0 = none */
    bool can_join;               /* it is empty or has this node's founding (recovered.c) */
    raft_time foreign_until;     /* until then it counts as a node of another history */
    raft_time serves_until;      /* until then that history counts as having a leader */
    uint64_t refused; /* the last incarnation that was refused for its founding or version */

    /* The comparison of states; only on a leader. */
    struct raft_digest digests[RAFT_STATE_DIGESTS]; /* its newest ones */
    raft_index compared_at;                         /* newest entry whose digests were compared */
    raft_index equal_at;          /* newest entry after which both states were equal; 0 = none */
    raft_index differs_at;        /* first entry after which they differed since then; 0 = none */
    raft_time decide_at;          /* deadline for the digests of the other members */
    bool is_reportable;           /* the difference is final and is reported */
    bool is_sure;                 /* the majority has the leader's state */
    raft_index lost;              /* last entry of the data that it has lost; 0 = none */
    uint64_t loss_reported;       /* incarnation whose loss was reported */
    uint32_t resends_left;        /* how often the state packet is still repeated */
    uint64_t difference_reported; /* incarnation whose difference was reported */
    bool was_sure;                /* is_sure in that report */
};

/* What this node has done about states that differ. */
struct raft_node_verdicts {
    bool had_diverged; /* it has reported its own divergence, but not the end of it */
    bool is_from_disk; /* an earlier process of this node found the divergence */
    bool are_in_core;  /* the core knows of a diverged node */
    bool are_ignored;  /* the cluster was edited by hand, so differences have no effect */
};

enum { RAFT_NODE_STATE_REPEATS = 3 }; /* repetitions of a state packet, since packets get lost */

/* A node keeps its last 64 digests for each of 3 intervals between entries (state_packets.c). So a
 * node that lags still has a digest in common with the leader. */
enum { RAFT_NODE_INTERVALS = 3, RAFT_NODE_DIGESTS = 64 };

/* state_packets.c: returns the record of another node; adds one if there is none. */
struct raft_peer_info *raft_node_peer_info(struct raft_native *node, raft_id peer);
/* The same, but returns nullptr if there is none. */
const struct raft_peer_info *raft_node_find_peer_info(const struct raft_native *node, raft_id peer);
/* At the start: asks the members what they know of this node. Reports a data loss or a divergence
 * that an earlier process has found. */
void raft_node_state_begin(struct raft_native *node);
/* Whether a loss up to this entry is over in a cluster without folder ids. That needs
 * options.founds_late, because such a cluster may never get ids. */
bool raft_node_state_has_regained(const struct raft_native *node, raft_index lost);
/* Sends a state packet to a node. */
void raft_node_state_send(struct raft_native *node, raft_id peer);
/* Sends a state packet to a node and requests one back. */
void raft_node_state_query(struct raft_native *node, raft_id peer);
/* Notes the process that a message is from, and what the message proves. False: ignore it. */
bool raft_node_state_note_message(struct raft_native *node, const struct raft_packet *packet);
/* Stores the digest of the present state if one is due at this entry. */
void raft_node_state_keep_digest(struct raft_native *node);
/* Finds the digest after this entry. Returns false if it is not known. */
bool raft_node_state_find_digest(const struct raft_native *node, raft_index index,
                                 struct raft_digest *digest);
/* Sends the leader a state packet after a reply to it, if there is news. */
void raft_node_state_offer(struct raft_native *node, raft_id leader);
void raft_node_state_receive(struct raft_native *node, const struct raft_packet *packet);

/* compare.c: forgets what an earlier leadership has found. */
void raft_node_compare_reset(struct raft_native *node);
/* Forgets the state of a former process. */
void raft_node_compare_forget(struct raft_peer_info *peer_info);
/* Compares a node's digests with this node's. */
void raft_node_compare_take_digests(struct raft_native *node, struct raft_peer_info *peer_info,
                                    const struct raft_state *state);
/* Judges the states that differ, as far as enough is known. */
void raft_node_compare_decide(struct raft_native *node);
/* Tells the core which nodes must not lead. */
void raft_node_compare_update_core(struct raft_native *node);
/* Whether this node's state differs from the majority's. Then it must not answer from it. */
bool raft_node_has_diverged(const struct raft_native *node);
/* Notes a peer's report that it has lost its data, which went up to entry `last`; 0 = no loss. */
void raft_node_compare_note_loss(struct raft_native *node, struct raft_peer_info *peer_info,
                                 raft_index last);
/* Records that this node's own state is the one that differs. */
void raft_node_compare_note_diverged(struct raft_native *node,
                                     const struct raft_node_difference *divergence);

#endif
