/* SPDX-License-Identifier: MIT
 *
 * What the nodes of a cluster run, and with which timing, in words for the reader of a page.
 *
 * Pages are sent to other people, and the arguments of a program may contain a secret. So only the
 * program is named, and for an interpreter its script.
 */
#ifndef RAFT_SPEC_SUMMARY_H
#define RAFT_SPEC_SUMMARY_H

#include "spec/paths.h"

enum { RAFT_SUMMARY_TEXT = 128 };

#define RAFT_SUMMARY_OWN "raftctl's own Raft"

/* An empty text is not known. */
struct raft_summary {
    char program[RAFT_SUMMARY_TEXT]; /* "etcd", "python3 node.py" */
    char timing[RAFT_SUMMARY_TEXT];  /* "election timeout 500-750 ms, heartbeat 50 ms, pre-vote" */
};

/* Describes the cluster as cluster.json has it. The election timeout that servers get depends on
 * the environment of `up`, so `timeout_us` is that of their run; 0 = it is not known. */
struct raft_summary raft_summary_read(const struct raft_paths *paths, uint64_t timeout_us);

/* Names the program of these words. */
void raft_summary_program(const char *const *words, size_t count, char text[RAFT_SUMMARY_TEXT]);

/* Describes the timing that the nodes get if this process starts them, and so passes on its
 * environment. False: they choose their own. */
struct raft_spec;
[[nodiscard]] bool raft_summary_timing_at_start(const struct raft_spec *spec,
                                                char text[RAFT_SUMMARY_TEXT]);

#endif
