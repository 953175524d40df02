/* SPDX-License-Identifier: MIT
 *
 * What a node knows of itself and of the members, and changes of the members.
 */
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "comms/endpoint.h"
#include "embed/internal.h"
#include "node/change.h"
#include "server/mailbox.h"
#include "server/users.h"

/* Callbacks that raftctl_close calls find no server: then all is 0. */
static struct raft_shm_node read_record(const struct raftctl_node *node)
{
    struct raft_shm_node record = {0};
    if (node->server != NULL) {
        raft_users_read_record(node->server, &record);
    }
    return record;
}

void raftctl_get_status(struct raftctl_node *node, struct raftctl_status *status)
{
    const struct raft_shm_node record = read_record(node);
    const struct raftctl_status known = {.size = status->size,
                                         .id = node->config.id,
                                         .leader = record.leader,
                                         .term = record.term,
                                         .committed = record.commit,
                                         .applied = record.applied};
    memset(status, 0, status->size);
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
            snprintf(length < bytes ? text + length : NULL, length < bytes ? bytes - length : 0,
                     "%s%u=%s", i > 0 ? " " : "", id, address);
        length += (size_t)more;
    }
    return length;
}

/* A change that waits for the loop. */
struct change {
    pthread_mutex_t lock;
    pthread_cond_t ended;
    bool has_ended;
    struct raft_member_place place; /* without a port: remove it */
    enum raftctl_error error;
};

static enum raftctl_error translate_refusal(enum raft_refusal refusal)
{
    switch ((int)refusal) {
    case RAFT_REFUSAL_NONE:
    case RAFT_REFUSAL_ALREADY:
        return RAFTCTL_OK;
    case RAFT_REFUSAL_NOT_LEADER:
    case RAFT_REFUSAL_NO_LEADER:
        return RAFTCTL_NO_LEADER;
    case RAFT_REFUSAL_DISK_FULL:
        return RAFTCTL_DISK_FULL;
    case RAFT_REFUSAL_NO_SUCH_PEER:
    case RAFT_REFUSAL_NO_VOTER:
    case RAFT_REFUSAL_IMPOSSIBLE:
        return RAFTCTL_INVALID;
    default:
        return RAFTCTL_BUSY;
    }
}

static bool is_known(const struct raft_node *node, const struct raft_member_place *place)
{
    struct raft_member_place known[RAFT_NODES_MAX];
    uint32_t count = raft_node_places(node, known);
    for (uint32_t i = 0; i < count; i++) {
        if (known[i].id == place->id) {
            return raft_endpoint_is_same(&known[i].endpoint, &place->endpoint);
        }
    }
    return false;
}

/* Adds a member, or changes its address in the log. */
static enum raftctl_error add_member(struct raft_node *node, struct raft_config *target,
                                     const struct raft_member_place *place)
{
    const struct raft_member_places places = {.list = place, .count = 1};
    if (raft_config_flags(target, place->id) == 0) {
        if (!raft_config_set(target, place->id, RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING)) {
            return RAFTCTL_INVALID;
        }
    } else if (is_known(node, place)) {
        return RAFTCTL_OK;
    }
    return translate_refusal(raft_node_change_places(node, target, &places, NULL));
}

/* The last voter can go when a node that joins has got all data. */
static enum raftctl_error remove_member(struct raft_node *node, struct raft_config *target,
                                        raft_id id)
{
    (void)raft_config_set(target, id, 0); /* This one always fits. */
    const struct raft_change_request request = {.target = target,
                                                .heard_within_ms = RAFT_HEARD_RECENTLY};
    enum raft_refusal refusal = raft_node_request_change(node, &request, NULL);
    return refusal == RAFT_REFUSAL_NO_VOTER && target->count > 0 ? RAFTCTL_BUSY
                                                                 : translate_refusal(refusal);
}

static void change_members(void *context, struct raft_node *node)
{
    struct change *change = context;
    struct raft_node_status status;
    enum raftctl_error error = RAFTCTL_CLOSED;
    if (node != NULL) { /* else the loop has ended */
        raft_node_status(node, &status);
        struct raft_config target = status.core.config;
        error = change->place.endpoint.port != 0 ? add_member(node, &target, &change->place)
                                                 : remove_member(node, &target, change->place.id);
    }
    int failed = pthread_mutex_lock(&change->lock);
    change->error = error;
    change->has_ended = true;
    failed |= pthread_cond_signal(&change->ended) | pthread_mutex_unlock(&change->lock);
    ASSERT(failed == 0);
}

static enum raftctl_error change_and_wait(struct raftctl_node *node,
                                          const struct raft_member_place *place)
{
    struct change change = {
        .lock = PTHREAD_MUTEX_INITIALIZER, .ended = PTHREAD_COND_INITIALIZER, .place = *place};
    if (pthread_equal(node->thread, pthread_self()) != 0) {
        return RAFTCTL_INVALID;
    }
    enum raft_error error = raft_server_post(node->server, change_members, &change);
    if (error != RAFT_OK) {
        return raft_embed_translate(error);
    }
    int failed = pthread_mutex_lock(&change.lock);
    while (!change.has_ended) {
        failed |= pthread_cond_wait(&change.ended, &change.lock);
    }
    failed |= pthread_mutex_unlock(&change.lock);
    ASSERT(failed == 0);
    return change.error;
}

enum raftctl_error raftctl_add(struct raftctl_node *node, uint32_t id, const char *address)
{
    struct raft_member_place place = {.id = id, .endpoint.id = id, .http.id = id};
    if (id == 0 || address == NULL ||
        raft_endpoint_read_name(address, &place.endpoint) != RAFT_OK) {
        return RAFTCTL_INVALID;
    }
    return change_and_wait(node, &place);
}

enum raftctl_error raftctl_remove(struct raftctl_node *node, uint32_t id)
{
    return change_and_wait(node, &(struct raft_member_place){.id = id});
}
