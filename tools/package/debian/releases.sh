# dpkg replaces files in place, but a daemon or a supervisor may run for months and load code at any time. So nothing runs from dpkg's files.
# Each installation links them into a directory of its own, which stays for as long as a process uses it.
program=${DPKG_ROOT:-}/usr/lib/revoada

delete_unused_releases() {
  for release in "$program"/releases/*; do
    [ -d "$release" ] || continue
    release=$(readlink -f "$release")
    [ "$release" != "$(readlink -f "$program/current")" ] || continue
    # Processes end while find reads them, which makes it fail.
    [ -n "$(find /proc/[0-9]*/exe -lname "$release/*" 2>/dev/null || true)" ] || rm -rf "$release"
  done
}
