unit=${DPKG_ROOT:-}/etc/systemd/system/revoada.service

# The administrator's policy for services: invoke-rc.d(8). 104 also allows the action.
is_allowed() {
  [ ! -x /usr/sbin/policy-rc.d ] || /usr/sbin/policy-rc.d revoada.service "$1" || [ $? = 104 ]
}

# A unit that starts another installation is not ours to stop or delete.
is_our_unit() {
  grep -qs '^ExecStart=/usr/bin/revoada ' "$unit"
}

# Stops the node and its programs. The data directory stays, with its volumes.
stop_node() {
  [ -z "${DPKG_ROOT:-}" ] && is_our_unit || return 0
  if [ -d /run/systemd/system ] && ! ischroot && is_allowed stop; then
    # Settings that cannot be read must not keep the package from being removed.
    /usr/lib/revoada/current/revoada service remove || {
      systemctl disable --now revoada.service || true
      echo "revoada: the node's programs may run until the next boot" >&2
    }
  else
    systemctl disable revoada.service || true
  fi
}
