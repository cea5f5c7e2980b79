---
- name: Require a package and a secret
  ansible.builtin.assert:
    that:
      - lockstep_package is defined
      - lockstep_secret | default('') | length >= 32
    fail_msg: Set lockstep_package to a .deb or its URL, and lockstep_secret to 32 random characters or more.
    quiet: true

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ lockstep_package }}"
    dest: /var/cache/lockstep.deb
    mode: "644"
  when: "'://' not in lockstep_package"

- name: Download the package
  ansible.builtin.get_url:
    url: "{{ lockstep_package }}"
    checksum: "{{ lockstep_checksum }}"
    force: "{{ not lockstep_checksum }}"
    dest: /var/cache/lockstep.deb
    mode: "644"
  when: "'://' in lockstep_package"

# The apt module installs python3-apt by itself if it is missing, but not in the check mode of the next task.
- name: Check for the library that the apt module needs
  ansible.builtin.raw: /usr/bin/python3 -c 'import apt_pkg'
  changed_when: false
  failed_when: false
  when: not ansible_check_mode
  register: lockstep_apt

- name: Install the library that the apt module needs
  ansible.builtin.apt:
    name: python3-apt
  when: not ansible_check_mode and lockstep_apt.rc != 0

- name: Compare the package with the installed version
  ansible.builtin.apt:
    deb: /var/cache/lockstep.deb
  check_mode: true
  # A dry run does not copy or download the package, so there is nothing to compare.
  when: not ansible_check_mode
  register: lockstep_version

- name: Check whether a node is running
  ansible.builtin.systemd:
    name: lockstep
  register: lockstep_service

- name: Treat a starting node as running
  ansible.builtin.set_fact:
    lockstep_runs: "{{ lockstep_service.status.ActiveState == 'active' or lockstep_service.status.SubState == 'start' }}"

# The service remains in the starting state while its node catches up. This task waits without a time limit, and
# does not restart the node.
- name: Wait until a starting node has caught up
  # The systemd module treats a starting service as started, and would not wait.
  ansible.builtin.command: systemctl start lockstep # noqa: command-instead-of-module
  changed_when: false
  when: lockstep_version is changed and lockstep_service.status.SubState == 'start'

- name: Install the package on servers without a running node
  ansible.builtin.apt:
    deb: /var/cache/lockstep.deb
  when: lockstep_version is changed and not lockstep_runs | bool

# The loop makes a separate include for each server, and Ansible runs these includes one after the other.
- name: Upgrade the running servers one at a time
  ansible.builtin.include_tasks: upgrade.yaml
  loop: "{{ [inventory_hostname] }}"
  when: lockstep_version is changed and lockstep_runs | bool

- name: Create the directory for the secret
  ansible.builtin.file:
    path: /etc/lockstep
    state: directory
    mode: "755"

- name: Install the secret
  ansible.builtin.copy:
    content: "{{ lockstep_secret }}\n"
    dest: /etc/lockstep/secret
    owner: root
    mode: "600"
  no_log: true
  diff: false

- name: Find the configuration file of the folder
  ansible.builtin.find:
    paths: /etc/lockstep
    patterns: "*.toml"
    recurse: true
    contains: "folder *= *[\"']{{ lockstep_plain_folder | regex_escape }}/*[\"']"
  register: lockstep_files

- name: Check whether the running service already has this folder
  ansible.builtin.set_fact:
    lockstep_serves: "{{ lockstep_runs | bool and lockstep_files.matched > 0 }}"

- name: Reset the settings that were removed from lockstep_settings
  ansible.builtin.import_tasks: removed_settings.yaml

# As for an upgrade, the loop makes Ansible handle the servers one after the other.
- name: Apply the settings on the running servers one at a time
  ansible.builtin.include_tasks: reconfigure.yaml
  loop: "{{ [inventory_hostname] }}"
  when: not ansible_check_mode and lockstep_serves | bool

# The command runs in the background, because founding a cluster needs all servers simultaneously, even if Ansible
# has fewer forks than servers.
- name: Start lockstep up
  ansible.builtin.command:
    argv: "{{ lockstep_command }}"
  async: "{{ 2 * lockstep_timeout | int }}"
  poll: 0
  changed_when: false
  when: not ansible_check_mode and not lockstep_serves | bool
  register: lockstep_job

- name: Wait until the server is a member and its node is running
  ansible.builtin.async_status:
    jid: "{{ lockstep_job.ansible_job_id }}"
  until: lockstep_up.finished
  retries: "{{ lockstep_timeout }}"
  delay: 2
  changed_when: "lockstep_up.finished and 'nothing changed: ' not in lockstep_up.stderr | default('')"
  when: not ansible_check_mode and not lockstep_serves | bool
  register: lockstep_up

- name: Record which settings this run has set
  ansible.builtin.copy:
    content: "{{ lockstep_settings | sort | join(' ') }}\n"
    dest: "{{ lockstep_record }}"
    mode: "644"
