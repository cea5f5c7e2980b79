#!/usr/bin/env bash
# copy.sh DIRECTORY: copies the sources of this checkout, including uncommitted changes, to DIRECTORY, and commits them
# to a separate Git repository there. Existing build output in DIRECTORY is kept.
set -eu -o pipefail
root=$(cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.." && pwd)

mkdir -p -- "$1"
tar --create --directory "$root" --exclude ./.git --exclude ./target --exclude ./data --exclude node_modules . \
  | tar --extract --no-same-owner --directory "$1"
cd -- "$1"
git init --quiet
git config user.name "A test"
git config user.email test@example.invalid
git config commit.gpgSign false
git add --all
git commit --quiet --allow-empty --message "The sources under test"
