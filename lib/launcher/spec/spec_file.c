/* SPDX-License-Identifier: MIT */
/* Reads a cluster file or a config.json into a cluster's description. read_root() has the steps;
 * spec_reading.h lists the files that implement them. "Course" means a config.json. */
#include "spec/spec_file.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "spec/program.h"
#include "spec/spec_reading.h"
#include "spec/timing.h"

/* Checks and completes the timing. A file gives `timing`, or an election timeout and optionally a
 * heartbeat interval. The spec has the times in microseconds. */
static void resolve_timing(struct raft_fields *fields, const struct raft_tree *root)
{
    struct raft_spec *spec = fields->into;
    bool is_cluster_file = fields->form == IN_FILE;
    const struct raft_tree *name = raft_tree_find(root, "timing");
    const struct raft_tree *election =
        is_cluster_file ? raft_tree_find(root, "election_timeout_ms") : nullptr;
    const struct raft_tree *heartbeat =
        is_cluster_file ? raft_tree_find(root, "heartbeat_ms") : nullptr;

    if (name != nullptr && (election != nullptr || heartbeat != nullptr)) {
        raft_fields_complain(fields, name, "set either timing or %s, not both",
                             election != nullptr ? election->key : heartbeat->key);
    } else if (name != nullptr) {
        char text[sizeof spec->timing];
        char message[256];
        memcpy(text, spec->timing, sizeof text);
        if (raft_timing_read(text, spec, message, sizeof message) != RAFT_OK) {
            raft_fields_expect(fields, name, RAFT_TIMING_WANTED);
        }
    } else if (election != nullptr) {
        snprintf(spec->timing, sizeof spec->timing, "%s", RAFT_TIMING_CUSTOM);
        if (heartbeat == nullptr) {
            spec->heartbeat_interval = raft_timing_default_heartbeat(spec->election_timeout);
        }
        if (spec->election_timeout < 2 * spec->heartbeat_interval) {
            raft_fields_expect(fields, election, "at least twice the heartbeat of %llu ms",
                               (unsigned long long)spec->heartbeat_interval / 1000);
        }
    } else if (heartbeat != nullptr) {
        raft_fields_complain(fields, heartbeat, "this field requires election_timeout_ms");
    }
}

void raft_spec_find_folder(const char *file, char folder[PATH_MAX])
{
    const char *slash = strrchr(file, '/');
    (void)snprintf(folder, PATH_MAX, "%.*s", slash != nullptr ? (int)(slash - file) + 1 : 1,
                   slash != nullptr ? file : ".");
}

/* Makes program_folder absolute. A missing folder is only a notice if the file names no program,
 * because the folder may then stay unused. */
static void resolve_program_folder(struct raft_fields *fields, const struct raft_tree *root)
{
    struct raft_spec *spec = &raft_spec_reading_of(fields)->file->spec;
    const struct raft_tree *value = raft_tree_find(root, "program_folder");
    char folder[PATH_MAX];
    char path[2 * PATH_MAX];
    if (spec->program_folder[0] == 0) {
        return;
    }

    raft_spec_find_folder(fields->file, folder);
    bool is_absolute = spec->program_folder[0] == '/';
    (void)snprintf(path, sizeof path, "%s%s%s", is_absolute ? "" : folder, is_absolute ? "" : "/",
                   spec->program_folder);

    if (realpath(path, folder) != nullptr) {
        (void)snprintf(spec->program_folder, sizeof spec->program_folder, "%s", folder);
    } else if (spec->program[0] != 0) {
        raft_fields_complain(fields, value, "directory %s does not exist", path);
    } else {
        raft_fields_notice(fields, value, "directory %s does not exist", path);
    }
}

void raft_spec_take_project_links(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_spec *spec = fields->into;
    bool is_list = value->kind == RAFT_TREE_LIST;
    char folder[PATH_MAX];
    raft_spec_find_folder(fields->file, folder);

    for (const struct raft_tree *at = is_list ? value->first : value;
         at != nullptr && !fields->failed; at = is_list ? at->next : nullptr) {
        char why[512];
        if (at->kind != RAFT_TREE_TEXT) {
            raft_fields_expect(fields, at, "a file or a directory, or a list of them");
        } else if (!raft_project_links_add(&spec->project_links, folder, at->text, why,
                                           sizeof why)) {
            raft_fields_complain(fields, at, "%s", why);
        }
    }
}

static void resolve_proto(struct raft_fields *fields, const struct raft_tree *root)
{
    struct raft_spec *spec = fields->into;
    const struct raft_tree *value = raft_tree_find(root, "proto");
    char folder[PATH_MAX];
    if (spec->proto[0] == 0 || fields->failed) {
        return;
    }

    raft_spec_find_folder(fields->file, folder);
    if (!raft_spec_find_file(folder, value->text, spec->proto)) {
        raft_fields_expect(fields, value, "an existing .proto file, relative to this file");
    }
}

/* Resolves the program and its folder relative to the cluster file. */
static void resolve_program(struct raft_fields *fields, const struct raft_tree *root,
                            const struct raft_recipe *recipe)
{
    struct raft_spec *spec = fields->into;
    const struct raft_tree *run = raft_tree_find(root, "run");
    const struct raft_tree *program = raft_tree_find(root, "program");
    char folder[PATH_MAX];
    char why[256];

    resolve_proto(fields, root);
    if (run != nullptr && program != nullptr) {
        raft_fields_complain(fields, program, "set either run or program, not both");
    }

    if (spec->program[0] == 0 || fields->failed) {
        return;
    }

    if (run != nullptr) {
        program = run;
    }

    const char *recipe_path = raft_spec_reading_of(fields)->recipe_path;
    raft_spec_find_folder(recipe_path != nullptr ? recipe_path : fields->file, folder);
    enum raft_error error =
        raft_spec_program_settle(folder, recipe, spec->program, why, sizeof why);
    if (error != RAFT_OK) {
        bool has_hint = error == RAFT_NOT_FOUND && recipe->package[0] != 0;
        raft_fields_complain(fields, program, "%s%s%s", why, has_hint ? "; install it: " : "",
                             has_hint ? recipe->package : "");
        return;
    }

    if (why[0] != 0) {
        raft_fields_notice(fields, program, "%s", why);
    }

    resolve_program_folder(fields, root);
}

/* -- the whole file ---------------------------------------------------------------------------- */

/* Makes all nodes founders (members of the first configuration), and sets next_id. */
static void set_founders(struct raft_spec *spec)
{
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        spec->founders[i] = spec->nodes[i].id;
        if (spec->nodes[i].id >= spec->next_id) {
            spec->next_id = spec->nodes[i].id + 1;
        }
    }
    spec->founders_count = spec->nodes_count;
}

/* Adds what a config.json cannot contain. The addresses of the nodes are the cluster's identity. */
static void complete_course(struct raft_spec *spec)
{
    uint64_t hash = RAFT_HASH_SEED;
    snprintf(spec->app, sizeof spec->app, "queue");

    if (spec->timing[0] == '\0') {
        snprintf(spec->timing, sizeof spec->timing, "fast");
        (void)raft_spec_timing("fast", &spec->election_timeout, &spec->heartbeat_interval);
    }

    /* The course expects Raft as in the paper. */
    spec->pre_vote = false;
    spec->check_quorum = false;

    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        const struct raft_spec_node *node = &spec->nodes[i];
        hash = raft_hash_bytes(hash, node->endpoint.host, strlen(node->endpoint.host) + 1);
        hash = raft_hash_u64(hash, node->http.port);
        hash = raft_hash_u64(hash, node->endpoint.port);
    }

    spec->cluster = hash;
    snprintf(spec->name, sizeof spec->name, "config-%08x", (unsigned)(hash >> 32));
}

/* A user's program cannot begin from start states, so they are dropped with a notice. The file's
 * digest still covers them, so that it matches the one that existing clusters have stored. */
static void drop_starts_of_program(struct raft_fields *fields, const struct raft_tree *root)
{
    struct raft_spec_file *file = raft_spec_reading_of(fields)->file;
    if (file->has_starts && file->spec.program[0] != 0) {
        raft_fields_notice(fields, raft_tree_find(root, "nodes"), RAFT_STARTS_IGNORED);
        raft_spec_file_finish(file); /* frees only the start states */
        file->has_starts = false;
    }
}

static void read_root(struct raft_fields *fields, const struct raft_tree *root)
{
    struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    struct raft_spec_file *file = reading->file;
    if (!raft_fields_read(fields, root, raft_spec_fields)) {
        return;
    }

    file->given = fields->given;
    resolve_timing(fields, root);

    struct raft_recipe *recipe = raft_calloc(1, sizeof *recipe);
    bool is_server =
        (file->given & RAFT_SPEC_GIVEN_RECIPE) != 0 || raft_recipe_marks_server(file->spec.program);
    if ((is_server || file->spec.is_embedded) && !fields->failed) {
        raft_spec_take_recipe(fields, root, recipe);
    }
    resolve_program(fields, root, recipe);
    free(recipe);

    set_founders(&file->spec);
    if (file->is_course) {
        complete_course(&file->spec);
    }

    for (uint32_t i = 0; !fields->failed && i < file->spec.nodes_count; i++) {
        reading->node = &file->spec.nodes[i];
        reading->start = &file->starts[i];
        reading->start->id = reading->node->id;
        if (reading->starts[i] != nullptr) {
            raft_spec_take_start(fields, reading->starts[i]);
        }
        file->has_starts = file->has_starts || raft_start_is_given(reading->start);
    }

    /* The digest is taken before the start states are adjusted, and their elections are checked
     * after that. */
    if (!fields->failed) {
        raft_spec_check_file(fields, root);
        raft_spec_check_file_faults(fields);
        file->digest = raft_spec_file_hash(file); /* of the start states as they were written */
        raft_start_settle(file->starts, file->spec.nodes_count);
    }

    if (!fields->failed) {
        raft_spec_check_elections(fields);
        drop_starts_of_program(fields, root);
    }

    /* Without a program, the folder serves `up -- PROGRAM`. It is resolved after the digest, which
     * covers it as it was written. */
    if (!fields->failed && file->spec.program[0] == 0) {
        resolve_program_folder(fields, root);
    }
}

static bool has_timing(const struct raft_tree *root)
{
    return raft_tree_find(root, "timing") != nullptr ||
           raft_tree_find(root, "election_timeout_ms") != nullptr;
}

/* Adds the fields of a recipe that the file does not set itself. */
static void add_recipe(struct raft_fields *fields, struct raft_tree *root, const char *path)
{
    static const char *const programs[] = {"run", "program", "embedded", "addresses"};
    for (size_t i = 0; i < sizeof programs / sizeof programs[0]; i++) {
        const struct raft_tree *own = raft_tree_find(root, programs[i]);
        if (own != nullptr) {
            raft_fields_complain(fields, own,
                                 "the file chooses its own program, so omit --like or this field");
            return;
        }
    }

    struct raft_tree *recipe = nullptr;
    if (raft_tree_read(path, &recipe, fields->message, fields->message_bytes) != RAFT_OK) {
        fields->failed = true;
        return;
    }

    bool keeps_timing = has_timing(root);
    for (const struct raft_tree *at = recipe->first, *next; at != nullptr; at = next) {
        next = at->next;
        bool is_timing =
            strcmp(at->key, "election_timeout_ms") == 0 || strcmp(at->key, "heartbeat_ms") == 0;
        if (raft_tree_find(root, at->key) == nullptr && !(is_timing && keeps_timing)) {
            raft_tree_move(root, recipe, at->key);
        }
    }
    raft_tree_free(&recipe);
}

/* What the caller of load() expects in the file. */
enum expected { ANY_FILE, COURSE_FILE, HOSTS_FILE };

static enum raft_error load(const char *path, enum expected expected, const char *recipe_path,
                            struct raft_spec_file *file, char *message, size_t message_bytes)
{
    struct raft_spec_reading reading = {.file = file, .recipe_path = recipe_path};
    struct raft_fields fields = {.file = strcmp(path, "-") == 0 ? "standard input" : path,
                                 .message = message,
                                 .message_bytes = message_bytes,
                                 .notices = file->notices,
                                 .notices_bytes = sizeof file->notices,
                                 .into = &file->spec,
                                 .context = &reading};
    struct raft_tree *root = nullptr;

    memset(file, 0, sizeof *file);
    file->spec.pre_vote = true;
    file->spec.check_quorum = true;

    enum raft_error error = raft_tree_read(path, &root, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    file->is_course = expected == COURSE_FILE || raft_tree_find(root, "addresses") != nullptr;
    reading.has_hosts = expected == HOSTS_FILE && !file->is_course;
    fields.is_lenient = file->is_course;
    fields.form = file->is_course ? IN_COURSE : IN_FILE;

    /* Beside `run`, election_timeout_ms states the server's default. */
    file->asks_for_timing = raft_tree_find(root, "run") == nullptr
                                ? has_timing(root)
                                : raft_tree_find(root, "timing") != nullptr;

    if (recipe_path != nullptr && root->kind == RAFT_TREE_MAP) {
        add_recipe(&fields, root, recipe_path);
    }
    if (!fields.failed) {
        read_root(&fields, root);
    }

    raft_tree_free(&root);
    return fields.failed ? RAFT_INVALID : RAFT_OK;
}

enum raft_error raft_spec_load(const char *path, struct raft_spec_file *file, char *message,
                               size_t message_bytes)
{
    return load(path, ANY_FILE, nullptr, file, message, message_bytes);
}

enum raft_error raft_spec_load_hosts(const char *path, struct raft_spec_file *file, char *message,
                                     size_t message_bytes)
{
    return load(path, HOSTS_FILE, nullptr, file, message, message_bytes);
}

enum raft_error raft_spec_load_with_recipe(const char *path, const char *recipe_path,
                                           struct raft_spec_file *file, char *message,
                                           size_t message_bytes)
{
    return load(path, ANY_FILE, recipe_path, file, message, message_bytes);
}

enum raft_error raft_spec_course(const char *path, uint32_t index, struct raft_spec_file *file,
                                 char *message, size_t message_bytes)
{
    enum raft_error error = load(path, COURSE_FILE, nullptr, file, message, message_bytes);
    if (error == RAFT_OK && index >= file->spec.nodes_count) {
        snprintf(message, message_bytes,
                 "%s: the file lists %u address%s (0..%u), so index %u is out of range", path,
                 file->spec.nodes_count, file->spec.nodes_count == 1 ? "" : "es",
                 file->spec.nodes_count - 1, index);
        error = RAFT_INVALID;
    }
    return error;
}

void raft_spec_file_finish(struct raft_spec_file *file)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        raft_start_finish(&file->starts[i]);
    }
}
