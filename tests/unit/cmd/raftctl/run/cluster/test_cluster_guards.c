/* SPDX-License-Identifier: MIT
 *
 * The checks by which commands for clusters protect data, a quorum, or another cluster.
 */
#include "cluster/remove.h"
#include "spec/data_copy.h"
#include "spec/lock.h"
#include "spec/running.h"
#include "unit/cmd/raftctl/run/cluster/cluster_commands_fixture.h"

static void read_stored(const char *path)
{
    assert_int_equal(raft_spec_read(path, &spec, message, sizeof message), RAFT_OK);
}

static void note_place(void)
{
    struct raft_paths paths;
    assert_int_equal(raft_paths_for("demo", &paths, message, sizeof message), RAFT_OK);
    raft_data_write_path(&paths);
}

static void data_that_is_in_use_is_not_deleted(void **state)
{
    (void)state;
    expect(5, "up --fresh --yes", "cluster demo is running, and --fresh would delete its data");
    is_stopped = true;
    expect(5, "up --fresh", "Delete all data of cluster demo?");
    note_place();
    shell("mv data/demo data/real && ln -s real data/demo && sed -i s/demo$/real/ data/real/place");
    expect(5, "down --wipe --yes", "/data/real, so this would delete a different cluster");
    expect(5, "up --fresh --yes", "links to");
    shell("rm data/demo && mv data/real data/demo && rm data/demo/place");

    static struct raft_running running = {.run = "/none", .sockets = "/none"};
    struct raft_paths paths;
    int lock = -1;
    running.pid = (uint32_t)getpid(); /* a supervisor that is ready, but has no table here */
    running.start_ticks = fixture.ticks;
    assert_int_equal(raft_paths_for("demo", &paths, message, 256), RAFT_OK);
    assert_int_equal(raft_running_write(&paths, &running, message, 256), RAFT_OK);
    assert_int_equal(raft_lock_take("data/demo/lock", &lock, message, 256), RAFT_OK);
    output_begin();
    int code = remove_cluster(&(struct call){.command = command_find("down"), .paths = paths});
    output_end();
    assert_int_equal(close(lock), 0);
    assert_int_equal(code, 5);
    expect_output("cluster demo is still running, so nothing was removed");
    shell("test -e data/demo/cluster.json");
}

static void up_gives_a_copy_new_ports_unless_they_must_stay(void **state)
{
    (void)state;
    is_stopped = true;
    shell("cp -r data/demo data/real && echo $PWD/data/real > data/demo/place");
    spec.has_own_ports = true;
    store();
    expect(5, "up", "which keeps base port 11");

    uint64_t cluster = spec.cluster;
    spec.has_own_ports = false;
    snprintf(spec.name, sizeof spec.name, "real");
    store();
    expect(1, "up", "it is now a separate cluster");
    expect_output("demo with 6 sockets");
    read_stored("data/demo/cluster.json");
    assert_true(spec.cluster != cluster && spec.stores == cluster &&
                spec.nodes[0].endpoint.port != 11);
    assert_string_equal(spec.name, "demo");

    snprintf(spec.program, sizeof spec.program, "env {port}");
    snprintf(spec.recipe, sizeof spec.recipe, "{}");
    spec.nodes[0].server.ports[0] = 7;
    store();
    expect(5, "up --base-port 8", "the base port must remain 7");
}

static void the_leader_is_not_asked_if_half_of_the_voters_left_are_down(void **state)
{
    (void)state;
    fixture_service(&fixture, 4, RAFT_SHM_PROCESS_DOWN, 0);
    expect(5, "member remove n3",
           "too few of the 2 remaining voters would be up for a quorum of 2");
}

static void without_a_leader_the_command_checks_the_quorum(void **state)
{
    (void)state;
    standing = 0;
    records[1].role = RAFT_ROLE_FOLLOWER;
    fixture_service(&fixture, 4, RAFT_SHM_PROCESS_DOWN, 0);
    expect(5, "member remove n3",
           "too few of the 2 remaining voters would be up for a quorum of 2");
    expect(5, "member demote n3", "too few of the 2 remaining voters");
    expect(6, "member remove n3 --force -t 100ms", "has no leader that a majority follows");
    expect(6, "member remove n4 -t 100ms", "has no leader that a majority follows");
    expect(6, "transfer n3", "has no leader that a majority follows");
    expect(2, "member remove", "remove needs a node");
    expect(2, "member add n5 a:1", "an address is accepted only after raftctl connect");
    expect(2, "member join", "unknown subcommand 'join'");
}

static void connect_needs_a_recipe_that_tells_clusters_apart(void **state)
{
    static const char *const rows[][2] = {
        {"nodes: 3", "is not supported: expected"},
        {"nodes: 3\nprobe: {tcp: '1', cluster: a}", "is not supported: expected"},
        {"nodes: [{port: 1}]\nrun: sh {port}", "is not supported: expected"},
        {"nodes: [{port: 1}]\nprobe: {tcp: '1', role: a}", "has no \"cluster\" rule"},
        {"nodes: [{port: 1}]\nprobe: {file: log, cluster: a}", "has no \"cluster\" rule"}};
    (void)state;
    is_stopped = true;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        write_file("a.yaml", rows[i][0]);
        expect(2, "connect a.yaml", rows[i][1]);
    }
    write_file("a.yaml",
               "nodes: [{port: 1}]\nprobe: [{tcp: '1', role: a}, {tcp: '1', cluster: a}]");
    expect(5, "connect a.yaml", "cluster demo already exists on this machine");
    shell("rm data/demo/cluster.json && mkdir data/demo/n1");
    expect(5, "connect a.yaml", "/demo is in use");
    shell("rmdir data/demo/n1");
    expect(1, "connect a.yaml", "demo with 2 sockets");
    expect(5, "up", "cluster demo is remote");
    expect(0, "ls", "not watched  -/1");
    shell("mkdir data/demo/n1");
    expect(1, "connect a.yaml", "demo with 2 sockets");
    shell("test ! -e data/demo/n1"); /* The stopped watchers were replaced. */

    is_stopped = false;
    write_file("a.yaml", "nodes: [{port: 2}]\nprobe: {tcp: '1', cluster: a}");
    expect(5, "connect a.yaml", "demo is already connected using a different file");
    is_stopped = true;
    expect(0, "down --wipe --yes", "the servers keep their data");
}

static void down_passes_its_grace_period_on(void **state)
{
    (void)state;
    expect(0, "down", "ctl {'verb':'down','timeout_ms':10000} 40000\ndemo is down");
    expect(0, "down -t 2", "ctl {'verb':'down','timeout_ms':2000} 32000\n");
    shell("test -e data/demo/cluster.json");
    struct raft_faults faults;
    uint64_t id = 0;
    raft_faults_init(&faults);
    assert_int_equal(raft_faults_add(&faults, &(struct raft_fault){.row = {2}}, false, &id),
                     RAFT_OK);
    raft_shm_faults_write(fixture.shm, &faults);
    expect(0, "down", "'timeout_ms':10000}");
    expect(0, "down --wipe --yes", "'timeout_ms':2000}"); /* Servers may wait for their peers. */
}

/* Replaces the function of request.c: the supervisor in the table is this test. */
void await_supervisor_end(const struct call *running)
{
    (void)running;
}

static void containers_get_the_paths_and_rights_that_a_node_needs(void **state)
{
    (void)state;
    write_file("a.yaml", "name: a\nhttp_token: b\nnodes: 1");
    run(0, "export kubernetes -f a.yaml -o k --image i");
    assert_true(raft_file_read("k/nodes.yaml", output, sizeof output) > 0);
    expect_output("image: 'i'\n");
    expect_output("command: [sh, -c, exec raftnode --spec /etc/raftctl/cluster.json --id $NODE "
                  "--endpoint a-$NODE.a.default.svc.cluster.local.:9100 --key /etc/raftctl/key "
                  "--data /var/lib/raftctl/n$NODE]\n");
    expect_output(":9100 --status]\n");
    expect_output("{name: config, mountPath: /etc/raftctl}\n");
    expect_output("{name: data, mountPath: /var/lib/raftctl}\n");
    expect_output("{name: raft, containerPort: 9100, protocol: UDP}\n");
    expect_output("clusterIP: None\n");
    expect_output("runAsNonRoot: true\n");
    expect_output("allowPrivilegeEscalation: false\n");
    assert_true(raft_file_read("k/kustomization.yaml", output, sizeof output) > 0);
    expect_output("disableNameSuffixHash: true");
    assert_true(raft_file_read("k/update", output, sizeof output) > 0);
    expect_output("get pods -l raft-cluster=a -o name");
    expect_output("|| finds '$id' '$1'; do sleep 1; done\n");
    expect_output(
        "kubectl -n default exec 'a-$1' -- getent ahosts 'a-$2.a.default.svc.cluster.local.'");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(data_that_is_in_use_is_not_deleted),
        CASE(up_gives_a_copy_new_ports_unless_they_must_stay),
        CASE(without_a_leader_the_command_checks_the_quorum),
        CASE(the_leader_is_not_asked_if_half_of_the_voters_left_are_down),
        CASE(connect_needs_a_recipe_that_tells_clusters_apart),
        CASE(down_passes_its_grace_period_on),
        CASE(containers_get_the_paths_and_rights_that_a_node_needs),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
