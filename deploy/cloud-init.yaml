#cloud-config
# Use the same user data for every server; see docs/up.md. Fill in SECRET, URL, SHA256, and the server
# names after --with.
write_files:
  - path: /etc/lockstep/secret
    permissions: "0600"
    content: |
      SECRET
runcmd:
  - set -e
  - curl --fail --silent --show-error --location --retry 10 --retry-connrefused --output /var/cache/lockstep.deb 'URL'
  - echo 'SHA256  /var/cache/lockstep.deb' | sha256sum --check
  - apt-get install --yes --option DPkg::Lock::Timeout=300 /var/cache/lockstep.deb
  - lockstep up --folder /srv/shared --with server1,server2,server3 --secret-file /etc/lockstep/secret
