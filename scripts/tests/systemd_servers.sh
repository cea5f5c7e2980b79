# shellcheck shell=bash
# Scripts source this file to get servers with a fresh Debian and systemd. The servers are containers on this machine,
# with their own namespaces. They are stopped when the script exits. If the script has failed, their files are kept.
set -eu

root=$(cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.." && pwd)
# shellcheck source=scripts/build/jdk.sh
. "$root/scripts/build/jdk.sh"
debian=$root/target/debian
work=$(mktemp -d "${TMPDIR:-/tmp}/lockstep-servers.XXXXXX")
name=lockstep-$$
cgroups=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET)
started=$(date +%s%N)
servers=()

finish() {
  local status=$? i
  trap - EXIT INT TERM
  for i in "${servers[@]}"; do
    [ "$status" -eq 0 ] || inside "$i" journalctl --unit lockstep --lines 20 --no-pager 2>/dev/null | sed "s/^/server$i: /"
    halt "$i"
    ip netns del "$name-$i" 2>/dev/null || true
  done
  ip netns pids "$name" 2>/dev/null | xargs -r kill 2>/dev/null || true
  ip netns del "$name" 2>/dev/null || true
  if [ "$status" -eq 0 ]; then
    rm -rf -- "${work:?}"
  else
    echo "failed; kept: $work" >&2
  fi
  exit "$status"
}
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

say() {
  local now=$((($(date +%s%N) - started) / 100000000))
  printf '%3d.%d s  %s\n' $((now / 10)) $((now % 10)) "$*"
}

check() {
  local what=$1
  shift
  if ! "$@"; then
    say "FAIL  $what"
    exit 1
  fi
  say "ok    $what"
}

wait_for() {
  local what=$1 i
  shift
  for ((i = 0; i < 180; i++)); do
    "$@" 2>/dev/null && return
    sleep 1
  done
  say "FAIL  waited for three minutes: $what"
  exit 1
}

# --- servers ---

# Runs as PID 1 of server $1, in the server's namespaces. Changes to its root file system are stored in upper/.
boot() {
  cd "$work/server$1"
  # /proc is still the host's at this point, so this reads the pid as the host sees it.
  read -r pid _ </proc/self/stat
  echo "$pid" >init
  mount -t overlay overlay -o "lowerdir=$debian,upperdir=upper,workdir=work" root
  cd root
  # A shared mount lets services see later mounts, as on a real machine.
  mount --make-shared .
  mount -t proc proc proc
  mount -t sysfs -o ro sysfs sys
  mount -t cgroup2 cgroup2 sys/fs/cgroup
  mount -t tmpfs -o mode=755 tmpfs run
  mount -t tmpfs -o mode=755 tmpfs dev
  mkdir dev/pts dev/shm
  mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
  mount -t tmpfs tmpfs dev/shm
  ln -s pts/ptmx dev/ptmx
  ln -s /proc/self/fd dev/fd
  for device in null:3 zero:5 full:7 random:8 urandom:9; do
    mknod -m 666 "dev/${device%:*}" c 1 "${device#*:}"
  done
  mknod -m 666 dev/tty c 5 0
  # /proc/sys is made read-only, because the kernel settings are shared with the host.
  mount --bind proc/sys proc/sys
  mount -o remount,bind,ro proc/sys
  exec env -i container=lockstep-test PATH=/usr/sbin:/usr/bin:/sbin:/bin chroot . /sbin/init
}

# Creates the bridge that connects the servers, in the network namespace $name.
hub() {
  check "there is a Debian in $debian" test -e "$debian/.complete"
  ip netns add "$name"
  ip -n "$name" link add hub type bridge
  ip -n "$name" link set hub up
}

# Creates and starts server $1 with the address 10.0.0.$1. Its root file system is $debian, overlaid with the files in
# $work/server$1/upper.
server() {
  local i=$1 dir=$work/server$1
  servers+=("$i")
  mkdir -p "$dir/upper/etc/apt/apt.conf.d" "$dir/upper/root" "$dir/work" "$dir/root"
  echo "server$i" >"$dir/upper/etc/hostname"
  echo 'APT::Get::Assume-Yes "true";' >"$dir/upper/etc/apt/apt.conf.d/yes"
  # The servers cannot reach a repository, and reading its package lists would cost seconds in every call of apt.
  mkdir -p "$dir/upper/var/lib/apt/no-lists/partial"
  echo 'Dir::State::lists "/var/lib/apt/no-lists/";' >"$dir/upper/etc/apt/apt.conf.d/no-lists"
  # All services get the tests' Java options by default. /etc/default/lockstep can override them.
  mkdir -p "$dir/upper/etc/systemd/system.conf.d"
  printf '[Manager]\nDefaultEnvironment="LOCKSTEP_JAVA_OPTS=%s"\n' "${LOCKSTEP_JAVA_OPTS:-}" >"$dir/upper/etc/systemd/system.conf.d/java.conf"
  ip netns add "$name-$i"
  ip -n "$name" link add "port$i" type veth peer name eth0 netns "$name-$i"
  ip -n "$name" link set "port$i" master hub up
  ip -n "$name-$i" address add "10.0.0.$i/24" dev eth0
  ip -n "$name-$i" link set lo up
  ip -n "$name-$i" link set eth0 up
  ip -n "$name-$i" route add default via 10.0.0.254
  power_on "$i"
}

power_on() {
  local i=$1 dir=$work/server$1
  rm -f "$dir/init"
  mkdir -p "$cgroups/$name-$i"
  (
    echo "$BASHPID" >"$cgroups/$name-$i/cgroup.procs"
    export -f boot
    export work debian
    exec ip netns exec "$name-$i" unshare --pid --fork --kill-child --mount --uts --ipc --cgroup bash -eu -c "boot $i"
  ) >"$dir/boot.log" 2>&1 </dev/null &
  echo $! >"$dir/pid"
  wait_for "the first process of server$i" test -s "$dir/init"
}

halt() {
  local dir=$work/server$1
  [ -s "$dir/pid" ] || return 0
  kill -KILL "$(cat "$dir/init" 2>/dev/null || cat "$dir/pid")" 2>/dev/null || true
  wait "$(cat "$dir/pid")" 2>/dev/null || true
  find "$cgroups/$name-$1" -depth -type d -exec rmdir {} \; 2>/dev/null || true
}

# Runs a command in a root shell on server $1.
inside() {
  nsenter --target "$(cat "$work/server$1/init")" --all --root --wd \
    env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root DEBIAN_FRONTEND=noninteractive \
    LOCKSTEP_JAVA_OPTS="${LOCKSTEP_JAVA_OPTS:-}" bash -c "cd; ${*:2}" </dev/null
}

# Like `inside`, but prints the command and its output, and saves the output in $work/answer.
on() {
  say "server$1\$ ${*:2}"
  inside "$@" 2>&1 | tee "$work/answer" | sed 's/^/         /'
  return "${PIPESTATUS[0]}"
}
