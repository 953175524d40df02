/* SPDX-License-Identifier: MIT
 *
 * Turns put, get and cas of raftctl's clients into the requests of the recipe. A
 * "step" is the recipe's description of one such request. Its "rules", such as `ok`, test the
 * answer. A request goes through begin_request(), send_command(), take_answer() and finish(). For a
 * server that runs elsewhere, confirm_cluster() comes before and after the command.
 *
 * Unless it gets RAFT_REPLY_BUSY, a write goes to the server once, and has one of three outcomes:
 * - RAFT_REPLY_OK: the answer matches `ok`, `missing` or `differs`; the result says which.
 * - RAFT_REPLY_NO_LEADER: it was not sent, or matches `refused`. Here this status means "not done,
 *   try again", whatever the cause.
 * - RAFT_REPLY_UNKNOWN in all other cases.
 * A request that can never succeed gets RAFT_REPLY_OK too, with the result RAFT_KV_BAD.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "app/kv.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/text.h"
#include "probes.h"
#include "raft/known.h"

enum {
    REQUESTS_MAX = 1024,
    OPEN_MAX = 256,        /* requests that wait for an answer */
    OPEN_COMMANDS_MAX = 8, /* the same if each one runs a program */
    TEXT_BYTES = 256,
    REST_BYTES = 4096 /* A longer answer to a REST step is dropped. */
};
/* Indexes of `steps`, beside those of enum raft_kv_op. REST serves `member` and `transfer`. */
enum { REST = RAFT_KV_CAS + 1, STEPS };

struct kv_request {
    bool is_open;        /* It waits for the server. */
    bool is_stale;       /* a read that a follower may answer */
    bool is_sent;        /* to the server */
    int step;            /* index of `steps` */
    raft_node_done done; /* of a client over HTTP; NULL = one that sends packets */
    void *context;
    struct raft_packet reply; /* its seq is 0 if a copy of the request may run again */
    struct raft_address address;
    struct raft_span kept; /* a copy of the command or result, during confirm_cluster() */
};

static const char *const verbs[STEPS] = {"", "put", "get", "del", "cas", "PUT"};
static const struct raft_span no_value = {"", 0};
static const struct raft_recipe_step no_step;
static const struct raft_recipe_step rest_step = {RAFT_RECIPE_HTTP, .target = "PUT {port}/{key}",
                                                  .body = "{value}",
                                                  .rules = {[RAFT_RECIPE_REFUSED] = "307"}};
static const struct raft_recipe_step *const steps[STEPS] = {
    &no_step, &probes.recipe.put, &probes.recipe.get, &no_step, &probes.recipe.cas, &rest_step};
static struct raft_probe_rules rules[STEPS];
/* A ring. Finished writes stay in it, so that a copy of their packet does not run again. */
static struct kv_request requests[REQUESTS_MAX];
static uint32_t next_request;
static uint32_t open_count;

enum raft_error clients_open(struct parts *parts)
{
    for (int i = 0; i < STEPS; i++) {
        if (!raft_probe_rules_init(&rules[i], steps[i], parts->message, sizeof parts->message)) {
            return RAFT_INVALID;
        }
    }

    return RAFT_OK;
}

void clients_close(void)
{
    for (int i = 0; i < STEPS; i++) {
        raft_probe_rules_finish(&rules[i]);
    }
}

bool clients_ask(const struct raft_recipe_step *step, struct raft_recipe_words words,
                 struct raft_probe_request request, char why[256])
{
    struct raft_recipe_request filled;
    char *argv[RAFT_WORDS_MAX + 1] = {NULL};
    char address[300];

    words.recipe = &probes.recipe;
    words.spec = &server.parts->spec;
    words.folder = adapter.common.folder;
    if (words.node == NULL) {
        words.node = server.parts->self;
    }

    bool is_filled = raft_recipe_request(&words, step, &filled, why, 256) == RAFT_OK;
    if (is_filled) {
        char *host = raft_recipe_text(&words, "{host}");
        bool is_command = step->source == RAFT_RECIPE_COMMAND;
        bool is_http = step->source == RAFT_RECIPE_HTTP;
        (void)snprintf(address, sizeof address, "http://%s:%s", host, filled.target);
        free(host);
        memcpy(argv, filled.command.words, filled.command.count * sizeof *argv);

        access_add(&request);
        request.method = is_http ? filled.method : NULL;
        if (is_http) {
            request.url = filled.target;
        } else if (is_command) {
            request.url = NULL;
        } else {
            request.url = address;
        }

        request.body = (struct raft_span){filled.data, filled.data_bytes};
        request.is_json = filled.is_json;
        request.argv = argv;
        request.folder = server_folder();

        /* A request of a client has a key, and a step of `setup` is a write. Both get more time
         * than a probe. */
        bool is_client = words.key.bytes > 0 || request.is_write;
        uint32_t limit_ms = PROBE_MS;
        if (is_command) {
            limit_ms = COMMAND_MS;
        } else if (is_client) {
            limit_ms = CLIENT_MS;
        }
        request.timeout_ms = request.timeout_ms != 0 ? MIN(request.timeout_ms, limit_ms) : limit_ms;

        raft_probe_ask(probes.asker, &request);
    }

    raft_recipe_request_finish(&filled);
    return is_filled;
}

void clients_describe(raft_id node, const char *verb, const struct raft_probe_answer *answer,
                      bool is_raw, char text[TEXT_BYTES])
{
    char said[120];
    char quoted[2 * sizeof said];

    raft_text_escape(access_quote(answer->text.bytes, quoted, sizeof quoted), said, sizeof said);
    if (is_raw) {
        (void)access_quote(answer->text.bytes, said, sizeof said);
    }

    raft_probe_describe(node, verb, answer, said, text, TEXT_BYTES);
}

/* -- answers ----------------------------------------------------------------------------------- */

/* A state from the traffic may be old, so it must not keep a request from a server. */
static void read_sure_status(struct raft_node_status *status)
{
    raft_node_status(&adapter.common.base, status);
    if (probes.recipe.reads_traffic) {
        status->core.leader = 0;
        status->unknown = RAFT_KNOWN_ALL;
    }
}

/* Answers the client. NO_LEADER becomes NOT_LEADER if this node knows another leader. */
static void finish(struct kv_request *request, enum raft_reply_status status,
                   struct raft_span result)
{
    struct raft_node_status now;
    struct raft_reply *reply = &request->reply.reply;
    read_sure_status(&now);
    bool follows = now.core.leader != 0 && now.core.leader != now.core.id;

    reply->status = status == RAFT_REPLY_NO_LEADER && follows ? RAFT_REPLY_NOT_LEADER : status;
    if (status == RAFT_REPLY_OK) {
        reply->leader = now.core.id;
    } else if (follows) {
        reply->leader = now.core.leader;
    } else {
        reply->leader = 0;
    }

    /* A client's hello (seq 0) needs some index. The index of a write is unknown. */
    reply->index = reply->seq == 0 ? 1 : 0;
    reply->result = result;

    if (request->done != NULL) {
        request->done(request->context, reply->status, 0, result);
    } else {
        raft_comms_send(adapter.common.comms, &request->reply, &request->address);
    }

    bool may_have_run = status == RAFT_REPLY_OK || status == RAFT_REPLY_UNKNOWN;
    /* A write that may have run keeps its seq, so that clients_receive() ignores its copies. */
    if (!may_have_run || request->step == RAFT_KV_GET) {
        reply->seq = 0;
    }
}

/* Asks a server that runs elsewhere for its cluster, because another server may take over its
 * address at any time (identity.c). `done` gets the answer, and a copy of `kept` in request->kept.
 * Returns false, and does nothing, if no such check applies. */
static bool confirm_cluster(struct kv_request *request, struct raft_span kept,
                            void (*done)(void *context, struct raft_probe_answer *answer))
{
    uint32_t index = identity_find_probe();
    char why[TEXT_BYTES];
    if (index == RAFT_RECIPE_STEPS_MAX) {
        return false;
    }

    const struct raft_probe_request asked = {
        .until = probes.reading.sources[index].rules.until, .done = done, .context = request};
    request->is_open =
        clients_ask(&probes.recipe.probes[index], (struct raft_recipe_words){0}, asked, why);
    open_count += request->is_open;

    if (request->is_open) {
        request->kept =
            (struct raft_span){memcpy(raft_malloc(kept.bytes), kept.data, kept.bytes), kept.bytes};
    } else {
        finish(request, request->is_sent ? RAFT_REPLY_UNKNOWN : RAFT_REPLY_NO_LEADER,
               (struct raft_span){why, strlen(why)});
    }

    return true;
}

/* Passes the kept result on if the server is still the right one. */
static void on_cluster_after(void *context, struct raft_probe_answer *answer)
{
    struct kv_request *request = context;
    const struct raft_span result = request->kept;
    const char *doubt = identity_find_doubt(answer);
    char why[TEXT_BYTES];

    request->is_open = false;
    open_count--;

    if (doubt == NULL) {
        finish(request, RAFT_REPLY_OK, result);
    } else {
        (void)snprintf(why, sizeof why, "ignoring the response: after the request, n%u %s",
                       adapter.common.id, doubt);
        finish(request, request->step == RAFT_KV_GET ? RAFT_REPLY_NO_LEADER : RAFT_REPLY_UNKNOWN,
               (struct raft_span){why, strlen(why)});
    }

    free((void *)result.data);
}

/* Answers with a result of the key-value app: a status byte and a value. A result that comes from
 * the server must first pass confirm_cluster(). */
static void finish_with_result(struct kv_request *request, enum raft_kv_status status,
                               struct raft_span value)
{
    uint8_t *result = raft_malloc(value.bytes + 1);
    result[0] = (uint8_t)status;
    memcpy(result + 1, value.data, value.bytes);

    const struct raft_span whole = {result, value.bytes + 1};
    if (!request->is_sent || !confirm_cluster(request, whole, on_cluster_after)) {
        finish(request, RAFT_REPLY_OK, whole);
    }

    free(result);
}

/* Ends a get that would fail again. */
static void refuse_get(struct kv_request *request, const char *why, const char *answer)
{
    char text[2 * TEXT_BYTES];
    (void)snprintf(text, sizeof text, "%s%s", why, answer);
    finish_with_result(request, RAFT_KV_BAD, (struct raft_span){text, strlen(text)});
}

/* For an answer to a get without a value: returns why a retry cannot help, or NULL if it may. A
 * node that does not lead may give any answer, so a retry may help there. */
static const char *find_lasting_failure(long status)
{
    struct raft_node_status now;
    read_sure_status(&now);
    bool leads = now.core.role == RAFT_ROLE_LEADER && (now.unknown & RAFT_KNOWN_ROLE) == 0;

    if (status / 100 == 2) {
        return leads ? "the recipe's value rule does not match: " : NULL;
    }

    if (!leads && probes.recipe.probes_count > 0) {
        return NULL;
    }

    if (status == 301 || status == 308) {
        return "raftctl does not follow redirects: ";
    }

    /* The statuses 401, 403, 404 and 405 say that the request itself is denied or wrong. */
    return status == 401 || (status >= 403 && status <= 405)
               ? "none of the recipe's get rules matches: "
               : NULL;
}

/* Returns false if the answer has no value. */
static bool finish_get(struct kv_request *request, struct raft_probe_answer *answer)
{
    size_t bytes = 0;
    char *value = raft_probe_read_value(&probes.recipe, &rules[RAFT_KV_GET], answer, &bytes);
    if (value == NULL) {
        return false;
    }

    if (bytes > RAFT_KV_VALUE_BYTES_MAX) {
        refuse_get(request, "the value exceeds 1 MiB, the limit of raftctl get", "");
    } else {
        finish_with_result(request, RAFT_KV_OK, (struct raft_span){value, bytes});
    }

    free(value);
    return true;
}

/* Ends a request without a result. The client gets a description of the answer. */
static void finish_with_answer(struct kv_request *request, enum raft_reply_status status,
                               const struct raft_probe_answer *answer)
{
    char text[TEXT_BYTES];
    clients_describe(adapter.common.id, verbs[request->step], answer, false, text);
    finish(request, status, (struct raft_span){text, strlen(text)});
}

/* Passes on the body of a whole answer. A long one is dropped. */
static void take_rest_answer(struct kv_request *request, const struct raft_probe_answer *answer)
{
    struct raft_span body = answer->text.bytes;
    if (body.bytes >= REST_BYTES) {
        body.bytes = 0;
    }

    finish_with_result(request, answer->is_success ? RAFT_KV_OK : RAFT_KV_BAD, body);
}

static void take_write_answer(struct kv_request *request, enum raft_probe_outcome outcome,
                              const struct raft_probe_answer *answer)
{
    int step = request->step;
    if (outcome == RAFT_PROBE_DIFFERS) {
        finish_with_result(request, RAFT_KV_MISMATCH, no_value);
        return;
    }

    if (outcome == RAFT_PROBE_DONE) {
        finish_with_result(request, RAFT_KV_OK, no_value);
        return;
    }

    if (outcome == RAFT_PROBE_REJECTED) {
        char text[TEXT_BYTES];
        clients_describe(adapter.common.id, verbs[step], answer, true, text);
        finish_with_result(request, RAFT_KV_BAD, (struct raft_span){text, strlen(text)});
        return;
    }

    /* The write may have run, so the client must not repeat it. */
    finish_with_answer(request, RAFT_REPLY_UNKNOWN, answer);
}

static void take_get_answer(struct kv_request *request, struct raft_probe_answer *answer)
{
    if (finish_get(request, answer)) {
        return;
    }

    /* A too large answer is final, and its text says so itself. */
    bool is_too_large = answer->is_too_large || answer->text.has_hit_limit;
    const char *why = is_too_large ? "" : find_lasting_failure(answer->text.status);
    if (why != NULL) {
        char text[TEXT_BYTES];
        clients_describe(adapter.common.id, verbs[RAFT_KV_GET], answer, true, text);
        refuse_get(request, why, text);
        return;
    }

    /* A read has no effect, so the client may try again. */
    finish_with_answer(request, RAFT_REPLY_NO_LEADER, answer);
}

/* Ends a request according to the answer of the server. */
static void take_answer(void *context, struct raft_probe_answer *answer)
{
    struct kv_request *request = context;
    int step = request->step;
    request->is_open = false;
    request->is_sent = answer->is_sent;
    open_count--;

    enum raft_probe_outcome outcome =
        raft_probe_judge(&probes.recipe, steps[step], &rules[step], answer);

    /* A raftnode has no leader, so the request has had no effect. */
    if (step == REST && answer->text.status == 503) {
        outcome = RAFT_PROBE_REFUSED;
    }

    if (outcome == RAFT_PROBE_REFUSED) {
        finish_with_answer(request, RAFT_REPLY_NO_LEADER, answer);
    } else if (step == REST && answer->failure == NULL) {
        take_rest_answer(request, answer);
    } else if (outcome == RAFT_PROBE_MISSING) {
        finish_with_result(request, RAFT_KV_NOT_FOUND, no_value);
    } else if (step == RAFT_KV_GET) {
        take_get_answer(request, answer);
    } else {
        take_write_answer(request, outcome, answer);
    }
}

/* -- requests ---------------------------------------------------------------------------------- */

/* False: the server may be of another cluster (sets `why`), or has the wrong role (may set it).
 * `answer` is that of the probe of confirm_cluster(), or NULL before that probe. */
static bool may_ask(const struct kv_request *request, struct raft_probe_answer *answer,
                    char why[TEXT_BYTES])
{
    raft_id other = members_find_other_founding();
    const char *doubt = identity_find_doubt(answer);
    if (doubt == NULL) {
        doubt = identity_find_wrong_role(request->is_stale);
    }

    if (other != 0) {
        (void)snprintf(why, TEXT_BYTES,
                       "the request was not sent: n%u and n%u have data from separately created "
                       "clusters. See MANUAL RECOVERY in raftctl help hosts",
                       adapter.common.id, other);
    } else if (doubt != NULL && doubt[0] != 0) {
        (void)snprintf(why, TEXT_BYTES, "n%u %s, so the request was not sent", adapter.common.id,
                       doubt);
    }

    return other == 0 && doubt == NULL;
}

/* Sends a valid command to the server. */
static void send_command(struct kv_request *request, struct raft_span command)
{
    struct raft_kv_command kv;
    char why[TEXT_BYTES];
    bool is_valid = raft_kv_decode(command, &kv);
    ASSERT(is_valid);

    const struct raft_recipe_words words = {.key = kv.key, .value = kv.value, .old = kv.expected};
    const struct raft_probe_request asked = {.is_write = request->step != RAFT_KV_GET,
                                             .until = rules[request->step].until,
                                             .done = take_answer,
                                             .context = request};

    request->is_open = clients_ask(steps[request->step], words, asked, why);
    open_count += request->is_open;

    if (!request->is_open) {
        finish_with_result(request, RAFT_KV_BAD, (struct raft_span){why, strlen(why)});
    }
}

static void on_cluster_before(void *context, struct raft_probe_answer *answer)
{
    struct kv_request *request = context;
    const struct raft_span command = request->kept;
    char why[TEXT_BYTES] = "";

    request->is_open = false;
    open_count--;

    if (may_ask(request, answer, why)) {
        send_command(request, command);
    } else {
        finish(request, RAFT_REPLY_NO_LEADER, (struct raft_span){why, strlen(why)});
    }

    free((void *)command.data);
}

/* Copies `wanted` into the ring and sends the command to the server, or refuses it. */
static void begin_request(struct kv_request *wanted, struct raft_span command)
{
    struct raft_kv_command kv;
    char why[TEXT_BYTES] = "";

    const uint8_t *bytes = command.data;
    bool is_rest = probes.recipe.has_rest && command.bytes > 0 && bytes[0] == RAFT_RECIPE_REST_MARK;
    if (is_rest) {
        command = (struct raft_span){bytes + 1, command.bytes - 1};
    }

    bool is_valid = raft_kv_decode(command, &kv);
    int op = is_valid ? (int)kv.op : RAFT_KV_DEL; /* No recipe has a step for DEL. */
    wanted->step = is_rest ? REST : op;
    const struct raft_recipe_step *step = is_valid ? steps[wanted->step] : &no_step;

    if (step->source == RAFT_RECIPE_NONE) {
        (void)snprintf(why, sizeof why, "the recipe has no %s step; see raftctl help servers",
                       is_valid ? verbs[kv.op] : "such");
        finish_with_result(wanted, RAFT_KV_BAD, (struct raft_span){why, strlen(why)});
        return;
    }

    if (!probes.is_set_up ||
        open_count >= (step->source == RAFT_RECIPE_COMMAND ? OPEN_COMMANDS_MAX : OPEN_MAX)) {
        (void)snprintf(
            why, sizeof why,
            probes.is_set_up
                ? "the request was not sent to n%u: %u earlier requests are still pending"
                : "the request was not sent to n%u: setup has not succeeded yet",
            adapter.common.id, open_count);
        finish(wanted, RAFT_REPLY_BUSY, (struct raft_span){why, strlen(why)});
        return;
    }

    if (!may_ask(wanted, NULL, why)) {
        finish(wanted, RAFT_REPLY_NO_LEADER, (struct raft_span){why, strlen(why)});
        return;
    }

    /* An open request must keep its place. The ring has more places than OPEN_MAX, so this ends. */
    while (requests[next_request % REQUESTS_MAX].is_open) {
        next_request++;
    }
    struct kv_request *request = &requests[next_request++ % REQUESTS_MAX];
    *request = *wanted;
    if (!confirm_cluster(request, command, on_cluster_before)) {
        send_command(request, command);
    }
}

void clients_submit(struct raft_node *node, const struct raft_session_name *name,
                    struct raft_span command, raft_node_done done, void *context)
{
    (void)node;
    (void)name; /* Servers have no sessions. */
    begin_request(&(struct kv_request){.done = done, .context = context}, command);
}

void clients_receive(const struct raft_packet *packet, const struct raft_address *from)
{
    const struct raft_request *asked = &packet->request;
    struct raft_node_status now;
    struct kv_request wanted = {
        .is_stale = asked->read == RAFT_READ_LOCAL,
        .reply = {.kind = RAFT_PACKET_REPLY, .id = packet->id, .reply.seq = asked->seq},
        .address = *from};
    memcpy(wanted.reply.reply.client, asked->client, sizeof asked->client);

    if (asked->seq == 0) { /* A hello. A node that knows of no leader lets the client wait. */
        read_sure_status(&now);
        bool is_leaderless = now.core.leader == 0 && (now.unknown & RAFT_KNOWN_LEADER) == 0;
        finish(&wanted, is_leaderless ? RAFT_REPLY_NO_LEADER : RAFT_REPLY_OK,
               (struct raft_span){0});
        return;
    }

    for (struct kv_request *old = requests; old < requests + REQUESTS_MAX; old++) {
        if (old->reply.reply.seq == asked->seq &&
            memcmp(old->reply.reply.client, asked->client, sizeof asked->client) == 0) {
            old->reply.id = packet->id; /* A copy: the reply goes to its sender. */
            old->address = *from;
            return;
        }
    }

    begin_request(&wanted, asked->command);
}
