/* SPDX-License-Identifier: MIT */
/* Reads the times that raftctl, Go, Java and Python write into their logs. */
#include "status/line_time.h"

#include <ctype.h>
#include <string.h>
#include <time.h>

#include "base/units.h"

enum { SEARCHED_BYTES = 40 };

/* Reads what follows the seconds: a fraction and a zone. */
static int64_t complete_time(const char *at, struct tm *date)
{
    int64_t us = 0;
    struct tm zone = {0};
    if (*at == '.' || *at == ',') {
        for (int64_t unit = US_PER_S / 10; isdigit((unsigned char)*++at); unit /= 10) {
            us += (*at - '0') * unit;
        }
    }

    bool has_zone =
        (*at == 'Z' || *at == '+' || *at == '-') && strptime(at, "%z", &zone) != nullptr;
    return (int64_t)(has_zone ? timegm(date) - zone.tm_gmtoff : mktime(date)) * US_PER_S + us;
}

bool line_time(const char *line, int64_t *us)
{
    static const char *const formats[] = {"%Y-%m-%dT%T", "%Y-%m-%d %T", "%Y/%m/%d %T"};
    for (const char *at = line; *at != 0 && at < line + SEARCHED_BYTES; at++) {
        bool is_year = strspn(at, "0123456789") == 4;
        for (size_t i = 0; is_year && i < sizeof formats / sizeof formats[0]; i++) {
            struct tm date = {.tm_isdst = -1};
            const char *end = strptime(at, formats[i], &date);
            if (end != nullptr) {
                *us = complete_time(end, &date);
                return true;
            }
        }
    }
    return false;
}
