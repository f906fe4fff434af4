/** Stand-ins for the images of the Compose page. They read the variables of the real ones, and keep their data in the same places. */
import { execFileSync, spawnSync } from "node:child_process";
import { appendFileSync, chownSync, globSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { ImageRecipe } from "@revoada/runtime-cri/unstable/testing";
import { pathOf } from "./traefik-image.ts";

/** Empty if PostgreSQL is not installed. */
export const postgresBin = globSync("/usr/lib/postgresql/*/bin/initdb").map(dirname).at(-1) ?? "";

const path = `PATH=${postgresBin}:/usr/bin:/bin`;

/** Trusts local connections, asks others for the password, and listens only once the database exists. */
const postgresStart = `
  if [ "$(id -u)" = 0 ]; then
    chown postgres:postgres "$PGDATA"
    chmod 700 "$PGDATA"
    exec /usr/bin/setpriv --reuid 999 --regid 999 --clear-groups "$0" "$@"
  fi
  if [ ! -s "$PGDATA/PG_VERSION" ]; then
    echo "\${POSTGRES_PASSWORD:?}" >/tmp/password
    initdb --no-locale --username "$POSTGRES_USER" --pwfile /tmp/password
    echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
    echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
    echo "create database \${POSTGRES_DB:-$POSTGRES_USER}" | postgres --single template1
  fi
  exec "$@"`;

/** Exits without its database, and listens a while after it has started. */
const giteaStart = `
  [ "$GITEA__database__DB_TYPE" = postgres ]
  export PGHOST="\${GITEA__database__HOST%:*}" PGDATABASE="\${GITEA__database__NAME:-gitea}"
  export PGUSER="$GITEA__database__USER" PGPASSWORD="$GITEA__database__PASSWD" PGCONNECT_TIMEOUT=3
  trap exit TERM
  for attempt in $(seq 10); do
    psql -qc 'create table if not exists records (number int primary key)' && break
    [ $attempt -lt 10 ]
    sleep 3
  done
  mkdir -p /data/records
  echo "Gitea $VERSION listens on :3000"
  httpd -f -p 3000 -h /www &
  wait $!`;

/** The protocol of a `Visitor`. A record is a row and a file, like an upload, and a row without its file is left out. */
const giteaPage = `
  trap '[ $? = 0 ] || printf "Status: 500 Internal Server Error\\r\\n\\r\\n"' EXIT
  [ "https://$HTTP_HOST" = "\${GITEA__server__ROOT_URL%/}" ] || { printf 'Status: 302 Found\\r\\n\\r\\n'; exit; }
  if [ "$REQUEST_METHOD" = POST ]; then
    number=$(head -c "$CONTENT_LENGTH" | tr -cd 0-9)
    echo $number | dd of=/data/records/$number conv=fsync 2>/dev/null
    psql -qc "insert into records values ($number)"
    answer="stored $number"
  else
    rows=$(psql -Atc 'select number from records order by 1')
    numbers=
    for number in $rows; do
      if read -r content </data/records/$number && [ "$content" = $number ]; then numbers="$numbers $number"; fi
    done
    answer='{"version": "'$VERSION'", "records": ['$(echo $numbers | tr ' ' ,)']}'
  fi
  printf 'Content-Type: text/plain\\r\\n\\r\\n%s\\n' "$answer"`;

function copy(root: string, ...sources: readonly string[]): void {
  execFileSync("cp", ["--recursive", "--dereference", "--parents", ...new Set(sources), root]);
}

function copyPrograms(root: string, ...programs: readonly string[]): void {
  const libraries = spawnSync("ldd", programs, { encoding: "utf8" }).stdout.match(/\/\S+(?= \()/g) ?? [];
  copy(root, ...programs, ...libraries);
}

function addScript(root: string, name: string, script: string): void {
  mkdirSync(dirname(join(root, name)), { recursive: true });
  writeFileSync(join(root, name), `#!/bin/sh -e${script}\n`, { mode: 0o755 });
}

export function giteaImage(version: string): ImageRecipe {
  return {
    name: `docker.io/gitea/gitea:${version}`,
    config: {
      Entrypoint: ["/start"],
      Env: [path, `VERSION=${version}`],
      ExposedPorts: { "22/tcp": {}, "3000/tcp": {} },
      Volumes: { "/data": {} },
    },
    populate: (root) => {
      copyPrograms(root, join(postgresBin, "psql"));
      addScript(root, "start", giteaStart);
      addScript(root, "www/cgi-bin/index.cgi", giteaPage);
    },
  };
}

export const postgresImage: ImageRecipe = {
  name: "docker.io/library/postgres:17",
  config: {
    Entrypoint: ["/start"],
    Cmd: ["postgres"],
    Env: [path, "PGDATA=/var/lib/postgresql/data", "POSTGRES_USER=postgres"],
    ExposedPorts: { "5432/tcp": {} },
    Volumes: { "/var/lib/postgresql/data": {} },
    StopSignal: "SIGINT",
  },
  populate: (root) => {
    const programs = ["initdb", "pg_dump", "pg_isready", "postgres"].map((name) => join(postgresBin, name));
    copyPrograms(root, ...programs, pathOf("setpriv"));
    const modules = ["dict_snowball.so", "plpgsql.so"].map((name) => join(postgresBin, "../lib", name));
    copy(root, ...modules, dirname(postgresBin).replace("/lib/", "/share/"), "/usr/share/zoneinfo/UTC");
    appendFileSync(join(root, "etc/passwd"), "postgres:x:999:999::/var/lib/postgresql:/bin/sh\n");
    appendFileSync(join(root, "etc/group"), "postgres:x:999:\n");
    for (const directory of ["var/lib/postgresql/data", "var/run/postgresql"]) {
      mkdirSync(join(root, directory), { recursive: true });
      chownSync(join(root, directory), 999, 999);
    }
    addScript(root, "start", postgresStart);
  },
};
