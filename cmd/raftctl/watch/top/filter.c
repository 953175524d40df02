/* SPDX-License-Identifier: MIT
 *
 * Matches lines against the filter of the dashboard's events.
 */
#include "top/filter.h"

#include <stdio.h>
#include <string.h>

static const char *find_pattern(const struct top_filter *filter)
{
    return filter->is_inverted ? filter->text + 1 : filter->text;
}

void top_filter_set(struct top_filter *filter, const char *text)
{
    top_filter_finish(filter);
    snprintf(filter->text, sizeof filter->text, "%s", text);
    filter->is_inverted = text[0] == '!';

    /* A plain word is found much faster without an expression. */
    const char *pattern = find_pattern(filter);
    if (strpbrk(pattern, "\\^$.[|()*+?{") != nullptr) {
        filter->has_regex =
            regcomp(&filter->regex, pattern, REG_EXTENDED | REG_ICASE | REG_NOSUB) == 0;
        filter->is_invalid = !filter->has_regex;
    }
}

void top_filter_finish(struct top_filter *filter)
{
    if (filter->has_regex) {
        regfree(&filter->regex);
    }
    *filter = (struct top_filter){.text = ""};
}

bool top_filter_matches(const struct top_filter *filter, const char *line)
{
    const char *pattern = find_pattern(filter);
    if (pattern[0] == '\0') {
        return true;
    }

    bool is_found = strcasestr(line, pattern) != nullptr ||
                    (filter->has_regex && regexec(&filter->regex, line, 0, nullptr, 0) == 0);
    return is_found != filter->is_inverted;
}
