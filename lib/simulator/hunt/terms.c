/* SPDX-License-Identifier: MIT
 *
 * One template for a change of leader, whose parts are drawn independently:
 *
 * 1. Handicaps, such as a held link or a node that is down. They last while the leader changes.
 * 2. Entries, and perhaps snapshots of them.
 * 3. A request is on its way when the leader loses a direction of its links, both, or its life.
 * 4. The successor wins an election, or gets the leadership transferred.
 * 5. Clients ask the nodes for the last write of the old term, and the first one of the new term.
 * 6. The old leader returns, or stays away while the others must serve.
 *
 * A story has several such terms in a row, and most of them begin with what the last one has left.
 * A script that starts from a healed, idle cluster is often one condition short of a bug.
 *
 * The template shares its faults and its pace with the walks (walk.h). order[0] is the old leader,
 * order[1] its successor, and order[2] the "third" node.
 */
#include <inttypes.h>

#include "base/text.h"
#include "hunt/rounds.h"
#include "hunt/walk.h"

enum { OLD, NEXT, THIRD };

enum loss {
    HELD_REPLIES, /* the old leader gets them when its term is over */
    HELD_APPENDS,
    MUTED,
    ISOLATED,
    KILLED,
    PAUSED,
    NO_LOSS
};

struct term {
    struct raft_hunt_walk *walk;
    struct story_writer *writer;
    struct story_word readers; /* the nodes that get reads before the last ones */
    bool has_value; /* its key was written first; otherwise a cas may be sent as a write */
    bool has_cas;
    enum loss loss;
    bool has_stale_tail; /* the old leader has got entries that it could not send */
    bool has_lingered;   /* it has had time for a heartbeat */
    bool has_waited;     /* for so long that the successor may have won by itself */
    bool is_transfer;
    bool meets_successor; /* a read reaches it before its first commit */
};

static raft_id find_node(const struct term *term, unsigned place)
{
    return term->writer->order[place];
}

static raft_id pick_node(const struct term *term)
{
    return find_node(term, raft_hunt_below(term->writer, THIRD + 1));
}

/* Lists the steps since the start of the term as an attempt at this situation. */
static void note_situation(const struct term *term, enum raft_hunt_situation situation)
{
    struct raft_hunt_scene scene = term->writer->scene;
    scene.situation = situation;
    raft_hunt_add_scene(term->writer, &scene);
}

static void wait_briefly(const struct term *term)
{
    if (raft_hunt_chance(term->writer, 50)) {
        raft_hunt_wait_hops(term->walk);
    } else {
        raft_hunt_run_beats(term->writer, 1 + raft_hunt_below(term->writer, 2));
    }
}

/* -- 1. handicaps ------------------------------------------------------------------------------ */

/* Returns one direction of the link between the old leader and another node. */
static struct story_word pick_link(const struct term *term)
{
    raft_id old = find_node(term, OLD);
    raft_id other = find_node(term, raft_hunt_chance(term->writer, 50) ? NEXT : THIRD);
    bool is_outgoing = raft_hunt_chance(term->writer, 50);

    struct story_word link;
    raft_text_format(link.text, sizeof link.text, "n%u>n%u", is_outgoing ? old : other,
                     is_outgoing ? other : old);
    return link;
}

static void write_handicap(struct term *term)
{
    struct story_writer *writer = term->writer;
    struct raft_hunt_walk *walk = term->walk;
    uint32_t kind = raft_hunt_below(writer, 4);

    if (kind == 0 && walk->may_delay) {
        raft_hunt_step(writer, "hold %s", pick_link(term).text);
    } else if (kind == 1 && walk->may_crash) {
        uint32_t place = raft_hunt_chance(writer, 33) ? NEXT : THIRD;
        raft_hunt_crash(writer, "kill", raft_hunt_names(writer, place, place + 1).text);
    } else if (kind == 2 && raft_hunt_allows(writer, RAFT_SIM_FAULT_SLOW)) {
        raft_hunt_step(writer, "disk n%u %" PRIu64 "ms --once", pick_node(term),
                       3 * writer->timeout_ms);
    } else {
        raft_hunt_step(writer, "cut %s", pick_link(term).text);
    }
}

/* -- 2. entries -------------------------------------------------------------------------------- */

static void write_entries(const struct term *term)
{
    struct story_writer *writer = term->writer;
    raft_id old = find_node(term, OLD);
    uint32_t kind = raft_hunt_below(writer, 4);

    if (kind == 0) {
        raft_hunt_step(writer, "ask n%u write key=%u", old, term->walk->key);
    } else if (kind == 1) {
        raft_hunt_step(writer, "ask n%u write key=%d count=12", old, BURST_KEY);
    } else {
        raft_hunt_write_entries(writer, old, kind == 2 ? 1 : 3);
    }
    wait_briefly(term);

    if (raft_hunt_chance(writer, 40) && writer->plan->has_snapshot) {
        uint32_t place = raft_hunt_below(writer, THIRD + 1);
        bool is_all = raft_hunt_chance(writer, 33);
        raft_hunt_step(writer, "snapshot %s",
                       is_all ? "all" : raft_hunt_names(writer, place, place + 1).text);
        wait_briefly(term);
    }
}

/* -- 3. the loss of the leader ----------------------------------------------------------------- */

/* Each of these requests is on its way at the loss, or has just been answered. */
static void write_last_requests(struct term *term)
{
    struct story_writer *writer = term->writer;
    unsigned key = term->walk->key;
    bool has_write = raft_hunt_chance(writer, 60);
    term->has_cas = raft_hunt_chance(writer, 20) && writer->plan->has_cas;

    if (term->has_cas) {
        raft_hunt_step(writer, "ask n%u cas key=%u count=2", find_node(term, OLD), key);
    } else if (has_write) {
        raft_hunt_step(writer, "ask n%u write key=%u", find_node(term, OLD), key);
    }

    /* A program may send its entries late, so hops alone would not find their first copy. */
    bool awaits_copy = raft_hunt_chance(writer, 50) && (has_write || term->has_cas);
    if (awaits_copy && writer->plan->shows_writes) {
        raft_hunt_step(writer, "until write node=n%u within=%" PRIu64 "ms",
                       find_node(term, raft_hunt_chance(writer, 50) ? NEXT : THIRD),
                       2 * writer->beat_ms + 10);
    }

    /* The reads begin one hop apart, so the loss meets each at another stage. */
    if (raft_hunt_chance(writer, 70)) {
        uint32_t first = raft_hunt_below(writer, 2);
        raft_hunt_step(writer, "ask n%u read key=%u\nrun for 1ms", find_node(term, NEXT + first),
                       key);
        raft_hunt_step(writer, "ask %s read key=%u", term->readers.text, key);
    }
    raft_hunt_step(writer, "run for %uus", 500 + 1000 * raft_hunt_below(writer, 3));
}

static bool is_possible(const struct term *term, enum loss loss)
{
    if (loss == HELD_REPLIES || loss == HELD_APPENDS) {
        return term->walk->may_delay;
    }
    if (loss == KILLED) {
        return term->walk->may_crash;
    }
    return loss != PAUSED || raft_hunt_allows(term->writer, RAFT_SIM_FAULT_PAUSE);
}

static void write_loss(struct term *term)
{
    /* A leader that hears nothing still keeps its followers, so that loss has the most outcomes. */
    static const enum loss losses[] = {HELD_REPLIES, HELD_REPLIES, HELD_APPENDS, MUTED,
                                       ISOLATED,     KILLED,       PAUSED,       NO_LOSS};
    struct story_writer *writer = term->writer;
    const struct story_word old = raft_hunt_names(writer, OLD, OLD + 1);
    do {
        term->loss = RAFT_HUNT_PICK(writer, losses);
    } while (!is_possible(term, term->loss));

    switch (term->loss) {
    case HELD_REPLIES:
        raft_hunt_step(writer, "hold *>%s", old.text);
        break;
    case HELD_APPENDS:
        raft_hunt_step(writer, "hold %s>*", old.text);
        break;
    case MUTED:
        raft_hunt_step(writer, "cut %s>*", old.text);
        break;
    case ISOLATED:
        raft_hunt_step(writer, "partition isolate %s", old.text);
        break;
    case KILLED:
        raft_hunt_crash(writer, "kill", old.text);
        break;
    case PAUSED:
        raft_hunt_step(writer, "pause %s", old.text);
        break;
    case NO_LOSS:
        break;
    }
}

/* The old leader may lead for a while longer, and get entries that will have to be replaced. */
static void write_last_moments(struct term *term)
{
    struct story_writer *writer = term->writer;
    bool is_mute = term->loss == HELD_APPENDS || term->loss == MUTED || term->loss == ISOLATED;

    term->has_stale_tail = raft_hunt_chance(writer, 60) && is_mute;
    if (term->has_stale_tail) {
        raft_hunt_write_entries(writer, find_node(term, OLD), 1 + raft_hunt_below(writer, 8));
        raft_hunt_run(writer, 5);
    }

    uint32_t kind = raft_hunt_below(writer, 5);
    term->has_lingered = kind < 3;
    term->has_waited = kind < 2;
    if (term->has_waited) {
        raft_hunt_run(writer, writer->timeout_ms * (50 + raft_hunt_below(writer, 50)) / 100 + 1);
    } else if (term->has_lingered) {
        raft_hunt_run_beats(writer, 1 + raft_hunt_below(writer, 2));
    }
}

/* -- 4. the successor -------------------------------------------------------------------------- */

/* A server that reads one batch at a time keeps a later read waiting behind an earlier one, which
 * can hide a bug. So the early reads of half of the terms spare the old leader. */
static struct story_word pick_readers(const struct term *term)
{
    struct story_word nodes = {"all"};
    if (raft_hunt_chance(term->writer, 50)) {
        raft_text_format(nodes.text, sizeof nodes.text, "!n%u", find_node(term, OLD));
    }
    return nodes;
}

static void write_succession(struct term *term)
{
    struct story_writer *writer = term->writer;
    const struct raft_hunt_plan *plan = writer->plan;
    raft_id old = find_node(term, OLD);
    raft_id next = find_node(term, NEXT);
    if (term->walk->may_crash) {
        raft_hunt_step(writer, "start !n%u", old);
    }

    bool has_readers = raft_hunt_chance(writer, 50) || plan->is_probed;
    has_readers &= plan->shows_writes;
    if (has_readers) {
        raft_hunt_step(writer, "readers %s key=%u", term->readers.text, term->walk->key);
    }

    term->is_transfer = term->loss == NO_LOSS && raft_hunt_allows(writer, RAFT_SIM_FAULT_TRANSFER);
    if (term->is_transfer) {
        raft_hunt_step(writer, "transfer n%u n%u", old, next);
        raft_hunt_step(writer, "ask all write key=%u", term->walk->key);
        raft_hunt_step(writer, "until lead node=n%u within=%" PRIu64 "ms", next,
                       writer->timeout_ms);
        raft_hunt_require(writer);
    } else {
        raft_hunt_elect_without(writer, next, old);
    }

    if (has_readers) {
        raft_hunt_step(writer, "readers none");
    }

    /* A probe shows the election only after that commit. */
    term->meets_successor = !term->is_transfer && !term->has_waited;
    term->meets_successor &= has_readers || !plan->is_probed;
}

/* -- 5. the checks ----------------------------------------------------------------------------- */

static void write_checks(const struct term *term)
{
    struct story_writer *writer = term->writer;
    unsigned key = term->walk->key;

    raft_hunt_step(writer, "ask %s read key=%u", term->readers.text, key);
    if (term->meets_successor) {
        note_situation(term, RAFT_HUNT_READ_AT_HANDOVER);
    }
    if (term->is_transfer) {
        note_situation(term, RAFT_HUNT_TRANSFER);
    }
    if (term->has_cas) {
        raft_hunt_step(writer, "ask %s cas key=%u", term->readers.text, key);
    }
    raft_hunt_run(writer, 5 * term->walk->hop_ms);

    /* A read is stale only if it begins after this answer, which a slow program gives late. */
    raft_hunt_step(writer, "ask n%u write key=%u", find_node(term, NEXT), key);
    raft_hunt_step(writer, "until answer within=%" PRIu64 "ms", writer->timeout_ms);
    raft_hunt_require(writer);

    if (term->loss == PAUSED) {
        raft_hunt_step(writer, "resume all");
    }
    raft_hunt_step(writer, "ask all read key=%u", key);
    if (term->has_cas) {
        raft_hunt_step(writer, "ask n%u cas key=%u", find_node(term, OLD), key);
    }
    if (term->has_cas && term->has_value) {
        note_situation(term, RAFT_HUNT_RIVAL_CAS);
    }
    raft_hunt_step(writer, "run for 500us");
}

/* -- 6. the return ----------------------------------------------------------------------------- */

/* The others must then serve with what they have, and no returning node can repair them. */
static void write_bare_majority(const struct term *term)
{
    struct story_writer *writer = term->writer;
    uint32_t first = raft_hunt_chance(writer, 66) ? NEXT : THIRD;
    uint32_t minority = (writer->plan->nodes - 1) / 2;

    raft_hunt_step(writer, "start all");
    raft_hunt_crash(writer, "kill", raft_hunt_names(writer, first, first + minority).text);
    raft_hunt_step(writer, "verify all\nstart all");
    if (term->has_stale_tail) {
        note_situation(term, RAFT_HUNT_BARE_MAJORITY);
    }
}

/* The old leader may hear before it can speak. */
static void write_return(const struct term *term)
{
    struct story_writer *writer = term->writer;
    struct raft_hunt_walk *walk = term->walk;

    if (raft_hunt_chance(writer, 50)) {
        raft_hunt_step(writer, "partition one-way n%u:all", find_node(term, OLD));
    } else {
        raft_hunt_heal(writer);
    }

    if (walk->may_delay) {
        raft_hunt_step(writer, "release *>*");
    }
    raft_hunt_wait_hops(walk);
    if (term->loss == HELD_REPLIES && term->has_lingered) {
        note_situation(term, RAFT_HUNT_OLD_REPLIES);
    }

    raft_hunt_heal(writer);
    if (walk->may_crash) {
        raft_hunt_step(writer, "start all");
    }
    wait_briefly(term);
}

/* -- the story --------------------------------------------------------------------------------- */

static void write_term(struct raft_hunt_walk *walk)
{
    struct story_writer *writer = walk->writer;
    struct term term = {.walk = walk, .writer = writer};
    term.readers = pick_readers(&term);
    writer->scene = (struct raft_hunt_scene){.goals_count = 0};

    /* This does nothing if the last successor still leads. */
    raft_hunt_step(writer, "elect n%u voters=!leader?", find_node(&term, OLD));
    raft_hunt_require(writer);
    raft_hunt_heal(writer);

    /* Without this write, the faults may meet a leader that has not committed an entry yet. */
    term.has_value = raft_hunt_chance(writer, 50);
    if (term.has_value) {
        raft_hunt_step(writer, "ask n%u write key=%u", find_node(&term, OLD), walk->key);
        raft_hunt_run_beats(writer, 1);
    }

    for (uint32_t left = raft_hunt_below(writer, 3); left > 0; left--) {
        write_handicap(&term);
    }
    for (uint32_t left = raft_hunt_below(writer, 3); left > 0; left--) {
        write_entries(&term);
    }

    write_last_requests(&term);
    write_loss(&term);
    write_last_moments(&term);

    write_succession(&term);
    write_checks(&term);

    bool can_kill = raft_hunt_allows(writer, RAFT_SIM_FAULT_CRASH) || writer->plan->cuts_power;
    if (raft_hunt_chance(writer, term.has_stale_tail ? 60 : 10) && can_kill) {
        write_bare_majority(&term);
    } else {
        write_return(&term);
    }
    raft_hunt_promote_focus(writer);
}

void raft_hunt_terms(struct story_writer *writer)
{
    /* Each term has its own key, because a short history is quick to check. */
    static const unsigned keys[] = {1, 2, 4, 5, 6, 7, 8, 9};
    const struct raft_hunt_plan *given = writer->plan;
    const struct raft_hunt_plan plan = raft_hunt_choose_kind_of_crashes(writer);
    struct raft_hunt_walk walk = {.writer = writer, .hop_ms = 1};
    writer->plan = &plan;

    raft_hunt_shuffle(writer);
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        walk.key = keys[i];
        raft_hunt_choose_faults(&walk); /* Each term ends its own crashes and holds. */
        write_term(&walk);
    }

    raft_hunt_step(writer, "verify all");
    writer->plan = given;
}
