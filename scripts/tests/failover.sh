#!/usr/bin/env bash
# Runs a SQLite application with the systemd unit from docs/databases.md on three servers, moves it, and kills its
# server. A killed server loses its processes, but not the data in the host's page cache. The hook from docs/monitor.md
# has to report the failure and the return by mail.
#
#   sudo scripts/tests/failover.sh DIRECTORY     DIRECTORY is a checkout in which `mvn -Pdist package` has run
#
# The script needs sqlite3, and the Debian system that `.ci/install --release` creates. Exit status 0 means that
# all checks passed. After a failure, the files of the servers are kept.
set -eu

package=$(readlink -ev -- "${1:?name a checkout with packages}"/target/lockstep_*_amd64.deb)
# shellcheck source=scripts/tests/systemd_servers.sh
. "$(dirname -- "$(readlink -f -- "$0")")/systemd_servers.sh"
# shellcheck source=scripts/tests/failover_checks.sh
. "$root/scripts/tests/failover_checks.sh"

debian=$root/target/debian-managed

mails() { cat "$work"/server?/upper/var/mail/* | grep -c "^Subject: Lockstep: $1"; }
reports() { echo "$work/server$1/upper/opt/app"; }
data() { echo "$work/server$1/upper/srv/shared/app"; }
has_all_until() { has_transactions 0 "$2" "$(data "$1")"/*.db; }
has_restarted_often() { [ "$(inside "$1" systemctl show -P NRestarts app)" -gt 5 ]; }

# moved TURN MISSING: waits for the next server, and compares the number of missing transactions with a pattern.
moved() {
  wait_for "the application runs on one other server" is_in_turn "$1"
  check "server$(writer) has taken over: $(last_move)" grep -qE "^integrity ok, $2 " <(last_move)
}

hub
for i in 1 2 3; do
  files=$work/server$i/upper
  install_application "$i"
  install -D -t "$files/root" "$package"
  recipe ini | install -D -m 644 /dev/stdin "$files/etc/systemd/system/app.service"
  printf '#!/bin/sh\nexec /opt/app/failover_application.sh /srv/shared/app/app.db /opt/app\n' |
    install -D /dev/stdin "$files/usr/local/bin/app"
  server "$i"
  wait_for "systemd on server$i" inside "$i" systemctl is-system-running --quiet
  inside "$i" 'useradd --system app && dpkg --install lockstep_*.deb' >/dev/null
done
on 1 lockstep init --folder /srv/shared
for i in 2 3; do
  inside "$i" "$(inside 1 lockstep invite) --folder /srv/shared"
done
on 1 install -d -o app -g app -m 700 /srv/shared/app
on 1 lockstep sync --all --timeout 3m
for i in 1 2 3; do
  on "$i" systemctl enable --now app
done
wait_for "the application runs on one server" is_in_turn 1
check "it does not run as root" inside "$(writer)" 'stat -c %U /opt/app/found | grep -qx app'

say "=== A planned move"
old=$(writer)
on "$old" systemctl stop app
check "the application has finished its work" rm "$(reports "$old")/finished"
check "the unit has not failed" inside "$old" '! systemctl is-failed --quiet app'
moved 2 0
on "$old" systemctl start app

say "=== Both services stop together, as in a shutdown"
old=$(writer)
# systemctl queues its jobs one by one, and the node waits only for a job that is already queued.
on "$old" systemctl stop app lockstep
on "$old" systemctl start app
moved 3 0
wait_for "the unit keeps trying while its node is stopped" has_restarted_often "$old"
on "$old" systemctl start lockstep
on "$old" lockstep sync --all --timeout 3m

say "=== Notifications"
for i in 1 2 3; do
  grep -A2 -Fx '[mail]' "$root/docs/monitor.md" >"/proc/$(cat "$work/server$i/init")/root/etc/lockstep/hooks.toml"
  on "$i" 'systemctl enable lockstep-hooks && systemctl restart lockstep-hooks'
done
on 1 lockstep hooks test
wait_for "the test mail" mails "This is a test"

say "=== The server is killed"
old=$(writer)
halt "$old"
killed=$(now)
moved 4 '[0-9]{1,2}'
new=$(writer)
third=$((6 - old - new))
wait_for "the mail about the failure" mails "server$old has not answered"

say "=== The server returns"
power_on "$old"
wait_for "its unit starts at boot" inside "$old" systemctl is-active --quiet app
wait_for "its last transactions reach server$third" has_all_until "$third" "$killed"
check "the application has stayed on server$new" is_in_turn 4
on "$third" systemctl stop app
check "a waiting unit stops without a failure" inside "$third" '! systemctl is-failed --quiet app'
on "$new" systemctl stop app
moved 5 0
on "$old" systemctl stop app
on "$old" lockstep sync --all --timeout 3m
on "$old" ls -l /srv/shared/app
for i in 1 2 3; do
  check "server$i has all $(transactions | wc -l) transactions in the database or a conflict copy" has_all_until "$i" "$(now)"
  check "those after the failure are in the database" has_transactions "$killed" "$(now)" "$(data "$i")/app.db"
done
resolved() { cat "$work"/server?/upper/var/mail/* | grep -c "^Resolved: server$old has not answered"; }
wait_for "the mail about the return" resolved
cat "$work"/server?/upper/var/mail/*
check "each event was mailed once" test "$(mails "server$old has not answered") $(resolved)" = "1 1"
say "everything held"
