/* SPDX-License-Identifier: MIT
 *
 * The table of advice. In its texts, $n is the peer of the wait, and $m all missing nodes. $i, $d,
 * $s and $e are the id, data folder, cluster.json and endpoint of this node. Capital letters stand
 * for steps, see below.
 */
#include "node/advice.h"

#include <string.h>

#include "base/quote.h"
#include "base/text.h"

#define IF_MOST_LOST "Start the nodes that have data. If half or more have lost it, $R"

/* A remedy begins with the step that loses nothing. */
static const struct {
    const char *missing;
    const char *remedy; /* nullptr = the wait ends by itself */
} rows[] = {
    [RAFT_WAIT_NOTHING] = {"", nullptr},
    [RAFT_WAIT_LISTENS] = {"this node is empty, and listens for a cluster before it founds one",
                           nullptr},
    [RAFT_WAIT_MAJORITY] = {"this node is empty, and founds a cluster when a majority of the "
                            "founders says the same: $n has not",
                            "Start $m"},
    [RAFT_WAIT_ALL] =
        {"this node is empty, and founds a cluster when all nodes say the same: $n has not",
         "Start $m"},
    [RAFT_WAIT_LEADER] = {"this node's data folder has no vote. It waits for a leader",
                          IF_MOST_LOST},
    [RAFT_WAIT_VOTE] = {"this node's data folder has no vote until $n has sent it all entries",
                        nullptr},
    [RAFT_WAIT_VOTERS] = {"at least the data folder of $n has no vote", IF_MOST_LOST},
    [RAFT_WAIT_COPY] =
        {"the data folder of $n may be an older copy, and has no vote",
         "Start all nodes. $VIf a node is gone for good, or they elect no leader, $R"},
    [RAFT_WAIT_ALONE] =
        {"with copies: assume, the only member $n waits for nodes that may have joined later",
         "Start them. If the cluster has only this node, set copies: detect"},
    [RAFT_WAIT_ABSENT] = {"data folders may be older copies, and $n does not answer",
                          "Start $n, but never empty if you have removed it. $VFor backups, if $n "
                          "is gone for good, $R"},
    [RAFT_WAIT_SILENT] = {"the members known here may be old, and $n may have newer writes",
                          "Start $n. Only if you have removed it, or never added it, delete it "
                          "from the list of nodes and restart this node. If it is lost, $R"},
    [RAFT_WAIT_AHEAD] = {"data folders may be older copies, and $n has newer entries",
                         "Start all nodes. If they elect no leader, $R"},
    [RAFT_WAIT_JOINS] = {"this node joins, and waits for entries from $n", nullptr},
    [RAFT_WAIT_FOREIGN] = {"$n has the data of another founding of this cluster, and is ignored",
                           "Stop the nodes whose data you do not want, move their folders away and "
                           "start them. This node has $d"},
    [RAFT_WAIT_OLDER] = {"$n has no id of its data folder, and is ignored", "Upgrade it"},
    [RAFT_WAIT_ELECTED] =
        {"all members have elected this node, because their data folders may be copies or new. If "
         "a majority of them was old or empty, writes can be lost",
         nullptr},
    [RAFT_WAIT_RESTORES] = {"all other voters are empty and wait for this node: it founds the "
                            "cluster anew from its own data",
                            nullptr},
    [RAFT_WAIT_UPGRADE] = {"the upgrade is not complete without $n, so a lost disk can lose writes",
                           "Start $n with this version, or remove it"},
    [RAFT_WAIT_RECOVERED] =
        {"this node was recovered, and listens for a running cluster before it serves", nullptr},
    [RAFT_WAIT_RIVAL] = {"this node was recovered, but $n has another history",
                         "To join that, stop this node, move $d away and start it. To keep the "
                         "backup, stop all other nodes, move their folders away and start them"},
    [RAFT_WAIT_YIELDED] = {"this node was recovered, and has heard another history",
                           "Start the other nodes. If they are lost for good, run `rm "
                           "$d/other_history` and restart this node"},
    [RAFT_WAIT_BACKUP] = {"the recovery has not finished",
                          "Stop this node and run $C again. To begin empty, stop all nodes, run "
                          "`rm $P` and start them"},
    [RAFT_WAIT_EMPTY] = {"this node is empty, and waits for a leader to send it the log",
                         "$AA leader must run, and reach $e"},
    [RAFT_WAIT_REPAIRS] = {"the disk has lost entries, and no leader sends them",
                           "Start all nodes. If they elect no leader, give these entries up: $L"},
    [RAFT_WAIT_OVERSIZE] =
        {"the snapshot of $n is larger than 4 GiB, so this node does not fetch it and stays behind",
         "Make the state smaller, and take a new snapshot"},
    [RAFT_WAIT_UNUSABLE] =
        {"this node cannot load the snapshot of $n, and stays behind",
         "Check that both run the same release and app, and that app.restore accepts its images"},
};

/* $V. A node cannot tell a moved folder from a backup, and offers this only for its own folder. */
static const char vouch[] = "If this folder was only moved and is NOT a backup, stop this node, "
                            "run `touch $d/trust_once` and start it. ";

#define RECOVER          "`raftnode --spec $s --id $i --data $d --recover BACKUP`"
#define RECOVER_EMBEDDED "`raftnode --id $i --data $d/log --recover BACKUP`"
#define RESTORE_BY(command, page)                                                                  \
    "restore the cluster: stop all nodes, move their folders away, and run " command               \
    " for one node only. BACKUP is the newest backup or data folder; later writes are lost. "      \
    "See " page

static const struct {
    const char *restore; /* $R */
    const char *recover; /* $C: the command alone */
    const char *mark;    /* $P: the file that marks an unfinished recovery */
    const char *add;     /* $A */
    const char *accept;  /* $L */
} hosts[] = {
    [RAFT_ADVICE_EMBEDDED] =
        {.restore = RESTORE_BY(RECOVER_EMBEDDED, "raftnode(8)"),
         .recover = RECOVER_EMBEDDED,
         .mark = "$d/log/data.mdb.part",
         .add = "If it is not a member yet, add it on the leader. ",
         .accept = "restore the cluster with --recover and --accept-loss of raftnode(8)"},
    [RAFT_ADVICE_RAFTNODE] = {.restore =
                                  RESTORE_BY(RECOVER, "RESTORE THE CLUSTER in raftctl-hosts(7)"),
                              .recover = RECOVER,
                              .mark = "$d/data.mdb.part",
                              .add = "If it is not a member yet, run `raftctl member add n$i $e`. ",
                              .accept = "stop this node, run `raftnode --spec $s --id $i --data $d "
                                        "--accept-loss` and start it"},
    [RAFT_ADVICE_SUPERVISED] =
        {.restore = "restore the cluster: see --recover in raftctl-troubleshooting(7)",
         .recover = RECOVER,
         .mark = "$d/data.mdb.part",
         .add = "",
         .accept = "run `raftctl stop n$i` and `raftctl start n$i --accept-loss`"},
    [RAFT_ADVICE_CONFIG] =
        {.restore = "see COURSE CONFIGURATIONS in raftnode(8)",
         .recover = "raftnode --recover",
         .mark = "$d/data.mdb.part",
         .add = "",
         .accept = "stop this node, run its command once with --accept-loss, and start it"},
};

/* Appends `pattern` to text. $x becomes the value that has the position of x in `keys`; without
 * such a key it stays. */
static void expand(const char *pattern, const char *keys, const char *const values[], char *text,
                   size_t bytes)
{
    while (*pattern != '\0') {
        const char *key = pattern[0] == '$' ? strchr(keys, pattern[1]) : nullptr;
        if (key != nullptr) {
            raft_text_append(text, bytes, "%s", values[key - keys]);
            pattern += 2;
        } else {
            size_t plain = 1 + strcspn(pattern + 1, "$");
            raft_text_append(text, bytes, "%.*s", (int)plain, pattern);
            pattern += plain;
        }
    }
}

void raft_node_wait_text(const struct raft_node_wait *wait, char *text, size_t bytes)
{
    char peer[16];
    raft_text_format(peer, sizeof peer, "n%u", wait->peer);
    text[0] = '\0';
    expand(rows[wait->kind].missing, "n", (const char *const[]){peer}, text, bytes);
}

static void fill_in(const char *pattern, raft_id peer_id, const struct raft_advice_node *node,
                    char text[RAFT_ADVICE_TEXT])
{
    char peer[16];
    char id[16];
    raft_text_format(peer, sizeof peer, "n%u", peer_id);
    raft_text_format(id, sizeof id, "%u", node->id);

    const struct raft_quoted folder =
        raft_quote_word(node->folder != nullptr ? node->folder : "FOLDER");
    const struct raft_quoted spec = raft_quote_word(node->spec != nullptr ? node->spec : "FILE");
    const struct raft_quoted endpoint =
        raft_quote_word(node->endpoint != nullptr ? node->endpoint : "HOST:PORT");
    const char *missing = node->missing != nullptr ? node->missing : peer;
    const char *const values[] = {peer, missing, id, folder.text, spec.text, endpoint.text};

    text[0] = '\0';
    expand(pattern, "nmidse", values, text, RAFT_ADVICE_TEXT);
}

void raft_node_advice(const struct raft_node_wait *wait, const struct raft_advice_node *node,
                      char text[RAFT_ADVICE_TEXT])
{
    char pattern[RAFT_ADVICE_TEXT];
    raft_text_format(pattern, sizeof pattern, "%s", rows[wait->kind].missing);

    if (rows[wait->kind].remedy != nullptr) {
        const char *const steps[] = {hosts[node->host].restore, hosts[node->host].recover,
                                     hosts[node->host].mark,    hosts[node->host].add,
                                     hosts[node->host].accept,  node->lacks_vote ? vouch : ""};
        raft_text_append(pattern, sizeof pattern, ". ");
        expand(rows[wait->kind].remedy, "RCPALV", steps, pattern, sizeof pattern);
    }

    /* The steps have placeholders of their own, so the node's values are filled in last. */
    fill_in(pattern, wait->peer, node, text);

    /* The text was cut, which would damage a command. Placeholders are shorter than paths. */
    if (strlen(text) == RAFT_ADVICE_TEXT - 1) {
        fill_in(pattern, wait->peer, &(struct raft_advice_node){.id = node->id}, text);
    }
}
