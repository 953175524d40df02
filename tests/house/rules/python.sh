#!/bin/bash
# SPDX-License-Identifier: MIT
# Python files pass flake8. Those that are no tests have type annotations and pass mypy.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

mapfile -t files < <(list_checked py python)
[[ ${#files[@]} -gt 0 ]] || exit 0
mapfile -t imported < <(list_sources '[.]py' clusters man)
exit_if_unchanged "${files[@]}" "${imported[@]}"

{
  run_tool /usr/bin/flake8 --isolated --jobs 1 --max-line-length 130 "${files[@]}"
  # One file at a time, since two scripts may have one module name. An imported file may be unchecked.
  printf '%s\n' "${files[@]}" | without_tests | while read -r file; do
    run_tool /usr/bin/mypy --config-file= --cache-dir "$build/mypy" --strict --allow-untyped-calls \
      --follow-imports silent --no-error-summary "$file"
  done
} | conclude
