#!/usr/bin/env bash
# Deletes the class files that have to be recompiled: every class whose source has changed, and every class that
# refers to a changed class. Maven alone would recompile either the whole module or only the changed sources.
set -eu -o pipefail
shopt -s extglob globstar nullglob
cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.."
generated=target/generated-sources/protobuf

delete_all() {
  rm -rf target/classes/dev target/classes/picocli target/test-classes/dev target/maven-status
  exit
}

for input in pom.xml src/main/protobuf/*; do
  [ target/classes/dev/lockstep/base/wire/Wire.class -nt "$input" ] || delete_all
done

# The names of the changed classes, in the form that class files use (with slashes).
changed=()
for classes in target/classes target/test-classes; do
  [ "$classes" = target/classes ] && sources=src/main/java || sources=src/test/java
  for class in "$classes"/dev/**/!(*\$*).class; do
    name=${class#"$classes"/}
    name=${name%.class}
    if [ "$sources/$name.java" -nt "$class" ]; then
      changed+=("$name")
    elif [ ! -e "$sources/$name.java" ] && [ ! -e "$generated/$name.java" ]; then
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
    [ -e "$generated/${outer#target/classes/}.java" ] || rm -f -- "$outer.class" "$outer"\$*.class
  done

# The search above misses classes that use a changed class only through a subclass. To be safe, invalidate Maven's
# list of source files, so that the next build of the jar recompiles everything.
for list in target/maven-status/**/default-*/inputFiles.lst; do
  echo outdated >"$list"
done
