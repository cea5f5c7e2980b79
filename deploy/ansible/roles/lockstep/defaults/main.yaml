---
# Required: lockstep_package, a .deb on the control machine or its URL, and lockstep_secret.

# For a URL, such as sha256:9f86d0...; without it the package is downloaded at each run.
lockstep_checksum: ""
lockstep_folder: /srv/shared
# The names or addresses at which the servers reach each other, in the same order for all.
lockstep_with: "{{ groups['lockstep'] }}"
# Further options of `lockstep up`, such as {history-age: 90d}.
lockstep_settings: {}
# Seconds that a server waits for the others.
lockstep_timeout: 300
