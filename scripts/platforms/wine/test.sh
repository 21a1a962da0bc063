#!/usr/bin/env bash
# Runs the quick tests of HEAD under wine. The arguments go to vitest, and must contain no spaces.
set -euo pipefail
source "$(dirname "$0")/prepare.sh"
# Some tests read the pages that `npm ci` has built. run.sh covers the build itself.
cp -r "$root/dist" .
in_wine "node node_modules\\vitest\\vitest.mjs run --mode quick $*"
