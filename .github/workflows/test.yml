name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  quick:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: .ci/install-maven "$RUNNER_TEMP" >>"$GITHUB_PATH"
      - run: sudo apt-get update -qq && sudo apt-get install -qq mypy pyflakes3 rpm shellcheck
      - run: npm install --prefix scripts/lint --no-package-lock
      # The tests that need root are skipped here, which must not fail the run.
      - run: CI=false ./test

  # It needs root on Debian. The variable RUNNER is the label of such machines, with a JDK 25, Maven 3.10, Node.js 26 and Helm.
  # Code of pull requests does not run there.
  all:
    if: github.event_name == 'push' && vars.RUNNER != ''
    runs-on: ${{ vars.RUNNER }}
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2]
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: .ci/run --shard ${{ matrix.shard }}/2
