/* SPDX-License-Identifier: MIT
 *
 * Replaces everything that a command of test_transcripts.c would use outside of its process: the
 * clock, the status table, the nodes, the supervisor and child processes. Each function prints what
 * the command wants, and takes its answer from the transcript.
 */
#ifndef TESTS_UNIT_TRANSCRIPT_MOCKS_H
#define TESTS_UNIT_TRANSCRIPT_MOCKS_H

#include <inttypes.h>
#include <poll.h>
#include <time.h>

#include "app/apps.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "checkout.h"
#include "children/exit_watcher.h"
#include "children/node_program.h"
#include "children/script_child.h"
#include "control/control.h"
#include "data/ask.h"
#include "data/bench_clients.h"
#include "project/recipes.h"
#include "review/period.h"
#include "spec/recipe.h"
#include "spec/running.h"
#include "spec/stored.h"
#include "supervisor/spawn.h"
#include "supervisor/supervisor.h"
#include "unit/cmd/raftctl/transcript_state.h"
#include "view/checks.h"

enum { MS = 1000000, WAKE_MS = 10 };

/* These are in test_transcripts.c. */
__attribute__((format(printf, 1, 2))) static void note(const char *format, ...);
static struct raft_json *take_answer(void);
static bool take_change(void);

/* There is no ledger, so the period of a script stays empty. */
void period_cover(struct period *, const struct call *, const char *)
{
}

void period_cover_script(struct period *, const struct call *)
{
}

/* -- time -------------------------------------------------------------------------------------- */

static uint64_t passed_ns = 1000 * (uint64_t)MS;

int clock_gettime(clockid_t id, struct timespec *time)
{
    const time_t noon = 1767355200; /* 2026-01-02 12:00 UTC */
    time->tv_sec = (time_t)(passed_ns / MS / 1000) + (id == CLOCK_REALTIME ? noon : 0);
    time->tv_nsec = (long)(passed_ns % (1000 * (uint64_t)MS));
    return 0;
}

/* If a change comes next in the transcript, it ends the sleep after WAKE_MS. */
bool raft_shm_bell_wait(const struct raft_shm *shm, uint32_t seen, uint64_t timeout_ns)
{
    (void)shm, (void)seen;
    note("~ sleeps up to %" PRIu64 " ms\n", timeout_ns / MS);
    bool has_changed = take_change();
    passed_ns += has_changed ? WAKE_MS * (uint64_t)MS : timeout_ns;
    return has_changed;
}

int poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    (void)fds, (void)count;
    if (timeout_ms > 0) {
        note("~ sleeps %d ms\n", timeout_ms);
        passed_ns += (uint64_t)timeout_ms * MS;
        (void)take_change();
    }
    return 0;
}

struct exit_watcher *exit_watcher_start(const struct raft_paths *paths)
{
    (void)paths;
    return nullptr;
}

/* -- the files of the cluster ------------------------------------------------------------------ */

void raft_paths_spec(const struct raft_paths *paths, char *path, size_t bytes)
{
    (void)paths;
    snprintf(path, bytes, "/dev/null"); /* It must exist. */
}

enum raft_error raft_spec_read(const char *path, struct raft_spec *spec, char *message,
                               size_t message_bytes)
{
    (void)path, (void)message, (void)message_bytes;
    memset(spec, 0, sizeof *spec);
    spec->program_real_time = true;
    for (; spec->nodes_count < world.view.nodes_count; spec->nodes_count++) {
        spec->nodes[spec->nodes_count].id = world.view.nodes[spec->nodes_count].id;
    }
    return RAFT_OK;
}

enum raft_error raft_stored_load(const struct raft_paths *, struct raft_spec *spec, char *message,
                                 size_t message_bytes)
{
    return raft_spec_read(nullptr, spec, message, message_bytes);
}

bool raft_stored_peek(const struct raft_paths *, struct raft_spec *spec)
{
    return raft_spec_read(nullptr, spec, nullptr, 0) == RAFT_OK;
}

enum raft_error raft_paths_read_key(const struct raft_paths *paths, struct raft_keys *keys,
                                    char *message, size_t message_bytes)
{
    (void)paths, (void)keys, (void)message, (void)message_bytes;
    return RAFT_OK;
}

bool raft_running_is_hidden(const struct raft_paths *paths)
{
    (void)paths;
    return world.is_hidden;
}

bool raft_running_is_connected(const struct raft_paths *paths)
{
    (void)paths;
    return !raft_view_can(&world.view, RAFT_CAN_CONTROL);
}

enum raft_error raft_shm_open(const char *path, bool writable, struct raft_shm **shm, char *message,
                              size_t message_bytes)
{
    (void)path, (void)writable;
    snprintf(message, message_bytes, "the reason");
    *shm = world.table == RAFT_OK ? world_shm : nullptr;
    return (enum raft_error)world.table;
}

void raft_view_read(const struct raft_shm *shm, struct raft_view *view)
{
    (void)shm;
    *view = world.view;
}

void raft_view_probe(const struct raft_paths *paths, struct raft_view *view)
{
    (void)paths;
    *view = world.view;
    view->is_probed = true;
}

void raft_live_result(const struct raft_live *live, enum raft_live_check check,
                      struct raft_live_result *result)
{
    (void)live;
    *result = (struct raft_live_result){.state = world.checks[check], .judged = 8 + check};
    if (result->state != RAFT_LIVE_OK) {
        snprintf(result->text, sizeof result->text, "finding %d%s", check,
                 result->state == RAFT_LIVE_BROKEN ? "\nits details" : "");
    }
}

/* -- other processes --------------------------------------------------------------------------- */

/* Prints a list with an item for each slot, without the items that are 0. */
static inline void note_by_slot(const char *key, const struct raft_json *list)
{
    note(" %s=", key);
    for (size_t i = 0; i < raft_json_count(list); i++) {
        const char *text = raft_json_text(raft_json_at(list, i));
        if (strcmp(text, "0") != 0 && strcmp(text, "\"0\"") != 0) {
            note("[%zu]%s", i, text);
        }
    }
}

/* An answer is ok unless it has "error". With "fails", no answer comes. */
enum raft_error raft_control_request(const char *path, const struct raft_json *request,
                                     uint32_t timeout_ms, struct raft_json **answer, char *message,
                                     size_t message_bytes)
{
    const char *key = nullptr;
    (void)timeout_ms, (void)message, (void)message_bytes;
    note("> %s", strrchr(path, '/') + 1);
    for (size_t i = 0; (key = raft_json_key(request, i)) != nullptr; i++) {
        if (strcmp(key, "rows") == 0 || strcmp(key, "members") == 0) {
            note_by_slot(key, raft_json_get(request, key));
        } else if (strcmp(key, "pid") != 0 && strcmp(key, "text") != 0) {
            note(" %s=%s", key, raft_json_text(raft_json_get(request, key)));
        }
    }
    note("\n");
    struct raft_json *json = take_answer();
    const char *failure = raft_json_string(json, "fails", nullptr);
    if (failure != nullptr) {
        if (strcmp(failure, "timeout") == 0) {
            return RAFT_TIMEOUT;
        }
        if (strcmp(failure, "closed") == 0) {
            return RAFT_CLOSED;
        }
        if (strcmp(failure, "forbidden") == 0) {
            return RAFT_PERMISSION;
        }
        return RAFT_NOT_FOUND;
    }
    raft_json_add_bool(json, "ok", raft_json_get(json, "error") == nullptr);
    *answer = json;
    return RAFT_OK;
}

enum raft_error raft_supervisor_spawn(const struct raft_paths *paths, const char *raftctl,
                                      const struct raft_supervisor_start *start, char *message,
                                      size_t message_bytes)
{
    (void)paths, (void)raftctl, (void)start;
    note("> a new supervisor\n");
    const char *failure = raft_json_string(take_answer(), "fails", "");
    snprintf(message, message_bytes, "%s", failure);
    if (failure[0] == '\0') {
        return RAFT_OK;
    }
    if (strcmp(failure, "busy") == 0) {
        return RAFT_BUSY;
    }
    return RAFT_IO;
}

static inline void note_words(char *const *argv)
{
    for (note(">"); *argv != nullptr; argv++) {
        note(" [%s]", *argv);
    }
    note("\n");
}

/* `lab` finds its exercises in the current folder, which is transcripts/. */
bool find_installed(const char *name, char *path, size_t bytes)
{
    if (!raft_text_starts_with(name, RAFT_RECIPE_BUNDLED)) {
        return snprintf(path, bytes, ".") > 0;
    }
    return snprintf(path, bytes, CHECKOUT "/clusters/recipes%s",
                    name + strlen(RAFT_RECIPE_BUNDLED)) > 0;
}

int run_raftnode(const struct call *call, char *const *argv, const char *what,
                 struct raft_json **lines)
{
    (void)call, (void)what;
    note_words(argv);
    *lines = raft_json_take(take_answer(), "lines");
    return *lines != nullptr ? EXIT_DONE : EXIT_FALSE;
}

/* The answer has "exit" and "output", or "error". "signal" comes meanwhile. With "shown" the
 * transcript tells whether the user would see the output. */
int script_child_run(struct script_child *child, char *const *argv, char *message,
                     size_t message_bytes)
{
    note_words(argv);
    const struct raft_json *answer = take_answer();
    child->bytes = (size_t)snprintf(child->output, SCRIPT_OUTPUT_BYTES_MAX, "%s",
                                    raft_json_string(answer, "output", ""));
    child->signal = (int)raft_json_integer(answer, "signal", 0);
    if (raft_json_get(answer, "shown") != nullptr) {
        note("%s\n", child->shown != nullptr ? "~ shown" : "~ hidden");
    }
    if (raft_json_get(answer, "error") != nullptr) {
        snprintf(message, message_bytes, "%s", raft_json_string(answer, "error", ""));
        return -1;
    }
    return (int)raft_json_integer(answer, "exit", 0);
}

/* -- clients ----------------------------------------------------------------------------------- */

void client_id_take(const struct call *call, struct client_id *id)
{
    (void)call;
    *id = (struct client_id){.seq = 50, .fd = -1};
}

enum raft_error raft_client_open(const struct raft_client_options *options,
                                 struct raft_client **client, char *message, size_t message_bytes)
{
    (void)message, (void)message_bytes;
    note("> client from seq %" PRIu64 ", index %" PRIu64 "%s\n", options->seq, options->known,
         options->is_once ? ", sends once" : "");
    *client = nullptr;
    return RAFT_OK;
}

/* The result is the byte "code", then "value" or "balance". With "outcome" there is none. */
static inline void take_result(struct raft_client_answer *answer)
{
    static char bytes[64];
    const struct raft_json *json = take_answer();
    const char *outcome = raft_json_string(json, "outcome", nullptr);
    *answer = (struct raft_client_answer){.node = 7, .term = 3, .result = {bytes, 1}};
    answer->index = (raft_index)raft_json_integer(json, "index", 12);
    if (outcome == nullptr) {
        answer->outcome = RAFT_CLIENT_OK;
    } else if (strcmp(outcome, "unknown") == 0) {
        answer->outcome = RAFT_CLIENT_UNKNOWN;
    } else if (strcmp(outcome, "no leader") == 0) {
        answer->outcome = RAFT_CLIENT_NO_LEADER;
    } else {
        answer->outcome = RAFT_CLIENT_REFUSED;
    }
    if (outcome != nullptr) {
        if (strcmp(outcome, "busy") == 0) {
            answer->status = RAFT_REPLY_BUSY;
        } else if (strcmp(outcome, "disk full") == 0) {
            answer->status = RAFT_REPLY_DISK_FULL;
        } else if (strcmp(outcome, "not leader") == 0) {
            answer->status = RAFT_REPLY_NOT_LEADER;
        } else {
            answer->status = RAFT_REPLY_OK;
        }
        snprintf(answer->why, sizeof answer->why, "%s", outcome);
        snprintf(answer->said, sizeof answer->said, "%s", raft_json_string(json, "said", ""));
    }
    bytes[0] = (char)raft_json_integer(json, "code", 0);
    answer->result.bytes +=
        (size_t)snprintf(bytes + 1, sizeof bytes - 1, "%s", raft_json_string(json, "value", ""));
    if (raft_json_get(json, "balance") != nullptr) {
        raft_bytes_put((uint8_t *)bytes + 1, (uint64_t)raft_json_integer(json, "balance", 0), 8);
        answer->result.bytes += 8;
    }
    if (raft_json_bool(json, "is_empty", false)) {
        answer->result.bytes = 0;
    }
    passed_ns += (uint64_t)raft_json_integer(json, "ms", 0) * MS;
}

void raft_client_read(struct raft_client *client, struct raft_span command,
                      enum raft_read_kind kind, const struct raft_client_target *target,
                      struct raft_client_answer *answer)
{
    static const char *const kinds[] = {"write", "read", "stale read"};
    struct raft_app_words words = {.verb = "?"};
    (void)client;
    (void)raft_app_describe(command, &words);
    note("> %s: %s", kinds[kind], words.verb);
    for (size_t i = 0; i < words.count; i++) {
        note(" [%.*s]", (int)words.arguments[i].bytes, (const char *)words.arguments[i].data);
    }
    note(", first n%u, only n%u, %u ms\n", target->hint, target->only, target->timeout_ms);
    take_result(answer);
}

void raft_client_call(struct raft_client *client, struct raft_span command, raft_id hint,
                      raft_id only, uint32_t timeout_ms, struct raft_client_answer *answer)
{
    const struct raft_client_target target = {hint, only, timeout_ms};
    raft_client_read(client, command, RAFT_READ_NOT, &target, answer);
}

static uint64_t bench_began_us;
static uint64_t bench_unsent;
static uint32_t bench_plan_outstanding;

struct bench *bench_start(struct call *call, const struct bench_plan *plan)
{
    (void)call;
    note("> %u clients, %u outstanding, %u bytes, %u %% reads, rate %" PRIu64 ", for %" PRIu64
         " ms, first n%u, only n%u, %u ms\n",
         plan->clients, plan->outstanding, plan->value_bytes, plan->reads_percent, plan->rate,
         plan->for_ms, plan->target.hint, plan->target.only, plan->target.timeout_ms);
    bench_began_us = passed_ns / 1000;
    bench_unsent = plan->rate / 10;
    bench_plan_outstanding = plan->outstanding;
    return nullptr;
}

int bench_saturation_fd(const struct bench *bench)
{
    (void)bench;
    return -1;
}

uint32_t bench_outstanding(const struct bench *bench)
{
    (void)bench;
    return bench_plan_outstanding;
}

/* "writes":N stands for N writes with the latencies 1 to N us, "reads" likewise. */
void bench_take(struct bench *bench, struct bench_stats *stats)
{
    static const char *const keys[BENCH_KINDS] = {[BENCH_WRITE] = "writes", [BENCH_READ] = "reads"};
    const struct raft_json *json = take_answer();
    (void)bench;
    memset(stats, 0, sizeof *stats);
    for (uint32_t kind = 0; kind < BENCH_KINDS; kind++) {
        for (int64_t us = raft_json_integer(json, keys[kind], 0); us > 0; us--) {
            latency_add(&stats->latencies[kind], (uint64_t)us);
        }
    }
    stats->failed = (uint64_t)raft_json_integer(json, "failed", 0);
    snprintf(stats->why, sizeof stats->why, "%s", raft_json_string(json, "why", ""));
}

uint64_t bench_begin_us(const struct bench *bench)
{
    (void)bench;
    return bench_began_us;
}

uint64_t bench_stop(struct bench *bench)
{
    (void)bench;
    return bench_unsent;
}

void bench_free(struct bench **bench)
{
    (void)bench;
}

#endif
