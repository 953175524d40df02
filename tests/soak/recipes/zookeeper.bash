# SPDX-License-Identifier: MIT
# ZooKeeper's part of bin/soak recipes.
# shellcheck shell=bash disable=SC2034,SC2154 # recipes.sh sets and reads the variables.

writes_min=20 # Each request of chaos starts a JVM.

find_missing() {
  if [[ ! -e /usr/share/java/zookeeper.jar ]]; then
    echo zookeeper
  elif ! /usr/bin/python3 -c 'import kazoo' 2> /dev/null; then
    echo python3-kazoo
  fi
}

write_steadily() { exec /usr/bin/python3 "$here/zookeeper.py" "$("$raftctl" port)"; }

check_more() {
  # shellcheck disable=SC2016 # The command of the test expands the variable.
  "$raftctl" test -t 600 --like zookeeper -- sh -c '/usr/share/zookeeper/bin/zkCli.sh -server "$RAFTCTL_ADDRESSES" create /soak' ||
    fail "recipes: ZooKeeper's own client cannot write under raftctl test"
}

# A change of the members makes ZooKeeper write absolute paths into its configuration.
check_recipe() {
  "$raftctl" up 2 -d -t 600 --like zookeeper
  "$raftctl" member add -t 600
  "$raftctl" put colour green -t 60
  ! "$raftctl" logs | grep -m1 'Processing srvr' || fail "recipes: ZooKeeper logs the probes"
  "$raftctl" down

  mv "$RAFTCTL_HOME" "$work/moved"
  RAFTCTL_HOME=$work/moved "$raftctl" up -d -t 600 || true
  local colour
  colour=$(RAFTCTL_HOME=$work/moved "$raftctl" get colour -t 60) || true
  RAFTCTL_HOME=$work/moved "$raftctl" down --wipe --yes
  [[ $colour == green && ! -e $RAFTCTL_HOME ]] || fail "recipes: a moved cluster of ZooKeeper does not use its own data"
}
