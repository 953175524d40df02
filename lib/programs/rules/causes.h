/* SPDX-License-Identifier: MIT
 *
 * The likely causes of each broken rule, for stdio nodes and socket servers alike. The caller
 * passes "clues": what it has observed of the accused node. The causes of wrong answers are here
 * too, so that `chaos`, `check` and `sim` name the same ones.
 */
#ifndef RAFT_RULES_CAUSES_H
#define RAFT_RULES_CAUSES_H

#include <stddef.h>

#include "rules/verdict.h"

enum { RAFT_RULES_CAUSES_MAX = 3 }; /* in one verdict */

#define RAFT_RULES_IGNORED_ERROR                                                                   \
    "a node ignores a failed write or sync, and responds as if the data were stored"

/* A usual mistake, with the evidence without which it is not named. The masks have the clues of
 * the table that contains the row. */
struct raft_rules_cause {
    uint32_t needs;     /* all of these */
    uint32_t needs_one; /* and one of these, if there are any */
    uint32_t excluded_by;
    const char *text;
};

static inline bool raft_rules_cause_fits(const struct raft_rules_cause *cause, uint32_t clues)
{
    bool has_one = cause->needs_one == 0 || (clues & cause->needs_one) != 0;
    return has_one && (cause->needs & ~clues) == 0 && (clues & cause->excluded_by) == 0;
}

enum raft_rules_clue {
    RAFT_CLUE_RESTART = 1 << 0,
    RAFT_CLUE_SNAPSHOT = 1 << 1,
    RAFT_CLUE_SNAPSHOT_IN_PROOF = 1 << 2,
    RAFT_CLUE_LED_BEFORE = 1 << 3,
    RAFT_CLUE_LATE_APPEND = 1 << 4, /* the third proof is a shorter append that came late */
    /* In the term of the verdict, the node: */
    RAFT_CLUE_OLD_REPLY = 1 << 5,    /* received a reply of an older term */
    RAFT_CLUE_COPY = 1 << 6,         /* received a second reply to one request */
    RAFT_CLUE_REFUSAL = 1 << 7,      /* was refused a vote */
    RAFT_CLUE_NO_CAMPAIGN = 1 << 8,  /* did not request votes */
    RAFT_CLUE_SHORTER_LOG = 1 << 9,  /* campaigned with a log that ends before a committed entry */
    RAFT_CLUE_HAD_ENTRIES = 1 << 10, /* lacked entries that it once had */
    RAFT_CLUE_OLD_VOTE = 1 << 11,  /* had votes from an earlier campaign, whose term it never led */
    RAFT_CLUE_OLDER_LOG = 1 << 12, /* had a last term before that of a committed entry */
    RAFT_CLUE_LATER_TERM = 1 << 13, /* may have had an earlier election */
    /* At any time: */
    RAFT_CLUE_SHORTER_APPEND = 1 << 14 /* may have got an append that is behind an earlier one */
};

/* Appends the causes that fit a mask of clues. Returns true if the clues prove a single cause. */
bool raft_rules_causes(enum raft_program_rule rule, uint32_t clues, char *text, size_t bytes);

/* What is known of a run whose clients got a wrong answer or lost a write. A clue that can be
 * neither seen nor ruled out counts as present. */
enum raft_answer_clue {
    /* Who may have answered a stale read: */
    RAFT_ANSWER_BY_FOLLOWER = 1 << 0,
    RAFT_ANSWER_BY_OLD_LEADER = 1 << 1,
    RAFT_ANSWER_BY_NEW_LEADER = 1 << 2, /* that was elected after the write began */
    RAFT_ANSWER_BY_LEADER = 1 << 3,     /* that has also acknowledged the write */
    RAFT_ANSWER_ROLE_SEEN = 1 << 4,     /* the four above were seen, and are no guess */
    /* The requests in conflict: */
    RAFT_ANSWER_REFUSED_WRITE = 1 << 5, /* the value of a refused write was read */
    RAFT_ANSWER_WRONG_CAS = 1 << 6,
    /* What has happened while they ran, or between them: */
    RAFT_ANSWER_ELECTION = 1 << 7, /* or two nodes acted as leaders */
    RAFT_ANSWER_RESTART = 1 << 8,
    RAFT_ANSWER_POWER_CUT = 1 << 9,
    RAFT_ANSWER_SNAPSHOT = 1 << 10,
    RAFT_ANSWER_FORWARDED = 1 << 11,  /* a node has passed a request on */
    RAFT_ANSWER_DUPLICATED = 1 << 12, /* chaos has made a link duplicate messages */
    RAFT_ANSWER_WRONG_CLOCK = 1 << 13,
    /* The cluster: */
    RAFT_ANSWER_RECIPE = 1 << 14, /* a recipe interprets its responses */
    RAFT_ANSWER_LEASES = 1 << 15, /* it is known to use lease reads */
    RAFT_ANSWER_BANK = 1 << 16,
    RAFT_ANSWER_SHARED = 1 << 17,   /* other clients can reach it */
    RAFT_ANSWER_EMBEDDED = 1 << 18, /* it is a program on our library */
    /* What only a story shows: */
    RAFT_ANSWER_LOST_WRITE = 1 << 19,   /* a key that was written once is missing */
    RAFT_ANSWER_READER_HEARD = 1 << 20, /* the node got a message while the read was open */
    RAFT_ANSWER_DISK_ERROR =
        1 << 21, /* a node ran on after a failed write or sync, and restarted */
    RAFT_ANSWER_UNREPLICATED = 1 << 22, /* a write was confirmed before a majority could have it */
    RAFT_ANSWER_LACKS_KEY = 1 << 23,    /* the read has found no such key */
    RAFT_ANSWER_OLD_LEADER_SEEN = 1 << 24 /* it has answered that read from its own state */
};

/* Appends the causes that fit a mask of these clues, one on each line. There may be none. */
void raft_rules_answer_causes(uint32_t clues, char *text, size_t bytes);

#endif
