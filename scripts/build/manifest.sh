#!/usr/bin/env bash
# Prints the content of deploy/kubernetes.yaml, which is the Helm chart rendered with its default values. Any
# arguments are passed to `helm template`, and can override those values.
set -eu
cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.."
PATH=$PATH:$PWD/target/helm/bin

cat <<END
# The Helm chart as one file for \`kubectl apply\`; see docs/kubernetes.md. Made by scripts/build/manifest.sh.
apiVersion: v1
kind: Namespace
metadata:
  name: lockstep
  labels:
    pod-security.kubernetes.io/enforce: privileged
END
helm template lockstep deploy/helm/lockstep --namespace lockstep "$@" | sed '/^# Source: /d; /^$/d'
