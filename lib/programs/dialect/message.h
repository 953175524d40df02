/* SPDX-License-Identifier: MIT
 *
 * The messages of a user's own Raft program: one JSON object a line,
 *
 *     {"src": "n1", "dest": "n2", "body": {"type": "request_vote", "msg_id": 7, "term": 3, ..}}
 *
 * A reply has in_reply_to, the msg_id of its request. raft_program_read() also finds out what a
 * message means for Raft. Each field is known or missing (keys.h). The first entry of a log
 * has the index 1 here, also if the program counts from 0.
 */
#ifndef RAFT_PROGRAM_MESSAGE_H
#define RAFT_PROGRAM_MESSAGE_H

#include "dialect/names.h"
#include "raft/types.h"
#include "json/json.h"

enum {
    RAFT_PROGRAM_LINE_MAX = 1500000, /* has room for a value of 1 MiB, and fits into a packet */
    RAFT_PROGRAM_EMPTY_ENTRIES = 4,  /* A log may begin with so many entries of term 0. */
    RAFT_PROGRAM_NAME_BYTES = 32
};

struct raft_program_message {
    char src[RAFT_PROGRAM_NAME_BYTES]; /* "n1", "c1" */
    char dest[RAFT_PROGRAM_NAME_BYTES];
    raft_id from; /* 0 = not a node */
    raft_id to;
    char type[RAFT_PROGRAM_TYPE_BYTES]; /* "" = a blank line */
    int64_t id;                         /* msg_id; -1 = none */
    int64_t reply_to;                   /* in_reply_to; -1 = none */
    struct raft_json *json;             /* the whole object; owned */
    /* The message as one of Raft; meaning.type is 0 if it is none. In a reply, meaning.id is the id
     * of the request. The data of an entry is the JSON of its command, with sorted keys. Many logs
     * begin with an entry of term 0; it becomes a NOOP without data. */
    struct raft_message meaning;
    uint32_t missing;    /* mask of the unknown fields (RAFT_PROGRAM_BIT); they read as 0 */
    uint32_t unnamed;    /* those of them for which no key was found */
    char others[160];    /* if there are such: the keys that were not understood, "idx, info" */
    uint32_t from_zero;  /* mask of the indexes that are -1, which the names do not tell yet */
    uint32_t negative;   /* mask of the terms that are -1; the meaning has 0 for them */
    uint32_t term_place; /* learnt place of the term in array entries, from 1; 0 = none */
    raft_index claimed;  /* a reply: the highest number in it that may be an index */
    struct {
        bool says_no;        /* a flag, or the term of a conflict */
        raft_index conflict; /* 0 = none */
        raft_index end;      /* of the sender's log, or the index after it; 0 = none */
    } rest;                  /* a reply: what its further fields say about the result */
    /* In a request for a vote, its reply, or a successful reply to an append: a hash of the fields
     * that are not understood; 0 = there are none. */
    uint64_t unread_hash;
    char unread_keys[64];       /* the names of these fields, as a list of program_fields */
    bool has_term;              /* also if its type is not known */
    bool has_commit;            /* no append, but it tells a commit index */
    bool has_entries;           /* also if they were not read */
    bool has_partial_commands;  /* of an array entry, only one of several values was read */
    bool may_have_snapshot;     /* an append with a further key */
    struct raft_entry *entries; /* of meaning.append; owned */
    char *payloads;             /* of the entries; owned */
};

/* Reads a line, with or without its line end. On an error the message is empty, and `why` tells a
 * beginner what is wrong with the line and how a message looks. Finish the message in any case. */
enum raft_error raft_program_read(const char *line, size_t bytes,
                                  const struct raft_program_names *names,
                                  struct raft_program_message *message, char *why,
                                  size_t why_bytes);
void raft_program_message_finish(struct raft_program_message *message);

/* Sets message->meaning from message->json; it may be called again for the same message. `type` is
 * the type to read it as, such as RAFT_PROGRAM_REQUEST_VOTE_REPLY. With RAFT_PROGRAM_FIELD_COUNT
 * the type is found from the message's name or keys. */
void raft_program_find_meaning(struct raft_program_message *message,
                               const struct raft_program_names *names,
                               enum raft_program_field type);

/* Reads an integer, also one such as 7.0: some libraries write each number as a double. Returns -1
 * if it is missing, negative or no integer. */
int64_t raft_program_read_number(const struct raft_json *body, const char *key);

/* Maelstrom gives each message that it delivers the key "id" beside "src". Returns the line of a
 * valid message with this key, unless it has one already. The caller frees it. */
char *raft_program_add_id(struct raft_span line, uint64_t id);

/* Returns the meaning for observers, with RAFT_UNREAD (raft/known.h) for what is missing. */
struct raft_message raft_program_shown(const struct raft_program_message *message);
/* The same with only the count of an append's entries, so that it can outlive the message. */
struct raft_message raft_program_summary(const struct raft_program_message *message);

#endif
