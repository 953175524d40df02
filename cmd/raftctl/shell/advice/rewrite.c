/* SPDX-License-Identifier: MIT */
#include "advice/rewrite.h"

#include <ctype.h>
#include <string.h>
#include <unistd.h>

#include "advice/lookup.h"
#include "advice/phrases.h"
#include "judge_commands.h"
#include "run_commands.h"
#include "shell_commands.h"
#include "spec/program.h"
#include "test/cmd_test.h"

/* The cost of a correction. A phrase of another tool costs less than any of these. */
enum { LIKELY = 2, POSSIBLE = 3, UNLIKELY = 4 };

/* One word of a draft. */
struct place {
    const struct draft *draft;
    const struct draft_sink *sink;
    const struct command *command; /* nullptr = the first word is none */
    int at;
    const char *word;
    const char *next; /* nullptr = the word is the last before "--" or the end */
};

/* Offers the draft in which `count` words from this place on are replaced. */
[[gnu::format(printf, 4, 5)]]
static void offer(const struct place *place, int count, int cost, const char *format, ...)
{
    char text[DRAFT_TEXT];
    va_list list;
    va_start(list, format);
    raft_text_vformat(text, sizeof text, format, list);
    va_end(list);
    draft_offer(place->sink, place->draft, place->at, count, text, cost);
}

static void offer_draft(const struct place *place, struct draft *changed, int cost)
{
    changed->cost += cost;
    place->sink->take(place->sink->context, changed);
}

/* Offers the draft in which this word is replaced by the one that it is a misspelling of. */
static void offer_spelling(const struct place *place, int cost, const char *start, const char *end)
{
    struct draft respelled = *place->draft;
    respelled.is_respelled = true;

    struct place changed = *place;
    changed.draft = &respelled;
    offer(&changed, 1, cost, "%s%s", start, end);
}

/* Returns the cost of taking a word for a misspelling of another; 0 = it is none. */
static int rate_misspelling(const char *word, const char *known)
{
    size_t length = strlen(word);
    size_t mistakes = raft_text_mistakes(word, known);
    if (length < 3 || mistakes == 0) {
        return 0;
    }

    /* With another first letter, a short word is more likely another word: "lock" is no "clock". */
    bool starts_alike = word[0] == known[0] || (word[0] == known[1] && word[1] == known[0]);
    if (length < 5 && !starts_alike) {
        return 0;
    }

    if (mistakes == 1) {
        return LIKELY;
    }
    bool is_close = mistakes == 2 && length >= 7;
    return is_close || raft_text_starts_with(known, word) ? POSSIBLE : 0;
}

/* -- spelling -----------------------------------------------------------------------------------*/

static void lower_case(const struct place *place)
{
    char lower[DRAFT_WORD_BYTES] = "";
    size_t i = 0;
    do {
        lower[i] = (char)tolower((unsigned char)place->word[i]);
    } while (place->word[i++] != '\0');

    /* The letter of an option means something else in the other case. */
    if (strcmp(lower, place->word) != 0 && (lower[0] != '-' || lower[1] == '-')) {
        offer(place, 1, 1, "%s", lower);
    }
}

/* Replaces the first occurrence of a sign in the word, as in "n1..n3" or "kill-leader". */
static void replace_sign(const struct place *place, const char *sign, const char *by, int cost)
{
    const char *found = strstr(place->word, sign);
    if (found != nullptr) {
        offer(place, 1, cost, "%.*s%s%s", (int)(found - place->word), place->word, by,
              found + strlen(sign));
    }
}

/* Finds the word of a list that `word` is a misspelling of, and returns the cost. Returns 0 if
 * there is none, or if two are equally near, as "follower" and "followers" are to "followes". */
static int find_in_list(const char *list, const char *word, char nearest[DRAFT_WORD_BYTES])
{
    if (draft_is_listed(list, word)) {
        return 0;
    }

    int lowest = 0;
    bool is_tie = false;
    char known[DRAFT_WORD_BYTES];
    while (draft_next_listed(&list, known)) {
        int cost = rate_misspelling(word, known);
        if (cost != 0 && (lowest == 0 || cost <= lowest)) {
            is_tie = cost == lowest;
            lowest = cost;
            memcpy(nearest, known, sizeof known);
        }
    }
    return is_tie ? 0 : lowest;
}

/* Looks the word up in a list. In "dealy=50ms" that is the part before the "=". */
static void correct_by_list(const struct place *place, const char *list)
{
    char name[DRAFT_WORD_BYTES];
    char known[DRAFT_WORD_BYTES];
    size_t bytes = strcspn(place->word, "=");
    snprintf(name, sizeof name, "%.*s", (int)bytes, place->word);

    int cost = find_in_list(list, name, known);
    if (cost != 0) {
        offer_spelling(place, cost, known, place->word + bytes);
    }
}

static void correct_value(const struct place *place, const struct option_row *rows)
{
    for (const struct option_row *row = rows; row != nullptr && row->kind != OPTION_END; row++) {
        correct_by_list(place, lookup_values(row));
    }
}

static void correct_argument(const struct place *place)
{
#define X(name, text) text "|"
    correct_by_list(place, RAFT_TARGET_WORDS(X) RAFT_PARTITIONS(X));
#undef X
#define X(name, text, kind) text "|"
    correct_by_list(place, RAFT_LINK_QUALITIES(X));
#undef X
    correct_by_list(place, "new-leader|no-leader|quorum|converged|stable|healthy|healed|failover");

    if (place->command == &command_use) {
        correct_by_list(place, lookup_clusters());
    }

    const char *subcommands = place->command->completes;
    if (subcommands != nullptr && strchr(subcommands, '|') != nullptr) {
        correct_by_list(place, subcommands);
    }

    correct_value(place, place->command->options);
    correct_value(place, command_further_options(place->command));
}

/* Translates "five", "10sec", "100MS" and the like. "5 min" is two words. */
static void correct_quantity(const struct place *place)
{
    static const char *const numbers[] = {"one", "two",   "three", "four", "five",
                                          "six", "seven", "eight", "nine"};
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        if (strcmp(place->word, numbers[i]) == 0 && place->command == &command_up) {
            offer(place, 1, LIKELY, "%zu", i + 1);
        }
    }

    static const char *const units[][2] = {{"ms", "ms|msec|millis|milliseconds"},
                                           {"s", "s|sec|secs|second|seconds"},
                                           {"m", "m|min|mins|minute|minutes"},
                                           {"h", "h|hr|hour|hours"}};
    const char *equals = strchr(place->word, '=');
    const char *value = equals != nullptr ? equals + 1 : place->word;
    const char *unit = value + strspn(value, "0123456789.");
    bool is_apart = unit[0] == '\0' && place->next != nullptr;

    for (size_t i = 0; unit != value && i < sizeof units / sizeof units[0]; i++) {
        if (draft_is_listed(units[i][1], is_apart ? place->next : unit)) {
            offer(place, is_apart ? 2 : 1, 1, "%.*s%s", (int)(unit - place->word), place->word,
                  units[i][0]);
        }
    }
}

/* -- the command --------------------------------------------------------------------------------*/

/* Offers the names of our commands that the word may stand for. */
static void respell_command(const struct place *place)
{
    /* A word of another tool, such as "set", is no misspelling of "get". */
    char list[PHRASE_LIST_BYTES];
    for (size_t i = 0; i < phrases_count; i++) {
        phrase_first_words(&phrases[i], list);
        if (draft_is_listed(list, place->word)) {
            return;
        }
    }

    struct draft one_of_several = *place->draft;
    one_of_several.choice = commands;
    one_of_several.is_respelled = true;
    for (uint32_t i = 0; i < commands_count; i++) {
        int cost = rate_misspelling(place->word, commands[i]->name);
        if (cost != 0) {
            draft_offer(place->sink, &one_of_several, 0, 1, commands[i]->name, cost);
        }
    }
}

static void correct_command(const struct place *place)
{
    respell_command(place);

    for (const char *sign = "-_:= "; *sign != '\0'; sign++) {
        replace_sign(place, (const char[]){*sign, '\0'}, " ", LIKELY);
    }

    int letters = (int)strcspn(place->word, "0123456789");
    if (letters > 0 && lookup_is_number(place->word + letters)) {
        offer(place, 1, POSSIBLE, "%.*s %s", letters, place->word, place->word + letters);
    }
}

/* Moves a later word to the front if it is, or may stand for, a command: "n1 kill", "shop ps". */
static void move_to_front(const struct place *place)
{
    /* Any other first word may be a command that the user expects, as in "volume remove". */
    char target[DRAFT_WORD_BYTES];
    const char *first = place->draft->words[0];
    bool is_first_known = first[0] == '-' || lookup_is_cluster(first) || lookup_is_recipe(first) ||
                          lookup_is_target(place->draft, first) ||
                          lookup_respell_target(first, target);
    if (!is_first_known || place->word[0] == '-' || command_nearest(place->word) == nullptr) {
        return;
    }

    struct draft changed = *place->draft;
    draft_remove(&changed, place->at, 1);
    draft_insert(&changed, 0, place->word);
    offer_draft(place, &changed, 1);
}

/* -- options ------------------------------------------------------------------------------------*/

static void correct_option_name(const struct place *place, const struct option_row *rows)
{
    const char *name = place->word + strspn(place->word, "-");
    for (const struct option_row *row = rows; row != nullptr && row->kind != OPTION_END; row++) {
        bool is_name =
            strcmp(name, row->name) == 0 || (row->also != nullptr && strcmp(name, row->also) == 0);
        if (is_name) { /* The word has one dash, or none. */
            offer(place, 1, LIKELY, "--%s", row->name);
        }

        /* --port is more likely to mean --base-port than to be a misspelling. */
        const char *last_part = strrchr(row->name, '-');
        if (place->word[0] == '-' && last_part != nullptr && strcmp(last_part + 1, name) == 0) {
            offer(place, 1, POSSIBLE, "--%s", row->name);
        }

        int cost = place->word[0] == '-' ? rate_misspelling(name, row->name) : 0;
        if (cost != 0 && strlen(name) > 3) {
            offer_spelling(place, cost, "--", row->name);
        }
    }
}

/* Returns whether a bare number or duration, as in "step 10", most likely belongs to this option.
 */
static bool takes_quantity(const struct command *command, const struct option_row *row,
                           const char *word)
{
    if (command == &command_wait) {
        return strcmp(row->name, "timeout") == 0 &&
               (lookup_is_duration(word) || lookup_is_number(word));
    }

    /* Here it may as well belong to the fault, as the jitter does in tc's "delay 100ms 20ms". */
    if (draft_is_listed("link|disk|clock", command->name)) {
        return false;
    }

    if (lookup_is_duration(word)) {
        return draft_is_listed("for|since|last", row->name);
    }

    const char *names = command == &command_chaos ? "for" : "nodes|lines|count|port";
    return lookup_is_number(word) && draft_is_listed(names, row->name);
}

/* Any number is a signal, so only a word counts. The command's check decides whether it is right.
 */
static bool may_be_value(const struct option_row *row, const char *word)
{
    static const char named_kinds[] = "apps|signals|fields|event-types|trace-types";
    if (row->completes != nullptr && draft_is_listed(named_kinds, row->completes)) {
        return isalpha((unsigned char)word[0]) && raft_text_node(word) == 0;
    }
    return draft_is_listed(lookup_values(row), word);
}

/* Gives an argument the option whose value it is: "up etcd", "status wide", "logs 20". */
static void name_value(const struct place *place)
{
    for (const struct option_row *row = place->command->options;
         row != nullptr && row->kind != OPTION_END; row++) {
        bool is_file = strcmp(row->name, "file") == 0 && lookup_is_file(place->word) &&
                       access(place->word, X_OK) != 0;
        if (is_file) {
            offer(place, 1, LIKELY, "-f %s", place->word);
        } else if (may_be_value(row, place->word) ||
                   takes_quantity(place->command, row, place->word)) {
            offer(place, 1, LIKELY, "--%s %s", row->name, place->word);
        }
    }
}

static bool is_own_option(const struct command *command, const char *word)
{
    if (command == nullptr || !raft_text_starts_with(word, "--")) {
        return false;
    }

    const struct option_row *row = command->options;
    for (; row != nullptr && row->kind != OPTION_END; row++) {
        if (strcmp(word + strlen("--"), row->name) == 0) {
            return true;
        }
    }
    return false;
}

/* Are this word and another one both options of the command? */
static bool may_conflict(const struct place *place)
{
    int count = 0;
    for (int i = 0; i < draft_end(place->draft); i++) {
        if (is_own_option(place->command, place->draft->words[i])) {
            count++;
        }
    }
    return count > 1 && is_own_option(place->command, place->word);
}

/* Would the command take this word for the name of its file, if it were `name`? */
static bool would_name_file(const struct place *place, const char *name)
{
    struct draft changed = *place->draft;
    draft_replace(&changed, place->at, 1, name);

    struct draft_parsed parsed;
    if (!draft_parse(&changed, &parsed) || parsed.arguments.count != 1) {
        return false;
    }

    const char *kind = parsed.command->completes;
    bool needs_file = parsed.command->args_min > 0 && kind != nullptr && strcmp(kind, "files") == 0;
    return needs_file && strcmp(parsed.arguments.words[0], name) == 0;
}

/* An option may be an argument here: "kill --leader", "link all --delay 50ms". */
static void remove_dashes(const struct place *place)
{
    /* That would hide a conflict by changing its meaning, as in "step --all --until leader". */
    if (may_conflict(place)) {
        return;
    }

    /* Any word is a valid file name, so "report --open" would always lead to "report open". */
    const char *name = place->word + strspn(place->word, "-");
    if (would_name_file(place, name)) {
        return;
    }

    if (strlen(name) > 1 && !isdigit((unsigned char)name[0])) {
        offer(place, 1, LIKELY, "%s", name);
    }
}

/* -- arguments ----------------------------------------------------------------------------------*/

static bool takes_node_count(const struct command *command)
{
    return command == &command_up || command == &command_sim || command == &command_test;
}

static void drop_filler(const struct place *place)
{
    static const char fillers[] = "node|nodes|pod|pods|container|containers|service|server|servers|"
                                  "member|members|instance|replicas|cluster|raft|the|a|an|to|of|on|"
                                  "in|with|and|now|please|is|ago|true|=";
    if (!draft_is_listed(fillers, place->word)) {
        return;
    }

    /* Without its noun, the count in "kill 2 nodes" would name a node. */
    bool follows_number = place->at > 0 && lookup_is_number(place->draft->words[place->at - 1]);
    bool is_beside_number =
        follows_number || (place->next != nullptr && lookup_is_number(place->next));
    if (!is_beside_number || takes_node_count(place->command)) {
        offer(place, 1, LIKELY, "%s", "");
    }
}

static void correct_target(const struct place *place)
{
    char target[DRAFT_WORD_BYTES];
    if (lookup_respell_target(place->word, target)) {
        offer(place, 1, LIKELY, "%s", target);
    }

    static const char *const signs[][2] = {{"..", "-"}, {"/", " "}, {"|", " "},
                                           {";", " "},  {"+", ","}, {" ", ","},
                                           {",", " "},  {"[", ""},  {"]", ""}};
    /* A sign alone separates the sides of a partition (split_sides). */
    for (size_t i = 0; i < sizeof signs / sizeof signs[0] && strlen(place->word) > 1; i++) {
        replace_sign(place, signs[i][0], signs[i][1], LIKELY);
    }

    /* The words of a condition or a fault may have been quoted as one. */
    if (place->command != &command_partition) {
        replace_sign(place, " ", " ", LIKELY);
    }

    /* Outside a link, "n1-n3" would include n2. */
    if (!command_has(place->command, COMMAND_TARGETS)) {
        replace_sign(place, "<->", "-", LIKELY);
        replace_sign(place, "<>", "-", LIKELY);
        replace_sign(place, "_", "-", LIKELY);
    }
}

static void select_cluster(const struct place *place)
{
    if (place->draft->cluster[0] != '\0') {
        return;
    }
    if (lookup_is_cluster(place->word)) {
        offer(place, 1, LIKELY, "-c %s", place->word);
        return;
    }

    /* The value of an option, or a name such as n9, is no name for a new cluster. */
    bool is_value = place->draft->words[place->at - 1][0] == '-';
    bool may_be_name = isalpha((unsigned char)place->word[0]) && raft_text_node(place->word) == 0;
    if (place->command == &command_up && may_be_name && !is_value && place->draft->cost < LIKELY) {
        struct draft changed = *place->draft;
        draft_replace(&changed, place->at, 0, "-c");
        draft_add_note(&changed, "-c gives a new cluster its name; --like NAME runs another server "
                                 "instead of the built-in nodes");
        offer_draft(place, &changed, UNLIKELY + 1);
    }
}

/* The words of a program follow "--": "up 3 ./my_raft", "sim python3 raft.py". */
static void mark_program(const struct place *place)
{
    if (!takes_node_count(place->command) || draft_end(place->draft) < place->draft->count) {
        return;
    }

    bool is_program = lookup_is_file(place->word) && access(place->word, X_OK) == 0;
    if (place->command == &command_test) {
        is_program |= place->at <= 2 && !lookup_is_recipe(place->word) &&
                      raft_spec_program_is_installed(place->word);
    }
    if (draft_is_listed("python|python3|node|go|java|ruby|cargo|npm", place->word)) {
        is_program = place->next != nullptr;
    }

    if (is_program) {
        offer(place, 0, LIKELY, "--");
    }
}

/* The commands that take NAME=VALUE get that form. The others get their option, or the value. */
static void correct_assignment(const struct place *place)
{
    if (!draft_is_listed("link|disk|clock|poke|wait|assert", place->command->name)) {
        const char *equals = strchr(place->word, '=');
        replace_sign(place, "=", " ", LIKELY);
        if (equals != nullptr && lookup_is_number(equals + 1) && takes_node_count(place->command)) {
            offer(place, 1, POSSIBLE, "%s", equals + 1); /* as in --scale node=5 */
        }
        return;
    }

    bool is_name = isalpha((unsigned char)place->word[0]) && raft_text_node(place->word) == 0;
    if (place->next != nullptr && is_name && strpbrk(place->next, "0123456789") != nullptr) {
        offer(place, 2, 1, "%s=%s", place->word, place->next);
    }
    replace_sign(place, ":", "=", LIKELY);
    replace_sign(place, "==", "=", LIKELY);

    if (place->command == &command_clock) {
        replace_sign(place, "skew=", "offset=", LIKELY);
        replace_sign(place, "speed=", "rate=", LIKELY);
    }

    if (place->command == &command_link) {
        replace_sign(place, "latency=", "delay=", LIKELY);
        replace_sign(place, "lag=", "delay=", LIKELY);
        replace_sign(place, "drop=", "loss=", LIKELY);
        if (strchr(place->word, '%') != nullptr && strchr(place->word, '=') == nullptr) {
            offer(place, 1, LIKELY, "loss=%s", place->word);
        }
        if (place->at == 1 && strchr(place->word, '=') != nullptr) {
            offer(place, 0, POSSIBLE, "all");
        }
    }
}

/* "partition n1 n2 from n3" names two sides. */
static void split_sides(const struct place *place)
{
    bool is_border =
        draft_is_listed("from|vs|versus|against|/", place->word) || strcmp(place->word, "|") == 0;
    if (place->command != &command_partition || !is_border) {
        return;
    }

    const struct draft *draft = place->draft;
    char sides[2][DRAFT_WORD_BYTES] = {"", ""};
    int end = 1;
    for (; end < draft_end(draft) && draft->words[end][0] != '-'; end++) {
        if (end != place->at) {
            raft_text_join(sides[end < place->at ? 0 : 1], DRAFT_WORD_BYTES, ",", "%s",
                           draft->words[end]);
        }
    }

    char text[DRAFT_TEXT];
    raft_text_format(text, sizeof text, "cut %s %s", sides[0], sides[1]);
    draft_offer(place->sink, draft, 1, end - 1, text, LIKELY);
}

static void swap_with_next(const struct place *place)
{
    /* The order of targets means nothing, and these commands have one argument at most. */
    if (command_has(place->command, COMMAND_TARGETS) || takes_node_count(place->command)) {
        return;
    }

    /* Spelling comes first, and a line is not shuffled until it fits. */
    if (place->draft->cost > LIKELY) {
        return;
    }

    if (place->next != nullptr && place->next[0] != '-' &&
        place->draft->words[place->at - 1][0] != '-') {
        offer(place, 2, POSSIBLE, "%s %s", place->next, place->word);
    }
}

/* Any word may be a key or a value, so only the division into words is corrected. */
static void correct_data(const struct place *place)
{
    const struct draft *draft = place->draft;
    if (place->command->completes != nullptr && place->at == 1) { /* It has subcommands. */
        correct_by_list(place, place->command->completes);
    }

    if (place->command != &command_put) {
        return;
    }

    if (place->at == 1) {
        replace_sign(place, "=", " ", LIKELY);
    }
    if (place->at == 2 && draft_is_listed("=|to", place->word)) {
        offer(place, 1, LIKELY, "%s", "");
    }

    /* A value with blanks needs quotes. */
    if (place->at == 2 && place->next != nullptr && place->next[0] != '-' &&
        draft->words[1][0] != '-') {
        char value[2 * DRAFT_WORD_BYTES];
        snprintf(value, sizeof value, "%s", place->word);
        int end = place->at + 1;
        for (; end < draft_end(draft) && draft->words[end][0] != '-'; end++) {
            append(value, sizeof value, " %s", draft->words[end]);
        }

        struct draft changed = *draft;
        draft_remove(&changed, place->at, end - place->at);
        draft_insert(&changed, place->at, value);
        offer_draft(place, &changed, POSSIBLE);
    }
}

static void rewrite_argument(const struct place *place)
{
    correct_option_name(place, place->command->options);
    correct_option_name(place, global_options);
    select_cluster(place);
    name_value(place);
    mark_program(place);
    correct_target(place);
    correct_quantity(place);
    correct_assignment(place);
    split_sides(place);
    drop_filler(place);
    correct_argument(place);
    lower_case(place);
    swap_with_next(place);
}

static void rewrite_option(const struct place *place)
{
    correct_option_name(place, place->command->options);
    correct_option_name(place, command_further_options(place->command));
    correct_option_name(place, global_options);
    lower_case(place);
    if (place->command->app == nullptr) {
        remove_dashes(place);
    }
}

static void rewrite_word(const struct place *place)
{
    if (place->command == nullptr && place->at == 0) {
        lower_case(place);
        remove_dashes(place);
        correct_command(place);
        drop_filler(place);
    } else if (place->command == nullptr) {
        move_to_front(place);
    } else if (place->at == 0 || place->command == &command_help) {
        return;
    } else if (place->word[0] == '-') {
        rewrite_option(place);
    } else if (place->command->app != nullptr) {
        correct_data(place);
    } else {
        rewrite_argument(place);
    }
}

static void correct_cluster(const struct draft *draft, const struct draft_sink *sink)
{
    if (draft->cluster[0] == '\0' || lookup_is_cluster(draft->cluster) ||
        draft_command(draft) == &command_up) {
        return;
    }

    /* In other benchmarks, -c is the number of clients. */
    if (draft_command(draft) == &command_bench && lookup_is_number(draft->cluster)) {
        struct draft changed = *draft;
        changed.cluster[0] = '\0';
        draft_insert(&changed, draft_end(&changed), draft->cluster);
        draft_offer(sink, &changed, draft_end(&changed) - 1, 0, "--clients", LIKELY);
    }

    struct draft changed = *draft;
    char known[DRAFT_WORD_BYTES];
    int cost = find_in_list(lookup_clusters(), draft->cluster, known);
    if (cost != 0) {
        raft_text_format(changed.cluster, sizeof changed.cluster, "%s", known);
        changed.is_cluster_guessed = true;
        draft_offer(sink, &changed, 0, 0, "", cost);
    }
}

void rewrite_draft(const struct draft *draft, const struct draft_sink *sink)
{
    struct place place = {.draft = draft, .sink = sink, .command = draft_command(draft)};
    int end = draft_end(draft);
    for (place.at = 0; place.at < end; place.at++) {
        place.word = draft->words[place.at];
        place.next = place.at + 1 < end ? draft->words[place.at + 1] : nullptr;
        rewrite_word(&place);
    }

    correct_cluster(draft, sink);
}
