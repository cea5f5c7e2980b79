#!/usr/bin/env bash
# Tests scripts/build/push.sh with a Docker engine and a registry on a simulated machine from scripts/tests/machines.sh.
# The release has the real Helm chart, and two images that contain one file each.
#
#   sudo scripts/tests/push.sh
#
# Exit status 0 means that all checks passed.
set -eu -o pipefail

root=$(cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.." && pwd)
# shellcheck source=scripts/tests/machines.sh
. "$root/scripts/tests/machines.sh"
isolate "$@"

version=1.2.3
release=$machines/release
start_machine host
start_docker host

# The clients are those that were unpacked with the engine. They ignore the user's settings, and run in the machine's
# network namespace, where the registry listens on loopback.
mkdir "$machines/client" "$release"
ln -s "$systems/machine/usr/bin/docker" "$systems/machine/usr/libexec/docker/cli-plugins" "$machines/client"
client() {
  nsenter --net --target "${first_process[host]}" env --ignore-environment "PATH=$machines/client:$PATH:$root/target/helm/bin" \
    "HOME=$machines/client" "DOCKER_CONFIG=$machines/client" "DOCKER_HOST=unix:///proc/${first_process[host]}/root/run/docker.sock" "$@"
}
push() { client "$root/scripts/build/push.sh" "$@"; }

echo '{version: 0.1, storage: {inmemory: {}}, http: {addr: "127.0.0.1:0"}}' >"$machines/host/srv/registry.yaml"
on host docker-registry serve registry.yaml >"$machines/registry.log" 2>&1 &
await "the registry listens" grep 'listening on 127' "$machines/registry.log"
registry=$(sed -n 's/.*listening on \(127[0-9.:]*\).*/\1/p' "$machines/registry.log")/team

client helm package "$root/deploy/helm/lockstep" --version "$version" --app-version "$version" --destination "$release" >/dev/null
line='push.sh: [^[:cntrl:]]*'
check "a URL is refused" "${line}is not a registry${line#* }" fails push "$release" "http://$registry"
check "a name without a host is refused" "${line}is not a registry${line#* }" fails push "$release" team
check "a directory without a release is refused" "${line}one release" fails push "$machines/client" "$registry"
check "a release without images is refused" "${line}no image for amd64" fails push "$release" "$registry"

for architecture in amd64 arm64; do
  echo "$architecture" >"$machines/architecture"
  tar --create --directory "$machines" architecture |
    client docker import --platform "linux/$architecture" - "lockstep:$version" >/dev/null
  client docker save "lockstep:$version" | gzip >"$release/lockstep-$version-image-$architecture.tar.gz"
done
check "the release is pushed" '.*' push "$release" "$registry"
check "pushing can be repeated" '.*' push "$release" "$registry"

image=$registry/lockstep:$version
for architecture in amd64 arm64; do
  client docker image prune --all --force >/dev/null
  check "the tag has an image for $architecture" '.*' client docker pull --platform "linux/$architecture" "$image"
  container=$(client docker create --platform "linux/$architecture" "$image" none)
  check "it is the right one" "$architecture" eval "client docker cp $container:architecture - | tar --extract --to-stdout"
  client docker rm "$container" >/dev/null
done
check "the chart in the registry uses that image" ".*image: \"$image\".*" \
  client helm template lockstep "oci://$registry/charts/lockstep" --version "$version" --plain-http
echo "everything held"
