/** The images of a home's apps: a small web app that speaks the protocol of a `Visitor`, and PostgreSQL. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { ImageRecipe } from "@revoada/harness/machines";
import { copy, copyLibraries, postgres, publishImage, traefik } from "../apps/images.ts";
import { postgresDirectory } from "../chaos/host.ts";

/** It is in each line that the web app logs. */
export const logMarker = "private-output";

/** It takes 30 MB while it starts. */
const webStart = `
  echo "${logMarker}: version $VERSION starts"
  if [ -n "$UNKNOWN_SETTING" ]; then
    echo "${logMarker}: unknown setting" | tee /dev/termination-log >&2
    exit 1
  fi
  head -c 30000000 /dev/zero | tail -c 30000000 >/dev/null
  mkdir -p /data/records
  if [ -n "$PGHOST" ]; then
    for attempt in $(seq 20); do psql -qc 'create table if not exists records (number int)' && break; sleep 2; done
  fi
  trap exit TERM
  httpd -f -p "\${LISTEN:-8080}" -h /www &
  echo $! >/tmp/server.pid
  wait $!`;

/** A record is a row if the app has a database, and otherwise a file of the size of a small upload. */
const recordsPage = `
  fail() {
    echo "${logMarker}: a request failed" >&2
    printf 'Status: 500 Internal Server Error\\r\\n\\r\\n'
    exit
  }
  if [ "$REQUEST_METHOD" = POST ]; then
    number=$(head -c "$CONTENT_LENGTH" | tr -cd 0-9)
    if [ -n "$PGHOST" ]; then
      psql -qc "insert into records values ($number)" || fail
    else
      dd if=/dev/urandom of=/data/upload bs=16k count=1 conv=fsync 2>/dev/null || fail
      mv /data/upload /data/records/$number && sync /data/records || fail
    fi
    answer="stored $number"
  else
    if [ -n "$PGHOST" ]; then
      numbers=$(psql -Atc 'select number from records') || fail
    else
      numbers=$(ls /data/records) || fail
    fi
    answer='{"version": "'$VERSION$EDITION'", "records": ['$(echo $numbers | tr ' ' ,)']}'
  fi
  printf 'Content-Type: text/plain\\r\\n\\r\\n%s\\n' "$answer"`;

const frontPage = `
  case "$FRONT" in
    302) printf 'Status: 302 Found\\r\\nLocation: /login\\r\\n\\r\\n' ;;
    401) printf 'Status: 401 Unauthorized\\r\\nWWW-Authenticate: Basic realm="home"\\r\\n\\r\\n' ;;
    404) printf 'Status: 404 Not Found\\r\\nContent-Type: application/json\\r\\n\\r\\n{"detail": "Not Found"}\\n' ;;
    *) exec /www/cgi-bin/records ;;
  esac`;

function addScript(root: string, name: string, script: string): void {
  mkdirSync(dirname(join(root, name)), { recursive: true });
  writeFileSync(join(root, name), `#!/bin/sh -e${script}\n`, { mode: 0o755 });
}

/** The web app. Its versions differ only in the version that they answer, to which they append the variable `EDITION`. */
export function web(version: number): ImageRecipe {
  const client = join(postgresDirectory ?? "", "psql");
  return {
    name: `home/web:${version}`,
    config: { Cmd: ["/start"], Env: ["PATH=/usr/bin:/bin", "PGCONNECT_TIMEOUT=3", `VERSION=${version}`] },
    populate: (root) => {
      copy(root, client, "/usr/bin/psql");
      copyLibraries(root, client);
      addScript(root, "start", webStart);
      addScript(root, "www/cgi-bin/records", recordsPage);
      addScript(root, "www/cgi-bin/index.cgi", frontPage);
    },
  };
}

/** Fills `directory` for the registry, and returns it. */
export function buildHomeImages(directory: string, traefikImage: string): string {
  for (const recipe of [web(1), postgres, traefik(traefikImage)]) publishImage(directory, recipe);
  return directory;
}
