/* SPDX-License-Identifier: MIT */
/* Continues the run with restored data. Each step can be repeated after a crash. */
#include "supervisor/restore.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "notes/checked.h"
#include "shm/cause.h"
#include "shm/run.h"
#include "spec/restoring.h"
#include "spec/stored.h"
#include "supervisor/audit.h"
#include "supervisor/children.h"
#include "supervisor/members.h"
#include "supervisor/requests.h"
#include "view/checks.h"

/* The command has stored who is a member of the restored cluster. */
static bool read_members(struct raft_supervisor *supervisor, char *why, size_t why_bytes)
{
    static struct raft_spec stored; /* large */
    if (raft_stored_load(&supervisor->paths, &stored, why, why_bytes) != RAFT_OK) {
        return false;
    }

    struct raft_spec *spec = &supervisor->spec;
    spec->edited = stored.edited;
    spec->members_index = 0; /* The restored log may be shorter than the former one. */
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        const struct raft_spec_node *node = raft_spec_find(&stored, spec->nodes[i].id);
        spec->nodes[i].member = node != nullptr ? node->member : RAFT_SPEC_GONE;
    }
    return true;
}

/* Terms and indexes repeat after a restore, so nothing may be compared with the former ones. What
 * the checks have found so far remains. */
static void begin_anew(struct raft_supervisor *supervisor)
{
    struct raft_shm *shm = supervisor->shm;
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER,
                                   .restored.was_edited = raft_shm_is_edited(shm),
                                   .data.change = RAFT_SHM_CHANGE_RESTORED};
    raft_view_checks_store(shm);
    raft_audit_inspect(supervisor);

    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        raft_note_checked_forget_claims(shm, supervisor->children[i].slot);
    }
    raft_shm_forget_data(shm);

    raft_shm_set_restored(shm, raft_members_report(supervisor, &event, "the data was restored"));
    supervisor->record.edited = supervisor->spec.edited ? 1 : 0;
    raft_shm_cluster_write(shm, &supervisor->record);
}

static bool has_run_nodes(const struct raft_supervisor *supervisor)
{
    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        if (supervisor->children[i].started != 0) {
            return true;
        }
    }
    return false;
}

static bool take_over(struct raft_supervisor *supervisor, char *why, size_t why_bytes)
{
    if (!read_members(supervisor, why, why_bytes)) {
        return false;
    }

    /* A server that must join again has no directory. */
    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        raft_id id = supervisor->children[i].id;
        if (raft_members_awaits_admission(supervisor, id) &&
            raft_child_mark_new(supervisor, id, why, why_bytes) != RAFT_OK) {
            return false;
        }
    }

    /* The restore of a stopped cluster precedes the run. */
    if (has_run_nodes(supervisor)) {
        begin_anew(supervisor);
        raft_time_end_freeze(supervisor);
        raft_members_expect(supervisor);
    }

    char path[PATH_MAX];
    raft_text_format(path, sizeof path, "%s/" RAFT_RESTORE_DONE, supervisor->paths.data);
    if (rmdir(path) != 0) {
        raft_text_format(why, why_bytes, "cannot remove %s: %s", path, strerror(errno));
        return false;
    }
    return true;
}

bool raft_supervisor_follow_restore(struct raft_supervisor *supervisor, char *why, size_t why_bytes)
{
    const char *name = supervisor->paths.name;
    switch (raft_restoring_state(&supervisor->paths)) {
    case RAFT_RESTORE_NONE:
        break;
    case RAFT_RESTORE_RUNNING:
        raft_text_format(why, why_bytes, "cluster %s is being restored", name);
        return false;
    case RAFT_RESTORE_INTERRUPTED:
        raft_text_format(why, why_bytes,
                         "a restore was interrupted; complete it with: raftctl -c %s up", name);
        return false;
    case RAFT_RESTORE_UNSTARTED:
        return take_over(supervisor, why, why_bytes);
    }
    return true;
}
