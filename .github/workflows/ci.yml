name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  linux:
    strategy:
      fail-fast: false
      matrix: { part: [quick, checks, system, platforms, long] }
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests need Debian, and root for mounts and network namespaces. Their Docker engine needs the root of the
    # control groups, because cgroup v2 gives no controllers to the children of a group with processes, and a /tmp that is no overlay.
    # Crash tests keep their data and a library in /dev/shm, which is otherwise small and not executable.
    container:
      { image: 'golang:1.27-bookworm', options: '--privileged --init --cgroupns=host --volume /tmp --tmpfs /dev/shm:exec' }
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: ./.github/actions/test-tools
      # These parts install the same tools, so they share one entry. A suite installs a version that the entry lacks.
      - if: matrix.part != 'quick' && matrix.part != 'checks'
        uses: actions/cache@v5
        with:
          path: ~/.cache/env-cli-tests
          key: test-tools-${{ hashFiles('.github/workflows/ci.yml', 'test/support/*.ts', 'test/clients/sdks/tools.ts', 'test/**/go.mod') }}
      - run: .ci/run ${{ matrix.part }}

  macos:
    runs-on: macos-15
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: npm test

  # Windows cannot build a clone, so it gets the packages from Linux.
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: npm run pack
      - uses: actions/upload-artifact@v6
        with: { name: packages, path: dist/*.tgz, if-no-files-found: error, retention-days: 1 }

  windows:
    needs: packages
    runs-on: windows-2025
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - uses: actions/download-artifact@v7
        with: { name: packages, path: '${{ runner.temp }}/user' }
      - run: npm install ./env-cli-[0-9]*.tgz ./env-cli-client-*.tgz
        shell: bash
        working-directory: ${{ runner.temp }}/user
      - run: node test/operations/windows/smoke.ts "$env:RUNNER_TEMP/user"
