/* SPDX-License-Identifier: MIT
 *
 * Gives the server a door (relay/door.h) if its recipe admits only the owner, and turns the door's
 * refusals into events.
 */
#include <errno.h>
#include <libgen.h>
#include <string.h>

#include "base/text.h"
#include "probes.h"
#include "relay/door.h"
#include "spec/paths.h"

static char failure[RAFT_SHM_TEXT]; /* why the program must end; "" = it need not */

static void show_pass(int fd, const struct sockaddr *address, size_t bytes)
{
    if (server.relay != nullptr) {
        raft_relay_show_pass(server.relay, fd, address, bytes);
    }
}

enum raft_error access_open(int calls, char *message, size_t message_bytes)
{
    /* The node's folder is in the cluster's. */
    char folder[PATH_MAX];
    char marker[PATH_MAX];
    raft_text_format(folder, sizeof folder, "%s", adapter.common.folder);
    raft_text_format(marker, sizeof marker, "%s/" RAFT_PATHS_REFUSED, dirname(folder));

    server.door = raft_door_open(calls, marker);
    if (server.door == nullptr) {
        return raft_text_fail(message, message_bytes, RAFT_LIMIT,
                              "cannot start the process that guards its ports: %s",
                              strerror(errno));
    }

    lines_watch(server.ready, raft_door_fd(server.door));
    raft_probe_prepare_sockets(probes.asker, show_pass);
    return RAFT_OK;
}

void access_fail(const char *why)
{
    if (failure[0] == '\0') {
        raft_text_format(failure, sizeof failure, "%s", why);
    }
}

const char *access_poll(void)
{
    struct raft_door_refusal refusal;
    enum raft_door_news news = RAFT_DOOR_QUIET;
    while (server.door != nullptr &&
           (news = raft_door_next(server.door, &refusal)) == RAFT_DOOR_REFUSED) {
        server_tell_change((struct raft_shm_event){.data.change = refusal.change}, refusal.text);
    }

    if (news == RAFT_DOOR_ENDED) {
        access_fail(refusal.text);
    }
    return failure[0] != '\0' ? failure : nullptr;
}
