/* SPDX-License-Identifier: MIT
 *
 * Judges the messages of a user's own program by the rules of verdict.h.
 *
 * A program has many threads and prints its messages late and in another order. So nothing here
 * follows from the order in which two messages were printed. What is used instead:
 *
 * - A term never goes back. What a node did in term 3 came before all that it does in term 4. Only
 *   a term in which it has not acknowledged or sent entries may be given up: it may be that of a
 *   pre-vote without a flag. But a vote without a flag binds the voter, also after a restart.
 * - A request that was delivered after an answer was printed is processed after that answer.
 * - A new process prints only what it did itself. But it may have stored its role, and the votes
 *   and acknowledgements that an earlier process has got.
 *
 * A program may refuse a message for reasons of its own, accept a heartbeat without comparing it,
 * and count the end of its log one higher or lower when it asks for votes. An answer that is not
 * understood may be any vote or acknowledgement.
 */
#ifndef RAFT_PROGRAM_RULES_H
#define RAFT_PROGRAM_RULES_H

#include "rules/facts.h"
#include "rules/requests.h"
#include "rules/verdict.h"

enum { RAFT_PROGRAM_VOTES = 64 };

struct raft_program_peer;

struct raft_program_vote {
    raft_term term;
    raft_id candidate;
    int64_t id;          /* msg_id of the candidate's message; -1 = not known */
    uint32_t process;    /* the number of the process that gave it */
    bool may_be_pre;     /* its request has a field that is not understood */
    uint64_t reply_hash; /* unread_hash of the answer */
};

/* The newest entry that the program certainly had: in this term it has acknowledged, or sent as
 * leader, all entries up to `last`. */
struct raft_program_had {
    raft_term term;
    struct raft_last last; /* term 0 = not known, or an empty first entry */
    raft_id leader;        /* the leader that it answered; itself if it led; 0 = not known */
    int64_t id;            /* msg_id of the leader's message; -1 = not known */
    uint64_t seq;
    uint32_t process;
    int64_t late; /* msg_id of an older message that came after it and ended earlier; -1 = none */
    raft_index late_end;
    raft_index snapshot; /* the end of the newest such snapshot; 0 = none */
    int64_t snapshot_id;
};

/* The program's replies with "success". Some programs use "success" with a further field to refuse
 * entries, so such a reply is not always an acknowledgement. */
struct raft_program_success {
    uint64_t hash;      /* unread_hash of the newest certain acknowledgement */
    raft_index last;    /* the index that it has acknowledged */
    bool is_constant;   /* a reply for another index had the same hash */
    bool is_log_unsure; /* facts->log has entries that the program may have refused */
    raft_index index;   /* the highest with "success" in this term and process, certain or not */
};

/* The first message that has told the program, as a leader, of a higher term. */
struct raft_program_higher {
    raft_term led;  /* the term that it led */
    raft_term term; /* the higher term */
    raft_id from;
    bool is_reply;
    int64_t id; /* msg_id of the message that said so, or in_reply_to of the reply; -1 = none */
    uint64_t seq;
    raft_time read;   /* when the program had certainly read it; 0 = not yet */
    raft_time late;   /* time of the first append that counts in `repeats`; 0 = none */
    uint64_t refused; /* bit i = member i has refused its newest message */
    uint32_t repeats; /* messages to nodes that had refused the one before */
};

/* Refusals by this process of appends that follow the entry `had` of an earlier one. */
struct raft_program_refusals {
    uint32_t count;  /* since its last reply with "success" */
    raft_time since; /* the time of the first one */
};

struct raft_program_rules {
    uint32_t process;       /* the number of the present process; 1 = the first one that was seen */
    raft_term restart_term; /* an earlier process has promised something in this term */
    raft_term earlier_campaign; /* see raft_rules_recall_campaign(); 0 = none */
    struct raft_program_vote votes[RAFT_PROGRAM_VOTES]; /* at term % RAFT_PROGRAM_VOTES */
    struct raft_program_had had;
    struct raft_program_kept kept;
    raft_index covered; /* a snapshot that it has taken as a follower, or got, ends here at most */
    struct raft_program_success success;
    struct raft_program_higher higher;
    struct raft_program_refusals refusals;
    raft_term appends_term;   /* the highest one of the appends that were delivered */
    uint64_t appends_seq;     /* of the newest of them */
    raft_index bound;         /* the highest commit index that a message has allowed or shown */
    raft_index explained;     /* a commit up to here needs no further acknowledgement */
    raft_index campaign_last; /* its log certainly reached so far in the term `campaign` */
    int64_t campaign_id;      /* msg_id of that request for votes, -1 = none */
    raft_term campaign;       /* the newest term for which it asked for votes */
    raft_term led_term;       /* the newest term in which etcd has sent an append */
    raft_term asked_term;     /* like `campaign`, but pre-votes count too */
    uint64_t asked;           /* bit i = it has asked member i for a vote; others may be learners */
    bool may_inherit; /* it leads, and may not have shown a commit index from its disk yet */
    bool is_exact; /* its protocol is known: all nodes vote, and only a log that differs refuses */
    bool hides_prev; /* the present append has a previous entry, which the facts do not get */
    bool has_unread_replication; /* unread messages may carry or acknowledge entries */
    bool has_unread_commit;      /* a message that is not understood may have told a commit index */
    char commit_doubt[240];      /* why one of these two is set, for the user */
    bool has_unread_votes;       /* unread messages may carry votes */
    bool ignores_replies;        /* see raft_facts_ignores_replies() */
    bool has_acks;               /* an acknowledgement was understood */
    raft_term unread_term;  /* as candidate of this term it may have got votes that were not read */
    raft_term resumed_term; /* an earlier process may have led it and got acknowledgements */
    raft_term reported[RAFT_PROGRAM_RULE_COUNT]; /* by rule: the last term with a report, + 1 */
};

/* For facts that are created anew with each process: notes the highest term in which an earlier
 * process has asked for votes. */
void raft_rules_recall_campaign(struct raft_facts *facts, raft_term term);

/* A new process begins. facts->promised is still that of the former one. */
void raft_rules_restart(struct raft_facts *facts);

/* Returns whether a log whose end a candidate gives as `end` certainly lacks this index. */
bool raft_rules_ends_before(const struct raft_program_rules *rules, raft_index end,
                            raft_index index);

/* Call these for each message of Raft before the facts change. request: of a reply, or nullptr. */
void raft_rules_sent(struct raft_facts *facts, const struct raft_program_message *message,
                     const struct raft_program_request *request);
void raft_rules_received(struct raft_facts *facts, const struct raft_program_message *message,
                         const struct raft_program_request *request);

/* Notes a sent or received message between nodes that is not known to be one of Raft. `requests`
 * has those that it may answer. */
void raft_rules_note_unknown(struct raft_facts *facts, const struct raft_program_message *message,
                             const struct raft_program_requests *requests);

/* Judges a request for votes that the program sends. */
void raft_rules_judge_campaign(struct raft_facts *facts,
                               const struct raft_program_message *message);
/* Judges a vote that the program gives. Returns false if the vote must not count: it may be a
 * pre-vote beside another vote, or it goes to a node that already leads and does not fit the
 * program's known term and vote. */
bool raft_rules_judge_vote(struct raft_facts *facts, const struct raft_program_message *message,
                           const struct raft_program_request *request);
/* Judges the program's reply to an append. */
void raft_rules_judge_reply(struct raft_facts *facts, const struct raft_program_message *message,
                            const struct raft_program_request *request);
/* Notes that the program has needed its own vote to become leader. Until then a candidate may give
 * up and vote for another node. id: msg_id of its first append. */
void raft_rules_use_own_vote(struct raft_facts *facts, int64_t id);
/* Notes that the program has received an append of this term from the peer. */
void raft_rules_note_leader(struct raft_facts *facts, struct raft_program_peer *peer,
                            raft_term term);
/* Judges an append that the program sends in its present term. is_new: it is the first one. */
void raft_rules_judge_append(struct raft_facts *facts, const struct raft_program_message *message,
                             bool is_new);
/* Call it after peer->acked has changed: notes up to where the leader may commit. */
void raft_rules_acknowledged(struct raft_facts *facts);
/* Remembers the newest entry that the program has certainly had in its newest term. */
void raft_rules_note_had(struct raft_facts *facts, const struct raft_program_had *had);
/* rules_kept.c. Call it after an acknowledgement has updated the log and the commit index. */
void raft_rules_note_kept(struct raft_facts *facts, const struct raft_program_request *request);
/* Judges the end of a candidate's log: its own, or that of a request which it grants. */
void raft_rules_judge_own_end(struct raft_facts *facts, const struct raft_program_message *message);
void raft_rules_judge_granted_end(struct raft_facts *facts, raft_id candidate,
                                  const struct raft_program_request *request);

/* Reports if an entry of `term` replaces a committed entry at this index. */
void raft_rules_judge_replace(struct raft_facts *facts, raft_index index, raft_term term);

/* What a program reports with a message of the type "applied". */
struct raft_program_applied {
    raft_id node;
    int64_t index;
    int64_t digest;     /* of the command, or of all commands up to it */
    raft_term term;     /* of the node */
    bool is_uncompared; /* no message had allowed this follower to commit the entry */
};
/* Does the report have an index, and a command or a digest? */
bool raft_rules_can_read_applied(const struct raft_program_message *message);
/* Returns false if there is nothing to compare. */
[[nodiscard]] bool raft_rules_read_applied(struct raft_facts *facts,
                                           const struct raft_program_message *message,
                                           struct raft_program_applied *applied);
/* Compares two reports of one index. Returns the node of the verdict; 0 = they agree. */
raft_id raft_rules_compare_applied(const struct raft_program_applied *first,
                                   const struct raft_program_applied *second,
                                   struct raft_program_verdict *verdict, char *text, size_t bytes);

/* Makes a verdict. The arguments after the term are its proofs: messages, as {from, msg_id}. */
#define VERDICT(name, term, ...)                                                                   \
    (&(struct raft_program_verdict){RAFT_PROGRAM_RULE_##name, term, {__VA_ARGS__}})
[[gnu::format(printf, 3, 4)]]
void raft_rules_report(struct raft_facts *facts, const struct raft_program_verdict *verdict,
                       const char *format, ...);
/* The words after "message" in a report: its msg_id, or that it has none. */
const char *raft_rules_describe_id(int64_t id, char text[24]);
#define ID_TEXT(id) raft_rules_describe_id(id, (char[24]){0})

#endif
