#!/usr/bin/env bash
# Tests every screen and state of the dashboard in Chromium: in light and dark mode, in narrow and wide windows, and
# with the mouse and the keyboard.
#
#   scripts/tests/dashboard.sh [DIRECTORY]                  uses recorded responses; writes screenshots to DIRECTORY
#   BASE=http://127.0.0.1:9001 scripts/tests/dashboard.sh   opens every screen of a real node, and changes nothing
#   ONLY=conflict scripts/tests/dashboard.sh                runs only the tests with this word in their names
#
# The tests of signing in and of everyday tasks start a real node. Set LOCKSTEP to run a different program than the one
# in this checkout.
set -eu

root=$(cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.." && pwd)
pictures=${1:+$(mkdir -p -- "$1" && cd -- "$1" && pwd)}

CHROMIUM=${CHROMIUM:-$(command -v chromium || command -v chromium-browser || command -v google-chrome || true)}
if [ -z "$CHROMIUM" ]; then
  echo "dashboard.sh: no Chromium found; install it, or name it by CHROMIUM=" >&2
  exit 1
fi
if [ -z "${BASE:-}" ] && [ ! -f "$root/target/classes/dashboard/diff/array.js" ]; then
  echo "dashboard.sh: its libraries are missing; fetch them: mvn process-resources" >&2
  exit 1
fi
# Most tests need only the headless browser engine, without windows and extensions.
CHROMIUM_SHELL=$(command -v chromium-headless-shell || true)
export CHROMIUM CHROMIUM_SHELL

cd -- "$root/src/test/browser"
[ -d node_modules ] || npm install --no-package-lock --no-audit --no-fund --silent
# As root, Chromium would raise the priority of its threads above all other programs.
modest=()
[ "$EUID" -ne 0 ] || modest=(setpriv --bounding-set=-sys_nice)
exec "${modest[@]}" node dashboard.js ${pictures:+"$pictures"}
