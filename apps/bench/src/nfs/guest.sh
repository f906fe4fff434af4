#!/usr/bin/env bash
# guest.sh COMMAND...: runs a command as root under Debian's kernel in QEMU, and exits as it does.
# The guest sees this machine's files, keeps its own changes in memory, and has no network card.
set -euo pipefail

kernel=${XDG_CACHE_HOME:-${HOME:?}/.cache}/revoada-guest
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

if [ ! -e "$kernel/ready" ]; then
  (cd "$work" && apt-get -qq download "$(apt-cache depends linux-image-amd64 | awk '/Depends/ { print $2 }')")
  rm -rf "$kernel" && mkdir -p "$kernel"
  dpkg -x "$work"/*.deb "$kernel"
  depmod -b "$kernel" "$(ls "$kernel/lib/modules")"
  touch "$kernel/ready"
fi
release=$(ls "$kernel/lib/modules")

mkdir -p "$work"/initrd/{host,changes,merged}
cp "$(command -v busybox)" "$work/initrd"
modules=$(modprobe -d "$kernel" -S "$release" -a --show-depends virtio_pci 9pnet_virtio 9p overlay | awk '$1 == "insmod" && !seen[$2]++ { print $2 }')
xargs cp -t "$work/initrd" <<<"$modules"

cat >"$work/initrd/init" <<END
#!/busybox sh
for module in $(xargs basename -a <<<"$modules" | xargs); do /busybox insmod /\$module; done
/busybox mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 host /host
/busybox mount -t tmpfs changes /changes
/busybox mkdir /changes/upper /changes/work
/busybox mount -t overlay -o lowerdir=/host,upperdir=/changes/upper,workdir=/changes/work root /merged
/busybox mount -t proc proc /merged/proc
/busybox mount -t sysfs sys /merged/sys
/busybox mount -t cgroup2 cgroup /merged/sys/fs/cgroup
/busybox mount -t devtmpfs dev /merged/dev
/busybox mount -t tmpfs -o mode=755 run /merged/run
exec /busybox switch_root /merged /bin/bash "$work/main"
END
chmod +x "$work/initrd/init"
cat >"$work/main" <<END
export PATH=${PATH@Q} HOME=/root TMPDIR=/scratch
mkdir -p /dev/pts /dev/shm /lib/modules /scratch
mount -t tmpfs scratch /scratch
ln -s /proc/self/fd /dev/fd
mount -t devpts pts /dev/pts
mount --bind ${kernel@Q}/lib/modules /lib/modules
ip link set lo up
cd ${PWD@Q} && ${*@Q}
printf %s \$? >/dev/ttyS1
busybox poweroff -nf
END
(cd "$work/initrd" && find . | busybox cpio -o -H newc 2>/dev/null) >"$work/initrd.cpio"

timeout --foreground 1200 qemu-system-x86_64 -accel tcg -cpu Nehalem -m 2048 -nodefaults -display none -no-reboot \
  -serial stdio -serial "file:$work/status" -kernel "$kernel/boot/vmlinuz-$release" -initrd "$work/initrd.cpio" \
  -append "console=ttyS0 loglevel=1 panic=-1 mitigations=off norandmaps cryptomgr.notests" \
  -virtfs local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap </dev/null
status=$(cat "$work/status")
exit "${status:-1}"
