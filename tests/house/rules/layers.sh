#!/bin/bash
# SPDX-License-Identifier: MIT
# Which folder may include which. The groups of lib/ and the wings of cmd/raftctl include only earlier ones, so nothing
# that runs real clusters needs the simulator. A third-party header is included by one file, and no include uses "../".
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

folders=$(find cmd/raftctl -mindepth 2 -maxdepth 2 -type d -printf '%P ' 2>/dev/null || true)

list_sources '\.[ch]' lib cmd | xargs -r awk -v folders="$folders" '
  BEGIN {
    for (i = split("library launcher observer programs simulator", names, " "); i > 0; i--) group_rank[names[i]] = i
    for (i = split("common run watch judge shell main.c", names, " "); i > 0; i--) wing_rank[names[i]] = i
    for (wing in wing_rank) wing_of[wing] = wing
    for (i = split(folders, names, " "); i > 0; i--) {
      split(names[i], path, "/")
      wing_of[path[2]] = path[1]
    }
    may["lib/library/base"] = ""
    may["lib/library/raft"] = "base"
    may["lib/library/serializer"] = "base raft"
    may["lib/library/log"] = "base raft serializer"
    may["lib/library/faults"] = "base raft"
    may["lib/library/comms"] = "base raft serializer faults"
    may["lib/library/app"] = "base raft"
    may["lib/library/node"] = "base raft log serializer comms app faults"
    may["lib/library/gate"] = "base raft log serializer comms app faults node"
    may["lib/library/shm"] = "base raft comms faults"
    may["lib/library/publish"] = "base raft node shm"
    may["lib/library/json"] = "base"
    may["lib/library/control"] = "base json"
    may["lib/library/http"] = "base raft comms"
    may["lib/library/server"] = "base raft log serializer comms app faults node gate shm publish json http control"
    may["lib/library/embed"] = "base raft comms app node shm server"
    may["lib/launcher/tree"] = "base json"
    may["lib/launcher/spec"] = "base raft serializer comms app faults shm json tree"
    may["lib/launcher/client"] = "base raft app serializer comms"
    may["lib/launcher/disk"] = "base faults shm"
    may["lib/launcher/live"] = "base raft"
    may["lib/launcher/ledger"] = "base json"
    may["lib/launcher/notes"] = "base raft faults shm json live"
    may["lib/launcher/view"] = "base raft comms app faults shm json tree control spec live notes"
    may["lib/launcher/archive"] = "base raft serializer shm view notes"
    may["lib/launcher/supervisor"] = "base disk raft comms app faults shm json tree control spec view archive notes live ledger"
    may["lib/observer/timeline"] = "base raft comms app faults shm json control spec view live archive"
    may["lib/observer/narrator"] = "base raft comms app faults shm json control spec view live archive timeline"
    may["lib/observer/recording"] = "base raft comms app faults shm json control spec view live archive timeline narrator notes"
    may["lib/observer/history"] = "base"
    may["lib/programs/process"] = "base disk supervisor"
    may["lib/programs/dialect"] = "base raft json"
    may["lib/programs/rules"] = "base raft node dialect"
    may["lib/programs/adapter"] = "base raft comms app node gate json live dialect rules notes"
    may["lib/programs/probe"] = "base raft app serializer node shm json process spec grpc netrpc"
    may["lib/programs/netrpc"] = "base serializer json traffic"
    may["lib/programs/grpc"] = "base serializer json spec traffic"
    may["lib/programs/relay"] = "base faults gate shm http process supervisor"
    may["lib/programs/etcd"] = "base http rules"
    may["lib/programs/traffic"] = "base json http live dialect rules notes"
    may["lib/simulator/check"] = "base raft log serializer comms app faults node history"
    may["lib/simulator/sim"] = "base raft log serializer comms app faults node gate history check spec"
    may["lib/simulator/story"] = "base raft log serializer comms app faults node gate history check sim shm publish view"
    may["lib/simulator/player"] = "base raft log serializer comms app faults node gate history check sim story shm publish"
    may["lib/simulator/hunt"] = "base raft sim"
    may["lib/simulator/virtual"] = "base disk process spec dialect"
    may["lib/simulator/guest"] = "base disk raft app shm spec dialect rules virtual adapter check sim probe etcd traffic grpc server notes"
    may["lib/simulator/search"] = "base supervisor check story hunt guest"
    may["lib/package/static"] = ""
    may["cmd/raftnode"] = "base disk raft log serializer comms app faults node shm json tree control spec supervisor server"
    may["cmd/raftadapter"] = "base disk raft log serializer comms app faults node shm json control spec supervisor server live process dialect rules adapter client probe notes"
    may["cmd/raftserver"] = "base raft serializer comms app node gate shm json spec live process dialect rules adapter relay probe etcd traffic grpc view notes supervisor"
    may["cmd/raftshim"] = "base disk virtual"
    may["cmd/raftctl"] = "base disk process relay dialect rules adapter live http raft log serializer comms app faults shm json tree control spec view archive timeline narrator recording supervisor client gate history traffic grpc notes probe ledger"
    # Only these may include the simulator. chaos shares the syntax of --faults with it, and suggests a search.
    simulates = "^cmd/raftctl/(shell/|judge/(simulate/|lab/|chaos/(random/disks[.]h|setup[.]c)))"
    only["jansson.h"] = "^lib/library/json/json\\.c$"
    only["curl/"] = "^lib/programs/probe/ask\\.c$"
    only["pcre2.h"] = "^lib/programs/probe/field\\.c$"
    only["nghttp2/"] = "^lib/programs/(traffic/grpc|grpc/call)\\.c$"
    only["yaml.h"] = "^lib/launcher/tree/tree_yaml\\.c$"
    only["sodium.h"] = "^lib/library/(comms/cipher|serializer/base64)\\.c$"
    only["msgpack.h"] = "^lib/(library/serializer/serializer_msgpack|launcher/archive/format)\\.c$"
    only["msgpack/"] = "^lib/library/serializer/serializer_msgpack\\.c$"
    only["lmdb.h"] = "^lib/library/log/environment\\.h$"
    only["event2/"] = "^lib/library/server/"
    only["event.h"] = "^$"
    only["curses.h"] = "^cmd/raftctl/watch/top/screen\\.c$"
    only["ncurses.h"] = "^cmd/raftctl/watch/top/screen\\.c$"
    only["term.h"] = "^cmd/raftctl/watch/top/screen\\.c$"
    for (module in may) {
      depth = split(module, path, "/")
      known[path[depth]] = module
    }
  }
  function say(text) { print FILENAME ":" FNR ": " text }
  FNR == 1 {
    split(FILENAME, path, "/")
    module = path[1] "/" path[2] (path[1] == "lib" ? "/" path[3] : "")
    if (!(module in may)) say("module " module " is not in the table of layers")
    if (module == "cmd/raftctl" && !(path[3] in wing_rank)) say(path[3] " is not a wing of cmd/raftctl")
  }
  match($0, /^ *# *include *["<][^">]+/) {
    header = substr($0, RSTART, RLENGTH)
    sub(/^ *# *include *["<]/, "", header)
    if (header ~ /\.\.\//) say("include climbs with ../: " header)
    for (name in only)
      if ((header == name || (name ~ /\/$/ && index(header, name) == 1)) && FILENAME !~ only[name])
        say(header " has one user, and it is not this file")
    if ($0 !~ /"/) next
    target = header
    sub(/_commands\.h$/, "/", target)
    if (!sub(/\/.*/, "", target)) {
      if (path[1] == "lib") say("include from lib/ is written module/file.h: " header)
      next
    }
    if (module == "cmd/raftctl" && target in wing_of) {
      if (wing_rank[wing_of[target]] > wing_rank[path[3]]) say("wing " path[3] " may not include wing " wing_of[target] ": " header)
      next
    }
    if (!(target in known) || known[target] == module || known[target] !~ /^lib/) next
    split(known[target], other, "/")
    if (other[2] == "simulator" && FILENAME ~ simulates) next
    if (path[1] == "lib" && group_rank[other[2]] > group_rank[path[2]])
      say("group " path[2] " may not include group " other[2] ": " header)
    else if (index(" " may[module] " ", " " target " ") == 0)
      say(module " may not include " target ": " header)
  }' | conclude
