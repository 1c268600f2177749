# The end state of state.ts as an Ansible playbook: one loop for each kind, no facts, and hosts that do not wait for each other.
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.apt: { name: "{{ packages }}", install_recommends: false }
    - ansible.builtin.user: { name: "{{ item }}", system: true, create_home: false }
      loop: "{{ users }}"
    - ansible.builtin.file:
        {
          path: "{{ item.path }}",
          state: directory,
          owner: "{{ item.user }}",
          group: "{{ item.group }}",
          mode: "0{{ item.mode }}",
        }
      loop: "{{ directories }}"
    - ansible.builtin.copy:
        {
          src: "{{ item.src }}",
          dest: "{{ item.path }}",
          owner: "{{ item.user }}",
          group: "{{ item.group }}",
          mode: "0{{ item.mode }}",
        }
      loop: "{{ files }}"
    - ansible.builtin.systemd_service: { name: "{{ item }}", state: started, enabled: true }
      loop: "{{ services }}"
    - ansible.builtin.shell: "{{ item | b64decode }}"
      loop: "{{ checks }}"
      changed_when: false
