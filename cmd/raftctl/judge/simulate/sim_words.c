/* SPDX-License-Identifier: MIT
 *
 * The words of the commands that play a run of a search again.
 */
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/quote.h"
#include "simulate/sim_search.h"

static void add_word(struct sim_search *search, const char *before, const char *word)
{
    append(search->words, sizeof search->words, "%s %s", before, raft_quote_word(word).text);
}

/* Takes the name of a file up to its first unusual character. A name that begins with "-" would
 * look like an option. */
static void choose_name(struct sim_search *search, const char *path)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
    const char *slash = strrchr(path, '/');
    const char *base = slash != nullptr ? slash + 1 : path;
    if (strspn(base, plain) > 0 && *base != '-') {
        (void)snprintf(search->name, sizeof search->name, "%.*s", (int)strspn(base, plain), base);
    }
}

static void add_server_words(struct sim_search *search)
{
    static const struct {
        const char *name;
        const char *before;
        bool gives_name;
    } rows[] = {{"file", " -f", true},        {"like", " --like", true},
                {"each", " --each", false},   {"join", " --join", false},
                {"proto", " --proto", false}, {"link", " --link", false}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *value = options_text(&search->call->options, rows[i].name, nullptr);
        if (value != nullptr) {
            add_word(search, rows[i].before, value);
        }
        if (value != nullptr && rows[i].gives_name) {
            choose_name(search, value);
        }
    }
}

/* Sets search->words, the arguments that run this program again, and search->name for the files of
 * a finding. The last word that is a file gives the name: "python3 my_raft.py" gives "my_raft". */
void sim_name_program(struct sim_search *search)
{
    const struct options *options = &search->call->options;
    (void)snprintf(search->name, sizeof search->name,
                   options_given(options, "lab") ? "lab" : "sim");

    char fields[sizeof search->words] = "";
    append(fields, sizeof fields, "%s", options_text(options, "fields", ""));
    if (raft_program_from_zero(&search->subject.names,
                               "unknown")) { /* A replay may not learn it. */
        raft_text_join(fields, sizeof fields, " ", "from_zero=unknown");
    }

    search->words[0] = '\0';
    if (fields[0] != '\0') {
        add_word(search, " --fields", fields);
    }
    search->fields_bytes = strlen(search->words);

    add_server_words(search);
    if (options_given(options, "lab")) {
        add_word(search, " --lab", options_text(options, "lab", ""));
    } else if (options_given(options, "folder")) {
        add_word(search, " --folder", options_text(options, "folder", ""));
    }

    for (int i = 0; i < options->argc; i++) {
        add_word(search, i == 0 ? " --" : "", options->argv[i]);

        /* Only the program or an existing file gives the name. */
        if (i == 0 || access(options->argv[i], F_OK) == 0) {
            choose_name(search, options->argv[i]);
        }
    }
}

void sim_write_subject(const struct sim_search *search, char *text, size_t bytes)
{
    const struct options *options = &search->call->options;
    text[0] = '\0';

    if (search->spec != nullptr) {
        append(text, bytes, "%s", search->spec->program);
    } else if (options_given(options, "lab")) {
        append(text, bytes, "--lab %s", raft_quote_word(options_text(options, "lab", "")).text);
    } else {
        for (int i = 0; i < options->argc; i++) {
            raft_text_join(text, bytes, " ", "%s", raft_quote_word(options->argv[i]).text);
        }
    }

    raft_text_mark_cut(text, bytes);
}

void sim_write_command(const struct sim_search *search, uint64_t seed, char *text, size_t bytes)
{
    static const char *const names[] = {"nodes", "time", "faults", "snapshot-every", "without"};
    const struct options *options = &search->call->options;
    /* Without a program, only --for asks for a search. */
    const char *form = search->subject.guest != nullptr ? "raftctl sim --seed %" PRIu64
                                                        : "raftctl sim --for 1h --seeds %" PRIu64
                                                          "..%" PRIu64;
    text[0] = '\0';
    append(text, bytes, form, seed, seed);

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (options_given(options, names[i])) {
            append(text, bytes, " --%s %s", names[i],
                   raft_quote_word(options_text(options, names[i], "")).text);
        }
    }

    append(text, bytes, "%s", search->words);
}
