#!/usr/bin/env bash
# Tests the rolling upgrade in docs/upgrading.md on three servers from scripts/tests/systemd_servers.sh. The servers
# start with the package of an earlier commit. They are upgraded to a release one at a time, while a program writes on
# each of them. They get the release's package with apt, from a signed repository on loopback.
#
#   sudo scripts/tests/upgrade.sh RELEASE COMMIT     RELEASE is the output directory of scripts/build/release.sh
#
# The package of COMMIT is built once, in target/released/COMMIT-package. Exit status 0 means that all checks passed.
# After a failure, the files of the servers are kept.
# shellcheck disable=SC2016 # commands in single quotes are expanded on the servers
set -eu -o pipefail

new=$(readlink -e -- "${1:?name the directory of a release}"/lockstep_*_amd64.deb)
earlier=${2:?name the commit to upgrade from}
# shellcheck source=scripts/tests/systemd_servers.sh
. "$(dirname -- "$(readlink -f -- "$0")")/systemd_servers.sh"
# shellcheck source=scripts/tests/signing.sh
. "$root/scripts/tests/signing.sh"
version=$(dpkg-deb --field "$new" Version)
commit=${version##*.g}
version=${version%%[+~]*}
built=$root/target/released/$earlier-package

# Runs a command on a server, after checking that docs/upgrading.md contains exactly this command.
page() {
  grep -qF -- "${*:2}" "$root/docs/upgrading.md" || check "docs/upgrading.md has the command: ${*:2}" false
  on "$@"
}

said() { grep -qF -- "$1" "$work/answer"; }
is_same() { inside "$1" lockstep status >"$work/answer" && said 'All 3 nodes hold the same folder.'; }
has() { inside "$1" test -e "/srv/shared/$2"; }

# install SERVER ARGUMENT...: runs `apt install`, and waits until `status` reports identical folders, as
# docs/upgrading.md instructs.
install() {
  page "$1" apt update
  page "$1" apt install "${@:2}"
  wait_for "server$1 says that all hold the same folder" is_same "$1"
  sed 's/^/         /' "$work/answer"
}

# Checks that new files from each server still reach both other servers.
flows() {
  local from to next
  for from in 1 2 3; do
    next=$(($(inside "$from" 'ls written | wc -l') + 4))
    for to in 1 2 3; do
      wait_for "file $next of server$from is on server$to" has "$to" "server$from/$next"
    done
  done
  say "ok    new files of each server reach the others"
}

# Prints the revisions of the files that were created first, each with the digest of its content.
history_of() {
  inside "$1" 'cd /srv/shared && for file in report.txt large team/gone; do
    for revision in $(lockstep log --json $file | grep -o "\"revision\":\"[0-9.]*" | cut -d \" -f 4); do
      echo $file $revision $(lockstep cat $file@$revision 2>/dev/null | sha256sum)
    done
  done'
}

if [ ! -e "$built/.complete" ]; then
  say "building the package of $earlier"
  rm -rf -- "$built"
  mkdir -p -- "$built"
  git -C "$root" archive "$earlier" | tar --extract --directory "$built"
  sed -i -e '/<arg>-Xplugin:ErrorProne/d' -e 's|<arg>-Werror</arg>|<arg>-J-XX:TieredStopAtLevel=1</arg>|' "$built/pom.xml"
  mvn -B -ntp -f "$built" -Pdist -Dspotless.check.skip package >"$built/build.log" 2>&1 || check "it is built; see $built/build.log" false
  touch "$built/.complete"
fi

make_key "$work/key"
"$root/scripts/build/repositories.sh" add "$work/key" "$work/site" "$built"/target/lockstep_*_amd64.deb
mkdir -p "$work/server1/upper/root"
cp "$built"/target/lockstep_*_amd64.deb "$work/server1/upper/root"

hub
for i in 1 2 3; do
  server "$i"
done

say "=== Three servers with $earlier, and a history"
for i in 1 2 3; do
  wait_for "systemd on server$i" inside "$i" systemctl is-system-running --quiet
  serve "$i" "$work/site"
  commands=$(commands_of '# Installing')
  on "$i" "set -e; $commands"
done
on 1 lockstep init --folder /srv/shared
for i in 2 3; do
  on 1 lockstep invite
  on "$i" "$(cat "$work/answer") --folder /srv/shared"
done
inside 1 'cd /srv/shared && cp -a /usr/share/doc team && echo gone >team/gone && head -c 20M /dev/urandom >large && ln -s team current \
  && install -o www-data -g www-data -m 640 /etc/hostname upload && echo first >report.txt && lockstep sync --all'
inside 2 'cd /srv/shared && echo second >report.txt && head -c 1M /dev/urandom | dd of=large conv=notrunc status=none && lockstep sync --all'
listing='cd /srv/shared && find . -mindepth 1 -printf "%p %y %m %u %g %l\n" | sort && find . -type f -exec sha256sum {} + | sort'
on 1 'lockstep mark before && lockstep sync --all'
inside 1 "$listing" >"$work/marked"
inside 3 'cd /srv/shared && echo third >report.txt && rm team/gone && lockstep sync --all'
for i in 1 2 3; do
  history_of "$i" >"$work/history$i"
  inside "$i" 'lockstep journal -n 100000 | tail -n +2 >journal; cp /etc/lockstep/lockstep.toml settings'
done
cat "$work/history1"
check "the history has seven revisions, six with content" test "$(cut -d ' ' -f 3 "$work/history1" | sort -u | wc -l)" = 7

say "=== The upgrade, while all servers are written to"
for i in 1 2 3; do
  inside "$i" 'mkdir /srv/shared/$HOSTNAME written && until [ -e enough ]; do
    n=$((n + 1)); for file in $n latest; do echo $n $RANDOM | tee written/$file >/srv/shared/$HOSTNAME/$file; done
    echo line $n | tee --append written/log >>/srv/shared/$HOSTNAME/log; sleep 0.5
  done' &
  writers+=($!)
done
flows
"$root/scripts/build/repositories.sh" add "$work/key" "$work/site" "$new"
install 1 lockstep
wait_for "the status names the builds" inside 1 'lockstep status | grep "Builds differ:"'
flows
say "=== The first server goes back"
install 1 --allow-downgrades './lockstep_*_amd64.deb'
flows
say "=== All three"
for i in 1 2 3; do
  install "$i" lockstep
  page "$i" lockstep --version
  check "server$i is upgraded" said "$version ($commit)"
  flows
done
page 1 lockstep status
said 'Builds differ:' && check "the builds are the same" false

say "=== No file is lost"
for i in 1 2 3; do
  inside "$i" touch enough
  wait "${writers[i - 1]}"
  on "$i" lockstep sync --all
done
for i in 1 2 3; do
  for other in 1 2 3; do
    diff -r "$work/server$i/upper/root/written" "$work/server$other/upper/srv/shared/server$i" || check "server$other has the files of server$i" false
  done
  say "ok    all have the $(inside "$i" 'ls written | wc -l') files of server$i, and no conflict copy"
done
page 1 lockstep verify
page 1 lockstep members --json
check "each member has the version" test "$(grep -o "\"version\":\"${version}[^}]*\"commit\":\"$commit\"" "$work/answer" | wc -l)" -ge 3

say "=== The history is kept"
for i in 1 2 3; do
  check "server$i has each revision, with its content" diff "$work/history$i" <(history_of "$i")
  check "its journal has the $(inside "$i" 'wc -l <journal') earlier lines" inside "$i" \
    'lockstep journal -n 100000 | tail -n $(wc -l <journal) | diff --ignore-space-change journal -'
  check "its settings are the same" inside "$i" cmp settings /etc/lockstep/lockstep.toml
done
on 2 'cd /srv/shared && lockstep rewind --to before --yes'
on 2 lockstep sync --all
for i in 1 2 3; do
  check "server$i has the folder as it was at the mark of $earlier" diff "$work/marked" <(inside "$i" "$listing")
done
say "everything held"
