/* SPDX-License-Identifier: MIT
 *
 * The one way to a verdict. A "period" is the part of the ledgers (ledger/ledger.h) that a verdict
 * covers: a test, a whole run, or the time in which a command runs. It always includes the clusters
 * that an application needs.
 *
 * A command answers only for crashes and violations, so in its period a warning becomes a note,
 * which its verdict names. It keeps the ledgers open, and so loses nothing if a cluster is deleted
 * meanwhile.
 */
#ifndef RAFTCTL_REVIEW_PERIOD_H
#define RAFTCTL_REVIEW_PERIOD_H

#include "archive/archive.h"
#include "ledger/judge.h"
#include "project/cluster_list.h"

#define PERIOD_INCOMPLETE                                                                          \
    "a crash may have gone unnoticed, because the ledger of the run is incomplete; check the "     \
    "free disk space, and restart the cluster with down and up"

/* It is all 0 at first. The owner may add lines of its own to the ledger. */
struct period {
    struct raft_ledger ledger;
    struct raft_ledger_verdict verdict;

    /* The rest is for the period of a command. */
    bool owns_faults;          /* every exit that no command has asked for is a crash */
    bool has_compared;         /* the owner compares the data of the first cluster itself */
    bool names_remarks;        /* the owner calls period_print_remarks() */
    struct raft_json *remarks; /* of the last review; nullptr = they are not wanted */
    size_t printed;            /* period_print() has seen this many lines */
    struct clusters clusters;  /* in the order of their addition */
    FILE *script;              /* its ledger (command/script_ledger.h); nullptr = there is none */
    size_t files_count;
    size_t files_room;
    struct period_file *files;
};

/* Covers the present test. */
void period_cover_test(struct period *period);

/* Covers the part of that test since this scope has begun (ledger/judge.h). */
void period_cover_scope(struct period *period, const char *scope);

/* Covers the whole run that run_open() has returned. It needs no process of the cluster. The ledger
 * is incomplete if the run has none, like those that were recorded before version 0.16. */
void period_cover_run(struct period *period, const struct call *call,
                      const struct raft_archive_source *source);

/* Covers a cluster from now on. It need not exist yet. */
void period_cover(struct period *period, const struct call *call, const char *cluster);

/* Covers the call's cluster, and each one that a command of its script reports. */
void period_cover_script(struct period *period, const struct call *call);

/* A command calls this as soon as it knows its cluster. If it is the first of a script to use that
 * cluster, it tells the script where the period begins in the cluster's ledgers. */
void period_report_cluster(const struct call *call);

/* Finds the clusters that were reported and the runs that have begun since the last call. */
void period_follow(struct period *period, const struct call *call);

/* Lets the covered clusters make the checks that need a request, and enter the results. */
void period_review(struct period *period, const struct call *call);

/* Reads the new lines, and returns the verdict. It is valid until the period is changed. */
const struct raft_ledger_verdict *period_judge(struct period *period,
                                               enum raft_ledger_moment moment);

/* Withdraws the problems of this kind that were read so far, from the line at `first` on. */
void period_excuse(struct period *period, enum raft_ledger_mark kind, size_t first);

/* Withdraws each crash of the last verdict that the present test allows, and says so. Returns the
 * new verdict so far. */
const struct raft_ledger_verdict *period_excuse_allowed(struct period *period,
                                                        const struct call *call);

/* Complains of the crashes and violations of the last verdict, each only once. */
void period_print(struct period *period, const struct call *call);

/* Prints the warnings and notes of the last verdict and the last review, even with --quiet. In a
 * test it prints nothing, because the test's verdict names them. */
void period_print_remarks(const struct period *period);

void period_finish(struct period *period);

#endif
