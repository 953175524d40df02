/* SPDX-License-Identifier: MIT
 *
 * A follower with a full disk catches up once the state fits on it, without any further write.
 *
 * The last node has a small disk. It is full while its state is larger than `capacity`, and it has
 * no room for a snapshot of such a state. In some worlds it has no reserve either, so that the
 * write of a large value waits for space for ever.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "app/kv.h"
#include "base/random.h"
#include "sim/internal.h"
#include "unit/simulator/seeds_fixture.h"

enum { T = 100 * 1000, KEYS = 40, IMAGE_HEAD_BYTES = 2048 };

struct world {
    struct raft_sim *sim;
    struct raft_random random;
    raft_id small; /* the node with the small disk */
    uint64_t capacity;
    raft_index full_at; /* its applied index when it became full; 0 = it has room */
    bool is_told;       /* its present process knows that */
    bool has_reserve;
};

static uint64_t draw(struct world *world, uint64_t bound)
{
    return raft_random_below(&world->random, bound);
}

static void update_space(struct world *world)
{
    struct raft_node *node = raft_sim_node_for_request(world->sim, world->small);
    if (node == nullptr || !world->has_reserve) {
        return;
    }

    struct raft_node_status status;
    raft_node_status(node, &status);
    if (raft_app_state_bytes(raft_sim_app(world->sim, world->small)) > world->capacity) {
        world->full_at = status.applied;
    } else if (status.applied > world->full_at) {
        world->full_at = 0;
    }

    bool is_full = world->full_at != 0;
    if (is_full != world->is_told) {
        world->is_told = is_full;
        raft_node_set_space(node, is_full ? RAFT_SPACE_LOW : RAFT_SPACE_ENOUGH);
    }
}

static void run_for(struct world *world, raft_time time)
{
    raft_time end = raft_sim_now(world->sim) + time;
    do {
        update_space(world);
    } while (raft_sim_step(world->sim, end) && raft_sim_failure(world->sim) == nullptr);
    assert_null(raft_sim_failure(world->sim));
}

/* Sets a key to a value of this size, or deletes it if the size is 0. Returns the state's size. */
static uint64_t write_key(struct world *world, uint64_t key, size_t bytes)
{
    static const uint8_t value[RAFT_KV_VALUE_BYTES_MAX];
    static uint8_t buffer[RAFT_KV_COMMAND_BYTES_MAX];
    const uint8_t name = (uint8_t)('0' + key);
    const struct raft_kv_command command = {
        .op = bytes > 0 ? RAFT_KV_PUT : RAFT_KV_DEL, .key = {&name, 1}, .value = {value, bytes}};
    const struct raft_span encoded = {buffer, raft_kv_encode(&command, buffer, sizeof buffer)};

    for (int attempt = 0; attempt < 100; attempt++) {
        raft_id leader = raft_sim_leader(world->sim);
        if (leader != 0 && raft_sim_call(world->sim, leader, encoded).status == RAFT_REPLY_OK) {
            update_space(world);
            return raft_app_state_bytes(raft_sim_app(world->sim, leader));
        }
        run_for(world, T);
    }

    fail_msg("the cluster accepts no write");
    return 0;
}

static void start_small(struct world *world)
{
    raft_sim_start(world->sim, world->small);
    world->is_told = false;
    update_space(world);
}

static void disturb(struct world *world)
{
    struct raft_sim *sim = world->sim;
    raft_id other = 1 + (raft_id)draw(world, world->small - 1);
    raft_id leader = raft_sim_leader(sim);
    raft_index index;

    uint64_t kind = draw(world, 12);
    if (kind == 0 && raft_sim_node(sim, world->small) == nullptr) {
        start_small(world);
    } else if (kind <= 1 && raft_sim_node(sim, world->small) != nullptr) {
        raft_sim_crash(sim, world->small, 0);
    } else if (kind == 2 || kind == 3) {
        raft_id id = kind == 2 && leader != 0 ? leader : other;
        enum raft_error error =
            raft_node_snapshot(raft_sim_node_for_request(sim, id), RAFT_NODE_KEEP, &index);
        assert_true(error == RAFT_OK || error == RAFT_EXISTS || error == RAFT_BUSY);
    } else if (kind == 4 && leader != 0) {
        (void)raft_sim_transfer(sim, leader, other); /* It may lead already. */
    } else if (kind == 5) {
        raft_sim_crash(sim, other, 0);
        raft_sim_start(sim, other);
    }

    run_for(world, draw(world, 4) == 0 ? draw(world, 5 * T) : T / 10);
}

/* Returns the size of the state, which has filled the small disk. */
static uint64_t begin_world(struct world *world, uint64_t seed, bool has_reserve)
{
    *world = (struct world){.small = 5, .has_reserve = has_reserve};
    raft_random_seed(&world->random, seed);
    world->capacity = UINT64_C(8192) << draw(world, 9);
    world->capacity += draw(world, world->capacity / 2);

    struct raft_sim_options options;
    raft_sim_options_init(&options, world->small, seed);
    options.snapshot_every = draw(world, 2) == 0 ? 10000 : 5 + (uint32_t)draw(world, 50);
    options.snapshot_trailing = draw(world, 2) == 0 ? 1000 : (uint32_t)draw(world, 20);
    begin_seed(seed, getenv("SEED") != nullptr, &options);
    world->sim = raft_sim_create(&options);
    struct raft_sim_disk *disk = &raft_sim_process(world->sim, world->small)->disk;
    disk->image_bytes_max = world->capacity + IMAGE_HEAD_BYTES;
    disk->entry_bytes_max = has_reserve ? 0 : world->capacity / 20;
    for (raft_id id = 1; id <= world->small; id++) {
        raft_sim_start(world->sim, id);
    }

    uint64_t bytes = 0;
    for (uint64_t key = 0; key < KEYS; key++) {
        bytes = write_key(world, key, world->capacity / 30 + draw(world, world->capacity / 30));
    }
    run_for(world, 2 * T);
    assert_true(has_reserve ? world->full_at != 0 : disk->full_told);
    return bytes;
}

static void assert_caught_up(struct world *world, uint64_t seed)
{
    const struct raft_sim_disk *disk = &raft_sim_process(world->sim, world->small)->disk;
    if (world->full_at != 0 || disk->full_told || !raft_sim_is_converged(world->sim)) {
        fail_msg("seed %llu: the follower has not caught up", (unsigned long long)seed);
    }
}

static void fill_and_delete(bool has_reserve)
{
    const struct seeds seeds = choose_seeds(8);
    for (uint64_t seed = seeds.first; seed < seeds.first + seeds.count; seed++) {
        struct world world;
        uint64_t bytes = begin_world(&world, seed, has_reserve);
        for (uint64_t i = draw(&world, 10); i > 0; i--) {
            bytes = write_key(&world, KEYS + i, 1 + draw(&world, 100));
            disturb(&world);
        }

        /* In half of the worlds, the last deletion is the first after which the state fits. */
        uint64_t goal =
            draw(&world, 2) == 0 ? world.capacity : 2000 + draw(&world, world.capacity - 2000);
        for (uint64_t key = 0; bytes > goal; key++) {
            bytes = write_key(&world, key, 0);
            disturb(&world);
        }

        if (raft_sim_node(world.sim, world.small) == nullptr) {
            start_small(&world);
        }
        run_for(&world, 30 * T);
        assert_caught_up(&world, seed);
        raft_sim_destroy(&world.sim);
    }
}

static void a_full_follower_catches_up_once_the_state_fits(void **state)
{
    (void)state;
    fill_and_delete(true);
}

static void a_follower_whose_write_waits_catches_up_too(void **state)
{
    (void)state;
    fill_and_delete(false);
}

static void a_follower_catches_up_if_the_deletion_is_among_its_waiting_writes(void **state)
{
    (void)state;
    struct world world = {.small = 3};
    struct raft_sim_options options;
    raft_sim_options_init(&options, world.small, 1);
    world.sim = raft_sim_create(&options);
    raft_sim_start(world.sim, 1);
    raft_sim_start(world.sim, 2);
    (void)write_key(&world, 0, 1);
    start_small(&world);
    run_for(&world, 2 * T);

    /* The follower accepts both entries before its disk reports that the first has no room. */
    struct raft_sim_disk *disk = &raft_sim_process(world.sim, world.small)->disk;
    disk->entry_bytes_max = 1000;
    raft_sim_disk_hold_until(disk, raft_sim_now(world.sim) + T);
    (void)write_key(&world, 1, 2000);
    (void)write_key(&world, 1, 0);
    run_for(&world, T + T / 2);
    assert_true(disk->full_told);

    run_for(&world, 30 * T);
    assert_caught_up(&world, 1);
    raft_sim_destroy(&world.sim);
}

static void a_follower_that_stays_full_causes_few_snapshots(void **state)
{
    (void)state;
    struct world world;
    (void)begin_world(&world, 1, true);
    raft_id leader = raft_sim_leader(world.sim);
    const struct raft_sim_disk *disk = &raft_sim_process(world.sim, leader)->disk;

    /* At the shortest pause, each of these writes would cause a snapshot. */
    uint32_t snapshots = 0;
    for (int i = 0; i < 30; i++) {
        raft_index former = disk->snapshot;
        (void)write_key(&world, KEYS, 1);
        run_for(&world, 10 * T);
        snapshots += disk->snapshot != former;
    }

    assert_in_range(snapshots, 1, 12);
    raft_sim_destroy(&world.sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_full_follower_catches_up_once_the_state_fits),
        cmocka_unit_test(a_follower_whose_write_waits_catches_up_too),
        cmocka_unit_test(a_follower_catches_up_if_the_deletion_is_among_its_waiting_writes),
        cmocka_unit_test(a_follower_that_stays_full_causes_few_snapshots),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
