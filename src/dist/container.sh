#!/bin/bash
# The entry point of the container. This script is also installed as `lockstep`, so it wraps every Lockstep
# command in the container. The actual program is installed as `lockstep-program`.
folder=${LOCKSTEP_FOLDER:-/srv/shared}
volume=$(dirname -- "$folder")
state=${LOCKSTEP_STATE:-$volume/.lockstep/$(basename -- "$folder")}
kept=$volume/.lockstep/lockstep.toml

# `disk RECORD` runs before the other containers of a pod. If the volume's disk is not mounted, the node would find an
# empty directory and replace its member, whose unsent changes are on that disk. RECORD is a file on another disk. It
# contains the volume's path within its file system, which is shorter while a disk is mounted at or above the volume.
# The check exits instead of waiting, because only a new container can see a disk that is mounted later.
if [[ ${0##*/} != lockstep && ${1:-} = disk ]]; then
  within=$(findmnt --noheadings --raw --output FSROOT --target "$volume" | tail -n 1)
  recorded=$(cat -- "$2" 2>/dev/null)
  is_away=
  # The path may also change for other reasons, which is harmless if the volume still has a node. But a node that
  # lies below a mount point is left over from before a move to that disk.
  [[ -z $recorded || ${recorded%/} = *"${within%/}" || (-e $state/identity && $within != *"${recorded%/}") ]] || is_away=yes
  if [ -n "$is_away" ]; then
    echo "lockstep: the disk of Lockstep's directory is not mounted on this machine: mount the disk (an empty one if" \
      "the original is lost). To run the node without that disk, delete $2" >&2
    exit 1
  fi
  [ "$within" = "$recorded" ] || { echo "$within" >"$2" && sync -- "$2" "$(dirname -- "$2")"; }
  exit
fi

# In a pod of the Helm chart, the container that runs `lockstep volumes kubernetes` writes the secret and the
# addresses of the other pods to files. On one machine of a new cluster, it also writes the file "found". The
# addresses can change, so `up` times out after a minute and is restarted with the current addresses.
is_pod=
if [[ ${0##*/} != lockstep && ${1:-} = pod ]]; then
  is_pod=yes
  handed=$volume/.lockstep/kubernetes
  trap 'exit 143' TERM INT
  [ -s "$handed/with" ] || echo "lockstep: waiting for the container \"volumes\" of this pod; see that container's log for the reason" >&2
  # An administrator can create the file "hold" to run commands that require the node to be stopped.
  [ ! -e "$handed/hold" ] || echo "lockstep: the node does not start until $handed/hold is deleted" >&2
  until [[ -s $handed/with && ! -e $handed/hold ]]; do
    sleep 1 &
    wait "$!"
  done
  [[ ${LOCKSTEP_LISTEN:-} != [!\[]*:*:* ]] || LOCKSTEP_LISTEN="[${LOCKSTEP_LISTEN%:*}]:${LOCKSTEP_LISTEN##*:}"
  set -- --owners numbers --secret-file "$handed/secret"
  [ ! -e "$handed/found" ] || lockstep init --no-start "$@" || exit
  set -- up "$@" --with "$handed/with" --join-only --timeout 60
fi

# In a pod, `lockstep status` also says why the pod is not ready, which works even while the node is not running.
if [[ ${0##*/} = lockstep && ${1:-} = status && -r $volume/.lockstep/kubernetes/readiness ]]; then
  read -r readiness <"$volume/.lockstep/kubernetes/readiness"
  [ "$readiness" = ready ] || echo "lockstep: this pod is not ready: $readiness" >&2
fi

# The settings are stored on the volume, unless the container has its own settings. A node that was set up by an
# older image has no settings file.
own=${XDG_CONFIG_HOME:-${HOME:-}/.config}/lockstep
[ "$EUID" -ne 0 ] || own=/etc/lockstep
is_usual=
if [[ -z ${LOCKSTEP_CONFIG:-} && ! -e $own ]]; then
  if [[ -e $kept || (-w $volume && ${1:-} =~ ^(init|join|up)$) ]]; then
    export LOCKSTEP_CONFIG=$kept
  fi
  [[ ! -w $volume || " $*" =~ \ --(config|folder|state) ]] || is_usual=yes
fi

# Warn if the state is on the container's own file system or on an anonymous volume, because neither is available
# to the next container.
if [[ -n $is_usual && ${1:-} =~ ^(init|join|up|node)$ ]]; then
  existing=$state
  until [ -e "$existing" ]; do existing=$(dirname -- "$existing"); done
  if [[ $(findmnt --noheadings --raw --output TARGET,FSROOT --target "$existing") =~ ^/\ |/volumes/[0-9a-f]{64} ]]; then
    echo "lockstep: warning: the state in $state is lost with this container: mount a volume at $volume" >&2
  fi
fi

[[ ${0##*/} != lockstep && ${1:-} =~ ^(node|up)$ ]] || exec lockstep-program "$@"

# Docker restarts a container regardless of its exit status. A node that needs an administrator's help would exit
# and restart endlessly, so its container waits here instead.
is_blank=
[[ $1 != node || -z $is_usual || -e $kept || -e $state/identity ]] || is_blank=yes
lockstep-program "$@" <&0 &
trap 'kill "$!"; wait "$!"; exit "$?"' TERM INT
wait "$!"
status=$?
if [[ -n $is_blank && $status =~ ^[17]$ ]]; then
  echo "lockstep: this container waits until its node is set up; run the setup command with --no-start" >&2
  # The setup command holds a lock on the state directory until it exits.
  until [ -e "$state/identity" ] && flock --nonblock "$state" true; do
    sleep 1 &
    wait "$!"
  done
  exec "$0" "$@"
elif [[ -n $is_pod && $status = 4 ]]; then
  exec "$0" pod
elif [ "$status" = 7 ]; then
  echo "lockstep: this container waits until it is stopped; fix the problem above, then restart the container" >&2
  sleep infinity &
  wait "$!"
fi
exit "$status"
