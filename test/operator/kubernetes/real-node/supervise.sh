#!/bin/sh
# Usage: supervise.sh FOLDER CGROUP...
# Creates the cgroups, runs isolate.sh in them until the standard input ends, and removes the cgroups and the folder.
# The input also ends if the test is killed, so nothing remains in that case either.
set -eu
folder=$1
shift

clean() {
  status=$?
  for cgroup; do
    # The last processes leave their cgroups shortly after the end of process 1.
    for _ in $(seq 600); do
      [ -d "$cgroup" ] || break
      find "$cgroup" -depth -type d -exec rmdir {} + 2>/dev/null || sleep 0.1
    done
  done
  rm -rf --one-file-system "$folder"
  exit $status
}
trap 'clean "$@"' EXIT
trap '' PIPE

for cgroup; do
  mkdir "$cgroup"
  if [ -f "$cgroup/cpuset.cpus" ]; then
    cat "$cgroup/../cpuset.cpus" >"$cgroup/cpuset.cpus"
    cat "$cgroup/../cpuset.mems" >"$cgroup/cpuset.mems"
  fi
  if [ -f "$cgroup/memory.limit_in_bytes" ]; then echo 8G >"$cgroup/memory.limit_in_bytes"; fi
  # On a busy machine, the whole node would otherwise get the share of one process.
  if [ -f "$cgroup/cpu.shares" ]; then echo 4096 >"$cgroup/cpu.shares"; fi
done

here=$(dirname "$0")
CGROUPS="$*" sh "$here/in-cgroups.sh" \
  unshare --net --mount --pid --uts --ipc --cgroup --fork --kill-child --propagation private sh "$here/isolate.sh" "$folder"
