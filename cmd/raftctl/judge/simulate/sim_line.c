/* SPDX-License-Identifier: MIT
 *
 * Runs the command lines that the dashboard sends to a simulated cluster. Those in `verbs` move the
 * player (player/player.h) or show its state; all others are commands of a story. The player's
 * position counts its steps. A story command at an earlier position begins another branch of the
 * run. raft_player_wake() thaws a cluster that a breakpoint has frozen.
 */
#include "simulate/sim_line.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/lookalike.h"
#include "base/quote.h"
#include "base/text.h"
#include "command/options.h"
#include "control/exits.h"
#include "gate/wording.h"
#include "output/new_file.h"
#include "spec/program.h"
#include "top/actions.h"

enum { TIME_MAX_MS = 3600 * 1000 };
enum {
    WORDS_MAX = 64,
    LINE_BYTES = 1024,
    FLIGHTS_MAX = 1000,
    TERMS_MAX = 30,
    QUOTED_MAX = 4, /* bytes that one byte of a word may need in quotes */
    MARGIN = 40     /* bytes of a command that stay free */
};

struct line_verb {
    const char *name;
    const char *usage;
    const char *help;
    int words_max; /* the name included */
    int (*run)(struct sim_line *line, char **words);
};

static int run_step(struct sim_line *line, char **words);
static int run_go(struct sim_line *line, char **words);
static int run_next_or_previous(struct sim_line *line, char **words);
static int run_freeze_or_thaw(struct sim_line *line, char **words);
static int run_rate(struct sim_line *line, char **words);
static int run_held(struct sim_line *line, char **words);
static int run_log(struct sim_line *line, char **words);
static int run_branch(struct sim_line *line, char **words);
static int run_save(struct sim_line *line, char **words);
static int run_help(struct sim_line *line, char **words);

static const struct line_verb verbs[] = {
    {"step", "[--back] [N]", "run the next N events (default: 1), or undo the last N", 3, run_step},
    {"step", "--until CONDITION", "run until the condition is true, such as 'commit>=4'", 3,
     run_step},
    {"step", "--all", "run until no message is in flight", 2, run_step},
    {"next", "election|commit|comment", "jump to the next event of that kind", 2,
     run_next_or_previous},
    {"previous", "election|commit|comment", "jump to the previous event of that kind", 2,
     run_next_or_previous},
    {"go", "POSITION|TIME|start|end", "jump to a position (120) or a time (104ms, 1.5s)", 2,
     run_go},
    {"continue", "", "run to the next breakpoint", 1, run_freeze_or_thaw},
    {"thaw", "[NODE]", "unfreeze the cluster or one node", 2, run_freeze_or_thaw},
    {"freeze", "[NODE]", "freeze the cluster or one node", 2, run_freeze_or_thaw},
    {"rate", "X", "set the speed; 0.01 is a hundredth of real time", 2, run_rate},
    {"held", "[deliver|drop|copy n2.7]", "list the messages in flight, or act on one", 3, run_held},
    {"log", "", "show the term of each entry; | marks the commit index", 2, run_log},
    {"logs", "", "the same", 2, run_log},
    {"branch", "[N]", "list the branches, or switch to branch N", 2, run_branch},
    {"save", "FILE", "save the run so far as a story", 2, run_save},
    {"help", "", "this list", 1, run_help},
};

static int run_words(struct sim_line *line, char **words);
static int run_as_story_command(struct sim_line *line, char **words);
[[gnu::format(printf, 3, 4)]]
static int fail(struct sim_line *line, int code, const char *format, ...);
static int print_position(struct sim_line *line, const char *what);
static void print_messages_in_flight(struct sim_line *line);

int sim_line_run(struct sim_line *line, const char *text)
{
    char buffer[2 * LINE_BYTES];
    char *words[WORDS_MAX];
    line->failure_at = 0;
    if (top_actions_parse(text, buffer, sizeof buffer, words, WORDS_MAX) == 0) {
        return fail(line, EXIT_USAGE, "invalid command: it has an unclosed quote or is too long");
    }

    int code = EXIT_DONE;
    char **step = words;
    while (*step != nullptr && code == EXIT_DONE) {
        if (strcmp(step[0], "raftctl") == 0 && step[1] != nullptr) {
            step++;
        }

        long at = ftell(line->out);
        code = run_words(line, step);
        line->failure_at = code != EXIT_DONE && at > 0 ? at : 0; /* where its message begins */

        while (*step != nullptr) {
            step++;
        }
        step++; /* A nullptr ends each command; a second nullptr ends the line. */
    }

    return code;
}

static int run_words(struct sim_line *line, char **words)
{
    int count = 0;
    while (words[count] != nullptr) {
        count++;
    }

    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        if (strcmp(words[0], verbs[i].name) != 0) {
            continue;
        }

        return count <= verbs[i].words_max
                   ? verbs[i].run(line, words)
                   : fail(line, EXIT_USAGE, "usage: %s %s", verbs[i].name, verbs[i].usage);
    }

    return run_as_story_command(line, words);
}

/* Runs a command of a story, and prints the new position or the error. */
static int run_command(struct sim_line *line, const char *command)
{
    char message[400] = "";
    if (!raft_player_do(line->player, command, message, sizeof message)) {
        return fail(line, EXIT_FALSE, "%s", message);
    }

    return print_position(line, message[0] != '\0' ? message : command);
}

/* Runs any other line as a command of a story, which has the same syntax as in raftctl. */
static int run_as_story_command(struct sim_line *line, char **words)
{
    char command[RAFT_PLAYER_TEXT] = "";
    for (size_t used = 0; *words != nullptr; words++) {
        char *text = command + used;
        bool needs_no_quotes = **words != '\0' && strpbrk(*words, " \t'\"\\#") == nullptr &&
                               raft_text_find_lookalike(*words) == nullptr;
        if (used + strlen(*words) * (needs_no_quotes ? 1 : QUOTED_MAX) + MARGIN > sizeof command) {
            return fail(line, EXIT_USAGE, "the command is too long");
        }

        if (needs_no_quotes) {
            (void)snprintf(text, sizeof command - used, "%s", *words);
        } else {
            (void)raft_spec_program_append(text, sizeof command - used, *words); /* It fits. */
        }

        used += strlen(text);
        command[used++] = words[1] != nullptr ? ' ' : '\0';
    }

    return run_command(line, command);
}

/* Runs `step --until CONDITION`, or `step --all` if condition is nullptr. */
static int step_until(struct sim_line *line, const char *condition)
{
    char message[256] = "there are always messages in flight"; /* if --all fails */
    raft_player_wake(line->player);

    int code;
    if (condition != nullptr) {
        code = sim_until(line->player, condition, message, sizeof message);
    } else {
        code = sim_until_quiet(line->player) ? EXIT_DONE : EXIT_FALSE;
    }

    if (code != EXIT_DONE) {
        return fail(line, code, "%s%s", message,
                    code == EXIT_USAGE ? " (raftctl help wait lists the conditions)" : "");
    }

    return print_position(line, condition != nullptr && message[0] != '\0' ? message : nullptr);
}

static int step_back(struct sim_line *line, uint64_t count)
{
    uint64_t position = raft_player_position(line->player);
    if (position == 0) {
        return fail(line, EXIT_FALSE, "already at the beginning of the run");
    }

    /* An earlier position is always reached. */
    (void)raft_player_go(line->player, position > count ? position - count : 0);
    return print_position(line, nullptr);
}

static int step_forward(struct sim_line *line, uint64_t count)
{
    char text[RAFT_PLAYER_TEXT] = "";
    raft_player_wake(line->player);

    for (uint64_t i = 0; i < count; i++) {
        /* Stops at a breakpoint, but not before the first event, while text is still empty. */
        if (text[0] != '\0' && raft_player_hit(line->player) != nullptr) {
            break;
        }

        raft_player_next_text(line->player, text, sizeof text);
        if (!raft_player_next(line->player)) {
            const char *failure = raft_player_failure(line->player);
            return fail(line, EXIT_FALSE, "%s",
                        failure != nullptr ? failure : "already at the end of the run");
        }
    }

    return print_position(line, text);
}

/* Reads the last words of a command: none, which means 1, or one number. */
static bool read_count(char **words, uint64_t *count)
{
    *count = 1;
    if (words[0] == nullptr) {
        return true;
    }
    return words[1] == nullptr && raft_text_number(words[0], count);
}

/* "step", "step 5", "step --back 5", "step --until leader" or "step --all" */
static int run_step(struct sim_line *line, char **words)
{
    const char *option = words[1] != nullptr ? words[1] : "";
    if (strcmp(option, "--until") == 0 && words[2] != nullptr) {
        return step_until(line, words[2]);
    }
    if (strcmp(option, "--all") == 0 && words[2] == nullptr) {
        return step_until(line, nullptr);
    }

    uint64_t count;
    if (strcmp(option, "--back") == 0 && read_count(&words[2], &count)) {
        return step_back(line, count);
    }
    if (read_count(&words[1], &count)) {
        return step_forward(line, count);
    }

    return fail(line, EXIT_USAGE, "usage: step [--back] [N], step --until CONDITION, step --all");
}

static int run_go(struct sim_line *line, char **words)
{
    uint64_t position = 0;
    uint64_t ms;
    const char *place = words[1] != nullptr ? words[1] : "";
    bool is_reached = true;

    if (strcmp(place, "start") == 0) {
        raft_player_begin(line->player);
    } else if (strcmp(place, "end") == 0) {
        is_reached = raft_player_go(line->player, raft_player_end(line->player));
    } else if (raft_text_number(place, &position)) {
        is_reached = raft_player_go(line->player, position);
    } else if (options_duration(place, 1000, &ms) && ms <= TIME_MAX_MS) {
        raft_player_go_time(line->player, ms * 1000);
    } else {
        return fail(line, EXIT_USAGE,
                    "expected a position (120), a time up to an hour (104ms), start or end");
    }

    if (!is_reached) {
        return fail(line, EXIT_FALSE, "out of range: the last position is %" PRIu64,
                    raft_player_position(line->player));
    }

    return print_position(line, nullptr);
}

/* Describes the election, commit or comment that `next` or `previous` has reached, or writes "". */
static void describe_found(struct raft_player *player, enum raft_player_mark mark, char *text,
                           size_t bytes)
{
    struct raft_sim_counts counts;
    struct raft_node_status status;
    struct raft_sim *sim = raft_player_world(player); /* nullptr before the first node */
    raft_id leader = sim != nullptr ? raft_sim_leader(sim) : 0;

    text[0] = '\0';
    if (mark == RAFT_PLAYER_COMMIT && sim != nullptr) {
        raft_sim_counts(sim, &counts);
        (void)snprintf(text, bytes, "committed up to entry %" PRIu64, counts.committed);
    } else if (mark == RAFT_PLAYER_ELECTION && leader != 0) {
        raft_node_status(raft_sim_node(sim, leader), &status);
        (void)snprintf(text, bytes, "n%u leads term %" PRIu64, leader, status.core.term);
    } else if (mark == RAFT_PLAYER_COMMENT && raft_player_comment(player) != nullptr) {
        (void)snprintf(text, bytes, "%s", raft_player_comment(player));
    }
}

static int run_next_or_previous(struct sim_line *line, char **words)
{
    static const struct {
        const char *name;
        enum raft_player_mark mark;
    } marks[] = {{"election", RAFT_PLAYER_ELECTION},
                 {"commit", RAFT_PLAYER_COMMIT},
                 {"comment", RAFT_PLAYER_COMMENT}};

    bool is_forward = strcmp(words[0], "next") == 0;
    for (size_t i = 0; words[1] != nullptr && i < sizeof marks / sizeof marks[0]; i++) {
        if (strcmp(words[1], marks[i].name) != 0) {
            continue;
        }

        if (is_forward) {
            raft_player_wake(line->player);
        }

        if (raft_player_seek(line->player, marks[i].mark, is_forward)) {
            char found[RAFT_PLAYER_TEXT];
            describe_found(line->player, marks[i].mark, found, sizeof found);
            return print_position(line, found[0] != '\0' ? found : nullptr);
        }

        const char *ahead = marks[i].mark == RAFT_PLAYER_COMMENT
                                ? "after this"
                                : "within the next minute of virtual time";
        return fail(line, EXIT_FALSE, "no %s %s", marks[i].name,
                    is_forward ? ahead : "before this");
    }

    return fail(line, EXIT_USAGE, "usage: %s election|commit|comment", words[0]);
}

static int run_freeze_or_thaw(struct sim_line *line, char **words)
{
    if (words[1] != nullptr) {
        return run_as_story_command(line, words); /* It freezes or thaws only some nodes. */
    }

    line->goes = strcmp(words[0], "freeze") != 0;
    if (line->goes) {
        raft_player_wake(line->player);
    }

    (void)fprintf(line->out, "time %s, rate %g\n", line->goes ? "goes on" : "stands", line->rate);
    return EXIT_DONE;
}

static int run_rate(struct sim_line *line, char **words)
{
    char *end = nullptr;
    double rate = words[1] != nullptr ? strtod(words[1], &end) : line->rate;
    bool is_malformed = end != nullptr && (end == words[1] || *end != '\0');

    /* The range is tested in this form so that "nan" fails too. */
    if (is_malformed || !(rate >= 0.0001 && rate <= 100)) {
        return fail(line, EXIT_USAGE,
                    "the rate must be between 0.0001 and 100, where 1 is real time");
    }

    line->rate = rate;
    /* Repeats the present state, which prints it with the new rate. */
    return run_freeze_or_thaw(line, (char *[]){line->goes ? "thaw" : "freeze", nullptr});
}

static int run_held(struct sim_line *line, char **words)
{
    static const struct {
        const char *word;
        const char *story_command;
    } fates[] = {{"deliver", "deliver"}, {"drop", "lose"}, {"copy", "copy"}};
    char command[80];
    if (words[1] == nullptr) {
        print_messages_in_flight(line);
        return EXIT_DONE;
    }

    const char *number = words[2] != nullptr ? strrchr(words[2], '.') : nullptr;
    if (number != nullptr) { /* "n2.7" */
        number++;
    } else if (words[2] != nullptr && words[2][0] == 'm') { /* "m7" */
        number = words[2] + 1;
    }

    for (size_t i = 0; number != nullptr && i < sizeof fates / sizeof fates[0]; i++) {
        if (strcmp(words[1], fates[i].word) != 0) {
            continue;
        }

        (void)snprintf(command, sizeof command, "%s m%.20s", fates[i].story_command, number);
        return run_command(line, command);
    }

    return fail(line, EXIT_USAGE, "usage: held [deliver|drop|copy n2.7]");
}

static void print_messages_in_flight(struct sim_line *line)
{
    static struct raft_sim_flight flights[FLIGHTS_MAX];
    struct raft_sim *sim = raft_player_world(line->player);
    uint32_t count = sim != nullptr ? raft_sim_flights(sim, flights, FLIGHTS_MAX) : 0;
    if (count == 0) {
        (void)fprintf(line->out, "no message is on its way\n");
    }

    for (uint32_t i = 0; i < count; i++) {
        const struct raft_sim_flight *flight = &flights[i];
        char when[40] = "held";
        if (flight->at != UINT64_MAX) {
            (void)snprintf(when, sizeof when, "in %.3f ms",
                           (double)(flight->at - raft_sim_now(sim)) / 1000);
        }

        char text[RAFT_GATE_TEXT];
        (void)snprintf(text, sizeof text, "%s", flight->text);
        if (flight->raft.type != 0) {
            raft_wording_message(&flight->raft, true, flight->to, text, sizeof text);
        }

        (void)fprintf(line->out, "n%u.%-6" PRIu64 " from n%-3u %-14s %s\n", flight->to,
                      flight->number, flight->from, when, text);
    }
}

/* Prints the terms of each node's last entries, "n1  1 1 2 | 4", with | after the commit index. */
static int run_log(struct sim_line *line, char **)
{
    raft_term terms[TERMS_MAX];
    struct raft_sim *sim = raft_player_world(line->player);
    struct raft_shm_node node;
    uint64_t life;
    const struct raft_shm *shm = raft_player_table(line->player, &life);

    for (raft_id id = 1; sim != nullptr && id <= raft_sim_nodes(sim); id++) {
        (void)raft_shm_node_read(shm, id - 1, &node); /* Zeros: it has no log. */
        raft_index first = node.last > TERMS_MAX ? node.last - TERMS_MAX + 1 : 1;
        uint32_t count = raft_sim_log_part(sim, id, first, terms, TERMS_MAX);

        (void)fprintf(line->out, "n%-3u %s", id, first > 1 ? ".." : "");
        for (uint32_t i = 0; i < count; i++) {
            (void)fprintf(line->out, "%s %" PRIu64, first + i == node.commit + 1 ? " |" : "",
                          terms[i]);
        }
        (void)fprintf(line->out, "%s\n", first + count == node.commit + 1 ? " |" : "");
    }

    return EXIT_DONE;
}

static int run_branch(struct sim_line *line, char **words)
{
    uint32_t present;
    uint64_t number = 0;
    struct raft_player_branch branch;
    uint32_t count = raft_player_branches(line->player, &present);

    if (words[1] != nullptr &&
        (!raft_text_number(words[1], &number) || number < 1 || number > count)) {
        return fail(line, EXIT_NO_SUCH, "unknown branch \"%s\": expected 1 to %u", words[1], count);
    }

    if (number != 0) {
        raft_player_switch(line->player, (uint32_t)number);
        return print_position(line, nullptr);
    }

    for (uint32_t i = 1; i <= count; i++) {
        raft_player_branch(line->player, i, &branch);
        if (i == present) {
            (void)fprintf(line->out, "%u: this one, up to %" PRIu64 "\n", i, branch.end);
        } else {
            (void)fprintf(line->out, "%u: parts at %" PRIu64 ", up to %" PRIu64 "%s%s\n", i,
                          branch.from, branch.end, branch.next != nullptr ? ", next: " : "",
                          branch.next != nullptr ? branch.next : "");
        }
    }

    return EXIT_DONE;
}

static int run_save(struct sim_line *line, char **words)
{
    if (words[1] == nullptr) {
        return fail(line, EXIT_USAGE, "usage: save FILE");
    }

    FILE *out = new_file(words[1]);
    bool good = out != nullptr && raft_player_save(line->player, out);
    if (out == nullptr || fclose(out) != 0 || !good) {
        return fail(line, EXIT_FALSE, "cannot write %s: %s", words[1], strerror(errno));
    }

    (void)fprintf(line->out, "saved: raftctl sim --story %s --top opens it\n",
                  raft_quote_word(words[1]).text);
    return EXIT_DONE;
}

static int run_help(struct sim_line *line, char **)
{
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        char usage[60];
        (void)snprintf(usage, sizeof usage, "%s %s", verbs[i].name, verbs[i].usage);
        (void)fprintf(line->out, "%-34s %s\n", usage, verbs[i].help);
    }

    (void)fprintf(line->out, "\nTo change the cluster, use kill, put, partition, member and so on, "
                             "as for a real\ncluster, or any command in raftctl help story.\n");
    return EXIT_DONE;
}

static int fail(struct sim_line *line, int code, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vfprintf(line->out, format, arguments);
    va_end(arguments);
    (void)fputc('\n', line->out);
    return code;
}

/* Prints the position in one line, because the dashboard shows it next to the command. If `what` is
 * nullptr, it names the command of the last step, or else the next event. A failure or a breakpoint
 * is printed instead of both. */
static int print_position(struct sim_line *line, const char *what)
{
    char next[RAFT_PLAYER_TEXT];
    const char *failure = raft_player_failure(line->player);
    const struct raft_hit *hit = raft_player_hit(line->player);
    if (failure != nullptr || hit != nullptr) {
        (void)fprintf(line->out, "#%" PRIu64 " ", raft_player_position(line->player));
        (void)fprintf(line->out, failure != nullptr ? "%s\n" : "stopped: %s\n",
                      failure != nullptr ? failure : hit->text);
        return EXIT_DONE;
    }

    const char *last = raft_player_last_command(line->player);
    bool is_next = what == nullptr && last == nullptr;
    if (is_next) {
        raft_player_next_text(line->player, next, sizeof next);
        what = next;
    }

    (void)fprintf(line->out, "#%" PRIu64 " %.3f ms %s%s\n", raft_player_position(line->player),
                  (double)raft_player_time(line->player) / 1000, is_next ? "next: " : "",
                  what != nullptr ? what : last);
    return EXIT_DONE;
}
