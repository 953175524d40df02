/* SPDX-License-Identifier: MIT
 *
 * `up --fresh` makes a new cluster from its own command line, not from the cluster that it deletes.
 * This file names the settings that are lost in this way, and the command that keeps them.
 */
#include "up/up.h"

#include <string.h>

#include "base/file.h"
#include "base/quote.h"
#include "base/words.h"
#include "children/node_program.h"
#include "project/lab.h"
#include "project/project.h"
#include "project/recipes.h"
#include "spec/program.h"
#include "spec/stored.h"
#include "spec/timing.h"

enum { TEXT_BYTES = 4096 };

/* What the stored cluster has and the new one would lack, as words of `up`. */
struct dropped {
    const struct options *typed;
    char options[TEXT_BYTES];
    char program[TEXT_BYTES]; /* the words after "--" */
};

/* Compares one setting, unless the user has chosen its new value. */
static void compare_text(struct dropped *dropped, const char *option, const char *stored,
                         const char *wanted)
{
    if (stored[0] != '\0' && strcmp(stored, wanted) != 0 &&
        !options_given(dropped->typed, option)) {
        append(dropped->options, TEXT_BYTES, " --%s %s", option, raft_quote_word(stored).text);
    }
}

static void compare_number(struct dropped *dropped, const char *option, uint32_t stored,
                           uint32_t wanted)
{
    if (stored != wanted && !options_given(dropped->typed, option)) {
        append(dropped->options, TEXT_BYTES, " --%s %u", option, stored);
    }
}

static void compare_flag(struct dropped *dropped, const char *option, bool stored, bool wanted)
{
    if (!stored || wanted) {
        return;
    }

    /* The user may have typed the flag itself, or its opposite. */
    for (uint32_t i = 0; i < dropped->typed->count; i++) {
        const struct option_value *value = &dropped->typed->values[i];
        const char *name = value->row->name;
        name += raft_text_starts_with(name, "no-") ? strlen("no-") : 0;
        if (value->given && strcmp(name, option) == 0) {
            return;
        }
    }
    append(dropped->options, TEXT_BYTES, " --%s", option);
}

static const char *write_timing(const struct raft_spec *spec, char text[RAFT_TIMING_TEXT])
{
    return strcmp(spec->timing, RAFT_TIMING_CUSTOM) == 0 ? raft_timing_numbers(spec, text)
                                                         : spec->timing;
}

static void compare_settings(struct dropped *dropped, const struct raft_spec *stored,
                             const struct raft_spec *wanted)
{
    char stored_timing[RAFT_TIMING_TEXT];
    char wanted_timing[RAFT_TIMING_TEXT];
    compare_text(dropped, "timing", write_timing(stored, stored_timing),
                 write_timing(wanted, wanted_timing));
    compare_text(dropped, "app", stored->app, wanted->app);
    compare_text(dropped, "transport", raft_transport_name(stored->transport),
                 raft_transport_name(wanted->transport));
    compare_text(dropped, "restart", stored->restart_crash ? "crash" : "never",
                 wanted->restart_crash ? "crash" : "never");
    compare_text(dropped, "write", stored->write, wanted->write);
    compare_text(dropped, "fields", stored->program_fields, wanted->program_fields);
    compare_number(dropped, "snapshot-every", raft_spec_snapshot_every(stored),
                   raft_spec_snapshot_every(wanted));
    if (stored->has_own_ports) {
        compare_number(dropped, "base-port", raft_spec_base_port(stored),
                       raft_spec_base_port(wanted));
    }

    compare_flag(dropped, "paper", !stored->pre_vote && !stored->check_quorum,
                 !wanted->pre_vote && !wanted->check_quorum);
    compare_flag(dropped, "lease-reads", stored->lease_reads, wanted->lease_reads);
    compare_flag(dropped, "fast-failover", stored->fast_failover, wanted->fast_failover);
    compare_flag(dropped, "disk-faults", stored->disk_faults, wanted->disk_faults);
    compare_flag(dropped, "http-open", stored->http_open, wanted->http_open);
}

/* Adds the program that an earlier `up` was given on its command line. */
static void add_program(struct dropped *dropped, const struct raft_spec *stored,
                        const struct raft_spec *wanted)
{
    char folder[PATH_MAX];
    if (lab_folder(stored->program, folder)) {
        compare_text(dropped, "lab", folder, "");
        return;
    }

    compare_flag(dropped, "embedded", stored->is_embedded, wanted->is_embedded);
    compare_text(dropped, "folder", stored->program_folder, wanted->program_folder);
    compare_text(dropped, "link", stored->project_links.names, wanted->project_links.names);
    compare_text(dropped, "proto", stored->proto, wanted->proto);

    char why[256];
    struct raft_json *recipe = nullptr;
    if (stored->file == 0 && raft_json_parse(stored->recipe, strlen(stored->recipe), &recipe, why,
                                             sizeof why) == RAFT_OK) {
        compare_text(dropped, "each", raft_json_string(recipe, "each", ""), "");
        compare_text(dropped, "join", raft_json_string(recipe, "join", ""), "");
    }
    raft_json_free(&recipe);

    struct raft_words words;
    if (raft_words_split(stored->program, &(struct raft_words_rules){0}, &words, why, sizeof why)) {
        for (size_t i = 0; i < words.count; i++) {
            append(dropped->program, TEXT_BYTES, "%s %s", i == 0 ? " --" : "",
                   raft_quote_word(words.words[i]).text);
        }
    }
    raft_words_finish(&words);
}

/* Adds the recipe or the file from which the cluster was created, and returns its content. Returns
 * nullptr if that file is not known or not valid any more. */
static const struct raft_spec_file *add_origin(struct dropped *dropped, const struct call *call)
{
    static struct raft_spec_file file;
    char path[PATH_MAX];
    char why[256];
    if (!project_find_origin(&call->paths, path) ||
        raft_spec_load(path, &file, why, sizeof why) != RAFT_OK) {
        append(dropped->options, TEXT_BYTES, " -f FILE");
        return nullptr;
    }

    char installed[PATH_MAX];
    char name[NAME_MAX + 1];
    const char *base = strrchr(path, '/') != nullptr ? strrchr(path, '/') + 1 : path;
    raft_text_format(name, sizeof name, RAFT_RECIPE_BUNDLED "/%s", base);
    if (find_installed(name, installed, sizeof installed) && raft_file_is_same(installed, path)) {
        append(dropped->options, TEXT_BYTES, " --like %.*s", (int)strcspn(base, "."), base);
    } else {
        append(dropped->options, TEXT_BYTES, " -f %s", raft_quote_word(path).text);
    }
    return &file;
}

static void find_dropped(const struct up *up, const struct raft_spec *stored,
                         struct dropped *dropped)
{
    static struct up keeping;
    static struct raft_spec wanted;
    keeping = *up;

    /* With a program or a file, the user describes the kind of the new cluster. */
    bool is_described = up->program[0] != '\0' || up->file != nullptr;
    if (!is_described && stored->file != 0) {
        keeping.file = add_origin(dropped, up->call);
    }
    if (!up_fill_spec(&keeping, &wanted)) {
        return;
    }

    if (up->nodes == 0) {
        compare_number(dropped, "nodes", stored->nodes_count, wanted.nodes_count);
    }

    /* The other settings may not suit another program. */
    bool has_same_program = raft_spec_program_is_same(wanted.program, stored->program);
    if (is_described && !has_same_program) {
        return;
    }

    compare_settings(dropped, stored, &wanted);
    if (!has_same_program && stored->program[0] != '\0' &&
        (stored->file == 0 || keeping.file != nullptr)) {
        add_program(dropped, stored, &wanted);
    }
}

/* Writes the typed command with the dropped settings. */
static void write_command(const struct up *up, const struct dropped *dropped, char text[TEXT_BYTES])
{
    const struct options *options = &up->call->options;

    /* Without -c, a file that is added here could name another cluster, which would be deleted. */
    raft_text_format(text, TEXT_BYTES, "raftctl -c %s up", up->call->paths.name);
    for (int i = 0; i < options->plain; i++) {
        append(text, TEXT_BYTES, " %s", raft_quote_word(options->argv[i]).text);
    }

    /* The cluster may be running by the time that the user runs this command. */
    for (uint32_t i = 0; i < options->count; i++) {
        const struct option_row *row = options->values[i].row;
        bool is_repeated = options_typed(options, row->name) && strcmp(row->name, "cluster") != 0;
        if (!is_repeated && strcmp(row->name, "force") != 0) {
            continue;
        }

        append(text, TEXT_BYTES, " --%s", row->name);
        if (row->kind != OPTION_FLAG) {
            append(text, TEXT_BYTES, " %s", raft_quote_word(options->values[i].text).text);
        }
    }

    /* With -c and a number of nodes, `up` reads ./raftctl.yaml only if -f names it. */
    if (up->file != nullptr && !options_given(options, "file") && !options_given(options, "like")) {
        append(text, TEXT_BYTES, " -f %s", raft_quote_word(up->path).text);
    }

    append(text, TEXT_BYTES, "%s%s", dropped->options, dropped->program);
    for (int i = options->plain; i < options->argc; i++) {
        append(text, TEXT_BYTES, "%s %s", i == options->plain ? " --" : "",
               raft_quote_word(options->argv[i]).text);
    }
}

void up_warn_of_dropped_settings(const struct up *up)
{
    static struct raft_spec stored;
    const struct call *call = up->call;

    /* --fresh is also the way out of a damaged cluster. */
    if (!raft_stored_peek(&call->paths, &stored) || raft_spec_is_connected(&stored)) {
        return;
    }

    struct dropped dropped = {.typed = &call->options};
    find_dropped(up, &stored, &dropped);
    if (dropped.options[0] == '\0' && dropped.program[0] == '\0') {
        return;
    }

    char command[TEXT_BYTES];
    write_command(up, &dropped, command);
    call_warn(call, "--fresh drops these settings of cluster %s:%s%s; to keep them, run: %s",
              call->paths.name, dropped.options, dropped.program, command);
}
