/* SPDX-License-Identifier: MIT
 *
 * Draws the random choices of a simulated run or replays them, and reads and writes recordings. A
 * "track" holds the recorded values of one stream. A recording as text looks like this:
 *     raft-choices VERSION / seed 7 / note TEXT / track network.3 19 / 5 0*17 2   (/ = a new line)
 */
#include "sim/choices.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/hash.h"
#include "base/random.h"
#include "base/text.h"

struct raft_sim_choices {
    struct raft_sim_recording *record; /* gets each choice; nullptr = none */
    /* From a seed: each stream's generator is made at its first choice. */
    uint64_t seed;
    struct raft_random randoms[RAFT_SIM_STREAMS_MAX];
    bool seeded[RAFT_SIM_STREAMS_MAX];
    /* From a recording: how many choices of each track are used. */
    const struct raft_sim_recording *replay; /* nullptr = from the seed */
    size_t used[RAFT_SIM_STREAMS_MAX];
};

static uint64_t draw(struct raft_sim_choices *choices, uint32_t stream, uint64_t n);
static uint64_t replay(struct raft_sim_choices *choices, uint32_t stream, uint64_t n);

struct raft_sim_choices *raft_sim_choices_seed(uint64_t seed)
{
    struct raft_sim_choices *choices = raft_calloc(1, sizeof *choices);
    choices->seed = seed;
    return choices;
}

struct raft_sim_choices *raft_sim_choices_replay(const struct raft_sim_recording *recording)
{
    struct raft_sim_choices *choices = raft_sim_choices_seed(0);
    choices->replay = recording;
    return choices;
}

void raft_sim_choices_destroy(struct raft_sim_choices **choices)
{
    free(*choices);
    *choices = nullptr;
}

void raft_sim_choices_record(struct raft_sim_choices *choices, struct raft_sim_recording *recording)
{
    choices->record = recording;
}

uint64_t raft_sim_choose(struct raft_sim_choices *choices, uint32_t stream, uint64_t n)
{
    /* There is no choice, so nothing is recorded. */
    if (n <= 1) {
        return 0;
    }

    ASSERT(stream < RAFT_SIM_STREAMS_MAX);
    uint64_t value =
        choices->replay != nullptr ? replay(choices, stream, n) : draw(choices, stream, n);

    if (choices->record != nullptr) {
        raft_sim_recording_push(choices->record, stream, value);
    }
    return value;
}

/* For a small n, scales 32 random bits by a multiplication, which is faster than a division. This
 * runs millions of times, and the small bias does no harm. */
static uint64_t draw(struct raft_sim_choices *choices, uint32_t stream, uint64_t n)
{
    struct raft_random *random = &choices->randoms[stream];

    /* Each stream has its own generator, so a choice in one does not shift the others. */
    if (!choices->seeded[stream]) {
        choices->seeded[stream] = true;
        raft_random_seed(random, raft_hash_u64(choices->seed, stream + 1));
    }

    if (n <= UINT32_MAX) {
        return ((raft_random_next(random) >> 32) * n) >> 32;
    }
    return raft_random_below(random, n);
}

/* After an edit of the recording, a value may be too large for its choice: hence the % n. */
static uint64_t replay(struct raft_sim_choices *choices, uint32_t stream, uint64_t n)
{
    const struct raft_sim_track *track = &choices->replay->tracks[stream];

    /* The recording may have been cut. 0 is the simplest choice. */
    if (choices->used[stream] >= track->count) {
        return 0;
    }

    return track->values[choices->used[stream]++] % n;
}

/* -- recordings ---------------------------------------------------------------------------------*/

enum { WORDS_PER_LINE = 8, CHOICES_MAX = 64 * 1024 * 1024 };

static const char title[] = "raft-choices ";

static const char *const stream_names[RAFT_SIM_STREAM_KINDS] = {
#define X(name, text) [RAFT_SIM_STREAM_##name] = text,
    RAFT_SIM_STREAMS(X)
#undef X
};

static bool write_track(const struct raft_sim_track *track, uint32_t stream, FILE *out);
static const char *read_title(struct raft_sim_recording *recording, const char **text);
static const char *read_part(struct raft_sim_recording *recording, const char **text);
static const char *read_track(struct raft_sim_recording *recording, const char **text);
static bool read_stream(const char **text, uint32_t *stream);
static bool read_value(struct raft_sim_recording *recording, uint32_t stream, const char **text,
                       uint64_t *left);

uint32_t raft_sim_stream(enum raft_sim_stream_kind kind, uint32_t number)
{
    return (uint32_t)kind * RAFT_SIM_STREAM_NUMBERS + number % RAFT_SIM_STREAM_NUMBERS;
}

void raft_sim_recording_finish(struct raft_sim_recording *recording)
{
    for (uint32_t i = 0; i < RAFT_SIM_STREAMS_MAX; i++) {
        free(recording->tracks[i].values);
    }
    memset(recording, 0, sizeof *recording);
}

void raft_sim_recording_copy(struct raft_sim_recording *to, const struct raft_sim_recording *from)
{
    raft_sim_recording_finish(to);
    *to = *from;

    for (uint32_t i = 0; i < RAFT_SIM_STREAMS_MAX; i++) {
        struct raft_sim_track *track = &to->tracks[i];
        track->capacity = 0;
        track->values = nullptr;
        if (track->count > 0) {
            track->values =
                raft_array_reserve(nullptr, &track->capacity, track->count, sizeof *track->values);
            memcpy(track->values, from->tracks[i].values, track->count * sizeof *track->values);
        }
    }
}

void raft_sim_recording_push(struct raft_sim_recording *recording, uint32_t stream, uint64_t value)
{
    struct raft_sim_track *track = &recording->tracks[stream];
    track->values = raft_array_reserve(track->values, &track->capacity, track->count + 1,
                                       sizeof *track->values);
    track->values[track->count++] = value;
}

bool raft_sim_recording_write(const struct raft_sim_recording *recording, FILE *out)
{
    bool good = fprintf(out, "%s%d\nseed %" PRIu64 "\nnote %s\n", title, RAFT_SIM_CHOICES_VERSION,
                        recording->seed, recording->note) >= 0;

    for (uint32_t i = 0; i < RAFT_SIM_STREAMS_MAX && good; i++) {
        good = recording->tracks[i].count == 0 || write_track(&recording->tracks[i], i, out);
    }
    return good;
}

bool raft_sim_recording_read(struct raft_sim_recording *recording, const char *text, char *message,
                             size_t message_bytes)
{
    const char *part = text;
    const char *at = text;
    unsigned line = 1;

    raft_sim_recording_finish(recording);
    const char *why = read_title(recording, &at);
    while (why == nullptr) {
        at += strspn(at, "\n");

        /* Another version draws other things, so only the seed and the note are read. */
        bool is_other_version = recording->version != RAFT_SIM_CHOICES_VERSION;
        if (*at == '\0' || (is_other_version && strncmp(at, "track ", 6) == 0)) {
            return true;
        }

        part = at;
        why = read_part(recording, &at);
    }

    for (; text < part; text++) { /* finds the line of the wrong part */
        if (*text == '\n') {
            line++;
        }
    }
    (void)snprintf(message, message_bytes, "%u: %s", line, why);
    return false;
}

static bool write_track(const struct raft_sim_track *track, uint32_t stream, FILE *out)
{
    unsigned words = 0;
    int status = fprintf(out, "track %s.%u %zu", stream_names[stream / RAFT_SIM_STREAM_NUMBERS],
                         stream % RAFT_SIM_STREAM_NUMBERS, track->count);
    for (size_t i = 0; i < track->count && status >= 0;) {
        const char *separator = words++ % WORDS_PER_LINE == 0 ? "\n" : " ";

        /* A minimised recording is mostly zeros, so a run of them is written as "0*17". */
        size_t zeros = 0;
        while (i + zeros < track->count && track->values[i + zeros] == 0) {
            zeros++;
        }

        if (zeros > 1) {
            status = fprintf(out, "%s0*%zu", separator, zeros);
            i += zeros;
        } else {
            status = fprintf(out, "%s%" PRIu64, separator, track->values[i++]);
        }
    }

    return status >= 0 && fputc('\n', out) == '\n';
}

/* Returns what is wrong with the first line, or nullptr. */
static const char *read_title(struct raft_sim_recording *recording, const char **text)
{
    bool good = strncmp(*text, title, strlen(title)) == 0;
    if (good) {
        *text += strlen(title);
    }

    good = good && raft_text_digits(text, &recording->version);
    good = good && (**text == '\n' || **text == '\0');
    return good ? nullptr : "this is not a choice log: it does not begin with raft-choices";
}

/* Reads a line, or a track with its values; returns what is wrong, or nullptr. */
static const char *read_part(struct raft_sim_recording *recording, const char **text)
{
    const char *line = *text;
    int length = (int)strcspn(line, "\n");
    if (strncmp(line, "seed ", 5) == 0) {
        *text += 5;
        bool good = raft_text_digits(text, &recording->seed) && *text == line + length;
        return good ? nullptr : "seed requires a number";
    }

    if (strncmp(line, "note ", 5) == 0) {
        *text += length;
        (void)snprintf(recording->note, sizeof recording->note, "%.*s", length - 5, line + 5);
        return nullptr;
    }

    if (strncmp(line, "track ", 6) == 0) {
        *text += 6;
        return read_track(recording, text);
    }

    return "a line must begin with seed, note or track";
}

/* Reads "network.3 17" and the values on the next lines. Returns what is wrong, or nullptr. */
static const char *read_track(struct raft_sim_recording *recording, const char **text)
{
    uint32_t stream;
    uint64_t left;
    if (!read_stream(text, &stream)) {
        return "unknown track name";
    }

    if (!raft_text_digits(text, &left) || (**text != '\n' && **text != '\0') ||
        left > CHOICES_MAX) {
        return "the length of the track is missing";
    }

    if (recording->tracks[stream].count > 0) {
        return "the track appears twice";
    }

    while (left > 0) {
        if (!read_value(recording, stream, text, &left)) {
            return "a track ends early or contains an invalid value";
        }
    }
    return nullptr;
}

/* Reads the name of a stream and the blank after it: "network.3 ". */
static bool read_stream(const char **text, uint32_t *stream)
{
    uint64_t number = 0;
    for (uint32_t kind = 0; kind < RAFT_SIM_STREAM_KINDS; kind++) {
        size_t length = strlen(stream_names[kind]);
        if (strncmp(*text, stream_names[kind], length) == 0 && (*text)[length] == '.') {
            *text += length + 1;
            bool good = raft_text_digits(text, &number) && number < RAFT_SIM_STREAM_NUMBERS;
            *stream = raft_sim_stream((enum raft_sim_stream_kind)kind, (uint32_t)number);
            return good && *(*text)++ == ' ';
        }
    }
    return false;
}

/* Reads one word, "5" or "0*17". `left` counts the values that the track still lacks. */
static bool read_value(struct raft_sim_recording *recording, uint32_t stream, const char **text,
                       uint64_t *left)
{
    uint64_t value;
    uint64_t times = 1;
    *text += strspn(*text, " \n");
    if (!raft_text_digits(text, &value)) {
        return false;
    }

    if (**text == '*') {
        ++*text;
        if (!raft_text_digits(text, &times)) {
            return false;
        }
    }

    if (strchr(" \n", **text) == nullptr || times > *left) {
        return false;
    }

    *left -= times;
    while (times-- > 0) {
        raft_sim_recording_push(recording, stream, value);
    }
    return true;
}
