#!/usr/bin/env bash
# Prints the version from pom.xml. With an argument, sets the version instead: in pom.xml, in the Helm chart
# and in the Kubernetes manifest.
set -eu
cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.."

version=$(sed -n 's|^  <version>\(.*\)</version>$|\1|p' pom.xml)
if [ $# -eq 0 ]; then
  echo "$version"
elif [[ $1 =~ ^[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?$ ]]; then
  sed -i "s|^  <version>.*</version>$|  <version>$1</version>|" pom.xml
  sed -i -E "s/^(version|appVersion): .*/\1: $1/" deploy/helm/lockstep/Chart.yaml
  sed -i -E "s/(image: \"lockstep:).*/\1$1\"/" deploy/kubernetes.yaml
else
  echo "version.sh: $1 is not a valid version; use a form such as 1.2.0 or 1.2.0-SNAPSHOT" >&2
  exit 2
fi
