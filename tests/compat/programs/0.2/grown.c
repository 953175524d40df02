/* SPDX-License-Identifier: MIT
 * Four nodes on raftctl_node.h: grown DIRECTORY PORT. Three found the cluster and add the fourth.
 * Each run adds 42 to a number that they keep.
 * Prints: 42 on 4 nodes
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <raftctl_node.h>

enum { NODES = 4 };

static long numbers[NODES];
static struct raftctl_node *nodes[NODES];

static void query(void *context, const void *question, size_t bytes, struct raftctl_output *answer)
{
    (void)question, (void)bytes;
    raftctl_write(answer, context, sizeof numbers[0]);
}

static void snapshot(void *context, struct raftctl_output *image)
{
    raftctl_write(image, context, sizeof numbers[0]);
}

static int restore(void *context, const void *image, size_t bytes)
{
    if (bytes != sizeof numbers[0])
        return 1;
    memcpy(context, image, bytes);
    return 0;
}

/* A command is the new number, so it may run twice. */
static void apply(void *context, uint64_t index, const void *command, size_t bytes,
                  struct raftctl_output *result)
{
    (void)index, (void)result;
    restore(context, command, bytes);
}

static void fail(void *context, const char *why)
{
    (void)context;
    fprintf(stderr, "grown: %s\n", why);
    _Exit(1);
}

static void ignore(void *context, int level, const char *text)
{
    (void)context, (void)level, (void)text;
}

static void open_node(int i, const char *folder, const char *members)
{
    char directory[4096], why[512];
    snprintf(directory, sizeof directory, "%s/n%d", folder, i + 1);
    struct raftctl_config config = {.size = sizeof config,
                                    .cluster = "grown",
                                    .key_file = "none",
                                    .directory = directory,
                                    .members = members,
                                    .id = (uint32_t)i + 1,
                                    .joins = i == NODES - 1,
                                    .context = &numbers[i],
                                    .apply = apply,
                                    .query = query,
                                    .snapshot = snapshot,
                                    .restore = restore,
                                    .failed = fail,
                                    .log = ignore};
    nodes[i] = raftctl_open(&config, why, sizeof why);
    if (nodes[i] == NULL)
        fail(NULL, why);
}

static long ask(int i)
{
    long number;
    size_t bytes = sizeof number;
    while (raftctl_ask(nodes[i], "?", 1, 5000, &number, &bytes) != RAFTCTL_OK) {
        bytes = sizeof number;
        poll(NULL, 0, 10);
    }
    return number;
}

static int has_fourth(int i)
{
    char members[256];
    raftctl_members(nodes[i], members, sizeof members);
    return strstr(members, " 4=") != NULL;
}

int main(int argc, char **argv)
{
    char founders[128], fourth[32], all[192], result[8];
    int port = argc == 3 ? (int)strtol(argv[2], NULL, 10) : 0, same = 0;
    snprintf(founders, sizeof founders, "1=127.0.0.1:%d 2=127.0.0.1:%d 3=127.0.0.1:%d", port,
             port + 1, port + 2);
    snprintf(fourth, sizeof fourth, "127.0.0.1:%d", port + 3);
    snprintf(all, sizeof all, "%s 4=%s", founders, fourth);
    for (int i = 0; i < NODES; i++)
        open_node(i, argv[1], i < NODES - 1 ? founders : all);
    long number = ask(0) + 42;
    for (size_t bytes = 0;
         raftctl_call(nodes[1], &number, sizeof number, 5000, result, &bytes) != RAFTCTL_OK;)
        poll(NULL, 0, 10);
    for (int i = 0; !has_fourth(i); i = (i + 1) % (NODES - 1))
        if (raftctl_add(nodes[i], NODES, fourth) != RAFTCTL_OK)
            poll(NULL, 0, 10);
    for (int i = 0; i < NODES; i++)
        same += ask(i) == number;
    printf("%ld on %d nodes\n", number, same);
    for (int i = 0; i < NODES; i++)
        raftctl_close(nodes[i]);
}
