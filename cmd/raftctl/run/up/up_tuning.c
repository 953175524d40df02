/* SPDX-License-Identifier: MIT */
#include "up/up_tuning.h"

#include <inttypes.h>
#include <string.h>

#include "base/units.h"
#include "project/cluster_file.h"
#include "spec/recipe.h"
#include "spec/summary.h"
#include "spec/timing.h"

enum { MESSAGE_BYTES = 256, TUNING_TEXT = 128 };
enum { SUSPICIOUS_MS = 10 }; /* A shorter timeout without a unit was probably meant as seconds. */

void up_tuning_check(const struct call *call)
{
    const struct options *options = &call->options;
    static const char *const opposites[][2] = {
        {"paper", "no-paper"}, {"disk-faults", "no-disk-faults"}, {"http-open", "no-http-open"}};
    for (size_t i = 0; i < sizeof opposites / sizeof opposites[0]; i++) {
        if (options_typed(options, opposites[i][0]) && options_typed(options, opposites[i][1])) {
            fatal(call, EXIT_USAGE, "--%s and --%s cannot be used together", opposites[i][0],
                  opposites[i][1]);
        }
    }

    const char *timing = options_text(options, "timing", nullptr);
    if (timing == nullptr) {
        return;
    }

    static struct raft_spec spec;
    char message[MESSAGE_BYTES];
    bool is_typed = options_typed(options, "timing");
    if (raft_timing_read(timing, &spec, message, sizeof message) != RAFT_OK) {
        fatal(call, EXIT_USAGE, "%s: %s",
              is_typed ? "--timing" : "RAFTCTL_TIMING in the environment", message);
    }

    uint64_t ms = spec.election_timeout / US_PER_MS;
    bool has_unit = timing[strspn(timing, "0123456789.-/ ")] != '\0';
    if (ms < SUSPICIOUS_MS && !has_unit) {
        call_warn(call,
                  "%s%s sets an election timeout of %" PRIu64 " ms, with which leaders may not "
                  "last; for seconds, write %" PRIu64 "s",
                  is_typed ? "--timing " : "RAFTCTL_TIMING=", timing, ms, ms);
    }
}

bool up_tuning_is_open(const struct up *up, const struct raft_spec *stored)
{
    /* The file of one project must not change the cluster of another. */
    char origin[PATH_MAX];
    bool is_foreign = up->file != nullptr && cluster_file_is_foreign(up->call, origin);
    return !is_foreign &&
           (raft_spec_kind(stored) == RAFT_KIND_BUILT_IN || raft_recipe_can_change_timing(stored));
}

void up_tuning_copy(struct raft_spec *to, const struct raft_spec *from)
{
    raft_timing_copy(to, from);
    to->pre_vote = from->pre_vote;
    to->check_quorum = from->check_quorum;
}

static bool has_same_timing(const struct raft_spec *one, const struct raft_spec *other)
{
    return one->election_timeout == other->election_timeout &&
           one->election_timeout_max == other->election_timeout_max &&
           one->heartbeat_interval == other->heartbeat_interval;
}

static void apply_file(const struct raft_spec_file *file, struct raft_spec *spec)
{
    if ((file->given & RAFT_SPEC_GIVEN_TIMING) != 0) {
        raft_timing_copy(spec, &file->spec);
    }
    if ((file->given & RAFT_SPEC_GIVEN_PRE_VOTE) != 0) {
        spec->pre_vote = file->spec.pre_vote;
    }
    if ((file->given & RAFT_SPEC_GIVEN_CHECK_QUORUM) != 0) {
        spec->check_quorum = file->spec.check_quorum;
    }
}

static void apply_timing_option(const struct call *call, struct raft_spec *spec)
{
    char message[MESSAGE_BYTES];
    const char *timing = options_text(&call->options, "timing", "");
    must_succeed(call, raft_timing_read(timing, spec, message, sizeof message), message);
}

bool up_tuning_apply(const struct up *up, struct raft_spec *spec)
{
    const struct options *options = &up->call->options;
    if (!up_tuning_is_open(up, spec)) {
        return false;
    }

    /* An unchanged file must not undo the options of an earlier `up`. */
    const struct raft_spec former = *spec;
    if (up->file != nullptr && up->file->digest != spec->file) {
        apply_file(up->file, spec);
    }

    if (options_typed(options, "timing")) {
        apply_timing_option(up->call, spec);
    }
    if (options_given(options, "paper") || options_given(options, "no-paper")) {
        spec->pre_vote = spec->check_quorum = options_given(options, "no-paper");
    }

    return !has_same_timing(spec, &former) || spec->pre_vote != former.pre_vote ||
           spec->check_quorum != former.check_quorum;
}

static const char *describe(const struct raft_spec *spec, char text[TUNING_TEXT])
{
    char timing[RAFT_TIMING_TEXT];
    raft_text_format(text, TUNING_TEXT, "timing %s", raft_timing_text(spec, timing));
    if (!raft_spec_has_servers(spec)) {
        append(text, TUNING_TEXT, ", pre-vote %s and check quorum %s",
               spec->pre_vote ? "on" : "off", spec->check_quorum ? "on" : "off");
    }
    return text;
}

void up_tuning_require(const struct up *up, const struct raft_spec *former,
                       const struct raft_spec *wanted)
{
    const struct call *call = up->call;
    char message[MESSAGE_BYTES] = "";
    must_succeed(call, raft_spec_check(wanted, message, sizeof message), message);
    must_succeed(call, raft_recipe_check_timing(wanted, message, sizeof message), message);

    char text[TUNING_TEXT];
    if (up->runs) {
        fatal(call, EXIT_USAGE,
              "cluster %s is running with %s; to change that, stop it with raftctl -c %s down, "
              "which keeps the data, and try again",
              call->paths.name, describe(former, text), call->paths.name);
    }
}

/* Says so if the user has asked for a timing that the servers do not get. */
static void report_on_servers(const struct up *up, const struct raft_spec *spec)
{
    const struct call *call = up->call;
    if (!options_typed(&call->options, "timing") &&
        (up->file == nullptr || !up->file->asks_for_timing)) {
        return;
    }

    if (!raft_recipe_takes_timing(spec)) {
        say(call, "the timing only describes the servers and does not configure them, because the "
                  "cluster's recipe does not use {election_timeout_ms} (see raftctl help recipes)");
    } else if (raft_recipe_is_timing_overridden(spec)) {
        say(call, "a flag or an environment variable of the server overrides the timing");
    }
}

void up_tuning_print(const struct call *call)
{
    static struct raft_spec spec;
    must(call_spec(call, &spec));

    char text[RAFT_SUMMARY_TEXT];
    if (raft_summary_timing_at_start(&spec, text)) {
        printf("timing: %s\n", text);
    }
}

void up_tuning_report(const struct up *up, const struct raft_spec *spec, bool has_changed)
{
    const struct call *call = up->call;
    char text[TUNING_TEXT];
    if (has_changed) {
        say(call, "cluster %s keeps its data, and now has %s", call->paths.name,
            describe(spec, text));
    }

    if (raft_spec_has_servers(spec)) {
        report_on_servers(up, spec);
    }

    if (!options_given(&call->options, "timing") || options_typed(&call->options, "timing") ||
        raft_recipe_takes_timing(spec)) {
        return;
    }

    static struct raft_spec ignored;
    apply_timing_option(call, &ignored);
    if (!has_same_timing(spec, &ignored)) {
        call_warn(call,
                  "cluster %s keeps its timing %s, because RAFTCTL_TIMING applies only to new "
                  "clusters",
                  call->paths.name, raft_timing_text(spec, text));
    }
}
