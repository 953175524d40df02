/* SPDX-License-Identifier: MIT
 *
 * Several Raft groups may share the traffic of a server, and anything may name a group: a key, the
 * path, the port. The "marks" of a message are all such things, each with a hash of its value. A
 * verdict compares only messages with the same marks.
 */
#ifndef RAFT_TRAFFIC_MARKS_H
#define RAFT_TRAFFIC_MARKS_H

#include "dialect/message.h"

enum { RAFT_TRAFFIC_MARKS_MAX = 32 }; /* Further ones change the hash of the last one. */

/* Begins as zeros. */
struct raft_traffic_marks {
    uint32_t count;
    struct raft_traffic_mark {
        char name[RAFT_PROGRAM_TYPE_BYTES];
        uint32_t hash;
    } list[RAFT_TRAFFIC_MARKS_MAX];
};

/* A second value of one name is mixed into its hash. */
void raft_traffic_mark(struct raft_traffic_marks *marks, const char *name, const char *value);

/* Appends a comma and the name of each mark that differs, or that only one side has. */
void raft_traffic_compare_marks(const struct raft_traffic_marks *one,
                                const struct raft_traffic_marks *other, char *names, size_t bytes);

/* Writes the advice for such a list. */
void raft_traffic_doubt_groups(const char *names, char *text, size_t bytes);

struct raft_json *raft_traffic_write_marks(const struct raft_traffic_marks *marks);
void raft_traffic_read_marks(const struct raft_json *json, struct raft_traffic_marks *marks);

#endif
