/* SPDX-License-Identifier: MIT
 *
 * Reads the headers by which a client names a command, so that a repeated request runs once
 * (node/sessions.h).
 *
 * X-Raft-Client: 32 hexadecimal digits, chosen at random once by the client. X-Raft-Seq: the number
 * of the command, from 1 upwards, the same in each repetition. X-Raft-Known: an X-Raft-Index that
 * the client received before it first sent the command; 0 if missing.
 */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "server/http.h"

enum { CLIENT_DIGITS = 32 };

/* Returns false if the header is repeated, because then its value is ambiguous. */
static bool find_one(const struct raft_http_reader *reader, const char *name, const char **value)
{
    *value = raft_http_find_header(reader, name, NULL);
    return *value == NULL || raft_http_find_header(reader, name, *value) == NULL;
}

static bool read_client(const char *text, uint8_t client[16])
{
    if (strlen(text) != CLIENT_DIGITS || strspn(text, "0123456789abcdefABCDEF") != CLIENT_DIGITS) {
        return false;
    }
    for (size_t i = 0; i < CLIENT_DIGITS / 2; i++) {
        const char digits[3] = {text[2 * i], text[2 * i + 1], '\0'};
        client[i] = (uint8_t)strtoul(digits, NULL, 16);
    }
    return true;
}

static bool read_number(const char *text, uint64_t *number)
{
    return raft_text_number(text, number) && *number <= INT64_MAX;
}

bool raft_http_session_name(const struct raft_http_call *call, struct raft_session_name *name)
{
    const struct raft_http_reader *reader = &call->connection->reader;
    const char *client = NULL;
    const char *seq = NULL;
    const char *known = NULL;
    *name = (struct raft_session_name){.seq = 0};
    if (!find_one(reader, "X-Raft-Client", &client) || !find_one(reader, "X-Raft-Seq", &seq) ||
        !find_one(reader, "X-Raft-Known", &known)) {
        return false;
    }
    if (client == NULL && seq == NULL) {
        return true;
    }
    return client != NULL && seq != NULL && read_client(client, name->client) &&
           read_number(seq, &name->seq) && name->seq != 0 &&
           (known == NULL || read_number(known, &name->known));
}
