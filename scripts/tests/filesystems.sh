#!/usr/bin/env bash
# Replicates a folder on every file system that this machine can make: on node2 the whole folder is on it, on node3 a directory of
# the folder. Each node makes, edits, renames and deletes files, and all three folders have to become the same.
# Only for root. Takes the names of file systems, or all. Exit status 0 means that everything held; otherwise the logs of the nodes
# are kept.
set -u
# Mounts and ports of its own.
[ -n "${IS_APART:-}" ] || IS_APART=1 exec unshare --mount --net "$0" "$@"
ip link set lo up

root=$(cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.." && pwd)
work=$(mktemp -d "${TMPDIR:-/tmp}/lockstep-filesystems.XXXXXX")
kinds=${*:-ext4 xfs btrfs xfs-quota tmpfs overlay ntfs exfat bindfs}
pids=()
failed=0

stop() {
  local pid
  for pid in "${pids[@]}"; do kill "$pid" 2>/dev/null; done
  for pid in "${pids[@]}"; do wait "$pid" 2>/dev/null; done
  pids=()
  findmnt --noheadings --raw --output TARGET | grep -F "$work/" | sort -r | while read -r point; do
    umount "$point" 2>/dev/null || umount --lazy "$point"
  done
}
trap 'stop; [ "$failed" -eq 0 ] && rm -rf -- "${work:?}"' EXIT
trap 'failed=1; exit 130' INT TERM

# Mounts a new file system of kind $1 at $2.
disk() {
  local image device status
  image=$(mktemp -d "$work/image.XXXXXX")/disk
  mkdir -p "$2"
  case $1 in
    tmpfs) mount -t tmpfs -o size=200m tmpfs "$2"; return ;;
    overlay)
      mkdir -p "$image/lower" "$image/upper" "$image/work"
      mount -t overlay -o "lowerdir=$image/lower,upperdir=$image/upper,workdir=$image/work" overlay "$2"
      return ;;
    bindfs) mkdir "$image" && bindfs "$image" "$2"; return ;;
  esac
  truncate --size 400M "$image"
  case $1 in
    ext4) mkfs.ext4 -q "$image" ;;
    xfs | xfs-quota) mkfs.xfs -q "$image" ;;
    btrfs) mkfs.btrfs -q "$image" ;;
    ntfs) mkfs.ntfs -F -Q -q "$image" && ntfs-3g "$image" "$2"; return ;;
    exfat)
      mkfs.exfat "$image" && device=$(losetup --find --show "$image") && mount.exfat-fuse "$device" "$2"
      status=$?
      # The kernel does it once the file system is unmounted.
      losetup --detach "$device"
      return "$status" ;;
  esac && mount -o loop "$image" "$2"
}

# Makes the directory $2/$3 a part of the disk at $2 that renames do not lead into, or else a disk of its own.
part() {
  case $1 in
    btrfs) btrfs subvolume create "$2/$3" ;;
    # The number and the flag by which xfs knows a directory with a quota; it needs no limit to refuse renames.
    xfs-quota) mkdir -p "$2/$3" && xfs_io -c 'chproj 7' -c 'chattr +P' "$2/$3" ;;
    *) disk "$1" "$2/$3" ;;
  esac
}

same() {
  local other
  for other in 2 3; do
    diff --recursive --no-dereference --exclude=.lockstep --exclude=lost+found "${folder[1]}" "${folder[$other]}" >"$home/differences" 2>&1 || return 1
  done
  # All of it has arrived, and nothing else.
  [ "$(cd "${folder[1]}" && find . -type f ! -path './.lockstep*' | wc -l)" -eq "$1" ]
}

# Waits until all folders are the same and have $2 files.
await() {
  local i
  for ((i = 0; i < 600; i++)); do
    same "$2" && return
    sleep 0.2
  done
  echo "FAIL  $kind: $1: $(head -n 3 "$home/differences" | tr '\n' ' ')"
  return 1
}

steps() {
  local place node next
  await "the nodes start" 0 || return
  for place in . disk; do
    for node in 1 2 3; do
      echo "from $node" >"${folder[$node]}/$place/new$node"
      echo "from $node" >"${folder[$node]}/$place/gone$node"
      mkdir "${folder[$node]}/$place/directory$node"
      head -c 3000000 /dev/urandom >"${folder[$node]}/$place/directory$node/large"
    done
  done
  await "new files" 18 || return
  for place in . disk; do
    for node in 1 2 3; do
      next=$((node % 3 + 1))
      echo "edited by $node" >>"${folder[$node]}/$place/new$next"
      head -c 3000000 /dev/urandom >"${folder[$node]}/$place/directory$next/large"
      rm "${folder[$node]}/$place/gone$next"
    done
  done
  await "edits and deletions" 12 || return
  for place in . disk; do
    for node in 1 2 3; do
      next=$((node % 3 + 1))
      mv "${folder[$node]}/$place/new$next" "${folder[$node]}/$place/renamed$next"
      mv "${folder[$node]}/$place/directory$next" "${folder[$node]}/$place/elsewhere$next"
    done
  done
  mv "${folder[1]}/renamed2" "${folder[1]}/disk/moved"
  mv "${folder[1]}/disk/renamed2" "${folder[1]}/moved"
  await "new names" 12 || return
  ! grep -r conflict <(cd "${folder[1]}" && find .) >"$home/differences" || { echo "FAIL  $kind: conflict copies"; return 1; }
}

try() {
  local i peers
  home=$work/$kind
  mkdir -p "$home/1/node1/disk"
  folder=([1]="$home/1/node1" [2]="$home/2/node2" [3]="$home/3/node3")
  if [ "$kind" = btrfs ] || [ "$kind" = xfs-quota ]; then
    disk "$kind" "$home/2" && disk "$kind" "$home/3" && mkdir "${folder[3]}" && part "$kind" "$home/2" node2 \
      && part "$kind" "${folder[3]%/*}" node3/disk
  else
    mkdir -p "$home/2" "${folder[3]}" && part "$kind" "$home/2" node2 && part "$kind" "${folder[3]}" disk
  fi >"$home/made" 2>&1 || { echo "FAIL  $kind: $(tail -n 1 "$home/made")"; return 1; }
  peers=node1=127.0.0.1:8001,node2=127.0.0.1:8002,node3=127.0.0.1:8003
  for i in 1 2 3; do
    "$root/lockstep" node --id "node$i" --folder "${folder[$i]}" --peers "$peers" --http "127.0.0.1:900$i" \
      >"$home/node$i.log" 2>&1 </dev/null &
    pids+=($!)
  done
  steps && echo "ok    $kind"
}

for kind in $kinds; do
  try || failed=1
  stop
done
[ "$failed" -eq 0 ] || echo "kept: $work"
exit "$failed"
