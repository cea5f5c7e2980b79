#!/usr/bin/env bash
# Tests the procedures in docs/up.md with the files in deploy/. Ansible sets up, extends and upgrades a cluster
# over ssh. Then cloud-init adds a server at its first boot, and one server leaves. The servers are containers on this
# machine, each with its own systemd.
#
#   sudo scripts/tests/automation.sh DIRECTORY     DIRECTORY is a checkout in which `mvn -Pdist package` has run
#
# The script needs the Debian system that `.ci/install --release` creates in target/debian-managed. Exit status 0 means that all
# checks passed. After a failure, the files of the servers are kept.
# shellcheck disable=SC2016 # commands in single quotes are expanded on the servers
set -eu

package=$(readlink -e -- "${1:?name a checkout with packages}"/target/lockstep_*_amd64.deb)
# shellcheck source=scripts/tests/systemd_servers.sh
. "$(dirname -- "$(readlink -f -- "$0")")/systemd_servers.sh"
debian=$root/target/debian-managed
url=http://10.0.0.254:8000/next.deb

# Runs a command on the Ansible control machine, which can reach only the test servers.
control() {
  ip netns exec "$name" env --chdir "$work/ansible" HOME="$work" LC_ALL=C.UTF-8 ANSIBLE_PIPELINING=true ANSIBLE_REMOTE_USER=root ANSIBLE_TIMEOUT=120 \
    ANSIBLE_SSH_ARGS="-F $work/ssh -o ControlMaster=auto -o ControlPersist=5m" "$@" </dev/null 2>&1 | tee "$work/answer" | sed '/^$/d; s/^/         /'
  return "${PIPESTATUS[0]}"
}

play() {
  say "ansible-playbook $*"
  control ansible-playbook -i inventory.ini playbook.yaml "$@"
}

# Succeeds if the last playbook run changed something on exactly the given servers.
changed() {
  [ "$(sed -n 's/^server\([0-9]\) *: ok=.* changed=[1-9].*/\1/p' "$work/answer" | xargs)" = "$*" ]
}

lacks() { ! grep -qF -- "$1" "$work/answer"; }

# Starts server $1 as a hosting provider would deliver it, with sshd and the host names of the other servers. If user
# data is given in $2, cloud-init runs.
deliver() {
  local files=$work/server$1/upper other
  mkdir -p "$files"/{root/.ssh,etc/default,etc/cloud/cloud.cfg.d,var/lib/cloud/seed/nocloud}
  cp "$work/key.pub" "$files/root/.ssh/authorized_keys"
  : >"$files/etc/resolv.conf"
  for other in 1 2 3 4 5; do
    echo "10.0.0.$other server$other"
  done | sed "s/^10.0.0.$1 /127.0.1.1 /; 1i 127.0.0.1 localhost" >"$files/etc/hosts"
  # cloud-init must not query a metadata service, or reconfigure the network and the disks.
  printf '%s\n' 'datasource_list: [NoCloud]' 'network: {config: disabled}' 'growpart: {mode: "off"}' 'resize_rootfs: false' \
    'locale: false' >"$files/etc/cloud/cloud.cfg.d/99_test.cfg"
  if [ $# -gt 1 ]; then
    echo "instance-id: server$1" >"$files/var/lib/cloud/seed/nocloud/meta-data"
    echo "$2" >"$files/var/lib/cloud/seed/nocloud/user-data"
  else
    touch "$files/etc/cloud/cloud-init.disabled"
  fi
  server "$1"
}

service() { inside "$1" systemctl show -P "$2" lockstep; }
is_upgraded() { inside "$1" 'dpkg-query -W lockstep | grep -q +next'; }

# Checks that the nodes have restarted one at a time, after the time $1. Ansible chooses the order. The times are
# comparable because all servers share this machine's monotonic clock.
check_turns() {
  local back=$1 stopped running i
  while read -r stopped running i; do
    check "server$i stopped after the one before was back: $(((stopped - back) / 1000)) ms" test "$stopped" -gt "$back"
    back=$running
  done < <(for i in 1 2 3 4; do
    echo "$(service "$i" ActiveExitTimestampMonotonic) $(service "$i" ActiveEnterTimestampMonotonic) $i"
  done | sort -n)
}

now() { python3 -c 'import time; print(time.monotonic_ns() // 1000)'; }

hub
ip -n "$name" address add 10.0.0.254/24 dev hub
ssh-keygen -q -t ed25519 -N '' -f "$work/key"
echo "* $(cat "$debian/etc/ssh/ssh_host_ed25519_key.pub")" >"$work/known"
for i in 1 2 3 4; do
  printf '%s\n' "Host server$i" "HostName 10.0.0.$i" "IdentityFile $work/key" "UserKnownHostsFile $work/known" >>"$work/ssh"
  deliver "$i"
done
cp -r "$root/deploy/ansible" "$work"
openssl rand -hex 32 >"$work/ansible/secret"
check "ansible-lint has no complaint" control ansible-lint --offline --strict --profile production playbook.yaml roles
for i in 1 2 3 4; do
  wait_for "sshd on server$i" inside "$i" systemctl is-active --quiet ssh
done

say "=== Three fresh servers, and fewer forks than that"
check "the first run succeeds" play -e "lockstep_package=$package" --forks 2 --diff --verbose
check "it does not show the secret" lacks "$(cat "$work/ansible/secret")"
inside 1 'echo first >/srv/shared/report.txt'
on 1 lockstep sync --all --timeout 3m
for i in 1 2 3; do
  check "server$i is one of three, and has the file" inside "$i" 'lockstep status | grep -q "All 3 nodes" && grep -q first /srv/shared/report.txt'
done
check "the secret is for root alone" inside 1 '[ "$(stat -c %U:%a /etc/lockstep/secret)" = root:600 ]'
check "the service starts at boot" inside 1 systemctl is-enabled --quiet lockstep
run=$(service 1 InvocationID)
check "the second run succeeds" play -e "lockstep_package=$package"
check "it changes nothing" changed

say "=== A fourth server is one more line"
echo server4 >>"$work/ansible/inventory.ini"
check "the run succeeds" play -e "lockstep_package=$package"
check "it changes only the new server" changed 4
check "no run has started a node again" test "$(service 1 InvocationID)" = "$run"
wait_for "server4 has the file" inside 4 grep -q first /srv/shared/report.txt

say "=== No upgrade while a server is down"
mkdir "$work/www"
dpkg-deb -R "$package" "$work/files"
sed -i 's/^Version: .*/&+next/' "$work/files/DEBIAN/control"
dpkg-deb -Znone -b "$work/files" "$work/www/next.deb" >/dev/null
checksum=$(sha256sum "$work/www/next.deb" | cut -d ' ' -f 1)
ip netns exec "$name" python3 -m http.server --bind 10.0.0.254 --directory "$work/www" 8000 >"$work/www.log" 2>&1 &
wait_for "the web server" inside 1 curl --silent --fail --head --output /dev/null "$url"
next=(-e "lockstep_package=$url" -e "lockstep_checksum=sha256:$checksum")
inside 3 systemctl stop lockstep
play "${next[@]}" -e lockstep_timeout=3 --limit server1,server2 && check "this fails" false
check "it names that server" grep -q 'fatal: .server[12].*server3 cannot be reached' "$work/answer"
for i in 1 2; do
  is_upgraded "$i" && check "server$i keeps its version" false
done
on 3 lockstep up --folder /srv/shared --with server1 --secret-file /etc/lockstep/secret

say "=== An upgrade, while all servers are written to"
for i in 1 2 3 4; do
  inside "$i" 'mkdir /srv/shared/$HOSTNAME written && until [ -e enough ]; do
    n=$((n + 1)); for file in $n latest; do echo $n $RANDOM | tee written/$file >/srv/shared/$HOSTNAME/$file; done; sleep 3
  done' &
  writers+=($!)
done
begun=$(service 3 ActiveEnterTimestampMonotonic)
check "the run succeeds" play "${next[@]}"
for i in 1 2 3 4; do
  check "server$i is upgraded" is_upgraded "$i"
  inside "$i" touch enough
  wait "${writers[i - 1]}"
  on "$i" lockstep sync --all --timeout 3m
done
check "the node of server1 was started again" test "$(service 1 InvocationID)" != "$run"
check_turns "$begun"
for i in 1 2 3 4; do
  for other in 1 2 3 4; do
    diff -r "$work/server$i/upper/root/written" "$work/server$other/upper/srv/shared/server$i" || check "server$other has the files of server$i" false
  done
  say "ok    all have the $(inside "$i" 'ls written | wc -l') files of server$i, and no conflict copy"
done

say "=== A changed setting"
check "the run succeeds" play "${next[@]}" -e '{"lockstep_settings": {"history-age": "90d"}}' --limit server4
check "it says that it has changed something" changed 4
wait_for "the setting is kept" inside 4 'grep -q "^history-age = .90d" /etc/lockstep/lockstep.toml && systemctl is-active --quiet lockstep'

say "=== A setting that needs a restart is added, and removed again"
begun=$(now)
check "the run succeeds" play "${next[@]}" -e '{"lockstep_settings": {"http": "127.0.0.1:9100"}}'
check_turns "$begun"
check "the setting applies" inside 1 curl --silent --fail --output /dev/null http://127.0.0.1:9100/healthz
check "the earlier setting is gone" inside 4 '! grep "^history-age" /etc/lockstep/lockstep.toml'
inside 1 'echo "check-every = \"7d\"" >>/etc/lockstep/lockstep.toml'
begun=$(now)
check "the run without the setting succeeds" play "${next[@]}"
check_turns "$begun"
check "the default applies" inside 1 curl --silent --fail --output /dev/null http://127.0.0.1:9001/healthz
check "a setting that the role has not set is kept" inside 1 'grep -q "^check-every" /etc/lockstep/lockstep.toml'

say "=== cloud-init sets up a fifth server"
deliver 5 "$(sed "/^#/!{s|SECRET|$(cat "$work/ansible/secret")|; s|URL|$url|; s|SHA256|$checksum|}" "$root/deploy/cloud-init.yaml")"
wait_for "the end of cloud-init" inside 5 test -e /run/cloud-init/result.json
on 5 tail -n 8 /var/log/cloud-init-output.log
check "it has no error" on 5 'cloud-init status --long | grep -x "status: done"'
check "the file fits its schema" on 5 cloud-init schema --config-file /var/lib/cloud/seed/nocloud/user-data
check "the secret is for root alone" inside 5 '[ "$(stat -c %U:%a /etc/lockstep/secret)" = root:600 ]'
inside 5 'echo fifth >/srv/shared/fifth.txt'
on 5 lockstep sync --all --timeout 3m
check "it takes part" inside 1 grep -q fifth /srv/shared/fifth.txt

say "=== A voter leaves"
inside 2 'echo last >/srv/shared/last.txt'
check "it succeeds" on 2 lockstep leave
check "its service is stopped, has not failed, and does not start at boot" test "$(service 2 ActiveState) $(service 2 UnitFileState)" = "inactive disabled"
check "its files stay" inside 2 grep -q first /srv/shared/report.txt
wait_for "the others have its last file" inside 1 grep -q last /srv/shared/last.txt
check "it can be repeated" on 2 lockstep leave
check "that changes nothing" grep -q "^lockstep: nothing changed" "$work/answer"
on 2 lockstep up --folder /srv/shared --with server1 --secret-file /etc/lockstep/secret && check "it stays out" false
wait_for "a reader takes its seat" inside 1 '[ "$(lockstep members | grep -v server2 | grep -c " votes ")" = 3 ]'
say "everything held"
