#!/usr/bin/env bash
# Signs a release, and maintains the apt and dnf repositories as static files. KEY is a file with one secret OpenPGP key
# that has no passphrase. docs/inside/releasing.md describes the resulting files.
#
#   repositories.sh check KEY DIRECTORY            checks the tools, and that KEY can sign the repositories in DIRECTORY
#   repositories.sh sign KEY RELEASE               signs the RPMs in RELEASE, then writes and signs its SHA256SUMS
#   repositories.sh add KEY DIRECTORY [PACKAGE...] adds .deb and .rpm files to the repositories in DIRECTORY, and
#                                                  writes and signs the indexes of all packages that are there
set -eu -o pipefail
shopt -s nullglob

fail() {
  echo "repositories.sh: $*" >&2
  exit 1
}

# need PROGRAM PACKAGE
need() { command -v "$1" >/dev/null || fail "$1 is missing: apt install $2"; }

# Prints the fingerprints of the primary keys in the output of `gpg --with-colons`.
fingerprints() { awk -F: '$1 == "pub" || $1 == "sec" { getline; print $10 }'; }

# Without pinentry, a key with a passphrase fails instead of opening a prompt.
gpg_options=(--batch --no-tty --quiet --pinentry-mode error --digest-algo SHA256)
gpg() { command gpg "${gpg_options[@]}" "$@"; }

# The agent holds the secret key in memory, so it must not outlive the script.
close_key() {
  gpgconf --kill all || true
  gpgconf --remove-socketdir 2>/dev/null || true
  rm -rf -- "${temporary:?}"
}

# open_key FILE: imports the key into a temporary keyring, checks that it can sign, and sets $fingerprint.
open_key() {
  local listing validity capabilities
  [[ -f $1 && -r $1 ]] || fail "cannot read the key file $1"
  temporary=$(mktemp -d --tmpdir lockstep-key.XXXXXX)
  export GNUPGHOME=$temporary
  trap close_key EXIT
  listing=$(gpg --with-colons --show-keys -- "$1" 2>/dev/null) || true
  grep -q '^sec:' <<<"$listing" || fail "$1 contains no secret OpenPGP key: export one with gpg --armor --export-secret-keys"
  fingerprint=$(fingerprints <<<"$listing")
  [[ $fingerprint != *$'\n'* ]] || fail "$1 contains several keys: export only the one that signs releases"
  IFS=: read -r _ validity _ _ _ _ _ _ _ _ _ capabilities _ < <(grep '^sec:' <<<"$listing")
  [ "$validity" != e ] || fail "the key in $1 has expired: extend it with gpg --quick-set-expire, and export it again"
  [ "$validity" != r ] || fail "the key in $1 is revoked: use another key"
  [[ $capabilities == *S* ]] || fail "the key in $1 cannot sign: it needs a signing key or subkey that has not expired"
  if ! { gpg --import -- "$1" && gpg --detach-sign </dev/null >/dev/null; } 2>"$temporary/errors"; then
    ! gpg-connect-agent 'keyinfo --list' /bye 2>/dev/null | awk '$8 == "P" { found = 1 } END { exit !found }' ||
      fail "the key in $1 is protected by a passphrase: export a copy without one"
    fail "the key in $1 cannot sign: $(tail -n 1 "$temporary/errors")"
  fi
  gpg --armor --export >"$temporary/lockstep.asc"
  rpmkeys --dbpath "$temporary/rpm" --import "$temporary/lockstep.asc" 2>/dev/null ||
    fail "rpm does not support the key in $1: use an RSA key"
}

# Installed machines trust only the key that they have downloaded, and would refuse indexes with another signature.
check_directory() {
  local published
  [[ ! -e $1 || -d $1 ]] || fail "$1 is not a directory"
  [ -e "$1/lockstep.asc" ] || return 0
  published=$(gpg --with-colons --show-keys -- "$1/lockstep.asc" 2>/dev/null | fingerprints) || true
  [ "$published" = "$fingerprint" ] ||
    fail "the repositories in $1 are signed with another key: use that key, or delete $1/lockstep.asc to change the key"
}

# sign_rpm FILE: signs the RPM in place, unless it already has a valid signature of this key.
sign_rpm() {
  is_signed "$1" && return
  rpmkeys --dbpath "$temporary/rpm" --checksig --nosignature -- "$1" >/dev/null 2>&1 || fail "$1 is damaged"
  GPG_TTY=/dev/null rpmsign --resign --define "__gpg $(type -P gpg)" --define "_gpg_name $fingerprint" \
    --define "_gpg_path $GNUPGHOME" --define "_gpg_sign_cmd_extra_args ${gpg_options[*]}" -- "$1" >/dev/null
  is_signed "$1" || fail "rpm does not accept the signature of $1: use an RSA key"
}

# For an RPM without any signature, rpmkeys succeeds and prints only "digests OK".
is_signed() { [[ $(LC_ALL=C rpmkeys --dbpath "$temporary/rpm" --checksig -- "$1" 2>/dev/null) == *': digests signatures OK' ]]; }

sign_release() {
  local file
  cd -- "$1"
  for file in *.rpm; do
    sign_rpm "$file"
  done
  cp "$temporary/lockstep.asc" .
  rm -f SHA256SUMS SHA256SUMS.asc
  sha256sum -- * >"$temporary/SHA256SUMS"
  cp "$temporary/SHA256SUMS" .
  gpg --armor --detach-sign SHA256SUMS
}

# place PACKAGE: prints the path of the package within the repositories. The name has the full version, so that two
# builds never share it. It has no `+`, which some object stores read as a space.
place() {
  # shellcheck disable=SC2016 # dpkg-deb expands these fields
  case $1 in
    *.deb) dpkg-deb --show --showformat 'apt/pool/${Package}_${Version}_${Architecture}.deb' -- "$1" ;;
    *.rpm) rpm --dbpath "$temporary/rpm" --query --nosignature --queryformat 'rpm/%{NAME}-%{VERSION}-%{RELEASE}.%{ARCH}.rpm' --package -- "$1" ;;
    *) false ;;
  esac | tr + -
}

# add_packages DIRECTORY PACKAGE...: a published file is never replaced, because caches may hold its old content.
add_packages() {
  local package path
  local -A paths=()
  for package in "${@:2}"; do
    paths[$package]=$(place "$package" 2>/dev/null) || fail "$package is not a readable .deb or .rpm package"
  done
  mkdir -p -- "$1/apt/pool" "$1/rpm"
  for package in "${@:2}"; do
    path=$1/${paths[$package]}
    if [ -e "$path" ]; then
      echo "repositories.sh: $path exists already, and is kept" >&2
    else
      cp -- "$package" "$path.partial"
      chmod 644 -- "$path.partial"
      mv -- "$path.partial" "$path"
    fi
  done
}

index_apt() (
  local architecture index stable=$temporary/stable
  cd apt
  for architecture in amd64 arm64; do
    index=$stable/main/binary-$architecture/Packages
    mkdir -p "${index%/*}"
    apt-ftparchive --arch "$architecture" packages pool >"$index"
    gzip --best --no-name --keep "$index"
  done
  # The index has no Valid-Until, because nothing signs static files again between releases.
  apt-ftparchive --option=APT::FTPArchive::Release::{Origin=Lockstep,Label=Lockstep,Suite=stable,Codename=stable} \
    --option=APT::FTPArchive::Release::{Components=main,Architectures='amd64 arm64'} release "$stable" >"$temporary/Release"
  gpg --clearsign --output "$stable/InRelease" "$temporary/Release"
  mkdir -p dists
  cp -R "$stable" dists
)

index_dnf() {
  local package
  for package in rpm/*.rpm; do
    sign_rpm "$package"
  done
  # Newer versions of createrepo_c default to zstd, which older versions of dnf and zypper cannot read.
  createrepo_c --quiet --no-database --general-compress-type gz rpm
  gpg --yes --armor --detach-sign rpm/repodata/repomd.xml
}

case ${1:-}:$# in
  check:3 | sign:3 | add:[3-9] | add:??*) ;;
  *)
    sed -n '5,8s/^#  //p' "$0" >&2
    exit 2
    ;;
esac
need gpgconf gnupg
need gpg-agent gnupg
need rpmsign rpm
need apt-ftparchive apt-utils
need createrepo_c createrepo-c
# A web server has to read the results. The keyring stays private, because mktemp creates it with mode 700.
umask 022
open_key "$2"
[[ $(realpath -m -- "$2") != "$(realpath -m -- "$3")"/* ]] || fail "the secret key $2 would be published with $3: move it elsewhere"

case $1 in
  check) check_directory "$3" ;;
  sign) sign_release "$3" ;;
  add)
    check_directory "$3"
    add_packages "${@:3}"
    cd -- "$3"
    index_dnf
    index_apt
    cp "$temporary/lockstep.asc" .
    ;;
esac
