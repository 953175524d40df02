/* SPDX-License-Identifier: MIT
 *
 * convert_gob: answers each line of standard input with one line, for agree.go. "encode JSON" gets
 * a stream of gob in base64, and "decode BASE64" gets the JSON of the stream's first value.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "netrpc/gob.h"
#include "serializer/base64.h"

static void encode(struct raft_span json)
{
    struct raft_json *value = NULL;
    struct raft_json_mistake mistake;
    ASSERT(raft_json_read(json, true, &value, &mistake) == RAFT_OK);
    struct raft_json *values = raft_json_array();
    raft_json_add(values, NULL, value);

    char why[256] = "";
    struct raft_buffer stream = {0};
    bool is_valid = raft_netrpc_encode(values, &stream, why, sizeof why);
    char *text = raft_base64_text((struct raft_span){stream.data, stream.bytes});
    puts(is_valid ? text : why);

    free(text);
    free(stream.data);
    raft_json_free(&values);
}

static void decode(struct raft_span text)
{
    char *data = raft_malloc(text.bytes + 1);
    struct raft_span rest = {data, 0};
    ASSERT(raft_base64_get(text, data, &rest.bytes));

    struct raft_gob_stream gob = {.count = 0};
    int64_t id = 0;
    while ((id = raft_gob_read_message(&gob, rest)) < 0 && !gob.reader.bad) {
        rest = gob.rest;
    }

    struct raft_buffer json = {0};
    raft_netrpc_decode(&gob, id, &json);
    puts(raft_reader_finish(&gob.reader) && gob.rest.bytes == 0 ? json.data : "invalid");

    free(json.data);
    raft_gob_finish(&gob);
    free(data);
}

int main(void)
{
    const size_t verb_bytes = strlen("encode ");
    char *line = NULL;
    size_t room = 0;
    for (ssize_t got; (got = getline(&line, &room, stdin)) > (ssize_t)verb_bytes;) {
        const struct raft_span rest = {line + verb_bytes, (size_t)got - verb_bytes - 1};
        if (raft_text_starts_with(line, "encode ")) {
            encode(rest);
        } else {
            decode(rest);
        }
        (void)fflush(stdout);
    }

    free(line);
    return 0;
}
