#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The page of a report in a real browser. tests/cli/page has its checks.
# bats file_tags=cmd,needs:browser,slow
load ../cli.bash
load ../calm.bash

setup() {
  cluster_home
  require_browser
  pages=$CHECKOUT/tests/cli/page
}
teardown() { cluster_down; }

write_reports() {
  run -0 raftctl sim --story "$CHECKOUT/tests/stories/split_vote.story" --report "$RAFTCTL_HOME/report.html"
  run -0 raftctl sim --story "$CHECKOUT/tests/stories/figure8_overwritten.story" --report "$RAFTCTL_HOME/figure8.html"
}

# browse ADDRESS [OPTION..]: prints the page as its scripts have made it, without them.
browse() {
  HOME=$RAFTCTL_HOME "${browser[@]}" "${@:2}" --dump-dom "file://$RAFTCTL_HOME/$1" 2> "$RAFTCTL_HOME/browser.txt" |
    sed '/<script/,$d' | grep . || cat "$RAFTCTL_HOME/browser.txt"
}

@test "the address of a step shows its sentence, the reason and the state" {
  write_reports
  "$pages/make" play "$RAFTCTL_HOME/report.html" "$RAFTCTL_HOME/figure8.html" > "$RAFTCTL_HOME/page.html"
  run -0 browse "page.html#1.24"
  assert_output --partial '<p class="say">n3 stores entry 2 of term 2.</p>'
  assert_output --partial '<p class="place">Step 24 of 49 · Term 4: n1 leads</p>'
  assert_output --partial 'Entry 2 of term 2 is on 3 of 5 nodes and not committed'
  assert_output --partial '<tr><td>n3</td><td>follower</td><td>4</td><td>n1</td><td>1 2</td><td>nothing</td></tr>'
  assert_output --partial 'Split vote: term 1 got no leader'
  run -0 browse figure8.html
  assert_output --regexp 'id="summary".*<g id="commits"><rect.*<td>n1 down</td><td>n5</td><td class="number">3</td>.*id="player"'
  assert_output --regexp ' failovers: median [1-9][0-9.]* ms, worst '
}

@test "a program that is restarted when it has won an election has run and has led" {
  printf '%s\n' 'nodes 3 T=536ms beat=100ms' 'start all' 'until lead' 'restart n1' 'restart n2' 'restart n3' > "$RAFTCTL_HOME/restart.story"
  run -0 raftctl sim --story "$RAFTCTL_HOME/restart.story" --report "$RAFTCTL_HOME/restart.html" -- python3 "$CHECKOUT/clusters/own/raft.py"
  run -0 browse restart.html
  assert_output --regexp 'Then n[123] led term 1\.'
  refute_output --partial 'No leader was seen in this run'
}

@test "the closing comment of a story is told once" {
  printf '%s\n' 'nodes 3' 'start all' 'elect n1' '# The end.' > "$RAFTCTL_HOME/end.story"
  run -0 raftctl sim --story "$RAFTCTL_HOME/end.story" --report "$RAFTCTL_HOME/end.html"
  run -0 grep -o '"say","The end[^]]*' "$RAFTCTL_HOME/end.html"
  assert_output '"say","The end."'
}

# fails LINES [ARGUMENT..]: writes the page of a story with these lines, and opens it.
fails() {
  printf 'nodes 3\nstart all\n%b\n' "$1" > "$RAFTCTL_HOME/failed.story"
  run ! raftctl sim --story "$RAFTCTL_HOME/failed.story" --report "$RAFTCTL_HOME/failed.html" "${@:2}"
  run -0 browse failed.html
  assert_output --partial '<section id="tell" aria-live="polite" aria-atomic="true" class="broken"'
  assert_output --regexp 'id="player".*id="summary"'
}

@test "each kind of failed run opens at its failure" {
  fails 'elect n1\nelect n2 voters=n3\nrun for 5ms\nexpect no-leader'
  assert_output --partial '>Failed: an expectation does not hold in step '
  sed 's/"read_ok"/"other"/' "$CHECKOUT/clusters/own/raft.py" > "$RAFTCTL_HOME/mute.py"
  fails 'link all loss=1%\nrun for 1ms\nverify' -- python3 "$RAFTCTL_HOME/mute.py"
  assert_output --partial '>Not live: the cluster makes no progress in step '
  [[ $output =~ \ in\ [0-9]+\.[0-9]\ s\ without ]]
  waited=$(tr -cd 0-9 <<< "${BASH_REMATCH[0]##* in }")
  length=$(grep -o -m 1 '"length_ms":[0-9]*' "$RAFTCTL_HOME/failed.html")
  assert [ $((10#$waited * 100)) -le $((${length#*:} + 50)) ]
  assert_output --regexp 'A network fault begins: link [^<]* loss=1%.*A network fault ends: link [^<]* loss=1%'
  sed 's/"request_vote"/1 \/ 0/' "$CHECKOUT/clusters/own/raft.py" > "$RAFTCTL_HOME/crash.py"
  fails 'run for 5s' -- python3 "$RAFTCTL_HOME/crash.py"
  assert_output --partial '>Crashed: a node crashes in step '
}

@test "the page of a lost term opens at the restart that lost it" {
  cd "$RAFTCTL_HOME"
  sed 's/if os.path.exists(file)/if False/' "$CHECKOUT/clusters/own/socket_raft.py" > my.py
  printf '%s\n' 'nodes 3 T=1s' 'start all' 'elect n1' 'elect n2' 'isolate n2' 'restart n2' 'restart n1' 'run for 2s' > s.story
  run -10 raftctl sim --story s.story --report lost.html -- python3 my.py '{host}:{port}' '{peers}'
  run -0 browse lost.html
  assert_output --regexp '<p class="say">[^<]*start[^<]*</p>[^<]*<p class="why">This restart leads to the failure in step [0-9]+: n[12] had'
}

@test "the report of a program that exited with an error opens there" {
  raftctl up 1 -d --restart never -- python3 "$CHECKOUT/clusters/own/raft.py"
  raftctl kill -s USR1 n1
  raftctl wait down n1
  raftctl report "$RAFTCTL_HOME/ended.html"
  run -0 browse ended.html
  assert_output --partial '>Failed: a node exits with an error in step '
  assert_output --regexp '<p class="bad">n1 exited with an error'
}

@test "the page of a broken rule in a story has its usual causes" {
  cd "$RAFTCTL_HOME"
  run -10 raftctl sim --seed 1 --for 600 --report found.html -- python3 "$CHECKOUT/tests/programs/own/mistake.py" own_vote_twice
  run -0 browse found.html
  assert_output --partial '<button id="proof">'
  assert_output --partial 'Usual causes:'
}

@test "the report of a failed test opens with its reason, and no report of a crash is green" {
  cd "$RAFTCTL_HOME"
  RAFTCTL_TEST_ARTIFACTS=failures run -1 "$RAFTCTL_BIN" test 1 -- "$RAFTCTL_BIN" assert no-leader
  run -0 browse "$(echo failures/*/*/report.html)"
  assert_output --regexp '<title>FAILED: test 1 .*<body><section id="test"[^>]*><h1 class="bad">FAILED: '
  assert_output --regexp 'assert no-leader</code> exited with 1.*Zoom in.*id="player"'
  assert_output --regexp '<td>-[0-9.]+ s [^<]*</td><td><code>raftctl up'

  cluster_up 1
  raftctl allow crash
  kill -SEGV "$(node_pid n1)"
  wait_for down n1
  run -1 raftctl kill n1
  raftctl report crash.html
  run -0 browse crash.html
  assert_output --regexp 'id="summary">(<p class="bad">[^<]*</p>)*<p class="bad">Not passed: n1 [^<]* crashed'
  assert_output --partial 'kill n1</code><span class="bad"> ✗ failed with exit code 1'
}

@test "the lanes and the steps agree on the start of a node" {
  cluster_up 3
  raftctl wait leader
  raftctl report "$RAFTCTL_HOME/start.html"
  run -0 browse start.html
  assert_output --partial 'led term'
  refute_output --partial 'Active faults'
  assert_output --regexp '[1-8] of 9 invariants were checked'
  assert_output --regexp 'too little evidence to check [^<]*a node loses no vote'
  assert_output --partial ">default: raftctl's own Raft</h2>"
  assert_output --regexp '<p>Timing: election timeout [0-9]+-[0-9]+ ms, heartbeat'
  raftctl freeze
  raftctl poke n2 term=99
  raftctl report "$RAFTCTL_HOME/edited.html"
  run -0 browse edited.html
  refute_output --regexp 'Safe: all|[1-9] of 9 invariants were checked'
  assert_output --regexp '9 of 9 [^<]* edited by hand'
}

@test "the headline has three lines, and the lanes show a kill, a pause and frozen time" {
  calm_up 3
  raftctl kill n1
  raftctl pause n3
  raftctl freeze
  raftctl report "$RAFTCTL_HOME/faults.html"
  run -0 browse faults.html
  headline='<p[^>]*>[^<]*</p><p class="figure">[0-9]+ outage[^<]*</p><p>Timing: [^<]*</p>'
  assert_output --regexp "<div id=\"summary\">$headline</div>"
  assert_output --regexp 'id="fault-lane">.*<title>n1: killed.*<title>n3: paused.*id="frozen-time"[^>]*><rect'
  assert_output --partial '<td class="cause">no majority: n1 was down, n3 was paused; ongoing</td>'
  assert_output --regexp '<b>Outage of [^<]*</b> Active faults: [^<]*n[1-5]: '
}

@test "a report lists the commands above the outages, and counts equal faults" {
  calm_up 3
  for _ in 1 2 3; do
    raftctl kill n1
    raftctl start n1
  done
  raftctl report "$RAFTCTL_HOME/commands.html"
  run -0 browse commands.html
  assert_output --partial '<p>Faults: n1: killed by signal 9 (3 times)</p>'
  assert_output --regexp 'id="command-lane">.*<title>kill n1</title>.*<title>start n1</title>.*id="fault-lane"'
  assert_output --regexp '<div id="commands">.*UTC\)</td><td><code>kill n1</code>.*<h2>Failovers and outages'
}

@test "the page of a running, a finished and a simulated run names the network and a thin link" {
  cd "$RAFTCTL_HOME"
  echo '{nodes: 3, network: [{link: all, delay: 1ms, bandwidth: 100mbit}, {link: n1-n2, bandwidth: unlimited}]}' > thin.yaml
  raftctl up -f thin.yaml -d
  raftctl link n1-n3 bandwidth=10mbit
  raftctl report running.html
  raftctl down
  raftctl report --previous finished.html
  printf '%s\n' 'nodes 3' 'network all delay=1ms bandwidth=100mbit' 'network n1-n2 bandwidth=unlimited' 'start all' \
    'link n1-n3 bandwidth=10mbit' 'run for 1s' > thin.story
  raftctl sim --story thin.story --report simulated.html

  for name in running finished simulated; do
    run -0 browse $name.html
    assert_output --partial '<p>Network: all delay=1ms bandwidth=100mbit · n1-n2 bandwidth=unlimited</p>'
    assert_output --regexp '<p>Faults: link n1[^<]* bandwidth=10mbit</p>'
  done
}

@test "a lesson of the course shows values, the client's answer, and questions whose answers are hidden" {
  run -0 raftctl lab --page "$RAFTCTL_HOME/course.html"
  run -0 browse "course.html#4.7" --window-size=1366,768
  assert_output --partial '<p class="say">n1 applies x=1 and answers the client: ok.</p>'
  assert_equal "$(grep -o 'state x=1<' <<< "$output" | wc -l)" 1
  assert_output --partial '<g class="client" opacity="1.00">'
  assert_output --partial '<details><summary>When does the client get its answer?</summary>'
  assert_output --partial '>7. Figure 8 (e): the entry is safe</a>'
  run -0 browse "course.html#2.18" --window-size=1366,768
  assert_output --regexp '<td>n1</td><td>down</td>(<td>[^<]*</td>){3}<td>up to entry 1</td>'
  run -0 browse "course.html#9.14" --window-size=1366,768
  assert_output --partial '<td>n4</td><td>learner</td>'
  assert_output --partial '>M</text>'
}

@test "words fit on five screens; keys, buttons, swipes and paper work" {
  write_reports
  "$pages/make" check "$RAFTCTL_HOME/report.html" "$RAFTCTL_HOME/figure8.html" "$pages/checks.js" > "$RAFTCTL_HOME/page.html"
  run -0 browse page.html
  output=$(sed 's/.*<pre id="results">//; /<iframe/,$d' <<< "$output")
  echo "$output"
  assert_equal "$(grep -c ' checks, 0 failed$' <<< "$output")" 5
}
