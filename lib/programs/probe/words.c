/* SPDX-License-Identifier: MIT */
#include "probe/words.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "raft/config.h"

enum { LIST_BYTES_MAX = 8192 }; /* bounds the time for a hostile list of members */

bool raft_probe_to_number(const struct raft_recipe *recipe, const char *text, uint64_t *number)
{
    char *end = nullptr;
    uint64_t value = strtoull(text, &end, recipe->is_hexadecimal ? 16 : 10);

    /* strtoull() also accepts blanks, a sign and an empty text, so the first byte is tested. */
    bool is_number = isxdigit((unsigned char)text[0]) && *end == 0 && value <= INT64_MAX;
    *number = is_number ? value : 0;
    return is_number;
}

bool raft_probe_to_role(const struct raft_recipe *recipe, const char *word, enum raft_role *role)
{
    static const char *const prefixes[] = {"role", "state", ".", "_", "pre", "-", "_"};
    for (uint32_t i = 0; i < recipe->roles.count; i++) {
        if (strcmp(word, recipe->roles.list[i].name) == 0) {
            word = recipe->roles.list[i].text;
            break;
        }
    }

    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++) {
        size_t length = strlen(prefixes[i]);
        if (strncasecmp(word, prefixes[i], length) == 0) {
            word += length;
        }
    }

    for (enum raft_role at = RAFT_ROLE_FOLLOWER; at <= RAFT_ROLE_LEADER; at++) {
        if (strcasecmp(word, raft_role_name(at)) == 0) {
            *role = at;
            return true;
        }
    }

    return false;
}

static bool has_host_alone(const struct raft_spec *spec, const struct raft_spec_node *node)
{
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        const struct raft_spec_node *other = &spec->nodes[i];
        if (other != node && strcmp(other->server.host, node->server.host) == 0) {
            return false;
        }
    }
    return true;
}

/* Is `name` the HOST:PORT of this node, with or without a scheme, or a host that only it has? */
static bool is_address(const struct raft_spec *spec, const struct raft_spec_node *node,
                       const char *name)
{
    const char *colon = strrchr(name, ':');
    uint64_t port = 0;
    char host[RAFT_PROBE_VALUE_BYTES];
    (void)snprintf(host, sizeof host, "%s:", node->server.host);
    const char *at = strstr(name, host);

    bool has_own_hosts = raft_recipe_has_own_hosts(spec);
    if (has_own_hosts && strcmp(name, node->server.host) == 0) {
        return has_host_alone(spec, node);
    }

    /* Servers that share 127.0.0.1 may call it localhost, so only their port is compared. */
    bool shares_host = raft_spec_runs_program(spec) && !has_own_hosts;
    bool is_host =
        shares_host || (at != nullptr && (at == name || strchr("/@", at[-1]) != nullptr));

    bool is_port = false;
    if (raft_text_number(colon != nullptr ? colon + 1 : name, &port) && port != 0) {
        for (int i = 0; i < RAFT_SPEC_SERVER_PORTS; i++) {
            is_port |= node->server.ports[i] == port;
        }
    }

    return is_host && is_port;
}

/* Does a server get its index, from 0, on its command line? Else it may get its id. */
static bool uses_index(const struct raft_spec *spec)
{
    return strstr(spec->program, "{index}") != nullptr;
}

/* Returns whether the number in a name such as node-2 can be trusted to name a node. */
static bool can_use_number(const struct raft_probe_reading *reading, const char *name)
{
    const struct raft_spec *spec = reading->spec;

    /* The servers tell their real names. */
    if (raft_probe_find(reading, RAFT_RECIPE_SELF) != NO_PROBE) {
        return false;
    }

    /* raftctl has not numbered servers that run elsewhere. A plain 0 still means no leader. */
    if (raft_spec_is_connected(spec)) {
        return strcmp(name, "0") == 0;
    }

    /* If its command line has both, the number may be the index or the id. */
    return !uses_index(spec) || strstr(spec->program, "{id}") == nullptr;
}

/* Reads the number of a name such as "2", "node-2" or "raft_2". */
static bool read_name_number(const char *name, uint64_t *number)
{
    /* A dash at the start is the sign of -1. */
    if (name[0] == '-') {
        return false;
    }

    const char *digits = name;
    while (isalpha((unsigned char)*digits) || *digits == '-' || *digits == '_') {
        digits++;
    }

    return raft_text_number(digits, number);
}

/* Is `name` the `self`, the name or the address of spec->nodes[index]? */
static bool names_node(const struct raft_probe_reading *reading, uint32_t index, const char *name)
{
    const struct raft_spec_node *node = &reading->spec->nodes[index];
    return strcmp(name, reading->selves[index]) == 0 || strcmp(name, node->name) == 0 ||
           is_address(reading->spec, node, name);
}

bool raft_probe_to_node(const struct raft_probe_reading *reading, const char *name, raft_id *id)
{
    const struct raft_spec *spec = reading->spec;
    if (name[0] == 0) {
        return true;
    }

    /* A raftnode gives the id itself. */
    if (reading->recipe->has_rest) {
        *id = raft_text_node(name);
        return *id != 0;
    }

    uint64_t number = 0;
    bool has_number = can_use_number(reading, name) && read_name_number(name, &number);
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        uint64_t own_number = uses_index(spec) ? i : spec->nodes[i].id;
        if (names_node(reading, i, name) || (has_number && number == own_number)) {
            *id = spec->nodes[i].id;
            return true;
        }
    }

    /* The usual names for "no leader". */
    return strcmp(name, "-1") == 0 || strcasecmp(name, "none") == 0 || (has_number && number == 0);
}

bool raft_probe_lacks_self(const struct raft_probe_reading *reading)
{
    bool lacks = false;
    for (uint32_t i = 0; i < reading->spec->nodes_count; i++) {
        lacks |= reading->selves[i][0] == '\0';
    }

    return lacks && raft_probe_find(reading, RAFT_RECIPE_SELF) != NO_PROBE;
}

/* Counts one voter. A second name for a node counts as another voter, because the number in a name
 * may match by chance. `names` has the first name of each of spec->nodes. */
static void count_voter(const struct raft_probe_reading *reading, const char *name,
                        const char **names, struct raft_probe_voters *voters, char *shown)
{
    raft_id id = 0;
    const struct raft_spec_node *node =
        raft_probe_to_node(reading, name, &id) ? raft_spec_find(reading->spec, id) : nullptr;
    const char **first = node != nullptr ? &names[node - reading->spec->nodes] : nullptr;

    if (first != nullptr && *first == nullptr) {
        *first = name;
        voters->count++;
        (void)raft_config_set(&voters->nodes, id, RAFT_MEMBER_VOTER); /* All nodes have room. */
    } else if (first == nullptr || strcmp(*first, name) != 0) {
        voters->count++;
        voters->may_be_nodes = raft_probe_lacks_self(reading);
        raft_text_join(shown, RAFT_PROBE_VALUE_BYTES, " ", "%s", name);
    }
}

struct raft_probe_voters raft_probe_read_voters(const struct raft_probe_reading *reading,
                                                const struct raft_probe_field *field,
                                                struct raft_probe_text *text,
                                                char shown[RAFT_PROBE_VALUE_BYTES])
{
    static const char gaps[] = " \t\r\n,\"'[]";
    struct raft_probe_voters voters = {};
    struct raft_buffer values = {};
    const char *names[RAFT_NODES_MAX] = {};
    shown[0] = 0;

    bool is_list = field != nullptr && raft_probe_field_collect(field, text, &values) &&
                   values.bytes <= LIST_BYTES_MAX;
    for (size_t at = 0; is_list && at < values.bytes;) {
        char *rest = values.data + at;
        at += strlen(rest) + 1;
        for (const char *name; (name = strtok_r(rest, gaps, &rest)) != nullptr;) {
            count_voter(reading, name, names, &voters, shown);
        }
    }
    free(values.data);

    for (uint32_t i = 0; i < voters.nodes.count; i++) {
        raft_text_join(shown, RAFT_PROBE_VALUE_BYTES, " ", "n%u", voters.nodes.members[i].id);
    }
    raft_text_mark_cut(shown, RAFT_PROBE_VALUE_BYTES);
    return voters;
}
