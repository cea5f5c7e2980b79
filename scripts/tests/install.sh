#!/usr/bin/env bash
# Builds the Debian package from the compiled classes of this checkout, installs it on two fresh Debian servers, and
# replicates a file between them. It needs root, and the Debian system that .ci/install creates in target/debian.
set -eu

# shellcheck source=scripts/tests/systemd_servers.sh
. "$(dirname -- "$(readlink -f -- "$0")")/systemd_servers.sh"

hub
copy=$work/checkout
"$root/scripts/tests/copy.sh" "$copy"
mkdir "$copy/target"
cp -r "$root/target/classes" "$copy/target"
say "mvn -Pdist package"
TRAINING_OPTIONS="--edits 64 --files 200 --medium-files 20" mvn -B -ntp -q -f "$copy" -Pdist -Ddist.all=false \
  -Ddist.compression=none -Dmaven.main.skip -Dprotobuf.skip package

for i in 1 2; do
  mkdir -p "$work/server$i/upper/root"
  cp "$copy"/target/lockstep_*_amd64.deb "$work/server$i/upper/root"
  server "$i"
done
for i in 1 2; do
  wait_for "systemd on server$i" inside "$i" systemctl is-system-running --quiet
  on "$i" 'apt install ./lockstep_*_amd64.deb'
done
on 1 lockstep init --folder /srv/shared
on 1 lockstep invite
on 2 "$(cat "$work/answer") --folder /srv/shared"
inside 2 'echo "from the second server" >/srv/shared/report.txt'
on 2 lockstep sync --all --timeout 3m
check "the file is on the first server" inside 1 'grep -q "from the second server" /srv/shared/report.txt'
check "the node runs as a service" inside 1 systemctl is-active --quiet lockstep
