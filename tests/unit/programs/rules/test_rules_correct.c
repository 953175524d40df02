/* SPDX-License-Identifier: MIT
 *
 * A correct program breaks no rule, whatever happens to it. The programs here are our own nodes in
 * simulated worlds: their messages become JSON lines, which are printed late and in another order.
 *
 *   SEED=17 test_rules_correct               runs one world and prints its messages
 *   SEEDS=5000 FIRST=1 test_rules_correct    runs that many
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/hash.h"
#include "base/random.h"
#include "raft/config.h"
#include "raft/known.h"
#include "rules/facts.h"
#include "sim/sim.h"

constexpr int NODES_MAX = 5;
constexpr int LINES_MAX = 4096;
constexpr int MS = 1000;
constexpr int SEEDS = 8;
constexpr int SECONDS = 8;

/* A line that a program will print. */
struct line {
    raft_time due;
    char *text;
};

/* How the programs write their messages, and what follows from that. */
struct dialect {
    const char *renamed; /* a name that they spell differently */
    uint32_t unread;
    uint32_t never; /* known of a leader */
    uint32_t lost;  /* by a leader */
    int shift;      /* of all indexes */
    bool is_nested;
    const char *omitted; /* fields that begin like this are left out if they are 0, false or [] */
};

struct program {
    struct world *world;
    raft_id id;
    struct raft_node *node; /* to which the observer belongs */
    struct raft_facts *facts;
    struct raft_node_observer observer; /* of the node */
    struct raft_node_observer seen;     /* of the facts */
    struct raft_program_promise promised;
    uint32_t count;
    struct line lines[LINES_MAX];
    uint64_t applied;
};

struct world {
    struct raft_sim *sim;
    struct raft_random random;
    uint32_t nodes;
    raft_time late_max;
    bool tell;
    uint32_t read;
    struct program programs[NODES_MAX + 1]; /* by id */
    char broken[512];
    const struct dialect *dialect;
    struct raft_program_names names;
    uint32_t unread;    /* fields that were reported */
    uint32_t snapshots; /* messages */
    uint32_t known;     /* fields that a leader has had at some time .. */
    uint32_t lost;      /* .. and has lacked at some time */
};

/* -- the node's messages as lines ---------------------------------------------------------------*/

static int write_entries(char *text, size_t room, const struct raft_append *append)
{
    int end = snprintf(text, room, "[");
    for (uint32_t i = 0; i < append->count; i++) {
        const struct raft_entry *entry = &append->entries[i];
        end += snprintf(
            text + end, room - (size_t)end, "%s{\"term\":%d,\"op\":\"%llx\"}", i == 0 ? "" : ",",
            (int)entry->term,
            (unsigned long long)raft_hash_bytes(RAFT_HASH_SEED, entry->data, entry->bytes));
    }
    return end + snprintf(text + end, room - (size_t)end, "]");
}

static int write_fields(char *text, size_t room, const struct raft_message *message, int shift)
{
    int end = 0;
    switch (message->type) {
    case RAFT_MESSAGE_VOTE:
        return snprintf(text, room,
                        "\"type\":\"request_vote\",\"pre_vote\":%s,\"last_log_index\":%d,"
                        "\"last_log_term\":%d",
                        message->vote.pre ? "true" : "false", (int)message->vote.last_index + shift,
                        (int)message->vote.last_term);
    case RAFT_MESSAGE_VOTE_REPLY:
        return snprintf(text, room, "\"type\":\"request_vote_res\",\"vote_granted\":%s",
                        message->vote_reply.granted ? "true" : "false");
    case RAFT_MESSAGE_APPEND:
        end = snprintf(text, room,
                       "\"type\":\"append_entries\",\"prev_log_index\":%d,\"prev_log_term\":%d,"
                       "\"leader_commit\":%d,\"entries\":",
                       (int)message->append.prev_index + shift, (int)message->append.prev_term,
                       (int)message->append.commit + shift);
        return end + write_entries(text + end, room - (size_t)end, &message->append);
    case RAFT_MESSAGE_APPEND_REPLY:
        return snprintf(
            text, room, "\"type\":\"append_entries_res\",\"success\":%s,\"match_index\":%d",
            message->append_reply.ok ? "true" : "false", (int)message->append_reply.index + shift);
    case RAFT_MESSAGE_SNAPSHOT:
        return snprintf(text, room,
                        "\"type\":\"install_snapshot\",\"last_included_index\":%d,"
                        "\"last_included_term\":%d",
                        (int)message->snapshot.index + shift, (int)message->snapshot.term);
    case RAFT_MESSAGE_TIMEOUT_NOW:
    case RAFT_MESSAGE_READ:
    case RAFT_MESSAGE_READ_REPLY:
        break;
    }
    return snprintf(text, room, "\"type\":\"%s\"", raft_message_type_name(message->type));
}

static void omit_empty(char *text, const char *start)
{
    for (char *at = text; start != nullptr && (at = strstr(at, start)) != nullptr; at++) {
        const char *value = strchr(at, ':') + 1;
        size_t bytes = strcspn(value, ",}");
        if (*value == '0' || *value == 'f' || strncmp(value, "[]", 2) == 0) {
            memset(at, ' ', (size_t)(value - at) + bytes);
        }
    }
}

static char *write_line(const struct world *world, const struct raft_message *message)
{
    static char text[1 << 18];
    const struct dialect *dialect = world->dialect;
    bool is_reply =
        message->type == RAFT_MESSAGE_VOTE_REPLY || message->type == RAFT_MESSAGE_APPEND_REPLY;
    int end = snprintf(text, sizeof text, "{\"src\":\"n%u\",\"dest\":\"n%u\",\"body\":{",
                       message->from, message->to);
    char *fields = text + end;
    end += write_fields(fields, sizeof text - (size_t)end, message, dialect->shift);
    char *rest = strchr(fields, ',');
    if (dialect->is_nested && rest != nullptr) {
        memmove(rest + 8, rest, strlen(rest) + 1);
        static const char nested[] = {',', '"', 'a', 'r', 'g', 's', '"', ':', '{'};
        memcpy(rest, nested, sizeof nested);
        end += 8;
    }
    end += snprintf(text + end, sizeof text - (size_t)end, ",\"term\":%d%s,\"%s\":%lld}}",
                    (int)message->term, dialect->is_nested && rest != nullptr ? "}" : "",
                    is_reply ? "in_reply_to" : "msg_id", (long long)(message->id & INT64_MAX));
    omit_empty(text, dialect->omitted);
    for (char *at = text;
         dialect->renamed != nullptr && (at = strstr(at, dialect->renamed)) != nullptr;) {
        memset(at + 1, 'X', strspn(dialect->renamed + 1, "abcdefghijklmnopqrstuvwxyz_"));
    }
    char *copy = malloc((size_t)end + 1);
    assert_non_null(copy);
    memcpy(copy, text, (size_t)end + 1);
    return copy;
}

/* -- the facts ----------------------------------------------------------------------------------*/

static void read_line(struct program *program, const char *text, bool is_sent)
{
    struct raft_program_names *names = &program->world->names;
    struct raft_program_lesson lesson;
    struct raft_program_message message;
    char why[256];
    raft_time now = raft_sim_now(program->world->sim);
    if (program->world->tell) {
        printf("%8.3f n%u %s %s\n", (double)now / MS, program->id, is_sent ? "->" : "<-", text);
    }
    assert_int_equal(raft_program_read(text, strlen(text), names, &message, why, sizeof why),
                     RAFT_OK);
    raft_facts_study(program->facts, names, &message, &lesson);
    /* After many elections without a winner no append has been seen. */
    program->world->unread |=
        lesson.unread & (lesson.hides_leader ? ~RAFT_PROGRAM_BIT(APPEND_ENTRIES) : ~0U);
    program->world->snapshots += message.meaning.type == RAFT_MESSAGE_SNAPSHOT;
    if (is_sent) {
        raft_facts_sent(program->facts, &message, now);
    } else {
        raft_facts_received(program->facts, &message, now);
    }
    struct raft_node_status status;
    raft_facts_status(program->facts, &status);
    program->world->known |= status.core.role == RAFT_ROLE_LEADER ? ~status.unknown : 0;
    program->world->lost |= status.core.role == RAFT_ROLE_LEADER ? status.unknown : 0;
    raft_program_message_finish(&message);
    program->world->read++;
}

/* Reads what the program has printed by now, in the order of printing. */
static void read_lines(struct program *program, raft_time until)
{
    while (program->count > 0) {
        uint32_t first = 0;
        for (uint32_t i = 1; i < program->count; i++) {
            if (program->lines[i].due < program->lines[first].due) {
                first = i;
            }
        }
        if (program->lines[first].due > until) {
            return;
        }
        char *text = program->lines[first].text;
        program->lines[first] = program->lines[--program->count];
        read_line(program, text, true);
        free(text);
    }
}

static void note_message(void *context, bool outgoing, const struct raft_message *message)
{
    struct program *program = context;
    struct world *world = program->world;
    raft_time now = raft_sim_now(world->sim);
    char *text = write_line(world, message);
    if (outgoing) {
        assert_true(program->count < LINES_MAX);
        program->lines[program->count++] =
            (struct line){now + raft_random_below(&world->random, world->late_max + 1), text};
        return;
    }
    read_lines(program, now);
    read_line(program, text, false);
    free(text);
}

static void note_promise(void *context, raft_term term, raft_id vote, raft_index acked)
{
    struct program *program = context;
    program->promised = (struct raft_program_promise){term, vote, acked};
}

static void note_applied(void *context, const struct raft_entry *entry, uint64_t digest)
{
    struct program *program = context;
    (void)digest;
    program->applied = entry->index;
}

static void note_broken(void *context, const struct raft_program_verdict *verdict, const char *text)
{
    struct world *world = context;
    if (world->broken[0] == '\0') {
        (void)snprintf(world->broken, sizeof world->broken, "rule %d: %s", (int)verdict->rule,
                       text);
    }
}

static void make_facts(struct program *program)
{
    struct raft_facts_options options = {.self = program->id,
                                         .election_timeout = 100 * MS,
                                         .observer = &program->seen,
                                         .broken = note_broken,
                                         .context = program->world};
    program->seen = (struct raft_node_observer){
        .context = program, .promise = note_promise, .applied = note_applied};
    raft_config_voters(&options.config, program->world->nodes);
    program->facts = raft_facts_create(&options);
}

/* -- the world ----------------------------------------------------------------------------------*/

static void start(struct program *program)
{
    struct world *world = program->world;
    if (raft_random_below(&world->random, 2) == 0) {
        raft_facts_destroy(&program->facts); /* The adapter was restarted too. */
        make_facts(program);
    }
    raft_facts_restart(program->facts, &program->promised, raft_sim_now(world->sim));
    raft_sim_start(world->sim, program->id);
    program->observer = (struct raft_node_observer){.context = program, .message = note_message};
    raft_node_observe(raft_sim_node(world->sim, program->id), &program->observer);
}

static void crash(struct program *program)
{
    struct world *world = program->world;
    raft_sim_crash(world->sim, program->id, 0);
    read_lines(program, raft_sim_now(world->sim)); /* The others were never printed. */
    while (program->count > 0) {
        free(program->lines[--program->count].text);
    }
}

static void disturb(struct world *world)
{
    struct raft_random *random = &world->random;
    struct program *program = &world->programs[1 + raft_random_below(random, world->nodes)];
    bool is_up = raft_sim_node(world->sim, program->id) != nullptr;
    switch (raft_random_below(random, 8)) {
    case 0:
        raft_sim_partition(world->sim, raft_random_below(random, UINT64_C(1) << world->nodes));
        break;
    case 1:
        raft_sim_partition(world->sim, 0);
        break;
    case 2:
        if (is_up) {
            crash(program);
        }
        break;
    case 3:
    case 4:
        if (!is_up) {
            start(program);
        }
        break;
    default:
        if (raft_sim_leader(world->sim) != 0) {
            raft_sim_propose(world->sim, raft_sim_leader(world->sim), "x");
        }
    }
}

static void run_world(uint64_t seed, bool tell, const struct dialect *dialect, struct world *world)
{
    struct raft_sim_options options;
    static const struct dialect paper;
    raft_time seconds = dialect != nullptr ? SECONDS / 4 : SECONDS;
    memset(world, 0, sizeof *world);
    raft_random_seed(&world->random, seed);
    world->tell = tell;
    world->dialect = dialect != nullptr ? dialect : &paper;
    world->nodes = raft_random_below(&world->random, 2) == 0 ? 3 : 5;
    world->late_max = raft_random_below(&world->random, 2) == 0 ? 0 : 8 * MS;
    raft_sim_options_init(&options, world->nodes, seed);
    options.heartbeat_interval = 30 * MS;
    options.pre_vote = raft_random_below(&world->random, 2) == 0;
    options.check_quorum = raft_random_below(&world->random, 2) == 0;
    options.delay_min = 9 * MS; /* No message arrives before it is printed. */
    options.delay_max = 9 * MS + raft_random_below(&world->random, 40 * MS);
    options.loss_permille = (uint32_t)raft_random_below(&world->random, 200);
    options.duplicate_permille = (uint32_t)raft_random_below(&world->random, 200);
    options.far_permille = (uint32_t)raft_random_below(&world->random, 100);
    options.stale_permille = (uint32_t)raft_random_below(&world->random, 50);
    if (seed % 2 == 0) {
        options.snapshot_every = 4;
        options.snapshot_trailing = 1;
    }
    world->sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= world->nodes; id++) {
        world->programs[id] = (struct program){.world = world, .id = id};
        make_facts(&world->programs[id]);
        start(&world->programs[id]);
    }
    while (raft_sim_now(world->sim) < seconds * 1000 * MS && world->broken[0] == '\0') {
        raft_sim_run(world->sim,
                     raft_sim_now(world->sim) + raft_random_below(&world->random, 60 * MS));
        disturb(world);
    }
    for (raft_id id = 1; id <= world->nodes; id++) {
        if (raft_sim_node(world->sim, id) != nullptr) {
            crash(&world->programs[id]);
        }
        raft_facts_destroy(&world->programs[id].facts);
    }
    if (raft_sim_failure(world->sim) != nullptr) {
        fail_msg("seed %llu: %s", (unsigned long long)seed, raft_sim_failure(world->sim));
    }
    raft_sim_destroy(&world->sim);
}

static uint64_t read_option(const char *name, uint64_t fallback)
{
    const char *text = getenv(name);
    return text == nullptr ? fallback : strtoull(text, nullptr, 10);
}

static void correct_programs_break_no_rule(void **state)
{
    (void)state;
    static struct world world;
    uint64_t only = read_option("SEED", 0);
    uint64_t first = only != 0 ? only : read_option("FIRST", 1);
    uint64_t count = only != 0 ? 1 : read_option("SEEDS", SEEDS);
    uint64_t applied = 0;
    uint64_t snapshots = 0;
    for (uint64_t seed = first; seed < first + count; seed++) {
        run_world(seed, only != 0, nullptr, &world);
        if (world.broken[0] != '\0') {
            fail_msg("seed %llu: %s", (unsigned long long)seed, world.broken);
        }
        assert_int_equal(world.unread, 0);
        snapshots += world.snapshots;
        applied += world.programs[1].applied;
    }
    assert_true(only != 0 || (applied > count && snapshots > 0)); /* The worlds did something. */
}

/* Each name in turn says nothing. It is learnt, or it is reported and what depends on it is
 * unknown. No rule is broken. */
static void unread_names_accuse_no_program(void **state)
{
    (void)state;
#define BIT RAFT_PROGRAM_BIT
    enum { LOG = RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT | RAFT_KNOWN_MATCH };
    static const struct dialect rows[] = {
        {.renamed = "\"term\"", BIT(TERM) | BIT(ENTRY_TERM), RAFT_KNOWN_ALL},
        {.renamed = "\"request_vote", BIT(REQUEST_VOTE), .lost = RAFT_KNOWN_VOTE},
        {.renamed = "\"request_vote_res"},
        {.renamed = "\"pre_vote"},
        {.renamed = "\"vote_granted", BIT(VOTE_GRANTED), .lost = RAFT_KNOWN_VOTE},
        {.renamed = "\"last_log_index", BIT(LAST_LOG_INDEX)},
        {.renamed = "\"last_log_term", BIT(LAST_LOG_TERM)},
        {.renamed = "\"append_entries"},
        {.renamed = "\"append_entries_res"},
        {.renamed = "\"prev_log_index", BIT(PREV_LOG_INDEX), LOG},
        {.renamed = "\"prev_log_term", BIT(PREV_LOG_TERM), LOG},
        {.renamed = "\"entries"},
        {.renamed = "\"op"},
        {.renamed = "\"leader_commit", BIT(LEADER_COMMIT), RAFT_KNOWN_COMMIT},
        {.renamed = "\"success", BIT(SUCCESS), .lost = RAFT_KNOWN_MATCH},
        {.renamed = "\"match_index"},
        {.renamed = "\"install_snapshot"},
        {.renamed = "\"last_included_index", BIT(LAST_INCLUDED_INDEX)},
        {.renamed = "\"last_included_term", BIT(LAST_INCLUDED_TERM)},
        {.shift = -1},
        {.is_nested = true},
    };
    static struct world world;
    uint64_t first = read_option("FIRST", 1);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct dialect *row = &rows[i];
        for (uint64_t seed = first; seed < first + read_option("SEEDS", 1); seed++) {
            run_world(seed, false, row, &world);
            bool is_shown = row->unread != 0 || (world.known & LOG) == LOG;
            if (world.broken[0] != '\0' || (seed == 1 && (world.unread & ~row->unread) != 0) ||
                (seed == 1 && (!is_shown || (world.known & row->never) != 0 ||
                               (world.lost & row->lost) != row->lost)) ||
                (seed == 1 && row->unread < BIT(LAST_INCLUDED_INDEX) &&
                 world.unread != row->unread)) {
                fail_msg("row %zu, seed %llu: unread %x, known %x, lost %x. %s", i,
                         (unsigned long long)seed, world.unread, world.known, world.lost,
                         world.broken);
            }
        }
    }
}

/* As Go does with omitempty: a field is read in most messages, but not in all. */
static void omitted_values_accuse_no_program(void **state)
{
    (void)state;
    static const char *const starts[] = {
        ",\"",        ",\"prev_log_index", ",\"prev_log_term", ",\"last_log",   ",\"entries",
        ",\"success", ",\"leader_commit",  ",\"vote_granted",  ",\"match_index"};
    static struct world world;
    uint64_t first = read_option("FIRST", 1);
    for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
        for (uint64_t seed = first; seed < first + read_option("SEEDS", 2); seed++) {
            const struct dialect dialect = {.omitted = starts[i], .shift = seed % 2 == 0 ? -1 : 0};
            run_world(seed, false, &dialect, &world);
            if (world.broken[0] != '\0') {
                fail_msg("%s, seed %llu: %s", starts[i], (unsigned long long)seed, world.broken);
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(correct_programs_break_no_rule),
                                       cmocka_unit_test(unread_names_accuse_no_program),
                                       cmocka_unit_test(omitted_values_accuse_no_program)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
