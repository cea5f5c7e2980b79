#!/bin/bash
# An application that keeps a SQLite database in WAL mode open, and commits about ten transactions per second.
#
#   failover_application.sh DATABASE DIRECTORY
#
# DIRECTORY is outside the folder, and is prepared by failover_checks.sh. The application reports there.
# `found` has the result of an integrity check and all rows at the last start. `confirmed` has a line for each committed
# row. A row is the time of its transaction in microseconds. `finished` is created after a clean exit.
set -eu
own=$2

# After SIGTERM, the application commits 20 more transactions, like a server that finishes its requests.
remaining=-1
trap 'remaining=20' TERM
coproc sqlite {
  trap '' TERM
  exec "$own"/ld-linux* --library-path "$own" "$own/sqlite3" -bail "$1"
}

query() {
  local line
  echo "$1 SELECT 'end';" >&"${sqlite[1]}"
  while read -r line <&"${sqlite[0]}"; do
    [ "$line" != end ] || return 0
    echo "$line"
  done
  return 1
}

query 'PRAGMA busy_timeout = 5000; PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS orders (time);' >/dev/null
query 'PRAGMA integrity_check; SELECT time FROM orders;' >"$own/found"
while ((remaining-- != 0)); do
  now=${EPOCHREALTIME/./}
  query "INSERT INTO orders VALUES ($now);"
  echo "$now" >>"$own/confirmed"
  sleep 0.1 || true
done
echo .quit >&"${sqlite[1]}"
wait
touch "$own/finished"
