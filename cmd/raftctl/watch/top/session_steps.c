/* SPDX-License-Identifier: MIT */
#include "top/session_steps.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "command/command.h"
#include "run_commands.h"

/* In a script \ and $ are special except in single quotes, and # begins a comment. */
static bool needs_escape(char character, char quote)
{
    return quote != '\'' &&
           (character == '\\' || character == '$' || (character == '#' && quote == 0));
}

static bool ends_step(const char *at)
{
    return at[0] == '\0' || (at[0] == ';' && (at[1] == ' ' || at[1] == '\0'));
}

/* Returns the length of the name of this node, such as n3, if it stands at this place of a step.
 * Else 0. Keys and values are no names, nor are the ends of a range such as n1-n3. */
static size_t match_node(const char *step, const char *at, raft_id id)
{
    char name[16];
    char verb[16];
    size_t bytes = (size_t)snprintf(name, sizeof name, "n%u", id);
    if (at == step || !raft_text_starts_with(at, name)) {
        return 0;
    }

    snprintf(verb, sizeof verb, "%.*s", (int)strcspn(step, " "), step);
    const struct command *command = command_find(verb);

    /* The arguments of a client's command are data, except for the node after --at or --via. */
    bool is_data = command != nullptr && command->app != nullptr &&
                   !(at - step > 5 && (raft_text_starts_with(at - 5, "--at ") ||
                                       raft_text_starts_with(at - 6, "--via ")));

    /* In a link such as n1-n2, a dash separates two nodes. Elsewhere it makes a range. */
    bool has_links = command == &command_link || raft_text_starts_with(step, "partition cut ");
    const char *borders = has_links ? " ,;:>=!-" : " ,;:>=!";
    bool is_word = strchr(borders, at[-1]) != nullptr && strchr(borders, at[bytes]) != nullptr;
    return is_word && !is_data ? bytes : 0;
}

/* Writes the variable for a former leader that is named here. Returns the length of the name. */
static size_t add_variable(struct top_session *session, const char *step, const char *at)
{
    /* The newest variable is tried first, because a node may have led several times. */
    for (uint32_t i = session->leaders_count; i > 0; i--) {
        size_t bytes = match_node(step, at, session->leaders[i - 1]);
        if (bytes > 0) {
            raft_text_append(session->text, sizeof session->text, "$leader%u", i);
            return bytes;
        }
    }
    return 0;
}

static const struct top_fault_verb fault_verbs[] = {{"kill ", true},
                                                    {"stop ", true},
                                                    {"restart ", true},
                                                    {"pause ", true},
                                                    {"partition isolate ", true},
                                                    {"partition ", false},
                                                    {"link ", false}};

const struct top_fault_verb *top_session_find_fault(const char *line, raft_id id)
{
    const char *step = line;
    for (const char *at = line; *at != '\0'; at++) {
        if (ends_step(at) || (at == step && *at == ' ')) {
            step = at + 1;
        }

        bool is_named = at > step && (match_node(step, at, id) > 0 || strcmp(at, " leader") == 0);
        for (size_t i = 0; is_named && i < sizeof fault_verbs / sizeof fault_verbs[0]; i++) {
            if (raft_text_starts_with(step, fault_verbs[i].words)) {
                return &fault_verbs[i];
            }
        }
    }
    return nullptr;
}

/* Returns the quote that is open after this character; 0 = none. */
static char follow_quote(char quote, char character)
{
    if (quote == 0 && (character == '\'' || character == '"')) {
        return character;
    }

    if (character == quote) {
        return 0;
    }
    return quote;
}

/* Writes one step in the syntax of a script, and returns where the step ends. */
static const char *add_step(struct top_session *session, const char *step)
{
    const char *at = step;
    char quote = 0;
    while (*at != '\0') {
        if (quote == 0 && ends_step(at)) {
            break;
        }

        /* A script does not expand a variable in single quotes. */
        size_t name_bytes = quote != '\'' ? add_variable(session, step, at) : 0;
        if (name_bytes > 0) {
            at += name_bytes;
            continue;
        }

        quote = follow_quote(quote, *at);
        raft_text_append(session->text, sizeof session->text, "%s%c",
                         needs_escape(*at, quote) ? "\\" : "", *at);
        at++;
    }

    return at;
}

/* Skips the blanks and semicolons between two steps. */
static const char *find_next_step(const char *at)
{
    while (*at == ' ' || *at == '\t' || (*at == ';' && ends_step(at))) {
        at++;
    }
    return at;
}

void top_session_add_steps(struct top_session *session, const char *line, size_t count,
                           bool has_failed)
{
    const char *at = line;
    for (size_t i = 1; i <= count; i++) {
        if (has_failed && i == count) {
            raft_text_append(session->text, sizeof session->text, "! ");
        }

        at = add_step(session, find_next_step(at));
        raft_text_append(session->text, sizeof session->text, "\n");
    }
}
