/* SPDX-License-Identifier: MIT */
/* Makes a variant of the cluster for each combination of the values of --vary, and measures them.
 */
#include "failover/vary.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "failover/scratch.h"
#include "faults/split.h"
#include "inject/disk_faults.h"
#include "project/cluster_file.h"
#include "spec/recipe.h"
#include "spec/spec_faults.h"
#include "spec/timing.h"
#include "spec/variant.h"

enum { VALUES_MAX = 8 }; /* of one field */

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
struct unvaried {
    struct raft_spec spec;
    struct failover_fault by;
    bool asks_for_timing;
};

/* One --vary. */
struct axis {
    char field[FAILOVER_NAME];
    uint32_t count;
    char values[VALUES_MAX][RAFT_SPEC_PROGRAM_BYTES];
};

struct axes {
    uint32_t count;
    struct axis list[FAILOVER_FIELDS_MAX];
};

/* A value for each axis. Its texts are borrowed from the axes. */
struct combination {
    uint32_t count;
    struct setting {
        const char *field;
        const char *value;
    } list[FAILOVER_FIELDS_MAX];
};

/* Fields are set in this order, whichever --vary comes first, so that none undoes another. */
enum turn { TURN_SERVER, TURN_PRESET, TURN_PLAIN, TURN_LAST, TURNS };

static enum turn find_turn(const char *field)
{
    if (strcmp(field, "like") == 0) {
        return TURN_SERVER;
    }
    if (strcmp(field, "nodes") == 0 || strcmp(field, "timing") == 0) {
        return TURN_PRESET;
    }

    /* pre_vote keeps the range of the timeouts that it finds. */
    return strcmp(field, "pre_vote") == 0 ? TURN_LAST : TURN_PLAIN;
}

/* Changes the newest variant. `label` begins the message of an error. */
static void set_field(const struct call *call, const struct unvaried *original, const char *label,
                      struct setting setting, struct failover_variants *variants)
{
    struct raft_spec *variant = &variants->specs[variants->count - 1];
    char why[2048] = "";

    if (strcmp(setting.field, "by") == 0) {
        variants->faults[variants->count - 1] =
            failover_fault_read(call, "--vary by=", setting.value);
    } else if (strcmp(setting.field, "like") == 0) {
        set_server(call, setting.value, original->asks_for_timing, variant);
    } else if (raft_variant_set(variant, setting.field, setting.value, why, sizeof why) !=
               RAFT_OK) {
        fatal(call, EXIT_USAGE, "%s%s", label, why);
    }
}

static void add_variant(const struct call *call, const struct unvaried *original,
                        const struct combination *combination, struct failover_variants *variants)
{
    char label[2 * FAILOVER_TEXT] = "";
    for (uint32_t i = 0; i < combination->count; i++) {
        append(label, sizeof label, "--vary %s=%s%s", combination->list[i].field,
               combination->list[i].value, i + 1 < combination->count ? " " : ": ");
    }

    uint32_t place = variants->count++;
    variants->specs[place] = original->spec;
    variants->faults[place] = original->by;
    for (enum turn turn = 0; turn < TURNS; turn++) {
        for (uint32_t i = 0; i < combination->count; i++) {
            if (find_turn(combination->list[i].field) == turn) {
                set_field(call, original, label, combination->list[i], variants);
            }
        }
    }

    variants->specs[place].disk_faults |= variants->faults[place].needs_disk_faults;
    check_variant(call, label, &variants->specs[place]);
}

static void escape_name(const char *text, char name[FAILOVER_NAME])
{
    raft_text_escape((struct raft_span){text, strlen(text)}, name, FAILOVER_NAME);
}

/* With one field the name is its value, "5". With several it is "nodes=5 by=kill". */
static void name_result(const struct combination *combination, struct failover_result *result)
{
    char name[FAILOVER_TEXT] = "";
    result->varied.count = combination->count;
    for (uint32_t i = 0; i < combination->count; i++) {
        const struct setting *setting = &combination->list[i];
        escape_name(setting->field, result->varied.list[i].field);
        escape_name(setting->value, result->varied.list[i].value);
        append(name, sizeof name, "%s%s=%s", i > 0 ? " " : "", setting->field, setting->value);
    }

    if (combination->count == 1) {
        escape_name(combination->list[0].field, result->field);
        escape_name(combination->list[0].value, result->name);
    } else {
        escape_name(name, result->name);
    }
}

/* `at` is the "=" before the values. */
static void read_values(const struct call *call, const char *at, struct axis *axis)
{
    bool are_faults = strcmp(axis->field, "by") == 0;
    while (*at != 0) {
        at += 1 + strspn(at + 1, " ");
        size_t bytes = measure_value(at, are_faults);
        if (bytes == 0) {
            fatal(call, EXIT_USAGE, "--vary %s: value %u is empty", axis->field, axis->count + 1);
        }
        if (bytes >= sizeof axis->values[0]) {
            fatal(call, EXIT_USAGE, "--vary %s: value %u is longer than %zu bytes", axis->field,
                  axis->count + 1, sizeof axis->values[0] - 1);
        }
        if (axis->count == VALUES_MAX) {
            fatal(call, EXIT_USAGE, "--vary: at most %d values are supported", VALUES_MAX);
        }

        char *value = axis->values[axis->count++];
        snprintf(value, sizeof axis->values[0], "%.*s", (int)bytes, at);
        if (are_faults) {
            unquote(value);
        }
        at += bytes;
    }
}

static void add_axis(const struct call *call, const char *text, struct axes *axes)
{
    const char *at = strchr(text, '=');
    if (at == nullptr || at == text) {
        fatal(call, EXIT_USAGE,
              "--vary: expected a cluster file field and its values, such as nodes=3,5,7");
    }
    if (axes->count == FAILOVER_FIELDS_MAX) {
        fatal(call, EXIT_USAGE, "--vary: at most %d fields are supported", FAILOVER_FIELDS_MAX);
    }

    struct axis *axis = &axes->list[axes->count++];
    raft_text_format(axis->field, sizeof axis->field, "%.*s", (int)(at - text), text);
    for (const struct axis *earlier = axes->list; earlier < axis; earlier++) {
        if (strcmp(earlier->field, axis->field) == 0) {
            fatal(call, EXIT_USAGE, "--vary %s is given twice; list all its values in one --vary",
                  axis->field);
        }
    }

    bool has_option = strcmp(axis->field, "by") == 0 || strcmp(axis->field, "like") == 0;
    if (has_option && options_given(&call->options, axis->field)) {
        fatal(call, EXIT_USAGE, "--%s cannot be used with --vary %s=...", axis->field, axis->field);
    }
    read_values(call, at, axis);
}

/* Returns the number of combinations. */
static uint32_t read_axes(const struct call *call, struct axes *axes)
{
    char *texts = raft_strdup(options_text(&call->options, "vary", ""));
    uint32_t combinations = 1;
    for (char *rest = texts; rest != nullptr;) {
        add_axis(call, strsep(&rest, (const char[]){OPTION_SEPARATOR, 0}), axes);
        combinations *= axes->list[axes->count - 1].count;
    }
    free(texts);

    if (combinations > FAILOVER_RESULTS_MAX) {
        fatal(call, EXIT_USAGE,
              "--vary: these values make %u combinations, but at most %d are supported, because "
              "their clusters run side by side",
              combinations, FAILOVER_RESULTS_MAX);
    }
    return combinations;
}

/* The last field changes fastest. */
static struct combination make_combination(const struct axes *axes, uint32_t number)
{
    struct combination combination = {.count = axes->count};
    for (uint32_t i = axes->count; i-- > 0;) {
        const struct axis *axis = &axes->list[i];
        combination.list[i] = (struct setting){axis->field, axis->values[number % axis->count]};
        number /= axis->count;
    }
    return combination;
}

void failover_vary_read(const struct call *call, const struct failover_plan *plan,
                        struct failover_variants *variants, struct failover_comparison *all)
{
    static struct unvaried original;
    static struct axes axes;
    uint32_t count = options_given(&call->options, "vary") ? read_axes(call, &axes) : 1;

    original.by = plan->by;
    original.asks_for_timing = read_original(call, &original.spec);
    raft_variant_begin(&original.spec);

    for (uint32_t i = 0; i < count; i++) {
        const struct combination combination = make_combination(&axes, i);
        add_variant(call, &original, &combination, variants);
        name_result(&combination, &all->results[all->count++]);
    }

    for (uint32_t i = 0; i < axes.count; i++) {
        append(all->field, sizeof all->field, "%s%s", i > 0 ? "," : "", axes.list[i].field);
    }

    if (axes.count == 0) {
        const char *file = options_text(&call->options, "file", "");
        escape_name(options_text(&call->options, "like", basename(file)), all->results[0].name);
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
