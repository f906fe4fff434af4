/** The script in an export that gives its data to Docker. It needs no Revoada. */
import { shellWord } from "@revoada/utils";
import { volumeKindOf } from "../../cluster/project-record.ts";
import type { ExportManifest } from "../../data/import/export-manifest.ts";

export const restoreScriptName = "to-docker.sh";

const introduction = `#!/bin/sh
# Puts the data of this export into Docker's volumes and into the project's directory. Run it as root in that directory, on
# Docker's machine. Its arguments go to docker compose, such as -f FILE. What it replaces stays beside, as NAME.before-TIME.
set -eu`;

const work = String.raw`here=$(cd "$(dirname "$0")" && pwd -P)
suffix=before-$(date +%Y%m%d-%H%M%S)
compose="docker compose"
$compose version >/dev/null 2>&1 || compose=docker-compose
of_project=label=com.docker.compose.project=$project
skipped=
attributes=
! tar --version 2>/dev/null | grep -q GNU || attributes=yes

fail() { echo "error: $1" >&2; exit 1; }
skip() { skipped=yes; echo "$1: not restored, because $2. Its data is in $here/$3" >&2; }

# Takes a path of the export, its entry if that is an archive, and the place to put it.
put() {
  mkdir -p "$(dirname "$3")"
  target=$(readlink -f "$3")
  case $here/ in "$target"/*) fail "move this export out of $target" ;; esac
  rm -rf "$target.restoring"
  mkdir -m 700 "$target.restoring"
  new=$2
  if [ -z "$2" ]; then cp -a "$here/$1" "$target.restoring/new"; new=new
  elif [ -n "$attributes" ]; then tar --numeric-owner --xattrs --xattrs-include='*' -xpf "$here/$1" -C "$target.restoring"
  elif grep -qa ' SCHILY[.]xattr[.]' "$here/$1"; then fail "$1 has extended attributes, which only GNU tar keeps"
  else tar --numeric-owner -xpf "$here/$1" -C "$target.restoring"; fi
  if [ -e "$target" ]; then rmdir "$target" 2>/dev/null || { mv "$target" "$target.$suffix"; echo "kept $target.$suffix"; }; fi
  mv "$target.restoring/$new" "$target"
  rmdir "$target.restoring"
  echo "restored $target"
}

put_into_volume() {
  if [ "$(docker volume inspect -f '{{.Driver}} {{len .Options}}' "$4")" != "local 0" ]
  then skip "$1" "Docker's volume $4 has a driver or options" "$2"
  else put "$2" "$3" "$(docker volume inspect -f '{{.Mountpoint}}' "$4")"; fi
}

name_of() {
  printf '%s\n' "$config" | tr -d '"' | awk -v key="  $1:" '
    /^[^ ]/ { section = $0 } /^  [^ ]/ { volume = $0 }
    section == "volumes:" && volume == key && /^    name: / { print $2 }'
}

# Each of these takes the volume, its path in the export, and its entry if that is an archive.
prepare_volumes() {
  name=$(name_of "$1")
  [ -n "$name" ] || return 0
  [ -z "$(docker ps -q --filter "volume=$name")" ] || fail "a container uses the volume $name. Stop it first"
  docker volume inspect "$name" >/dev/null 2>&1 ||
    docker volume create --label "com.docker.compose.project=$project" --label "com.docker.compose.volume=$1" "$name" >/dev/null
}
prepare_anonymous() { :; }
prepare_binds() { :; }

restore_volumes() {
  name=$(name_of "$1")
  if [ -n "$name" ]; then put_into_volume "$@" "$name"; else skip "$1" "no service mounts it" "$2"; fi
}

restore_anonymous() {
  service=$(echo "$1" | cut -d/ -f1)
  container=$(docker ps -aq --filter "$of_project" --filter "label=com.docker.compose.service=$service" \
    --filter label=com.docker.compose.oneoff=False | head -n 1)
  name=$([ -z "$container" ] || docker inspect -f '{{range .Mounts}}{{println .Name .Destination}}{{end}}' "$container" |
    while read -r name path; do [ "$service$path" != "$1" ] || echo "$name"; done | grep -Ex '[0-9a-f]{64}' || true)
  if [ -n "$name" ]; then put_into_volume "$@" "$name"; else skip "$1" "no container has this anonymous volume" "$2"; fi
}

restore_binds() {
  # readlink needs the parents, which Docker makes only at the first start.
  mkdir -p "$(dirname "$1")"
  case $directory/ in
    "$(readlink -f "$1")"/*) skip "$1" "it holds the project itself" "$2" ;;
    *) put "$2" "$3" "$1" ;;
  esac
}

[ -f "$here/export.json" ] || fail "this export is not complete"
[ "$(id -u)" = 0 ] || fail "only root can keep the owners of the files"
case $(docker info -f '{{.Name}} {{.SecurityOptions}}') in
  *name=rootless* | *name=userns*) fail "Docker runs in a user namespace, where the files need other owners" ;;
  "$(uname -n) "*) ;;
  *) fail "this needs a Docker that runs on this machine" ;;
esac
config=$($compose --profile '*' "$@" config)
printf '%s\n' "$config" | tr -d '"' | grep -qx "name: $project" ||
  fail "this is not the directory of the project $project. If it is, give -p $project to this script and to docker compose"
[ -z "$(docker ps -q --filter "$of_project")" ] || fail "the app runs. First run: $compose $* stop"

each prepare
$compose "$@" create
first=$(docker ps -aq --filter "$of_project" | head -n 1)
cd "$(docker inspect -f '{{index .Config.Labels "com.docker.compose.project.working_dir"}}' "$first")"
directory=$(pwd -P)
trap 'echo "error: only a part of the data is restored. Run this again before you start the app" >&2' EXIT
each restore
trap - EXIT
sync
[ -z "$skipped" ] || echo "Check whether the app needs the volumes that were not restored."
echo "Start the app with:" $compose "$@" up -d
`;

export function restoreScriptOf({ project, volumes }: ExportManifest): string {
  const calls = volumes.map(
    ({ volume, path, entry = "" }) =>
      `  "$1"_${volumeKindOf(volume)} ${[volume, path, entry].map(shellWord).join(" ")}\n`,
  );
  return `${introduction}\nproject=${shellWord(project)}\n\neach() {\n${calls.join("") || "  :\n"}}\n\n${work}`;
}
