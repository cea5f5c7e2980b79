#!/usr/bin/env bash
# Follows the README on a copy of this checkout that has never been built: it starts the demo, edits a file and runs
# `lockstep sync`. The ahead-of-time training is made to fail, which may slow Lockstep down but must not break it. The
# script prints the time until the demo is running.
#
#   scripts/tests/first_start.sh [DIRECTORY]     creates the copy in DIRECTORY, and keeps it
set -eu
root=$(cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.." && pwd)
copy=${1:-$(mktemp -d)}
port=${TEST_PORT:-8001}
demo=

finish() {
  [ -z "$demo" ] || { kill "$demo" 2>/dev/null && wait "$demo"; } || true
  rm -rf -- "${copy:?}/data"
  [ $# -gt 0 ] || rm -rf -- "${copy:?}"
}
trap 'finish ${1:+"$1"}' EXIT
trap 'exit 143' INT TERM

fail() {
  echo "FAIL  $*"
  exit 1
}

"$root/scripts/tests/copy.sh" "$copy"
cd -- "$copy"
echo -XX:+NoSuchOption >>src/main/launch/train.options
git commit --quiet --all --message "Break the training"

SECONDS=0
exec 3< <(exec ./lockstep demo --raft-port "$port" --http-port $((port + 3)) 2>&1)
demo=$!
said=
while IFS= read -r line <&3 || fail "the demo has ended"; do
  echo "$line"
  said+=$line$'\n'
  [[ $line != Ctrl-C* ]] || break
done
echo "the demo runs after $SECONDS s"

[[ $said == *"2/3 compiling"* ]] || fail "the build shows no progress"
[ ! -e target/test-classes ] || fail "the first start has compiled the tests"
echo "Hello World!" >data/node1/hello.txt
./lockstep sync --all
[ "$(cat data/node3/hello.txt)" = "Hello World!" ] || fail "the edit has not arrived"
./lockstep status

commit=$(git rev-parse HEAD)
[[ $(./lockstep --version) == *"(${commit:0:8})" ]] || fail "--version does not name the commit"
for command in status members; do
  [ "$(./lockstep "$command" --json | grep -o "\"commit\":\"${commit:0:8}\"" | wc -l)" -ge 3 ] \
    || fail "$command --json does not name the commit of each node"
done
flock target/.train-lock grep -q NoSuchOption target/train.log || fail "the training was not tried"
scripts/build/train.sh target || fail "a failed training would fail the package"
echo "everything held"
