# SPDX-License-Identifier: MIT
# For files whose tests start Python nodes by the hundred, as a search in virtual time does.

# A node spends more than half of its start on importing json, random, socket and typing, and on compiling the example
# that it extends. This puts the bytecode of tests/programs/lean and of the examples on its path.
# A program that needs the whole standard library, such as an HTTP server, must run with an empty PYTHONPATH.
use_lean_python() {
  /usr/bin/python3 -IS -c '
import os, py_compile, sys
for source in sys.argv[2:]:
    py_compile.compile(source, f"{sys.argv[1]}/{os.path.basename(source)}c", doraise=True)' \
    "$BATS_FILE_TMPDIR/lean" "$CHECKOUT"/tests/programs/lean/*.py "$CHECKOUT"/clusters/own/{raft,socket_raft}.py
  export PYTHONPATH=$BATS_FILE_TMPDIR/lean
}

# Gives the searches of this test one worker. Each further one would start its own copies of the program, and
# play seeds beyond the finding. sim_program.bats and sim_drafts.bats also test searches on all cores.
use_one_core() {
  local fields
  read -ra fields < /proc/self/stat
  taskset -pc "${fields[38]}" "$BASHPID" > /dev/null # the core that it runs on
}
