#!/usr/bin/env bash
# Runs the quick tests on Linux with four traits of macOS, in mount and network namespaces of its own. The arguments go to vitest.
# Needs Linux 5.11 or later, and what late-loopback.sh needs. LATE_US=off leaves out the delay.
set -euo pipefail
if [ -z "${IMITATION_FOLDER:-}" ]; then
  IMITATION_FOLDER=$(mktemp -d /tmp/macos.XXXXXX)
  export IMITATION_FOLDER
  trap 'rm -rf "$IMITATION_FOLDER"' EXIT
  # The loopback delivers late.
  unshare --map-root-user --mount "$(dirname "$0")/late-loopback.sh" bash "$0" "$@"
  exit
fi
work=$IMITATION_FOLDER

# 127.0.0.1 is the only IPv4 loopback address.
ip address delete 127.0.0.1/8 dev lo
ip address add 127.0.0.1/32 dev lo

# /bin/sh is bash.
bin=$(realpath /bin)
mkdir "$work/bin"
ln -s bash "$work/bin/sh"
mount -t overlay overlay -o "lowerdir=$work/bin:$bin" "$bin"

# The temporary folder is behind a symbolic link. Its path has 49 characters, and ends with a slash.
mkdir -p "$work/private/var"
ln -s private/var "$work/var"
export TMPDIR="$work/var/folders/zz/zyxvpxvq6csfx/T/"
mkdir -p "$TMPDIR"

cd "$(dirname "$0")/../../.."
npm test -- "$@"
