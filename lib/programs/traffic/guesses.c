/* SPDX-License-Identifier: MIT */
/* Remembers which keys were taken for fields by a guess, and names them in a finding. */
#include "traffic/guesses.h"

#include <string.h>

#include "base/text.h"

#define BIT RAFT_PROGRAM_BIT

/* The fields that are read from each type of message. */
static const uint32_t read_fields[] = {
    [RAFT_MESSAGE_VOTE] = BIT(TERM) | BIT(LAST_LOG_INDEX) | BIT(LAST_LOG_TERM),
    [RAFT_MESSAGE_VOTE_REPLY] = BIT(TERM) | BIT(VOTE_GRANTED),
    [RAFT_MESSAGE_APPEND] =
        BIT(TERM) | BIT(PREV_LOG_INDEX) | BIT(PREV_LOG_TERM) | BIT(ENTRIES) | BIT(LEADER_COMMIT),
    [RAFT_MESSAGE_APPEND_REPLY] = BIT(TERM) | BIT(SUCCESS)};

static void copy_name(const struct raft_program_key *key, char name[RAFT_PROGRAM_TYPE_BYTES])
{
    raft_text_escape((struct raft_span){key->name, strlen(key->name)}, name,
                     RAFT_PROGRAM_TYPE_BYTES);
}

void raft_traffic_note_guesses(struct raft_traffic_guesses *guesses,
                               const struct raft_traffic_reading *reading,
                               const struct raft_traffic_message *message)
{
    const struct raft_traffic_layout *layout = reading->layout;
    const struct raft_program_key *keys = reading->keys.list;
    enum raft_message_type type = message->meaning.type;

    uint32_t added = read_fields[type] & layout->guessed & ~message->missing & ~guesses->fields;
    for (uint32_t left = added; left != 0; left &= left - 1) {
        int field = __builtin_ctz(left);
        copy_name(&keys[layout->places[field]], guesses->keys[field]);
    }
    guesses->fields |= added;

    /* The result of a structure that serves both directions is no flag of the request. */
    uint64_t flags = layout->unknown_flags;
    if (layout->places[RAFT_PROGRAM_VOTE_GRANTED] >= 0) {
        flags &= ~(UINT64_C(1) << layout->places[RAFT_PROGRAM_VOTE_GRANTED]);
    }
    if (type == RAFT_MESSAGE_VOTE && flags != 0 && guesses->pre_vote[0] == 0) {
        copy_name(&keys[__builtin_ctzll(flags)], guesses->pre_vote);
    }
}

/* Returns the fields on which a finding depends (examiner.c). */
static uint32_t find_needed_fields(enum raft_program_rule rule)
{
    if (rule == RAFT_PROGRAM_RULE_ONE_LEADER) {
        return BIT(TERM) | BIT(PREV_LOG_INDEX);
    }
    if (rule == RAFT_PROGRAM_RULE_COMPLETE_LEADER) {
        return read_fields[RAFT_MESSAGE_VOTE] | BIT(LEADER_COMMIT);
    }
    if (rule == RAFT_PROGRAM_RULE_PREV_ENTRY) {
        return (read_fields[RAFT_MESSAGE_APPEND] & ~BIT(LEADER_COMMIT)) | BIT(SUCCESS);
    }
    return read_fields[RAFT_MESSAGE_VOTE_REPLY];
}

void raft_traffic_explain_guesses(const struct raft_traffic_guesses *guesses,
                                  enum raft_program_rule rule, char *text, size_t bytes)
{
    uint32_t needed = find_needed_fields(rule);
    char list[160] = "";

    for (uint32_t left = needed & guesses->fields; left != 0; left &= left - 1) {
        enum raft_program_field field = (enum raft_program_field)__builtin_ctz(left);
        raft_text_join(list, sizeof list, ", ", "%s=%s", raft_program_field_name(field),
                       guesses->keys[field]);
    }

    if ((needed & BIT(VOTE_GRANTED)) != 0 && guesses->pre_vote[0] != 0) {
        raft_text_join(list, sizeof list, ", ", "that %s marks a pre-vote", guesses->pre_vote);
    }

    text[0] = 0;
    if (list[0] != 0) {
        raft_text_format(text, bytes,
                         "raftctl has misread a field (it guessed %s; correct that with --fields)",
                         list);
    }
}
