/* SPDX-License-Identifier: MIT */
/* Reads and writes cluster.json, and JSON files like it. */
#include "spec/stored.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/input.h"
#include "base/text.h"
#include "spec/spec_reading.h"

bool raft_stored_is_newer(const char *schema, const char *own)
{
    size_t name_bytes = strcspn(own, "/") + 1;
    uint64_t version = 0;
    return strncmp(schema, own, name_bytes) == 0 &&
           raft_text_number(schema + name_bytes, &version) &&
           version > strtoull(own + name_bytes, nullptr, 10);
}

static enum raft_error check_schema(const struct raft_fields *fields, const struct raft_tree *root)
{
    const struct raft_tree *schema = raft_tree_find(root, "schema");
    if (schema == nullptr || !raft_stored_is_newer(schema->text, RAFT_STORED_CLUSTER_SCHEMA)) {
        return RAFT_OK;
    }

    return raft_text_fail(fields->message, fields->message_bytes, RAFT_VERSION,
                          "%s has the format %s, which is newer than this version reads; use the "
                          "version of raftctl that wrote it",
                          fields->file, schema->text);
}

enum raft_error raft_stored_read(const char *path, struct raft_fields_rows rows, void *into,
                                 char *message, size_t message_bytes)
{
    struct raft_tree_text text = {.name = path, .is_json = true};
    struct raft_fields fields = {.file = path,
                                 .message = message,
                                 .message_bytes = message_bytes,
                                 .is_lenient = true, /* a newer version may add fields */
                                 .form = IN_STORE,
                                 .into = into};
    struct raft_tree *root = nullptr;
    char *contents = nullptr;

    enum raft_error error = raft_input_read(path, RAFT_STORED_BYTES_MAX, &contents, &text.bytes,
                                            message, message_bytes);
    if (error == RAFT_OK) {
        text.text = contents;
        error = raft_tree_parse(&text, &root, message, message_bytes);
        free(contents);
    }

    if (error == RAFT_OK) {
        error = check_schema(&fields, root);
    }

    if (error == RAFT_OK && !raft_fields_read(&fields, root, rows)) {
        error = RAFT_CORRUPT;
    }

    raft_tree_free(&root);
    return error == RAFT_MALFORMED || error == RAFT_TOO_LARGE ? RAFT_CORRUPT : error;
}

enum raft_error raft_stored_write(const char *path, struct raft_json **json, char *message,
                                  size_t message_bytes)
{
    char *text = nullptr;
    size_t bytes = 0;

    FILE *file = open_memstream(&text, &bytes);
    ASSERT(file != nullptr);
    raft_json_print(*json, file, true);
    raft_json_free(json);

    int code = fclose(file) != 0 ? ENOMEM : 0;
    if (bytes > RAFT_STORED_BYTES_MAX) {
        code = EFBIG; /* too large to be read again */
    }

    if (code == 0 && !raft_file_replace(path, (struct raft_span){text, bytes}, RAFT_FILE_DURABLE)) {
        code = errno;
    }
    free(text);

    if (code != 0) {
        snprintf(message, message_bytes, "cannot write %s: %s", path, strerror(code));
        return code == EFBIG ? RAFT_TOO_LARGE : raft_error_of_errno(code);
    }
    return RAFT_OK;
}

/* -- cluster.json -------------------------------------------------------------------------------*/

/* Sets the ids of the endpoints, which are not stored. Files of version 0.1 have no founders if no
 * member ever changed: then all nodes are founders. */
static void fill_implied_fields(struct raft_spec *spec)
{
    bool lacks_founders = spec->founders_count == 0;
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        struct raft_spec_node *node = &spec->nodes[i];
        node->endpoint.id = node->id;
        node->http.id = node->http.port != 0 ? node->id : 0;
        if (lacks_founders) {
            spec->founders[spec->founders_count++] = node->id;
        }
    }
}

enum raft_error raft_spec_read(const char *path, struct raft_spec *spec, char *message,
                               size_t message_bytes)
{
    char why[256];
    /* The defaults for a file that lacks these fields. */
    *spec =
        (struct raft_spec){.pre_vote = true, .check_quorum = true, .founding = RAFT_FOUNDING_ALL};

    enum raft_error error = raft_stored_read(path, raft_spec_fields, spec, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    fill_implied_fields(spec);
    if (raft_spec_check(spec, why, sizeof why) != RAFT_OK) {
        snprintf(message, message_bytes, "%s: %s", path, why);
        return RAFT_CORRUPT;
    }
    return RAFT_OK;
}

static bool is_utf8(const char *text)
{
    struct raft_input_fault fault;
    return raft_input_decode(&(struct raft_span){text, strlen(text)}, &fault);
}

/* Paths may have any bytes, but JSON holds only UTF-8. Returns nullptr if all texts can be stored.
 */
static const char *find_unstorable(const struct raft_spec *spec)
{
    const char *const texts[] = {spec->program, spec->program_folder, spec->project_links.folder,
                                 spec->project_links.names};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (!is_utf8(texts[i])) {
            return texts[i];
        }
    }

    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (!is_utf8(spec->nodes[i].program)) {
            return spec->nodes[i].program;
        }
        if (!is_utf8(spec->nodes[i].arguments)) {
            return spec->nodes[i].arguments;
        }
    }
    return nullptr;
}

enum raft_error raft_spec_write(const char *path, const struct raft_spec *spec, char *message,
                                size_t message_bytes)
{
    const char *unstorable = find_unstorable(spec);
    if (unstorable != nullptr) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "cluster settings must be valid UTF-8; rename the file or "
                              "directory, or use a wrapper script: %s",
                              unstorable);
    }

    struct raft_json *json = raft_fields_write(raft_spec_fields, IN_STORE, spec);
    return raft_stored_write(path, &json, message, message_bytes);
}

enum raft_error raft_stored_load(const struct raft_paths *paths, struct raft_spec *spec,
                                 char *message, size_t message_bytes)
{
    char path[PATH_MAX];
    raft_paths_spec(paths, path, sizeof path);
    return raft_spec_read(path, spec, message, message_bytes);
}

enum raft_error raft_stored_save(const struct raft_paths *paths, const struct raft_spec *spec,
                                 char *message, size_t message_bytes)
{
    char path[PATH_MAX];
    raft_paths_spec(paths, path, sizeof path);
    return raft_spec_write(path, spec, message, message_bytes);
}

bool raft_stored_peek(const struct raft_paths *paths, struct raft_spec *spec)
{
    char path[PATH_MAX];
    raft_paths_spec(paths, path, sizeof path);
    return raft_stored_peek_file(path, spec);
}

bool raft_stored_peek_file(const char *path, struct raft_spec *spec)
{
    struct stat about;
    if (stat(path, &about) != 0 || !S_ISREG(about.st_mode)) {
        return false;
    }

    char unused[256];
    return raft_spec_read(path, spec, unused, sizeof unused) == RAFT_OK;
}
