/* SPDX-License-Identifier: MIT */
#include "search/formation.h"

#include <string.h>

#include "story/story.h"

static const char fault_commands[] =
    "break clock crash cut decay delay disk drop freeze hold isolate kill link lose partition "
    "pause poke restart stop timer wipe";

/* The first lines of a story. */
struct opening {
    const char *rest;
    uint32_t lines_left;
};

/* `formed_line` is the line in which the cluster has formed; 0 = it never has. */
static struct opening find_opening(struct raft_search_played played, uint32_t formed_line)
{
    return (struct opening){played.story, formed_line != 0 ? formed_line : played.run->line};
}

/* Returns the next line with a fault; nullptr = there is none. */
static const char *next_fault(struct opening *opening)
{
    while (opening->lines_left > 0 && *opening->rest != '\0') {
        const char *line = opening->rest;
        const char *end = strchrnul(line, '\n');
        opening->rest = *end != '\0' ? end + 1 : end;
        opening->lines_left--;

        if (raft_story_begins(line, fault_commands)) {
            return line;
        }
    }
    return nullptr;
}

/* Compares the command and its target. The shrinker may have dropped the options after them. */
static bool is_same_fault(const char *one, const char *other)
{
    size_t bytes = strcspn(one, " \n");
    if (one[bytes] == ' ') {
        bytes += 1 + strcspn(one + bytes + 1, " \n");
    }
    return strncmp(one, other, bytes) == 0 && strcspn(other + bytes, " \n") == 0;
}

/* Are the faults of `part` among those of `whole`, in the same order? */
static bool has_faults_of(struct opening whole, struct opening part)
{
    const char *fault;
    while ((fault = next_fault(&part)) != nullptr) {
        const char *match = next_fault(&whole);
        while (match != nullptr && !is_same_fault(fault, match)) {
            match = next_fault(&whole);
        }

        if (match == nullptr) {
            return false;
        }
    }
    return true;
}

bool raft_search_keeps_formation(struct raft_search_played original,
                                 struct raft_search_played shorter)
{
    if (!has_faults_of(find_opening(original, original.run->elected_line),
                       find_opening(shorter, shorter.run->elected_line))) {
        return false;
    }

    /* A leader may still be admitting its peers, and would make no progress without them. */
    if (original.run->verdict != RAFT_SEARCH_NOT_LIVE) {
        return true;
    }
    return has_faults_of(find_opening(original, original.run->verified_line),
                         find_opening(shorter, shorter.run->verified_line));
}
