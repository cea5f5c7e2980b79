---
# Sets up the servers, adds new servers, and upgrades existing servers. See docs/up.md.
- name: Replicate one folder to all servers
  hosts: lockstep
  become: true
  gather_facts: false
  roles:
    - role: lockstep
      vars:
        lockstep_secret: "{{ lookup('ansible.builtin.file', 'secret') }}"
