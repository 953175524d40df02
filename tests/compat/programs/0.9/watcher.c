/* SPDX-License-Identifier: MIT
 * A counter with a digest that learns its leader and lists its members: watcher DIRECTORY PORT.
 * Prints: n1 leads; 1 member, a voter; count 1
 */
#include <semaphore.h>
#include <stdio.h>
#include <string.h>

#include <raftctl_node.h>

static uint64_t count;
static uint32_t leader;
static sem_t has_leader;

static void apply(void *context, uint64_t index, const void *command, size_t bytes,
                  struct raftctl_output *result)
{
    (void)context, (void)index, (void)command, (void)bytes;
    count++;
    raftctl_write(result, &count, sizeof count);
}

static void snapshot(void *context, struct raftctl_output *image)
{
    (void)context;
    raftctl_write(image, &count, sizeof count);
}

static void query(void *context, const void *question, size_t bytes, struct raftctl_output *answer)
{
    (void)question, (void)bytes;
    snapshot(context, answer);
}

static int restore(void *context, const void *image, size_t bytes)
{
    (void)context;
    if (bytes != sizeof count) {
        return 1;
    }

    memcpy(&count, image, bytes);
    return 0;
}

static uint64_t digest(void *context)
{
    (void)context;
    return count + 1;
}

static void changed(void *context, struct raftctl_node *node, enum raftctl_change change,
                    uint32_t id)
{
    (void)context, (void)node;
    if (change == RAFTCTL_LEADER_CHANGED && id != 0) {
        leader = id;
        sem_post(&has_leader);
    }
}

int main(int argc, char **argv)
{
    if (argc != 3) {
        return 2;
    }

    char members[32];
    char why[256];
    snprintf(members, sizeof members, "1=127.0.0.1:%s", argv[2]);
    sem_init(&has_leader, 0, 0);
    const struct raftctl_config config = {.size = sizeof config,
                                          .cluster = "watcher",
                                          .key_file = "none",
                                          .directory = argv[1],
                                          .members = members,
                                          .id = 1,
                                          .apply = apply,
                                          .query = query,
                                          .snapshot = snapshot,
                                          .restore = restore,
                                          .digest = digest,
                                          .changed = changed};
    struct raftctl_node *node = raftctl_open(&config, why, sizeof why);
    if (node == NULL) {
        fprintf(stderr, "watcher: %s\n", why);
        return 1;
    }

    uint64_t result = 0;
    size_t bytes = sizeof result;
    sem_wait(&has_leader);
    raftctl_call(node, "+", 1, 60000, &result, &bytes);

    struct raftctl_member member = {0};
    size_t listed = raftctl_list_members(node, &member, 1, sizeof member);
    int64_t kind = raftctl_member_number(node, 0, "kind");
    raftctl_close(node);

    printf("n%d leads; %zu member, %s; count %d\n", (int)leader, listed,
           kind == RAFTCTL_VOTER && member.kind == kind ? "a voter" : "no voter", (int)result);
}
