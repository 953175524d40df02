/* SPDX-License-Identifier: MIT
 *
 * Identifies a voter by its data folder, so that a node that lost its disk cannot vote again.
 *
 * Each log gets a random id (its "folder") when it is made, and each configuration names the folder
 * of each voter. The log stores this id in a small record, its "label". So for Raft a member is a
 * node id together with a folder. A node that restarts empty has another folder (it is
 * "unregistered"): it grants no vote and its acknowledgements do not count. The leader removes the
 * lost folder from the voters, and the new one joins like a new member. These are ordinary changes
 * of the members, so Raft's proofs hold. No node refuses a candidate or a leader because of its
 * folder.
 *
 * The first leader's first entry is the "founding": it has a random id, the founders, and the
 * folders that this leader knows. Once it is committed, each node writes the id into the label of
 * its log, and ignores nodes with another one.
 *
 * A configuration without folders is from before the founding. If the label has a founding, the
 * voters of such a configuration have the ids of raft_folder_derive(). A launcher that makes all
 * logs gives them these ids, so it needs no founding entry. In other clusters no folder has such an
 * id, so no node votes in such a configuration.
 *
 * A cluster of an earlier version has no founding. Its leader writes one (upgrade.c). With
 * options.founds_late a new cluster begins in the same way: until then its nodes only show their
 * folders, and empty ones vote. A node with options.defers_folder shows none, and so prevents the
 * founding. But if the cluster has one already, it takes an id and joins (stamps.c).
 *
 * folders.c tracks the folders, stamps.c checks packets against them, founding.h says when to
 * found, and copies.c when a copy of a folder may vote. With options.folder 0, or a log or
 * serializer without support, all of this is off, and the node acts as one of an earlier version.
 */
#ifndef RAFT_NODE_FOLDERS_H
#define RAFT_NODE_FOLDERS_H

#include "node/metadata.h"
#include "node/peer_info.h"
#include "node/wait.h"

struct raft_node_folders {
    struct raft_log_label label; /* folder 0 = all of this is off; options.copies may change it */
    /* Of the newest configuration. If the label has a founding, voter_folders has that one. */
    struct raft_voter_folders voter_folders;
    bool is_stale;        /* raft_node_folders_update() must read the configurations again */
    bool abstains;        /* another folder has this node's vote */
    bool is_copy;         /* abstains, and this folder is a copy of the one with the vote */
    bool is_unregistered; /* the newest configuration does not name this folder */
    bool has_entries;     /* the log has or had entries */
    bool has_failed;      /* the label could not be written */
    raft_time retry;      /* after a full disk: when to write the label again */
    bool is_founding;     /* a configuration of this step is a founding */
    bool needs_all;       /* this step has RAFT_STANDING_UNANIMOUS */
};

/* A summary of the folders that the members of the newest configuration have reported. */
struct raft_node_copies {
    raft_id copied_voter;      /* a voter that runs on a copy; 0 = none */
    bool are_all_heard;        /* the folder of each member is known */
    bool are_most_lost;        /* registered folders and copies together cannot be a majority */
    bool has_majority;         /* the registered folders are a majority */
    raft_time leader_heard_at; /* when a leader was last heard; at first the start */
};

struct raft_node_recovered {
    bool is_open;                  /* it votes in a recovered cluster that no majority has joined */
    struct raft_config_at members; /* the newest configuration */
    uint32_t size;                 /* its voters and joining nodes */
    enum raft_wait_kind reported;  /* the last wait that the observers got */
    uint64_t yielded;              /* its own founding, if that has yielded to a rival; else 0 */
};

struct raft_node_founding {
    struct raft_node_recovered recovered;
    bool awaits_recovery;    /* see raft_node_await_recovery() */
    raft_time listens_until; /* no founding before */
    bool has_seen_commit;    /* a peer has committed entries, so the node listens for ever */
    raft_time due;           /* when to query the other nodes next */
    raft_time awaits_until;  /* it also waits for silent nodes until then */
    raft_id claimant;        /* the last node that has shown entries; 0 = none */
    raft_id foreign_node;    /* the last one of another founding; 0 = none */
    raft_time foreign_heard_at;
    bool was_allowed;  /* founding was allowed at the last query */
    bool is_requested; /* the next configuration is a founding, although the log has entries */
    struct raft_node_wait reported; /* the last one that the observers got */
    struct raft_config searched;    /* see raft_node_await_search() */
    struct raft_config excused;     /* see raft_node_excuse_founders() */
    raft_term led_term;             /* upgrade.c: the last term in which this node led */
    raft_time leads_since;          /* upgrade.c: since when it leads in that term */
    raft_id silent_voter;           /* upgrade.c: a voter that blocks the upgrade; 0 = none */
};

/* Makes the id of a founding. Its low 16 bits encode the term of the founding entry if that is the
 * first entry of the log. Term 0 = the cluster is older than its founding. */
uint64_t raft_founding_make(uint64_t random, raft_term term);
raft_term raft_founding_term(uint64_t founding);

uint64_t raft_folder_derive(uint64_t founding, raft_id id);

/* The id of the folder from which raftnode --recover begins a founding. No node has the id 0. */
static inline uint64_t raft_folder_of_recovery(uint64_t founding)
{
    return raft_folder_derive(founding, 0);
}

/* folders.c: whether the ids of folders have an effect on this node. */
bool raft_node_uses_folders(const struct raft_native *node);
/* Before and after the log is loaded. */
enum raft_error raft_node_folders_open(struct raft_native *node);
void raft_node_folders_load(struct raft_native *node, const struct raft_event *start);
/* Before and after each step. */
enum raft_standing raft_node_folders_begin_step(struct raft_native *node);
void raft_node_folders_update(struct raft_native *node);
/* Sets folders.voter_folders for a configuration that this leader writes. */
void raft_node_folders_assign(struct raft_native *node, const struct raft_config *config,
                              raft_index index);
/* Turns the new voters of a change into joining learners if their folders are not known. */
void raft_node_folders_delay_voters(struct raft_native *node, struct raft_config *target);
/* Writes a founding into the label. Returns false if that has failed. */
[[nodiscard]] bool raft_node_store_founding(struct raft_native *node, uint64_t founding);
/* Reports that the leader lacks an entry that is committed on this node. */
void raft_node_folders_contradicted(struct raft_native *node, raft_id leader, raft_index index);

/* stamps.c */
void raft_node_folders_stamp(struct raft_native *node, struct raft_packet *packet);
/* Returns whether the node may accept this message or state packet. */
bool raft_node_folders_admit(struct raft_native *node, const struct raft_packet *packet);
/* Whether the present process of a peer is known to send stamps, or to send none. */
bool raft_peer_sends_stamps(const struct raft_peer_info *peer_info);
bool raft_peer_is_older_version(const struct raft_peer_info *peer_info);

/* copies.c: applies options.copies to the label. */
void raft_node_copies_load(struct raft_native *node);
/* With RAFT_COPIES_TRUST, a copy takes the id that has this node's vote. */
void raft_node_copies_trust(struct raft_native *node, uint64_t registered);
/* Call it when the configuration or the folder of a peer has changed. */
void raft_node_copies_update(struct raft_native *node, const struct raft_config *newest);
/* Whether copies may vote for this node, which then needs all votes. */
bool raft_node_copies_need_all(const struct raft_native *node);
/* After a unanimous election: registers the copies and this winner; in a restore, all folders. */
void raft_node_copies_register(struct raft_native *node);

/* later.c: whether the cluster has not grown beyond this log, as far as any member knows. */
bool raft_node_later_may_be_newest(const struct raft_native *node);
/* Returns a node that may have joined later and does not answer; 0 = none. */
raft_id raft_node_later_find_silent(const struct raft_native *node);
/* Returns a node that is no voter and has committed entries beyond this log; 0 = none. */
raft_id raft_node_later_find_ahead(const struct raft_native *node);
/* Whether this node is the only voter of its log, but must not campaign: the cluster may have
 * grown. */
bool raft_node_later_may_be_outgrown(const struct raft_native *node);
/* Reports a fatal error if this node leads, and a node that is no member leads the same term. */
void raft_node_later_check_leader(struct raft_native *node, const struct raft_peer_info *peer_info,
                                  const struct raft_packet *packet);
void raft_node_later_describe(const struct raft_native *node, struct raft_state *state);

/* dropped.c */
/* Returns a voter that this log removes, but that may have newer entries; 0 = none. */
raft_id raft_node_dropped_find(const struct raft_native *node);
void raft_node_dropped_note_packet(struct raft_peer_info *peer_info,
                                   const struct raft_packet *packet);
/* Call it when a peer has another folder. Its former one may have helped other logs to grow. */
void raft_node_dropped_forget(struct raft_native *node);
/* Returns the message for the core. A vote that must not count becomes a refusal. */
struct raft_message raft_node_dropped_filter(const struct raft_native *node,
                                             const struct raft_packet *packet);

/* recovered.c */
void raft_node_recovered_update(struct raft_native *node, const struct raft_config_at *newest);
void raft_node_recovered_note_packet(struct raft_native *node, struct raft_peer_info *peer_info,
                                     const struct raft_packet *packet, bool has_commits);
/* Returns why a recovered node must not serve; RAFT_WAIT_NOTHING = it may. */
struct raft_node_wait raft_node_recovered_wait(const struct raft_native *node);
/* Reports a new wait or its end, and campaigns when it is over. */
void raft_node_recovered_run(struct raft_native *node);
/* Call it before the start if --recover has not finished in the node's folder. The node may then
 * join a cluster, but neither it nor the nodes that hear it found one. */
void raft_node_await_recovery(struct raft_node *base);

/* The steps of a founding (founding.h) */
/* Names the founders that were removed from the cluster. A founding does not wait for them. */
void raft_node_excuse_founders(struct raft_node *base, const struct raft_config *removed);
void raft_node_founding_begin(struct raft_native *node);
/* Whether a node with data may exist that has not had the time to answer. */
bool raft_node_founding_listens(const struct raft_native *node);
/* Notes what a message or a state shows of the sender's log. */
void raft_node_founding_note_packet(struct raft_native *node, struct raft_peer_info *peer_info,
                                    const struct raft_packet *packet);
void raft_node_founding_describe(const struct raft_native *node, struct raft_state *state);
/* Whether this node is an empty founder that may take part in the first election. */
bool raft_node_founding_is_allowed(struct raft_native *node);
/* Returns options.founder if this node is empty and has heard no other node with data; else 0. */
raft_id raft_node_founding_awaits(const struct raft_native *node);
enum raft_standing raft_node_founding_standing(struct raft_native *node);
raft_time raft_node_founding_due(const struct raft_native *node);
void raft_node_founding_run(struct raft_native *node);
void raft_node_upgrade_run(struct raft_native *node);

#endif
