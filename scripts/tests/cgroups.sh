# shellcheck shell=bash
# The cgroups of the machines of machines.sh, with cgroup v1 and v2. They are below $machine_cgroups, one directory for each
# hierarchy, and so within the limits of the user who runs the script.
#
# With v2, a cgroup that passes controllers on to its children cannot have processes (cgroups(7), "no internal processes"). So
# the script and each machine's own processes are in leaves, and an engine can make its cgroups beside them.

is_cgroup_v2() { [ -e /sys/fs/cgroup/cgroup.controllers ]; }

# Prints the directories in which this process may make cgroups.
parent_cgroups() {
  local controllers path
  while IFS=: read -r _ controllers path; do
    if is_cgroup_v2; then
      # Its own cgroup has processes.
      [ -n "$controllers" ] || echo "/sys/fs/cgroup${path%/*}"
    else
      [ -z "$controllers" ] || echo "/sys/fs/cgroup/${controllers#name=}$path"
    fi
  done </proc/self/cgroup
}

# make_cgroup DIRECTORY
make_cgroup() {
  mkdir -p "$1"
  if ! is_cgroup_v2 && [ -e "$1/cpuset.cpus" ]; then
    cp "${1%/*}"/cpuset.{cpus,mems} "$1"
  fi
}

# delegate_controllers DIRECTORY
delegate_controllers() {
  local controller
  for controller in $(<"$1/cgroup.controllers"); do
    echo "+$controller" >"$1/cgroup.subtree_control"
  done
}

# make_machine_cgroups NAME
make_machine_cgroups() {
  local parent
  export machine_cgroups=
  for parent in $(parent_cgroups); do
    make_cgroup "$parent/$1"
    machine_cgroups+=" $parent/$1"
    ! is_cgroup_v2 || delegate_controllers "$parent/$1"
  done
}

# remove_cgroup [NAME]: that of a machine, or all of them. Fails while it has processes.
remove_cgroup() {
  local top
  for top in $machine_cgroups; do
    [ ! -d "$top/${1:-}" ] || find "$top/${1:-}" -depth -type d -delete || return
  done
}

# enter_cgroup NAME: moves this shell there, or into its leaf.
enter_cgroup() {
  local top own
  for top in $machine_cgroups; do
    own=$top/$1
    [ -d "$own" ] || make_cgroup "$own"
    [ ! -d "$own/init" ] || own+=/init
    echo 0 >"$own/cgroup.procs"
  done
}

# delegate_cgroup NAME: for a machine that has booted, and whose cgroup namespace therefore has its root.
delegate_cgroup() {
  local own=${machine_cgroups# }/$1 pid
  is_cgroup_v2 || return 0
  mkdir "$own/init"
  for pid in $(<"$own/cgroup.procs"); do
    echo "$pid" >"$own/init/cgroup.procs" || [ ! -e "/proc/$pid" ]
  done
  delegate_controllers "$own"
}

# mount_cgroups DIRECTORY: in a machine, for its /sys/fs/cgroup.
mount_cgroups() {
  local controllers
  if is_cgroup_v2; then
    mount -t cgroup2 cgroup2 "$1"
    return
  fi
  mount -t tmpfs tmpfs "$1"
  while IFS=: read -r _ controllers _; do
    [ -z "$controllers" ] || mount --mkdir -t cgroup -o "$controllers" cgroup "$1/${controllers#name=}"
  done </proc/self/cgroup
}
