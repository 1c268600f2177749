# Runs the suite with the releases that a new user gets, and with the vendor's CrateDB: docs/lab.md
name: current releases

on:
  schedule:
    - cron: 17 3 * * 1
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suite:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      # The suite needs root on Debian 12, and the lab needs namespaces, cgroups, and a file system that is not an overlay.
      - name: Run .ci/run --current
        run: |
          mkdir "$RUNNER_TEMP/cache" "$RUNNER_TEMP/tmp"
          chmod 1777 "$RUNNER_TEMP/tmp"
          sudo modprobe -a overlay br_netfilter
          docker run --rm --init --privileged --cgroupns host --volume /lib/modules:/lib/modules:ro \
            --volume "$PWD:/caravan" --volume "$RUNNER_TEMP/cache:/root/.cache" --volume "$RUNNER_TEMP/tmp:/tmp" \
            --workdir /caravan golang:1.26-bookworm .ci/in-container --current
