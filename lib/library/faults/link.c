/* SPDX-License-Identifier: MIT */
/* Parses, combines and prints link faults such as loss=20% and delay=50ms. Each of these is a
 * "quality" of a link: a share in millionths, a time in microseconds, or a rate. */
#include "faults/link.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/duration.h"
#include "base/text.h"

enum kind { SHARE, TIME, RATE };

enum { MILLION = 1000000, PERCENT = 10000 };
#define WHOLE_MAX UINT64_C(100000000000) /* before the decimal point */

static const struct {
    uint32_t max;
    const char *wanted;
} kinds[] = {
    [SHARE] = {RAFT_LINK_SHARE_MAX, "a percentage from 0% to 100%, such as 20% or 0.5%"},
    [TIME] = {RAFT_LINK_TIME_MAX, "a duration from 0 to 60s, such as 80ms or 1.5s"},
    [RATE] = {RAFT_LINK_RATE_MAX, "a rate from 100bit to 100gbit in bit, kbit, mbit or gbit, such "
                                  "as 10mbit (in tc, Mbps means bytes)"},
};

/* As in tc(8), the prefixes are decimal, and their case does not matter. */
static const struct {
    const char *name;
    uint64_t bits;
} rate_units[] = {{"gbit", 1000000000}, {"mbit", 1000000}, {"kbit", 1000}, {"bit", 1}};
enum { RATE_UNITS = sizeof rate_units / sizeof rate_units[0] };

static const struct {
    const char *name;
    enum kind kind;
} qualities[RAFT_LINK_QUALITY_COUNT] = {
#define X(name, text, kind) [RAFT_LINK_##name] = {text, kind},
    RAFT_LINK_QUALITIES(X)
#undef X
};

uint32_t raft_link_quality_max(enum raft_link_quality quality)
{
    return kinds[qualities[quality].kind].max;
}

bool raft_link_is_shaped(const struct raft_link *link)
{
    for (uint32_t i = 0; i < RAFT_LINK_QUALITY_COUNT; i++) {
        if (link->quality[i] != 0) {
            return true;
        }
    }
    return false;
}

static uint64_t combine_values(enum kind kind, uint64_t a, uint64_t b)
{
    switch (kind) {
    case SHARE: /* independent probabilities */
        return a + b - a * b / RAFT_LINK_SHARE_MAX;
    case RATE:
        return a == 0 || (b != 0 && b < a) ? b : a;
    case TIME:
        break;
    }
    return a + b;
}

void raft_link_combine(struct raft_link *sum, const struct raft_link *other)
{
    for (uint32_t i = 0; i < RAFT_LINK_QUALITY_COUNT; i++) {
        uint32_t max = raft_link_quality_max((enum raft_link_quality)i);
        uint64_t a = sum->quality[i] < max ? sum->quality[i] : max;
        uint64_t b = other->quality[i] < max ? other->quality[i] : max;
        uint64_t both = combine_values(qualities[i].kind, a, b);
        sum->quality[i] = (uint32_t)(both < max ? both : max);
    }
}

const char *raft_link_quality_name(enum raft_link_quality quality)
{
    return (uint32_t)quality < RAFT_LINK_QUALITY_COUNT ? qualities[quality].name : "unknown";
}

bool raft_link_quality_parse(const char *text, enum raft_link_quality *quality)
{
    for (uint32_t i = 0; i < RAFT_LINK_QUALITY_COUNT; i++) {
        if (strcmp(text, qualities[i].name) == 0) {
            *quality = (enum raft_link_quality)i;
            return true;
        }
    }
    return false;
}

const char *raft_link_quality_wanted(enum raft_link_quality quality)
{
    return kinds[qualities[quality].kind].wanted;
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* Reads "1.5" as 1500000 and moves *text after it. False: there is no valid number. */
static bool read_number(const char **text, uint64_t *millionths)
{
    const char *at = *text;
    uint64_t value = 0;
    for (; is_digit(*at) && value < WHOLE_MAX; at++) {
        value = value * 10 + (uint64_t)(*at - '0');
    }

    /* A digit that is left over means that the number is too large. */
    bool is_valid = at != *text && !is_digit(*at);
    value *= MILLION;

    if (*at == '.') {
        const char *point = at++;
        for (uint64_t unit = MILLION / 10; is_digit(*at) && unit > 0; at++, unit /= 10) {
            value += unit * (uint64_t)(*at - '0');
        }

        /* The point needs a digit after it, and at most six. */
        is_valid = is_valid && at != point + 1 && !is_digit(*at);
    }

    *text = at;
    *millionths = value;
    return is_valid;
}

static bool read_share(const char *text, uint64_t *share)
{
    uint64_t millionths; /* of one percent */
    if (!read_number(&text, &millionths)) {
        return false;
    }

    *share = millionths > 0 && millionths < 100 ? 1 : millionths / 100; /* never rounds to 0 */
    bool is_ambiguous = millionths > 0 && millionths < MILLION;         /* 0.2 may mean 20% */
    return strcmp(text, "%") == 0 || (text[0] == '\0' && !is_ambiguous);
}

static bool read_rate(const char *text, uint64_t *steps)
{
    if (strcmp(text, "unlimited") == 0) {
        *steps = 0;
        return true;
    }

    uint64_t millionths;
    if (!read_number(&text, &millionths)) {
        return false;
    }

    const uint64_t step = (uint64_t)RAFT_LINK_RATE_STEP * MILLION;
    for (size_t i = 0; i < RATE_UNITS; i++) {
        uint64_t bits = rate_units[i].bits;
        if (strcasecmp(text, rate_units[i].name) == 0 && millionths <= INT64_MAX / bits) {
            *steps = (millionths * bits + step / 2) / step;
            return millionths * bits >= step;
        }
    }
    return false;
}

static bool read_value(enum kind kind, const char *text, uint64_t *value)
{
    switch (kind) {
    case SHARE:
        return read_share(text, value);
    case RATE:
        return read_rate(text, value);
    case TIME:
        break;
    }
    return raft_duration_read(text, 1000, value);
}

bool raft_link_read(struct raft_link *link, enum raft_link_quality quality, const char *text)
{
    uint64_t value = 0;
    if (!read_value(qualities[quality].kind, text, &value) ||
        value > raft_link_quality_max(quality)) {
        return false;
    }

    link->quality[quality] = (uint32_t)value;
    return true;
}

/* Appends a value as a number of units, such as "0.5%". `unit` is a power of ten. */
static void append_decimal(uint64_t value, uint64_t unit, const char *name, char *text,
                           size_t bytes)
{
    raft_text_append(text, bytes, "%" PRIu64 "%s", value / unit, value % unit != 0 ? "." : "");

    /* The digits after the point are written one by one, so there is no 0 at the end. */
    for (uint64_t left = value % unit; left != 0; left = left * 10 % unit) {
        raft_text_append(text, bytes, "%" PRIu64, left * 10 / unit);
    }
    raft_text_append(text, bytes, "%s", name);
}

/* Uses the largest unit that needs neither a leading 0 nor more than three decimals. */
static void append_rate(uint64_t steps, char *text, size_t bytes)
{
    uint64_t bits = steps * RAFT_LINK_RATE_STEP;
    size_t i = 0;
    while (bits < rate_units[i].bits || bits * 1000 % rate_units[i].bits != 0) {
        i++;
    }
    append_decimal(bits, rate_units[i].bits, rate_units[i].name, text, bytes);
}

void raft_link_text(const struct raft_link *link, char *text, size_t bytes)
{
    text[0] = '\0';

    for (uint32_t i = 0; i < RAFT_LINK_QUALITY_COUNT; i++) {
        if (link->quality[i] == 0) {
            continue;
        }

        raft_text_join(text, bytes, " ", "%s=", qualities[i].name);
        if (qualities[i].kind == SHARE) {
            append_decimal(link->quality[i], PERCENT, "%", text, bytes);
        } else if (qualities[i].kind == RATE) {
            append_rate(link->quality[i], text, bytes);
        } else {
            raft_text_append(text, bytes, "%s", raft_duration_text(link->quality[i]).text);
        }
    }
}
