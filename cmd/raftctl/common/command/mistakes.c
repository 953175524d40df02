/* SPDX-License-Identifier: MIT */
/* The key of the entry for an unknown name is "name:CLUSTER:NAME". */
#include "command/mistakes.h"

#include <stdlib.h>
#include <string.h>

#include "command/test_warnings.h"
#include "spec/stored.h"
#include "supervisor/spawn.h"

struct name_key {
    char text[RAFT_CLUSTER_NAME_MAX + RAFT_TARGET_ITEM_BYTES + sizeof "name::"];
};

static struct name_key unknown; /* the first unknown name of this command; "" = none */
static bool is_over_limit;

static struct name_key make_key(const struct call *call, const char *name)
{
    struct name_key key;
    raft_text_format(key.text, sizeof key.text, "name:%s:%s", call->paths.name, name);
    return key;
}

/* Returns whether the cluster has a node of this name, or has had one. Ids are never reused. */
static bool has_had_node(const struct call *call, const char *name)
{
    static struct raft_spec spec; /* static because it is large */
    if (!raft_stored_peek(&call->paths, &spec)) {
        return false;
    }

    for (uint32_t i = 0; i < spec.nodes_count; i++) {
        if (strcmp(spec.nodes[i].name, name) == 0) {
            return true;
        }
    }

    uint64_t id = 0;
    return name[0] == 'n' && raft_text_number(name + 1, &id) && id > 0 && id < spec.next_id;
}

void mistakes_note_name(const struct call *call, const char *name)
{
    if (name[0] != '\0' && unknown.text[0] == '\0' && !has_had_node(call, name)) {
        unknown = make_key(call, name);
    }
}

void mistakes_note_limit(void)
{
    is_over_limit = true;
}

static bool is_rejection(int code)
{
    return (code == EXIT_USAGE && !is_over_limit) || code == EXIT_NO_COMMAND ||
           code == EXIT_NOT_PERMITTED;
}

void mistakes_report(const char *line, int code, const char *complaint)
{
    bool names_unknown = unknown.text[0] != '\0';
    bool is_rejected = complaint != nullptr && is_rejection(code);
    if (code != EXIT_DONE && (names_unknown || is_rejected)) {
        raft_spawn_result_write((struct raft_spawn_result){.is_mistake = true});
    }

    /* A script judges its failed commands itself, and the dashboard shows them. */
    bool has_judge = getenv("RAFTCTL_IN_RUN") != nullptr || getenv("RAFTCTL_IN_TOP") != nullptr;
    if (code != EXIT_DONE && has_judge) {
        return;
    }

    if (names_unknown) {
        const char *name = strchr(unknown.text + strlen("name:"), ':') + 1;
        test_open(unknown.text, "%s: %s does not exist", line, name);
    } else if (is_rejected) {
        test_close(nullptr, RAFT_LEDGER_UNKNOWN, "%s: rejected with exit code %d: %s", line, code,
                   complaint);
    } else if (complaint != nullptr && code == EXIT_NO_SUCH) {
        /* This depends on the cluster's state, as `start down` does. */
        test_close(nullptr, RAFT_LEDGER_NOTE, "%s: rejected with exit code %d: %s", line, code,
                   complaint);
    }
}

static void forgive(const char *key)
{
    test_close(key, RAFT_LEDGER_PASSED, "it exists now");
}

void mistakes_forgive_client(const struct call *call, const char *name)
{
    forgive(make_key(call, name).text);
}

void mistakes_forgive_nodes(const struct call *call)
{
    const struct name_key prefix = make_key(call, "");
    struct raft_ledger ledger = test_read_ledger();
    for (size_t i = 0; i < ledger.count; i++) {
        const struct raft_ledger_line *line = &ledger.lines[i];
        bool is_name = line->key != nullptr && raft_text_starts_with(line->key, prefix.text);
        if (is_name && line->mark == RAFT_LEDGER_OPEN &&
            has_had_node(call, line->key + strlen(prefix.text))) {
            forgive(line->key);
        }
    }
    raft_ledger_finish(&ledger);
}
