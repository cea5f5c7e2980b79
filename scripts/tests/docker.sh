#!/usr/bin/env bash
# Builds the image and tests the procedures in docs/docker.md. The Docker engine runs on a simulated machine from
# scripts/tests/machines.sh.
#
#   sudo scripts/tests/docker.sh DIRECTORY     uses the archives that `mvn -Pdist package` has built in DIRECTORY
#
# Exit status 0 means that all checks passed.
# shellcheck disable=SC2016 # commands in single quotes are expanded in containers
set -eu -o pipefail

root=$(cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.." && pwd)
built=${1:?name a checkout in which mvn -Pdist package has run}
# shellcheck source=scripts/tests/machines.sh
. "$root/scripts/tests/machines.sh"
isolate "$@"

checkout=$machines/host/srv
volumes=$checkout/data/containers

# Runs docker on the simulated machine, so that the host's own Docker is never used.
docker() { on host docker "$@"; }

node() { docker compose exec "node$1" lockstep "${@:2}"; }

finish() {
  [ "$?" -ne 0 ] || return 0
  tail -n 5 "$machines/host/docker.log"
  docker compose logs --tail 30
}
trap finish EXIT

# Runs the commands that docs/docker.md shows below the given heading.
follow() {
  on host timeout 300 bash -exc "$(sed -n "/^#* $1\$/,/^#/s/^    //p" "$root/docs/docker.md")"
}

# application NODE USER SCRIPT: runs the script as USER in a new container that mounts the node's folder.
application() {
  docker run --rm --network none --user "$2:$2" --workdir /shared --volume "/srv/data/containers/node$1/shared:/shared" \
    --volume "/srv/passwd$1:/etc/passwd:ro" debian:bookworm-slim sh -ec "$3"
}

arrived() { node "$1" sync --from-all /srv/shared; }

addresses() { docker compose exec node1 getent hosts node1 node2 node3; }

has_three_voters() { [ "$(node 1 members | grep -c '^node[123] .* votes ')" = 3 ]; }

start_machine host
start_docker host
mkdir "$checkout/target"
cp "$built"/target/lockstep-*-linux-*.tar.gz "$checkout/target"
(cd "$root" && cp --parents Dockerfile .dockerignore compose.yaml src/dist/container.sh "$checkout")

check "the page's Compose commands start three healthy nodes" '.*node3.*' follow 'Running nodes in containers'
check "owners are numbers" numbers node 2 owners

# --- owners ---

# The ids 33 and 1000 have different names on each node, or no name. On node2, www-data and debian have other ids.
printf '%s::%s:%s::/:\n' root 0 0 www-data 33 33 debian 1000 1000 >"$checkout/passwd1"
printf '%s::%s:%s::/:\n' root 0 0 http 33 33 ubuntu 1000 1000 www-data 82 82 debian 1001 1001 >"$checkout/passwd2"
printf '%s::%s:%s::/:\n' root 0 0 >"$checkout/passwd3"
for n in 1 2 3; do
  docker compose exec --no-TTY "node$n" sh -c 'tee /etc/passwd | cut -d: -f1-3 | sed "s/$/:/" >/etc/group' <"$checkout/passwd$n"
done

check "root makes directories, and a key among the files of 33" '' application 1 0 '
  install -d -o 33 -g 33 uploads; install -d -o 33 -g 1000 -m 2775 team; install -d -m 1777 tmp
  umask 077; echo secret >uploads/key'
for n in 1 2 3; do
  check "node$n has the changes of the others" '.*' arrived "$n"
  check "33 writes on node$n, and cannot read the key" '' application "$n" 33 '
    mkdir -p uploads/new; echo 33 >>uploads/new/log; echo 33 >>team/log; chmod 664 team/log; test ! -r uploads/key'
  check "1000 writes on node$n" '' application "$n" 1000 'umask 077; mkdir -p tmp/own; echo 1000 >>tmp/own/log; echo 1000 >>team/log'
done
# Prints one line per directory or file, with its mode, owner, group and number of lines.
listing='for path in $(find * | sort); do echo $path $(stat -c "%a %u:%g" $path) $(test -d $path || wc -l <$path); done'
expected='team 2775 33:1000
team/log 664 33:1000 6
tmp 1777 0:0
tmp/own 700 1000:1000
tmp/own/log 600 1000:1000 3
uploads 755 33:33
uploads/key 600 0:0 1
uploads/new 755 33:33
uploads/new/log 644 33:33 3'
for n in 1 2; do
  check "node$n has the changes of the others" '.*' arrived "$n"
done
for n in 1 2 3; do
  check "node$n has every line, owner and mode" "$expected" application "$n" 0 "$listing"
done

# --- new containers ---

before=$(addresses)
check "the containers are removed" '.*' docker compose down
check "a setting is given once" '.*changed the settings.*' \
  docker compose run --rm --use-aliases node1 init --no-start --history-age 400d
# This container takes the first address of the network, so that the nodes get different addresses than before.
docker run --detach --network srv_default debian:bookworm-slim sleep infinity >/dev/null
check "new containers become healthy" '.*' docker compose up --wait --wait-timeout 180
check "they have other addresses" '' test "$(addresses)" != "$before"
check "the setting is kept" '.*400.*' node 1 config check
check "the new containers agree" '.*' arrived 1

check "the first node is removed" '.*' docker compose rm --stop --force node1
rm -rf -- "${volumes:?}/node1"
check "it becomes healthy with an empty volume" '.*' docker compose up --wait --wait-timeout 180
await "node1 votes again" has_three_voters
check "node1 has the changes of the others" '.*' arrived 1
check "node1 has every line, owner and mode" "$expected" application 1 0 "$listing"
check "the containers are killed" '.*' docker compose kill

# --- invitations ---

check "the page's commands for invitations set a node up" '.*' follow 'With invitations instead of a secret'
docker run --detach --name web2 --hostname web2 --network lockstep --env LOCKSTEP_LISTEN=web2:8001 --volume web2:/srv lockstep >/dev/null
await "web1 answers" docker exec web1 lockstep members
read -ra invitation < <(docker exec web1 lockstep invite)
check "its first invitation names it" 'lockstep join web1:8001 .*' echo "${invitation[*]}"
check "web2 joins" '.*' docker exec web2 "${invitation[@]}" --no-start
docker exec web1 sh -c 'echo hello >/srv/shared/greeting'
await "web2 has the file of web1" docker exec web2 grep hello /srv/shared/greeting

# --- a mirror ---

docker exec web1 lockstep access add kiosks --role read --path /srv/shared >"$checkout/mirror-secret" 2>/dev/null
chmod 644 "$checkout/mirror-secret"
install --directory --owner 1000 "$checkout/mirror-copy"
docker run --detach --name kiosk --network container:web1 --user 1000 --health-interval 1s \
  --volume /srv/mirror-secret:/run/secret:ro --volume /srv/mirror-copy:/srv \
  lockstep mirror http://127.0.0.1:9001/ /srv --secret-file /run/secret >/dev/null
await "a mirror in the image has the file" grep hello "$checkout/mirror-copy/greeting"
await "its container is healthy" on host sh -c "docker inspect --format '{{.State.Health.Status}}' kiosk | grep -x healthy"
docker kill kiosk web1 web2 >/dev/null

# --- arm64 ---

# The arm64 image is never run here, so its base image can be empty.
tar --create --files-from /dev/null | docker import --platform linux/arm64 - empty >/dev/null
check "the image for arm64 is built" '.*' docker build --platform linux/arm64 --build-arg BASE=empty --tag arm .
check "it is marked as such" arm64 docker inspect --format '{{.Architecture}}' arm
docker cp --quiet "$(docker create --platform linux/arm64 arm):/opt/lockstep" arm
# od prints the field e_machine of the ELF header, which is 183 for AArch64.
check "its native libraries are for AArch64" '( +183\s?)+' find "$checkout/arm" -name '*.so' -exec od -An -j18 -N2 -tu2 {} ';'

# --- configuration mistakes ---

line='lockstep: [^[:cntrl:]]*'
check "an API for all addresses is refused with a way out" "$line--https[^[:cntrl:]]*" \
  fails docker run --rm --volume open:/srv lockstep init --http 0.0.0.0:9001
check "without libstdc++, one line says so" "(${line}.)?${line}install libstdc[^[:cntrl:]]*" \
  fails docker run --rm --cap-add LEASE --volume bare:/srv --entrypoint sh lockstep -c 'rm /usr/lib/*/libstdc++*; lockstep init'
