# shellcheck shell=bash
# Provides simulated machines that can run a container engine. The calling script has to run as root. It sets $root to
# the checkout, sources this file and calls `isolate "$@"`. The machines use the root file system that
# .ci/install-docker has unpacked.
#
#   start_machine NAME   boots a machine on an isolated bridge; the first gets 192.0.2.11, the next 192.0.2.12
#   on NAME COMMAND...   runs the command on the machine, in /srv
#   start_docker NAME    starts the machine's Docker engine, with the image debian:bookworm-slim
#   kill_machine NAME    kills all its processes; start_machine boots it again with the same disk and address
#
# $machines/NAME/srv is the machine's /srv, and $machines/NAME/lib is its /var/lib. When the script exits, all machines
# are stopped and deleted.

systems=${root:?}/target/docker
# A script may prepend more layers to this list, which has the syntax of overlayfs's lowerdir.
layers=$systems/machine
# The machines use this address as their name server. Nothing listens on it, so unknown names fail immediately.
gateway=192.0.2.1
declare -A first_process=() address_of=()

# shellcheck source=scripts/tests/cgroups.sh
. "$root/scripts/tests/cgroups.sh"

remove_machines() {
  await "the machines have ended" remove_cgroup
  rm -rf -- "${machines:?}"
}

# Runs the script again as PID 1 of new namespaces. When PID 1 exits, the kernel kills all processes that the script has
# started.
isolate() {
  if [ "$$" = 1 ]; then
    # The bridge gets a fixed MAC address. Otherwise it would use the address of a port, and lose it when that machine
    # is killed.
    ip link add switch up address 02:00:00:00:00:01 type bridge
    ip address add "$gateway/24" dev switch
    return
  fi
  if [ ! -e "$systems/.complete" ]; then
    echo "this needs what .ci/install-docker unpacks" >&2
    exit 1
  fi
  machines=$(mktemp -d "${TMPDIR:-/tmp}/lockstep-machines.XXXXXX")
  export machines
  make_machine_cgroups "${machines##*/}"
  trap remove_machines EXIT
  trap 'pkill -KILL --parent "$!"; wait; exit 143' INT TERM
  (
    enter_cgroup script
    exec unshare --net --pid --mount-proc --kill-child "$0" "$@"
  ) &
  wait "$!"
  exit
}

# check WHAT PATTERN COMMAND...: the command has to succeed, and its whole output has to match the pattern. The output
# is left in $output.
check() {
  if output=$("${@:3}" 2>&1) && [[ $output =~ ^$2$ ]]; then
    printf '%4d s  ok    %s\n' "$SECONDS" "$1"
  else
    printf '%4d s  FAIL  %s\n%s\n' "$SECONDS" "$1" "$output"
    exit 1
  fi
}

fails() { ! "$@"; }

# await WHAT COMMAND...: repeats the command until it succeeds, for at most three minutes.
await() {
  local what=$1 limit=$((SECONDS + 180))
  shift
  until "$@" >/dev/null 2>&1; do
    if ((SECONDS > limit)); then
      echo "FAIL  waited for three minutes: $what"
      "$@"
      exit 1
    fi
    sleep 0.3
  done
}

# boot NAME SYSTEM: runs as PID 1 of a machine, in the machine's directory and its new namespaces.
boot() {
  local device
  mount -t overlay -o "lowerdir=$2,upperdir=changes,workdir=overlay" overlay root
  # /var/lib is a bind mount, because a container engine cannot create its overlays on top of another overlay.
  mount --rbind lib root/var/lib
  mount --bind srv root/srv
  cd root || exit
  mount -t tmpfs -o mode=755 tmpfs dev
  for device in full null random tty urandom zero; do
    cp -a "/dev/$device" dev
  done
  mkdir dev/shm
  ln -s /proc/self/fd dev/fd
  # Only the network sysctls are private to the machine. All others are made read-only, because a container engine would
  # otherwise change them for the host.
  mount -t proc proc proc
  mount --bind -o ro proc/sys proc/sys
  mount --bind -o rw /proc/sys/net proc/sys/net
  mount -t sysfs -o ro sysfs sys
  mount_cgroups sys/fs/cgroup
  hostname "$1"
  pivot_root . opt
  exec /bin/sh -c 'umount --lazy /opt && mount --make-rshared / && touch /srv/.booted && exec tini-static sleep infinity'
}

start_machine() {
  local home=$machines/$1 address=${address_of[$1]:-${gateway%.*}.$((11 + ${#address_of[@]}))}
  address_of[$1]=$address
  mkdir -p "$home"/{changes/etc,lib,overlay,root,srv}
  echo "nameserver $gateway" >"$home/changes/etc/resolv.conf"
  printf '127.0.0.1 localhost\n%s %s\n' "$address" "$1" >"$home/changes/etc/hosts"
  (
    enter_cgroup "$1"
    cd "$home" || exit
    exec unshare --cgroup --ipc --mount --net --uts --pid --fork bash -euc "$(declare -f boot mount_cgroups is_cgroup_v2); boot \"\$@\"" boot "$1" "$layers"
  ) &
  await "$1 has booted" test -e "$home/srv/.booted"
  first_process[$1]=$(pgrep --parent "$!")
  delegate_cgroup "$1"
  ip link add "$1" up master switch type veth peer eth0 netns "${first_process[$1]}"
  # After a reboot, the machine has to announce its new MAC address. Otherwise the other machines would keep sending to
  # the old one.
  on "$1" sh -ec "echo 1 >/proc/sys/net/ipv4/conf/eth0/arp_notify
    ip address add $address/24 dev eth0; ip link set lo up; ip link set eth0 up"
}

kill_machine() {
  ip link delete "$1"
  # When PID 1 of the machine exits, the kernel sends SIGKILL to all its other processes.
  kill "${first_process[$1]}"
  await "$1 has ended" test ! -e "/proc/${first_process[$1]}"
  await "the cgroups of $1 are empty" remove_cgroup "$1"
  unset "first_process[$1]"
  rm "$machines/$1/srv/.booted"
}

on() (
  enter_cgroup "$1"
  exec nsenter --all --target "${first_process[$1]}" \
    env --ignore-environment --chdir=/srv HOME=/root PATH=/usr/sbin:/usr/bin "${@:2}"
)

start_docker() {
  on "$1" dockerd >"$machines/$1/docker.log" 2>&1 &
  await "the engine of $1 answers" on "$1" docker info
  tar --create --directory "$systems/base" . |
    on "$1" docker import --change 'ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' - debian:bookworm-slim >/dev/null
}
