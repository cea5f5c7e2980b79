#!/usr/bin/env bash
# Pushes the image and the Helm chart of a release to a registry. Docker and Helm must be logged in to the registry.
#
#   push.sh RELEASE REGISTRY     RELEASE is the output directory of release.sh; REGISTRY is HOST[:PORT][/PATH]
#
# The image is REGISTRY/lockstep:VERSION, for amd64 and arm64. The chart is oci://REGISTRY/charts/lockstep, and uses
# that image by default.
set -eu -o pipefail
PATH=$PATH:$(dirname -- "$(readlink -f -- "$0")")/../../target/helm/bin

fail() {
  echo "push.sh: $*" >&2
  exit 1
}

[ $# -eq 2 ] || fail "usage: push.sh RELEASE REGISTRY"
release=$1 registry=${2%/}
# Docker would take a first part without a dot or a port for the name of a user on Docker Hub.
[[ $registry =~ ^(localhost|[a-z0-9-]+(\.[a-z0-9-]+)+|[a-z0-9.-]+:[0-9]+)(/[a-z0-9][a-z0-9._-]*)*$ ]] ||
  fail "$2 is not a registry: write HOST[:PORT][/PATH] in lower case, without https://"
charts=("$release"/lockstep-*.tgz)
[[ ${#charts[@]} -eq 1 && -f ${charts[0]} ]] || fail "$release is not the directory of one release"
version=$(basename -- "${charts[0]}" .tgz)
version=${version#lockstep-}
image=$registry/lockstep:$version
for architecture in amd64 arm64; do
  [ -f "$release/lockstep-$version-image-$architecture.tar.gz" ] || fail "$release has no image for $architecture"
done
command -v helm >/dev/null || fail "helm is missing: install Helm, or run .ci/install"
docker buildx version >/dev/null 2>&1 || fail "Docker with buildx is missing: apt install docker.io docker-cli docker-buildx"

work=$(mktemp -d)
trap 'rm -rf -- "${work:?}"' EXIT
tar --extract --gzip --file "${charts[0]}" --directory "$work"
sed -i "s|^  repository: lockstep\$|  repository: $registry/lockstep|" "$work/lockstep/values.yaml"
[[ $(helm template "$work/lockstep") == *"image: \"$image\""* ]] || fail "cannot set the image of the chart to $image"
helm package "$work/lockstep" --destination "$work" >/dev/null

# Both archives contain the same tag, so each image is pushed under a tag of its own before the next one is loaded.
for architecture in amd64 arm64; do
  docker load --quiet --input "$release/lockstep-$version-image-$architecture.tar.gz" >/dev/null
  docker tag "lockstep:$version" "$image-$architecture"
  docker image rm "lockstep:$version" >/dev/null
  docker push --quiet "$image-$architecture" >/dev/null
done
docker buildx imagetools create --progress quiet --tag "$image" "$image"-{amd64,arm64}
echo "pushed $image"

# Docker allows plain HTTP for a registry on loopback, and Helm has to be told so.
options=()
[[ ! $registry =~ ^(localhost|127\.0\.0\.1)([:/]|$) ]] || options=(--plain-http)
helm push "${options[@]}" "$work/lockstep-$version.tgz" "oci://$registry/charts"
