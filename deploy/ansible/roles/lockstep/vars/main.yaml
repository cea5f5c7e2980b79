---
lockstep_usual:
  folder: "{{ lockstep_folder }}"
  with: "{{ lockstep_with | join(',') }}"
  secret-file: /etc/lockstep/secret
  timeout: "{{ lockstep_timeout }}"
lockstep_options: "{{ lockstep_usual | combine(lockstep_settings) }}"
lockstep_command: "{{ ['lockstep', 'up'] + lockstep_options.items() | map('join', '=') | map('regex_replace', '^', '--') | list }}"
# These settings identify a member or cannot be reverted, so they keep their values when they are removed.
lockstep_permanent: [id, folder, state, listen, advertise, owners, extended-attributes]
lockstep_plain_folder: "{{ lockstep_folder | regex_replace('/+$', '') }}"
# Lists the keys of lockstep_settings at the last run, so that settings from other sources are never removed.
lockstep_record: "/etc/lockstep/ansible{{ lockstep_plain_folder | replace('/', '-') }}"
