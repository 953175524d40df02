/* SPDX-License-Identifier: MIT
 *
 * Configurations, and a follower that gets them in appends.
 */
#ifndef RAFT_TESTS_UNIT_MEMBERS_FIXTURE_H
#define RAFT_TESTS_UNIT_MEMBERS_FIXTURE_H

#include "unit/library/raft/raft_fixture.h"

enum { VOTER = RAFT_MEMBER_VOTER, LEARNER = RAFT_MEMBER_LEARNER, JOINING = RAFT_MEMBER_JOINING };

static const struct raft_config four = {4, {{1, VOTER}, {2, VOTER}, {3, VOTER}, {4, VOTER}}};
static const struct raft_config five = {
    5, {{1, VOTER}, {2, VOTER}, {3, VOTER}, {4, VOTER}, {5, VOTER}}};
static const struct raft_config others = {2, {{2, VOTER}, {3, VOTER}}};
static const struct raft_config learning = {3, {{1, LEARNER}, {2, VOTER}, {3, VOTER}}};

/* One entry of a batch: a command, or a configuration. */
struct item {
    raft_term term;
    const struct raft_config *config;
};

/* Sends an append of these entries after prev. An item of term 0 ends the list. */
static inline void append(struct fx *fx, raft_id from, raft_term term, struct raft_append batch,
                          const struct item *items)
{
    struct raft_entry entries[8];
    uint8_t bytes[8][RAFT_CONFIG_BYTES_MAX];

    memset(entries, 0, sizeof entries);
    for (uint32_t i = 0; items[i].term != 0; i++) {
        entries[i].index = batch.prev_index + 1 + i;
        entries[i].term = items[i].term;
        entries[i].type = RAFT_ENTRY_COMMAND;
        if (items[i].config != nullptr) {
            entries[i].type = RAFT_ENTRY_CONFIG;
            entries[i].bytes = (uint32_t)raft_config_encode(items[i].config, bytes[i]);
            entries[i].data = bytes[i];
        }
        batch.count++;
    }
    batch.entries = entries;
    fx_receive(
        fx,
        (struct raft_message){
            .type = RAFT_MESSAGE_APPEND, .from = from, .term = term, .id = 88, .append = batch});
}

static inline struct raft_append behind(raft_index prev, raft_term term, raft_index commit)
{
    return (struct raft_append){.prev_index = prev, .prev_term = term, .commit = commit};
}

static inline void start_of(struct fx *fx, uint32_t voters)
{
    fx_init(fx, 1, voters);
    fx_start(fx, 1, nullptr);
}

#endif
