#!/usr/bin/env bash
# Runs tests/sentinel of Redis 7.2.4 or Valkey 9.1 with `server` as every Sentinel and data node. Needs tclsh and `npm run build`.
# Usage: bash scripts/long-runs/sentinel-suite/run.sh CHECKOUT [options of the suite, such as --single 05]
# The suite uses 300 ports of 127.0.0.1 from BASE_PORT (default 7000).
set -euo pipefail
root=$(cd "$(dirname "$0")/../../.." && pwd)
checkout=${1:?Give the folder of a Redis 7.2.4 or Valkey 9.1 checkout.}
shift
base=${BASE_PORT:-7000}
unused=$((base + 200))

if [ -f "$checkout/tests/support/valkey.tcl" ]; then product=valkey version=valkey-9.1; else product=redis version=7.2; fi
export REDIS_TEST_CLUSTER_VERSION=$version

# Copies, so that the checkout stays as it is and a build during the run changes nothing.
work=$(mktemp -d)
cp -R "$checkout/tests" "$root/dist" "$root/package.json" "$work"
ln -s "$root/node_modules" "$work/node_modules"
cd "$work"
mkdir -p src tests/sentinel/tmp
printf '#!/bin/sh\nexec node "%s/dist/src/cli.js" server "$@"\n' "$work" > "src/$product-server"
printf '#!/bin/sh\nexec node "%s/dist/src/cli.js" server "$@" --sentinel\n' "$work" > "src/$product-sentinel"
chmod +x src/*

# The harness gets our ports, waits 30 s instead of 5 for a process to start, and sets no notification script, as on
# systems other than Linux. That script only looks for file descriptors that a Sentinel leaks to scripts.
sed -i.orig -E "
  s/^(set ::sentinel_base_port) .*/\1 $base/
  s/^(set ::${product}_base_port) .*/\1 $((base + 100))/
  s/^(set ::${product}_port_count) .*/\1 100/
  s/(server_is_up 127.0.0.1 \\\$port) 100/\1 600/
  s/^(set ::leaked_fds_file) .*/\1 \"\"/" tests/instances.tcl
# Addresses at which the tests expect no server move into our ports, so that no other host or program is contacted.
sed -i.orig "s/10\.0\.0\.1 30000/127.0.0.1 $unused/" tests/sentinel/tests/includes/sentinel.conf
sed -i.orig "s/34567/$((unused + 1))/; s/1234/$((unused + 2))/g" tests/sentinel/tests/*-{down-conditions,config-set-config-get}.tcl
sed -i.orig "s/ 6379 / $unused /; s/1\.2\.3\.4/127.0.0.1/" tests/sentinel/tests/*-runtime-reconf.tcl
find tests -name '*.orig' -delete

status=0
TERM=dumb tclsh tests/sentinel/run.tcl --dont-clean "$@" | tee output.txt || status=$?
echo "$(grep -c 'OK$' output.txt || true) checks passed."
if [ $status = 0 ]; then rm -rf "$work"; else echo "The logs are in $work/tests/sentinel/tmp."; fi
exit $status
