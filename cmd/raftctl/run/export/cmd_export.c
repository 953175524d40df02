/* SPDX-License-Identifier: MIT
 *
 * export: writes a folder with cluster.json, the key, and files that start the nodes without a
 * supervisor, on one or several hosts. The source is a cluster file (-f) or an existing cluster.
 * Each format has its own file (export.h).
 */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "command/arguments.h"
#include "comms/key.h"
#include "explain/explain.h"
#include "export/export.h"
#include "project/cluster_file.h"
#include "project/needs.h"

static void check_export(struct call *call);
static int run_export(struct call *call);

static const struct option_row export_options[] = {
    FILE_OPTION("cluster file to export (default: the current cluster)"),
    ONCE_OPTION('o', "output", "DIR", "files", "output directory, which is created if necessary"),
    FLAG_OPTION(0, "update", "regenerate the directory after the cluster file has changed"),
    ONCE_OPTION(0, "image", "NAME", nullptr, "container image (default: raftctl)"),
    ONCE_OPTION(0, "namespace", "NAME", nullptr, "Kubernetes namespace (default: default)"),
    ONCE_OPTION(0, "domain", "NAME", nullptr, "Kubernetes DNS domain (default: cluster.local)"),
    ONCE_OPTION(0, "raftnode", "FILE", "files",
                "path of raftnode on the hosts (default: in /usr/local/bin or /usr/bin)"),
    {.kind = OPTION_END},
};

const struct command command_export = {
    .name = "export",
    .group = GROUP_CLUSTERS,
    .summary = "generate deployment files",
    .usage = "systemd|compose|kubernetes -o DIR",
    .details = "Generates the files that run a cluster without raftctl, on one host or several:\n"
               "`cluster.json`, the key, and the configuration for systemd, Docker Compose or\n"
               "Kubernetes. No data is copied. See `raftctl help hosts`.\n"
               "\n"
               "Nodes that other machines can reach need an `http_token`. If the cluster has\n"
               "none, `export` generates one and writes it to `DIR/token`, and `--update` keeps\n"
               "it. A token of fewer than 16 characters gets a warning.\n"
               "\n"
               "`--update` regenerates an exported directory, and moves the replaced files to\n"
               "`DIR/former`. The cluster keeps its identity, initial members, key, name, app\n"
               "and transport. You must pass the other options again.",
    .options = export_options,
    .completes = "systemd|compose|kubernetes",
    .ignores = {.name = "cluster", .with = "file"},
    .args_min = 1,
    .args_max = 1,
    .check = check_export,
    .run = run_export,
};

static const struct export_format *const formats[] = {&export_systemd, &export_compose,
                                                      &export_kubernetes};

static const struct export_format *find_format(const char *name)
{
    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        if (strcmp(formats[i]->name, name) == 0) {
            return formats[i];
        }
    }
    return nullptr;
}

/* Moves a file to former/NAME. An older former/NAME is first renamed to NAME.1, NAME.2, ..
 * If a move fails, the file stays at `path`, and export_create() fails. */
static void move_to_former(const struct export_plan *plan, const char *name, const char *path)
{
    char former[PATH_MAX];
    char older[PATH_MAX + 16];
    struct stat about;
    uint32_t number = 0;

    snprintf(former, sizeof former, "%s/former", plan->folder);
    (void)mkdir(former, 0700);
    snprintf(former, sizeof former, "%s/former/%s", plan->folder, name);

    /* Find the first NAME.NUMBER that is free. */
    do {
        snprintf(older, sizeof older, "%s.%u", former, ++number);
    } while (lstat(older, &about) == 0);

    bool exists = lstat(path, &about) == 0;
    if (exists && (rename(former, older) == 0 || errno == ENOENT)) { /* `former` is free. */
        (void)rename(path, former);
    }
}

static void refuse_existing(const struct export_plan *plan, const char *name)
{
    char path[PATH_MAX];
    struct stat about;
    snprintf(path, sizeof path, "%s/%s", plan->folder, name);
    if (lstat(path, &about) == 0) {
        fatal(plan->call, EXIT_REFUSED,
              "%s exists, and may be in use: choose another directory, or delete the files if "
              "a failed export left them behind",
              path);
    }
}

FILE *export_create(const struct export_plan *plan, const char *name)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", plan->folder, name);
    if (plan->is_update) {
        move_to_former(plan, name, path);
    } else {
        refuse_existing(plan, name);
    }

    FILE *file =
        plan->is_rehearsal ? fdopen(memfd_create(name, MFD_CLOEXEC), "w") : fopen(path, "wxe");
    if (file == nullptr) {
        fatal(plan->call, EXIT_FALSE, "cannot write %s: %s", path, strerror(errno));
    }
    return file;
}

void export_finish(const struct export_plan *plan, FILE *file, const char *name)
{
    bool is_written = ferror(file) == 0;
    if (fclose(file) != 0 || !is_written) {
        fatal(plan->call, exit_of_errno(errno), "cannot write %s/%s: %s", plan->folder, name,
              strerror(errno));
    }
}

/* Fills the plan from the existing cluster. */
static void read_cluster(struct export_plan *plan)
{
    must(call_spec(plan->call, &plan->spec));
    plan->source = plan->call->paths.name;
    for (uint32_t i = 0; i < plan->spec.nodes_count; i++) {
        plan->without_http |= (uint64_t)(plan->spec.nodes[i].http.port == 0) << i;
    }
}

/* Makes a new key for a cluster file, or copies the key of the existing cluster. */
static void write_key(const struct export_plan *plan, bool is_from_file)
{
    char path[PATH_MAX];
    char message[PATH_MAX + 256] = "";
    struct raft_keys keys;

    if (is_from_file) {
        snprintf(path, sizeof path, "%s/key", plan->folder);
        must_succeed(plan->call, raft_key_create(path, message, sizeof message), message);
        return;
    }

    raft_paths_key(&plan->call->paths, path, sizeof path);
    must_succeed(plan->call, raft_key_read(path, &keys, message, sizeof message), message);

    FILE *file = export_create(plan, "key");
    (void)fwrite(keys.list, RAFT_KEY_BYTES, keys.count, file); /* export_finish() checks it. */
    export_finish(plan, file, "key");
}

/* Refuses a directory that has one of the files, before any of them is written. */
static void rehearse(const struct export_plan *plan, const struct export_format *format)
{
    static struct export_plan rehearsal; /* large */
    rehearsal = *plan;
    rehearsal.is_rehearsal = true;

    refuse_existing(plan, "key");
    export_write_token(&rehearsal);
    format->write(&rehearsal);
}

static void write_all(const struct export_plan *plan, const struct export_format *format,
                      bool is_from_file)
{
    char path[PATH_MAX];
    char message[PATH_MAX + 256] = "";
    const struct call *call = plan->call;

    (void)umask(077); /* The files hold the key and the token. */
    if (mkdir(plan->folder, 0700) != 0 && errno != EEXIST) {
        fatal(call, exit_of_errno(errno), "cannot create directory %s: %s", plan->folder,
              strerror(errno));
    }

    snprintf(path, sizeof path, "%s/cluster.json", plan->folder);
    if (!plan->is_update && access(path, F_OK) == 0) {
        fatal(call, EXIT_REFUSED,
              "%s exists: choose another directory for a new cluster, or change this one with "
              "--update (raftctl help hosts)",
              path);
    }

    if (!plan->is_update) {
        rehearse(plan, format);
        write_key(plan, is_from_file);
    }

    /* cluster.json is written last. It marks the directory as a finished export. */
    export_write_token(plan);
    format->write(plan);
    must_succeed(call, raft_spec_write(path, &plan->spec, message, sizeof message), message);
}

static void print_done(const struct export_plan *plan, const struct export_format *format)
{
    const struct call *call = plan->call;
    if (call->json) {
        struct raft_json *json = new_object("raftctl.export/1", plan->spec.name);
        raft_json_add_string(json, "folder", plan->folder);
        print_object(json);
    } else if (!call->quiet && plan->is_update) {
        printf("%s: updated for cluster %s; replaced units, manifests and scripts are in "
               "%s/former. The members change by raftctl member (raftctl help hosts)\n",
               plan->folder, plan->spec.name, plan->folder);
    } else if (!call->quiet) {
        printf("%s: cluster.json, key, %s of cluster %s (raftctl help hosts tells how to use "
               "them)\n",
               plan->folder, format->files, plan->spec.name);
    }
}

/* Allows only characters that need no escaping in a quoted YAML string. */
static bool is_image_name(const char *name)
{
    size_t bytes = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                "._-/:@");
    return isalnum((unsigned char)name[0]) && name[bytes] == 0;
}

static void check_options(const struct export_plan *plan, const struct export_format *format)
{
    const struct call *call = plan->call;
    if (format == nullptr) {
        fatal(call, EXIT_USAGE, "unknown format \"%s\": expected systemd, compose or kubernetes",
              call->argv[0]);
    }
    if (plan->folder == nullptr) {
        fatal(call, EXIT_USAGE, "-o is missing; specify the output directory with -o DIR");
    }
    if (plan->is_update && plan->source == nullptr) {
        fatal(call, EXIT_USAGE, "--update needs -f with the changed cluster file");
    }
    if (plan->is_update && format != &export_systemd && !options_given(&call->options, "image")) {
        fatal(call, EXIT_USAGE, "--update needs --image with the image that the nodes should run");
    }

    const struct {
        const char *option;
        const char *purpose;
        bool fits_format;
    } rows[] = {{"image", "containers", format != &export_systemd},
                {"namespace", "kubernetes", format == &export_kubernetes},
                {"domain", "kubernetes", format == &export_kubernetes},
                {"raftnode", "systemd", format == &export_systemd}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (!rows[i].fits_format && options_given(&call->options, rows[i].option)) {
            fatal(call, EXIT_USAGE, "--%s applies only to %s, not to %s", rows[i].option,
                  rows[i].purpose, format->name);
        }
    }

    if (!is_image_name(plan->image)) {
        fatal(call, EXIT_USAGE,
              "--image: invalid image \"%s\": expected a name such as example.org/raftctl:1",
              plan->image);
    }
}

/* Fills the plan, and checks that the format can run this cluster. */
static void make_plan(struct export_plan *plan, const struct export_format *format,
                      bool is_from_file)
{
    if (is_from_file) {
        export_take_file(plan, cluster_file_read(plan->call, plan->source, true));
    } else {
        read_cluster(plan);
    }

    needs_refuse_application(plan->call, &plan->spec, "only built-in nodes can be exported");
    if (raft_spec_kind(&plan->spec) != RAFT_KIND_BUILT_IN) {
        fatal(plan->call, EXIT_USAGE, "cluster %s runs %s, but only built-in nodes can be exported",
              plan->spec.name, raft_kinds[raft_spec_kind(&plan->spec)].plural);
    }

    if (is_from_file && format == &export_systemd) {
        export_check_hosts(plan);
    }

    format->place(plan);
    if (plan->is_update) {
        export_continue(plan, format);
    } else {
        export_choose_founding(plan, false);
    }
}

/* Not with call_open(), because an export does not fail for a table that cannot be read. */
static void warn_of_unlisted(struct call *call)
{
    char path[PATH_MAX];
    char message[256];
    raft_paths_table(&call->paths, path, sizeof path);
    if (raft_shm_open(path, false, &call->shm, message, sizeof message) == RAFT_OK) {
        call_refresh(call);
        explain_unlisted(call);
    }
}

static struct export_plan read_plan(struct call *call)
{
    return (struct export_plan){.call = call,
                                .folder = options_text(&call->options, "output", nullptr),
                                .source = options_text(&call->options, "file", nullptr),
                                .is_update = options_given(&call->options, "update"),
                                .image = options_text(&call->options, "image", "raftctl")};
}

static void check_export(struct call *call)
{
    const struct export_plan plan = read_plan(call);
    check_options(&plan, find_format(call->argv[0]));
    check_file(call, plan.source);
}

static int run_export(struct call *call)
{
    const struct export_format *format = find_format(call->argv[0]);

    struct export_plan plan = read_plan(call);
    bool is_from_file = plan.source != nullptr;

    make_plan(&plan, format, is_from_file);
    if (!is_from_file) {
        warn_of_unlisted(call);
    }

    write_all(&plan, format, is_from_file);
    export_report_token(&plan);

    print_done(&plan, format);
    return EXIT_DONE;
}
