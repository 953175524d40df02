/* SPDX-License-Identifier: MIT */
/* The subject becomes the option --file, so that the command that replays a finding names it too.
 */
#include "simulate/sim_cluster.h"

#include <stdlib.h>
#include <string.h>

#include "base/quote.h"
#include "command/ignored_options.h"
#include "project/cluster_file.h"
#include "project/subject.h"
#include "simulate/sim_stories.h"
#include "spec/recipe.h"
#include "spec/stored.h"

/* A story's own directory is not searched: the story may come from a stranger's bug report, and so
 * may a cluster file beside it. */
static const struct subject_query query = {.directory = "."};

/* Returns whether the command line plays something that exists only for the built-in Raft, and then
 * notes that -c is ignored. */
static bool is_for_own_raft(const struct call *call)
{
    if (options_given(&call->options, "replay") || options_given(&call->options, "from")) {
        ignored_options_note_cluster(call, "with --replay or --from");
        return true;
    }

    if (call->options.plain > 0) {
        ignored_options_note_cluster(call, "with a story");
    }
    return call->options.plain > 0;
}

static void take_subject(struct call *call, const struct subject *subject)
{
    const char *path = subject->path;
    const struct raft_spec *spec = subject->spec;
    if (spec == nullptr) {
        spec = &cluster_file_read(call, path, true)->spec; /* It reports the error. */
    }

    char source[PATH_MAX];
    if (subject->origin == SUBJECT_CLUSTER) {
        raft_text_format(source, sizeof source, "cluster %s", call->paths.name);
    } else {
        raft_text_format(source, sizeof source, "%s", path);
    }

    const char *why = nullptr;
    switch (raft_spec_kind(spec)) {
    case RAFT_KIND_BUILT_IN:
        if (spec->network_count > 0) {
            say(call, "testing raftctl's own Raft on the network of %s", source);
            options_set(&call->options, "file", path);
            return;
        }

        ignored_options_note_cluster(
            call, "with built-in nodes: sim tests raftctl's own Raft with its own settings");
        return;
    case RAFT_KIND_STDIO:
    case RAFT_KIND_SERVER:
    case RAFT_KIND_APPLICATION:
        break;
    case RAFT_KIND_EMBEDDED:
        /* Only nodes without a put step take raw commands, which sim cannot send. */
        if ((raft_recipe_lacks(spec) & RAFT_CAN_TAKE_COMMANDS) == 0) {
            why = "its embedded nodes have no put step; add one to the cluster file (see raftctl "
                  "help raftctl-node), or use raftctl chaos";
        }
        break;
    case RAFT_KIND_CONNECTED:
        why = "its nodes run elsewhere; pass their recipe with -f or --like";
        break;
    }

    if (why != nullptr) {
        fatal(call, EXIT_USAGE, "cannot simulate %s: %s", source, why);
    }

    say(call, "testing the program of %s", source);
    options_set(&call->options, "file", path);
}

/* Every other command would act on the cluster of RAFTCTL_CLUSTER. */
static void refuse_environment(const struct call *call)
{
    static struct raft_spec spec; /* too large for a stack */
    const char *name = getenv("RAFTCTL_CLUSTER");
    struct raft_paths paths;
    char why[256];
    if (name == nullptr || raft_paths_for(name, &paths, why, sizeof why) != RAFT_OK) {
        return;
    }

    if (raft_stored_peek(&paths, &spec) && raft_spec_kind(&spec) != RAFT_KIND_BUILT_IN) {
        fatal(call, EXIT_USAGE,
              "RAFTCTL_CLUSTER does not choose what sim tests; add -c %s to test the program of "
              "that cluster, or unset the variable to test raftctl's own Raft",
              paths.name);
    }
}

/* A story that names no program describes the built-in Raft, also inside a project. */
static void note_unused_program(struct call *call, const char *story)
{
    static struct subject subject; /* too large for a stack */
    if (options_typed(&call->options, "cluster")) {
        ignored_options_note_cluster(call, "with --story");
        return;
    }

    if (story[0] == '\0' || sim_is_bundled(story)) {
        return;
    }

    subject_find(call, &query, &subject);
    if (subject_has_program(&subject)) {
        say(call,
            "the story names no program, so it runs on raftctl's own Raft; to test your program, "
            "add -f %s",
            raft_quote_word(subject.path).text);
    }
}

static bool is_story_for_program(const struct call *call, const char *story)
{
    if (story[0] == '\0' || subject_is_on_command_line(call)) {
        return false;
    }
    return sim_is_for_program(sim_peek_story(call, story));
}

void sim_choose_cluster(struct call *call)
{
    static struct subject subject; /* the option keeps a pointer to its path */
    const char *story = options_text(&call->options, "story", nullptr);
    if (is_for_own_raft(call)) {
        return;
    }

    if (story != nullptr && !is_story_for_program(call, story)) {
        note_unused_program(call, story);
        return;
    }

    subject_find(call, &query, &subject);
    if (subject.origin == SUBJECT_COMMAND_LINE) {
        ignored_options_note_cluster(call, "with a PROGRAM, a story, --file, --like or --lab");
        return;
    }

    if (!subject_has_program(&subject) && story != nullptr) {
        must(sim_refuse_story(call, story));
    }
    if (!subject_has_program(&subject) && !options_typed(&call->options, "cluster")) {
        refuse_environment(call);
    }

    if (subject.origin != SUBJECT_NONE) {
        take_subject(call, &subject);
    }
}
