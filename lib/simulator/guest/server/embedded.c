/* SPDX-License-Identifier: MIT */
/* The simulator's end of server/simulated.h. */
#include "guest/server/embedded.h"

#include <inttypes.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "server/simulated.h"

/* A run has few entries, so the library's default would never call snapshot or restore. */
enum { SNAPSHOT_EVERY = 8 };

void raft_guest_add_role_probe(struct raft_recipe *recipe)
{
    recipe->probes_count = 1;
    recipe->probes[0] = (struct raft_recipe_step){
        .source = RAFT_RECIPE_FILE,
        .target = "log",
        .rules = {[RAFT_RECIPE_ROLE] = RAFT_SIMULATED_ROLE "(\\S+)",
                  [RAFT_RECIPE_TERM] = RAFT_SIMULATED_ROLE "\\S+ (\\d+)"}};
}

char *raft_guest_make_settings(const struct raft_recipe_words *words)
{
    const struct raft_spec *spec = words->spec;
    const uint64_t settings[RAFT_SIMULATED_SETTINGS] = {
        [RAFT_SIMULATED_ID] = words->node->id,
        [RAFT_SIMULATED_NODES] = spec->nodes_count,
        [RAFT_SIMULATED_ELECTION_US] = spec->election_timeout,
        [RAFT_SIMULATED_HEARTBEAT_US] = spec->heartbeat_interval,
        [RAFT_SIMULATED_PRE_VOTE] = spec->pre_vote,
        [RAFT_SIMULATED_CHECK_QUORUM] = spec->check_quorum,
        [RAFT_SIMULATED_FAST_FAILOVER] = spec->fast_failover,
        [RAFT_SIMULATED_TRANSPORT] = spec->transport,
        [RAFT_SIMULATED_SNAPSHOT_EVERY] =
            spec->snapshot_every != 0 ? spec->snapshot_every : SNAPSHOT_EVERY};

    char text[256] = RAFT_SIMULATED_VARIABLE "=";
    for (size_t i = 0; i < RAFT_SIMULATED_SETTINGS; i++) {
        raft_text_append(text, sizeof text, "%" PRIu64 " ", settings[i]);
    }
    return raft_strdup(text);
}

static void accuse_app(struct raft_guest_node *node, struct raft_span report, bool is_after_restore)
{
    struct raft_guest *guest = node->guest;

    /* A wipe excuses a wrong state. */
    if (raft_sim_failure(guest->sim) != nullptr || guest->sim->has_forgotten) {
        return;
    }

    char text[512];
    raft_text_format(text, sizeof text, "n%u reports: ", node->adapter.id);
    raft_text_escape(report, text + strlen(text), sizeof text - strlen(text));

    /* A second line of causes would name a command for a running cluster. */
    struct raft_note_verdict *verdict = &guest->report.verdict;
    *verdict = raft_note_verdict_make(text, "all nodes have the same state after the same commands",
                                      raft_live_app_causes(is_after_restore));
    verdict->causes[strcspn(verdict->causes, "\n")] = '\0';

    raft_guest_stop(guest, RAFT_GUEST_BROKEN, raft_live_name(RAFT_LIVE_STATE_MACHINE), text);
}

void raft_guest_take_report(struct raft_guest_node *node, struct raft_span line)
{
    static const struct {
        const char *mark;
        bool is_after_restore;
    } kinds[] = {{RAFT_SIMULATED_DIFFERS, false}, {RAFT_SIMULATED_MISMATCH, true}};

    /* The program may have left a line unfinished, so the mark need not come first. */
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0] && line.bytes > 0; i++) {
        const char *mark = memmem(line.data, line.bytes, kinds[i].mark, strlen(kinds[i].mark));
        if (mark != nullptr) {
            const char *text = mark + strlen(kinds[i].mark);
            size_t bytes = line.bytes - (size_t)(text - (const char *)line.data);
            accuse_app(node, (struct raft_span){text, bytes}, kinds[i].is_after_restore);
        }
    }
}
