/* SPDX-License-Identifier: MIT
 *
 * A key-value service on Debian's libraft 0.15: libraft_kv ID CLIENT_PORT ADDRESS..
 * libraft_kv.yaml is its recipe. With LIBRAFT_TRACE=1, the library prints its own trace.
 *
 * A client sends one line for each connection: "put KEY VALUE", "get KEY", "status" or
 * "transfer ID". Reads go through the log. All code runs on the thread of one libuv loop.
 */
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include <raft.h>
#include <raft/uv.h>

enum { KEYS_MAX = 4096, WORD_BYTES = 64, LINE_BYTES = 256, BACKLOG = 512 };
#define WORD "%63s"

/* The content of a log entry. Its size is a multiple of 8, as the library requires. */
struct pair {
    char key[WORD_BYTES];
    char value[WORD_BYTES]; /* in a command, "" = read the key */
};

struct client {
    uv_tcp_t socket;
    char line[LINE_BYTES];
    size_t bytes;
    struct raft_apply apply;
    struct raft_transfer transfer;
};

static struct raft node;
static struct pair pairs[KEYS_MAX + 1]; /* An empty key ends the list. */

static void require(bool is_fine, const char *action)
{
    if (!is_fine) {
        fprintf(stderr, "cannot %s: %s\n", action, raft_errmsg(&node));
        exit(1);
    }
}

/* -- the state machine ------------------------------------------------------------------------- */

/* Returns the pair with this key, or the end of the list. */
static struct pair *find_pair(const char *key)
{
    struct pair *pair = pairs;
    while (pair->key[0] != '\0' && strcmp(pair->key, key) != 0) {
        pair++;
    }
    return pair;
}

static size_t count_state_bytes(void)
{
    return (size_t)(find_pair("") - pairs) * sizeof pairs[0];
}

static int apply(struct raft_fsm *fsm, const struct raft_buffer *entry, void **result)
{
    const struct pair *command = entry->base;
    struct pair *pair = find_pair(command->key);
    (void)fsm;

    if (command->value[0] != '\0') {
        require(pair < &pairs[KEYS_MAX], "store another key");
        *pair = *command;
    }
    *result = pair;
    return 0;
}

static int take_snapshot(struct raft_fsm *fsm, struct raft_buffer *buffers[], unsigned *count)
{
    size_t bytes = count_state_bytes() + sizeof pairs[0];
    void *copy = raft_malloc(bytes);
    (void)fsm;

    *buffers = raft_malloc(sizeof **buffers);
    require(copy != NULL && *buffers != NULL, "allocate a snapshot");
    **buffers = (struct raft_buffer){memcpy(copy, pairs, bytes), bytes};
    *count = 1;
    return 0;
}

static int restore(struct raft_fsm *fsm, struct raft_buffer *snapshot)
{
    (void)fsm;
    require(snapshot->len <= sizeof pairs, "restore a snapshot");
    memset(pairs, 0, sizeof pairs);
    memcpy(pairs, snapshot->base, snapshot->len);
    raft_free(snapshot->base);
    return 0;
}

/* FNV-1a. */
static uint64_t hash_state(void)
{
    uint64_t hash = 0xcbf29ce484222325;
    for (size_t i = 0, bytes = count_state_bytes(); i < bytes; i++) {
        hash = (hash ^ ((const uint8_t *)pairs)[i]) * 0x100000001b3;
    }
    return hash;
}

/* -- clients ----------------------------------------------------------------------------------- */

static void free_client(uv_handle_t *socket)
{
    free(socket->data);
}

static void respond(struct client *client, const char *word, const char *rest)
{
    char line[LINE_BYTES];
    int bytes = snprintf(line, sizeof line, "%s%s\n", word, rest);
    const uv_buf_t buffer = uv_buf_init(line, (unsigned)bytes);

    (void)uv_try_write((uv_stream_t *)&client->socket, &buffer, 1); /* The client may be gone. */
    uv_close((uv_handle_t *)&client->socket, free_client);
}

static void finish_command(struct raft_apply *request, int status, void *result)
{
    const struct pair *pair = result;
    if (status != 0) {
        respond(request->data, "unknown: ", raft_strerror(status));
    } else if (pair->key[0] == '\0') {
        respond(request->data, "missing", "");
    } else {
        respond(request->data, "value ", pair->value);
    }
}

static void submit(struct client *client, const struct pair *command)
{
    struct raft_buffer entry = {raft_malloc(sizeof *command), sizeof *command};
    require(entry.base != NULL, "allocate an entry");
    memcpy(entry.base, command, sizeof *command);

    client->apply.data = client;
    int status = raft_apply(&node, &client->apply, &entry, 1, finish_command);
    if (status != 0) {
        raft_free(entry.base);
        respond(client,
                status == RAFT_NOTLEADER ? "refused: " : "unknown: ", raft_strerror(status));
    }
}

static void finish_transfer(struct raft_transfer *request)
{
    respond(request->data, raft_state(&node) == RAFT_LEADER ? "failed" : "ok", "");
}

static void transfer(struct client *client, raft_id target)
{
    client->transfer.data = client;
    int status = raft_transfer(&node, &client->transfer, target, finish_transfer);
    if (status != 0) {
        respond(client, "refused: ", raft_strerror(status));
    }
}

/* The library advances its applied index on this thread, together with the state. */
static void report_status(struct client *client)
{
    static const char *const roles[] = {"unavailable", "follower", "candidate", "leader"};
    char text[LINE_BYTES / 2];
    snprintf(text, sizeof text,
             "{\"role\":\"%s\",\"term\":%llu,\"applied\":%llu,\"digest\":\"%016" PRIx64 "\"}",
             roles[raft_state(&node)], node.current_term, raft_last_applied(&node), hash_state());
    respond(client, text, "");
}

static void serve(struct client *client)
{
    struct pair command = {.key = ""};
    if (sscanf(client->line, "put " WORD " " WORD, command.key, command.value) == 2 ||
        sscanf(client->line, "get " WORD, command.key) == 1) {
        submit(client, &command);
    } else if (sscanf(client->line, "transfer " WORD, command.key) == 1) {
        transfer(client, strtoull(command.key, NULL, 10));
    } else {
        report_status(client);
    }
}

static void lend_buffer(uv_handle_t *socket, size_t wanted, uv_buf_t *buffer)
{
    struct client *client = socket->data;
    (void)wanted;
    *buffer = uv_buf_init(client->line + client->bytes, (unsigned)(LINE_BYTES - 1 - client->bytes));
}

static void read_request(uv_stream_t *socket, ssize_t bytes, const uv_buf_t *buffer)
{
    struct client *client = socket->data;
    (void)buffer;
    if (bytes < 0) {
        uv_close((uv_handle_t *)socket, free_client);
        return;
    }

    client->bytes += (size_t)bytes;
    if (strchr(client->line, '\n') != NULL) {
        uv_read_stop(socket);
        serve(client);
    }
}

static void accept_client(uv_stream_t *listener, int status)
{
    struct client *client = calloc(1, sizeof *client);
    require(status == 0 && client != NULL, "accept a client");

    uv_stream_t *socket = (uv_stream_t *)&client->socket;
    uv_tcp_init(listener->loop, &client->socket);
    socket->data = client;
    if (uv_accept(listener, socket) != 0 || uv_read_start(socket, lend_buffer, read_request) != 0) {
        uv_close((uv_handle_t *)socket, free_client);
    }
}

/* -- the start --------------------------------------------------------------------------------- */

static void listen_for_clients(uv_loop_t *loop, const char *port)
{
    static uv_tcp_t listener;
    struct sockaddr_in address;
    require(uv_ip4_addr("127.0.0.1", (int)strtol(port, NULL, 10), &address) == 0 &&
                uv_tcp_init(loop, &listener) == 0 &&
                uv_tcp_bind(&listener, (struct sockaddr *)&address, 0) == 0 &&
                uv_listen((uv_stream_t *)&listener, BACKLOG, accept_client) == 0,
            "listen for clients");
}

static void bootstrap(char **addresses, int count)
{
    struct raft_configuration members;
    raft_configuration_init(&members);
    for (int i = 0; i < count; i++) {
        require(raft_configuration_add(&members, (raft_id)i + 1, addresses[i], RAFT_VOTER) == 0,
                "add a member");
    }

    int status = raft_bootstrap(&node, &members);
    require(status == 0 || status == RAFT_CANTBOOTSTRAP, "bootstrap");
    raft_configuration_close(&members);
}

int main(int argc, char **argv)
{
    static struct raft_uv_transport transport;
    static struct raft_io io;
    static struct raft_fsm fsm = {
        .version = 1, .apply = apply, .snapshot = take_snapshot, .restore = restore};
    char **addresses = argv + 3;
    int count = argc - 3;
    long id = count > 0 ? strtol(argv[1], NULL, 10) : 0;
    require(id >= 1 && id <= count, "parse the arguments ID CLIENT_PORT ADDRESS..");

    uv_loop_t *loop = uv_default_loop();
    signal(SIGPIPE, SIG_IGN);
    require(raft_uv_tcp_init(&transport, loop) == 0 &&
                raft_uv_init(&io, loop, ".", &transport) == 0 &&
                raft_init(&node, &io, &fsm, (raft_id)id, addresses[id - 1]) == 0,
            "initialize the library");

    bootstrap(addresses, count);
    require(raft_start(&node) == 0, "start");
    listen_for_clients(loop, argv[2]);
    return uv_run(loop, UV_RUN_DEFAULT);
}
