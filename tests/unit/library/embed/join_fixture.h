/* SPDX-License-Identifier: MIT
 *
 * Up to three nodes with the interface of raftctl_node.h. Their app counts the bytes of commands.
 */
#ifndef RAFT_TESTS_UNIT_JOIN_FIXTURE_H
#define RAFT_TESTS_UNIT_JOIN_FIXTURE_H

#include "base/clock.h"
#include "embed/internal.h"
#include "server/mailbox.h"
#include "unit/library/embed/embed_fixture.h"

enum { WAIT_MS = 60000 };

/* The request "flood" writes more than a result can hold. */
static inline void flood_if_asked(const void *request, size_t bytes, struct raftctl_output *result)
{
    static const char zeros[RAFT_APP_RESULT_BYTES_MAX];
    if (bytes == 5 && memcmp(request, "flood", bytes) == 0) {
        assert_int_equal(raftctl_write(result, zeros, sizeof zeros), RAFTCTL_NO_ROOM);
    }
}

static inline void apply(void *context, uint64_t index, const void *command, size_t bytes,
                         struct raftctl_output *result)
{
    uint32_t *count = context;
    (void)index;
    *count += (uint32_t)bytes;
    assert_int_equal(raftctl_write(result, count, sizeof *count), RAFTCTL_OK);
    flood_if_asked(command, bytes, result);
}

static inline void query(void *context, const void *question, size_t bytes,
                         struct raftctl_output *answer)
{
    assert_int_equal(raftctl_write(answer, context, sizeof(uint32_t)), RAFTCTL_OK);
    flood_if_asked(question, bytes, answer);
}

static inline void snapshot(void *context, struct raftctl_output *image)
{
    query(context, nullptr, 0, image);
}

static inline int restore(void *context, const void *image, size_t bytes)
{
    assert_int_equal(bytes, sizeof(uint32_t));
    memcpy(context, image, bytes);
    return 0;
}

static uint32_t election_ms;
static void (*log_line)(void *context, int level, const char *text);

/* Starts a node that knows itself and node 1. */
static inline struct raftctl_node *try_node(uint32_t id)
{
    static uint32_t counts[4];
    char members[256], folder[128];
    struct raftctl_config config = {.size = sizeof config,
                                    .cluster = "join",
                                    .key_file = "none",
                                    .directory = folder,
                                    .members = members,
                                    .id = id,
                                    .joins = id != 1,
                                    .election_ms = election_ms,
                                    .heartbeat_ms = election_ms != 0 ? 50 : 0,
                                    .context = &counts[id],
                                    .log = log_line,
                                    .apply = apply,
                                    .query = query,
                                    .snapshot = snapshot,
                                    .restore = restore};
    (void)snprintf(folder, sizeof folder, "%s/n%u", directory, id);
    (void)snprintf(members, sizeof members, "1=%s %u=%s", endpoints[0], id, endpoints[id - 1]);
    members[id == 1 ? strcspn(members, " ") : strlen(members)] = '\0';
    return raftctl_open(&config, message, sizeof message);
}

static inline struct raftctl_node *open_node(uint32_t id)
{
    struct raftctl_node *node = try_node(id);
    if (node == nullptr) {
        fail_msg("%s", message);
    }
    return node;
}

static inline uint32_t ask(struct raftctl_node *node)
{
    uint32_t count = 0;
    size_t bytes = sizeof count;
    assert_int_equal(raftctl_ask(node, "?", 1, WAIT_MS, &count, &bytes), RAFTCTL_OK);
    return count;
}

/* One change must end before the next can begin. Without an address: removes the node. */
static inline void change(struct raftctl_node *leader, uint32_t id, const char *address)
{
    enum raftctl_error error = RAFTCTL_BUSY;
    while (error == RAFTCTL_BUSY || error == RAFTCTL_UNKNOWN) {
        (void)ask(leader);
        error = address != nullptr ? raftctl_add(leader, id, address) : raftctl_remove(leader, id);
    }
    assert_int_equal(error, RAFTCTL_OK);
}

static inline int remove_nodes(void **state)
{
    char folder[128];
    (void)state;
    election_ms = 0;
    log_line = nullptr;
    for (uint32_t id = 1; id <= 3; id++) {
        (void)snprintf(folder, sizeof folder, "%s/n%u", directory, id);
        if (access(folder, F_OK) == 0) {
            remove_files(folder);
        }
    }
    return rmdir(directory);
}

#endif
