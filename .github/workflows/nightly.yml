name: All tests
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  all:
    strategy:
      fail-fast: false
      matrix: { part: [1, 2, 3, 4, 5, 6, 7, 8] }
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    # The tests need Debian, and root for mounts and network namespaces. Their Docker engine needs the root of the
    # control groups, because cgroup v2 gives no controllers to the children of a group with processes, and a /tmp that is no overlay.
    # Crash tests keep their data and a library in /dev/shm, which is otherwise small and not executable.
    container:
      { image: 'golang:1.27-bookworm', options: '--privileged --init --cgroupns=host --volume /tmp --tmpfs /dev/shm:exec' }
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: ./.github/actions/test-tools
      # The real node needs cgroup v1, and hosted runners have only v2.
      - run: npm run test:all -- --shard=${{ matrix.part }}/${{ strategy.job-total }} --testPathIgnorePatterns=test/operator/kubernetes/real-node
