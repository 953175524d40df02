/* SPDX-License-Identifier: MIT
 *
 * A node with a labelled log. The node is n1; the test plays the others, and stamps their packets.
 */
#ifndef RAFT_TESTS_UNIT_NODE_STAMPS_FIXTURE_H
#define RAFT_TESTS_UNIT_NODE_STAMPS_FIXTURE_H

#include "node/founding/folders.h"
#include "unit/library/node/node_loop_fixture.h"

enum {
    FOLDER = 0xf1,
    OURS = 0xa0001, /* foundings; the low bits are the term */
    THEIRS = 0xb0001,
    PROCESS = 77,
    OWN_PROCESS = 5,
    SECOND = 1000 * 1000
};

static struct fixture *f;
static struct raft_node_options wanted; /* the fields that adjust() copies */
static raft_time now;
static unsigned reports[RAFT_WAIT_UNUSABLE + 1];

static inline void adjust(struct raft_node_options *options)
{
    options->compares = true;
    options->folder = FOLDER;
    options->founded = wanted.founded;
    options->founding = wanted.founding;
    options->founds_late = wanted.founds_late;
    options->founder = wanted.founder;
    options->is_alone = wanted.is_alone;
    options->others = wanted.others;
    options->copies = wanted.copies;
    if (wanted.core.election_timeout != 0) {
        options->core.election_timeout = wanted.core.election_timeout;
    }
}

static inline void note_wait(void *context, const struct raft_node_wait *wait)
{
    (void)context;
    reports[wait->kind]++;
}

static inline int end(void **state)
{
    void *old = f;
    (void)state;
    f = nullptr;
    return old != nullptr ? tear_down(&old) : 0;
}

static inline void begin(uint32_t founders, struct raft_node_options options)
{
    void *state;
    assert_int_equal(end(nullptr) | set_up(&state), 0);
    f = state;
    f->adjust = adjust;
    wanted = options;
    now = 0;
    memset(reports, 0, sizeof reports);
    build(f, founders, 0);
    f->observer.waits = note_wait;
}

static inline void run_until(raft_time time)
{
    now = time;
    f->sent_count = 0;
    raft_node_advance(f->node, now);
    raft_node_run(f->node);
    complete_all(f);
}

static inline void deliver(raft_id from, struct raft_stamp stamp, struct raft_packet packet)
{
    packet.from = from;
    packet.to = 1;
    if (packet.incarnation == 0) {
        packet.incarnation = PROCESS;
    }
    packet.stamp = stamp;
    if (packet.kind == RAFT_PACKET_MESSAGE) {
        packet.message.from = from;
        packet.message.to = 1;
    }
    f->sent_count = 0;
    raft_comms_memory_deliver(f->comms, &packet, &(struct raft_address){.bytes = 0});
    complete_all(f);
}

static inline struct raft_packet as_message(struct raft_message message)
{
    return (struct raft_packet){.kind = RAFT_PACKET_MESSAGE, .message = message};
}

static inline struct raft_packet as_state(struct raft_state state)
{
    return (struct raft_packet){.kind = RAFT_PACKET_STATE, .state = state};
}

static inline struct raft_packet make_append(raft_term term, raft_index commit)
{
    static const struct raft_entry entry = {.index = 1, .term = 1, .type = RAFT_ENTRY_NOOP};
    return as_message(
        (struct raft_message){.type = RAFT_MESSAGE_APPEND,
                              .term = term,
                              .append = {.commit = commit, .count = 1, .entries = &entry}});
}

static inline struct raft_packet make_vote(raft_term term, raft_index last)
{
    return as_message((struct raft_message){.type = RAFT_MESSAGE_VOTE,
                                            .term = term,
                                            .vote = {.last_index = last, .last_term = last > 0}});
}

static inline struct raft_stamp stamp_of(raft_id id, uint64_t founding)
{
    return (struct raft_stamp){.folder = raft_folder_derive(founding, id),
                               .founding = founding,
                               .is_settled = true,
                               .expects = raft_folder_derive(founding, 1)};
}

static inline struct raft_status read_status(void)
{
    struct raft_node_status status;
    raft_node_status(f->node, &status);
    return status.core;
}

static inline uint64_t read_founding(void)
{
    struct raft_log_label label = {.folder = 0};
    assert_int_equal(raft_log_label(f->log, &label), RAFT_OK);
    return label.founding;
}

static inline void assert_waits(enum raft_wait_kind kind, raft_id peer)
{
    assert_int_equal(raft_node_wait(f->node).kind, kind);
    assert_int_equal(raft_node_wait(f->node).peer, peer);
}

/* n2 leads, and the node has one committed entry. */
static inline void begin_member(void)
{
    begin(3, (struct raft_node_options){.founded = OURS});
    deliver(2, stamp_of(2, OURS), make_append(1, 1));
    assert_int_equal(read_status().commit, 1);
}

#endif
