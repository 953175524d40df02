/* SPDX-License-Identifier: MIT
 *
 * Brings the requests of other threads to the event loop: a queue of messages under a lock, and an
 * eventfd that wakes the loop. The loop gives them to the node's gate (gate/gate.h) in their order.
 * Messages that are left when the server is freed are answered then.
 */
#ifndef RAFT_SERVER_MAILBOX_H
#define RAFT_SERVER_MAILBOX_H

#include <pthread.h>

#include "server/embed.h"
#include "shm/shm.h"

struct raft_server_mailbox;

enum { RAFT_MAILBOX_THREAD_SLOTS = 32 };

struct raft_server_mailbox *raft_mailbox_create(struct raft_server *server);

/* Readable when there are messages; then call deliver, within a turn. */
int raft_mailbox_fd(const struct raft_server_mailbox *mailbox);
/* Returns whether there were any. */
bool raft_mailbox_deliver(struct raft_server_mailbox *mailbox);
/* Between these two, the loop delivers messages by itself and needs no wake-up. */
void raft_mailbox_begin_polling(struct raft_server_mailbox *mailbox);
void raft_mailbox_end_polling(struct raft_server_mailbox *mailbox);

/* The calling thread runs the loop from now on, until the mailbox is closed. False: a thread
 * already does. */
bool raft_mailbox_claim_loop(struct raft_server_mailbox *mailbox);
/* Returns whether the calling thread, or any thread, runs the loop. */
bool raft_mailbox_is_loop_thread(struct raft_server_mailbox *mailbox);
bool raft_mailbox_has_loop(struct raft_server_mailbox *mailbox);

/* Adds the address of a node, replaces it, or with port 0 removes it; for leader_endpoint in
 * replies. */
void raft_mailbox_introduce(struct raft_server_mailbox *mailbox,
                            const struct raft_endpoint *endpoint);

/* From any thread: the address of a node, "" if it is not known. */
void raft_mailbox_find_endpoint(struct raft_server *server, raft_id id, char text[80]);

/* A hash of the calling thread, below RAFT_MAILBOX_THREAD_SLOTS. Two threads may share a slot. */
uint32_t raft_mailbox_thread_slot(void);
/* Refuses all commands of a thread slot as busy until each block has had its unblock. Call block on
 * the loop's thread. server may be nullptr. */
void raft_mailbox_block_thread(struct raft_server *server, uint32_t slot);
void raft_mailbox_unblock_thread(struct raft_server *server, uint32_t slot);

/* Refuses further messages. */
void raft_mailbox_close(struct raft_server_mailbox *mailbox);

/* Answers the messages that are left, when the loop has ended. */
void raft_mailbox_drop(struct raft_server *server);

/* Drops the messages and frees the mailbox; the node must have been destroyed. */
void raft_mailbox_free(struct raft_server_mailbox **mailbox);

/* -- calls.c ------------------------------------------------------------------------------------*/

/* acquire and release count the threads that use a server. Call them around a use that continues
 * after an answer: raft_server_free answers the open commands, then waits for these threads. Both
 * accept nullptr. */
void raft_server_acquire(struct raft_server *server);
void raft_server_release(struct raft_server *server);
void raft_server_wait_for_users(struct raft_server *server);

/* Copies the node's record from the status table (shm/shm.h). */
void raft_server_read_record(const struct raft_server *server, struct raft_shm_node *record);

#endif
