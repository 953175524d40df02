/* SPDX-License-Identifier: MIT
 *
 * The commands of a story for data, as those of raftctl: put, get, del, cas and snapshot.
 */
#include <stdio.h>
#include <string.h>

#include "app/cut.h"
#include "app/kv.h"
#include "base/text.h"
#include "story/story.h"

enum { SNAPSHOT_KEEP = 1024 /* entries that stay in the log by default */, SHOWN_BYTES = 200 };

/* Writes what a kv command has answered. A result is a status byte, followed by the value. */
static void describe_result(raft_index index, struct raft_span result, char *text, size_t bytes)
{
    char value[SHOWN_BYTES] = "";
    const uint8_t *data = result.data;
    int status = result.bytes > 0 ? data[0] : RAFT_KV_BAD;
    if (result.bytes > 1) {
        raft_text_escape((struct raft_span){data + 1, result.bytes - 1}, value, sizeof value);
    }

    if (status == RAFT_KV_NOT_FOUND || status == RAFT_KV_BAD) {
        (void)snprintf(text, bytes, "%s",
                       status == RAFT_KV_BAD ? "malformed" : "there is no such key");
    } else if (status == RAFT_KV_MISMATCH || result.bytes > 1) {
        (void)snprintf(text, bytes, "%sthe value is %s",
                       status == RAFT_KV_MISMATCH ? "not written, " : "", value);
    } else {
        (void)snprintf(text, bytes, index != 0 ? "ok, entry %llu" : "ok",
                       (unsigned long long)index);
    }
}

static void trace_result(void *context, enum raft_reply_status status, raft_index index,
                         struct raft_span result)
{
    struct raft_sim_process *process = context;
    char text[SHOWN_BYTES + 40];

    /* A process that has died runs to the end of the step, but no answer leaves it. */
    if (process->dead) {
        return;
    }
    describe_result(index, result, text, sizeof text);
    raft_sim_trace(process->sim, RAFT_SIM_ANSWERS, process->id, "answers: %s",
                   status == RAFT_REPLY_OK ? text : raft_reply_status_name(status));
}

static struct raft_span span_of(const char *word)
{
    return (struct raft_span){word, strlen(word)};
}

/* "get KEY --stale": reads the app of the node. */
static bool read_stale(struct raft_story *story, struct raft_sim_process *process,
                       struct raft_span command)
{
    static uint8_t result[RAFT_APP_RESULT_BYTES_MAX];
    const struct raft_app *app = process->app.inner;
    if (story->guest != nullptr) {
        return raft_story_fail(story, "--stale works only with built-in nodes, not with a program");
    }

    size_t length = app->ops->query(app, command, result);
    trace_result(process, raft_app_is_cut(length) ? RAFT_REPLY_CUT : RAFT_REPLY_OK, 0,
                 (struct raft_span){result, raft_app_result_bytes(length)});
    return true;
}

/* "put KEY VALUE", "get KEY", "del KEY", "cas KEY EXPECTED VALUE" */
bool raft_story_kv_command(struct raft_story *story)
{
    uint8_t bytes[2 * RAFT_STORY_LINE_MAX];
    char **words = story->words;
    const char *at = raft_story_value(story, "at"); /* the node to ask; via= means the same */
    struct raft_kv_command command = {.op = RAFT_KV_GET, .key = span_of(words[1])};
    raft_id id;

    if (at == nullptr) {
        at = raft_story_value(story, "via");
    }
    if (!raft_story_node(story, at != nullptr ? at : "leader", &id)) {
        return false;
    }

    if (strcmp(words[0], "put") == 0) {
        command.op = RAFT_KV_PUT;
        command.value = span_of(words[2]);
    } else if (strcmp(words[0], "cas") == 0) {
        command.op = RAFT_KV_CAS;
        command.expected = span_of(words[2]);
        command.value = span_of(words[3]);
    } else if (strcmp(words[0], "del") == 0) {
        command.op = RAFT_KV_DEL;
    }

    struct raft_span encoded = {bytes, raft_kv_encode(&command, bytes, sizeof bytes)};
    struct raft_node *node = raft_sim_node_for_request(raft_story_world(story), id);
    if (encoded.bytes == 0) {
        return raft_story_fail(story, "a key must be 1 to %d bytes long", RAFT_KV_KEY_BYTES_MAX);
    }
    if (node == nullptr) {
        return raft_story_fail(story, "n%u is down or paused", id);
    }

    struct raft_sim_process *process = raft_sim_process(raft_story_world(story), id);
    if (raft_story_has(story, "stale=1")) {
        return read_stale(story, process, encoded);
    }

    if (command.op == RAFT_KV_GET) {
        raft_node_query(node, encoded, trace_result, process);
    } else {
        raft_node_submit(node, encoded, trace_result, process);
    }
    return true;
}

/* As with `ask`, a server that is down gets no request, and the trace shows the response. */
static bool request_snapshot(struct raft_story *story, raft_id id)
{
    if (story->guest->no_snapshot[0] != '\0') {
        return raft_story_fail(story, "%s; see raftctl help recipes", story->guest->no_snapshot);
    }
    if (raft_story_value(story, "keep") != nullptr) {
        return raft_story_fail(story, "keep= works only with built-in nodes");
    }

    struct raft_node *node = raft_sim_node_for_request(raft_story_world(story), id);
    raft_index index;
    return node == nullptr || raft_node_snapshot(node, 0, &index) == RAFT_OK;
}

static bool take_snapshot(struct raft_story *story, raft_id id, uint64_t keep)
{
    raft_index index;
    struct raft_node *node = raft_sim_node_for_request(raft_story_world(story), id);
    if (node == nullptr) {
        return raft_story_fail(story, "n%u is down or paused", id);
    }

    enum raft_error error =
        raft_node_snapshot(node, keep < UINT32_MAX ? (uint32_t)keep : UINT32_MAX, &index);
    return error == RAFT_OK ||
           raft_story_fail(story, "n%u cannot take a snapshot: %s", id, raft_error_text(error));
}

bool raft_story_snapshot(struct raft_story *story)
{
    raft_story_set set;
    uint64_t keep = SNAPSHOT_KEEP;
    if (!raft_story_sets(story, 1, &set) || !raft_story_number_option(story, "keep", &keep)) {
        return false;
    }

    for (; set != 0; set &= set - 1) {
        raft_id id = 1 + (raft_id)__builtin_ctzll(set);
        if (story->guest != nullptr ? !request_snapshot(story, id)
                                    : !take_snapshot(story, id, keep)) {
            return false;
        }
    }
    return true;
}
