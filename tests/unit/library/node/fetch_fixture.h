/* SPDX-License-Identifier: MIT
 *
 * A leader that offers a snapshot to the node of snapshot_fixture.h, and sends its chunks.
 */
#ifndef RAFT_TESTS_FETCH_FIXTURE_H
#define RAFT_TESTS_FETCH_FIXTURE_H

#include "node/sessions_image.h"
#include "unit/library/node/snapshot_fixture.h"

/* The image of a state of a hundred pairs after entry 30 of term 2, with so many sessions that have
 * a result of 1 MiB. */
static inline struct raft_snapshot make_image_with(struct raft_image_buffer *buffer,
                                                   unsigned clients)
{
    struct raft_app *app = raft_app_kv_create();
    struct raft_sessions *sessions = raft_sessions_create(64, 1000);
    uint64_t cursor = 0;
    static uint8_t result[RAFT_APP_RESULT_BYTES_MAX];
    struct raft_image image = {.index = 30, .term = 2};
    for (unsigned key = 0; key < 100; key++) {
        (void)app->ops->apply(app, key + 1, make_put(key, 1000), result);
    }
    for (unsigned client = 1; client <= clients; client++) {
        const struct raft_session_name name = {.client = {(uint8_t)client}, .seq = 1};
        const struct raft_session_answer large = {client, 1, {result, 1 << 20}};
        raft_sessions_note(sessions, &name, &large);
    }
    raft_config_voters(&image.config.config, 3);
    image.sessions.bytes = raft_sessions_image_bytes(sessions);
    raft_image_buffer_init(buffer);
    raft_image_put_head(buffer, &image);
    struct raft_sessions_frozen *frozen = raft_sessions_freeze(sessions);
    assert_false(raft_sessions_write(frozen, SIZE_MAX, &buffer->sink));
    raft_sessions_thaw(&frozen);
    bool more = true;
    while (more) {
        more = app->ops->snapshot(app, &cursor, 1000, &buffer->sink);
    }
    raft_sessions_destroy(&sessions);
    raft_app_destroy(&app);
    return raft_image_name(buffer, 30, 2);
}

static inline struct raft_snapshot make_image(struct raft_image_buffer *buffer)
{
    return make_image_with(buffer, 0);
}

static inline void offer(struct fixture *f, raft_id from, struct raft_snapshot snapshot)
{
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .from = from};
    packet.message =
        (struct raft_message){.type = RAFT_MESSAGE_SNAPSHOT, .term = from, .snapshot = snapshot};
    deliver(f, packet);
}

/* Answers a request, as the node that it was sent to. */
static inline void answer(struct fixture *f, const struct raft_packet *request,
                          const struct raft_image_buffer *buffer)
{
    const struct raft_fetch *fetch = &request->fetch;
    size_t rest = buffer->bytes - fetch->offset;
    struct raft_span data = {buffer->data + fetch->offset,
                             rest < fetch->bytes ? rest : fetch->bytes};
    struct raft_packet packet = {.kind = RAFT_PACKET_CHUNK, .from = request->to, .id = request->id};
    packet.chunk =
        (struct raft_chunk){.index = fetch->index,
                            .checksum = fetch->checksum,
                            .offset = fetch->offset,
                            .data_checksum = raft_hash_bytes(RAFT_HASH_SEED, data.data, data.bytes),
                            .data = data};
    deliver(f, packet);
}

/* Answers all requests, also those that the answers cause. */
static inline void answer_all(struct fixture *f, const struct raft_image_buffer *buffer)
{
    struct raft_packet request;
    while (take_request(f, &request)) {
        answer(f, &request, buffer);
    }
}

#endif
