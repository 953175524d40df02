/* SPDX-License-Identifier: MIT
 *
 * Keeps the note of traffic_note.h, and publishes the findings of the examiner.
 */
#include "traffic_note.h"

#include <stdlib.h>
#include <string.h>

#include "adapter/adapter.h"
#include "base/text.h"
#include "live/live.h"
#include "notes/verdict.h"
#include "probes.h"
#include "rules/causes.h"
#include "traffic/note.h"

#define BIT RAFT_PROGRAM_BIT

enum { TEXT_BYTES = RAFT_TRAFFIC_NOTE_TEXT };

static struct raft_traffic_note note;  /* The first text of each kind stays. */
static struct raft_traffic_note other; /* of the node that was read last; too large for a stack */
static uint64_t vote_layout;           /* of the message that is the hint for request_vote */

/* A check that is doubted keeps that reason. */
static void add_limits(void)
{
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        const char *limit = raft_traffic_explain_limit(check);
        if (check == RAFT_LIVE_STATE_MACHINE) {
            limit = replicas_explain_limit(limit);
        }
        if (!note.is_doubted[check]) {
            raft_text_format(note.checked.unchecked[check], TEXT_BYTES, "%s",
                             limit != nullptr ? limit : "");
        }
    }
}

/* Leaves out the oldest claims if the note is too long. Without the note, two leaders of a term
 * make the check "not checked". */
static void write_note(void)
{
    note.checked.has_compared = replicas_has_compared();
    if (probes.recipe.reads_traffic) {
        add_limits();
    } else {
        probes_add_unchecked(&note.checked);
    }

    while (!raft_traffic_note_write(adapter.shm, adapter.slot, &note) &&
           note.record.claims_count > 0) {
        raft_traffic_drop_claim(&note.record, 0);
    }
}

void traffic_note_write(void)
{
    write_note();
}

/* Sets a text of the note, unless it is set already. Returns whether it is new. */
static bool note_once(char place[TEXT_BYTES], const char *text)
{
    if (place[0] != 0) {
        return false;
    }

    raft_text_format(place, TEXT_BYTES, "%s", text);
    write_note();
    return true;
}

/* Says why the traffic cannot show that a check holds. Probes may still show it. */
static void note_unchecked(enum raft_live_check check, const char *text)
{
    if (probes.recipe.reads_traffic && !note.is_doubted[check]) {
        note.is_doubted[check] = true;
        raft_text_format(note.checked.unchecked[check], TEXT_BYTES, "%s", text);
        write_note();
        adapter_tell(&adapter.common, 0, text);
    }
}

/* Keeps the first violation of a check that is not proved. */
static void note_doubt(enum raft_live_check check, const char *text)
{
    if (note.checked.doubts[check][0] == 0) {
        raft_text_format(note.checked.doubts[check], sizeof note.checked.doubts[check], "%s", text);
        write_note();
    }

    note_unchecked(check, text);
}

void traffic_note_open(void)
{
    bool is_restarted = raft_traffic_note_read(adapter.shm, adapter.slot, &note) &&
                        note.record.node == adapter.common.id;
    if (!is_restarted) {
        memset(&note, 0, sizeof note);
    }

    note.record.node = adapter.common.id;
    note.record.has_restarted = is_restarted;

    /* The user may have changed program_fields meanwhile, so the hints begin anew. */
    memset(&note.hints, 0, sizeof note.hints);
    vote_layout = 0;

    write_note();
}

/* -- hints ------------------------------------------------------------------------------------- */

/* Gives each field of the mask this message as its hint. */
static void set_hints(uint32_t fields, const struct raft_traffic_reading *reading)
{
    for (uint32_t left = fields; left != 0; left &= left - 1) {
        raft_traffic_quote(reading, note.hints.texts[__builtin_ctz(left)]);
    }

    if (fields != 0) {
        note.hints.hinted |= fields;
        write_note();
    }
}

static void set_found(uint32_t fields)
{
    if ((fields & ~note.hints.found) != 0) {
        note.hints.found |= fields;
        write_note();
    }
}

/* An unknown request may be one for votes or an append. The first ones are mostly for votes, so the
 * hint for appends is the next one of another kind. */
static void hint_at_types(const struct raft_traffic_reading *reading)
{
    struct raft_traffic_hints *hints = &note.hints;
    const struct raft_traffic_layout *layout = reading->layout;
    bool has_term = layout->places[RAFT_PROGRAM_TERM] >= 0;
    uint32_t wanted = (BIT(REQUEST_VOTE) | BIT(APPEND_ENTRIES)) & ~hints->found & ~hints->hinted;
    if (has_term != hints->has_term) {
        return;
    }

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

    struct raft_traffic_hints *hints = &note.hints;
    enum raft_program_field type = reading->layout->type;
    uint32_t fields = needed[message->meaning.type];
    bool may_be_request = reading->value->part != RAFT_TRAFFIC_RETURN && reading->keys.count > 0 &&
                          !reading->layout->may_answer_any;

    if (!hints->has_term && may_be_request && reading->layout->places[RAFT_PROGRAM_TERM] >= 0) {
        /* From now on, messages without a term are not taken for requests of Raft. */
        hints->hinted &= ~(BIT(REQUEST_VOTE) | BIT(APPEND_ENTRIES));
        hints->has_term = true;
    }

    if (message->meaning.type != 0) {
        (void)note_once(note.format, reading->value->format);
        set_found(fields & ~message->missing);
    } else if (may_be_request && type == RAFT_TRAFFIC_NO_TYPE) {
        hint_at_types(reading);
    } else if (type == RAFT_PROGRAM_REQUEST_VOTE || type == RAFT_PROGRAM_APPEND_ENTRIES) {
        fields = BIT(TERM);

        /* The user's name for this type fits, so it is not asked for again. */
        if (adapter.names.list[type][0] != 0) {
            set_found(1U << type);
        }
    }

    char why[TEXT_BYTES];
    if (!note.is_doubted[RAFT_LIVE_VOTES] &&
        raft_traffic_explain_unread_vote(reading, message, why, sizeof why)) {
        note_unchecked(RAFT_LIVE_VOTES, why);
    }

    for (uint32_t left = fields & message->missing & ~hints->found & ~hints->hinted; left != 0;
         left &= left - 1) {
        enum raft_program_field field = (enum raft_program_field)__builtin_ctz(left);
        if (field == RAFT_PROGRAM_TERM || raft_traffic_may_hide(reading, field)) {
            set_hints(1U << field, reading);
        }
    }
}

void traffic_note_unread(raft_id peer, const char *why, bool had_messages)
{
    char text[TEXT_BYTES];
    raft_text_format(text, sizeof text, "traffic between n%u and n%u is not read: %s",
                     adapter.common.id, peer, why);

    (void)note_once(note.unread, text);
    if (had_messages) {
        note_unchecked(RAFT_LIVE_ELECTION, text);
    }
}

void traffic_note_needs_proto(const char *why)
{
    (void)note_once(note.needs_proto, why);
}

/* -- groups ------------------------------------------------------------------------------------ */

void traffic_note_mixed(void)
{
    static const char text[] = "messages alternate between leaders or terms, as if several Raft "
                               "groups shared the traffic; meanwhile the state is not shown";
    if (note_once(note.mixed, text)) {
        adapter_tell(&adapter.common, 0, text);
    }
}

bool traffic_note_has_verdict(void *)
{
    struct raft_note_verdict verdict =
        raft_note_verdict_read(adapter.shm, RAFT_NOTE_BY_ADAPTER, RAFT_LIVE_ELECTION);
    raft_note_verdict_drop_former(adapter.shm, &verdict);
    bool exists = verdict.text != nullptr;
    raft_note_verdict_finish(&verdict);
    return exists;
}

bool traffic_note_shows_group(void *, const char *group)
{
    if (note.group[0] == 0) {
        raft_note_choose_group(adapter.shm, group, note.group, sizeof note.group);
        write_note();
    }

    return strcmp(note.group, group) == 0;
}

/* -- the examiner -------------------------------------------------------------------------------
 */

static bool has_any_restarted(void)
{
    bool has_restarted = false;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        has_restarted |=
            raft_traffic_note_read(adapter.shm, slot, &other) && other.record.has_restarted;
    }

    return has_restarted;
}

static void publish_finding(void *, const struct raft_traffic_finding *finding)
{
    char text[768] = "";
    if (finding->doubt != nullptr) {
        raft_text_format(text, sizeof text, "%s, but %s", finding->text, finding->doubt);
        note_doubt(raft_adapter_rule(finding->rule)->check, text);
        return;
    }

    bool may_have_forgotten = has_any_restarted();
    uint32_t clues = finding->clues | (may_have_forgotten ? RAFT_CLUE_RESTART : 0);
    bool has_one_cause = raft_rules_causes(finding->rule, clues, text, sizeof text);
    if (finding->guess[0] != 0) {
        raft_text_join(text, sizeof text, "; ", "%s", finding->guess);
        has_one_cause = false;
    }

    const struct adapter_proof proof = {.rule = finding->rule,
                                        .term = finding->term,
                                        .text = finding->text,
                                        .lines = finding->lines,
                                        .lines_max = RAFT_TRAFFIC_LINES_MAX,
                                        .causes = text,
                                        .has_one_cause = has_one_cause,
                                        .follows_restart = may_have_forgotten};
    adapter_tell_proof(&proof);
}

static void share_record(void *)
{
    write_note();
}

static bool read_record(void *, uint32_t slot, struct raft_traffic_record *record)
{
    if (slot == adapter.slot || !raft_traffic_note_read(adapter.shm, slot, &other)) {
        raft_traffic_read_record(nullptr, record);
        return false;
    }

    *record = other.record;
    return true;
}

struct raft_traffic_examiner *traffic_note_create_examiner(struct raft_traffic_state *state)
{
    const struct raft_traffic_examiner_options options = {.record = &note.record,
                                                          .state = state,
                                                          .find = publish_finding,
                                                          .share = share_record,
                                                          .read = read_record};
    return raft_traffic_examiner_create(&options);
}
