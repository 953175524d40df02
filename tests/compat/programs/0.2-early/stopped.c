/* SPDX-License-Identifier: MIT
 * A cluster in virtual time, which stops when an entry reaches a follower, and loses its leader.
 * Prints: balance 42, 42 and 92
 */
#include <stdio.h>

#include <raftctl_test.h>

static struct raft_app *open_bank(void *context, raft_id id)
{
    (void)context, (void)id;
    return raft_app_bank_create();
}

/* Returns the new balance, or -1 if the outcome is unknown. */
static int deposit(struct raft_sim *sim, int64_t amount)
{
    uint8_t bytes[RAFT_BANK_COMMAND_BYTES_MAX];
    const struct raft_bank_command credit = {RAFT_BANK_CREDIT, amount};
    struct raft_bank_result result = {RAFT_BANK_OK, -1};
    struct raft_span command = {bytes, raft_bank_encode(&credit, bytes, sizeof bytes)};
    struct raft_sim_answer answer = raft_sim_call(sim, 0, command);
    if (answer.status == RAFT_REPLY_OK && !raft_bank_result(answer.result, &result))
        return -2;
    return (int)result.balance;
}

static int look(struct raft_sim *sim, raft_id id)
{
    const struct raft_app *bank = raft_sim_app(sim, id);
    struct raft_bank_result result;
    uint8_t bytes[64];
    size_t length = bank->ops->query(bank, (struct raft_span){"\x21", 1}, bytes);
    return raft_bank_result((struct raft_span){bytes, length}, &result) ? (int)result.balance : -1;
}

int main(void)
{
    struct raft_sim_options options;
    raft_sim_options_init(&options, 3, 1);
    options.app = open_bank;
    struct raft_sim *sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= 3; id++)
        raft_sim_start(sim, id);
    int first = deposit(sim, 42);
    raft_sim_run(sim, raft_sim_now(sim) + 100 * 1000);
    struct raft_sim_break stop = {.at = "before-process", .type = "append", .count = 1};
    struct raft_sim_break lose = {.at = "before-process", .type = "append", .then = "drop"};
    raft_id leader = raft_sim_leader(sim);
    if (raft_sim_break(sim, &stop, NULL, 0) == 0 || raft_sim_break(sim, &lose, NULL, 0) == 0 ||
        deposit(sim, 8) != -1)
        return fputs("stopped: the cluster did not stop\n", stderr), 1;
    int second = look(sim, leader);
    raft_sim_crash(sim, leader, 0);
    raft_sim_thaw(sim, RAFT_SIM_ALL);
    raft_sim_run(sim, raft_sim_now(sim) + 10 * 1000);
    raft_sim_unbreak(sim, 0);
    printf("balance %d, %d and %d\n", first, second, deposit(sim, 50));
    if (raft_sim_failure(sim) != NULL)
        return fprintf(stderr, "stopped: %s\n", raft_sim_failure(sim)), 1;
    raft_sim_destroy(&sim);
}
