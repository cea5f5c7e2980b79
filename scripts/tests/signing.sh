# shellcheck shell=bash
# Scripts source this file to get OpenPGP keys, and to serve signed repositories to the servers of systemd_servers.sh.

# make_key FILE [ALGORITHM [USAGE [GPG OPTION...]]]: writes a new secret key, which is valid for a day, to FILE.
make_key() (
  GNUPGHOME=$(mktemp -d)
  export GNUPGHOME
  trap 'gpgconf --kill all; rm -rf -- "${GNUPGHOME:?}"' EXIT
  local options=(--batch --quiet --pinentry-mode loopback --passphrase '' "${@:4}")
  gpg "${options[@]}" --quick-generate-key 'A test <test@example.invalid>' "${2:-rsa2048}" "${3:-sign}" 1d
  gpg "${options[@]}" --armor --export-secret-keys >"$1"
)

# serve SERVER DIRECTORY: serves the directory on the server's loopback interface until the server halts, and sets $url.
serve() {
  local log=${work:?}/server$1/http.log
  nsenter --target "$(cat "$work/server$1/init")" --net --pid \
    python3 -u -m http.server --bind 127.0.0.1 --directory "$2" 0 >"$log" 2>&1 </dev/null &
  wait_for "the web server on server$1" grep -q '^Serving HTTP .*)' "$log"
  url=$(grep -om 1 'http://127.0.0.1:[0-9]*' "$log")
  # The server cannot reach Debian's own repository.
  inside "$1" ': >/etc/apt/sources.list'
}

# commands_of HEADING: prints the first code block after that heading of docs/install.md, with $url in place of URL.
commands_of() {
  awk -v heading="$1" '$0 == heading { found = 1 } found && sub(/^    /, "") { print; seen = 1; next } seen { exit }' \
    "${root:?}/docs/install.md" | sed "s|\bURL\b|$url|g" | grep .
}
