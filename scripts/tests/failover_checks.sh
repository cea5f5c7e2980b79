# shellcheck shell=bash
# Provides the checks that the tests of both failover recipes in docs/databases.md share. The calling script sets $root,
# and defines `reports N`, which prints the host's path to the directory of failover_application.sh on server N.
# N is 1 to 3. All servers have the host's clock.

# recipe LANGUAGE: prints the manual's code block in that language.
recipe() { sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{/^\`\`\`/!p}" "${root:?}/docs/databases.md" | grep ''; }

# install_application N: copies the application, and the host's sqlite3 with its libraries, to the server.
install_application() {
  local program own
  program=$(command -v sqlite3) own=$(reports "$1")
  install -d -m 777 "$own"
  install -m 666 /dev/null "$own/confirmed"
  ldd "$program" | grep -o '/[^ ]*' | xargs install -t "$own" "$program" "$root/scripts/tests/failover_application.sh"
}

# Prints "TIME N" for every confirmed transaction, the oldest first.
transactions() {
  local n
  for n in 1 2 3; do
    sed "s/\$/ $n/" "$(reports "$n")/confirmed"
  done | sort
}

# Prints "COUNT FIRST_TIME N" for each series of consecutive transactions on one server.
turns() { transactions | uniq --count --skip-fields 1; }

writer() { turns | awk 'END { print $3 }'; }

# is_in_turn NUMBER: succeeds if there have been exactly that many series, so no two applications have overlapped, and
# the last one has lasted long enough for several images.
is_in_turn() { turns | awk -v turn="$1" 'END { exit !(NR == turn && $1 >= 120) }'; }

# Describes the last move: the state of the database at the start, the transactions of the previous series that it
# lacked, and the time without transactions.
last_move() {
  transactions | awk '
    NR == 1 { integrity = $0 }
    NR == FNR { found[$1]; next }
    $2 != server {
      report = sprintf("integrity %s, %d transactions missing (%.1f s), no service for %.1f s",
        integrity, missing, missing ? (last - first) / 1e6 : 0, ($1 - last) / 1e6)
      server = $2; missing = 0
    }
    !($1 in found) && !missing++ { first = $1 }
    { last = $1 }
    END { print report }' "$(reports "$(writer)")/found" -
}

# rows DATABASE...: prints the rows of the intact databases, without locking them or creating files beside them.
rows() {
  local file
  for file in "$@"; do
    sqlite3 "file:$file?immutable=1" "SELECT time FROM orders WHERE (SELECT * FROM pragma_integrity_check) = 'ok'"
  done
}

# has_transactions FROM UNTIL DATABASE...: succeeds if each confirmed transaction of that period is in one of the files.
has_transactions() {
  transactions | awk -v from="$1" -v until="$2" '
    FILENAME != "-" { stored[$1]; next }
    $1 >= from && $1 <= until { expected++; present += $1 in stored }
    END { exit !(expected && present == expected) }' <(rows "${@:3}") -
}

now() { date +%s%6N; }
