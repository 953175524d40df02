/* SPDX-License-Identifier: MIT
 *
 * Dispatches each call on a node to the function table of its kind, with a default for missing
 * functions.
 */
#include "node/kind.h"

#include <string.h>

#include "node/native.h"
#include "raft/known.h"

/* Calls a function of the kind of `node`, a variable of the caller. If the kind lacks it, evaluates
 * `missing` instead. */
#define CALL_OR(function, missing, ...)                                                            \
    (node->kind->function != nullptr ? node->kind->function(__VA_ARGS__) : (missing))
#define CALL(function, ...) CALL_OR(function, (void)0, __VA_ARGS__)

struct raft_node *raft_node_make(const struct raft_node_maker *maker,
                                 const struct raft_node_options *options,
                                 const struct raft_node_ports *ports)
{
    const struct raft_node_kind *kind = maker->kind != nullptr ? maker->kind : &raft_native_kind;
    struct raft_node *node = kind->create(maker->context, options, ports);
    node->kind = kind;
    return node;
}

struct raft_node *raft_node_create(const struct raft_node_options *options,
                                   const struct raft_node_ports *ports)
{
    return raft_node_make(&(struct raft_node_maker){.kind = nullptr}, options, ports);
}

void raft_node_destroy(struct raft_node **node)
{
    struct raft_node *old = *node;
    *node = nullptr;
    if (old != nullptr) {
        old->kind->destroy(old);
    }
}

void raft_node_observe(struct raft_node *node, struct raft_node_observer *observer)
{
    struct raft_node_observer **link = &node->observers;
    while (*link != nullptr) {
        link = &(*link)->next;
    }

    observer->next = nullptr;
    *link = observer;
}

void raft_node_unobserve(struct raft_node *node, struct raft_node_observer *observer)
{
    struct raft_node_observer **link = &node->observers;
    while (*link != nullptr && *link != observer) {
        link = &(*link)->next;
    }

    if (*link != nullptr) {
        *link = observer->next;
    }
}

enum raft_error raft_node_start(struct raft_node *node, raft_time now)
{
    return node->kind->start(node, now);
}

void raft_node_advance(struct raft_node *node, raft_time now)
{
    node->kind->advance(node, now);
}

raft_time raft_node_timer(const struct raft_node *node)
{
    return node->kind->timer(node);
}

raft_time raft_node_deadline(const struct raft_node *node)
{
    return CALL_OR(deadline, raft_node_timer(node), node);
}

void raft_node_run(struct raft_node *node)
{
    node->kind->run(node);
}

void raft_node_receive(void *node, const struct raft_packet *packet,
                       const struct raft_address *from)
{
    ((struct raft_node *)node)->kind->receive(node, packet, from);
}

void raft_node_submit(struct raft_node *node, struct raft_span command, raft_node_done done,
                      void *context)
{
    node->kind->submit(node, nullptr, command, done, context);
}

void raft_node_submit_as(struct raft_node *node, const struct raft_session_name *name,
                         struct raft_span command, raft_node_done done, void *context)
{
    node->kind->submit(node, name, command, done, context);
}

void raft_node_status(const struct raft_node *node, struct raft_node_status *status)
{
    node->kind->status(node, status);
}

/* -- requests of a user, and reads ------------------------------------------------------------- */

const char *raft_node_refusal(const struct raft_node *node, const char *verb)
{
    const struct raft_node_kind *kind = node->kind;
    bool lacks = (strcmp(verb, "log") == 0 && kind->tail == nullptr) ||
                 (strcmp(verb, "campaign") == 0 && kind->campaign == nullptr) ||
                 (strcmp(verb, "transfer") == 0 && kind->transfer == nullptr) ||
                 (strcmp(verb, "snapshot") == 0 && kind->snapshot == nullptr) ||
                 (strcmp(verb, "change") == 0 && kind->request_change == nullptr) ||
                 (strcmp(verb, "poke") == 0 && kind->edit == nullptr);
    return lacks ? raft_refusal_text(RAFT_REFUSAL_UNSUPPORTED) : nullptr;
}

void raft_node_campaign(struct raft_node *node)
{
    CALL(campaign, node);
}

enum raft_refusal raft_node_transfer(struct raft_node *node, raft_id to, raft_id *chosen)
{
    return CALL_OR(transfer, RAFT_REFUSAL_UNSUPPORTED, node, to, chosen);
}

enum raft_refusal raft_node_request_change(struct raft_node *node,
                                           const struct raft_change_request *request,
                                           raft_index *index)
{
    return CALL_OR(request_change, RAFT_REFUSAL_UNSUPPORTED, node, request, index);
}

enum raft_refusal raft_node_change(struct raft_node *node, const struct raft_config *target,
                                   raft_index base, raft_index *index)
{
    const struct raft_change_request request = {.target = target, .base = base};
    return raft_node_request_change(node, &request, index);
}

enum raft_error raft_node_snapshot(struct raft_node *node, uint32_t keep, raft_index *index)
{
    *index = 0;
    return CALL_OR(snapshot, RAFT_INVALID, node, keep, index);
}

const char *raft_node_edit(struct raft_node *node, const struct raft_edit *edit)
{
    return CALL_OR(edit, raft_refusal_text(RAFT_REFUSAL_UNSUPPORTED), node, edit);
}

void raft_node_query(struct raft_node *node, struct raft_span command, raft_node_done done,
                     void *context)
{
    CALL_OR(query, raft_node_submit(node, command, done, context), node, command, done, context);
}

void raft_node_probe(struct raft_node *node, raft_node_done done, void *context)
{
    CALL_OR(probe, done(context, RAFT_REPLY_OK, 0, (struct raft_span){nullptr, 0}), node, done,
            context);
}

/* -- getters ----------------------------------------------------------------------------------- */

uint32_t raft_node_peers(const struct raft_node *node,
                         struct raft_peer_status peers[RAFT_NODES_MAX])
{
    struct raft_node_status status;
    if (node->kind->peers != nullptr) {
        return node->kind->peers(node, peers);
    }

    raft_node_status(node, &status);
    memcpy(peers, status.core.peers, sizeof status.core.peers);
    return status.core.peers_count;
}

uint32_t raft_node_tail(const struct raft_node *node, raft_index first, raft_index last,
                        struct raft_entry *entries, uint32_t entries_max)
{
    return CALL_OR(tail, 0, node, first, last, entries, entries_max);
}

raft_term raft_node_term_at(const struct raft_node *node, raft_index index)
{
    if (node->kind->term_at != nullptr) {
        return node->kind->term_at(node, index);
    }

    struct raft_entry entry;
    bool is_known = raft_node_tail(node, index, index, &entry, 1) == 1 && entry.term != RAFT_UNREAD;
    return is_known ? entry.term : 0;
}

void raft_node_timers(const struct raft_node *node, struct raft_timers *timers)
{
    *timers = (struct raft_timers){.paused = 0};
    memset(timers->at, 0xff, sizeof timers->at); /* UINT64_MAX: it does not run */
    CALL(timers, node, timers);
}

const char *raft_node_timer_name(const struct raft_node *node, raft_time due)
{
    return CALL_OR(timer_name, "timer", node, due);
}

uint32_t raft_node_places(const struct raft_node *node,
                          struct raft_member_place places[RAFT_NODES_MAX])
{
    return CALL_OR(places, 0, node, places);
}

uint32_t raft_node_differences(const struct raft_node *node,
                               struct raft_node_difference list[RAFT_NODES_MAX])
{
    return CALL_OR(differences, 0, node, list);
}

uint64_t raft_node_features(const struct raft_node *node, raft_id peer)
{
    return CALL_OR(features, 0, node, peer);
}

struct raft_node_wait raft_node_wait(struct raft_node *node)
{
    return CALL_OR(wait, (struct raft_node_wait){.kind = RAFT_WAIT_NOTHING}, node);
}

bool raft_node_is_busy(const struct raft_node *node)
{
    return CALL_OR(is_busy, false, node);
}

bool raft_node_is_behind(const struct raft_node *node)
{
    return CALL_OR(is_behind, false, node);
}

bool raft_node_is_removed(const struct raft_node *node)
{
    return CALL_OR(is_removed, false, node);
}

bool raft_node_is_unregistered(const struct raft_node *node)
{
    return CALL_OR(is_unregistered, false, node);
}

uint64_t raft_node_founding(const struct raft_node *node)
{
    return CALL_OR(founding, 0, node);
}

struct raft_span raft_node_payload(const struct raft_node *node, const struct raft_entry *entry)
{
    return CALL_OR(payload, ((struct raft_span){entry->data, entry->bytes}), entry);
}

int raft_node_fd(const struct raft_node *node)
{
    return CALL_OR(fd, -1, node);
}

/* -- calls of the host ------------------------------------------------------------------------- */

void raft_node_gather(struct raft_node *node)
{
    CALL(gather, node);
}

void raft_node_release(struct raft_node *node)
{
    CALL(release, node);
}

void raft_node_work(struct raft_node *node)
{
    CALL(work, node);
}

void raft_node_resume(struct raft_node *node)
{
    CALL(resume, node);
}

void raft_node_await_search(struct raft_node *node, const struct raft_config *nodes)
{
    CALL(await_search, node, nodes);
}

void raft_node_abandon(struct raft_node *node)
{
    CALL(abandon, node);
}

void raft_node_pause_timers(struct raft_node *node, uint32_t paused)
{
    CALL(pause_timers, node, paused);
}

void raft_node_set_clock_rate(struct raft_node *node, uint32_t permille)
{
    CALL(set_clock_rate, node, permille);
}

void raft_node_recall_loss(struct raft_node *node, raft_index lost)
{
    CALL(recall_loss, node, lost);
}

void raft_node_recall_difference(struct raft_node *node, raft_index differs)
{
    CALL(recall_difference, node, differs);
}

void raft_node_ignore_differences(struct raft_node *node)
{
    CALL(ignore_differences, node);
}

bool raft_node_pass(struct raft_node *node)
{
    return node->kind->pass != nullptr && node->kind->pass(node);
}

void raft_node_poll(struct raft_node *node)
{
    CALL(poll, node);
}

void raft_node_explain(const struct raft_node *node, struct raft_packet *packet)
{
    CALL(explain, node, packet);
}

/* -- results of the writer --------------------------------------------------------------------- */

void raft_node_persisted(struct raft_node *node, uint64_t seq)
{
    CALL(persisted, node, seq);
}

void raft_node_term_stored(struct raft_node *node, uint64_t seq)
{
    CALL(term_stored, node, seq);
}

void raft_node_entries(struct raft_node *node, uint64_t token, enum raft_error error,
                       const struct raft_entry *entries, uint32_t count)
{
    CALL(entries, node, token, error, entries, count);
}

void raft_node_stored(struct raft_node *node, enum raft_error error)
{
    CALL(stored, node, error);
}

void raft_node_image(struct raft_node *node, uint64_t token, enum raft_error error,
                     struct raft_span data)
{
    CALL(image, node, token, error, data);
}

void raft_node_space(struct raft_node *node, bool gone)
{
    raft_node_set_space(node, gone ? RAFT_SPACE_GONE : RAFT_SPACE_ENOUGH);
}

void raft_node_set_space(struct raft_node *node, enum raft_space space)
{
    CALL(space, node, space);
}
