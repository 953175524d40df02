/* SPDX-License-Identifier: MIT
 *
 * The advice for rejected command lines. transcripts/mistakes.txt shows how it is printed, and
 * tests/cli/cmd/mistakes.bats runs the suggestions on a real cluster.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "advice/advice.h"
#include "advice/phrases.h"

static struct call call;

/* Returns the first suggestion for a line whose words are separated by blanks; "" = none. */
static const char *suggest(const char *line)
{
    static char text[DRAFT_TEXT];
    static char *argv[2 * DRAFT_WORDS];
    int argc = 0;
    char *state = nullptr;
    snprintf(text, sizeof text, "%s", line);
    for (char *word = strtok_r(text, " ", &state); word != nullptr;
         word = strtok_r(nullptr, " ", &state)) {
        argv[argc++] = word;
    }

    advice_prepare(&call, argc, argv);
    const struct advice *advice = advice_find();
    return advice->count > 0 ? advice->lines[0] : "";
}

static void expect(const char *const rows[][2])
{
    for (size_t i = 0; rows[i][0] != nullptr; i++) {
        const char *line = suggest(rows[i][0]);
        if (strcmp(line, rows[i][1]) != 0) {
            fail_msg("\"%s\" leads to \"%s\", not to \"%s\"", rows[i][0], line, rows[i][1]);
        }
    }
}

static void a_familiar_word_is_put_in_its_place(void **state)
{
    static const char *const rows[][2] = {{"up 3 etcd", "up 3 --like etcd"},
                                          {"up n2", "start n2"},
                                          {"up wan", "up --timing wan"},
                                          {"up paper", "up --paper"},
                                          {"up 5 nodes", "up 5"},
                                          {"n1 logs", "logs n1"},
                                          {"kill --leader", "kill leader"},
                                          {"kill n1 TERM", "kill n1 --signal TERM"},
                                          {"step 10", "step --count 10"},
                                          {"events 5m", "events --since 5m"},
                                          {"status json", "status --json"},
                                          {"disk full n1", "disk n1 full"},
                                          {"link delay=50ms", "link all delay=50ms"},
                                          {"put a=1", "put a 1"},
                                          {"put a hello world", "put a 'hello world'"},
                                          {nullptr}};
    (void)state;
    expect(rows);
}

static void the_commands_and_options_of_other_tools_are_translated(void **state)
{
    static const char *const rows[][2] = {{"get nodes", "status"},
                                          {"delete n1", "kill n1"},
                                          {"delete colour", "del colour"},
                                          {"exec -it n1 -- sh", "inspect n1"},
                                          {"partition n1 from n2", "partition cut n1 n2"},
                                          {"partition n1 n2 vs n3", "partition cut n1,n2 n3"},
                                          {"start node 2", "start n2"},
                                          {"up --replicas=5", "up --nodes 5"},
                                          {"events -w", "events --follow"},
                                          {"status --format json", "status --json"},
                                          {"keys user*", "get --prefix user --keys-only"},
                                          {"log --oneline", "log"},
                                          {nullptr}};
    (void)state;
    expect(rows);
}

static void several_mistakes_in_one_line_are_corrected(void **state)
{
    static const char *const rows[][2] = {
        {"kil leadr", "kill leader"},
        {"up --detahc --timing fsat", "up --detach --timing fast"},
        {"docker compose up -d --scale node=5", "up -d --nodes 5"},
        {"journalctl -u node-2 -f", "logs n2 -f"},
        {"--json describe pod/n1", "inspect n1 --json"},
        {"link n1 to n2 delay 50 ms", "link n1:n2 delay=50ms"},
        {nullptr}};
    (void)state;
    expect(rows);
}

static void a_guess_that_would_be_rejected_or_would_do_more_is_not_made(void **state)
{
    static const char *const rows[][2] = {{"kill leader", ""},
                                          {"kill node9", ""},
                                          {"kill --dry-run n1", ""},
                                          {"down --dry-run", ""},
                                          {"up 3 etcd --timing never", ""},
                                          {"get colour", ""},
                                          {"get colour --bogus blue", ""},
                                          {"rm -f n1", "kill n1"},
                                          {"frobnicate", ""},
                                          {"stash", ""},
                                          {"stauts -cmissing", ""},
                                          {"SET a=1", "put a 1"},
                                          {nullptr}};
    (void)state;
    expect(rows);
}

static void a_suggestion_keeps_the_meaning(void **state)
{
    static const char *const rows[][2] = {
        {"kill leader --wait 10", "kill leader --wait --timeout 10"},
        {"elect n2", "transfer n2"},
        {"stepdown n2", "transfer"},
        {"log -3", "log leader -3.."},
        {"logs -3", "logs --lines 3"},
        {"membr remove n2", "member remove n2"},
        {"membr remove", ""},
        {"remove membr", ""},
        {"volume remove", ""},
        {"rollout restart", ""},
        {"setnx a b", ""},
        {"scale 2", ""},
        {"link all delay 100ms 20ms", ""},
        {"disk n1 delay=5ms 2ms", ""},
        {"bench failover --vary nodes 3,5", ""},
        {"down --wide", ""},
        {"report --open", ""},
        {"backup --list", ""},
        {"restore --latest --timeout 5", ""},
        {"backup --to saved", "backup saved"},
        {"wait leader 10", "wait leader --timeout 10"},
        {"partition n1 n2 / n3", "partition cut n1,n2 n3"},
        {"link n1 n2 --delay 5ms", "link n1-n2 delay=5ms"},
        {nullptr}};
    (void)state;
    expect(rows);
}

static void a_suggestion_has_no_victim_that_was_not_asked_for(void **state)
{
    static const char *const rows[][2] = {{"kill 2 nodes", ""},
                                          {"kill nodes=2", ""},
                                          {"kil leader 5", ""},
                                          {"stop --all followers", "stop followers"},
                                          {"kill n1_n3", ""},
                                          {"kill followes", ""},
                                          {"fill n1", ""},
                                          {"deal n2", ""},
                                          {"dely n2 50ms", ""},
                                          {"delp kill", ""},
                                          {"remvoe n2", ""},
                                          {"gel colour", "get colour"},
                                          {"up --force", ""},
                                          {"clear", ""},
                                          {"exit", ""},
                                          {"drop all", ""},
                                          {"delete n9", ""},
                                          {"down --wpie", "down --wipe"},
                                          {"dle colour", "del colour"},
                                          {nullptr}};
    (void)state;
    expect(rows);
}

static void a_line_that_the_command_rejects_leads_to_its_name_alone(void **state)
{
    static const char *const rows[][2] = {{"poek n1 colour=red", "poke"},
                                          {"lgo n1 9-3", "log"},
                                          {"chaso --faults meteor", "chaos"},
                                          {"rtae 99999", "rate"},
                                          {"membr remove", "member"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_string_equal(suggest(rows[i][0]), "");
        assert_ptr_equal(advice_find()->nearest, command_find(rows[i][1]));
    }
}

static void a_line_that_does_not_fit_a_draft_gets_no_advice(void **state)
{
    (void)state;
    char line[DRAFT_TEXT] = "set key ";
    memset(line + strlen(line), 'x', DRAFT_WORD_BYTES);
    assert_string_equal(suggest(line), "");

    snprintf(line, sizeof line, "kil");
    for (int i = 0; i < DRAFT_WORDS; i++) {
        append(line, sizeof line, " n1");
    }
    assert_string_equal(suggest(line), "");
}

/* A translation is printed only if it is accepted, so a mistyped row would merely have no effect.
 */
static void each_translation_names_a_command_and_options_that_exist(void **state)
{
    (void)state;
    for (const struct phrase *phrase = phrases; phrase < phrases + phrases_count; phrase++) {
        char text[DRAFT_WORD_BYTES];
        const char *list = phrase->commands == nullptr ? phrase->translation : "";
        while (draft_next_listed(&list, text)) {
            struct draft draft = {.count = 0};
            draft_replace(&draft, 0, 0, text);

            /* The first word may also be left to the user's line, or to another row. */
            if (draft.words[0][0] == '$' ||
                (draft.count == 1 && phrases_synonym(text) != nullptr)) {
                continue;
            }

            const struct command *command = draft_command(&draft);
            if (command == nullptr) {
                fail_msg("no command in \"%s\"", text);
                return;
            }

            char *argv[DRAFT_WORDS];
            for (int i = 0; i < draft.count; i++) {
                argv[i] = strchr(draft.words[i], '$') != nullptr ? "1" : draft.words[i];
            }

            char why[256];
            struct options options = {.count = 0};
            options_add(&options, command->options);
            (void)options_parse(&options, draft.count, argv, false, why, sizeof why);
            options_free(&options);
            if (options.has_unknown) {
                fail_msg("\"%s\": %s", text, why);
            }
        }
    }
}

int main(void)
{
    /* Without a cluster, the advice assumes five nodes. */
    if (setenv("RAFTCTL_HOME", "/nonexistent/raftctl", 1) != 0 ||
        unsetenv("RAFTCTL_CLUSTER") != 0) {
        return 1;
    }

    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_familiar_word_is_put_in_its_place),
        cmocka_unit_test(the_commands_and_options_of_other_tools_are_translated),
        cmocka_unit_test(several_mistakes_in_one_line_are_corrected),
        cmocka_unit_test(a_guess_that_would_be_rejected_or_would_do_more_is_not_made),
        cmocka_unit_test(a_suggestion_keeps_the_meaning),
        cmocka_unit_test(a_suggestion_has_no_victim_that_was_not_asked_for),
        cmocka_unit_test(a_line_that_the_command_rejects_leads_to_its_name_alone),
        cmocka_unit_test(a_line_that_does_not_fit_a_draft_gets_no_advice),
        cmocka_unit_test(each_translation_names_a_command_and_options_that_exist),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
