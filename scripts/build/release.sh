#!/usr/bin/env bash
# Builds all files of a release into target/release, from a fresh clone of the current commit.
# Usage: release.sh [--key FILE [--repositories DIRECTORY]] [TAG]
# With the secret OpenPGP key in FILE, the release is signed, and its packages are added to the apt and dnf repositories
# in DIRECTORY (default: target/repositories).
# If TAG is given, the script first checks that TAG is `v` followed by the version. docs/inside/releasing.md lists
# the release files and the required tools.
set -eu -o pipefail
caller=$PWD
cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.."
# shellcheck source=scripts/build/jdk.sh
. scripts/build/jdk.sh
PATH=$PATH:$PWD/target/helm/bin

fail() {
  echo "release.sh: $*" >&2
  exit 1
}

usage() { fail "usage: release.sh [--key FILE [--repositories DIRECTORY]] [TAG]"; }

# Exits with an error if PROGRAM is not installed. Usage: need PROGRAM REMEDY
need() { command -v "$1" >/dev/null || fail "$1 is missing: $2"; }

step() { printf '%4d s  %s\n' "$SECONDS" "$1"; }

# Builds and saves the container image for one architecture. Usage: image ARCHITECTURE [OPTION...]
image() {
  step "building the image for $1"
  docker build --quiet --platform "linux/$1" --tag "lockstep:$version" --label "org.opencontainers.image.version=$version" \
    --label "org.opencontainers.image.revision=$commit" "${@:2}" . >/dev/null
  docker save "lockstep:$version" | gzip --no-name >"$files/lockstep-$version-image-$1.tar.gz"
}

key='' repositories=''
while [[ ${1:-} == -* ]]; do
  [[ -n ${2:-} && $1 =~ ^--(key|repositories)$ ]] || usage
  printf -v "${1#--}" %s "$(cd -- "$caller" && realpath --canonicalize-missing -- "$2")"
  shift 2
done
[ $# -le 1 ] || usage
[[ -n $key || -z $repositories ]] || fail "repositories must be signed: add --key FILE"
repositories=${repositories:-$PWD/target/repositories}
for deleted in "$PWD"/target/release{,-build}; do
  [[ $key != "$deleted"/* && $repositories/ != "$deleted"/* ]] || fail "the build deletes $deleted: keep the key and the repositories elsewhere"
done

version=$(scripts/build/version.sh)
[ "${1:-v$version}" = "v$version" ] || fail "the tag $1 does not match the version $version in pom.xml"
[ "$(uname -m)" = x86_64 ] || fail "a release must be built on an amd64 machine, because its JDK becomes the runtime of the packages"
[ -z "$key" ] || scripts/build/repositories.sh check "$key" "$repositories"
need git "apt install git"
need mvn "install Maven 3.10 as CONTRIBUTING.md describes"
need rpmbuild "apt install rpm"
need helm "install Helm, or run .ci/install"
need docker "apt install docker.io docker-cli docker-buildx"
docker buildx version >/dev/null 2>&1 || fail "the Docker buildx plugin is missing: apt install docker-buildx"
docker info >/dev/null 2>&1 || fail "cannot connect to a Docker engine: start Docker, or set DOCKER_HOST"
commit=$(git rev-parse --verify --quiet HEAD 2>/dev/null) || fail "this directory is not a Git clone of the repository"
[ -z "$(git status --porcelain --untracked-files=no)" ] || fail "there are uncommitted changes: commit or stash them"

release=$PWD/target/release
# The work directory is kept after a failure, so that its logs can be read.
work=$PWD/target/release-build
files=$work/target/files
rm -rf -- "$release" "$work"
git clone --quiet --no-checkout . "$work"
cd -- "$work"
git checkout --quiet --detach "$commit"
mkdir -p "$files"

step "building the packages and archives of $version (${commit:0:8})"
if ! mvn -B -ntp -Pdist package >target/build.log 2>&1; then
  grep -v '^\[INFO\]' target/build.log >&2
  fail "the build failed; see $work/target/build.log"
fi
# Other builds continue without the ahead-of-time caches, but a release must include them.
[ -s target/dist/home/lib/node.aot ] || fail "the training run for the ahead-of-time caches failed; see $work/target/dist/train.log"
for architecture in amd64 arm64; do
  cp target/lockstep_*_$architecture.deb "$files/lockstep_${version}_$architecture.deb"
done
for machine in x86_64 aarch64; do
  cp target/lockstep-*.$machine.rpm "$files/lockstep-$version.$machine.rpm"
done
cp target/lockstep-*-linux-*.tar.gz target/dist/home/{LIBRARIES.md,NOTICES.txt} "$files"

image arm64 --build-arg BASE=eclipse-temurin:25-jre
image amd64

step "building the Helm chart and the Kubernetes manifest"
cp LICENSE deploy/helm/lockstep
helm package deploy/helm/lockstep --version "$version" --app-version "$version" --destination "$files" >/dev/null
scripts/build/manifest.sh --set-string "image.tag=$version" >"$files/lockstep-$version-kubernetes.yaml"

if [ -n "$key" ]; then
  step "signing, and adding the packages to the repositories in $repositories"
  scripts/build/repositories.sh sign "$key" "$files"
  scripts/build/repositories.sh add "$key" "$repositories" "$files"/*.{deb,rpm}
else
  (cd -- "$files" && sha256sum -- *) >target/SHA256SUMS
  mv target/SHA256SUMS "$files"
fi
mv -- "$files" "$release"
cd -- "$release"
rm -rf -- "$work"
step "done: $release"
du -h -- *
[ -n "$key" ] || echo "release.sh: this release is unsigned and has no apt or dnf repositories, because --key was not given" >&2
