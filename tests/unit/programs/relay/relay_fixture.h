/* SPDX-License-Identifier: MIT
 *
 * The relays of n1 and n2, and a UDP socket of each. The cluster's clock moves only by pass().
 */
#ifndef RAFT_TESTS_UNIT_RELAY_FIXTURE_H
#define RAFT_TESTS_UNIT_RELAY_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/file.h"
#include "relay/internal.h"
#include "unit/files_fixture.h"

enum { NODES = 2, DELAY_US = 1000, ARRIVAL_MS = 60000 };

static struct raft_shm *shm;
static struct raft_relay *relays[NODES];
static int sockets[NODES];
static struct raft_shm_port ports[NODES];
static int steps;
static int reports;
static uint32_t reported; /* the kind of the last one */

/* A test may set these before set_up(). */
static const struct raft_relay_decoder *decoder;
static int calls[NODES]; /* 0 = the relay has no program */

static void count_report(uint32_t kind, const char *text)
{
    reported = kind;
    (void)text;
    reports++;
}

static void count_step(void)
{
    steps++;
}

static void pass(raft_time us)
{
    struct raft_shm_clock clock;
    raft_shm_clock_read(shm, &clock);
    clock.epoch++;
    clock.rate = 0;
    clock.base_virtual += us;
    raft_shm_clock_write(shm, &clock);
}

static int set_up(void **state)
{
    char folder[256];
    char path[300];
    char message[512];
    const struct raft_shm_port loopback = raft_relay_loopback(true, RAFT_SHM_UDP);
    uint64_t cluster = raft_random_system();
    (void)state;
    temp_folder(folder);
    snprintf(path, sizeof path, "%s/table", folder);
    assert_int_equal(raft_shm_create(path, cluster, &shm, message, sizeof message), RAFT_OK);
    assert_true(unlink(path) == 0 && rmdir(folder) == 0);
    pass(DELAY_US);
    for (uint32_t i = 0; i < NODES; i++) {
        const struct raft_relay_options options = {.self = i + 1,
                                                   .slot = i,
                                                   .slots_count = NODES,
                                                   .cluster = cluster,
                                                   .shm = shm,
                                                   .decoder = decoder,
                                                   .stepped = count_step,
                                                   .report = count_report};
        assert_int_equal(raft_relay_open(&options,
                                         calls[i] != 0 ? calls[i] : eventfd(0, EFD_CLOEXEC),
                                         &relays[i]),
                         RAFT_OK);
        sockets[i] = raft_relay_open_socket(&loopback);
        ports[i] = raft_relay_own_port(sockets[i], RAFT_SHM_UDP);
        assert_int_not_equal(ports[i].port, 0);
        raft_relay_claim(relays[i], &ports[i], false);
    }
    reports = 0;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < NODES; i++) {
        raft_relay_close(&relays[i]);
        raft_file_close(&sockets[i]);
    }
    raft_shm_close(&shm);
    return 0;
}

/* Replaces all faults by one on the link from n1 to n2, or by none. The amount 0 is a cut. */
static void set_fault(bool has_fault, enum raft_link_quality quality, uint32_t amount)
{
    static struct raft_faults faults;
    struct raft_fault fault = {.kind = "link", .row = {2}};
    uint64_t id = 0;
    raft_faults_init(&faults);
    faults.ids[0] = 1;
    faults.ids[1] = 2;
    fault.link.quality[quality] = amount;
    assert_true(!has_fault || raft_faults_add(&faults, &fault, false, &id) == RAFT_OK);
    raft_shm_faults_write(shm, &faults);
}

/* The next datagram has this letter, and the other node's own port as its source. */
static void expect_at(uint32_t slot, char expected)
{
    struct raft_relay_name from = {.bytes = sizeof from.ipv6};
    char letter = 0;
    assert_int_equal(poll(&(struct pollfd){sockets[slot], POLLIN, 0}, 1, ARRIVAL_MS), 1);
    assert_int_equal(recvfrom(sockets[slot], &letter, 1, 0, &from.any, &from.bytes), 1);
    assert_int_equal(letter, expected);
    assert_int_equal(ntohs(from.ipv4.sin_port), ports[1 - slot].port);
}

#endif
