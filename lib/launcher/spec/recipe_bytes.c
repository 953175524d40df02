/* SPDX-License-Identifier: MIT */
/* Decodes the word {hex:..}: pairs of hexadecimal digits, with optional blanks between pairs. */
#include "spec/recipe_bytes.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

size_t raft_recipe_measure_hex(const char *at)
{
    if (!raft_text_starts_with(at, RAFT_RECIPE_HEX)) {
        return 0;
    }

    /* All letters count, so that a wrong digit gets an error. {hex:"a"} is ordinary text. */
    size_t bytes = strlen(RAFT_RECIPE_HEX);
    while (isalnum((unsigned char)at[bytes]) || at[bytes] == ' ') {
        bytes++;
    }
    return at[bytes] == '}' ? bytes + 1 : 0;
}

bool raft_recipe_write_hex(FILE *out, const char *at)
{
    at += strlen(RAFT_RECIPE_HEX);
    for (at += strspn(at, " "); *at != '}'; at += strspn(at, " ")) {
        if (!isxdigit((unsigned char)at[0]) || !isxdigit((unsigned char)at[1])) {
            return false;
        }

        const char pair[] = {at[0], at[1], 0};
        if (out != nullptr) {
            fputc((int)strtoul(pair, nullptr, 16), out);
        }
        at += 2;
    }
    return true;
}
