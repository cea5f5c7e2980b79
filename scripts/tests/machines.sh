# shellcheck shell=bash
# Machines that can run a container engine, for a script that root runs. The script sets $root to the
# checkout, sources this file and calls `isolate "$@"`. The machines' system is the one that .ci/install-docker has unpacked.
#
#   start_machine NAME      on the one bridge, which has no way out; the first is 192.0.2.11, the next 192.0.2.12
#   on NAME COMMAND...      runs it there, in /srv
#   start_docker NAME       its engine, with the image debian:bookworm-slim
#   kill_machine NAME       all its processes at once; start_machine boots it again, with its disk and its address
#
# $machines/NAME/srv is the machine's /srv, $machines/NAME/lib its /var/lib. Everything ends, and is deleted, with the script.

systems=${root:?}/target/docker
# A script may put more layers in front, as for an overlay's lowerdir.
layers=$systems/machine
# Nothing listens there, so an unknown name fails at once.
gateway=192.0.2.1
declare -A first_process=() address_of=()

# shellcheck source=scripts/tests/cgroups.sh
. "$root/scripts/tests/cgroups.sh"

remove_machines() {
  await "the machines have ended" remove_cgroup
  rm -rf -- "${machines:?}"
}

# Runs the script again as the first process of new namespaces: when it ends, the kernel ends all that it has started.
isolate() {
  if [ "$$" = 1 ]; then
    # Without a hardware address of its own, a bridge borrows that of a port, and loses it with that machine.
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

# check WHAT PATTERN COMMAND...: the command has to succeed, and its $output has to match as a whole.
check() {
  if output=$("${@:3}" 2>&1) && [[ $output =~ ^$2$ ]]; then
    printf '%4d s  ok    %s\n' "$SECONDS" "$1"
  else
    printf '%4d s  FAIL  %s\n%s\n' "$SECONDS" "$1" "$output"
    exit 1
  fi
}

fails() { ! "$@"; }

# await WHAT COMMAND...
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

# boot NAME SYSTEM: the first process of a machine, in its directory and its new namespaces.
boot() {
  local device
  mount -t overlay -o "lowerdir=$2,upperdir=changes,workdir=overlay" overlay root
  # An engine's overlays cannot be on an overlay.
  mount --rbind lib root/var/lib
  mount --bind srv root/srv
  cd root || exit
  mount -t tmpfs -o mode=755 tmpfs dev
  for device in full null random tty urandom zero; do
    cp -a "/dev/$device" dev
  done
  mkdir dev/shm
  ln -s /proc/self/fd dev/fd
  # Of the kernel's settings, only those of the network are the machine's own. An engine would change others.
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
  # After a reboot the others would send to its old hardware address, unless it announces the new one.
  on "$1" sh -ec "echo 1 >/proc/sys/net/ipv4/conf/eth0/arp_notify
    ip address add $address/24 dev eth0; ip link set lo up; ip link set eth0 up"
}

kill_machine() {
  ip link delete "$1"
  # When the first process ends, the kernel sends SIGKILL to all others.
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
