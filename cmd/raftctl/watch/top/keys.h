/* SPDX-License-Identifier: MIT
 *
 * The table of keys: what each key does and which command it stands for.
 *
 * The help page, the input and the tests use this table. In a command %n is the
 * selected node or the tagged nodes ("n3", "n1,n4"), and %m the selected message ("n3.17"). After a
 * ';' comes a second command, which runs if the first one succeeds.
 */
#ifndef RAFTCTL_TOP_KEYS_H
#define RAFTCTL_TOP_KEYS_H

#include <stddef.h>
#include <stdint.h>

/* Keys that are not characters have codes above those of Unicode. */
enum {
    TOP_KEY_UP = 0x110000,
    TOP_KEY_DOWN,
    TOP_KEY_LEFT,
    TOP_KEY_RIGHT,
    TOP_KEY_HOME,
    TOP_KEY_END,
    TOP_KEY_PAGE_UP,
    TOP_KEY_PAGE_DOWN,
    TOP_KEY_DELETE,
    TOP_KEY_PASTE,          /* pasted text, in struct top_paste */
    TOP_KEY_MOUSE,          /* in struct top_mouse */
    TOP_KEY_ALT = 0x200000, /* added to an ASCII character that is pressed with Alt */
    TOP_KEY_TAB = 9,
    TOP_KEY_ENTER = 13,
    TOP_KEY_ESCAPE = 27,
    TOP_KEY_BACKSPACE = 127
};

enum top_act {
    TOP_ACT_COMMAND, /* runs the row's command */
    TOP_ACT_MOVE_DOWN,
    TOP_ACT_MOVE_UP,
    TOP_ACT_SELECT, /* by digit */
    TOP_ACT_TAG,
    TOP_ACT_INSPECT,
    TOP_ACT_MORE,
    TOP_ACT_PANE,     /* enlarge, hide or show it */
    TOP_ACT_ELECTION, /* the next or the previous one */
    TOP_ACT_MOMENT,   /* the previous or the next one */
    TOP_ACT_REPLAY,   /* play it, or step through it */
    TOP_ACT_LOGS,
    TOP_ACT_FILTER,
    TOP_ACT_PROMPT,
    TOP_ACT_HELP,
    TOP_ACT_SCENE,
    TOP_ACT_KILL_LEADER, /* also selects it */
    TOP_ACT_START,       /* start or resume; if the selected node is running, all others */
    TOP_ACT_FREEZE,      /* freeze or thaw */
    TOP_ACT_STEP,
    TOP_ACT_SPEED,   /* slower or faster */
    TOP_ACT_HELD,    /* to the list of held messages, and back */
    TOP_ACT_PAUSE,   /* pause or resume */
    TOP_ACT_ISOLATE, /* isolate or rejoin */
    TOP_ACT_CUT,     /* then the user chooses the other node */
    TOP_ACT_EDIT,    /* the user edits the row's command before it runs */
    TOP_ACT_HEAL,
    TOP_ACT_UNDO,
    TOP_ACT_TRANSFER,
    TOP_ACT_WRITE,
    TOP_ACT_LOAD,  /* starts or ends the command, which runs beside others */
    TOP_ACT_MOUSE, /* on or off */
    TOP_ACT_COPY,  /* to the terminal's clipboard */
    TOP_ACT_DETACH
};

struct top_key {
    uint32_t key;
    const char *help;    /* on the help page; at most 34 characters */
    const char *command; /* the raftctl command that it stands for; nullptr = none */
    enum top_act act;
    bool changes;        /* it may change the cluster, so --readonly disables it */
    bool ignores_tags;   /* its %n is always the selected node */
    bool confirm;        /* asks first */
    bool simulated;      /* only for a simulated cluster */
    const char *section; /* a heading before this key on the help page; nullptr = none */
};

const struct top_key *top_keys(size_t *count);

/* Returns the name of a key: "Enter", or its letter. */
const char *top_key_label(uint32_t key, char letter[2]);

/* Returns nullptr if the key is not in the table. */
const struct top_key *top_key_find(uint32_t key);

/* The same for the keys that act on the selected held message. */
const struct top_key *top_held_keys(size_t *count);
const struct top_key *top_held_key_find(uint32_t key);

#endif
