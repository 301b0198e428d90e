name: gate

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-latest
    # The gate takes Chromium and promtool from Debian. `--init` reaps the processes that tests kill.
    container:
      image: node:26-bookworm
      options: --init
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        phases:
          - lint types site simulation alerts declarations
          - quick computing
          - waiting
          - loads
          - processes
          - package pages
    steps:
      - uses: actions/checkout@v5
      - uses: mamba-org/setup-micromamba@v2 # for rclone
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run install
      - run: .ci/run ${{ matrix.phases }}

  first-steps:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm ci
      - run: npm test
