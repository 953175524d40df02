/* SPDX-License-Identifier: MIT
 *
 * A replicated counter, the program of raftctl-embed(7).
 *
 *     count                            a node of `raftctl up --embedded`
 *     count ID DIRECTORY MEMBERS       a node that runs until SIGTERM or SIGINT
 *     count ID DIRECTORY MEMBERS inc   a node that increments the counter once, and exits
 *
 * The last two read the file `key` in the working directory. They serve /health and /metrics if
 * the environment has HTTP (HOST:PORT), to the clients that send HTTP_TOKEN.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <raftctl_node.h>

static unsigned count; /* the state */

static void query(void *context, const void *question, size_t bytes, struct raftctl_output *answer)
{
    (void)context, (void)question, (void)bytes; /* There is only one question. */
    char text[16];
    raftctl_write(answer, text, (size_t)snprintf(text, sizeof text, "%u", count));
}

static void apply(void *context, uint64_t index, const void *command, size_t bytes,
                  struct raftctl_output *result)
{
    (void)index;
    if (bytes != 3 || memcmp(command, "inc", 3) != 0) {
        raftctl_write(result, "error", 5);
        return;
    }

    count++;
    query(context, command, bytes, result);
}

static void snapshot(void *context, struct raftctl_output *image)
{
    (void)context;
    raftctl_write(image, &count, sizeof count);
}

static int restore(void *context, const void *image, size_t bytes)
{
    (void)context;
    if (bytes != sizeof count) {
        return 1;
    }

    memcpy(&count, image, sizeof count);
    return 0;
}

static uint64_t digest(void *context)
{
    (void)context;
    return (uint64_t)count + 1; /* 0 would turn the comparison off. */
}

/* The node has stopped, so exit and let the service manager restart the program. */
static void failed(void *context, const char *why)
{
    (void)context;
    fprintf(stderr, "count: %s\n", why);
    _Exit(1);
}

static void increment(struct raftctl_node *node)
{
    char result[16];
    size_t bytes = sizeof result;
    enum raftctl_error error = raftctl_call(node, "inc", 3, 10000, result, &bytes);
    printf("%s: %.*s\n", raftctl_error_text(error), (int)bytes, result);
}

/* A real service would serve its clients here. The node's threads block these signals. */
static void wait_for_stop()
{
    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGTERM);
    sigaddset(&stop, SIGINT);
    sigprocmask(SIG_BLOCK, &stop, nullptr);

    int received;
    sigwait(&stop, &received);
}

int main(int argc, char **argv)
{
    struct raftctl_config config = {.size = sizeof config,
                                    .cluster = "count",
                                    .apply = apply,
                                    .query = query,
                                    .snapshot = snapshot,
                                    .restore = restore,
                                    .digest = digest,
                                    .failed = failed};

    /* Without arguments, raftctl supplies these fields. */
    if (argc >= 4) {
        config.id = (uint32_t)strtoul(argv[1], nullptr, 10);
        config.directory = argv[2];
        config.members = argv[3];
        config.key_file = "key";
        config.http = getenv("HTTP");
        config.http_token = getenv("HTTP_TOKEN");
    }

    char why[256];
    struct raftctl_node *node = raftctl_open(&config, why, sizeof why);
    if (node == nullptr) {
        fprintf(stderr, "count: %s\n", why);
        return 1;
    }

    if (argc > 4) {
        increment(node);
    } else {
        wait_for_stop();
    }

    raftctl_close(node); /* A leader hands over first. */
    return 0;
}
