#!/bin/bash
# SPDX-License-Identifier: MIT
# digests LIBRARY_DIR
#     upgrades a service from the libraftctl-node of the last release in that directory, and then changes its digest. Both
#     versions send each other snapshots, and all nodes restart after each step

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
library=$(realpath -e "${1-}/libraftctl-node.so") || fail "digests: name the directory with libraftctl-node.so of the last release"
make_work_folder

# The program asks for this version's soname, which the last release may not have.
former=$work/former
mkdir "$former"
ln -s "$library" "$former/libraftctl-node.so.2"
build_store
export RAFTCTL_HOME=$work/home
cd "$work"

ctl() { "$raftctl" "$@" >out 2>&1 || fail "digests: raftctl $*: $(<out)"; }

# install_version NODE LIBRARY_DIR [TRAIT]: what the next start of the node runs.
install_version() { echo "LD_LIBRARY_PATH='$2' exec '$work/store' \$1 ${3-}" >"$1.sh"; }

# Adds a command, and checks that each node serves all of them.
count=0
verify() {
  local node
  ctl call "put key$((++count)) value"
  ctl wait healthy converged
  for node in n1 n2 n3; do
    ctl ask count --at $node
    [[ $(<out) == "$count" ]] || fail "digests: $node has $(<out) of $count commands"
  done
  ctl check
}

restart_all() {
  ctl restart all
  verify
}

snapshot_all() { for node in n1 n2 n3; do ctl snapshot $node; done; }
count_installs() { "$raftctl" events | grep -cE 'snapshot.*installed|installed.*snapshot' || true; }

# send_snapshot FROM TO
send_snapshot() {
  local before
  before=$(count_installs)
  ctl transfer "$1"
  ctl stop "$2"
  ctl call "put key$((++count)) value"
  ctl snapshot "$1" --keep 0
  ctl start "$2"
  verify
  (($(count_installs) > before)) || fail "digests: $2 has installed no snapshot"
  echo "digests: $1 has sent $2 a snapshot"
}

# An empty node with the new digest gets a snapshot with the old one, from a leader whose digest is 0.
join_while_idle() {
  ctl transfer n1
  install_version n4 "$build" other
  ctl member add
  ctl wait healthy converged
  ctl ask count --stale --at n4
  [[ $(<out) == "$count" ]] || fail "digests: n4 has $(<out) of $count commands"
  ctl logs n4
  grep -q 'not verified' out || fail "digests: n4 has not received a snapshot with the old digest"
  echo "digests: n4 has joined during the second step"
}

for node in n1 n2 n3; do install_version $node "$former"; done
ctl up 3 -d --timing wan --embedded -- sh "$work/n{id}.sh" '{port}'
verify
snapshot_all

install_version n1 "$build"
ctl restart n1
restart_all

# With 0.9, n2 copies the note with the digest into its own snapshots, which go to n1 and stay for its upgrade.
send_snapshot n1 n2
restart_all
send_snapshot n2 n1
restart_all

for node in n2 n3; do
  install_version $node "$build"
  ctl restart $node
  restart_all
done
echo "digests: all nodes run this version"

# n3 keeps its snapshot of the former version, and the others get one with a digest.
ctl snapshot n1 --keep 0
ctl snapshot n2 --keep 0
for trait in zero other; do
  [[ $trait == zero ]] || join_while_idle
  for node in n1 n2 n3; do
    install_version $node "$build" $trait
    ctl restart $node
    ctl wait healthy converged
  done
  restart_all
  echo "digests: all nodes have the digest \"$trait\""
done

send_snapshot n1 n3
snapshot_all
restart_all
echo "digests: passed"
