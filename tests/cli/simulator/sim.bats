#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# sim needs no cluster; what a seed brings is fixed, so these say numbers.
# bats file_tags=simulator
load ../cli.bash
load ../calm.bash

setup() {
  cluster_home
  cd "$BATS_TEST_TMPDIR" || return 1
}
teardown() { cluster_down; }

@test "sim runs a seed, the same every time" {
  run -0 raftctl sim --seed 1 --time 10
  assert_line --index 0 --regexp '^seed 1: passed  5 nodes, .* hash [0-9a-f]{16}$'
  first=${output##* }
  run -0 raftctl sim --seed 1 --time 10
  assert_equal "${output##* }" "$first"
  run -0 raftctl sim --seed 2 --time 10
  assert [ "${output##* }" != "$first" ]
  assert [ ! -e sim-1.choices ]
}

@test "sim --json is one object" {
  run -0 raftctl sim --seed 3 --nodes 3 --time 10 --json
  assert_equal "$(json '["schema"]' <<< "$output")" raftctl.sim/1
  assert_equal "$(json '["verdict"]' <<< "$output")" held
  assert_equal "$(json '["checker"]' <<< "$output")" None
  assert_equal "$(json '["nodes"]' <<< "$output")" 3
  assert_equal "$(json '["replay"]' <<< "$output")" "raftctl sim --seed 3 --nodes 3 --time 10000ms --faults all"
  # The text, and the sum over this one seed, have the same numbers.
  one=$output
  run -0 raftctl sim --seeds 3..3 --nodes 3 --time 10 --json
  for key in events packets elections crashes answered refused unknown virtual_seconds; do
    assert_equal "$(grep -Eo "\"$key\": ?[0-9.]+" <<<"$output")" "$(grep -Eo "\"$key\": ?[0-9.]+" <<<"$one")"
  done
  number() { grep -Po "\"$1\": ?\"?\K\w+" <<<"$one"; }
  run -0 raftctl sim --seed 3 --nodes 3 --time 10
  assert_output --regexp " $(number answered) operations?, $(number elections) elections?, $(number crashes) crash(es)?, hash $(number hash)$"
}

@test "sim takes and prints a seed of 64 bits as it is" {
  run -0 raftctl sim --seed 18446744073709551615 --time 10 --faults none
  assert_line --index 0 --regexp '^seed 18446744073709551615: passed '
  run -0 raftctl sim --seed 18446744073709551615 --time 10 --faults none --json
  assert_equal "$(json '["seed"]' <<< "$output")" 18446744073709551615
}

@test "sim --seeds sums up" {
  run -0 raftctl sim --seeds 1..4 --nodes 3 --time 10
  assert_line --index 0 --partial "4 passed"
  run -0 raftctl sim --seeds 1..4 --nodes 3 --time 10 --json
  assert_equal "$(json '["held"]' <<< "$output")" 4
  assert_equal "$(json '["failures"]' <<< "$output")" "[]"
}

@test "sim --choices and --replay give the same run without its seed" {
  run -0 raftctl sim --seed 5 --nodes 4 --time 10 --faults loss,crash,partition --choices five
  hash=${output##* }
  assert_equal "$(head -n 1 five)" "raft-choices 9"
  assert_equal "$(sed -n 3p five)" "note nodes=4 time=10000ms churn=0 faults=loss,partition,crash"
  run -0 raftctl sim --replay five
  assert_line --index 0 --partial "4 nodes"
  assert_equal "${output##* }" "$hash"
  sed -i '3s/time=10000ms/time=9999ms/' five
  run -1 raftctl sim --replay five
  assert_output --partial "at least 10 s"
  run ! raftctl sim --seed 5 --time 10 --faults none --choices missing/five
  assert_output --partial "cannot write missing/five"
}

@test "sim --replay names the seed of a choice log that an earlier version wrote" {
  raftctl sim --seed 5 --nodes 4 --time 10 --faults loss --choices five >/dev/null
  sed -i '1s/.*/raft-choices 1/' five
  for option in "" --top --trace "--svg picture"; do
    # shellcheck disable=SC2086 # an option and its value
    run -11 raftctl sim --replay five $option
    assert_output "raftctl: sim: five: these choices are from an earlier version and would produce a different run in this one; run the seed again: raftctl sim --seed 5 --nodes 4 --time 10000ms --faults loss"
  done
  echo 'replay five' >old.story
  run -1 raftctl sim --story old.story
  assert_output --partial "old.story:1: five: these choices are from an earlier version"
}

@test "sim --faults none is a quiet world, --trace tells it" {
  run -0 raftctl sim --seed 1 --nodes 3 --time 10 --faults none --trace
  assert_output --regexp "n[1-3] candidate -> leader"
  refute_output --partial "crashes ("
  refute_output --partial "dies between"
}

@test "sim --without leaves checkers out, and its choice log says so" {
  help=$(raftctl help sim-faults)
  names=$(sed -n '/^Checkers/,$p' <<<"$help" | grep -E '^  ([a-z-]+ ?)+$')
  assert_equal "$(wc -w <<<"$names")" 16
  all=$(tr -s ' \n' ',,' <<<"$names" | sed 's/^,//; s/,$//')
  run -0 raftctl sim --seed 5 --nodes 3 --time 10 --without "$all"
  hash=${output##* }
  run -0 raftctl sim --seed 5 --nodes 3 --time 10 --choices five --without configuration-safety
  assert_equal "${output##* }" "$hash"
  assert_equal "$(sed -n 3p five)" "note nodes=3 time=10000ms churn=0 faults=all without=configuration-safety"
  run -0 raftctl sim --replay five
  assert_equal "${output##* }" "$hash"
  run -2 raftctl sim --without configuration
  assert_output --partial "unknown checker configuration"
}

@test "sim --report does not list a checker that was left out as held" {
  printf 'nodes 3\nstart all\nwipe n1\nrun for 1ms\nnodes 1\nstart all\n' >wipe.story
  raftctl sim --story wipe.story --report wipe.html
  assert_equal "$(grep -Eo '"state": ?"not_checked"' wipe.html | wc -l)" 16
  printf '%s\n' 'sim --story wipe.story --report wipe.html' 'sim --story wipe.story --top' >wipe.raft
  run -0 raftctl run wipe.raft
  assert_equal "$(grep -c 'safety was not checked after wipe' <<<"$output")" 2
  printf 'seed 1 nodes=1 time=60ms faults=none without=liveness,catch-up\n' >seed.story
  raftctl sim --story seed.story --report seed.html
  assert_equal "$(grep -Eo '"state": ?"not_checked"' seed.html | wc -l)" 2
  grep -Eq '"name": ?"catch-up", ?"state": ?"not_checked"' seed.html
}

@test "sim --report lists liveness as held only if it was judged" {
  printf 'nodes 3\nstart all\nrun for 1ms\n' >short.story
  raftctl sim --story short.story --report short.html
  assert_equal "$(grep -Eo '"(liveness|catch-up)", ?"state": ?"not_checked"' short.html | wc -l)" 2
  raftctl sim --seed 1 --nodes 1 --time 10 --faults none --report seed.html
  assert_equal "$(grep -Eo '"state": ?"held"' seed.html | wc -l)" 16
}

@test "sim takes RAFTCTL_SEED only where it would draw a seed" {
  export RAFTCTL_SEED=7
  small=(--nodes 1 --time 10 --faults none)
  run -0 raftctl sim "${small[@]}"
  assert_line --index 0 --regexp '^seed 7: passed '
  run -0 raftctl sim --seeds 1..2 "${small[@]}"
  assert_line --index 0 --partial "seeds 1..2: 2 passed"
  run -2 raftctl sim --seeds 1..2 --seed 7
  echo 'nodes 1' >a.story
  run -0 raftctl sim --story a.story
  assert_output "nodes 1"
  run -0 raftctl sim a.story --report a.html
  refute_output --partial "no effect"
  run -0 raftctl sim --seeds 1..1 --time 1 --report r.html --json --for 600
}

@test "a story warns of a true condition about a node that does not exist" {
  printf 'nodes 3\nexpect not up n3\nexpect not up n4\n' >a.story
  run -0 --separate-stderr raftctl sim --story a.story
  assert_output "$(cat a.story)"
  # shellcheck disable=SC2154 # run sets it
  assert_regex "$stderr" '^warning: line 3: not up n4 is true, but there is no '
}

@test "a story warns of words that it ignores, but not under run" {
  printf '%s\n' 'nodes 3' 'break add term=9 node=n1' 'break rm all node=n2' 'link loss=100% dup=1%' 'heal f1' \
    'trouble loss=1s' 'start all' 'run until n1 commit=1' 'member remove n2 n3' 'run until n1 voters=n1,n3' freeze 'step n1 n9' >a.story
  run -0 --separate-stderr raftctl sim --story a.story
  assert_regex "$stderr" '^warning: line 3: node=n2 is ignored: .*4: no link was .*6: loss=1s is ignored: .*9: n3 is ignored: .*12: n9 is ignored: '
  run -0 raftctl sim --story a.story --svg a.svg
  assert_line --partial "warning: line 6: loss=1s is ignored"
  RAFTCTL_IN_RUN=1 run -0 raftctl sim --story a.story
  refute_output --partial warning
  echo "break rm b1" >>a.story
  run ! raftctl sim --story a.story
  assert_output --partial "there is no breakpoint b1"
}

@test "heal --newest in a story skips a fault that has expired" {
  printf 'nodes 3\ncut n1\nlink n3 loss=1%% for=1us\nrun for 1us\nheal --newest\nheal f1\n' >a.story
  run -1 raftctl sim --story a.story
  assert_output --partial "no such fault: f1"
}

@test "sim --for says what it has not checked, and its stories leave the checkers out" {
  run -0 raftctl sim --seeds 1..1 --for 600 --without commitment,thrift --faults all,wipe,-io
  assert_line --partial "Not checked: the faults wipe; the checkers commitment,thrift"
  assert_line --partial "--faults: a search supports only these faults: loss,"
  printf 'nodes 3 without=thrift\nstart all\nrun for 1ms\n' >some.story
  raftctl sim --story some.story --report some.html
  grep -Eq '"name": ?"thrift", ?"state": ?"not_checked"' some.html
}

@test "sim --story plays a story" {
  run -0 raftctl sim --story "$CHECKOUT/tests/stories/election.story"
  assert_output --partial "-> leader"
  printf 'nodes 3\nexpect leader\n' >wrong.story
  run -1 raftctl sim --story wrong.story
  assert_output --partial "raftctl: sim: wrong.story:2"
}

@test "sim --story says what is no story" {
  run -1 raftctl sim --story .
  assert_output "raftctl: sim: .: it is a directory, not a file"
  run -1 raftctl sim --story elektion
  assert_output --partial "raftctl sim --story lists the bundled stories"
  printf '# A goal, and nothing else.\n\n[    0.000] n1 starts\n' >empty.story
  run -1 raftctl sim --story empty.story
  assert_line "raftctl: sim: empty.story:3: the story contains no commands"
  yes 'nodes 3' | head -c 5M >large.story
  run -1 raftctl sim --story large.story
  assert_output "raftctl: sim: large.story: it is larger than 4096 KiB"
  printf 'nodes 3\nstart all\nrun until leader within=1ms\n' >wrong.story
  run -1 raftctl sim --story wrong.story
  assert_line "raftctl: sim: wrong.story:3: timed out: not true: leader (leader: none)"
  run -2 raftctl sim --story wrong.story --json
  assert_output --partial "a story has no JSON output; omit --json"
}

@test "raftctl-story(7) or the README of the stories has every command" {
  pages=("$CHECKOUT"/{man/raftctl-story.7.md,tests/stories/README.md})
  names=$(sed -nE 's/^    \{"([a-z]+)",( "\1.*|)$/\1/p' "$CHECKOUT/lib/simulator/story/story_commands.c")
  assert [ "$(wc -w <<<"$names")" -ge 30 ]
  for name in $names; do
    grep -qE "\`${name}[ \`]" "${pages[@]}" || fail "no page has $name"
  done
}

@test "sim --minimise of a run that holds says so" {
  run -0 raftctl sim --seed 1 --time 10 --faults none --minimise small
  assert_line "nothing to minimise: the run passed"
  assert [ ! -e small ]
}

@test "sim names the options that have no effect" {
  printf 'nodes 1\nstart all\n' >a.story
  run -0 raftctl sim --story a.story --nodes 5 --churn
  assert_line "raftctl: sim: note: --nodes has no effect with a story"
  assert_line "raftctl: sim: note: --churn has no effect with a story"
  echo $'nodes 1\nexpect leader' > false.story
  run -1 raftctl sim false.story --report a.html
  assert_output --partial 'false.story:2: not true: leader'
  run -0 raftctl sim a.story --report a.html --seed 3
  assert_line "raftctl: sim: note: --seed has no effect with a story"
  run -0 raftctl sim --seeds 1..1 --nodes 1 --time 10 --faults none --choices some
  assert_line --index 0 "raftctl: sim: note: --choices has no effect with --seeds"
  assert_line --index 1 --partial "1 passed"
  run -1 raftctl sim --replay nosuch --choices some --json
  assert_line "raftctl: sim: note: --choices has no effect with --replay"
  run -4 raftctl sim --from nosuch --faults none
  assert_line "raftctl: sim: note: --faults has no effect with --from"
  run -2 raftctl sim --for 0 -- a.story
  assert_output --partial "a story has its own nodes and faults"
}

@test "sim refuses bad options" {
  run -2 raftctl sim --faults nosuch
  assert_output --partial 'unknown fault "nosuch"'
  run -2 raftctl sim --faults ''
  assert_output --partial 'unknown fault ""'
  run -2 raftctl sim --faults -loss
  assert_output --partial "-loss excludes a fault from a list: write all,-loss"
  run -2 raftctl sim --nodes 0
  run -2 raftctl sim --time 0
  run -2 raftctl sim --time 9.9
  assert_output --partial "--time must be at least 10 s"
  run -2 raftctl sim --seeds 5
  run -2 raftctl sim --seeds 9..1
  run -2 raftctl sim --seed 1 --replay five
  run -1 raftctl sim --replay nosuch.choices
  assert_output --partial "nosuch.choices: cannot read it"
  echo hello >wrong
  run -1 raftctl sim --replay wrong
  assert_output --partial "wrong:1: this is not a choice log: it does not begin with raft-choices"
  printf 'raft-choices 9\nnote nodes=99 time=1ms faults=all\n' >wrong
  run -1 raftctl sim --replay wrong
}

@test "sim --top shows the cluster of a seed or a story, at any event" {
  export COLUMNS=140
  run -0 raftctl sim --seed 3 --nodes 3 --faults none --top
  assert_line --index 0 --regexp "raftctl:seed 3 .* 3/3 up  no leader  term 0"
  assert_line --index 0 --partial FROZEN
  run -0 raftctl sim --seed 3 --nodes 3 --faults none --top --at 300
  assert_line --index 0 --regexp "raftctl:seed 3 .* 3/3 up  leader n[1-3]  term 1"
  run -0 raftctl sim --story "$CHECKOUT/tests/stories/figure8_overwritten.story" --top --at 32
  assert_line --index 0 --regexp "raftctl:figure8_overwritten.story .* 5/5 up  leader n1  term 2"
  LINES=50 run -0 raftctl sim --story "$CHECKOUT/tests/stories/figure8_overwritten.story" --top --at 200
  assert_output --regexp 'n5 to n4 +heartbeat +after entry 3 of term 5;'
  printf 'nodes 3\nstart all\nrun to 120ms\nput a 1\nrun for 9ms\n' >put.story
  LINES=40 run -0 raftctl sim --story put.story --top --at 40
  assert_line --regexp ' n3 +t1■ t1■ '
  assert_line --regexp ' 0\.106 s  n1 +election won '
  assert_line --partial '2 held messages'
  run -0 raftctl sim --seed 5 --nodes 4 --time 10 --choices 'my \choices'
  run -0 raftctl sim --replay 'my \choices' --top
  assert_line --index 0 --regexp "raftctl:my .+choices .* [0-4]/4 up"
  printf 'nodes 3\nstart all\nexpect leader\n' >failing.story
  run -0 raftctl sim --story failing.story --top
  assert_line --index 0 --partial "failing.story:3: not true: leader"
  assert_line --index 1 --partial "3/3 up"
}

@test "a failing run prints the command that opens it just before the failure" {
  buggy=${RAFTCTL_BIN%/*}/raftctl_m36 # half of the nodes are a quorum in it
  [[ -x $buggy ]] || skip "the build has no raftctl_m36"
  run -10 "$buggy" sim --seed 4 --nodes 3 --time 12 --minimise small
  for run in "$output" "$("$buggy" sim --replay small || true)"; do
    broken=$(sed -n 's/^  broken:  \[[^]]*\] //p' <<<"$run")
    assert [ -n "$broken" ]
    look=$(sed -n 's/^  look:    raftctl \(.*\)   (just before it)$/\1/p' <<<"$run")
    at=${look##* }
    read -ra words <<<"$look"
    LINES=50 COLUMNS=140 run -0 "$buggy" "${words[@]}"
    refute_output --partial "commitment: "
    LINES=50 COLUMNS=140 run -0 "$buggy" "${words[@]::${#words[@]}-1}" $((at + 1))
    assert_output --partial "$broken"
  done
  run -10 "$buggy" sim --replay small --report failed.html
  grep -q '"fact", *"broken".*"Broken rule: commitment."' failed.html
}

@test "a run that crashes prints the command that opens it just before" {
  buggy=${RAFTCTL_BIN%/*}/raftctl_m37 # an append from the first entry overwrites committed ones
  [[ -x $buggy ]] || skip "the build has no raftctl_m37"
  for seed in {1..100}; do
    run "$buggy" sim --seed "$seed" --nodes 3 --time 12
    [[ $status -eq 0 ]] || break
  done
  assert_equal "$status" 13
  assert_output --partial "raftctl: sim: crashed: "
  for run in "$output" "$("$buggy" sim --replay "sim-$seed.choices" 2>&1 || true)"; do
    look=$(sed -n 's/^  look:    raftctl \(.*\)   (just before it)$/\1/p' <<<"$run")
    at=${look##* }
    read -ra words <<<"$look"
    run -0 "$buggy" "${words[@]}"
    run -13 "$buggy" "${words[@]::${#words[@]}-1}" $((at + 1))
    assert_output --partial "raftctl: sim: crashed: "
    assert_output --partial "with --at $at "
  done
  run -13 "$buggy" sim --seed "$seed" --nodes 3 --time 12 --report crash.html
  grep -Eq 'An assertion has failed: .*"verdict": ?"crashed"' crash.html
}

@test "sim --svg --part draws one part of a story" {
  run -0 raftctl sim --story figure8_overwritten --svg c.svg --part 3
  assert_output --regexp '^[0-9]+ messages drawn in c.svg$'
  grep -q '(c) n5 crashes' c.svg
  grep -q '>leader, term 4<' c.svg
  refute grep -qE '\((a|b|d)\) n1|leader, term [235]' c.svg
  run -4 raftctl sim --story figure8_overwritten --svg e.svg --part 5
  assert_output --partial "--part 5: the story has 4 parts"
  [ ! -e e.svg ]
  run -2 raftctl sim --story figure8_overwritten --svg e.svg --part 1 -n 3
  assert_output --partial "omit --at and --count"
  run -2 raftctl sim --story figure8_overwritten --part 1
  assert_output --partial "--part need --svg"
}

@test "sim --svg draws the messages of a story, a seed and a failing run" {
  run -0 raftctl sim --story "$CHECKOUT/tests/stories/figure8_overwritten.story" --svg figure8.svg
  assert_output --regexp '^[0-9]+ messages drawn in figure8.svg$'
  for text in "(a) n1 leads term 2. Its entry of term 2 reaches only n2." "candidate, term 2" "leader, term 5" \
    ">down<" "vote_reply: term 3, refused" "commit 3" 'class="arrow lost"'; do
    grep -qF -- "$text" figure8.svg || fail "the picture lacks $text"
  done
  python3 -c 'import sys, xml.dom.minidom as dom; dom.parse(sys.argv[1])' figure8.svg
  run -0 --separate-stderr raftctl sim --seed 7 --time 10 --svg - -n 5
  assert_equal "$(grep -c 'class="arrow' <<<"$output")" 5
  printf 'nodes 3\nstart n1\n' >alone.story
  raftctl sim --story alone.story --svg alone.svg
  grep -q '>n3<' alone.svg
  printf '# <b> \xc3\xa9 \x1b[31m\n# %s\nnodes 3\nstart all\nrun until leader\n' "$(printf '\xe2\x82\xac%.0s' {1..99})" >odd.story
  mv odd.story $'odd\xe9.story'
  raftctl sim --story $'odd\xe9.story' --svg odd.svg
  python3 -c 'import sys, xml.dom.minidom as dom; dom.parse(sys.argv[1])' odd.svg
  printf 'nodes 3\n' >nothing.story
  run -1 raftctl sim --story nothing.story --svg nothing.svg
  assert_output --partial "there are no messages to draw"
  raftctl sim --seed 7 --time 10 --svg later.svg --at 2000
  refute grep -q ">0.00 ms<" later.svg
  run -1 raftctl sim --seed 7 --time 10 --svg nosuch/picture.svg
  assert_output --partial "cannot write nosuch/picture.svg: No such file or directory"
  buggy=${RAFTCTL_BIN%/*}/raftctl_m36
  if [[ -x $buggy ]]; then
    run -10 "$buggy" sim --seed 4 --nodes 3 --time 12 --svg failed.svg -n 3
    assert_equal "$(grep -c 'class="arrow' failed.svg)" 3
    run -10 "$buggy" sim --seed 4 --nodes 3 --time 12
    broken=$(sed -n 's/^  broken:  \[[^]]*\] \([a-z ]*: n[0-9]\).*/\1/p' <<<"$output")
    grep -q "${broken:?}" failed.svg
  fi
}

@test "sim --svg: an election with five candidates fits a screen" {
  printf '%s\n' "nodes 7 prevote=off" "timeout n1=110ms n2=110ms n3=110ms n4=110ms n5=110ms n6=190ms n7=190ms" \
    "start all" "run until n1 candidate" "timeout n1=100ms n2=199ms n3=199ms n4=199ms n5=199ms" "run until leader" >five.story
  run -0 raftctl sim --story five.story --svg five.svg
  assert_output "69 messages drawn in five.svg"
  [ "$(sed -n '1s/.* height="\([0-9]*\)".*/\1/p' five.svg)" -le 1080 ]
  assert_equal "$(grep -c 'class="arrow' five.svg)" 69
}

@test "sim --top and --from refuse what they cannot open" {
  run -2 raftctl sim --seed 3 --nodes 3 --faults none --time 10 --top --at 99999999
  assert_output --partial "--at is out of range: the last position is"
  printf 'nodes 3\nstart all\n' >endless.story
  run -2 raftctl sim --story endless.story --top --at 99999999
  assert_output --partial "--at is out of range: the last position is"
  run -2 raftctl sim --seed 3 --at 5
  assert_output --partial "--at needs --top or --svg"
  run -2 raftctl sim --seed 3 --top --svg picture
  assert_output --partial "only one of --top, --svg"
  run -2 raftctl sim --seed 3 --top --count 5
  assert_output --partial "--count and --part need --svg"
  run -2 raftctl sim --seeds 1..2 --svg picture
  assert_output --partial "require a single --seed, --replay, --story or --from"
  run -2 raftctl sim --seeds 1..2 --top
  run -1 raftctl sim --replay nosuch --top
  assert_output --partial "nosuch: cannot read it: No such file or directory"
  echo hello >five
  run -1 raftctl sim --replay five --top
  assert_output --partial "this is not a choice log"
  run -2 raftctl sim --seed 3 --top --json
  run -2 raftctl sim --seed 3 --from demo
  assert_output --partial "only one of --seed, --seeds, --replay, --story and --from"
  run -4 raftctl sim --from nosuch
  run -2 raftctl sim --from ..
  printf 'nodes 3\nstart n7\n' >wrong.story
  run -1 raftctl sim --story wrong.story --top
  assert_output "raftctl: sim: wrong.story:2: no such node: n7"
}

@test "sim --from goes on from the state of a frozen cluster" {
  raftctl up -f "$CHECKOUT/clusters/figure7.yaml" --frozen -d
  name=$(raftctl ls --json | json '["clusters"][0]["name"]')
  run -0 raftctl sim --from "$name"
  assert_line "state n7 term=8 commit=0 log=1x3,2x3,3x5 vote=n1"
  assert_line --regexp '^state n1 term=8 commit=0 log=1x3,4x2,5x2,6x3(,8x1)? vote=n1 role=leader next=n2:1[12],.*,n7:1[12] match=n2:0,.*,n7:0$'
  assert_line "start n1 n2 n3 n4 n5 n6 n7"
  assert_line "run for 2000ms"
  assert_line --partial "n7 appends 10 of term 6"
  COLUMNS=140 run -0 raftctl sim --from "$name" --top
  assert_line --index 0 --partial "7/7 up  leader n1  term 8"
  raftctl -c "$name" down
}

@test "sim --from knows the log of a paused node from the others" {
  calm_up 3
  paused=$(followers | head -n 1)
  raftctl pause "${paused%% *}"
  raftctl put a 1
  raftctl freeze
  run -0 raftctl sim --from default --time 5
  assert_line --regexp "^state ${paused%% *} term=2 .* log=2x"
  assert_line --regexp '^state n2 term=2 commit=[0-9]+ log=2x[0-9x,]+ vote=n2 role=leader '
  assert_line "pause ${paused%% *}"
}

@test "sim --from does not take an uncommitted entry for one that a snapshot has replaced" {
  printf '%s\n' 'name: default' 'nodes: 3' 'snapshot_every: 5' 'election_timeout_ms: 600000' 'heartbeat_ms: 50' > c.yaml
  raftctl up -f c.yaml -d --frozen
  raftctl thaw
  raftctl campaign n1
  raftctl wait leader -t 60
  [ "$(leader)" = n1 ] || raftctl transfer n1 # The first timer of another node may have been very short.
  raftctl wait converged
  commit=$(raftctl status n1 -o commit)
  raftctl pause n2 n3
  while [[ $(raftctl status n1 -o log) == *-"$commit" ]]; do
    run ! raftctl put lost 1 -t 0.2
  done
  raftctl kill all
  raftctl start n2 n3
  raftctl campaign n2
  for i in $(seq 20); do must_put a "$i"; done
  raftctl freeze
  run -0 raftctl sim --from default --time 1
  stale=$(grep -Po '^state n1 .* log=[0-9x]+,\K[0-9]+' <<< "$output")
  new=$(grep -Po '^state n2 .* log=[0-9x]+,\K[0-9]+' <<< "$output")
  [ "$new" -gt "$stale" ]
  assert_line "start n2 n3"
  refute_line --regexp '^state n1 .*role=leader'
}

@test "sim --from takes over faults and timers of a live cluster" {
  cluster_up 3 --timing wan
  raftctl put a 1
  raftctl wait converged
  raftctl freeze
  old=$(leader)
  next=$(($(raftctl status "$old" -o term) + 1))
  raftctl partition isolate "$old"
  raftctl link "$old" loss=5%
  run -0 raftctl sim --from default --time 5
  assert_line --regexp "^timeout n[1-3]=[0-9]+us"
  assert_line --regexp "^cut $old>n[1-3],n[1-3]$"
  assert_equal "$(grep -c "^cut n.>$old$" <<<"$output")" 2
  assert_line --regexp "^link $old>n[1-3],n[1-3] loss=5%$"
  assert_output --regexp "n[1-3] election started for term $next" # Timeouts that are close split the vote.
  raftctl sim --from default --time 5 --svg live.svg
  grep -q "term $next" live.svg
  raftctl thaw
}

@test "sim --from takes over the settings of the cluster" {
  printf '%s\n' 'name: default' 'nodes: 1' 'election_timeout_ms: 700' 'heartbeat_ms: 30' 'pre_vote: true' \
    'check_quorum: false' > "$RAFTCTL_HOME/c.yaml"
  raftctl up -f "$RAFTCTL_HOME/c.yaml" --frozen -d
  run -0 raftctl sim --from default --time 1
  assert_line "nodes 1 T=700000us beat=30000us prevote=on checkquorum=off"
}

@test "sim --from wants a frozen cluster" {
  raftctl up 1 -d
  run -5 raftctl sim --from default
  assert_output --partial "is not frozen; freeze it with: raftctl -c default freeze"
}
