#!/bin/bash
# SPDX-License-Identifier: MIT
# Rejects functions without bounds or with hidden state, sleeping (but in the programs of tests/programs/clock and in poll_pause),
# fork outside two files, two forms of sizeof, __FILE__ in tests, and marks of unfinished work.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

unsafe='strcpy|strcat|stpcpy|sprintf|vsprintf|gets|atoi|atol|atoll|atof|strtok|rand|srand|random|srandom|drand48|alloca|popen'
for_tests='system|setjmp|longjmp'
clocks='time|sleep|usleep|nanosleep|clock_nanosleep'
forks='fork|vfork|execl|execlp|execle|execv|execvp|execve|execvpe|fexecve'

{
  # grep selects the candidates, because it is much faster than awk.
  list_sources '\.[ch]' lib cmd clusters tests |
    xargs -r grep -aHnE "TO[D]O|FIX[M]E|XX[X]|__FILE__|($unsafe|$for_tests|$clocks|$forks|sizeof)\(" |
    awk -F : -v unsafe="$unsafe" -v for_tests="$for_tests" -v clocks="$clocks" -v forks="$forks" '
    { file = $1; place = $1 ":" $2 ": "; $0 = substr($0, length(place)) }
    /(^|[^A-Za-z])(TO[D]O|FIX[M]E|XX[X])([^A-Za-z]|$)/ { print place "unfinished work is an issue, not a comment" }
    {
      gsub(/\\"/, "")
      gsub(/"[^"]*"/, "\"\"")
      gsub(/\/\*.*\*\//, "")
      if ($0 ~ /^ *(\*|\/\*|\/\/)/) next
      banned = unsafe (file ~ /^tests/ ? "" : "|" for_tests) (file ~ /^tests\/programs\/clock/ ? "" : "|" clocks)
      if (match($0, "(^|[^A-Za-z0-9_>.])(" banned ")\\("))
        print place "banned function" ": " substr($0, RSTART, RLENGTH - 1)
      if (/sizeof\((\*|[a-z_]+(->|\.|\[|\)))/ && !/sizeof\(([a-z0-9_]+_t|raft_shm_word|raft_id|type|condition|char|int|bool|double)\)/)
        print place "sizeof of a value is written without parentheses"
      if (file ~ /^tests/ && /__FILE__/)
        print place "__FILE__ may name another checkout: use checkout.h"
      if (file !~ /^lib\/(launcher\/supervisor\/spawn|programs\/process\/(keeper|foreground|guard|sentinel)|programs\/relay\/door)\.c$|^tests\// &&
          $0 ~ "(^|[^A-Za-z0-9_>.])(" forks ")\\(")
        print place "processes are forked in spawn.c, keeper.c, foreground.c, guard.c, sentinel.c and door.c only"
    }'
  list_sources '\.(bats|bash|sh)' bin tests/cli tests/bench tests/soak clusters/testing .ci | xargs -r awk '
    /(^|[^A-Za-z])(TO[D]O|FIX[M]E|XX[X])([^A-Za-z]|$)/ { print FILENAME ":" FNR ": unfinished work is an issue, not a comment" }
    /^ *#|^poll_pause\(\) / { next }
    /(^ *|[;&|({] *|do |then )sleep [0-9.]/ { print FILENAME ":" FNR ": a test waits for a condition, it does not sleep" }'
  list_sources '\.(go|py|sh)' clusters tests/programs/own | xargs -r awk '
    /(^|[^A-Za-z])(TO[D]O|FIX[M]E|XX[X])([^A-Za-z]|$)/ { print FILENAME ":" FNR ": unfinished work is an issue, not a comment" }'
} | sed 's/: \(banned function: \)[^a-z]*/: \1/' | conclude
