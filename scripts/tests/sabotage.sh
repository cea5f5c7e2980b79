#!/usr/bin/env bash
# Checks that the tests detect bugs. The script injects one bug at a time into a copy of the program, and runs the tests
# that must then fail. Each bug is a patch in src/test/sabotage, whose first lines describe the bug and name those
# tests.
set -eu
root=$(cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.." && pwd)
faults=$root/src/test/sabotage
work=$root/target/sabotage

usage() {
  cat <<'USAGE'
usage: sabotage.sh [FAULT ...]     (M01, M02, ...; default: all)
       sabotage.sh --list
exit status: 0 all were caught, 1 some were not, 2 wrong usage
USAGE
}

header() { sed -n "s/^$2: //p" "$1"; }

list() {
  for patch in "$faults"/M*.patch; do
    printf '%s  %s\n' "$(basename "$patch" .patch)" "$(header "$patch" Fault)"
  done
}

# Compiles the changed source files in the copy, and updates the copy's jar.
compile() {
  local copy=$1
  shift
  local changed=("$@")
  (cd "$copy" && "$JAVA_HOME/bin/javac" -nowarn -proc:none -parameters --release 25 \
    -cp "target/classes:target/lib/*" -d target/classes "${changed[@]}") || return 1
  "$JAVA_HOME/bin/jar" --update --file "$copy/target/lockstep.jar" -C "$copy/target/classes" dev
}

# Injects one bug and prints the result. Fails if no test detected the bug.
try() {
  local patch=$1 name copy changed tests began
  name=$(basename "$patch" .patch)
  copy=$work/$name
  began=$SECONDS
  rm -rf -- "$copy"
  mkdir -p "$copy/target"
  cp -- "$root/pom.xml" "$root/pom-program.xml" "$copy/"
  tar --create --directory "$root" --exclude node_modules src | tar --extract --directory "$copy"
  cp -r -- "$root/target/classes" "$root/target/test-classes" "$root/target/lockstep.jar" \
    "$root/target/node.options" "$root/target/command.options" "$copy/target/"
  ln -s -- "$root/target/lib" "$copy/target/lib"
  mapfile -t changed < <(sed -n 's/^+++ b\///p' "$patch")
  if ! (cd "$copy" && patch --quiet --forward -p1) <"$patch" >"$copy/log" 2>&1; then
    printf '%-4s DOES NOT FIT   %s\n' "$name" "$(header "$patch" Fault)"
    return 1
  fi
  if ! compile "$copy" "${changed[@]}" >>"$copy/log" 2>&1; then
    printf '%-4s NOT COMPILED   %s (see %s)\n' "$name" "$(header "$patch" Fault)" "$copy/log"
    return 1
  fi
  tests=$(header "$patch" Test)
  if [ -n "$tests" ]; then
    set -- surefire:test "-Dtest=$tests"
  else
    tests=$(header "$patch" IT)
    set -- failsafe:integration-test failsafe:verify "-Dit.test=$tests"
  fi
  (cd "$copy" && mvn -B -ntp -f pom-program.xml "$@" -Dsurefire.skipAfterFailureCount=1 -Dfailsafe.skipAfterFailureCount=1) >>"$copy/log" 2>&1 || true
  if grep -q '^\[ERROR\] Tests run: .*\(Failures: [1-9]\|Errors: [1-9]\)' "$copy/log"; then
    printf '%-4s caught         %s, by %s, %d s\n' "$name" "$(header "$patch" Fault)" "$tests" $((SECONDS - began))
    rm -rf -- "$copy"
  else
    printf '%-4s NOT CAUGHT     %s, by %s (see %s)\n' "$name" "$(header "$patch" Fault)" "$tests" "$copy/log"
    return 1
  fi
}

case "${1:-}" in
  -h | --help) usage; exit 0 ;;
  --list) list; exit 0 ;;
  -*) usage >&2; exit 2 ;;
esac

# shellcheck source=scripts/build/jdk.sh
. "$root/scripts/build/jdk.sh"

chosen=()
for name in "${@:-}"; do
  # shellcheck disable=SC2231 # a pattern
  for patch in "$faults"/${name:-M*}.patch; do
    [ -f "$patch" ] || { echo "sabotage.sh: no such fault: $name; see --list" >&2; exit 2; }
    chosen+=("$patch")
  done
done

echo "building ..."
mkdir -p "$root/target"
(cd "$root" && mvn -B -ntp -q -DskipTests -Dtrain.skip package >"$root/target/sabotage.log" 2>&1) || {
  echo "sabotage.sh: the build failed, see $root/target/sabotage.log" >&2
  exit 1
}

missed=0
for patch in "${chosen[@]}"; do
  try "$patch" || missed=$((missed + 1))
done
if [ "$missed" -gt 0 ]; then
  echo "$missed of ${#chosen[@]} faults were not caught"
  exit 1
fi
echo "all ${#chosen[@]} faults were caught"
