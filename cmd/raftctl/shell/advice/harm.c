/* SPDX-License-Identifier: MIT */
#include "advice/harm.h"

#include <ctype.h>
#include <string.h>

/* What people call these effects, in raftctl and in other tools. */
static const char *const asking_words[] = {
    [HARM_STOPS] = "kill|killall|stop|restart|pause|down|chaos|failover|replace|halt|shutdown|"
                   "poweroff|terminate|crash|reboot|suspend|fail|murder|shoot|disable|signal|evict|"
                   "leave|kick|forget|decommission|drain|monkey|nemesis|jepsen",
    [HARM_DELETES] = "del|delete|rm|remove|erase|unset|destroy|wipe|purge|nuke|fresh|reset|volumes|"
                     "restore|accept",
};

/* The first row that fits a line applies. */
static const struct {
    const char *commands;
    const char *verbs;  /* the first argument; nullptr = any */
    const char *option; /* nullptr = none is needed */
    enum harm harm;
    const char *note;
} effects[] = {
    {"down", nullptr, "wipe", HARM_DELETES, "down --wipe deletes all data of the cluster"},
    {"up", nullptr, "fresh", HARM_DELETES,
     "up --fresh deletes all data of the cluster, and forgets its size and settings"},
    {"restore", nullptr, nullptr, HARM_DELETES, "restore replaces all data of the cluster"},
    {"start", nullptr, "accept-loss", HARM_DELETES, nullptr},
    {"member", nullptr, "wipe", HARM_DELETES, nullptr},
    {"del", nullptr, nullptr, HARM_DELETES, nullptr},
    {"member", "remove|replace", nullptr, HARM_STOPS, nullptr},
    {"kill|stop|restart|pause|down|chaos|bench failover", nullptr, nullptr, HARM_STOPS, nullptr},
};

/* One wrong letter often makes another word, such as "wide" of "wipe" or "fill" of "kill". */
static bool is_slip_of(const char *word, const char *known, enum harm harm)
{
    enum { ABBREVIATION_MIN = 3, DISTINCT_MIN = 6 };
    size_t length = strlen(word);
    if (length >= ABBREVIATION_MIN && raft_text_starts_with(known, word)) {
        return true;
    }
    if (length < ABBREVIATION_MIN || raft_text_mistakes(word, known) != 1) {
        return false;
    }

    size_t same = 0;
    while (word[same] == known[same]) {
        same++;
    }

    bool is_swap = length == strlen(known) && word[same + 1] != known[same + 1];
    if (is_swap || length >= DISTINCT_MIN) {
        return true;
    }
    return same > 0 && (harm == HARM_STOPS || length < strlen(known));
}

static bool is_asking_word(const char *word)
{
    return draft_is_listed(asking_words[HARM_STOPS], word) ||
           draft_is_listed(asking_words[HARM_DELETES], word);
}

/* "step" is no slip of "stop", and "delp" is as near to "help" as it is to "del". */
static bool may_be_harmless_command(const char *word)
{
    for (uint32_t i = 0; i < commands_count; i++) {
        const char *name = commands[i]->name;
        if (raft_text_mistakes(word, name) <= 1 && !is_asking_word(name)) {
            return true;
        }
    }
    return command_find(word) != nullptr;
}

static bool asks_for(const char *word, enum harm harm)
{
    if (draft_is_listed(asking_words[harm], word)) {
        return true;
    }

    char known[DRAFT_WORD_BYTES];
    const char *list = may_be_harmless_command(word) ? nullptr : asking_words[harm];
    while (draft_next_listed(&list, known)) {
        if (is_slip_of(word, known, harm)) {
            return true;
        }
    }
    return false;
}

enum harm harm_asked(const struct draft *typed)
{
    enum harm harm = HARM_NONE;
    for (int i = 0; i < draft_end(typed); i++) {
        /* "--Force-Remove" and "kill_n1" have two parts each. */
        for (const char *at = typed->words[i]; *at != '\0';) {
            char part[DRAFT_WORD_BYTES] = "";
            size_t length = 0;
            for (; isalpha((unsigned char)*at); at++) {
                part[length++] = (char)tolower((unsigned char)*at);
            }
            at += strnlen(at, 1);

            if (asks_for(part, HARM_DELETES)) {
                return HARM_DELETES;
            }
            if (asks_for(part, HARM_STOPS)) {
                harm = HARM_STOPS;
            }
        }
    }
    return harm;
}

enum harm harm_done(const struct draft *draft, const char **note)
{
    /* A line that does not parse is judged by the part that does. */
    struct draft_parsed parsed;
    (void)draft_parse(draft, &parsed);
    *note = nullptr;

    for (size_t i = 0; parsed.command != nullptr && i < sizeof effects / sizeof effects[0]; i++) {
        if (!draft_is_listed(effects[i].commands, parsed.command->name)) {
            continue;
        }
        if (effects[i].verbs != nullptr &&
            !draft_is_listed(effects[i].verbs, parsed.arguments.words[0])) {
            continue;
        }
        if (effects[i].option == nullptr || options_given(&parsed.options, effects[i].option)) {
            *note = effects[i].note;
            return effects[i].harm;
        }
    }
    return HARM_NONE;
}
