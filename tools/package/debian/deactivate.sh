# dpkg skips prerm for a package that is only unpacked, as after an interrupted upgrade.
if [ "$1" = remove ] && { systemctl --quiet is-enabled revoada.service || systemctl --quiet is-active revoada.service; } >/dev/null 2>&1; then
  stop_node
fi

if [ "$1" = remove ] || [ "$1" = purge ]; then
  rm -f "$program/current" "$program/next"
  delete_unused_releases
  # Such as a node that was started by hand, or that policy-rc.d has kept from being stopped.
  pids=$(find /proc/[0-9]*/exe -lname "$(readlink -f "$program")/releases/*" 2>/dev/null | cut -d/ -f3 | paste -sd ' ')
  [ -z "$pids" ] || echo "revoada: a node or the supervisor of its programs still runs; to stop them: kill $pids" >&2
  [ "$1" != purge ] || rm -rf "$program/releases" "${DPKG_ROOT:-}/var/cache/revoada" "${DPKG_ROOT:-}/var/cache/private/revoada"
  rmdir "$program/releases" "$program" 2>/dev/null || true
fi
