# Checked with actionlint. It has not run on GitHub yet.
name: Long tests

on:
  push:
    branches: [main]
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

concurrency: long-tests-${{ github.event_name }}-${{ github.ref }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    # The scripts need root on Debian 12. Their tests create namespaces, cgroups, loop devices and overlay mounts.
    container:
      image: node:26-bookworm
      options: --privileged --init --cgroupns=host
      volumes: ["/dev:/dev", /tmp, /var/tmp]
    steps:
      - uses: actions/checkout@v7
        with:
          # The upgrade test starts from an earlier commit.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # A push passes the gate. The night, a release and a start by hand run everything.
      - run: bash .ci/${{ github.event_name == 'push' && 'run' || 'full' }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs
          path: test-logs
          if-no-files-found: ignore
