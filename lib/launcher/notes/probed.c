/* SPDX-License-Identifier: MIT */
/* Reads and writes the note of probed.h. */
#include "notes/probed.h"

#include <string.h>

#include "base/text.h"
#include "notes/note_keys.h"
#include "raft/config.h"

/* Beside these, the note has "probes", "self", "unanswered", "http" and "listed". */
static const struct raft_note_key keys[] = {
    {RAFT_NOTE_KEY(raft_note_probed, read_ms, "read_ms")},
    {RAFT_NOTE_KEY(raft_note_probed, is_set_up, "set_up")},
    {RAFT_NOTE_KEY(raft_note_probed, leads, "leads")},
    {RAFT_NOTE_KEY(raft_note_probed, term, "term")},
    {RAFT_NOTE_KEY(raft_note_probed, cause, "cause")},
    {RAFT_NOTE_KEY(raft_note_probed, other_leader, "other_leader")},
    {RAFT_NOTE_KEY(raft_note_probed, trouble, "trouble")},
    {RAFT_NOTE_KEY(raft_note_probed, ailment, "ailment"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_probed, led_until, "led_until"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_probed, digest_ms, "digest_ms"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_probed, compared, "compared"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_probed, may_repeat_terms, "may_repeat_terms"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_probed, process, "process"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_probed, unfinished, "unfinished"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_probed, answers_as, "answers_as")},
    {RAFT_NOTE_KEY(raft_note_probed, is_asked, "is_asked")},
    {RAFT_NOTE_KEY(raft_note_probed, has_former_self, "has_former_self")},
    {RAFT_NOTE_KEY(raft_note_probed, self_pinned, "self_pinned")},
    {RAFT_NOTE_KEY(raft_note_probed, cluster_shown, "cluster_shown")},
    {RAFT_NOTE_KEY(raft_note_probed, cluster_pinned, "cluster_pinned")},
    {RAFT_NOTE_KEY(raft_note_probed, founding, "founding")},
    {RAFT_NOTE_KEY(raft_note_probed, needed, "needed")},
    {RAFT_NOTE_KEY(raft_note_probed, has_one_port, "has_one_port")},
    {RAFT_NOTE_KEY(raft_note_probed, listed_ms, "listed_ms"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_probed, has_outside_voters, "outside_voters"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_probed, is_removal_final, "removal_is_final"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_probed, is_survivor, "survivor"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_probed, version, "version"), .is_optional = true},
    {RAFT_NOTE_KEY(raft_note_probed, led, "led")},
    {RAFT_NOTE_KEY(raft_note_probed, from_ms, "from_ms")},
    {RAFT_NOTE_KEY(raft_note_probed, until_ms, "until_ms")},
    {RAFT_NOTE_KEY(raft_note_probed, gap_ms, "gap_ms")},
    {.name = nullptr}};

struct raft_json *raft_note_probe_encode(const struct raft_note_probe *probe)
{
    struct raft_json *json = raft_json_object();
    struct raft_json *read = raft_json_add_object(json, "read");
    for (uint32_t i = 0; i < probe->values_count; i++) {
        const struct raft_note_value *value = &probe->values[i];
        raft_json_add_string(read, value->rule, value->is_found ? value->text : nullptr);
    }

    raft_json_add_count(json, "line", probe->line);
    raft_json_add_string(json, "failure", probe->has_failed ? probe->failure : nullptr);
    if (probe->http_status != 0) {
        raft_json_add_count(json, "http_status", probe->http_status);
    }
    raft_json_add_string(json, "answer", probe->answer);
    return json;
}

/* Returns false, and copies "", if the key has no text. */
static bool copy_text(const struct raft_json *json, const char *key, char *text, size_t bytes)
{
    const char *found = raft_json_string(json, key, nullptr);
    raft_text_format(text, bytes, "%s", found != nullptr ? found : "");
    return found != nullptr;
}

void raft_note_probe_decode(const struct raft_json *json, struct raft_note_probe *probe)
{
    probe->line = (uint32_t)raft_json_integer(json, "line", 0);
    probe->http_status = (uint32_t)raft_json_integer(json, "http_status", 0);
    probe->has_failed = copy_text(json, "failure", probe->failure, sizeof probe->failure);
    (void)copy_text(json, "answer", probe->answer, sizeof probe->answer);

    const struct raft_json *read = raft_json_get(json, "read");
    const char *rule;
    probe->values_count = 0;
    for (size_t i = 0; i < RAFT_NOTE_RULES_MAX && (rule = raft_json_key(read, i)) != nullptr; i++) {
        struct raft_note_value *value = &probe->values[probe->values_count++];
        raft_text_format(value->rule, sizeof value->rule, "%s", rule);
        value->is_found = copy_text(read, rule, value->text, sizeof value->text);
    }
}

/* The list is an object such as {"n1": true, "n4": false}, which says whether each member votes. */
static void encode_list(const struct raft_config *listed, struct raft_json *note)
{
    struct raft_json *json = listed->count > 0 ? raft_json_add_object(note, "listed") : nullptr;
    for (uint32_t i = 0; i < listed->count; i++) {
        char name[16];
        raft_text_format(name, sizeof name, "n%u", listed->members[i].id);
        raft_json_add_bool(json, name, listed->members[i].flags == RAFT_MEMBER_VOTER);
    }
}

static void decode_list(const struct raft_json *note, struct raft_config *listed)
{
    const struct raft_json *json = raft_json_get(note, "listed");
    const char *name;
    for (size_t i = 0; i < RAFT_NODES_MAX && (name = raft_json_key(json, i)) != nullptr; i++) {
        bool votes = raft_json_bool(json, name, false);
        (void)raft_config_set(listed, raft_text_node(name),
                              votes ? RAFT_MEMBER_VOTER : RAFT_MEMBER_LEARNER); /* All fit. */
    }
}

void raft_note_probed_write(const struct raft_shm *shm, uint32_t slot,
                            const struct raft_note_probed *note)
{
    struct raft_json *json = raft_note_encode(raft_json_object(), keys, note);
    if (note->has_self) {
        raft_json_add_string(json, "self", note->self);
    }

    struct raft_json *probes = raft_json_add_array(json, "probes");
    for (uint32_t i = 0; i < note->probes_count; i++) {
        raft_json_add(probes, nullptr, raft_note_probe_encode(&note->probes[i]));
    }

    struct raft_json *ports = raft_json_add_array(json, "unanswered");
    for (uint32_t i = 0; i < note->unanswered.count; i++) {
        raft_json_add_count(ports, nullptr, note->unanswered.list[i]);
    }

    struct raft_json *http = raft_json_add_object(json, "http");
    for (uint32_t i = 0; i < note->members_count; i++) {
        char name[16];
        raft_text_format(name, sizeof name, "n%u", note->members[i].id);
        raft_json_add_string(http, name, note->members[i].http);
    }

    encode_list(&note->listed, json);
    (void)raft_note_store(shm, RAFT_SHM_NOTE_PROBED, slot, json);
}

bool raft_note_probed_read(const struct raft_shm *shm, uint32_t slot, struct raft_note_probed *note)
{
    struct raft_json *json = raft_note_load(shm, RAFT_SHM_NOTE_PROBED, slot);
    bool exists = json != nullptr;
    memset(note, 0, sizeof *note);
    note->read_ms = INT64_MAX;
    note->needed = RAFT_NODES_MAX;
    raft_note_decode(json, keys, note);
    note->has_self = copy_text(json, "self", note->self, sizeof note->self);

    const struct raft_json *probes = raft_json_get(json, "probes");
    for (size_t i = 0; i < RAFT_NOTE_PROBES_MAX && i < raft_json_count(probes); i++) {
        raft_note_probe_decode(raft_json_at(probes, i), &note->probes[note->probes_count++]);
    }

    const struct raft_json *ports = raft_json_get(json, "unanswered");
    for (size_t i = 0; i < RAFT_NOTE_PORTS_MAX && i < raft_json_count(ports); i++) {
        note->unanswered.list[note->unanswered.count++] =
            (uint16_t)raft_json_integer_at(ports, i, 0);
    }

    const struct raft_json *http = raft_json_get(json, "http");
    const char *name;
    for (size_t i = 0; i < RAFT_NODES_MAX && (name = raft_json_key(http, i)) != nullptr; i++) {
        struct raft_note_member *member = &note->members[note->members_count];
        member->id = raft_text_node(name);
        if (copy_text(http, name, member->http, sizeof member->http)) {
            note->members_count++;
        }
    }

    decode_list(json, &note->listed);
    raft_json_free(&json);
    return exists;
}

const char *raft_note_probed_http(const struct raft_note_probed *note, raft_id id,
                                  const char *fallback)
{
    for (uint32_t i = 0; i < note->members_count; i++) {
        if (note->members[i].id == id) {
            return note->members[i].http;
        }
    }
    return fallback;
}
