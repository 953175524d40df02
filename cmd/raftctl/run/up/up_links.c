/* SPDX-License-Identifier: MIT */
#include "up/up_links.h"

#include "project/cluster_file.h"
#include "spec/spec_faults.h"

static bool describes_links(const struct up *up)
{
    const struct options *options = &up->call->options;
    if (up->file == nullptr) {
        return false;
    }

    /* An installed recipe describes only the servers. */
    if (options_given(options, "like") && !options_given(options, "file")) {
        return false;
    }

    /* The file of one project must not change the cluster of another. */
    char origin[PATH_MAX];
    return !cluster_file_is_foreign(up->call, origin);
}

bool up_links_apply(const struct up *up, struct raft_spec *spec)
{
    if (!describes_links(up)) {
        return false;
    }

    const struct raft_spec *wanted = &up->file->spec;
    if (raft_spec_faults_are_equal(wanted, spec) && raft_spec_networks_are_equal(wanted, spec)) {
        return false;
    }

    raft_spec_copy_links(spec, wanted);
    return true;
}

void up_links_require(const struct up *up, const struct raft_spec *wanted)
{
    const struct call *call = up->call;
    char message[768] = "";
    if (raft_spec_check_faults(wanted, message, sizeof message) != RAFT_OK) {
        fatal(call, EXIT_USAGE, "%s: %s", up->path, message);
    }

    if (up->runs) {
        fatal(call, EXIT_USAGE,
              "cluster %s is running with a different network or different faults than %s; stop it "
              "with raftctl -c %s down, which keeps the data, and try again",
              call->paths.name, up->path, call->paths.name);
    }
}
