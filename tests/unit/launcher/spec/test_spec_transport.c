/* SPDX-License-Identifier: MIT
 *
 * Clusters whose nodes use TCP: each node has one port for the others and another one for HTTP.
 */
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

struct place {
    char path[64];
    char message[512];
    struct raft_spec_file file;
    struct raft_spec spec;
};

static int enter_place(void **state)
{
    struct place *place = calloc(1, sizeof *place);
    assert_non_null(place);
    int fd = temp_file(place->path);
    assert_true(fd >= 0);
    close(fd);
    *state = place;
    return 0;
}

static int leave_place(void **state)
{
    struct place *place = *state;
    raft_spec_file_finish(&place->file);
    int status = unlink(place->path);
    free(place);
    return status;
}

static enum raft_error load(struct place *place, const char *text)
{
    FILE *file = fopen(place->path, "we");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
    raft_spec_file_finish(&place->file);
    return raft_spec_load(place->path, &place->file, place->message, sizeof place->message);
}

/* Makes a cluster of the file, or of three nodes, with the transport of an option. */
static enum raft_error make(struct place *place, bool has_file, const char *transport,
                            uint16_t base_port)
{
    const struct raft_spec_options options = {.name = "t",
                                              .file = has_file ? &place->file : nullptr,
                                              .nodes = has_file ? 0 : 3,
                                              .transport = transport,
                                              .base_port = base_port};
    return raft_spec_make(&options, &place->spec, place->message, sizeof place->message);
}

static void expect_made(struct place *place, bool has_file, const char *transport)
{
    if (make(place, has_file, transport, 0) != RAFT_OK) {
        fail_msg("%s", place->message);
    }
}

static void http_has_a_port_of_its_own(void **state)
{
    struct place *place = *state;
    const struct raft_spec_node *nodes = place->spec.nodes;
    expect_made(place, false, "tcp");
    assert_int_equal(place->spec.transport, RAFT_TRANSPORT_TCP);
    for (int i = 0; i < 3; i++) {
        assert_true(nodes[i].endpoint.port != 0 && nodes[i].http.port != 0);
        for (int j = 0; j < 3; j++) {
            assert_int_not_equal(nodes[i].endpoint.port, nodes[j].http.port);
        }
    }
    expect_made(place, false, nullptr);
    assert_int_equal(place->spec.transport, RAFT_TRANSPORT_UDP);
    assert_int_equal(nodes[0].endpoint.port, nodes[0].http.port);
    assert_true(!place->spec.has_own_ports && place->spec.founded != 0);
}

static void a_base_port_gives_http_the_first_numbers(void **state)
{
    struct place *place = *state;
    const struct raft_spec_node *nodes = place->spec.nodes;
    uint16_t base = 0;
    enum raft_error error = RAFT_BUSY;
    for (int i = 0; error == RAFT_BUSY && i < 100; i++) { /* others may use some of the ports */
        base = (uint16_t)(20000 + 10 * i);
        error = make(place, false, "tcp", base);
    }
    assert_int_equal(error, RAFT_OK);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(nodes[i].http.port, base + i);
        assert_int_equal(nodes[i].endpoint.port, base + 3 + i);
    }
    assert_int_equal(raft_spec_base_port(&place->spec), base);
    assert_true(place->spec.has_own_ports);
    assert_int_equal(make(place, false, "tcp", 65531), RAFT_INVALID);
    assert_string_equal(place->message, "base port 65531 leaves no room for 3 nodes below 65536");
}

static void the_stored_cluster_keeps_its_transport(void **state)
{
    struct place *place = *state;
    struct raft_spec read;
    expect_made(place, false, "tcp");
    assert_int_equal(
        raft_spec_write(place->path, &place->spec, place->message, sizeof place->message), RAFT_OK);
    assert_int_equal(raft_spec_read(place->path, &read, place->message, sizeof place->message),
                     RAFT_OK);
    assert_int_equal(read.transport, RAFT_TRANSPORT_TCP);
    read.nodes[1].http.port = read.nodes[2].endpoint.port;
    assert_int_equal(raft_spec_check(&read, place->message, sizeof place->message), RAFT_INVALID);
    assert_string_equal(place->message,
                        "nodes[2].http_port: must differ from the ports for Raft messages");
    read.nodes[1].http.port = read.nodes[1].endpoint.port;
    assert_int_equal(raft_spec_check(&read, place->message, sizeof place->message), RAFT_INVALID);
}

static void a_file_can_choose_tcp(void **state)
{
    struct place *place = *state;
    char text[256];
    assert_int_equal(load(place, "nodes: 2\n"), RAFT_OK);
    uint64_t digest = place->file.digest;
    assert_int_equal(load(place, "transport: tcp\nnodes: 2\n"), RAFT_OK);
    assert_true(place->file.digest != digest);
    expect_made(place, true, nullptr);
    assert_int_equal(place->spec.transport, RAFT_TRANSPORT_TCP);
    assert_int_equal(load(place, "transport: udp\nnodes: 2\n"), RAFT_OK);
    assert_true(raft_spec_file_differs(&place->file, &place->spec, text, sizeof text));
    assert_string_equal(text, "transport tcp, not udp");
}

/* The file has one port for each node, which UDP and HTTP would share. */
static void the_port_of_a_file_is_that_for_the_other_nodes(void **state)
{
    static const char *const texts[] = {"transport: tcp\nnodes: [{port: %u}]\n",
                                        "nodes: [{port: %u}]\n"};
    struct place *place = *state;
    expect_made(place, false, nullptr);
    uint16_t port = place->spec.nodes[0].endpoint.port; /* free a moment ago */
    for (size_t i = 0; i < 2; i++) {
        char text[64];
        snprintf(text, sizeof text, texts[i], port);
        assert_int_equal(load(place, text), RAFT_OK);
        expect_made(place, true, "tcp");
        assert_int_equal(place->spec.nodes[0].endpoint.port, port);
        assert_int_not_equal(place->spec.nodes[0].http.port, port);
        assert_int_not_equal(place->spec.nodes[0].http.port, 0);
        assert_true(place->spec.has_own_ports);
    }
}

static void a_shared_port_is_named_with_its_line(void **state)
{
    struct place *place = *state;
    char expected[256];
    assert_int_equal(
        load(place, "transport: tcp\nnodes:\n- {port: 9101}\n- {port: 9102, http: 9101}\n"),
        RAFT_INVALID);
    snprintf(expected, sizeof expected,
             "%s:4: nodes[1].http: with transport tcp, HTTP needs its own port: 127.0.0.1:9101 "
             "is already used by nodes[0].port (line 3)",
             place->path);
    assert_string_equal(place->message, expected);
    assert_int_equal(load(place, "transport: tcp\nnodes: [{port: 1, http: 1}]"), RAFT_INVALID);
    assert_int_equal(load(place, "transport: tcp\nnodes: [{http: 1}, {port: 1}]"), RAFT_INVALID);
    assert_int_equal(load(place, "transport: udp\nnodes: [{http: 1}, {port: 1, http: 2}]"),
                     RAFT_OK);
    assert_int_equal(load(place, "transport: sctp\n"), RAFT_INVALID);
    snprintf(expected, sizeof expected, "%s:1: transport: expected udp or tcp, got \"sctp\"",
             place->path);
    assert_string_equal(place->message, expected);
}

static void the_port_of_a_config_stays_that_of_http(void **state)
{
    struct place *place = *state;
    const struct raft_spec_options options = {
        .name = "t", .file = &place->file, .transport = "tcp"};
    assert_int_equal(
        load(place,
             "addresses: [{ip: localhost, port: 1}, {ip: localhost, port: 2, internal_port: 3}]"),
        RAFT_OK);
    assert_int_equal(raft_spec_fill(&options, &place->spec, place->message, 512), RAFT_OK);
    assert_true(place->spec.nodes[0].http.port == 1 && place->spec.nodes[0].endpoint.port == 0);
    assert_true(place->spec.nodes[1].http.port == 2 && place->spec.nodes[1].endpoint.port == 3);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, enter_place, leave_place)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(http_has_a_port_of_its_own),
        CASE(a_base_port_gives_http_the_first_numbers),
        CASE(the_stored_cluster_keeps_its_transport),
        CASE(a_file_can_choose_tcp),
        CASE(the_port_of_a_file_is_that_for_the_other_nodes),
        CASE(a_shared_port_is_named_with_its_line),
        CASE(the_port_of_a_config_stays_that_of_http),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
