/* SPDX-License-Identifier: MIT
 *
 * Keeps the note of traffic_note.h, and publishes the verdict that two nodes have led one term.
 */
#include "traffic_note.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "live/live.h"
#include "server.h"
#include "traffic/claims.h"

#define BIT RAFT_PROGRAM_BIT

/* The number of the note with the group that all nodes show. It follows those of the nodes. */
enum { GROUP_NOTE = RAFT_NODES_MAX };

static struct raft_json *note;
static uint32_t found;  /* mask of the fields and types that were understood */
static uint32_t hinted; /* mask of those that have had a hint */
static bool has_term;   /* a request with a term was seen */

/* Writes the note, without its oldest claims if it is too long. */
static void write_note(void)
{
    struct raft_json *claims = raft_json_get(note, "claims");
    char *text = raft_json_text(note);
    while (strlen(text) + 2 * sizeof(uint64_t) > RAFT_SHM_NOTE_BYTES &&
           raft_json_key(claims, 0) != NULL) {
        struct raft_json *oldest = raft_json_take(claims, raft_json_key(claims, 0));
        raft_json_free(&oldest);
        free(text);
        text = raft_json_text(note);
    }
    /* Without the note, two leaders of a term make the check "not checked". */
    (void)raft_shm_note_write(adapter.shm, RAFT_SHM_NOTE_CHECKED, adapter.slot, text);
    free(text);
}

/* Sets a text, unless the note has one already. Returns whether it is new. */
static bool note_once(const char *key, const char *text)
{
    if (raft_json_get(note, key) != NULL) {
        return false;
    }
    raft_json_add_string(note, key, text);
    write_note();
    return true;
}

void traffic_note_open(void)
{
    note = adapter_read_note(RAFT_SHM_NOTE_CHECKED, adapter.slot);
    if (raft_json_get(note, "claims") != NULL) {
        raft_json_add_bool(note, "restarted", true);
    } else {
        raft_json_free(&note);
        note = raft_json_object();
        (void)raft_json_add_object(note, "claims");
    }
    (void)raft_json_add_object(note, "hints");
    raft_json_add_count(note, "node", adapter.common.id);
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        if (check != RAFT_LIVE_ELECTION) {
            raft_json_add_string(note, raft_live_name(check),
                                 "the traffic of a server does not prove it");
        }
    }
    write_note();
}

void traffic_note_close(void)
{
    raft_json_free(&note);
}

/* Gives each field of the mask this message as its hint; without a message removes the hints. */
static void set_hints(uint32_t fields, const struct raft_traffic_reading *reading)
{
    struct raft_json *hints = raft_json_get(note, "hints");
    char text[RAFT_TRAFFIC_TEXT_BYTES];
    if (fields == 0) {
        return;
    }
    if (reading != NULL) {
        raft_traffic_quote(reading, text);
        hinted |= fields;
    }
    for (; fields != 0; fields &= fields - 1) {
        raft_json_add_string(
            hints, raft_program_field_name((enum raft_program_field)__builtin_ctz(fields)),
            reading != NULL ? text : NULL);
    }
    write_note();
}

/* Once a message has had a term, those without one are not taken for requests of Raft. */
static void drop_hints_without_term(void)
{
    static const enum raft_program_field types[] = {RAFT_PROGRAM_REQUEST_VOTE,
                                                    RAFT_PROGRAM_APPEND_ENTRIES};
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        struct raft_json *hint =
            raft_json_take(raft_json_get(note, "hints"), raft_program_field_name(types[i]));
        raft_json_free(&hint);
        hinted &= ~(1U << types[i]);
    }
    has_term = true;
}

/* An unknown request may be one for votes or an append. The first ones are mostly for votes, so the
 * hint for appends is the next one of another kind. */
static void hint_at_types(const struct raft_traffic_reading *reading)
{
    static uint64_t vote_layout;
    const uint32_t types = BIT(REQUEST_VOTE) | BIT(APPEND_ENTRIES);
    const struct raft_traffic_layout *layout = reading->layout;
    bool is_like_raft = layout->places[RAFT_PROGRAM_TERM] >= 0;
    uint32_t wanted = is_like_raft == has_term ? types & ~found & ~hinted : 0;
    if ((wanted & BIT(REQUEST_VOTE)) != 0) {
        vote_layout = layout->hash;
        set_hints(BIT(REQUEST_VOTE), reading);
    } else if (layout->hash != vote_layout) {
        set_hints(wanted, reading);
    }
}

void traffic_note_message(const struct raft_traffic_reading *reading,
                          const struct raft_traffic_message *message)
{
    static const uint32_t needed[] = {[RAFT_MESSAGE_VOTE] = BIT(REQUEST_VOTE) | BIT(TERM),
                                      [RAFT_MESSAGE_VOTE_REPLY] = 0,
                                      [RAFT_MESSAGE_APPEND] =
                                          BIT(APPEND_ENTRIES) | BIT(TERM) | BIT(LEADER_COMMIT),
                                      [RAFT_MESSAGE_APPEND_REPLY] = BIT(SUCCESS)};
    enum raft_program_field type = reading->layout->type;
    uint32_t fields = needed[message->meaning.type];
    bool may_be_request = reading->value->part != RAFT_TRAFFIC_RETURN && reading->keys.count > 0 &&
                          !reading->layout->may_answer_any;
    if (!has_term && may_be_request && reading->layout->places[RAFT_PROGRAM_TERM] >= 0) {
        drop_hints_without_term();
    }
    if (message->meaning.type != 0) {
        (void)note_once("format", reading->value->format);
        set_hints(fields & ~message->missing & ~found, NULL);
        found |= fields & ~message->missing;
    } else if (may_be_request && type == RAFT_TRAFFIC_NO_TYPE) {
        hint_at_types(reading);
    } else if (type == RAFT_PROGRAM_REQUEST_VOTE || type == RAFT_PROGRAM_APPEND_ENTRIES) {
        fields = BIT(TERM);
    }
    for (uint32_t left = fields & message->missing & ~found & ~hinted; left != 0;
         left &= left - 1) {
        enum raft_program_field field = (enum raft_program_field)__builtin_ctz(left);
        if (field == RAFT_PROGRAM_TERM || raft_traffic_may_hide(reading, field)) {
            set_hints(1U << field, reading);
        }
    }
}

void traffic_note_unread(raft_id peer, const char *why, bool had_messages)
{
    char text[RAFT_TRAFFIC_TEXT_BYTES + 64];
    raft_text_format(text, sizeof text, "traffic between n%u and n%u is not read: %s",
                     adapter.common.id, peer, why);
    (void)note_once("unread", text);
    if (had_messages && note_once(raft_live_name(RAFT_LIVE_ELECTION), text)) {
        adapter_tell(&adapter.common, 0, text);
    }
}

void traffic_note_mixed(void)
{
    static const char text[] = "messages alternate between leaders or terms, as if several Raft "
                               "groups shared the traffic; meanwhile the state is not shown";
    if (note_once("mixed", text)) {
        adapter_tell(&adapter.common, 0, text);
    }
}

bool traffic_note_has_verdict(void)
{
    char text[RAFT_SHM_NOTE_BYTES];
    return raft_shm_note_read(adapter.shm, RAFT_SHM_NOTE_PROVED, RAFT_LIVE_ELECTION, text) > 0;
}

bool traffic_note_shows_group(const char *group)
{
    if (raft_json_get(note, "group") == NULL) {
        char first[RAFT_SHM_NOTE_BYTES];
        bool is_agreed =
            raft_shm_note_write_once(adapter.shm, RAFT_SHM_NOTE_CHECKED, GROUP_NOTE, group) &&
            raft_shm_note_read(adapter.shm, RAFT_SHM_NOTE_CHECKED, GROUP_NOTE, first) > 0;
        (void)note_once("group", is_agreed ? first : group);
    }
    return strcmp(raft_json_string(note, "group", ""), group) == 0;
}

static bool has_any_restarted(void)
{
    bool has_restarted = false;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        struct raft_json *other = adapter_read_note(RAFT_SHM_NOTE_CHECKED, slot);
        has_restarted |= raft_json_bool(other, "restarted", false);
        raft_json_free(&other);
    }
    return has_restarted;
}

static void compare_claims(const struct raft_json *own, const struct raft_json *other, raft_id node)
{
    raft_term term = (raft_term)raft_json_integer(own, "term", 0);
    char doubt[RAFT_LIVE_WHY_BYTES];
    char text[RAFT_LIVE_WHY_BYTES];
    if (raft_traffic_prove(own, other, doubt, sizeof doubt)) {
        const char *lines[] = {raft_json_string(other, "line", ""),
                               raft_json_string(own, "line", "")};
        adapter_tell_two_leaders(node, term, lines, has_any_restarted());
        return;
    }
    raft_text_format(text, sizeof text, "n%u and n%u sent appends in term %llu, but %s", node,
                     adapter.common.id, (unsigned long long)term, doubt);
    if (note_once(raft_live_name(RAFT_LIVE_ELECTION), text)) {
        adapter_tell(&adapter.common, 0, text);
    }
}

/* Each node writes its note before it reads the others, so at least the later one sees both. */
void traffic_note_claim(struct raft_json *claim)
{
    struct raft_json *claims = raft_json_get(note, "claims");
    char term[24];
    raft_text_format(term, sizeof term, "%lld", (long long)raft_json_integer(claim, "term", 0));
    raft_json_add(claims, term, claim);
    write_note();
    const struct raft_json *own = raft_json_get(claims, term); /* It may not have fitted. */
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX && own != NULL; slot++) {
        struct raft_json *other = adapter_read_note(RAFT_SHM_NOTE_CHECKED, slot);
        const struct raft_json *rival = raft_json_get(raft_json_get(other, "claims"), term);
        if (slot != adapter.slot && rival != NULL) {
            compare_claims(own, rival, (raft_id)raft_json_integer(other, "node", 0));
        }
        raft_json_free(&other);
    }
}
