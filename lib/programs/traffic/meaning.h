/* SPDX-License-Identifier: MIT
 *
 * Reads a decoded value (flow.h) as a message of Raft. Indexes stay as the server counts them, and
 * entries are only counted.
 */
#ifndef RAFT_TRAFFIC_MEANING_H
#define RAFT_TRAFFIC_MEANING_H

#include "traffic/layout.h"
#include "traffic/marks.h"

/* A value with its keys. It borrows from the value. */
struct raft_traffic_reading {
    const struct raft_traffic_value *value;
    const struct raft_traffic_layout *layout;
    struct raft_program_keys keys;
};

struct raft_traffic_message {
    /* Its type is 0 if it is none of Raft. Both kinds of reply have their result in is_yes. */
    struct raft_message meaning;
    uint32_t missing; /* mask of the fields that it lacks (RAFT_PROGRAM_BIT) */
    bool is_yes;
    bool is_term_omitted; /* its term is 0, and was not in the bytes */
    /* An append without a previous entry, or with a result: a follower may send it. */
    bool is_vague;
    /* state.h sets these for a reply. The request is borrowed until the next message. */
    const struct raft_traffic_message *request;
    bool is_paired; /* it certainly answers this request, or one of the same term and kind */
};

void raft_traffic_list_keys(struct raft_traffic_reading *reading,
                            const struct raft_traffic_value *value,
                            const struct raft_program_names *names,
                            struct raft_traffic_layouts *layouts);

/* Whether it is a message of Raft, or may be the reply to one. */
bool raft_traffic_has_type(const struct raft_traffic_reading *reading);

/* Call it for each value before the first Raft message of a connection. The first other one is the
 * "greeting", which may name a Raft group. Sets *greeting to its marks; the caller frees them. */
void raft_traffic_note_greeting(const struct raft_traffic_reading *reading,
                                struct raft_traffic_marks **greeting);

/* Reads it as this type, such as RAFT_PROGRAM_APPEND_ENTRIES_REPLY. Sets no nodes and no id. */
struct raft_traffic_message raft_traffic_read(const struct raft_traffic_reading *reading,
                                              enum raft_program_field type);

/* Writes the Raft group that the message names, such as "shard 2"; "" = none. */
void raft_traffic_find_group(const struct raft_traffic_reading *reading,
                             char group[RAFT_TRAFFIC_NAME_BYTES]);

/* Marks each key that may tell two Raft groups apart: all but the fields of a request,
 * the names of nodes, and what program_fields ignores. */
void raft_traffic_add_unread(const struct raft_traffic_reading *reading,
                             struct raft_traffic_marks *to);

/* What tells a request from a reply that has the same name. */
struct raft_traffic_form {
    uint64_t name;      /* a hash of its label */
    uint64_t unknown;   /* a hash of the keys that a request does not need; 0 = it has none */
    bool describes_log; /* it has entries, a commit index or a position in a log */
};
struct raft_traffic_form raft_traffic_find_form(const struct raft_traffic_reading *reading);

/* Returns whether a reply to a request for votes may hold its result in an unknown key. If so,
 * writes a sentence that quotes the reply and says how to name the key. */
bool raft_traffic_explain_unread_vote(const struct raft_traffic_reading *reading,
                                      const struct raft_traffic_message *message, char *text,
                                      size_t bytes);

/* Whether a request for votes or its reply has an unknown key, which may mark a pre-vote. */
bool raft_traffic_may_be_pre_vote(const struct raft_traffic_reading *reading);

/* For a field that was not read: whether the message has a key that may hold it. */
bool raft_traffic_may_hide(const struct raft_traffic_reading *reading,
                           enum raft_program_field field);

/* Writes the path and the keys with their values, printable and perhaps cut. */
void raft_traffic_quote(const struct raft_traffic_reading *reading,
                        char text[RAFT_TRAFFIC_TEXT_BYTES]);

#endif
