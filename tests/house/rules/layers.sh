#!/bin/bash
# SPDX-License-Identifier: MIT
# Which folder may include which. There are no cycles, a third-party header is included by one file, and no
# include uses "../".
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

list_sources '\.[ch]' lib cmd | xargs -r awk '
  BEGIN {
    may["lib/base"] = ""
    may["lib/raft"] = "base"
    may["lib/log"] = "base raft serializer"
    may["lib/serializer"] = "base raft"
    may["lib/faults"] = "base raft"
    may["lib/comms"] = "base raft serializer faults"
    may["lib/app"] = "base raft"
    may["lib/node"] = "base raft log serializer comms app faults"
    may["lib/gate"] = "base raft log serializer comms app faults node"
    may["lib/program"] = "base raft log serializer comms app faults node json"
    may["lib/probe"] = "base raft node shm json program spec"
    may["lib/relay"] = "base faults gate shm program"
    may["lib/virtual"] = "base program spec"
    may["lib/adapter"] = "base raft comms app node json check program"
    may["lib/etcd"] = "base http program"
    may["lib/history"] = "base"
    may["lib/check"] = "base raft log serializer comms app faults node history"
    may["lib/sim"] = "base raft log serializer comms app faults node gate history check spec"
    may["lib/guest"] = "base program virtual adapter sim"
    may["lib/story"] = "base raft log serializer comms app faults node gate history check sim shm view"
    may["lib/player"] = "base raft log serializer comms app faults node gate history check sim story shm"
    may["lib/hunt"] = "base raft sim"
    may["lib/shm"] = "base raft comms faults"
    may["lib/json"] = "base"
    may["lib/http"] = "base raft comms"
    may["lib/tree"] = "base json"
    may["lib/control"] = "base json"
    may["lib/spec"] = "base raft serializer comms app faults shm json tree"
    may["lib/view"] = "base raft comms app faults shm json tree control spec check"
    may["lib/recorder"] = "base raft comms app faults shm json control spec view check"
    may["lib/supervisor"] = "base raft comms app faults shm json tree control spec view"
    may["lib/client"] = "base raft app serializer comms"
    may["lib/server"] = "base raft log serializer comms app faults node gate shm json http control"
    may["lib/embed"] = "base raft comms app node shm server"
    may["cmd/raftnode"] = "base raft log serializer comms app faults node shm json tree control spec supervisor server"
    may["cmd/raftadapter"] = "base raft log serializer comms app faults node shm json spec supervisor check program adapter"
    may["cmd/raftserver"] = "base raft serializer comms app node gate shm json spec check program adapter relay probe etcd view"
    may["cmd/raftshim"] = "virtual"
    may["cmd/raftctl"] = "base program http raft serializer comms app faults shm json tree control spec view recorder supervisor client gate history check sim story hunt player guest"
    only["jansson.h"] = "^lib/json/json\\.c$"
    only["curl/"] = "^lib/probe/ask\\.c$"
    only["pcre2.h"] = "^lib/probe/field\\.c$"
    only["yaml.h"] = "^lib/tree/tree_yaml\\.c$"
    only["sodium.h"] = "^lib/(comms/cipher|serializer/base64)\\.c$"
    only["msgpack.h"] = "^lib/serializer/serializer_msgpack\\.c$"
    only["msgpack/"] = "^lib/serializer/serializer_msgpack\\.c$"
    only["lmdb.h"] = "^lib/log/environment\\.h$"
    only["event2/"] = "^lib/server/"
    only["event.h"] = "^$"
    only["curses.h"] = "^cmd/raftctl/top/screen\\.c$"
    only["ncurses.h"] = "^cmd/raftctl/top/screen\\.c$"
    only["term.h"] = "^cmd/raftctl/top/screen\\.c$"
    for (module in may) known[substr(module, index(module, "/") + 1)] = module
  }
  function say(text) { print FILENAME ":" FNR ": " text }
  FNR == 1 {
    split(FILENAME, path, "/")
    module = path[1] "/" path[2]
    if (!(module in may)) say("module " module " is not in the table of layers")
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
    if (!sub(/\/.*/, "", target)) {
      if (path[1] == "lib") say("include from lib/ is written module/file.h: " header)
      next
    }
    if (!(target in known) || known[target] == module || known[target] !~ /^lib/) next
    if (index(" " may[module] " ", " " target " ") == 0)
      say(module " may not include " target ": " header)
  }' | conclude
