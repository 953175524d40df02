/* SPDX-License-Identifier: MIT
 *
 * The filter of the dashboard's events.
 *
 * A line matches if it contains the filter's text, or matches it as a POSIX extended regular
 * expression. Case is ignored. A leading "!" inverts the filter. A text that is no valid
 * expression, as often while it is being typed, is only searched for literally.
 */
#ifndef RAFTCTL_TOP_FILTER_H
#define RAFTCTL_TOP_FILTER_H

#include <regex.h>

enum { TOP_FILTER_BYTES = 256 };

/* All 0 is the empty filter, which matches every line. */
struct top_filter {
    char text[TOP_FILTER_BYTES]; /* as it was typed */
    bool is_inverted;
    bool is_invalid; /* as a regular expression */
    bool has_regex;
    regex_t regex;
};

void top_filter_set(struct top_filter *filter, const char *text);
void top_filter_finish(struct top_filter *filter); /* leaves it empty */

bool top_filter_matches(const struct top_filter *filter, const char *line);

#endif
