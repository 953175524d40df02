/* SPDX-License-Identifier: MIT
 *
 * Options as rows of a table, which getopt_long, the help, the completion and the test of the
 * manual read.
 *
 * The kind of a row decides how its value is read. Values are checked while parsing, so a command
 * gets valid ones. If an option is not given, the environment variable of its row supplies it.
 * A word like -3 or -10.. is an argument, not an option: no option is a digit, and "up: -3 is not a
 * number of nodes" helps more than "unknown option".
 *
 * Ownership: texts point into argv and the environment, which outlive everything here.
 */
#ifndef RAFTCTL_OPTIONS_H
#define RAFTCTL_OPTIONS_H

#include <stddef.h>
#include <stdint.h>

enum option_kind {
    OPTION_END,     /* ends a table */
    OPTION_FLAG,    /* takes no value */
    OPTION_TEXT,    /* any text; one of choices if there are some */
    OPTION_COUNT,   /* a number from min to max */
    OPTION_SECONDS, /* a duration: 30, 1.5, 500ms, 2m; a bare number is seconds */
    OPTION_TIME     /* a duration that needs its unit */
};

/* What happens if an option is given twice. By default the last value counts, so that a script can
 * put its own options before those of its caller. */
enum option_repeated {
    OPTION_REPLACED,
    OPTION_JOINED,    /* a list: --type role --type leader is --type role,leader */
    OPTION_COLLECTED, /* values that may contain commas; OPTION_SEPARATOR stands between them */
    OPTION_REFUSED    /* a second value is an error */
};

enum { OPTION_SEPARATOR = 0x1f }; /* the unit separator of ASCII */

struct option_row {
    enum option_kind kind;
    char letter;         /* 0 = none */
    const char *name;    /* the long name, without dashes */
    const char *also;    /* a second long name, which other tools use; nullptr = none */
    const char *metavar; /* the name of the value in the help; nullptr for flags */
    const char *help;    /* one line */
    const char *bare;    /* default if no word follows the option; nullptr = a value is required */
    const char *env;     /* variable with its default value; nullptr = none */
    const char *choices; /* text: "auto|always|never"; nullptr = anything */
    const char *completes; /* what a shell offers for the value (`raftctl names KIND`), besides
                              choices; nullptr = nothing */
    enum option_repeated repeated;
    uint64_t min; /* count */
    uint64_t max; /* count; 0 = no bound */
};

struct option_value {
    const struct option_row *row;
    bool given; /* on the command line or by the environment */
    bool is_from_environment;
    const char *text; /* as written */
    uint64_t number;  /* count; durations in milliseconds */
};

enum { OPTIONS_MAX = 48 };

struct options {
    uint32_t count;
    struct option_value values[OPTIONS_MAX];
    bool has_unknown;  /* options_parse failed at an option that is in no row */
    int argc;          /* arguments that are no options */
    int plain;         /* the number of arguments before `--`; without `--`, argc */
    bool has_dashes;   /* there is a `--`, perhaps as the last word */
    const char **argv; /* freed by options_free; the texts are the caller's */
};

/* Adds a table's rows (nullptr is none). */
void options_add(struct options *options, const struct option_row *rows);

/* Reads argv[0..argc). stop_at_argument: everything from the first argument on is left in
 * options->argv as it is. False: message says what is wrong. */
[[nodiscard]] bool options_parse(struct options *options, int argc, char *const *argv,
                                 bool stop_at_argument, char *message, size_t message_bytes);

/* Fills in what was not given from the environment. */
[[nodiscard]] bool options_environment(struct options *options, char *message,
                                       size_t message_bytes);

void options_free(struct options *options);

/* These find an option by its long name, which must be in an added table. */
bool options_given(const struct options *options, const char *name);
bool options_typed(const struct options *options, const char *name); /* on the command line */
const char *options_text(const struct options *options, const char *name, const char *fallback);
uint64_t options_number(const struct options *options, const char *name, uint64_t fallback);

/* Gives a text option a value that the command has derived. The text is borrowed. */
void options_set(struct options *options, const char *name, const char *text);

/* Parses "30", "1.5s", "500ms", "2m" or "1h". unit_ms is the unit of a number without one. */
[[nodiscard]] bool options_duration(const char *text, uint64_t unit_ms, uint64_t *ms);

enum { ARGUMENTS_TEXT = 1024 }; /* enough to name every node several times */

/* -- short forms of rows: l is the letter (0 = none), n the long name, text the help -- */

#define FLAG_OPTION(l, n, text) {.kind = OPTION_FLAG, .letter = l, .name = n, .help = text}
#define TEXT_OPTION(l, n, value, kind_of_names, text)                                              \
    {.kind = OPTION_TEXT,                                                                          \
     .letter = l,                                                                                  \
     .name = n,                                                                                    \
     .metavar = value,                                                                             \
     .completes = kind_of_names,                                                                   \
     .help = text}
#define LIST_OPTION(l, n, value, kind_of_names, text)                                              \
    {.kind = OPTION_TEXT,                                                                          \
     .letter = l,                                                                                  \
     .name = n,                                                                                    \
     .metavar = value,                                                                             \
     .completes = kind_of_names,                                                                   \
     .help = text,                                                                                 \
     .repeated = OPTION_JOINED}
#define ONCE_OPTION(l, n, value, kind_of_names, text)                                              \
    {.kind = OPTION_TEXT,                                                                          \
     .letter = l,                                                                                  \
     .name = n,                                                                                    \
     .metavar = value,                                                                             \
     .completes = kind_of_names,                                                                   \
     .help = text,                                                                                 \
     .repeated = OPTION_REFUSED}
#define COUNT_OPTION(l, n, value, least, most, text)                                               \
    {.kind = OPTION_COUNT,                                                                         \
     .letter = l,                                                                                  \
     .name = n,                                                                                    \
     .metavar = value,                                                                             \
     .min = least,                                                                                 \
     .max = most,                                                                                  \
     .help = text}

/* -- rows that several commands share -- */

#define TIMEOUT_OPTION(text)                                                                       \
    {.kind = OPTION_SECONDS,                                                                       \
     .letter = 't',                                                                                \
     .name = "timeout",                                                                            \
     .metavar = "T",                                                                               \
     .help = text,                                                                                 \
     .env = "RAFTCTL_TIMEOUT"}
#define GRACE_OPTION                                                                               \
    {.kind = OPTION_SECONDS,                                                                       \
     .letter = 't',                                                                                \
     .name = "timeout",                                                                            \
     .metavar = "T",                                                                               \
     .help = "time between SIGTERM and SIGKILL (default: 10s)"}
#define YES_OPTION        FLAG_OPTION('y', "yes", "do not ask for confirmation")
#define FILE_OPTION(text) ONCE_OPTION('f', "file", "FILE", "files", text)
#define LINK_OPTION                                                                                \
    LIST_OPTION(0, "link", "PATHS", "files",                                                       \
                "link these files or directories into each node's directory, for reading")
#define FOR_OPTION                                                                                 \
    {.kind = OPTION_SECONDS,                                                                       \
     .name = "for",                                                                                \
     .metavar = "T",                                                                               \
     .help = "remove the fault after this time, such as 30s"}

#endif
