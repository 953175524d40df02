/* SPDX-License-Identifier: MIT
 *
 * Rotates the encryption keys of a running node. Any thread may ask for it: the keys are copied,
 * and the change is posted to the thread of the event loop.
 */
#include "comms/key.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "server/errors.h"
#include "server/internal.h"

struct key_change {
    struct raft_server *server;
    struct raft_keys keys;
};

static bool cannot_change_keys(const struct raft_server *server)
{
    return server->lacks_key || server->options.udp->ops->change_keys == nullptr;
}

static void free_change(struct key_change *change)
{
    explicit_bzero(&change->keys, sizeof change->keys);
    free(change);
}

/* Runs on the loop's thread. */
static void change_keys(void *context, struct raft_node *node)
{
    struct key_change *change = context;
    struct raft_server *server = change->server;
    if (node != nullptr) { /* else the server is being freed */
        enum raft_error error = raft_comms_change_keys(server->options.udp, &change->keys);
        const char *notice =
            change->keys.count > 1 ? "accepts the new key and the former one" : "accepts one key";
        if (error == RAFT_OK) {
            raft_errors_say(server->errors, RAFT_LINE_NOTICE, "%s", notice);
        } else {
            raft_errors_say(server->errors, RAFT_LINE_ERROR,
                            "the transport rejected the new keys: %s", raft_error_text(error));
        }
    }

    free_change(change);
}

enum raft_error raft_server_change_keys(struct raft_server *server, const struct raft_keys *keys)
{
    if (server == nullptr) {
        return RAFT_CLOSED;
    }

    if (cannot_change_keys(server) || keys->count == 0 || keys->count > RAFT_KEYS_MAX) {
        return RAFT_INVALID;
    }

    struct key_change *change = raft_malloc(sizeof *change);
    change->server = server;
    change->keys = *keys;

    enum raft_error error = raft_server_post(server, change_keys, change);
    if (error != RAFT_OK) {
        free_change(change);
    }
    return error;
}

enum raft_error raft_server_read_keys(struct raft_server *server, const char *key_file,
                                      char *message, size_t message_bytes)
{
    struct raft_keys keys;
    if (server != nullptr && cannot_change_keys(server)) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "the node was started without a key, or its transport cannot change "
                              "keys: restart it with the key");
    }

    enum raft_error error = raft_key_read(key_file, &keys, message, message_bytes);
    if (error == RAFT_OK) {
        error = raft_server_change_keys(server, &keys);
        if (error != RAFT_OK) {
            (void)raft_text_fail(message, message_bytes, error, "the server has stopped");
        }
    }

    explicit_bzero(&keys, sizeof keys);
    return error;
}

void raft_server_reload_keys(struct raft_server *server)
{
    char message[512] = "";
    enum raft_error error =
        raft_server_read_keys(server, server->options.key_file, message, sizeof message);
    if (error != RAFT_OK) {
        raft_errors_say(server->errors, RAFT_LINE_ERROR, "keeps its key: %s", message);
    }
}
