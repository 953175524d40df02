#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# raftnode without a supervisor: its options, its readiness line, its exit codes, its end.
# bats file_tags=library,needs:ip

load ../cli.bash

setup() {
  RAFTNODE=${RAFTCTL_BIN%/*}/raftnode
  DIR=$(mktemp -d "${BATS_TMPDIR:-/tmp}/raftnode.XXXXXX")
  PIDS=()
}

teardown() {
  end_started "${PIDS[@]}"
  rm -rf "$DIR"
}

# write_spec FILE CLUSTER PORT [APP]: a cluster of one.
write_spec() {
  cat > "$1" << JSON
{"schema":"raftctl.cluster/1","name":"alone","cluster":"$2","seed":"0000000000000001",
 "app":"${4:-kv}","timing":"fast","election_timeout_ms":150,"heartbeat_ms":15,"restart":"no",
 "next_id":2,"nodes":[{"id":1,"slot":0,"host":"127.0.0.1","port":$3}]}
JSON
}

# launch OPTION...: starts a node in the background; READY is its line, PID its process.
launch() {
  rm -f "$DIR/ready"
  mkfifo "$DIR/ready"
  "$RAFTNODE" --ready-fd 7 --key none "$@" 7> "$DIR/ready" > "$DIR/log" 2>&1 3>&- &
  PID=$!
  PIDS+=("$PID")
  read -r READY < "$DIR/ready" || READY=
}

# serve OPTION...: a node of a new spec on a port that is free; ports are drawn until one is.
serve() {
  local tries=20
  READY=
  until [[ $READY == ok ]]; do
    if ((--tries == 0)); then
      cat "$DIR/log" >&2
      return 1
    fi
    PORT=$((16000 - RANDOM % 6000))
    write_spec "$DIR/spec" 00000000000000aa "$PORT"
    launch --spec "$DIR/spec" --id 1 --data "$DIR/n1" "$@"
  done
}

# Returns when the first entry of a new cluster is durable; a dump may be read beside the node.
await_entry() {
  until [[ $("$RAFTNODE" --dump "$DIR/n1" 2> /dev/null) == *noop* ]]; do
    kill -0 "$PID"
    poll_pause
  done
}

# end SIGNAL: sends it and puts the exit code into CODE.
end() {
  kill "-$1" "$PID"
  CODE=0
  wait "$PID" || CODE=$?
}

@test "help lists every option and wrong usage exits 64 with a sentence" {
  run "$RAFTNODE" --help
  assert_success
  local option
  for option in --spec --id --data --table --socket --incarnation --ready-fd --udp-fd --fresh --dump; do
    assert_output --partial "  $option"
  done
  run "$RAFTNODE" --version
  assert_success
  assert_output --regexp '^raftnode [0-9.]+$'
  run "$RAFTNODE"
  assert_failure 64
  assert_output "raftnode: --spec is missing (see --help)"
  run "$RAFTNODE" --speck x
  assert_failure 64
  assert_output "raftnode: unknown option --speck (see --help)"
  run "$RAFTNODE" --fresh -xy
  assert_failure 64
  assert_output "raftnode: unknown option -xy (see --help)"
  run "$RAFTNODE" --id=1 --spec --data
  assert_output "raftnode: --data is missing (see --help)"
  run "$RAFTNODE" -- -a 1 2
  assert_output "raftnode: unexpected argument \"2\" (see --help)"
  run "$RAFTNODE" --id
  assert_failure 64
  assert_output "raftnode: --id needs ID"
  local id
  for id in 0 -1 x 1x 4294967296 " 1" ""; do
    run "$RAFTNODE" --id "$id"
    assert_failure 64
    assert_output "raftnode: --id: \"$id\" is not a valid ID"
  done
}

@test "a command does one job, and names the options that it ignores" {
  local job
  run -64 "$RAFTNODE" --accept-loss
  assert_line "raftnode: --accept-loss needs --data (see --help)"
  for job in --status --check; do
    run -64 "$RAFTNODE" "$job"
    assert_line "raftnode: --spec is missing (see --help)"
  done
  run -64 "$RAFTNODE" config.json 0 --status
  assert_output "raftnode: --status cannot be used with a config (see --help)"
  run -64 "$RAFTNODE" config.json 0 --accept-loss
  assert_output "raftnode: --accept-loss needs --data (see --help)"
  write_spec "$DIR/spec" 00000000000000aa 9000
  run -0 "$RAFTNODE" --spec "$DIR/spec" --id 1 --data "$DIR" --check --lost
  assert_line "raftnode: warning: --lost is ignored without --dump"
  for job in --accept-loss --status --dump=.; do
    run -64 "$RAFTNODE" --spec "$DIR/spec" --id 1 --data "$DIR" "$job" --check
    assert_output --partial "--check cannot be used with ${job%=*}"
  done
}

# Each start of a lone node appends one entry.
@test "with --snapshot-every the log begins behind its snapshot" {
  serve --snapshot-every 1 --snapshot-keep 1
  await_entry
  for start in 2 3; do
    end TERM
    launch --spec "$DIR/spec" --id 1 --data "$DIR/n1" --snapshot-every 1 --snapshot-keep 1
    assert_equal "$READY" ok
    until [[ $("$RAFTNODE" --dump "$DIR/n1" 2> /dev/null) =~ ^\ *$start\ [^$'\n']*$ ]]; do
      kill -0 "$PID"
      poll_pause
    done
  done
}

@test "the manual page has every option of the help and every exit code" {
  local page=$CHECKOUT/man/raftnode.8.md option code
  for option in $("$RAFTNODE" --help | grep -o '^  --[a-z-]*'); do
    run grep -E -- "\`${option}[ \`]" "$page"
    assert_success
  done
  for code in 0 64 65 70 74 75; do
    run grep "^| $code |" "$page"
    assert_success
  done
}

@test "a spec that is missing, broken or without this node exits 64" {
  run "$RAFTNODE" --spec "$DIR/none" --id 1 --data "$DIR/n1" --key none
  assert_failure 64
  assert_output --partial "$DIR/none"
  echo '{"schema":' > "$DIR/spec"
  run "$RAFTNODE" --spec "$DIR/spec" --id 1 --data "$DIR/n1" --key none
  assert_failure 64
  write_spec "$DIR/spec" 00000000000000aa 29999
  run "$RAFTNODE" --spec "$DIR/spec" --id 2 --data "$DIR/n2" --key none
  assert_failure 64
  assert_output "raftnode: cluster alone has no node n2"
  [[ ! -e $DIR/n2 ]]
}

@test "the reason of a failed start goes to the ready descriptor too" {
  write_spec "$DIR/spec" 00000000000000aa 29999
  launch --spec "$DIR/spec" --id 2 --data "$DIR/n2"
  assert_equal "$READY" "error cluster alone has no node n2"
  wait "$PID" || :
  launch --spec "$DIR/spec" --id 1 --data "$DIR/not/there"
  assert_regex "$READY" "^error .*$DIR/not/there"
  launch --spec "$DIR/spec" --id 1 --data "$DIR/n1" --table "$DIR/no-table"
  assert_regex "$READY" "^error .*$DIR/no-table"
  head -c 5000 /dev/zero > "$DIR/torn-table"
  run "$RAFTNODE" --spec "$DIR/spec" --id 1 --data "$DIR/n1" --key none --table "$DIR/torn-table"
  assert_failure 65
}

@test "it serves when it says ok, and SIGTERM, SIGINT and SIGHUP end it with 0" {
  local signal
  for signal in TERM INT HUP; do
    serve --socket "$DIR/sock"
    [[ -S $DIR/sock ]]
    end "$signal"
    assert_equal "$CODE" 0
    [[ ! -e $DIR/sock ]]
  done
}

@test "a data directory of another cluster exits 65 and is left as it was" {
  serve --fresh
  await_entry
  end TERM
  write_spec "$DIR/other" 00000000000000bb "$PORT"
  run "$RAFTNODE" --spec "$DIR/other" --id 1 --data "$DIR/n1" --key none
  assert_failure 65
  assert_output --partial "belongs to node n1 of cluster 00000000000000aa"
  refute_output --partial delete
  run "$RAFTNODE" --dump "$DIR/n1"
  assert_success
  assert_output --partial noop
}

@test "a data directory that a mistyped id has claimed is refused with the way out" {
  serve
  end TERM
  launch --spec "$DIR/spec" --id 11 --endpoint "127.0.0.1:$PORT" --data "$DIR/new"
  assert_equal "$READY" ok
  end KILL
  run -65 "$RAFTNODE" --spec "$DIR/spec" --id 1 --data "$DIR/new" --key none
  assert_output --regexp "belongs to node n11 .* no entries, term or vote, .*--id .*delete $DIR/new/data.mdb$"

  # `backup` and `restore` ask for the end of every log, and pass any complaint on.
  run -0 "$RAFTNODE" --dump "$DIR/new" --position
  assert_output --regexp '^\{"index":0,'

  rm "$DIR/new/data.mdb"
  launch --spec "$DIR/spec" --id 1 --data "$DIR/new"
  assert_equal "$READY" ok
}

@test "a data directory or a port in use exits 75" {
  serve
  run "$RAFTNODE" --spec "$DIR/spec" --id 1 --data "$DIR/n1" --key none
  assert_failure 75
  run "$RAFTNODE" --spec "$DIR/spec" --id 1 --data "$DIR/n2" --key none
  assert_failure 75
  assert_output --partial "$PORT"
}

@test "a --udp-fd that is not its socket exits 64" {
  write_spec "$DIR/spec" 00000000000000aa 20000
  run "$RAFTNODE" --spec "$DIR/spec" --id 1 --data "$DIR/n1" --key none --udp-fd 8 8< /dev/null
  assert_failure 64
  assert_output --partial "descriptor 8 is not a UDP socket bound to this node's endpoint"
}

@test "killed with -9 it goes on where it was" {
  serve --fresh --socket "$DIR/sock"
  await_entry
  end KILL
  assert_equal "$CODE" 137
  launch --spec "$DIR/spec" --id 1 --data "$DIR/n1" --socket "$DIR/sock"
  assert_equal "$READY" ok
  end TERM
  assert_equal "$CODE" 0
  run "$RAFTNODE" --dump "$DIR/n1" --json
  assert_success
  assert_line --index 0 --partial '"index":1,"term":1,"type":"noop"'
}

@test "dump counts from the end, and says what it cannot read" {
  serve --fresh
  await_entry
  end TERM
  run "$RAFTNODE" --dump "$DIR/n1" --first -1 --json
  assert_success
  assert_equal "${#lines[@]}" 1
  run -0 "$RAFTNODE" --dump "$DIR/n1" --lost
  assert_output --regexp '^\{"term":1,"last":[1-9],"lost":0\}$'
  run -74 bash -c '"$@" > /dev/full' - "$RAFTNODE" --dump "$DIR/n1"
  run "$RAFTNODE" --dump "$DIR/n1" --first 999
  assert_success
  assert_output ""
  run "$RAFTNODE" --dump "$DIR/nothing"
  assert_failure 64
  assert_output --partial "$DIR/nothing"
  run "$RAFTNODE" --dump "$DIR/n1" --first x
  assert_failure 64
}

@test "it keeps no descriptor of its parent open" {
  exec 8> "$DIR/held"
  serve
  exec 8>&-
  run ls -l "/proc/$PID/fd"
  refute_output --partial "$DIR/held"
  end TERM
}

@test "an unknown app exits 64" {
  write_spec "$DIR/spec" 00000000000000aa 29999 abacus
  run "$RAFTNODE" --spec "$DIR/spec" --id 1 --data "$DIR/n1" --key none
  assert_failure 64
  assert_output --partial abacus
}

@test "datagrams of no sense and a vanished socket do not end it" {
  serve --socket "$DIR/sock"
  local i
  for i in {1..50}; do
    head -c $((i * 37)) /dev/urandom > "/dev/udp/127.0.0.1/$PORT"
    : > "/dev/udp/127.0.0.1/$PORT"
  done
  rm -f "$DIR/sock"
  await_entry
  end TERM
  assert_equal "$CODE" 0
  run cat "$DIR/log" # It led a cluster of its own and complained of nothing.
  refute_line --regexp 'raftnode:|ERROR|dropped'
  refute_line --regexp '^[^0-9]'
}

@test "an HTTP port that is taken is named, and the exit status is 75" {
  local port
  coproc HOLDER { exec python3 -c '
import socket, sys
held = socket.socket()
held.bind(("127.0.0.1", 0))
held.listen()
print(held.getsockname()[1], flush=True)
sys.stdin.read()'; }
  PIDS+=("$HOLDER_PID")
  read -r port <&"${HOLDER[0]}"
  until [[ ${READY-} == "error http:"* ]]; do # the UDP port may be taken too
    write_spec "$DIR/spec" 00000000000000aa $((16000 - RANDOM % 6000))
    sed -i "s/\"slot\":0/&,\"http_host\":\"127.0.0.1\",\"http_port\":$port/" "$DIR/spec"
    launch --spec "$DIR/spec" --id 1 --data "$DIR/n1"
  done
  assert_equal "$READY" "error http: cannot listen on 127.0.0.1 port $port: Address already in use"
  local code=0
  wait "$PID" || code=$?
  assert_equal "$code" 75
}

# A cluster of one has no timer. The second version arrives right after a report, and no other input follows it.
@test "a node without a key reports once who sends another wire version" {
  serve
  await_entry
  run python3 - "$PORT" "$DIR/log" << 'EOF'
import pathlib, socket, sys, time
sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
for version in 1, 100:
    for _ in range(3): # magic and version begin the header in every version
        sender.sendto(b"RFT1" + bytes([version]) + bytes(51), ("127.0.0.1", int(sys.argv[1])))
    while f"has wire version {version}, not" not in pathlib.Path(sys.argv[2]).read_text():
        time.sleep(0.001)
EOF
  assert_success
  assert_equal "$(grep -cE "a client at 127.0.0.1:[0-9]+ has wire version 1, not" "$DIR/log")" 1
}

@test "a node with a key needs a file that only its user can read" {
  head -c 32 /dev/urandom > "$DIR/key"
  chmod 640 "$DIR/key"
  write_spec "$DIR/spec" 00000000000000aa 9
  run "$RAFTNODE" --spec "$DIR/spec" --id 1 --data "$DIR/n1" --key none --key "$DIR/key"
  assert_failure 64
  assert_output --partial "the key $DIR/key has mode 0640, so other users may have read it: chmod 600 it"
  rm "$DIR/key"
  run "$RAFTNODE" --spec "$DIR/spec" --id 1 --data "$DIR/n1" --key none --key "$DIR/key"
  assert_failure 64
  assert_output --partial "the key $DIR/key cannot be read (No such file or directory): restore it"
  (umask 077 && head -c 32 /dev/urandom > "$DIR/key")
  serve --key "$DIR/key"
}

@test "--status prints what a running node answers, also without a majority" {
  for _ in {1..20}; do # until a port is free
    PORT=$((16000 - RANDOM % 6000))
    write_spec "$DIR/spec" 00000000000000aa "$PORT"
    sed -i "s/\"slot\":0/&,\"http_host\":\"127.0.0.1\",\"http_port\":$PORT/; s/\"next_id\":2/\"next_id\":3,\"founders\":[1,2],\"http_token\":\"a secret\"/" "$DIR/spec"
    launch --spec "$DIR/spec" --id 1 --data "$DIR/n1"
    [[ $READY != ok ]] || break
  done
  run "$RAFTNODE" --spec "$DIR/spec" --id 1 --status
  assert_success
  assert_output --regexp '^\{"role":"(Follower|Candidate)",.*"leader":null,.*"commit":0,"applied":0,.*\}$'
  run -74 bash -c '"$@" > /dev/full' - "$RAFTNODE" --spec "$DIR/spec" --id 1 --status
  sed 's/"id":1/"id":2/' "$DIR/spec" > "$DIR/other_node" && sed 's/aa"/bb"/' "$DIR/spec" > "$DIR/other_cluster"
  run -75 "$RAFTNODE" --spec "$DIR/other_node" --id 2 --status; assert_output --partial "the response is from n1"
  run -75 "$RAFTNODE" --spec "$DIR/other_cluster" --id 1 --status; assert_output --partial "another cluster"
  end TERM
  run "$RAFTNODE" --spec "$DIR/spec" --id 1 --status
  assert_failure 75
  assert_output "raftnode: status: n1 at 127.0.0.1:$PORT: Connection refused"
  run "$RAFTNODE" --spec "$DIR/spec" --id 2 --status
  assert_failure 64
  assert_output "raftnode: status: cluster alone has no node n2 that serves HTTP"
}

# put_members BODY PATTERN: repeats the request until answer and status match; the leader may not be ready.
# It sets answer.
put_members() {
  local end=$((SECONDS + 60))
  until answer=$(curl -sL -m 20 --noproxy '*' -w ' %{http_code}' -X PUT -d "$1" "$MEMBERS") && [[ $answer =~ $2 ]]; do
    ((SECONDS < end)) || fail "$answer" || return
  done
}

# serve_of_three ID...: starts these nodes of a cluster of three.
serve_of_three() {
  local id nodes
  until [[ ${READY-} == ok ]]; do # A port may be taken.
    end_started "${PIDS[@]}"
    PORT=$((16000 - RANDOM % 6000)) nodes='' READY=ok
    for id in 1 2 3; do
      nodes+=",{\"id\":$id,\"slot\":$id,\"host\":\"127.0.0.1\",\"port\":$((PORT + id)),\"http_host\":\"127.0.0.1\",\"http_port\":$((PORT + id))}"
    done
    write_spec "$DIR/spec" 00000000000000aa "$PORT"
    sed -i "s/\"next_id\".*/\"founding\":\"majority\",\"next_id\":4,\"nodes\":[${nodes#,}]}/" "$DIR/spec"
    for id in "$@"; do
      [[ $READY != ok ]] || launch --spec "$DIR/spec" --id "$id" --data "$DIR/$PORT-n$id"
    done
  done
  MEMBERS=http://127.0.0.1:$((PORT + 1))/members
}

@test "PUT /members does not count a voter that has crashed a moment before" {
  serve_of_three 1 2 3
  until curl -fs -m 20 --noproxy '*' "http://127.0.0.1:$((PORT + 3))/health"; do poll_pause; done
  until curl -s -m 20 --noproxy '*' "${MEMBERS%members}status" | grep '"role": *"Leader"'; do
    curl -sL -m 20 --noproxy '*' -X PUT -d '{"id": 1}' "${MEMBERS%members}leader" || true
    poll_pause
  done
  end_started "$PID"
  until curl -fs -m 20 --noproxy '*' "${MEMBERS%members}health"; do poll_pause; done # It has read what n3 had sent.
  put_members '{"members": [{"id": 2, "as": "none"}]}' 'does not hear a majority.* 409$| 200$'
  run -0 curl -s -m 20 --noproxy '*' "$MEMBERS"
  assert_output --regexp '"id": ?"n2", ?"as": ?"voter"'
}

@test "PUT /members takes the answer of GET, and refuses voters without a majority unless forced" {
  serve_of_three 1 2
  put_members '{"members": [{"id": 2, "as": "none"}]}' 'does not hear a majority.* 409$'
  put_members '{"members": [{"id": "n2", "as": "none"}], "force": "yes"}' 'force: expected true or false.* 400$'
  for id in '"n"' '"n0"' '"n-1"' '"n1x"' '"n4294967297"' 0; do
    put_members "{\"members\": [{\"id\": $id, \"as\": \"voter\"}]}" 'id: expected .* 400$'
  done
  put_members '{"members": [{"id": 7, "endpoint": "127.0.0.1:7"}]}' 'id: this node is no member.* 400$'
  run -0 curl -s -m 20 --noproxy '*' "$MEMBERS"
  assert_output --regexp '"id": ?"n2", ?"as": ?"voter"'
  put_members "$output" ' 200$'
  run -0 curl -s -m 20 --noproxy '*' "$MEMBERS"
  refute_output --regexp ":$((PORT + 2))\", ?\"http\": ?\"[0-9.]*:$((PORT + 1))\"" # Redirects go there.
  put_members '{"members": [{"id": 4, "as": "learner", "endpont": "127.0.0.1:7"}]}' '"index":0.* 200$' # committed
  assert_regex "$answer" '"warning":"the key endpont is ignored'
  put_members '{"members": [{"id": 4, "as": "leaving"}]}' ' (200|400)$'
  assert_regex "$answer" 'as: expected none.* 400$'
  put_members '{"joint": true, "members": [{"id": 4, "as": "leaving"}]}' '^\{"index":[0-9]+\}[[:space:]]+200$'
  # One curl sends both requests. To start another one may take longer than the transfer lasts.
  MEMBERS="${MEMBERS%members}{leader,leader}" put_members '{"id": 3}' 'transfer to this node is under way.* 409$'
  put_members '{"members": [{"id": "n2", "as": "none"}], "force": true}' ' 200$'
}

# ends_with TEXT: the node ends by itself with 74.
ends_with() {
  CODE=0
  wait "$PID" || CODE=$?
  assert_equal "$CODE" 74
  run cat "$DIR/log"
  assert_output --partial "the log failed: $1"
}

@test "an idle node ends with 74 when its data folder is deleted or replaced" {
  serve
  rm "$DIR/n1/data.mdb"
  ends_with "its data folder or data.mdb in it was deleted or replaced"
  rm -r "$DIR/n1"
  serve
  mv "$DIR/n1" "$DIR/former"
  cp -r "$DIR/former" "$DIR/n1"
  ends_with "its data folder was moved away"
}

@test "a crash at a damaged page of data.mdb ends the start with 65" {
  serve
  await_entry
  kill "$PID"
  wait "$PID"
  # Each leaf becomes a branch without keys, which fails an assertion of LMDB.
  python3 -c '
import mmap, struct, sys
with open(sys.argv[1], "r+b") as file, mmap.mmap(file.fileno(), 0) as data:
    for flags in range(2 * mmap.PAGESIZE + 10, len(data), mmap.PAGESIZE):
        if data[flags] == 2:
            data[flags:flags + 4] = struct.pack("=HH", 1, 16)' "$DIR/n1/data.mdb"
  run -65 "$RAFTNODE" --spec "$DIR/spec" --id 1 --data "$DIR/n1" --key none
  assert_output --partial "crashed while it used data.mdb, which is probably damaged"
}

@test "a node ends with 74 when its data folder is unmounted" {
  unshare -Urnm true || skip "no namespaces here"
  write_spec "$DIR/spec" 00000000000000aa 9100
  mkdir "$DIR/volume"
  mkfifo "$DIR/ready"
  # shellcheck disable=SC2016 # the inner shell expands them
  PATH=$PATH:/usr/sbin:/sbin unshare -Urnm sh -ec '
    ip link set lo up
    mount -t tmpfs none "$1/volume"
    (read -r _ < "$1/ready"; umount -l "$1/volume") &
    exec "$2" --spec "$1/spec" --id 1 --data "$1/volume/n1" --key none --ready-fd 7 7> "$1/ready"' \
    sh "$DIR" "$RAFTNODE" > "$DIR/log" 2>&1 3>&- &
  PID=$!
  PIDS+=("$PID")
  ends_with "its data folder was unmounted"
}

@test "GET /status shows the same founding on all nodes of a cluster" {
  serve_of_three 1 2 3
  read_founding() { curl -s -m 20 --noproxy '*' "http://127.0.0.1:$((PORT + $1))/status" | json '["founding"]'; }
  for id in 1 3; do
    until curl -fs -m 20 --noproxy '*' "http://127.0.0.1:$((PORT + id))/health" > /dev/null; do poll_pause; done
  done
  [[ $(read_founding 1) =~ ^[0-9a-f]{16}$ ]]
  assert_equal "$(read_founding 3)" "$(read_founding 1)"
}
