#!/usr/bin/env bash
# Builds only the program, without tests, checks or the training run, and prints each step as it begins.
set -eu
cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.."
# shellcheck source=scripts/build/jdk.sh
. scripts/build/jdk.sh
if ! command -v mvn >/dev/null; then
  echo "lockstep: Maven 3.10 is needed to build; install it as CONTRIBUTING.md describes" >&2
  exit 1
fi

step() { printf '  %3d s  %s\n' "$SECONDS" "$1"; }

progress() {
  local line downloads=0
  while IFS= read -r line; do
    case $line in
      *'Downloaded from'*) ((++downloads % 50)) || step "downloaded $downloads library and tool files" ;;
      *'--- '*':generate ('*) step "1/3 generating the protobuf classes" ;;
      *'--- '*':compile (generated)'*) step "2/3 compiling" ;;
      *'--- '*':jar ('*'@ lockstep ---'*) step "3/3 packing" ;;
      '[ERROR]'*) echo "$line" ;;
    esac
  done
}

mkdir -p target
touch target/.building
scripts/build/outdated.sh
mvn -B -Pprogram package 2>&1 | tee target/build.log | progress >&2
if [ "${PIPESTATUS[0]}" -ne 0 ]; then
  echo "lockstep: the build failed; see $PWD/target/build.log" >&2
  exit 1
fi
# Delete outdated ahead-of-time caches, because the JVM prints errors if a cache was made for a different jar.
[ target/node.aot -nt target/lockstep.jar ] || rm -f target/*.aot
# Renaming keeps the time at which the build began, so a source file that was saved during the build counts as
# newer than the build.
mv target/.building target/.built
