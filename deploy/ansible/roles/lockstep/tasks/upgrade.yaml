---
- name: Upgrade one server, or end the play for all
  any_errors_fatal: true
  block:
    - name: Require that all servers are in step, so that this one can be spared
      ansible.builtin.command: &sync
        argv: [lockstep, sync, --all, "--folder={{ lockstep_folder }}", "--timeout={{ lockstep_timeout }}"]
      changed_when: false

    - name: Install the package, which starts the node again
      ansible.builtin.apt:
        deb: /var/cache/lockstep.deb

    - name: Wait until it is back in step
      ansible.builtin.command: *sync
      changed_when: false
