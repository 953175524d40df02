/* SPDX-License-Identifier: MIT
 *
 * The timing of a cluster as text: a name, or milliseconds as in "300", "150-155" or "150-155/75".
 *
 * These are the election timeout T, the end of its range, and the heartbeat. The range ends at 2 T
 * at most, as the core needs it. By default it ends at 1.5 T, and without pre-vote at 2 T. The
 * default heartbeat is a tenth of T.
 */
#ifndef RAFT_SPEC_TIMING_H
#define RAFT_SPEC_TIMING_H

#include "spec/spec.h"

enum { RAFT_TIMING_TEXT = 64 };

#define RAFT_RANGE_WANTED "a range such as 150-300, whose maximum is 1 to 2 times its minimum"

/* Returns the name of named timing n, from 0 on; nullptr after the last one. */
const char *raft_timing_name(size_t n);

/* Sets the election timeout from "150" or "150-155". False: the text is no valid range. */
[[nodiscard]] bool raft_timing_read_range(const char *text, struct raft_spec *spec);

/* Sets the whole timing. */
enum raft_error raft_timing_read(const char *text, struct raft_spec *spec, char *message,
                                 size_t message_bytes);

void raft_timing_copy(struct raft_spec *to, const struct raft_spec *from);

raft_time raft_timing_default_heartbeat(raft_time election_timeout);

/* The slowest and the fastest rate of the cluster's clock, in parts per million of real time. */
enum { RAFT_TIMING_RATE_MIN = 1000 };
int64_t raft_timing_rate_max(raft_time election_timeout);

/* Returns the end of the range from which raftctl's own nodes draw their timeouts. */
raft_time raft_timing_longest(const struct raft_spec *spec);

/* Write "300/30" or "150-155/75"; the second one a name if the timing has one. Both return text. */
const char *raft_timing_numbers(const struct raft_spec *spec, char text[RAFT_TIMING_TEXT]);
const char *raft_timing_text(const struct raft_spec *spec, char text[RAFT_TIMING_TEXT]);

#endif
