#!/bin/sh
# The entry point of all services in a history: `service.sh ROLE HISTORY`. Each run adds a line to the journal, which is no part of the project's data.
role=$1
history=$2
trap 'exit 0' TERM

# As most programs do, it reads its settings once.
case $role in
front) config=$(sed -n 's/^# version //p' /etc/proxy/proxy.conf) ;;
*) config=$(cat /config/version 2>/dev/null) ;;
esac
run="$role release=${RELEASE:-} variable=${VARIABLE:-} config=$config"

append() {
  for store in /volume /bind /state; do
    [ ! -d $store ] || echo "$2" >>"$store/$1"
  done
}

case $role in
write)
  append records "$2"
  exit
  ;;
answer)
  [ -z "$QUERY_STRING" ] || append records "$QUERY_STRING"
  printf 'Content-Type: text/plain\r\n\r\n'
  cat /tmp/run
  exec grep -s '' /volume/records /bind/records /state/records
  ;;
esac

echo "$run" >>/journal/runs
case $role in
once)
  append records "$2"
  exit
  ;;
init)
  append init ran
  exit
  ;;
restore)
  for store in /volume /bind; do
    [ ! -d $store ] || echo restored >$store/records
  done
  exit
  ;;
app)
  echo "$run" >/tmp/run
  httpd -p 8000 -h /www
  ;;
front)
  # nginx exits if a plain name does not resolve. A restart policy would repeat that at a pace of its own, so the journal gets one line.
  if ! nginx -e stderr -c /etc/proxy/proxy.conf; then
    echo "front cannot resolve" >>/journal/runs
    sh -c 'until nginx -e /dev/null -c /etc/proxy/proxy.conf; do sleep 1; done' &
  fi
  ;;
esac

# The campaign finds a service that is ready by this command line. It waits without a child, which would have the same.
mkfifo /dev/idle
exec sh -c 'trap "exit 0" TERM; read -r _ <>/dev/idle' "$history" "$run"
