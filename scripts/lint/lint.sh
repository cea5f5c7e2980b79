#!/usr/bin/env bash
# Checks the formatting of the Java sources, runs the linters on the scripts, and builds the manual's site. A tool that
# is not installed is left out with a note on standard error; with CI=true, that is a failure.
#
#   lint.sh [CHECK ...]     java, shell, python, javascript, site; default: all
set -eu -o pipefail
cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.."

# sources EXPRESSION...: prints the files of the checkout that match the expression of find(1), each followed by a NUL.
sources() {
  find . \( -name .git -o -name node_modules -o -path ./target -o -path ./data \) -prune -o -type f \( "$@" \) -print0
}

leave_out() {
  echo "lint.sh: $1 is not installed, so that check is left out; .ci/install installs it" >&2
  [ "${CI:-}" != true ]
}

# lint LINTER OPTION...: runs the linter on the files that are named on standard input, if there are any.
lint() {
  if command -v "$1" >/dev/null; then
    xargs --null --no-run-if-empty "$@" 2>&1
  else
    cat >/dev/null
    leave_out "${1##*/}"
  fi
}

# The formatter needs Java 25, also if the calling Maven runs on an older Java.
check_java() {
  # shellcheck source=scripts/build/jdk.sh
  . scripts/build/jdk.sh
  mvn -B -ntp -q spotless:check 2>&1
}

check_shell() {
  sources -name '*.sh' -o -path './.ci/*' -o -path './scripts/tests/bin/*' -o -path ./lockstep -o -path ./test |
    lint shellcheck --external-sources
}

check_python() {
  local status=0
  sources -name '*.py' | lint pyflakes3 || status=1
  sources -name '*.py' ! -path './scripts/tests/*' ! -path './src/test/*' | lint mypy --strict --cache-dir target/mypy || status=1
  return "$status"
}

check_javascript() {
  sources -name '*.js' -o -name '*.mjs' | grep --null-data --invert-match --line-regexp --fixed-strings --file scripts/lint/older-javascript.txt |
    lint scripts/lint/node_modules/.bin/eslint --config scripts/lint/eslint.config.js --max-warnings 0
}

check_site() {
  if command -v mkdocs >/dev/null; then
    scripts/build/site.sh 2>&1
  else
    leave_out mkdocs
  fi
}

[ $# -gt 0 ] || set -- java shell python javascript site
status=0
for check in "$@"; do
  case $check in
    java) check_java ;;
    shell) check_shell ;;
    python) check_python ;;
    javascript) check_javascript ;;
    site) check_site ;;
    *) echo "lint.sh: there is no check $check; use java, shell, python, javascript or site" >&2; exit 2 ;;
  esac || status=1
done
exit "$status"
