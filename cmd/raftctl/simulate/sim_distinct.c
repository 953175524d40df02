/* SPDX-License-Identifier: MIT
 *
 * --keep-going: groups the findings of a search, so that each is reported once.
 *
 * Two runs show the same finding if they break the same rule. A crash and a standstill have no rule
 * of their own, so their "signature" tells them apart: the program's last error, or the causes.
 */
#include <ctype.h>
#include <string.h>

#include "base/hash.h"
#include "simulate/sim_report.h"
#include "simulate/sim_search.h"

uint64_t sim_sign(const char *text)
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

bool sim_is_same_finding(const struct sim_search *search, const struct sim_run *one,
                         const struct sim_run *other)
{
    if (search->keeps_going && one->signature != other->signature) {
        return false;
    }
    return one->verdict == other->verdict && one->rule == other->rule &&
           strcmp(one->checker, other->checker) == 0;
}

void sim_group_finding(struct sim_search *search, const struct sim_run *run)
{
    for (uint32_t i = 0; i < search->groups_count; i++) {
        if (sim_is_same_finding(search, &search->groups[i].first, run)) {
            search->groups[i].runs++;
            return;
        }
    }

    if (search->groups_count == SIM_GROUPS_MAX) {
        search->ungrouped++;
        return;
    }

    search->groups[search->groups_count++] = (struct sim_group){
        .first = *run, .runs = 1, .found_after = sim_report_clock() - search->begin};
}
