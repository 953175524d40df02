/* SPDX-License-Identifier: MIT
 *
 * Validates a struct raftctl_config, and builds one field by field for other languages.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "embed/internal.h"

enum kind { TEXT, NUMBER, POINTER };

struct field {
    const char *name;
    enum kind kind;
    size_t offset;
};

#define FIELD(kind, name) {#name, kind, offsetof(struct raftctl_config, name)}

static const struct field fields[] = {FIELD(TEXT, cluster),
                                      FIELD(TEXT, directory),
                                      FIELD(TEXT, members),
                                      FIELD(NUMBER, id),
                                      FIELD(NUMBER, joins),
                                      FIELD(TEXT, transport),
                                      FIELD(TEXT, key_file),
                                      FIELD(TEXT, http),
                                      FIELD(TEXT, http_token),
                                      FIELD(NUMBER, election_ms),
                                      FIELD(NUMBER, heartbeat_ms),
                                      FIELD(POINTER, context),
                                      FIELD(POINTER, apply),
                                      FIELD(POINTER, query),
                                      FIELD(POINTER, snapshot),
                                      FIELD(POINTER, restore),
                                      FIELD(POINTER, applied),
                                      FIELD(POINTER, recall),
                                      FIELD(POINTER, stored),
                                      FIELD(POINTER, failed),
                                      FIELD(POINTER, log),
                                      FIELD(TEXT, founding),
                                      FIELD(POINTER, snapshot_piece),
                                      FIELD(POINTER, freeze),
                                      FIELD(POINTER, load_piece),
                                      FIELD(POINTER, state_bytes),
                                      FIELD(TEXT, copies),
                                      FIELD(NUMBER, fast_failover),
                                      FIELD(POINTER, digest),
                                      FIELD(POINTER, changed),
                                      FIELD(NUMBER, any_thread)};

enum { FIELDS = sizeof fields / sizeof fields[0] };

/* What raftctl_config_new() returns, with copies of the texts that were set. */
struct owned_config {
    struct raftctl_config config; /* must be first: pointers to it are cast to this struct */
    char *texts[FIELDS];
};

struct raftctl_config *raftctl_config_new(void)
{
    struct owned_config *owned = raft_calloc(1, sizeof *owned);
    owned->config.size = sizeof owned->config;
    return &owned->config;
}

void raftctl_config_free(struct raftctl_config *config)
{
    struct owned_config *owned = (struct owned_config *)config;
    for (size_t i = 0; owned != nullptr && i < FIELDS; i++) {
        free(owned->texts[i]);
    }
    free(owned);
}

static bool set_number(uint32_t *number, const char *text)
{
    uint64_t value = 0;
    bool is_valid = text != nullptr && raft_text_number(text, &value) && value <= UINT32_MAX;
    if (is_valid) {
        *number = (uint32_t)value;
    }
    return is_valid;
}

enum raftctl_error raftctl_config_set(struct raftctl_config *config, const char *field,
                                      const void *value)
{
    struct owned_config *owned = (struct owned_config *)config;
    for (size_t i = 0; i < FIELDS; i++) {
        char *target = (char *)config + fields[i].offset;
        if (strcmp(fields[i].name, field) != 0) {
            continue;
        }

        if (fields[i].kind == NUMBER) {
            return set_number((uint32_t *)target, value) ? RAFTCTL_OK : RAFTCTL_INVALID;
        }

        if (fields[i].kind == TEXT) {
            free(owned->texts[i]);
            owned->texts[i] = value != nullptr ? raft_strdup(value) : nullptr;
            value = owned->texts[i];
        }

        /* A text and a POINTER are both stored as the pointer itself. */
        memcpy(target, &value, sizeof value);
        return RAFTCTL_OK;
    }
    return RAFTCTL_INVALID;
}

/* Returns whether a program built with a newer header sets a field that this library lacks. */
static bool has_unknown_fields(const struct raftctl_config *given)
{
    const char *bytes = (const char *)given;
    for (size_t i = sizeof *given; i < given->size; i++) {
        if (bytes[i] != 0) {
            return true;
        }
    }
    return false;
}

/* Checks `given` and copies the fields that both sides know; the others are 0. */
bool raft_embed_take(const struct raftctl_config *given, struct raftctl_config *config, char *why,
                     size_t why_bytes)
{
    const char *problem = nullptr;
    memset(config, 0, sizeof *config);

    /* The fields before `context` are the least that a program must have. */
    const size_t size_min = offsetof(struct raftctl_config, context);
    if (given == nullptr || given->size < size_min) {
        problem = "size: expected sizeof(struct raftctl_config)";
    } else if (has_unknown_fields(given)) {
        problem = "size: the program sets a field that this version of the library does not "
                  "support: install a newer libraftctl-node";
    } else {
        memcpy(config, given, KNOWN_BYTES(given));
        bool has_snapshot = config->snapshot != nullptr || config->snapshot_piece != nullptr;
        if (config->apply == nullptr || config->query == nullptr || !has_snapshot ||
            config->restore == nullptr) {
            problem = "apply: expected functions for apply, query, snapshot and restore";
        }
    }
    bool has_recall_and_stored = config->recall != nullptr && config->stored != nullptr;
    if (problem == nullptr && (config->applied != nullptr) != has_recall_and_stored) {
        problem = "applied: set all of applied, recall and stored, or none of them";
    }
    if (problem == nullptr && config->freeze != nullptr && config->snapshot_piece == nullptr) {
        problem = "freeze: snapshot_piece must also be set";
    }
    if (problem != nullptr) {
        (void)snprintf(why, why_bytes, "%s", problem);
    }
    return problem == nullptr;
}
