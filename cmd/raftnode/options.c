/* SPDX-License-Identifier: MIT */
/* Parses and checks the command line of raftnode, and prints its help. */
#include "options.h"

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/random.h"
#include "base/text.h"
#include "raft/types.h"

/* The type of an option's value. POSITIVE is a number from 1 to UINT32_MAX. */
enum kind { KIND_TEXT, KIND_SIGNED, KIND_HEX, KIND_POSITIVE, KIND_FD, KIND_FLAG };

/* An option: how it is read, and its line in the help. */
struct option_line {
    const char *name;
    const char *argument; /* nullptr: a flag */
    enum kind kind;
    size_t offset; /* of its field in struct node_options */
    const char *help;
};

#define AT(field) offsetof(struct node_options, field)
static const struct option_line rows[] = {
    {"spec", "FILE", KIND_TEXT, AT(spec), "the cluster file (cluster.json)"},
    {"id", "ID", KIND_POSITIVE, AT(id), "the id of this node"},
    {"endpoint", "HOST:PORT", KIND_TEXT, AT(endpoint),
     "this node's address, if the cluster file omits it"},
    {"data", "DIR", KIND_TEXT, AT(data), "the data directory; created if missing"},
    {"table", "FILE", KIND_TEXT, AT(table), "the cluster's status table (default: a private one)"},
    {"socket", "PATH", KIND_TEXT, AT(socket), "the node's own Unix socket (default: none)"},
    {"incarnation", "HEX", KIND_HEX, AT(incarnation), "the id of this process (default: random)"},
    {"ready-fd", "N", KIND_FD, AT(ready_fd),
     "write \"ok\" or \"error MESSAGE\" to this descriptor after startup"},
    {"udp-fd", "N", KIND_FD, AT(udp_fd), "an already bound UDP socket (default: bind one)"},
    {"key", "FILE", KIND_TEXT, AT(key), "the cluster's shared key, or none; required with --spec"},
    {"fresh", nullptr, KIND_FLAG, AT(fresh), "the cluster is new: hold an election immediately"},
    {"alone", nullptr, KIND_FLAG, AT(alone), "no other member runs or has data; needs --table"},
    {"start", "FILE", KIND_TEXT, AT(start),
     "the initial state of a fresh, empty node (start.json)"},
    {"lease-reads", nullptr, KIND_FLAG, AT(lease_reads),
     "use lease reads; set on all nodes or none; needs accurate clocks"},
    {"snapshot-every", "N", KIND_POSITIVE, AT(snapshot_every),
     "take a snapshot after N entries (default: 8192)"},
    {"snapshot-keep", "N", KIND_POSITIVE, AT(snapshot_keep),
     "entries to keep before a snapshot (default: 1024)"},
    {"dump", "DIR", KIND_TEXT, AT(dump),
     "print the log in a data directory, or check and print a backup, and exit"},
    {"first", "A", KIND_SIGNED, AT(first),
     "with --dump: start at this entry; -1 is the last entry"},
    {"last", "B", KIND_SIGNED, AT(last), "with --dump: stop at this entry"},
    {"json", nullptr, KIND_FLAG, AT(json), "with --dump: one JSON object per line"},
    {"lost", nullptr, KIND_FLAG, AT(lost),
     "with --dump: print only the last index, before and after any data loss"},
    {"position", nullptr, KIND_FLAG, AT(position),
     "with --dump: print only where the log ends, even while the node runs"},
    {"backup", "FILE", KIND_TEXT, AT(backup),
     "back up --data, even while its node runs, and exit; - is stdout"},
    {"offline", nullptr, KIND_FLAG, AT(offline), "with --backup: copy a stopped or outdated node"},
    {"recover", "COPY", KIND_TEXT, AT(recover),
     "bootstrap a cluster in --data from a backup or directory, and exit; - is stdin"},
    {"other-cluster", nullptr, KIND_FLAG, AT(other_cluster),
     "with --recover: accept the data of a cluster other than that of --spec"},
    {"accept-loss", nullptr, KIND_FLAG, AT(accept_loss),
     "abandon the entries that the disk has lost, and exit"},
    {"check", nullptr, KIND_FLAG, AT(check),
     "report whether this program can use --spec and --table, and exit"},
    {"status", nullptr, KIND_FLAG, AT(status),
     "print the status of the running node, and exit; needs --spec and --id"},
    {"help", nullptr, KIND_FLAG, AT(help), "show this help"},
    {"version", nullptr, KIND_FLAG, AT(version), "show the version"},
};
#undef AT

enum { ROWS = sizeof rows / sizeof rows[0], FIRST_ROW = 256 }; /* getopt's value of rows[0] */
enum { OPERAND = 1 }; /* getopt's value of a word that is no option */

/* Writes to the caller's `message` of `bytes` bytes. Its value is false. */
#define REFUSE(...) (raft_text_fail(message, bytes, RAFT_INVALID, __VA_ARGS__) == RAFT_OK)

static bool read_number(const char *text, int base, uint64_t max, uint64_t *number)
{
    char *end = nullptr;
    errno = 0;
    unsigned long long value = strtoull(text, &end, base);

    /* strtoull() accepts a sign and blanks in front. */
    bool is_clean = strspn(text, "0123456789abcdefABCDEF") == strlen(text);
    *number = value <= max ? value : 0;
    return errno == 0 && end != text && *end == '\0' && is_clean && value <= max;
}

static bool set_option(const struct option_line *row, const char *text,
                       struct node_options *options)
{
    void *field = (char *)options + row->offset;
    uint64_t number = 0;
    bool is_valid = true;
    switch (row->kind) {
    case KIND_TEXT:
        *(const char **)field = text;
        return text[0] != '\0';
    case KIND_FLAG:
        *(bool *)field = true;
        break;
    case KIND_SIGNED:
        is_valid = read_number(text + (text[0] == '-' ? 1 : 0), 10, INT64_MAX, &number);
        *(int64_t *)field = text[0] == '-' ? -(int64_t)number : (int64_t)number;
        break;
    case KIND_HEX:
        return read_number(text, 16, UINT64_MAX, field);
    case KIND_POSITIVE:
        is_valid = read_number(text, 10, UINT32_MAX, &number) && number != 0;
        *(uint32_t *)field = (uint32_t)number;
        break;
    case KIND_FD:
        is_valid = read_number(text, 10, 1 << 20, &number);
        *(int *)field = (int)number;
        break;
    }

    return is_valid;
}

/* Stores a word that is no option. The first one is CONFIG, the second INDEX. */
static bool set_operand(const char *text, struct node_options *options, char *message, size_t bytes)
{
    uint64_t index = 0;
    if (options->config == nullptr) {
        options->config = text;
        return text[0] != '\0' || REFUSE("the CONFIG path is empty");
    }

    if (options->has_index) {
        return REFUSE("unexpected argument \"%s\" (see --help)", text);
    }

    options->has_index = true;
    if (!read_number(text, 10, RAFT_NODES_MAX - 1, &index)) {
        return REFUSE("\"%s\" is not a valid INDEX: expected a node number, starting at 0", text);
    }

    options->index = (uint32_t)index;
    return true;
}

static bool is_copy_job(const struct node_options *options)
{
    return options->backup != nullptr || options->recover != nullptr;
}

/* --check and --status only report something, and change no data. */
static bool is_query_job(const struct node_options *options)
{
    return (options->check || options->status) && !is_copy_job(options);
}

/* raftnode runs a node or does one job, such as --dump. *job gets the option of that job, or
 * nullptr.
 */
static bool find_job(const struct node_options *options, const char **job, char *message,
                     size_t bytes)
{
    const struct {
        bool is_given;
        const char *name;
    } jobs[] = {
        {options->backup != nullptr, "--backup"},
        {options->recover != nullptr, "--recover"},
        {options->check, "--check"},
        {options->status, "--status"},
        {options->accept_loss && !is_copy_job(options), "--accept-loss"},
        {options->dump != nullptr, "--dump"},
    };

    *job = nullptr;
    for (size_t i = 0; i < sizeof jobs / sizeof jobs[0]; i++) {
        if (!jobs[i].is_given) {
            continue;
        }

        if (*job != nullptr) {
            return REFUSE("%s cannot be used with %s (see --help)", *job, jobs[i].name);
        }
        *job = jobs[i].name;
    }

    return true;
}

/* An option counts as given if its value is not the default. */
static void warn_of_dump_options(const struct node_options *options)
{
    const char *ignored = nullptr;
    if (options->lost) {
        ignored = "--lost";
    } else if (options->position) {
        ignored = "--position";
    } else if (options->json) {
        ignored = "--json";
    } else if (options->first != 1) {
        ignored = "--first";
    } else if (options->last != -1) {
        ignored = "--last";
    }

    if (ignored != nullptr && options->dump == nullptr) {
        (void)fprintf(stderr, "raftnode: warning: %s is ignored without --dump\n", ignored);
    }
}

/* Checks the options of --backup and --recover. */
static bool check_copy_options(const struct node_options *options, const char *job, char *message,
                               size_t bytes)
{
    if (options->table != nullptr) {
        return REFUSE("%s cannot be used with --table (see --help)", job);
    }

    if (options->recover != nullptr && options->id == 0) {
        return REFUSE("--recover needs --id (see --help)");
    }

    if (options->other_cluster && options->spec == nullptr) {
        return REFUSE("--other-cluster needs --spec (see --help)");
    }

    return true;
}

/* Checks the options of `raftnode CONFIG INDEX`. */
static bool check_config_options(const struct node_options *options, char *message, size_t bytes)
{
    const struct {
        bool is_given;
        const char *name;
    } conflicts[] = {
        {options->spec != nullptr, "--spec"},
        {options->id != 0, "--id"},
        {options->fresh, "--fresh"},
        {options->table != nullptr, "--table"},
        {options->start != nullptr, "--start"},
        {options->endpoint != nullptr, "--endpoint"},
    };

    for (size_t i = 0; i < sizeof conflicts / sizeof conflicts[0]; i++) {
        if (conflicts[i].is_given) {
            return REFUSE("%s cannot be used with a config (see --help)", conflicts[i].name);
        }
    }

    if (!options->has_index) {
        return REFUSE("INDEX is missing: specify this node's position in %s, starting at 0",
                      options->config);
    }

    return true;
}

/* Checks the options for a node of a cluster's file. */
static bool check_spec_options(const struct node_options *options, char *message, size_t bytes)
{
    if (options->spec == nullptr) {
        return REFUSE("--spec is missing (see --help)");
    }

    if (options->id == 0) {
        return REFUSE("--id is missing (see --help)");
    }

    bool needs_data = !options->status && options->dump == nullptr;
    if (needs_data && options->data == nullptr) {
        return REFUSE("--data is missing (see --help)");
    }

    return true;
}

static bool check_options(const struct node_options *options, char *message, size_t bytes)
{
    if (options->help || options->version) {
        return true;
    }

    const char *job;
    if (!find_job(options, &job, message, bytes)) {
        return false;
    }

    if (options->other_cluster && options->recover == nullptr) {
        return REFUSE("--other-cluster needs --recover (see --help)");
    }

    if (options->offline && options->backup == nullptr) {
        return REFUSE("--offline needs --backup (see --help)");
    }

    /* Only a supervisor can know that. */
    if (options->alone && options->table == nullptr) {
        return REFUSE("--alone needs --table (see --help)");
    }

    /* --dump needs no other option. */
    if (job != nullptr && strcmp(job, "--dump") == 0) {
        return true;
    }

    warn_of_dump_options(options);

    bool is_status_job = options->status && !options->check; /* --check takes precedence. */
    if (options->config != nullptr && (is_copy_job(options) || is_status_job)) {
        return REFUSE("%s cannot be used with a config (see --help)", job);
    }

    if (options->data == nullptr && job != nullptr && !is_query_job(options)) {
        return REFUSE("%s needs --data (see --help)", job);
    }

    if (is_copy_job(options)) {
        return check_copy_options(options, job, message, bytes);
    }

    if (options->config != nullptr) {
        return check_config_options(options, message, bytes);
    }

    return check_spec_options(options, message, bytes);
}

bool read_options(int argc, char **argv, struct node_options *options, char *message, size_t bytes)
{
    *options = (struct node_options){.ready_fd = -1, .first = 1, .last = -1};
    struct option long_options[ROWS + 1] = {0};
    for (int i = 0; i < ROWS; i++) {
        int argument = rows[i].argument != nullptr ? required_argument : no_argument;
        long_options[i] = (struct option){rows[i].name, argument, nullptr, FIRST_ROW + i};
    }

    /* "-" returns each operand in its place; ":" returns ':' for a missing argument. */
    for (int at = 1, found; (found = getopt_long(argc, argv, "-:", long_options, nullptr)) != -1;
         at = optind) {
        if (found == '?') {
            return REFUSE("unknown option %s (see --help)", argv[at]);
        }
        if (found == ':') {
            const struct option_line *row = &rows[optopt - FIRST_ROW];
            return REFUSE("--%s needs %s", row->name, row->argument);
        }

        if (found == OPERAND && !set_operand(optarg, options, message, bytes)) {
            return false;
        }
        if (found != OPERAND && !set_option(&rows[found - FIRST_ROW], optarg, options)) {
            const struct option_line *row = &rows[found - FIRST_ROW];
            return REFUSE("--%s: \"%s\" is not a valid %s", row->name, optarg, row->argument);
        }
    }

    for (; optind < argc; optind++) { /* after "--" */
        if (!set_operand(argv[optind], options, message, bytes)) {
            return false;
        }
    }

    while (options->incarnation == 0) {
        options->incarnation = raft_random_system();
    }

    return check_options(options, message, bytes);
}

void print_help(void)
{
    puts("usage: raftnode --spec FILE --id ID --data DIR --key FILE [OPTION]...\n"
         "       raftnode CONFIG INDEX [--data DIR] [OPTION]...\n"
         "       raftnode --dump DIR|BACKUP [--first A] [--last B] [--json]\n"
         "       raftnode [--spec FILE] --data DIR --backup FILE\n"
         "       raftnode [--spec FILE] --id ID --data DIR --recover COPY\n"
         "Runs one node of a Raft cluster, and is usually started by raftctl. CONFIG is the\n"
         "config.json of a replicated message queue, and INDEX is this node's position in\n"
         "it, starting at 0. With CONFIG and no --data, the log is kept in memory.\n");

    for (size_t i = 0; i < ROWS; i++) {
        char left[40];
        (void)snprintf(left, sizeof left, "--%s%s%s", rows[i].name,
                       rows[i].argument != nullptr ? " " : "",
                       rows[i].argument != nullptr ? rows[i].argument : "");
        (void)printf("  %-20s %s\n", left, rows[i].help);
    }
}
