/* SPDX-License-Identifier: MIT
 * An app that writes its snapshot in many pieces and keeps the place itself, not in the cursor.
 * Prints: the snapshot has the state
 */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <raftctl.h>

enum { PAGES = 100, PAGE_BYTES = 4000 };

struct book {
    struct raft_app app; /* first: the port */
    unsigned place;      /* the next page to write */
    int is_restored;
    unsigned char pages[PAGES][PAGE_BYTES];
};

static struct book *book_of(const struct raft_app *app)
{
    return (struct book *)app;
}

static uint64_t digest(const struct raft_app *app)
{
    const struct book *book = book_of(app);
    uint64_t sum = 0;
    for (unsigned i = 0; i < PAGES; i++)
        sum = sum * 31 + book->pages[i][0];
    return sum;
}

static size_t query(const struct raft_app *app, struct raft_span command, void *result)
{
    uint64_t sum = digest(app);
    (void)command;
    memcpy(result, &sum, sizeof sum);
    return sizeof sum;
}

static size_t apply(struct raft_app *app, raft_index index, struct raft_span command, void *result)
{
    struct book *book = book_of(app);
    memset(book->pages[index % PAGES], (int)index, PAGE_BYTES);
    return query(app, command, result);
}

static bool snapshot(const struct raft_app *app, uint64_t *cursor, size_t bytes_max,
                     struct raft_app_sink *sink)
{
    struct book *book = book_of(app);
    (void)bytes_max; /* A page is small. */
    book->place = *cursor == 0 ? 0 : book->place;
    *cursor = 1;
    sink->write(sink, (struct raft_span){book->pages[book->place], PAGE_BYTES});
    return ++book->place < PAGES;
}

static bool restore(struct raft_app *app, struct raft_span image)
{
    struct book *book = book_of(app);
    if (image.bytes != sizeof book->pages)
        return false;
    memcpy(book->pages, image.data, image.bytes);
    book->is_restored = 1;
    return true;
}

static void destroy(struct raft_app *app)
{
    free(app);
}

static const struct raft_app_ops ops = {.version = RAFT_APP_VERSION,
                                        .apply = apply,
                                        .query = query,
                                        .digest = digest,
                                        .snapshot = snapshot,
                                        .restore = restore,
                                        .destroy = destroy};

static void *run(void *server)
{
    raft_server_run(server);
    return NULL;
}

static void read_snapshot(void *context, struct raft_node *node)
{
    struct raft_node_status status;
    raft_node_status(node, &status);
    *(raft_index *)context = status.core.snapshot.index;
}

/* Writes until there is a snapshot, or only reads. Returns the digest, 0 after an error. */
static uint64_t use(char **argv, int writes)
{
    struct book *book = calloc(1, sizeof *book);
    struct raft_server_config config = raft_server_defaults();
    struct raft_server *server;
    struct raft_server_reply reply;
    pthread_t thread;
    char endpoint[32], why[256] = "no thread";
    uint64_t sum = 0;
    raft_index index = 0;
    snprintf(endpoint, sizeof endpoint, "127.0.0.1:%s", argv[2]);
    book->app.ops = &ops;
    config.cluster = "book";
    config.working_dir = argv[1];
    config.self = (struct raft_server_place){.id = 1, .endpoint = endpoint};
    config.app = &book->app;
    config.snapshot_every = 10;
    if (raft_server_open(&config, &server, why, sizeof why) != RAFT_OK ||
        raft_server_start(server, why, sizeof why) != RAFT_OK ||
        pthread_create(&thread, NULL, run, server) != 0)
        return fprintf(stderr, "place: %s\n", why), 0;
    struct raft_span command = {"x", 1};
    struct raft_server_wait wait = {10000, &sum, sizeof sum};
    int is_fine = raft_server_wait_leader(server, 10000, NULL, NULL) == RAFT_OK;
    while (is_fine && writes && index == 0)
        is_fine = raft_server_call(server, command, &wait, &reply) == RAFT_OK &&
                  reply.status == RAFT_REPLY_OK &&
                  raft_server_post(server, read_snapshot, &index) == RAFT_OK &&
                  raft_server_ask(server, command, &wait, &reply) == RAFT_OK;
    is_fine = is_fine && raft_server_ask(server, command, &wait, &reply) == RAFT_OK &&
              reply.status == RAFT_REPLY_OK && (writes || book->is_restored);
    raft_server_quit(server);
    pthread_join(thread, NULL);
    raft_server_free(&server);
    return is_fine ? sum : 0;
}

int main(int argc, char **argv) /* place DIRECTORY PORT */
{
    if (argc != 3)
        return 2;
    uint64_t sum = use(argv, 1);
    puts(sum != 0 && use(argv, 0) == sum ? "the snapshot has the state" : "the state is lost");
}
