# shellcheck shell=bash
# Sourced by the scripts that install. The systems of the test servers take minutes to make, and tests only read them, so all
# checkouts share them.

# cached NAME MAKER: links target/NAME to a directory that the function MAKER has filled, given its path.
# The directory is made again when the code of MAKER changes, or when it is 30 days old.
cached() (
  local cache=${XDG_CACHE_HOME:-${HOME:-$PWD/target}/.cache}/lockstep/systems made
  made=$cache/$1-$(declare -f "$2" | sha256sum | cut -c 1-12)
  mkdir -p -- "$cache" target
  exec 9>"$made.lock"
  flock 9
  if [ -z "$(find "$made/.complete" -mtime -30 2>/dev/null)" ]; then
    echo "making $made"
    rm -rf --one-file-system -- "$made"
    "$2" "$made" 9>&-
    touch "$made/.complete"
  fi
  rm -rf --one-file-system -- "target/$1"
  ln -s -- "$made" "target/$1"
)
