/* SPDX-License-Identifier: MIT
 *
 * Clusters that are created from a file: options override the file, and later files are compared
 * with the cluster.
 */
#include <libgen.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "spec/spec_file.h"
#include "unit/files_fixture.h"

/* The files of a test, and the cluster that is created from the first. */
struct place {
    struct raft_spec_file made;
    struct raft_spec_file other;
    struct raft_spec spec;
    char message[512];
    char text[256];
};

static int enter_place(void **state)
{
    *state = calloc(1, sizeof(struct place));
    return *state == nullptr;
}

static int leave_place(void **state)
{
    struct place *place = *state;
    raft_spec_file_finish(&place->made);
    raft_spec_file_finish(&place->other);
    free(place);
    return 0;
}

static void read_text(struct place *place, struct raft_spec_file *file, const char *text)
{
    char path[TEMP_PATH_BYTES];
    int fd = temp_file(path);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), (int)strlen(text));
    close(fd);
    raft_spec_file_finish(file);
    enum raft_error error = raft_spec_load(path, file, place->message, sizeof place->message);
    assert_int_equal(unlink(path), 0);
    if (error != RAFT_OK) {
        fail_msg("%s", place->message);
    }
}

static void make(struct place *place, const char *text)
{
    read_text(place, &place->made, text);
    struct raft_spec_options options = {.name = "demo", .file = &place->made};
    assert_int_equal(raft_spec_make(&options, &place->spec, place->message, 512), RAFT_OK);
}

static void missing_fields_have_their_defaults(void **state)
{
    struct place *place = *state;
    make(place, "name: other\n");
    assert_string_equal(place->spec.name, "demo"); /* the option overrides the file */
    assert_string_equal(place->spec.app, "kv");
    assert_string_equal(place->spec.timing, "lan");
    assert_int_equal(place->spec.nodes_count, 3);
    assert_int_not_equal(place->spec.seed, 0);
    assert_true(place->spec.file == place->made.digest);
    assert_int_equal(place->spec.nodes[2].http.port, place->spec.nodes[2].endpoint.port);
}

static void options_override_the_file(void **state)
{
    struct place *place = *state;
    struct raft_spec_options options = {.name = "demo",
                                        .file = &place->made,
                                        .nodes = 4,
                                        .app = "queue",
                                        .timing = "fast",
                                        .seed = 9,
                                        .snapshot_every = 50};
    read_text(place, &place->made,
              "nodes: 2\napp: bank\nelection_timeout_ms: 99\nseed: 8\n"
              "snapshot_every: 60\nlease_reads: true\n");
    assert_int_equal(raft_spec_make(&options, &place->spec, place->message, 512), RAFT_OK);
    assert_int_equal(place->spec.nodes_count, 4);
    assert_string_equal(place->spec.app, "queue");
    assert_string_equal(place->spec.timing, "fast");
    assert_int_equal(place->spec.election_timeout, 150000);
    assert_int_equal(place->spec.seed, 9);
    assert_int_equal(place->spec.snapshot_every, 50);
    assert_true(place->spec.lease_reads);
    assert_false(raft_spec_file_differs(&place->made, &place->spec, place->text, 256));
    read_text(place, &place->made, "nodes: [{}, {}]\n");
    assert_int_equal(raft_spec_make(&options, &place->spec, place->message, 512), RAFT_INVALID);
    assert_string_equal(place->message, "the file lists 2 nodes; omit the node count 4");
}

static void different_notations_of_one_cluster_are_equal(void **state)
{
    struct place *place = *state;
    make(place, "nodes:\n- start: {log: [1, {term: 2, command: del x}]}\n- {host: localhost}\n");
    read_text(place, &place->other,
              "{\"nodes\": [{\"id\": \"n1\", \"start\": {\"log\": [1, {\"command\": \"del x\", "
              "\"term\": 2}]}}, {\"host\": \"127.0.0.1\"}]}");
    assert_true(place->made.digest == place->other.digest);
    raft_spec_remove(&place->spec, 2); /* a changed membership is not a difference */
    assert_false(raft_spec_file_differs(&place->other, &place->spec, place->text, 256));
}

static void the_first_difference_is_reported(void **state)
{
    static const struct {
        const char *file;
        const char *difference; /* nullptr = no difference */
    } cases[] = {
        {"nodes: 2", nullptr},
        {"seed: 7", nullptr},
        {"restart: never", nullptr},
        {"timing: lan", nullptr},
        {"election_timeout_ms: 500\nheartbeat_ms: 50", nullptr},
        {"election_timeout_ms: 500\nheartbeat_ms: 40", "timing lan, not timing 500/40 ms"},
        {"nodes: [{port: 1}, {}]", "n1 at 127.0.0.1:12601, not 127.0.0.1:1"},
        {"nodes: [{}, {http: 2}]", "n2's HTTP at [::1]:12604, not 127.0.0.1:2"},
        {"nodes: [{}, {http: \"[0:0::1]:12604\"}]", nullptr},
        {"nodes: [{host: 127.0.0.2}, {}]", "n1 at 127.0.0.1:12601, not 127.0.0.2:12601"},
        {"nodes: [{host: localhost}, {}]", nullptr},
        {"nodes: [{}, {http: none}]", "n2 with HTTP, not http: none"},
        {"nodes: [{}, {id: 7}]", "no node n7"},
        {"nodes: [{}]", "2 nodes, not 1"},
        {"nodes: [{name: one}, {}]", nullptr},
        {"nodes: [{name: uno}, {}]", "n1 with the name one, not the name uno"},
        {"nodes: [{}, {name: two}]", "n2 with no name, not the name two"},
        {"app: bank", "app kv, not bank"},
        {"timing: fast", "timing lan, not timing fast"},
        {"seed: 8", "seed 7, not 8"},
        {"restart: crash", "restart never, not crash"},
        {"pre_vote: false", "pre_vote true, not false"},
        {"check_quorum: false", "check_quorum true, not false"},
        {"lease_reads: false", nullptr},
        {"lease_reads: true", "lease_reads false, not true"},
        {"snapshot_every: 8192", nullptr},
        {"snapshot_every: 100", "snapshot_every 8192, not 100"},
        {"entries_per_append: 512", nullptr},
        {"entries_per_append: 1", "entries_per_append 512, not 1"},
        {"http_token: x", "a different http_token"},
        {"http_open: true", nullptr}, /* `up` changes it */
        {"nodes: [{start: {term: 1}}, {}]", "different start states"},
        {"{\"addresses\": [{\"ip\": \"127.0.0.1\", \"port\": 1}]}", "app kv, not queue"},
    };
    struct place *place = *state;
    make(place, "seed: 7\nnodes:\n- {name: one, port: 12601, http: 12602}\n"
                "- {port: 12603, http: \"[::1]:12604\"}\n");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        read_text(place, &place->other, cases[i].file);
        bool differs = raft_spec_file_differs(&place->other, &place->spec, place->text, 256);
        assert_int_equal(differs, cases[i].difference != nullptr);
        if (differs) {
            assert_string_equal(place->text, cases[i].difference);
        }
    }
}

static void a_host_is_compared_only_if_the_file_names_it(void **state)
{
    struct place *place = *state;
    make(place, "nodes: [{host: 127.0.0.2}]\n");
    read_text(place, &place->other, "nodes: [{id: 1}]\n");
    assert_false(raft_spec_file_differs(&place->other, &place->spec, place->text, 256));
    read_text(place, &place->other, "nodes: [{host: 127.0.0.1}]\n");
    assert_true(raft_spec_file_differs(&place->other, &place->spec, place->text, 256));
}

static void start_states_without_an_effect_are_reported(void **state)
{
    struct place *place = *state;
    struct raft_spec_options options = {.name = "demo", .file = &place->made, .program = "env"};
    read_text(place, &place->made, "nodes: [{start: {log: [1], next_index: [1]}}, {}]\n");
    assert_non_null(strstr(place->made.notices, "nodes[0].start: next_index and match_index are"));
    assert_int_equal(raft_spec_fill(&options, &place->spec, place->message, 512), RAFT_OK);
    assert_false(raft_spec_file_differs(&place->made, &place->spec, place->text, 256));
    read_text(place, &place->made, "program: env\nnodes: [{}, {start: {log: [1]}}]\n");
    assert_non_null(strstr(place->made.notices, "start states are ignored"));
    assert_false(place->made.has_starts || raft_start_is_given(&place->made.starts[0]));
}

static void settings_outside_the_digest_are_compared(void **state)
{
    struct place *place = *state;
    make(place, "copies: trust\nfounding: all\n");
    assert_false(raft_spec_file_differs(&place->made, &place->spec, place->text, 256));
    read_text(place, &place->other, "copies: detect\nfounding: all\n");
    assert_true(raft_spec_file_differs(&place->other, &place->spec, place->text, 256));
    assert_string_equal(place->text, "copies trust, not detect");
    read_text(place, &place->other, "copies: trust\nfounding: never\n");
    assert_true(raft_spec_file_differs(&place->other, &place->spec, place->text, 256));
}

static void a_program_of_the_command_line_gets_the_folder_of_the_file(void **state)
{
    struct place *place = *state;
    struct raft_spec_options options = {.name = "demo", .file = &place->made, .program = "env"};
    char path[TEMP_PATH_BYTES];
    char folder[PATH_MAX];
    char absolute[PATH_MAX + 32];
    assert_non_null(realpath(dirname(temp_template(path)), folder));
    const char *parent = dirname(folder);
    read_text(place, &place->made, "program_folder: ..\n");
    assert_int_equal(raft_spec_fill(&options, &place->spec, place->message, 512), RAFT_OK);
    assert_string_equal(place->spec.program_folder, parent);
    (void)snprintf(absolute, sizeof absolute, "program_folder: %s\n", parent);
    read_text(place, &place->other, absolute);
    assert_false(raft_spec_file_differs(&place->other, &place->spec, place->text, 256));
    read_text(place, &place->other, "program_folder: /dev/null/x\n");
    assert_non_null(
        strstr(place->other.notices, "program_folder: directory /dev/null/x does not exist"));
}

/* Commit 76b01ab1 computed these digests, and its clusters have stored them. */
static void a_file_keeps_the_digest_of_earlier_versions(void **state)
{
    static const struct {
        uint64_t digest;
        const char *text;
    } files[] = {
        {0xba892c71184523f4, "name: demo\napp: bank\ntiming: wan\nseed: 7\nnodes: 5\n"},
        {0x4789a54d154ec55e,
         "election_timeout_ms: 300\nheartbeat_ms: 20\nrestart: crash\nhttp_token: x\n"},
        {0x69146186fad257b5,
         "pre_vote: false\nhttp_open: true\ntransport: tcp\nentries_per_append: 3\n"},
        {0xcc1fce50439b5cf1, "check_quorum: false\nsnapshot_every: 100\n"},
        {0x97a5fe6b5fe1fc51,
         "lease_reads: true\nnodes: [{name: a, port: 9, http: 8}, {id: 7, http: none}]\n"},
        {0x5980d97c0d7cefe9,
         "program: env a\nprogram_folder: /\nprogram_fields: term=t\nprogram_real_time: true\n"},
        {0x6896edbe0b7d4fd4, "program_folder: .\n"},
        {0x884feaab2252b0a5, "program: env\nnodes: [{start: {log: [1]}}]\n"},
        {0x8442bfbb1da658f9, "faults: [{link: n1>n2, loss: 20%, delay: 80ms}]\n"},
        {0x41666e1f54c730b1,
         "nodes: [{start: {role: leader, log: [1, 2], next_index: [3], match_index: [1]}},\n"
         "{start: {term: 2, voted_for: 1, log: [1]}}]\n"},
        {0xae6f23826ddd5fd8, "nodes: [{start: {log: [{term: 3, command: put a b}]}}]\n"},
        {0xc266ee39711cd21c,
         "{\"addresses\": [{\"ip\": \"127.0.0.1\", \"port\": 8001, \"internal_port\": 9001}]}"},
    };
    struct place *place = *state;
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        read_text(place, &place->made, files[i].text);
        assert_int_equal(place->made.digest, files[i].digest);
    }
}

static void an_edit_of_one_value_is_a_difference(void **state)
{
    static const char *const edits[][2] = {
        {"transport: udp", "transport: tcp"},
        {"program: env a", "program: env b"},
        {"program: env\nprogram_fields: term=a", "program: env\nprogram_fields: term=b"},
        {"program: env\nprogram_folder: /", "program: env\nprogram_folder: /tmp"},
        {"program: env\nprogram_real_time: true", "program: env\nprogram_real_time: false"},
        {"run: env {port} a", "run: env {port} b"},
        {"nodes: [{port: 7}]\nclient: a", "nodes: [{port: 8}]\nclient: a"},
        {"nodes: [{port: 7, port6: 8}]\nclient: a", "nodes: [{port: 7, port6: 9}]\nclient: a"},
        {"election_timeout_ms: 90\nheartbeat_ms: 9", "election_timeout_ms: 91\nheartbeat_ms: 9"},
        {"faults: [{link: n1, loss: 1%}]", "faults: [{link: n2, loss: 1%}]"},
        {"faults: [{link: n1, loss: 1%}]", "faults: [{link: n1, loss: 2%}]"},
        {"faults: [{link: n1, loss: 1%}]", "faults: []"},
    };
    struct place *place = *state;
    const struct raft_spec_options options = {.name = "demo", .file = &place->made};
    for (size_t i = 0; i < sizeof edits / sizeof edits[0]; i++) {
        char named[128];
        read_text(place, &place->made, edits[i][0]);
        assert_int_equal(raft_spec_fill(&options, &place->spec, place->message, 512), RAFT_OK);
        snprintf(named, sizeof named, "name: other\n%s", edits[i][0]); /* has another digest */
        read_text(place, &place->other, named);
        assert_false(raft_spec_file_differs(&place->other, &place->spec, place->text, 256));
        read_text(place, &place->other, edits[i][1]);
        if (!raft_spec_file_differs(&place->other, &place->spec, place->text, 256)) {
            fail_msg("no difference: %s", edits[i][1]);
        }
    }
}

static void two_paths_to_one_program_are_no_difference(void **state)
{
    struct place *place = *state;
    char *path = realpath("/proc/self/exe", nullptr);
    snprintf(place->text, sizeof place->text, "program: \"'%s' -x\"", path);
    free(path);
    make(place, place->text);
    read_text(place, &place->other, "program: /proc/self/exe -x");
    assert_false(raft_spec_file_differs(&place->other, &place->spec, place->text, 256));
    read_text(place, &place->other, "program: /proc/self/exe -y");
    assert_true(raft_spec_file_differs(&place->other, &place->spec, place->text, 256));
}

static void a_setting_that_is_left_out_is_not_compared(void **state)
{
    struct place *place = *state;
    make(place, "copies: trust\napp: bank\nnodes: 2\nfaults: [{link: n1, loss: 1%}]\n");
    read_text(place, &place->other, "name: demo\n");
    assert_false(raft_spec_file_differs(&place->other, &place->spec, place->text, 256));
}

static void a_flag_changes_only_its_setting(void **state)
{
    struct place *place = *state;
    const struct raft_spec *spec = &place->spec;
    for (int i = 0; i < 4; i++) {
        const struct raft_spec_options options = {.name = "demo",
                                                  .nodes = 1,
                                                  .paper = i == 0,
                                                  .lease_reads = i == 1,
                                                  .http_open = i == 2,
                                                  .restart_crash = i == 3};
        assert_int_equal(raft_spec_fill(&options, &place->spec, place->message, 512), RAFT_OK);
        assert_int_equal(spec->pre_vote, i != 0);
        assert_int_equal(spec->check_quorum, i != 0);
        assert_int_equal(spec->lease_reads, i == 1);
        assert_int_equal(spec->http_open, i == 2);
        assert_int_equal(spec->restart_crash, i == 3);
    }
    make(place, "pre_vote: false\nhttp_open: true\nseed: 8\nsnapshot_every: 60\ntiming: wan\n");
    assert_true(!spec->pre_vote && spec->check_quorum && spec->http_open);
    assert_true(spec->seed == 8 && spec->snapshot_every == 60);
    assert_true(spec->election_timeout == 2000000 && spec->heartbeat_interval == 200000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(missing_fields_have_their_defaults, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(options_override_the_file, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(different_notations_of_one_cluster_are_equal, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(the_first_difference_is_reported, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(a_host_is_compared_only_if_the_file_names_it, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(start_states_without_an_effect_are_reported, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(settings_outside_the_digest_are_compared, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(a_program_of_the_command_line_gets_the_folder_of_the_file,
                                        enter_place, leave_place),
        cmocka_unit_test_setup_teardown(a_file_keeps_the_digest_of_earlier_versions, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(an_edit_of_one_value_is_a_difference, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(two_paths_to_one_program_are_no_difference, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(a_setting_that_is_left_out_is_not_compared, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(a_flag_changes_only_its_setting, enter_place, leave_place),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
