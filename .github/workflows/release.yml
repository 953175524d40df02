# SPDX-License-Identifier: MIT
name: Release
on:
  push:
    tags: ['v[0-9]*']
permissions:
  contents: read
jobs:
  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    container:
      # The Debian packages depend on the libraries of this release.
      image: debian:12
      options: --init
    steps:
      - name: Install git, and the glibc whose sources Debian still offers
        run: |
          apt-get update && apt-get upgrade -y && apt-get install -y --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: bin/toolchain
      - run: .ci/release build "$GITHUB_REF_NAME" build/release
      - uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.runner }}
          path: build/release
          if-no-files-found: error
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v6
        with:
          path: build/release
          merge-multiple: true
      - run: .ci/release publish "$GITHUB_REF_NAME" build/release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
