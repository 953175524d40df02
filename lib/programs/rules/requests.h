/* SPDX-License-Identifier: MIT
 *
 * The newest requests between a user's own program and one other node. A reply says less than its
 * request: which entries it accepts, for which term a vote is.
 */
#ifndef RAFT_PROGRAM_REQUESTS_H
#define RAFT_PROGRAM_REQUESTS_H

#include "dialect/message.h"

enum { RAFT_PROGRAM_REQUESTS = 512 };

struct raft_program_request {
    enum raft_message_type type; /* VOTE or APPEND; 0 = the place is free */
    bool is_pre;                 /* a pre-vote */
    bool is_snapshot;            /* an APPEND that stands for an InstallSnapshot */
    bool is_unsure;              /* another one had the same id: its sender was restarted */
    bool is_answered;            /* set only for etcd, whose replies do not name their request */
    uint32_t missing;            /* as in struct raft_program_message */
    uint64_t unread_hash;        /* as in struct raft_program_message */
    int64_t id;                  /* -1 = none */
    uint64_t delivery;           /* its place among all messages of the program */
    uint64_t seq;                /* the same, but a duplicate has that of the original */
    raft_term term;
    struct raft_last last;      /* of the candidate's log; of the leader's log after this request */
    struct raft_last prev;      /* APPEND */
    raft_index commit;          /* APPEND */
    uint32_t count;             /* of entries: those after prev that are kept here */
    struct raft_entry *entries; /* their data follows them in memory; owned */
    size_t bytes;
};

/* One direction. All zeros is an empty list. */
struct raft_program_requests {
    struct raft_program_request *list; /* RAFT_PROGRAM_REQUESTS, or nullptr */
    uint64_t count;                    /* that were added */
    uint64_t settled; /* for etcd: so many are answered, or have no entry to accept */
    int64_t newest;   /* the highest id */
};

/* Adds a request without its entries; it replaces the oldest one in a full list. A duplicate of an
 * earlier request gets the seq of that one, because an answer may belong to either. */
struct raft_program_request *raft_program_requests_add(struct raft_program_requests *requests,
                                                       const struct raft_program_message *message,
                                                       uint64_t seq);
/* Notes a message of an unknown type. It may be a pre-vote with the id of an earlier request for a
 * vote, which then is unsure. */
void raft_program_requests_note_unknown(struct raft_program_requests *requests,
                                        const struct raft_program_message *message);
/* Copies the entries of an append. */
void raft_program_request_keep(struct raft_program_request *request,
                               const struct raft_append *append);
void raft_program_request_free_entries(struct raft_program_request *request);

/* Finds the request of a reply, nullptr if it is not certain which one it is. Without an id, it is
 * the newest one of this kind and term. */
struct raft_program_request *
raft_program_requests_find(const struct raft_program_requests *requests,
                           const struct raft_program_message *reply);
/* Returns the type of the request with this id; 0 if there is none. */
enum raft_message_type raft_program_requests_type(const struct raft_program_requests *requests,
                                                  int64_t id);
void raft_program_requests_finish(struct raft_program_requests *requests);

#endif
