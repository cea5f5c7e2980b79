# shellcheck shell=bash
# Manages the cgroups of the simulated machines in machines.sh, with cgroup v1 or v2. The cgroups are created below
# $machine_cgroups, which lists one directory per hierarchy. They therefore remain within the limits of the user who
# runs the script.
#
# With v2, a cgroup that delegates controllers to its children cannot contain processes (cgroups(7), "no internal
# processes"). The script and each machine's own processes therefore run in leaf cgroups, and a container engine can
# create its cgroups next to those leaves.

is_cgroup_v2() { [ -e /sys/fs/cgroup/cgroup.controllers ]; }

# Prints the directories in which this process may create cgroups.
parent_cgroups() {
  local controllers path
  while IFS=: read -r _ controllers path; do
    if is_cgroup_v2; then
      # The parent cgroup is used, because this process's own cgroup contains processes.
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

# remove_cgroup [NAME]: removes the cgroup of one machine, or of all machines. Fails while a cgroup contains processes.
remove_cgroup() {
  local top
  for top in $machine_cgroups; do
    [ ! -d "$top/${1:-}" ] || find "$top/${1:-}" -depth -type d -delete || return
  done
}

# enter_cgroup NAME: moves this shell into the named cgroup, or into its leaf `init` if that exists.
enter_cgroup() {
  local top own
  for top in $machine_cgroups; do
    own=$top/$1
    [ -d "$own" ] || make_cgroup "$own"
    [ ! -d "$own/init" ] || own+=/init
    echo 0 >"$own/cgroup.procs"
  done
}

# delegate_cgroup NAME: moves a machine's processes into a leaf, and delegates the controllers. Call this after the
# machine has booted, when the root of its cgroup namespace is already fixed.
delegate_cgroup() {
  local own=${machine_cgroups# }/$1 pid
  is_cgroup_v2 || return 0
  mkdir "$own/init"
  for pid in $(<"$own/cgroup.procs"); do
    echo "$pid" >"$own/init/cgroup.procs" || [ ! -e "/proc/$pid" ]
  done
  delegate_controllers "$own"
}

# mount_cgroups DIRECTORY: mounts the cgroup hierarchies inside a machine. DIRECTORY is the machine's /sys/fs/cgroup.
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
