/* SPDX-License-Identifier: MIT
 *
 * The dashboard's keys. A row has the key, its help and its command; %n stands for the selected or
 * tagged nodes, %m for the selected message.
 */
#include "top/keys.h"

#include "top/model.h"

/* For a "held" message: one that waits at a frozen node. */
static const struct top_key held_keys[] = {
    {TOP_KEY_ENTER, "deliver it", "held deliver %m", .changes = true,
     .section = "The selected message (after Tab)"},
    {'x', "drop it", "held drop %m", .changes = true},
    {'r', "deliver a copy", "held copy %m", .changes = true},
    {'b', "break on similar messages", "break add before-process", .act = TOP_ACT_EDIT,
     .changes = true},
};

/* In the order of the help page. */
static const struct top_key keys[] = {
    {'j', "select the next node (also Down)", .act = TOP_ACT_MOVE_DOWN,
     .section = "Navigate the dashboard"},
    {'k', "select the previous node (also Up)", .act = TOP_ACT_MOVE_UP},
    {'0', "select by number: 3, 12; 0 is n10", .act = TOP_ACT_SELECT},
    {TOP_KEY_ENTER, "explain the node, with details", "inspect %n", .act = TOP_ACT_INSPECT,
     .ignores_tags = true},
    {'[', "go back to an earlier moment", .act = TOP_ACT_MOMENT},
    {']', "a later moment (Esc: the present)", .act = TOP_ACT_MOMENT},
    {'e', "the newest or a later election", .act = TOP_ACT_ELECTION},
    {'E', "go back to an earlier election", .act = TOP_ACT_ELECTION},
    {'a', "replay the newest or chosen moment", "trace --election", .act = TOP_ACT_REPLAY},
    {'>', "its next step (also Right)", .act = TOP_ACT_REPLAY},
    {'<', "its previous step (also Left)", .act = TOP_ACT_REPLAY},
    {'m', "links, votes, checks and messages", .act = TOP_ACT_MORE},
    {'l', "the node's log file", "logs %n", .act = TOP_ACT_LOGS, .ignores_tags = true},
    {'/', "filter the events (PageUp: older)", "events", .act = TOP_ACT_FILTER},
    {'K', "kill the leader, and select it", "kill leader", .act = TOP_ACT_KILL_LEADER,
     .changes = true, .section = "Break and repair the selected node"},
    {'X', "kill (SIGKILL)", "kill %n", .changes = true},
    {'x', "stop (SIGTERM)", "stop %n", .changes = true},
    {'s', "start or resume it, or all others", "start %n", .act = TOP_ACT_START, .changes = true},
    {'r', "stop, then start", "restart %n", .changes = true},
    {'R', "kill, then start", "kill %n; start %n", .changes = true},
    {'p', "pause or resume", "pause %n", .act = TOP_ACT_PAUSE, .changes = true},
    {'i', "isolate or rejoin", "partition isolate %n --add", .act = TOP_ACT_ISOLATE,
     .changes = true},
    {'c', "cut its link to another node", "partition cut %n-nB --add", .act = TOP_ACT_CUT,
     .ignores_tags = true, .changes = true},
    {'d', "delay its links", "link %n delay=80ms", .act = TOP_ACT_EDIT, .changes = true},
    {'H', "heal all links", "heal --all", .act = TOP_ACT_HEAL, .changes = true},
    {'u', "undo the newest fault or stop", "heal fN, start or resume nN", .act = TOP_ACT_UNDO,
     .changes = true},
    {'t', "make it the leader", "transfer %n", .act = TOP_ACT_TRANSFER, .ignores_tags = true,
     .changes = true},
    {'v', "make it start an election", "campaign %n", .changes = true},
    {'w', "write one entry", "put KEY VALUE", .act = TOP_ACT_WRITE, .changes = true,
     .section = "Write"},
    {'W', "start or stop a load of writes", "load -q", .act = TOP_ACT_LOAD, .changes = true},
    {'f', "freeze or thaw time", "freeze", .act = TOP_ACT_FREEZE, .changes = true,
     .section = "Time"},
    {'-', "slow time down", "rate X", .act = TOP_ACT_SPEED, .changes = true},
    {'+', "speed time up (also =)", "rate X", .act = TOP_ACT_SPEED, .changes = true},
    {'.', "step to the next change", TOP_STEP_COMMAND, .act = TOP_ACT_STEP, .changes = true},
    {'g', "continue to a breakpoint", "continue", .changes = true},
    {'b', "break at the selected node", "break add before-process --node %n", .act = TOP_ACT_EDIT,
     .changes = true},
    {TOP_KEY_TAB, "select a held message", .act = TOP_ACT_HELD},
    {',', "take one step back", "step --back", .changes = true, .simulated = true},
    {'n', "next part of the story", "next comment", .changes = true, .simulated = true},
    {'N', "previous part", "previous comment", .changes = true, .simulated = true},
    {'C', "next commit", "next commit", .changes = true, .simulated = true},
    {'B', "list the branches", "branch", .changes = true, .simulated = true},
    {'L', "the logs", .act = TOP_ACT_PANE,
     .section = "Panes: press once to enlarge, twice to hide, and again to show"},
    {'O', "the roles", .act = TOP_ACT_PANE},
    {'V', "the votes", .act = TOP_ACT_PANE},
    {'T', "the events", .act = TOP_ACT_PANE},
    {'M', "the messages", .act = TOP_ACT_PANE},
    {'P', "the commits per second", .act = TOP_ACT_PANE},
    {'F', "the failovers", .act = TOP_ACT_PANE},
    {'I', "the links", .act = TOP_ACT_PANE},
    {' ', "tag nodes to act on them together", .act = TOP_ACT_TAG, .section = "Other keys"},
    {':', "type any raftctl command", .act = TOP_ACT_PROMPT, .changes = true},
    {'S', "save the commands as a script", "save session.raft", .act = TOP_ACT_EDIT,
     .changes = true},
    {'o', "mouse on or off", .act = TOP_ACT_MOUSE},
    {'y', "copy the selected line", .act = TOP_ACT_COPY},
    {'G', "play a scene from the Raft paper", .act = TOP_ACT_SCENE},
    {'?', "this page", .act = TOP_ACT_HELP},
    {'Q', "stop the cluster", "down", .changes = true, .confirm = true},
    {'q', "detach; the cluster keeps running", .act = TOP_ACT_DETACH},
};

const struct top_key *top_keys(size_t *count)
{
    *count = sizeof keys / sizeof keys[0];
    return keys;
}

const struct top_key *top_held_keys(size_t *count)
{
    *count = sizeof held_keys / sizeof held_keys[0];
    return held_keys;
}

const char *top_key_label(uint32_t key, char letter[2])
{
    letter[0] = (char)key;
    letter[1] = '\0';

    if (key == TOP_KEY_ENTER) {
        return "Enter";
    }
    if (key == TOP_KEY_ESCAPE) {
        return "Esc";
    }
    if (key == TOP_KEY_TAB) {
        return "Tab";
    }
    if (key == ' ') {
        return "Space";
    }
    if (key == '0') {
        return "0-9";
    }

    return letter;
}

/* Maps keys that do the same to one of them. */
static uint32_t normalise_key(uint32_t key)
{
    switch (key) {
    case TOP_KEY_DOWN:
        return 'j';
    case TOP_KEY_UP:
        return 'k';
    case TOP_KEY_RIGHT:
        return '>';
    case TOP_KEY_LEFT:
        return '<';
    case '\n':
        return TOP_KEY_ENTER;
    case '=': /* It shares a key with + on many keyboards. */
        return '+';
    case 3: /* Ctrl-C */
        return 'q';
    default:
        return key >= '1' && key <= '9' ? '0' : key; /* The row of '0' stands for all digits. */
    }
}

static const struct top_key *find_row(const struct top_key *table, size_t count, uint32_t key)
{
    uint32_t wanted = normalise_key(key);
    for (size_t i = 0; i < count; i++) {
        if (table[i].key == wanted) {
            return &table[i];
        }
    }
    return nullptr;
}

const struct top_key *top_key_find(uint32_t key)
{
    return find_row(keys, sizeof keys / sizeof keys[0], key);
}

const struct top_key *top_held_key_find(uint32_t key)
{
    return find_row(held_keys, sizeof held_keys / sizeof held_keys[0], key);
}
