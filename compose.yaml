# Runs three nodes on this machine. The folder of each node is data/containers/NODE/shared. See docs/docker.md
# for how to start the nodes.
x-node: &node
  build: .
  command: up --with node1,node2,node3 --secret-file /run/secrets/lockstep --owners numbers
  secrets: [lockstep]
  restart: unless-stopped
  # The node needs time for its final sync. If it is killed earlier, it assumes a power loss after the next
  # reboot.
  stop_grace_period: 90s

# The nodes address each other by name, because a recreated container may get a different IP address.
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
