/* SPDX-License-Identifier: MIT
 *
 * Passes the log entries that a program sends to the host (adapter.h), each with a note that quotes
 * its first message. A verdict about two different logs can then show where an entry came from.
 */
#include <inttypes.h>
#include <string.h>

#include "adapter/internal.h"
#include "base/assert.h"
#include "base/hash.h"
#include "base/text.h"

enum { HASHES = 1024 };
enum { COMMAND_BYTES = 150 }; /* of a quoted command */

/* A leader sends an entry many times, and the host needs it only once. */
struct raft_adapter_entries {
    uint64_t hashes[HASHES]; /* of the entries that the host has got, at index % HASHES */
};

struct raft_adapter_entries *raft_adapter_entries_create(void)
{
    return raft_calloc(1, sizeof(struct raft_adapter_entries));
}

static uint64_t hash_entry(const struct raft_entry *entry)
{
    uint64_t hash = raft_hash_u64(raft_hash_u64(RAFT_HASH_SEED, entry->index), entry->term);
    return raft_hash_words(hash, entry->data, entry->bytes);
}

/* Quotes the newest message. */
static struct raft_note_evidence quote_entry(const struct raft_adapter *adapter,
                                             const struct raft_entry *entry)
{
    struct raft_note_evidence evidence = {.index = entry->index, .term = entry->term};
    raft_adapter_newest(adapter, evidence.line, sizeof evidence.line);

    /* A long message is kept without its middle, where this entry may have been. */
    if (strlen(evidence.line) > RAFT_ADAPTER_WHOLE_BYTES) {
        char command[COMMAND_BYTES];
        raft_text_escape((struct raft_span){entry->data, entry->bytes}, command, sizeof command);
        raft_text_append(evidence.line, sizeof evidence.line, " (entry %" PRIu64 ": %s)",
                         entry->index, command);
    }
    return evidence;
}

void raft_adapter_tell_entries(struct raft_adapter *adapter,
                               const struct raft_program_message *message)
{
    if (message->meaning.type != RAFT_MESSAGE_APPEND) {
        return;
    }

    const struct raft_append *append = &message->meaning.append;
    for (uint32_t i = 0; i < append->count; i++) {
        const struct raft_entry *entry = &append->entries[i];
        uint64_t hash = hash_entry(entry);
        uint64_t *told = &adapter->entries->hashes[entry->index % HASHES];
        if (*told == hash) {
            continue;
        }

        const struct raft_note_evidence evidence = quote_entry(adapter, entry);
        *told = hash;
        adapter->host->entry(adapter, hash, &evidence);
    }
}
