/* SPDX-License-Identifier: MIT */
/* Parses, combines and prints link faults such as loss=20% and delay=50ms. Each of these is a
 * "quality" of a link: a share in millionths, or a time in microseconds. */
#include "faults/link.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/duration.h"
#include "base/text.h"

enum kind { SHARE, TIME };

enum { MILLION = 1000000, PERCENT = 10000, WHOLE_MAX = 100000000 /* before the decimal point */ };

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
    return qualities[quality].kind == SHARE ? RAFT_LINK_SHARE_MAX : RAFT_LINK_TIME_MAX;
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

void raft_link_combine(struct raft_link *sum, const struct raft_link *other)
{
    for (uint32_t i = 0; i < RAFT_LINK_QUALITY_COUNT; i++) {
        uint32_t max = raft_link_quality_max((enum raft_link_quality)i);
        uint64_t a = sum->quality[i] < max ? sum->quality[i] : max;
        uint64_t b = other->quality[i] < max ? other->quality[i] : max;
        /* Shares combine as independent probabilities; times add up. */
        uint64_t both = qualities[i].kind == SHARE ? a + b - a * b / max : a + b;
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
    return qualities[quality].kind == SHARE ? "a percentage from 0% to 100%, such as 20% or 0.5%"
                                            : "a duration from 0 to 60s, such as 80ms or 1.5s";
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

bool raft_link_read(struct raft_link *link, enum raft_link_quality quality, const char *text)
{
    uint64_t value = 0;
    bool is_valid = qualities[quality].kind == SHARE ? read_share(text, &value)
                                                     : raft_duration_read(text, 1000, &value);

    if (!is_valid || value > raft_link_quality_max(quality)) {
        return false;
    }

    link->quality[quality] = (uint32_t)value;
    return true;
}

/* Appends millionths as "0.5%". */
static void append_share(uint32_t share, char *text, size_t bytes)
{
    raft_text_append(text, bytes, "%" PRIu32 "%s", share / PERCENT,
                     share % PERCENT != 0 ? "." : "");

    /* The digits after the point are written one by one, so there is no 0 at the end. */
    for (uint32_t left = share % PERCENT; left != 0; left = left * 10 % PERCENT) {
        raft_text_append(text, bytes, "%" PRIu32, left * 10 / PERCENT);
    }
    raft_text_append(text, bytes, "%%");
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
            append_share(link->quality[i], text, bytes);
        } else {
            raft_text_append(text, bytes, "%s", raft_duration_text(link->quality[i]).text);
        }
    }
}
