/* SPDX-License-Identifier: MIT
 * Three servers with a key over TCP: forward DIRECTORY PORT pays 14 at each, leader or not.
 * Prints: balance 42
 */
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include <raftctl.h>

enum { NODES = 3 };

static void *run(void *server)
{
    raft_server_run(server);
    return NULL;
}

/* Returns the balance, or -1 if the outcome is unknown. A refused command is sent again. */
static long pay(struct raft_server *server)
{
    unsigned char bytes[RAFT_BANK_COMMAND_BYTES_MAX], buffer[64];
    struct raft_bank_command credit = {RAFT_BANK_CREDIT, 14};
    struct raft_span command = {bytes, raft_bank_encode(&credit, bytes, sizeof bytes)};
    struct raft_server_wait wait = {30000, buffer, sizeof buffer};
    struct raft_server_reply reply;
    struct raft_bank_result bank;
    while (raft_server_call(server, command, &wait, &reply) == RAFT_OK &&
           reply.status != RAFT_REPLY_UNKNOWN) {
        if (reply.status == RAFT_REPLY_OK)
            return raft_bank_result(reply.result, &bank) ? (long)bank.balance : -1;
        poll(NULL, 0, 10);
    }
    return -1;
}

int main(int argc, char **argv)
{
    static const uint8_t key[RAFT_KEY_BYTES] = {1, 2, 3};
    char endpoints[NODES][32], directory[4096], why[256];
    struct raft_server_place places[2 * NODES];
    struct raft_server *servers[NODES];
    pthread_t threads[NODES];
    long balance = 0;
    for (int i = 0; i < NODES; i++) {
        snprintf(endpoints[i], sizeof endpoints[i], "127.0.0.1:%d",
                 argc == 3 ? (int)strtol(argv[2], NULL, 10) + i : 0);
        places[i] = (struct raft_server_place){.id = (raft_id)i + 1, .endpoint = endpoints[i]};
        places[NODES + i] = places[i];
    }
    for (int i = 0; i < NODES; i++) {
        struct raft_server_config config = raft_server_defaults();
        snprintf(directory, sizeof directory, "%s/n%d", argv[1], i + 1);
        config.cluster = "forward";
        config.working_dir = directory;
        config.self = places[i];
        config.others = &places[i + 1];
        config.others_count = NODES - 1;
        config.app = raft_app_bank_create();
        config.transport = RAFT_TRANSPORT_TCP;
        config.key = key;
        config.forward = true;
        if (raft_server_open(&config, &servers[i], why, sizeof why) != RAFT_OK ||
            raft_server_start(servers[i], why, sizeof why) != RAFT_OK ||
            pthread_create(&threads[i], NULL, run, servers[i]) != 0)
            fprintf(stderr, "forward: %s\n", why), _Exit(1);
    }
    for (int i = 0; i < NODES; i++)
        balance = pay(servers[i]);
    printf("balance %ld\n", balance);
    for (int i = 0; i < NODES; i++) {
        raft_server_quit(servers[i]);
        pthread_join(threads[i], NULL);
        raft_server_free(&servers[i]);
    }
}
