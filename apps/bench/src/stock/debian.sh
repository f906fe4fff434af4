#!/usr/bin/env bash
# debian.sh DIRECTORY SUITE: makes the disk of a Debian server that has nothing which a node needs, unless DIRECTORY has it already.
set -euo pipefail

cd "$1"
packages=(apparmor dbus e2fsprogs libpam-systemd linux-image-amd64 openssh-server systemd-sysv systemd-timesyncd)

if [ "$(cat installed 2>/dev/null)" != "${packages[*]}" ]; then
  rm -rf root base.img
  # In a mount namespace, so that an interruption leaves nothing mounted below a directory that the next run deletes.
  # A mirror's copy of the testing suite may be older than the week for which its index is valid. Its signature is still checked.
  # systemd-resolved comes last, since it takes over resolv.conf.
  unshare --mount mmdebstrap --quiet --variant=important --keyring=/usr/share/keyrings/debian-archive-keyring.gpg \
    --aptopt='Acquire::Check-Valid-Until "false"' \
    --include="${packages[*]}" --customize-hook='chroot "$1" apt-get -qq install --no-install-recommends systemd-resolved' "$2" root
  cp root/etc/apt/sources.list sources.list
  echo "${packages[*]}" >installed
fi
[ ! -e base.img ] || exit 0

echo stock >root/etc/hostname
printf '127.0.0.1 localhost\n127.0.1.1 stock\n' >root/etc/hosts
echo '/dev/vda / ext4 errors=remount-ro 0 1' >root/etc/fstab
ln -sf ../run/systemd/resolve/stub-resolv.conf root/etc/resolv.conf
cat >root/etc/systemd/network/lan.network <<'NETWORK'
[Match]
Type=ether
Kind=!*

[Network]
Address=192.0.2.11/24
Gateway=192.0.2.1
DNS=192.0.2.1
NTP=192.0.2.1
NETWORK
systemctl --quiet --root root enable systemd-networkd
# They would take the lock of apt at a random time.
systemctl --quiet --root root mask apt-daily.timer apt-daily-upgrade.timer
# The workstation serves what mirror.sh has fetched.
echo 'deb [trusted=yes] http://192.0.2.1/ ./' >root/etc/apt/sources.list
[ -e key ] || ssh-keygen -q -t ed25519 -N '' -C stock -f key
install -D -m 600 key.pub root/root/.ssh/authorized_keys

rm -f base.new
mke2fs -q -t ext4 -d root base.new 12G
mv base.new base.img
