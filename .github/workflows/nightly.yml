name: Long tests
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  long:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    # The tests need Debian, and root for mounts and network namespaces.
    container: { image: 'golang:1.26-bookworm', options: --privileged --init }
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: ./.github/actions/test-tools
      - run: npm run test:long
