#!/usr/bin/env bash
# Runs the Debian package's commands and node on an emulated processor that has neither AVX nor SSE 4, like the generic
# models of virtual machines. Code for the processor of the build machine would die there with SIGILL.
#
#   scripts/tests/older_processor.sh DIRECTORY     uses the package that was built in this copy of the checkout
#
# The script needs qemu-x86_64, and listens on $TEST_PORT and the next port.
set -eu
port=${TEST_PORT:-8001}
work=$(mktemp -d)
node=
trap '[ -z "$node" ] || { kill "$node" && wait "$node"; } || true; rm -rf -- "$work"' EXIT
trap 'exit 143' INT TERM
ulimit -c 0

dpkg-deb --extract "$1"/target/lockstep_*_amd64.deb "$work/package"
cd -- "$work"
home=$work/package/usr/lib/lockstep
mv "$home/runtime/bin/java" "$home/runtime/bin/emulated"
cat >"$home/runtime/bin/java" <<END
#!/bin/sh
exec qemu-x86_64 -cpu qemu64 "$home/runtime/bin/emulated" "\$@"
END
chmod +x "$home/runtime/bin/java"

# With AOTMode=on, the JVM fails instead of running without its cache. The other options make it use any machine code
# that the cache contains.
export LOCKSTEP_JAVA_OPTS='-XX:AOTMode=on -XX:+UnlockDiagnosticVMOptions -XX:+AOTAdapterCaching -XX:+AOTStubCaching'
export LOCKSTEP_CONFIG=$work/lockstep.toml LOCKSTEP_LISTEN=127.0.0.1:$port LOCKSTEP_HTTP=127.0.0.1:$((port + 1))

"$home/lockstep" --version
"$home/lockstep" init --folder shared &
node=$!
until curl --silent --fail --noproxy '*' --output /dev/null "http://$LOCKSTEP_HTTP/readyz"; do
  kill -0 "$node"
  sleep 1
done
head -c 2M /dev/urandom >shared/file
"$home/lockstep" sync --timeout 3m
"$home/lockstep" cat shared/file | cmp - shared/file
echo "the commands and the node run on the older processor"
