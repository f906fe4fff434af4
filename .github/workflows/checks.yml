# Checked with actionlint. It has not run on GitHub yet.
name: Checks

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        script: [verify, "release:rehearse", "docs:site"]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Create the branch that changesets compares with
        run: git show-ref --quiet --verify refs/heads/main || git branch main origin/main
      - uses: ./.github/actions/setup
      - run: pnpm ${{ matrix.script }}
