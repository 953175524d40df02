/* SPDX-License-Identifier: MIT
 *
 * A state of many megabytes, whose snapshots are written and read in pieces.
 *
 *     large DIRECTORY 1=HOST:PORT
 *
 * Each run appends 20 MB of records on a single node, and prints their number before and after.
 * It needs the file `key` in its working directory, as in raftctl-embed(7).
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <raftctl_node.h>

struct record {
    char text[1000];
};

struct table {
    struct record *records;
    size_t count;
};

static struct table state;
static struct table second; /* what load_piece has read so far */

static int snapshot_piece(void *context, uint64_t *cursor, struct raftctl_output *image)
{
    (void)context;
    if (*cursor < state.count) {
        raftctl_write(image, &state.records[(*cursor)++], sizeof(struct record));
    }
    return *cursor < state.count;
}

static size_t load_piece(void *context, const void *rest, size_t bytes, uint64_t offset)
{
    (void)context;

    /* An earlier snapshot may have been abandoned halfway. */
    if (offset == 0) {
        free(second.records);
        second = (struct table){.records = malloc(bytes)};
    }

    if (bytes < sizeof(struct record) || second.records == nullptr) {
        return 0;
    }

    memcpy(&second.records[second.count++], rest, sizeof(struct record));
    return sizeof(struct record);
}

static int restore(void *context, const void *image, size_t bytes)
{
    (void)context, (void)image, (void)bytes; /* load_piece has read the image. */
    free(state.records);
    state = second;
    second = (struct table){};

    printf("restored, ");
    return 0;
}

static void query(void *context, const void *question, size_t bytes, struct raftctl_output *answer)
{
    (void)context, (void)question, (void)bytes;
    raftctl_write(answer, &state.count, sizeof state.count);
}

/* A command is an array of records, and its result is the new number of records. */
static void apply(void *context, uint64_t index, const void *command, size_t bytes,
                  struct raftctl_output *result)
{
    (void)index;
    struct record *records = realloc(state.records, state.count * sizeof *records + bytes);

    /* Skipping the command would make this node's state differ from the others'. */
    if (records == nullptr) {
        perror("large");
        _Exit(1);
    }

    memcpy(&records[state.count], command, bytes);
    state = (struct table){records, state.count + bytes / sizeof *records};
    query(context, nullptr, 0, result);
}

/* Returns the new number of records. A retry after RAFTCTL_UNKNOWN may append them twice. */
static size_t append(struct raftctl_node *node, const struct record *records, size_t bytes)
{
    while (true) {
        size_t count = 0;
        size_t count_bytes = sizeof count;
        enum raftctl_error error = raftctl_call(node, records, bytes, 60000, &count, &count_bytes);
        if (error == RAFTCTL_OK) {
            return count;
        }

        if (error != RAFTCTL_UNKNOWN && error != RAFTCTL_BUSY && error != RAFTCTL_NO_LEADER) {
            fprintf(stderr, "large: %s\n", raftctl_error_text(error));
            _Exit(1);
        }
    }
}

int main(int argc, char **argv)
{
    if (argc != 3) {
        fprintf(stderr, "usage: large DIRECTORY 1=HOST:PORT\n");
        return 2;
    }

    struct raftctl_config config = {.size = sizeof config,
                                    .cluster = "large",
                                    .id = 1,
                                    .directory = argv[1],
                                    .members = argv[2],
                                    .key_file = "key",
                                    .apply = apply,
                                    .query = query,
                                    .snapshot_piece = snapshot_piece,
                                    .load_piece = load_piece,
                                    .restore = restore};
    char why[256];
    struct raftctl_node *node = raftctl_open(&config, why, sizeof why);
    if (node == nullptr) {
        fprintf(stderr, "large: %s\n", why);
        return 1;
    }

    /* A single byte is less than a record, so this appends nothing. */
    static struct record many[1000];
    size_t before = append(node, many, 1);

    /* A snapshot is due after 16 MiB of commands. */
    size_t after = before;
    for (int i = 0; i < 20; i++) {
        after = append(node, many, sizeof many);
    }

    raftctl_close(node);
    printf("from %zu to %zu\n", before, after);
    return 0;
}
