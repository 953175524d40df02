/* SPDX-License-Identifier: MIT
 *
 * What is concluded from the probes of servers and the messages of programs: who leads, whether
 * there is a quorum, and the reason that users read.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/text.h"
#include "narrator/reasons.h"
#include "shm/notes.h"
#include "unit/files_fixture.h"
#include "unit/launcher/view/condition_fixture.h"
#include "view/contact.h"
#include "view/fields.h"

enum {
    NOW = 10000000,
    PROGRAM = RAFT_PROGRAM_LACKS,
    WATCHED = RAFT_CAN_ALL & ~(RAFT_CAN_SHOW_ROLE | RAFT_CAN_SHOW_VOTERS | RAFT_CAN_VOTE),
    LOCAL = WATCHED & ~RAFT_CAN_CONTROL,
    VOTERS_ASSUMED = LOCAL | RAFT_CAN_SHOW_VOTERS
};

static struct raft_view view;

/* Reads one word of build(), and returns what follows it. */
static const char *read_node(const char *at, struct raft_view_node *node)
{
    static const uint32_t flags[] = {['s'] = RAFT_SHM_SILENT,       ['~'] = RAFT_SHM_LOOSE_TERM,
                                     ['x'] = RAFT_SHM_OTHER_VOTERS, ['f'] = RAFT_SHM_OTHER_FOUNDING,
                                     ['v'] = RAFT_SHM_NO_VOTERS,    ['a'] = RAFT_SHM_ANSWERED,
                                     ['p'] = RAFT_SHM_SKIPS_TERMS};
    struct raft_shm_node *record = &node->node;
    if (*at == 'L') {
        record->role = RAFT_ROLE_LEADER;
    } else if (*at == 'C') {
        record->role = RAFT_ROLE_CANDIDATE;
    } else {
        record->role = RAFT_ROLE_FOLLOWER;
    }
    record->unknown &= *at != '?' ? ~(uint32_t)RAFT_KNOWN_ROLE : UINT32_MAX;
    for (at++; *at > ' '; at++) {
        if (*at >= '1' && *at <= '9') {
            record->term = (raft_term)(*at - '0');
            record->unknown &= ~(uint32_t)RAFT_KNOWN_TERM;
        } else if (*at == '>') {
            record->leader = (raft_id)(10 + *++at - '0');
            record->unknown &= ~(uint32_t)RAFT_KNOWN_LEADER;
        } else if (*at == ':') {
            for (; at[1] > ' '; at++) {
                (void)raft_config_set(&record->config, (raft_id)(10 + at[1] - '0'),
                                      RAFT_MEMBER_VOTER);
            }
        } else {
            record->unknown |= flags[(size_t)*at];
            if (*at == 'd') {
                node->process = RAFT_SHM_PROCESS_DOWN;
            }
        }
        if (*at == 's') {
            node->cause = (struct raft_shm_cause){.kind = RAFT_SHM_CAUSE_SILENT, .text = "silent"};
        }
    }
    return at + (*at == ' ');
}

/* Makes the nodes n11, n12, .. from one word for each. A word has the role (L, C, F, ? = unknown),
 * and may go on with: the term; >1 = it names n11 as the leader; d = it is down; a letter of
 * `flags`; and last :123 = its voters (else all). All other fields are unknown. */
static struct raft_view_node *build(uint32_t lacks, const char *words)
{
    view = (struct raft_view){
        .name = "demo", .now = NOW, .cluster = {.election_timeout = 500000, .lacks = lacks}};
    raft_faults_init(&view.faults);
    for (uint32_t i = 0; *words != '\0'; i++) {
        view.nodes[view.nodes_count++] = (struct raft_view_node){
            .id = 11 + i,
            .slot = i,
            .process = RAFT_SHM_PROCESS_UP,
            .has_record = true,
            .node.unknown = RAFT_KNOWN_ALL | (lacks != PROGRAM ? RAFT_SHM_POLLED : 0)};
        view.faults.ids[i] = 11 + i;
        words = read_node(words, &view.nodes[i]);
    }
    for (uint32_t i = 0; i < view.nodes_count; i++) {
        struct raft_config *config = &view.nodes[i].node.config;
        for (uint32_t k = config->count == 0 ? 0 : view.nodes_count; k < view.nodes_count; k++) {
            (void)raft_config_set(config, 11 + k, RAFT_MEMBER_VOTER);
        }
    }
    return view.nodes;
}

/* Judges the view. Returns the health, the leader, the stale leaders and the reason. */
static const char *summarize(void)
{
    static char text[1000];
    const struct raft_elections elections = {.count = 0};
    struct raft_reason reason;
    raft_view_judge(&view);
    snprintf(text, sizeof text, "%s", raft_health_name(view.health));
    for (const struct raft_view_node *one = view.nodes; one->id != 0; one++) {
        if (one->id == view.leader || one->stale_leader) {
            raft_text_append(text, sizeof text, ", n%u %s", one->id,
                             one->stale_leader ? "is stale" : "leads");
        }
    }
    if (raft_reasons_find(&view, &elections, &reason)) {
        raft_text_append(text, sizeof text, ". %s%s", reason.text,
                         reason.more[0] != '\0' ? " (more)" : "");
    }
    return text;
}

static void expect(uint32_t lacks, const char *words, const char *summary)
{
    (void)build(lacks, words);
    assert_string_equal(summarize(), summary);
}

static void the_term_decides_between_local_servers(void **state)
{
    (void)state;
    expect(LOCAL, "L3 F3 F3", "healthy, n11 leads");
    expect(LOCAL, "L2 L3 F3",
           "degraded, n11 is stale, n12 leads. n11: not seen to follow the leader");
    expect(LOCAL, "L3 F2 ?d", "degraded, n11 leads. n12: not seen to follow the leader");
    expect(LOCAL, "L3 F4 ?d", "no_leader, n11 is stale. No leader is known.");
    expect(LOCAL, "L3 F3>3 C3", "no_leader, n11 is stale. No leader is known.");
    expect(LOCAL, "L3 F3 C3 C3", "no_leader, n11 is stale. No leader is known.");
    expect(LOCAL, "L3 ? ?d", "degraded, n11 leads. n12: its role is not known");
    expect(LOCAL, "L3 ?s ?d", "degraded, n11 leads. n12: silent");
    expect(LOCAL, "L3 L2 ?",
           "degraded, n11 leads, n12 is stale. n12: not seen to follow the leader");
    expect(LOCAL, "L3 L3 ?",
           "unknown, n11 is stale, n12 is stale. The leader is unknown: several nodes claim to "
           "lead. (more)");
}

static void an_old_line_of_a_follower_is_not_its_present_state(void **state)
{
    (void)state;
    expect(LOCAL, "L3p F1p F2p>2", "healthy, n11 leads");
    assert_false(raft_view_knows(&view.nodes[1], RAFT_KNOWN_TERM));
    expect(LOCAL, "L3p F1p F3", "degraded, n11 leads. n12: not seen to follow the leader");
    expect(LOCAL, "L3p F4p F4p", "no_leader, n11 is stale. No leader is known.");
}

static void without_sure_terms_only_the_followers_decide(void **state)
{
    (void)state;
    expect(LOCAL, "L F F", "healthy, n11 leads");
    expect(LOCAL, "L F3 F4", "healthy, n11 leads");
    expect(LOCAL, "L3 F F", "healthy, n11 leads");
    expect(LOCAL, "L L F", "unknown. The leader is unknown: several nodes claim to lead. (more)");
    expect(LOCAL, "L3~ L2~ F",
           "unknown. The leader is unknown: several nodes claim to lead. (more)");
    for (int i = 0; i < 3; i++) { /* n12 may lead a later term, and n13 may follow it. */
        expect(LOCAL, (const char *[]){"L3 L F", "L3 L F2", "L3 L ?"}[i],
               "unknown. The leader is unknown: several nodes claim to lead. (more)");
    }
    expect(LOCAL, "L3 L F3",
           "degraded, n11 leads, n12 is stale. n12: not seen to follow the leader");
    expect(LOCAL, "L3 L F>2",
           "degraded, n11 is stale, n12 leads. n11: not seen to follow the leader");
    expect(LOCAL, "L L F>2",
           "degraded, n11 is stale, n12 leads. n11: not seen to follow the leader");
    expect(
        LOCAL, "L ?s ?s",
        "unknown, n11 is stale. The leader is unknown: only 1 of 3 nodes gives a usable response.");
    expect(LOCAL, "? ?s ?s",
           "unknown. The leader is unknown: only 1 of 3 nodes gives a usable response.");
    expect(LOCAL, "?s ?s ?s",
           "unknown. The leader is unknown: no node gives a usable response. (more)");
    expect(LOCAL, "?s F>1 F>1",
           "unknown. The leader is unknown: the reported leader does not respond. (more)");
    expect(LOCAL, "? F F", "unknown. The leader is unknown: no probe shows it. (more)");
    expect(LOCAL, "?>2 F F", "no_leader. No leader is known.");
    build(LOCAL, "? F F")[1].names_other = true;
    assert_string_equal(
        summarize(), "unknown. The leader is unknown: the reported leader matches no node. (more)");
}

static void a_watched_server_may_be_of_another_cluster(void **state)
{
    (void)state;
    expect(WATCHED, "L3 F3 F3", "healthy, n11 leads");
    expect(WATCHED, "L3 F2 F2", "unknown. The leader is unknown: no probe shows it. (more)");
    expect(WATCHED, "L3 L9 F3",
           "degraded, n11 leads, n12 is stale. n12: not seen to follow the leader");
    assert_int_equal(view.term, 3);
    expect(WATCHED, "L9 L3 F3",
           "degraded, n11 is stale, n12 leads. n11: not seen to follow the leader");
    assert_int_equal(view.nodes[0].lag, -1);
    expect(WATCHED, "L3 L3 F3",
           "unknown. The leader is unknown: several nodes claim to lead. (more)");
    expect(WATCHED, "L3 F3s F3s", "degraded, n11 leads. n12, n13: silent");
    assert_int_equal(view.up, 1);
    expect(WATCHED, "L3 ? ?", "unknown. The leader is unknown: no probe shows it. (more)");
    expect(WATCHED, "L3 ?a ?a", "degraded, n11 leads. n12, n13: its role is not known");
    expect(WATCHED, "F3 F3 F3", "unknown. The leader is unknown: no probe shows it. (more)");
    expect(WATCHED, "F3>1 F3>1 C3", "no_leader. No leader is known.");
}

static void servers_may_disagree_about_the_voters(void **state)
{
    (void)state;
    expect(LOCAL, "L3:12 F3:12 ?d ?d ?d", "degraded, n11 leads");
    expect(LOCAL, "L3:12 F3:12 L2:34 F2>3:34",
           "unknown. The nodes report different voters, so the quorum is not known. (more)");
    expect(LOCAL, "L3:12 F3:12 L2:34 C2:34",
           "degraded, n11 leads, n13 is stale. n13, n14: not seen to follow the leader");
    expect(LOCAL, "C3:123 C3:12 C3:123",
           "no_leader. The nodes report different voters, so the quorum is not known. (more)");
    expect(LOCAL, "C3:12 C3:12 C3d:123", "no_leader. No leader is known.");
    expect(LOCAL, "C3d:123 C3:12 C3:12",
           "no_leader. The nodes report different voters, so the quorum is not known. (more)");
    expect(LOCAL, "C3v:123 C3:23 C3:23", "no_leader. No leader is known.");
    assert_int_equal(view.voters, 2);
    expect(LOCAL, "L3 F3v F3x", "healthy, n11 leads");
    expect(LOCAL, "C3 C3 C3dv", "no_leader. No leader is known.");
    expect(LOCAL, "C3d C3dv C3dv", "down. 0 of 3 nodes are up, a quorum is 2.");
    expect(LOCAL, "C3dv C3dv C3dv", "down. 0 of 3 nodes are up, and the quorum is not known.");
    expect(LOCAL, "C3v C3v C3d", "no_leader. No leader is known.");
    expect(LOCAL, "L3x C3 C3", "unknown. The leader is unknown: the voters are not known. (more)");
    expect(LOCAL, "C3 C3 C3dx", "unknown. The leader is unknown: no probe shows it. (more)");
    expect(LOCAL, "C3v C3dv C3dv", "no_leader. 1 of 3 nodes are up, and the quorum is not known.");
    expect(LOCAL, "L3 C3v C3v", "no_leader, n11 is stale. No leader is known.");
    expect(LOCAL, "L3f F3 F3", "split. The nodes belong to different clusters. (more)");
    expect(VOTERS_ASSUMED, "L3 C3 C3",
           "no_leader, n11 is stale. n11 claims to lead, but no majority is seen to follow it "
           "if all nodes vote.");
    expect(VOTERS_ASSUMED, "C3 C3d C3d",
           "no_quorum. 1 of 3 nodes are up, a quorum is 2 if all nodes vote.");
    build(LOCAL, "L3v F3 C3")[0].needed = 3;
    assert_string_equal(summarize(),
                        "unknown. The leader is unknown: the voters are not known. (more)");
    build(LOCAL, "L3v C3 C3")[0].needed = 1;
    assert_string_equal(summarize(),
                        "degraded, n11 leads. n12, n13: not seen to follow the leader");
}

static void a_probed_follower_behind_a_cut_is_not_in_contact(void **state)
{
    const struct raft_fault cut = {.kind = "cut", .row = {1 << 2, 0, 1 << 0}};
    uint64_t id = 0;
    (void)state;
    (void)build(LOCAL, "L3 ?d F3");
    assert_int_equal(raft_faults_add(&view.faults, &cut, false, &id), RAFT_OK);
    assert_string_equal(
        summarize(),
        "no_leader, n11 is stale. No node reaches 2 of 3 nodes, as a leader must. (more)");
    (void)build(LOCAL, "L L F"); /* n13 can follow only n12. */
    assert_int_equal(raft_faults_add(&view.faults, &cut, false, &id), RAFT_OK);
    assert_string_equal(summarize(),
                        "degraded, n11 is stale, n12 leads. n11: not seen to follow the leader");
}

static void a_node_with_messages_must_show_its_leader(void **state)
{
    static const struct {
        const char *words, *summary;
        int64_t heartbeat_age_ms;
    } rows[] = {
        {"L1 F1>1 F1>1", "healthy, n11 leads", 0},
        {"L1 F1>1 ?", "degraded, n11 leads. n13: its role is not known", -1},
        {"L1 F1>1 F1", "degraded, n11 leads. n13: not seen to follow the leader", -1},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_view_node *nodes = build(PROGRAM, rows[i].words);
        nodes[1].node.heard = nodes[2].node.heard = NOW;
        assert_string_equal(summarize(), rows[i].summary);
        assert_int_equal(nodes[2].heartbeat_age_ms, rows[i].heartbeat_age_ms);
    }
}

static void unseen_promises_and_restarts_are_not_zero(void **state)
{
    static const char format[] = "{promised_term} {promised_index} {restarts}";
    char text[RAFT_FIELD_TEXT_BYTES];
    (void)state;
    assert_string_equal(raft_fields_format(format, &view, build(PROGRAM, "?"), text), "- - 0");
    assert_string_equal(raft_fields_format(format, &view, build(WATCHED, "L3"), text), "- - -");
}

static void advice_for_a_program_fits_what_was_seen(void **state)
{
    (void)state;
    expect(PROGRAM, "? ? ?",
           "unknown. The nodes have not exchanged any messages since they started. (more)");
    expect(PROGRAM, "?1 ? ?", "unknown. The leader is unknown. (more)");
    expect(PROGRAM, "L1 ? ?",
           "unknown. n11 acts as the leader, but it is not known whether a majority follows it.");
    expect(PROGRAM, "F1 F1 F1", "no_leader. No leader is known.");
    for (int i = 0; i < 4; i++) { /* Each of these shows that a message may have been sent. */
        struct raft_shm_node *record = &build(PROGRAM, "? ? ?")[2].node;
        record->received = i == 0;
        record->held_out = i == 1;
        record->dropped[RAFT_DROP_COUNT - 1] = i == 2;
        view.frozen = i == 3;
        assert_string_equal(summarize(), "unknown. The leader is unknown. (more)");
    }
    build(PROGRAM, "?1 ? ?")[2].node.promised_vote = 11;
    assert_string_equal(summarize(), "unknown. The leader is unknown.");
    (void)build(PROGRAM, "?1 ? ?");
    view.now = 2 * view.cluster.election_timeout - 1;
    assert_string_equal(summarize(), "unknown. The leader is unknown.");
}

/* Compares the answer (y, n, ? = not known) and the explanation of a condition. */
static void expect_condition(uint32_t lacks, const char *words, const char *text,
                             const char *wanted)
{
    char shown[400] = "";
    struct raft_condition *condition = parse(text, 0, shown, sizeof shown);
    FILE *file = fmemopen(shown, sizeof shown, "w");
    (void)build(lacks, words);
    raft_view_judge(&view);
    bool is_true = raft_condition_holds(condition, &view);
    const char *answer = "n ";
    if (is_true) {
        answer = "y ";
    } else if (raft_condition_may_hold(condition)) {
        answer = "? ";
    }
    fputs(answer, file);
    raft_condition_explain(condition, &view, file);
    fclose(file);
    raft_condition_free(&condition);
    shown[strlen(shown) - 1] = '\0';
    assert_string_equal(shown, wanted);
}

static void a_condition_is_unknown_if_a_probe_leaves_it_open(void **state)
{
    (void)state;
    expect_condition(LOCAL, "L3 C4 F4d", "leader",
                     "n leader: none (term 4, 2 of 3 up, n11 stale leader, n12 candidate)");
    expect_condition(LOCAL, "? F3 F3", "no-leader", "? no-leader: not known (term 3, 3 of 3 up)");
    expect_condition(LOCAL, "? F3 F3", "term>=3", "y term>=3: 3");
    expect_condition(LOCAL, "? F3 F3", "term=3", "? term=3: 3");
    expect_condition(LOCAL, "? F3 F3", "term>=4", "? term>=4: 3");
    expect_condition(LOCAL, "? F3 F3", "term<3", "n term<3: 3");
    expect_condition(LOCAL, "C3 F3 F3", "converged",
                     "? converged: leader none (term 3, 3 of 3 up, n11 candidate)");
    expect_condition(LOCAL, "L3 ? F3", "state n12=follower", "? state n12=follower: n12 up -");
    expect_condition(LOCAL, "L3 ? F3", "last n11>0", "? last n11>0: n11 up, last entry -");
    expect_condition(LOCAL, "? ? ?", "up followers",
                     "? up followers: the roles are not known in cluster demo");
    expect_condition(LOCAL, "L L L", "up leader",
                     "? up leader: it is not known which node is the leader in cluster demo");
    expect_condition(LOCAL, "C3:123 C3:12 C3:123", "quorum",
                     "? quorum: not known: the nodes report different voters");
    expect_condition(
        LOCAL, "L3x F3 F3", "quorum",
        "? quorum: not known: a node reports no voters, or a name that matches no node");
    expect_condition(VOTERS_ASSUMED, "C3 C3 C3d", "quorum",
                     "y quorum: 2 of 3 up, needs 2 if all nodes vote");
    expect_condition(WATCHED, "L3 F3 F3", "quorum", "y quorum: a leader is seen");
    expect_condition(
        WATCHED, "C3 C3 C3", "quorum",
        "? quorum: not known: no leader is seen, and the probes do not show who votes");
    expect_condition(WATCHED, "L3 F3 F3s", "up n13", "n up n13: n13 silent");
    expect_condition(WATCHED, "L3 F3 F3s", "down n13", "? down n13: n13 silent");
    expect_condition(WATCHED, "L3 F3 F3s", "up up", "y up up: n11 up, n12 up");
}

static void a_note_of_the_probes_completes_the_cause(void **state)
{
    static const struct {
        const char *word, *note;
        enum raft_shm_cause_kind kind;
        const char *text;
    } rows[] = {
        {"F3", "{\"cause\":\"c\",\"trouble\":\"t\"}", RAFT_SHM_CAUSE_TOLD, "c"},
        {"F3s", "{\"cause\":\"c\"}", RAFT_SHM_CAUSE_SILENT, "c"},
        {"?", "{\"trouble\":\"t\"}", RAFT_SHM_CAUSE_APART, "t"},
        {"F3", "{\"trouble\":\"t\"}", RAFT_SHM_CAUSE_NONE, ""},
        {"?s", "{\"trouble\":\"t\"}", RAFT_SHM_CAUSE_SILENT, "t; its values are stale"},
        {"F3", "{\"other_leader\":\"o\"}", RAFT_SHM_CAUSE_APART,
         "it reports \"o\" as the leader, which matches no node's self field, name or address"},
        {"F3>1", "{\"other_leader\":\"o\"}", RAFT_SHM_CAUSE_NONE, ""},
        {"F3s", "{\"other_leader\":\"o\"}", RAFT_SHM_CAUSE_SILENT, "silent"},
        {"L3v", "{\"needed\":2}", RAFT_SHM_CAUSE_NONE, ""},
        {"L3", "{\"needed\":2}", RAFT_SHM_CAUSE_NONE, ""},
    };
    char path[TEMP_PATH_BYTES];
    char why[256];
    struct raft_shm *shm = nullptr;
    (void)state;
    assert_int_equal(close(temp_file(path)), 0);
    assert_int_equal(raft_shm_create(path, 1, &shm, why, sizeof why), RAFT_OK);
    assert_int_equal(unlink(path), 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_view_node *node = build(LOCAL, rows[i].word);
        node->slot = 5;
        assert_true(raft_shm_note_write(shm, RAFT_SHM_NOTE_PROBED, 5, rows[i].note));
        raft_view_read_probe_note(shm, node);
        assert_int_equal(node->cause.kind, rows[i].kind);
        assert_string_equal(node->cause.text, rows[i].text);
        assert_int_equal(node->names_other, strstr(rows[i].text, "reports") != nullptr);
        assert_int_equal(node->needed, strchr(rows[i].word, 'v') != nullptr ? 2 : 0);
    }
    raft_shm_close(&shm);
}

static void expect_fields(uint32_t place, const char *wanted)
{
    char text[RAFT_FIELD_TEXT_BYTES];
    assert_string_equal(raft_fields_format("{process} | {state} | {member} | {log} | {cause}",
                                           &view, &view.nodes[place], text),
                        wanted);
}

static void the_columns_show_only_what_is_known(void **state)
{
    (void)state;
    build(LOCAL, "L3:12 F3:12 F3:12 ?:12")[1].node.unknown &= ~(uint32_t)RAFT_KNOWN_LOG;
    raft_view_judge(&view);
    expect_fields(1, "up | follower | voter | empty | -");
    expect_fields(2, "up | no vote | none | - | -");
    expect_fields(3, "up | - | none | - | its role is not known");
    build(WATCHED, "L3 F3s F3s")[2].cause.kind = RAFT_SHM_CAUSE_TOLD;
    raft_view_judge(&view);
    expect_fields(1, "silent | follower | - | - | silent");
    expect_fields(2, "denied | follower | - | - | silent");
    build(PROGRAM, "?d ?d")[0].service.exit_code = RAFT_SHM_EXIT_PROGRAM;
    view.nodes[1].service.exit_code = RAFT_SHM_EXIT_CONFIG;
    view.cluster.has_program = 1;
    raft_view_judge(&view);
    expect_fields(0, "down: program ended | - | voter | - | -");
    expect_fields(1, "down: did not start | - | voter | - | -");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_term_decides_between_local_servers),
        cmocka_unit_test(an_old_line_of_a_follower_is_not_its_present_state),
        cmocka_unit_test(without_sure_terms_only_the_followers_decide),
        cmocka_unit_test(a_watched_server_may_be_of_another_cluster),
        cmocka_unit_test(servers_may_disagree_about_the_voters),
        cmocka_unit_test(a_probed_follower_behind_a_cut_is_not_in_contact),
        cmocka_unit_test(a_node_with_messages_must_show_its_leader),
        cmocka_unit_test(unseen_promises_and_restarts_are_not_zero),
        cmocka_unit_test(advice_for_a_program_fits_what_was_seen),
        cmocka_unit_test(a_condition_is_unknown_if_a_probe_leaves_it_open),
        cmocka_unit_test(a_note_of_the_probes_completes_the_cause),
        cmocka_unit_test(the_columns_show_only_what_is_known),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
