/* SPDX-License-Identifier: MIT
 *
 * The sentence for each act of Raft, and the rule behind it. The dashboard's replays, `put --trace`
 * and the pages find the acts in different records, and all put them into words here.
 *
 * Each function adds whole sentences to a speech. The caller must have seen what they state.
 */
#ifndef RAFT_NARRATOR_SAY_H
#define RAFT_NARRATOR_SAY_H

#include "raft/effect.h"

/* A terminated text in the caller's buffer. */
struct raft_speech {
    char *text;
    size_t bytes;
};

#define RAFT_SPEECH(array) ((struct raft_speech){(array), sizeof array})

/* The nodes that act. */
struct raft_subject {
    const char *names; /* "n1 and n2" */
    bool is_one;
};

/* Adds any sentence, with a space before it if necessary. */
[[gnu::format(printf, 2, 3)]]
void raft_say(struct raft_speech speech, const char *format, ...);

/* -- elections --------------------------------------------------------------------------------- */

struct raft_said_request {
    bool is_pre;
    bool has_timed_out; /* the sentence begins with the timeout */
    raft_term term;
};

struct raft_said_answer {
    raft_id candidate;
    bool is_pre;
    bool is_granted;
    raft_term term; /* 0 = it is not named */
};

struct raft_said_refusal {
    enum raft_vote_reason reason;
    raft_id candidate;
    bool is_pre;
    raft_id voted_for; /* 0 = it is not named */
    bool is_own_vote;  /* the only voter is `voted_for` */
};

/* The end of a voter's log, compared with that of the candidate (Raft paper 5.4.1). */
enum raft_said_logs {
    RAFT_LOGS_UNKNOWN,
    RAFT_LOGS_NOT_LONGER, /* the same term */
    RAFT_LOGS_EMPTY,      /* and that of the candidate is not */
    RAFT_LOGS_LOWER_TERM,
    RAFT_LOGS_LOWER_TERM_LONGER,
    RAFT_LOGS_LONGER, /* the same term */
    RAFT_LOGS_HIGHER_TERM
};

struct raft_said_tally {
    raft_id candidate;
    uint32_t votes;
};

void raft_say_request(struct raft_speech speech, struct raft_subject candidates,
                      struct raft_said_request request);
void raft_say_why_request(struct raft_speech speech, bool is_pre);
void raft_say_answer(struct raft_speech speech, struct raft_subject voters,
                     struct raft_said_answer answer);
void raft_say_why_refused(struct raft_speech speech, bool is_one, struct raft_said_refusal refusal);

/* `last` names the candidate's last entry; nullptr = its log is empty. */
void raft_say_logs(struct raft_speech speech, bool is_one, raft_id candidate, const char *last,
                   enum raft_said_logs logs);

/* Sorts the list, and names as many candidates as fit. A quorum of 0 is unknown. */
void raft_say_split(struct raft_speech speech, raft_term term, struct raft_said_tally list[],
                    uint32_t count, uint32_t quorum);
void raft_say_retry(struct raft_speech speech);
void raft_say_why_retry(struct raft_speech speech);

/* In these, a term or a number of voters of 0 is unknown. */
void raft_say_win(struct raft_speech speech, raft_id leader, raft_term term, bool is_unelected);
void raft_say_why_won(struct raft_speech speech, uint64_t votes, uint64_t voters, bool is_brief);
void raft_say_unelected(struct raft_speech speech);
void raft_say_step_down(struct raft_speech speech, raft_id leader, raft_term term, bool is_past);

/* For a leader that does not report why it steps down. For others, see raft_reasons_step_down(). */
void raft_say_unseen_step_down(struct raft_speech speech, bool has_higher_term);

/* -- logs -------------------------------------------------------------------------------------- */

struct raft_said_entries {
    raft_index first;
    raft_index last;
    raft_term first_term; /* 0 = unknown */
    raft_term last_term;
    bool has_two_terms; /* no other term lies between them */
};

struct raft_entries_text {
    char text[128];
};

/* Returns "entry 3 of term 5" or "entries 2 to 3 of terms 2 and 4". The `entries` below are such
 * phrases. */
struct raft_entries_text raft_say_entries(struct raft_said_entries entries);

/* `type` is that of a single entry that is not a command; else 0. */
void raft_say_append(struct raft_speech speech, raft_id leader, const char *entries,
                     enum raft_entry_type type);
void raft_say_reject(struct raft_speech speech, struct raft_subject followers, raft_id leader);
void raft_say_why_rejected(struct raft_speech speech, bool is_one, const char *entry,
                           raft_id leader);
void raft_say_delete(struct raft_speech speech, raft_id follower, const char *entries);
void raft_say_why_deleted(struct raft_speech speech, raft_index index, raft_term leader_term);
void raft_say_never_committed(struct raft_speech speech, bool is_one, bool had_majority);
void raft_say_committed_deleted(struct raft_speech speech, raft_index index);
void raft_say_store(struct raft_speech speech, struct raft_subject followers, const char *entries,
                    bool is_on_disk);
void raft_say_commit(struct raft_speech speech, raft_id leader, const char *entry);
/* may_have_known: the index may be from their disks. */
void raft_say_learn(struct raft_speech speech, struct raft_subject followers, raft_index commit,
                    bool may_have_known);
void raft_say_snapshot(struct raft_speech speech, struct raft_subject followers, raft_index last);
void raft_say_why_snapshot(struct raft_speech speech);

#endif
