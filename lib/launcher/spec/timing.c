/* SPDX-License-Identifier: MIT */
/* Reads and writes the election timeout and the heartbeat of a cluster. */
#include "spec/timing.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/duration.h"
#include "base/text.h"
#include "base/units.h"

enum { TIME_MS_MAX = 600000 };

/* Reads a time and the blanks around it. It must be a whole number of milliseconds, which is also
 * the unit of a bare number. */
static bool take_time(const char **at, raft_time *time)
{
    char word[32];
    *at += strspn(*at, " ");
    size_t bytes = strcspn(*at, " -/");
    if (bytes >= sizeof word) {
        return false;
    }

    snprintf(word, sizeof word, "%.*s", (int)bytes, *at);
    *at += bytes;
    *at += strspn(*at, " ");

    /* "0150" might be meant as an octal number. */
    if ((word[0] == '0' && word[1] != '.') || !raft_duration_read(word, US_PER_MS, time)) {
        return false;
    }
    return *time > 0 && *time % US_PER_MS == 0 && *time / US_PER_MS <= TIME_MS_MAX;
}

static bool take_range(const char **at, struct raft_spec *spec)
{
    spec->election_timeout_max = 0;
    if (!take_time(at, &spec->election_timeout)) {
        return false;
    }

    if (**at != '-') {
        return true;
    }

    (*at)++;
    return take_time(at, &spec->election_timeout_max) &&
           spec->election_timeout_max >= spec->election_timeout &&
           spec->election_timeout_max <= 2 * spec->election_timeout;
}

bool raft_timing_read_range(const char *text, struct raft_spec *spec)
{
    return take_range(&text, spec) && *text == 0;
}

enum raft_error raft_timing_read(const char *text, struct raft_spec *spec, char *message,
                                 size_t message_bytes)
{
    const char *at = text;
    bool is_name = raft_spec_timing(text, &spec->election_timeout, &spec->heartbeat_interval);
    snprintf(spec->timing, sizeof spec->timing, "%s", is_name ? text : RAFT_TIMING_CUSTOM);
    spec->election_timeout_max = 0;
    if (is_name) {
        return RAFT_OK;
    }

    /* The text is "300", "150-300" or "150-300/75": the election timeout, the end of its range, and
     * the heartbeat. */
    bool is_valid = take_range(&at, spec);
    spec->heartbeat_interval = raft_timing_default_heartbeat(spec->election_timeout);

    if (is_valid && *at == '/') {
        at++;
        is_valid = take_time(&at, &spec->heartbeat_interval);
    }

    if (!is_valid || *at != 0) {
        return raft_text_fail(
            message, message_bytes, RAFT_INVALID,
            "invalid timing \"%.40s\": expected fast|lan|wan, milliseconds, or " RAFT_RANGE_WANTED
            "; 150-300/75 sets the heartbeat too",
            text);
    }

    if (spec->election_timeout < 2 * spec->heartbeat_interval) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "timing %s: the timeout must be at least twice the heartbeat", text);
    }

    return RAFT_OK;
}

void raft_timing_copy(struct raft_spec *to, const struct raft_spec *from)
{
    memcpy(to->timing, from->timing, sizeof to->timing);
    to->election_timeout = from->election_timeout;
    to->election_timeout_max = from->election_timeout_max;
    to->heartbeat_interval = from->heartbeat_interval;
}

raft_time raft_timing_default_heartbeat(raft_time election_timeout)
{
    raft_time tenth = election_timeout / US_PER_MS / 10 * US_PER_MS; /* in whole milliseconds */
    return tenth > 0 ? tenth : US_PER_MS;
}

int64_t raft_timing_rate_max(raft_time election_timeout)
{
    /* A faster clock would leave a real machine too little time for an election timeout. */
    const raft_time shortest_us = 30000;
    const raft_time real_rate = 1000000;
    raft_time timeout = election_timeout > shortest_us ? election_timeout : shortest_us;
    return (int64_t)(timeout * real_rate / shortest_us);
}

raft_time raft_timing_longest(const struct raft_spec *spec)
{
    raft_time spread = spec->pre_vote ? spec->election_timeout / 2 : spec->election_timeout;
    return spec->election_timeout_max != 0 ? spec->election_timeout_max
                                           : spec->election_timeout + spread;
}

const char *raft_timing_numbers(const struct raft_spec *spec, char text[RAFT_TIMING_TEXT])
{
    snprintf(text, RAFT_TIMING_TEXT, "%" PRIu64, spec->election_timeout / US_PER_MS);
    if (spec->election_timeout_max != 0) {
        raft_text_append(text, RAFT_TIMING_TEXT, "-%" PRIu64,
                         spec->election_timeout_max / US_PER_MS);
    }
    raft_text_append(text, RAFT_TIMING_TEXT, "/%" PRIu64, spec->heartbeat_interval / US_PER_MS);
    return text;
}

const char *raft_timing_text(const struct raft_spec *spec, char text[RAFT_TIMING_TEXT])
{
    if (strcmp(spec->timing, RAFT_TIMING_CUSTOM) == 0) {
        raft_timing_numbers(spec, text);
        raft_text_append(text, RAFT_TIMING_TEXT, " ms");
    } else {
        snprintf(text, RAFT_TIMING_TEXT, "%s", spec->timing);
    }
    return text;
}
