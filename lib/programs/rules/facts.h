/* SPDX-License-Identifier: MIT
 *
 * What is known of a node that is a user's own program: role, term, vote, log and commit index,
 * read from the messages that it sends and receives. All is "as last seen": what the program does
 * without a message is not visible.
 *
 * The same messages show whether the program keeps Raft's rules. A broken rule is reported with the
 * messages that prove it, and never on suspicion: a program may be slow, have many threads, or use
 * pre-votes, batches and other extensions.
 *
 * A term or an entry is the program's own when a message of the program shows it: a vote, an
 * acknowledgement, a message as candidate or leader. One that it was only told of may still wait in
 * its input.
 *
 * The log is kept in memory, with the entries' data as JSON: the newest 100,000 entries, and at
 * most 64 MiB. After a restart it may begin late, because a leader sends only what is missing.
 */
#ifndef RAFT_PROGRAM_FACTS_H
#define RAFT_PROGRAM_FACTS_H

#include "dialect/message.h"
#include "node/node.h"
#include "rules/verdict.h"

struct raft_facts;

struct raft_facts_options {
    raft_id self;
    struct raft_config config; /* all members are voters */
    raft_time election_timeout;
    /* A list of observers, like that of an own node; each gets its own context. They get each
     * change, in the order in which an own node reports it: role, leader, term, committed, commit,
     * promise, trace, message, appended, truncated, applied. The digest of `applied` is that of the
     * entry alone, because the entries before it may be unknown. */
    const struct raft_node_observer *observer;
    /* Is called at most once for each rule and term. text: "n1 voted twice in term 7: for n2 (its
     * answer to message 1841) and for n3 (its answer to message 1846)" */
    void (*broken)(void *context, const struct raft_program_verdict *verdict, const char *text);
    void *context; /* of broken */
};

struct raft_facts *raft_facts_create(const struct raft_facts_options *options);
/* Replaces options.config, and keeps what is known of the nodes that stay. */
void raft_facts_set_nodes(struct raft_facts *facts, const struct raft_config *nodes);
void raft_facts_destroy(struct raft_facts **facts); /* nullptr is allowed */

/* What the program must still know after a restart. */
struct raft_program_promise {
    raft_term term;
    raft_id vote;
    raft_index last; /* the highest index that it has acknowledged in this term */
};
/* Notes that a process of the program begins. Call it before the first message, and after all
 * output of the previous process was read. The promises of earlier processes must still hold;
 * `promised` has those from the status table. */
void raft_facts_restart(struct raft_facts *facts, const struct raft_program_promise *promised,
                        raft_time now);

/* What a message has shown about the names of the program. */
struct raft_program_lesson {
    char learnt[256];  /* was added to the names: the other nodes and later processes need it too */
    uint32_t unread;   /* mask of fields that program_fields must name; each is reported once */
    bool hides_leader; /* without them no leader can be seen */
    char text[400];    /* about them, for the user; it quotes the program */
};
/* Completes the names and the meaning of a message. Call it before the next two functions. */
void raft_facts_study(struct raft_facts *facts, struct raft_program_names *names,
                      struct raft_program_message *message, struct raft_program_lesson *lesson);

/* Notes a message that the program has sent, or that was written to its stdin. Report a received
 * message before the answer to it. Messages of clients and blank lines are allowed too. For a
 * reply, both functions complete whole->meaning from its request. */
void raft_facts_sent(struct raft_facts *facts, struct raft_program_message *whole, raft_time now);
void raft_facts_received(struct raft_facts *facts, struct raft_program_message *whole,
                         raft_time now);

/* Fills what an own node would report. status->unknown has what the messages of the
 * present process have not shown. */
void raft_facts_status(const struct raft_facts *facts, struct raft_node_status *status);

/* Returns up to which entry a node may have acknowledged the log of this leader; for the leader
 * itself, the end of its log. 0 if some entries or acknowledgements were not understood. */
raft_index raft_facts_stored(struct raft_facts *facts, raft_id id);

/* The newest committed entry that the program has acknowledged. No later leader can remove it. */
struct raft_program_kept {
    struct raft_last last; /* index 0 = there is none */
    raft_term term;        /* of the acknowledgement */
    raft_id leader;
    int64_t id;       /* msg_id of that leader's message */
    uint32_t process; /* the number of the process that has answered it */
};
/* Returns true, and that entry, if a restarted program must accept a heartbeat after it from this
 * leader, and has not yet shown that it has the entry. */
bool raft_facts_kept(const struct raft_facts *facts, raft_id leader, raft_term term,
                     struct raft_program_kept *kept);

/* Returns whether commits cannot be judged, because some message was not understood. */
bool raft_facts_doubts_commits(const struct raft_facts *facts);
/* Names that message, and what the user can do. */
const char *raft_facts_commit_doubt(const struct raft_facts *facts);

/* Returns a sentence if the program has gone back to a lower term without a verdict, else nullptr.
 */
const char *raft_facts_went_back(const struct raft_facts *facts);

/* Returns whether a node has sent a heartbeat that has only a term, in a term in which it had not
 * asked for votes. Such a node may be a second leader, or a follower. */
bool raft_facts_ignores_heartbeats(const struct raft_program_names *names);

/* Returns whether the results in replies to appends are not read. This happens after a reply has
 * contradicted itself, or what its leader did next. */
bool raft_facts_ignores_replies(const struct raft_program_names *names);

/* Returns the election timeout that fits the program's heartbeats and elections: that of the
 * options times a power of two. 0 = too few heartbeats were seen. */
raft_time raft_facts_timeout(const struct raft_facts *facts);

/* Finds entries of the log; they are borrowed until the next message. Returns their number. */
uint32_t raft_facts_entries(const struct raft_facts *facts, raft_index first, raft_index last,
                            struct raft_entry *entries, uint32_t entries_max);

#endif
