/* SPDX-License-Identifier: MIT
 *
 * Reads the members from a local etcd, so that the quorum is right after `etcdctl member remove`.
 * It takes two requests: on_member_list() gets the members, and if they have changed, on_status()
 * gets a log index and publishes them. An "outside voter" is one that raftctl has not started.
 * While there is one, the quorum is unknown.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "probes.h"
#include "raft/config.h"

static bool is_asking;
static bool has_outside_voters;
static struct raft_config listed; /* etcd's last list; on_status() publishes it */

/* The path of a file that exists while has_outside_voters is true. It keeps this fact over a
 * restart, after which etcd lists no members until it has a quorum. */
static char marker_path[PATH_MAX + 32];

static void ask(const char *path, void (*done)(void *context, struct raft_probe_answer *answer))
{
    static struct raft_recipe_step step = {RAFT_RECIPE_HTTP, .body = "{}"};
    char why[256];
    (void)snprintf(step.target, sizeof step.target, "POST %s%s", probes.recipe.client, path);
    is_asking = raft_probe_call(&probes.caller, &step, NULL,
                                (struct raft_probe_request){.done = done}, why);
}

/* Ends the request, so that the next one can begin. Returns NULL if it has failed. */
static struct raft_json *read_answer(const struct raft_probe_answer *answer)
{
    struct raft_json *json = NULL;
    char why[128];
    is_asking = false;
    return answer->is_success && raft_json_parse(answer->text.bytes.data, answer->text.bytes.bytes,
                                                 &json, why, sizeof why) == RAFT_OK
               ? json
               : NULL;
}

/* Compares by etcd's id of the node if that is known, else by name or peer port. Only the id is
 * certain: names and URLs can change, and a new member can have those of a removed one. */
static bool is_node(const struct raft_json *member, const struct raft_spec_node *node,
                    const char *etcd_id)
{
    uint64_t id = 0;
    if (raft_text_number(etcd_id, &id)) {
        return strcmp(raft_json_string(member, "ID", ""), etcd_id) == 0;
    }

    const struct raft_json *urls = raft_json_get(member, "peerURLs");
    char name[16];
    (void)snprintf(name, sizeof name, "n%u", node->id);
    bool is_found = strcmp(raft_json_string(member, "name", ""), name) == 0;

    char host[sizeof node->server.host + 3];
    (void)snprintf(host, sizeof host, "//%s:", node->server.host);

    for (size_t i = 0; i < raft_json_count(urls); i++) {
        const char *url = raft_json_string_at(urls, i);
        const char *colon = url != NULL ? strrchr(url, ':') : NULL;
        if (colon != NULL && raft_recipe_has_own_hosts(&server.parts->spec) &&
            strstr(url, host) == NULL) {
            continue;
        }

        unsigned long port = colon != NULL ? strtoul(colon + 1, NULL, 10) : 0;
        for (size_t k = 0; k < sizeof node->server.ports / sizeof node->server.ports[0]; k++) {
            is_found |= port != 0 && port == node->server.ports[k];
        }
    }

    return is_found;
}

/* Publishes the list with etcd's commit index, because etcd does not tell the index of a change.
 * That is enough to see which of two lists is newer. */
static void on_status(void *context, struct raft_probe_answer *answer)
{
    struct raft_json *json = read_answer(answer);
    raft_index index = strtoull(raft_json_string(json, "raftIndex", "0"), NULL, 10);
    (void)context;

    if (index != 0) {
        members_set(&listed, index, true);
    }

    raft_json_free(&json);
}

static void set_outside_voters(bool exist)
{
    if (exist == has_outside_voters) {
        return;
    }

    has_outside_voters = exist;
    if (exist) { /* After an error, the next list corrects it. */
        (void)raft_file_replace(marker_path, (struct raft_span){"", 0}, 0);
    } else {
        (void)unlink(marker_path);
    }
}

/* Maps etcd's members to our nodes. If they have changed, requests the index to publish them. */
static void on_member_list(void *context, struct raft_probe_answer *answer)
{
    const struct raft_spec *spec = &server.parts->spec;
    struct raft_json *json = read_answer(answer);
    const struct raft_json *members = raft_json_get(json, "members");
    struct raft_node_status published = {.core.config = adapter.common.options.config};
    (void)context;
    members_status(&published); /* Replaces the initial members by the last list, if any. */

    uint32_t voters = 0;
    listed = (struct raft_config){.count = 0};
    for (size_t i = 0; i < raft_json_count(members); i++) {
        const struct raft_json *member = raft_json_at(members, i);
        bool is_learner = raft_json_bool(member, "isLearner", false);
        if (!is_learner) {
            voters++;
        }
        for (uint32_t k = 0; k < spec->nodes_count; k++) {
            if (raft_config_flags(&published.core.config, spec->nodes[k].id) != 0 &&
                is_node(member, &spec->nodes[k], probes.reading.selves[k])) {
                (void)raft_config_set(&listed, spec->nodes[k].id,
                                      is_learner ? RAFT_MEMBER_LEARNER : RAFT_MEMBER_VOTER);
            }
        }
    }

    if (voters > 0) {
        set_outside_voters(voters > raft_config_count(&listed, RAFT_MEMBER_VOTER));
    }
    raft_json_free(&json);

    bool lists_self = raft_config_flags(&listed, adapter.common.id) != 0;
    if (lists_self && raft_config_is_valid(&listed) &&
        !raft_config_equals(&listed, &published.core.config)) {
        ask("/v3/maintenance/status", on_status);
    }
}

void members_open_etcd(void)
{
    (void)snprintf(marker_path, sizeof marker_path, "%s/.raftctl-others", adapter.common.folder);
    has_outside_voters = probes.recipe.is_etcd && access(marker_path, F_OK) == 0;
}

void members_ask_etcd(void)
{
    if (!is_asking && probes.recipe.client[0] != 0) {
        ask("/v3/cluster/member/list", on_member_list);
    }
}

bool members_has_others(void)
{
    return has_outside_voters;
}

/* Decides by etcd's stderr, since the other members may be unreachable. A removed etcd runs for up
 * to a second, and panics if its status is requested then. */
bool members_is_removed(int exit_code)
{
    const char *errors = adapter_errors();
    bool has_stopped = strstr(errors, "the member has been permanently removed") != NULL;
    bool has_panic = strstr(errors, "removed member") != NULL &&
                     strstr(errors, "panic: failed to find local ID") != NULL;
    return probes.recipe.is_etcd && (exit_code == 0 ? has_stopped : has_panic);
}
