/* SPDX-License-Identifier: MIT
 *
 * What the rules of the installed recipes find in answers of servers that bin/test does not run.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/text.h"
#include "checkout.h"
#include "probe/field.h"
#include "spec/command.h"
#include "spec/confine.h"
#include "spec/recipe.h"
#include "spec/spec_file.h"
#include "spec/spec_reading.h"
#include "tree/tree.h"

#define CONNECTED "Connecting to 127.0.0.1:2181\n\nWATCHER::\n\nWatchedEvent state:SyncConnected\n"
#define STAT(length)                                                                               \
    "\ncZxid = 0x2\nctime = x\nmZxid = 0x2\nmtime = x\npZxid = 0x2\ncversion = 0\n"                \
    "dataVersion = 0\naclVersion = 0\nephemeralOwner = 0x0\ndataLength = " #length                 \
    "\nnumChildren = 0\n"

/* The response of NATS to /jsz?streams=1, up to the leader of the stream kv. n7 leads the metadata,
 * and n6 another stream. */
#define NATS_GROUP(leader)                                                                         \
    "{\"leader\": \"" leader "\", \"replicas\": [{\"name\": \"n5\", \"current\": true}]}"
#define NATS_KV                                                                                    \
    "{\"meta_cluster\": " NATS_GROUP("n7") ", \"stream_detail\": [{\"name\": \"kv2\", "            \
                                           "\"cluster\": " NATS_GROUP(                             \
                                               "n6") "}, {\"name\": \"kv\", \"created\": \"x\", "  \
                                                     "\"cluster\": {\"name\": \"raftctl\", "

#define BYTES(text) ((struct raft_span){text, sizeof text - 1})

/* The fields of MongoDB's responses to replSetGetStatus and hello that show the role in term 10. */
#define MONGODB_ROLE(state, committed_term, is_writable)                                           \
    BYTES("\x10myState\0" state "\0\0\0\x12term\0\n\0\0\0\0\0\0\0"                                 \
          "\x03lastCommittedOpTime\0\x1c\0\0\0\x11ts\0\1\0\0\0\1\0\0\0\x12t\0" committed_term      \
          "\0\0\0\0\0\0\0\0\x08isWritablePrimary\0" is_writable "\x08secondary\0\0")

/* The same for a member that is no primary, and has applied an entry of that term. */
#define MONGODB_IN_HELLO "\x02primary\0\x04\0\0\0h:1\0"
#define MONGODB_PRIMARY  "\x02stateStr\0\x08\0\0\0PRIMARY\0" MONGODB_IN_HELLO
#define MONGODB_MEMBER(state, applied_term, primary)                                               \
    BYTES("\x10myState\0" state "\0\0\0\x12term\0\n\0\0\0\0\0\0\0"                                 \
          "\x03"                                                                                   \
          "appliedOpTime\0\x1c\0\0\0\x11ts\0\1\0\0\0\1\0\0\0\x12t\0" applied_term                  \
          "\0\0\0\0\0\0\0\0\x08isWritablePrimary\0\0\x08secondary\0\1" primary)

static struct raft_spec spec;
static struct raft_recipe recipe;

/* Copies a recipe with another program in `run`: raftctl refuses one that is not installed. */
static void copy_without_server(const char *installed, int fd)
{
    FILE *from = fopen(installed, "re");
    char *line = nullptr;
    size_t room = 0;
    assert_non_null(from);
    while (getline(&line, &room, from) > 0) {
        bool is_run = strncmp(line, "run:", 4) == 0;
        assert_true(dprintf(fd, "%s", is_run ? "run: true {port} {all}\n" : line) > 0);
    }
    free(line);
    assert_int_equal(fclose(from), 0);
}

static void load(const char *installed)
{
    static struct raft_spec_file file;
    const struct raft_spec_options options = {.name = "x", .file = &file, .nodes = 3};
    char why[512];
    char path[32];
    int fd = memfd_create("recipe", MFD_CLOEXEC);
    copy_without_server(installed, fd);
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    if (raft_spec_load(path, &file, why, sizeof why) != RAFT_OK ||
        raft_spec_fill(&options, &spec, why, sizeof why) != RAFT_OK ||
        raft_recipe_read(&spec, path, &recipe, why, sizeof why) != RAFT_OK) {
        fail_msg("%s", why);
    }
    raft_spec_file_finish(&file);
    assert_int_equal(close(fd), 0);
}

static void expect_in_bytes(const char *rule, struct raft_span answer, const char *wanted)
{
    char why[256];
    struct raft_probe_field *field = raft_probe_field_make(rule, why, sizeof why);
    struct raft_probe_text text = {.bytes = answer};
    assert_non_null(field);
    char *value = raft_probe_field_read(field, &text);
    assert_string_equal(value != nullptr ? value : "(none)", wanted);
    free(value);
    raft_probe_field_free(&field);
}

static void expect_match(const char *rule, const char *answer, const char *wanted)
{
    expect_in_bytes(rule, (struct raft_span){answer, strlen(answer)}, wanted);
}

static void expect_get(enum raft_recipe_rule rule, const char *answer, const char *wanted)
{
    expect_match(recipe.get.rules[rule], answer, wanted);
}

static void the_leader_of_nats_is_that_of_the_stream_kv(void **state)
{
    (void)state;
    load(CHECKOUT "/clusters/recipes/nats.yaml");
    const char *rule = recipe.probes[1].rules[RAFT_RECIPE_LEADER];
    expect_match(rule, NATS_KV "\"leader\": \"n2\"}}]}", "n2");
    expect_match(
        rule, NATS_KV "\"replicas\": []}}, {\"name\": \"x\", \"cluster\": " NATS_GROUP("n4"), "");
}

static void the_commit_index_of_nats_is_the_last_message_of_kv(void **state)
{
    (void)state;
    load(CHECKOUT "/clusters/recipes/nats.yaml");
    expect_match(recipe.probes[1].rules[RAFT_RECIPE_COMMIT],
                 NATS_KV "\"leader\": \"n2\"},\n\"state\": {\"last_seq\": 9}}, "
                         "{\"name\": \"x\", \"state\": {\"last_seq\": 4}}]}",
                 "9");
}

static void zookeeper_gives_the_whole_value_or_none(void **state)
{
    (void)state;
    load(CHECKOUT "/clusters/recipes/zookeeper.yaml");
    expect_get(RAFT_RECIPE_VALUE, CONNECTED "blue" STAT(4), "blue");
    expect_get(RAFT_RECIPE_VALUE, CONNECTED "a\ncZxid = 1\nb" STAT(13), "a\ncZxid = 1\nb");
    expect_get(RAFT_RECIPE_VALUE, CONNECTED "null" STAT(4), "null");
    expect_get(RAFT_RECIPE_VALUE, CONNECTED "null" STAT(0), "");
    expect_get(RAFT_RECIPE_VALUE, CONNECTED "WATCHER::\n\nx\ny" STAT(14), "(none)");
    expect_get(RAFT_RECIPE_VALUE, CONNECTED "a\xef\xbf\xbd" STAT(2), "(none)");
}

static void a_value_of_zookeeper_cannot_hide_its_key(void **state)
{
    (void)state;
    load(CHECKOUT "/clusters/recipes/zookeeper.yaml");
    expect_get(RAFT_RECIPE_MISSING, CONNECTED "Node does not exist" STAT(19), "(none)");
    expect_get(RAFT_RECIPE_MISSING, CONNECTED "Node does not exist: /a\n",
               CONNECTED "Node does not exist");
}

static void a_voter_of_nats_without_a_name_still_counts(void **state)
{
    static const char answer[] = NATS_KV
        "\"leader\": \"n1\", \"replicas\": ["
        "{\"name\": \"n2\", \"current\": true},"
        "{\"name\": \"Server name unknown at this time (peerID: x)\", \"current\": false}]}}";
    struct raft_buffer voters = {};
    struct raft_probe_text text = {.bytes = {answer, strlen(answer)}};
    char why[256];
    (void)state;
    load(CHECKOUT "/clusters/recipes/nats.yaml");
    struct raft_probe_field *field =
        raft_probe_field_make(recipe.probes[1].rules[RAFT_RECIPE_VOTERS], why, sizeof why);
    assert_true(raft_probe_field_collect(field, &text, &voters));
    assert_int_equal(voters.bytes, sizeof "n1\0n2\0unknown");
    assert_memory_equal(voters.data, "n1\0n2\0unknown", voters.bytes);
    free(voters.data);
    raft_probe_field_free(&field);
}

static void zookeeper_gives_a_value_of_one_megabyte(void **state)
{
    static char value[1000001];
    static char answer[sizeof value + 400];
    (void)state;
    for (size_t i = 0; i + 1 < sizeof value; i++) {
        value[i] = i % 1000 == 500 ? '\n' : 'x';
    }
    (void)snprintf(answer, sizeof answer, CONNECTED "%s" STAT(1000000), value);
    load(CHECKOUT "/clusters/recipes/zookeeper.yaml");
    expect_get(RAFT_RECIPE_VALUE, answer, value);
}

static void the_peers_of_a_follower_of_nats_are_not_the_voters(void **state)
{
    static const char *const leaders[] = {"\"leader\": \"n1\",", ""};
    struct raft_buffer voters = {};
    char answer[512];
    char why[256];
    (void)state;
    load(CHECKOUT "/clusters/recipes/nats.yaml");
    struct raft_probe_field *field =
        raft_probe_field_make(recipe.probes[1].rules[RAFT_RECIPE_VOTERS], why, sizeof why);
    for (size_t i = 0; i < 2; i++) {
        (void)snprintf(answer, sizeof answer,
                       NATS_KV "%s \"replicas\": ["
                               "{\"name\": \"n3\", \"current\": true},"
                               "{\"name\": \"n1\", \"current\": true}]}}",
                       leaders[i]);
        struct raft_probe_text text = {.bytes = {answer, strlen(answer)}};
        assert_true(raft_probe_field_collect(field, &text, &voters));
        assert_int_equal(voters.bytes, 0);
    }
    raft_probe_field_free(&field);
}

static void mongodb_leads_once_it_has_committed_in_its_term(void **state)
{
    (void)state;
    load(CHECKOUT "/clusters/recipes/mongodb.yaml");
    const char *rule = recipe.probes[0].rules[RAFT_RECIPE_ROLE];
    expect_in_bytes(rule, MONGODB_ROLE("\1", "\n", "\1"), "isWritablePrimary");
    expect_in_bytes(rule, MONGODB_ROLE("\2", "\n", "\0"), "secondary");

    /* It has won an election, but cannot commit writes yet. */
    expect_in_bytes(rule, MONGODB_ROLE("\1", "\t", "\0"), "secondary");
    expect_in_bytes(rule, MONGODB_ROLE("\1", "\t", "\1"), "secondary");

    /* It was elected between the responses, so the term in the first one is not its own. */
    expect_in_bytes(rule, MONGODB_ROLE("\2", "\n", "\1"), "secondary");
}

static void a_member_of_mongodb_follows_only_after_its_rollback(void **state)
{
    (void)state;
    load(CHECKOUT "/clusters/recipes/mongodb.yaml");
    const char *rule = recipe.probes[0].rules[RAFT_RECIPE_ROLE];
    expect_in_bytes(rule, MONGODB_MEMBER("\2", "\n", MONGODB_PRIMARY), "secondary");

    /* It has stepped down, and has not noticed yet that its log differs. */
    expect_in_bytes(rule, MONGODB_MEMBER("\2", "\t", MONGODB_PRIMARY), "(none)");

    /* It has learned of the primary between the responses, so the term is the old one. */
    expect_in_bytes(rule, MONGODB_MEMBER("\2", "\n", MONGODB_IN_HELLO), "(none)");

    /* These are the states ROLLBACK and RECOVERING. */
    expect_in_bytes(rule, MONGODB_MEMBER("\t", "\t", MONGODB_PRIMARY), "(none)");
    expect_in_bytes(rule, MONGODB_MEMBER("\3", "\n", ""), "(none)");

    /* During an election, no member has an entry of the new term. */
    expect_in_bytes(rule, MONGODB_MEMBER("\2", "\t", ""), "secondary");
}

static void a_step_down_of_mongodb_is_judged_by_its_first_response(void **state)
{
    (void)state;
    load(CHECKOUT "/clusters/recipes/mongodb.yaml");
    const char *rule = recipe.transfer.rules[RAFT_RECIPE_OK];
    expect_in_bytes(rule, BYTES("\1ok\0\0\0\0\0\0\0\0\0\1ok\0\0\0\0\0\0\0\xf0\x3f"), "(none)");

    char why[256];
    struct raft_probe_field *field = raft_probe_field_make(rule, why, sizeof why);
    struct raft_probe_text text = {.bytes = BYTES("\1ok\0\0\0\0\0\0\0\xf0\x3f\1ok\0")};
    assert_true(raft_probe_field_holds(field, &text));
    raft_probe_field_free(&field);
}

static void rabbitmq_lists_a_queue_of_the_largest_response(void **state)
{
    enum { MESSAGES = 9000 };
    struct raft_buffer answer = {0};
    (void)state;
    for (int i = 0; i < MESSAGES; i++) {
        char message[256];
        int bytes = snprintf(message, sizeof message,
                             "%c{\"payload_bytes\":9,\"redelivered\":true,\"exchange\":\"\","
                             "\"routing_key\":\"jobs\",\"message_count\":%d,\"properties\":{"
                             "\"delivery_mode\":2,\"headers\":{\"x-delivery-count\":1}},"
                             "\"payload\":\"%09d\",\"payload_encoding\":\"string\"}",
                             i == 0 ? '[' : ',', MESSAGES - 1 - i, i);
        raft_buffer_add(&answer, message, (size_t)bytes);
    }
    raft_buffer_add(&answer, "]", 1);

    char why[256];
    load(CHECKOUT "/clusters/recipes/rabbitmq.yaml");
    struct raft_probe_field *ok =
        raft_probe_field_make(recipe.list.rules[RAFT_RECIPE_OK], why, sizeof why);
    struct raft_probe_field *value =
        raft_probe_field_make(recipe.list.rules[RAFT_RECIPE_VALUE], why, sizeof why);
    struct raft_probe_text text = {.bytes = {answer.data, answer.bytes}};
    struct raft_buffer values = {0};
    assert_true(raft_probe_field_holds(ok, &text));
    assert_true(raft_probe_field_collect(value, &text, &values));
    assert_int_equal(values.bytes, MESSAGES * sizeof "123456789");

    /* A response that was cut off lacks the last message. */
    text.bytes.bytes /= 2;
    assert_false(raft_probe_field_holds(ok, &text));
    assert_false(text.has_hit_limit);

    raft_probe_field_free(&ok);
    raft_probe_field_free(&value);
    free(values.data);
    free(answer.data);
}

static void nomad_has_no_commit_index_right_after_a_restart(void **state)
{
    (void)state;
    load(CHECKOUT "/clusters/recipes/nomad.yaml");
    const char *rule = recipe.probes[0].rules[RAFT_RECIPE_COMMIT];
    expect_match(rule, "{\"stats\":{\"raft\":{\"commit_index\":\"10\"}}}", "10");
    expect_match(rule, "{\"stats\":{\"raft\":{\"commit_index\":\"0\"}}}", "(none)");
}

/* Each of these variables leads the server's client, or that of a fork, to another server. */
static void the_steps_get_credentials_but_no_address(void **state)
{
    static const struct {
        const char *recipe;
        const char *dropped[4];
        const char *passed;
    } cases[] = {
        {"etcd",
         {"ETCDCTL_DISCOVERY_SRV=x", "ETCDCTL_CACERT=x", "ETCD_WAL_DIR=~/x"},
         "ETCDCTL_USER=x"},
        {"etcd-tls",
         {"ETCDCTL_DISCOVERY_SRV=x", "ETCDCTL_USER=x", "ETCD_DATA_DIR=/x"},
         "ETCD_DATA_DIR=data"},
        {"consul", {"CONSUL_HTTP_SSL=1", "CONSUL_CACERT=x", "HTTP_PROXY=x"}, "CONSUL_HTTP_TOKEN=x"},
        {"vault", {"BAO_ADDR=x", "BAO_TOKEN=x", "VAULT_AGENT_ADDR=x"}, "PATH=x"},
        {"mongodb", {"BASH_ENV=x"}, "MONGODB_WRITE_CONCERN=1"},
        {"zookeeper", {"CLASSPATH=x"}, "JAVA_HOME=x"}};
    (void)state;

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char path[PATH_MAX];
        (void)snprintf(path, sizeof path, CHECKOUT "/clusters/recipes/%s.yaml", cases[i].recipe);
        load(path);

        assert_true(raft_recipe_passes_to_step(&recipe, cases[i].passed));
        for (const char *const *variable = cases[i].dropped; *variable != nullptr; variable++) {
            assert_false(raft_recipe_passes_to_step(&recipe, *variable));
        }
    }
}

static void etcd_has_one_basis_until_its_first_compaction(void **state)
{
    (void)state;
    load(CHECKOUT "/clusters/recipes/etcd.yaml");
    const char *rule = recipe.hash.rules[RAFT_RECIPE_BASIS];
    expect_match(rule, "{\"hash\":7,\"compact_revision\":-1}", "");
    expect_match(rule, "{\"hash\":7}", "");
    expect_match(rule, "{\"hash\":7,\"compact_revision\":10}", "10");
}

/* Returns a value as one text, in which HTTPS and its full URLs are written as in the plain recipe.
 */
static void flatten(const struct raft_tree *top, char *text, size_t bytes)
{
    text[0] = 0;
    for (const struct raft_tree *at = top; at != nullptr; at = raft_recipe_find_next(at, top)) {
        raft_text_append(text, bytes, "%s: ", at->key != nullptr ? at->key : "");
        for (const char *letter = at->text; *letter != 0; letter++) {
            if (raft_text_starts_with(letter, "POST https://{host}:")) {
                raft_text_append(text, bytes, "POST ");
                letter += strlen("POST https://{host}:");
            } else if (raft_text_starts_with(letter, "https://")) {
                raft_text_append(text, bytes, "http");
                letter += strlen("https");
            }
            raft_text_append(text, bytes, "%c", *letter);
        }
    }
}

static void both_recipes_of_etcd_have_the_same_steps(void **state)
{
    static const char own[] = "run package step_env refuse login files before_start client_env "
                              "setup tls";
    struct raft_tree *roots[2];
    char why[256];
    (void)state;
    assert_int_equal(
        raft_tree_read(CHECKOUT "/clusters/recipes/etcd.yaml", &roots[0], why, sizeof why),
        RAFT_OK);
    assert_int_equal(
        raft_tree_read(CHECKOUT "/clusters/recipes/etcd-tls.yaml", &roots[1], why, sizeof why),
        RAFT_OK);

    for (int i = 0; i < 2; i++) {
        for (const struct raft_tree *at = roots[i]->first; at != nullptr; at = at->next) {
            char texts[2][4096];
            if (!raft_command_lists(own, at->key)) {
                flatten(at, texts[0], sizeof texts[0]);
                flatten(raft_tree_find(roots[1 - i], at->key), texts[1], sizeof texts[1]);
                assert_string_equal(texts[0], texts[1]);
            }
        }
    }

    raft_tree_free(&roots[0]);
    raft_tree_free(&roots[1]);
}

/* Gives the cluster the real command of a recipe. FILE in the arguments holds the settings. */
static void expect_confined(const char *name, const char *arguments, const char *settings,
                            const char *refused)
{
    char path[PATH_MAX];
    char why[512] = "";
    struct raft_tree *root = nullptr;
    (void)snprintf(path, sizeof path, CHECKOUT "/clusters/recipes/%s.yaml", name);
    load(path);
    assert_int_equal(raft_tree_read(path, &root, why, sizeof why), RAFT_OK);
    (void)snprintf(spec.program, sizeof spec.program, "%s", raft_tree_find(root, "run")->text);
    raft_tree_free(&root);

    int fd = memfd_create("settings", MFD_CLOEXEC);
    assert_true(dprintf(fd, "%s\n", settings) > 0);
    const char *file = strstr(arguments, "FILE");
    (void)snprintf(spec.nodes[0].arguments, RAFT_SPEC_OWN_BYTES, "%s", arguments);
    if (file != nullptr) {
        (void)snprintf(spec.nodes[0].arguments + (file - arguments), 32, "/proc/self/fd/%d", fd);
    }

    bool is_refused = raft_confine_check(&spec, &spec.nodes[0], why, sizeof why) != RAFT_OK;
    if (is_refused != (refused != nullptr) || (is_refused && strstr(why, refused) == nullptr)) {
        fail_msg("%s %s with %s: %s", name, arguments, settings, is_refused ? why : "accepted");
    }
    assert_int_equal(close(fd), 0);
}

static void arguments_that_lead_outside_the_cluster_are_refused(void **state)
{
    static const char *const cases[][4] = {
        {"etcd", "-config-file=member.yml", "", "-config-file"},
        {"etcd", "--data-dir /var/lib/etcd --data-dir here", "", "--data-dir"},
        {"etcd-tls", "--wal-dir={folder}/../n2", "", "--wal-dir"},
        {"etcd", "--initial-cluster {all},a=http://127.0.0.1:2380", "", "--initial-cluster"},
        {"consul", "-retry-join 127.0.0.1", "", "-retry-join"},
        {"consul", "-config-file FILE", "{\"a\": \"b #c\", \"Retry_Join\": [\"x\"]}", "Retry_Join"},
        {"consul", "-hcl 'ui = true ports { http = 8500 }'", "", "ports"},
        {"consul", "-hcl 'data_dir=\"/opt/consul\"'", "", "data_dir"},
        {"consul", "-config-file FILE", "{\"watches\": [{}]}", "watches"},
        {"etcd", "--log-outputs stderr,/var/log/etcd.log", "", "--log-outputs"},
        {"etcd", "--log-outputs file:///var/log/etcd.log", "", "relative name"},
        {"zookeeper", "-Dorg.slf4j.simpleLogger.logFile=/var/log/zookeeper.log", "", "logFile"},
        {"zookeeper", "-Xlog:gc*:file=/var/log/gc.log:time", "", "-Xlog"},
        {"zookeeper", "-Xloggc:/var/log/gc.log -Xmx1g", "", "-Xlog"},
        {"nomad", "-config FILE", "log_file = \"/var/log/nomad.log\"", "log_file"},
        {"mongodb", "-f FILE", "net:\r\n  bindIpAll: true\r", ":2: "},
        {"nats", "--config=FILE", "\xef\xbb\xbfleafnodes {}", "leafnodes"},
        {"nats", "-c FILE", "cluster: {routes: [nats://a:1], advertise: b}", "advertise"},
        {"nats", "-c FILE", "jetstream {store_dir: $DATA}", "store_dir"},
        {"nats", "-c FILE", "include ./more.conf", "include"},
        {"nomad", "-config FILE", "data_dir = \"/opt/nomad\"", "data_dir"},
        {"nomad", "-dev", "", "-dev"},
        {"rabbitmq", "-ra wal_max_size_bytes 1 data_dir x", "", "data_dir"},
        {"vault", "-config=FILE", "storage \"consul\" {}", "storage"},
        {"zookeeper", "-Duser.dir=/var/lib/zookeeper", "", "-Duser.dir"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        expect_confined(cases[i][0], cases[i][1], cases[i][2], cases[i][3]);
    }
}

static void arguments_that_stay_inside_the_cluster_are_accepted(void **state)
{
    static const char *const cases[][3] = {
        {"etcd", "--data-dir {folder}/data --wal-dir= --log-outputs stderr,etcd.log", ""},
        {"etcd-tls", "--listen-client-urls https://127.0.0.1:{port2} --snapshot-count 5", ""},
        {"consul", "-config-file FILE", "ui = true\nacl { enabled = true } # ports {}"},
        {"mongodb", "--config FILE", "storage: {dbPath: /var/lib/mongodb}"},
        {"nats", "-D -c FILE", "jetstream { sync_interval: always }\n// gateway {}"},
        {"nats", "-c FILE", "server_tags: [gateway, leaf]\nserver_name: http\npid_file: n.pid"},
        {"nomad", "-log-level warn -config FILE", "server { num_schedulers = 1 }"},
        {"rabbitmq", "-ra wal_max_size_bytes 1", ""},
        {"vault", "-config FILE", "ui = true"},
        {"zookeeper", "-Xmx1g -Dzookeeper.snapCount=100 -Xlog:gc*:file=gc.log:time", ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        expect_confined(cases[i][0], cases[i][1], cases[i][2], nullptr);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(arguments_that_lead_outside_the_cluster_are_refused),
        cmocka_unit_test(arguments_that_stay_inside_the_cluster_are_accepted),
        cmocka_unit_test(the_steps_get_credentials_but_no_address),
        cmocka_unit_test(etcd_has_one_basis_until_its_first_compaction),
        cmocka_unit_test(both_recipes_of_etcd_have_the_same_steps),
        cmocka_unit_test(zookeeper_gives_the_whole_value_or_none),
        cmocka_unit_test(a_value_of_zookeeper_cannot_hide_its_key),
        cmocka_unit_test(the_leader_of_nats_is_that_of_the_stream_kv),
        cmocka_unit_test(the_commit_index_of_nats_is_the_last_message_of_kv),
        cmocka_unit_test(a_voter_of_nats_without_a_name_still_counts),
        cmocka_unit_test(zookeeper_gives_a_value_of_one_megabyte),
        cmocka_unit_test(mongodb_leads_once_it_has_committed_in_its_term),
        cmocka_unit_test(a_member_of_mongodb_follows_only_after_its_rollback),
        cmocka_unit_test(a_step_down_of_mongodb_is_judged_by_its_first_response),
        cmocka_unit_test(rabbitmq_lists_a_queue_of_the_largest_response),
        cmocka_unit_test(nomad_has_no_commit_index_right_after_a_restart),
        cmocka_unit_test(the_peers_of_a_follower_of_nats_are_not_the_voters),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
