/* SPDX-License-Identifier: MIT */
/* Parses, combines and prints link faults such as loss=20% and delay=50ms. Each of these is a
 * "quality" of a link: a share in millionths, or a time in microseconds. */
#include "faults/link.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

enum kind { SHARE, TIME };

enum { MILLION = 1000000, DECIMALS_MAX = 6, WHOLE_MAX = 100000000 /* before the decimal point */ };

static const struct {
    const char *name;
    enum kind kind;
} qualities[RAFT_LINK_QUALITY_COUNT] = {
#define X(name, text, kind) [RAFT_LINK_##name] = {text, kind},
    RAFT_LINK_QUALITIES(X)
#undef X
};

static const struct {
    const char *name;
    uint64_t us;
} units[] = {{"", 1000}, {"ms", 1000}, {"us", 1}, {"s", MILLION}}; /* The default is ms. */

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
    return qualities[quality].kind == SHARE ? "a share 0%..100%, such as 20% or 0.5%"
                                            : "a time 0..60s, such as 80ms or 1.5s";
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
    bool is_valid = at != *text && !is_digit(*at);
    value *= MILLION;
    if (*at == '.') {
        const char *point = at++;
        for (uint64_t unit = MILLION / 10; is_digit(*at) && unit > 0; at++, unit /= 10) {
            value += unit * (uint64_t)(*at - '0');
        }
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

static bool read_time(const char *text, uint64_t *us)
{
    uint64_t number;
    if (!read_number(&text, &number)) {
        return false;
    }
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (strcmp(text, units[i].name) == 0 && number <= UINT64_MAX / units[i].us) {
            *us = number * units[i].us / MILLION;
            if (*us == 0 && number > 0) {
                *us = 1; /* never rounds to 0 */
            }
            return true;
        }
    }
    return false;
}

bool raft_link_read(struct raft_link *link, enum raft_link_quality quality, const char *text)
{
    uint64_t value = 0;
    bool is_valid =
        qualities[quality].kind == SHARE ? read_share(text, &value) : read_time(text, &value);
    if (!is_valid || value > raft_link_quality_max(quality)) {
        return false;
    }
    link->quality[quality] = (uint32_t)value;
    return true;
}

/* Writes value / divisor, for example "1.5" for 15 / 10. The divisor is a power of ten. */
static void write_number(uint32_t value, uint32_t divisor, char *text, size_t bytes)
{
    char decimals[DECIMALS_MAX + 1] = "";
    uint32_t left = value % divisor;
    size_t length = 0;
    for (uint32_t unit = divisor / 10; left != 0; unit /= 10) {
        decimals[length++] = (char)('0' + left / unit);
        left %= unit;
    }
    (void)snprintf(text, bytes, "%" PRIu32 "%s%.*s", value / divisor, length > 0 ? "." : "",
                   (int)length, decimals);
}

void raft_link_text(const struct raft_link *link, char *text, size_t bytes)
{
    text[0] = '\0';
    for (uint32_t i = 0; i < RAFT_LINK_QUALITY_COUNT; i++) {
        bool is_share = qualities[i].kind == SHARE;
        char number[24];
        if (link->quality[i] == 0) {
            continue;
        }
        write_number(link->quality[i], is_share ? RAFT_LINK_SHARE_MAX / 100 : 1000, number,
                     sizeof number);
        raft_text_append(text, bytes, "%s%s=%s%s", text[0] != 0 ? " " : "", qualities[i].name,
                         number, is_share ? "%" : "ms");
    }
}
