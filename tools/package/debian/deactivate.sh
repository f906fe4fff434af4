if [ "$1" = remove ] || [ "$1" = purge ]; then
  rm -f "$program/current" "$program/next"
  delete_unused_releases
  [ "$1" != purge ] || rm -rf "$program/releases" "${DPKG_ROOT:-}/var/cache/revoada" "${DPKG_ROOT:-}/var/cache/private/revoada"
  rmdir "$program/releases" "$program" 2>/dev/null || true
fi
