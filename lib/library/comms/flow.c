/* SPDX-License-Identifier: MIT
 *
 * Adapts the window and the piece size of a download (flow.h). A "sample" measures the rate over
 * some round trips. A "trial" is here a sample with changed sizes, not a run of the simulator:
 *
 * 1. A sample with the "proven" sizes gives the rate to compare with.
 * 2. A trial changes the sizes by a row of `trials`. If its rate is good enough, they become the
 *    proven ones, and the same row is tried again.
 * 3. Otherwise the proven sizes return, and the next row has its turn after a "rest": some samples
 *    without a trial. The rest grows with each failure in a row.
 */
#include "comms/flow.h"

enum {
    WINDOW_FIRST = 32 * 1024,
    PIECES_PER_WINDOW = 16,   /* unless the size of a piece is at a limit */
    SAMPLE_PIECES = 32,       /* a sample ends after this many pieces, */
    SAMPLE_ROUNDS = 4,        /* or after this many round trips */
    SAMPLE_US_MIN = 5 * 1000, /* scheduling delays would distort a shorter sample */
    REST_MAX = 16             /* samples between two trials */
};

/* The sizes of a trial, and the rate that it must reach, in percent of the values before it. */
static const struct {
    uint32_t window;
    uint32_t piece;
    uint32_t rate;
} trials[RAFT_FLOW_TRIALS] = {
    [RAFT_FLOW_BOTH_LARGER] = {.window = 200, .piece = 200, .rate = 125},
    [RAFT_FLOW_WIDER] = {.window = 200, .piece = 100, .rate = 125},
    [RAFT_FLOW_NARROWER] = {.window = 70, .piece = 100, .rate = 92},
    [RAFT_FLOW_SMALLER_PIECES] = {.window = 100, .piece = 50, .rate = 115},
    [RAFT_FLOW_LARGER_PIECES] = {.window = 100, .piece = 200, .rate = 92},
};

void raft_flow_init(struct raft_flow *flow, raft_time now)
{
    *flow = (struct raft_flow){.size = {WINDOW_FIRST, RAFT_FLOW_PIECE_MIN}, .changed = now};
    flow->proven = flow->size;
}

static uint32_t clamp(uint32_t value, uint32_t min, uint32_t max)
{
    if (value < min) {
        return min;
    }
    if (value > max) {
        return max;
    }
    return value;
}

static uint32_t choose_piece(const struct raft_flow_size *size)
{
    uint32_t piece = clamp(size->window / PIECES_PER_WINDOW, RAFT_FLOW_PIECE_MIN, size->piece_max);
    return piece - piece % RAFT_FLOW_PIECE_MIN;
}

uint32_t raft_flow_piece(const struct raft_flow *flow)
{
    return choose_piece(&flow->size);
}

void raft_flow_halve(struct raft_flow *flow, raft_time now)
{
    const struct raft_flow_size size = {
        clamp(flow->proven.window / 2, WINDOW_FIRST, RAFT_FLOW_WINDOW_MAX),
        clamp(choose_piece(&flow->proven) / 2, RAFT_FLOW_PIECE_MIN, RAFT_FLOW_PIECE_MAX),
    };
    *flow = (struct raft_flow){.size = size, .proven = size, .changed = now};
}

/* Returns false if the trial would change nothing. */
static bool begin_trial(struct raft_flow *flow)
{
    const struct raft_flow_size *old = &flow->proven;
    struct raft_flow_size size = *old;
    uint32_t piece = choose_piece(old);

    size.window = clamp((uint32_t)((uint64_t)old->window * trials[flow->trial].window / 100),
                        RAFT_FLOW_WINDOW_MIN, RAFT_FLOW_WINDOW_MAX);
    if (trials[flow->trial].piece != 100) {
        size.piece_max = clamp(piece * trials[flow->trial].piece / 100, RAFT_FLOW_PIECE_MIN,
                               RAFT_FLOW_PIECE_MAX);
    }

    flow->is_trying = size.window != old->window || choose_piece(&size) != piece;
    flow->size = flow->is_trying ? size : *old;
    return flow->is_trying;
}

/* Begins the next trial that changes anything, if there is one. */
static void begin_next_trial(struct raft_flow *flow)
{
    for (int i = 0; i < RAFT_FLOW_TRIALS && !begin_trial(flow); i++) {
        flow->trial = (enum raft_flow_trial)((flow->trial + 1) % RAFT_FLOW_TRIALS);
    }
}

/* Keeps or undoes the sizes of a trial. After a success, the next trial is of the same kind. */
static void end_trial(struct raft_flow *flow, uint64_t rate)
{
    uint64_t wanted = flow->rate * trials[flow->trial].rate; /* 100 times the needed rate */
    bool must_gain = trials[flow->trial].rate > 100;
    flow->is_trying = false;

    if (100 * rate > wanted || (100 * rate == wanted && !must_gain)) {
        flow->proven = flow->size;
        flow->rate = rate;
        flow->failures = 0;
        begin_next_trial(flow);
        return;
    }

    flow->size = flow->proven;
    flow->trial = (enum raft_flow_trial)((flow->trial + 1) % RAFT_FLOW_TRIALS);
    flow->failures++;
    flow->rest = flow->failures < REST_MAX ? flow->failures : REST_MAX;
}

static void end_sample(struct raft_flow *flow, uint64_t rate)
{
    if (flow->is_trying) {
        end_trial(flow, rate);
        return;
    }

    if (rate < flow->rate / 2) { /* The link has become slower: adapt without a trial. */
        uint32_t window = (uint32_t)(flow->proven.window * rate / flow->rate);
        flow->proven.window = clamp(window, RAFT_FLOW_WINDOW_MIN, RAFT_FLOW_WINDOW_MAX);
        flow->size = flow->proven;
        flow->failures = 0;
        flow->rest = 0;
    }

    flow->rate = rate;
    if (flow->rest > 0) {
        flow->rest--;
    } else {
        begin_next_trial(flow);
    }
}

/* Answers often come in bursts, one in each round trip. So a sample covers whole round trips. A
 * round trip ends with the first answer to a request that was sent after the round trip began. */
void raft_flow_note(struct raft_flow *flow, uint32_t bytes, raft_time sent, raft_time now)
{
    if (sent < flow->changed) { /* It was requested before this sample. */
        return;
    }

    /* The first answer only starts the clock. Its bytes were under way before, so they do not
     * count. */
    if (flow->begin == 0) {
        flow->begin = now;
        flow->round = now;
        return;
    }

    flow->bytes += bytes;
    flow->pieces++;

    /* The round trip is not over yet. */
    if (sent < flow->round) {
        return;
    }

    flow->round = now;
    flow->rounds++;
    raft_time elapsed_us = now - flow->begin;

    /* A sample needs enough pieces or enough round trips, and in any case a minimum of time. */
    if ((flow->pieces < SAMPLE_PIECES && flow->rounds < SAMPLE_ROUNDS) ||
        elapsed_us < SAMPLE_US_MIN) {
        return;
    }

    end_sample(flow, flow->bytes * 1000000 / elapsed_us);
    flow->changed = now;
    flow->begin = 0;
    flow->rounds = 0;
    flow->bytes = 0;
    flow->pieces = 0;
}
