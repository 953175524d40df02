/* SPDX-License-Identifier: MIT */
/* Shows the advice of a waiting node, and handles the file trust_once. A "wait" is the reason why a
 * node cannot take part yet (node/wait.h), and the "advice" tells the operator what to do about it.
 * With the file trust_once, the operator says that a moved data folder is no old copy. */
#include "server/waits.h"

#include <libgen.h>
#include <unistd.h>

#include "base/text.h"
#include "comms/endpoint.h"
#include "log/directory.h"
#include "raft/members.h"
#include "server/internal.h"
#include "server/open.h"
#include "shm/node_notes.h"

#define TRUST_FILE "trust_once"

enum { CHECK_US = 1000 * 1000 };

static_assert((int)RAFT_ADVICE_TEXT <= (int)RAFT_SHM_CAUSE_TEXT, "status shows the whole advice");

static void find_folder(const char *error_file, char folder[PATH_MAX])
{
    char copy[PATH_MAX];
    raft_text_format(copy, sizeof copy, "%s", error_file);
    raft_text_format(folder, PATH_MAX, "%s", dirname(copy));
}

/* Returns whether the file exists. Call it before unlink(), which blocks on a frozen file system
 * even without the file. */
static bool has_trust(const char *folder, char path[PATH_MAX])
{
    raft_text_format(path, PATH_MAX, "%s/" TRUST_FILE, folder);
    return folder[0] != '\0' && access(path, F_OK) == 0;
}

/* The file is removed before it counts, so that no later copy of the folder has it. */
bool raft_waits_take_trust(const char *error_file)
{
    char folder[PATH_MAX];
    char path[PATH_MAX];
    find_folder(error_file, folder);
    return has_trust(folder, path) && unlink(path) == 0 && raft_directory_sync(folder) == RAFT_OK;
}

void raft_waits_remove_trust(const struct raft_server *server)
{
    char path[PATH_MAX];
    if (has_trust(server->waits.folder, path) && unlink(path) == 0) {
        raft_errors_say(
            server->errors, RAFT_LINE_NOTICE,
            "the unused file " TRUST_FILE
            " was deleted to keep it out of backups. Create it only while the node is stopped");
    }
}

/* An old copy of the folder would vote if it had the file. So the file stays only while the node
 * has neither a vote nor a leader. Otherwise the second check removes it, which leaves the operator
 * time for a restart. */
static void check_trust(struct raft_server *server)
{
    char path[PATH_MAX];
    const struct raft_shm_node *record = &server->publisher.record;
    bool is_needed = raft_shm_lacks_vote(record) && record->leader == 0;
    bool is_unused = !is_needed && has_trust(server->waits.folder, path);

    if (is_unused && server->waits.has_unused_trust) {
        raft_waits_remove_trust(server);
        is_unused = false;
    }
    server->waits.has_unused_trust = is_unused;
}

/* Without the note, `status` shows a general sentence. */
static void write_note(const struct raft_server *server, const char *text)
{
    raft_shm_advice_write(server->options.shm, server->options.slot, text);
}

void raft_waits_init(struct raft_server *server, const struct raft_server_parts *parts)
{
    struct raft_server_waits *waits = &server->waits;
    waits->host = parts->host;

    if (raft_errors_path(server->errors) != nullptr) {
        find_folder(raft_errors_path(server->errors), waits->folder);
    }
    if (parts->spec_file != nullptr) {
        raft_errors_make_absolute(parts->spec_file, waits->spec);
    }

    for (uint32_t i = 0; i < parts->nodes.count; i++) {
        if (parts->nodes.list[i].id == server->options.node.core.id) {
            raft_endpoint_text(&parts->nodes.list[i], waits->endpoint, sizeof waits->endpoint);
        }
    }

    /* The note of this node's former process is outdated. */
    if (raft_shm_advice_read(server->options.shm, server->options.slot).text[0] != 0) {
        write_note(server, "");
    }
}

struct raft_node_wait raft_waits_find(const struct raft_server *server)
{
    const struct raft_shm_node *record = &server->publisher.record;
    struct raft_node_wait wait = raft_node_wait(server->node);
    if (record->lost != 0 && record->leader == 0 && record->waiting != RAFT_SHM_WAITS_FOREIGN) {
        return (struct raft_node_wait){RAFT_WAIT_REPAIRS, 0};
    }

    if (wait.kind == RAFT_WAIT_NOTHING && raft_shm_awaits_log(record)) {
        wait.kind = RAFT_WAIT_EMPTY;
    }
    return wait;
}

static const char *if_known(const char *text)
{
    return text[0] != '\0' ? text : nullptr;
}

/* Returns how many nodes a founding waits for; 0 for any other wait. */
static uint32_t list_missing(const struct raft_server *server, const struct raft_node_wait *wait,
                             raft_id missing[RAFT_NODES_MAX])
{
    bool is_founding = wait->kind == RAFT_WAIT_MAJORITY || wait->kind == RAFT_WAIT_ALL;
    return is_founding ? raft_node_list_missing(server->node, missing) : 0;
}

void raft_waits_advise(const struct raft_server *server, const struct raft_node_wait *wait,
                       char text[RAFT_ADVICE_TEXT])
{
    struct raft_node_status status;
    raft_node_status(server->node, &status);
    bool is_voter = (raft_config_flags(&status.core.config, status.core.id) & ANY_VOTER) != 0;

    raft_id ids[RAFT_NODES_MAX];
    const struct raft_nodes_text missing =
        raft_text_nodes(ids, list_missing(server, wait, ids), UINT64_MAX, RAFT_NODES_SENTENCE);

    const struct raft_advice_node node = {.host = server->waits.host,
                                          .missing = if_known(missing.text),
                                          .id = status.core.id,
                                          .folder = if_known(server->waits.folder),
                                          .spec = if_known(server->waits.spec),
                                          .endpoint = if_known(server->waits.endpoint),
                                          .lacks_vote =
                                              is_voter && raft_node_is_unregistered(server->node)};
    raft_node_advice(wait, &node, text);
}

void raft_waits_log(struct raft_server *server, const struct raft_node_wait *wait)
{
    char text[RAFT_ADVICE_TEXT];
    bool is_routine = wait->kind == RAFT_WAIT_NOTHING || wait->kind == RAFT_WAIT_LISTENS ||
                      wait->kind == RAFT_WAIT_RECOVERED;
    server->waits.logged = *wait;
    if (!is_routine) {
        raft_waits_advise(server, wait, text);
        raft_errors_say(server->errors, RAFT_LINE_NOTICE, "%s", text);
    }
}

/* With several foreign nodes, the peer is the one that was heard last. That is no new wait. */
static bool is_same(const struct raft_node_wait *one, const struct raft_node_wait *other)
{
    return one->kind == other->kind && (one->peer == other->peer || one->kind == RAFT_WAIT_FOREIGN);
}

/* Logs a wait once, when it has lasted from one check to the next. Joining needs no advice, and a
 * removed node has its own message. */
static void check_wait(struct raft_server *server, const struct raft_node_wait *wait)
{
    struct raft_server_waits *waits = &server->waits;
    bool needs_advice = wait->kind != RAFT_WAIT_JOINS && !raft_node_is_removed(server->node);
    if (needs_advice && is_same(wait, &waits->checked) && !is_same(wait, &waits->logged)) {
        raft_waits_log(server, wait);
    }

    waits->checked = *wait;
}

void raft_waits_turn(struct raft_server *server)
{
    struct raft_server_waits *waits = &server->waits;
    const struct raft_shm_node *record = &server->publisher.record;
    bool is_due = server->now >= waits->check_at;
    bool may_wait = record->leader == 0 || raft_shm_lacks_vote(record) ||
                    waits->published.kind != RAFT_WAIT_NOTHING;

    /* A node with a leader and a vote is examined only once in CHECK_US, unless the table still
     * shows a wait. */
    if (!is_due && !may_wait) {
        return;
    }

    const struct raft_node_wait wait = raft_waits_find(server);
    raft_id missing[RAFT_NODES_MAX];
    uint32_t missing_count = list_missing(server, &wait, missing);
    if (wait.kind != waits->published.kind || wait.peer != waits->published.peer ||
        missing_count != waits->published_missing) {
        char text[RAFT_ADVICE_TEXT];
        waits->published_missing = missing_count;
        waits->published = wait;
        raft_waits_advise(server, &wait, text);
        write_note(server, text);
    }

    if (is_due) {
        waits->check_at = server->now + CHECK_US;
        check_wait(server, &wait);
        check_trust(server);
    }
}
