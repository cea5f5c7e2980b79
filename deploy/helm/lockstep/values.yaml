image:
  repository: lockstep
  # By default the version of the chart's application.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# On each machine: all volumes, their history and the state of the node. Best on a disk of its own.
directory: /var/lib/lockstep
# The kubelet's --root-dir.
kubeletDirectory: /var/lib/kubelet

# On the network of each machine. The API listens on 127.0.0.1 alone.
ports:
  peers: 8001
  api: 9801

# Further settings of the nodes, by the keys of lockstep.toml, such as history-age: 90d.
settings: {}

storageClass:
  name: lockstep
  reclaimPolicy: Delete
  # Whether pods start without a majority of Lockstep's nodes, on the files that their machine has.
  staleStart: false

# The machines that have the volumes. Pods with such a volume run only there.
nodeSelector:
  kubernetes.io/os: linux
tolerations: []
priorityClassName: system-node-critical

resources:
  node:
    requests: {cpu: 100m, memory: 256Mi}
  volumes:
    requests: {cpu: 50m, memory: 160Mi}
