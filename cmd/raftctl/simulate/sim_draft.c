/* SPDX-License-Identifier: MIT */
#include "simulate/sim_draft.h"

#include <stdlib.h>
#include <string.h>

#include "grpc/steps.h"
#include "spec/program.h"
#include "json/bytes.h"

/* A JSON string is also valid YAML. */
static void print_field(const char *key, const char *value)
{
    char *quoted = raft_json_escape_controls(raft_json_quote(value, strlen(value)));
    printf("%s: %s\n", key, quoted);
    free(quoted);
}

/* Prints the command line of the search as the fields of a recipe. */
static void print_server(const struct options *options)
{
    static const char *const keys[][2] = {{"each", "each"},
                                          {"join", "join"},
                                          {"proto", "proto"},
                                          {"fields", "program_fields"},
                                          {"folder", "program_folder"}};

    char line[RAFT_SPEC_PROGRAM_BYTES] = "";
    for (int i = 0; i < options->argc; i++) {
        (void)raft_spec_program_append(line, sizeof line,
                                       options->argv[i]); /* It has fitted before. */
    }
    print_field("run", line);

    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        if (options_given(options, keys[i][0])) {
            print_field(keys[i][1], options_text(options, keys[i][0], ""));
        }
    }
    if (options_given(options, "nodes")) {
        printf("nodes: %u\n", (unsigned)options_number(options, "nodes", 0));
    }
}

static void print_step(const char *key, const char *step, const char *outline)
{
    if (step[0] != 0) {
        printf("%s: %s\n", key, step);
    } else {
        printf("# %s: {grpc: '{port}/METHOD', body: %s}\n", key, outline);
    }
}

static void print_recipe(const struct options *options, const struct raft_grpc_draft *draft)
{
    const char *file = options_text(options, "file", NULL);
    if (file != NULL) {
        printf("\n# To test the log, use these steps in ");
        raft_text_print(stdout, file);
        printf(" and search again.\n");
    } else {
        printf(
            "\n# To test the log, save this as recipe.yaml and run: raftctl sim -f recipe.yaml\n");
        print_server(options);
    }

    print_step("put", draft->put, "'{\"FIELD\": \"{key}\", \"FIELD\": \"{value}\"}', ok: .FIELD");
    print_step("get", draft->get, "'{\"FIELD\": \"{key}\"}', value: .FIELD, missing: NOT_FOUND");
    if (draft->put[0] == 0 || draft->get[0] == 0) {
        printf("# Fill in METHOD and FIELD. The methods that are not Raft's: %s\n", draft->methods);
    }

    printf(
        "# This draft is guessed from the names in the .proto file. Check that ok matches only a\n"
        "# committed write, and missing only an absent key. A refused rule overrides missing, so\n"
        "# it must not match an absent key. See raftctl help recipes.\n");
}

void sim_print_draft(const struct sim_search *search)
{
    const struct raft_spec *spec = search->spec;
    struct raft_proto *proto = NULL;
    char why[256];
    if (!raft_grpc_load_proto(spec, &proto, why, sizeof why) || proto == NULL) {
        return;
    }

    struct raft_grpc_draft draft;
    bool has_port2 =
        raft_recipe_count_ports(spec->program) > 1 || raft_recipe_count_ports(spec->recipe) > 1;
    raft_grpc_draft(proto, has_port2, &draft);
    raft_proto_free(&proto);

    if (draft.methods[0] != 0) {
        print_recipe(&search->call->options, &draft);
    } else {
        printf("\n# The .proto file has only Raft's methods. If another file defines those for "
               "clients,\n"
               "# concatenate both and pass the result to --proto for a draft of put and get.\n");
    }
}
