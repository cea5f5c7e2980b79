#!/usr/bin/env bash
# Deletes the classes that have to be compiled again: those whose source has changed, and those that refer to them.
# Maven would either compile a whole module, or the changed sources without their users.
set -eu -o pipefail
shopt -s extglob globstar nullglob
cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.."

delete_all() {
  rm -rf target/classes/dev target/classes/picocli target/test-classes/dev target/maven-status
  exit
}

for input in pom.xml pom-program.xml generated/pom.xml src/main/protobuf/*; do
  [ target/classes/dev/lockstep/base/wire/Wire.class -nt "$input" ] || delete_all
done

# The names of the changed classes, as class files spell them.
changed=()
for classes in target/classes target/test-classes; do
  [ "$classes" = target/classes ] && sources=src/main/java || sources=src/test/java
  for class in "$classes"/dev/**/!(*\$*).class; do
    name=${class#"$classes"/}
    name=${name%.class}
    if [ "$sources/$name.java" -nt "$class" ]; then
      changed+=("$name")
    elif [ ! -e "$sources/$name.java" ] && [ ! -e "target/generated/classes/$name.class" ]; then
      delete_all
    fi
  done
done
[ "${#changed[@]}" -gt 0 ] || exit 0

mkdir -p target/test-classes/dev
printf '%s\n' "${changed[@]}" | grep --recursive --files-with-matches --fixed-strings --file - target/{,test-}classes/dev |
  while IFS= read -r class; do
    outer=${class%.class}
    outer=${outer%%\$*}
    [ -e "target/generated/classes/${outer#target/classes/}.class" ] || rm -f -- "$outer.class" "$outer"\$*.class
  done

# A class may use a changed one only through a subclass. So the next build of the jar finds its list of sources changed, and
# compiles all of them.
for list in target/maven-status/**/inputFiles.lst; do
  echo outdated >"$list"
done
