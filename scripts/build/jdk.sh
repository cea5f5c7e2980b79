# shellcheck shell=bash
# The build scripts source this file. It sets JAVA_HOME to a JDK 25, and sets the JVM options for Maven.

# Prints the directories that may contain a JDK, in order of preference.
jdk_candidates() {
  local program
  echo "${JAVA_HOME:-}"
  type -a -P javac java | while IFS= read -r program; do
    program=$(readlink -f -- "$program")
    echo "${program%/bin/*}"
  done || true
  printf '%s\n' /usr/lib/jvm/*
}

jdk_install_command() {
  if command -v dnf >/dev/null; then
    echo "dnf install java-25-openjdk-devel"
  elif grep -qs '^VERSION_CODENAME=\(bullseye\|bookworm\)' /etc/os-release; then
    echo "apt install extrepo && extrepo enable temurin && apt update && apt install temurin-25-jdk"
  else
    echo "apt install openjdk-25-jdk-headless"
  fi
}

select_jdk() {
  local candidate version one found=
  while IFS= read -r candidate; do
    [ -r "${candidate:-/none}/release" ] || continue
    version=$(sed -n 's/^JAVA_VERSION="\(.*\)"/\1/p' "$candidate/release")
    one="Java $version in $(readlink -f -- "$candidate")"
    if [ "${version%%.*}" = 25 ]; then
      [ ! -x "$candidate/bin/javac" ] || { export JAVA_HOME=$candidate && return; }
      one+=" (without javac)"
    fi
    [[ "$found, " == *"$one, "* ]] || found+="${found:+, }$one"
  done < <(jdk_candidates)
  echo "${0##*/}: a JDK 25 is needed, but JAVA_HOME, PATH and /usr/lib/jvm have ${found:-no Java};" \
    "install it as root: $(jdk_install_command)" >&2
  exit 1
}

select_jdk
export MAVEN_OPTS=${MAVEN_OPTS:--XX:TieredStopAtLevel=1 -XX:+UseSerialGC --sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED}
