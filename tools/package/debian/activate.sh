if [ "$1" = configure ]; then
  # Before the switch, since a command may just be starting from the release that is current.
  delete_unused_releases
  trap 'echo "revoada: @VERSION@ is not installed yet. Remove the cause, then run: dpkg --configure revoada" >&2' EXIT
  mkdir -p -m 755 "$program/releases"
  release=$(mktemp -d "$program/releases/@VERSION@-XXXXXX")
  # Not every file system has hard links.
  if ! errors=$(cp -al "$program/package/." "$release" 2>/dev/null || cp -a --remove-destination "$program/package/." "$release" 2>&1); then
    rm -rf "$release"
    # A full disk fails each of a thousand files.
    printf '%s\n' "$errors" | sed -n 1p >&2
    exit 1
  fi
  chmod 755 "$release"
  # Once the link has changed, any restart runs the new release, so old members and settings that it cannot read must stop it here.
  if [ -z "${DPKG_ROOT:-}" ] && is_our_unit && ! "$release/revoada" service upgrade --check; then
    rm -rf "$release"
    exit 1
  fi
  # After a power cut, the link must not lead to half a release.
  sync -f "$release"
  ln -sfn "releases/${release##*/}" "$program/next"
  mv -T "$program/next" "$program/current"
  trap - EXIT
fi
