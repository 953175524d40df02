#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# .ci/release, in a stand-in for a checkout and without building. `bin/soak release` runs all of its steps.
# bats file_tags=cmd
load ../cli.bash

setup() {
  cd "$BATS_TEST_TMPDIR" || return
  mkdir .ci bin files
  cp "$CHECKOUT/.ci/release" .ci
  ln -s "$CHECKOUT/tests/programs/hosts/gh" bin
  export PATH=$PWD/bin:$PATH GH_RELEASES=$PWD/releases
  sed 's/^\(project(raftctl VERSION\) [0-9.]*/\1 1.2.0/' "$CHECKOUT/CMakeLists.txt" > CMakeLists.txt
  printf '%s\n' '# Changelog' '## 1.2.1' later '## 1.2' '### New' this '## 1.1' earlier > CHANGELOG.md
  for file in raftctl-1.2.0-{linux-{x86_64,aarch64}.tar.gz,sources-x86_64.tar.xz} raftctl_1.2.0_amd64.deb; do echo "$file" > "files/$file"; done
}

@test "release: it has all files, their checksums, and its own section of the changelog" {
  run -0 .ci/release publish v1.2.0 files
  cd releases/v1.2.0
  run -0 sha256sum --check SHA256SUMS
  assert_equal "${#lines[@]}" 4
  assert_equal "$(cat notes)" $'### New\nthis'
}

@test "release: a tag of another version, or a version without notes, is refused" {
  run -2 .ci/release publish v1.1.0 files
  assert_output --partial v1.2.0

  echo '# Changelog' > CHANGELOG.md
  run -2 .ci/release build v1.2.0 files
  assert_output --partial CHANGELOG.md
  assert [ ! -e releases ]
}
