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
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # The tests need Debian, and root for mounts and network namespaces.
    container: { image: 'golang:1.26-bookworm', options: --privileged --init }
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false }
      - uses: ./.github/actions/test-tools
      - run: .ci/run

  macos:
    runs-on: macos-15
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 24 }
      - run: npm test

  # Windows cannot build a clone, so it gets the packages from Linux.
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 24 }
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
        with: { node-version: 24 }
      - uses: actions/download-artifact@v7
        with: { name: packages, path: '${{ runner.temp }}/user' }
      - run: npm install ./env-cli-[0-9]*.tgz ./env-cli-client-*.tgz
        shell: bash
        working-directory: ${{ runner.temp }}/user
      - run: node test/windows/smoke.ts "$env:RUNNER_TEMP/user"
