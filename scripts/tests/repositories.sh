#!/usr/bin/env bash
# Tests scripts/build/repositories.sh, and installs from its repositories with the commands of docs/install.md. apt runs
# on a fresh Debian from scripts/tests/systemd_servers.sh. dnf installs into an empty directory, without running the
# scripts of the package.
#
#   sudo scripts/tests/repositories.sh DIRECTORY     DIRECTORY is a checkout in which `mvn -Pdist package` has run
#
# Exit status 0 means that all checks passed. After a failure, the files of the server are kept.
set -eu -o pipefail

built=$(readlink -e -- "${1:?name a checkout with packages}/target")
# shellcheck source=scripts/tests/systemd_servers.sh
. "$(dirname -- "$(readlink -f -- "$0")")/systemd_servers.sh"
# shellcheck source=scripts/tests/signing.sh
. "$root/scripts/tests/signing.sh"
version=$(dpkg-deb --field "$built"/lockstep_*_amd64.deb Version)
site=$work/site

repositories() { TMPDIR=$work/tmp "$root/scripts/build/repositories.sh" "$@"; }

# answers PATTERN COMMAND...: the command has to succeed, and to print a line that matches. Otherwise its output is shown.
answers() {
  "${@:2}" >"$work/answer" 2>&1 && grep -qE -- "$1" "$work/answer" && return
  cat "$work/answer"
  return 1
}
fails() { ! "$@"; }
fails_with() { answers "$1" fails "${@:2}"; }
refuses() { fails_with "$1" repositories "${@:2}" && [ "$(wc -l <"$work/answer")" = 1 ]; }

# empty_rpm NAME [LINE]: builds version 0.1 of an RPM without files in $work/old. LINE is added to its header.
empty_rpm() {
  printf '%s\n' "Name: $1" 'Version: 0.1' 'Release: 1' 'Summary: -' 'License: -' "${2:-}" %description %files >"$work/spec"
  rpmbuild --quiet -bb --define "_topdir $work/rpmbuild" --define "_rpmdir $work/old" --define "_rpmfilename $1.rpm" "$work/spec"
}

# change FILE COMMAND...: runs the command on the published file. `restore` reverts the change.
change() {
  changed=$1
  cp -- "$1" "$work/original"
  "${@:2}" "$1"
  # The web server would otherwise answer "not modified" for a file that was written within the same second.
  touch --date tomorrow -- "$1"
}
restore() { mv -- "$work/original" "$changed"; }
overwrite_bytes() { printf tampered | dd of="$1" bs=1 seek=$(($(stat --format %s "$1") - 100)) conv=notrunc status=none; }
rename_package() { gzip --decompress <"$work/original" | sed 's/lockstep/lookstep/' | gzip >"$1"; }

fresh_apt() { inside 1 "rm -f /var/lib/apt/no-lists/*_* && apt update && $*"; }

# Runs dnf with an empty cache on a new system, which has only a stand-in for the dependencies of the package.
fresh_dnf() {
  rm -rf -- "$work/fedora"
  echo "[main]" >"$work/dnf.conf"
  rpm --root "$work/fedora" --install "$work/old/dependencies.rpm" 2>/dev/null
  ip netns exec "$name-1" env -i PATH=/usr/sbin:/usr/bin HOME="$HOME" dnf --assumeyes --config "$work/dnf.conf" --noplugins \
    --installroot "$work/fedora" --releasever 1 --setopt "reposdir=$work/server1/upper/etc/yum.repos.d" \
    --setopt tsflags=noscripts --setopt skip_if_unavailable=false --setopt retries=1 "$@"
}

say "=== Keys that cannot sign a release"
mkdir -p "$work"/{tmp,old/deb/DEBIAN,release}
make_key "$work/key"
make_key "$work/other"
make_key "$work/expired" ed25519 sign --faked-system-time 20200101T000000
make_key "$work/protected" ed25519 sign --passphrase secret
make_key "$work/certifying" ed25519 cert
cat "$work/key" "$work/other" >"$work/both"
check "a missing file" refuses 'cannot read the key file' check "$work/none" "$site"
check "a file that is not a key" refuses 'contains no secret OpenPGP key' check "$root/LICENSE" "$site"
check "two keys" refuses 'contains several keys' check "$work/both" "$site"
check "an expired key" refuses 'has expired' check "$work/expired" "$site"
check "a key with a passphrase" refuses 'protected by a passphrase' check "$work/protected" "$site"
check "a key that may not sign" refuses 'cannot sign' check "$work/certifying" "$site"
check "a key inside the repositories" refuses 'would be published' check "$work/key" "$work"
check "a file that is not a package" refuses 'is not a readable' add "$work/key" "$site" "$root/LICENSE"
check "nothing was written" test ! -e "$site"

say "=== An earlier release, and then this one"
printf '%s\n' 'Package: lockstep' 'Version: 0.1' 'Architecture: amd64' 'Maintainer: -' 'Description: -' >"$work/old/deb/DEBIAN/control"
dpkg-deb --build "$work/old/deb" "$work/old/lockstep.deb" >/dev/null
empty_rpm lockstep
empty_rpm dependencies "Provides: $(rpm --query --requires --package "$built"/*.x86_64.rpm | grep -v '^rpmlib' | paste -sd ' ')"
repositories add "$work/key" "$site" "$work"/old/lockstep.{deb,rpm}
repositories add "$work/other" "$work/other-site" "$work"/old/lockstep.{deb,rpm}
check "a public key is refused" refuses 'contains no secret OpenPGP key' check "$site/lockstep.asc" "$site"
check "another key is refused" refuses 'signed with another key' check "$work/other" "$site"
cp "$built"/*.{deb,rpm} "$work/release"
repositories sign "$work/key" "$work/release"
repositories add "$work/key" "$site" "$work"/release/*.{deb,rpm}
check "a published package is not replaced" answers 'is kept' repositories add "$work/key" "$site" "$work/old/lockstep.rpm"
check "the repository has the RPM of the release" cmp "$work"/release/*.x86_64.rpm "$site"/rpm/*.g*.x86_64.rpm
check "the index for arm64 has only that package" \
  test "$(grep ^Architecture: "$site/apt/dists/stable/main/binary-arm64/Packages")" = 'Architecture: arm64'
check "no temporary file is left" test -z "$(ls -A "$work/tmp")"
check "no agent is left" test -z "$(pgrep --full -- "--homedir $work/tmp")"
check "no secret key is published" test -z "$(grep -rlE 'PRIVATE KEY BLOCK|\(private-key' "$site" "$work"/release/{*.asc,SHA256SUMS})"

hub
server 1
wait_for "systemd on server1" inside 1 systemctl is-system-running --quiet
serve 1 "$site"

say "=== apt"
commands=$(commands_of '# Installing')
on 1 "set -e; $commands"
check "apt gave no warning" test -z "$(grep -E '^[WE]: ' "$work/answer")"
check "the program runs" answers "${version##*.g}" inside 1 lockstep --version
check "the earlier release can be installed" inside 1 'apt-get install -qq --allow-downgrades lockstep=0.1 >/dev/null'
upgrade='apt install lockstep'
change "$site"/apt/pool/*.g*_amd64.deb overwrite_bytes
check "a changed package is refused" fails_with 'Hash Sum mismatch' fresh_apt "apt clean && $upgrade"
restore
change "$site/apt/dists/stable/main/binary-amd64/Packages.gz" rename_package
check "a changed list of packages is refused" fails_with 'Hash Sum mismatch|unexpected size' fresh_apt "$upgrade"
restore
change "$site/apt/dists/stable/InRelease" sed -i 's/^Label: .*/Label: Other/'
check "a changed index is refused" fails_with BADSIG fresh_apt "$upgrade"
restore
change "$site/apt/dists/stable/InRelease" cp "$work/other-site/apt/dists/stable/InRelease"
check "the signature of another key is refused" fails_with NO_PUBKEY fresh_apt "$upgrade"
restore
check "none of that was installed" answers '\s0\.1$' inside 1 dpkg-query --show lockstep
check "the restored repository upgrades the package" answers "Setting up lockstep .*${version##*.g}" fresh_apt "$upgrade"

say "=== The checksums"
commands=$(commands_of '## Installing from a file')
mkdir --mode 700 "$work/keyring"
echo no-autostart >"$work/keyring/gpg.conf"
verify=(env --chdir "$work/release" "GNUPGHOME=$work/keyring" LC_ALL=C bash -ec "$commands")
check "the commands of the page accept the release" answers 'amd64.deb: OK' "${verify[@]}"
sed -i 1d "$work/release/SHA256SUMS"
check "they refuse a changed list" fails_with 'BAD signature' "${verify[@]}"

say "=== dnf"
commands=$(commands_of '## Fedora and RHEL')
check "the page ends with the installation" test "${commands##*$'\n'}" = 'dnf install lockstep'
on 1 "mkdir /etc/yum.repos.d; ${commands%$'\n'*}"
check "dnf installs the package" answers "Installed:" fresh_dnf install lockstep
check "it is this release" answers "${version##*.g}" rpm --root "$work/fedora" --query lockstep
check "the earlier release can be installed" answers "Installed:" fresh_dnf install lockstep-0.1
change "$site"/rpm/lockstep-0.1-*.rpm overwrite_bytes
check "a changed package is refused" fails_with "checksum doesn't match" fresh_dnf install lockstep-0.1
restore
change "$site/rpm/repodata/repomd.xml" sed -i 's/<revision>/&1/'
check "a changed index is refused" fails_with 'Bad GPG signature' fresh_dnf install lockstep
restore
change "$site/lockstep.asc" cp "$work/other-site/lockstep.asc"
check "with another key, the index is refused" fails_with 'Bad GPG signature' fresh_dnf install lockstep
check "and so is the package" fails_with 'GPG check FAILED' fresh_dnf --setopt lockstep.repo_gpgcheck=0 install lockstep-0.1
restore

say "=== Changing the key"
rm "$site/lockstep.asc" "$site"/*/*.g*.rpm "$site"/apt/pool/*.g*.deb
repositories add "$work/other" "$site"
check "the earlier RPM is signed again" answers "Installed:" fresh_dnf install lockstep
say "everything held"
