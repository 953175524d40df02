/* SPDX-License-Identifier: MIT
 *
 * Recipes: their words, what a client's text becomes, their ports, and errors with their line.
 */
#include <fcntl.h>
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

#include "base/file.h"
#include "base/text.h"
#include "shm/node_kinds.h"
#include "spec/recipe.h"
#include "spec/recipe_rules.h"
#include "spec/spec_file.h"

static struct raft_spec_file file;
static struct raft_spec spec;
static struct raft_recipe recipe;
static struct raft_recipe_words words;
static char message[512];

static enum raft_error load(const char *text)
{
    char path[64];
    int fd = memfd_create("recipe", MFD_CLOEXEC);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    raft_spec_file_finish(&file);
    enum raft_error error = raft_spec_load_hosts(path, &file, message, sizeof message);
    close(fd);
    return error;
}

/* Makes three nodes whose ports are 5001, 5002, 5003, 5101 ..; the words are those of n2. */
static void use(const char *text)
{
    const struct raft_spec_options options = {.name = "x", .file = &file};
    if (load(text) != RAFT_OK ||
        raft_spec_fill(&options, &spec, message, sizeof message) != RAFT_OK ||
        raft_recipe_read(&spec, "recipe", &recipe, message, sizeof message) != RAFT_OK) {
        fail_msg("%s", message);
    }
    for (uint32_t i = 0; i < spec.nodes_count; i++) {
        spec.nodes[i].server.ports[0] = (uint16_t)(5001 + i);
        spec.nodes[i].server.ports[1] = (uint16_t)(5101 + i);
    }
    words = (struct raft_recipe_words){&recipe, &spec, &spec.nodes[1], .folder = "/n2"};
}

static void expect_text(const char *text, const char *expected)
{
    char *result = raft_recipe_text(&words, text);
    assert_string_equal(result, expected);
    free(result);
}

static void words_are_replaced_and_other_braces_stay(void **state)
{
    (void)state;
    use("run: env\nnodes: [{id: 4}, {id: 7}]");
    expect_text("{id} {index} {count}", "7 1 2");
    use("run: env");
    expect_text("{id} {index} {count} {host}:{port} {port2} {folder}",
                "2 1 3 127.0.0.1:5002 5102 /n2");
    expect_text("{peers}", "127.0.0.1:5001,127.0.0.1:5003");
    expect_text("{shared_folder}/a {setup.a}", "/nodes-shared/a {setup.a}");
    expect_text("{\"a\":{id}} {} {print} ${port} {port {{id}} {",
                "{\"a\":2} {} {print} ${port} {port {2} {");
    use("each: n{id}={port2}\njoin: ;");
    expect_text("{all}", "n1=5101;n2=5102;n3=5103");
    use("nodes: [{host: a.example}, {host: '::1'}]\neach: '{host}'");
    expect_text("{all}", "a.example,[::1]");
    assert_string_equal(spec.nodes[0].endpoint.host, "127.0.0.1");
}

static void only_a_command_with_ports_makes_a_recipe(void **state)
{
    (void)state;
    use("program: env {id} ${port} print({peers})");
    assert_string_equal(spec.recipe, "");
    use("program: env --peers={peers}");
    assert_string_equal(spec.recipe, "{}");
    use("program: env --port={port}");
    assert_string_equal(spec.recipe, "{}");
}

/* Returns the request of a put as "URL|data" or "|argument|argument"; "refused" if there is none.
 */
static const char *put(const char *step, const char *value)
{
    static char text[512];
    struct raft_recipe_request request;
    snprintf(text, sizeof text, "put: {%s, ok: x}", step);
    use(text);
    words.key = (struct raft_span){"k", 1};
    words.value = (struct raft_span){value, strlen(value)};
    bool is_made =
        raft_recipe_request(&words, &recipe.put, &request, message, sizeof message) == RAFT_OK;
    snprintf(text, sizeof text, "%s", recipe.put.source == RAFT_RECIPE_HTTP ? request.target : "");
    for (size_t i = 0; i < request.command.count; i++) {
        raft_text_append(text, sizeof text, "|%s", request.command.words[i]);
    }
    if (request.data != nullptr) {
        raft_text_append(text, sizeof text, "|%s", request.data);
    }
    raft_recipe_request_finish(&request);
    return is_made ? text : "refused";
}

#define URL   "http://127.0.0.1:5002/"
#define NASTY "a \"b\\\r\n{id}&;"

static void the_text_of_a_client_stays_one_value(void **state)
{
    static const char *const cases[][3] = {
        {"http: 'PUT {port}/{key}/{value}'", NASTY, URL "k/a%20%22b%5C%0D%0A%7Bid%7D%26%3B"},
        {"http: 'PUT {port}/{value}'", "..", "refused"},
        {"http: 'PUT {port}/{value}'", "a/../b", "refused"},
        {"http: 'PUT {port}/{value}'", "a/..", "refused"},
        {"session: 'a {id}', send: '{key} {value}'", "v", "|a|2|k v\n"},
        {"session: a, send: \"{value_bytes} {value}\\n\"", "a b", "|a|3 a b\n"},
        {"session: a, send: '{value_bytes} {value}'", "a\nb", "refused"},
        {"session: a, send: '{value_bytes} {value}'", "a\rb", "refused"},
        {"session: a, send: '[\"{value}\"]'", "a\nb", "|a|[\"a\\u000ab\"]\n"},
        {"http: 'PUT http://a/{value}'", "b", "http://a/b"},
        {"http: 'PUT {port}/?v={value64}'", "\xfb\xff", URL "?v=%2B%2F8%3D"},
        {"http: 'PUT {port}/', body: '{value}'", NASTY, URL "|" NASTY},
        {"http: 'PUT {port}/', body: 'k={key}&v={value}'", "a&b=c", URL "|k=k&v=a%26b%3Dc"},
        {"http: 'PUT {port}/', body: '{\"\\\"\":\"{value}\"}'", NASTY,
         URL "|{\"\\\"\":\"a \\u0022b\\u005c\\u000d\\u000a{id}&;\"}"},
        {"http: 'PUT {port}/', body: '[\"{value}\"]'", "\xff", "refused"},
        {"http: 'PUT {port}/', body: '[{value}]'", "12", URL "|[12]"},
        {"http: 'PUT {port}/', body: '[{value}]'", "1,2", "refused"},
        {"http: 'PUT {port}/', body: '[{value}]'", "012", "refused"},
        {"http: 'PUT {port}/', body: 'set {key} {value}'", "a b", "refused"},
        {"tcp: '{port}', send: 'set {key} {value};'", "a-1", "|set k a-1;"},
        {"tcp: '{port}', send: 'set {key} {value};'", "a\nquit", "refused"},
        {"tcp: '{port}', send: 'set {key} {value};'", "", "refused"},
        {"tcp: '{port}', send: '{bytes}:{body}', body: '{value}'", "a\nb", "|3:a\nb"},
        {"tcp: '{port}', send: 'set {body};', body: '{value}'", "a\nb", "refused"},
        {"tcp: '{port}', send: '${key_bytes} {key} ${value_bytes} {value}'", "a\r\n",
         "|$1 k $3 a\r\n"},
        {"tcp: '{port}', send: '{value_bytes}:{value}'", "", "|0:"},
        {"tcp: '{port}', send: '{key_bytes}:{key} {value}'", "a\nb", "refused"},
        {"command: 'echo ${value_bytes} {value}'", "a", "|echo|${value_bytes}|a"},
        {"grpc: '{port}/S/M', body: '[{request_number},\"{value}\"]'", "\"", "|[1,\"\\u0022\"]"},
        {"command: 'sh -c \"echo {value}\" {key}'", "a.1", "|sh|-c|echo a.1|k"},
        {"command: 'sh -c \"echo {value}\"'", "$(id)", "refused"},
        {"command: \"t\\n{value} \\\\\\n {key}\\n\"", "v", "|t|v|k"},
        {"command: 'echo {value}'", "a b", "refused"},
        {"tcp: '{port}', send: \"x\\r\\nSUB r 1\\r\\nPUB k r {value}\"", "a", "refused"},
        {"command: 'echo {value}'", "--help", "refused"},
        {"command: 'curl -d {value}'", "@secret", "refused"},
        {"command: 'cat data/{value}'", "../key", "refused"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_string_equal(put(cases[i][0], cases[i][1]), cases[i][2]);
    }
}

static void a_send_text_holds_any_byte(void **state)
{
    static const char sent[] = "\xff\x80\0\0k$\0{\0\xc3\xbf{hex:00}\0";
    struct raft_recipe_request request;
    (void)state;
    use("get: {tcp: 80, send: \"{hex:fF 80}\\0\\x00{key}$\\0{\\0\\xff{body}\\0\", value: x,\n"
        "  body: '{hex:00}'}\n");
    assert_non_null(strstr(file.notices, "get.send: a character from \\x80 to \\xff"));
    assert_non_null(strstr(file.notices, "get.body: {hex:...} stands for bytes only in send"));

    words.key = (struct raft_span){"k", 1};
    assert_int_equal(raft_recipe_request(&words, &recipe.get, &request, message, 512), RAFT_OK);
    assert_int_equal(request.data_bytes, sizeof sent - 1);
    assert_memory_equal(request.data, sent, sizeof sent - 1);
    raft_recipe_request_finish(&request);
}

static void the_braces_of_a_regular_expression_are_no_words(void **state)
{
    static const char rule[] = "\\w{8}a{1,2}[^{}]\\{key}(?<id>a)\\k{id}\\p{Lu}\\Q{value}\\E{\"a\"}";
    char text[256];
    bool is_path;
    (void)state;
    snprintf(text, sizeof text,
             "probe: {file: log, role: '%s'}\nsetup: {command: a, ok: 'a{{count}}'}", rule);
    use(text);
    assert_string_equal(file.notices, "");
    assert_null(raft_recipe_fill_rule(&words, rule, &is_path));

    use("put: {command: 'a {key} {value}', ok: '{vaule}'}");
    assert_non_null(strstr(file.notices, "did you mean {value}?"));
}

static void a_request_has_one_random_word_and_the_next_has_another(void **state)
{
    static const char step[] = "tcp: '{port}', send: '{random} {random} {value}'";
    char first[64];
    (void)state;
    snprintf(first, sizeof first, "%s", put(step, "v"));
    assert_int_equal(strspn(first + 1, "0123456789abcdef"), 16);
    assert_memory_equal(first + 1, first + 18, 16);
    assert_string_not_equal(put(step, "v"), first);
}

static void a_start_writes_missing_files_and_makes_the_command(void **state)
{
    char folder[] = "/tmp/test recipe.XXXXXX";
    char path[64];
    char text[128];
    char *line = nullptr;
    (void)state;
    use("run: env ./d/f {peers} x={peers}\neach: -p {id}\njoin: ' '\nfiles: {d/f: '{id}'}");
    memset(spec.nodes[1].server.ports, 0, sizeof spec.nodes[1].server.ports);
    words.folder = mkdtemp(folder);
    assert_int_equal(raft_recipe_prepare(&words, &line, message, sizeof message), RAFT_OK);
    snprintf(text, sizeof text, "env '%s/d/f' -p 1 -p 3 'x=-p 1 -p 3'", folder);
    assert_string_equal(line, text);
    free(line);
    snprintf(path, sizeof path, "%s/d/f", folder);
    assert_int_equal(raft_file_read(path, text, sizeof text), 1);
    assert_string_equal(text, "2");
    assert_true(raft_file_replace(path, (struct raft_span){"own", 3}, 0));
    assert_int_equal(raft_recipe_prepare(&words, &line, message, sizeof message), RAFT_OK);
    free(line);
    assert_int_equal(raft_file_read(path, text, sizeof text), 3);
    assert_int_equal(unlink(path), 0);
    *strrchr(path, '/') = 0;
    assert_int_equal(rmdir(path), 0);
    assert_int_equal(rmdir(folder), 0);
}

static enum raft_error make(const char *text, uint16_t base_port)
{
    const struct raft_spec_options options = {.name = "x", .file = &file, .base_port = base_port};
    assert_int_equal(load(text), RAFT_OK);
    return raft_spec_make(&options, &spec, message, sizeof message);
}

/* Without run no port of a server is bound, so fixed ones can be tested. */
static void ports_are_given_or_chosen(void **state)
{
    const uint16_t *ports = spec.nodes[1].server.ports;
    (void)state;
    assert_int_equal(make("base_port: [5001, 8001]\nclient: '{port3}'", 0), RAFT_OK);
    assert_memory_equal(ports, ((uint16_t[]){5002, 8002, 8102, 0}), 4 * sizeof *ports);
    assert_int_equal(make("nodes: [{}, {port2: 9}]\nclient: '{port2}'", 6001), RAFT_OK);
    assert_memory_equal(ports, ((uint16_t[]){6002, 9, 0}), 3 * sizeof *ports);
    assert_int_equal(make("run: env {port2}", 0), RAFT_OK);
    assert_true(ports[0] != 0 && ports[1] != 0 && ports[0] != ports[1] && ports[2] == 0);
    assert_int_equal(make("base_port: [1, 2, 3, 4, 5, 6]\nclient: '{port6}'", 0), RAFT_OK);
    assert_int_equal(ports[5], 7);
    assert_int_equal(make("run: env {port2}\nnodes: [{port: 7, port2: 7}]", 0), RAFT_INVALID);
    assert_string_equal(message, "n1: port 7 is given twice");
    assert_int_equal(
        make("run: env\nnodes: [{host: 127.0.7.1, port: 7007}, {host: 127.0.7.2, port: 7007}]", 0),
        RAFT_OK);
    assert_int_equal(make("base_port: 65500\nclient: '{port2}'", 0), RAFT_INVALID);
    assert_string_equal(message, "n1: {port2} is above 65535");
    assert_int_equal(make("base_port: 65533\nclient: a", 0), RAFT_OK);
    assert_int_equal(make("base_port: 65534\nclient: a", 0), RAFT_INVALID);
    assert_int_equal(make("base_port: [5001, 8001]\nclient: '{port2}'", 6001), RAFT_OK);
    assert_memory_equal(ports, ((uint16_t[]){6002, 6102, 0}), 3 * sizeof *ports);
    assert_int_equal(raft_spec_base_port(&spec), 6001);
    assert_int_equal(make("client: '{port}'", 0), RAFT_INVALID);
    assert_string_equal(message, "n1: {port} is not set; specify it in nodes, or set base_port");
    assert_int_equal(
        make("nodes: [{port: 7, port3: 8}, {port: 9, port3: 10}]\nclient: '{port3}'", 0), RAFT_OK);
    assert_memory_equal(ports, ((uint16_t[]){9, 0, 10}), 3 * sizeof *ports);
    assert_int_equal(make("nodes: [{port: 7}]\nclient: '{port3}'", 0), RAFT_INVALID);
    assert_string_equal(message, "n1: {port3} is not set; specify it in nodes, or set base_port");
}

/* A file that takes writes but does not grow makes the counter give the same port each time. It is
 * held open, so that it keeps its inode number. */
static void a_lack_of_free_ports_names_no_port(void **state)
{
    int fd = open("/proc/self/comm", O_RDONLY | O_CLOEXEC);
    (void)state;
    assert_int_equal(setenv("RAFTCTL_PORT_COUNTER", "/proc/self/comm", 1), 0);
    assert_int_equal(make("run: env {port}", 0), RAFT_BUSY);
    assert_string_equal(message + 2, ": no free port was found for {port}");
    assert_int_equal(unsetenv("RAFTCTL_PORT_COUNTER") | close(fd), 0);
}

static void the_way_of_saving_does_not_change_a_recipe(void **state)
{
    static const char *const texts[] = {
        "\xef\xbb\xbfrun:\tenv {port}\r\n# note\r\n\r\nfiles:\r\n  a: |\r\n    x\r\n    "
        "y\r\nradix: 16 \r\n",
        "{\"run\": \"env {port}\", \"files\": {\"a\": \"x\\ny\\n\"}, \"radix\": 16}",
    };
    (void)state;
    use("run: env {port}\nfiles: {a: \"x\\ny\\n\"}\nradix: 16\n");
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        assert_int_equal(load(texts[i]), RAFT_OK);
        assert_int_equal(file.digest, spec.file);
    }
    assert_int_equal(load("run: env {port}\nfiles: {a: x}\nradix: 16\n"), RAFT_OK);
    assert_true(raft_spec_file_differs(&file, &spec, message, sizeof message));
}

static const char *const errors[][2] = {
    {"run: env {prot}", ":3: run: unknown placeholder {prot}; did you mean {port}?"},
    {"run: env {PORT}", ":3: run: unknown placeholder {PORT}; did you mean {port}?"},
    {"run: env {key}", ":3: run: {key} cannot be used here, only in put, get and cas"},
    {"run: env\nprogram: env", ":4: program: set either run or program, not both"},
    {"run: no-such-server\npackage: get it",
     ":3: run: cannot find the program \"no-such-server\"; install it: get it"},
    {"run: env /usr/no.jar:b\npackage: get it",
     ":3: run: file /usr/no.jar does not exist; install it: get it"},
    {"remove: {command: r, ok: x}", ":3: remove: this field requires a probe with a voters rule"},
    {"probe: {file: log, learners: x}", ":3: probe.learners: this rule requires a voters rule"},
    {"add: {command: 'a {member.name}', ok: x}",
     ":3: add.command: unknown placeholder {member.name}"},
    {"probes: []", ":3: probes: unknown field; did you mean probe?"},
    {"each: {host}", ":3: each: expected a string of 1 to 1023 bytes (in quotes if it begins"},
    {"each: '{all}'", ":3: each: {all} cannot be used here"},
    {"probe:\n  - {file: log, role: x}\n  - file: log\n    trem: x",
     ":6: probe[1].trem: unknown field; did you mean term?"},
    {"like: etcd", ":3: like: this is an option, not a field"},
    {"probe: {role: x}",
     ":3: probe: expected exactly one of http, grpc, netrpc, tcp, command, session and file"},
    {"probe: {file: log, tcp: 1, role: x}", ":3: probe: expected exactly one of"},
    {"probe: {file: log}", ":3: probe: role, term, leader or commit is missing"},
    {"probe: {http: /status, role: x}", ":3: probe.http: expected a method, a port and a path"},
    {"probe: {http: GET /status, role: x}", ":3: probe.http: expected a method, a port and a"},
    {"probe: {command: \"a '\", role: x}", ":3: probe.command: the quote ' is not closed"},
    {"get: {tcp: '{port}', ok: x}", ":3: get: value is missing"},
    {"put: {http: GET 80/, send: x, ok: x}", ":3: put.send: this field requires tcp"},
    {"put: {tcp: 80, send: '{vaule}', ok: x}", ":3: put.send: unknown placeholder {vaule}"},
    {"cas: {command: 'a {value}', ok: '{old}'}",
     ":3: cas: the request does not send the expected value"},
    {"put: {command: 'a ${value}', ok: x}", ":3: put: the request does not send the value"},
    {"put: {tcp: 80, send: a, body: '{value}', ok: x}", ":3: put.body: the body is never sent"},
    {"put: {command: 'a {value}', ok: x, base64: true}",
     ":3: put.base64: only get supports this field"},
    {"put: {command: 'a {value}', ok: x, differs: y}",
     ":3: put.differs: only cas supports this field"},
    {"get: {command: a, value: x, ok: y}",
     ":3: get.ok: only put, cas, list and setup support this field"},
    {"setup: {command: a, ok: x, refused: y}", ":3: setup.refused: only put, get, cas and list"},
    {"files: {../a: x}",
     ":3: files.../a: expected a name of at most 255 bytes that does not contain .."},
    {"files: {'a{key}': x}", ":3: files.a{key}: {key} cannot be used here"},
    {"roles: {boss: laeder}", ":3: roles.boss: expected leader, follower or candidate"},
    {"probe: {tcp: 80, send: '{hex:0 0}', role: x}", ":3: probe.send: expected pairs of"},
    {"probe: {tcp: 80, send: '{hex:0xff}', role: x}", ":3: probe.send: expected pairs of"},
    {"put: {session: 'a {key}', send: '{value}', ok: x}", ":3: put.session: the program serves"},
    {"probe: {session: 'a {request_number}', send: a, role: x}", ":3: probe.session: the program"},
    {"probe: {tcp: 80, numbers: big-endian, term: .a}", ":3: probe.term: a JSON path cannot"},
    {"probe: {session: a, role: x}", ":3: probe: send is missing"},
    {"probe: {session: a, send: \"a\\nb\", role: x}", ":3: probe.send: the request of a session"},
    {"probe: {file: log, role: 'n{id} (.*)'}", ":3: probe.role: {id} cannot be used in this rule"},
    {"get: {command: 'a {key}', value: '{value}'}", ":3: get.value: {value} cannot be used in"},
    {"get: {tcp: 80, send: '{key}', until: '{random}', value: x}", ":3: get.until: {random} can"},
    {"setup: {command: a, ok: '{key}'}", ":3: setup.ok: {key} cannot be used in this rule"},
    {"setup: {command: a, ok: x, keep: {a: '{port}'}}", ":3: setup.keep.a: {port} cannot be"},
    {"transfer: {command: a, ok: 'n{to.id}'}", ":3: transfer.ok: {to.id} cannot be used in"},
    {"list: {command: a, value: x}", ":3: list: ok is missing"},
    {"list: {command: 'a {key}', value: x, ok: x}", ":3: list.command: {key} cannot be used"},
    {"list: {command: a, value: x, ok: x}", ":3: list: this step requires a put step"},
    {"list: {command: a, value: x, ok: x}\nput: {command: 'a {value}', ok: x}\n"
     "get: {command: 'a {key}', value: x}",
     ":3: list: chaos reads the writes back with either get or list"},
    {"helper: a {port}", ":3: helper: the helper belongs to no node"},
    {"helper: a 'b", ":3: helper: "},
    {"env: {A: '{helper_port}'}", ":3: env.A: {helper_port} requires the field helper"},
    {"probe: {tcp: host, role: x}", ":3: probe.tcp: expected a port"},
    {"probe: {command: a, body: b, role: x}",
     ":3: probe.body: this field requires http, grpc, netrpc or tcp"},
    {"probe: {command: a, until: b, role: x}", ":3: probe.until: this field requires tcp"},
    {"setup: {command: 'a {key}', ok: x}", ":3: setup.command: {key} cannot be used here"},
    {"get: {command: 'a {bytes}', value: x}", ":3: get.command: {bytes} cannot be used"},
    {"cas: {command: 'a {old}', ok: x}", ":3: cas: the request does not send the value"},
    {"files: {a: '{key}'}", ":3: files.a: {key} cannot be used here"},
    {"client: '{all}'", ":3: client: {all} cannot be used here"},
    {"base_port: [1, 2, 3, 4, 5, 6, 7]", ":3: base_port: expected a port"},
    {"get: {file: a, value: x}", ":3: get.file: unknown field"},
    {"get: {command: a, value: x, differs: y}", ":3: get.differs: only cas supports this field"},
    {"setup: {command: a, ok: x, missing: y}", ":3: setup.missing: only put, get and cas"},
    {"setup: [{command: a, ok: x}, {command: a, ok: x, missing: y}]", ":3: setup[1].missing: only"},
    {"after_start: {command: a}", ":3: after_start: ok is missing"},
    {"after_start: {command: a, ok: x, keep: {a: .a}}",
     ":3: after_start.keep: only allowed in setup"},
    {"put: {command: 'a {value}', ok: x, keep: {a: .a}}", ":3: put.keep: unknown field"},
    {"setup: {command: a, ok: x, keep: .a}", ":3: setup.keep: expected a map such as"},
    {"setup: {command: a, ok: x, keep: {../a: .a}}", "expected a name of at most 31 lowercase"},
    {"setup: [{command: a, ok: x, keep: {a: .a}}, {command: a, ok: x, keep: {a: .b}}]",
     ":3: setup[1].keep.a: an earlier step already uses this name"},
    {"headers: {A: '{setup.a}'}", ":3: headers.A: no setup step defines {setup.a}"},
    {"run: env {setup.a}\nsetup: {command: a, ok: x, keep: {a: .a}}",
     ":3: run: the server starts before setup"},
    {"files: {/a: x}", ":3: files./a: expected a name"},
    {"run: env\nnodes: [{host: '::1'}]", ":4: nodes[0]: the host must be an address from"},
    {"probe: {tcp: 80, digest: x}", ":3: probe.digest: this rule requires an applied rule"},
    {"probe: {file: log, applied: x, digest: x}", ":3: probe.digest: a digest must be read twice"},
    {"snapshot: {http: 'POST 80/'}", ":3: snapshot: ok is missing"},
    {"snapshot: {http: 'POST 80/{key}', ok: x}", ":3: snapshot.http: {key} cannot be used here"},
    {"transfer: {command: 'a {to.name}', ok: x}", ":3: transfer.command: unknown placeholder"},
    {"transfer: {command: a, ok: x, refused: y}",
     ":3: transfer.refused: only put, get, cas and list"},
    {"reads: true", ":3: reads: expected linearizable or stale"},
    {"base_port: [1, 70000]", ":3: base_port[1]: expected a port"},
    {"run: env\nnodes: [{start: {term: 1}}]", ":4: nodes[0].start: a server cannot have a start"},
    {"nodes: [{port2: 7}]", ":3: nodes[0].port2: "},
};

static void each_error_has_its_line(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        char text[256];
        snprintf(text, sizeof text, "# two lines\n\n%s\n", errors[i][0]);
        if (load(text) != RAFT_INVALID || strstr(message, errors[i][1]) == nullptr) {
            fail_msg("of %s\nexpected %s\ngot      %s", errors[i][0], errors[i][1], message);
        }
    }
}

static void a_request_without_the_key_gets_a_notice(void **state)
{
    (void)state;
    use("put: {command: 'a {value}', ok: x}\nget: {command: 'a ${key}', value: x}\n"
        "cas: {command: 'a {old} {value}', ok: '{key}'}");
    assert_non_null(strstr(file.notices, ":1: put: the request does not send {key}"));
    assert_non_null(strstr(file.notices, ":2: get: the request does not send {key}"));
    assert_non_null(strstr(file.notices, ":3: cas: the request does not send {key}"));
    use("put: {http: 'PUT 80/', body: '{key64}={value64}', ok: x}\nsetup: {command: a, ok: x}\n"
        "get: {http: 'GET 80/{key}', value: x}\n"
        "cas: {tcp: 80, send: '{key} {old64} {value}', ok: x}");
    assert_string_equal(file.notices, "");

    use("put: {http: 'POST 80/append', body: '{value}', ok: x}");
    assert_string_equal(file.notices, "");

    use("get: {http: 'GET 80/dump', value: '.data.{key}'}");
    assert_string_equal(file.notices, "");
}

static void each_key_reaches_its_member(void **state)
{
    (void)state;
    use("client: c\npackage: p\nroles: {boss: leader, idle: follower}\n"
        "probe: [{file: log, role: a, term: b, leader: c, commit: d},\n"
        "  {tcp: 80, until: u, applied: e, voters: f, cluster: g, self: h}]\n"
        "cas: {command: 'c {key} {old} {value}', ok: i, missing: k, differs: l, refused: m}\n"
        "get: {http: 'GET 80/{key}', value: j, base64: true}\nsetup: {command: s, ok: n}");
    const struct raft_recipe_step *first = &recipe.probes[0];
    const struct raft_recipe_step *second = &recipe.probes[1];
    const char *const rules[] = {
        first->rules[RAFT_RECIPE_ROLE],        first->rules[RAFT_RECIPE_TERM],
        first->rules[RAFT_RECIPE_LEADER],      first->rules[RAFT_RECIPE_COMMIT],
        second->rules[RAFT_RECIPE_APPLIED],    second->rules[RAFT_RECIPE_VOTERS],
        second->rules[RAFT_RECIPE_CLUSTER],    second->rules[RAFT_RECIPE_SELF],
        recipe.cas.rules[RAFT_RECIPE_OK],      recipe.get.rules[RAFT_RECIPE_VALUE],
        recipe.cas.rules[RAFT_RECIPE_MISSING], recipe.cas.rules[RAFT_RECIPE_DIFFERS],
        recipe.cas.rules[RAFT_RECIPE_REFUSED], recipe.setup.steps[0].rules[RAFT_RECIPE_OK]};
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        assert_string_equal(rules[i], ((char[]){(char)('a' + i), 0}));
    }
    assert_true(recipe.probes_count == 2 && recipe.get.is_base64 && recipe.get.line == 7);
    assert_true(first->source == RAFT_RECIPE_FILE && second->source == RAFT_RECIPE_TCP);
    assert_int_equal(recipe.put.source, RAFT_RECIPE_NONE);
    assert_string_equal(second->until, "u");
    assert_string_equal(recipe.client, "c");
    assert_string_equal(recipe.roles.list[1].name, "idle");
    assert_string_equal(recipe.roles.list[1].text, "follower");
    assert_false(recipe.is_linearizable || recipe.is_hexadecimal || recipe.is_etcd);
    use("reads: linearizable\nradix: 10\nwire: bytes");
    assert_true(recipe.is_linearizable && !recipe.is_hexadecimal && !recipe.is_etcd);
    use("reads: stale\nradix: 16");
    assert_true(!recipe.is_linearizable && recipe.is_hexadecimal);
}

static void cas_sends_each_text_in_its_place(void **state)
{
    struct raft_recipe_request request;
    (void)state;
    use("cas: {http: 'POST {port2}/{key}/{old}/{value}', ok: x,\n"
        "  body: '[\"{key64}\", \"{old64}\", \"{value64}\"]'}");
    words.key = (struct raft_span){"k", 1};
    words.old = (struct raft_span){"ol", 2};
    words.value = (struct raft_span){"new", 3};
    assert_int_equal(raft_recipe_request(&words, &recipe.cas, &request, message, 512), RAFT_OK);
    assert_string_equal(request.method, "POST");
    assert_string_equal(request.target, "http://127.0.0.1:5102/k/ol/new");
    assert_string_equal(request.data, "[\"aw==\", \"b2w=\", \"bmV3\"]");
    assert_int_equal(request.data_bytes, strlen(request.data));
    assert_true(request.is_json);
    raft_recipe_request_finish(&request);
}

static void transfer_names_the_new_leader(void **state)
{
    struct raft_recipe_request request;
    (void)state;
    use("transfer: {http: 'POST {port2}/{id}/{to.id}', body: '{to.host}:{to.port2}', ok: x}");
    words.to = &spec.nodes[2];
    assert_true(raft_recipe_names_successor(&recipe));
    assert_int_equal(raft_recipe_request(&words, &recipe.transfer, &request, message, 512),
                     RAFT_OK);
    assert_string_equal(request.target, "http://127.0.0.1:5102/2/3");
    assert_string_equal(request.data, "127.0.0.1:5103");
    assert_false(request.is_json);
    raft_recipe_request_finish(&request);

    expect_text("{to.id}", "{to.id}");
}

static void a_joiner_gets_its_arguments_and_a_list_of_the_members(void **state)
{
    struct raft_words command;
    (void)state;
    use("nodes: 5\nrun: env {all}\neach: '{id}'\nadd_args: --join {id}");
    spec.founders_count = 3;
    spec.nodes[0].member = RAFT_SPEC_GONE;
    spec.nodes[3].member = spec.nodes[4].member = RAFT_SPEC_NEW;

    assert_true(raft_recipe_command(&words, &command, message, sizeof message));
    assert_int_equal(command.count, 2);
    raft_words_finish(&command);

    words.node = &spec.nodes[4];
    assert_true(raft_recipe_command(&words, &command, message, sizeof message));
    assert_int_equal(command.count, 4);
    assert_string_equal(command.words[1], "2,3,5");
    assert_string_equal(command.words[3], "5");
    raft_words_finish(&command);

    expect_text("{member.id}", "{member.id}"); /* as in a Python script among the files */
}

static void the_keys_of_a_recipe_give_abilities(void **state)
{
    enum { RUNS = RAFT_CAN_STORE_TEXT | RAFT_CAN_CONTROL | RAFT_CAN_VOTE };
    static const struct {
        const char *text;
        uint32_t abilities;
    } cases[] = {
        {"nodes: 1", RAFT_CAN_ALL},
        {"program: env", RAFT_CAN_ALL & ~RAFT_PROGRAM_LACKS},
        {"client: a", RAFT_CAN_STORE_TEXT | RAFT_CAN_VOTE},
        {"run: env\nwire: bytes", RUNS},
        {"run: env", RUNS | RAFT_CAN_SHOW_AT_ONCE},
        {"run: env\nudp: true", RUNS | RAFT_CAN_SHOW_AT_ONCE | RAFT_CAN_LOSE},
        {"run: env\nwire: etcd", RUNS | RAFT_CAN_LOSE | RAFT_CAN_SHOW_ROLE},
        {"run: env\nprobe: {tcp: 80, applied: x, digest: x}", RUNS | RAFT_CAN_SHOW_AT_ONCE},
        {"run: env\nprobe: {tcp: 80, voters: x}",
         RUNS | RAFT_CAN_SHOW_AT_ONCE | RAFT_CAN_SHOW_VOTERS},
        {"run: env\nprobe: {file: log, role: x}", RUNS | RAFT_CAN_SHOW_ROLE},
        {"run: env\nprobe: [{file: log, role: x}, {file: log, voters: x}]",
         RUNS | RAFT_CAN_SHOW_ROLE | RAFT_CAN_SHOW_VOTERS},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        use(cases[i].text);
        assert_int_equal(raft_recipe_lacks(&spec), RAFT_CAN_ALL & ~cases[i].abilities);
    }
}

static void a_recipe_has_at_most_six_probes(void **state)
{
    (void)state;
#define TWO "{file: log, role: x}, {file: log, term: x}"
    use("probe: [" TWO ", " TWO ", " TWO "]");
    assert_int_equal(recipe.probes_count, 6);
    assert_int_equal(load("probe: [" TWO ", " TWO ", " TWO ", {file: a, role: x}]"), RAFT_INVALID);
}

static void a_recipe_has_at_most_16_files_and_16_kib(void **state)
{
    static const int cases[][3] = {
        {16, 1, true}, {17, 1, false}, {3, 4095, true}, {1, 4096, false}, {4, 4095, false}};
    static char text[20000];
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        snprintf(text, sizeof text, "files:\n");
        for (int k = 0; k < cases[i][0]; k++) {
            raft_text_append(text, sizeof text, "  f%d: '%0*d'\n", k, cases[i][1], 0);
        }
        assert_int_equal(load(text) == RAFT_OK, cases[i][2]);
    }
    assert_non_null(strstr(message, "the recipe is larger than 16382 bytes"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(words_are_replaced_and_other_braces_stay),
        cmocka_unit_test(only_a_command_with_ports_makes_a_recipe),
        cmocka_unit_test(the_text_of_a_client_stays_one_value),
        cmocka_unit_test(a_request_has_one_random_word_and_the_next_has_another),
        cmocka_unit_test(a_send_text_holds_any_byte),
        cmocka_unit_test(the_braces_of_a_regular_expression_are_no_words),
        cmocka_unit_test(a_start_writes_missing_files_and_makes_the_command),
        cmocka_unit_test(ports_are_given_or_chosen),
        cmocka_unit_test(the_way_of_saving_does_not_change_a_recipe),
        cmocka_unit_test(each_error_has_its_line),
        cmocka_unit_test(a_lack_of_free_ports_names_no_port),
        cmocka_unit_test(a_request_without_the_key_gets_a_notice),
        cmocka_unit_test(each_key_reaches_its_member),
        cmocka_unit_test(cas_sends_each_text_in_its_place),
        cmocka_unit_test(transfer_names_the_new_leader),
        cmocka_unit_test(a_joiner_gets_its_arguments_and_a_list_of_the_members),
        cmocka_unit_test(the_keys_of_a_recipe_give_abilities),
        cmocka_unit_test(a_recipe_has_at_most_six_probes),
        cmocka_unit_test(a_recipe_has_at_most_16_files_and_16_kib),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
