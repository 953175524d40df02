/* SPDX-License-Identifier: MIT
 *
 * The quality of a network link: shares of its messages that are lost, duplicated, reordered or
 * damaged, and their delay.
 *
 * A share is in millionths, a time in microseconds of the cluster's clock; all 0 is a perfect link.
 * The command line, cluster files and messages use the same words: "loss=20%"
 * (RAFT_LINK_QUALITIES).
 *
 * Links are written as n1:n2 (from n1 to n2), n1-n2 (both ways), n2 (all links of that node) or *
 * (all links). A side may name several nodes; * means all other nodes. n1>n2 and n1->n2 mean the
 * same as n1:n2, but a shell treats an unquoted > as a redirection.
 *
 * Several faults on one link work one after the other: two losses of 20 % lose 36 %, and times add
 * up.
 */
#ifndef RAFT_FAULTS_LINK_H
#define RAFT_FAULTS_LINK_H

#include "base/error.h"
#include "raft/types.h"

#define RAFT_LINK_QUALITIES(X)                                                                     \
    X(LOSS, "loss", SHARE)       /* lost */                                                        \
    X(DUP, "dup", SHARE)         /* sent twice */                                                  \
    X(REORDER, "reorder", SHARE) /* delayed until the next message was sent */                     \
    X(CORRUPT, "corrupt", SHARE) /* sent with wrong bits; the receiver drops them */               \
    X(DELAY, "delay", TIME)      /* of each message .. */                                          \
    X(JITTER, "jitter", TIME)    /* .. plus or minus a random time up to this */

enum raft_link_quality {
#define X(name, text, kind) RAFT_LINK_##name,
    RAFT_LINK_QUALITIES(X)
#undef X
        RAFT_LINK_QUALITY_COUNT
};

enum {
    RAFT_LINK_SHARE_MAX = 1000000, /* all of them */
    RAFT_LINK_TIME_MAX = 60000000, /* a minute */
    RAFT_LINK_TEXT = 112           /* "loss=20% dup=5% .." of all qualities, with its NUL */
};

struct raft_link {
    uint32_t quality[RAFT_LINK_QUALITY_COUNT]; /* by enum raft_link_quality */
};

/* Does the link have any loss, delay or other effect? Such a link is called "shaped". */
bool raft_link_is_shaped(const struct raft_link *link);

/* Adds the effect of another fault to `sum`. Limits values to their maximum. */
void raft_link_combine(struct raft_link *sum, const struct raft_link *other);

const char *raft_link_quality_name(enum raft_link_quality quality);

/* False: no such word. */
bool raft_link_quality_parse(const char *text, enum raft_link_quality *quality);

uint32_t raft_link_quality_max(enum raft_link_quality quality);

/* Describes valid values for an error message: "a share 0%..100%, such as 20% or 0.5%". */
const char *raft_link_quality_wanted(enum raft_link_quality quality);

/* Reads "20%" or "20", "80ms", "1.5s", "500us" or "80" (ms). False: it is not a valid value, and
 * *link is unchanged. */
bool raft_link_read(struct raft_link *link, enum raft_link_quality quality, const char *text);

/* Writes the values that are not 0: "loss=20% delay=80ms". */
void raft_link_text(const struct raft_link *link, char *text, size_t bytes);

/* Two sets of slots. `all` are the slots that exist; RAFT_LINK_OTHERS means all others. */
#define RAFT_LINK_OTHERS UINT64_MAX
struct raft_link_ends {
    uint64_t all;
    uint64_t from;
    uint64_t to;
    bool both;
};

#endif
