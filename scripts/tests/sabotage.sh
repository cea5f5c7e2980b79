#!/usr/bin/env bash
# Checks that the tests detect bugs. The script injects one bug at a time into a copy of the program, and runs the tests
# that must then fail. Each bug is a patch in src/test/sabotage, whose first lines describe the bug and name those
# tests. A line `Option:` gives a random test more time to find the bug. A bug counts as caught only if the same
# tests pass in a copy without it.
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

make_copy() {
  rm -rf -- "$1"
  mkdir -p "$1/target"
  tar --create --directory "$root" --exclude node_modules lockstep pom.xml scripts src | tar --extract --directory "$1"
  cp -r -- "$root/target/classes" "$root/target/test-classes" "$root/target/lockstep.jar" \
    "$root/target/node.options" "$root/target/command.options" "$1/target/"
  ln -s -- "$root/target/lib" "$1/target/lib"
}

# run_tests COPY PATCH [OPTION]: runs the tests that the patch names, and appends their output to the log of the copy.
run_tests() {
  local goals=(surefire:test "-Dtest=$(header "$2" Test)" -Dsurefire.skipAfterFailureCount=1)
  if [ -z "$(header "$2" Test)" ]; then
    goals=(failsafe:integration-test failsafe:verify "-Dit.test=$(header "$2" IT)" -Dit.excluded= -Dfailsafe.skipAfterFailureCount=1)
  fi
  (cd "$1" && mvn -B -ntp "${goals[@]}" -Dlockstep.effort=all ${3:+"$3"}) >>"$1/log" 2>&1
}

# passes_unpatched PATCH TESTS: succeeds if the tests run and pass without a bug. Several patches may name the same tests.
declare -A passing
passes_unpatched() {
  [ -z "${passing[$2]:-}" ] || return 0
  : >"$work/unpatched/log"
  run_tests "$work/unpatched" "$1" && grep -q '^\[INFO\] Tests run: [1-9].*Skipped: 0$' "$work/unpatched/log" && passing[$2]=yes
}

# Injects one bug and prints the result. Fails if no test detected the bug.
try() {
  local patch=$1 name fault copy changed tests began=$SECONDS
  name=$(basename "$patch" .patch)
  fault=$(header "$patch" Fault)
  tests=$(header "$patch" Test)$(header "$patch" IT)
  copy=$work/$name
  make_copy "$copy"
  if ! passes_unpatched "$patch" "$tests"; then
    mv -- "$work/unpatched/log" "$copy/log"
    printf '%-4s NO PROOF       %s: %s does not pass without the bug (see %s)\n' "$name" "$fault" "$tests" "$copy/log"
    return 1
  fi
  mapfile -t changed < <(sed -n 's/^+++ b\///p' "$patch")
  if ! (cd "$copy" && patch --quiet --forward -p1) <"$patch" >"$copy/log" 2>&1; then
    printf '%-4s DOES NOT FIT   %s\n' "$name" "$fault"
    return 1
  fi
  if ! compile "$copy" "${changed[@]}" >>"$copy/log" 2>&1; then
    printf '%-4s NOT COMPILED   %s (see %s)\n' "$name" "$fault" "$copy/log"
    return 1
  fi
  run_tests "$copy" "$patch" "$(header "$patch" Option)" || true
  if grep -q '^\[ERROR\] Tests run: .*\(Failures: [1-9]\|Errors: [1-9]\)' "$copy/log"; then
    printf '%-4s caught         %s, by %s, %d s\n' "$name" "$fault" "$tests" $((SECONDS - began))
    rm -rf -- "$copy"
  else
    printf '%-4s NOT CAUGHT     %s, by %s (see %s)\n' "$name" "$fault" "$tests" "$copy/log"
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

make_copy "$work/unpatched"
missed=0
for patch in "${chosen[@]}"; do
  try "$patch" || missed=$((missed + 1))
done
if [ "$missed" -gt 0 ]; then
  echo "$missed of ${#chosen[@]} faults were not caught"
  exit 1
fi
echo "all ${#chosen[@]} faults were caught"
