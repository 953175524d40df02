/* SPDX-License-Identifier: MIT
 *
 * Recognises the "words" of a recipe: placeholders in braces, such as {port}, {to.id} or {hex:ff}.
 * One table lists all of them, with the places that allow each. recipe_words.c replaces them.
 *
 * Any other text in braces is left alone, because recipes also contain JSON, regular expressions
 * and shell code.
 */
#ifndef RAFT_SPEC_RECIPE_PLACEHOLDERS_H
#define RAFT_SPEC_RECIPE_PLACEHOLDERS_H

#include "spec/recipe.h"

enum { RAFT_CLIENT_TEXTS = 3 }; /* key, value and old, always in this order */

enum raft_word {
    RAFT_WORD_PORT, /* RAFT_WORD_PORT + k is {port}, {port2} and so on. */
    RAFT_WORD_ID = RAFT_SPEC_SERVER_PORTS,
    RAFT_WORD_INDEX,
    RAFT_WORD_COUNT,
    RAFT_WORD_HOST,
    RAFT_WORD_FOLDER,
    RAFT_WORD_SHARED_FOLDER,
    RAFT_WORD_HELPER_PORT,
    RAFT_WORD_GOSSIP_KEY,
    RAFT_WORD_ALL,
    RAFT_WORD_PEERS,
    RAFT_WORD_KEY,
    RAFT_WORD_KEY64 = RAFT_WORD_KEY + RAFT_CLIENT_TEXTS,
    RAFT_WORD_BODY = RAFT_WORD_KEY64 + RAFT_CLIENT_TEXTS,
    RAFT_WORD_BYTES,
    RAFT_WORD_RANDOM,
    RAFT_WORD_KEY_BYTES,
    RAFT_WORD_REQUEST_NUMBER = RAFT_WORD_KEY_BYTES + RAFT_CLIENT_TEXTS,
    RAFT_WORD_ELECTION_TIMEOUT,
    RAFT_WORD_HEARTBEAT,
    RAFT_WORD_FILE,
    RAFT_WORD_REVISION,
    RAFT_WORD_HEX,
    RAFT_WORD_SUCCESSOR,
    RAFT_WORD_MEMBER,
    RAFT_WORD_KEPT,
    RAFT_WORD_NONE,
    RAFT_WORD_SELF /* only the part of {to.self} and {member.self} */
};

/* What a word stands for. */
enum raft_word_kind {
    RAFT_WORD_IS_TEXT,      /* no word */
    RAFT_WORD_OF_NODE,      /* a number or the host of one node */
    RAFT_WORD_OF_CLUSTER,   /* a folder, the helper's port, a list of nodes, or a timeout */
    RAFT_WORD_OF_CLIENT,    /* a client's text, plain or in Base64 */
    RAFT_WORD_OF_SEND,      /* {body}, {bytes} and {random} */
    RAFT_WORD_OF_REQUEST,   /* the length of a client's text, or the number of the request */
    RAFT_WORD_OF_TOOL,      /* {file} of backup and restore */
    RAFT_WORD_OF_HASH,      /* {revision} */
    RAFT_WORD_OF_BYTES,     /* {hex:00ff} */
    RAFT_WORD_OF_SUCCESSOR, /* a word of the new leader in a transfer step, such as {to.id} */
    RAFT_WORD_OF_MEMBER,    /* a word of the node that joins or leaves, such as {member.id} */
    RAFT_WORD_OF_SETUP      /* {setup.NAME} */
};

struct raft_placeholder {
    enum raft_word word;
    enum raft_word_kind kind;
    size_t bytes;        /* with its braces */
    enum raft_word part; /* RAFT_WORD_ID for {to.id}, and so on; RAFT_WORD_NONE = invalid */
};

/* Reads the word that begins at `at`, which points into `text`. */
struct raft_placeholder raft_recipe_placeholder_read(const char *text, const char *at);

bool raft_recipe_placeholder_is_in(const char *text, enum raft_word word);

/* Returns a word as it is written, such as "{key}". */
const char *raft_recipe_placeholder_spelling(enum raft_word word);

#endif
