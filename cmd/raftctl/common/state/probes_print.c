/* SPDX-License-Identifier: MIT
 *
 * Shows what the probes have read. A probe is a request by which raftctl asks a server such as etcd
 * for its state; the recipe in the cluster file defines it.
 */
#include "state/probes_print.h"

#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "notes/probed.h"

enum { FRESH_MS = 3000 };

/* Reads the node's probe results. Waits up to FRESH_MS until all of them are newer than `began`. */
static void await_results(struct call *call, const struct raft_view_node *node, uint64_t began,
                          struct raft_note_probed *note)
{
    for (;;) {
        uint32_t bell = raft_shm_bell(call->shm); /* read first, so that no change is missed */
        uint64_t now = raft_clock_ms();
        if (raft_note_probed_read(call->shm, node->slot, note) && note->read_ms > (int64_t)began) {
            return;
        }

        if (now >= began + FRESH_MS) {
            say(call, "a probe of n%u got no new response within %d s, so its values are stale",
                node->id, FRESH_MS / 1000);
            return;
        }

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
    bool runs = exists && call_open(call, true) == EXIT_DONE && call->shm != nullptr &&
                view_runs(call->view);
    return runs && call_spec(call, spec) == EXIT_DONE && raft_spec_has_servers(spec);
}

struct raft_json *probes_fetch(struct call *call, const struct raft_spec *spec,
                               const char *own_name)
{
    static struct raft_spec stored;
    struct raft_json *list = raft_json_array();
    const char *asked = options_text(&call->options, "cluster", own_name);
    bool lacks_recipe = spec != nullptr && !raft_spec_has_servers(spec);

    if (lacks_recipe || !open_servers(call, asked, &stored)) {
        return list;
    }

    if (spec != nullptr && strcmp(spec->recipe, stored.recipe) != 0) {
        say(call,
            "cluster %s is running with a different recipe (to use this one: raftctl down, then up "
            "-f FILE)",
            call->paths.name);
        return list;
    }

    uint64_t began = raft_clock_ms();
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        if (!raft_view_is_up(node)) {
            continue;
        }

        struct raft_note_probed note;
        await_results(call, node, began, &note);
        for (uint32_t k = 0; k < note.probes_count; k++) {
            struct raft_json *probe = raft_note_probe_encode(&note.probes[k]);
            raft_json_add_id(probe, "node", 'n', node->id);
            raft_json_add(list, nullptr, probe);
        }
    }
    return list;
}

static void print_escaped(const char *before, const char *text)
{
    char escaped[4096];
    raft_text_escape((struct raft_span){text, strlen(text)}, escaped, sizeof escaped);
    printf("%s%s", before, escaped);
}

/* The node has already escaped a response that contains a zero byte. */
static void print_answer(const char *answer)
{
    if (strstr(answer, "\\x00") == nullptr) {
        print_escaped("\n  in: ", answer);
        return;
    }

    printf("\n  in: ");
    raft_text_print(stdout, answer);
}

void probes_print(const struct call *call, struct raft_json *list)
{
    for (size_t i = 0; i < raft_json_count(list); i++) {
        struct raft_note_probe probe;
        bool has_all_values = true;
        raft_note_probe_decode(raft_json_at(list, i), &probe);

        printf("%s, probe of line %u:", raft_json_string(raft_json_at(list, i), "node", ""),
               probe.line);
        for (uint32_t k = 0; !probe.has_failed && k < probe.values_count; k++) {
            const struct raft_note_value *value = &probe.values[k];
            printf("%s %s", k > 0 ? "," : "", value->rule);
            print_escaped(value->is_found ? "=" : " not found", value->text);
            has_all_values &= value->is_found;
        }

        if (probe.has_failed) {
            print_escaped(" it fails: ", probe.failure);
        }
        if (probe.http_status >= 300) {
            printf(" (HTTP %u)", probe.http_status);
        }
        if (probe.answer[0] != 0 && (!has_all_values || call->verbose)) {
            print_answer(probe.answer);
        }

        printf("\n");
    }
    raft_json_free(&list);
}
