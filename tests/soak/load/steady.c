/* SPDX-License-Identifier: MIT
 *
 * One client for a long time: steady CLUSTER.JSON reads the endpoints of the nodes and the key
 * beside the file once, at its start. Then it writes the key and value of each line of standard
 * input, and prints the node that accepted it or the reason of the failure. cli/library/member.bats
 * replaces all nodes while it runs.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "app/kv.h"
#include "open.h"

enum { TIMEOUT_MS = 60000 };

static void put(struct raft_client *client, char *line)
{
    static uint8_t command[RAFT_KV_COMMAND_BYTES_MAX];
    struct raft_client_answer answer;
    char *value = line + strcspn(line, " ");
    *value = '\0';
    value++;
    value[strcspn(value, "\n")] = '\0';
    struct raft_kv_command words = {
        .op = RAFT_KV_PUT, .key = {line, strlen(line)}, .value = {value, strlen(value)}};
    size_t bytes = raft_kv_encode(&words, command, sizeof command);
    raft_client_call(client, (struct raft_span){command, bytes}, 0, 0, TIMEOUT_MS, &answer);
    if (answer.outcome == RAFT_CLIENT_OK) {
        (void)printf("n%u\n", answer.node);
    } else {
        (void)printf("%s\n", answer.why);
    }
    (void)fflush(stdout);
}

int main(int argc, char **argv)
{
    char line[256];
    struct raft_client *client = argc == 2 ? load_open_client(argv[1]) : nullptr;
    if (client == nullptr) {
        return EXIT_FAILURE;
    }
    while (fgets(line, sizeof line, stdin) != nullptr) {
        if (strchr(line, ' ') == nullptr) {
            (void)fprintf(stderr, "steady: expected a key and a value\n");
            raft_client_close(&client);
            return EXIT_FAILURE;
        }
        put(client, line);
    }
    raft_client_close(&client);
    return EXIT_SUCCESS;
}
