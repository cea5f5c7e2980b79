image:
  repository: lockstep
  # The default is the appVersion of the chart.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The directory on each machine that holds all volumes, their history and the state of the node. A dedicated disk
# is recommended.
directory: /var/lib/lockstep
# If this is false, the pod waits until the directory exists.
createDirectory: true
# The kubelet's --root-dir.
kubeletDirectory: /var/lib/kubelet

# These ports are opened on the host network of each machine. The API listens only on 127.0.0.1.
ports:
  peers: 8001
  api: 9801

# Additional settings for the nodes, with the same keys as in lockstep.toml, such as history-age: 90d.
settings: {}

storageClass:
  name: lockstep
  reclaimPolicy: Delete
  # Whether pods may start with the possibly stale files on their machine if no majority of the Lockstep nodes is
  # reachable.
  staleStart: false

# Selects the machines that store the volumes. Pods that use a Lockstep volume can run only on these machines.
nodeSelector:
  kubernetes.io/os: linux
tolerations: []
priorityClassName: system-node-critical

# Whether `kubectl drain` waits until the other machines can do without the drained machine.
drainGuard: true

resources:
  node:
    requests: {cpu: 100m, memory: 256Mi}
  volumes:
    requests: {cpu: 50m, memory: 160Mi}
