#!/usr/bin/env bash
# Builds the manual as a site in target/site-manual. Open its index.html in a browser; it needs no server and no
# network. A broken link or anchor fails the build, and so does a page that docs/README.md does not list.
#
# It needs the Debian packages mkdocs, mkdocs-material and python3-pymdownx.
set -eu
cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.."

if ! command -v mkdocs >/dev/null; then
  echo "site.sh: MkDocs is not installed; run: apt install mkdocs mkdocs-material python3-pymdownx" >&2
  exit 1
fi
PYTHONDONTWRITEBYTECODE=1 exec mkdocs build --strict --config-file scripts/build/site/mkdocs.yml
