/* SPDX-License-Identifier: MIT */
/* raftnode --dump: prints the log in a data folder or a backup. A negative --first or --last counts
 * from the end. With --lost it prints only which entries the disk has lost, and with --position
 * only where the log ends. */

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/text.h"
#include "copy.h"
#include "log/log.h"
#include "parts.h"
#include "server/server.h"
#include "json/json.h"

enum { BATCH_ENTRIES = 64, BUFFER_BYTES = RAFT_RECORD_BYTES_MAX };

static void print_entry(const struct node_options *options, const struct raft_entry *entry)
{
    struct raft_json *row = raft_server_entry_json(entry);
    if (options->json) {
        raft_json_print(row, stdout, false);
    } else {
        (void)printf("%10" PRIu64 " %6" PRIu64 " %-8s %6u %s\n", entry->index, entry->term,
                     raft_json_string(row, "type", ""), entry->bytes,
                     raft_json_string(row, "text", ""));
    }
    raft_json_free(&row);
}

static enum raft_error print_range(struct raft_log *log, const struct node_options *options,
                                   raft_index next, raft_index last)
{
    struct raft_entry entries[BATCH_ENTRIES];
    void *buffer = raft_malloc(BUFFER_BYTES);
    enum raft_error error = RAFT_OK;
    while (error == RAFT_OK && next <= last) {
        uint32_t count = BATCH_ENTRIES;
        error = raft_log_read(log, next, last, BUFFER_BYTES, entries, &count, buffer);
        for (uint32_t i = 0; error == RAFT_OK && i < count; i++) {
            print_entry(options, &entries[i]);
        }
        if (error == RAFT_OK) {
            next += count;
        }
    }

    free(buffer);
    return error;
}

/* Prints {"term": 2, "last": 45, "lost": 51}: entries 46 to 51 are missing; lost is 0 if none is,
 * and null if it is not known how many. A log that is only a snapshot also gets "snapshot_term". */
static void print_lost(const struct raft_log_state *state)
{
    struct raft_json *json = raft_json_object();
    raft_json_add_integer(json, "term", (int64_t)state->term);
    raft_json_add_integer(json, "last", (int64_t)state->last);

    if (state->lost.index == RAFT_LOG_LOST_UNKNOWN) {
        raft_json_add_null(json, "lost");
    } else {
        raft_json_add_integer(json, "lost", (int64_t)state->lost.index);
    }

    if (state->last > 0 && state->first > state->last) {
        raft_json_add_integer(json, "snapshot_term", (int64_t)state->snapshot.term);
    }

    raft_json_print(json, stdout, false);
    raft_json_free(&json);
}

static const char *find_scratch(void)
{
    const char *directory = getenv("TMPDIR");
    return directory != nullptr && directory[0] != '\0' ? directory : "/tmp";
}

static void print_description(const struct raft_log_description *about)
{
    char time[40] = "unknown";
    if (about->made_ns != 0) {
        raft_clock_text(about->made_ns, true, time, sizeof time);
    }

    (void)fprintf(stderr, "cluster name: %s, app: %s, made: %s\n",
                  about->name[0] != '\0' ? about->name : "unknown",
                  about->app[0] != '\0' ? about->app : "unknown", time);

    if (about->written_ns != 0) {
        raft_clock_text(about->written_ns, true, time, sizeof time);
        (void)fprintf(stderr, "warning: its node was not running, and had last written at %s\n",
                      time);
    }
}

/* Copies a backup as --recover does, which checks each entry and the snapshot. */
static enum raft_error open_backup(const struct node_options *options, struct copy *copy)
{
    const char *temporary = find_scratch();
    enum raft_error error = copy_open_file(copy, options->dump, temporary);
    if (error == RAFT_OK) {
        error = copy_log(copy, temporary);
    }

    if (error != RAFT_OK && access(temporary, W_OK | X_OK) != 0) {
        raft_text_append(copy->message, sizeof copy->message,
                         "; set TMPDIR to a directory that you can write to");
    }

    if (error == RAFT_OK && !options->json && !options->lost) {
        (void)fprintf(stderr,
                      "complete backup of n%u up to entry %" PRIu64 ", cluster %016" PRIx64
                      ", founding %016" PRIx64 "\n",
                      copy->identity.node, copy->state.last, copy->identity.cluster,
                      copy->label.founding);
        print_description(&copy->description);
        if (copy->doubts.is_unhealthy && copy->description.written_ns == 0) {
            (void)fputs("warning: its node was unhealthy, so it may lack later writes\n", stderr);
        }
    }

    return error;
}

static enum raft_error open_folder(const struct node_options *options, struct copy *copy)
{
    struct raft_log_lmdb_options store = {
        .directory = options->dump, .read_only = true, .repairable = options->lost};
    enum raft_error error =
        raft_log_lmdb_open(&store, &copy->to, copy->message, sizeof copy->message);

    /* A log that has lost entries opens only with `repairable`. Without --json it is printed too,
     * with a warning at the end. */
    if (error != RAFT_OK && !options->json) {
        store.repairable = true;
        error = raft_log_lmdb_open(&store, &copy->to, copy->message, sizeof copy->message);
    }

    return error;
}

static enum raft_error print_log(struct raft_log *log, const struct node_options *options)
{
    struct raft_log_state state;
    enum raft_error error = raft_log_load(log, &state);
    if (error != RAFT_OK) {
        return error;
    }

    if (options->lost) {
        print_lost(&state);
        return RAFT_OK;
    }

    /* A person who asks where the log ends gets an answer also if it has no entries. */
    bool asks_for_end = options->first < 0 && !options->json;
    if (state.last == 0) {
        if (asks_for_end) {
            (void)fprintf(stderr, "%s has no entries\n", options->dump);
        }
        return RAFT_OK;
    }

    /* The log is only a snapshot. Users need its index to choose a folder to restore from. */
    if (asks_for_end && state.first > state.last) {
        (void)printf("%10" PRIu64 " %6" PRIu64 " snapshot\n", state.snapshot.index,
                     state.snapshot.term);
        return RAFT_OK;
    }

    raft_index first = raft_server_find_index(options->first, state.first, state.last);
    raft_index last = raft_server_find_index(options->last, 0, state.last);
    return print_range(log, options, first, MIN(last, state.last));
}

static void add_id(struct raft_json *json, const char *key, uint64_t id)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%016" PRIx64, id);
    raft_json_add_string(json, key, text);
}

static void add_time(struct raft_json *json, const char *key, uint64_t ns)
{
    char text[40];
    raft_clock_text(ns, true, text, sizeof text);
    raft_json_add_string(json, key, ns != 0 ? text : nullptr);
}

static enum raft_error open_for_end(const char *source, struct copy *copy)
{
    if (!copy_is_backup(source)) {
        copy->description.written_ns = copy_find_stop_ns(source);
        return copy_open_folder(copy, source);
    }

    struct stat status;
    bool is_file =
        strcmp(source, "-") != 0 && stat(source, &status) == 0 && S_ISREG(status.st_mode);
    return copy_open_file(copy, source, is_file ? nullptr : find_scratch());
}

/* Prints {"index": 45, "term": 2, "founding": "..", "whole": true, ..} for a backup, or for the log
 * that --backup would copy at this moment. Unknown values are null.
 *
 *     index, term      of the last entry
 *     founding         changes whenever the cluster is bootstrapped or recovered, so two positions
 *                      can be compared only if it is the same
 *     whole            the log is known to have lost no entries
 *     cluster          the cluster's id
 *     name, app, made  what a backup holds
 *     stopped          the time of the last write, if the node was not running */
static int print_end(const char *source, struct copy *copy)
{
    struct copy_entry last = {.term = 0};
    enum raft_error error = open_for_end(source, copy);
    if (error == RAFT_OK) {
        error = copy_read_entry(copy, copy->state.last, &last);
    }

    /* A log that has opened and is empty ends at 0, like that of a node that has just started. */
    if (error == RAFT_NOT_FOUND && copy->from != nullptr && copy->state.last == 0) {
        error = RAFT_OK;
    }

    copy_close(copy);
    if (error != RAFT_OK) {
        return fail_job("dump", error, copy->message);
    }

    const struct raft_log_description *about = &copy->description;
    struct raft_json *json = raft_json_object();
    raft_json_add_integer(json, "index", (int64_t)copy->state.last);
    raft_json_add_integer(json, "term", (int64_t)last.term);
    add_id(json, "founding", copy->label.founding);
    raft_json_add_bool(json, "whole", copy->is_checked && copy->state.lost.index == 0);
    add_id(json, "cluster", copy->identity.cluster);
    raft_json_add_string(json, "name", about->name[0] != '\0' ? about->name : nullptr);
    raft_json_add_string(json, "app", about->app[0] != '\0' ? about->app : nullptr);
    add_time(json, "made", about->made_ns);
    add_time(json, "stopped", about->written_ns);
    raft_json_print(json, stdout, false);
    raft_json_free(&json);
    return finish_output("dump");
}

int dump_log(const struct node_options *options)
{
    static struct copy copy;
    if (options->position) {
        return print_end(options->dump, &copy);
    }

    bool is_backup = copy_is_backup(options->dump);
    enum raft_error error = is_backup ? open_backup(options, &copy) : open_folder(options, &copy);
    if (error != RAFT_OK) {
        copy_close(&copy);
        return fail_job("dump", error, copy.message);
    }

    error = print_log(copy.to, options);
    copy_close(&copy);
    if (error != RAFT_OK) {
        return fail_job("dump", error, raft_error_text(error));
    }

    if (!is_backup && !options->lost && !options->json) {
        copy_warn_of_loss(options->dump, "dump");
    }

    return finish_output("dump");
}
