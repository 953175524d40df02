/* SPDX-License-Identifier: MIT
 *
 * A shard manager for the tests of `up --embedded`. The leader moves the shards of a silent peer to
 * itself. Every question returns the owners of the six shards, such as "123123".
 *
 *     shards [BUG]
 *
 * BUG is "diverges" (the command "tick" changes the state of n2 differently, with the same result),
 * "hides" (the same, with the digest 0), or "second" (it tries to open a second node).
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <raftctl_node.h>

static struct {
    char owners[6];
    uint16_t ticks;
} state = {.owners = {'1', '2', '3', '1', '2', '3'}};

static const char *bug = "";
static _Atomic uint32_t self;

static void apply(void *context, uint64_t index, const void *command, size_t bytes,
                  struct raftctl_output *result)
{
    const char *text = command;
    (void)context, (void)index, (void)result;
    if (bytes == 4 && memcmp(text, "tick", 4) == 0) {
        int is_wrong = self == 2 && (strcmp(bug, "diverges") == 0 || strcmp(bug, "hides") == 0);
        state.ticks = (uint16_t)(state.ticks + (is_wrong ? 2 : 1));
    } else if (bytes == 8 && memcmp(text, "move ", 5) == 0) { /* move FROM TO */
        for (size_t i = 0; i < sizeof state.owners; i++) {
            if (state.owners[i] == text[5]) {
                state.owners[i] = text[7];
            }
        }
    }
}

static void query(void *context, const void *question, size_t bytes, struct raftctl_output *answer)
{
    (void)context, (void)question, (void)bytes;
    raftctl_write(answer, state.owners, sizeof state.owners);
}

static void snapshot(void *context, struct raftctl_output *image)
{
    (void)context;
    raftctl_write(image, &state, sizeof state);
}

static int restore(void *context, const void *image, size_t bytes)
{
    (void)context;
    if (bytes != sizeof state) {
        return 1;
    }
    memcpy(&state, image, bytes);
    return 0;
}

static uint64_t digest(void *context)
{
    uint64_t value = 0;
    (void)context;
    memcpy(&value, &state, sizeof state);
    return strcmp(bug, "hides") == 0 ? 0 : value;
}

static void changed(void *context, struct raftctl_node *node, enum raftctl_change change,
                    uint32_t id)
{
    char command[32];
    (void)context;
    self = (uint32_t)raftctl_status_number(node, "id");
    if (change == RAFTCTL_PEER_SILENT) {
        int bytes = snprintf(command, sizeof command, "move %u %u", id, self);
        raftctl_submit(node, command, (size_t)bytes, NULL, NULL);
    }
}

int main(int argc, char **argv)
{
    char why[256];
    struct raftctl_config config = {.size = sizeof config,
                                    .apply = apply,
                                    .query = query,
                                    .snapshot = snapshot,
                                    .restore = restore,
                                    .digest = digest,
                                    .changed = changed};
    bug = argc > 1 ? argv[1] : "";
    if (raftctl_open(&config, why, sizeof why) == NULL) {
        return fprintf(stderr, "shards: %s\n", why), 1;
    }

    /* Only the first node is described by raftctl, so this one lacks its members. */
    if (strcmp(bug, "second") == 0 && raftctl_open(&config, why, sizeof why) == NULL) {
        printf("second node: %s\n", why);
    }
    return pause();
}
