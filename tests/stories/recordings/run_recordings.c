/* SPDX-License-Identifier: MIT
 *
 * Records simulated runs, and checks what the recording says.
 *
 *   run_recordings seeds FIRST COUNT   for each a run of the simulator, and a story of random
 *                                      commands: kills, pauses, freezes and cuts at the same time
 *   run_recordings seed NUMBER         one seed; it need not show every kind of sentence
 *   run_recordings story FILE [TEXT]   a story; its sentences must equal the file TEXT, which
 *                                      UPDATE=1 writes
 *
 * After each step the recording must know the true role, term, vote, log and commit index of each
 * node. Then the data of each sentence is compared with the state that is shown beside it.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "record/report.h"
#include "sim/internal.h"
#include "simulate/record_sim.h"
#include "stories/recordings/check_sentence.h"
#include "stories/recordings/steps.h"
#include "story/story.h"

enum {
    TEXT_BYTES = 1 << 20,
    STEPS = 10000,
    STEPS_AT_ONCE = 50, /* of a seed between two looks at the table, which take time */
    COMMANDS = 40,
    ENTRIES_COMPARED = 12,
    STEPS_COMPARED = 100,
    RECORDINGS_COMPARED = 3
};

static bool report(const struct raft_player *player, raft_id id, const char *what, uint64_t told,
                   uint64_t is)
{
    fprintf(stderr, "[%.3f] n%" PRIu32 ": the recording has %s %" PRIu64 ", the node %" PRIu64 "\n",
            (double)raft_player_time(player) / 1000, id, what, told, is);
    return false;
}

/* Compares a node with what its checkers know. */
static bool compare_node(const struct raft_player *player, const struct raft_scene_node *told,
                         const struct raft_sim_process *process)
{
    struct raft_node_status is;
    const struct raft_chain *chain = &process->facts->chain;
    raft_node_status(process->node, &is);
    enum raft_scene_role role = RAFT_SCENE_FOLLOWER;
    if (is.core.role == RAFT_ROLE_LEADER) {
        role = RAFT_SCENE_LEADER;
    } else if (is.core.role == RAFT_ROLE_CANDIDATE) {
        role = RAFT_SCENE_CANDIDATE;
    }
    if (process->paused) {
        role = RAFT_SCENE_PAUSED;
    }
    bool is_same = true;
    if (told->role != role) {
        is_same = report(player, told->id, "role", told->role, role);
    }
    bool is_pre = is.core.substate == RAFT_SUBSTATE_PRE_VOTE;
    if (role == RAFT_SCENE_CANDIDATE && (is_pre || is.core.substate == RAFT_SUBSTATE_VOTING) &&
        told->is_pre != is_pre) {
        is_same = report(player, told->id, "pre-vote", told->is_pre, is_pre);
    }
    if (told->term != is.core.term) {
        is_same = report(player, told->id, "term", told->term, is.core.term);
    }
    if (told->vote != is.core.vote) {
        is_same = report(player, told->id, "vote", told->vote, is.core.vote);
    }
    if (told->commit != is.core.commit) {
        is_same = report(player, told->id, "commit", told->commit, is.core.commit);
    }
    if (told->log.last != chain->count) {
        is_same = report(player, told->id, "last entry", told->log.last, chain->count);
    }
    raft_index first = chain->count > ENTRIES_COMPARED ? chain->count - ENTRIES_COMPARED : 1;
    for (raft_index i = first; i <= chain->count && is_same; i++) {
        raft_term term = raft_terms_at(&told->log, i);
        if (term != 0 && term != chain->entries[i - 1].term) {
            is_same =
                report(player, told->id, "an entry of term", term, chain->entries[i - 1].term);
        }
    }
    return is_same;
}

static bool compare(struct raft_player *player, const struct raft_recording *recording)
{
    const struct raft_sim *world = raft_player_world(player);
    const struct raft_scene *scene = raft_recording_present(recording);
    bool is_same = true;
    for (uint32_t i = 0; world != nullptr && i < scene->count; i++) {
        const struct raft_scene_node *told = &scene->nodes[i];
        const struct raft_sim_process *process = &world->processes[told->id - 1];
        const struct raft_scene_node *first = &scene->nodes[0];
        if (told->side != first->side &&
            !raft_faults_is_cut(&world->faults, world->now, first->id, told->id)) {
            is_same = report(player, told->id, "side", told->side, first->side);
        } else if (told->id > world->options.nodes) {
            is_same = report(player, told->id, "an id above", told->id, world->options.nodes);
        } else if (told->is_frozen != raft_sim_is_frozen(world, told->id)) {
            is_same = report(player, told->id, "frozen", told->is_frozen, !told->is_frozen);
        } else if (process->node != nullptr) {
            is_same &= compare_node(player, told, process);
        } else if (told->role != RAFT_SCENE_DOWN) {
            is_same = report(player, told->id, "role", told->role, RAFT_SCENE_DOWN);
        }
    }
    return is_same;
}

static void write_steps(const struct raft_recording *recording, char *text)
{
    size_t used = strlen(text);
    const char *say;
    const char *why;
    size_t count = raft_recording_steps(recording);
    for (size_t i = 0; i < count && i < STEPS_COMPARED && used < TEXT_BYTES; i++) {
        read_step(recording, i, &say, &why);
        used += (size_t)snprintf(text + used, TEXT_BYTES - used, "%zu. %s\n", i + 1, say);
        if (why != nullptr && used < TEXT_BYTES) {
            used += (size_t)snprintf(text + used, TEXT_BYTES - used, "   %s\n", why);
        }
    }
    if (count > STEPS_COMPARED && used < TEXT_BYTES) {
        (void)snprintf(text + used, TEXT_BYTES - used, ".. %zu steps\n", count);
    }
}

static struct record_sim sim;
static bool is_true; /* every step so far */

static void watch(const struct raft_recording *recording, const struct raft_describe *tell)
{
    bool is_same_world = raft_player_clusters(sim.player) == sim.cluster;
    is_true &=
        check_sentence(recording, tell, is_same_world ? raft_player_world(sim.player) : nullptr);
}

/* Plays to the end; writes the steps. Returns whether all of it was right. */
static bool record(struct raft_player *player, bool is_random, char *text)
{
    uint64_t steps_max = STEPS;
    struct raft_view *view = calloc(1, sizeof *view);
    uint64_t life;
    uint64_t end = raft_player_end(player);
    bool is_right = view != nullptr;
    is_true = true;
    (void)raft_player_go(player, 0);
    record_sim_begin(&sim, player);
    while (is_right && (raft_player_position(player) < end || raft_player_is_trial(player)) &&
           steps_max-- > 0 && raft_player_next(player)) {
        if (!is_random || raft_player_position(player) % STEPS_AT_ONCE == 0) {
            raft_view_read(raft_player_table(player, &life), view);
        }
        record_sim_step(&sim, view);
        sim.recording->watch = watch;
        is_right = compare(player, sim.recording) && is_true;
    }
    record_sim_end(&sim);
    is_right &= is_true;
    for (uint32_t i = 0; i < sim.count && i < RECORDINGS_COMPARED; i++) {
        write_steps(sim.recordings[i], text);
    }
    struct raft_json *json = record_sim_json(&sim, "test", RECORDING_BYTES);
    char *page = raft_json_text(json);
    if (strlen(page) > 1000000) {
        fprintf(stderr, "the recording has %zu bytes\n", strlen(page));
        is_right = false;
    }
    free(page);
    raft_json_free(&json);
    record_sim_free(&sim);
    free(view);
    return is_right;
}

/* -- files --------------------------------------------------------------------------------------*/

static char *read_file(const char *path)
{
    char *text = calloc(1, TEXT_BYTES);
    FILE *file = fopen(path, "re");
    if (file != nullptr && text != nullptr) {
        size_t bytes = fread(text, 1, TEXT_BYTES - 1, file);
        text[bytes] = '\0';
        fclose(file);
    }
    return text;
}

static bool run_story(const char *path, const char *expected_path)
{
    char message[512];
    char *story = read_file(path);
    char *text = calloc(1, TEXT_BYTES);
    struct raft_player *player = raft_player_open(story, message, sizeof message);
    bool is_right = player != nullptr && record(player, false, text);
    raft_player_close(&player);
    if (expected_path != nullptr && getenv("UPDATE") != nullptr) {
        FILE *file = fopen(expected_path, "we");
        is_right = file != nullptr && fputs(text, file) >= 0 && fclose(file) == 0 && is_right;
    } else if (expected_path != nullptr) {
        char *expected = read_file(expected_path);
        if (strcmp(text, expected) != 0) {
            fprintf(stderr, "%s has other sentences (UPDATE=1 writes them):\n%s", expected_path,
                    text);
            is_right = false;
        }
        free(expected);
    }
    if (!is_right) {
        fprintf(stderr, "%s failed\n", path);
    }
    free(text);
    free(story);
    return is_right;
}

/* Adds a command that is allowed now. states: of each node 0, or the command that ends its fault.
 */
static void add_command(struct raft_random *random, const char **states, unsigned nodes,
                        char *story)
{
    static const char *const faults[][2] = {
        {"kill", "restart"}, {"pause", "resume"}, {"freeze", "thaw"}};
    unsigned id = 1 + (unsigned)raft_random_below(random, nodes);
    uint64_t choice = raft_random_below(random, 12);
    if (states[id] != nullptr) {
        raft_text_append(story, TEXT_BYTES, "%s n%u\n", states[id], id);
        states[id] = nullptr;
    } else if (choice < 3) {
        raft_text_append(story, TEXT_BYTES, "%s n%u\n", faults[choice][0], id);
        states[id] = faults[choice][1];
    } else if (choice < 6) {
        raft_text_append(story, TEXT_BYTES, "heal\npartition n%u", id);
        for (unsigned i = 1; i < nodes; i++) { /* One or two nodes are cut off. */
            raft_text_append(story, TEXT_BYTES, i == 1 + choice % 2 ? " | n%u" : ",n%u",
                             (id + i - 1) % nodes + 1);
        }
        raft_text_append(story, TEXT_BYTES, "\n");
    } else if (choice < 8) {
        raft_text_append(story, TEXT_BYTES, choice == 6 ? "heal\n" : "campaign n%u\n", id);
    }
    for (unsigned i = 1; i <= nodes; i++) {
        if (states[i] == nullptr) {
            raft_text_append(story, TEXT_BYTES, "propose n%u v\n", i);
        }
    }
    raft_text_append(story, TEXT_BYTES, "run for %ums\n", 1U << raft_random_below(random, 9));
}

static bool run_random(const char *story)
{
    char message[512] = "";
    char *text = calloc(1, TEXT_BYTES);
    struct raft_player *player = raft_player_open(story, message, sizeof message);
    bool is_right = player != nullptr && message[0] == '\0' && record(player, true, text);
    raft_player_close(&player);
    if (!is_right) {
        fprintf(stderr, "%sfailed: %s\n", story, message);
    }
    free(text);
    return is_right;
}

static bool run_seed(uint64_t seed)
{
    static char story[TEXT_BYTES];
    const char *states[6] = {nullptr};
    struct raft_random random;
    unsigned nodes = 3 + (unsigned)(seed % 3);
    (void)snprintf(story, sizeof story,
                   "seed %" PRIu64 " nodes=%u time=20000ms churn=%u faults=all\n", seed, nodes,
                   (unsigned)(seed % 2));
    bool is_right = run_random(story);
    raft_random_seed(&random, seed);
    (void)snprintf(story, sizeof story,
                   "nodes %u seed=%" PRIu64 " prevote=%s snapshot=8 trailing=2\nstart all\n", nodes,
                   seed, seed % 4 != 0 ? "on" : "off");
    for (int i = 0; i < COMMANDS; i++) {
        add_command(&random, states, nodes, story);
    }
    return run_random(story) && is_right;
}

int main(int argc, char **argv)
{
    bool is_right = argc > 2;
    if (argc > 2 && strcmp(argv[1], "seed") == 0) {
        return run_seed(strtoull(argv[2], nullptr, 10)) ? 0 : 1;
    }
    if (argc > 3 && strcmp(argv[1], "seeds") == 0) {
        uint64_t first = strtoull(argv[2], nullptr, 10);
        uint64_t count = strtoull(argv[3], nullptr, 10);
        for (uint64_t i = 0; i < count; i++) {
            is_right &= run_seed(first + i);
        }
        return is_right && check_sentence_saw_all() ? 0 : 1;
    }
    return is_right && run_story(argv[2], argv[3]) ? 0 : 1;
}
