/* SPDX-License-Identifier: MIT
 *
 * Choices: the only source of randomness in a simulated world.
 *
 * Every random decision of a world (is this packet lost, which node crashes, what does a client
 * write) is made by raft_sim_choose(choices, stream, n), which returns a number in [0, n). 0 always
 * means the simplest case: no fault, the shortest delay. The numbers come from a seed, or from a
 * recording of an earlier run. A recording gives 0 when it has no more values, so parts of it may
 * be cut out or set to 0.
 *
 * A recording is written to a text file, which replays the run without its seed. Each stream
 * belongs to one thing (the packets of one sender, the disk of one node, ..), so that a choice left
 * out of one does not shift the others.
 *
 * With n of 1 or 0 there is no choice: the result is 0 and is not recorded. One thread. C does not
 * define the order of evaluation in an expression or a list of initial values: never put two
 * choices into one.
 */
#ifndef RAFT_SIM_CHOICES_H
#define RAFT_SIM_CHOICES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/span.h"

/* A stream has one of these kinds, and a number: a node's id, a client's number, a fault. */
#define RAFT_SIM_STREAMS(X)                                                                        \
    X(SWARM, "swarm")     /* what kind of world this is */                                         \
    X(FAULTS, "faults")   /* what is injected and when, by kind of fault */                        \
    X(NETWORK, "network") /* fate and delay of packets, by sender */                               \
    X(DISK, "disk")       /* latency, by node */                                                   \
    X(LIFE, "life")       /* the seed of a node's election timeouts, one for each start */         \
    X(CLIENT, "client")   /* operations, by client */

enum raft_sim_stream_kind {
#define X(name, text) RAFT_SIM_STREAM_##name,
    RAFT_SIM_STREAMS(X)
#undef X
        RAFT_SIM_STREAM_KINDS
};

enum { RAFT_SIM_STREAM_NUMBERS = 64, RAFT_SIM_STREAMS_MAX = RAFT_SIM_STREAM_KINDS * 64 };

/* Returns the stream of a kind and a number (taken modulo 64). */
uint32_t raft_sim_stream(enum raft_sim_stream_kind kind, uint32_t number);

/* The choices of one stream, in order. */
struct raft_sim_track {
    uint64_t *values; /* owned */
    size_t count;
    size_t capacity;
};

/* Increase it when worlds draw other things, or draw them in another order. */
enum { RAFT_SIM_CHOICES_VERSION = 9 };

/* Recorded choices; all zero is an empty recording. */
struct raft_sim_recording {
    uint64_t seed;  /* of the recorded run, for people; 0 = none */
    char note[896]; /* one line: the trial that it belongs to (trial.h) */
    struct raft_sim_track tracks[RAFT_SIM_STREAMS_MAX];
    uint64_t version; /* of the file that it was read from */
};

/* Frees the choices; the recording is empty again. */
void raft_sim_recording_finish(struct raft_sim_recording *recording);
void raft_sim_recording_copy(struct raft_sim_recording *to, const struct raft_sim_recording *from);
void raft_sim_recording_push(struct raft_sim_recording *recording, uint32_t stream, uint64_t value);

/* The file: "raft-choices VERSION", then lines `seed N`, `note TEXT` and for each track `track
 * NAME.N COUNT`, followed by its values, at most eight a line; `0*17` is seventeen zeros. */
bool raft_sim_recording_write(const struct raft_sim_recording *recording, FILE *out);
/* Returns false, with a message that begins with the line number, if the text is not such a file.
 * If the file has another version, reads only the seed and the note. */
bool raft_sim_recording_read(struct raft_sim_recording *recording, const char *text, char *message,
                             size_t message_bytes);

struct raft_sim_choices;

struct raft_sim_choices *raft_sim_choices_seed(uint64_t seed);
/* The recording is borrowed. */
struct raft_sim_choices *raft_sim_choices_replay(const struct raft_sim_recording *recording);
void raft_sim_choices_destroy(struct raft_sim_choices **choices); /* NULL is fine */

/* Adds every choice from now on to this recording too (borrowed). */
void raft_sim_choices_record(struct raft_sim_choices *choices,
                             struct raft_sim_recording *recording);

/* Returns a number in [0, n). */
uint64_t raft_sim_choose(struct raft_sim_choices *choices, uint32_t stream, uint64_t n);

#endif
