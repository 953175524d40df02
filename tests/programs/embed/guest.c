/* SPDX-License-Identifier: MIT
 * guest DIRECTORY PORT: a node with HTTP in a program that has functions of its own with the names
 * of Debian's libraft, and a limit of open files that select() can handle. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

#include <raftctl.h>

#define FOREIGN(name)                                                                              \
    void foreign_##name(void) __asm__(#name);                                                      \
    void foreign_##name(void)                                                                      \
    {                                                                                              \
        abort();                                                                                   \
    }
FOREIGN(raft_init)
FOREIGN(raft_start)
FOREIGN(raft_step)
FOREIGN(raft_role_name)

int main(int argc, char **argv)
{
    char endpoint[32], why[256];
    struct rlimit limit;
    struct raft_server *server;
    snprintf(endpoint, sizeof endpoint, "127.0.0.1:%s", argc == 3 ? argv[2] : "");
    struct raft_server_config config = raft_server_defaults();
    config.cluster = "guest";
    config.working_dir = argv[1];
    config.key_file = "none";
    config.self = (struct raft_server_place){.id = 1, .endpoint = endpoint};
    config.app = raft_app_bank_create();
    config.http.endpoint = (struct raft_endpoint){.host = "127.0.0.1"};
    config.http.endpoint.port = (uint16_t)(strtoul(argv[2], NULL, 10) + 1);
    config.http.app = "bank";
    getrlimit(RLIMIT_NOFILE, &limit);
    limit.rlim_cur = 200;
    setrlimit(RLIMIT_NOFILE, &limit);
    if (raft_server_open(&config, &server, why, sizeof why) != RAFT_OK ||
        raft_server_start(server, why, sizeof why) != RAFT_OK) {
        return fprintf(stderr, "guest: %s\n", why), 1;
    }
    getrlimit(RLIMIT_NOFILE, &limit);
    printf("%d open files\n", (int)limit.rlim_cur);
    raft_server_free(&server);
    return 0;
}
