#!/bin/sh
# The commands of restic that backups use, over plain files, for tests that must be fast or run without it.
# A file `capacity` in the repository limits the bytes of its data. As in restic, only a prune frees any, also those of a failed write.
fail() { echo "Fatal: $1" >&2; exit 1; }
verb=$1
shift
case $verb in
  version) exit ;;
  init)
    mkdir -p "$RESTIC_REPOSITORY" && cd "$RESTIC_REPOSITORY" && mkdir data index keys locks snapshots || exit
    printf '%s\n' "$RESTIC_PASSWORD" >keys/key
    echo "$PWD $$" >config
    exit ;;
esac
cd "$RESTIC_REPOSITORY" 2>/dev/null && [ -f config ] || fail "unable to open config file"
read -r password <keys/key
[ "$password" = "$RESTIC_PASSWORD" ] || fail "wrong password or no key found"

ids= tags= prunes=
while [ $# -gt 0 ]; do
  case $1 in
    --tag) tags=$tags${tags:+,}$2; shift ;;
    --host) shift ;;
    --stdin-filename=*) name=${1#*=} ;;
    --prune) prunes=yes ;;
    -* | /*) ;;
    *) ids="$ids${ids:+ }$1" ;;
  esac
  shift
done

prune() {
  set --
  for file in data/*; do [ -f "snapshots/${file#data/}" ] || set -- "$@" "$file"; done
  rm -f "$@"
}

case $verb in
  unlock) ;;
  backup)
    file=$(mktemp data/XXXXXXXXXX)
    # In the background, so that a signal ends this shell at once.
    exec 3<&0
    cat <&3 >"$file" 2>/dev/null &
    wait $! || fail "write $file failed"
    if [ -f capacity ] && read -r capacity <capacity && [ "$(cat data/* | wc -c)" -gt "$capacity" ]; then
      fail "unable to save snapshot: write $file: no space left on device"
    fi
    list= IFS=,
    set -f
    for tag in $tags; do list=$list${list:+,}\"$tag\"; done
    echo "{\"id\":\"${file#data/}\",\"paths\":[\"/$name\"],\"tags\":[$list]}" >"snapshots/${file#data/}" ;;
  snapshots)
    list=
    for file in snapshots/*; do [ -f "$file" ] && read -r line <"$file" && list=$list${list:+,}$line; done
    echo "[$list]" ;;
  dump) [ -f "snapshots/$ids" ] && exec cat "data/$ids"; fail "snapshot $ids not found" ;;
  forget)
    (cd snapshots && rm -f $ids)
    [ -z "$prunes" ] || prune ;;
  prune) prune ;;
  *) fail "unknown command $verb" ;;
esac
