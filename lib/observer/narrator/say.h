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
#include "timeline/elections.h"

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

/* -- elections (elections.c) ------------------------------------------------------------------- */

/* What has happened, and the reason for it. */
struct raft_telling {
    struct raft_speech text;
    struct raft_speech why;
};

struct raft_said_request {
    bool is_pre;
    bool follows_pre_vote;
    bool is_simulated;
    raft_term term;
    struct raft_trigger trigger;
    raft_id earlier_candidate; /* that has asked since this one timed out; 0 = none */
    uint32_t voters;           /* 0 = unknown */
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
    bool leads;
    uint64_t heard; /* 1 + the ms since it has heard its leader; 0 = unknown */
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

/* Each number is 0 if it is unknown. */
struct raft_said_win {
    bool is_unelected;
    raft_term term;
    uint32_t votes;
    uint32_t voters;
};

void raft_say_request(struct raft_telling out, struct raft_subject candidates,
                      const struct raft_said_request *request);
/* For a candidate that tries again without a chance. It reaches so many of the voters. */
void raft_say_attempt(struct raft_telling out, raft_id candidate, bool shows_timer,
                      uint32_t reached, uint32_t voters);
void raft_say_answer(struct raft_telling out, struct raft_subject voters,
                     struct raft_said_answer answer);
void raft_say_why_refused(struct raft_speech speech, bool is_one, struct raft_said_refusal refusal);

/* `last` names the candidate's last entry; nullptr = its log is empty. */
void raft_say_logs(struct raft_speech speech, bool is_one, raft_id candidate, const char *last,
                   enum raft_said_logs logs);

/* `trouble` is that of the voter's disk, such as "is full". */
void raft_say_unsent_vote(struct raft_speech speech, raft_id voter, const char *trouble);

/* Sorts the list, and names as many candidates as fit. A quorum of 0 is unknown. */
void raft_say_split(struct raft_speech speech, raft_term term, struct raft_candidate_votes list[],
                    uint32_t count, uint32_t quorum);
void raft_say_retry(struct raft_speech speech, bool has_reason);

void raft_say_win(struct raft_telling out, raft_id leader, struct raft_said_win win);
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
