#!/usr/bin/env bash
# Tries the dashboard in Chromium: every screen and state, light and dark, narrow and wide, by mouse and by keyboard.
#
#   scripts/tests/dashboard.sh [DIRECTORY]                  with recorded answers; writes screenshots to DIRECTORY
#   BASE=http://127.0.0.1:9001 scripts/tests/dashboard.sh   reads every screen of a real node, and changes nothing
#   ONLY=conflict scripts/tests/dashboard.sh                only tests with this word in their names
#
# Signing in and the work of a day are tried with a node that is started for them;
# LOCKSTEP names another program than the one of this checkout.
set -eu

root=$(cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.." && pwd)
pictures=${1:+$(mkdir -p -- "$1" && cd -- "$1" && pwd)}

CHROMIUM=${CHROMIUM:-$(command -v chromium || command -v chromium-browser || command -v google-chrome || true)}
if [ -z "$CHROMIUM" ]; then
  echo "dashboard.sh: no Chromium found; install it, or name it by CHROMIUM=" >&2
  exit 1
fi
if [ -z "${BASE:-}" ] && [ ! -f "$root/target/classes/dashboard/diff.js" ]; then
  echo "dashboard.sh: its libraries are missing; fetch them: mvn process-resources" >&2
  exit 1
fi
# Most tests need only the engine, without windows and extensions.
CHROMIUM_SHELL=$(command -v chromium-headless-shell || true)
export CHROMIUM CHROMIUM_SHELL

cd -- "$root/src/test/browser"
[ -d node_modules ] || npm install --no-package-lock --no-audit --no-fund --silent
# As root, Chromium would put its threads before those of every other program.
modest=()
[ "$EUID" -ne 0 ] || modest=(setpriv --bounding-set=-sys_nice)
exec "${modest[@]}" node dashboard.js ${pictures:+"$pictures"}
