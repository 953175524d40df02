/* SPDX-License-Identifier: MIT */
/* Checks a raft_server_config, and opens the log, the transport and the server for it. Also passes
 * new endpoints of peers to a running server. A "place" describes a node: id, name and endpoint. */
#include "server/embed.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/random.h"
#include "base/standard_fds.h"
#include "base/text.h"
#include "comms/endpoint.h"
#include "comms/key.h"
#include "log/directory.h"
#include "log/rules.h"
#include "server/internal.h"
#include "server/mailbox.h"
#include "server/open.h"
#include "server/simulated.h"

enum { ELECTION_US = 500000, HEARTBEAT_US = 50000, NAME_MAX_BYTES = 63 };

/* The descriptors that a server opens, plus some for its connections. */
enum { DESCRIPTORS = 24 };

/* A smaller value was probably meant as milliseconds. */
enum { ELECTION_US_MIN = 1000 };

static const struct raft_server_names default_names = {
    .directory = "working_dir", .election = "election_timeout", .heartbeat = "heartbeat_interval"};

struct raft_server_config raft_server_defaults(void)
{
    return (struct raft_server_config){.serializer = raft_serializer_msgpack(),
                                       .election_timeout = ELECTION_US,
                                       .heartbeat_interval = HEARTBEAT_US,
                                       .pre_vote = true,
                                       .founding = RAFT_FOUNDING_ALL,
                                       .check_quorum = true};
}

/* -- checks -------------------------------------------------------------------------------------*/

/* Returns this node for i = 0, and the other nodes for i = 1 to others_count. */
static const struct raft_server_place *node_at(const struct raft_server_config *config, uint32_t i)
{
    return i == 0 ? &config->self : &config->others[i - 1];
}

/* Returns what is wrong with a node's description, or nullptr. */
static const char *check_node(const struct raft_server_place *place)
{
    struct raft_endpoint endpoint = {.id = place->id};
    if (place->id == 0) {
        return "id: expected a positive number";
    }

    if (place->name != nullptr &&
        (place->name[0] == '\0' || strlen(place->name) > NAME_MAX_BYTES)) {
        return "name: expected 1 to 63 bytes";
    }

    enum raft_error error = place->endpoint == nullptr
                                ? RAFT_INVALID
                                : raft_endpoint_read_name(place->endpoint, &endpoint);
    if (error == RAFT_TOO_LARGE) {
        return "endpoint: expected a host name of at most 63 bytes";
    }

    return error == RAFT_OK ? nullptr
                            : "endpoint: expected HOST:PORT, such as 127.0.0.1:9101, [::1]:9101 or "
                              "db1.example.org:9101";
}

/* Returns what two nodes wrongly have in common, or nullptr. */
static const char *check_pair(const struct raft_server_place *first,
                              const struct raft_server_place *second)
{
    const struct raft_server_place *pair[2] = {first, second};
    char names[2][NAME_MAX_BYTES + 1];
    struct raft_endpoint endpoints[2] = {{.id = first->id}, {.id = second->id}};
    union raft_socket_address addresses[2];
    bool are_numeric = true;

    for (int i = 0; i < 2; i++) {
        (void)snprintf(names[i], sizeof names[i], "n%u", pair[i]->id);
        if (pair[i]->name != nullptr) {
            (void)snprintf(names[i], sizeof names[i], "%s", pair[i]->name);
        }
        enum raft_error error = raft_endpoint_read_name(pair[i]->endpoint, &endpoints[i]);
        ASSERT(error == RAFT_OK); /* It was checked. */
        are_numeric = raft_endpoint_parse(&endpoints[i], &addresses[i]) == RAFT_OK && are_numeric;
    }

    if (first->id == second->id) {
        return "id: must be unique";
    }

    if (strcmp(names[0], names[1]) == 0) {
        return "name: must be unique";
    }

    if (are_numeric && addresses[0].any.sa_family != addresses[1].any.sa_family) {
        return "endpoint: IPv4 and IPv6 addresses cannot be mixed";
    }

    return raft_endpoint_is_same(&endpoints[0], &endpoints[1]) ? "endpoint: must be unique"
                                                               : nullptr;
}

/* `members` is the name of the nodes' field in messages; nullptr = they are `self` and `others`. */
static enum raft_error check_nodes(const struct raft_server_config *config, const char *members,
                                   char *message, size_t message_bytes)
{
    for (uint32_t i = 0; i <= config->others_count; i++) {
        const struct raft_server_place *place = node_at(config, i);
        const char *problem = check_node(place);
        for (uint32_t j = 0; problem == nullptr && j < i; j++) {
            problem = check_pair(node_at(config, j), place);
        }

        if (problem != nullptr && members != nullptr) {
            return raft_text_fail(message, message_bytes, RAFT_INVALID, "%s: %s", members, problem);
        }
        if (problem != nullptr && i == 0) {
            return raft_text_fail(message, message_bytes, RAFT_INVALID, "self.%s", problem);
        }
        if (problem != nullptr) {
            return raft_text_fail(message, message_bytes, RAFT_INVALID, "others[%u].%s", i - 1,
                                  problem);
        }
    }

    return RAFT_OK;
}

/* Returns what is wrong with the other fields, or nullptr. Where the field's name comes from
 * `names`, it is stored in *field, and the result begins with the colon after it. */
static const char *check_fields(const struct raft_server_config *config,
                                const struct raft_server_names *names, const char **field)
{
    if (config->cluster == nullptr || config->cluster[0] == '\0' ||
        strlen(config->cluster) > NAME_MAX_BYTES) {
        return "cluster: expected a name of 1 to 63 bytes";
    }

    if (config->working_dir == nullptr || config->working_dir[0] == '\0') {
        *field = names->directory;
        return ": expected the path of a directory that only this node uses";
    }

    if (config->others_count >= RAFT_NODES_MAX ||
        (config->others_count > 0 && config->others == nullptr)) {
        *field = names->members != nullptr ? names->members : "others_count";
        return ": expected 0 to 62, matching the number of other nodes";
    }

    if (config->app == nullptr) {
        return "app: must not be NULL (app/kv.h provides a ready-made app)";
    }

    if (config->election_timeout < ELECTION_US_MIN) {
        *field = names->election;
        return ": expected at least 1000 microseconds (raft_server_defaults sets "
               "500000)";
    }

    if (config->heartbeat_interval == 0 ||
        config->heartbeat_interval >= config->election_timeout / 2) {
        *field = names->heartbeat;
        return ": expected more than 0 and less than half the election timeout";
    }

    if (config->fast_failover && !config->pre_vote) {
        return "fast_failover: needs pre_vote";
    }

    if ((unsigned)config->transport >= RAFT_TRANSPORT_COUNT) {
        return "transport: expected RAFT_TRANSPORT_UDP or RAFT_TRANSPORT_TCP";
    }

    if ((unsigned)config->founding >= RAFT_FOUNDING_COUNT) {
        return "founding: expected RAFT_FOUNDING_MAJORITY, RAFT_FOUNDING_ALL or "
               "RAFT_FOUNDING_NEVER";
    }

    if ((unsigned)config->copies >= RAFT_COPIES_COUNT) {
        return "copies: expected RAFT_COPIES_DETECT, RAFT_COPIES_ASSUME or RAFT_COPIES_TRUST";
    }

    if (config->key != nullptr && config->key_file != nullptr) {
        return "key_file: must be NULL when key is set";
    }

    if ((config->key != nullptr || config->key_file != nullptr) && config->comms != nullptr) {
        return "key: cannot be used with a custom comms, which must authenticate its own datagrams";
    }

    return nullptr;
}

/* The program's own adapters may be made for another version, or lack a function. */
static enum raft_error check_adapters(const struct raft_server_config *config, char *message,
                                      size_t message_bytes)
{
    const struct raft_serializer *const serializers[] = {config->serializer,
                                                         config->log_serializer};
    enum raft_error error = raft_app_check(config->app, message, message_bytes);
    if (error == RAFT_OK && config->log != nullptr) {
        error = raft_log_check(config->log, message, message_bytes);
    }
    if (error == RAFT_OK && config->comms != nullptr) {
        error = raft_comms_check(config->comms, message, message_bytes);
    }

    for (size_t i = 0; error == RAFT_OK && i < 2; i++) {
        if (serializers[i] != nullptr) {
            error = raft_serializer_check(serializers[i], message, message_bytes);
        }
    }

    return error;
}

/* A generated key would not do, because the nodes may run as different users or on other hosts. */
static enum raft_error check_key(const struct raft_server_config *config, char *message,
                                 size_t message_bytes)
{
    if (config->key != nullptr || config->key_file != nullptr || config->comms != nullptr) {
        return RAFT_OK;
    }

    return raft_text_fail(message, message_bytes, RAFT_INVALID,
                          "key_file: missing, so other users could join the cluster. Create a key "
                          "with " RAFT_KEY_COMMAND " and give it to all nodes, or set key_file to "
                          "\"" RAFT_KEY_NONE "\"");
}

static enum raft_error check_config(const struct raft_server_config *config,
                                    const struct raft_server_names *names, char *message,
                                    size_t message_bytes)
{
    const char *field = "";
    const char *problem = config != nullptr ? check_fields(config, names, &field)
                                            : "config: must not be NULL (see raft_server_defaults)";
    if (problem != nullptr) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID, "%s%s", field, problem);
    }

    enum raft_error error = check_adapters(config, message, message_bytes);
    if (error == RAFT_OK) {
        error = check_nodes(config, names->members, message, message_bytes);
    }

    return error == RAFT_OK ? check_key(config, message, message_bytes) : error;
}

enum raft_error raft_server_check(const struct raft_server_config *config, char *message,
                                  size_t message_bytes)
{
    return check_config(config, &default_names, message, message_bytes);
}

/* -- opening ------------------------------------------------------------------------------------*/

static enum raft_error make_directory(const char *path, const char *field, char *message,
                                      size_t message_bytes)
{
    char inside[PATH_MAX];
    (void)snprintf(inside, sizeof inside, "%s/.", path); /* open_server() checked the length. */

    struct raft_file_making making = {.mode = 0700};
    if (raft_file_make_folder(path, &making) && access(inside, W_OK | X_OK) == 0) {
        return RAFT_OK;
    }

    int code = errno;
    return raft_text_fail(message, message_bytes, raft_error_of_errno(code),
                          "%s: cannot write in %s: %s", field, path, strerror(code));
}

static enum raft_error open_log(const struct raft_server_config *config, const char *path,
                                struct raft_server_parts *parts, char *message,
                                size_t message_bytes)
{
    enum raft_error error =
        make_directory(config->working_dir, parts->names->directory, message, message_bytes);
    if (error != RAFT_OK || parts->options.log != nullptr) {
        return error;
    }

    error = make_directory(path, parts->names->directory, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    const struct raft_serializer *records = config->log_serializer;
    const struct raft_log_lmdb_options store = {
        .directory = path,
        .identity = {.cluster = parts->cluster,
                     .node = config->self.id,
                     .records = records != nullptr ? raft_log_codec_mark(records) : 0},
        .repairable = config->others_count > 0};
    error = raft_log_journal_open(&store, &parts->options.log, message, message_bytes);

    if (error == RAFT_OK && records != nullptr) {
        parts->options.log = raft_log_codec_create(parts->options.log, records);
    }
    return error;
}

/* Translates the configuration into the options of the node and of the server. */
static void fill_parts(const struct raft_server_config *config, struct raft_server_parts *parts)
{
    struct raft_server_options *options = &parts->options;
    bool is_durable = config->log == nullptr || !raft_log_is_memory(config->log);
    options->node = (struct raft_node_options){
        .core = {.id = config->self.id,
                 .election_timeout = config->election_timeout,
                 .heartbeat_interval = config->heartbeat_interval,
                 .pre_vote = config->pre_vote,
                 .fast_failover = config->fast_failover,
                 .check_quorum = config->check_quorum},
        .limits = raft_limits_default(),
        .incarnation = raft_random_system() | 1, /* never 0 */
        .seed = raft_random_system(),
        .snapshot_every = config->snapshot_every,
        .check = true,
        .forwards = config->forward,
        .folder = is_durable ? raft_random_system() | 1 : 0, /* id for a new data folder */
        .founding = config->founding,
        .copies = config->copies};
    raft_simulated_found(config, &options->node);

    for (uint32_t i = 0; i <= config->others_count; i++) {
        struct raft_endpoint *endpoint = &parts->nodes.list[parts->nodes.count++];
        endpoint->id = node_at(config, i)->id;
        enum raft_error error = raft_endpoint_read_name(node_at(config, i)->endpoint, endpoint);
        ASSERT(error == RAFT_OK); /* The endpoints and their number were checked. */
        /* `others` lists all known nodes; node.config has the first voters. */
        (void)raft_config_set(&options->node.others, endpoint->id, RAFT_MEMBER_LEARNER);
        if (!config->joins) {
            (void)raft_config_set(&options->node.config, endpoint->id, RAFT_MEMBER_VOTER);
        }
    }

    parts->transport = config->transport;
    parts->key = config->key;
    parts->key_file = config->key_file;

    options->serializer =
        config->serializer != nullptr ? config->serializer : raft_serializer_msgpack();
    options->http = config->http;
    options->embedded = true;
    options->silent = !config->trace;
    options->lines = config->lines;
    options->patience = config->patience;
}

/* Checks that enough descriptors are free, by opening them. A server cannot handle a lack of them
 * later. */
static enum raft_error check_descriptors(char *message, size_t message_bytes)
{
    int fds[DESCRIPTORS];
    int count = 0;
    while (count < DESCRIPTORS && (fds[count] = eventfd(0, EFD_CLOEXEC)) >= 0) {
        count++;
    }
    int code = errno;

    for (int i = 0; i < count; i++) {
        (void)close(fds[i]); /* nothing was written */
    }

    return count == DESCRIPTORS ? RAFT_OK
                                : raft_text_fail(message, message_bytes, raft_error_of_errno(code),
                                                 "a node needs %d descriptors: %s (see ulimit -n)",
                                                 DESCRIPTORS, strerror(code));
}

static enum raft_error open_server(const struct raft_server_config *config,
                                   struct raft_server_parts *parts, struct raft_server **server,
                                   char *message, size_t message_bytes)
{
    char error_file[PATH_MAX];
    char log[PATH_MAX];
    char warning[PATH_MAX];

    enum raft_error error = check_config(config, parts->names, message, message_bytes);
    if (error == RAFT_OK) {
        raft_standard_fds_open();
        error = check_descriptors(message, message_bytes);
    }
    if (error != RAFT_OK) {
        return error;
    }

    if ((size_t)snprintf(error_file, sizeof error_file, "%s/errors.txt", config->working_dir) >=
        sizeof error_file) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID, "%s: the path is too long",
                              parts->names->directory);
    }

    parts->cluster = raft_hash_bytes(RAFT_HASH_SEED, config->cluster, strlen(config->cluster));
    (void)snprintf(log, sizeof log, "%s/log", config->working_dir); /* shorter than error_file */
    error = open_log(config, log, parts, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    fill_parts(config, parts);
    parts->awaits_recovery = raft_directory_is_recovering(log, warning, sizeof warning);
    parts->options.error_file = error_file;
    parts->options.shm = raft_shm_private(parts->cluster);
    error = raft_server_open_with(parts, server, message, message_bytes);
    parts->options.error_file = nullptr; /* The server has copied it. */

    if (error == RAFT_OK) {
        (*server)->table = parts->options.shm; /* The server owns it. */
        (*server)->publisher.has_no_readers = true;
        (*server)->writes.allows_any_thread = config->any_thread;
        if (parts->awaits_recovery) {
            raft_errors_say((*server)->errors, RAFT_LINE_NOTICE, "%s", warning);
        }
    } else {
        raft_shm_close(&parts->options.shm);
    }

    return error;
}

/* Skips an adapter that fails its check: its destroy function may be the one that is missing. */
static void close_adapters(struct raft_server_options *options)
{
    char ignored[256];
    if (options->udp != nullptr &&
        raft_comms_check(options->udp, ignored, sizeof ignored) == RAFT_OK) {
        raft_comms_destroy(&options->udp);
    }
    if (options->app != nullptr &&
        raft_app_check(options->app, ignored, sizeof ignored) == RAFT_OK) {
        raft_app_destroy(&options->app);
    }
    if (options->log != nullptr &&
        raft_log_check(options->log, ignored, sizeof ignored) == RAFT_OK) {
        raft_log_close(&options->log);
    }
}

enum raft_error raft_server_open(const struct raft_server_config *config,
                                 struct raft_server **server, char *message, size_t message_bytes)
{
    return raft_server_open_named(config, &default_names, server, message, message_bytes);
}

enum raft_error raft_server_open_named(const struct raft_server_config *config,
                                       const struct raft_server_names *names,
                                       struct raft_server **server, char *message,
                                       size_t message_bytes)
{
    *server = nullptr;
    if (config == nullptr) {
        return raft_server_check(config, message, message_bytes); /* writes the error */
    }

    struct raft_server_parts parts = {
        .options = {.log = config->log, .udp = config->comms, .app = config->app}, .names = names};
    enum raft_error error = open_server(config, &parts, server, message, message_bytes);
    if (error != RAFT_OK) {
        close_adapters(&parts.options);
    }
    return error;
}

/* -- new endpoints of peers ---------------------------------------------------------------------*/

struct introduction {
    struct raft_server *server;
    struct raft_endpoint endpoint; /* port 0 = forget it */
};

/* Runs on the server's thread. */
static void introduce(void *context, struct raft_node *node)
{
    struct introduction *introduction = context;
    const struct raft_endpoint *endpoint = &introduction->endpoint;
    const struct raft_server *server = introduction->server;
    if (node != nullptr) { /* else the server is being freed */
        raft_mailbox_introduce(server->mailbox, endpoint);
        raft_discovery_offer(server->discovery, endpoint);
    }
    free(introduction);
}

enum raft_error raft_server_introduce(struct raft_server *server,
                                      const struct raft_server_place *place)
{
    if (server == nullptr) {
        return RAFT_CLOSED;
    }

    bool is_forgotten = place != nullptr && place->id != 0 && place->endpoint == nullptr;

    /* A node cannot introduce itself. To forget a node, its id is enough. */
    if (place == nullptr || place->id == server->options.node.core.id ||
        (!is_forgotten && check_node(place) != nullptr)) {
        return RAFT_INVALID;
    }

    struct introduction *introduction = raft_calloc(1, sizeof *introduction);
    introduction->server = server;
    introduction->endpoint.id = place->id;
    enum raft_error error =
        is_forgotten ? RAFT_OK : raft_endpoint_read_name(place->endpoint, &introduction->endpoint);
    ASSERT(error == RAFT_OK); /* It was checked. */

    error = raft_server_post(server, introduce, introduction);
    if (error != RAFT_OK) {
        free(introduction);
    }
    return error;
}
