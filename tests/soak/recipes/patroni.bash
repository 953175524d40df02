# SPDX-License-Identifier: MIT
# Patroni's part of bin/soak recipes. bin/soak applications times its failovers.
# shellcheck shell=bash disable=SC2154 # recipes.sh sets the variables.

poll_pause() { sleep 0.5; }

check_missing_client() {
  mkdir python
  echo 'raise ImportError' > python/etcd.py
  [[ $(PYTHONPATH=$PWD/python "$raftctl" up 1 -d -t 600 --like patroni 2>&1) == *python3-etcd* ]] ||
    fail "recipes: up does not name the missing python3-etcd"
  "$raftctl" down --wipe --yes
}

# The programs in ./own stand for another PostgreSQL.
make_own_postgresql() {
  local program
  mkdir own
  for program in "$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1)"/*; do
    printf '#!/bin/sh\ntouch "$0.used"\nexec %q "$@"\n' "$program" > "own/${program##*/}"
  done
  chmod +x own/*
}

has_roles() { [[ $(patronictl list -f tsv | cut -f 4 | sort | xargs) == "$1" ]]; }

# These are the commands of raftctl-applications(7).
check_clients_of_patroni() (
  local successor end=$((SECONDS + 120))
  eval "$("$raftctl" port --env)"
  [[ $(psql -XAtc 'select pg_is_in_recovery()') == f ]] || fail "recipes: psql has not reached the primary"

  patronictl edit-config --force --set synchronous_node_count=1 --pg max_wal_size=2GB
  until has_roles 'Leader Replica Role Sync Standby'; do
    ((SECONDS < end)) || fail "recipes: Patroni has not settled on one synchronous standby"
    poll_pause
  done
  "$raftctl" wait healthy -t 60
  [[ $(psql -XAtc 'show max_wal_size') == 2GB ]] || fail "recipes: edit-config has not reached PostgreSQL"

  successor=$(patronictl list -f tsv | awk '/Sync Standby/ { print $2 }')
  patronictl switchover --force --candidate "$successor"
  "$raftctl" wait "leader=$successor" healthy -t 600
)

# Patroni silently raises a ttl that it finds too short.
check_ttl() {
  local announced lease etcdctl=(env ETCDCTL_API=3 etcdctl --endpoints "$("$raftctl" -c recipes.etcd port)")
  announced=$(sed -n 's/.*ttl (30 s to \([0-9]*\) s).*/\1/p' "$root/clusters/recipes/patroni.yaml")
  lease=$("${etcdctl[@]}" get /service/raftctl/leader -w fields | sed -n 's/^"Lease" : //p')
  "${etcdctl[@]}" lease timetolive "$(printf %x "$lease")" | grep -F "TTL(${announced}s)" ||
    fail "recipes: the lease of the primary does not last the $announced s that up announces"
}

check_recipe() {
  local segments segment
  check_missing_client

  make_own_postgresql
  PATH=$PWD/own:$PATH "$raftctl" up 3 -d -t 600 --like patroni -- --synchronous
  "$raftctl" wait healthy -t 600
  [[ -e own/pg_ctl.used ]] || fail "recipes: Patroni has not used the PostgreSQL of PATH"
  check_clients_of_patroni
  check_ttl

  segments=$(awk 'FNR == 7 { print $2 }' "$("$raftctl" path)"/n*/data/postmaster.pid)
  "$raftctl" kill all
  "$raftctl" down --wipe --yes
  for segment in $segments; do
    ! awk '{ print $2 }' /proc/sysvipc/shm | grep -qx "$segment" || fail "recipes: a killed PostgreSQL has left shared memory"
  done
}
