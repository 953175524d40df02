/* SPDX-License-Identifier: MIT
 *
 * Configurations as sets of nodes: what makes a quorum, and which quorums intersect. To check the
 * core, this file decodes CONFIG entries and counts by itself.
 *
 * A set is a mask with the bit id - 1 for each node. A joint configuration has two "halves":
 * config->voters and config->old. Otherwise config->old is 0. A "chain" is the checker's copy of a
 * log (chain.h). A set "can go on" if it is a quorum, and stays one when joining nodes become
 * voters.
 */
#include "base/bits.h"
#include "base/text.h"
#include "check/audit.h"
#include <stdio.h>

/* The flags and the size of a member in a CONFIG entry. */
enum { VOTER = 1, OLD_VOTER = 2, LEARNER = 4, JOINING = 8, MEMBER_BYTES = 5 };

static uint64_t members_of(const struct raft_check_config *config);
static uint32_t majority(uint64_t half);
static bool halves_intersect(uint64_t a, uint64_t b);
static bool would_vote(const struct raft_audit_node *node, struct raft_last last);

bool raft_check_config_is_quorum(const struct raft_check_config *config, uint64_t set)
{
    return raft_count_bits(set & config->voters) >= majority(config->voters) &&
           (config->old == 0 || raft_count_bits(set & config->old) >= majority(config->old));
}

/* The set intersects every quorum, unless the other nodes are a quorum by themselves. */
bool raft_check_config_is_met(const struct raft_check_config *config, uint64_t set)
{
    return !raft_check_config_is_quorum(config, ~set);
}

/* A joint quorum has a majority of both halves, so one pair of halves that intersect is enough. */
bool raft_check_config_intersect(const struct raft_check_config *a,
                                 const struct raft_check_config *b)
{
    uint64_t of_a[] = {a->voters, a->old != 0 ? a->old : a->voters};
    uint64_t of_b[] = {b->voters, b->old != 0 ? b->old : b->voters};
    return halves_intersect(of_a[0], of_b[0]) || halves_intersect(of_a[0], of_b[1]) ||
           halves_intersect(of_a[1], of_b[0]) || halves_intersect(of_a[1], of_b[1]);
}

bool raft_check_config_can_go_on(const struct raft_check_config *config, uint64_t set)
{
    struct raft_check_config worst = *config;
    worst.voters |= config->joining & ~set; /* Joining nodes outside the set may become voters. */
    return raft_check_config_is_quorum(&worst, set);
}

/* Uncommitted configurations of crashed nodes count too: their messages may still arrive. */
bool raft_audit_can_go_on(const struct raft_audit *audit, uint64_t set)
{
    const struct raft_check_config *config =
        raft_audit_config(audit, &audit->committed, UINT64_MAX);
    bool good = raft_check_config_can_go_on(config, set);

    for (uint32_t i = 0; good && i < audit->configs_count; i++) {
        config = &audit->configs[i];
        bool is_decided = config->index <= audit->committed.count; /* committed or overwritten */
        good = is_decided || raft_check_config_can_go_on(config, set);
    }
    return good;
}

/* Could one of the `candidates` win an election if only the `voters` answer? Both are sets. A node
 * that has lost entries and not got them back is no candidate. */
bool raft_audit_can_elect(const struct raft_audit *audit, uint64_t candidates, uint64_t voters)
{
    for (uint32_t c = 0; c < audit->nodes_count; c++) {
        const struct raft_audit_node *candidate = audit->nodes[c];
        uint64_t granted = UINT64_C(1) << c; /* its own vote */
        bool has_lost_entries = candidate != nullptr && candidate->lost.chain.count > 0;
        if (candidate == nullptr || (candidates >> c & 1) == 0 || has_lost_entries) {
            continue;
        }

        const struct raft_chain *log = &candidate->disk.chain;
        for (uint32_t v = 0; v < audit->nodes_count; v++) {
            bool votes = audit->nodes[v] != nullptr && (voters >> v & 1) != 0 &&
                         would_vote(audit->nodes[v], raft_chain_last(log));
            granted |= (uint64_t)votes << v;
        }

        const struct raft_check_config *config = raft_audit_config(audit, log, UINT64_MAX);
        bool is_voter = ((config->voters | config->old) >> c & 1) != 0;
        if (is_voter && raft_check_config_is_quorum(config, granted)) {
            return true;
        }
    }
    return false;
}

/* Raft paper 5.4.1: the candidate's log, which ends with `last`, must not be older than the
 * voter's. The voter has up to three logs: on disk, from before a loss of entries, and in
 * memory. */
static bool would_vote(const struct raft_audit_node *node, struct raft_last last)
{
    return !raft_last_is_older(last, raft_chain_last(&node->disk.chain)) &&
           !raft_last_is_older(last, raft_chain_last(&node->lost.chain)) &&
           (!node->up || !raft_last_is_older(last, raft_chain_last(&node->chain)));
}

/* Format: a count (u8), then id (u32, little-endian) and flags (u8) of each member. The rest of the
 * entry is ignored. */
bool raft_check_config_decode(const struct raft_entry *entry, struct raft_check_config *config)
{
    const uint8_t *bytes = entry->data;
    if (entry->bytes < 1 || entry->bytes < 1 + (uint32_t)bytes[0] * MEMBER_BYTES) {
        return false;
    }

    for (uint32_t i = 0; i < bytes[0]; i++) {
        const uint8_t *member = bytes + 1 + i * MEMBER_BYTES;
        uint32_t id = (member[1] | member[2] | member[3]) == 0 ? member[0] : 0; /* 0 = too large */
        uint8_t flags = member[4];
        if (id < 1 || id > RAFT_AUDIT_NODES_MAX || flags == 0 ||
            (flags & ~(VOTER | OLD_VOTER | LEARNER | JOINING)) != 0) {
            return false;
        }

        uint64_t bit = UINT64_C(1) << (id - 1);
        if ((flags & VOTER) != 0) {
            config->voters |= bit;
        }
        if ((flags & OLD_VOTER) != 0) {
            config->old |= bit;
        }
        if ((flags & (LEARNER | JOINING)) != 0) {
            config->learners |= bit;
        }
        if ((flags & JOINING) != 0) {
            config->joining |= bit;
        }
    }
    return true;
}

uint64_t raft_audit_newcomers(const struct raft_audit *audit, const struct raft_check_event *append)
{
    struct raft_check_config after = {0};
    if (append->entry->type != RAFT_ENTRY_CONFIG ||
        !raft_check_config_decode(append->entry, &after)) {
        return 0;
    }

    const struct raft_check_config *before =
        raft_audit_config(audit, &audit->nodes[append->id - 1]->chain, UINT64_MAX);
    return members_of(&after) & ~members_of(before);
}

static uint64_t members_of(const struct raft_check_config *config)
{
    return config->voters | config->old | config->learners;
}

static uint32_t majority(uint64_t half)
{
    return raft_count_bits(half) / 2 + 1;
}

/* Does every majority of a share a node with every majority of b? Each majority first takes the
 * nodes that only its set has. They must overlap if together they need more nodes than are
 * shared. */
static bool halves_intersect(uint64_t a, uint64_t b)
{
    uint32_t only_a = raft_count_bits(a & ~b);
    uint32_t only_b = raft_count_bits(b & ~a);
    uint32_t shared_needed_a = majority(a) > only_a ? majority(a) - only_a : 0;
    uint32_t shared_needed_b = majority(b) > only_b ? majority(b) - only_b : 0;

    return shared_needed_a + shared_needed_b > raft_count_bits(a & b);
}

struct raft_check_names raft_check_names(uint64_t set)
{
    struct raft_check_names names = {.text = "none"};
    if (set != 0) {
        names.text[0] = '\0';
    }

    for (; set != 0; set &= set - 1) {
        raft_text_join(names.text, sizeof names.text, " ", "n%d", __builtin_ctzll(set) + 1);
    }
    return names;
}
