#!/bin/sh
# Builds the static program env-cli-run for a release, the image, the tests and the benchmark. Needs only Go.
#   build-env-cli-run.sh FILE [PLATFORM]   writes the program; without a platform, for this machine
#   build-env-cli-run.sh --licenses        prints the licence of Go, whose standard library the program contains
# The same sources and version of Go give the same bytes, on any machine and in any folder.
set -eu

fail() {
  echo "build-env-cli-run: $1" >&2
  exit 1
}

[ $# -gt 0 ] || fail 'name the file to write: build-env-cli-run.sh FILE [PLATFORM]'
command -v go >/dev/null || fail 'Go is not installed. Install it from https://go.dev/dl, and add it to PATH'

if [ "$1" = --licenses ]; then
  # Homebrew moves the licence to the parent folder.
  for file in "$(go env GOROOT)/LICENSE" "$(go env GOROOT)/../LICENSE"; do
    [ -f "$file" ] || continue
    printf 'env-cli-run contains the standard library of %s (BSD-3-Clause)\n\n' "$(go env GOVERSION)"
    exec cat "$file"
  done
  fail "$(go env GOROOT) has no file LICENSE. Install Go from https://go.dev/dl"
fi

case "${2-}" in
  '') GOOS='' GOARCH='' ;;
  linux-x64) GOOS=linux GOARCH=amd64 ;;
  linux-arm64) GOOS=linux GOARCH=arm64 ;;
  linux-armv7) GOOS=linux GOARCH=arm ;;
  macos-x64) GOOS=darwin GOARCH=amd64 ;;
  macos-arm64) GOOS=darwin GOARCH=arm64 ;;
  *) fail "the platform '$2' is unknown. Use linux-x64, linux-arm64, linux-armv7, macos-x64 or macos-arm64" ;;
esac
case "$1" in
  /*) file=$1 ;;
  *) file=$PWD/$1 ;;
esac

cd "$(dirname "$0")/../../sdk/go"
version=$(sed -n 's/^  "version": "\(.*\)",$/\1/p' ../../package.json)
# The user's settings for Go must not change the result.
export GOOS GOARCH GOAMD64=v1 GOARM64=v8.0 GOARM=7 CGO_ENABLED=0 GOENV=off GOWORK=off GOFLAGS='' GOEXPERIMENT='' GOFIPS140=off
exec go build -trimpath -buildvcs=false -ldflags "-s -w -X main.version=$version" -o "$file" ./cmd/env-cli-run
