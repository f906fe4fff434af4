#!/usr/bin/env bash
# arm64.sh [DEB]: the arm64 package forms a node and runs a process, under qemu-user. Builds the package if none is given.
# Needs Linux 6.7, and qemu-user, libatomic1-arm64-cross and libstdc++6-arm64-cross of Debian. The emulator is registered only in a user namespace.
set -euo pipefail

libraries=/usr/aarch64-linux-gnu

if [ "${1:-}" != --inside ]; then
  if ! command -v qemu-aarch64 >/dev/null || [ ! -e $libraries/lib/libstdc++.so.6 ] || [ ! -e $libraries/lib/libatomic.so.1 ]; then
    echo "run: apt install --no-install-recommends qemu-user libatomic1-arm64-cross libstdc++6-arm64-cross" >&2
    exit 1
  fi
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  dpkg --extract "${1:-$(node "$(dirname "$0")/main.ts" --quick --arch arm64 --output "$work")}" "$work"
  # The processes of the namespace end with its first.
  unshare --map-root-user --mount-proc --net --pid --kill-child bash "$0" --inside "$work"
  exit
fi

cd "$2"
ip link set lo up
# The daemon gives its children no variables, so QEMU_LD_PREFIX would not reach the supervisor.
printf '#!/bin/sh\nexec %s -L %s "$@"\n' "$(command -v qemu-aarch64)" $libraries >emulator
chmod +x emulator
mkdir binfmt
mount -t binfmt_misc binfmt binfmt
# The field e_machine of an ELF header.
echo ":arm64:M:18:\xb7\x00::$PWD/emulator:" >binfmt/register

program=$PWD/usr/lib/revoada/package
export REVOADA_DATA_DIR=$PWD/data
trap '[ $? = 0 ] || tail -n 30 daemon.log >&2' EXIT

# Repeats a command until its output has a pattern.
await() {
  local pattern=$1 deadline=$((SECONDS + 240))
  shift
  until "$@" >output 2>&1 && grep -qE "$pattern" output; do
    [ $SECONDS -lt $deadline ] || { cat output && echo "FAILED: no \"$pattern\" from $*" && exit 1; } >&2
    sleep 2
  done
  cat output
}

await '^arm64$' "$program/node" --print process.arch
"$program/revoada" up --bootstrap --topology solo --strategy solo --processes own-user --face 'kubernetes?listen=127.0.0.1:6443' 2>daemon.log &
daemon=$!
await '"serving a face"' grep 'serving a face' daemon.log
await '^condition +healthy' "$program/revoada" status

cat >pod.yaml <<END
apiVersion: v1
kind: Pod
metadata: { name: hello }
spec:
  restartPolicy: Never
  containers:
    - { name: main, command: [$program/node, --print, '"hello from " + process.arch'] }
END
"$program/revoada" apply -f pod.yaml
await '^hello from arm64$' "$program/revoada" logs hello
kill $daemon
wait $daemon
echo "ok: the arm64 package formed a node and ran a process"
