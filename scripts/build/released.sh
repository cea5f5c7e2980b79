#!/usr/bin/env bash
# Builds released commits from this repository's history, for the tests with two builds in one cluster: released.sh COMMIT ...
# Each is built once, by its own pom without checks, tests and training, in target/released/COMMIT.
set -eu -o pipefail
cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.."
# shellcheck source=scripts/build/jdk.sh
. scripts/build/jdk.sh

for commit in "$@"; do
  home=target/released/$commit
  [ ! -e "$home/.complete" ] || continue
  rm -rf -- "$home"
  mkdir -p "$home"
  git archive "$commit" pom.xml src/main | tar --extract --directory "$home"
  sed -i -e '/<arg>-Xplugin:ErrorProne/d' -e 's|<arg>-Werror</arg>|<arg>-J-XX:TieredStopAtLevel=1</arg>|' "$home/pom.xml"
  mvn -B -ntp -q -f "$home" -Dmaven.test.skip -Dspotless.check.skip -Dexec.skip package
  touch "$home/.complete"
done
