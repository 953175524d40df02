#!/bin/bash
# SPDX-License-Identifier: MIT
# release
#     checks the workflows with actionlint, and runs the steps of a release with a stand-in for GitHub

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
type -P actionlint >/dev/null || fail "release: actionlint is not in PATH; conda-forge has it"
make_work_folder

# shellcheck disable=SC2016 # The backticks are Markdown.
sed -n '/^## Tests in CI/,/^## /{/^```yaml/,/^```$/{/^```/!p}}' "$root/man/raftctl-testing.7.md" >"$work/manual.yml"
actionlint "$root"/.github/workflows/*.yml "$work/manual.yml"

version=$("$root/bin/raftctl" version)
version=${version#raftctl }
mkdir "$work/bin"
ln -s "$root/tests/programs/hosts/gh" "$work/bin/gh"
"$root/.ci/release" build "v$version" "$work/files"
GH_RELEASES=$work PATH=$work/bin:$PATH "$root/.ci/release" publish "v$version" "$work/files"

cd "$work/v$version"
sha256sum --check SHA256SUMS
for file in "raftctl-$version-"{"linux-$(uname -m).tar.gz","sources-$(uname -m).tar.xz"} {raftctl,libraftctl-node2,libraftctl-dev}_"$version"_; do
  grep -qF "  $file" SHA256SUMS || fail "release: it lacks $file"
done
echo "release: the steps work"
