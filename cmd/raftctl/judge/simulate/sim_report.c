/* SPDX-License-Identifier: MIT
 *
 * Prints the result of one trial or of a range of seeds, as text or JSON.
 */
#include "simulate/sim_report.h"

#include <inttypes.h>
#include <string.h>

#include "base/hash.h"
#include "base/quote.h"
#include "base/text.h"

/* Scripts read the first and the last word of a result, so this stands between them. */
#define SUBJECT "with raftctl's own Raft"

static void print_failure(const struct raft_sim_trial *trial, const struct raft_sim_result *result,
                          const char *choices);
static struct raft_json *describe(const struct raft_sim_trial *trial,
                                  const struct raft_sim_result *result, const char *choices);
static void add_counts(struct raft_json *json, const struct raft_sim_counts *counts);

bool sim_parse_range(const char *text, uint64_t *first, uint64_t *last)
{
    return raft_text_digits(&text, first) && strncmp(text, "..", 2) == 0 &&
           raft_text_number(text + 2, last) && *first <= *last && *last - *first < UINT32_MAX;
}

int sim_report_exit(enum raft_sim_verdict verdict)
{
    static const int codes[] = {[RAFT_SIM_OK] = EXIT_DONE,
                                [RAFT_SIM_UNSAFE] = EXIT_VIOLATED,
                                [RAFT_SIM_NOT_LIVE] = EXIT_NOT_LIVE};
    return codes[verdict];
}

void sim_report_print(struct call *call, const struct raft_sim_trial *trial,
                      const struct raft_sim_result *result, double real_s, const char *choices)
{
    if (call->json) {
        struct raft_json *json = describe(trial, result, choices);
        raft_json_add_number(json, "seconds", real_s);
        print_object(json);
        return;
    }

    const struct raft_sim_counts *counts = &result->counts;
    const char *verdict =
        result->verdict == RAFT_SIM_OK ? "passed" : raft_sim_verdict_name(result->verdict);
    double virtual_s = (double)result->at / 1e6;
    printf("seed %" PRIu64 ": %s  %u node%s, %.1f s in %.2f s (%.0fx) " SUBJECT ", %" PRIu64
           " operation%s, %" PRIu64 " election%s, %" PRIu64 " crash%s, hash %016" PRIx64 "\n",
           trial->seed, verdict, (unsigned)trial->nodes, raft_plural(trial->nodes), virtual_s,
           real_s, virtual_s / real_s, counts->answered, raft_plural(counts->answered),
           counts->elections, raft_plural(counts->elections), counts->crashes,
           counts->crashes == 1 ? "" : "es", result->hash);

    if (call->verbose) {
        printf("  world:   %s\n", result->world);
    }

    if (result->verdict != RAFT_SIM_OK) {
        print_failure(trial, result, choices);
    }
}

void sim_sum_add(struct sim_sum *sum, const struct raft_sim_trial *trial,
                 const struct raft_sim_result *result)
{
    sum->seeds++;
    if (result->verdict == RAFT_SIM_OK) {
        sum->ok++;
    }
    if (result->verdict == RAFT_SIM_UNSAFE) {
        sum->unsafe++;
    }
    if (result->verdict == RAFT_SIM_NOT_LIVE) {
        sum->not_live++;
    }

    sum->virtual_s += (double)result->at / 1e6;
    sum->hash = raft_hash_u64(sum->hash, result->hash);
    sum->counts.steps += result->counts.steps;
    sum->counts.packets += result->counts.packets;
    sum->counts.elections += result->counts.elections;
    sum->counts.crashes += result->counts.crashes;
    sum->counts.answered += result->counts.answered;
    sum->counts.refused += result->counts.refused;
    sum->counts.unknown += result->counts.unknown;

    if (result->verdict != RAFT_SIM_OK) {
        raft_json_add(sum->failures, nullptr, describe(trial, result, nullptr));
    }
}

void sim_sum_print(struct call *call, const struct sim_sum *sum, uint64_t first, uint64_t last)
{
    if (call->json) {
        struct raft_json *json = new_object("raftctl.sim-sum/1", nullptr);
        sim_report_add_seed(json, "first", first);
        sim_report_add_seed(json, "last", last);
        raft_json_add_count(json, "seeds", sum->seeds);
        raft_json_add_count(json, "held", sum->ok);
        raft_json_add_count(json, "unsafe", sum->unsafe);
        raft_json_add_count(json, "not_live", sum->not_live);
        raft_json_add_number(json, "virtual_seconds", sum->virtual_s);
        raft_json_add_number(json, "seconds", sum->real_s);
        sim_report_add_hash(json, sum->hash);
        add_counts(json, &sum->counts);
        raft_json_add(json, "failures", sum->failures);
        print_object(json);
        return;
    }

    printf("seeds %" PRIu64 "..%" PRIu64 ": %" PRIu64 " passed, %" PRIu64 " unsafe, %" PRIu64
           " not live; %.2f simulated hours in %.1f s (%.0fx) " SUBJECT "\n",
           first, last, sum->ok, sum->unsafe, sum->not_live, sum->virtual_s / 3600, sum->real_s,
           sum->virtual_s / sum->real_s);
    printf("%" PRIu64 " operation%s answered, %" PRIu64 " election%s, %" PRIu64
           " crash%s, hash %016" PRIx64 "\n",
           sum->counts.answered, raft_plural(sum->counts.answered), sum->counts.elections,
           raft_plural(sum->counts.elections), sum->counts.crashes,
           sum->counts.crashes == 1 ? "" : "es", sum->hash);

    struct raft_json *failures = sum->failures; /* With --json, print_object() frees them. */
    raft_json_free(&failures);
}

/* Prints what has failed, and the commands that repeat it. choices: the file with the trial's
 * random choices, or nullptr. */
static void print_failure(const struct raft_sim_trial *trial, const struct raft_sim_result *result,
                          const char *choices)
{
    char command[1000];
    raft_sim_trial_command(trial, command, sizeof command);
    printf("  checker: %s\n  broken:  %s\n  after:   %.3f s\n", result->checker, result->sentence,
           (double)result->at / 1e6);

    if (trial->replay == nullptr) {
        printf("  replay:  %s\n", command);
    } else {
        raft_text_format(command, sizeof command, "raftctl sim --replay %s",
                         raft_quote_word(choices).text);
    }

    printf("  look:    %s --top --at %" PRIu64 "   (just before it)\n", command, result->events);
    if (choices != nullptr) {
        printf("  choices: raftctl sim --replay %s\n", raft_quote_word(choices).text);
    }
}

static struct raft_json *describe(const struct raft_sim_trial *trial,
                                  const struct raft_sim_result *result, const char *choices)
{
    char command[1000];
    struct raft_json *json = new_object("raftctl.sim/1", nullptr);
    bool is_ok = result->verdict == RAFT_SIM_OK;
    raft_sim_trial_command(trial, command, sizeof command);

    sim_report_add_seed(json, "seed", trial->seed);
    raft_json_add_count(json, "nodes", trial->nodes);
    raft_json_add_string(json, "verdict", raft_sim_verdict_name(result->verdict));
    raft_json_add_string(json, "checker", is_ok ? nullptr : result->checker);
    raft_json_add_string(json, "broken", is_ok ? nullptr : result->sentence);
    raft_json_add_number(json, "virtual_seconds", (double)result->at / 1e6);
    sim_report_add_hash(json, result->hash);
    add_counts(json, &result->counts);
    raft_json_add_string(json, "world", result->world);
    raft_json_add_string(json, "replay", trial->replay == nullptr ? command : nullptr);
    raft_json_add_string(json, "choices", choices);

    return json;
}

static void add_counts(struct raft_json *json, const struct raft_sim_counts *counts)
{
    raft_json_add_count(json, "events", counts->steps);
    raft_json_add_count(json, "packets", counts->packets);
    raft_json_add_count(json, "elections", counts->elections);
    raft_json_add_count(json, "crashes", counts->crashes);
    raft_json_add_count(json, "answered", counts->answered);
    raft_json_add_count(json, "refused", counts->refused);
    raft_json_add_count(json, "unknown", counts->unknown);
}

/* JSON integers end at 2^63 - 1 here; a larger seed becomes a string of digits. */
void sim_report_add_seed(struct raft_json *json, const char *key, uint64_t seed)
{
    char text[24];
    if (seed <= INT64_MAX) {
        raft_json_add_count(json, key, seed);
        return;
    }

    (void)snprintf(text, sizeof text, "%" PRIu64, seed);
    raft_json_add_string(json, key, text);
}

/* Not every reader of JSON keeps a number of 64 bits exact. */
void sim_report_add_hash(struct raft_json *json, uint64_t hash)
{
    char text[20];
    (void)snprintf(text, sizeof text, "%016" PRIx64, hash);
    raft_json_add_string(json, "hash", text);
}
