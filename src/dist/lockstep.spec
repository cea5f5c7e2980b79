# Packages the archive for Fedora, RHEL and openSUSE. build.xml defines the macros archive and program_version.
%global __os_install_post %{nil}
%global _build_id_links none
%global debug_package %{nil}

Name: lockstep
Version: %{program_version}
Release: 1
Summary: A folder that is the same on every server
License: Apache-2.0
AutoReqProv: no
Requires: /bin/bash /usr/bin/setsid /usr/sbin/useradd libstdc++.so.6()(64bit)
%ifarch aarch64
Requires: java-25-openjdk-headless
%endif

%description
Each server keeps the folder on its own disk. A change on one server is
committed by a majority of the servers (Raft) and then written to all of them.

%install
home=%{buildroot}/usr/lib/lockstep
mkdir -p "$home" %{buildroot}/usr/bin %{buildroot}/usr/share/doc/lockstep
tar -xzf "%{archive}" -C "$home" --strip-components=1
ln -s ../lib/lockstep/lockstep %{buildroot}/usr/bin/lockstep
install -D -m 644 -t %{buildroot}/usr/lib/systemd/system "$home"/share/*.service
install -D -m 644 "$home/share/lockstep.bash" %{buildroot}/usr/share/bash-completion/completions/lockstep
install -D -m 644 "$home/share/lockstep.zsh" %{buildroot}/usr/share/zsh/site-functions/_lockstep
install -D -m 644 "$home/share/lockstep.fish" %{buildroot}/usr/share/fish/vendor_completions.d/lockstep.fish
install -D -m 644 -t %{buildroot}/usr/share/man/man1 "$home"/share/man/man1/*
gzip --best --no-name %{buildroot}/usr/share/man/man1/*
cp "$home/LICENSE" "$home/LIBRARIES.md" "$home/NOTICES.txt" %{buildroot}/usr/share/doc/lockstep
mv "$home"/share/*.md "$home/share/docs" "$home/share/deploy" "$home/share/monitoring" %{buildroot}/usr/share/doc/lockstep
rm -r "$home/share"

%pre
# The group may exist without the user, because userdel keeps a group that has other members.
getent group lockstep >/dev/null || groupadd --system lockstep
getent passwd lockstep >/dev/null || useradd --system --gid lockstep --no-create-home --home-dir /nonexistent --shell /sbin/nologin lockstep
getent group lockstep-mirror >/dev/null || groupadd --system lockstep-mirror
getent passwd lockstep-mirror >/dev/null || useradd --system --gid lockstep-mirror --no-create-home --home-dir /nonexistent --shell /sbin/nologin lockstep-mirror

# This script restarts an upgraded node after the old files were removed. A new node is started by `lockstep init`
# or `lockstep join` instead.
%posttrans
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  systemctl try-restart lockstep.service 'lockstep-mirror@*.service' lockstep-hooks.service lockstep-volumes.service || true
fi

%preun
if [ "$1" -eq 0 ] && [ -d /run/systemd/system ]; then
  systemctl stop 'lockstep-mirror@*.service' || true
  systemctl disable lockstep-mirror@.service || true
  systemctl disable --now lockstep-volumes.service lockstep-hooks.service lockstep.service || true
fi

%files
/usr/bin/lockstep
/usr/lib/lockstep
/usr/lib/systemd/system/lockstep.service
/usr/lib/systemd/system/lockstep-hooks.service
/usr/lib/systemd/system/lockstep-mirror@.service
/usr/lib/systemd/system/lockstep-volumes.service
/usr/share/bash-completion/completions/lockstep
/usr/share/zsh/site-functions/_lockstep
/usr/share/fish/vendor_completions.d/lockstep.fish
/usr/share/man/man1/lockstep*.1.gz
%doc /usr/share/doc/lockstep
