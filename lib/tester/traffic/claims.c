/* SPDX-License-Identifier: MIT
 *
 * Makes and compares the claims of leaders (claims.h).
 */
#include "traffic/claims.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"

static void copy_numbers(struct raft_json *to, const struct raft_json *from)
{
    const char *key = NULL;
    for (size_t i = 0; (key = raft_json_key(from, i)) != NULL; i++) {
        raft_json_add_integer(to, key, raft_json_integer(from, key, 0));
    }
}

static void add_leader(struct raft_json *claim, const struct raft_program_keys *keys)
{
    for (const struct raft_program_key *key = keys->list; key < keys->list + keys->count; key++) {
        if (raft_program_matches("leader leaderid leaderaddr* leadername", key->simple)) {
            char *text = raft_json_text(raft_json_get(key->object, key->name));
            raft_json_add_bytes(claim, "leader", text, strnlen(text, RAFT_TRAFFIC_NAME_BYTES));
            free(text);
        }
    }
}

struct raft_json *raft_traffic_claim(const struct raft_traffic_reading *reading,
                                     const struct raft_traffic_claim_options *options)
{
    const struct raft_message *meaning = &options->append->meaning;
    struct raft_json *claim = raft_json_object();
    struct raft_json *unread = raft_json_add_object(claim, "unread");
    char quoted[RAFT_TRAFFIC_TEXT_BYTES];
    char line[RAFT_TRAFFIC_TEXT_BYTES + 32];
    raft_traffic_quote(reading, quoted);
    raft_text_format(line, sizeof line, "n%u to n%u: %s", meaning->from, meaning->to, quoted);
    raft_json_add_string(claim, "line", line);
    raft_json_add_count(claim, "term", meaning->term);
    raft_json_add_bool(claim, "campaigned", options->has_campaigned);
    raft_json_add_bool(claim, "vague", options->append->is_vague && !options->has_campaigned);
    add_leader(claim, &reading->keys);
    copy_numbers(unread, options->greeting);
    raft_traffic_add_unread(reading, unread);
    if (!raft_program_names_has(reading->keys.names, RAFT_PROGRAM_IGNORE, "port")) {
        raft_json_add_count(claim, "port", options->port_kind);
        if (options->port_kind == 0) {
            copy_numbers(raft_json_add_object(claim, "ports"), options->ports);
        }
    }
    return claim;
}

/* Ports that the cluster has not assigned agree if both nodes use the same one of a third node. */
static bool have_same_port(const struct raft_json *one, const struct raft_json *other)
{
    const struct raft_json *ports = raft_json_get(one, "ports");
    const char *node = NULL;
    if (ports == NULL) {
        return raft_json_integer(one, "port", -1) == raft_json_integer(other, "port", -1);
    }
    for (size_t i = 0; (node = raft_json_key(ports, i)) != NULL; i++) {
        int64_t port = raft_json_integer(ports, node, 0);
        if (port != 0 && port == raft_json_integer(raft_json_get(other, "ports"), node, 0)) {
            return true;
        }
    }
    return false;
}

/* Writes each key that differs after a comma. */
static void list_differences(const struct raft_json *one, const struct raft_json *other, char *list,
                             size_t bytes)
{
    const char *key = NULL;
    for (size_t i = 0; (key = raft_json_key(one, i)) != NULL; i++) {
        if (raft_json_integer(one, key, -1) != raft_json_integer(other, key, -1)) {
            raft_text_append(list, bytes, ",%s", key);
        }
    }
    for (size_t i = 0; (key = raft_json_key(other, i)) != NULL; i++) {
        if (raft_json_get(one, key) == NULL) {
            raft_text_append(list, bytes, ",%s", key);
        }
    }
}

bool raft_traffic_prove(const struct raft_json *one, const struct raft_json *other, char *doubt,
                        size_t doubt_bytes)
{
    char keys[64] = "";
    bool have_campaigned =
        raft_json_bool(one, "campaigned", false) && raft_json_bool(other, "campaigned", false);
    bool name_one_leader =
        strcmp(raft_json_string(one, "leader", "one"), raft_json_string(other, "leader", "")) == 0;
    list_differences(raft_json_get(one, "unread"), raft_json_get(other, "unread"), keys,
                     sizeof keys);
    if (!have_same_port(one, other)) {
        raft_text_append(keys, sizeof keys, ",port");
    }
    if (keys[0] != 0) {
        raft_text_format(doubt, doubt_bytes,
                         "they may be of two Raft groups; if there is only one, add --fields "
                         "ignore=%s",
                         keys + 1);
    } else if (raft_json_bool(one, "vague", true) || raft_json_bool(other, "vague", true)) {
        raft_text_format(doubt, doubt_bytes,
                         "a follower may send such a message, and no request for votes was read");
    } else if (name_one_leader && !have_campaigned) {
        raft_text_format(doubt, doubt_bytes, "both name the same leader");
    } else {
        return true;
    }
    return false;
}
