/* SPDX-License-Identifier: MIT
 *
 * raftserver without a server. This file replaces two functions of the library: raft_clock_ms()
 * moves only by turn(), and raft_probe_ask() keeps each request until the test calls respond().
 */
#ifndef RAFT_TESTS_UNIT_RAFTSERVER_FIXTURE_H
#define RAFT_TESTS_UNIT_RAFTSERVER_FIXTURE_H

#include "unit/cmd/raftadapter_fixture.h"

#include <sys/epoll.h>

#include "app/kv.h"
#include "base/process.h"
#include "probes.h"
#include "shm/cause.h"
#include "wire.h"

#define STATUS_RULES "'http':'GET {port}/status','role':'.role','term':'.term','leader':'.leader'"

enum { WATCHED, LOCAL };               /* where the servers run */
enum { NO_ANSWER = 0, NOT_SENT = -1 }; /* in place of an HTTP status */
enum { ASKED_MAX = 300, PROBE_MS = RAFT_PROBE_STATE_MS };

static uint64_t now_ms = 100000;
static struct asked {
    struct raft_probe_request request;
    char text[256]; /* method, URL, body and headers */
} asked[ASKED_MAX];
static size_t asked_count;
static struct raft_packet sent; /* the last packet of n2 */
static char sent_bytes[512];    /* its result or its line */
static int sent_count;

uint64_t raft_clock_ms(void)
{
    return now_ms;
}

void raft_probe_ask(struct raft_probe *probe, const struct raft_probe_request *request)
{
    struct asked *kept = &asked[asked_count++];
    (void)probe;
    assert_true(asked_count < ASKED_MAX);
    kept->request = *request;
    raft_text_format(kept->text, sizeof kept->text, "%s %s [%.*s]",
                     request->method != nullptr ? request->method : "-",
                     request->url != nullptr ? request->url : request->argv[0],
                     (int)request->body.bytes,
                     request->body.bytes > 0 ? (const char *)request->body.data : "");
    for (size_t i = 0; i < COUNT(request->headers); i++) {
        if (request->headers[i] != nullptr) {
            raft_text_append(kept->text, sizeof kept->text, " %s", request->headers[i]);
        }
    }
}

/* Returns the oldest open request that has this text, or nullptr. */
static inline struct asked *find_asked(const char *part)
{
    for (size_t i = 0; i < asked_count; i++) {
        if (strstr(asked[i].text, part) != nullptr) {
            return &asked[i];
        }
    }
    return nullptr;
}

static inline void respond(const char *part, long status, const char *body)
{
    struct asked *found = find_asked(part);
    char text[1024];
    if (found == nullptr) {
        fail_msg("%s is not asked, so %s is no answer", part, body);
        return;
    }
    const struct raft_probe_request request = found->request;
    raft_text_format(text, sizeof text, "%s", quote(body));
    struct raft_probe_answer answer = {
        .failure = status <= 0 ? "lost" : nullptr,
        .is_sent = status != NOT_SENT,
        .is_success = status / 100 == 2,
        .text = {{text, strlen(text)}, .status = status > 0 ? status : 0}};
    memmove(found, found + 1, (size_t)(asked + --asked_count - found) * sizeof *found);
    request.done(request.context, &answer);
    raft_json_free(&answer.text.json);
}

static inline void turn(uint64_t ms)
{
    now_ms += ms;
    probes_poll();
}

/* Answers the probe twice, because a second answer must confirm a leader. */
static inline void show(const char *body)
{
    for (int i = 0; i < 2; i++) {
        turn(PROBE_MS);
        respond("/status", body != nullptr ? 200 : NO_ANSWER, body != nullptr ? body : "");
    }
    probes_write_note();
    turn(PROBE_MS);
}

static inline struct raft_node_status read_status(void)
{
    struct raft_node_status status;
    raft_node_status(&adapter.common.base, &status);
    return status;
}

static inline void publish_process(raft_id id, uint32_t process)
{
    struct raft_shm_service service = {
        .id = id, .process = process, .pid = (uint32_t)getpid(), .incarnation = 1};
    char state;
    assert_true(raft_process_read_state(getpid(), &state, &service.start_ticks));
    raft_shm_service_write(parts.shm, slots[id], &service);
}

/* Writes what the probes of a node have read. Term 0: its server does not answer. */
static inline void publish(raft_id id, raft_term term, raft_id leader)
{
    const uint32_t known = RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM | RAFT_KNOWN_LEADER;
    enum raft_role role = RAFT_ROLE_CANDIDATE;
    if (leader == id) {
        role = RAFT_ROLE_LEADER;
    } else if (leader != 0) {
        role = RAFT_ROLE_FOLLOWER;
    }
    const struct raft_shm_node record = {
        .incarnation = 1,
        .id = id,
        .pid = (uint32_t)getpid(),
        .role = role,
        .term = term,
        .leader = leader,
        .config = node_options.config,
        .unknown = RAFT_SHM_POLLED |
                   (term != 0 ? RAFT_KNOWN_ALL & ~known : RAFT_KNOWN_ALL | RAFT_SHM_SILENT)};
    raft_shm_node_write(parts.shm, slots[id], &record);
}

static inline void publish_all(raft_term term, raft_id leader)
{
    for (size_t i = 0; i < NODES; i++) {
        publish(parts.spec.nodes[i].id, term, leader);
    }
}

static inline void keep_sent(void *context, const struct raft_packet *packet,
                             const struct raft_address *address)
{
    const struct raft_span bytes =
        packet->kind == RAFT_PACKET_LINE ? packet->line.text : packet->reply.result;
    (void)context, (void)address;
    sent = *packet;
    sent_count++;
    memset(sent_bytes, 0, sizeof sent_bytes);
    if (bytes.bytes > 0) {
        memcpy(sent_bytes, bytes.data, bytes.bytes);
    }
}

/* The int at `context` gets the status of the result, or minus that of a failed reply. */
static inline void keep_outcome(void *context, enum raft_reply_status status, raft_index index,
                                struct raft_span result)
{
    (void)index;
    *(int *)context = status == RAFT_REPLY_OK ? *(const uint8_t *)result.data : -(int)status;
}

static inline void begin(int where, const char *recipe)
{
    const struct raft_node_ports ports = {.comms = raft_comms_memory_create(2, keep_sent, nullptr)};
    raft_text_format(parts.spec.recipe, sizeof parts.spec.recipe, "{%s}", quote(recipe));
    raft_text_format(parts.spec.program, sizeof parts.spec.program, "%s",
                     where == LOCAL ? "server {id}" : "");
    open_cluster(&server_kind);
    raft_shm_cluster_write(parts.shm,
                           &(struct raft_shm_cluster){.election_timeout = 1000000,
                                                      .has_program = 1,
                                                      .lacks = raft_recipe_lacks(&parts.spec)});
    for (size_t i = 0; i < NODES; i++) {
        publish_process(parts.spec.nodes[i].id, RAFT_SHM_PROCESS_UP);
    }
    server = (struct server){.parts = &parts, .ready = epoll_create1(EPOLL_CLOEXEC)};
    nodes_open(&(struct node_options){.spec = ""}, &parts); /* The nodes never change. */
    if (probes_open(&parts) != RAFT_OK) {
        fail_msg("%s", parts.message);
    }
    voters_open();
    struct raft_node *node = server_kind.create(nullptr, &node_options, &ports);
    assert_int_equal(server_kind.start(node, 0), RAFT_OK);
}

static inline int end(void **state)
{
    (void)state;
    while (asked_count > 0) { /* as raft_probe_close() does */
        respond("", NO_ANSWER, "");
    }
    server_kind.destroy(&adapter.common.base);
    return 0;
}

#define TEST(name) cmocka_unit_test_teardown(name, end)

#endif
