---
# Two variables are required: lockstep_secret, and lockstep_package (a .deb file on the control machine, or its
# URL).

# The checksum of the package if lockstep_package is a URL, such as sha256:9f86d0... Without a checksum, the
# package is downloaded on every run.
lockstep_checksum: ""
lockstep_folder: /srv/shared
# The names or addresses at which the servers reach each other. The order must be the same on all servers.
lockstep_with: "{{ groups['lockstep'] }}"
# Additional options for `lockstep up`, such as {history-age: 90d}.
lockstep_settings: {}
# The number of seconds that a server waits for the other servers.
lockstep_timeout: 300
