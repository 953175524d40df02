/* SPDX-License-Identifier: MIT
 *
 * The commands for clusters and their nodes: which requests they send, and what they print.
 */
#include <signal.h>

#include "project/lab.h"
#include "unit/cmd/raftctl/run/cluster/cluster_commands_fixture.h"

#define REFUSAL(name)    "{'ok':true,'refusal':'" name "','why':'why'}"
#define ACCEPTED         REFUSAL("none")
#define STEP(fields)     "ctl {'verb':'member','op':" fields "} 75000\n"
#define SETTLE(id, want) STEP("'settle','id':" id ",'want':'" want "','timeout_ms':60000")
#define CHANGE(members)                                                                            \
    "n1.sock {'verb':'change','heard_within_ms':1,'members':[" members "]} 2000\n"

static void each_change_of_members_has_its_steps(void **state)
{
    (void)state;
    ANSWERS(ACCEPTED, ACCEPTED);
    expect(0, "member add",
           STEP("'add','id':0") CHANGE("{'id':5,'as':'joining'}")
               SETTLE("5", "voter") "n5 added as a voter  seq 9\n");
    expect(0, "member add --learner",
           CHANGE("{'id':5,'as':'learner'}") SETTLE("5", "learner") "n5 added as a learner");
    expect(0, "member demote n4",
           STEP("'touch','id':4") CHANGE("{'id':4,'as':'learner'}")
               SETTLE("4", "learner") "n4 is a learner");
    expect(0, "member promote n4 --force",
           "n1.sock {'verb':'change','members':[{'id':4,'as':'joining'}]} 2000\n" SETTLE(
               "4", "voter") "n4 is a voter");
    shell("cd data/demo && mkdir n3 n4 && touch n3/a n3.log n4/a n4.log && "
          "touch n3.log.1 n3.ended n3.ids n3.ids.new n3.mine n33.log");
    expect(0, "member remove n4", CHANGE("{'id':4,'as':'none'}") SETTLE("4", "gone") "n4 removed");
    expect(5, "member remove n4 --wipe", "Delete all data of n4?");
    expect_part("'verb'", false);
    expect(5, "member replace n4 --wipe", "Delete all data of n4?");
    records[1].peers_count = 2;
    records[1].peers[0].id = 3;
    records[1].peers[0].match = 10;
    records[1].peers[1].id = 5;
    records[1].peers[1].match = 10;
    expect(0, "member replace n3 --wipe --yes",
           CHANGE("{'id':5,'as':'learner'}") CHANGE("{'id':3,'as':'none'},{'id':5,'as':'voter'}")
               SETTLE("3", "gone") SETTLE("5", "voter") "n5 replaces n3");
    shell("test \"$(cd data/demo && echo n*)\" = 'n3.mine n33.log n4 n4.log'");
    records[1].peers[1].match = 9;
    ANSWERS("!" REFUSAL("already"));
    expect(124, "member replace n3",
           "n5 has not caught up: it has 9 of 10 entries\nn5 was started");

    fixture_service(&fixture, 5, RAFT_SHM_PROCESS_DOWN, 0);
    ANSWERS("!" REFUSAL("already"));
    expect(124, "member replace n3", "has not caught up, because it is down");
}

static void a_change_is_unknown_only_if_a_leader_may_have_it(void **state)
{
    static const struct {
        const char *answers[3];
        int code;
        const char *part;
    } rows[] = {
        {{REFUSAL("not_leader"), "absent", ACCEPTED}, 0, "n5 added"},
        {{"lost", REFUSAL("already")}, 0, "n5 added"},
        {{"!" REFUSAL("changing")},
         124,
         "the change was not made (n1: why)\nctl {'verb':'member','op':'expel','id':5}"},
        {{"!absent"}, 124, "(n1 did not respond: no answer)\nctl {'verb':'member','op':'expel'"},
        {{"!" ACCEPTED}, 7, "may still take effect; check with: raftctl member ls\nn5 was started"},
        {{"!lost"}, 7, "n5 was started for this change and is still running"},
        {{"lost", "!" REFUSAL("changing")},
         7,
         "n5 was started for this change and is still running"},
        {{"lost", "!absent"}, 7, "n5 was started for this change and is still running"},
        {{REFUSAL("impossible")}, 1, "the configuration would be invalid"},
        {{REFUSAL("no_quorum")},
         5,
         "too few of the 3 remaining voters would be up for a quorum of 2"},
        {{"{'ok':false,'error':'it is frozen'}"}, 1, "member: it is frozen"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        answers = rows[i].answers;
        expect(rows[i].code, "member add", rows[i].part);
    }
    assert_true(raft_config_set(&records[1].config, 4, 0));
    ANSWERS(REFUSAL("already"));
    expect(0, "member remove n4", STEP("'expel','id':4") SETTLE("4", "gone") "n4 removed");
    expect(1, "member demote n4", "n4 is not a member");
    expect(1, "member replace n4", "n4 is not a voter");
    expect(2, "member demote n3 -y --wipe", "demote does not take --wipe");
    expect(2, "member move n3", "move requires a cluster on other hosts");
    expect(2, "member remove n3 n4", "unexpected argument");
}

static void member_ls_shows_each_member(void **state)
{
    (void)state;
    spec.transport = RAFT_TRANSPORT_TCP;
    spec.members_index = 4;
    spec.nodes[1].name[0] = 'c';
    spec.nodes[2].member = RAFT_SPEC_NEW;
    store();
    fixture_service(&fixture, 4, RAFT_SHM_PROCESS_DOWN, 0);
    assert_true(raft_config_set(&records[1].config, 4, 0));
    assert_true(raft_config_set(&records[1].config, 3, RAFT_MEMBER_LEARNER));
    records[1].config_committed = 0;
    expect(0, "member ls",
           "demo: 1 voter, quorum 1, not yet committed: entry 6\n"
           "ID  NAME  MEMBER         PROCESS  SLOT  TCP\n"
           "n1  -     voter, leader  up          0  127.0.0.1:11\n"
           "n3  c     learner        up          2  127.0.0.1:13\n"
           "n4  -     new            down        3  127.0.0.1:14\n");
    expect(0, "member ls --json",
           "{'id':'n3','name':'c','member':'learner','process':'up','slot':2,'udp':null,'tcp':'127."
           "0.0.1:13'}");
    expect_output("'next_id':5,");
    is_stopped = true;
    expect(0, "member ls", "demo: not running, members as of entry 4\n");
    expect(0, "member ls --json",
           "'config':null,'members':[{'id':'n1','name':null,'member':'voter','process':'down',");
}

static void a_command_for_processes_sends_its_nodes_and_its_time(void **state)
{
    static const char *const rows[][2] = {
        {"start all",
         "'nodes':[1,3,4],'timeout_ms':30000} 31000\nstarted n4; nothing to do for n1, n3 "},
        {"stop all",
         "'stop','nodes':[1,3,4],'timeout_ms':10000} 40000\nstopped n1, n3; nothing to do for n4 "},
        {"restart all -t 2",
         "'restart','nodes':[1,3,4],'timeout_ms':2000} 32000\nrestarted n1, n3, n4 "},
        {"pause n1,n3",
         "'pause','nodes':[1,3],'timeout_ms':30000} 31000\npaused n1; nothing to do for n3 "},
        {"resume n1,n3", "resumed n3; nothing to do for n1 "},
        {"kill n3", "'kill','nodes':[3],'signal':9,'timeout_ms':30000} 31000\nkilled n3 "},
        {"kill n3 -s sighup", "'signal':1,'timeout_ms':30000} 31000\nsent SIGHUP to n3 "},
        {"kill n3 -s 31", "'signal':31,"}};
    (void)state;
    pid_t paused = fork();
    if (paused == 0) {
        _exit(raise(SIGSTOP));
    }
    assert_int_equal(waitpid(paused, nullptr, WUNTRACED), paused);
    fixture_service(&fixture, 3, RAFT_SHM_PROCESS_PAUSED, (uint32_t)paused);
    fixture_service(&fixture, 4, RAFT_SHM_PROCESS_DOWN, 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        expect(0, rows[i][0], rows[i][1]);
    }
    expect(2, "kill n3 -s 32", "unknown signal");
    assert_true(raft_shm_freeze(fixture.shm));
    expect(1, "resume n1", "the cluster is frozen, not paused");
    expect(0, "resume n3", "resumed n3");
    assert_true(kill(paused, SIGKILL) == 0 && waitpid(paused, nullptr, 0) == paused);
    for (int signal = 1; signal < 32; signal++) {
        assert_string_equal(signal_name(signal), sigabbrev_np(signal));
    }
}

static void a_command_for_one_node_waits_for_its_effect(void **state)
{
    (void)state;
    ANSWERS("{'ok':true,'seq':9,'index':10,'taken':false}");
    expect(0, "snapshot n3 --keep 0",
           "n3.sock {'verb':'snapshot','keep':0} 30000\nn3 has a snapshot of entry 10 already");
    expect(0, "snapshot n3", "n3.sock {'verb':'snapshot'} 30000\n");
    standing = 0;
    ANSWERS("{'ok':true,'seq':9,'index':10,'taken':true,'stored':[3,10]}");
    expect(0, "snapshot n3", "n3 has a snapshot of entry 10  seq 9");
    ANSWERS("{'ok':true,'seq':9,'index':10,'taken':true,'stored':[3,9]}");
    expect(124, "snapshot n3 -t 1ms", "the snapshot was not stored");
    ANSWERS("{'ok':true,'seq':9,'index':10,'taken':true,'stored':[4,10]}");
    expect(124, "snapshot n3 -t 1ms", "the snapshot was not stored");
    ANSWERS("{'ok':true,'seq':9}");
    expect(124, "transfer n4 -t 1ms", "n1.sock {'verb':'transfer','to':4} 1\n");
    expect(124, "transfer -t 1ms", "n1.sock {'verb':'transfer','to':0} 1\n");
    ANSWERS("{'ok':true,'seq':9,'already':true}");
    expect(0, "campaign n3", "n3.sock {'verb':'campaign'} 30000\nn3 leads already");
    expect(1, "campaign n1", "n1 is already the leader");
}

static void accept_loss_names_what_is_lost(void **state)
{
    (void)state;
    fixture_service(&fixture, 3, RAFT_SHM_PROCESS_DOWN, 0);
    records[4].last = 8;
    records[3].promised_term = 3;
    records[3].promised_index = 9;
    ANSWERS("[{'last':5,'lost':8,'term':2}]");
    expect(
        5, "start n3 --accept-loss",
        "n3 has lost entries 6 to 8. n1 had that many entries when it last ran. n4 had that "
        "many entries when it last ran. The log was committed up to entry 8. Permanently mark the "
        "cluster");
    expect_part("`raftctl start n3` is enough", true);
    expect_part("raftnode --accept-loss", false);
    ANSWERS("[{'last':5,'lost':0,'term':2}]"); /* older copies */
    expect(5, "start n3 --accept-loss", "move the directory of n3 away, then run raftctl start n3");
    ANSWERS("[{'last':5,'lost':0,'term':3}]");
    expect(5, "start n3 --accept-loss", "move the directory of n3 away, then run raftctl start n3");
    ANSWERS("[{'last':5,'lost':8,'term':3}]");
    expect(
        5, "start n3 --accept-loss",
        "6 to 9. n1 had that many entries when it last ran. The log was committed up to entry 9.");
    ANSWERS("[{'last':5,'lost':12,'term':3}]");
    expect(5, "start n3 --accept-loss", "6 to 12. The log was committed at least up to entry 10.");
    expect_part("n1 may have the entries up to 10. To keep them, start it before n3", true);
    records[4].last_term = records[1].last_term + 1; /* A higher term counts more than length. */
    expect(5, "start n3 --accept-loss", "n4 may have the entries up to 8.");
    ANSWERS("[{'last':10,'lost':11,'term':3}]");
    expect(5, "start n3 --accept-loss",
           "11 to 11. None of these entries is known to be committed,");
    ANSWERS("[{'last':9,'lost':9,'term':3}]");
    expect(1, "start n3 --accept-loss", "n3 has lost no entries");
    ANSWERS("[{'last':9,'lost':null,'term':3}]");
    expect(5, "start n3 --accept-loss",
           "after 9 are lost. The cluster has committed entries at least up to 10.");
    expect(0, "start n3 --accept-loss --yes",
           "raftnode --accept-loss: change the log of n3\nctl {'verb':'start'");
}

static void ls_has_each_field_of_each_cluster(void **state)
{
    (void)state;
    snprintf(spec.timing, sizeof spec.timing, "wan");
    store();
    shell("cd data && mkdir empty && cp -r demo zoo && cp -r demo .hidden && cp -r demo a");
    shell("echo zoo > current");
    expect(0, "ls --json",
           "[{'name':'a','current':false,'running':false,'health':'down','frozen':false,"
           "'nodes':3,'up':0,'leader':null,'app':'kv','timing':'wan'},{'name':'demo','current':"
           "false,");
    expect_output("'wan'},{'name':'zoo','current':true,");
    expect_part("empty", false);
    shell("echo 'name: a' > raftctl.yaml");
    expect(0, "ls", "*  a ");
    expect(0, "ls -c demo", "*  demo ");
}

static void down_with_wipe_removes_only_the_files_of_raftctl(void **state)
{
    (void)state;
    is_stopped = true;
    shell(
        "cp -r data/demo data/other && echo other > current && cd data/demo && mkdir n12 lab mine "
        "&& "
        "touch n12/a lab/a mine/key unchecked start.json key key.new clients place lock "
        "supervisor.log supervisor.log.1 running ctl learnt-fields n1.new n1.log n1.log.1 n1.sock "
        "n1.ended n1.ids n1.ids.new n n1.bak keys tables");
    expect(0, "down --wipe --yes", "/mine was kept");
    shell("test \"$(cd data/demo && echo * */*)\" = 'keys mine n n1.bak tables mine/key'");
    shell("grep -qx other current");
    expect(4, "down --wipe --yes", "cluster demo does not exist");
    expect(2, "down --all -c other", "-c other and --all cannot be used together");
    expect(5, "down --all --wipe", "Remove all data of all clusters?");
    expect(0, "down --all --wipe --yes", "removed the data of cluster other");
    shell("test ! -e current && test ! -e data/other");
}

static void up_refuses_each_setting_that_differs(void **state)
{
    static const char *const rows[][2] = {
        {"up 4", "has 3 nodes, not 4 (raftctl -c demo up resumes it as it is; member add adds a "
                 "node; -c OTHER"},
        {"up -n 1", "has 3 nodes, not 1 "},
        {"up --transport tcp", "has transport udp, not tcp "},
        {"up --paper --app bank", "has app kv, not bank "},
        {"up -- sh", "has built-in nodes, not sh "},
        {"up 3 -n 3", "the number of nodes is given twice"},
        {"up --folder /", "--folder requires a program to run"},
        {"up --lab . -- sh", "omit the arguments after --"},
        {"up --lab . --like etcd", "omit --like"},
        {"up -- sh {port} {prot}", "unknown placeholder {prot}"},
        {"up --like ../etcd", "no recipe"}};
    (void)state;
    is_stopped = true;
    spec.pre_vote = false;
    store();
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        expect(2, rows[i][0], rows[i][1]);
    }
    snprintf(spec.program, sizeof spec.program, "sh");
    store();
    expect(2, "up --folder / -- sh", "has --folder of each node, not / ");
    is_stopped = false;
    expect(5, "up --http-open", "is running and serves HTTP to you and root only");
    expect(2, "up --base-port 12", "is running with base port 11");
}

static void config_prints_each_setting(void **state)
{
    (void)state;
    shell("printf '%s\\n' 'name: a' 'transport: tcp' 'pre_vote: false' 'lease_reads: true' "
          "'http_open: true' 'snapshot_every: 7' 'entries_per_append: 1' 'restart: crash' "
          "'nodes: [{name: b, port: 1, http: 2}, {id: 5, http: none}]' "
          "'faults: [{link: b, loss: 5%}]' > a.yaml");
    expect(
        0, "config a.yaml",
        "a.yaml: cluster a, 2 nodes, app kv, timing lan (500/50 ms), no pre-vote, reads by lease, "
        "HTTP for every user, a snapshot every 7 entries, at most 1 entry per append, restarts "
        "what crashes\n"
        "ID  NAME  TCP          HTTP         START\n"
        "n1  b     127.0.0.1:1  127.0.0.1:2  -\n"
        "n5  -     a free port  none         -\n"
        "from the start: link b loss=5%\n");
    expect(
        0, "config a.yaml --json",
        "[{'id':'n1','name':'b','udp':null,'tcp':'127.0.0.1:1','http':'127.0.0.1:2','start':null},"
        "{'id':'n5','name':null,'udp':null,'tcp':null,'http':null,'start':null}],'faults':[{'"
        "target':'b',");
    shell("printf '%s\\n' 'run: sh {port}' 'get: {command: \"a {key}\", value: b}' > a.yaml");
    expect(0, "config a.yaml",
           "a recipe for 3 servers with 0 probes, get; reads may be stale\nrun: sh ");
    shell("printf '%s\\n' 'backup: {command: \"a {file}\"}' >> a.yaml");
    expect(0, "config a.yaml", "get, backup; reads");
}

static void port_prints_the_port_that_clients_use(void **state)
{
    static const char *const rows[][2] = {
        {"{}", "its peer port; set the client port"},
        {"{'get':{'http':'GET {port2}/','value':'a'}}", "b:31,b:33,b:34\n"},
        {"{'get':{'http':'GET {port}/','value':'a'},'put':{'http':'PUT {port2}/','ok':'a'}}",
         "b:31,"},
        {"{'get':{'http':'GET {port2}/','value':'a'},'client':'{id}={port}'}", "1=7,3=7,4=7\n"}};
    (void)state;
    is_stopped = true;
    for (uint32_t i = 0; i < spec.nodes_count; i++) {
        spec.nodes[i].server =
            (struct raft_spec_server){"b", {7, (uint16_t)(30 + spec.nodes[i].id)}};
    }
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_json *recipe = parse(rows[i][0]);
        raft_json_free(&recipe);
        snprintf(spec.recipe, sizeof spec.recipe, "%s", message);
        store();
        expect(0, "port", rows[i][1]);
    }
    run(0, "port n3");
    assert_string_equal(output, "3=7\n");
    expect(2, "export systemd -o out",
           "cluster demo runs socket servers, but only built-in nodes can be exported");
}

static void export_writes_the_whole_unit_and_all_keys(void **state)
{
    (void)state;
    spec.nodes[2].member = RAFT_SPEC_GONE;
    spec.http_token[0] = 'x';
    store();
    shell("umask 077; printf '%032d%032d' 1 2 > data/demo/key");
    run(0, "export systemd -o out --raftnode /r");
    shell("cmp out/key data/demo/key && test ! -e out/demo-n4.service");
    assert_true(raft_file_read("out/demo-n3.service", output, sizeof output) > 0);
    expect_output(
        "Wants=network-online.target\nAfter=network-online.target\nStartLimitIntervalSec=0\n\n"
        "[Service]\nUser=raftctl\nExecStart='/r' --spec /etc/raftctl/demo/cluster.json --id 3 "
        "--data /var/lib/raftctl/demo/n3 --key /etc/raftctl/demo/key\n");
    expect_output("StateDirectory=raftctl/demo\nStateDirectoryMode=0700\nRestart=always\n");
    expect_output("[Install]\nWantedBy=multi-user.target\n");
    run(0, "export compose -o c");
    assert_true(raft_file_read("c/compose.yaml", output, sizeof output) > 0);
    expect_output("restart: unless-stopped\n  read_only: true\n"
                  "  environment: {TMPDIR: /var/tmp} # scratch space for raftnode --backup -\n"
                  "  cap_drop: [ALL]\n  cap_add: "
                  "[DAC_OVERRIDE]\n");
    expect_part("n4", false);
    expect(2, "export compose -o d --raftnode /r",
           "--raftnode applies only to systemd, not to compose");
    expect(2, "export systemd -o d --domain a", "--domain applies only to kubernetes");
    spec.nodes[0].member = RAFT_SPEC_GONE;
    store();
    expect(2, "export kubernetes -o d --namespace a-", "--namespace: Kubernetes does not accept");
    run(0, "export kubernetes -o k");
    assert_true(raft_file_read("k/nodes.yaml", output, sizeof output) > 0);
    expect_output("replicas: 1\n  ordinals: {start: 3}\n");
    expect_output("runAsUser: 10000\n        runAsGroup: 10000\n        fsGroup: 10000\n");
    expect_output("defaultMode: 288}");
    shell("printf '%s\\n' 'name: a' 'transport: tcp' 'nodes: [{port: 1}]' > a.yaml");
    expect(2, "export systemd -o d -f a.yaml", "n1 has no HTTP port");
    shell("printf '%s\\n' 'name: a' 'faults: [{link: all, loss: 1%}]' > a.yaml");
    expect(2, "export systemd -o d -f a.yaml", "start states and faults cannot be exported");
    shell("printf '%s\\n' 'name: a' 'nodes: [{port: 1, start: {term: 1}}]' > a.yaml");
    expect(2, "export systemd -o d -f a.yaml", "start states and faults cannot be exported");
}

static void read_stored(const char *path)
{
    assert_int_equal(raft_spec_read(path, &spec, message, sizeof message), RAFT_OK);
}

/* No supervisor starts here, but the files are made before that. */
static void up_stores_each_option(void **state)
{
    (void)state;
    is_stopped = true;
    expect(1,
           "up 2 --fresh --yes --app bank --timing fast --transport tcp --seed 5 --restart crash "
           "--lease-reads --snapshot-every 7 --frozen",
           "demo with 4 sockets, all nodes, frozen");
    read_stored("data/demo/cluster.json");
    assert_true(spec.nodes_count == 2 && spec.app[0] == 'b' && spec.timing[0] == 'f' &&
                spec.seed == 5);
    assert_true(spec.transport == RAFT_TRANSPORT_TCP && spec.snapshot_every == 7);
    assert_true(spec.restart_crash && spec.lease_reads && spec.pre_vote && !spec.http_open);
    for (int i = 0; i < 3; i++) { /* The setting stays until a file changes it. */
        shell(i < 2 ? "echo 'app: bank' > a.yaml" : "echo 'http_open: false' > a.yaml");
        expect(1, i == 0 ? "up --http-open" : "up -f a.yaml", "demo with 0 sockets, all nodes (");
        read_stored("data/demo/cluster.json");
        assert_int_equal(spec.http_open, i < 2);
    }
    shell("printf '%s\\n' 'name: new' 'restart: crash' > raftctl.yaml");
    expect(1, "up --paper", "new with 6 sockets");
    read_stored("data/new/cluster.json");
    assert_true(spec.restart_crash && !spec.pre_vote);
    expect(1, "up --fresh --yes --restart never", "new with 6 sockets");
    read_stored("data/new/cluster.json");
    assert_false(spec.restart_crash);
    expect(1, "up 2", "demo with 0 sockets"); /* With a number the file is not read. */
    shell("echo 'program_fields: colour=a' > a.yaml");
    expect(2, "up -f a.yaml", "a.yaml: program_fields: ");
}

static void connect_watches_each_node_at_its_http_address(void **state)
{
    uint64_t cluster = spec.cluster;
    (void)state;
    is_stopped = true;
    snprintf(spec.name, sizeof spec.name, "far");
    snprintf(spec.nodes[0].http.host, sizeof spec.nodes[0].http.host, "0.0.0.0");
    snprintf(spec.nodes[1].http.host, sizeof spec.nodes[1].http.host, "::");
    snprintf(spec.nodes[2].http.host, sizeof spec.nodes[2].http.host, "127.0.0.4");
    spec.http_token[0] = spec.nodes[1].name[0] = 'x';
    spec.members_index = 7;
    store();
    expect(1, "connect data/demo/cluster.json", "far with 6 sockets");
    read_stored("data/far/cluster.json");
    for (uint32_t i = 0; i < 3; i++) {
        assert_string_equal(spec.nodes[i].server.host, i < 2 ? "127.0.0.1" : "127.0.0.4");
        assert_int_equal(spec.nodes[i].server.ports[0], 20 + spec.nodes[i].id);
    }
    assert_true(spec.nodes[1].name[0] == 'x' && spec.http_token[0] == 'x' && spec.restart_crash);
    assert_int_equal(spec.members_index, 0);
    assert_int_equal(strtoull(spec.recipe + strlen("{'identity':'"), nullptr, 16), cluster);
    expect(2, "connect data/far/cluster.json", "n1 is not a raftnode with an HTTP port");
}

static void a_script_gives_its_first_line_and_its_exit_code(void **state)
{
    char line[PATH_MAX];
    (void)state;
    assert_int_equal(
        run_for_line((char *[]){"/bin/sh", "-c", "echo a; echo b; exit 2", nullptr}, line, 64), 2);
    assert_string_equal(line, "a");
    assert_int_equal(run_for_line((char *[]){"/bin/sh", "-c", "kill -9 $$", nullptr}, line, 64),
                     -1);
    assert_int_equal(run_for_line((char *[]){"/none", nullptr}, line, 64), -1);
    assert_true(lab_folder("../lab/raft '/a b'", line));
    assert_string_equal(line, "/a b");
    assert_false(lab_folder("../lab/raft a b", line) || lab_folder("python3 a", line));
}

static void up_starts_what_is_down_and_says_what_it_waits_for(void **state)
{
    (void)state;
    standing = 0;
    fixture_service(&fixture, 4, RAFT_SHM_PROCESS_DOWN, 0);
    expect(1, "up -t 29",
           "{'verb':'start','continues':false,'nodes':[4],'timeout_ms':30000} 31000\n");
    expect_output("'why','nodes':[4]} 10000\nraftctl: up: n4 did not start and is down");
    expect_part("freeze", false);
    expect(1, "up -t 300 --frozen", "'nodes':[4],'timeout_ms':300000}");
    expect_output("{'verb':'freeze'}");
    fixture_service(&fixture, 4, RAFT_SHM_PROCESS_STARTING, (uint32_t)getpid());
    records[1].role = RAFT_ROLE_FOLLOWER;
    expect(124, "up -t 1ms", "n4 is still starting; check raftctl logs n4");
    expect_output("(a node must read its log)\ncluster demo is still running");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(each_change_of_members_has_its_steps),
        CASE(a_change_is_unknown_only_if_a_leader_may_have_it),
        CASE(member_ls_shows_each_member),
        CASE(a_command_for_processes_sends_its_nodes_and_its_time),
        CASE(a_command_for_one_node_waits_for_its_effect),
        CASE(accept_loss_names_what_is_lost),
        CASE(ls_has_each_field_of_each_cluster),
        CASE(down_with_wipe_removes_only_the_files_of_raftctl),
        CASE(up_refuses_each_setting_that_differs),
        CASE(config_prints_each_setting),
        CASE(port_prints_the_port_that_clients_use),
        CASE(export_writes_the_whole_unit_and_all_keys),
        CASE(up_stores_each_option),
        CASE(connect_watches_each_node_at_its_http_address),
        CASE(a_script_gives_its_first_line_and_its_exit_code),
        CASE(up_starts_what_is_down_and_says_what_it_waits_for),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
