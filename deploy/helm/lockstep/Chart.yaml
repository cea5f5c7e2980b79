apiVersion: v2
name: lockstep
description: Volumes that every node can write, with a copy on each node's own disk
type: application
version: 1.2.0
appVersion: 1.2.0
kubeVersion: ">=1.26.0-0"
