# SPDX-License-Identifier: MIT
# Functions of course.bats and suites.bats, which start nodes with `raftnode config.json INDEX` and use HTTP only.
# PATIENCE is the time limit of a condition in seconds, ANSWER that of an HTTP answer.

load ../cli.bash

PATIENCE=${COURSE_PATIENCE:-60}
ANSWER=${COURSE_ANSWER:-$PATIENCE}
BASE=11000
YES='{"success": true}'
NO='{"success": false}'

# Each test has its own folder and its own address in 127/8, so its ports are free.
begin_course() {
  RAFTNODE=${RAFTCTL_BIN%/*}/raftnode
  DIR=$(mktemp -d "${BATS_TMPDIR:-/tmp}/course.XXXXXX")
  cd "$DIR" || return 1
  IP=127.$((BASHPID >> 16 & 127 | 128)).$((BASHPID >> 8 & 255)).$((BASHPID & 255))
  PIDS=()
  FIELDS=()
  TIMING=
  LEADER=0
  SEQ=0
}

end_course() {
  end_started "${PIDS[@]}"
  [[ -n ${BATS_TEST_COMPLETED:-} ]] || tail -n 20 "$DIR"/log.* >&2
  cd / && rm -rf "$DIR"
}

# port I: the HTTP port of node I; the first node is 0.
port() { echo $((BASE + 2 * $1)); }

# write_config N: writes config.json for N nodes; FIELDS[i] are more fields of node i, TIMING is for all.
write_config() {
  local i rows=()
  for ((i = 0; i < $1; i++)); do
    rows+=("{\"ip\": \"$IP\", \"port\": $(port "$i"), \"internal_port\": $((BASE + 2 * i + 1))${FIELDS[i]:+, ${FIELDS[i]}}}")
  done
  (IFS=,; echo "{\"addresses\": [${rows[*]}], \"_comment\": \"from a test\"${TIMING:+, \"timing\": \"$TIMING\"}}") > config.json
}

# launch I [OPTION..]: starts node I; READY is the line that it prints when it is ready.
launch() {
  local i=$1
  shift
  rm -f "ready.$i"
  mkfifo "ready.$i"
  "$RAFTNODE" config.json "$i" --ready-fd 7 "$@" 7> "ready.$i" > /dev/null 2>> "log.$i" 3>&- &
  PIDS[i]=$!
  read -r READY < "ready.$i" || READY=
}

# place N: writes config.json for N nodes, with ports that this test has not used.
place() {
  BASE=$((11000 + (BASE - 10900) % 20000))
  rm -f leaders
  write_config "$1"
}

# serve N: starts N nodes; their data is in $DATA.0, $DATA.1 and so on, if DATA is set.
serve() {
  local i
  place "$1"
  for ((i = 0; i < $1; i++)); do
    launch "$i" ${DATA:+--data "$DATA.$i"}
    assert_equal "$READY" ok
  done
}

# stop I [SIGNAL]: ends node I; STATUS is its exit code.
stop() {
  STATUS=0
  kill "-${2:-TERM}" "${PIDS[$1]}"
  wait "${PIDS[$1]}" 2> /dev/null || STATUS=$?
  unset "PIDS[$1]"
}

# call I METHOD PATH [BODY [OPTION..]]: prints the body of the answer.
call() {
  curl -s --max-time "$ANSWER" -X "$2" ${4:+-d "$4"} "${@:5}" "http://$IP:$((BASE + 2 * $1))$3"
}

# code I METHOD PATH [BODY]: prints the HTTP status.
code() { call "$1" "$2" "$3" "${4:-}" -o /dev/null -w '%{http_code}'; }

# fetch_status I: sets STATE to the status of node I. Most requests are of this kind, and a start of curl costs 10 ms.
fetch_status() {
  local socket result=0
  { exec {socket}<> "/dev/tcp/$IP/$((BASE + 2 * $1))"; } 2> /dev/null || return
  printf 'GET /status HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n' "$IP" >&"$socket"
  read -r -N 65536 -t "$ANSWER" -u "$socket" STATE || result=$?
  exec {socket}>&-

  # read returns 1 at the end of the stream.
  ((result == 1)) && [[ $STATE == *$'\r\n\r\n'* ]] || return
  STATE=${STATE#*$'\r\n\r\n'}
}

status() { fetch_status "$1" && echo "$STATE"; }
view() { call "$1" GET /force-view-state-machine; }

# field I NAME: prints a field of the status of node I.
field() {
  fetch_status "$1" || return 1
  [[ $STATE =~ \"$2\":\"?([A-Za-z0-9_]+) ]] && echo "${BASH_REMATCH[1]}"
}

# eventually COMMAND..: repeats the command until it succeeds.
eventually() {
  local end=$((SECONDS + PATIENCE))
  until "$@"; do
    if ((SECONDS >= end)); then
      echo "time limit: $*" >&2
      return 1
    fi
    poll_pause
  done
}

# until_is WORD COMMAND..: repeats the command until it prints WORD.
until_is() {
  GOT=
  eventually gets "$@" || {
    echo "not \"$1\" but \"$GOT\"" >&2
    return 1
  }
}

gets() { GOT=$("${@:2}") && [[ $GOT == "$1" ]]; }

# stance I: prints the role of node I, its term and its leader, all from one answer.
stance() {
  fetch_status "$1" || return 1
  [[ $STATE =~ ^\{\"role\":\"(Leader|Candidate|Follower)\",\"term\":([0-9]+),.*\"leader\":\"?([a-z0-9]+) ]] &&
    echo "${BASH_REMATCH[*]:1}"
}

# find_leader: waits for a leader; LEADER is the one with the highest term, HIGH is this term.
find_leader() { eventually see_leader; }

# see_leader: the same without waiting. It records each leader and its term in the file leaders.
see_leader() {
  local i role term high=0
  for i in "${!PIDS[@]}"; do
    read -r role term _ < <(stance "$i") && [[ $role == Leader ]] || continue
    echo "$term $i" >> leaders
    ((term <= high)) || { high=$term LEADER=$i HIGH=$term; }
  done
  ((high > 0))
}

# is_settled: one node leads, and all other running nodes follow it.
is_settled() {
  local i role
  see_leader || return
  for i in "${!PIDS[@]}"; do
    role=Follower
    ((i != LEADER)) || role=Leader
    [[ $(stance "$i") == "$role $HIGH n$((LEADER + 1))" ]] || return
  done
}

# leaders_alone: no term had two leaders.
leaders_alone() { assert_equal "$(sort -u leaders | cut -d ' ' -f 1 | uniq -d)" ""; }

# reach_term I TERM: node I has at least this term, and there is no leader.
reach_term() { ! see_leader && (($(field "$1" term) >= $2)); }

# isolate_leader: stops all other nodes; succeeds if the leader still leads.
isolate_leader() {
  local i
  kill -CONT "${PIDS[@]}"
  see_leader || return
  for i in "${!PIDS[@]}"; do ((i == LEADER)) || kill -STOP "${PIDS[i]}"; done
  [[ $(stance "$LEADER") == "Leader $HIGH "* ]]
}

# These functions send a request to the leader and compare the whole body of the answer.
create() { due "$2" PUT /topic "{\"topic\": \"$1\"}"; }
list() { due "$1" GET /topic; }
put() { due "$3" PUT /message "{\"topic\": \"$1\", \"message\": \"$2\"}"; }
get() { due "$2" GET "/message/$1"; }
said() { echo "{\"success\": true, \"message\": \"$1\"}"; }
topics() { local all; printf -v all ', "%s"' "$@"; echo "{\"success\": true, \"topics\": [${all#, }]}"; }

# due BODY METHOD PATH [DATA]: sends a request and expects BODY; CODE is the HTTP status. The request has a number, so
# it can be repeated during an election and still runs once. With COURSE_PLAIN it has none and is sent once.
due() {
  SEQ=$((SEQ + 1))
  if [[ -n ${COURSE_PLAIN:-} ]]; then
    take_answer "${@:2}"
  else
    eventually ask "${@:2}"
  fi
  assert_equal "$BODY" "$1"
}

# ask METHOD PATH [DATA]: sends command SEQ; fails if there is no leader or the outcome is unknown.
ask() {
  local no='^503|^400(not the leader|there is no leader)$'
  if take_answer "$1" "$2" "${3:-}" -H "X-Raft-Client: 0123456789abcdef0123456789abcdef" \
    -H "X-Raft-Seq: $SEQ" && [[ ! $CODE$WHY =~ $no ]]; then return 0; fi
  see_leader
  return 1
}

take_answer() {
  local text
  text=$(call "$LEADER" "$1" "$2" "${3:-}" "${@:4}" -w '\n%{http_code}%header{x-raft-reason}') || return
  BODY=${text%$'\n'*}
  text=${text##*$'\n'}
  CODE=${text:0:3}
  WHY=${text:3}
}

# refusals I: prints the answers of node I to four requests in one line.
refusals() {
  call "$1" PUT /topic '{"topic": "other"}' && call "$1" GET /topic &&
    call "$1" PUT /message '{"topic": "dog", "message": "x"}' && call "$1" GET /message/dog
}

refuses() { assert_equal "$(refusals "$1")" "$NO$NO$NO$NO"; }
