#!/usr/bin/env bash
# Stops the processes of a command that runs under a lock, when the lease ends or when the program that holds the lock
# dies. It is a separate process, so it also works while that program is stopped or killed.
#
# The argument is the grace period after a lease, in hundredths of a second. Standard input has one order per line:
#   until TIME    the lease ends when /proc/uptime shows TIME hundredths of a second
#   watch PID     the command is the session PID; a line on standard output lets it start
#   signal NAME   send this signal to the process group of the command
#   linger TIME   the command has exited; its other processes may run for TIME hundredths of a second
# The exit status is 1 if the lease has ended, 2 if lingering processes had to be stopped, and otherwise 0.

# systemd sends its signals to all processes of a service. The command still needs its watchdog while it exits.
trap '' HUP INT TERM USR1 USR2

session='' until=0 linger=0 line='' now=0

read_clock() {
  read -r now _ </proc/uptime
  now=$((10#${now/./}))
}

# Sends a signal to every live process of the session. Fails if there is none.
signal_all() {
  local stat text fields status=1
  for stat in /proc/[0-9]*/stat; do
    text=''
    read -r -d '' text <"$stat"
    # The name of the program is in parentheses, and may contain any character.
    # shellcheck disable=SC2206 # the remaining fields are numbers and one letter
    fields=(${text##*) })
    if [ "${fields[3]:-}" = "$session" ] && [ "${fields[0]}" != Z ]; then
      kill -s "$1" "${text%% *}" && status=0
    fi
  done
  return "$status"
}

# stop DEADLINE: asks the processes to exit, and kills those that are left at the deadline.
stop() {
  [ -n "$session" ] && signal_all TERM || return 0
  signal_all CONT
  while read_clock && ((now < $1)) && signal_all 0; do
    sleep 0.05
  done
  while signal_all KILL; do
    sleep 0.01
  done
}

while :; do
  IFS= read -r -t 0.25 part
  status=$?
  line+=$part
  read_clock
  if ((until > 0 && now >= until)); then
    stop $((until + $1))
    exit 1
  fi
  if ((status == 0)); then
    case $line in
      until\ *) until=${line#* } ;;
      watch\ *) session=${line#* } && echo start ;;
      linger\ *) linger=$((now + ${line#* })) ;;
      signal\ *) kill -s "${line#* }" -- "-$session" ;;
    esac
    line=''
  elif ((status <= 128)); then
    stop $((now + 100))
    exit 0
  fi
  if ((linger > 0)); then
    # A process can start a child and exit during the first search.
    signal_all 0 || signal_all 0 || exit 0
    if ((now >= linger)); then
      stop $((now + 100))
      exit 2
    fi
  fi
done
