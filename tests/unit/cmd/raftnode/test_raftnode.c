/* SPDX-License-Identifier: MIT
 *
 * How raftnode makes the options of its node from its command line and the cluster's description.
 * The node is not started, and has no socket. And what it copies of a log, and says after a failed
 * start.
 */
#include <fcntl.h>
#include <getopt.h>
#include <sys/wait.h>

#include "base/assert.h"
#include "base/file.h"
#include "copy.h"
#include "parts.h"
#include "unit/files_fixture.h"
#include "unit/stub_server_fixture.h"

static struct node_options options;
static struct parts parts;
static void (*edit)(void); /* changes parts and options after the description was read */

static void read_words(const char *text)
{
    static char line[512];
    char *words[48];
    char message[256] = "";
    int count = 0;
    (void)snprintf(line, sizeof line, "raftnode %s", text);
    for (char *rest = line; rest != nullptr; words[++count] = nullptr) {
        words[count] = strsep(&rest, " ");
    }
    optind = 0; /* restarts getopt */
    if (!read_options(count, words, &options, message, sizeof message)) {
        fail_msg("%s: %s", text, message);
    }
}

static void each_option_sets_its_own_field(void **state)
{
    (void)state;
    read_words(
        "--spec a --endpoint b --data c --table d --socket e --key f --start g --id 1 "
        "--ready-fd 2 --udp-fd 3 --snapshot-every 4 --snapshot-keep 5 --incarnation 1f --fresh");
    const char *const texts[] = {options.spec,   options.endpoint, options.data, options.table,
                                 options.socket, options.key,      options.start};
    for (size_t i = 0; i < COUNT(texts); i++) {
        assert_int_equal(texts[i][0], 'a' + i);
    }
    assert_true(options.id == 1 && options.ready_fd == 2 && options.udp_fd == 3);
    assert_true(options.snapshot_every == 4 && options.snapshot_keep == 5);
    assert_true(options.incarnation == 0x1f && options.fresh && !options.lease_reads);
    read_words("--dump d --first -3 --last 4 --lost");
    assert_true(options.first == -3 && options.last == 4 && options.lost && !options.json);
    read_words("--lease-reads -- --c 62");
    assert_string_equal(options.config, "--c");
    assert_true(options.index == 62 && options.lease_reads && options.incarnation != 0);
    assert_true(options.ready_fd == -1 && options.first == 1 && options.last == -1);
}

/* n4 and n7 are the founders. n8 was added later, and n9 has left. */
static enum raft_error prepare(const struct node_options *given, struct parts *opened)
{
    struct raft_spec *spec = &opened->spec;
    spec->founders_count = 2;
    spec->founders[0] = 4;
    spec->founders[1] = 7;
    spec->nodes[3].member = RAFT_SPEC_GONE;
    spec->founding = RAFT_FOUNDING_MAJORITY;
    options.data = nullptr; /* The log is in memory. */
    edit();
    opened->open.options.udp = &stub_comms;
    return open_store(given, opened);
}

/* path gets the name of a new file. */
static void write_spec(char *path)
{
    FILE *file = fdopen(temp_file(path), "w");
    assert_non_null(file);
    (void)fputs(
        replace_quotes(
            "{'schema':'raftctl.cluster/1','name':'c','cluster':'00000000000000aa','app':'kv',"
            "'seed':'0000000000000001','timing':'fast','election_timeout_ms':150,'heartbeat_ms':15,"
            "'restart':'no','next_id':10,'nodes':[{'id':4,'slot':3,'host':'127.0.0.1','port':4},"
            "{'id':7,'slot':0,'host':'127.0.0.1','port':7},{'id':8,'slot':1,'host':'127.0.0.1','"
            "port':8},"
            "{'id':9,'slot':2,'host':'127.0.0.1','port':9}]}",
            '\'', '"'),
        file);
    assert_int_equal(fclose(file), 0);
}

static const struct raft_server_options *open_node(const char *words, void (*change)(void))
{
    char path[TEMP_PATH_BYTES];
    char line[256];
    write_spec(path);
    (void)snprintf(line, sizeof line, "--spec %s --data d --key none %s", path, words);
    close_parts(&parts);
    memset(&parts, 0, sizeof parts);
    read_words(line);
    edit = change;
    enum raft_error error = open_parts(&options, prepare, &parts);
    assert_int_equal(unlink(path), 0);
    if (error != RAFT_OK) {
        fail_msg("%s: %s", words, parts.message);
    }
    return &parts.server->options;
}

static void keep(void)
{
}

static void set_fields(void)
{
    parts.spec.pre_vote = false;
    parts.spec.lease_reads = true;
    parts.spec.append_max = 7;
    parts.spec.copies = RAFT_COPIES_TRUST;
    parts.spec.http_open = true;
    parts.spec.nodes[0].http = (struct raft_endpoint){.host = "localhost", .port = 44};
}

static void the_description_reaches_the_node(void **state)
{
    const struct raft_server_options *server = open_node("--id 4 --incarnation 5", set_fields);
    const struct raft_options *core = &server->node.core;
    uint64_t seed = server->node.seed;
    (void)state;
    assert_true(core->id == 4 && server->slot == 3 && server->node.incarnation == 5);
    assert_true(core->election_timeout == 150000 && core->heartbeat_interval == 15000);
    assert_true(!core->pre_vote && core->check_quorum && core->lease_reads);
    assert_true(server->node.limits.batch_max == 7 && server->node.copies == RAFT_COPIES_TRUST);
    assert_true(server->http.open && server->http.peers[0].id == 4 &&
                server->http.peers_count == 4);
    assert_string_equal(server->http.endpoint.host, "127.0.0.1");
    assert_int_not_equal(open_node("--id 7 --incarnation 5", keep)->node.seed, seed);
    assert_int_not_equal(open_node("--id 4 --incarnation 6", keep)->node.seed, seed);
    assert_true(open_node("--id 4 --lease-reads", keep)->node.core.lease_reads);

    server = open_node("--id 11 --endpoint 127.0.0.2:2", keep);
    assert_true(server->slot == 4 && server->node.config.count == 0 &&
                !server->node.core.lease_reads);
    assert_string_equal(server->http.endpoint.host, "127.0.0.2");
}

static uint32_t snapshot_every;

static void set_snapshot_every(void)
{
    parts.spec.snapshot_every = snapshot_every;
}

static void options_for_snapshots_take_precedence_over_the_file(void **state)
{
    static const struct {
        const char *words;
        uint32_t in_file, every, keep;
    } rows[] = {{"--id 4", 0, 0, 0},
                {"--id 4", 7, 7, 1},
                {"--id 4", 80, 80, 10},
                {"--id 4", 9000, 9000, 1024},
                {"--id 4 --snapshot-keep 3", 80, 80, 3},
                {"--id 4 --snapshot-keep 3", 0, 0, 3},
                {"--id 4 --snapshot-every 5", 80, 5, 0}};
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        snapshot_every = rows[i].in_file;
        const struct raft_node_options *node = &open_node(rows[i].words, set_snapshot_every)->node;
        assert_int_equal(node->snapshot_every, rows[i].every);
        assert_int_equal(node->snapshot_trailing, rows[i].keep);
    }
}

static void supervise_without_id(void)
{
    options.table = "table";
}

static void supervise(void)
{
    options.table = "table";
    parts.spec.founded = 55;
}

static void found_alone(void)
{
    parts.spec.founders_count = 1;
}

static void give_start_file(void)
{
    options.start = "start";
}

static void supervise_with_start_file(void)
{
    supervise();
    give_start_file();
}

/* A node that wrongly founds a cluster can make a second one, with other data. */
static void only_a_fresh_founder_gets_the_id_of_the_supervisor(void **state)
{
    static const struct {
        const char *words;
        void (*edit)(void);
        const char *expected;
    } rows[] = {
        {"--id 4", keep, "majority, 2 voters, others 8 9"},
        {"--id 8 --fresh", keep, "majority, 0 voters, others 4* 7* 8 9"},
        {"--id 4", found_alone, "majority, 1 voters, others 7 8 9"},
        {"--id 7", found_alone, "majority, 0 voters, founder 4, others 4* 7 8 9"},
        {"--id 4 --fresh", supervise_without_id, "all, 2 voters, fresh, others 8"},
        {"--id 4", supervise, "never, 2 voters, launcher, others 8"},
        {"--id 4 --fresh", supervise, "never, 2 voters, fresh, launcher, founded, others 8"},
        {"--id 8 --fresh", supervise, "never, 0 voters, launcher, others 4* 7* 8"},
        {"--id 4 --fresh", supervise_with_start_file,
         "never, 2 voters, launcher, founded, others 8"},
        {"--id 4 --fresh", give_start_file, "no folder, 2 voters, others"}};
#define X(name, text) text,
    static const char *const foundings[] = { RAFT_FOUNDINGS(X) };
#undef X
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct raft_node_options *node = &open_node(rows[i].words, rows[i].edit)->node;
        stub.calls[0] = '\0';
        NOTE("%s, %u voters%s%s%s", node->folder != 0 ? foundings[node->founding] : "no folder",
             node->config.count, node->fresh ? ", fresh" : "",
             node->has_launcher ? ", launcher" : "", node->founded == 55 ? ", founded" : "");
        NOTE(node->founder != 0 ? ", founder %u, others" : ", others", node->founder);
        for (uint32_t k = 0; k < node->others.count; k++) {
            NOTE(" %u%s", node->others.members[k].id,
                 node->others.members[k].flags == VOTER ? "*" : "");
        }
        check_calls(rows[i].expected);
    }
}

static void give_start_state(void)
{
    parts.start = (struct raft_start_state){.id = 4,
                                            .role = RAFT_START_LEADER,
                                            .term = 5,
                                            .voted_for = 4,
                                            .peers_count = 2,
                                            .peers = {{.id = 7}, {.id = 8, .next = 2, .match = 1}},
                                            .entries_count = 3,
                                            .entries = calloc(3, sizeof *parts.start.entries)};
    parts.start.entries[0] = (struct raft_start_entry){1, (uint8_t *)strdup("ab"), 2};
    parts.start.entries[1] = (struct raft_start_entry){.term = 2};
    parts.start.entries[2] = (struct raft_start_entry){3, (uint8_t *)strdup("cd"), 2};
}

static void a_start_state_becomes_the_log_the_role_and_the_peers(void **state)
{
    const struct raft_server_options *server = open_node("--id 4", give_start_state);
    const struct raft_known_peer *peers = server->node.peers;
    struct raft_log_state log;
    struct raft_entry entries[3];
    uint8_t buffer[512];
    uint32_t count = 3;
    (void)state;
    assert_true(server->node.role == RAFT_ROLE_LEADER && server->node.peers_count == 2);
    assert_true(peers[0].id == 7 && peers[0].next == 4 && peers[0].match == 0);
    assert_true(peers[1].id == 8 && peers[1].next == 2 && peers[1].match == 1);
    assert_int_equal(raft_log_load(server->log, &log), RAFT_OK);
    assert_true(log.term == 5 && log.vote == 4 && log.last == 3 && log.commit == 0);
    assert_int_equal(raft_log_read(server->log, 1, 3, sizeof buffer, entries, &count, buffer),
                     RAFT_OK);
    assert_true(entries[1].type == RAFT_ENTRY_NOOP && entries[1].term == 2 && entries[2].term == 3);
    assert_memory_equal(raft_node_command(&entries[0]).data, "ab", 2);
    assert_memory_equal(raft_node_command(&entries[2]).data, "cd", 2);
}

/* With the id of its source's folder, a copy could use that folder's vote. */
static void a_copy_has_all_entries_the_commit_index_and_another_folder_id(void **state)
{
    static struct raft_entry entries[1100];
    static struct copy copy;
    char folder[TEMP_PATH_BYTES];
    const struct raft_log_lmdb_options store = {.directory = temp_folder(folder),
                                                .identity = {.cluster = 1, .node = 4}};
    const struct raft_log_write write = {
        .term = 3, .vote = 7, .commit = 1050, .entries = entries, .count = COUNT(entries)};
    struct raft_log_label label = {.folder = 11, .founding = 22};
    struct raft_log_state log;
    struct raft_log *source = nullptr;
    (void)state;
    for (raft_index i = 0; i < COUNT(entries); i++) {
        entries[i] = (struct raft_entry){.index = i + 1, .term = 2, .type = RAFT_ENTRY_NOOP};
    }
    assert_int_equal(raft_log_lmdb_open(&store, &source, nullptr, 0), RAFT_OK);
    assert_int_equal(raft_log_label(source, &label), RAFT_OK);
    assert_int_equal(raft_log_load(source, &log), RAFT_OK);
    assert_int_equal(raft_log_write(source, &write, 1), RAFT_OK);
    raft_log_close(&source);
    assert_int_equal(copy_open_folder(&copy, folder), RAFT_OK);
    assert_int_equal(copy_log(&copy, folder), RAFT_OK);
    assert_int_equal(raft_log_load(copy.to, &log), RAFT_OK);
    assert_true(log.term == 3 && log.vote == 7 && log.commit == 1050 && log.last == 1100);
    label = (struct raft_log_label){.folder = 0};
    assert_int_equal(raft_log_label(copy.to, &label), RAFT_OK);
    assert_true(label.founding == 22 && label.folder != 0 && label.folder != 11);
    copy_close(&copy);
    assert_int_equal(remove_tree(folder), 0);
}

static const struct failed_start {
    enum raft_error error; /* RAFT_OK: an assertion fails */
    bool has_supervisor;
    uint32_t voters; /* so many nodes of cluster.json vote; n4 is the first */
    bool has_lost_commit;
    int exit_code;
    const char *end; /* a part of its output */
} *failed_start;

static enum raft_error fail_to_prepare(const struct node_options *given, struct parts *opened)
{
    ((struct node_options *)given)->table = failed_start->has_supervisor ? "table" : nullptr;
    for (uint32_t i = failed_start->voters; i < opened->spec.nodes_count; i++) {
        opened->spec.nodes[i].member = RAFT_SPEC_LEARNER;
    }
    errno = 0;
    ASSERT(failed_start->error != RAFT_OK);
    return raft_text_fail(opened->message, sizeof opened->message, failed_start->error, "why");
}

/* Runs raftnode in a child, and returns its exit code. */
static int run_child(char *spec, char *data, const char *output)
{
    char *words[] = {"raftnode", "--spec", spec,    "--id", "4",
                     "--data",   data,     "--key", "none", nullptr};
    int status = 0;
    pid_t child = fork();
    if (child == 0) {
        optind = 0;
        (void)dup2(open(output, O_WRONLY | O_CREAT | O_TRUNC, 0600), STDERR_FILENO);
        _exit(run_process(COUNT(words) - 1, words, fail_to_prepare));
    }
    assert_true(child > 0 && waitpid(child, &status, 0) == child && WIFEXITED(status));
    return WEXITSTATUS(status);
}

static void a_failed_start_gives_only_advice_that_can_work(void **state)
{
    static const struct failed_start rows[] = {
        {RAFT_VERSION, false, 2, false, 64, "the version of raftctl that wrote its data\n"},
        {RAFT_VERSION, true, 2, false, 64, "the version of raftctl that wrote its data\n"},
        {RAFT_CORRUPT, false, 2, false, 65, "empty; otherwise restore the cluster with raftnode"},
        {RAFT_FOREIGN, false, 2, false, 65, "raftnode: why\n"},
        {RAFT_IO, true, 2, false, 74, "raftnode: why\n"},
        {RAFT_CORRUPT, true, 0, false, 65, "move it away and start n4 empty"},
        {RAFT_CORRUPT, true, 2, false, 65, "replace n4 (without a majority, see --recover"},
        {RAFT_FOREIGN, true, 2, false, 65, "raftctl member replace n4"},
        {RAFT_CORRUPT, true, 1, false, 65, "data, or see --recover"}, /* It has no log. */
        {RAFT_CORRUPT, true, 2, true, 65, "raftnode: why\n"},
        {RAFT_OK, true, 2, false, RAFT_SHM_EXIT_INVARIANT, "error != RAFT_OK\n"}};
    char spec[TEMP_PATH_BYTES];
    char data[TEMP_PATH_BYTES];
    char output[64], marker[64], text[512];
    (void)state;
    write_spec(spec);
    temp_folder(data);
    (void)snprintf(output, sizeof output, "%s/output", data);
    (void)snprintf(marker, sizeof marker, "%s/commit_lost", data);
    for (failed_start = rows; failed_start < rows + COUNT(rows); failed_start++) {
        assert_true(!failed_start->has_lost_commit || close(creat(marker, 0600)) == 0);
        assert_int_equal(run_child(spec, data, output), failed_start->exit_code);
        assert_true(raft_file_read(output, text, sizeof text) > 0);
        check_part(text, failed_start->end);
        (void)unlink(marker);
    }
    assert_int_equal(unlink(output) | rmdir(data) | unlink(spec), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(
            a_failed_start_gives_only_advice_that_can_work), /* forks: before threads */
        cmocka_unit_test(each_option_sets_its_own_field),
        cmocka_unit_test(the_description_reaches_the_node),
        cmocka_unit_test(options_for_snapshots_take_precedence_over_the_file),
        cmocka_unit_test(only_a_fresh_founder_gets_the_id_of_the_supervisor),
        cmocka_unit_test(a_start_state_becomes_the_log_the_role_and_the_peers),
        cmocka_unit_test(a_copy_has_all_entries_the_commit_index_and_another_folder_id),
    };
    int failed = cmocka_run_group_tests(tests, nullptr, nullptr);
    close_parts(&parts);
    return failed;
}
