#!/bin/bash
# The first process of a container and, under the name lockstep, every command in it. The program is lockstep-program.
folder=${LOCKSTEP_FOLDER:-/srv/shared}
volume=$(dirname -- "$folder")
state=${LOCKSTEP_STATE:-$volume/.lockstep/$(basename -- "$folder")}
kept=$volume/.lockstep/lockstep.toml

# In a pod of the Helm chart, the container of `lockstep volumes kubernetes` writes the secret, the addresses of the other pods,
# and on one machine of a new cluster the file "found". The addresses change, so `up` reads them again each minute.
is_pod=
if [[ ${0##*/} != lockstep && ${1:-} = pod ]]; then
  is_pod=yes
  handed=$volume/.lockstep/kubernetes
  trap 'exit 143' TERM INT
  [ -s "$handed/with" ] || echo "lockstep: waiting for the container \"volumes\" of this pod; its log says why" >&2
  # An administrator creates "hold" for commands that need a stopped node.
  [ ! -e "$handed/hold" ] || echo "lockstep: the node does not start until $handed/hold is deleted" >&2
  until [[ -s $handed/with && ! -e $handed/hold ]]; do
    sleep 1 &
    wait "$!"
  done
  [[ ${LOCKSTEP_LISTEN:-} != [!\[]*:*:* ]] || LOCKSTEP_LISTEN="[${LOCKSTEP_LISTEN%:*}]:${LOCKSTEP_LISTEN##*:}"
  set -- --owners numbers --secret-file "$handed/secret"
  [ ! -e "$handed/found" ] || lockstep init --no-start "$@" || exit
  set -- up "$@" --with "$(<"$handed/with")" --join-only --timeout 60
fi

# The settings are kept on the volume, unless the container has its own. A node that an older image has set up has none.
own=${XDG_CONFIG_HOME:-${HOME:-}/.config}/lockstep
[ "$EUID" -ne 0 ] || own=/etc/lockstep
is_usual=
if [[ -z ${LOCKSTEP_CONFIG:-} && ! -e $own ]]; then
  if [[ -e $kept || (-w $volume && ${1:-} =~ ^(init|join|up)$) ]]; then
    export LOCKSTEP_CONFIG=$kept
  fi
  [[ ! -w $volume || " $*" =~ \ --(config|folder|state) ]] || is_usual=yes
fi

# Neither the container's own file system nor an anonymous volume is there for the next container.
if [[ -n $is_usual && ${1:-} =~ ^(init|join|up|node)$ ]]; then
  existing=$state
  until [ -e "$existing" ]; do existing=$(dirname -- "$existing"); done
  if [[ $(findmnt --noheadings --raw --output TARGET,FSROOT --target "$existing") =~ ^/\ |/volumes/[0-9a-f]{64} ]]; then
    echo "lockstep: warning: the state in $state is lost with this container: mount a volume at $volume" >&2
  fi
fi

[[ ${0##*/} != lockstep && ${1:-} =~ ^(node|up)$ ]] || exec lockstep-program "$@"

# Docker starts a container again whatever its exit status was. A node that cannot run until somebody has done something
# would end again and again, so its container waits here.
is_blank=
[[ $1 != node || -z $is_usual || -e $kept || -e $state/identity ]] || is_blank=yes
lockstep-program "$@" <&0 &
trap 'kill "$!"; wait "$!"; exit "$?"' TERM INT
wait "$!"
status=$?
if [[ -n $is_blank && $status =~ ^[17]$ ]]; then
  echo "lockstep: this container waits until its node is set up; give that command --no-start" >&2
  # That command locks the state until it ends.
  until [ -e "$state/identity" ] && flock --nonblock "$state" true; do
    sleep 1 &
    wait "$!"
  done
  exec "$0" "$@"
elif [[ -n $is_pod && $status = 4 ]]; then
  exec "$0" pod
elif [ "$status" = 7 ]; then
  echo "lockstep: this container waits until it is stopped; once this is mended, start it again" >&2
  sleep infinity &
  wait "$!"
fi
exit "$status"
