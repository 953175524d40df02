/* SPDX-License-Identifier: MIT
 *
 * The result of one story. A "finding" is a run that shows a bug; a run "holds" if it shows none.
 */
#ifndef RAFT_SEARCH_RUN_H
#define RAFT_SEARCH_RUN_H

#include "check/audit.h"
#include "guest/guest.h"
#include "hunt/scenes.h"

enum { RAFT_SEARCH_SKIPPED_BYTES = 600 };

/* Those from UNSAFE to CRASHED are findings. */
enum raft_search_verdict {
    RAFT_SEARCH_HELD,
    RAFT_SEARCH_CUT, /* the run has hit a limit of work */
    RAFT_SEARCH_UNSAFE,
    RAFT_SEARCH_NOT_LIVE,
    RAFT_SEARCH_CRASHED,
    RAFT_SEARCH_UNSEEN,  /* no election was seen */
    RAFT_SEARCH_REFUSED, /* the program cannot run in virtual time */
    RAFT_SEARCH_FAILED   /* it does not start, or a story is wrong */
};

#define RAFT_SEARCH_UNREPEATABLE                                                                   \
    "the program behaves differently when a run is repeated: it uses random numbers or data "      \
    "that raftctl does not control"

struct raft_search_counts {
    uint64_t runs; /* only in the sum of a search */
    uint64_t time; /* virtual, in microseconds */
    uint64_t packets;
    uint64_t elections;
    uint64_t crashes;
    uint64_t cuts; /* of the power */
    uint64_t disk_errors;
    uint64_t situations[RAFT_SITUATION_COUNT];
    uint64_t requests;
    uint64_t kept;      /* keys that were written once, and read at the end */
    uint64_t unread;    /* those whose read got no result */
    uint64_t caught_up; /* runs in which all nodes were seen to catch up */
    uint64_t sizes;     /* a bit for each number of nodes that a run had */
    uint64_t slow;      /* runs with a slow service */
    uint64_t hash;      /* the sum of the runs' hashes, so their order does not matter */
};

/* The result of one story. Workers send it in a pipe. */
struct raft_search_run {
    uint64_t seed;
    enum raft_search_verdict verdict;
    enum raft_check_subject subject; /* of the checker that has failed */
    uint32_t rule;                   /* 1 + enum raft_program_rule; 0 = another one */
    uint32_t line;                   /* at which the story has ended */
    uint32_t elected_line;           /* as in struct raft_story */
    uint32_t verified_line;          /* the same */
    uint32_t tries;                  /* as in struct raft_story */
    uint32_t misses;                 /* the same */
    raft_time election_timeout;      /* T= of the story */
    uint64_t signature;              /* of a finding without a rule; see raft_search_sign() */
    struct raft_hunt_outcome situations;
    struct raft_search_counts counts;
    double seconds;  /* of real time, for the run of a seed */
    bool has_absent; /* these five as in struct raft_story_asked */
    bool has_number;
    bool has_text;
    bool has_cas;
    bool has_leader_answered;
    bool has_idle_readers;  /* `readers` has named nodes, but has sent no read */
    bool has_unstored_read; /* as in struct raft_sim_clues */
    bool has_hit_limit;     /* as in struct raft_guest_report */
    bool has_written_link;  /* the same */
    bool blames_denial;     /* the text names a file or a call that virtual time has denied */
    char unchecked[64];     /* as in struct raft_story; "" = the checks ran to the end */
    char unchecked_files[RAFT_GUEST_FILES_TEXT]; /* as in struct raft_guest_report */
    char skipped[RAFT_SEARCH_SKIPPED_BYTES];     /* the same */
    char checker[32];
    char text[960];
    char unread[RAFT_LIVE_COUNT][RAFT_LIVE_WHY_BYTES]; /* as from raft_guest_unread(); "" = no */
    struct raft_guest_doubt doubt;
};

static inline bool raft_search_is_finding(enum raft_search_verdict verdict)
{
    return verdict >= RAFT_SEARCH_UNSAFE && verdict <= RAFT_SEARCH_CRASHED;
}

/* Returns a hash of the words of a text, without those that contain a digit, such as times, nodes
 * and addresses. */
uint64_t raft_search_sign(const char *text);
/* Returns whether two runs break the same rule. is_exact: their signatures must be equal too. */
bool raft_search_is_same(const struct raft_search_run *one, const struct raft_search_run *other,
                         bool is_exact);

#endif
