/* SPDX-License-Identifier: MIT
 *
 * The notes and the claims of ports, which follow the status table in its file.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "shm/notes.h"
#include "shm/owners.h"
#include "unit/files_fixture.h"

static struct raft_shm *shm;
static char text[RAFT_SHM_NOTE_BYTES];

static int set_up(void **state)
{
    char path[TEMP_PATH_BYTES];
    (void)state;
    assert_int_equal(close(temp_file(path)), 0);
    assert_int_equal(raft_shm_create(path, 1, &shm, text, sizeof text), RAFT_OK);
    return unlink(path);
}

static int tear_down(void **state)
{
    (void)state;
    raft_shm_close(&shm);
    return 0;
}

static void use_kind(enum raft_kind kind)
{
    raft_shm_cluster_write(shm, &(struct raft_shm_cluster){.lacks = raft_kinds[kind].lacks});
    assert_int_equal(raft_shm_kind(shm), kind);
}

static bool has_note(enum raft_kind node, enum raft_shm_note_kind kind)
{
    return (raft_shm_note_places[kind].writers >> node & 1) != 0;
}

static bool do_overlap(const struct raft_shm_note_place *a, const struct raft_shm_note_place *b)
{
    return a->offset < b->offset + b->count * b->bytes &&
           b->offset < a->offset + a->count * a->bytes;
}

static void no_two_places_overlap_for_any_kind_of_node(void **state)
{
    (void)state;
    for (enum raft_shm_note_kind i = 0; i < RAFT_SHM_NOTE_KINDS; i++) {
        const struct raft_shm_note_place *a = &raft_shm_note_places[i];
        assert_true(a->count > 0 && a->bytes <= RAFT_SHM_NOTE_BYTES);

        for (enum raft_shm_note_kind k = 0; k < i; k++) {
            const struct raft_shm_note_place *b = &raft_shm_note_places[k];
            bool is_of_clients = a->writers == 0 || b->writers == 0;
            /* Any cluster can have clients, but a slot has either a client or a node. */
            bool have_same_slots = a->offset == b->offset && a->bytes == b->bytes &&
                                   a->count == RAFT_NODES_MAX && b->count == RAFT_NODES_MAX &&
                                   a->writers != b->writers;
            bool may_meet = is_of_clients ? !have_same_slots : (a->writers & b->writers) != 0;
            if (may_meet && do_overlap(a, b)) {
                fail_msg("the notes of the kinds %d and %d overlap", k, i);
            }
        }
    }
}

/* Running nodes of version 0.10 write their notes at these offsets, in KiB after the table. */
static void the_places_are_those_of_former_versions(void **state)
{
    static const uint32_t offsets[][2] = {
        {RAFT_SHM_NOTE_PROVED, 0},         {RAFT_SHM_NOTE_FOUND, 1024},
        {RAFT_SHM_NOTE_PASSED, 1168},      {RAFT_SHM_NOTE_SITUATIONS, 1184},
        {RAFT_SHM_NOTE_OWNER, 1200},       {RAFT_SHM_NOTE_CHECKED, 2048},
        {RAFT_SHM_NOTE_GROUP, 3056},       {RAFT_SHM_NOTE_APPLIED, 3072},
        {RAFT_SHM_NOTE_PROBED, 7168},      {RAFT_SHM_NOTE_ENTRY, 8192},
        {RAFT_SHM_NOTE_LEADERSHIP, 8192},  {RAFT_SHM_NOTE_MISSED, 12288},
        {RAFT_SHM_NOTE_CONTACTS, 12288},   {RAFT_SHM_NOTE_IDLE_FAULTS, 13296},
        {RAFT_SHM_NOTE_CLOCK, 13312},      {RAFT_SHM_NOTE_CONTRADICTED, 14336},
        {RAFT_SHM_NOTE_PROGRESS, 15360},   {RAFT_SHM_NOTE_ADVICE, 16384},
        {RAFT_SHM_NOTE_COVERAGE, 17408},   {RAFT_SHM_NOTE_DIGEST, 17408},
        {RAFT_SHM_NOTE_SPACE, 18432},      {RAFT_SHM_NOTE_CAMPAIGN, 19456},
        {RAFT_SHM_NOTE_PORT_CLAIMS, 16384}};
    (void)state;
    for (size_t i = 0; i < sizeof offsets / sizeof offsets[0]; i++) {
        assert_int_equal(raft_shm_note_places[offsets[i][0]].offset, offsets[i][1] * 1024);
    }
}

/* Writes or compares the longest text that fits, in the first and the last place of each note that
 * this kind of node has. */
static void walk_notes(enum raft_kind node, bool is_write)
{
    static char wanted[RAFT_SHM_NOTE_BYTES];
    for (enum raft_shm_note_kind kind = 0; kind < RAFT_SHM_NOTE_KINDS; kind++) {
        const struct raft_shm_note_place *place = &raft_shm_note_places[kind];
        if (!has_note(node, kind)) {
            assert_false(raft_shm_note_write(shm, kind, 0, "x"));
            continue;
        }
        if (kind == RAFT_SHM_NOTE_PORT_CLAIMS) {
            continue;
        }

        for (uint32_t is_last = 0; is_last < 2; is_last++) {
            size_t length = place->bytes - 9;
            uint32_t number = is_last != 0 ? place->count - 1 : 0;
            memset(wanted, 0, sizeof wanted);
            memset(wanted, (number == 0 ? 'a' : 'A') + (int)kind, length);
            if (is_write) {
                assert_true(raft_shm_note_write(shm, kind, number, wanted));
                wanted[length] = 'x';
                assert_false(raft_shm_note_write(shm, kind, number, wanted));
            } else {
                assert_int_equal(raft_shm_note_read(shm, kind, number + place->count, text),
                                 length);
                assert_string_equal(text, wanted);
            }
        }
    }
}

static void no_note_overwrites_another(void **state)
{
    (void)state;
    for (enum raft_kind node = 0; node < sizeof raft_kinds / sizeof raft_kinds[0]; node++) {
        use_kind(node);
        walk_notes(node, true);
        walk_notes(node, false);
    }
}

/* Each bit of i chooses between two values of one index of the claims. */
static struct raft_shm_port port_of(uint32_t i)
{
    return (struct raft_shm_port){.ip.s6_addr = {[15] = (uint8_t)(1 + (i & 1))},
                                  .port = (i & 2) != 0 ? UINT16_MAX : 0,
                                  .protocol = (uint16_t)(i / 8)};
}

static uint32_t slot_of(uint32_t i)
{
    return (i & 4) != 0 ? RAFT_NODES_MAX - 1 : 0;
}

static void no_note_or_claim_overwrites_another(void **state)
{
    (void)state;
    use_kind(RAFT_KIND_SERVER);
    walk_notes(RAFT_KIND_SERVER, true);
    for (uint32_t i = 0; i < 8 * RAFT_SHM_PROTOCOLS; i++) {
        const struct raft_shm_port port = port_of(i);
        const struct raft_shm_claim claim = {.made = i, .node = 1 + i, .pid = 100};
        assert_int_equal(raft_shm_claim_read(shm, slot_of(i), &port).pid, 0);
        assert_true(raft_shm_claim_write(shm, slot_of(i), &port, &claim));
    }
    for (uint32_t i = 0; i < 8 * RAFT_SHM_PROTOCOLS; i++) {
        const struct raft_shm_port port = port_of(i);
        assert_int_equal(raft_shm_claim_read(shm, slot_of(i), &port).node, 1 + i);
        assert_int_equal(raft_shm_claim_read(shm, 1, &port).pid, 0);
    }
    walk_notes(RAFT_KIND_SERVER, false);
}

static void an_address_keeps_its_place_when_its_claim_ends(void **state)
{
    const struct raft_shm_port first = port_of(0);
    const struct raft_shm_port second = port_of(1);
    (void)state;
    assert_true(
        raft_shm_claim_write(shm, 3, &first, &(struct raft_shm_claim){.made = 5, .pid = 7}));
    assert_true(
        raft_shm_claim_write(shm, 3, &second, &(struct raft_shm_claim){.made = 6, .pid = 8}));
    assert_true(raft_shm_claim_write(shm, 3, &first, &(struct raft_shm_claim){.pid = 0}));
    assert_int_equal(raft_shm_claim_read(shm, 3, &first).pid, 0);
    assert_int_equal(raft_shm_claim_read(shm, 3, &second).pid, 8);
    const struct raft_shm_claim claim = raft_shm_claim_read_at(shm, 3, &first, 1);
    assert_true(claim.pid == 8 && claim.made == 6 && IN6_ARE_ADDR_EQUAL(&claim.ip, &second.ip));
    assert_int_equal(raft_shm_claim_read_at(shm, 3, &first, 2).made, 0);
}

static void a_private_table_has_neither(void **state)
{
    const struct raft_shm_port port = port_of(0);
    struct raft_shm *own = raft_shm_private(1);
    (void)state;
    assert_false(raft_shm_note_write(own, RAFT_SHM_NOTE_FOUND, 0, "x"));
    assert_int_equal(raft_shm_note_read(own, RAFT_SHM_NOTE_FOUND, 0, text), 0);
    assert_false(raft_shm_claim_write(own, 0, &port, &(struct raft_shm_claim){.pid = 1}));
    assert_int_equal(raft_shm_claim_read(own, 0, &port).pid, 0);
    raft_shm_close(&own);
}

static void a_note_that_is_written_once_keeps_its_first_text(void **state)
{
    (void)state;
    assert_true(raft_shm_note_write_once(shm, RAFT_SHM_NOTE_FOUND, 0, "first"));
    assert_true(raft_shm_note_write_once(shm, RAFT_SHM_NOTE_FOUND, 0, "second"));
    assert_int_equal(raft_shm_note_read(shm, RAFT_SHM_NOTE_FOUND, 0, text), strlen("first"));
    assert_string_equal(text, "first");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_two_places_overlap_for_any_kind_of_node),
        cmocka_unit_test(the_places_are_those_of_former_versions),
        cmocka_unit_test_setup_teardown(no_note_overwrites_another, set_up, tear_down),
        cmocka_unit_test_setup_teardown(no_note_or_claim_overwrites_another, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_address_keeps_its_place_when_its_claim_ends, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_note_that_is_written_once_keeps_its_first_text, set_up,
                                        tear_down),
        cmocka_unit_test(a_private_table_has_neither),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
