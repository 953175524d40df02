/* SPDX-License-Identifier: MIT */
/* `up --fields` and `--proto`: the names by which messages are read. They can change, because no
 * stored data depends on them. The check of a recipe's steps needs them, so it is called here. */
#include "up/up.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/input.h"
#include "dialect/names.h"
#include "grpc/steps.h"
#include "probe/check.h"
#include "spec/program.h"
#include "traffic/proto.h"

/* Parses the file here, so that an error in it is reported before a node starts. "" = no file. */
static void check_proto(const struct call *call, const char *path)
{
    char why[PATH_MAX + 256];
    if (path[0] == 0) {
        return;
    }

    struct raft_proto *parsed = raft_proto_load(path, why, sizeof why);
    if (parsed == nullptr) {
        fatal(call, EXIT_USAGE, "%s", why);
    }
    raft_proto_free(&parsed);
}

/* The nodes read the file at each start, and a recipe that `sim` saves names it. So the text of a
 * pipe gets a file beside the clusters. Its name is a hash, so a repeated command adds no other. */
static void save_piped_proto(const struct call *call, const char *pipe, char path[PATH_MAX])
{
    enum { BYTES_MAX = 16 * 1024 * 1024 };
    char why[PATH_MAX + 256];
    char *text = nullptr;
    size_t bytes = 0;
    if (raft_input_read(pipe, BYTES_MAX, &text, &bytes, why, sizeof why) != RAFT_OK) {
        fatal(call, EXIT_USAGE, "--proto: %s", why);
    }

    /* `sim` has no cluster, but the directory is the same for every name. */
    struct raft_paths paths;
    must_succeed(call, raft_paths_for("default", &paths, why, sizeof why), why);
    raft_text_format(paths.data, sizeof paths.data, "%s/.protos", paths.datas);
    must_succeed(call, raft_paths_make_data(&paths, why, sizeof why), why);

    raft_text_format(path, PATH_MAX, "%s/%016" PRIx64 ".proto", paths.data,
                     raft_hash_bytes(RAFT_HASH_SEED, text, bytes));
    if (!raft_file_replace(path, (struct raft_span){text, bytes}, RAFT_FILE_DURABLE)) {
        fatal(call, exit_of_errno(errno), "cannot write %s: %s", path, strerror(errno));
    }
    free(text);
}

void up_read_names(struct up *up)
{
    const struct call *call = up->call;
    const char *fields = options_text(&call->options, "fields", "");
    const char *proto = options_text(&call->options, "proto", nullptr);
    struct raft_program_names names = {0};
    char why[PATH_MAX + 256];

    if (strlen(fields) >= RAFT_SPEC_FIELDS_BYTES) {
        fatal(call, EXIT_USAGE, "--fields is longer than %d bytes", RAFT_SPEC_FIELDS_BYTES - 1);
    }
    if (!raft_program_names_add(&names, fields, why, sizeof why)) {
        fatal(call, EXIT_USAGE, "--fields: %s", why);
    }

    struct stat status;
    if (proto != nullptr && stat(proto, &status) == 0 && S_ISFIFO(status.st_mode)) {
        save_piped_proto(call, proto, up->proto);
    } else if (proto != nullptr && !raft_spec_find_file(".", proto, up->proto)) {
        fatal(call, EXIT_USAGE, "--proto: cannot find %s", proto);
    }

    check_proto(call, proto == nullptr && up->file != nullptr ? up->file->spec.proto : up->proto);
}

/* Checks the recipe with the .proto file that the cluster is going to have. */
static const char *refuse_steps(const struct up *up, const struct raft_spec *spec,
                                const struct raft_recipe *recipe)
{
    static struct raft_probe_findings findings;
    static bool has_warned; /* `up` checks a recipe more than once. */

    struct raft_spec named = *spec;
    if (up->proto[0] != 0) {
        memcpy(named.proto, up->proto, sizeof named.proto);
    } else if (up->file != nullptr && up->file->spec.proto[0] != 0) {
        memcpy(named.proto, up->file->spec.proto, sizeof named.proto);
    }

    if (!raft_probe_check(&named, recipe, up->path != nullptr ? up->path : "recipe", &findings)) {
        return findings.error;
    }

    char *rest = has_warned ? nullptr : findings.warnings;
    for (const char *line; (line = strsep(&rest, "\n")) != nullptr && line[0] != 0;) {
        call_warn(up->call, "%s", line);
        has_warned = true;
    }
    return nullptr;
}

const char *up_refuse_names(const struct up *up, const struct raft_spec *spec)
{
    if (options_given(&up->call->options, "fields") && spec->is_embedded) {
        return "--fields does not apply to embedded nodes";
    }
    if (options_given(&up->call->options, "fields") && !raft_spec_runs_program(spec)) {
        return "--fields needs a PROGRAM";
    }
    return up_refuse_proto(up, spec);
}

const char *up_refuse_proto(const struct up *up, const struct raft_spec *spec)
{
    struct raft_recipe *recipe = raft_recipe_peek(spec);
    bool is_read = recipe != nullptr;
    bool has_grpc = is_read && raft_grpc_is_used(recipe);
    bool is_decoded = is_read && raft_spec_kind(spec) == RAFT_KIND_SERVER && recipe->taps_traffic;
    const char *refusal = is_read ? refuse_steps(up, spec, recipe) : nullptr;
    free(recipe);

    if (up->proto[0] != 0 && !has_grpc && !is_decoded) {
        return "--proto requires a grpc step, or a socket server that uses {port} and whose "
               "traffic raftctl decodes (wire: auto)";
    }
    return refusal;
}

void up_check_recipe(struct call *call, const char *path, const struct raft_spec_file *file,
                     const struct raft_spec *spec)
{
    static struct up up; /* too large for a stack */
    up = (struct up){.call = call, .path = path, .file = file};
    check_proto(call, file->spec.proto);

    const char *refusal = up_refuse_proto(&up, spec);
    if (refusal != nullptr) {
        fatal(call, EXIT_USAGE, "%s", refusal);
    }
}

/* Precedence: the option, a value in the file, the stored value. */
static bool change_text(char *stored, const char *option, const char *in_file)
{
    const char *wanted = option != nullptr ? option : in_file;
    if (wanted == nullptr || strcmp(stored, wanted) == 0) {
        return false;
    }
    memcpy(stored, wanted, strlen(wanted) + 1);
    return true;
}

bool up_change_names(const struct up *up, struct raft_spec *spec, bool is_file_new)
{
    bool is_changed =
        change_text(spec->program_fields, options_text(&up->call->options, "fields", nullptr),
                    is_file_new ? up->file->spec.program_fields : nullptr);

    is_changed |= change_text(spec->proto, up->proto[0] != 0 ? up->proto : nullptr,
                              is_file_new ? up->file->spec.proto : nullptr);
    return is_changed;
}
