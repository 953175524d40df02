/* SPDX-License-Identifier: MIT
 *
 * Decides when to read the messages of an election (loader.h).
 */
#include "top/replay/loader.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/units.h"

/* The first appends have usually arrived after FIRST_READ_MS. */
enum { FIRST_READ_MS = 100, NEXT_READ_MS = 1000, READS_MAX = 4 };

struct flow_list {
    size_t count;
    size_t room;
    struct raft_message_flow *list;
    bool has_append;
    bool has_pending; /* a message may still arrive */
};

static void keep_flow(void *context, const struct raft_message_flow *flow)
{
    struct flow_list *flows = context;
    flows->list = raft_array_reserve(flows->list, &flows->room, flows->count + 1, sizeof *flow);
    flows->list[flows->count++] = *flow;
    flows->has_append |= flow->message.type == RAFT_MESSAGE_APPEND;
    flows->has_pending |= flow->is_unknown;
}

/* Returns true if a later read may find more. */
static bool read_script(const struct raft_shm *shm, struct top_model *model)
{
    struct flow_list flows = {.count = 0};
    const struct raft_flows_source source = {shm, &model->view, keep_flow, &flows};
    bool is_complete = raft_election_flows_read(&model->timeline.won, &source);

    if (is_complete) {
        const struct top_script_record record = {&model->view, &model->timeline, &model->elections,
                                                 flows.count, flows.list};
        top_script_make(&model->replay.script, &record);
    }

    free(flows.list);
    return is_complete && (flows.has_pending || !flows.has_append);
}

void top_loader_read(struct top_loader *loader, const struct raft_shm *shm, struct top_model *model)
{
    struct top_replay *replay = &model->replay;
    uint64_t won = model->timeline.won.won;
    if (won != loader->won) {
        *loader = (struct top_loader){.must_play = loader->has_looked,
                                      .won = won,
                                      .read_at =
                                          won != 0 ? won + (uint64_t)FIRST_READ_MS * NS_PER_MS : 0};
        top_script_free(&replay->script);
        replay->state = TOP_REPLAY_ENDED;
    }
    loader->has_looked = true;

    /* In a frozen cluster the user sees the messages themselves, and they may wait for long. */
    if (!top_loader_is_due(loader, shm) || top_model_is_frozen(model)) {
        return;
    }

    bool may_grow = read_script(shm, model) && ++loader->reads < READS_MAX;
    loader->read_at = may_grow ? raft_shm_wall(shm) + (uint64_t)NEXT_READ_MS * NS_PER_MS : 0;

    if (replay->script.steps_count == 0) {
        replay->state = TOP_REPLAY_ENDED;
    } else if (loader->must_play) {
        loader->must_play = false;
        top_replay_start(replay);
    }
}

bool top_loader_is_due(const struct top_loader *loader, const struct raft_shm *shm)
{
    return loader->read_at != 0 && shm != NULL && raft_shm_wall(shm) >= loader->read_at;
}
