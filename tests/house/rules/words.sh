#!/bin/bash
# SPDX-License-Identifier: MIT
# Rejects functions without bounds or with hidden state, sleeping (but in the programs of tests/programs/clock and in poll_pause),
# fork outside two files, two forms of sizeof, __FILE__ in tests, and marks of unfinished work.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

{
  list_sources '\.[ch]' lib cmd clusters tests | xargs -r awk '
    /(^|[^A-Za-z])(TO[D]O|FIX[M]E|XX[X])([^A-Za-z]|$)/ { print FILENAME ":" FNR ": unfinished work is an issue, not a comment" }
    {
      gsub(/\\"/, "")
      gsub(/"[^"]*"/, "\"\"")
      gsub(/\/\*.*\*\//, "")
      if ($0 ~ /^ *(\*|\/\*|\/\/)/) next
      banned = "strcpy|strcat|stpcpy|sprintf|vsprintf|gets|atoi|atol|atoll|atof|strtok|rand|srand|random|srandom|drand48|alloca|popen" (FILENAME ~ /^tests/ ? "" : "|system|setjmp|longjmp") (FILENAME ~ /^tests\/programs\/clock/ ? "" : "|time|sleep|usleep|nanosleep|clock_nanosleep")
      if (match($0, "(^|[^A-Za-z0-9_>.])(" banned ")\\("))
        print FILENAME ":" FNR ": banned function" ": " substr($0, RSTART, RLENGTH - 1)
      if (/sizeof\((\*|[a-z_]+(->|\.|\[|\)))/ && !/sizeof\(([a-z0-9_]+_t|raft_shm_word|raft_id|type|condition|char|int|bool|double)\)/)
        print FILENAME ":" FNR ": sizeof of a value is written without parentheses"
      if (FILENAME ~ /^tests/ && /__FILE__/)
        print FILENAME ":" FNR ": __FILE__ may name another checkout: use checkout.h"
      if (FILENAME !~ /^lib\/(launcher\/supervisor\/spawn|programs\/process\/(keeper|foreground|guard|sentinel)|programs\/relay\/door)\.c$|^tests\// &&
          $0 ~ /(^|[^A-Za-z0-9_>.])(fork|vfork|execl|execlp|execle|execv|execvp|execve|execvpe|fexecve)\(/)
        print FILENAME ":" FNR ": processes are forked in spawn.c, keeper.c, foreground.c, guard.c, sentinel.c and door.c only"
    }'
  list_sources '\.(bats|bash|sh)' bin tests/cli tests/bench tests/soak clusters/testing .ci | xargs -r awk '
    /(^|[^A-Za-z])(TO[D]O|FIX[M]E|XX[X])([^A-Za-z]|$)/ { print FILENAME ":" FNR ": unfinished work is an issue, not a comment" }
    /^ *#|^poll_pause\(\) / { next }
    /(^ *|[;&|({] *|do |then )sleep [0-9.]/ { print FILENAME ":" FNR ": a test waits for a condition, it does not sleep" }'
  list_sources '\.(go|py|sh)' clusters tests/programs/own | xargs -r awk '
    /(^|[^A-Za-z])(TO[D]O|FIX[M]E|XX[X])([^A-Za-z]|$)/ { print FILENAME ":" FNR ": unfinished work is an issue, not a comment" }'
} | sed 's/: \(banned function: \)[^a-z]*/: \1/' | conclude
