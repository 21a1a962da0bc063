#!/bin/sh
# Runs scenarios with hostnames, addresses and lost packets on built-in nodes and on real servers, and compares the outcomes.
# Usage: scripts/long-runs/hostnames/run.sh [path of redis-server] [part of a scenario's title]
# It needs Linux, unshare, ip and nft. All happens in new mount and network namespaces, which reach no other machine.
set -eu
cd "$(dirname "$0")/../../.."
HOSTNAMES_FOLDER=$(mktemp -d)
export HOSTNAMES_FOLDER
trap 'rm -rf "$HOSTNAMES_FOLDER"' EXIT
echo '127.0.0.1 localhost' > "$HOSTNAMES_FOLDER/hosts"
echo 'nameserver 127.0.0.1' > "$HOSTNAMES_FOLDER/resolv.conf"
echo 'hosts: files dns' > "$HOSTNAMES_FOLDER/nsswitch.conf"
unshare --map-root-user --mount --net sh -euc '
  for file in hosts resolv.conf nsswitch.conf; do mount --bind "$HOSTNAMES_FOLDER/$file" "/etc/$file"; done
  exec node scripts/build/run.js scripts/long-runs/hostnames/compare.ts "$@"' sh "$@"
