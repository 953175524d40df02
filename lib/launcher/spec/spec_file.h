/* SPDX-License-Identifier: MIT
 *
 * A cluster as a person describes it: a cluster file (clusters/NAME.yaml, raftctl.yaml, the same as
 * JSON) or a config.json. The latter is the format of a university course's message queue ("course"
 * in the code). clusters/README.md describes both.
 *
 * Both kinds of file fill the same struct. Every error has the file, the line, the field, what was
 * expected and what was found. A setting that is not in a cluster file is 0 in the spec and not in
 * `given`; for a port of 0 a free one is chosen later. Nodes without ids are numbered from 1 in the
 * order of the file. An unknown field is an error in a cluster file. In a config.json, whose format
 * is defined elsewhere, it is ignored with a notice.
 *
 * A config.json implies the other settings: Raft as in the paper (no pre-vote, no check-quorum), a
 * fast timing and the app queue. The id of the cluster is a hash of all ip, port and internal_port.
 * Node i of the file has the id i + 1.
 *
 * The start states are valid as start_state.h describes. Call raft_spec_file_finish for every file,
 * also after an error.
 */
#ifndef RAFT_CLUSTER_SPEC_FILE_H
#define RAFT_CLUSTER_SPEC_FILE_H

#include "spec/spec.h"
#include "spec/start_state.h"

/* The settings that are in a file. */
enum raft_spec_given {
    RAFT_SPEC_GIVEN_NAME = 1 << 0,
    RAFT_SPEC_GIVEN_APP = 1 << 1,
    RAFT_SPEC_GIVEN_TIMING = 1 << 2,
    RAFT_SPEC_GIVEN_SEED = 1 << 3,
    RAFT_SPEC_GIVEN_RESTART = 1 << 4,
    RAFT_SPEC_GIVEN_PRE_VOTE = 1 << 5,
    RAFT_SPEC_GIVEN_CHECK_QUORUM = 1 << 6,
    RAFT_SPEC_GIVEN_TOKEN = 1 << 7,
    RAFT_SPEC_GIVEN_COUNT = 1 << 8, /* nodes: 5 */
    RAFT_SPEC_GIVEN_NODES = 1 << 9, /* nodes: a list of them, or addresses */
    RAFT_SPEC_GIVEN_LEASE_READS = 1 << 10,
    RAFT_SPEC_GIVEN_SNAPSHOT_EVERY = 1 << 11,
    RAFT_SPEC_GIVEN_FAULTS = 1 << 12,
    RAFT_SPEC_GIVEN_HTTP_OPEN = 1 << 13,
    RAFT_SPEC_GIVEN_APPEND_MAX = 1 << 14,
    RAFT_SPEC_GIVEN_TRANSPORT = 1 << 15,
    RAFT_SPEC_GIVEN_PROGRAM = 1 << 16,
    RAFT_SPEC_GIVEN_FOUNDING = 1 << 17,
    RAFT_SPEC_GIVEN_RECIPE = 1 << 18,
    RAFT_SPEC_GIVEN_COPIES = 1 << 19,
    RAFT_SPEC_GIVEN_DISK_FAULTS = 1 << 20,
    RAFT_SPEC_GIVEN_FAST_FAILOVER = 1 << 21,
    RAFT_SPEC_GIVEN_EMBEDDED = 1 << 22,
    RAFT_SPEC_GIVEN_WRITE = 1 << 23,
};

enum { RAFT_SPEC_NOTICES_BYTES = 2048 };
#define RAFT_STARTS_IGNORED "the start states are ignored: stdio nodes always start empty"

struct raft_spec_file {
    struct raft_spec spec; /* port 0 = to be chosen */
    uint32_t given;        /* of enum raft_spec_given */
    bool is_course;        /* it is a config.json */
    bool asks_for_timing;  /* its timing is more than a recipe's description of its server */
    bool has_starts;       /* a node has a start state */
    uint64_t without_http; /* bit i: spec.nodes[i] has no HTTP */
    uint64_t with_host;    /* bit i: the file names its host */
    struct raft_start_state starts[RAFT_NODES_MAX]; /* of spec.nodes[i] */
    /* A hash of the settings, whatever their spelling or format; never 0. Stored as spec.file. */
    uint64_t digest;
    char notices[RAFT_SPEC_NOTICES_BYTES]; /* lines, each ended by a newline */
};

/* Reads a cluster file or a config.json, which has the field addresses. RAFT_MALFORMED: it is no
 * YAML or JSON. RAFT_INVALID: a field is wrong. */
enum raft_error raft_spec_load(const char *path, struct raft_spec_file *file, char *message,
                               size_t message_bytes);

/* The same for nodes on several hosts, which may have any address. */
enum raft_error raft_spec_load_hosts(const char *path, struct raft_spec_file *file, char *message,
                                     size_t message_bytes);

/* Reads a cluster file that has no program, and takes the fields that it lacks from a recipe. The
 * caller has checked the recipe alone, so all messages name the cluster file. */
enum raft_error raft_spec_load_with_recipe(const char *path, const char *recipe_path,
                                           struct raft_spec_file *file, char *message,
                                           size_t message_bytes);

/* Reads a config.json and checks that it has a node with this index (from 0). */
enum raft_error raft_spec_course(const char *path, uint32_t index, struct raft_spec_file *file,
                                 char *message, size_t message_bytes);

void raft_spec_file_finish(struct raft_spec_file *file);

bool raft_spec_has_same_recipe(const struct raft_spec *one, const struct raft_spec *other);

/* Finds the first difference between a stored cluster and a file, such as "3 nodes, not 5"; false
 * if there is none. A cluster that was made from an equal file never differs, even if its members
 * have changed. */
bool raft_spec_file_differs(const struct raft_spec_file *file, const struct raft_spec *stored,
                            char *text, size_t bytes);

#endif
