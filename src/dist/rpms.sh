#!/bin/sh
# Prints a warning if build.xml leaves out the RPMs. Usage: rpms.sh ALL, where ALL is the property dist.all.
case $1 in
  true | yes | on) command -v rpmbuild >/dev/null || echo "WARNING: this build has no RPMs, because rpmbuild is missing: apt install rpm" ;;
  *) echo "WARNING: this build has no RPMs and no files for arm64, because dist.all is $1" ;;
esac >&2
