/* SPDX-License-Identifier: MIT
 *
 * A supervisor with crashes, kill -9, lost files, misbehaving clients and temporary faults.
 */
#include "unit/launcher/supervisor/supervisor_fixture.h"
#include "view/checks.h"

static void remove_store(const struct place *place, raft_id id)
{
    char data[PATH_MAX];
    char path[PATH_MAX + 16];
    raft_paths_node_data(&place->paths, id, data, sizeof data);
    snprintf(path, sizeof path, "%s/data.mdb", data);
    assert_int_equal(unlink(path) | rmdir(data), 0);
}

/* A crashed node is not restarted: a user who kills the leader expects the cluster without it. */
static void a_crashed_node_stays_down(void **state)
{
    struct place *place = *state;
    begin(place, true);
    assert_int_equal(ask(place, "start", 0xe), 0);
    assert_int_equal(kill((pid_t)look(place, 2).pid, SIGUSR2), 0);
    await(place, 2, RAFT_SHM_PROCESS_DOWN);
    struct raft_shm_service record = look(place, 2);
    assert_int_equal(record.exit_code, CRASH_CODE);
    assert_int_equal(record.exit_asked, 0);
    assert_int_equal(record.desired_up, 1);
    assert_int_equal(ask(place, "stop", 1 << 2), 0);
    assert_int_equal(look(place, 2).exit_asked, 0); /* its recorded exit stays */
    assert_int_equal(ask(place, "start", 1 << 2), 0);
    go_down(place);
}

static void go_down_with_failed_self_check(struct place *place)
{
    struct raft_view_checks checks;
    struct raft_live_result result;
    raft_view_checks_init(&checks);
    raft_view_checks_read(&checks, place->shm);
    raft_live_result(checks.live, RAFT_LIVE_SELF, &result);
    raft_view_checks_finish(&checks);
    go_down(place);
    assert_int_equal(result.state, RAFT_LIVE_BROKEN);
}

static void a_violated_invariant_is_known_after_the_next_start(void **state)
{
    struct place *place = *state;
    set_mode(place, 2, "wrong");
    begin(place, true);
    assert_int_equal(ask(place, "start", 0xe), 0);
    assert_int_equal(kill((pid_t)look(place, 2).pid, SIGUSR2), 0);
    await(place, 2, RAFT_SHM_PROCESS_DOWN);
    assert_int_equal(ask(place, "start", 1 << 2), 0);
    go_down_with_failed_self_check(place);
}

static void a_violated_invariant_is_known_after_the_restart_by_a_new_supervisor(void **state)
{
    struct place *place = *state;
    write_restart_crash(place);
    begin(place, true);
    assert_int_equal(ask(place, "start", 0xe), 0);
    struct raft_shm_service before = look(place, 2);
    const struct raft_shm_node last = {
        .id = 2, .incarnation = before.incarnation, .exit_reason = RAFT_SHM_EXIT_INVARIANT};
    assert_int_equal(kill(place->supervisor, SIGKILL), 0);
    assert_true(WIFSIGNALED(end_supervisor(place)));
    raft_shm_node_write(place->shm, 1, &last);
    assert_int_equal(kill((pid_t)before.pid, SIGKILL), 0);
    assert_int_equal(waitpid((pid_t)before.pid, nullptr, 0), (pid_t)before.pid);
    begin(place, false);
    await(place, 2, RAFT_SHM_PROCESS_UP);
    go_down_with_failed_self_check(place);
}

static void with_restart_crash_a_crashed_node_starts_again(void **state)
{
    struct place *place = *state;
    write_restart_crash(place);
    begin(place, true);
    assert_int_equal(ask(place, "start", 0xe), 0);
    uint64_t first = look(place, 2).incarnation;
    struct raft_shm_cursor cursor = {.next = raft_shm_seq(place->shm) + 1};
    assert_int_equal(kill((pid_t)look(place, 2).pid, SIGUSR2), 0);
    await_told(place, &cursor, 2, RAFT_SHM_PROCESS_DOWN);
    await_told(place, &cursor, 2, RAFT_SHM_PROCESS_BACKOFF);
    await_told(place, &cursor, 2, RAFT_SHM_PROCESS_STARTING);
    await_told(place, &cursor, 2, RAFT_SHM_PROCESS_UP);
    await(place, 2, RAFT_SHM_PROCESS_UP);
    assert_true(look(place, 2).incarnation != first);
    assert_int_equal(look(place, 2).restarts, 1);
    /* A requested kill is not a crash. */
    assert_int_equal(ask(place, "kill", 1 << 2), 0);
    assert_int_equal(look(place, 2).process, RAFT_SHM_PROCESS_DOWN);
    /* A node with a bad configuration does not start again. */
    set_mode(place, 2, "refuse");
    assert_int_equal(ask(place, "start", 1 << 2), 1);
    assert_int_equal(look(place, 2).process, RAFT_SHM_PROCESS_DOWN);
    assert_int_equal(look(place, 2).exit_code, RAFT_SHM_EXIT_CONFIG);
    /* Nor does one whose data is lost. */
    remove_store(place, 2);
    set_mode(place, 2, "");
    assert_int_equal(ask(place, "start", 1 << 2), 1);
    assert_int_equal(look(place, 2).process, RAFT_SHM_PROCESS_DOWN);
    assert_int_equal(look(place, 2).exit_code, RAFT_SHM_EXIT_CORRUPT);
    go_down(place);
}

/* SIGUSR1 tells the nodes about a new member, and ends a process that has no handler for it yet.
 * The record in the table is still that of the former process then. */
static void a_node_that_starts_gets_no_signal(void **state)
{
    struct place *place = *state;
    begin(place, true);
    assert_int_equal(ask(place, "start", 0xe), 0);
    const struct raft_shm_node former = {
        .id = 2, .incarnation = look(place, 2).incarnation, .written = 1};
    raft_shm_node_write(place->shm, 1, &former);
    assert_int_equal(ask(place, "restart", 1 << 2), 0);
    struct raft_json *add = request("member", 0);
    raft_json_add_string(add, "op", "add");
    assert_int_equal(send_request(place, add), 0);
    assert_int_equal(ask(place, "stop", 1 << 2), 0);
    assert_int_equal(look(place, 2).exit_signal, 0);
    go_down(place);
}

static void a_failed_start_is_explained(void **state)
{
    struct place *place = *state;
    set_mode(place, 1, "refuse");
    set_mode(place, 3, "mute");
    begin(place, true);
    assert_int_equal(ask(place, "start", 0xe), 1);
    assert_non_null(strstr(error_text(place), "n1 did not start: the port is unusable"));
    assert_non_null(strstr(error_text(place), "n3 did not start: exit 75: temporary failure"));
    assert_null(strstr(error_text(place), "n2"));
    assert_int_equal(look(place, 2).process, RAFT_SHM_PROCESS_UP);
    set_mode(place, 1, "long");
    assert_int_equal(ask(place, "start", 1 << 1), 1);
    assert_non_null(strstr(error_text(place), "000 ..."));
    go_down(place);
}

/* Without a majority of the stores, a node that has lost its own does not start. */
static void a_node_creates_its_store_only_once(void **state)
{
    struct place *place = *state;
    set_mode(place, 2, "refuse");
    begin(place, true);
    assert_int_equal(ask(place, "start", 0xe), 1);
    go_down(place);
    set_mode(place, 2, "");
    begin(place, true);
    /* n2 was never ready, so it may still create its store. */
    assert_int_equal(ask(place, "start", 0xe), 0);
    assert_int_equal(ask(place, "stop", 1 << 1), 0);
    remove_store(place, 1);
    remove_store(place, 2);
    assert_int_equal(ask(place, "start", 1 << 1), 1);
    assert_non_null(strstr(error_text(place), "its store is gone"));
    go_down(place);
}

static void nodes_are_adopted_after_kill_9_of_the_supervisor(void **state)
{
    struct place *place = *state;
    begin(place, true);
    assert_int_equal(ask(place, "start", 0xe), 0);
    assert_int_equal(ask(place, "pause", 1 << 2), 0);
    struct raft_shm_service before[NODES + 1];
    for (raft_id id = 1; id <= NODES; id++) {
        before[id] = look(place, id);
    }
    uint64_t seq = raft_shm_seq(place->shm);
    assert_int_equal(kill(place->supervisor, SIGKILL), 0);
    assert_true(WIFSIGNALED(end_supervisor(place)));
    assert_int_equal(kill((pid_t)before[3].pid, SIGKILL), 0); /* while there is no supervisor */
    assert_int_equal(waitpid((pid_t)before[3].pid, nullptr, 0), (pid_t)before[3].pid);
    begin(place, false);
    assert_true(raft_shm_seq(place->shm) > seq); /* the numbers of events continue */
    assert_int_equal(look(place, 1).process, RAFT_SHM_PROCESS_UP);
    assert_int_equal(look(place, 1).pid, before[1].pid);
    assert_int_equal(look(place, 2).process, RAFT_SHM_PROCESS_PAUSED);
    assert_int_equal(look(place, 3).process, RAFT_SHM_PROCESS_DOWN);
    assert_int_equal(look(place, 3).exit_code, -1);
    /* All requests work for adopted nodes too. */
    assert_int_equal(ask(place, "resume", 1 << 2), 0);
    assert_int_not_equal(kernel_state(before[2].pid), 'T');
    assert_int_equal(ask(place, "pause", 1 << 2), 0);
    assert_int_equal(kernel_state(before[2].pid), 'T');
    assert_int_equal(ask(place, "kill", 1 << 1), 0);
    assert_true(is_gone(before[1].pid));
    assert_int_equal(look(place, 1).exit_code, -1);
    go_down(place);
    assert_true(is_gone(before[2].pid));
}

/* These nodes would otherwise keep their ports. */
static void nodes_without_their_table_are_ended(void **state)
{
    struct place *place = *state;
    char table[PATH_MAX];
    begin(place, true);
    assert_int_equal(ask(place, "start", 0xe), 0);
    uint32_t pid = look(place, 1).pid;
    assert_int_equal(kill(place->supervisor, SIGKILL), 0);
    end_supervisor(place);
    raft_paths_table(&place->paths, table, sizeof table);
    assert_int_equal(unlink(table), 0);
    begin(place, true);
    assert_true(is_gone(pid));
    assert_int_equal(ask(place, "start", 0xe), 0);
    assert_int_not_equal(look(place, 1).pid, pid);
    go_down(place);
}

static void remove_run(const struct place *place)
{
    char command[PATH_MAX + 16];
    snprintf(command, sizeof command, "rm -rf %s", place->paths.runs);
    assert_int_equal(system(command), 0);
}

/* A cleaner of old files, or the end of a login session, may remove it. */
static void the_cluster_works_without_its_run_directory(void **state)
{
    struct place *place = *state;
    char table[PATH_MAX];
    begin(place, true);
    assert_int_equal(ask(place, "start", 0xe), 0);
    uint32_t pid = look(place, 1).pid;
    remove_run(place);
    assert_int_equal(ask(place, "restart", 1 << 2), 0); /* a new node finds the table too */
    raft_paths_table(&place->paths, table, sizeof table);
    assert_int_equal(strncmp(table, "/proc/", 6), 0);
    raft_shm_close(&place->shm);
    assert_int_equal(
        raft_shm_open(table, false, &place->shm, place->message, sizeof place->message), RAFT_OK);
    assert_int_equal(look(place, 1).pid, pid);
    assert_false(is_gone(pid));
    go_down(place);
}

static void the_supervisor_ends_when_cluster_json_is_removed(void **state)
{
    struct place *place = *state;
    char spec[PATH_MAX];
    begin(place, true);
    assert_int_equal(ask(place, "start", 0xe), 0);
    uint32_t pid = look(place, 1).pid;
    raft_paths_spec(&place->paths, spec, sizeof spec);
    assert_int_equal(unlink(spec), 0);
    assert_int_equal(end_supervisor(place), 0);
    assert_true(is_gone(pid));
}

static void sigterm_stops_the_cluster_and_sighup_does_not(void **state)
{
    struct place *place = *state;
    begin(place, true);
    assert_int_equal(ask(place, "start", 0xe), 0);
    uint32_t pid = look(place, 1).pid;
    assert_int_equal(kill(place->supervisor, SIGHUP), 0);
    assert_int_equal(ask(place, "ping", 0), 0);
    assert_int_equal(kill(place->supervisor, SIGTERM), 0);
    assert_int_equal(end_supervisor(place), 0);
    assert_true(is_gone(pid));
    assert_int_not_equal(access(place->paths.run, F_OK), 0);
}

static void a_second_supervisor_is_refused(void **state)
{
    struct place *place = *state;
    begin(place, false);
    pid_t second = fork();
    if (second == 0) {
        struct raft_supervisor_options options = {
            .paths = &place->paths, .raftnode = place->program, .ready_fd = -1};
        int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
        dup2(null, STDERR_FILENO);
        _exit(raft_supervisor_run(&options));
    }
    int status = 0;
    assert_int_equal(waitpid(second, &status, 0), second);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) != 0);
    assert_int_equal(ask(place, "ping", 0), 0);
    go_down(place);
}

static void unknown_verbs_and_nodes_are_refused(void **state)
{
    struct place *place = *state;
    begin(place, false);
    assert_int_equal(ask(place, "dance", 0), 2);
    assert_int_equal(ask(place, "kill", 0), 2);
    assert_int_equal(ask(place, "kill", 1 << 9), 4);
    assert_non_null(strstr(error_text(place), "no node n9 in cluster demo"));
    struct raft_json *json = request("kill", 1 << 1);
    raft_json_add_integer(json, "signal", 4000);
    assert_int_equal(send_request(place, json), 2);
    assert_int_equal(send_request(place, raft_json_array()), 2);
    go_down(place);
}

static void misbehaving_clients_do_not_disturb_others(void **state)
{
    struct place *place = *state;
    char answer[256] = "";
    begin(place, true);
    assert_int_equal(ask(place, "start", 0xe), 0);
    /* More clients with an incomplete request than there are places. */
    int silent[100];
    for (size_t i = 0; i < sizeof silent / sizeof silent[0]; i++) {
        silent[i] = connect_raw(place);
        assert_true(send(silent[i], "{\"verb\"", 7, MSG_NOSIGNAL) > 0);
        assert_int_equal(ask(place, "ping", 0), 0);
    }
    for (size_t i = 0; i < sizeof silent / sizeof silent[0]; i++) {
        close(silent[i]);
    }
    /* A client that sends bytes without a line end. */
    int fd = connect_raw(place);
    char garbage[4096];
    memset(garbage, 0xee, sizeof garbage);
    while (send(fd, garbage, sizeof garbage, MSG_NOSIGNAL) > 0) {
    }
    close(fd);
    assert_int_equal(ask(place, "ping", 0), 0);
    /* A client that closes its sending half gets its answer. A request is executed even if its
     * client has disconnected. */
    uint64_t before = look(place, 1).incarnation;
    fd = connect_raw(place);
    static const char line[] = "{\"verb\":\"restart\",\"nodes\":[1]}\n";
    assert_int_equal(send(fd, line, sizeof line - 1, MSG_NOSIGNAL), (ssize_t)sizeof line - 1);
    assert_int_equal(shutdown(fd, SHUT_WR), 0);
    assert_true(recv(fd, answer, sizeof answer - 1, 0) > 0);
    assert_non_null(strstr(answer, "\"ok\":true"));
    close(fd);
    assert_true(look(place, 1).incarnation != before);
    before = look(place, 1).incarnation;
    fd = connect_raw(place);
    assert_int_equal(send(fd, line, sizeof line - 1, MSG_NOSIGNAL), (ssize_t)sizeof line - 1);
    close(fd);
    while (look(place, 1).incarnation == before || look(place, 1).process != RAFT_SHM_PROCESS_UP) {
        (void)raft_shm_bell_wait(place->shm, raft_shm_bell(place->shm), UINT64_C(10000000));
    }
    go_down(place);
}

static struct raft_json *partition(const char *row, int64_t for_ms)
{
    struct raft_json *json = request("partition", 0);
    struct raft_json *rows = raft_json_array();
    raft_json_add_string(json, "kind", "cut");
    raft_json_add_string(json, "target", "n1 | n2");
    raft_json_add_string(rows, nullptr, row);
    raft_json_add(json, "rows", rows);
    raft_json_add_integer(json, "for_ms", for_ms);
    raft_json_add_bool(json, "add", true);
    return json;
}

static bool is_cut(struct place *place)
{
    struct raft_faults plan;
    uint64_t epoch = 0;
    raft_faults_init(&plan);
    raft_shm_faults_read(place->shm, &epoch, &plan);
    return raft_faults_is_cut(&plan, raft_shm_now(place->shm), 1, 2);
}

static void faults_are_published_healed_and_end(void **state)
{
    struct place *place = *state;
    begin(place, false);
    assert_int_equal(send_request(place, partition("2", 0)), 0);
    assert_string_equal(raft_json_string(place->answer, "fault", ""), "f1");
    assert_true(is_cut(place));
    assert_int_equal(kill(place->supervisor, SIGKILL), 0);
    end_supervisor(place);
    begin(place, false);
    assert_true(is_cut(place)); /* a fault remains after the supervisor has ended */
    struct raft_json *json = request("heal", 0);
    raft_json_add_integer(json, "id", 9);
    assert_int_equal(send_request(place, json), 4);
    json = request("heal", 0);
    raft_json_add_integer(json, "id", 1);
    assert_int_equal(send_request(place, json), 0);
    assert_false(is_cut(place));
    json = request("heal", 0);
    raft_json_add_bool(json, "all", true);
    assert_int_equal(send_request(place, json), 0); /* idempotent */
    assert_int_equal(send_request(place, partition("zz", 0)), 2);
    /* The end of a fault is an event. */
    struct raft_shm_cursor cursor = {.next = raft_shm_seq(place->shm) + 1};
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_COUNT};
    assert_int_equal(send_request(place, partition("2", 30)), 0);
    while (event.type != RAFT_SHM_EVENT_FAULT || event.fault.is_made) {
        uint32_t bell = raft_shm_bell(place->shm);
        if (!raft_shm_event_next(place->shm, &cursor, &event)) {
            (void)raft_shm_bell_wait(place->shm, bell, UINT64_C(100000000));
        }
    }
    assert_int_equal(event.fault.id, 2);
    assert_false(is_cut(place));
    go_down(place);
}

int main(int argc, char **argv)
{
    int code = 0;
    if (is_role(argc, argv, &code)) {
        _exit(code); /* Skips the check for leaks, whose process would outlive a SIGKILL. */
    }
    const struct CMUnitTest tests[] = {
        IN_PLACE(a_crashed_node_stays_down),
        IN_PLACE(a_violated_invariant_is_known_after_the_next_start),
        IN_PLACE(a_violated_invariant_is_known_after_the_restart_by_a_new_supervisor),
        IN_PLACE(with_restart_crash_a_crashed_node_starts_again),
        IN_PLACE(a_node_that_starts_gets_no_signal),
        IN_PLACE(a_failed_start_is_explained),
        IN_PLACE(a_node_creates_its_store_only_once),
        IN_PLACE(nodes_are_adopted_after_kill_9_of_the_supervisor),
        IN_PLACE(nodes_without_their_table_are_ended),
        IN_PLACE(the_cluster_works_without_its_run_directory),
        IN_PLACE(the_supervisor_ends_when_cluster_json_is_removed),
        IN_PLACE(sigterm_stops_the_cluster_and_sighup_does_not),
        IN_PLACE(a_second_supervisor_is_refused),
        IN_PLACE(unknown_verbs_and_nodes_are_refused),
        IN_PLACE(misbehaving_clients_do_not_disturb_others),
        IN_PLACE(faults_are_published_healed_and_end),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
