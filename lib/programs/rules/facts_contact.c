/* SPDX-License-Identifier: MIT
 *
 * Decides when a follower was last in contact with its leader. Messages are delivered even to a
 * deadlocked program, so an append counts only once the program replies. Some correct programs
 * never reply to heartbeats, however, so delivery is enough for the kinds of append that a program
 * has not been seen to answer.
 *
 * Replies are counted rather than paired with requests: without ids, an acknowledgement of entries
 * could be paired with an unanswered heartbeat.
 */
#include <sys/param.h>

#include "rules/facts_state.h"

enum { HEARTBEATS_MIN = 3 }; /* that a program must answer before it is expected to */

void raft_facts_note_delivery(struct raft_facts *facts, const struct raft_program_message *message)
{
    struct raft_program_contact *contact = &facts->contact;
    const struct raft_message *meaning = &message->meaning;
    bool has_entries = message->has_entries || meaning->append.count > 0;

    /* A program may reply to a new term or commit index, and ignore all other heartbeats. */
    if (!has_entries && meaning->term == facts->term && meaning->append.commit <= contact->commit) {
        contact->heartbeats++;
    }
    contact->commit = MAX(contact->commit, meaning->append.commit);
    contact->unanswered++;
    contact->delivered = facts->now;

    /* A busy leader sends no plain heartbeats, so the program may never have had one to answer.
     * Heartbeats that follow unanswered entries must not hide that it has stopped replying. */
    contact->owes_reply |= has_entries;
    if (contact->replies < (contact->owes_reply ? RAFT_REPLIES_TO_ENTRIES : RAFT_REPLIES_TO_ALL)) {
        facts->heard = facts->now;
    }
}

void raft_facts_note_reply(struct raft_facts *facts, const struct raft_program_request *request)
{
    struct raft_program_contact *contact = &facts->contact;
    facts->heard = contact->delivered;
    contact->owes_reply = false;
    if (request == nullptr || request->term != facts->term ||
        contact->replies == RAFT_REPLIES_TO_ALL) {
        return;
    }

    if (contact->unanswered > 0) {
        contact->unanswered--;
    }

    /* A program may reply only to reject an append. */
    if (facts->following == RAFT_SUBSTATE_OUT_OF_SYNC) {
        contact->heartbeats = 0;
        return;
    }

    /* Even if all unanswered appends were heartbeats, most heartbeats must have been answered. */
    bool answers_all = contact->heartbeats >= HEARTBEATS_MIN + 4 * contact->unanswered;
    contact->replies = answers_all ? RAFT_REPLIES_TO_ALL : RAFT_REPLIES_TO_ENTRIES;
}
