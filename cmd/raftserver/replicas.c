/* SPDX-License-Identifier: MIT
 *
 * Compares this node's digests with those of the other nodes (probe/states.h). The first node that
 * confirms a state writes the note of its applied index, and the others compare theirs with it.
 */
#include <unistd.h>

#include "base/text.h"
#include "notes/program.h"
#include "probe/states.h"
#include "probes.h"

static bool has_compared;  /* a digest was equal to that of another node */
static uint64_t digest_ms; /* These two are for the note (notes/probed.h). */
static raft_index compared;

/* Returns zeros if no note has a state of this index. */
static struct raft_probe_state read_first(raft_index applied)
{
    struct raft_note_state note;
    if (!raft_note_state_read(adapter.shm, (int64_t)applied, &note)) {
        return (struct raft_probe_state){.node = 0};
    }

    struct raft_probe_state state = {
        .node = note.node, .life = note.life, .applied = applied, .hash = (uint64_t)note.hash};
    raft_text_format(state.digest, sizeof state.digest, "%s", note.digest);
    return state;
}

static void write_first(const struct raft_probe_state *state)
{
    struct raft_note_state note = {.index = (int64_t)state->applied,
                                   .hash = (int64_t)state->hash,
                                   .node = state->node,
                                   .life = state->life};
    raft_text_format(note.digest, sizeof note.digest, "%s", state->digest);
    raft_note_state_write(adapter.shm, &note);
}

static void report_difference(const struct raft_probe_state *first,
                              const struct raft_probe_state *second)
{
    struct raft_probe_difference difference;
    raft_probe_describe_difference(first, second, &difference);

    const char *const lines[] = {difference.lines[0], difference.lines[1]};
    adapter_tell_proof(&(struct adapter_proof){.rule = RAFT_PROGRAM_RULE_SAME_STATE,
                                               .text = difference.text,
                                               .lines = lines,
                                               .lines_max = 2,
                                               .causes = RAFT_PROBE_STATE_CAUSES});
}

/* Each response repeats the comparison, so two nodes that write a note at once still meet. */
void replicas_compare(void)
{
    if (raft_recipe_has_digest(&probes.recipe)) {
        digest_ms = probes_find_read_time(RAFT_RECIPE_DIGEST);
    }
    compared = 0;

    struct raft_probe_state own;
    if (raft_spec_is_connected(probes.reading.spec) ||
        !raft_probe_read_state(&probes.reading, (uint64_t)getpid(), &own)) {
        return;
    }

    const struct raft_probe_state first = read_first(own.applied);
    if (first.applied != own.applied) {
        write_first(&own);
        return;
    }

    compared = own.applied;
    enum raft_probe_match match = raft_probe_match_states(&first, &own);
    if (match == RAFT_PROBE_DIFFERENT) {
        report_difference(&first, &own);
    } else if (match == RAFT_PROBE_EQUAL && !has_compared) {
        has_compared = true;
        probes_note_unchecked();
    }
}

const char *replicas_explain_limit(const char *without_digest)
{
    bool has_digest = raft_recipe_has_digest(&probes.recipe);
    if (!has_digest && probes.recipe.hash.source == RAFT_RECIPE_NONE) {
        return without_digest;
    }

    if (raft_spec_is_connected(probes.reading.spec)) {
        return "a remote node may be restored without being noticed";
    }
    return has_digest ? nullptr : "the nodes were not asked for their hashes; run raftctl check";
}

void replicas_add_to_note(struct raft_note_probed *note)
{
    note->digest_ms = digest_ms;
    note->compared = compared;
}

bool replicas_has_compared(void)
{
    return has_compared;
}
