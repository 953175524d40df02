/* SPDX-License-Identifier: MIT */
/* Reads and writes times. Only raft_duration_show() rounds; the others use no floating point. */
#include "base/duration.h"

#include <inttypes.h>
#include <stdckdint.h>
#include <string.h>

#include "base/text.h"
#include "base/units.h"

enum { BILLION = 1000000000 };

static uint64_t find_unit(const char *name)
{
    static const struct {
        const char *name;
        uint64_t us;
    } units[] = {{"us", 1}, {"ms", 1000}, {"s", 1000000}, {"m", 60000000}, {"h", 3600000000}};

    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (strcmp(name, units[i].name) == 0) {
            return units[i].us;
        }
    }

    return 0;
}

bool raft_duration_read(const char *text, uint64_t unit_us, uint64_t *us)
{
    uint64_t whole;
    uint64_t billionths = 0;
    if (!raft_text_digits(&text, &whole)) {
        return false;
    }

    /* The fraction, as in "1.5s". Digits after the ninth add nothing. */
    if (*text == '.') {
        text++;
        for (uint64_t place = BILLION / 10; *text >= '0' && *text <= '9'; text++, place /= 10) {
            billionths += place * (uint64_t)(*text - '0');
        }
    }

    if (*text != '\0') {
        unit_us = find_unit(text);
    }
    if (unit_us == 0) {
        return false;
    }

    if (ckd_mul(us, whole, unit_us) || ckd_add(us, *us, billionths * unit_us / BILLION)) {
        *us = UINT64_MAX;
        return true;
    }

    /* A time above 0 is not rounded down to 0. */
    if (*us == 0 && billionths > 0) {
        *us = 1;
    }

    return true;
}

struct raft_duration_text raft_duration_text(uint64_t us)
{
    struct raft_duration_text time = {""};
    raft_text_append(time.text, sizeof time.text, "%" PRIu64 "%s", us / 1000,
                     us % 1000 != 0 ? "." : "");

    /* Writes the digits of the fraction, without zeros at the end: 250 us is "0.25ms". */
    for (uint64_t left = us % 1000; left != 0; left = left % 100 * 10) {
        raft_text_append(time.text, sizeof time.text, "%" PRIu64, left / 100);
    }

    raft_text_append(time.text, sizeof time.text, "ms");
    return time;
}

static void write_whole(uint64_t ms, char *text, size_t bytes)
{
    static const struct {
        uint64_t ms;
        const char *name;
    } units[] = {{3600000, "h"}, {60000, "min"}, {1000, "s"}, {1, "ms"}};

    size_t i = 0;
    while (units[i].ms > 1 && ms < 2 * units[i].ms) { /* "90 s" says more than "1 min". */
        i++;
    }
    raft_text_format(text, bytes, "%" PRIu64 " %s", ms / units[i].ms, units[i].name);
}

static void write_uptime(uint64_t seconds, char *text, size_t bytes)
{
    uint64_t minutes = seconds / 60;
    uint64_t hours = minutes / 60;

    if (minutes == 0) {
        raft_text_format(text, bytes, "%" PRIu64 "s", seconds);
    } else if (hours == 0) {
        raft_text_format(text, bytes, "%" PRIu64 "m%02" PRIu64 "s", minutes, seconds % 60);
    } else if (hours < 24) {
        raft_text_format(text, bytes, "%" PRIu64 "h%02" PRIu64 "m", hours, minutes % 60);
    } else {
        raft_text_format(text, bytes, "%" PRIu64 "d%02" PRIu64 "h", hours / 24, hours % 24);
    }
}

struct raft_duration_text raft_duration_show(uint64_t us, enum raft_duration_style style)
{
    struct raft_duration_text time;
    double ms = (double)us / US_PER_MS;

    if (style == RAFT_DURATION_WHOLE) {
        write_whole(us / US_PER_MS, time.text, sizeof time.text);
    } else if (style == RAFT_DURATION_UPTIME) {
        write_uptime(us / US_PER_S, time.text, sizeof time.text);
    } else if (ms >= 10 * MS_PER_S) {
        raft_text_format(time.text, sizeof time.text, "%.1f s", ms / MS_PER_S);
    } else if (ms >= MS_PER_S && style == RAFT_DURATION_OUTAGE) {
        raft_text_format(time.text, sizeof time.text, "%.2f s", (double)us / US_PER_S);
    } else {
        raft_text_format(time.text, sizeof time.text, "%.*f ms", ms < 10 ? 1 : 0, ms);
    }
    return time;
}
