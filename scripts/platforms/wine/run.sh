#!/usr/bin/env bash
# Runs smoke.js under wine: `npm run smoke:wine`. A folder given as the argument serves as WINE_FOLDER.
set -euo pipefail
WINE_FOLDER=${1:-${WINE_FOLDER:-}}
source "$(dirname "$0")/prepare.sh"
wine --version 2> /dev/null
in_wine 'node scripts\platforms\wine\smoke.js'
