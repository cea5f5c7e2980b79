# Three nodes on this machine. Each has its folder in data/containers/NODE/shared. How to start them: docs/containers.md
x-node: &node
  build: .
  command: up --with node1,node2,node3 --secret-file /run/secrets/lockstep --owners numbers
  secrets: [lockstep]
  restart: unless-stopped
  # To ask the kernel whether a program has a file open.
  cap_add: [LEASE]
  # A node that is killed before its last sync takes the next boot for a power loss.
  stop_grace_period: 90s

# The nodes know each other by name, because the next container may have another address.
services:
  node1:
    <<: *node
    hostname: node1
    environment: [LOCKSTEP_LISTEN=node1:8001]
    volumes: [./data/containers/node1:/srv]
  node2:
    <<: *node
    hostname: node2
    environment: [LOCKSTEP_LISTEN=node2:8001]
    volumes: [./data/containers/node2:/srv]
  node3:
    <<: *node
    hostname: node3
    environment: [LOCKSTEP_LISTEN=node3:8001]
    volumes: [./data/containers/node3:/srv]

secrets:
  lockstep:
    file: data/secret
