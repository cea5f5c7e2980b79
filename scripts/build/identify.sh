#!/usr/bin/env bash
# Writes which build this is: identify.sh VERSION FILE
#
#   version   as given
#   commit    its first digits, with -dirty if tracked files differ from it; empty outside a repository
#   package   a version by which dpkg and rpm put a later commit after an earlier one, and 1.0~SNAPSHOT before 1.0
set -eu
version=$1 file=$2

commit=
# The time first, because a shallow clone counts too few commits; the count for commits of the same second.
order=$(date --utc +%Y%m%d%H%M%S)
if [ -e .git ] && commit=$(git rev-parse --verify --quiet HEAD 2>/dev/null); then
  commit=${commit:0:8}
  count=$(git rev-list --count HEAD)
  if [ -z "$(git --no-optional-locks status --porcelain --untracked-files=no)" ]; then
    order=$(TZ=UTC git log -1 --no-show-signature --format=%cd --date=format-local:%Y%m%d%H%M%S).$count.g$commit
  else
    order=$order.$count.g$commit.dirty
    commit=$commit-dirty
  fi
fi

mkdir -p -- "${file%/*}"
printf 'version=%s\ncommit=%s\npackage=%s\n' "$version" "$commit" "${version//-/\~}+$order" >"$file"
