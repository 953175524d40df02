/* SPDX-License-Identifier: MIT
 *
 * The elections of a cluster, made from its events: who wanted to lead, how each node voted, and
 * how it ended. This is the only place that derives elections. The dashboard, `timeline` and the
 * reports read its candidacies, `trace --election` its contests, and the recording with its moments
 * the act of each event. narrator/elections.c puts them into words.
 *
 * A contest is all that happens from a first candidate to a win, which may take several terms. A
 * server that is only probed has contests, but no candidacies.
 *
 * A candidacy is one node in one term. It begins when no leader is heard or a leader hands over.
 * Usually the node first asks whether the others would vote for it (pre-vote, Raft thesis 9.6); its
 * term rises only after a majority has agreed. Times are those of timeline.h. Memory is bounded:
 * old candidacies are forgotten.
 */
#ifndef RAFT_TIMELINE_ELECTIONS_H
#define RAFT_TIMELINE_ELECTIONS_H

#include "shm/refusals.h"
#include "view/reading_acts.h"

enum raft_answer {
    RAFT_ANSWER_NONE,
    RAFT_ANSWER_GRANTED, /* the vote was given, but has not reached the candidate */
    RAFT_ANSWER_COUNTED,
    RAFT_ANSWER_REFUSED
};

/* The answer of one voter to one candidacy. */
struct raft_answered {
    raft_id voter;
    bool is_pre;
    bool has_arrived;
    bool is_late;    /* it was given only after the candidacy was decided */
    bool has_reason; /* the voter has reported `reason` */
    bool is_full;    /* GRANTED: the voter's disk was full */
    enum raft_answer answer;
    enum raft_vote_reason reason; /* refused */
    bool leads;                   /* refused because it led itself */
    uint32_t heard;               /* 1 + the ms since it had heard its leader; 0 = unknown */
    struct raft_last voter_log;   /* its end; index 0 = unknown */
};

/* Why a candidacy or the time of a leader ended. */
struct raft_ending {
    enum {
        RAFT_ENDING_NONE,
        RAFT_ENDING_AGAIN,        /* it began another candidacy */
        RAFT_ENDING_UNSEEN,       /* a leader was next seen as a candidate */
        RAFT_ENDING_STEPPED_DOWN, /* see reason */
        RAFT_ENDING_UNELECTED,    /* it acted as a leader without an election that was seen */
        RAFT_ENDING_ROLE,         /* it became a follower for another reason */
        RAFT_ENDING_UNKNOWN,      /* its role became unknown, so it may have ended later */
        RAFT_ENDING_PAUSED,
        RAFT_ENDING_PROCESS /* see text */
    } kind;
    enum raft_step_down_reason reason;
    char text[RAFT_SHM_TEXT]; /* of the event: "killed by signal 9"; "" = not known */
};

/* The nodes that did not run at one moment, and the members, as the reading had them. */
struct raft_attendance {
    uint32_t absent_count;
    struct raft_absent {
        raft_id id;
        bool is_paused; /* else it was down */
    } absent[RAFT_NODES_MAX];
    struct raft_config members; /* count 0 = not known */
};

/* Returns nullptr if the node ran. */
const struct raft_absent *raft_elections_absence(const struct raft_attendance *attendance,
                                                 raft_id id);

/* The node that became leader last. */
struct raft_elected {
    raft_id id; /* 0 = none was seen */
    raft_term term;
    struct raft_ending ending;
};

enum { RAFT_ELECTIONS_ANSWERS = 2 * RAFT_NODES_MAX };
enum { RAFT_ELECTIONS_MAX = 2048 }; /* candidacies; then the older half is forgotten */

struct raft_candidacy {
    raft_id id;
    raft_term term;
    uint64_t restored; /* that of raft_elections */
    uint64_t begin;
    uint64_t asked;        /* when its last round of votes or pre-votes began */
    uint64_t end;          /* 0 = it still lasts */
    uint64_t until;        /* if elected: when it stopped leading; 0 = it still leads */
    uint64_t attempt_seq;  /* the event that began its last attempt, with that one's pre-votes */
    uint64_t attempt_real; /* the `real` of that event */
    uint64_t end_seq;      /* the event at `end`. Unlike time, seq also advances during a freeze */
    uint32_t tries;        /* rounds of pre-votes */
    bool has_requested_votes; /* real votes were asked for: the term had begun */
    bool is_elected;
    bool is_after_change;        /* the members had changed, so its voters are not known */
    uint32_t voters;             /* as it has reported with its win; 0 = it has not */
    struct raft_last log;        /* its end, as the last voter that refused has reported it */
    struct raft_elected former;  /* the last leader before it began */
    struct raft_trigger trigger; /* has `next` only for the first timeout without a leader */
    struct raft_ending ending;
    uint32_t counted; /* the candidate's last count of real votes; 0 = it got no answer. Its own
                         vote does not count if it removes itself from the members */
    uint32_t answers_count;
    struct raft_answered answers[RAFT_ELECTIONS_ANSWERS];
    struct raft_attendance attendance; /* when it last asked */
};

/* Its times are the `real` of events, like those of the recorded messages. */
struct raft_contest {
    uint64_t begin; /* of its first candidate; 0 = there is no contest */
    uint64_t won;   /* 0 = nobody has won so far */
    raft_id leader;
    raft_term first_term; /* the first and the last term that were begun; 0 = none was seen */
    raft_term term;
    uint64_t candidates; /* that have not given up; bit id % 64 */
};

/* What the node of one event has done in an election. */
struct raft_election_act {
    enum raft_act_kind {
        RAFT_ACT_NONE,
        RAFT_ACT_TIMEOUT,
        RAFT_ACT_CANDIDATE, /* it shows this role */
        RAFT_ACT_REQUEST,   /* for votes or pre-votes */
        RAFT_ACT_ANSWER,    /* as a voter */
        RAFT_ACT_COUNT,     /* an answer has reached it */
        RAFT_ACT_WIN,
        RAFT_ACT_LEADER /* it shows this role, after a win or without one */
    } kind;
    raft_term term;                    /* REQUEST, LEADER */
    bool is_pre;                       /* REQUEST */
    bool is_repeated;                  /* the candidate has asked for these pre-votes before */
    struct raft_trigger trigger;       /* REQUEST */
    struct raft_reading_answer answer; /* ANSWER, COUNT */
    bool is_unelected; /* WIN: a program acts as a leader, but no election was seen */
    uint32_t votes;    /* WIN: 0 = they could not be read */
    uint32_t voters;   /* WIN */
};

/* Does the act begin a contest, or continue one? A node that is cut off repeats its pre-vote during
 * all other events, so that request does not count. */
static inline bool raft_elections_is_campaign(const struct raft_election_act *act)
{
    return act->kind == RAFT_ACT_CANDIDATE || (act->kind == RAFT_ACT_REQUEST && !act->is_pre) ||
           act->kind == RAFT_ACT_WIN || act->kind == RAFT_ACT_LEADER;
}

struct raft_elections {
    struct raft_election_act act; /* of the last event */
    struct raft_contest contest;  /* the newest one, unless it has failed against a leader */
    size_t all_count;
    size_t room;
    struct raft_candidacy *all; /* owned; by their beginning */
    uint64_t restored;          /* the seq of the last restore; 0 = none */
    size_t count;
    struct raft_candidacy *list; /* those since that restore, in which no term repeats */
    bool has_forgotten;          /* older candidacies were dropped */
    struct raft_elected leader;
    uint64_t seq;     /* of the last event */
    bool has_timeout; /* the next timeout is not known to be the first without a leader */
    bool has_changed; /* a change of the members was seen */
    bool has_unread;  /* a program was elected by votes that could not be read */
    uint32_t voters;  /* before the first change of the members; 0 = unknown */
    struct raft_config founders; /* those members, if a win has listed them */
    size_t nodes_count;
    size_t nodes_room;
    struct raft_elections_node {
        raft_id id;
        bool was_first; /* its last timeout was the first one without a leader */
        bool is_full;   /* its disk is known to be full */
    } *nodes;           /* owned */
};

enum raft_result {
    RAFT_RESULT_ELECTED,
    RAFT_RESULT_SPLIT,      /* candidates divided the votes at the same time */
    RAFT_RESULT_LOST,       /* too few votes */
    RAFT_RESULT_NOT_STARTED /* no majority of pre-votes */
};

/* How a term went. */
struct raft_round {
    raft_term term;
    enum raft_result result;
    uint32_t voters; /* 0 = unknown */
    uint32_t count;
    const struct raft_candidacy *list[RAFT_NODES_MAX]; /* by their beginning */
};

/* Adds the event that the reading has just taken. `elections` must start as {0}. */
void raft_elections_event(struct raft_elections *elections, const struct raft_reading *reading,
                          const struct raft_shm_event *event, uint64_t time);
/* Events are missing from this time on. */
void raft_elections_gap(struct raft_elections *elections, uint64_t time);
void raft_elections_free(struct raft_elections *elections); /* leaves it all 0 */

/* Call it after each event to find the contest in which a term was begun. Term 0 finds the one that
 * goes on while no node leads, or else the last one that was won. */
void raft_elections_select(const struct raft_elections *elections,
                           const struct raft_reading *reading, raft_term term,
                           struct raft_contest *found);

/* Returns a copy that borrows the candidacies, and lists those from the restore with this seq (0 =
 * from the beginning) to the next one. */
struct raft_elections raft_elections_since(const struct raft_elections *elections,
                                           uint64_t restored);

/* Returns for whom a node has voted in a term; 0 = no vote was seen. */
raft_id raft_elections_chosen(const struct raft_elections *elections, raft_term term,
                              raft_id voter);

/* The votes that were given in a term so far, also those that have not arrived. */
struct raft_term_votes {
    bool is_split; /* no candidate can win any more */
    uint32_t count;
    struct raft_candidate_votes {
        raft_id candidate;
        uint32_t votes;
    } list[RAFT_NODES_MAX];
};
struct raft_term_votes raft_elections_count(const struct raft_elections *elections, raft_term term,
                                            const raft_id voters[], uint32_t voters_count);

/* Returns why a candidacy or the time of a leader ended: "killed by signal 9"; "" = it did not. */
const char *raft_ending_text(const struct raft_ending *ending);

/* Was the end itself seen? If not, `until` is only the time at which the node was next seen in
 * another state, or at which its role became unknown. */
bool raft_elections_saw_end(const struct raft_candidacy *candidacy);

/* Did another node ask for votes of this term at the same time, before a later term was won? */
bool raft_elections_has_rival(const struct raft_elections *elections,
                              const struct raft_candidacy *candidacy);

/* Is this node a leader, as far as the events show? A paused leader counts. */
bool raft_elections_leads(const struct raft_elections *elections, raft_id id);

/* Finds the election of a term and its result. It holds only candidacies that took part: a node may
 * ask for a term long before that term begins, or after it was won. Uses `voters` if no event gave
 * their number. */
void raft_elections_round(const struct raft_elections *elections, raft_term term, uint32_t voters,
                          struct raft_round *round);

/* Returns the lowest term above this one of a candidacy that began in [begin, end); 0 = none. */
raft_term raft_elections_next_term(const struct raft_elections *elections, raft_term term,
                                   uint64_t begin, uint64_t end);

/* Lists the election of the term that was asked for last, and that term's candidacies that still
 * last, the newest first. Returns their number, at most RAFT_NODES_MAX. */
uint32_t raft_elections_newest(const struct raft_elections *elections,
                               const struct raft_candidacy *list[RAFT_NODES_MAX]);

/* Returns the members when the candidate last asked. If no event has shown them, returns `present`.
 */
const struct raft_config *raft_elections_members(const struct raft_elections *elections,
                                                 const struct raft_candidacy *candidacy,
                                                 const struct raft_config *present);

/* Returns what a node answered; nullptr = nothing is known. */
const struct raft_answered *raft_elections_answer(const struct raft_candidacy *candidacy,
                                                  raft_id voter, bool is_pre);

/* Returns a node's answer in the present round of votes or pre-votes. If the candidate has not
 * counted it, a vote in the node's record decides. */
enum raft_answer raft_elections_vote(const struct raft_candidacy *candidacy,
                                     const struct raft_view_node *voter);

/* Returns the votes or pre-votes that have reached the candidate. */
uint32_t raft_elections_votes(const struct raft_candidacy *candidacy, bool is_pre);

#endif
