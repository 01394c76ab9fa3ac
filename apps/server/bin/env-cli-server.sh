#!/bin/sh
# The command env-cli-server of the image and of a manual installation. It passes the memory settings of a member, which then needs
# no process.execve. A value of the operator stays. See docs/decisions/0156-fixed-settings.md.
set -e
launcher=$(command -p readlink -f "$0")
set -- "${launcher%.sh}.js" "$@"

# A subcommand, such as restore, runs no member.
case "${2-}" in [!-]*) exec node "$@" ;; esac

export MALLOC_ARENA_MAX="${MALLOC_ARENA_MAX-2}"
export MALLOC_MMAP_THRESHOLD_="${MALLOC_MMAP_THRESHOLD_-4194304}"
export MALLOC_TRIM_THRESHOLD_="${MALLOC_TRIM_THRESHOLD_-8388608}"
# An option on the command line would override NODE_OPTIONS.
case "${NODE_OPTIONS-}" in *--max[-_]semi[-_]space[-_]size*) exec node "$@" ;; esac
exec node --max-semi-space-size=32 "$@"
