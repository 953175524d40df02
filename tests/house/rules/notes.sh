#!/bin/bash
# SPDX-License-Identifier: MIT
# Only the files that define a note of the status table access it as text or by its kind. All others use its struct, its
# reader and its writer (lib/library/shm/notes.h).
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

list_sources '\.[ch]' lib cmd |
  grep -vE '^lib/(launcher/notes/|library/shm/(notes\.[ch]|node_notes\.c|disk_calls\.c|topology\.c|owners\.c)$|programs/traffic/note\.c$)' |
  xargs -r awk '
    { gsub(/RAFT_SHM_NOTE_BYTES/, "") }
    match($0, /RAFT_SHM_NOTE_[A-Z_]+|raft_shm_note_(read|write|offset|places)|raft_note_(load|store)|notes\/note_keys\.h/) {
      print FILENAME ":" FNR ": raw access to a note: " substr($0, RSTART, RLENGTH)
    }' | conclude
