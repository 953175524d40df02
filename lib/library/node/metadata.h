/* SPDX-License-Identifier: MIT
 *
 * The metadata of a configuration entry: the endpoints of the members, the data folders of the
 * voters, and the id of the cluster's founding (folders.h).
 *
 * The newest configuration in the log applies, committed or not, and so do its endpoints. A leader
 * copies them into each new configuration, except those of removed members. A snapshot has the
 * endpoints of its own configuration. So nodes with equal logs know the same endpoints.
 */
#ifndef RAFT_NODE_METADATA_H
#define RAFT_NODE_METADATA_H

#include "node/node.h"

/* The encoded metadata of one configuration. */
struct raft_metadata {
    raft_index index; /* of its entry */
    size_t bytes;
    uint8_t *data; /* owned; nullptr = none */
};

/* The data folders that have the votes in one configuration (folders.c). */
struct raft_voter_folders {
    uint64_t founding; /* 0 = the configuration names no folders */
    uint32_t count;
    struct raft_voter_folder {
        raft_id id;
        uint64_t folder; /* 0 = no folder has this vote */
    } voters[RAFT_NODES_MAX];
};

/* Returns nullptr if this node is no voter. */
const struct raft_voter_folder *
raft_metadata_find_voter(const struct raft_voter_folders *voter_folders, raft_id id);

/* The metadata of all configurations that the core may need, oldest first. */
struct raft_metadata_list {
    struct raft_metadata *list;
    uint32_t count;
    size_t room;
};

/* Adds a copy of the metadata of the configuration at `index`. */
void raft_metadata_list_add(struct raft_metadata_list *metadata, raft_index index,
                            struct raft_span bytes);

/* Remove the metadata of the entries from `first` on, or up to `last`. */
void raft_metadata_list_truncate(struct raft_metadata_list *metadata, raft_index first);
void raft_metadata_list_drop(struct raft_metadata_list *metadata, raft_index last);

/* Removes the metadata that a later configuration, up to `applied`, has replaced. */
void raft_metadata_list_trim(struct raft_metadata_list *metadata, raft_index applied);

/* Returns the metadata that applies at this index. Valid until the list changes. */
struct raft_span raft_metadata_list_at(const struct raft_metadata_list *metadata, raft_index index);

void raft_metadata_list_finish(struct raft_metadata_list *metadata);

/* Decodes the members' endpoints and returns their number. Skips malformed ones. */
uint32_t raft_metadata_read_endpoints(struct raft_span metadata,
                                      struct raft_member_place places[RAFT_NODES_MAX]);

/* The head of a snapshot may end with a note that has the digest of its state (snapshot/image.h).
 */
enum { RAFT_METADATA_DIGEST_BYTES = RAFT_CONFIG_NOTE_HEAD + 8 + 8 };
void raft_metadata_write_digest(const struct raft_config *config, struct raft_digest digest,
                                uint8_t note[RAFT_METADATA_DIGEST_BYTES]);

/* Removes that note from the metadata. Returns a digest of 0 if there is none. */
struct raft_digest raft_metadata_take_digest(struct raft_span *metadata);

void raft_metadata_read_folders(struct raft_span metadata,
                                struct raft_voter_folders *voter_folders);

/* Encodes the metadata of a new configuration: the folders, and the former and the given endpoints
 * of its members. Returns the size, at most RAFT_CONFIG_NOTES_MAX. */
size_t raft_metadata_write(const struct raft_config *config, struct raft_span former,
                           const struct raft_member_places *given,
                           const struct raft_voter_folders *voter_folders, uint8_t *metadata);

#endif
