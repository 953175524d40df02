/* SPDX-License-Identifier: MIT
 *
 * Writes the outline for the protocol that the nodes use, then the rules that all protocols share,
 * and then the outlines for the other protocols, because clients may use another one than the
 * nodes.
 *
 * No outline has a refused rule for a write: a wrong one would make sim accuse a correct server. A
 * regular expression for JSON names a key with its value. A bare word would also match the name of
 * a field, or a value that a client has stored.
 */
#include "simulate/sim_outline.h"

#include "base/text.h"

enum outline_kind { HTTP, TCP, NETRPC, GRPC, KINDS };

/* What the outline of one protocol depends on. */
struct section {
    FILE *out;
    const struct sim_outline *outline;
    char port[16]; /* such as "{port2}" */
};

static void write_http(const struct section *section)
{
    (void)fprintf(
        section->out,
        "# put: {http: 'PUT %s/kv/{key}', body: '{value}', ok: '200'}\n"
        "# get: {http: 'GET %s/kv/{key}', value: '(?s)(.*)', missing: '404'}\n"
        "#\n"
        "# Or, with a JSON body or a query:\n"
        "# put: {http: 'POST %s/set', body: '{\"key\": \"{key}\", \"value\": \"{value}\"}', ok: "
        ".success}\n"
        "# get: {http: 'GET %s/get?key={key}', value: .value, missing: '\"found\": ?false'}\n"
        "#\n"
        "# A rule of three digits, in quotes, matches that HTTP status; other rules see the body.\n"
        "# ok and value also require a 2xx status, and ok: '^' accepts any such response.\n"
        "# Redirects are not followed, because sim tries each node itself. To send headers, add\n"
        "# a line such as: headers: {Authorization: TOKEN}\n",
        section->port, section->port, section->port, section->port);
}

static void write_tcp(const struct section *section)
{
    (void)fprintf(
        section->out,
        "# put: {tcp: '%s', send: \"SET {key} {value}\\n\", until: '\\n', ok: '^OK'}\n"
        "# get: {tcp: '%s', send: \"GET {key}\\n\", until: '\\n', value: '^VALUE (\\w+)', "
        "missing: '^NOT_FOUND'}\n"
        "#\n"
        "# Each request has its own connection. send is the request, as text or JSON; \\n is a\n"
        "# line feed only within double quotes. until is a regular expression that ends the\n"
        "# response; omit it if the server closes the connection.\n",
        section->port, section->port);
}

static void write_netrpc(const struct section *section)
{
    const struct raft_traffic_protocol *protocol = &section->outline->protocol;
    char service[3 * RAFT_TRAFFIC_NAME_BYTES];
    raft_text_format(service, sizeof service, "%s%s/SERVICE", section->port, protocol->tunnel);

    (void)fprintf(
        section->out,
        "# put: {netrpc: '%s.Put', body: '{\"Key\": \"{key}\", \"Value\": \"{value}\"}', ok: "
        "'\"Err\":\"OK\"'}\n"
        "# get: {netrpc: '%s.Get', body: '{\"Key\": \"{key}\"}', value: .Value, missing: "
        "'\"Err\":\"(Err)?NoKey\"', refused: "
        "'\"Err\":\"(Err)?WrongLeader\"|\"WrongLeader\":true'}\n"
        "#\n",
        service, service);

    (void)fputs(
        "# SERVICE is the type that has the methods for clients, as given to rpc.Register.\n",
        section->out);
    if (protocol->service[0] != '\0') {
        (void)fprintf(section->out,
                      "# The nodes call each other's %s, but clients often have another service.\n",
                      protocol->service);
    }

    (void)fputs(
        "# Name the method as a Go client does. If the server uses rpc.HandleHTTP, /_goRPC_ must\n"
        "# follow the port. The body is the method's argument as JSON, with the Go names of its\n"
        "# fields. Check them, because Go ignores a misspelled one. Mark the types that JSON\n"
        "# lacks: {\"uint\": 7}, {\"bytes\": \"SET {key} {value}\"}, {\"map\": {\"a\": 1}},\n"
        "# {\"interface\": \"text\"}, or {\"interface\": {\"Key\": \"{key}\"}, \"type\": "
        "\"main.Op\"} for a\n"
        "# struct that gob.Register names so. A uuid.UUID is {\"uuid\": {request_number}}, and a\n"
        "# time.Time is {\"time\": SECONDS}.\n"
        "#\n"
        "# The rules see the reply as JSON without spaces, as in {\"Err\":\"OK\",\"Value\":\"7\"}, "
        "or as\n"
        "# {\"result\":7} if it is not a struct. A path does not match false, 0 or \"\". Bytes are "
        "in\n"
        "# base64, which get decodes if you add base64: true. If the method returns an error, the\n"
        "# rules see its text, and ok and value never match. ok: '^' accepts any other reply.\n",
        section->out);
}

static void write_grpc_step(const struct section *section, const char *key, const char *step,
                            const char *outline)
{
    if (step[0] != 0) {
        (void)fprintf(section->out, "%s: %s\n", key, step);
    } else {
        (void)fprintf(section->out, "# %s: {grpc: '%s/PACKAGE.SERVICE/METHOD', body: %s}\n", key,
                      section->port, outline);
    }
}

static void write_grpc(const struct section *section)
{
    const struct sim_outline *outline = section->outline;
    const struct raft_grpc_draft *draft = &outline->grpc;
    FILE *out = section->out;

    if (!outline->has_proto) {
        (void)fputs("# proto: FILE.proto\n", out);
    }
    write_grpc_step(section, "put", draft->put,
                    "'{\"key\": \"{key}\", \"value\": \"{value}\"}', ok: .success");
    write_grpc_step(section, "get", draft->get,
                    "'{\"key\": \"{key}\"}', value: .value, missing: NOT_FOUND");
    (void)fputs("#\n", out);

    if (draft->methods[0] != 0) {
        (void)fprintf(out, "# The methods that are not Raft's: %s\n", draft->methods);
    } else if (outline->has_proto) {
        (void)fputs("# The .proto file has only Raft's methods.\n", out);
    }

    (void)fputs(
        "# If there are several .proto files, concatenate them, and set proto to the result.\n"
        "# The body and the response are JSON with the file's field names, and bytes in base64:\n"
        "# send {key64} and {value64}, and add base64: true to get. The response has no spaces,\n"
        "# and shows unset fields too, as in {\"success\":false,\"value\":\"\"}. A path does not "
        "match\n"
        "# false, 0 or \"\". Match an enum with a regular expression, such as '\"code\":\"OK\"'. A "
        "rule\n"
        "# may also be a status, such as OK or NOT_FOUND. After a failed call, the rules see the\n"
        "# text \"STATUS: message\".\n",
        out);
}

static const struct {
    const char *name;
    void (*write)(const struct section *section);
} kinds[KINDS] = {[HTTP] = {"HTTP", write_http},
                  [TCP] = {"plain TCP", write_tcp},
                  [NETRPC] = {"Go's net/rpc", write_netrpc},
                  [GRPC] = {"gRPC", write_grpc}};

static enum outline_kind choose_kind(const struct sim_outline *outline)
{
    if (outline->grpc.methods[0] != 0) {
        return GRPC;
    }

    switch (outline->protocol.transport) {
    case RAFT_TRAFFIC_OWN_FORMAT:
        return TCP;
    case RAFT_TRAFFIC_GRPC:
        return GRPC;
    case RAFT_TRAFFIC_NETRPC:
        return NETRPC;
    case RAFT_TRAFFIC_UNSEEN:
    case RAFT_TRAFFIC_HTTP:
    case RAFT_TRAFFIC_ETCD:
        break;
    }
    return HTTP;
}

/* A second port is assumed to be for clients, except that net/rpc usually serves all on one. */
static void write_section(FILE *out, const struct sim_outline *outline, enum outline_kind kind)
{
    bool is_shared = kind == NETRPC && outline->protocol.transport == RAFT_TRAFFIC_NETRPC;
    uint32_t port = is_shared ? outline->ports.peer_kind : outline->ports.client_kind;
    struct section section = {out, outline, "{port}"};
    if (port > 1) {
        raft_text_format(section.port, sizeof section.port, "{port%u}", port);
    }

    kinds[kind].write(&section);
}

static void write_rules(FILE *out)
{
    (void)fputs(
        "\n"
        "# If the server cannot read a key, omit get. sim then still writes, but it cannot find\n"
        "# lost writes.\n"
        "#\n"
        "# In a request, {key} and {value} are the client's; in sim, both are small numbers.\n"
        "# {request_number} is new for each request, so use it for a client or request id. Use\n"
        "# the port on which the server takes clients: {port}, {port2} and so on, as in run\n"
        "# or in nodes.\n"
        "#\n"
        "# A rule is a JSON path, such as .data.value, or a regular expression. The first rule of\n"
        "# this list that matches the response decides:\n"
        "#   refused  The request will never take effect. It is optional, and must not match an\n"
        "#            absent key, or a write that a deposed leader may have appended.\n"
        "#   missing  The key of a get does not exist. Unless refused matches first, it must not\n"
        "#            match the response of a node that merely does not lead. If an absent\n"
        "#            key reads as an empty value, match that, as in '\"Value\":\"\"'.\n"
        "#   ok       The put is committed. If a server replies earlier, sim finds lost writes.\n"
        "#   value    The result of a get: the value at the path, or the group in parentheses.\n"
        "# If none matches, a read is retried, and a write counts as possibly done, which is "
        "safe.\n"
        "# If no request succeeds, sim quotes a response with the rule that matched it. In JSON,\n"
        "# match a key with its value: a bare word also matches a field's name or a stored value.\n"
        "\n"
        "# Enable this line if get must never return an outdated value. sim then checks that.\n"
        "# reads: linearizable\n",
        out);
}

static void write_probe(FILE *out, const struct sim_outline *outline)
{
    if (outline->protocol.transport == RAFT_TRAFFIC_ETCD) {
        (void)fputs("\n# The nodes use etcd's protocol.\nwire: etcd\n", out);
    } else if (outline->lacks_leader) {
        (void)fputs(
            "\n"
            "# No leader was seen in the traffic. A probe can read each node's role and term from\n"
            "# a request, or from the lines that the server prints. Adapt one of these:\n"
            "# probe: {http: 'GET {port}/status', role: .role, term: .term}\n"
            "# probe: {file: log, role: 'became (leader|follower|candidate)', term: 'term "
            "(\\d+)'}\n",
            out);
    }
}

void sim_write_outline(FILE *out, const struct sim_outline *outline)
{
    enum outline_kind first = choose_kind(outline);
    sim_write_ports(out, &outline->ports);
    write_probe(out, outline);

    if (sim_outline_is_complete(outline)) {
        (void)fputs("\n# These steps are guessed from the names in the .proto file. Compare their "
                    "rules with\n# the list below.\n",
                    out);
    } else {
        (void)fprintf(out,
                      "\n# Adapt one put and one get to your server, and remove the # before them. "
                      "These are\n# for clients that use %s; other protocols follow below.\n",
                      kinds[first].name);
    }
    write_section(out, outline, first);
    write_rules(out);

    for (enum outline_kind kind = 0; kind < KINDS && !sim_outline_is_complete(outline); kind++) {
        if (kind != first) {
            (void)fprintf(out, "\n# If clients use %s:\n", kinds[kind].name);
            write_section(out, outline, kind);
        }
    }
}
