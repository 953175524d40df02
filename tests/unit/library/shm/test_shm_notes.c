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

/* Writes or compares the longest note that fits, in the first and the last place of each kind. */
static void walk_notes(bool is_write)
{
    static const enum raft_shm_note_kind kinds[] = {
        RAFT_SHM_NOTE_PROVED, RAFT_SHM_NOTE_FOUND, RAFT_SHM_NOTE_CHECKED, RAFT_SHM_NOTE_APPLIED,
        RAFT_SHM_NOTE_PROBED, RAFT_SHM_NOTE_ENTRY, RAFT_SHM_NOTE_MISSED,  RAFT_SHM_NOTE_CLOCK};
    static char wanted[RAFT_SHM_NOTE_BYTES];
    for (size_t i = 0; i < 2 * (sizeof kinds / sizeof kinds[0]); i++) {
        enum raft_shm_note_kind kind = kinds[i / 2];
        bool is_small = kind == RAFT_SHM_NOTE_APPLIED || kind == RAFT_SHM_NOTE_ENTRY;
        size_t length = (is_small ? RAFT_SHM_NOTE_SMALL_BYTES : RAFT_SHM_NOTE_BYTES) - 9U;
        uint64_t number = i % 2 * (is_small ? RAFT_SHM_NOTE_SMALL_SLOTS - 1 : 63);
        memset(wanted, 0, sizeof wanted);
        memset(wanted, 'a' + (int)i, length);
        if (is_write) {
            assert_true(raft_shm_note_write(shm, kind, number, wanted));
            wanted[length] = 'x';
            assert_false(raft_shm_note_write(shm, kind, number, wanted));
        } else {
            assert_int_equal(raft_shm_note_read(shm, kind, number, text), length);
            assert_string_equal(text, wanted);
        }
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
    walk_notes(true);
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
    walk_notes(false);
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
    assert_true(raft_shm_note_write_once(shm, RAFT_SHM_NOTE_CHECKED, 0, "first"));
    assert_true(raft_shm_note_write_once(shm, RAFT_SHM_NOTE_CHECKED, 0, "second"));
    assert_int_equal(raft_shm_note_read(shm, RAFT_SHM_NOTE_CHECKED, 0, text), strlen("first"));
    assert_string_equal(text, "first");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(no_note_or_claim_overwrites_another, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_address_keeps_its_place_when_its_claim_ends, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_note_that_is_written_once_keeps_its_first_text, set_up,
                                        tear_down),
        cmocka_unit_test(a_private_table_has_neither),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
