# shellcheck shell=bash
# The install scripts source this file. The root file systems of the test servers take minutes to build, and tests only
# read them, so all checkouts share them through a cache.

# cached NAME MAKER: links target/NAME to a cached directory. The function MAKER is called with the directory's path to
# fill it. The directory is rebuilt when the code of MAKER changes, or when it is 30 days old.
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
