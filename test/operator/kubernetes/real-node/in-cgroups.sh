#!/bin/sh
# Runs its arguments in the cgroups of $CGROUPS, or not at all.
set -eu
for cgroup in $CGROUPS; do echo $$ >"$cgroup/cgroup.procs"; done
exec "$@"
