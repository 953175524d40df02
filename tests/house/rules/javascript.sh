#!/bin/bash
# SPDX-License-Identifier: MIT
# JavaScript files pass ESLint's recommended rules. Those that are no tests pass TypeScript's checker. A script of a page
# names what it uses of the other scripts in a comment: /* global NAME */.
house=$(dirname "$(readlink -f "$0")")/..
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

export NODE_PATH=/usr/share/nodejs # Debian's modules, also for another build of Node.js
export DISABLE_V8_COMPILE_CACHE=1 # ESLint would leave it in TMPDIR
mapfile -t files < <(list_checked '[cm]?js' node)
[[ ${#files[@]} -gt 0 ]] || exit 0
mapfile -t neighbours < <(list_sources '[.][cm]?js' clusters cmd lib man)
exit_if_unchanged "${files[@]}" "${neighbours[@]}" "$(type -P node)" "$house"/{eslint.json,node.d.ts}

{
  run_tool /usr/bin/eslint --no-eslintrc --no-ignore --config "$house/eslint.json" --format unix "${files[@]}" |
    grep -vE '^([0-9]+ problems?)?$' | sed "s|^$PWD/||"
  # The scripts of a folder share their global names, as in a page.
  printf '%s\n' "${files[@]}" | without_tests | xargs -r dirname | sort -u | while read -r dir; do
    mapfile -t scripts < <(find "$dir" -maxdepth 1 -regex '.*\.[cm]?js')
    run_tool /usr/bin/tsc --noEmit --allowJs --checkJs --skipLibCheck --target es2022 --moduleResolution node \
      "$house/node.d.ts" "${scripts[@]}" | without_unchecked
  done
} | conclude
