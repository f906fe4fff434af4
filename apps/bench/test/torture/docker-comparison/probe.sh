#!/bin/sh
# Writes what a container sees at its start to /tmp/report, then answers with its role on ports 80 to 82.
# At /cgi-bin/who it answers with the client's address.
note() { echo "$ROLE $1" >>/shared/order; }
trap 'note "got TERM"; exit' TERM
trap 'note "got USR1"; exit' USR1
note starts
{
  for word in "$@"; do echo "argument [$word]"; done
  # Every pod is told where the API is, and a singleton gets a fencing token.
  env | grep -vE '^(HOSTNAME=|KUBERNETES_|REVOADA_FENCING_TOKEN=)' | sort
  echo "user $(id -u):$(id -g) groups $(id -G | xargs -n 1 | sort -un | xargs) umask $(umask)"
  grep -E '^(CapBnd|NoNewPrivs|Seccomp):' /proc/self/status
  cat /proc/sys/net/ipv4/ping_group_range
  [ "$ROLE" = app ] && echo "host $(hostname) files $(ulimit -Sn) $(ulimit -Hn)"
  find /srv /shared /state /var/run/secrets 2>/dev/null | sort | xargs stat -c '%N %u:%g %a'
  for name in $NAMES; do echo "$name is $(wget -qO- "http://$name:82" 2>/dev/null || echo unknown)"; done
} >/tmp/report 2>&1
echo "$ROLE" >/tmp/index.html
mkdir -p /tmp/cgi-bin
printf '#!/bin/sh\necho; echo $REMOTE_ADDR\n' >/tmp/cgi-bin/who
chmod +x /tmp/cgi-bin/who
sleep "${DELAY:-0}"
for port in 80 81 82; do httpd -p $port -h /tmp; done
note "is up"
touch /tmp/up
sleep 100000 &
wait
