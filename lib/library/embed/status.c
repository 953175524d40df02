/* SPDX-License-Identifier: MIT
 *
 * The status of an embedded node and its list of members. Both come from the node's published
 * record, which any thread can read without waiting for the node.
 */
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/stderr.h"
#include "base/units.h"
#include "embed/internal.h"
#include "server/mailbox.h"

/* The server is nullptr in callbacks that raftctl_close calls: then all fields are 0. */
static struct raft_shm_node read_record(const struct raftctl_node *node)
{
    struct raft_shm_node record = {0};
    if (node != nullptr && node->server != nullptr) {
        raft_server_read_record(node->server, &record);
    }
    return record;
}

void raftctl_get_status(struct raftctl_node *node, struct raftctl_status *status)
{
    const struct raft_shm_node record = read_record(node);
    const struct raftctl_status known = {.size = status->size,
                                         .id = node != nullptr ? node->config.id : 0,
                                         .leader = record.leader,
                                         .term = record.term,
                                         .committed = record.commit,
                                         .applied = record.applied};

    memset(status, 0, status->size); /* The program's struct may be of another version. */
    memcpy(status, &known, KNOWN_BYTES(&known));
}

uint64_t raftctl_status_number(struct raftctl_node *node, const char *field)
{
    struct raftctl_status status = {.size = sizeof status};
    raftctl_get_status(node, &status);
    const struct {
        const char *name;
        uint64_t value;
    } rows[] = {{"id", status.id},
                {"leader", status.leader},
                {"term", status.term},
                {"committed", status.committed},
                {"applied", status.applied}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (strcmp(rows[i].name, field) == 0) {
            return rows[i].value;
        }
    }

    static atomic_flag has_warned = ATOMIC_FLAG_INIT; /* The program may poll. */
    if (!atomic_flag_test_and_set(&has_warned)) {
        raft_stderr_print("raftctl_status_number: unknown field \"%s\": expected id, leader, term, "
                          "committed or applied\n",
                          field);
    }
    return 0;
}

size_t raftctl_members(struct raftctl_node *node, char *text, size_t bytes)
{
    const struct raft_shm_node record = read_record(node);
    size_t length = 0;
    if (bytes > 0) {
        text[0] = '\0';
    }

    for (uint32_t i = 0; i < record.config.count; i++) {
        char address[80];
        raft_id id = record.config.members[i].id;
        raft_mailbox_find_endpoint(node->server, id, address);
        int more =
            snprintf(length < bytes ? text + length : nullptr, length < bytes ? bytes - length : 0,
                     "%s%u=%s", i > 0 ? " " : "", id, address);
        length += (size_t)more;
    }
    return length;
}

static enum raftctl_member_kind find_kind(uint32_t flags)
{
    if ((flags & RAFT_MEMBER_VOTER) != 0) {
        return RAFTCTL_VOTER;
    }
    if ((flags & RAFT_MEMBER_OLD_VOTER) != 0) {
        return RAFTCTL_LEAVING;
    }
    return (flags & RAFT_MEMBER_JOINING) != 0 ? RAFTCTL_JOINING : RAFTCTL_LEARNER;
}

static struct raftctl_member describe_member(const struct raftctl_node *node,
                                             const struct raft_shm_node *record, uint32_t position)
{
    struct raftctl_member member = {.id = record->config.members[position].id,
                                    .kind = find_kind(record->config.members[position].flags),
                                    .stored = -1,
                                    .silent_ms = -1};
    raft_mailbox_find_endpoint(node->server, member.id, member.address);
    if (record->role != RAFT_ROLE_LEADER) {
        return member;
    }

    if (member.id == record->id) {
        member.stored = (int64_t)record->durable;
        member.silent_ms = 0;
    }

    for (uint32_t i = 0; i < record->peers_count; i++) {
        raft_time heard = record->peers[i].heard;
        if (record->peers[i].id == member.id && heard != 0) {
            member.stored = (int64_t)record->peers[i].match;
            member.silent_ms = (int64_t)((MAX(record->written, heard) - heard) / US_PER_MS);
        }
    }
    return member;
}

size_t raftctl_list_members(struct raftctl_node *node, struct raftctl_member *list, size_t count,
                            size_t member_bytes)
{
    const struct raft_shm_node record = read_record(node);
    for (uint32_t i = 0; i < record.config.count && i < count; i++) {
        const struct raftctl_member member = describe_member(node, &record, i);

        /* The program's struct may be of another version. */
        char *target = (char *)list + i * member_bytes;
        memset(target, 0, member_bytes);
        memcpy(target, &member, MIN(member_bytes, sizeof member));
    }
    return record.config.count;
}

int64_t raftctl_member_number(struct raftctl_node *node, uint32_t position, const char *field)
{
    const struct raft_shm_node record = read_record(node);
    if (position >= record.config.count) {
        return -1;
    }

    const struct raftctl_member member = describe_member(node, &record, position);
    const struct {
        const char *name;
        int64_t value;
    } rows[] = {{"id", member.id},
                {"kind", member.kind},
                {"stored", member.stored},
                {"silent_ms", member.silent_ms}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (strcmp(rows[i].name, field) == 0) {
            return rows[i].value;
        }
    }

    static atomic_flag has_warned = ATOMIC_FLAG_INIT; /* The program may poll. */
    if (!atomic_flag_test_and_set(&has_warned)) {
        raft_stderr_print(
            "raftctl_member_number: unknown field \"%s\": expected id, kind, stored or "
            "silent_ms\n",
            field);
    }
    return -1;
}
