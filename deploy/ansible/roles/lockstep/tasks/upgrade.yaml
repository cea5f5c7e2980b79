---
- name: Upgrade one server, and abort the whole play on failure
  any_errors_fatal: true
  block:
    - name: Require that all servers are in sync, so that this server can be stopped safely
      ansible.builtin.command: &sync
        argv: [lockstep, sync, --all, "--folder={{ lockstep_folder }}", "--timeout={{ lockstep_timeout }}"]
      changed_when: false

    - name: Install the package, which restarts the node
      ansible.builtin.apt:
        deb: /var/cache/lockstep.deb

    - name: Wait until the server is in sync again
      ansible.builtin.command: *sync
      changed_when: false
