/* SPDX-License-Identifier: MIT
 *
 * How long a stopping leader of raftserver waits before its program gets SIGTERM.
 */
#include "unit/cmd/raftserver/raftserver_fixture.h"

#include <poll.h>

#include "shm/limits.h"

static uint64_t terminated_ms;

/* A wait only moves the clock. */
int poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    (void)fds, (void)count;
    now_ms += timeout_ms > 0 ? (uint64_t)timeout_ms : 0;
    return 0;
}

void raft_program_terminate(struct raft_program *program, uint64_t shown)
{
    (void)program, (void)shown;
    terminated_ms = now_ms;
}

int raft_relay_fd(const struct raft_relay *relay)
{
    (void)relay;
    return -1;
}

uint32_t raft_relay_poll(struct raft_relay *relay)
{
    (void)relay;
    return 0;
}

uint32_t raft_relay_count_ports(const struct raft_relay *relay)
{
    (void)relay;
    return 0;
}

/* Stops the leader n2 while n5 is in this state. Returns the milliseconds until SIGTERM. */
static uint64_t stop_leader(uint32_t process_of_n5)
{
    static char unused; /* The program and the relay are only compared with nullptr. */
    begin(LOCAL, "'wire':'etcd','probe':{" STATUS_RULES "}");
    show("{'role':'leader','term':3,'leader':2}");
    publish_process(2, RAFT_SHM_PROCESS_STOPPING);
    publish_process(5, process_of_n5);
    uint64_t began_ms = now_ms;
    adapter.lines.program = (struct raft_program *)&unused;
    adapter.lines.errors = -1;
    server.relay = (struct raft_relay *)&unused;
    adapter.lines.is_all_log = true;
    bool is_put_off = server_kind.terminate(&adapter.common.base);
    adapter.lines.program = nullptr;
    server.relay = nullptr;
    assert_true(is_put_off);
    return terminated_ms - began_ms;
}

static void a_leader_does_not_wait_for_itself(void **state)
{
    (void)state;
    assert_in_range(stop_leader(RAFT_SHM_PROCESS_UP), 0, RAFT_HANDOVER_MS / 2);
}

static void a_leader_waits_a_limited_time_for_another_stopping_node(void **state)
{
    (void)state;
    assert_in_range(stop_leader(RAFT_SHM_PROCESS_STOPPING), RAFT_HANDOVER_MS, RAFT_STOP_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_leader_does_not_wait_for_itself),
        TEST(a_leader_waits_a_limited_time_for_another_stopping_node),
    };
    return run_each_alone(tests, COUNT(tests));
}
