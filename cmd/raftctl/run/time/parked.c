/* SPDX-License-Identifier: MIT
 *
 * Finds frozen nodes for `step`, `held` and `poke`, and prints what a step did. A frozen node has
 * "parked" when it has completed its present input and stopped.
 */
#include "time/parked.h"

#include "waiting/waiting.h"
#include <stdlib.h>

/* Ends the command, because none of these nodes is both frozen and up. */
[[noreturn]] static void refuse(const struct call *call, const struct raft_target *nodes)
{
    bool is_all = nodes->count == call->view->nodes_count;
    if (!call->view->frozen) {
        fatal(call, EXIT_FALSE, "%s %s not frozen; run raftctl freeze first",
              is_all ? "the cluster" : names_of(nodes).text,
              is_all || nodes->count == 1 ? "is" : "are");
    }
    fatal(call, EXIT_FALSE,
          "%s: not running; use raftctl start or raftctl resume, which also work while the cluster "
          "is frozen",
          names_of(nodes).text);
}

void parked_find(struct call *call, const char *target, bool or_holding, struct raft_target *nodes)
{
    char condition[1024] = "frozen "; /* "frozen n1,n3" is true when these nodes have parked. */
    struct raft_target named;
    uint32_t frozen_count = 0;

    must(call_target(call, target != nullptr ? target : "all", &named));
    *nodes = (struct raft_target){.count = 0};
    for (uint32_t i = 0; i < named.count; i++) {
        raft_id id = named.ids[i];
        const struct raft_view_node *node = raft_view_find(call->view, id);
        bool is_up = node != nullptr && node->process == RAFT_SHM_PROCESS_UP;
        if (is_up && raft_shm_is_gated(call->shm, node->slot)) {
            append(condition, sizeof condition, "%sn%u", frozen_count++ > 0 ? "," : "", id);
            nodes->ids[nodes->count++] = id;
        } else if (is_up && or_holding && node->node.held_in + node->node.held_out > 0) {
            /* It is not frozen, but has held inputs or messages. */
            nodes->ids[nodes->count++] = id;
        }
    }

    if (nodes->count == 0) {
        refuse(call, &named);
    }

    if (frozen_count > 0) {
        struct waiting waiting = {.after = call->view->seq, .timeout_ms = PARKED_TIMEOUT_MS};
        must(waiting_for(call, &waiting, condition));
    }
}

struct raft_json *parked_ask(struct call *call, raft_id id, const char *verb)
{
    return must_send_to_node(call, id, request_new(call, verb), PARKED_TIMEOUT_MS);
}

/* Prints the string or number under this key, or "none". */
static void print_value_of(const struct raft_json *change, const char *key)
{
    if (raft_json_kind(raft_json_get(change, key)) == RAFT_JSON_INTEGER) {
        printf("%lld", (long long)raft_json_integer(change, key, 0));
    } else {
        printf("%s", raft_json_string(change, key, "none"));
    }
}

static void print_json(const struct call *call, raft_id id, struct raft_json *answer)
{
    static const char *const keys[] = {"input", "changes", "notes", "sent"};
    struct raft_json *json = new_object("raftctl.step/1", call->paths.name);
    raft_json_add_integer(json, "seq", raft_json_integer(answer, "seq", 0));
    raft_json_add_id(json, "node", 'n', id);
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        struct raft_json *value = raft_json_take(answer, keys[i]);
        raft_json_add(json, keys[i], value != nullptr ? value : raft_json_array());
    }
    print_object(json);
}

static void print_changes(const struct raft_json *changes)
{
    for (size_t i = 0; i < raft_json_count(changes); i++) {
        const struct raft_json *change = raft_json_at(changes, i);
        printf("  %s ", raft_json_string(change, "field", "?"));
        if (raft_json_bool(change, "was_unknown", false)) {
            printf("unknown");
        } else {
            print_value_of(change, "from");
        }
        printf(" -> ");
        print_value_of(change, "to");
        printf("\n");
    }
}

static void print_lines(const char *prefix, const struct raft_json *lines)
{
    for (size_t i = 0; i < raft_json_count(lines); i++) {
        printf("  %s%s\n", prefix, raft_json_string_at(lines, i));
    }
}

static void print_compact(raft_id id, const struct raft_json *answer)
{
    printf("n%u %s\n", id,
           raft_json_string(raft_json_get(answer, "input"), "text", "processed an input"));
    print_changes(raft_json_get(answer, "changes"));
    print_lines("", raft_json_get(answer, "notes"));
    print_lines("sent ", raft_json_get(answer, "sent"));
}

bool parked_is_scripted(void)
{
    return getenv("RAFTCTL_IN_RUN") != nullptr;
}

void parked_print(const struct call *call, raft_id id, struct raft_json *answer)
{
    if (call->json) {
        print_json(call, id, answer);
    }
    if (call->json || call->quiet) {
        print_seq(call, "", (uint64_t)raft_json_integer(answer, "seq", 0));
        return;
    }

    if (parked_is_scripted()) {
        print_compact(id, answer);
        return;
    }

    const struct raft_json *words = raft_json_get(answer, "words");
    const char *cause = raft_json_string(words, "cause", "");
    printf("n%u %s\n", id, raft_json_string(words, "sentence", ""));
    if (cause[0] != '\0') {
        printf("  %s\n", cause);
    }
    print_changes(raft_json_get(answer, "changes"));
    print_lines("", raft_json_get(words, "remarks"));
}
