# Calls the scripts of .ci, which run the same on any machine, and checks the advisories, which need the network.
# It has never run on GitHub; `.ci/long workflow` lints it.
name: checks

on:
  push:
    branches: [main]
  pull_request:
  # A release waits for these checks.
  workflow_call:
  workflow_dispatch:
    inputs:
      parts:
        description: Groups (release, weekly) or parts of .ci/long, separated by spaces. Those that --list marks as quiet need a quiet machine.
        required: true
        default: release

permissions:
  contents: read

# A runner has little disk, and builds only once.
env:
  CARGO_INCREMENTAL: 0

# The scripts need root to cut power and to install Debian's packages. GitHub sets CI, so a skipped check fails.
jobs:
  run:
    if: ${{ !inputs.parts }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" .ci/run

  deny:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          command: check

  long:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    env:
      PARTS: ${{ inputs.parts || 'manual workflow chart' }}
    steps:
      - uses: actions/checkout@v7
        with:
          # Earlier releases are built from their commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
      - run: xargs -r sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" .ci/long <<<"$PARTS"
