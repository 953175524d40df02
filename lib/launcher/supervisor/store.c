/* SPDX-License-Identifier: MIT
 *
 * Checks the store of a node (its log on disk) before it starts. children.h declares the checks.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "shm/cause.h"
#include "supervisor/children.h"
#include "supervisor/members.h"
#include "supervisor/supervisor.h"

/* A node that has never run, or runs on another host, counts as having a store. For a user's
 * program it is enough that its folder exists. */
static bool has_store(const struct raft_supervisor *supervisor, raft_id id)
{
    char folder[PATH_MAX];
    char path[PATH_MAX + 16];
    struct stat about;
    raft_paths_node_new(&supervisor->paths, id, path, sizeof path); /* marks a new node */
    if (access(path, F_OK) == 0 || raft_spec_is_connected(&supervisor->spec)) {
        return true;
    }

    bool is_program = raft_spec_is_foreign(&supervisor->spec);
    raft_paths_node_data(&supervisor->paths, id, folder, sizeof folder);
    snprintf(path, sizeof path, "%s%s", folder, is_program ? "" : "/data.mdb");
    if (stat(path, &about) != 0) {
        return errno != ENOENT;
    }
    return is_program || about.st_size > 0;
}

/* Did the node start with an empty store, and may it not vote yet? A node that waits as a copy does
 * not count here: it has data, and copies can elect a leader beside an empty node
 * (node/founding/copies.c). */
static bool lacks_vote(const struct raft_supervisor *supervisor, const struct raft_spec_node *node)
{
    char folder[PATH_MAX];
    struct stat about;
    struct raft_shm_node record;
    struct raft_shm_service service;
    if (!raft_shm_node_read(supervisor->shm, node->slot, &record) || record.id != node->id ||
        record.waiting != RAFT_SHM_WAITS_FOR_VOTE ||
        !raft_shm_service_read(supervisor->shm, node->slot, &service) ||
        service.incarnation != record.incarnation) {
        return false;
    }

    /* The record of an ended process counts only if the node's directory has not changed since that
     * end: the user may have put the store back. */
    raft_paths_node_data(&supervisor->paths, node->id, folder, sizeof folder);
    return service.pid != 0 ||
           (stat(folder, &about) == 0 &&
            (uint64_t)about.st_ctim.tv_sec * 1000000000 + (uint64_t)about.st_ctim.tv_nsec <=
                service.ended);
}

/* The stores that a cluster still has. */
struct store_count {
    uint32_t voters;
    uint32_t intact;    /* voters that have their store and may vote */
    raft_id with_store; /* any node with a store, an intact one if possible; 0 = none */
};

static struct store_count count_stores(const struct raft_supervisor *supervisor)
{
    struct store_count count = {0};
    for (uint32_t i = 0; i < supervisor->spec.nodes_count; i++) {
        const struct raft_spec_node *node = &supervisor->spec.nodes[i];
        bool is_voter = node->member == RAFT_SPEC_VOTER;
        if (is_voter) {
            count.voters++;
        }

        if (!has_store(supervisor, node->id)) {
            continue;
        }

        bool is_intact = !lacks_vote(supervisor, node);
        if (is_intact || count.with_store == 0) {
            count.with_store = node->id;
        }
        if (is_intact && is_voter) {
            count.intact++;
        }
    }

    return count;
}

static bool has_intact_majority(const struct store_count *count)
{
    return 2 * count->intact > count->voters;
}

static bool may_start_empty(const struct raft_spec *spec, const struct store_count *count)
{
    /* A user's program has forgotten its votes, and could vote twice in a term. */
    if (raft_spec_is_foreign(spec)) {
        return false;
    }

    /* A commit needs both of two voters, so each has all committed entries. */
    if (count->voters == 2 && count->intact == 1) {
        return true;
    }

    return has_intact_majority(count);
}

/* Writes into child->failure what is gone, and what the user can do. */
static void explain_lost_store(const struct raft_supervisor *supervisor, struct raft_child *child,
                               const struct store_count *count)
{
    char *text = child->failure;
    const size_t bytes = sizeof child->failure;
    bool is_program = raft_spec_is_foreign(&supervisor->spec);
    const char *recover = is_program ? "" : ", or recover: see raftctl-troubleshooting(7)";
    char shown[120]; /* The rest of the failure needs room. */
    raft_text_format(shown, sizeof shown, "%s/n%u", supervisor->paths.data, child->id);

    /* With an intact majority, may_start_empty() refuses only a user's program. */
    if (has_intact_majority(count)) {
        raft_text_format(
            text, bytes,
            "its store is gone: put %s back, or delete all data: raftctl -c %s up --fresh --force",
            shown, supervisor->paths.name);
    } else if (count->intact > 0) {
        raft_text_format(text, bytes,
                         "its store is gone, and only %u of %u voters have theirs: put %s back%s",
                         count->intact, count->voters, shown, recover);
    } else if (count->with_store != 0) {
        raft_text_format(
            text, bytes,
            "the data of all voters is gone, but n%u has a store: keep it. Put %s and the "
            "others back%s",
            count->with_store, shown, recover);
    } else {
        raft_text_format(
            text, bytes,
            "the stores of all nodes are gone: put %s and the others back (is their disk "
            "mounted?), or delete all data: raftctl -c %s up --fresh --force",
            shown, supervisor->paths.name);
    }
}

static bool may_start(struct raft_supervisor *supervisor, raft_id id, struct store_count *count)
{
    if (has_store(supervisor, id)) {
        return true;
    }

    raft_members_copy(supervisor); /* A recovery or a loss changes the voters without a command. */
    *count = count_stores(supervisor);
    return may_start_empty(&supervisor->spec, count);
}

/* Returns the node that got the data of a restore, or 0. `path` gets the file that names it. */
static raft_id find_recovered(const struct raft_supervisor *supervisor, char path[PATH_MAX])
{
    char name[16];
    raft_text_format(path, PATH_MAX, "%s/" RAFT_SUPERVISOR_RECOVERED, supervisor->paths.data);
    return raft_file_read(path, name, sizeof name) > 0 ? raft_text_node(name) : 0;
}

bool raft_store_is_alone(const struct raft_supervisor *supervisor, raft_id id)
{
    char path[PATH_MAX];
    if (find_recovered(supervisor, path) != id) {
        return false;
    }

    for (uint32_t i = 0; i < supervisor->spec.nodes_count; i++) {
        raft_id other = supervisor->spec.nodes[i].id;
        if (other != id && has_store(supervisor, other)) {
            return false;
        }
    }

    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        const struct raft_child *other = &supervisor->children[i];
        if (other->id != id && other->process.pidfd >= 0) {
            return false;
        }
    }
    return true;
}

bool raft_store_is_lost(struct raft_supervisor *supervisor, struct raft_child *child)
{
    char path[PATH_MAX];
    raft_id recovered = find_recovered(supervisor, path);

    struct store_count count = {0};
    if (may_start(supervisor, child->id, &count)) {
        if (recovered != 0 && recovered != child->id) {
            (void)unlink(path); /* The next start tries again. */
        }
        return false;
    }

    child->awaits_restore = recovered != 0 && recovered == count.with_store;
    if (child->awaits_restore) {
        raft_text_format(child->failure, sizeof child->failure,
                         "it gets the restored data from n%u, which must start first", recovered);
    } else {
        explain_lost_store(supervisor, child, &count);
    }
    return true;
}

/* A store that was copied back by root looks like an empty one to the node. */
bool raft_store_is_unusable(const struct raft_supervisor *supervisor, struct raft_child *child)
{
    char store[PATH_MAX];
    char path[PATH_MAX + 1];
    raft_paths_node_data(&supervisor->paths, child->id, store, sizeof store);
    snprintf(path, sizeof path, "%s/", store); /* With "/", access() fails for a plain file. */
    if (access(path, R_OK | W_OK | X_OK) == 0 || errno == ENOENT) {
        return false;
    }

    const char *reason = strerror(errno);
    char shown[120];
    raft_text_format(shown, sizeof shown, "%s", path);
    raft_text_format(child->failure, sizeof child->failure,
                     "cannot use %s: %s (it must be a directory of user %u)", shown, reason,
                     geteuid());
    return true;
}
