#!/bin/bash
# SPDX-License-Identifier: MIT
# grafana
#     runs the queries of the Grafana dashboard in a real Prometheus, for a working cluster and a dead one

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
"$root/bin/setup" soak
make_work_folder

RAFTCTL_BIN=$raftctl RAFTCTL_HOME=$work/home "$root/tests/soak/systems/grafana" "$root/lib/library/server/grafana.json" "$work"
