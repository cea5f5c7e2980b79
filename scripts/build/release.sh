#!/usr/bin/env bash
# Builds all that a release has into target/release, from a fresh clone of the current commit: release.sh [TAG]
# With a TAG, it first checks that this is `v` and the version. docs/inside/releasing.md lists the files and the tools.
set -eu -o pipefail
cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.."
# shellcheck source=scripts/build/jdk.sh
. scripts/build/jdk.sh
PATH=$PATH:$PWD/target/helm/bin

fail() {
  echo "release.sh: $*" >&2
  exit 1
}

# need PROGRAM REMEDY
need() { command -v "$1" >/dev/null || fail "$1 is missing: $2"; }

step() { printf '%4d s  %s\n' "$SECONDS" "$1"; }

# image ARCHITECTURE [OPTION...]
image() {
  step "the image for $1"
  docker build --quiet --platform "linux/$1" --tag "lockstep:$version" --label "org.opencontainers.image.version=$version" \
    --label "org.opencontainers.image.revision=$commit" "${@:2}" . >/dev/null
  docker save "lockstep:$version" | gzip --no-name >"$files/lockstep-$version-image-$1.tar.gz"
}

version=$(scripts/build/version.sh)
[ "${1:-v$version}" = "v$version" ] || fail "the tag $1 does not fit the version $version in pom.xml"
[ "$(uname -m)" = x86_64 ] || fail "this needs an amd64 machine, whose JDK becomes the runtime of the packages"
need git "apt install git"
need mvn "apt install maven"
need rpmbuild "apt install rpm"
need helm "install Helm, or run .ci/install"
need docker "apt install docker.io docker-cli docker-buildx"
docker buildx version >/dev/null 2>&1 || fail "docker has no buildx: apt install docker-buildx"
docker info >/dev/null 2>&1 || fail "no Docker engine answers: start one, or set DOCKER_HOST"
commit=$(git rev-parse --verify --quiet HEAD 2>/dev/null) || fail "this is no clone of the repository"
[ -z "$(git status --porcelain --untracked-files=no)" ] || fail "there are uncommitted changes: commit or stash them"

release=$PWD/target/release
# It stays after a failure, with the logs.
work=$PWD/target/release-build
files=$work/target/files
rm -rf -- "$release" "$work"
git clone --quiet --no-checkout . "$work"
cd -- "$work"
git checkout --quiet --detach "$commit"
mkdir -p "$files"

step "packages and archives of $version (${commit:0:8})"
if ! mvn -B -ntp -Pdist package >target/build.log 2>&1; then
  grep -v '^\[INFO\]' target/build.log >&2
  fail "the build has failed; see $work/target/build.log"
fi
# Other builds go on without the caches.
[ -s target/dist/home/lib/node.aot ] || fail "the training has failed; see $work/target/dist/train.log"
for architecture in amd64 arm64; do
  cp target/lockstep_*_$architecture.deb "$files/lockstep_${version}_$architecture.deb"
done
for machine in x86_64 aarch64; do
  cp target/lockstep-*.$machine.rpm "$files/lockstep-$version.$machine.rpm"
done
cp target/lockstep-*-linux-*.tar.gz target/dist/home/{LIBRARIES.md,NOTICES.txt} "$files"

image arm64 --build-arg BASE=eclipse-temurin:25-jre
image amd64

step "the chart and its manifest"
cp LICENSE deploy/helm/lockstep
helm package deploy/helm/lockstep --version "$version" --app-version "$version" --destination "$files" >/dev/null
scripts/build/manifest.sh --set-string "image.tag=$version" >"$files/lockstep-$version-kubernetes.yaml"

(cd -- "$files" && sha256sum -- *) >target/SHA256SUMS
mv target/SHA256SUMS "$files"
mv -- "$files" "$release"
cd -- "$release"
rm -rf -- "$work"
step "done: $release"
du -h -- *
