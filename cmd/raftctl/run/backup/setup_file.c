/* SPDX-License-Identifier: MIT */
/* Reads and writes the values of `setup`, in the cluster's directory and beside a backup. */
#include "backup/setup_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/file.h"

static constexpr char TYPE[] = "raftctl.setup/1";

/* JSON needs up to six bytes for one. */
enum { FILE_BYTES = 6 * (RAFT_RECIPE_KEPT_MAX + 1) * RAFT_RECIPE_VALUE_BYTES };

struct backup_path setup_file_path(const char *backup)
{
    struct backup_path path;
    raft_text_format(path.text, sizeof path.text, "%s.setup", backup);
    return path;
}

/* Returns nullptr if the path has no such file. */
static struct raft_json *load(const char *path)
{
    static char text[FILE_BYTES];
    struct stat status;
    if (stat(path, &status) != 0 || !S_ISREG(status.st_mode)) {
        return nullptr;
    }

    char why[160];
    struct raft_json *json = nullptr;
    size_t bytes = raft_file_read(path, text, sizeof text);
    if (raft_json_parse(text, bytes, &json, why, sizeof why) == RAFT_OK &&
        strcmp(raft_json_string(json, "type", ""), TYPE) != 0) {
        raft_json_free(&json);
    }
    return json;
}

bool setup_file_exists(const char *path)
{
    struct raft_json *json = load(path);
    bool exists = json != nullptr;
    raft_json_free(&json);
    return exists;
}

struct raft_json *setup_values_read(const struct call *call, const struct raft_recipe *recipe)
{
    const struct backup_path shared = backup_join(call->paths.data, RAFT_RECIPE_SHARED_FOLDER);
    struct raft_json *values = raft_json_object();

    for (uint32_t i = 0; i < recipe->kept_count; i++) {
        const char *name = recipe->kept[i].name;
        char value[RAFT_RECIPE_VALUE_BYTES];
        if (raft_file_read(backup_join(shared.text, name).text, value, sizeof value) > 0) {
            raft_json_add_string(values, name, value);
        }
    }
    return values;
}

bool setup_values_write(const struct raft_json *values, const char *directory)
{
    if (mkdir(directory, 0700) != 0 && errno != EEXIST) {
        return false;
    }

    const char *name;
    for (size_t i = 0; (name = raft_json_key(values, i)) != nullptr; i++) {
        const char *value = raft_json_string(values, name, "");
        const struct raft_span content = {value, strlen(value)};
        if (!raft_file_replace(backup_join(directory, name).text, content,
                               RAFT_FILE_DURABLE | RAFT_FILE_SECRET)) {
            return false;
        }
    }
    return true;
}

struct hash_text {
    char text[17];
};

static struct hash_text format_hash(uint64_t hash)
{
    struct hash_text formatted;
    snprintf(formatted.text, sizeof formatted.text, "%016" PRIx64, hash);
    return formatted;
}

char *setup_file_format(const struct call *call, const struct raft_recipe *recipe, uint64_t hash)
{
    struct raft_json *json = raft_json_object();
    raft_json_add_string(json, "type", TYPE);
    raft_json_add_string(json, "backup", format_hash(hash).text);
    raft_json_add(json, "values", setup_values_read(call, recipe));

    char *text = raft_json_text(json);
    raft_json_free(&json);
    return text;
}

/* Only the recipe's names are taken, because each becomes the name of a file. */
static struct raft_json *select_values(const struct raft_recipe *recipe,
                                       const struct raft_json *stored)
{
    struct raft_json *values = raft_json_object();
    for (uint32_t i = 0; i < recipe->kept_count; i++) {
        const char *value = raft_json_string(stored, recipe->kept[i].name, "");
        if (value[0] == 0 || strlen(value) >= RAFT_RECIPE_VALUE_BYTES) {
            raft_json_free(&values);
            return nullptr;
        }

        raft_json_add_string(values, recipe->kept[i].name, value);
    }
    return values;
}

struct raft_json *setup_file_read(const struct call *call, const struct raft_recipe *recipe,
                                  const char *path, uint64_t hash)
{
    struct raft_json *json = load(path);
    struct raft_json *values = nullptr;
    const char *problem = "does not have all values that the recipe's setup keeps";

    if (json == nullptr) {
        problem = "cannot be read, or was not written by raftctl backup";
    } else if (strcmp(raft_json_string(json, "backup", ""), format_hash(hash).text) != 0) {
        problem = "belongs to another backup, or the backup is damaged";
    } else {
        values = select_values(recipe, raft_json_get(json, "values"));
    }

    if (values == nullptr) {
        (void)complain(call, EXIT_REFUSED,
                       "%s %s; to use the present values of the cluster, move that file away", path,
                       problem);
    }

    raft_json_free(&json);
    return values;
}
