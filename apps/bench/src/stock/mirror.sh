#!/usr/bin/env bash
# mirror.sh DIRECTORY PACKAGE...: fills DIRECTORY/mirror with what apt on the guest needs to install these packages or files, with their recommendations.
set -euo pipefail

cache=$1
shift
mkdir -p "$cache"/{lists,mirror}/partial
apt=(apt-get -qq -o Acquire::Retries=3 -o Acquire::Languages=none -o APT::Sandbox::User=root -o APT::Install-Recommends=true -o Acquire::Check-Valid-Until=false
  -o "Dir::Etc::SourceList=$cache/sources.list" -o Dir::Etc::SourceParts=-
  -o Dir::Etc::Trusted=/usr/share/keyrings/debian-archive-keyring.gpg -o "Dir::State::Lists=$cache/lists"
  -o "Dir::State::status=$cache/root/var/lib/dpkg/status" -o "Dir::Cache=$cache/lists" -o "Dir::Cache::Archives=$cache/mirror")
"${apt[@]}" update
"${apt[@]}" install --download-only "$@"

cd "$cache/mirror"
for file in *.deb; do
  dpkg-deb --field "$file"
  printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' "$file" "$(stat -c %s "$file")" "$(sha256sum <"$file" | cut -d' ' -f1)"
done >Packages
