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

#include "node/node.h"
#include "program/message.h"

/* The rules, in the words of the Raft paper's figure 2. */
#define RAFT_PROGRAM_RULES(X)                                                                      \
    X(ONE_VOTE, "a node votes for one candidate in a term")                                        \
    X(VOTE_KEPT, "a restart forgets no vote and no term")                                          \
    X(LOG_KEPT, "a node loses no entry that it has acknowledged, also in a restart")               \
    X(UP_TO_DATE, "a node votes only for a log that is as new as its own")                         \
    X(MAJORITY, "a leader has the votes of a majority")                                            \
    X(APPEND_ONLY, "a leader never removes entries of its log")                                    \
    X(STEP_BACK, "a node that hears of a higher term gives up its role")                           \
    X(COMMIT_MAJORITY, "an entry is committed when a majority has it")                             \
    X(COMMIT_TERM, "a leader counts copies only of entries of its own term")                       \
    X(COMMITTED_STAY, "a committed entry is never replaced")

enum raft_program_rule {
#define X(name, text) RAFT_PROGRAM_RULE_##name,
    RAFT_PROGRAM_RULES(X)
#undef X
        RAFT_PROGRAM_RULE_COUNT
};

/* A rule that a program has broken. */
struct raft_program_verdict {
    enum raft_program_rule rule;
    raft_term term;
    struct raft_program_proof {
        raft_id from; /* 0 = this place is not used */
        int64_t id;   /* msg_id; -1 = not known */
    } proofs[2];      /* the messages that show it, or whose answers do; the older one first */
    uint32_t way;     /* below 32: tells apart the mistakes that break the same rule */
};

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
void raft_facts_destroy(struct raft_facts **facts); /* NULL is allowed */

/* A new process of the program begins, and all that its predecessor has printed was read. What that
 * one promised must still hold. Is called before the first message, too; promised is what the
 * status table has of an earlier process. */
struct raft_program_promise {
    raft_term term;
    raft_id vote;
    raft_index last; /* acknowledged */
};
void raft_facts_restart(struct raft_facts *facts, const struct raft_program_promise *promised,
                        raft_time now);

/* The program has sent a message, or one was written to its stdin; that is told before an answer to
 * it. Messages with clients and blank lines may be told too. Completes message->meaning from the
 * request that a reply belongs to. */
void raft_facts_sent(struct raft_facts *facts, struct raft_program_message *message, raft_time now);
void raft_facts_received(struct raft_facts *facts, struct raft_program_message *message,
                         raft_time now);

/* Fills what an own node would report. status->unknown has what the messages of the
 * present process have not shown. */
void raft_facts_status(const struct raft_facts *facts, struct raft_node_status *status);

/* Finds entries of the log; they are borrowed until the next message. Returns their number. */
uint32_t raft_facts_entries(const struct raft_facts *facts, raft_index first, raft_index last,
                            struct raft_entry *entries, uint32_t entries_max);

#endif
