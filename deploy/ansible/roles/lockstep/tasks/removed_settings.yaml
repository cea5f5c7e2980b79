---
- name: Read which settings the last run has set
  ansible.builtin.slurp:
    src: "{{ lockstep_record }}"
  failed_when: false
  register: lockstep_before

- name: Determine the removed settings
  ansible.builtin.set_fact:
    lockstep_removed: "{{ (lockstep_before.content | default('') | b64decode).split() | difference(lockstep_options | list + lockstep_permanent) }}"

- name: Delete the removed settings from the configuration file
  ansible.builtin.lineinfile:
    path: "{{ item }}"
    regexp: "^({{ lockstep_removed | join('|') }}) *="
    state: absent
  loop: "{{ lockstep_files.files | map(attribute='path') | list }}"
  when: lockstep_removed | length > 0
