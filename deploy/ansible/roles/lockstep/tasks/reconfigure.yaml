---
- name: Apply the settings on one server, and abort the whole play on failure
  any_errors_fatal: true
  block:
    - name: Run lockstep up, which restarts the node if a changed setting needs that
      ansible.builtin.command:
        argv: "{{ lockstep_command }}"
      changed_when: "'nothing changed: ' not in lockstep_applied.stderr"
      register: lockstep_applied

    - name: Apply the defaults of the removed settings
      ansible.builtin.command:
        argv: [lockstep, reload, "--folder={{ lockstep_folder }}"]
      changed_when: "'nothing changed: ' not in lockstep_reloaded.stderr"
      when: lockstep_removed | length > 0
      register: lockstep_reloaded

    - name: Restart the node if a removed setting needs that
      ansible.builtin.systemd:
        name: lockstep
        state: restarted
      when: "'need a restart' in lockstep_reloaded.stderr | default('')"

    # The service is in the starting state until its node has caught up.
    - name: Wait until a restarted node has caught up
      ansible.builtin.command: systemctl start lockstep # noqa: command-instead-of-module no-handler
      changed_when: false
      when: lockstep_applied is changed
