/* SPDX-License-Identifier: MIT
 *
 * The steps that protect a datagram, shared by the adapters and the client. With a key, a datagram
 * gets a seal: a trailer that authenticates it. Two processes first pair by exchanging greetings,
 * which are empty handshake datagrams. seal.h has the protocol.
 *
 * Sending:   raft_sealed_finish() is the last step before the socket.
 * Receiving: raft_sealed_open() reads the header, then come the caller's own checks of receiver and
 *            sender, then raft_sealed_verify(). If raft_sealed_answer() returns a datagram, it is
 *            sent to where the checked one came from. A greeting ends here: it has no packet.
 *
 * A process without a key has the seal nullptr. Its datagrams have a checksum only. A sealed
 * datagram has a bit set in its version, so that each side notices when the other one has a key and
 * it has none.
 */
#ifndef RAFT_COMMS_SEALED_H
#define RAFT_COMMS_SEALED_H

#include "comms/datagram.h"
#include "comms/seal.h"

/* Makes a seal with all keys. Returns nullptr if there is no memory. */
struct raft_seal *raft_sealed_create(uint64_t cluster, const struct raft_keys *keys);

/* Completes a datagram with its checksum, and with a key encrypts and seals it. The buffer has room
 * for RAFT_SEAL_BYTES more. Returns the new size. A node that is not paired yet would refuse the
 * datagram. So it is replaced by a greeting; a small datagram is kept, and sent when the node has
 * answered. */
size_t raft_sealed_finish(struct raft_seal *seal, const struct raft_seal_party *to,
                          uint8_t *datagram, size_t bytes);

/* Reads the header and takes the seal off *datagram. Returns RAFT_DROP_NONE, or what is wrong. */
enum raft_drop raft_sealed_open(const struct raft_seal *seal, struct raft_span *datagram,
                                struct raft_datagram_header *header);

/* Verifies an opened datagram: its seal, or without a key its checksum. Returns RAFT_DROP_NONE, or
 * what is wrong. The body of a valid one is decrypted in place. */
enum raft_drop raft_sealed_verify(struct raft_seal *seal, struct raft_span datagram,
                                  const struct raft_datagram_header *header,
                                  struct raft_seal_verdict *verdict);

/* Makes the answer to a verified datagram, also to a dropped one. buffer is RAFT_SEALED_ANSWER_MAX
 * long. Returns the size, 0 = no answer. */
enum { RAFT_SEALED_ANSWER_MAX = RAFT_SEAL_KEPT_MAX + RAFT_SEAL_BYTES };
size_t raft_sealed_answer(struct raft_seal *seal, const struct raft_datagram_header *header,
                          uint64_t incarnation, const struct raft_seal_verdict *verdict,
                          uint8_t *buffer);

#endif
