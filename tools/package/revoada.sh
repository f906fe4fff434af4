#!/bin/sh
# The command of a package. Links are resolved once, so that a process stays with its release when a newer one is installed.
self=$(readlink -f -- "$0") || exit
release=${self%/*}

# glibc reads these only at startup. Without them, the daemon would set them and start again.
if [ "${1:-}" = up ] && [ -z "${MALLOC_ARENA_MAX+set}" ]; then
  export MALLOC_ARENA_MAX=1
  export MALLOC_MMAP_THRESHOLD_="${MALLOC_MMAP_THRESHOLD_:-3145728}"
  export MALLOC_TRIM_THRESHOLD_="${MALLOC_TRIM_THRESHOLD_:-8388608}"
fi
exec "$release/node" "$release/node_modules/@revoada/node/dist/main.js" "$@"
