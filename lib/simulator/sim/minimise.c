/* SPDX-License-Identifier: MIT
 *
 * Shrinks the recorded choices of a failing trial (minimise.h). A "track" is the list of choices of
 * one stream, such as one client (choices.h), and a "span" is some consecutive choices of a track.
 *
 * The "best" recording is the smallest one so far that fails. Each attempt copies it to the
 * "candidate", edits that, and runs the trial. If it still fails and is not larger, the choices
 * that this run has used become the best.
 */
#include "sim/minimise.h"

#include <string.h>

/* Spans of at least SPAN_COARSE choices are tried first, and the shortest ones last. */
enum { SPAN_COARSE = 32, SHORT_SPAN_MAX = 8 };

/* The size of a run is (choices + FEW_CHOICES) * lines * steps, so that the very last choices
 * do not outweigh the lines of the trace and the steps. */
enum { FEW_CHOICES = 16 };

/* Sets a span to 0, removes it, or sets one choice to work->lower. */
enum edit { EDIT_ZERO, EDIT_CUT, EDIT_LOWER };

struct work {
    struct raft_sim_minimise *minimise;
    struct raft_sim_recording *best;
    struct raft_sim_recording candidate;
    struct raft_sim_recording used; /* the choices that the last candidate used */
    uint64_t lower;                 /* what EDIT_LOWER makes of a choice */
    uint64_t runs_max;              /* the search ends after so many runs */
    raft_time stop;                 /* the time at which a trial ends; 0 = no limit */
    uint64_t size;                  /* of the best recording; see FEW_CHOICES */
    bool accepts_larger;            /* a candidate may be larger than the best */
};

static void search(struct work *work);
static void count_line(void *lines, const char *text);
static void zero_tracks(struct work *work);
static void edit_spans(struct work *work, size_t span_min);
static void edit_tracks(struct work *work, enum edit edit, size_t parts, size_t span_min);
static void edit_track(struct work *work, uint32_t stream, enum edit edit, size_t span);
static size_t longest_track(const struct work *work);
static bool try_edit(struct work *work, uint32_t stream, enum edit edit, size_t first,
                     size_t count);
static bool apply_edit(const struct work *work, struct raft_sim_track *track, enum edit edit,
                       size_t first, size_t count);
static void cut_short_spans(struct work *work);
static void lower_choices(struct work *work);
static void lower_choice(struct work *work, uint32_t stream, size_t place);
static bool may_cut(uint32_t stream);
static bool is_out_of_runs(const struct work *work);
static uint64_t count_nonzero_choices(const struct raft_sim_recording *recording);

/* Searches twice, since a search may end in a local minimum: the second search accepts larger
 * candidates at first. If the caller runs the trials (minimise->fails), their size is unknown,
 * and there is only one search. */
void raft_sim_minimise_run(struct raft_sim_minimise *minimise, struct raft_sim_recording *recording)
{
    struct raft_sim_recording other = {0};
    bool searches_twice = minimise->fails == nullptr;

    struct work first = {.minimise = minimise, .best = recording, .size = UINT64_MAX};
    first.runs_max = searches_twice ? minimise->runs_max / 2 : minimise->runs_max;
    first.stop = minimise->trial.stop;

    struct work second = first;
    second.best = &other;
    second.runs_max = minimise->runs_max;
    second.accepts_larger = true;

    minimise->answers_before = count_nonzero_choices(recording);
    minimise->runs = 0;
    raft_sim_recording_copy(&other, recording);

    search(&first);
    if (searches_twice) {
        search(&second);
    }

    if (second.size < first.size) {
        raft_sim_recording_copy(recording, &other);
    }

    raft_sim_recording_finish(&other);
    minimise->answers_after = count_nonzero_choices(recording);
}

static void search(struct work *work)
{
    uint64_t before;
    zero_tracks(work);

    /* The stream SWARM chooses the kind of world. Tries each of its choices at 0. */
    edit_track(work, raft_sim_stream(RAFT_SIM_STREAM_SWARM, 0), EDIT_ZERO, 1);
    work->accepts_larger = false;

    do {
        before = count_nonzero_choices(work->best);
        edit_spans(work, SPAN_COARSE);
        edit_spans(work, 1);
        cut_short_spans(work);
    } while (!is_out_of_runs(work) && count_nonzero_choices(work->best) < before);

    lower_choices(work);

    raft_sim_recording_finish(&work->candidate);
    raft_sim_recording_finish(&work->used);
}

/* Runs the trial. If the candidate still fails and is not too large, replaces the best by it and
 * returns true. */
static bool run_candidate(struct work *work)
{
    struct raft_sim_minimise *minimise = work->minimise;
    minimise->runs++;

    if (minimise->fails != nullptr) {
        if (!minimise->fails(minimise->context, &work->candidate)) {
            return false;
        }
        raft_sim_recording_copy(work->best, &work->candidate);
        return true;
    }

    struct raft_sim_trial trial = minimise->trial;
    struct raft_sim_result result;
    uint64_t lines = 0;
    trial.stop = work->stop;
    trial.replay = &work->candidate;
    trial.record = &work->used;
    trial.topics = RAFT_SIM_MINIMISE_TOPICS;
    trial.line = count_line;
    trial.line_context = &lines;

    raft_sim_trial_run(&trial, &result);
    uint64_t size = (count_nonzero_choices(&work->used) + FEW_CHOICES) * (lines + 1) *
                    (result.counts.steps + 1);

    if (strcmp(result.checker, minimise->checker) != 0 ||
        (size > work->size && !work->accepts_larger)) {
        return false;
    }

    raft_sim_recording_copy(work->best, &work->used);
    work->size = size;
    if (work->stop > 2 * result.at) {
        work->stop = 2 * result.at; /* A much later failure is another bug. */
    }
    return true;
}

static void count_line(void *lines, const char *)
{
    ++*(uint64_t *)lines;
}

/* For each kind of stream, such as the network, tries all its tracks at 0 together. */
static void zero_tracks(struct work *work)
{
    for (uint32_t kind = RAFT_SIM_STREAM_KINDS; kind-- > 0 && !is_out_of_runs(work);) {
        bool has_changed = false;
        raft_sim_recording_copy(&work->candidate, work->best);
        for (uint32_t number = 0; number < RAFT_SIM_STREAM_NUMBERS; number++) {
            struct raft_sim_track *track =
                &work->candidate.tracks[raft_sim_stream((enum raft_sim_stream_kind)kind, number)];
            has_changed = apply_edit(work, track, EDIT_ZERO, 0, track->count) || has_changed;
        }

        if (has_changed) {
            (void)run_candidate(work); /* Either way the next kind is tried. */
        }
    }
}

/* Begins with the longest spans: what they remove needs no more trials. */
static void edit_spans(struct work *work, size_t span_min)
{
    for (size_t parts = 1; longest_track(work) / parts >= span_min && !is_out_of_runs(work);
         parts *= 2) {
        edit_tracks(work, EDIT_ZERO, parts, span_min);
        edit_tracks(work, EDIT_CUT, parts, span_min);
    }
}

/* Edits each track in so many parts, if they are at least span_min long. */
static void edit_tracks(struct work *work, enum edit edit, size_t parts, size_t span_min)
{
    for (uint32_t stream = 0; stream < RAFT_SIM_STREAMS_MAX; stream++) {
        size_t span = work->best->tracks[stream].count / parts;
        if (span >= span_min && (edit != EDIT_CUT || may_cut(stream))) {
            edit_track(work, stream, edit, span);
        }
    }
}

static void edit_track(struct work *work, uint32_t stream, enum edit edit, size_t span)
{
    size_t first = 0;
    while (first < work->best->tracks[stream].count && !is_out_of_runs(work)) {
        size_t left = work->best->tracks[stream].count - first;
        bool is_edited = try_edit(work, stream, edit, first, span < left ? span : left);
        if (!is_edited || edit == EDIT_ZERO) { /* After a cut, the next span has moved here. */
            first += span;
        }
    }
}

static size_t longest_track(const struct work *work)
{
    size_t longest = 0;
    for (uint32_t stream = 0; stream < RAFT_SIM_STREAMS_MAX; stream++) {
        if (work->best->tracks[stream].count > longest) {
            longest = work->best->tracks[stream].count;
        }
    }
    return longest;
}

/* Returns true if the edited recording has become the best. A cut counts only if the track is
 * shorter after the run: else the run has filled its end with zeros. */
static bool try_edit(struct work *work, uint32_t stream, enum edit edit, size_t first, size_t count)
{
    size_t before = work->best->tracks[stream].count;
    raft_sim_recording_copy(&work->candidate, work->best);
    return apply_edit(work, &work->candidate.tracks[stream], edit, first, count) &&
           run_candidate(work) && (edit != EDIT_CUT || work->best->tracks[stream].count < before);
}

/* Edits `count` choices from `first` on. Returns whether the track has changed. */
static bool apply_edit(const struct work *work, struct raft_sim_track *track, enum edit edit,
                       size_t first, size_t count)
{
    bool changed = false;
    if (count == 0) {
        return false;
    }

    uint64_t *values = track->values + first;
    switch (edit) {
    case EDIT_ZERO:
        for (size_t i = 0; i < count; i++) {
            changed = changed || values[i] != 0;
            values[i] = 0;
        }
        return changed;
    case EDIT_CUT:
        memmove(values, values + count, (track->count - first - count) * sizeof *values);
        track->count -= count;
        return true;
    case EDIT_LOWER:
        changed = values[0] > work->lower;
        values[0] = work->lower;
        return changed;
    }
    return changed;
}

/* A fault or an operation of a client uses a few choices in a row, which may begin anywhere. */
static void cut_short_spans(struct work *work)
{
    for (uint32_t stream = 0; stream < RAFT_SIM_STREAMS_MAX; stream++) {
        const struct raft_sim_track *track = &work->best->tracks[stream];
        for (size_t count = SHORT_SPAN_MAX; count > 0 && may_cut(stream); count--) {
            size_t first = 0;
            while (first + count <= track->count && !is_out_of_runs(work)) {
                bool is_cut = try_edit(work, stream, EDIT_CUT, first, count);
                if (!is_cut) {
                    first++;
                }
            }
        }
    }
}

static void lower_choices(struct work *work)
{
    for (uint32_t stream = 0; stream < RAFT_SIM_STREAMS_MAX; stream++) {
        for (size_t i = 0; i < work->best->tracks[stream].count && !is_out_of_runs(work); i++) {
            lower_choice(work, stream, i);
        }
    }
}

/* A binary search for the lowest value that still fails. */
static void lower_choice(struct work *work, uint32_t stream, size_t place)
{
    uint64_t too_low = 0;
    while (place < work->best->tracks[stream].count && !is_out_of_runs(work)) {
        uint64_t enough = work->best->tracks[stream].values[place];
        if (enough <= too_low + 1) {
            return;
        }

        work->lower = too_low + (enough - too_low) / 2;
        if (!try_edit(work, stream, EDIT_LOWER, place, 1)) {
            too_low = work->lower;
        }
    }
}

/* Only faults and clients may be cut. Elsewhere a cut changes the meaning of all later choices. */
static bool may_cut(uint32_t stream)
{
    enum raft_sim_stream_kind kind = (enum raft_sim_stream_kind)(stream / RAFT_SIM_STREAM_NUMBERS);
    return kind == RAFT_SIM_STREAM_FAULTS || kind == RAFT_SIM_STREAM_CLIENT;
}

static bool is_out_of_runs(const struct work *work)
{
    return work->minimise->runs >= work->runs_max;
}

static uint64_t count_nonzero_choices(const struct raft_sim_recording *recording)
{
    uint64_t count = 0;
    for (uint32_t stream = 0; stream < RAFT_SIM_STREAMS_MAX; stream++) {
        for (size_t i = 0; i < recording->tracks[stream].count; i++) {
            if (recording->tracks[stream].values[i] != 0) {
                count++;
            }
        }
    }
    return count;
}
