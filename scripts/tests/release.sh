#!/usr/bin/env bash
# Runs scripts/build/release.sh with a Docker engine on a simulated machine from scripts/tests/machines.sh, and checks
# the resulting release.
#
#   sudo scripts/tests/release.sh DIRECTORY
#
# DIRECTORY is a checkout without uncommitted changes. The release is left in its target/release. The script has no
# network access, so `mvn -Pdist package` must have run before. The amd64 image is based on the Debian system that
# .ci/install-docker has unpacked. The arm64 image has an empty base, and is not run. Exit status 0 means that all
# checks passed.
set -eu -o pipefail

root=$(cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.." && pwd)
checkout=$(readlink -e -- "${1:?name a checkout}")
# shellcheck source=scripts/tests/machines.sh
. "$root/scripts/tests/machines.sh"
# shellcheck source=scripts/tests/signing.sh
. "$root/scripts/tests/signing.sh"
isolate "$@"

version=$("$checkout/scripts/build/version.sh")
commit=$(git -C "$checkout" rev-parse HEAD | cut -c 1-8)
release=$checkout/target/release

docker() { on host docker "$@"; }

# prints ARCHIVE PATH: prints a file from one of the release's archives or packages.
prints() {
  case $1 in
    *.deb) dpkg-deb --fsys-tarfile "$release/$1" | tar --extract --to-stdout --wildcards "*usr/$2" ;;
    *.rpm) rpm2archive - <"$release/$1" | tar --extract --gzip --to-stdout --wildcards "*usr/$2" ;;
    *) tar --extract --gzip --to-stdout --file "$release/$1" "lockstep-$version/$2" ;;
  esac
}

# contains ARCHIVE DIRECTORY MAN_PAGE: checks that the archive has the licence notices and the man page.
contains() {
  check "$1 has the notices" '' cmp "$release/NOTICES.txt" <(prints "$1" "$2NOTICES.txt")
  check "$1 has man pages" ".TH LOCKSTEP.*" eval "prints $1 'share/man/man1/$3' | zcat --force"
}

# The ahead-of-time training runs a cluster, which needs the loopback interface.
ip link set lo up
start_machine host
start_docker host
tar --create --files-from /dev/null | docker import --platform linux/arm64 - eclipse-temurin:25-jre >/dev/null

# Use the Docker client that was unpacked with the test engine, and ignore the user's Docker settings.
export DOCKER_CONFIG=$machines/client DOCKER_HOST=unix:///proc/${first_process[host]}/root/run/docker.sock
unset DOCKER_CONTEXT
mkdir "$DOCKER_CONFIG"
ln -s "$systems/machine/usr/bin/docker" "$systems/machine/usr/libexec/docker/cli-plugins" "$DOCKER_CONFIG"
PATH=$DOCKER_CONFIG:$PATH:$root/target/helm/bin

line='release.sh: [^[:cntrl:]]*'
check "a tag of another version is refused" "${line}does not match${line#* }" fails "$checkout/scripts/build/release.sh" v0.0.1
check "without an engine, one line says so" "${line}cannot connect to a Docker engine${line#* }" \
  fails env "DOCKER_HOST=unix://$machines/none" "$checkout/scripts/build/release.sh"
check "a file without a key is refused" "repositories.sh: ${line#* }no secret OpenPGP key${line#* }" \
  fails "$checkout/scripts/build/release.sh" --key "$checkout/LICENSE"
check "repositories need a key" "${line}add --key FILE" fails "$checkout/scripts/build/release.sh" --repositories "$machines/site"
make_key "$machines/key"
"$checkout/scripts/build/release.sh" --key "$machines/key" --repositories "$machines/site" "v$version"

cd -- "$release"
check "the checksums hold" '' sha256sum --check --quiet SHA256SUMS
check "they cover all other files" "$(printf '%s\n' * | grep -cv ^SHA256SUMS)" grep -c . SHA256SUMS
gpg --homedir "$machines/client" --dearmor <"$machines/site/lockstep.asc" >"$machines/public.gpg"
check "they are signed" '.*Good signature.*' gpgv --keyring "$machines/public.gpg" SHA256SUMS.asc SHA256SUMS
check "the list has libraries of each kind" 5 grep -cE 'zstd-jni \| 1|:marked |:picocli |:grpc-core |^\| OpenJDK' LIBRARIES.md
for kind in amd64:x86_64 arm64:aarch64; do
  deb=lockstep_${version}_${kind%:*}.deb rpm=lockstep-$version.${kind#*:}.rpm
  check "$deb has the version" "${version/-/\~}\+.*\.g$commit" dpkg-deb --field "$deb" Version
  check "$rpm has the same" '' test "$output" = "$(rpm --query --queryformat '%{VERSION}' --package "$rpm")"
  check "the apt repository has $deb" '' cmp "$deb" "$machines"/site/apt/pool/*_"${kind%:*}".deb
  check "the dnf repository has $rpm" '' cmp "$rpm" "$machines"/site/rpm/*."${kind#*:}".rpm
  contains "$deb" lib/lockstep/ lockstep-sync.1.gz
  contains "$rpm" lib/lockstep/ lockstep-sync.1.gz
  contains "lockstep-$version-linux-${kind%:*}.tar.gz" '' lockstep-sync.1
done

for architecture in arm64 amd64; do
  docker image rm --force "lockstep:$version" >/dev/null
  check "the image for $architecture loads" "Loaded image: lockstep:$version" docker load <"lockstep-$version-image-$architecture.tar.gz"
  check "it is marked as such" "$architecture" docker inspect --format '{{.Architecture}}' "lockstep:$version"
done
check "it has the notices" '' cmp NOTICES.txt <(docker run --rm --entrypoint cat "lockstep:$version" /opt/lockstep/NOTICES.txt)
docker run --detach --name one --env LOCKSTEP_LISTEN=127.0.0.1:8001 --cap-add LEASE --volume one:/srv "lockstep:$version" >/dev/null
check "it names the version" ".*$version \($commit\)" docker exec one lockstep --version
check "it sets a node up" '.*' docker exec one lockstep init --no-start
await "the node answers" docker exec one lockstep members
check "the node names the version" ".*\"version\":\"$version\".*" docker exec one lockstep members --json

check "the chart passes the linter" '.*0 chart.s. failed' helm lint --strict "lockstep-$version.tgz"
check "it uses that image" ".*image: \"lockstep:$version\".*" helm template "lockstep-$version.tgz"
check "the manifest is that of the checkout" '' cmp "lockstep-$version-kubernetes.yaml" "$checkout/deploy/kubernetes.yaml"
echo "everything held"
