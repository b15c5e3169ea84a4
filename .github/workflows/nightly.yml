# Runs every stage of .ci/run and the nightly tests once a day.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  nightly:
    name: ${{ matrix.name }}
    runs-on: ubuntu-latest
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: all stages
            command: .ci/run all
          - name: nightly tests
            command: npm ci && npm run nightly
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - name: Install the programs that the tests start
        run: |
          sudo apt-get update
          sudo apt-get install -y postgresql pgbouncer redis-server parallel tmux zsh fish wine wine64
      - uses: mamba-org/setup-micromamba@v2
      - run: ${{ matrix.command }}
        env:
          CHROMIUM: /usr/bin/google-chrome
