---
# Sets the servers up, adds new ones and upgrades them: docs/automation.md
- name: One folder on all servers
  hosts: lockstep
  become: true
  gather_facts: false
  roles:
    - role: lockstep
      vars:
        lockstep_secret: "{{ lookup('ansible.builtin.file', 'secret') }}"
