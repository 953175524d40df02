/* SPDX-License-Identifier: MIT */
#include "status/since.h"

#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/units.h"
#include "command/options.h"
#include "status/line_time.h"

/* Returns the zone at the end of a text, such as "Z" or "+02:00"; "" = it has none. */
static const char *find_zone(const char *text)
{
    const char *time = strchr(text, ':');
    return time != nullptr ? time + strcspn(time, "Z+-") : "";
}

/* Reads a date with a time, whose seconds may be missing, or a date alone. */
static bool read_date(const char *text, int64_t *us)
{
    const char *zone = find_zone(text);
    struct tm offset;
    const char *end = zone[0] != '\0' ? strptime(zone, "%z", &offset) : zone;
    if (end == nullptr || end[strspn(end, " ")] != '\0') {
        return false;
    }

    /* line_time() would ignore a zone after a blank, and any further word. */
    size_t bytes = strlen(text) - strlen(zone);
    while (bytes > 0 && text[bytes - 1] == ' ') {
        bytes--;
    }
    const char *time = memchr(text, ':', bytes);
    if (time != nullptr && memchr(time, ' ', bytes - (size_t)(time - text)) != nullptr) {
        return false;
    }

    static const char *const completions[] = {"", ":00", " 00:00:00"};
    for (size_t i = 0; i < sizeof completions / sizeof completions[0]; i++) {
        char complete[64];
        raft_text_format(complete, sizeof complete, "%.*s%s%s", (int)bytes, text, completions[i],
                         zone);
        if (line_time(complete, us)) {
            return true;
        }
    }
    return false;
}

/* Reads a time of the day, which lies `days_ago` days before the present day. */
static bool read_time_of_day(const char *text, int64_t now_us, int days_ago, int64_t *us)
{
    const time_t now = (time_t)(now_us / US_PER_S);
    struct tm day;
    if (localtime_r(&now, &day) == nullptr) {
        return false;
    }

    /* mktime() turns the day 0 into the last day of the month before. */
    day.tm_mday -= days_ago;
    day.tm_hour = 12;
    char date[16];
    if (mktime(&day) == (time_t)-1 || strftime(date, sizeof date, "%Y-%m-%d", &day) == 0) {
        return false;
    }

    char complete[64];
    raft_text_format(complete, sizeof complete, "%s %s", date, text);
    return read_date(complete, us);
}

bool since_read(const char *text, int64_t now_us, int64_t *us)
{
    uint64_t ms;
    if (options_duration(text, 1000, &ms)) {
        *us = now_us - (int64_t)ms * US_PER_MS;
        return true;
    }

    /* line_time() would skip other words, such as "pm". */
    if (text[0] == '\0' || text[strspn(text, "0123456789-+:./ TZ")] != '\0') {
        return false;
    }
    if (read_date(text, us)) {
        return true;
    }

    if (!read_time_of_day(text, now_us, 0, us)) {
        return false;
    }
    return *us <= now_us || read_time_of_day(text, now_us, 1, us);
}

int64_t since_now_us(void)
{
    return (int64_t)(raft_clock_read(CLOCK_REALTIME) / 1000);
}
