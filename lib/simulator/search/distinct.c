/* SPDX-License-Identifier: MIT
 *
 * Tells the findings of a search apart, so that each is reported once.
 *
 * Two runs show the same finding if they break the same rule. A crash and a standstill have no rule
 * of their own, so their "signature" tells them apart: the program's last error, or the first
 * cause.
 */
#include <ctype.h>
#include <string.h>

#include "base/hash.h"
#include "search/run.h"

uint64_t raft_search_sign(const char *text)
{
    uint64_t hash = RAFT_HASH_SEED;
    while (*text != '\0') {
        size_t bytes = 0;
        bool has_digit = false;
        for (; isalnum((unsigned char)text[bytes]); bytes++) {
            has_digit |= isdigit((unsigned char)text[bytes]) != 0;
        }

        if (bytes > 0 && !has_digit) {
            hash = raft_hash_words(hash, text, bytes);
        }
        text += bytes > 0 ? bytes : 1;
    }
    return hash;
}

bool raft_search_is_same(const struct raft_search_run *one, const struct raft_search_run *other,
                         bool is_exact)
{
    if (is_exact && one->signature != other->signature) {
        return false;
    }
    return one->verdict == other->verdict && one->rule == other->rule &&
           strcmp(one->checker, other->checker) == 0;
}
