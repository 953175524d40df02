/* SPDX-License-Identifier: MIT
 *
 * Reads the newest messages between the nodes from the status table, for the dashboard. It
 * shows them in the list that has the held messages while nodes are frozen (struct top_held).
 */
#include "top/tap.h"

#include <limits.h>
#include <stdlib.h>

#include "shm/messages.h"

enum { NEWEST_PER_NODE = 16 };

static int compare_times(const void *a, const void *b)
{
    const struct raft_shm_message *one = a;
    const struct raft_shm_message *other = b;
    if (one->real == other->real) {
        return 0;
    }
    if (one->real < other->real) {
        return -1;
    }
    return 1;
}

/* Copies the newest messages that the nodes have sent, in the order of time. */
static uint32_t read_newest(const struct raft_shm *shm, const struct raft_view *view,
                            struct raft_shm_message *list)
{
    struct raft_shm_messages_cursor cursor = {.lost = 0};
    uint32_t count = 0;
    raft_shm_messages_skip(shm, &cursor); /* to the end; the loop goes back from there */

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        struct raft_shm_message newest[NEWEST_PER_NODE];
        uint64_t *next = &cursor.next[view->nodes[i].slot];
        *next = *next > NEWEST_PER_NODE ? *next - NEWEST_PER_NODE : 1;

        uint32_t got =
            raft_shm_messages_read(shm, view->nodes[i].slot, &cursor, newest, NEWEST_PER_NODE);
        for (uint32_t m = 0; m < got; m++) {
            if (newest[m].kind == RAFT_SHM_SENT) {
                list[count++] = newest[m];
            }
        }
    }

    qsort(list, count, sizeof *list, compare_times);
    return count;
}

static void convert_message(const struct raft_shm_message *from, struct top_held *to)
{
    const struct raft_message *message = &from->message;
    bool is_heartbeat = message->type == RAFT_MESSAGE_APPEND && message->append.count == 0;
    *to = (struct top_held){.node = message->to};
    to->message.raft = *message;
    to->message.peer = message->from;
    to->message.type = is_heartbeat ? (uint32_t)RAFT_BREAK_HEARTBEAT : (uint32_t)message->type;
    raft_gate_message_text(message, to->message.text, sizeof to->message.text);
}

void top_tap_read(struct top_tap *tap, const struct raft_paths *paths, struct top_model *model)
{
    static struct raft_shm_message list[RAFT_NODES_MAX * NEWEST_PER_NODE];
    struct top_details *details = &model->details;
    char path[PATH_MAX];
    char message[256];

    raft_paths_table(paths, path, sizeof path);
    details->held_count = 0;
    details->held_more = 0;

    if (tap->shm == nullptr &&
        raft_shm_open(path, true, &tap->shm, message, sizeof message) != RAFT_OK) {
        tap->shm = nullptr; /* The list stays empty. */
        return;
    }

    raft_shm_messages_want(tap->shm); /* The nodes record all messages for the next second. */
    uint32_t count = read_newest(tap->shm, &model->view, list);
    uint32_t first = count > TOP_HELD_MAX ? count - TOP_HELD_MAX : 0;
    for (uint32_t i = first; i < count; i++) {
        convert_message(&list[i], &details->held[details->held_count++]);
    }
}

void top_tap_close(struct top_tap *tap)
{
    raft_shm_close(&tap->shm);
}
