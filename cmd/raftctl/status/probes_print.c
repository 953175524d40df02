/* SPDX-License-Identifier: MIT
 *
 * Shows what the probes have read. A probe is a request by which raftctl asks a server such as etcd
 * for its state; the recipe in the cluster file defines it.
 */
#include "status/probes_print.h"

#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "view/checks.h"

enum { FRESH_MS = 3000 };

/* Returns the node's probe results, a JSON note in the status table. Waits up to FRESH_MS until all
 * of them are newer than `began`. */
static struct raft_json *await_results(struct call *call, const struct raft_view_node *node,
                                       uint64_t began)
{
    for (;;) {
        uint32_t bell = raft_shm_bell(call->shm); /* read first, so that no change is missed */
        uint64_t now = raft_clock_ms();
        struct raft_json *note = raft_view_note(call->shm, RAFT_SHM_NOTE_PROBED, node->slot);

        if (note != NULL && raft_json_integer(note, "read_ms", INT64_MAX) > (int64_t)began) {
            return note;
        }

        if (now >= began + FRESH_MS) {
            say(call, "a probe of n%u got no new response within %d s, so its values are stale",
                node->id, FRESH_MS / 1000);
            return note;
        }

        raft_json_free(&note);
        (void)raft_shm_bell_wait(call->shm, bell, (began + FRESH_MS - now) * 1000000);
    }
}

/* Opens a cluster and reads its description. Returns false unless it runs servers with a recipe. */
static bool open_servers(struct call *call, const char *asked, struct raft_spec *spec)
{
    char name[RAFT_CLUSTER_NAME_MAX + 1];
    char message[256];
    bool exists = raft_paths_choose(asked, name, sizeof name, message, sizeof message) == RAFT_OK &&
                  call_choose(call, name) == EXIT_DONE && call_exists(call);
    bool runs =
        exists && call_open(call, true) == EXIT_DONE && call->shm != NULL && view_runs(call->view);
    return runs && call_spec(call, spec) == EXIT_DONE && raft_spec_has_servers(spec);
}

struct raft_json *probes_fetch(struct call *call, const struct raft_spec *spec,
                               const char *own_name)
{
    static struct raft_spec stored;
    struct raft_json *list = raft_json_array();
    const char *asked = options_text(&call->options, "cluster", own_name);
    bool lacks_recipe = spec != NULL && !raft_spec_has_servers(spec);

    if (lacks_recipe || !open_servers(call, asked, &stored)) {
        return list;
    }

    if (spec != NULL && strcmp(spec->recipe, stored.recipe) != 0) {
        say(call,
            "cluster %s is running with a different recipe (to use this one: raftctl down, then up "
            "-f FILE)",
            call->paths.name);
        return list;
    }

    uint64_t began = raft_clock_ms();
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        struct raft_json *note = raft_view_is_up(node) ? await_results(call, node, began) : NULL;
        struct raft_json *probes = raft_json_get(note, "probes");
        for (size_t k = 0; k < raft_json_count(probes); k++) {
            raft_json_add_id(raft_json_at(probes, k), "node", 'n', node->id);
        }
        if (probes != NULL) {
            raft_json_extend(list, raft_json_take(note, "probes"));
        }
        raft_json_free(&note);
    }
    return list;
}

static void print_escaped(const char *before, const char *text)
{
    char escaped[4096];
    raft_text_escape((struct raft_span){text, strlen(text)}, escaped, sizeof escaped);
    printf("%s%s", before, escaped);
}

void probes_print(const struct call *call, struct raft_json *list)
{
    for (size_t i = 0; i < raft_json_count(list); i++) {
        const struct raft_json *probe = raft_json_at(list, i);
        const struct raft_json *read = raft_json_get(probe, "read");
        const char *failure = raft_json_string(probe, "failure", NULL);
        bool has_all_values = true;

        printf("%s, probe of line %lld:", raft_json_string(probe, "node", ""),
               (long long)raft_json_integer(probe, "line", 0));
        for (size_t k = 0; failure == NULL && raft_json_key(read, k) != NULL; k++) {
            const char *value = raft_json_string(read, raft_json_key(read, k), NULL);
            printf("%s %s", k > 0 ? "," : "", raft_json_key(read, k));
            print_escaped(value != NULL ? "=" : " ", value != NULL ? value : "not found");
            has_all_values &= value != NULL;
        }

        if (failure != NULL) {
            print_escaped(" it fails: ", failure);
        }
        if (raft_json_integer(probe, "http_status", 0) >= 300) {
            printf(" (HTTP %lld)", (long long)raft_json_integer(probe, "http_status", 0));
        }

        const char *answer = raft_json_string(probe, "answer", "");
        if (answer[0] != 0 && (!has_all_values || call->verbose)) {
            print_escaped("\n  in: ", answer);
        }

        printf("\n");
    }
    raft_json_free(&list);
}
