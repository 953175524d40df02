/* SPDX-License-Identifier: MIT
 *
 * Which clusters need the rule `founding: all`.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "spec/founders.h"

static void at_most_half_of_the_voters_split_a_cluster(void **state)
{
    static const struct {
        const char *members; /* of n1, n2, ..: voter, learner, joining, gone, or - = not listed */
        uint32_t founders;
        bool can_split;
        raft_id removed;
    } rows[] = {{"vvv", 3, false, 0},   {"vvgv", 3, false, 3},  {"vv-v", 3, false, 3},
                {"vvvv", 3, true, 0},   {"vvvvv", 3, true, 0},  {"vvvvj", 3, true, 0},
                {"vvvll", 3, false, 0}, {"vvgvvv", 3, true, 3}, {"vggvvvv", 3, false, 2},
                {"vvl", 3, true, 0},    {"vvlv", 3, true, 0},   {"vll", 3, true, 0},
                {"vv", 1, true, 0},     {"vvv", 1, true, 0},    {"lv", 1, true, 0},
                {"gvvv", 1, false, 1},  {"vvj", 3, false, 0},   {"vl", 2, false, 0}};
    static struct raft_spec spec; /* large */
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        spec.nodes_count = 0;
        spec.founders_count = rows[i].founders;
        for (raft_id id = 1; rows[i].members[id - 1] != '\0'; id++) {
            char letter = rows[i].members[id - 1];
            enum raft_spec_member member = RAFT_SPEC_GONE;
            if (letter == 'v') {
                member = RAFT_SPEC_VOTER;
            } else if (letter == 'l') {
                member = RAFT_SPEC_LEARNER;
            } else if (letter == 'j') {
                member = RAFT_SPEC_JOINING;
            }
            spec.founders[id - 1] = id;
            if (letter != '-') {
                spec.nodes[spec.nodes_count++] =
                    (struct raft_spec_node){.id = id, .member = member};
            }
        }
        struct raft_config removed;
        raft_founders_list_removed(&spec, &removed);
        raft_id first_removed = removed.count > 0 ? removed.members[0].id : 0;
        if (raft_founders_can_split(&spec) != rows[i].can_split ||
            first_removed != rows[i].removed) {
            fail_msg("%s with %u founders", rows[i].members, rows[i].founders);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(at_most_half_of_the_voters_split_a_cluster),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
