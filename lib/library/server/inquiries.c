/* SPDX-License-Identifier: MIT */
/* Checks again and again that the store is current, for as long as another process asks. */
#include "server/inquiries.h"

#include <sys/param.h>

#include "base/file.h"
#include "base/forks.h"
#include "log/folder.h"
#include "log/inquiry.h"
#include "node/native.h"
#include "server/internal.h"

enum {
    ASKED_LOOK_NS = 20000000, /* between two looks at the lock while someone asks */
    LOOK_NS = 100000000,      /* the same otherwise, if the loop runs anyway */
    SLEEP_NS_MAX = 250000000  /* for a node without timers, such as a single one */
};

void raft_inquiries_init(struct raft_server *server)
{
    struct raft_server_inquiries *inquiries = &server->inquiries;
    bool can_check = server->node->kind == &raft_native_kind;
    inquiries->fd = can_check ? raft_folder_open_lock(raft_log_folder(server->options.log)) : -1;
    if (inquiries->fd >= 0) {
        raft_forks_add(inquiries->fd);
    }
}

void raft_inquiries_finish(struct raft_server *server)
{
    if (server->inquiries.fd >= 0) {
        raft_forks_remove(server->inquiries.fd);
        raft_file_close(&server->inquiries.fd);
    }
}

static void finish_read(void *context, enum raft_reply_status status, raft_index index,
                        struct raft_span)
{
    struct raft_server_inquiries *inquiries = context;
    inquiries->phase = status == RAFT_REPLY_OK ? RAFT_CHECK_STORING : RAFT_CHECK_IDLE;
    inquiries->index = index;
}

static enum raft_obstacle find_obstacle(const struct raft_server *server, raft_id leader)
{
    if (raft_node_is_removed(server->node)) {
        return RAFT_OBSTACLE_REMOVED;
    }

    if (leader == 0) {
        return server->keys.differ ? RAFT_OBSTACLE_OTHER_KEY : RAFT_OBSTACLE_NO_LEADER;
    }

    struct raft_node_difference list[RAFT_NODES_MAX];
    bool has_own_difference = raft_node_differences(server->node, list) > 0 &&
                              list[0].node == server->options.node.core.id;
    if (has_own_difference && list[0].lost == 0) {
        return RAFT_OBSTACLE_DIFFERS;
    }

    if (server->inquiries.phase == RAFT_CHECK_STORING || raft_node_is_behind(server->node)) {
        return RAFT_OBSTACLE_BEHIND;
    }

    return RAFT_OBSTACLE_NO_MAJORITY;
}

static void answer(struct raft_server *server)
{
    struct raft_server_inquiries *inquiries = &server->inquiries;
    struct raft_node_status status;
    raft_node_status(server->node, &status);

    if (inquiries->phase == RAFT_CHECK_STORING && status.core.durable >= inquiries->index) {
        inquiries->confirmations++;
        inquiries->phase = RAFT_CHECK_IDLE;
    }

    raft_time timeout_ms = server->options.node.core.election_timeout / 1000;
    raft_inquiry_show(inquiries->fd, RAFT_GAUGE_ELECTION_TIMEOUT_MS, (uint32_t)timeout_ms);
    raft_inquiry_show(inquiries->fd, RAFT_GAUGE_OBSTACLE,
                      find_obstacle(server, status.core.leader));
    raft_inquiry_show(inquiries->fd, RAFT_GAUGE_CONFIRMATIONS, inquiries->confirmations);
    raft_inquiry_show(inquiries->fd, RAFT_GAUGE_ANSWERS, ++inquiries->answers);

    if (inquiries->phase == RAFT_CHECK_IDLE) {
        inquiries->phase = RAFT_CHECK_READING;
        raft_node_probe(server->node, finish_read, inquiries);
    }
}

static bool can_answer(const struct raft_server *server)
{
    return server->inquiries.fd >= 0 && !server->stopping && !raft_gate_is_closed(server->gate);
}

void raft_inquiries_turn(struct raft_server *server)
{
    struct raft_server_inquiries *inquiries = &server->inquiries;
    if (server->slice_began_ns < inquiries->look_ns || !can_answer(server)) {
        return;
    }

    bool was_asked = inquiries->is_asked;
    inquiries->is_asked = raft_inquiry_is_open(inquiries->fd);
    inquiries->look_ns = server->slice_began_ns + (inquiries->is_asked ? ASKED_LOOK_NS : LOOK_NS);

    if (inquiries->is_asked) {
        answer(server);
    } else if (was_asked) {
        raft_inquiry_hide_all(inquiries->fd);
    }
}

uint64_t raft_inquiries_limit_sleep(const struct raft_server *server, uint64_t sleep_ns)
{
    if (!can_answer(server)) {
        return sleep_ns;
    }

    uint64_t limit_ns = server->inquiries.is_asked ? ASKED_LOOK_NS : SLEEP_NS_MAX;
    return MIN(sleep_ns, limit_ns);
}
