# shellcheck shell=bash
# Sourced by the scripts that build: sets JAVA_HOME to a JDK 25, and the options of Maven's own Java.

for candidate in "${JAVA_HOME:-/none}" /usr/lib/jvm/* ""; do
  if [ -x "$candidate/bin/javac" ] && grep -qs '^JAVA_VERSION="25' "$candidate/release"; then
    break
  fi
done
if [ -z "$candidate" ]; then
  echo "${0##*/}: no JDK 25 in JAVA_HOME or /usr/lib/jvm; CONTRIBUTING.md says how to install one" >&2
  exit 1
fi
export JAVA_HOME=$candidate
export MAVEN_OPTS=${MAVEN_OPTS:--XX:TieredStopAtLevel=1 -XX:+UseSerialGC --sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED}
