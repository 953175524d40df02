/* SPDX-License-Identifier: MIT */
/* Finds the built-in apps by name. */
#include "app/apps.h"

#include <string.h>

static const struct {
    const char *name;
    struct raft_app *(*create)(void);
    bool (*describe)(struct raft_span command, struct raft_app_words *words);
} apps[] = {
    {"kv", raft_app_kv_create, raft_kv_describe}, /* the default */
    {"bank", raft_app_bank_create, raft_bank_describe},
    {"queue", raft_app_queue_create, raft_queue_describe},
};

enum { APPS = sizeof apps / sizeof apps[0] };

static size_t find_app(const char *name)
{
    size_t n = 0;
    while (n < APPS && strcmp(apps[n].name, name) != 0) {
        n++;
    }
    return n;
}

struct raft_app *raft_app_make(const char *name)
{
    size_t n = find_app(name);
    return n < APPS ? apps[n].create() : nullptr;
}

bool raft_app_exists(const char *name)
{
    return find_app(name) < APPS;
}

const char *raft_app_name(size_t n)
{
    return n < APPS ? apps[n].name : nullptr;
}

bool raft_app_describe(struct raft_span command, struct raft_app_words *words)
{
    for (size_t i = 0; i < APPS; i++) {
        if (apps[i].describe(command, words)) {
            return true;
        }
    }
    return false;
}
