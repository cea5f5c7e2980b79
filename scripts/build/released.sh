#!/usr/bin/env bash
# Builds a released commit from this repository's history, for the tests with two builds in one cluster: released.sh COMMIT
# Prints the directory with its jar. It is built once for all checkouts, by its own pom without checks, tests and training.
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
  # Since 1.0.0, one of the skipped programs writes the version.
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
