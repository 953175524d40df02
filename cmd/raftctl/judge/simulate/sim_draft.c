/* SPDX-License-Identifier: MIT */
/* Decides whether a search gets a draft recipe, and saves or prints it. */
#include "simulate/sim_draft.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/quote.h"
#include "base/units.h"
#include "simulate/sim_outline.h"
#include "spec/program.h"
#include "json/bytes.h"

enum { FILES_MAX = 1000, FILE_BYTES = 1 << 16, COMMAND_BYTES = 2 * PATH_MAX };
enum { SLOW_ELECTION_US = 1500000 }; /* Without this setting, `up` waits 3 s for an election. */

/* A JSON string is also valid YAML. */
static void write_field(FILE *out, const char *key, const char *value)
{
    char *quoted = raft_json_escape_controls(raft_json_quote(value, strlen(value)));
    (void)fprintf(out, "%s: %s\n", key, quoted);
    free(quoted);
}

/* Writes the command line of the search as the fields of a recipe. */
static void write_server(FILE *out, const struct options *options, const struct sim_ports *ports)
{
    static const char *const keys[][2] = {{"each", "each"},
                                          {"join", "join"},
                                          {"proto", "proto"},
                                          {"link", "link"},
                                          {"fields", "program_fields"},
                                          {"folder", "program_folder"}};

    char line[RAFT_SPEC_PROGRAM_BYTES] = "";
    for (int i = 0; i < options->argc; i++) {
        (void)raft_spec_program_append(line, sizeof line,
                                       options->argv[i]); /* It has fitted before. */
    }
    write_field(out, "run", line);

    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        if (options_given(options, keys[i][0])) {
            write_field(out, keys[i][1], options_text(options, keys[i][0], ""));
        }
    }
    if (options_given(options, "nodes") && ports->nodes_count == 0) {
        (void)fprintf(out, "nodes: %u\n", (unsigned)options_number(options, "nodes", 0));
    }
}

static void write_command(const struct options *options, const char *path,
                          char command[COMMAND_BYTES])
{
    raft_text_format(command, COMMAND_BYTES, "raftctl sim -f %s", raft_quote_word(path).text);
    if (options_given(options, "faults")) {
        append(command, COMMAND_BYTES, " --faults %s",
               raft_quote_word(options_text(options, "faults", "")).text);
    }
}

/* Returns the allocated text of a recipe that has this path. */
static char *make_recipe(const struct options *options, const struct sim_outline *outline,
                         const char *path)
{
    char *text = nullptr;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);
    ASSERT(out != nullptr);

    (void)fputs("# A recipe for raftctl. Its put and get steps let clients write and read keys, "
                "which\n# tests the server's log.\n",
                out);
    write_server(out, options, &outline->ports);
    if (outline->election_timeout != 0) {
        (void)fprintf(out, "election_timeout_ms: %" PRIu64 " # as measured\n",
                      outline->election_timeout / US_PER_MS);
    }
    sim_write_outline(out, outline);

    char command[COMMAND_BYTES];
    write_command(options, path, command);
    (void)fprintf(out, "\n# Then search again:\n# %s\n", command);

    int closed = fclose(out);
    ASSERT(closed == 0);
    return text;
}

/* Returns the allocated beginning of a file; "" if it cannot be read. */
static char *read_start(const char *path)
{
    char *text = raft_calloc(FILE_BYTES, 1);
    (void)raft_file_read(path, text, FILE_BYTES);
    return text;
}

/* Returns 0 if a file with this text has been created or exists already, else an errno. */
static int create_file(const char *path, const char *text)
{
    FILE *file = fopen(path, "wxe");
    if (file == nullptr && errno == EEXIST) {
        char *present = read_start(path);
        bool is_same = strcmp(present, text) == 0;
        free(present);
        return is_same ? 0 : EEXIST;
    }
    if (file == nullptr) {
        return errno;
    }

    int error = fputs(text, file) < 0 ? errno : 0;
    if (fclose(file) != 0) {
        error = errno;
    }
    if (error != 0) {
        (void)unlink(path);
    }
    return error;
}

/* The name has a suffix, because a server may read NAME.yaml as its own configuration. */
static int save(const struct sim_search *search, const struct sim_outline *outline,
                char path[SIM_STORY_PATH_BYTES])
{
    int error = EEXIST;
    for (unsigned i = 1; error == EEXIST && i <= FILES_MAX; i++) {
        raft_text_format(path, SIM_STORY_PATH_BYTES, i > 1 ? "%s-recipe-%u.yaml" : "%s-recipe.yaml",
                         search->name, i);
        char *text = make_recipe(&search->call->options, outline, path);
        error = create_file(path, text);
        free(text);
    }
    return error;
}

static void save_recipe(const struct sim_search *search, const struct sim_outline *outline)
{
    const struct call *call = search->call;
    FILE *out = call->json ? stderr : stdout;
    char path[SIM_STORY_PATH_BYTES];

    int error = save(search, outline, path);
    if (error != 0) {
        char *text = make_recipe(&call->options, outline, path);
        (void)fprintf(out, "\n# Cannot write %s: %s. Save this text elsewhere:\n%s", path,
                      strerror(error), text);
        free(text);
        return;
    }

    char command[COMMAND_BYTES];
    write_command(&call->options, path, command);
    (void)fprintf(
        out, "\nSaved the command line as %s. To test the log, %s its put and get, and run:\n%s\n",
        path, sim_outline_is_complete(outline) ? "review" : "complete", command);
}

static void print_steps(const struct sim_search *search, const struct sim_outline *outline)
{
    const char *path = options_text(&search->call->options, "file", "");
    char *recipe = read_start(path);
    bool has_outline =
        strstr(recipe, "\n# put: ") != nullptr || strstr(recipe, "\n# get: ") != nullptr;
    free(recipe);

    if (has_outline && !sim_outline_is_complete(outline) && outline->ports.nodes_count == 0) {
        printf("\nTo test the log, complete put and get in ");
        raft_text_print(stdout, path);
        printf(", remove the # before them, and search again.\n");
        return;
    }

    printf("\n# To test the log, add put and get to the recipe, and search again.\n");
    sim_write_outline(stdout, outline);
}

static bool has_file(const struct call *call)
{
    return options_given(&call->options, "file") || options_given(&call->options, "like");
}

/* Without the .proto file, no election is seen and no step can be drafted. So the only advice is
 * the one that the notice about the traffic has given. */
static void ask_for_proto(const struct sim_search *search)
{
    const struct call *call = search->call;
    char nodes[32] = "";
    if (options_given(&call->options, "nodes")) {
        append(nodes, sizeof nodes, " --nodes %u", search->plan.nodes);
    }

    FILE *out = call->json ? stderr : stdout;
    (void)fprintf(out, "\nThe nodes use gRPC. Replace FILE with their .proto file, and run:\n");
    (void)fprintf(out, "raftctl sim --proto FILE%s", nodes);
    raft_text_print(out, search->words);
    (void)fputc('\n', out);
}

static void make_outline(const struct sim_search *search, struct sim_outline *outline)
{
    const struct raft_spec *spec = search->spec;
    *outline =
        (struct sim_outline){.protocol = *raft_guest_server_protocol(search->subject.server),
                             .lacks_leader = search->tally.counts.elections == 0 &&
                                             !raft_search_is_finding(search->tally.worst.verdict)};
    sim_find_ports(search->subject.server, has_file(search->call), &outline->ports);
    if (search->plan.election_timeout > SLOW_ELECTION_US) {
        outline->election_timeout = search->plan.election_timeout;
    }

    struct raft_proto *proto = nullptr;
    char why[256];
    if (raft_grpc_load_proto(spec, &proto, why, sizeof why) && proto != nullptr) {
        outline->has_proto = true;
        raft_grpc_draft(proto, outline->ports.client_kind == 2, &outline->grpc);
    }
    raft_proto_free(&proto);
}

/* A recipe cannot help a server that does not run in virtual time. But its probe can help one whose
 * leader was not seen. */
static bool may_help(const struct sim_search *search)
{
    const struct raft_search_run *worst = &search->tally.worst;
    if (search->survey.lacks_nodes) { /* It would list too few of them. */
        return false;
    }

    /* The cause of the failure is known, and a recipe would not remove it. */
    if (search->survey.refuses_votes ||
        (search->survey.has_failed && link_hint_has_missed(&search->links))) {
        return false;
    }

    if (worst->verdict == RAFT_SEARCH_REFUSED) {
        return worst->subject == RAFT_CHECK_LIVENESS && search->tally.counts.elections == 0;
    }
    return worst->verdict != RAFT_SEARCH_FAILED;
}

void sim_offer_recipe(const struct sim_search *search)
{
    const struct call *call = search->call;
    const struct raft_guest_abilities *abilities = sim_abilities(search);
    if (abilities == nullptr || abilities->no_requests[0] == '\0' || !may_help(search)) {
        return;
    }

    struct sim_outline *outline = raft_malloc(sizeof *outline);
    make_outline(search, outline);

    /* A recipe whose steps run commands has put and get already, but a draft can replace them. */
    bool needs_steps = !abilities->skips_requests || outline->grpc.methods[0] != 0;
    bool lacks_proto = outline->protocol.transport == RAFT_TRAFFIC_GRPC && !outline->has_proto;
    if (lacks_proto && outline->lacks_leader) {
        ask_for_proto(search);
    } else if (!has_file(call)) {
        save_recipe(search, outline);
    } else if (needs_steps && !call->json) {
        print_steps(search, outline);
    }
    free(outline);
}
