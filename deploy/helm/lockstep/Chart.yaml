apiVersion: v2
name: lockstep
description: Volumes that every node can write, with a copy on each node's own disk
type: application
version: 1.3.0-SNAPSHOT
appVersion: 1.3.0-SNAPSHOT
kubeVersion: ">=1.26.0-0"
