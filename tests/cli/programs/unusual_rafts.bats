#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Servers that differ from the usual ones get a true verdict. `bin/soak family unusual` searches them.
# bats file_tags=programs
# shellcheck disable=SC1083 # The braces are placeholders.
load ../cli.bash
load ../lean.bash

setup_file() { use_lean_python; }
setup() {
  cluster_home
  cd "$BATS_TEST_TMPDIR" || return 1
  require_virtual_time
  cp "$CHECKOUT"/tests/programs/servers/family/{figure2.py,links.py,node.py,pause.story} .
}
teardown() { cluster_down; }

# choose VARIANT: writes the recipe of this member of the family.
choose() { /usr/bin/python3 -B node.py recipe "$1" > recipe.yaml; }

# play CODE NODES STEP..
play() {
  printf '%s\n' "nodes $2 T=500ms beat=125ms tries=1" 'start all' "${@:3}" > s.story
  run "-$1" raftctl sim --story s.story -f recipe.yaml
}

@test "sim: a snapshot that arrives during a pause is not blamed on log matching" {
  choose snapshots+timer-first
  run -0 raftctl sim --story pause.story -f recipe.yaml
}

@test "up: a restarted follower whose connection has a greeting is no second leader" {
  # The heartbeats are frequent, so that one arrives while the node still starts.
  sed -i 's,self.timeout / 4,0.01,' figure2.py
  choose pairs+one-struct+same-type+odd-names+1500ms
  raftctl up 3 -d -f recipe.yaml
  require_pidfd_getfd

  local node
  for node in n1 n2 n3 n1 n2 n3; do
    wait_for healthy
    raftctl restart "$node"
  done
  wait_for healthy
  run -0 raftctl check
  refute_output --partial DOUBT
}

@test "sim: verify brings back a majority of the voters, and no more" {
  choose learners
  play 0 5 verify 'kill n1,n2' verify
  play 0 5 verify 'kill n1,n4' verify
  refute_output --partial 'start down'

  sed -i 's/print("voters", .*/pass/' node.py
  play 0 5 verify 'kill n1,n2' verify
}

@test "sim: a removed node need not catch up, but a voter must" {
  choose learners
  sed -i 's/if kind != "request_vote" or peer in self.voters/if peer in self.voters/' node.py
  sed -i "s/term: 'in term (.d+)'/&, applied: 'applied (\\\\d+)'/" recipe.yaml
  sed -i 's/^        print(f"became .*/&; print("applied", self.commit)/; s/^            self.commit += 1/&; print("applied", self.commit)/' figure2.py
  play 0 4 'verify all'

  sed -i 's/if peer in self.voters/if self.voters[2] not in (peer, self.name) and peer in self.voters/' node.py
  play 12 4 'elect n1' 'verify all'
  assert_output --partial 'n3 does not catch up'
}

@test "sim: a standstill is a finding if only one node of each pair dials" {
  choose pairs
  sed -i 's/^    def campaign(self):/&\n        if self.last_index() > 0: return self.reset_timer()/' figure2.py
  printf '%s\n' 'each: "{host}:{port}"' 'nodes: [{port: 7001}, {port: 7002}, {port: 7003}]' >> recipe.yaml
  sed -i 's/{peers}/own/' recipe.yaml
  sed -i 's/peers.split(",") if peers else \[\]/[name for name in ("127.0.0.1:700" + n for n in "123") if name != address]/' node.py
  play 12 3 verify 'kill leader' verify
}

@test "sim: a single node is not said to lead a term that was not seen" {
  choose figure2
  sed -i 's/^        self.append(command)/        pass/' figure2.py
  play 12 1 verify
  assert_output --partial 'n1 is the only node'
}

@test "sim: a put without a get is sent, and the pass says what was not checked" {
  choose no-get
  run -0 raftctl sim -f recipe.yaml --nodes 3 --seeds 1..1 --for 600
  assert_line --regexp '^No finding .* [1-9][0-9]* requests.*lost writes were not checked'
  refute_output --partial 'is skipped'

  sed -i 's/^        self.append(command)/        pass/' figure2.py
  play 12 3 verify
  assert_output --partial 'no write was confirmed'
}

@test "sim: elections that never succeed are named, without advice on probes" {
  choose figure2
  sed -i '/^put:/,$d' recipe.yaml
  sed -i 's/self.vote in (None, peer)/self.vote == peer/' figure2.py
  run -11 raftctl sim -f recipe.yaml --nodes 3 --seeds 1..1 --for 600
  assert_output --partial 'refused its vote'
  refute_output --partial probe
}

@test "sim: a crash has the exception that was printed some time before the exit" {
  choose figure2
  sed -i 's/^        self.append(command)/        print("java.lang.IllegalStateException: boom\\n\\tat Raft.append(Raft.java:7)"); time.sleep(0.3); os._exit(1)/' figure2.py
  play 13 3 verify
  assert_line --regexp '^CRASHED.*IllegalStateException: boom'
  assert_line --partial 'Raft.java:7'
}

@test "config and sim obey max_nodes" {
  choose figure2
  echo 'max_nodes: 3' >> recipe.yaml
  run -0 raftctl sim -v -f recipe.yaml --seeds 1..1 --for 600
  assert_line --regexp '^Not checked: five nodes .*max_nodes'
  play 1 4 verify
  assert_output --partial max_nodes
  run -2 raftctl sim -f recipe.yaml --nodes 4

  echo 'nodes: 4' >> recipe.yaml
  run -2 raftctl config recipe.yaml
  assert_output --partial max_nodes
}
