/* SPDX-License-Identifier: MIT
 *
 * Tests whether a user's program still has its committed entries after a restart.
 *
 * A leader fills a lost log again without a trace: the hint in a refusal proves nothing, because a
 * correct follower may ask for entries that it has. So when a leader sends such entries again, the
 * program first gets a made-up heartbeat of that leader, the "probe". It follows the newest
 * committed entry that the program has acknowledged (raft_facts_kept()). Every leader has that
 * entry, so a correct program accepts the probe, and nothing changes.
 *
 * A program may refuse all appends for a while. So a refusal is reported only when the program
 * accepts another append of that term. No other node gets the answer to the probe.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "adapter/internal.h"
#include "base/text.h"
#include "dialect/keys.h"

enum { PROBE_ID = 1000000010 }; /* follows those of probe.c */

/* Turns an append into a heartbeat after `entry`, and keeps the program's way to count. The commit
 * index is lowered, so that the program applies nothing that the real append does not allow. False:
 * a field was not found. */
static bool change_append(struct raft_json *body, const struct raft_program_names *names,
                          const struct raft_append *append, struct raft_last entry)
{
    const char *index = raft_program_find_key(body, names, RAFT_PROGRAM_PREV_LOG_INDEX);
    const char *term = raft_program_find_key(body, names, RAFT_PROGRAM_PREV_LOG_TERM);
    const char *commit = raft_program_find_key(body, names, RAFT_PROGRAM_LEADER_COMMIT);
    const char *entries = raft_program_find_key(body, names, RAFT_PROGRAM_ENTRIES);

    if (raft_json_kind(raft_json_get(body, index)) != RAFT_JSON_INTEGER ||
        raft_json_kind(raft_json_get(body, term)) != RAFT_JSON_INTEGER ||
        raft_json_kind(raft_json_get(body, commit)) != RAFT_JSON_INTEGER ||
        raft_json_get(body, entries) == nullptr) {
        return false;
    }

    int64_t prev = raft_json_integer(body, index, 0);
    int64_t committed = raft_json_integer(body, commit, 0);
    raft_json_add_integer(body, index, prev + (int64_t)(entry.index - append->prev_index));
    raft_json_add_count(body, term, entry.term);
    raft_json_add_integer(body, commit, MIN(committed, MAX(prev, 0)));
    (void)raft_json_add_array(body, entries);
    raft_json_add_integer(body, "msg_id", PROBE_ID);

    return true;
}

void raft_adapter_log_probe_send(struct raft_adapter *adapter,
                                 const struct raft_program_message *message, struct raft_span line)
{
    const struct raft_message *meaning = &message->meaning;
    struct raft_program_kept kept;
    struct raft_json *request = nullptr;
    char why[128];

    /* The probe is a changed copy of this append, so all its fields must be understood. A process
     * gets at most one probe. */
    bool is_plain_append = meaning->type == RAFT_MESSAGE_APPEND && message->missing == 0 &&
                           !message->may_have_snapshot && message->id >= 0;
    if (!is_plain_append || adapter->log_probe.leader != 0 ||
        !raft_facts_kept(adapter->facts, message->from, meaning->term, &kept)) {
        return;
    }

    /* A program that has led since then may have a snapshot of later entries, and may refuse what
     * that covers. Also, a probe is needed only if the leader sends the kept entry again. */
    bool has_led_since = adapter->led >= kept.last.term;
    if (has_led_since || meaning->append.prev_index >= kept.last.index ||
        raft_json_parse(line.data, line.bytes, &request, why, sizeof why) != RAFT_OK) {
        return;
    }

    if (change_append(raft_json_get(request, "body"), adapter->names, &meaning->append,
                      kept.last)) {
        char *text = raft_json_text(request);
        const struct raft_span probe = {text, strlen(text)};

        raft_adapter_remember(
            adapter,
            &(struct raft_program_message){.from = message->from, .id = PROBE_ID, .reply_to = -1},
            probe);
        (void)adapter->host->write(adapter, probe); /* Without an answer nothing is reported. */
        free(text);

        adapter->log_probe = (struct raft_adapter_log_probe){
            .leader = message->from, .term = meaning->term, .entry = kept};
    }

    raft_json_free(&request);
}

static void report_refusal(struct raft_adapter *adapter)
{
    const struct raft_adapter_log_probe *probe = &adapter->log_probe;
    const struct raft_program_kept *kept = &probe->entry;
    const struct raft_program_verdict verdict = {
        RAFT_PROGRAM_RULE_LOG_KEPT,
        kept->term,
        {{kept->leader, kept->id}, {probe->leader, PROBE_ID}}};

    char text[256];
    raft_text_format(text, sizeof text,
                     "n%u forgot entry %" PRIu64 ", or compares it wrongly: it acknowledged this "
                     "committed entry in term %" PRIu64 ", but after a restart it refuses a "
                     "heartbeat of n%u that follows it (raftctl made up this request)",
                     adapter->id, kept->last.index, kept->term, probe->leader);
    adapter->host->broken(adapter, &verdict, text);
}

bool raft_adapter_log_probe_take(struct raft_adapter *adapter,
                                 const struct raft_program_message *message)
{
    struct raft_adapter_log_probe *probe = &adapter->log_probe;
    const struct raft_message *meaning = &message->meaning;
    bool has_result = meaning->type == RAFT_MESSAGE_APPEND_REPLY && meaning->term == probe->term &&
                      (message->missing & RAFT_PROGRAM_BIT(SUCCESS)) == 0;

    if (probe->leader != 0 && message->reply_to == PROBE_ID) {
        probe->is_refused = has_result && !meaning->append_reply.ok;
        return message->to == probe->leader;
    }

    /* The program accepts appends of this term, so it had no other reason to refuse. */
    if (probe->is_refused && has_result && meaning->append_reply.ok) {
        probe->is_refused = false;
        report_refusal(adapter);
    }

    return false;
}
