# Runs code from pull requests, so it must never get a secret or a token that can write.
name: Gate

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # The tests build the last release.
          persist-credentials: false
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: .ci-cache/dependencies.tar
          key: dependencies-${{ runner.arch }}-${{ hashFiles('.ci/cached', 'package.json', 'pnpm-lock.yaml') }}
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: .ci-cache/tools.tar
          # The scripts check each tool's version themselves, so a change that this key misses only costs time.
          key: >-
            tools-${{ runner.arch }}-${{ hashFiles('.ci/Dockerfile', '.ci/cached', '.ci/run', 'scripts/build-kubernetes-tools.ts',
            'test/support/kubernetes-tools.ts', 'test/support/machines/system.ts') }}
      - run: .ci/in-debian --privileged .ci/cached .ci/run
