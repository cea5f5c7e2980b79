#!/usr/bin/env bash
# Builds an earlier release from this repository's history, for the tests that mix two versions in one cluster.
# Usage: released.sh COMMIT
# Prints the directory that contains the jar. Each commit is built only once, into a cache that all checkouts
# share. The build uses that commit's own pom, and skips checks, tests and the training run.
set -eu -o pipefail
cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.."
# shellcheck source=scripts/build/jdk.sh
. scripts/build/jdk.sh

cache=${XDG_CACHE_HOME:-${HOME:-$PWD/target}/.cache}/lockstep/released
commit=$(git rev-parse --verify "$1^{commit}")
built=$cache/$commit
mkdir -p -- "$cache"
exec 9>"$built.lock"
flock 9

if [ ! -d "$built" ]; then
  sources=$built.sources
  rm -rf -- "$sources"
  mkdir -- "$sources"
  git archive "$commit" | tar --extract --directory "$sources"
  sed -i -e '/<arg>-Xplugin:ErrorProne/d' -e 's|<arg>-Werror</arg>|<arg>-J-XX:TieredStopAtLevel=1</arg>|' "$sources"/pom*.xml
  # These options also reach the compiler, which runs in a process of its own.
  export JAVA_TOOL_OPTIONS='-XX:+UseSerialGC -XX:+UseTransparentHugePages -Xms700m'
  # In 1.0.0 and later, identify.sh writes the version. -Dexec.skip below skips that script, so run it here.
  if [ -x "$sources/scripts/build/version.sh" ]; then
    (cd -- "$sources" && scripts/build/identify.sh "$(scripts/build/version.sh)" src/main/resources/build.properties)
  fi
  mvn -B -ntp -q -f "$sources" -Dmaven.test.skip -Dspotless.check.skip -Dexec.skip -Dtrain.skip package >"$sources.log" 2>&1 9>&- || {
    cat -- "$sources.log" >&2
    exit 1
  }
  mkdir -- "$sources/program"
  mv -- "$sources"/target/{lockstep.jar,lib,*.options} "$sources/program"
  mv -- "$sources/program" "$built"
  rm -rf -- "$sources" "$sources.log"
fi
echo "$built"
