/* SPDX-License-Identifier: MIT
 *
 * A cause is named with its evidence, and not without it.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "guest/standstill.h"
#include "rules/causes.h"

#define STILL(name)  RAFT_STANDSTILL_##name
#define ANSWER(name) RAFT_ANSWER_##name

/* `word` must appear with the clues `with`, and must not with `without`. */
struct row {
    const char *word;
    uint32_t with;
    uint32_t without;
};

typedef void list_causes(uint32_t clues, char *text, size_t bytes);

static void check_rows(list_causes *list, const struct row *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        char with[2048] = "";
        char without[2048] = "";
        list(rows[i].with, with, sizeof with);
        list(rows[i].without, without, sizeof without);
        if (strstr(with, rows[i].word) == nullptr || strstr(without, rows[i].word) != nullptr) {
            fail_msg("%s\nwith: %s\nwithout: %s", rows[i].word, with, without);
        }
    }
}

static void a_standstill_names_only_causes_with_evidence(void **state)
{
    static const struct row rows[] = {
        {"nextIndex", STILL(BEHIND) | STILL(REFUSES), STILL(BEHIND)},
        {"no snapshot", STILL(BEHIND) | STILL(SNAPSHOT), STILL(BEHIND) | STILL(REFUSES)},
        {"later replaced", STILL(BEHIND) | STILL(NEW_LEADER) | STILL(REFUSES),
         STILL(BEHIND) | STILL(NEW_LEADER)},
        {"later replaced", STILL(SHUT_DOWN) | STILL(NEW_LEADER), STILL(SHUT_DOWN)},
        {"does not retry", STILL(BEHIND) | STILL(FAULT), STILL(BEHIND)},
        {"hint is wrong", STILL(FLOOD) | STILL(REFUSES), STILL(FLOOD) | STILL(ACCEPTS)},
        {"were accepted", STILL(FLOOD) | STILL(ACCEPTS), STILL(FLOOD) | STILL(REFUSES)},
        {"randomised", STILL(NO_LEADER) | STILL(CAMPAIGN), STILL(NO_LEADER)},
        {"refused wrongly", STILL(NO_LEADER) | STILL(REFUSED_VOTE),
         STILL(NO_LEADER) | STILL(CAMPAIGN)},
        {"time limit", STILL(SILENT) | STILL(SERVER) | STILL(FAULT), STILL(SILENT) | STILL(SERVER)},
    };
    (void)state;
    check_rows(raft_guest_list_standstill_causes, rows, sizeof rows / sizeof rows[0]);

    char text[64] = "";
    raft_guest_list_standstill_causes(STILL(BEHIND), text, sizeof text);
    assert_string_equal(text, "");
}

static void a_wrong_answer_names_only_causes_with_evidence(void **state)
{
    enum {
        LOST = ANSWER(LOST_WRITE) | ANSWER(ELECTION),
        STALE = ANSWER(BY_OLD_LEADER) | ANSWER(OLD_LEADER_SEEN)
    };
    static const struct row rows[] = {
        {"committed entry was replaced", LOST, LOST | ANSWER(UNREPLICATED)},
        {"no majority could", LOST | ANSWER(UNREPLICATED), LOST},
        {"replies to heartbeats", STALE | ANSWER(READER_HEARD), STALE | ANSWER(RECIPE)},
        {"snapshot omits", ANSWER(EMBEDDED) | ANSWER(RESTART), ANSWER(EMBEDDED)},
    };
    (void)state;
    check_rows(raft_rules_answer_causes, rows, sizeof rows / sizeof rows[0]);
}

static void list_causes_of_wrong_vote(uint32_t clues, char *text, size_t bytes)
{
    (void)raft_rules_causes(RAFT_PROGRAM_RULE_UP_TO_DATE, clues, text, bytes);
}

static void a_broken_rule_names_a_snapshot_only_after_one(void **state)
{
    (void)state;
    check_rows(list_causes_of_wrong_vote, &(struct row){"snapshot", RAFT_CLUE_SNAPSHOT, 0}, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_standstill_names_only_causes_with_evidence),
        cmocka_unit_test(a_wrong_answer_names_only_causes_with_evidence),
        cmocka_unit_test(a_broken_rule_names_a_snapshot_only_after_one),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
