/* SPDX-License-Identifier: MIT
 * Three nodes on raftctl_node.h, with fast_failover and state_bytes: sized DIRECTORY PORT.
 * They keep a text, also after one of them has ended.
 * Prints: kept by 2 nodes
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <raftctl_node.h>

enum { NODES = 3, TEXT_BYTES = 8 };

static char texts[NODES][TEXT_BYTES];

static void query(void *context, const void *question, size_t bytes, struct raftctl_output *answer)
{
    (void)question, (void)bytes;
    raftctl_write(answer, context, TEXT_BYTES);
}

static void snapshot(void *context, struct raftctl_output *image)
{
    raftctl_write(image, context, TEXT_BYTES);
}

static int restore(void *context, const void *image, size_t bytes)
{
    if (bytes != TEXT_BYTES)
        return 1;
    memcpy(context, image, bytes);
    return 0;
}

static void apply(void *context, uint64_t index, const void *command, size_t bytes,
                  struct raftctl_output *result)
{
    (void)index, (void)result;
    restore(context, command, bytes);
}

static uint64_t state_bytes(void *context)
{
    (void)context;
    return TEXT_BYTES;
}

static void ignore(void *context, int level, const char *text)
{
    (void)context, (void)level, (void)text;
}

static struct raftctl_node *open_node(int i, const char *folder, const char *members)
{
    char directory[4096], why[512];
    snprintf(directory, sizeof directory, "%s/n%d", folder, i + 1);
    struct raftctl_config config = {.size = sizeof config,
                                    .cluster = "sized",
                                    .directory = directory,
                                    .members = members,
                                    .id = (uint32_t)i + 1,
                                    .context = texts[i],
                                    .apply = apply,
                                    .query = query,
                                    .snapshot = snapshot,
                                    .restore = restore,
                                    .log = ignore,
                                    .founding = "all",
                                    .copies = "detect",
                                    .fast_failover = 1,
                                    .reserved = 0,
                                    .state_bytes = state_bytes};
    struct raftctl_node *node = raftctl_open(&config, why, sizeof why);
    if (node == NULL) {
        fprintf(stderr, "sized: %s\n", why);
        _Exit(1);
    }
    return node;
}

static void ask(struct raftctl_node *node, char text[TEXT_BYTES])
{
    for (size_t bytes = TEXT_BYTES; raftctl_ask(node, "?", 1, 5000, text, &bytes) != RAFTCTL_OK;) {
        bytes = TEXT_BYTES;
        poll(NULL, 0, 10);
    }
}

int main(int argc, char **argv)
{
    struct raftctl_node *nodes[NODES];
    char members[128], text[TEXT_BYTES] = "kept";
    int port = argc == 3 ? (int)strtol(argv[2], NULL, 10) : 0, same = 0;
    snprintf(members, sizeof members, "1=127.0.0.1:%d 2=127.0.0.1:%d 3=127.0.0.1:%d", port,
             port + 1, port + 2);
    for (int i = 0; i < NODES; i++)
        nodes[i] = open_node(i, argv[1], members);
    for (size_t bytes = 0;
         raftctl_call(nodes[0], text, sizeof text, 5000, text, &bytes) != RAFTCTL_OK;)
        poll(NULL, 0, 10);
    for (int i = 0; i < NODES; i++)
        ask(nodes[i], text);
    raftctl_close(nodes[0]);
    for (int i = 1; i < NODES; i++) {
        ask(nodes[i], text);
        same += strcmp(text, "kept") == 0;
    }
    for (int i = 1; i < NODES; i++)
        raftctl_close(nodes[i]);
    printf("kept by %d nodes\n", same);
}
