#!/bin/bash
# SPDX-License-Identifier: MIT
# The scripts inside the bundled recipes pass shellcheck, flake8 and mypy.
# shellcheck source=tests/house/common.bash
source "$(dirname "$0")/../common.bash"

exit_if_unchanged clusters/recipes/*.yaml "$(type -P shellcheck)"

scripts=$(mktemp -d)
trap 'rm -rf "$scripts"' EXIT

# Empty comments give each line of a script the number that it has in its recipe.
/usr/bin/python3 - "$scripts" clusters/recipes/*.yaml << 'END'
import pathlib, sys, yaml
for recipe in map(pathlib.Path, sys.argv[2:]):
    fields = {key.value: value for key, value in yaml.compose(recipe.read_text()).value}
    for name, text in fields["files"].value if "files" in fields else []:
        if name.value.endswith((".sh", ".py")):
            script = pathlib.Path(sys.argv[1], recipe.name, name.value)
            script.parent.mkdir(exist_ok=True)
            script.write_text("#\n" * (text.start_mark.line + 1) + text.value)
END

shopt -s nullglob
cd "$scripts"
for script in */*; do
  if [[ $script == *.py ]]; then
    run_tool /usr/bin/flake8 --isolated --jobs 1 --max-line-length 130 "$script"
  elif grep -qF "bash {folder}/${script#*/}" "$OLDPWD/clusters/recipes/${script%/*}"; then
    run_tool shellcheck -S warning -f gcc -s bash "$script"
  else
    run_tool shellcheck -S warning -f gcc -s sh "$script"
  fi
done > findings

for recipe in *.yaml; do
  modules=("$recipe"/*.py)
  [[ ${#modules[@]} -gt 0 ]] || continue
  run_tool /usr/bin/mypy --config-file= --cache-dir "$build/mypy" --strict --allow-untyped-calls --ignore-missing-imports \
    --no-error-summary "${modules[@]}"
done >> findings

sed -E 's|^([^/]+\.yaml)/[^:]+|clusters/recipes/\1|' findings | conclude
