/* SPDX-License-Identifier: MIT */
#include "output/output_file.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "base/file.h"

enum { BEGINNING_BYTES = 4096, PATTERNS_MAX = 3 };

/* Each pattern has enough of raftctl's own wording that no other file of its format matches. Those
 * of the last release must stay. */
static const struct {
    const char *name;
    const char *beginnings[PATTERNS_MAX]; /* of earlier outputs, as patterns for fnmatch() */
} kinds[] = {
    [OUTPUT_PAGE] = {"a page of raftctl",
                     {"<!DOCTYPE html>\n<!-- SPDX-License-Identifier: MIT -->\n*"
                      "\"Content-Security-Policy\" content=\"default-src 'none';*"
                      "\n<title>Raft</title>\n*",
                      "<!doctype html>\n<html lang=en><meta charset=utf-8>\n*"
                      "<meta http-equiv=Content-Security-Policy content=\"default-src 'none';*"
                      "</title>\n<style>\n*--paper*"}},
    [OUTPUT_PICTURE] = {"a picture of raftctl",
                        {"<svg xmlns=*</title>\n<style>\ntext{fill:#1f2933}.time{*",
                         "<svg xmlns=* fill='#222'>\n<title>*</title><rect class='paper' *"}},
    [OUTPUT_TABLE] = {"a table of raftctl",
                      {"began,begin_ms,end_ms,duration_ms,approximate,cause,*",
                       "name,round,outcome,old_leader,new_leader,first_timeout_ms,*"}},
    [OUTPUT_FAILOVERS] = {"a result of bench failover", {"{\"schema\":\"raftctl.bench_failover*"}},
    [OUTPUT_EVIDENCE] = {"the evidence of a check", {"{\"schema\":\"raftctl.evidence/*"}},
    [OUTPUT_CHOICES] = {"a choice log", {"raft-choices *"}},
    [OUTPUT_TRACE] = {"the trace of a run", {"\\[    0.000] *"}},
    /* A client may be in the middle of writing this line. See also begins_as_history(). */
    [OUTPUT_HISTORY] = {"a history", {"{\"call\":\"[0-9]*.[0-9]*\",\"cluster\":\"*"}},
};

static bool has_extension(const char *path, const char *extension)
{
    const char *dot = strrchr(path, '.');
    return dot != nullptr && strcasecmp(dot, extension) == 0;
}

static bool has_text(const struct raft_json *json, const char *key)
{
    return raft_json_string(json, key, nullptr) != nullptr;
}

static bool is_history_line(const char *line)
{
    struct raft_json *json = nullptr;
    struct raft_json_mistake mistake;
    const struct raft_span text = {line, strcspn(line, "\r\n")};
    if (raft_json_read(text, true, &json, &mistake) != RAFT_OK) {
        return false;
    }

    bool is_call = has_text(json, "call") && has_text(json, "verb");
    bool is_answer = has_text(json, "answer") && has_text(json, "status");
    bool is_restore = has_text(json, "restored");
    raft_json_free(&json);
    return is_call || is_answer || is_restore;
}

/* Other clients write lines too, in any order of the fields. `echo > FILE` leaves a blank line. */
static bool begins_as_history(const char *path)
{
    FILE *file = fopen(path, "re");
    if (file == nullptr) {
        return false;
    }

    char *line = nullptr;
    size_t room = 0;
    bool is_blank = true;
    for (ssize_t bytes; is_blank && (bytes = getline(&line, &room, file)) > 0;) {
        is_blank = strspn(line, " \t\r\n") == (size_t)bytes;
    }

    bool is_history = is_blank ? feof(file) != 0 : is_history_line(line);
    free(line);
    (void)fclose(file); /* It was only read. */
    return is_history;
}

static bool is_of_kind(const char *path, enum output_kind kind)
{
    char beginning[BEGINNING_BYTES] = "";
    (void)raft_file_read(path, beginning, sizeof beginning); /* An empty text matches nothing. */
    for (size_t i = 0; i < PATTERNS_MAX && kinds[kind].beginnings[i] != nullptr; i++) {
        if (fnmatch(kinds[kind].beginnings[i], beginning, 0) == 0) {
            return true;
        }
    }
    return kind == OUTPUT_HISTORY && begins_as_history(path);
}

/* Does a word name this file? "-" is the standard input. */
static bool names_file(const char *word, const char *path)
{
    return raft_file_is_same(strcmp(word, "-") == 0 ? "/dev/stdin" : word, path);
}

/* A comma may separate two names or belong to one, so each run of items is tried. */
static bool list_names_file(const char *list, const char *path)
{
    for (const char *first = list; first != nullptr; first = strchr(first, ',')) {
        first += strspn(first, ",");

        for (const char *end = first; *end != '\0';) {
            char name[PATH_MAX];
            end = strchrnul(end + 1, ',');
            (void)snprintf(name, sizeof name, "%.*s", (int)(end - first), first);
            if (names_file(name, path)) {
                return true;
            }
        }
    }
    return false;
}

static bool takes_files(const struct option_row *row)
{
    return row->completes != nullptr &&
           (strcmp(row->completes, "files") == 0 || strcmp(row->completes, "stories") == 0);
}

/* Does the command line name the file a second time? The word `path` itself does not count. */
static bool is_input(const struct call *call, const char *path)
{
    for (int i = 0; i < call->argc; i++) {
        if (call->argv[i] != path && names_file(call->argv[i], path)) {
            return true;
        }
    }

    for (uint32_t i = 0; i < call->options.count; i++) {
        const struct option_value *value = &call->options.values[i];
        if (!value->given || value->text == path || !takes_files(value->row)) {
            continue;
        }

        bool is_list = value->row->repeated == OPTION_JOINED;
        if (is_list ? list_names_file(value->text, path) : names_file(value->text, path)) {
            return true;
        }
    }
    return false;
}

/* Only a regular file has contents to lose. */
static bool has_contents(const char *path)
{
    struct stat about;
    return stat(path, &about) == 0 && S_ISREG(about.st_mode) && about.st_size > 0;
}

void output_check_kind(const struct call *call, const char *path, enum output_kind kind)
{
    if (has_contents(path) && !is_of_kind(path, kind)) {
        fatal(call, EXIT_REFUSED,
              "%s exists and is not %s; choose another name for the output, or delete the file",
              path, kinds[kind].name);
    }
}

void output_check(const struct call *call, const char *path, enum output_kind kind)
{
    /* For pages and pictures, "-" is the standard output. */
    bool can_print = kind == OUTPUT_PAGE || kind == OUTPUT_PICTURE;
    if (path == nullptr || (can_print && strcmp(path, "-") == 0)) {
        return;
    }

    if (has_contents(path) && is_input(call, path)) {
        fatal(call, EXIT_REFUSED,
              "%s is also an input of this command; choose another name for the output", path);
    }

    output_check_kind(call, path, kind);
}

void output_check_option(const struct call *call, const char *option, enum output_kind kind)
{
    output_check(call, options_text(&call->options, option, nullptr), kind);
}

void output_check_page(const struct call *call, const char *path, const char *others)
{
    static const char *const formats[] = {".csv", ".jpg", ".json", ".jsonl", ".md",  ".pdf", ".png",
                                          ".svg", ".tsv", ".txt",  ".xml",   ".yml", ".yaml"};
    for (size_t i = 0; path != nullptr && i < sizeof formats / sizeof formats[0]; i++) {
        if (has_extension(path, formats[i])) {
            fatal(call, EXIT_USAGE, "%s: unsupported report format; use .html%s", path, others);
        }
    }

    output_check(call, path, OUTPUT_PAGE);
}
