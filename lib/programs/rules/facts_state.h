/* SPDX-License-Identifier: MIT
 *
 * The state behind facts.h, for the files that keep and judge it: this folder and etcd/facts.c.
 *
 * "The program" is the user's own program. A field of a message is "unread" if it was not
 * understood. `seq` numbers the program's messages; `id` is a msg_id that a program has chosen.
 */
#ifndef RAFT_PROGRAM_FACTS_STATE_H
#define RAFT_PROGRAM_FACTS_STATE_H

#include "raft/known.h"
#include "rules/facts.h"
#include "rules/log.h"
#include "rules/requests.h"
#include "rules/rules.h"

enum { RAFT_FACTS_ANSWER_US = 2000000 }; /* A follower may take at least so long to answer. */

/* The earliest request of a leader's term that the program has accepted. */
struct raft_program_accepted {
    raft_term term;
    raft_index prev; /* its previous index; 0 also after a refusal */
    int64_t id;
};

struct raft_program_peer {
    raft_id id;
    struct raft_program_requests received; /* requests from this peer */
    struct raft_program_requests sent;
    raft_index match; /* while the program leads */
    raft_index next;
    raft_time heard;
    raft_term led;       /* the highest term of its appends */
    bool is_waiting;     /* its last append has no reply */
    uint64_t ends;       /* bit i = an append from the start of the log ended at index i */
    uint64_t all_ends;   /* also those before a refusal: their replies can come after it */
    raft_term ends_term; /* of these appends */
    raft_index acked;    /* the highest index that it may have acknowledged in this term */
    raft_index refused;  /* the end of entries that it has refused, until they are sent again */
    struct raft_program_accepted accepted;
};

struct raft_program_study {
    char type[RAFT_PROGRAM_TYPE_BYTES]; /* of the newest unknown request that the program sent */
    uint32_t seen;    /* mask of the types of messages that were understood, in any direction */
    uint32_t unknown; /* sent messages not understood, until an append and its reply are seen */
    uint32_t told;    /* mask of the fields that were reported as unread */
    bool is_from_one; /* a first entry came after the index 0 */
};

struct raft_program_timing {
    raft_time heartbeats[3]; /* the newest times between two heartbeats; 0 = none */
    raft_time elections[3];  /* the newest times of silence before an own election */
    raft_time reset_at;      /* when the election timer was probably started */
    raft_term term;          /* of the newest append */
    raft_index commit;       /* commit index of the newest append */
};

/* Which appends the program has been seen to answer. Each value includes the previous one. */
enum raft_program_replies { RAFT_REPLIES_UNKNOWN, RAFT_REPLIES_TO_ENTRIES, RAFT_REPLIES_TO_ALL };

/* The appends that the program has received from its leaders (facts_contact.c). */
struct raft_program_contact {
    enum raft_program_replies replies;
    raft_time delivered; /* when the latest one arrived */
    raft_index commit;   /* the highest commit index in them */
    uint64_t heartbeats; /* those that carried nothing new, since the last rejection */
    uint64_t unanswered; /* all appends minus the replies */
    bool owes_reply;     /* entries have arrived since the last reply */
};

struct raft_facts {
    struct raft_facts_options options;
    raft_time now;
    uint64_t seq; /* of messages, in both directions */
    /* As last seen. */
    enum raft_role role;
    raft_term term;
    uint64_t term_seq;    /* of the message that showed it; UINT64_MAX = an earlier process did */
    raft_time late_until; /* until then a success in a lower term may be late; 0 = none came */
    char went_back[200];  /* see raft_facts_went_back(); "" = it has not */
    raft_id vote;
    raft_term vote_term; /* in which the present process has last shown its vote; 0 = never */
    raft_id leader;
    uint64_t votes;          /* bit i = member i has granted its vote in this term */
    raft_index commit;       /* of the present process */
    raft_index committed;    /* the highest one of all processes: the rules judge by it */
    bool is_commit_doubted;  /* later messages put it in doubt, and none has confirmed it since */
    bool accepts_heartbeats; /* it has answered one with success */
    bool refuses_heartbeats; /* a process of the program has refused one that fitted its log */
    bool asks_pre_votes;     /* of a candidate of etcd */
    bool gets_snapshot;      /* one of etcd is arriving */
    bool may_campaign; /* since it last followed, it has sent what may be a request for votes */
    raft_time heard;
    raft_time unanswered_at;      /* it got new entries then, and has sent nothing since; 0 = no */
    enum raft_substate following; /* what its last answer to its leader has shown */
    uint32_t known;               /* fields (raft/known.h) that the present process has shown */
    struct {
        raft_id leader;
        raft_term term;
    } reported; /* to the observers */
    struct raft_program_promise promised;
    raft_term shown_last;    /* the newest term whose request for votes showed its last entry */
    raft_index assumed_last; /* after a restart, until the program shows its last entry */
    raft_index claimed_last; /* an end of the log that is not confirmed; see facts_log.c */
    struct {                 /* the entries in all its messages */
        raft_index last;     /* the highest one; UINT64_MAX = not known */
        raft_index gapless;  /* it cannot have a longer log than this */
        raft_index gap_end;  /* lowest previous index of the appends beyond `gapless`; 0 = none */
    } carried;
    bool began_empty; /* its messages have shown an empty log */
    struct raft_program_log log;
    size_t open_bytes; /* of entries that the program has not acknowledged yet */
    struct raft_program_rules rules;
    struct raft_program_study study;
    struct raft_program_timing timing;
    struct raft_program_contact contact;
    const struct raft_program_message *present;     /* the sent message that is being handled */
    struct raft_program_peer peers[RAFT_NODES_MAX]; /* as in options.config; self is unused */
};

/* Calls one callback of each observer that has it. */
#define NOTIFY(facts, callback, ...)                                                               \
    for (const struct raft_node_observer *o = (facts)->options.observer; o != nullptr;             \
         o = o->next) {                                                                            \
        if (o->callback != nullptr) {                                                              \
            o->callback(o->context, __VA_ARGS__);                                                  \
        }                                                                                          \
    }

/* Returns the bit of a member in a set of nodes; 0 if `id` is not a member. */
uint64_t raft_facts_bit(const struct raft_facts *facts, raft_id id);

/* Returns nullptr for the node itself, and for one that is no member. */
struct raft_program_peer *raft_facts_peer(struct raft_facts *facts, raft_id id);
/* Raises the term, if it is higher. The role is that of the message which shows the new term. */
void raft_facts_raise_term(struct raft_facts *facts, raft_term term, enum raft_role role);
/* Begins a term anew, also a lower one. */
void raft_facts_set_term(struct raft_facts *facts, raft_term term, enum raft_role role);
void raft_facts_set_role(struct raft_facts *facts, enum raft_role role);
/* Tells the observers once for each change of leader or term, like an own node. */
void raft_facts_report_leader(struct raft_facts *facts);
/* Takes timing samples from a sent or received message of Raft. Call it before the facts change. */
void raft_facts_measure_timing(struct raft_facts *facts, const struct raft_message *meaning);

/* Update facts->heard for an append from a current leader, and for the program's reply to an
 * append. request: the one that it answers, or nullptr. */
void raft_facts_note_delivery(struct raft_facts *facts, const struct raft_program_message *message);
void raft_facts_note_reply(struct raft_facts *facts, const struct raft_program_request *request);

/* Fills in what a reply does not say itself. request: the one that it answers, or nullptr. */
void raft_facts_complete_reply(const struct raft_facts *facts, struct raft_program_message *message,
                               const struct raft_program_request *request);

/* Notes which fields a sent message shows. request: the one that it answers, or nullptr. */
void raft_facts_note_known(struct raft_facts *facts, const struct raft_program_message *message,
                           const struct raft_program_request *request);
/* The same for a sent message that is not understood. */
void raft_facts_note_unknown(struct raft_facts *facts, const struct raft_program_message *message);

/* The facts treat an InstallSnapshot as an append without entries, whose previous entry and commit
 * index are the snapshot's last entry. Returns `copy` filled in this way for a snapshot, otherwise
 * `message`. */
struct raft_program_message *raft_facts_as_append(struct raft_program_message *message,
                                                  struct raft_program_message *copy);

/* Makes the log contain what a leader's message says: `prev`, and the entries after it. */
void raft_facts_take_entries(struct raft_facts *facts, struct raft_last prev,
                             const struct raft_entry *entries, uint32_t count);
/* Makes the log end with `last`. */
void raft_facts_take_last(struct raft_facts *facts, struct raft_last last);
/* The same for a candidate's message. It may give the length of the log in place of the last index,
 * so an end beyond the known entries stays unknown until an append reaches it. */
void raft_facts_take_claim(struct raft_facts *facts, struct raft_last last);
/* Notes the entries in a sent or received append. */
void raft_facts_note_carried(struct raft_facts *facts, const struct raft_append *append,
                             bool is_snapshot);
/* Notes whether a sent message shows an empty start. request: the one that it answers, or nullptr.
 */
void raft_facts_note_start(struct raft_facts *facts, const struct raft_program_message *message,
                           const struct raft_program_request *request);
/* Returns whether the program cannot have this entry: no message has brought it, or one before it.
 * Some programs accept a heartbeat after such an entry. */
bool raft_facts_never_got(const struct raft_facts *facts, struct raft_last entry);
void raft_facts_take_commit(struct raft_facts *facts, raft_index commit);
/* Takes a leader's commit index, as far as the program has acknowledged entries or up to `match`.
 */
void raft_facts_follow_commit(struct raft_facts *facts, raft_index commit, raft_index match);

/* Returns whether a field is in the mask `missing` of a message or request. */
static inline bool raft_facts_lacks(uint32_t missing, enum raft_program_field field)
{
    return (missing & UINT32_C(1) << field) != 0;
}

/* Returns whether an append has both the index and the term of its previous entry. */
static inline bool raft_facts_has_prev(uint32_t missing)
{
    return (missing & (1U << RAFT_PROGRAM_PREV_LOG_INDEX | 1U << RAFT_PROGRAM_PREV_LOG_TERM)) == 0;
}

/* The same for the last entry of a candidate. */
static inline bool raft_facts_has_last(uint32_t missing)
{
    return (missing & (1U << RAFT_PROGRAM_LAST_LOG_INDEX | 1U << RAFT_PROGRAM_LAST_LOG_TERM)) == 0;
}

#endif
