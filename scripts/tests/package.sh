#!/usr/bin/env bash
# Tests the procedures in docs/install.md and in the first part of docs/servers.md, with the Debian package and the
# archive. The three servers are containers on this machine, each with a fresh Debian, its own systemd and no Java. The
# script prints every command with the elapsed time.
#
#   sudo scripts/tests/package.sh [DIRECTORY]     builds the packages from a copy of this checkout in DIRECTORY
#
# The script needs the Debian system that .ci/install creates in target/debian. Exit status 0 means that all checks
# passed. After a failure, the files of the servers are kept.
# shellcheck disable=SC2016 # commands in single quotes are expanded on the servers
set -eu

# shellcheck source=scripts/tests/systemd_servers.sh
. "$(dirname -- "$(readlink -f -- "$0")")/systemd_servers.sh"

in_page() {
  grep -qF -- "$*" "$root/docs/install.md" || check "docs/install.md has the command: $*" false
}

# Runs a command on a server, after checking that docs/install.md contains exactly this command.
page() {
  in_page "${@:2}"
  on "$@"
}

# Like `page`, for a command that keeps running as a node. Waits until the command has printed the text $1.
page_until() {
  local text=$1
  in_page "${@:3}"
  say "server$2\$ ${*:3}"
  inside "${@:2}" >"$work/terminal" 2>&1 &
  wait_for "$text" grep -qF -- "$text" "$work/terminal"
  sed 's/^/         /' "$work/terminal"
}

# Builds a modified version of the package on server $1. $2 is appended to the version number, and the command $3 runs
# in the unpacked files.
repack() {
  inside "$1" "dpkg-deb -R this/lockstep_*_amd64.deb files && sed -i 's/^Version: .*/&$2/' files/DEBIAN/control \
    && cd files && $3 && cd .. && dpkg-deb -Znone -b files lockstep_${2}_amd64.deb >/dev/null && rm -r files"
}

hub
copy=${1:-$work/checkout}
"$root/scripts/tests/copy.sh" "$copy"
say "mvn -Pdist package"
# A short ahead-of-time training is enough here, because `./test --all` runs the full training for the checkout.
TRAINING_OPTIONS="--edits 64 --files 200 --medium-files 20" mvn -B -ntp -q -f "$copy" -Pdist -Ddist.compression=none package
package=$(readlink -e -- "$copy"/target/lockstep_*_amd64.deb)
archive=$(readlink -e -- "$copy"/target/lockstep-*-linux-amd64.tar.gz)
commit=$(git -C "$copy" rev-parse HEAD | cut -c 1-8)
version=$(dpkg-deb --field "$package" Version)
check "the version of the package, $version, names the commit" test "${version##*.g}" = "$commit"
check "that of the RPM is the same" test "$(rpm --query --queryformat '%{VERSION}' --package "$copy"/target/*.x86_64.rpm)" = "$version"
check "the RPM has the man pages and the notices" \
  test "$(rpm --query --list --package "$copy"/target/*.x86_64.rpm | grep -cE 'man1/lockstep(-sync)?\.1|doc/lockstep/NOTICES')" = 3

for i in 1 2 3; do
  dir=$work/server$i
  mkdir -p "$dir/upper/root"
  cp "$package" "$archive" "$dir/upper/root"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 365 -subj "/CN=server$i" \
    -addext "subjectAltName=DNS:server$i,IP:10.0.0.$i" -keyout "$dir/upper/root/web.key" -out "$dir/upper/root/web.crt" 2>/dev/null
  server "$i"
done
for i in 1 2 3; do
  wait_for "systemd on server$i" inside "$i" systemctl is-system-running --quiet
done

started=$(date +%s%N)
say "=== From nothing to three servers"
check "there is no Java" inside 1 '! command -v java'
# Simulates the package of the first release, in which the configuration file was a dpkg conffile.
inside 1 'mkdir this && mv lockstep_*_amd64.deb this'
repack 1 '~before' 'mkdir -p etc/lockstep && tar -xzOf ../lockstep-*.tar.gz --wildcards "*/share/lockstep.toml" >etc/lockstep/lockstep.toml \
  && echo /etc/lockstep/lockstep.toml >DEBIAN/conffiles'
page 1 'apt install ./lockstep_*_amd64.deb'
check "the program names its commit" inside 1 "lockstep --version | grep -F $commit"
check "nothing runs yet" inside 1 '! systemctl is-active --quiet lockstep && ! systemctl is-enabled --quiet lockstep'
# Checks that a failed init on server 1 has printed the text $1, and has left nothing behind.
refused() {
  check "it says: $1" grep -q "$1" "$work/answer"
  check "nothing of it is left" inside 1 '[ -z "$(ls -A /srv)" ] && ! grep -q "^folder" /etc/lockstep/lockstep.toml \
    && ! systemctl is-enabled --quiet lockstep && ! systemctl is-failed --quiet lockstep'
}
on 1 lockstep init --folder /usr/share/www && check "this is refused" false
refused ReadWritePaths
inside 1 'echo LOCKSTEP_HISTORY_AGE=long >/etc/default/lockstep'
on 1 lockstep init --folder /srv/shared && check "this fails" false
refused LOCKSTEP_HISTORY_AGE
inside 1 'rm /etc/default/lockstep'
page 1 lockstep init --folder /srv/shared
inside 1 'echo "there before" >/srv/shared/report.txt'
for i in 2 3; do
  page "$i" 'apt install ./lockstep_*_amd64.deb'
  on 1 lockstep invite
  on "$i" "$(cat "$work/answer") --folder /srv/shared"
done
inside 3 'install -o www-data -m 600 /dev/null /srv/shared/upload && echo "by www-data" >/srv/shared/upload'
on 3 lockstep sync --all --timeout 3m
check "the file of the first server is on the third" inside 3 'grep -q "there before" /srv/shared/report.txt'
check "owner and mode are the same on the first" inside 1 '[ "$(stat -c %U:%a /srv/shared/upload)" = www-data:600 ]'
say "three servers are in step"

say "=== The service"
page 1 lockstep status
page 1 systemctl status lockstep
page 1 journalctl -u lockstep
check "the node runs as a user of its own" inside 1 '[ "$(stat -c %U /proc/$(systemctl show -P MainPID lockstep))" = lockstep ]'
check "the cache of commands fits" inside 1 'LOCKSTEP_JAVA_OPTS=-XX:AOTMode=on lockstep status >/dev/null'
inside 1 'echo LOCKSTEP_JAVA_OPTS=-XX:AOTMode=on >/etc/default/lockstep'
page 1 lockstep config check
page 1 systemctl restart lockstep
check "the cache of nodes fits" inside 1 'systemctl is-active --quiet lockstep'
pid=$(inside 1 systemctl show -P MainPID lockstep)
inside 1 'cp /etc/lockstep/lockstep.toml unchanged && echo "history-age = \"400d\"" >>/etc/lockstep/lockstep.toml'
page 1 systemctl reload lockstep
wait_for "the journal names the setting" inside 1 'journalctl --unit lockstep | grep -q "apply now: history-age"'
inside 1 'echo "undone-age = \"long\"" >>/etc/lockstep/lockstep.toml'
on 1 systemctl reload lockstep && check "a reload with a mistake fails" false
check "the node runs on" test "$(inside 1 systemctl show -P MainPID lockstep)" = "$pid"
inside 1 'cp unchanged /etc/lockstep/lockstep.toml'
on 1 lockstep renew-key
check "also with a new key" test "$(inside 1 systemctl show -P MainPID lockstep)" = "$pid"

check "documentation, alert rules and the role are installed" inside 1 \
  'cd /usr/share/doc/lockstep && test -s docs/monitor.md && test -s monitoring/alerts.yaml && test -s monitoring/grafana.json \
    && test -s deploy/cloud-init.yaml && test -s deploy/ansible/roles/lockstep/tasks/main.yaml'
check "each command has a man page" inside 1 'for command in "" $(lockstep --help | sed -n "s/^  \([a-z][a-z-]*\)  .*/-\1/p"); do
  zgrep -q "^.SH SYNOPSIS" "/usr/share/man/man1/lockstep$command.1.gz" && pages=$((pages + 1)) || exit; done; [ "$pages" -gt 30 ]'
check "the README, the list of libraries and their notices are installed" inside 1 \
  'cd /usr/share/doc/lockstep && test -s README.md && grep -q grpc-core LIBRARIES.md && grep -q "Luben Karavelov" NOTICES.txt'
inside 1 'mv web.key web.crt /etc/lockstep && cat >>/etc/lockstep/lockstep.toml <<END
https = "0.0.0.0:9443"
https-certificate = "/etc/lockstep/web.crt"
https-key = "/etc/lockstep/web.key"
END'
page 1 systemctl restart lockstep
check "other machines reach it by HTTPS, with a key of root" ip netns exec "$name-2" \
  curl -sf --cacert "$work/server1/upper/etc/lockstep/web.crt" https://10.0.0.1:9443/healthz

say "=== Its users"
check "www-data has its own file" inside 1 'runuser -u www-data -- lockstep cat /srv/shared/upload | grep -q "by www-data"'
check "nobody else has it" inside 1 '! runuser -u games -- lockstep cat /srv/shared/upload'
check "everybody sees the state" inside 1 'runuser -u games -- lockstep status'
check "only administrators invite" inside 1 '! runuser -u games -- lockstep invite'
inside 1 usermod -aG lockstep games
wait_for "members of the group are administrators" inside 1 runuser -u games -- lockstep invite

say "=== An upgrade"
inside 1 'rm lockstep_*_amd64.deb && cp this/lockstep_*_amd64.deb . && cp /etc/lockstep/lockstep.toml written'
page 1 'apt install ./lockstep_*_amd64.deb'
check "the configuration is the same, without a question" inside 1 'cmp written /etc/lockstep/lockstep.toml && ! ls /etc/lockstep | grep -v "^web" | grep -v "^lockstep.toml$"'
say "=== A mirror"
inside 1 'mkdir /srv/shared/signage && echo welcome >/srv/shared/signage/index.html'
secret=$(inside 1 'lockstep access add kiosks --role read --path signage --all-servers 2>command')
fingerprint=$(inside 1 'grep -o -- "--fingerprint [0-9a-f]*" command')
inside 1 "echo $secret >secret"
inside 1 "set -e; $(sed -n '/^## .* systemd/,/^## /p' "$root/docs/mirror.md" | sed -n '/^```sh/,/^```$/{//!p}' |
  sed "s/s1:9443/10.0.0.1:9443/; s/--also [^ ]*/$fingerprint/")"
wait_for "the mirror has the file, and has run its hook" inside 1 'grep -q welcome /srv/signage/index.html && journalctl -u lockstep-mirror@signage | grep -q "run: updated to"'
check "it runs as an ordinary user" inside 1 '[ "$(stat -c %U /srv/signage/index.html)" = lockstep-mirror ]'
inside 1 'systemctl disable --now lockstep-mirror@signage'
check "stopping it is not a failure" inside 1 '! systemctl is-failed --quiet lockstep-mirror@signage'

say "=== Hooks, and the next upgrade"
inside 1 'echo "[seen]" >/etc/lockstep/hooks.toml && echo "run = \"cat \$LOCKSTEP_CHANGES >>/root/seen; [ -e /root/background ] || { sleep 9999 & echo \$! >/root/background; }\"" >>/etc/lockstep/hooks.toml'
on 1 systemctl enable --now lockstep-hooks
inside 2 'echo one >/srv/shared/certificate'
wait_for "the hook runs" inside 1 grep -q certificate seen
on 1 lockstep hooks
# engine CALL NAME: calls the volume plug-in of server 1, as the Docker engine would.
engine() {
  curl -sf --noproxy '*' --unix-socket "/proc/$(cat "$work/server1/init")/root/run/docker/plugins/lockstep.sock" \
    --data "{\"Name\": \"$2\", \"ID\": \"a\"}" "http://plugin/VolumeDriver.$1"
}
check "the volume plug-in is not enabled by the package" inside 1 '! systemctl is-enabled --quiet lockstep-volumes'
on 1 systemctl enable --now lockstep-volumes
check "at a shutdown, it stops after Docker and before the node" inside 1 \
  'systemctl show -P After lockstep-volumes | grep -qw lockstep.service && systemctl show -P Before lockstep-volumes | grep -qw docker.service'
check "it creates a volume" test "$(engine Create uploads)" = '{}'
check "and mounts it" test "$(engine Mount uploads)" = '{"Mountpoint":"/srv/shared/volumes/uploads"}'
check "which belongs to root" inside 1 '[ "$(stat -c "%a %u" /srv/shared/volumes/uploads)" = "755 0" ]'
check "other users cannot reach it" inside 1 '! runuser -u www-data -- ls /srv/shared/volumes/uploads && ! runuser -u www-data -- lockstep ls /srv/shared/volumes'
plugin=$(inside 1 systemctl show -P MainPID lockstep-volumes)
inside 1 'rm lockstep_*_amd64.deb'
# In the next version, every file that the package installs in /etc is changed.
repack 1 +next 'if [ -e etc ]; then find etc -type f -exec sed -i "\$ a # changed" {} +; fi'
page 1 'apt install ./lockstep_*_amd64.deb'
check "it is the next version" inside 1 'dpkg-query -W lockstep | grep -q +next'
check "the node runs again, with its configuration" inside 1 'systemctl is-active --quiet lockstep && cmp written /etc/lockstep/lockstep.toml'
inside 2 'echo two >/srv/shared/key'
wait_for "the hook runs after the upgrade" inside 1 grep -q key seen
check "what it left in the background runs on" inside 1 'kill -0 "$(cat background)"'
check "the plug-in was restarted" test "$(inside 1 systemctl show -P MainPID lockstep-volumes)" != "$plugin"
check "it has kept its mount" inside 1 'grep -q uploads /run/lockstep-volumes/mounts.json'
check "it removes the volume" test "$(engine Remove uploads)" = '{}'
inside 1 'systemctl disable --now lockstep-hooks lockstep-volumes'
check "stopping hooks and plug-in is no failure" inside 1 '! systemctl is-failed --quiet lockstep-hooks lockstep-volumes'
inside 1 'echo "after the upgrade" >/srv/shared/report.txt'
on 1 lockstep sync --all --timeout 3m
check "it takes part" inside 2 'grep -q "after the upgrade" /srv/shared/report.txt'

say "=== A path unit of systemd"
inside 2 'systemd-run --quiet --path-property=PathChanged=/srv/shared/report.txt cp /srv/shared/report.txt /root/noticed'
for text in first second "after the upgrade"; do
  inside 1 "echo $text >/srv/shared/report.txt"
  wait_for "the unit notices: $text" inside 2 "grep -q '$text' noticed"
done

say "=== A place outside the folder"
inside 1 'mkdir -p /etc/nginx/sites && echo shop >/etc/nginx/sites/shop && echo new >/etc/nginx/sites/default'
inside 2 'mkdir -p /etc/nginx/sites && echo old >/etc/nginx/sites/default'
on 1 lockstep place /etc && check "the configuration of Lockstep is no place" false
on 1 lockstep place /etc/nginx/sites
on 1 lockstep sync --all --timeout 3m
on 2 lockstep place /etc/nginx/sites && check "a difference is refused" false
on 2 lockstep place /etc/nginx/sites --theirs
on 3 lockstep place /etc/nginx/sites
check "both versions are there" inside 2 'cd /etc/nginx && grep -q new sites/default && grep -q shop sites/shop && grep -q old sites.before-lockstep/default'

say "=== A second folder, on two of the servers"
memory() { inside 1 'grep VmRSS /proc/$(systemctl show -P MainPID lockstep)/status'; }
on 1 systemctl restart lockstep
on 1 lockstep sync --all --timeout 3m
say "with one folder: $(memory)"
on 1 lockstep init --folder /srv/photos
on 1 lockstep invite --folder /srv/photos
on 2 "$(cat "$work/answer") --folder /srv/photos"
say "with two folders: $(memory)"
inside 2 'head -c 300000 /dev/urandom >/srv/photos/cat.jpg'
on 2 'cd /srv/photos && lockstep sync --all'
on 1 lockstep log /srv/photos/cat.jpg
on 1 lockstep status

say "=== A reboot"
inside 2 systemctl stop lockstep
halt 2
inside 1 'echo blog >/etc/nginx/sites/blog && echo dog >/srv/photos/dog.jpg'
power_on 2
wait_for "the place is replicated" inside 2 grep -q blog /etc/nginx/sites/blog
wait_for "the second folder is replicated" inside 2 grep -q dog /srv/photos/dog.jpg
on 2 lockstep log /etc/nginx/sites/blog

say "=== The place and the second folder end"
for i in 2 3; do
  on "$i" lockstep place --remove /etc/nginx/sites
done
inside 1 'echo later >/etc/nginx/sites/shop'
on 1 lockstep sync --all --timeout 3m
check "the folder goes on, the directory stays" inside 2 'grep -q later /srv/shared/sites/shop && grep -q shop /etc/nginx/sites/shop && ! grep x-lockstep /etc/fstab'
on 1 lockstep place --remove /etc/nginx/sites
on 1 lockstep members remove server2 --folder /srv/photos
wait_for "its node ends" inside 2 'lockstep status --folder /srv/photos 2>&1 | grep -q "was removed"'
on 2 lockstep verify
check "nothing was deleted" inside 2 '[ "$(ls /srv/shared/sites | xargs)" = "blog default shop" ]'
on 1 lockstep folders stop /srv/photos
on 1 lockstep folders start /srv/photos
for i in 1 2; do
  on "$i" lockstep folders remove /srv/photos
done
check "its files stay" inside 2 grep -q dog /srv/photos/dog.jpg

say "=== A disk that comes late, and a clock that is two months ahead"
inside 3 'systemctl stop lockstep && mv /srv /disk && mkdir /srv && ls /disk/.lockstep/shared/history >history'
inside 3 'printf "%s\n" LD_PRELOAD=$(ls /usr/lib/*/faketime/libfaketimeMT.so.1) FAKETIME=+60d FAKETIME_DONT_FAKE_MONOTONIC=1 \
  FAKETIME_FORCE_MONOTONIC_FIX=0 NO_FAKE_STAT=1 >/etc/default/lockstep && systemctl start --no-block lockstep'
wait_for "the service tries again" inside 3 '[ "$(systemctl show -P NRestarts lockstep)" -gt 0 ]'
inside 1 'echo meanwhile >/srv/shared/late'
on 3 mount --bind /disk /srv
wait_for "the node starts by itself" inside 3 grep -q meanwhile /srv/shared/late
wait_for "the service runs" inside 3 systemctl is-active --quiet lockstep
on 3 lockstep verify
check "old versions stay" inside 3 'test -s history && cd /srv/.lockstep/shared/history && ls $(cat ~/history) >/dev/null'
inside 3 'rm /etc/default/lockstep'

say "=== It is removed"
page 3 apt remove lockstep
check "the configuration stays" inside 3 'grep -q "^folder" /etc/lockstep/lockstep.toml && ! command -v lockstep'
page 3 'apt install ./lockstep_*_amd64.deb'
page 3 systemctl enable --now lockstep
on 3 lockstep sync --all --timeout 3m
inside 3 systemctl stop lockstep
check "stopping is no failure" inside 3 '! systemctl is-failed --quiet lockstep'
page 3 apt purge lockstep
check "the folder stays" inside 3 'grep -q "after the upgrade" /srv/shared/report.txt'
check "the program is gone" inside 3 '[ ! -e /etc/lockstep ] && [ ! -e /usr/lib/lockstep ] && [ ! -e /usr/bin/lockstep ]'

say "=== A server leaves"
on 1 lockstep members remove server3
inside 3 'apt install ./lockstep_*_amd64.deb >/dev/null 2>&1'
on 1 lockstep invite
on 3 "$(cat "$work/answer") --witness"
check "it is not told of a folder" grep -q 'runs as a service: a witness, listening for peers on' "$work/answer"
wait_for "it is back as a witness" inside 1 'lockstep status | grep -q "2 servers and a witness"'
on 3 lockstep status
on 3 lockstep doctor
on 1 lockstep members remove server3
on 3 apt purge lockstep
on 1 lockstep members remove server2
wait_for "the end of its node" inside 2 '[ "$(systemctl show -P ActiveState lockstep)" = failed ]'
check "its service is not started again" inside 2 '[ "$(systemctl show -P ExecMainStatus lockstep)" = 7 ] && [ "$(systemctl show -P NRestarts lockstep)" = 0 ]'
check "the log says what to do" inside 2 'journalctl --unit lockstep | grep "after fixing the problem, run: systemctl start lockstep"'
on 2 lockstep status && check "no node answers" false
check "it says why" grep -q "server2 was removed from the cluster" "$work/answer"
page 2 apt purge lockstep
check "no failed service is left" inside 2 '! systemctl list-units --all --plain --no-legend | grep lockstep'
check "what stays is named" grep -q "rm -r /srv/.lockstep/shared" "$work/answer"
inside 1 'rm /etc/lockstep/web.*; systemctl stop lockstep'
page 1 apt purge lockstep
check "what stays is named here, too" grep -q "rm -r /srv/.lockstep/shared" "$work/answer"
check "the configuration is gone, also that of the first release and of the hooks" inside 1 '[ ! -e /etc/lockstep ] && [ ! -e /var/lib/lockstep-hooks ]'

say "=== The archive"
inside 3 'rm -r /srv/.lockstep/shared'
page 3 'tar -xzf lockstep-*-linux-amd64.tar.gz -C /opt'
page 3 'ln -s /opt/lockstep-*/lockstep /usr/local/bin/lockstep'
page_until " runs: " 3 lockstep init --folder /srv/shared
page 3 lockstep status
check "it has the man pages and the notices" inside 3 'cd /opt/lockstep-* && test -s share/man/man1/lockstep-sync.1 && test -s NOTICES.txt'
say "everything held"
