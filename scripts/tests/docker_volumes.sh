#!/usr/bin/env bash
# Tests the procedures in docs/docker.md, and causes each failure in the table on that page. It uses three simulated
# machines from scripts/tests/machines.sh, each with a node, the volume plug-in and a Docker engine.
#
#   sudo scripts/tests/docker_volumes.sh [PART...]     needs .ci/install-docker, and the built program in target
#
# The parts are listed at the end of this file. Exit status 0 means that all checks passed.
# shellcheck disable=SC2016,SC2317 # commands in single quotes are expanded on the machines; `check` calls functions
set -eu -o pipefail

root=$(cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.." && pwd)
# shellcheck source=scripts/build/jdk.sh
. "$root/scripts/build/jdk.sh"
# shellcheck source=scripts/tests/machines.sh
. "$root/scripts/tests/machines.sh"
isolate "$@"

all=(web1 web2 web3)
image=debian:bookworm-slim
line='[^[:cntrl:]]*'

finish() {
  [ "$?" -ne 0 ] || return 0
  tail -n 12 "$machines"/*/{docker,node,volumes}.log
}
trap finish EXIT

prints() { [[ $("${@:2}" 2>&1) =~ ^$1$ ]]; }

# Like `check`, but first waits for the expected output. Use this for results that appear asynchronously.
soon() {
  (await "$1" prints "${@:2}") >/dev/null 2>&1 || true
  check "$@"
}

on_all() {
  local machine started=()
  for machine in "${all[@]}"; do
    "$1" "$machine" "${@:2}" &
    started+=("$!")
  done
  for machine in "${started[@]}"; do
    wait "$machine" || return
  done
}

# Runs docker on a simulated machine, so that the host's own Docker is never used.
docker() { on "$1" docker "${@:2}"; }

# --- the programs of a machine ---

# Installs Lockstep in the layout of the release archive, with the host's JDK. The simulated machines have no libstdc++,
# so it is copied from the base image.
install_lockstep() {
  local home=$machines/$1/srv/.program
  mkdir -p "$home/lib"
  cp "$root/lockstep" "$home"
  cp -a "$root"/target/{lockstep.jar,*.options,lib} "$home/lib"
  cp -al "$machines/runtime" "$home"
  tar --create --directory "$systems/base" --wildcards usr/lib/x86_64-linux-gnu/libstdc++.so.6{,.0.30} | on "$1" tar --extract --directory /
  on "$1" sh -ec 'ln -s /srv/.program/lockstep /usr/bin; mkdir -p /etc/lockstep /etc/docker
    printf "192.0.2.1%s web%s\n" 1 1 2 2 3 3 >>/etc/hosts; umask 077; cat >/etc/lockstep/secret' <"$machines/secret"
}

# launch MACHINE NAME COMMAND: runs the command in the background. Stop it with `signal MACHINE NAME SIGNAL`.
launch() { on "$1" setsid --fork sh -c "echo \$\$ >/run/$2.pid; exec $3" >>"$machines/$1/$2.log" 2>&1 </dev/null; }

signal() { on "$1" sh -c "kill -$3 \$(cat /run/$2.pid)"; }

stop() {
  local pid
  pid=$(on "$1" cat "/run/$2.pid")
  signal "$@"
  await "$2 has ended on $1" on "$1" test ! -e "/proc/$pid"
}

start_node() { launch "$1" node "$(sed -n 's/^    \(lockstep up .*\)/\1/p' "$root/docs/docker.md")"; }

await_node() { await "the node of $1 has a majority" on "$1" lockstep sync --timeout 10; }

start_plugin() {
  : >"$machines/$1/volumes.log"
  launch "$1" volumes "$(sed -n 's|^ExecStart=/usr/lib/lockstep/||p' "$root/src/dist/lockstep-volumes.service")"
  await "the plug-in of $1 listens" grep -q 'lockstep.sock' "$machines/$1/volumes.log"
}

# Without DOCKER_SERVICE_PREFER_OFFLINE_IMAGE, Swarm would contact a registry before each task.
start_engine() {
  launch "$1" engine "env DOCKER_SERVICE_PREFER_OFFLINE_IMAGE=1 dockerd ${2:-}"
  await "the engine of $1 answers" docker "$1" info
}

set_up() {
  install_lockstep "$1"
  start_node "$1"
  start_docker "$1"
  stop "$1" docker TERM
  start_engine "$1"
  await_node "$1"
  start_plugin "$1"
}

# --- containers ---

# once MACHINE VOLUME SCRIPT: runs the script in a temporary container that mounts the volume.
once() { docker "$1" run --rm --network none --mount "source=$2,target=/data,volume-driver=lockstep" --workdir /data "$image" sh -ec "$3"; }

# keep MACHINE VOLUME NAME OPTION...: starts a container that mounts the volume and keeps running.
keep() {
  docker "$1" run --detach --init --network none --name "$3" --mount "source=$2,target=/data,volume-driver=lockstep" "${@:4}" \
    "$image" sleep infinity >/dev/null
}

# uses MACHINE VOLUME: prints the containers that use the volume, according to its record in that machine's folder.
uses() {
  python3 -c 'import json, sys; print(*sorted(use["user"] + " on " + use["node"] for use in json.load(sys.stdin)["uses"]), sep=", ")' \
    <"$machines/$1/srv/shared/volumes/.records/$2.json"
}

removed() {
  soon "nothing uses $2" '' uses "$1" "$2"
  check "$2 is removed on $1" "$2" docker "$1" volume rm "$2"
}

# --- parts ---

first_screen() {
  local machine command
  while read -r machine command; do
    check "$machine $command" '.*' on "${machine%$}" sh -ec "$command"
    last=$command
  done < <(sed -n '/^## /q; s/^    \(web[123]\$ \)/\1/p' "$root/docs/docker.md")
  check "the last of these commands prints the file" hello on web2 sh -ec "$last"
  check "another engine lists the volume" 'lockstep uploads global' docker web3 volume ls --format '{{.Driver}} {{.Name}} {{.Scope}}'
  check "an unknown option gets one line" "${line}unknown option size$line" fails docker web1 volume create -d lockstep -o size=1G big
  check "a bad name gets one line" "$line\.\./etc$line" fails docker web1 volume create -d lockstep ../etc
  check "only root may use the socket" '600 root' on web1 stat -c '%a %U' /run/docker/plugins/lockstep.sock
}

moving() {
  local sum
  sum=$(once web1 job 'for i in $(seq 1000); do echo $i >$i; done; head -c 200M /dev/urandom >large; cat * | cksum')
  check "a container on the next machine finds 1,000 files and 200 MB" "$sum" once web2 job 'cat * | cksum'
  once web1 job 'install -d -o 33 -g 1000 -m 2770 team'
  check "owners and modes are the same" '33:1000 2770' once web3 job 'stat -c "%u:%g %a" team'
  removed web3 job
}

busy() {
  keep web1 busy writer
  docker web1 exec --detach writer sh -c 'cd /data; exec >log; while :; do i=$((i + 1)); echo $i; echo $i >file$i; sleep 0.1; done'
  await "the writer has begun" docker web1 exec writer test -e /data/file20
  check "a container starts while another machine writes without a pause" '20.20' once web2 busy 'cat file20; sed -n 20p log'
  docker web1 rm --force writer >/dev/null

  keep web2 busy holder
  docker web2 exec --detach holder sh -c 'exec 3>>/data/file1; touch /opened; exec sleep infinity'
  await "the file is open" docker web2 exec holder test -e /opened
  once web1 busy 'echo changed >file1'
  check "a start that waits in vain names the file" ".*waiting for the files of the volume busy: ${line}file1.*" fails once web2 busy true
  docker web2 rm --force holder >/dev/null
  check "it succeeds once the file is closed" changed once web2 busy 'cat file1'
  removed web1 busy
}

removing() {
  local refusal="${line}container reader on web2$line"
  once web1 photos 'echo one >a.jpg'
  keep web2 photos reader
  soon "the record names container and machine" 'container reader on web2' uses web1 photos
  check "docker volume rm on another machine is refused" "$refusal" fails docker web1 volume rm photos
  check "also with --force" "$refusal" fails docker web3 volume rm --force photos
  check "docker volume prune leaves it" '.*' docker web1 volume prune --all --force
  check "docker cp mounts and unmounts it" '' docker web2 cp --quiet reader:/data/a.jpg /tmp
  on web2 lockstep sync --all >/dev/null
  check "it is still in use" "$refusal" fails docker web1 volume rm photos
  check "the container has its file, and writes another" one docker web2 exec reader sh -c 'cat /data/a.jpg; echo two >/data/b.jpg'
  docker web2 rm --force reader >/dev/null
  removed web1 photos
  soon "no engine lists it" '' docker web2 volume ls --quiet --filter name=photos
  check "lockstep volumes restore brings it back" '.*' on web3 lockstep volumes restore photos
  check "with the last file" 'one.two' once web2 photos 'cat a.jpg b.jpg'
  check "docker volume prune leaves an unused one, too" '.*' docker web2 volume prune --all --force
  removed web1 photos
}

compose_file() { sed -n '/^```yaml/,/^```$/{/^```/!p}' "$root/docs/docker.md"; }

# Writes the Compose file from docs/docker.md, with its service changed to need no other image and no network.
write_compose_file() {
  compose_file | sed "s/^\( *\)image: .*/\1image: $image\n\1command: sleep infinity\n\1init: true\n\1$2/" >"$machines/$1/srv/compose.yaml"
}

composing() {
  compose() { docker "$1" compose --file compose.yaml --project-name "${project:-shop}" --progress quiet "${@:2}"; }
  on_all write_compose_file 'network_mode: none'
  check "compose starts on all machines at once" '.*' on_all compose up --detach
  compose web1 exec web sh -c 'echo one >/var/www/uploads/a.jpg'
  soon "a file arrives in a running container" one compose web3 exec web cat /var/www/uploads/a.jpg
  soon "each container is named" '(container shop-web-1 on web[123](, )?){3}' uses web1 shop_uploads
  check "compose down -v on one machine names the others" ".*container shop-web-1 on web2.*" fails compose web1 down --volumes
  check "and leaves them their files" one compose web2 exec web cat /var/www/uploads/a.jpg
  check "the others are taken down" '' compose web2 down
  soon "only web3 is left" 'container shop-web-1 on web3' uses web3 shop_uploads
  check "compose down -v on the last one removes the volume" '' compose web3 down --volumes
  check "compose up makes a new one" '.*' compose web1 up --detach
  check "which is empty" '' compose web1 exec web ls /var/www/uploads
  check "and is removed again" '' compose web1 down --volumes

  local project=blog
  compose web1 up --detach
  compose web1 down
  on web2 lockstep sync --all >/dev/null
  check "a project starts on a volume that another engine has created" '.*' compose web2 up --detach
  check "it is taken down by its name alone" '.*' docker web2 compose --project-name blog down --volumes
  check "which leaves that volume" blog_uploads docker web2 volume ls --quiet --filter name=blog
  soon "nothing uses it" '' uses web2 blog_uploads
  check "it is taken down with its file" '' compose web2 down --volumes
  check "which removes the volume" '' docker web2 volume ls --quiet --filter name=blog
}

# Docker copies the image's directory into an empty volume. /usr/share has about 1,500 files, and also symlinks.
filling() {
  local listing='find . -printf "%p %y %m %s %l\n" | grep -v " d " | sort | cksum' expected
  expected=$(docker web1 run --rm --network none --workdir /usr/share "$image" sh -c "$listing")
  fill() { docker "$1" run --rm --network none --mount source=filled,target=/usr/share,volume-driver=lockstep --workdir /usr/share "$image" sh -c "$listing"; }
  check "three containers that start at once each find all files of the image" "$expected.$expected.$expected" on_all fill
  check "and no conflict copy follows" "$expected" fill web2
  removed web1 filled
}

restarting() {
  local refusal="${line}container app on web2$line"
  keep web2 state app --restart always
  keep web2 state brief
  soon "the containers are named" 'container app on web2, container brief on web2' uses web1 state

  stop web2 volumes KILL
  check "a container writes while its plug-in is killed" '' docker web2 exec app sh -c 'echo one >/data/a'
  check "and the file is replicated" one once web1 state 'cat a'
  check "another one is removed meanwhile" brief docker web2 rm --force brief
  start_plugin web2
  soon "after the plug-in's start only the first one counts" 'container app on web2' uses web1 state

  stop web2 node KILL
  check "a container reads and writes while its node is killed" one docker web2 exec app sh -c 'cat /data/a; echo two >/data/b'
  check "the engine still finds the volume" lockstep docker web2 volume inspect --format '{{.Driver}}' state
  check "it is not removed meanwhile" "$refusal" fails docker web1 volume rm state
  check "the container stops without its node" app timeout 10 bash -c "$(declare -p first_process; declare -f on enter_cgroup); on web2 docker stop app"
  docker web2 start app >/dev/null &
  start_node web2
  wait "$!" || check "its next start waits for the node" '' false
  check "the file of that time is replicated" two once web1 state 'cat b'

  stop web2 engine TERM
  soon "a stopped engine has no use" '' uses web1 state
  start_engine web2 --live-restore
  soon "its container starts again" 'container app on web2' uses web1 state
  stop web2 engine TERM
  check "a container that outlives its engine keeps the volume" "$refusal" fails docker web1 volume rm state
  start_engine web2
  docker web2 rm --force app >/dev/null

  keep web2 state app
  soon "another container is named" 'container app on web2' uses web1 state
  local pid
  pid=$(docker web2 inspect --format '{{.State.Pid}}' app)
  stop web2 engine KILL
  check "the container of a killed engine keeps the volume" "$refusal" fails docker web1 volume rm state
  on web2 sh -c "kill -KILL $pid"
  soon "when it has ended, the use ends without an unmount" '' uses web1 state
  start_engine web2
  docker web2 rm --force app >/dev/null
  removed web1 state
}

minority() {
  docker web1 volume create -d lockstep -o staleStart=true pages >/dev/null
  once web1 pages 'echo one >index.html'
  keep web1 strict app
  stop web2 node TERM
  stop web3 node TERM
  check "without a majority a running container writes" '' docker web1 exec app sh -c 'echo one >/data/a'
  local began=$SECONDS
  once web1 strict true >"$machines/refusal" 2>&1 &
  check "a container starts with staleStart" one once web1 pages 'cat index.html'
  wait "$!" && check "another one does not start" '' false
  check "another one is refused with the reason" ".*majority.*" cat "$machines/refusal"
  check "before the engine gives up: after $((SECONDS - began)) s" '' test $((SECONDS - began)) -lt 120
  start_node web2
  start_node web3
  on_all await_node
  check "the file of that time is replicated" one once web3 strict 'cat a'
  docker web1 rm --force app >/dev/null
  removed web1 strict
  removed web1 pages
}

lost_machine() {
  keep web3 logs app
  soon "the container is named" 'container app on web3' uses web1 logs
  local pid
  pid=$(docker web3 inspect --format '{{.State.Pid}}' app)
  stop web3 node KILL
  docker web3 exec app sh -c 'echo unsent >/data/a'
  stop web3 volumes KILL
  stop web3 engine KILL
  on web3 sh -c "kill -KILL $pid"
  check "a container starts without the killed machine" '' once web1 logs 'ls; echo other >b'
  check "that machine's container still counts" "${line}container app on web3$line" fails docker web1 volume rm logs
  # A reboot would also clear this directory.
  on web3 rm -r /run/lockstep-volumes
  start_plugin web3
  start_engine web3
  check "its next engine finds the volume before the node runs" lockstep docker web3 volume inspect --format '{{.Driver}}' logs
  start_node web3
  soon "then its container no longer counts" '' uses web1 logs
  check "and its last file has arrived" 'unsent.other' once web2 logs 'cat a b'
  docker web3 rm app >/dev/null
  removed web1 logs
}

swarm() {
  local machine
  docker web1 swarm init --advertise-addr 192.0.2.11 >/dev/null
  for machine in web2 web3; do
    docker "$machine" swarm join --token "$(docker web1 swarm join-token --quiet worker)" 192.0.2.11:2377 >/dev/null
  done
  write_compose_file web1 'networks: [host]\n    deploy: {mode: global}'
  echo 'networks: {host: {external: true}}' >>"$machines/web1/srv/compose.yaml"
  check "a stack is deployed" '.*' docker web1 stack deploy --detach --resolve-image never --compose-file compose.yaml site
  soon "its three tasks use one volume" "(container site_web\.[a-z0-9.]+ on web[123](, )?){3}" uses web1 site_uploads
  task() { docker "$1" exec "$(docker "$1" ps --quiet --filter name=site_web)" sh -c "cd /var/www/uploads; $2"; }
  upload() { task "$1" "echo $1 >$1"; }
  on_all upload
  soon "each task has the files of all" '(web1.web2.web3.?){3}' on_all task 'echo $(cat *)'
  check "a machine is drained" web3 docker web1 node update --availability drain web3
  soon "its task has ended" "(container site_web\.[a-z0-9.]+ on web[12](, )?){2}" uses web3 site_uploads
  # The stopped container of the drained task would also prevent the removal of the volume, so it is deleted.
  docker web3 container prune --force >/dev/null
  check "that machine cannot remove the volume" "${line}container site_web$line on web1$line" fails docker web3 volume rm site_uploads
  check "the stack is removed" '.*' docker web1 stack rm site
  check "its files stay" 'web1.web2.web3' once web3 site_uploads 'cat *'
  removed web3 site_uploads
}

cp -aL "$JAVA_HOME" "$machines/runtime"
openssl rand -hex 32 >"$machines/secret"
for machine in "${all[@]}"; do
  start_machine "$machine"
done
on_all set_up

[ "$#" -gt 0 ] || set -- first_screen moving busy removing composing filling restarting minority lost_machine swarm
for part in "$@"; do
  echo "=== $part"
  "$part"
done
