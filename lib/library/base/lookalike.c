/* SPDX-License-Identifier: MIT */
/* Finds Unicode characters that look like ASCII blanks, quotes and dashes. */
#include "base/lookalike.h"

#include <stdint.h>
#include <string.h>

const char *raft_text_lookalike(const char *at)
{
    static const struct {
        const char *character;
        const char *text;
    } lookalikes[] = {
        {"\u00a0", "a no-break space (U+00A0) is not a plain space"},
        {"\u202f", "a narrow no-break space (U+202F) is not a plain space"},
        {"\u2007", "a figure space (U+2007) is not a plain space"},
        {"\u3000", "an ideographic space (U+3000) is not a plain space"},
        {"\u200b", "there is an invisible character (zero-width space, U+200B)"},
        {"\u200e", "there is an invisible character (left-to-right mark, U+200E)"},
        {"\u2060", "there is an invisible character (word joiner, U+2060)"},
        {"\ufeff", "there is an invisible character (byte-order mark, U+FEFF)"},
        {"\u201c", "the quote \u201c (U+201C) is not \""},
        {"\u201d", "the quote \u201d (U+201D) is not \""},
        {"\u201e", "the quote \u201e (U+201E) is not \""},
        {"\u00ab", "the quote \u00ab (U+00AB) is not \""},
        {"\u00bb", "the quote \u00bb (U+00BB) is not \""},
        {"\u2018", "the quote \u2018 (U+2018) is not '"},
        {"\u2019", "the quote \u2019 (U+2019) is not '"},
        {"\u201a", "the quote \u201a (U+201A) is not '"},
        {"\u2010", "the hyphen \u2010 (U+2010) is not -"},
        {"\u2011", "the hyphen \u2011 (U+2011) is not -"},
        {"\u2013", "the dash \u2013 (U+2013) is not -"},
        {"\u2014", "the dash \u2014 (U+2014) is not --"},
        {"\u2212", "the minus sign \u2212 (U+2212) is not -"},
    };

    /* All of them are outside ASCII, so most bytes need no search. */
    for (size_t i = 0; (uint8_t)at[0] >= 0x80 && i < sizeof lookalikes / sizeof lookalikes[0];
         i++) {
        if (strncmp(at, lookalikes[i].character, strlen(lookalikes[i].character)) == 0) {
            return lookalikes[i].text;
        }
    }

    return nullptr;
}

const char *raft_text_find_lookalike(const char *text)
{
    const char *found = nullptr;
    while (*text != '\0' && found == nullptr) {
        found = raft_text_lookalike(text++);
    }
    return found;
}
