/* SPDX-License-Identifier: MIT */
/* Adds certificates and headers to requests, and keeps their secrets out of quoted answers. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/assert.h"
#include "probes.h"

enum { SECRET_BYTES_MIN = 4 }; /* A shorter value would be found in any text. */

_Static_assert(RAFT_PROBE_HEADERS == RAFT_RECIPE_HEADERS_MAX + 2, "with token and cluster");

static const char *choose(const char *text, const char *otherwise)
{
    return text != NULL && text[0] != 0 ? text : otherwise;
}

/* As the last request has sent them. "" = none, or its value of `setup` is still missing. */
static char headers[RAFT_RECIPE_HEADERS_MAX]
                   [sizeof probes.recipe.headers[0] + RAFT_RECIPE_VALUE_BYTES];

/* A header without a value of `setup` is sent as it is written. */
static void fill_header(size_t i)
{
    const struct raft_recipe_words words = {&probes.recipe, &server.parts->spec, server.parts->self,
                                            .folder = adapter.common.folder};
    const char *written = probes.recipe.headers[i];
    char *filled = strstr(written, "{setup.") != NULL ? raft_recipe_header(&words, written)
                                                      : raft_strdup(written);
    (void)snprintf(headers[i], sizeof headers[i], "%s", choose(filled, ""));
    free(filled);
}

void access_add(struct raft_probe_request *request)
{
    static char token[RAFT_HTTP_TOKEN_MAX + 32];
    static char cluster[sizeof probes.recipe.identity + 32];
    const struct raft_spec *spec = &server.parts->spec;
    const struct raft_recipe *recipe = &probes.recipe;

    size_t count = 0;
    for (size_t i = 0; i < RAFT_RECIPE_HEADERS_MAX; i++) {
        fill_header(i);
        if (headers[i][0] != 0) {
            request->headers[count++] = headers[i];
        }
    }

    (void)snprintf(token, sizeof token, "Authorization: Bearer %s", spec->http_token);
    (void)snprintf(cluster, sizeof cluster, "X-Raft-Cluster: %s", recipe->identity);
    request->headers[count++] =
        raft_spec_is_connected(spec) && spec->http_token[0] != 0 ? token : NULL;
    request->headers[count] = recipe->identity[0] != 0 ? cluster : NULL;

    /* The program curl reads these variables, but its library does not. */
    request->ca = choose(recipe->tls_ca,
                         choose(getenv("CURL_CA_BUNDLE"), choose(getenv("SSL_CERT_FILE"), NULL)));
    request->cert = choose(recipe->tls_cert, NULL);
    request->key = choose(recipe->tls_key, NULL);
}

/* A header may also be a switch, whose value appears in most JSON responses. */
static bool may_be_secret(const char *value)
{
    return strlen(value) >= SECRET_BYTES_MIN && strcasecmp(value, "true") != 0 &&
           strcasecmp(value, "false") != 0;
}

/* Returns the length of the longest secret that begins here, or 0. That of a header is its last
 * word, because a scheme such as Basic may come first. */
static size_t measure_secret(const char *at, size_t left)
{
    size_t longest = 0;
    for (size_t i = 0; i <= RAFT_RECIPE_HEADERS_MAX; i++) {
        const char *secret = server.parts->spec.http_token;
        if (i < RAFT_RECIPE_HEADERS_MAX) {
            secret = choose(strrchr(headers[i], ' '), " ") + 1;
        }

        size_t bytes = strlen(secret);
        if (may_be_secret(secret) && bytes > longest && bytes <= left &&
            memcmp(at, secret, bytes) == 0) {
            longest = bytes;
        }
    }

    return longest;
}

struct raft_span access_quote(struct raft_span answer, char *text, size_t bytes)
{
    const char *data = answer.data;
    size_t used = 0;
    for (size_t i = 0; i < answer.bytes && used + 1 < bytes;) {
        size_t secret = measure_secret(data + i, answer.bytes - i);

        for (int star = 0; secret > 0 && star < 3 && used + 1 < bytes; star++) {
            text[used++] = '*';
        }
        if (secret == 0) {
            text[used++] = data[i++];
        }
        i += secret;
    }

    text[used] = 0;
    return (struct raft_span){text, used};
}
