#!/usr/bin/env bash
# Creates the JVM's ahead-of-time caches for the program in DIRECTORY, by running a small cluster once.
# Usage: train.sh DIRECTORY [JAVA]
# TRAINING_OPTIONS are passed to `lockstep train`. Tests use them to reduce the load.
# The caches only speed up the program, so on failure this script prints one line and still exits with status 0.
# Each cache is renamed into place, so a running program never sees a partial cache.
set -eu
built=$1
if [ $# -lt 2 ]; then
  # shellcheck source=scripts/build/jdk.sh
  . "${0%/*}/jdk.sh"
fi
java=${2:-$JAVA_HOME/bin/java}
log=$built/train.log

exec 8>"$built/.train-lock"
flock 8
[ ! "$built/node.aot" -nt "$built/lockstep.jar" ] || exit 0

rm -f -- "$built"/*.aot "$built"/*.aot.new*
trap 'rm -f -- "$built"/*.aot.new*' EXIT
touch "$built/.train-lock"
read -ra load <<<"${TRAINING_OPTIONS:-}"
if LC_ALL=C.UTF-8 "$java" "@$built/node.options" "@$built/train.options" "-XX:AOTCacheOutput=$built/node.aot.new" \
  -cp "$built/lockstep.jar" dev.lockstep.cli.Lockstep train "${load[@]}" >"$log" 2>&1 </dev/null 8>&- \
  && [ -s "$built/node.aot.new" ] && [ -s "$built/command.aot.new" ] && [ ! "$built/lockstep.jar" -nt "$built/.train-lock" ]; then
  mv -- "$built/command.aot.new" "$built/command.aot"
  mv -- "$built/node.aot.new" "$built/node.aot"
  rm -- "$log"
else
  echo "lockstep: could not create the ahead-of-time caches, so the program will start more slowly; see $log" >&2
fi
