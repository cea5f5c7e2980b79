#!/usr/bin/env bash
# Writes the version and the commit of this build to FILE. Usage: identify.sh VERSION FILE
#
#   version   the VERSION argument
#   commit    the short commit hash, with -dirty if tracked files were changed; empty outside a repository
#   package   the version for dpkg and rpm: later commits sort higher, and 1.0~SNAPSHOT sorts before 1.0
set -eu
version=$1 file=$2

commit=
# Package versions are ordered by time first, because the commit count of a shallow clone is too low. The count
# only orders commits that were made in the same second.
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
printf -v text 'version=%s\ncommit=%s\npackage=%s' "$version" "$commit" "${version//-/\~}+$order"
# A newer file would make Maven rebuild the jar, which invalidates the ahead-of-time caches.
[[ -f $file && $(<"$file") == "$text" ]] || printf '%s\n' "$text" >"$file"
