/* SPDX-License-Identifier: MIT
 *
 * Runs a command of raftctl against a status table in memory, with a supervisor and nodes that
 * answer as the test says. The output has each request as a line "SOCKET JSON TIMEOUT_MS".
 *
 * The cluster demo has n1, n3 and n4, and n1 leads. The command runs in a fork, since it may exit.
 */
#ifndef TESTS_UNIT_CLUSTER_COMMANDS_FIXTURE_H
#define TESTS_UNIT_CLUSTER_COMMANDS_FIXTURE_H

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "base/file.h"
#include "base/words.h"
#include "children/node_program.h"
#include "control/control.h"
#include "shm/gate.h"
#include "supervisor/supervisor.h"
#include "unit/clock_fixture.h"
#include "unit/files_fixture.h"
#include "unit/output_fixture.h"
#include "unit/still_view_fixture.h"

static struct fixture fixture;
static struct raft_spec spec;
static struct raft_shm_node records[6]; /* by id */
static struct call call;
static char root[64];
static char message[512];
static bool is_stopped; /* Commands get no table. */

/* What the nodes answer, in order. Each is JSON with ' for ", or "lost" or "absent". After a "!" in
 * front, the time of the command is over. */
static const char *const *answers;

static inline void publish(void)
{
    for (raft_id id = 1; id <= 5; id++) {
        records[id].config = records[1].config;
        records[id].config_index = records[1].config_index;
        records[id].config_committed = records[1].config_committed;
        raft_shm_node_write(fixture.shm, id - 1, &records[id]);
    }
}

static inline struct raft_json *parse(const char *text)
{
    struct raft_json *json = nullptr;
    snprintf(message, sizeof message, "%s", text);
    for (char *at = strchr(message, '\''); at != nullptr; at = strchr(at, '\'')) {
        *at = '"';
    }
    assert_int_equal(raft_json_parse(message, strlen(message), &json, nullptr, 0), RAFT_OK);
    return json;
}

/* The leader makes a change that it has accepted. */
static inline void change_members(const struct raft_json *members, bool is_committed)
{
    for (size_t i = 0; i < raft_json_count(members); i++) {
        char as = raft_json_string(raft_json_at(members, i), "as", "")[0];
        raft_id id = (raft_id)raft_json_integer(raft_json_at(members, i), "id", 0);
        uint32_t flags = RAFT_MEMBER_VOTER;
        if (as == 'l') {
            flags = RAFT_MEMBER_LEARNER;
        } else if (as == 'n') {
            flags = 0;
        }
        assert_true(raft_config_set(&records[1].config, id, flags));
    }
    records[1].config_committed = is_committed;
    publish();
}

/* Replaces the function of lib/library/control. */
enum raft_error raft_control_request(const char *path, const struct raft_json *request,
                                     uint32_t timeout_ms, struct raft_json **answer, char *why,
                                     size_t why_bytes)
{
    struct raft_json *shown = (struct raft_json *)request;
    (void)raft_json_take(shown, "pid");
    (void)raft_json_take(shown, "text");
    printf("%s %s %u\n", strrchr(path, '/') + 1, raft_json_text(shown), timeout_ms);
    snprintf(why, why_bytes, "no answer");
    const char *text = strstr(path, "/ctl") != nullptr ? "{'ok':true,'seq':9,'id':5}" : *answers++;
    bool is_late = text[0] == '!';
    standing += is_late ? 3600 : 0;
    raft_shm_event_write(fixture.shm, 0, &(struct raft_shm_event){0}); /* Ends each pause. */
    if (text[is_late] != '{') {
        return text[is_late] == 'l' ? RAFT_CLOSED : RAFT_NOT_FOUND;
    }
    *answer = parse(text + is_late);
    if (raft_json_get(*answer, "stored") != nullptr) { /* [node, index] of a snapshot */
        const struct raft_json *stored = raft_json_get(*answer, "stored");
        const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_TRACE,
                                             .node = (raft_id)raft_json_integer_at(stored, 0, 0),
                                             .trace.code = RAFT_TRACE_SNAPSHOT_TAKEN,
                                             .trace.index =
                                                 (uint64_t)raft_json_integer_at(stored, 1, 0)};
        raft_shm_event_write(fixture.shm, 0, &event);
    }
    if (strcmp(raft_json_string(*answer, "refusal", ""), "none") == 0) {
        change_members(raft_json_get(request, "members"), !is_late);
    }
    return RAFT_OK;
}

/* Replaces the function of lib/launcher/supervisor. */
enum raft_error raft_supervisor_spawn(const struct raft_paths *paths, const char *raftctl,
                                      const struct raft_supervisor_start *start, char *why,
                                      size_t why_bytes)
{
    (void)raftctl;
    return raft_text_fail(why, why_bytes, RAFT_IO, "%s with %u sockets%s%s", paths->name,
                          start->sockets_count, start->start_all ? ", all nodes" : "",
                          start->frozen ? ", frozen" : "");
}

/* Replaces the function of node_program.c. */
int run_raftnode(const struct call *running, char *const *argv, const char *what,
                 struct raft_json **lines)
{
    (void)running;
    printf("raftnode %s: %.20s\n", argv[1], what);
    *lines = parse(answers[0]);
    return EXIT_DONE;
}

static inline void shell(const char *command)
{
    assert_int_equal(system(command), 0);
}

static inline void store(void)
{
    assert_int_equal(raft_spec_write("data/demo/cluster.json", &spec, message, 512), RAFT_OK);
}

static inline int set_up(void **state)
{
    const struct raft_spec_options options = {.name = "demo", .nodes = 4};
    (void)state;
    standing = 1000;
    is_stopped = false;
    temp_folder(root);
    assert_int_equal(unsetenv("RAFTCTL_CLUSTER") | setenv("RAFTCTL_HOME", root, 1) | chdir(root),
                     0);
    shell("mkdir -p -m 700 data/demo");
    assert_int_equal(raft_spec_fill(&options, &spec, message, sizeof message), RAFT_OK);
    fixture_open_still(&fixture, 4);
    memset(records, 0, sizeof records);
    for (raft_id id = 1; id <= 4; id++) {
        spec.nodes[id - 1].endpoint.port = (uint16_t)(10 + id);
        spec.nodes[id - 1].http.port = (uint16_t)(20 + id);
        if (id != 2) {
            assert_true(raft_shm_node_read(fixture.shm, id - 1, &records[id]));
            assert_true(raft_config_set(&records[1].config, id, RAFT_MEMBER_VOTER));
        }
    }
    raft_spec_remove(&spec, 2);
    raft_shm_slot_clear(fixture.shm, 1);
    records[1].config_index = 6;
    records[1].config_committed = 1;
    raft_shm_faults_write(fixture.shm, &(struct raft_faults){}); /* Only 0.13 writes none. */
    store();
    return 0;
}

static inline int tear_down(void **state)
{
    (void)state;
    fixture_close(&fixture);
    return chdir("/") | remove_tree(root);
}

/* Skips the check for leaks: a command does not free its memory. */
static inline void exit_at_once(int code, void *unused)
{
    (void)unused;
    _exit(code);
}

static inline void run_command(const char *line)
{
    struct raft_words words;
    assert_true(raft_words_split(line, &(struct raft_words_rules){0}, &words, message, 512));
    call = (struct call){.command = command_find(words.words[0])};
    options_add(&call.options, call.command->options);
    options_add(&call.options, global_options);
    assert_true(options_parse(&call.options, (int)words.count - 1, words.words + 1, false, message,
                              sizeof message));
    call.json = options_given(&call.options, "json");
    call.argc = call.options.argc;
    call.argv = call.options.argv;
    if (call.command->check != nullptr) {
        call.command->check(&call);
    }
    must(call_choose(&call, "demo"));
    call.shm = is_stopped ? nullptr : fixture.shm;
    end_program(call.command->run(&call));
}

/* Runs a command, and compares its exit code. `output` gets what it has printed. */
static inline void run(int code, const char *line)
{
    int printed = memfd_create("output", MFD_CLOEXEC);
    int status = 0;
    publish();
    fflush(stdout);
    pid_t pid = fork();
    if (pid == 0) {
        dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
        dup2(printed, STDOUT_FILENO);
        dup2(printed, STDERR_FILENO);
        setenv("CMOCKA_TEST_ABORT", "1", 1);
        on_exit(exit_at_once, nullptr);
        run_command(line);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    memset(output, 0, sizeof output);
    assert_true(pread(printed, output, sizeof output - 1, 0) >= 0 && close(printed) == 0);
    if (!WIFEXITED(status) || WEXITSTATUS(status) != code) {
        fail_msg("%s has the status %#x, not the exit code %d:\n%s", line, status, code, output);
    }
}

/* Runs a command, whose output must have this part. */
static inline void expect(int code, const char *line, const char *part)
{
    run(code, line);
    expect_output(part);
}

#define ANSWERS(...) answers = ((const char *const[]){__VA_ARGS__, nullptr})
#define CASE(test)   cmocka_unit_test_setup_teardown(test, set_up, tear_down)

#endif
