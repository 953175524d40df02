/* SPDX-License-Identifier: MIT
 *
 * Writes the table of client sessions into a snapshot, and reads it back.
 *
 * The image lists the sessions from the least to the most recently used, so it does not depend on
 * their slots. Both directions work in pieces: freeze, write and thaw make an image; the functions
 * raft_sessions_load_..() read one. raft_sessions_decode() reads it all at once.
 */
#include "node/sessions_image.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/reader.h"
#include "node/sessions_table.h"

#define NUMBER_MAX (UINT64_C(1) << 62) /* the largest index or term, as in datagrams */

enum { FORMAT_SHORT = 1, FORMAT_DETAILED = 2 };

enum {
    IMAGE_HEAD_BYTES = 4 + 4 + 8,             /* format, count, watermark */
    IMAGE_SESSION_BYTES = 16 + 8 + 8 + 8 + 4, /* client, seq, index, term, result bytes */
    IMAGE_DETAILS_BYTES = 8 + 1               /* fingerprint, is_cut */
};

/* A copy of the table for a snapshot. It holds a reference to each unwritten result. */
struct raft_sessions_frozen {
    bool has_written_head;
    uint32_t count;
    uint32_t next; /* the session to be written */
    uint8_t head[IMAGE_HEAD_BYTES];
    struct frozen_session {
        uint8_t head[IMAGE_SESSION_BYTES + IMAGE_DETAILS_BYTES];
        uint32_t bytes;
        struct raft_session_result *result;
    } list[];
};

struct raft_sessions_load {
    struct raft_sessions *sessions; /* what was read */
    struct raft_reader reader;
    uint64_t left; /* sessions to read */
    raft_index applied;
    bool is_detailed;
};

static bool read_session(struct raft_sessions_load *load);

size_t raft_sessions_image_bytes(const struct raft_sessions *sessions)
{
    const size_t head_bytes = IMAGE_SESSION_BYTES + IMAGE_DETAILS_BYTES;
    return IMAGE_HEAD_BYTES + sessions->count * head_bytes + sessions->bytes;
}

struct raft_sessions_frozen *raft_sessions_freeze(const struct raft_sessions *sessions)
{
    struct raft_sessions_frozen *frozen =
        raft_malloc(sizeof *frozen + sessions->count * sizeof frozen->list[0]);
    *frozen = (struct raft_sessions_frozen){.count = sessions->count};

    uint8_t *to = raft_bytes_put(frozen->head, FORMAT_DETAILED, 4);
    to = raft_bytes_put(to, sessions->count, 4);
    (void)raft_bytes_put(to, sessions->watermark, 8);

    struct frozen_session *copy = frozen->list;
    for (uint32_t slot = sessions->oldest; slot != RAFT_SESSIONS_NONE;
         slot = sessions->slots[slot].newer) {
        const struct raft_session *session = &sessions->slots[slot];
        memcpy(copy->head, session->client, sizeof session->client);
        to = raft_bytes_put(copy->head + sizeof session->client, session->seq, 8);
        to = raft_bytes_put(to, session->index, 8);
        to = raft_bytes_put(to, session->term, 8);
        to = raft_bytes_put(to, session->bytes, 4);
        to = raft_bytes_put(to, session->details.fingerprint, 8);
        (void)raft_bytes_put(to, session->details.is_cut ? 1 : 0, 1);

        /* The reference keeps the result as it is while later commands run: see store_result() in
         * sessions.c. */
        copy->bytes = session->bytes;
        copy->result = session->bytes > 0 ? session->result : nullptr;
        if (copy->result != nullptr) {
            copy->result->references++;
        }
        copy++;
    }

    return frozen;
}

bool raft_sessions_write(struct raft_sessions_frozen *frozen, size_t bytes_max,
                         struct raft_app_sink *sink)
{
    size_t bytes = 0;
    if (!frozen->has_written_head) {
        raft_app_put_span(sink, (struct raft_span){frozen->head, sizeof frozen->head});
        frozen->has_written_head = true;
    }

    while (frozen->next < frozen->count && bytes < bytes_max) {
        const struct frozen_session *session = &frozen->list[frozen->next++];
        raft_app_put_span(sink, (struct raft_span){session->head, sizeof session->head});
        if (session->result != nullptr) {
            raft_app_put_span(sink, (struct raft_span){session->result->bytes, session->bytes});
        }
        raft_sessions_release(session->result);
        bytes += sizeof session->head + session->bytes;
    }

    return frozen->next < frozen->count;
}

void raft_sessions_thaw(struct raft_sessions_frozen **frozen)
{
    struct raft_sessions_frozen *old = *frozen;
    while (old != nullptr && old->next < old->count) {
        raft_sessions_release(old->list[old->next++].result);
    }

    free(old);
    *frozen = nullptr;
}

bool raft_sessions_image_is_newer(struct raft_span begin)
{
    return begin.bytes >= 4 && raft_bytes_get(begin.data, 4) > FORMAT_DETAILED;
}

bool raft_sessions_decode(struct raft_sessions *sessions, struct raft_span image,
                          raft_index applied)
{
    struct raft_sessions_load *load = raft_sessions_load_begin(sessions, image, applied);
    (void)raft_sessions_load_next(load, SIZE_MAX); /* Reads all of it. */
    bool is_good = raft_sessions_load_is_good(load);
    if (is_good) {
        raft_sessions_load_take(load, sessions);
    }

    raft_sessions_load_end(&load);
    return is_good;
}

struct raft_sessions_load *raft_sessions_load_begin(const struct raft_sessions *sessions,
                                                    struct raft_span image, raft_index applied)
{
    struct raft_sessions_load *load = raft_malloc(sizeof *load);
    *load = (struct raft_sessions_load){
        .sessions = raft_sessions_create(sessions->count_max, sessions->bytes_max),
        .applied = applied,
    };

    struct raft_reader *reader = &load->reader;
    raft_reader_init(reader, image);
    uint64_t format = raft_reader_number(reader, 4);
    load->is_detailed = format == FORMAT_DETAILED;
    raft_reader_require(reader, format == FORMAT_SHORT || load->is_detailed);
    load->left = raft_reader_number(reader, 4);
    load->sessions->watermark = raft_reader_number(reader, 8);

    raft_reader_require(reader, load->left <= sessions->count_max && applied <= NUMBER_MAX &&
                                    load->sessions->watermark <= applied);
    return load;
}

bool raft_sessions_load_next(struct raft_sessions_load *load, size_t bytes_max)
{
    struct raft_reader *reader = &load->reader;
    size_t bytes_for_later = reader->left > bytes_max ? reader->left - bytes_max : 0;
    while (load->left > 0 && !reader->bad && reader->left > bytes_for_later) {
        uint32_t count = load->sessions->count;
        bool is_good = read_session(load);
        /* The count does not grow if a client appears twice, or if the results are too large. */
        raft_reader_require(reader, is_good && load->sessions->count == count + 1);
        load->left--;
    }

    return load->left > 0 && !reader->bad && reader->left > 0;
}

bool raft_sessions_load_is_good(const struct raft_sessions_load *load)
{
    return load->left == 0 && raft_reader_finish(&load->reader);
}

void raft_sessions_load_take(struct raft_sessions_load *load, struct raft_sessions *sessions)
{
    ASSERT(raft_sessions_load_is_good(load));

    /* Swaps the two tables, so that raft_sessions_load_end() frees the old one. */
    struct raft_sessions old = *sessions;
    *sessions = *load->sessions;
    *load->sessions = old;
}

void raft_sessions_load_end(struct raft_sessions_load **load)
{
    if (*load != nullptr) {
        raft_sessions_destroy(&(*load)->sessions);
        free(*load);
        *load = nullptr;
    }
}

static struct raft_session_details read_details(struct raft_reader *reader)
{
    uint64_t fingerprint = raft_reader_number(reader, 8);
    uint64_t is_cut = raft_reader_number(reader, 1);
    raft_reader_require(reader, is_cut <= 1);
    return (struct raft_session_details){fingerprint, is_cut == 1};
}

/* Reads one session and records it as if its command had just run. Its index must be higher than
 * that of the previous session, and its term not lower. */
static bool read_session(struct raft_sessions_load *load)
{
    struct raft_sessions *sessions = load->sessions;
    struct raft_reader *reader = &load->reader;
    struct raft_session_details details = {.fingerprint = 0};
    struct raft_session_name name = {.known = 0};
    struct raft_session_answer answer;
    raft_index index_min = sessions->watermark + 1;
    raft_term term_min = 1;
    if (sessions->newest != RAFT_SESSIONS_NONE) {
        index_min = sessions->slots[sessions->newest].index + 1;
        term_min = sessions->slots[sessions->newest].term;
    }

    const uint8_t *client = raft_reader_take(reader, sizeof name.client);
    name.seq = raft_reader_number(reader, 8);
    answer.index = raft_reader_number(reader, 8);
    answer.term = raft_reader_number(reader, 8);
    uint64_t bytes = raft_reader_number(reader, 4);
    if (load->is_detailed) {
        details = read_details(reader);
    }
    answer.result = raft_reader_span(reader, bytes);

    /* A session has a real seq, and its command lies within the snapshot. */
    if (reader->bad || name.seq == 0 || answer.index < index_min || answer.index > load->applied ||
        answer.term < term_min || answer.term > NUMBER_MAX || bytes > RAFT_APP_RESULT_BYTES_MAX) {
        return false;
    }

    memcpy(name.client, client, sizeof name.client);
    raft_sessions_note(sessions, &name, &answer);
    sessions->slots[sessions->newest].details = details;
    return true;
}
