/* SPDX-License-Identifier: MIT
 *
 * Passes each event to the checkers, and then applies it to the audit's own record (the "facts") of
 * each node: role, term, log in memory, disk and newest promise. Each update_*() applies one kind
 * of event. A log is kept as a "chain" of hashes; audit.h explains it and the events.
 */
#include "check/audit.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/hash.h"
#include "base/text.h"

enum { NAME_BYTES = 24 }; /* a command begins with a client id of 16 bytes and a seq of 8 */

static void run_checks(struct raft_audit *audit, const struct raft_check_event *event);
static void update(struct raft_audit *audit, const struct raft_check_event *event);
static void update_start(struct raft_audit_node *node, raft_index snapshot);
static void update_append(struct raft_audit *audit, struct raft_chain *chain,
                          const struct raft_entry *entry, uint64_t hash);
static void update_commit(struct raft_audit *audit, struct raft_audit_node *node,
                          raft_index commit);
static void update_promise(struct raft_audit_node *node, const struct raft_check_event *event);
static void update_durable(struct raft_audit *audit, struct raft_audit_node *node,
                           const struct raft_log_write *write);
static void update_loss(struct raft_audit *audit, struct raft_audit_node *node, raft_index first);
static void update_wipe(struct raft_audit *audit, struct raft_audit_node *node);
static uint64_t hash_written(const struct raft_audit_node *node, const struct raft_entry *entry);
static void update_install(struct raft_audit *audit, struct raft_chain *chain, raft_index index,
                           bool keep);
static uint32_t config_number(struct raft_audit *audit, const struct raft_entry *entry,
                              uint64_t hash);
static uint32_t add_config(struct raft_audit *audit, struct raft_check_config config);

struct raft_audit *raft_audit_create(uint64_t voters, const raft_time *now)
{
    struct raft_audit *audit = raft_calloc(1, sizeof *audit);
    audit->now = now;
    add_config(audit, (struct raft_check_config){.voters = voters});
    return audit;
}

void raft_audit_destroy(struct raft_audit *audit)
{
    for (size_t i = 0; raft_check_list[i] != nullptr; i++) {
        struct raft_check_map *maps = audit->states[i]; /* A state begins with its maps. */
        for (uint32_t k = 0; maps != nullptr && k < raft_check_list[i]->maps; k++) {
            raft_check_map_finish(&maps[k]);
        }
        if (maps != nullptr && raft_check_list[i]->finish != nullptr) {
            raft_check_list[i]->finish(audit->states[i]);
        }
        free(audit->states[i]);
    }

    for (uint32_t i = 0; i < audit->nodes_count; i++) {
        if (audit->nodes[i] != nullptr) {
            raft_chain_finish(&audit->nodes[i]->chain);
            raft_chain_finish(&audit->nodes[i]->disk.chain);
            raft_chain_finish(&audit->nodes[i]->lost.chain);
            raft_chain_finish(&audit->nodes[i]->wiped);
        }
        free(audit->nodes[i]);
    }

    raft_chain_finish(&audit->committed);
    free(audit->committed_in);
    free(audit->configs);
    free(audit);
}

void raft_audit_feed(struct raft_audit *audit, struct raft_check_event *event)
{
    /* Only the first failure counts. Later events could be its consequences. */
    if (audit->failure[0] != '\0') {
        return;
    }

    /* The checkers of an append need its hash before the chain has the entry. */
    if (event->kind == RAFT_ON_APPEND) {
        const struct raft_chain *chain = &raft_audit_node(audit, event->id)->chain;
        event->hash = raft_chain_hash(chain, chain->count, event->entry);
    }

    run_checks(audit, event);

    /* The facts change last, so that each checker has seen those from before the event. */
    if (audit->failure[0] == '\0' && event->id != 0) {
        update(audit, event);
    }
}

void raft_audit_fail(struct raft_audit *audit, const char *format, ...)
{
    static const struct raft_check world = {.name = "world"};
    if (audit->failure[0] != '\0') {
        return;
    }

    bool is_in_checker = audit->present != nullptr;
    audit->broken = is_in_checker ? audit->present : &world;
    int used = snprintf(audit->failure, sizeof audit->failure, "[%9.3f] %s%s",
                        (double)*audit->now / 1000.0, is_in_checker ? audit->broken->name : "",
                        is_in_checker ? ": " : "");
    audit->finding = (size_t)used;

    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(audit->failure + used, sizeof audit->failure - (size_t)used, format, arguments);
    va_end(arguments);
    raft_text_mark_cut(audit->failure, sizeof audit->failure);
}

struct raft_audit_node *raft_audit_node(struct raft_audit *audit, raft_id id)
{
    ASSERT(id >= 1 && id <= RAFT_AUDIT_NODES_MAX);
    if (audit->nodes[id - 1] == nullptr) {
        audit->nodes[id - 1] = raft_calloc(1, sizeof *audit->nodes[0]);
        audit->nodes[id - 1]->id = id;
        if (audit->nodes_count < id) {
            audit->nodes_count = id;
        }
    }

    return audit->nodes[id - 1];
}

bool raft_audit_repeats(struct raft_audit *audit, const struct raft_check_event *event)
{
    const struct raft_audit_node *node = raft_audit_node(audit, event->id);
    return event->kind == RAFT_ON_PROMISE && event->term == node->promised.term &&
           event->peer == node->promised.vote;
}

uint64_t raft_audit_holders(const struct raft_audit *audit, const struct raft_chain *chain,
                            raft_index index)
{
    uint64_t set = 0;
    for (uint32_t i = 0; i < audit->nodes_count; i++) {
        const struct raft_audit_node *node = audit->nodes[i];
        if (node != nullptr && (raft_chain_agree(&node->disk.chain, chain, index) ||
                                raft_chain_agree(&node->lost.chain, chain, index) ||
                                raft_chain_agree(&node->wiped, chain, index))) {
            set |= UINT64_C(1) << i;
        }
    }
    return set;
}

const struct raft_check_config *raft_audit_config(const struct raft_audit *audit,
                                                  const struct raft_chain *chain, raft_index index)
{
    size_t count = index < chain->count ? (size_t)index : chain->count;
    return &audit->configs[count == 0 ? 0 : chain->entries[count - 1].config];
}

uint64_t raft_audit_name(const void *data, size_t bytes)
{
    static const uint8_t zero_seq[8];

    /* A command without a seq is not a client's. */
    if (bytes < NAME_BYTES || memcmp((const uint8_t *)data + NAME_BYTES - sizeof zero_seq, zero_seq,
                                     sizeof zero_seq) == 0) {
        return 0;
    }
    return raft_hash_words(RAFT_HASH_SEED, data, NAME_BYTES);
}

/* Some checkers have a large state, so it is made at their first event. */
static void run_checks(struct raft_audit *audit, const struct raft_check_event *event)
{
    for (uint32_t i = 0; raft_check_list[i] != nullptr && audit->failure[0] == '\0'; i++) {
        const struct raft_check *check = raft_check_list[i];
        bool is_off = (audit->without >> i & 1) != 0 || (audit->forged && !check->local);
        if (check->on[event->kind] == nullptr || is_off) {
            continue;
        }

        if (audit->states[i] == nullptr) {
            audit->states[i] = raft_calloc(1, check->bytes + 1); /* bytes may be 0 */
        }

        audit->state = audit->states[i];
        audit->present = check;
        check->on[event->kind](audit, event);
    }

    audit->present = nullptr;
}

static void update(struct raft_audit *audit, const struct raft_check_event *event)
{
    struct raft_audit_node *node = raft_audit_node(audit, event->id);
    switch (event->kind) {
    case RAFT_ON_START:
        update_start(node, event->index);
        break;
    case RAFT_ON_CRASH:
        node->up = false;
        node->role = RAFT_ROLE_FOLLOWER;
        break;
    case RAFT_ON_TERM:
    case RAFT_ON_ROLE:
        node->term = event->term;
        if (event->kind == RAFT_ON_ROLE) {
            node->role = event->role;
        }
        break;
    case RAFT_ON_APPEND:
        update_append(audit, &node->chain, event->entry, event->hash);
        break;
    case RAFT_ON_TRUNCATE:
        raft_chain_truncate(&node->chain, event->index);
        break;
    case RAFT_ON_INSTALL:
        update_install(audit, &node->chain, event->index, event->keep);
        node->commit = event->index;
        node->applied = event->index;
        break;
    case RAFT_ON_COMMIT:
        update_commit(audit, node, event->index);
        break;
    case RAFT_ON_APPLY:
        node->applied = event->entry->index;
        break;
    case RAFT_ON_PROMISE:
        update_promise(node, event);
        break;
    case RAFT_ON_DURABLE:
        update_durable(audit, node, event->write);
        break;
    case RAFT_ON_LOSS:
        update_loss(audit, node, event->index);
        break;
    case RAFT_ON_WIPE:
        update_wipe(audit, node);
        break;
    case RAFT_ON_ASKED:
    case RAFT_ON_VOTE:
    case RAFT_ON_CONFIG:
    case RAFT_ON_MATCH:
    case RAFT_ON_SENT:
    case RAFT_ON_ANSWERED:
    case RAFT_ON_CALL:
    case RAFT_ON_RETURN:
    case RAFT_ON_HEALED:
    case RAFT_ON_DUE:
    case RAFT_ON_COUNT:
        break;
    }
}

static void update_start(struct raft_audit_node *node, raft_index snapshot)
{
    raft_chain_copy(&node->chain, &node->disk.chain, node->disk.chain.count);
    for (size_t i = 0; i < node->chain.count; i++) {
        node->chain.entries[i].data = nullptr; /* The payload was freed. */
    }

    node->term = node->disk.term;
    node->commit = snapshot;
    node->applied = snapshot;
    node->role = RAFT_ROLE_FOLLOWER;
    node->up = true;
}

static void update_append(struct raft_audit *audit, struct raft_chain *chain,
                          const struct raft_entry *entry, uint64_t hash)
{
    /* An entry has the configuration of the one before it, unless it is a new configuration. */
    uint32_t config = chain->count == 0 ? 0 : chain->entries[chain->count - 1].config;
    if (entry->type == RAFT_ENTRY_CONFIG) {
        config = config_number(audit, entry, hash);
    }

    raft_chain_push(chain, (struct raft_chain_entry){entry->term, hash, config, entry->data});
}

/* Adds the entries that no node had committed before. */
static void update_commit(struct raft_audit *audit, struct raft_audit_node *node, raft_index commit)
{
    node->commit = commit;
    while (audit->committed.count < commit && audit->committed.count < node->chain.count) {
        size_t count = audit->committed.count;
        audit->committed_in = raft_array_reserve(audit->committed_in, &audit->committed_in_capacity,
                                                 count + 1, sizeof *audit->committed_in);
        audit->committed_in[count] = node->term;
        raft_chain_push(&audit->committed, node->chain.entries[count]);
    }
}

/* Within a term, keeps the highest acknowledged index: a restarted node may report a lower one. */
static void update_promise(struct raft_audit_node *node, const struct raft_check_event *event)
{
    bool is_same_term = event->term == node->promised.term;
    node->promised.term = event->term;
    node->promised.vote = event->peer;
    if (is_same_term && event->index < node->promised.acked) {
        return;
    }

    node->promised.acked = event->index;
    node->promised.hash = 0;
    if (event->index > 0 && event->index <= node->disk.chain.count) {
        node->promised.hash = node->disk.chain.entries[event->index - 1].hash;
    }
}

static void update_durable(struct raft_audit *audit, struct raft_audit_node *node,
                           const struct raft_log_write *write)
{
    struct raft_chain *chain = &node->disk.chain;
    if (write->install != nullptr) {
        update_install(audit, chain, write->install->index, write->keep_suffix);
        node->disk.commit = write->install->index;
    }

    if (write->truncate > 0) {
        raft_chain_truncate(chain, write->truncate);
    }

    for (uint32_t i = 0; i < write->count; i++) {
        uint64_t hash = hash_written(node, &write->entries[i]);
        update_append(audit, chain, &write->entries[i], hash);
    }

    node->disk.term = write->term;
    node->disk.vote = write->vote;
    if (write->commit > node->disk.commit) {
        node->disk.commit = write->commit;
    }

    if (!raft_last_is_older(raft_chain_last(chain), raft_chain_last(&node->lost.chain))) {
        node->lost.chain.count = 0; /* The disk has caught up with what it had lost. */
    }
}

/* The disk loses its entries from `first` on. lost.chain keeps the log from before, unless it has a
 * newer one already. lost.term becomes the highest term of any node. */
static void update_loss(struct raft_audit *audit, struct raft_audit_node *node, raft_index first)
{
    struct raft_chain *chain = &node->disk.chain;
    if (!raft_last_is_older(raft_chain_last(chain), raft_chain_last(&node->lost.chain))) {
        raft_chain_copy(&node->lost.chain, chain, chain->count);
    }

    raft_chain_truncate(chain, first);
    if (node->disk.commit >= first) {
        node->disk.commit = first - 1;
    }

    for (uint32_t i = 0; i < audit->nodes_count; i++) {
        if (audit->nodes[i] != nullptr && audit->nodes[i]->term > node->lost.term) {
            node->lost.term = audit->nodes[i]->term;
        }
    }
}

/* The node gets an empty disk, which has promised nothing. `wiped` keeps its newest former log. */
static void update_wipe(struct raft_audit *audit, struct raft_audit_node *node)
{
    update_loss(audit, node, 1);
    if (raft_last_is_older(raft_chain_last(&node->wiped), raft_chain_last(&node->lost.chain))) {
        raft_chain_copy(&node->wiped, &node->lost.chain, node->lost.chain.count);
    }

    node->lost.chain.count = 0;
    node->disk.term = 0;
    node->disk.vote = 0;
    node->commit = 0;
    memset(&node->promised, 0, sizeof node->promised);
    node->wipes++;
}

/* Returns the hash of the entry that is written next to the disk. To save time, reuses the hash
 * from the log in memory if the entry there has the same payload address, term and predecessors.
 * This is safe because a node keeps a payload unchanged until it is durable. */
static uint64_t hash_written(const struct raft_audit_node *node, const struct raft_entry *entry)
{
    const struct raft_chain *memory = &node->chain;
    const struct raft_chain *disk = &node->disk.chain;
    size_t before = disk->count;
    if (node->up && entry->data != nullptr && before < memory->count &&
        raft_chain_agree(memory, disk, before) && memory->entries[before].data == entry->data &&
        memory->entries[before].term == entry->term) {
        return memory->entries[before].hash;
    }

    return raft_chain_hash(disk, before, entry);
}

/* A snapshot stands for the committed log up to index. With `keep`, a chain that agrees stays. */
static void update_install(struct raft_audit *audit, struct raft_chain *chain, raft_index index,
                           bool keep)
{
    size_t count = index < audit->committed.count ? (size_t)index : audit->committed.count;
    if (!keep || !raft_chain_agree(chain, &audit->committed, count)) {
        raft_chain_copy(chain, &audit->committed, count);
    }
}

/* Returns the index of an entry's configuration in audit->configs, and adds it if it is new. */
static uint32_t config_number(struct raft_audit *audit, const struct raft_entry *entry,
                              uint64_t hash)
{
    struct raft_check_config config = {.index = entry->index, .hash = hash};

    /* Each node appends the same entry again. The place 0 is the first configuration, which has no
     * entry. */
    for (uint32_t i = audit->configs_count; i-- > 1;) {
        if (audit->configs[i].index == entry->index && audit->configs[i].hash == hash) {
            return i;
        }
    }

    if (!raft_check_config_decode(entry, &config) && !audit->forged) {
        raft_audit_fail(audit, "config: entry %llu contains no configuration",
                        (unsigned long long)entry->index);
    }

    return add_config(audit, config);
}

static uint32_t add_config(struct raft_audit *audit, struct raft_check_config config)
{
    audit->configs = raft_array_reserve(audit->configs, &audit->configs_capacity,
                                        audit->configs_count + 1, sizeof *audit->configs);
    audit->configs[audit->configs_count] = config;
    return audit->configs_count++;
}
