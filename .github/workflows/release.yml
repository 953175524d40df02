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
      # Packages that are built on Debian 12 also install on Debian 13.
      image: debian:12
      options: --init
    steps:
      - name: Install git, and the glibc whose sources Debian still offers
        run: |
          apt-get update && apt-get upgrade -y && apt-get install -y --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: bin/toolchain
      - run: .ci/release build "$GITHUB_REF_NAME" build/release
      - uses: actions/upload-artifact@v7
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
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          path: build/release
          merge-multiple: true
      - run: .ci/release publish "$GITHUB_REF_NAME" build/release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
