/* SPDX-License-Identifier: MIT
 *
 * What the files of the adapter share. Each create function returns a state that free() ends.
 */
#ifndef RAFT_ADAPTER_INTERNAL_H
#define RAFT_ADAPTER_INTERNAL_H

#include "adapter/adapter.h"

/* requests.c */
struct raft_adapter_requests *raft_adapter_requests_create(void);
/* Takes a packet of a client. */
void raft_adapter_requests_take(struct raft_adapter *adapter, const struct raft_packet *packet,
                                const struct raft_address *from);
/* Takes the program's answer to a client's command. */
void raft_adapter_requests_answer(struct raft_adapter *adapter,
                                  const struct raft_program_message *message);
/* Answers all open requests with "outcome unknown", because the node ends. */
void raft_adapter_requests_end(struct raft_adapter *adapter);

/* probe.c */
struct raft_adapter_probe *raft_adapter_probe_create(void);
/* Remembers the newest vote request of each node. Call it for each message, before the facts. */
void raft_adapter_probe_note(struct raft_adapter *adapter,
                             const struct raft_program_message *message, struct raft_span line);
/* Saves the request that the program has granted. */
void raft_adapter_probe_keep(struct raft_adapter *adapter, raft_term term, raft_id vote);
/* Sends the probe to a new process. Its predecessor gave this vote in this term. */
void raft_adapter_probe_begin(struct raft_adapter *adapter, raft_term term, raft_id vote);
/* Sets reply_to of a vote reply that answers the probe but has no in_reply_to. */
void raft_adapter_probe_link(struct raft_adapter *adapter, struct raft_program_message *message);
/* Checks the answer to the probe. Returns false for any other message. */
bool raft_adapter_probe_take(struct raft_adapter *adapter,
                             const struct raft_program_message *message);

/* log_probe.c */
/* Call it before the facts get a message for the program. It may write a probe first. */
void raft_adapter_log_probe_send(struct raft_adapter *adapter,
                                 const struct raft_program_message *message, struct raft_span line);
/* Call it for each message of the program. Returns true for the answer to the probe. */
bool raft_adapter_log_probe_take(struct raft_adapter *adapter,
                                 const struct raft_program_message *message);

/* snapshots.c. Call it for each message between nodes or to raftctl, after the facts got it. */
void raft_adapter_count_snapshots(struct raft_adapter *adapter,
                                  const struct raft_program_message *message);

/* proofs.c */
enum { RAFT_ADAPTER_WHOLE_BYTES = 450 }; /* A longer message is kept without its middle. */
struct raft_adapter_proofs *raft_adapter_proofs_create(void);
/* Keeps a message as a proof, and notes its unread fields. Call it for each one, before the facts
 * get it. */
void raft_adapter_remember(struct raft_adapter *adapter, const struct raft_program_message *message,
                           struct raft_span line);
/* The same for a message of a binary format, which is quoted by its meaning. */
void raft_adapter_remember_decoded(struct raft_adapter *adapter,
                                   const struct raft_program_message *message);

/* unread.c */
struct raft_adapter_fields *raft_adapter_fields_create(void);
/* Tells the host if the message changes what raft_adapter_unread() says. */
void raft_adapter_note_unread(struct raft_adapter *adapter,
                              const struct raft_program_message *message);

/* entries.c */
struct raft_adapter_entries *raft_adapter_entries_create(void);
/* Gives the host the new entries of the newest message, which the program has sent. */
void raft_adapter_tell_entries(struct raft_adapter *adapter,
                               const struct raft_program_message *message);

#endif
