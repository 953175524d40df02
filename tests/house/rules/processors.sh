#!/bin/bash
# SPDX-License-Identifier: MIT
# Only base/processor.h tests for the processor, and no code makes a system call that arm64 lacks. Such a call would
# compile, because that header gives it a number, and fail only when it runs.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

header=lib/library/base/processor.h
missing=$(grep -o 'SYS_[a-z0-9_]*' $header | cut -c 5- | sort -u | paste -sd '|')
call="((REAL|CALL)[(]|(syscall|gate|call_kernel|_call|_system)[(]([^()]*, )?SYS_)($missing)[,)]"

list_sources '\.[ch]' lib cmd tests/unit | xargs -r awk -v header=$header -v call="$call" '
  FILENAME != header && /__(x86_64|amd64|aarch64)__/ { print FILENAME ":" FNR ": only base/processor.h tests for the processor" }
  FILENAME ~ /^lib.library/ && !/SYS_/ { next } # CALL has another meaning there.
  $0 ~ call { print FILENAME ":" FNR ": arm64 lacks this system call; use its successor, such as openat" }' | conclude
