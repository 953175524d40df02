/* SPDX-License-Identifier: MIT
 *
 * The command `readers`: from here on, a node gets a read whenever it has just written a file.
 *
 * A node stores each change of its term, vote and log, so such a read meets it in a new state, even
 * if no message is decoded and a probe would show that state too late.
 *
 * A read can cause a write itself, as when it goes through the log. So a node's writes are ignored
 * for a moment after its read, and each step of the story has a limited number of reads.
 */
#include <string.h>

#include "story/story.h"

enum {
    READS_PER_STEP = 6, /* for each node */
    PAUSE_US = 500,
    REQUESTS_MAX = RAFT_STORY_REQUESTS / 2 /* The rest is left to `ask` and `verify`. */
};

/* "readers !n1 key=2", "readers none" */
bool raft_story_readers(struct raft_story *story)
{
    struct raft_sim *sim = raft_story_world(story);
    raft_story_set set = 0;
    uint64_t key = 1;

    if (strcmp(story->words[1], "none") != 0 && !raft_story_nodes(story, story->words[1], &set)) {
        return false;
    }
    if (!raft_story_number_option(story, "key", &key)) {
        return false;
    }
    if (key < 1 || key > RAFT_STORY_KEYS) {
        return raft_story_fail(story, "key must be 1..%u", RAFT_STORY_KEYS);
    }

    /* The story may have been written for a recipe that has reads. */
    if (story->guest != nullptr && (story->guest->lacks_requests || story->guest->lacks_reads)) {
        raft_story_warn(story, "readers is skipped: that needs a recipe with put and get");
        return true;
    }

    raft_story_asked(story)->has_readers |= set != 0;
    story->readers = (struct raft_story_readers){.nodes = set, .key = (unsigned)key};
    for (raft_id id = 1; id <= story->options.nodes; id++) {
        story->readers.list[id - 1].writes = raft_sim_process(sim, id)->file_writes;
    }
    return true;
}

void raft_story_renew_reader(struct raft_story *story, raft_id id)
{
    struct raft_story_reader *reader = &story->readers.list[id - 1];
    reader->line = story->line;
    reader->reads = 0;
    reader->has_skipped = false;
}

static void serve_reader(struct raft_story *story, raft_id id)
{
    struct raft_story_reader *reader = &story->readers.list[id - 1];
    const struct raft_sim_process *process = raft_sim_process(story->sim, id);
    bool has_written = reader->writes != process->file_writes;
    reader->writes = process->file_writes;

    if (!has_written || story->sim->now < reader->pause_end) {
        return;
    }
    if (reader->line != story->line) {
        raft_story_renew_reader(story, id);
    }

    if (reader->reads == READS_PER_STEP || raft_story_asked(story)->count >= REQUESTS_MAX) {
        reader->has_skipped = true;
        return;
    }

    raft_story_asked(story)->has_reader_read = true;
    reader->reads++;
    reader->pause_end = story->sim->now + PAUSE_US;
    raft_story_interject_read(story, id, story->readers.key);
}

void raft_story_serve_readers(struct raft_story *story)
{
    /* A read would continue a world that a breakpoint or a checker has stopped. */
    if (story->sim->must_stop || raft_sim_failure(story->sim) != nullptr) {
        return;
    }

    for (raft_story_set left = story->readers.nodes; left != 0; left &= left - 1) {
        serve_reader(story, (raft_id)__builtin_ctzll(left) + 1);
    }
}
