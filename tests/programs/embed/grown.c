/* SPDX-License-Identifier: MIT
 *
 * A program for a library of another version, in which the structs are larger or smaller. The bytes
 * behind them belong to the program: the library must neither read nor write them.
 *
 *     grown DIRECTORY PORT [LATER]
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <raftctl_node.h>

static void apply(void *context, uint64_t index, const void *command, size_t bytes,
                  struct raftctl_output *result)
{
    (void)context, (void)index;
    raftctl_write(result, command, bytes);
}

static void query(void *context, const void *question, size_t bytes, struct raftctl_output *answer)
{
    apply(context, 0, question, bytes, answer);
}

static void snapshot(void *context, struct raftctl_output *image)
{
    (void)context, (void)image;
}

static int restore(void *context, const void *image, size_t bytes)
{
    (void)context, (void)image, (void)bytes;
    return 0;
}

int main(int argc, char **argv)
{
    struct {
        struct raftctl_config config;
        char guard[64];
    } given;
    struct {
        struct raftctl_status status;
        char guard[64];
    } told;
    char why[256], members[64], text[8], guard[64];
    size_t bytes = sizeof text;
    if (argc < 3) {
        return 2;
    }
    memset(guard, 0x55, sizeof guard);
    memset(&given, 0x55, sizeof given);
    memset(&told, 0x55, sizeof told);
    snprintf(members, sizeof members, "1=127.0.0.1:%s", argv[2]);
    given.config = (struct raftctl_config){.size = sizeof given.config,
                                           .cluster = "grown",
                                           .key_file = "none",
                                           .directory = argv[1],
                                           .members = members,
                                           .id = 1,
                                           .apply = apply,
                                           .query = query,
                                           .snapshot = snapshot,
                                           .restore = restore};
#ifdef LATER
    given.config.later = argc > 3;
#endif
    struct raftctl_node *node = raftctl_open(&given.config, why, sizeof why);
    if (node == NULL) {
        return puts(why), 1;
    }
    enum raftctl_error error = raftctl_call(node, "hello", 5, 10000, text, &bytes);
    told.status.size = sizeof told.status;
    raftctl_get_status(node, &told.status);
    printf("%s %.*s", raftctl_error_text(error), (int)bytes, text);
#ifdef LATER
    printf(" later %llu", (unsigned long long)told.status.later);
#endif
    puts(memcmp(told.guard, guard, sizeof guard) == 0 ? "" : " overwritten");
    raftctl_close(node);
    return 0;
}
