/* SPDX-License-Identifier: MIT */
/* Makes a variant of the cluster for each value of --vary, and measures them. */
#include "failover/vary.h"

#include <inttypes.h>
#include <string.h>

#include "failover/scratch.h"
#include "faults/split.h"
#include "inject/disk_faults.h"
#include "project/cluster_file.h"
#include "spec/recipe.h"
#include "spec/spec_faults.h"
#include "spec/timing.h"
#include "spec/variant.h"

/* Has the cluster file made this fault? Only those are copied. */
static bool is_from_file(const struct raft_spec *spec, const struct raft_fault *fault)
{
    for (uint32_t i = 0; i < spec->faults_count; i++) {
        if (raft_spec_fault_has_made(&spec->faults[i], fault)) {
            return true;
        }
    }
    return false;
}

/* Names the faults of the running cluster that the scratch clusters will not have. */
static void warn_of_faults(const struct call *call, const struct raft_spec *spec)
{
    static struct raft_view view;
    struct raft_shm *shm = nullptr;
    char path[PATH_MAX];
    char text[RAFT_SIDES_TEXT];

    /* A cluster that does not run has no faults, and its settings are still of use. */
    raft_paths_table(&call->paths, path, sizeof path);
    if (raft_shm_open(path, false, &shm, text, sizeof text) != RAFT_OK) {
        return;
    }
    raft_view_read(shm, &view);
    raft_shm_close(&shm);

    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &view.faults.list[i];
        if (fault->id != 0 && !is_from_file(spec, fault)) {
            raft_fault_describe(fault, view.faults.ids, text, sizeof text);
            call_warn(call,
                      "the temporary clusters do not inherit f%" PRIu64
                      " (%s %s); to apply a fault, put it in a cluster file and pass -f FILE",
                      fault->id, fault->kind, text);
        }
    }
}

/* Reads -f FILE and --like, else the current cluster, else what `up` would start. Returns whether a
 * file asks for its timing. */
static bool read_original(const struct call *call, struct raft_spec *spec)
{
    char message[512] = "";
    bool has_file = options_given(&call->options, "file") || options_given(&call->options, "like");
    if (!has_file && call_exists(call)) {
        must(call_spec(call, spec));
        warn_of_faults(call, spec);
        return false;
    }

    if (!has_file && options_typed(&call->options, "cluster")) {
        fatal(call, EXIT_NO_SUCH,
              "cannot copy the settings of cluster \"%s\": it does not exist (see raftctl ls)",
              call->paths.name);
    }

    const char *path = cluster_file_like(call);
    struct raft_spec_options options = {.name = call->paths.name};
    if (path != nullptr) {
        options.file = cluster_file_read_like(call, path, true);
        options.restart_crash = options.file->spec.restart_crash;
    } else {
        options.nodes = FAILOVER_VOTERS_MIN;
    }

    must_succeed(call, raft_spec_fill(&options, spec, message, sizeof message), message);
    return options.file != nullptr && options.file->asks_for_timing;
}

/* In a list of faults, the commas of "kill n1,n2" separate nodes. */
static bool ends_value(const char *at, bool are_faults)
{
    if (*at != ',') {
        return false;
    }

    const char *next = at + 1 + strspn(at + 1, " ");
    return !are_faults || strchr("'\"", *next) != nullptr || failover_fault_begins(next);
}

/* Returns the length of the first value. A comma in brackets or quotes is part of it. */
static size_t measure_value(const char *list, bool are_faults)
{
    int depth = 0;
    char quote = 0;
    const char *at = list;

    for (; *at != 0 && (!ends_value(at, are_faults) || depth > 0 || quote != 0); at++) {
        if (*at == quote) {
            quote = 0;
        } else if (quote != 0) {
            continue;
        } else if (*at == '"' || *at == '\'') {
            quote = *at;
        } else if (*at == '[' || *at == '{') {
            depth++;
        } else if (*at == ']' || *at == '}') {
            depth--;
        }
    }

    return (size_t)(at - list);
}

/* Lets the nodes run a server. With keeps_timing it gets their timing, if its recipe can pass it.
 */
static void set_server(const struct call *call, const char *like, bool keeps_timing,
                       struct raft_spec *variant)
{
    static struct raft_spec server;
    if (strcmp(like, "raftctl") == 0) {
        raft_variant_set_server(variant, nullptr);
        return;
    }

    server = cluster_file_read(call, cluster_file_recipe(call, like), false)->spec;
    if (keeps_timing && raft_recipe_takes_timing(&server)) {
        raft_timing_copy(&server, variant);
    }
    raft_variant_set_server(variant, &server);
}

/* `label` begins the message of an error. */
static void check_variant(const struct call *call, const char *label,
                          const struct raft_spec *variant)
{
    static struct raft_spec made;
    char why[2048] = "";
    if (raft_variant_make(variant, call->paths.name, &made, why, sizeof why) != RAFT_OK ||
        disk_faults_check(&made, why, sizeof why) != RAFT_OK) {
        fatal(call, EXIT_USAGE, "%s%s", label, why);
    }

    if (made.nodes_count < FAILOVER_VOTERS_MIN) {
        fatal(call, EXIT_REFUSED, "%sa failover needs %d voters, not %u", label,
              FAILOVER_VOTERS_MIN, made.nodes_count);
    }
}

/* Removes the quotes around a value. */
static void unquote(char *value)
{
    size_t bytes = strlen(value);
    if (bytes >= 2 && strchr("'\"", value[0]) != nullptr && value[bytes - 1] == value[0]) {
        memmove(value, value + 1, bytes - 2);
        value[bytes - 2] = 0;
    }
}

/* What all variants share. */
struct original {
    struct raft_spec spec;
    struct failover_fault by;
    bool asks_for_timing;
};

/* Adds a variant and its result. Without --vary, all->field is "" and the value only a name. */
static void add_variant(const struct call *call, const struct original *original, char *value,
                        struct failover_variants *variants, struct failover_comparison *all)
{
    const char *field = all->field;
    struct raft_spec *variant = &variants->specs[variants->count];
    struct failover_fault *by = &variants->faults[variants->count++];
    char label[2 * FAILOVER_TEXT] = "";
    char why[2048] = "";
    *variant = original->spec;
    *by = original->by;

    if (field[0] != 0) {
        raft_text_format(label, sizeof label, "--vary %s=%s: ", field, value);
    }

    if (strcmp(field, "by") == 0) {
        unquote(value);
        *by = failover_fault_read(call, "--vary by=", value);
    }
    variant->disk_faults |= by->needs_disk_faults;

    if (strcmp(field, "like") == 0) {
        set_server(call, value, original->asks_for_timing, variant);
    } else if (field[0] != 0 && strcmp(field, "by") != 0 &&
               raft_variant_set(variant, field, value, why, sizeof why) != RAFT_OK) {
        fatal(call, EXIT_USAGE, "%s%s", label, why);
    }
    check_variant(call, label, variant);

    struct failover_result *result = &all->results[all->count++];
    raft_text_escape((struct raft_span){value, strlen(value)}, result->name, sizeof result->name);
    memcpy(result->field, all->field, sizeof result->field);
}

/* Reads the field of --vary into `all`. Returns the "=" after it. */
static const char *read_field(const struct call *call, struct failover_comparison *all)
{
    const char *text = options_text(&call->options, "vary", "");
    const char *at = strchr(text, '=');
    if (at == nullptr || at == text) {
        fatal(call, EXIT_USAGE,
              "--vary: expected a cluster file field and its values, such as nodes=3,5,7");
    }
    raft_text_format(all->field, sizeof all->field, "%.*s", (int)(at - text), text);

    bool has_option = strcmp(all->field, "by") == 0 || strcmp(all->field, "like") == 0;
    if (has_option && options_given(&call->options, all->field)) {
        fatal(call, EXIT_USAGE, "--%s cannot be used with --vary %s=...", all->field, all->field);
    }
    return at;
}

void failover_vary_read(const struct call *call, const struct failover_plan *plan,
                        struct failover_variants *variants, struct failover_comparison *all)
{
    static struct original original;
    char value[RAFT_SPEC_PROGRAM_BYTES];
    const char *at = options_given(&call->options, "vary") ? read_field(call, all) : nullptr;

    original.by = plan->by;
    original.asks_for_timing = read_original(call, &original.spec);
    raft_variant_begin(&original.spec);

    if (at == nullptr) {
        const char *file = options_text(&call->options, "file", "");
        snprintf(value, sizeof value, "%s", options_text(&call->options, "like", basename(file)));
        add_variant(call, &original, value, variants, all);
        return;
    }

    while (*at != 0) {
        at += 1 + strspn(at + 1, " ");
        size_t bytes = measure_value(at, strcmp(all->field, "by") == 0);
        if (bytes == 0) {
            fatal(call, EXIT_USAGE, "--vary %s: value %u is empty", all->field,
                  variants->count + 1);
        }
        if (bytes >= sizeof value) {
            fatal(call, EXIT_USAGE, "--vary %s: value %u is longer than %zu bytes", all->field,
                  variants->count + 1, sizeof value - 1);
        }
        if (variants->count == FAILOVER_RESULTS_MAX) {
            fatal(call, EXIT_USAGE, "--vary: at most %d values are supported",
                  FAILOVER_RESULTS_MAX);
        }

        snprintf(value, sizeof value, "%.*s", (int)bytes, at);
        add_variant(call, &original, value, variants, all);
        at += bytes;
    }
}

int failover_vary_run(const struct call *call, const struct failover_plan *plan,
                      const struct failover_variants *variants, struct failover_comparison *all)
{
    static struct scratch scratches[FAILOVER_RESULTS_MAX];
    struct failover_subject subjects[FAILOVER_RESULTS_MAX];
    struct script_child child = {.shown = nullptr};
    int code = EXIT_DONE;
    script_child_open(call, &child);

    for (uint32_t i = 0; i < variants->count && code == EXIT_DONE; i++) {
        subjects[i] = (struct failover_subject){.call = &scratches[i].call,
                                                .result = &all->results[i],
                                                .by = variants->faults[i],
                                                .scratch_guard = &scratches[i].guard};
        char label[FAILOVER_TEXT];
        say(call, "starting a temporary cluster with %s", failover_label(&all->results[i], label));
        code = scratch_start(call, &variants->specs[i], &child, &scratches[i]);
        if (child.signal != 0) {
            code = EXIT_SIGNAL + child.signal;
        }
        if (code == EXIT_DONE) {
            code = failover_subject_open(&subjects[i], plan);
        }
    }

    if (code == EXIT_DONE) {
        code = failover_run(plan, subjects, variants->count, &child);
    }

    /* All clusters are removed, also after an error. One that was never begun needs nothing. */
    for (uint32_t i = 0; i < variants->count; i++) {
        int removal = scratch_remove(&scratches[i], &child);
        if (code == EXIT_DONE) {
            code = removal;
        }
    }

    script_child_close(&child);
    return code;
}
