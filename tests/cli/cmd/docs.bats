#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Runs each page of the manual from top to bottom. hosts.bats and `bin/soak fresh` do so for hosts and for installing.
# bats file_tags=cmd,needs:go,needs:nodejs,needs:etcd,needs:pytest,needs:ip
load ../cli.bash
load ../docs.bash

setup() {
  timer=$(jobs -p) # of bats
  enter_home
}

teardown() {
  # shellcheck disable=SC2046 # one id each
  end_started $(jobs -p | grep -vxF "$timer")
  cluster_down
}

# With this timing, a process that stalls causes no election.
PATIENT='/^raftctl up /s/ -d\b/& --timing wan/'

@test "page: README.md" {
  local LONG='^UNSAFE|causes:|etcd\.story'
  read_program ../README EXAMPLES 2 > first.bats
  run_page ../README "$PATIENT"'; s/--times 3/--times 1/; /^cd .*mktemp/,$d'
}

@test "page: raftctl-guide(7)" {
  if is_whole; then cluster_up 5; else cluster_up 5 --timing wan; fi # as after the README
  run_on_cluster raftctl-guide.7 "$PATIENT"'; s/1\.\.20/1..2/'
  assert_line green
  assert_output --partial '{"success": true, "message": "hello"}'
}

@test "page: raftctl-experiments(7)" {
  local LUCKY='number: term|failovers: median|with nodes=' LONG='rounds  median| to |with the first|outages, |  at [0-9]'
  run_page raftctl-experiments.7 "$PATIENT"'; /--vary election/,/^END/d; /--vary/d; s/--times 6/--times 1/'
  if is_whole; then assert_line --partial "next write with like=etcd: "; fi
}

@test "page: raftctl(1)" {
  run_page raftctl.1 "$PATIENT"
  read_program raftctl.1 SCRIPTS | shorten 's/^up 3/& --timing wan/' > script
  run -0 raftctl -c try-script run script
  assert_output --partial "passed, 9 commands and 2 expectations"
}

@test "page: raftctl-cluster(5)" {
  read_program raftctl-cluster.5 EXAMPLES | move_ports > demo.yaml
  # Only n3 has the credit, so it must run before the first timeout.
  run_page raftctl-cluster.5 's/up -d -f demo.yaml/& --frozen; raftctl -c try-file thaw/'
  assert_line --regexp '(^| )10$'
  read_program ../clusters/course/README config.json | raftctl config -
}

@test "page: raftctl-faults(7)" {
  LONG='no key' run_page raftctl-faults.7 '/^export.*try-\(nats\|clock\|lease\)/,/^unset/d; '"$PATIENT"
  if is_whole; then assert_line 2; fi
}

@test "page: raftctl-applications(7)" {
  require_pidfd_getfd
  run_page raftctl-applications.7
  assert_line --partial "was cut off from etcd"
}

@test "page: raftctl-chaos(7)" {
  require_pidfd_getfd
  local LUCKY='^ +[0-9.]+ s  ' LONG='^ok |^PASSED'
  run_page raftctl-chaos.7 's/--for 30/--for 3/'
}

@test "page: raftctl-json(7) has each field of real output, with its type" {
  run_page raftctl-json.7 "$PATIENT"
  raftctl up 3 -d -c json
  export RAFTCTL_CLUSTER=json
  {
    RAFTCTL_HISTORY=history raftctl put a 1 > /dev/null
    raftctl check --history history --json
    raftctl get --prefix '' --json
    raftctl bench failover --times 1 --json | tee result.json
    raftctl bench failover --times 0 --compare result.json --compare result.json --json
    raftctl bench --for 1.5 -t 60 --json
    raftctl sim --seed 1 --time 10 --json
    raftctl sim --seeds 1..2 --time 10 --json
    raftctl chaos --clients 1 --for 1 --json
    { raftctl link n1 delay=1ms --for 1m && raftctl partition n1 && raftctl break add term=999 && raftctl kill n1; } > /dev/null
    raftctl status --json || (($? == 1))
    raftctl check --json || (($? == 11))
    raftctl timeline --json
    raftctl events --json
  } > all.json
  "$CHECKOUT/tests/cli/json_reference" all.json
}

@test "shown output may have other values than the printed one, but no other words or columns" {
  mkdir man
  ROOT=.
  printf '%s\n' '```output' 'ID  STATE  TERM' 'n1  LEADER  2  16 ms' .. '2 kills; .. was lost' '```' > man/page.md
  printf '%s\n' 'ID STATE TERM' 'n12 follower 30 -' '1 kill; none was lost' > ~/printed
  expect_shown page
  for change in 's/STATE TERM/TERM STATE/' 's/lost/missing/' 's/ 30 / term 30 /'; do
    cp ~/printed ~/former
    sed -i "$change" ~/printed
    run -1 expect_shown page
    mv ~/former ~/printed
  done
}

@test "page: raftctl-lab(7)" { run_page raftctl-lab.7; }

@test "page: raftctl-rest(7)" {
  run_page raftctl-rest.7 "$PATIENT"
  assert_output --regexp 'green.*"balance": ?5.*"balance": ?5'
}

@test "the consumer of raftctl-rest(7) sends a token, takes a binary message, and exits if access is denied" {
  read_program raftctl-rest.7 "A CONSUMER THAT LOSES NOTHING" > consumer.py
  printf '%s\n' 'app: queue' 'http_token: secret' 'nodes: 1' > token.yaml
  cluster_up -f token.yaml
  raftctl queue create inbox
  printf 'caf\xe9' | raftctl queue put inbox -

  TOKEN=wrong run -1 python3 consumer.py "$(raftctl port)" inbox
  assert_output --partial "denied: the token is missing or wrong"
  TOKEN=secret python3 consumer.py "$(raftctl port)" inbox > taken 3>&- &
  until [[ -s taken ]]; do poll_pause; done
  cmp taken <(printf 'caf\xe9\n')
}

@test "the consumer of raftctl-rest(7) loses no message if it crashes before its work" {
  read_program raftctl-rest.7 "A CONSUMER THAT LOSES NOTHING" > consumer.py
  cluster_up 3 --app queue
  raftctl queue create inbox
  for message in one two three; do raftctl queue put inbox $message; done
  nodes=$(raftctl port)

  # It takes the first message, and fails to print it.
  python3 consumer.py "$nodes" inbox > /dev/full 2> errors || grep -q 'No space left' errors
  run -0 raftctl queue view
  refute_output --regexp '\bone\b'

  # The consumer of another topic must not get that message.
  raftctl queue create other
  raftctl queue put other four
  python3 consumer.py "$nodes" other > other 3>&- &
  until [[ -s other ]]; do poll_pause; done
  assert_equal "$(cat other)" four

  raftctl kill leader
  python3 consumer.py "$nodes" inbox > taken 3>&- &
  until grep -q three taken; do poll_pause; done
  assert_equal "$(cat taken)" $'one\ntwo\nthree'
}

@test "page: raftctl-time(7)" {
  LUCKY='colour blue|finished disk|in +AppendEntries' run_page raftctl-time.7 's/ --top$//' # The put may come after the step.
  assert_line --regexp '^n3 +0  1 2$'
  assert_line --partial "refuses to vote for n1: it has voted for"
  assert_line "  log truncated: entry 2 removed"
  assert_line --regexp '^n1 +[0-9]  1 3 5$'
  assert_line --regexp '^n5 +[a-z]+ +candidate '
  assert_equal "$(grep -cE '^n[1-7].* 11  1 1 1 4 4 5 5 6 6 6 8$' printed)" 7
  assert_output --regexp 'try-break.*lost PreVote from'
}

@test "page: raftctl-story(7)" {
  read_program raftctl-story.7 EXAMPLES > cut.story
  run_page raftctl-story.7
  raftctl sim --story cut.story > saved.story
  raftctl sim --story saved.story | diff saved.story -
}

@test "page: raftctl-own-nodes(7)" {
  if is_whole; then # The reader has found and mended a mistake, and has solved the lab.
    cp clusters/own/find_the_mistake.py my_raft.py
    run -10 raftctl sim -- python3 my_raft.py
    cp clusters/own/raft.py my_raft.py
    cp -r "$ROOT/tests/programs/own/lab" 6.5840
    mv 6.5840/solution/raft.go 6.5840/raft
  fi
  run_page raftctl-own-nodes.7 "$PATIENT; /my_raft/d; /-lab/d"
}

@test "raftctl-json(7) has each field of a search" {
  run --separate-stderr raftctl sim --seeds 1..1 --json -- python3 clusters/own/raft.py
  assert_output --partial '"schema":"raftctl.sim-search/1"'
  "$CHECKOUT/tests/cli/json_reference" <(echo "$output")
}

@test "a finding has the form that raftctl-own-nodes(7) shows" {
  require_virtual_time
  cp clusters/own/find_the_mistake.py my_raft.py
  run raftctl sim --nodes 3 --seed 3925994798 --for 600 -- python3 my_raft.py
  expect_block raftctl-own-nodes.7 "Find bugs with sim" 1
}

@test "page: raftctl-servers(7)" {
  require_pidfd_getfd
  # etcdctl does not repeat a write that an election has lost.
  local LUCKY=' vote +term' LONG='vote_reply|^roles'
  run_page raftctl-servers.7 's/^etcdctl .* put .*/until &; do poll_pause; done/; /buggy/d'
  assert_line --regexp '^election_safety +ok'
  assert_line --regexp '^one_vote +not checked'
  assert_line green
  is_whole || return 0
  assert_line --regexp 'ms +vote_reply +term [0-9]+, granted'
}

@test "page: raftctl-reference(7)" {
  require_pidfd_getfd
  run_page raftctl-reference.7
  assert_line naive.out:0
  assert_line mended.out:1
}

@test "page: raftctl-testing(7)" {
  require_pidfd_getfd
  run_page raftctl-testing.7
  is_whole || return 0
  read_program raftctl-testing.7 pytest 2 > test_app.py
  read_program raftctl-testing.7 "A client inside the test process" >> test_app.py
  pytest-3 test_app.py
}

# Prints the address of a stand-in for the tarball. `bin/soak tarball` tests the real one.
serve_tarball() {
  mkdir -p ~/raftctl-1.0.0-linux/bin && ln -s "$RAFTCTL_BIN" ~/raftctl-1.0.0-linux/bin/raftctl
  tar -C ~ -czf ~/raftctl.tar.gz raftctl-1.0.0-linux
  echo "file://$HOME/raftctl.tar.gz"
}

@test "the workflow in raftctl-testing(7) passes the page's tests in bats and Go, and adds nothing to the project" {
  require_pidfd_getfd
  mkdir -p runner shop/test && cd shop
  printf '%s\n' 'module example.com/shop' 'go 1.19' > go.mod
  local section="Go, Node.js and other languages"
  read_program raftctl-testing.7 "The bats library" > rolling.bats
  read_program raftctl-testing.7 "Assert on the whole run" >> rolling.bats
  read_program raftctl-testing.7 "$section" 1 > retry_test.go

  # On a busy machine, a stalled process causes real outages and failovers.
  is_whole || sed -i "s/'outage<2s' failovers=0/'outage<5m' 'failovers<9'/" rolling.bats
  mv rolling.bats test

  # The packages are installed already, except for the one that runs bats in parallel.
  read_program raftctl-testing.7 "Tests in CI" > ~/workflow
  refute grep submodule ~/workflow
  sed -n "/sudo/d; s|\${{ vars.RAFTCTL_URL }}|$(serve_tarball)|; s/^ *- run: //p" ~/workflow > ~/steps
  type -P parallel > /dev/null || sed -i 's/ --jobs 2//' ~/steps

  export RAFTCTL_TEST_TIMING=wan RAFTCTL_TEST_TIMEOUT=2m GITHUB_PATH=~/path RUNNER_TEMP=~/runner GOPROXY=off
  echo "$BATS_ROOT/bin" > ~/path
  local files
  files=$(find . | sort)
  while read -r -u 4 step; do
    env -u RAFTCTL_HOME -u BATS_TEST_NAME PATH="$(tac ~/path | paste -sd :):$PATH" bash -ec "$step" 3>&- >> ~/said
  done 4< ~/steps

  assert grep -q '^ok 2 a rolling restart' ~/said
  assert grep -qP '^ok\s+example.com/shop\s+\d' ~/said
  assert [ -x "$(tail -n 1 ~/path)/raftctl" ]
  assert_equal "$(find . | sort)" "$files"
}

@test "no PATH of the README or the manual lets a script of the checkout hide a program of the system" {
  local setting settings
  mapfile -t settings < <(grep -ohE '\bPATH=[^ `]+' "$ROOT"/README.md "$ROOT"/man/*.md)
  assert [ "${#settings[@]}" -ge 2 ]
  cd "$ROOT"
  for setting in "${settings[@]}"; do
    assert_equal "$setting: $(bash -c "$setting; type -P test")" "$setting: $(type -P test)"
  done
}

@test "the commands that end a test in raftctl-testing(7) restore a killed and a paused node" {
  cluster_up 3
  raftctl kill n1
  raftctl pause n2
  # shellcheck disable=SC2016 # The backquotes are Markdown.
  steps=$(grep '^End each test with' "$CHECKOUT/man/raftctl-testing.7.md" | grep -oP '`\Kraftctl [^`]*')
  while read -r -u 4 -a words; do "${words[@]}"; done 4<<< "$steps"
  raftctl assert up all
}

@test "page: raftctl-troubleshooting(7)" {
  if is_whole; then cluster_up 3; else cluster_up 3 --timing wan; fi
  run_on_cluster raftctl-troubleshooting.7
  raftctl start n1 # as its last comment says
  wait_for healthy
}

@test "page: raftctl-security(7)" {
  cluster_up 3
  cp "$RAFTCTL_HOME/data/default/key" old
  run_on_cluster raftctl-security.7
  run -1 cmp old "$RAFTCTL_HOME/data/default/key"
}

@test "page: raftnode(8)" {
  run_page raftnode.8
  assert_output --partial "has the data of n1 up to entry"
  expect_shown raftctl-hosts.7
}

@test "page: raftctl-embed(7), and the recovery of its data" {
  install_libraries
  read_program raftctl-embed.7 "Write the program" | shorten 's/\.cluster =/.election_ms = 2000, &/; s/10000/60000/' > count.c
  run_page raftctl-embed.7
  assert_line "ok: 2"
  assert_line --partial "backup of n2 up to entry"
  wait "$two" "$three" || true

  # Only a majority has a command on disk. The log that ends with the highest term and index has both.
  newest=$(for id in 1 2 3; do raftnode --dump "$data/$id/log" | tail -n 1 | sed "s/^/$id /"; done | sort -k3,3n -k2,2n | tail -n 1)
  raftnode --id 1 --data recovered/log --recover "$data/${newest%% *}"
  run -0 --separate-stderr ./count 1 recovered "$members" inc
  assert_output 'ok: 3'
}

@test "the program of raftctl-embed(7) needs a key, and two empty nodes form no cluster" {
  install_libraries
  read_program raftctl-embed.7 "Write the program" | sed 's/10000/3000/' > count.c
  type_commands "$(shell_blocks raftctl-embed.7 | grep '^cc count\|^members=' | move_ports)"
  run -1 ./count 2 two "$members" inc
  assert_output --partial key

  type_commands "$(shell_blocks raftctl-embed.7 | grep urandom)"
  ./count 2 two "$members" 2> /dev/null 3>&- &
  run -0 ./count 3 three "$members" inc
  refute_output --partial 'ok: 1'
}

@test "the bats tests of raftctl-embed(7) pass" {
  install_libraries
  read_program raftctl-embed.7 "Write the program" > count.c
  type_commands "$(shell_blocks raftctl-embed.7 | grep '^cc count')"
  read_program raftctl-embed.7 "Test it" > count.bats
  run -0 bats count.bats
}

@test "page: raftctl(3)" {
  install_libraries
  cp "$ROOT/clusters/embed/counter.c" .
  run_page raftctl.3
  assert_line "counted 1"
}

@test "page: raftctl-test(3)" {
  install_libraries
  read_program raftctl-test.3 EXAMPLES > edit.c
  run_page raftctl-test.3
}

@test "the commands of raftctl in raftctl-install(7) work" {
  cluster_up 1
  # web is for a container; here it would listen beyond loopback.
  type_commands "$(shell_blocks raftctl-install.7 | sed '/^raftctl/!d; /^raftctl web/d; s/--wipe/& --yes/')"
}

@test "the recipe of raftctl-servers(7) for one's own server works" {
  cat > server << END
#!/bin/bash
IFS=, read -ra ports <<< "\${6//127.0.0.1:/}"
ports=("\${ports[@]:0:\$2-1}" "\$4" "\${ports[@]:\$2-1}")
IFS=,
exec python3 "$CHECKOUT/tests/programs/servers/http_raft.py" "\$2" "\${ports[*]}"
END
  chmod +x server
  read_program raftctl-servers.7 "YOUR OWN SERVER" 3 > log.yaml
  raftctl up -d -c try-server -f log.yaml
  raftctl down -c try-server --wipe --yes
  read_program raftctl-recipes.7 EXAMPLES > raftctl.yaml
  raftctl up -d
  run -1 raftctl get colour
  until raftctl put colour green; do assert_equal $? 7; done # An election makes the outcome unknown.
  assert_equal "$(raftctl get colour)" green
  run -0 raftctl config
  assert_line "raftctl.yaml: a recipe for 3 servers with 1 probe, put, get; reads are linearizable"
  assert_line --regexp "^n1, probe of line 2: role=[a-z]+, term=[0-9]+$"
  refute_output --partial "no new response"
}

@test "the recipe of raftctl-servers(7) with a shared file works" {
  require_pidfd_getfd
  cat > node.py << END
import json, runpy, sys
nodes = ["{ip}:{port}".format(**node) for node in json.load(open(sys.argv[1]))["addresses"]]
sys.argv[1:] = nodes.pop(int(sys.argv[2])), ",".join(nodes)
runpy.run_path("$HOME/clusters/own/socket_raft.py", run_name="__main__")
END
  read_program raftctl-servers.7 "YOUR OWN SERVER" 2 > shared.yaml
  raftctl up -d -f shared.yaml
  wait_for leader
}

@test "the tests in raftctl-testing(7) are those of app.bats" {
  local file=$ROOT/clusters/testing/app.bats
  assert_equal "$(read_program raftctl-testing.7 "TEST YOUR APPLICATION" 1)" "$(sed '/^#/d; /^@test "a lock/,/^$/d' "$file")"
  assert_equal "$(read_program raftctl-testing.7 "TEST YOUR APPLICATION" 2)" "$(sed -n '/^@test "a lock/,/^}/p' "$file")"
}

@test "each recipe in the manual is valid" {
  awk '/^```/ { inside = /yaml/; count += inside; next } inside { print > count ".yaml" }' \
    "$ROOT"/man/raftctl-{servers,recipes}.7.md "$ROOT/clusters/README.md"
  ln -s /bin/true server
  touch ca.pem client.pem client-key.pem
  for recipe in *.yaml; do
    grep -qE '^(run|nodes):' "$recipe" || echo 'run: ./server {port} {port2} {port3}' >> "$recipe"
    raftctl config "$recipe"
  done
}

@test "the first program of raftctl-own-nodes(7) answers init, and raft.py takes its place" {
  read_program raftctl-own-nodes.7 "YOUR OWN RAFT, STEP BY STEP" > my_raft.py
  run -124 raftctl up 3 -d -t 1 --timing wan -- python3 my_raft.py
  assert_line --regexp "leader: (not known|none)" # none: no majority is up yet
  wait_for up all
  cp clusters/own/raft.py my_raft.py
  raftctl restart all
  raftctl put colour green
  raftctl kill all
  raftctl start all
  run -0 raftctl get colour
  assert_output green
}

@test "find_the_mistake.py is raft.py with one mistake, and each other mistake fits raft.py" {
  cd "$ROOT"
  diff <(python3 tests/programs/own/mistake.py --print find_the_mistake) clusters/own/find_the_mistake.py
  local name count=0
  while read -r name _; do
    python3 tests/programs/own/mistake.py --print "$name" > "$RAFTCTL_HOME/mistake.py"
    count=$((count + 1))
  done < <(python3 tests/programs/own/mistake.py)
  assert [ "$count" -eq 17 ]
}

@test "the example of clusters/README.md is a valid cluster file" {
  sed -n '/^    name: demo/,/^$/s/^    //p' "$ROOT/clusters/README.md" > demo.yaml
  run -0 raftctl config -f demo.yaml
  assert_line --index 0 --partial "cluster demo, 3 nodes"
}
