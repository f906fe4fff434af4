/** Images of the host's Gitea, PostgreSQL, Redis and Traefik. Like their makers', they have users, volumes and entry points that read variables. */
import { execFileSync, spawnSync } from "node:child_process";
import { appendFileSync, chownSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathOf } from "@revoada/harness";
import { buildImage, type ImageRecipe, publishArchive } from "@revoada/harness/machines";
import { postgresDirectory } from "../chaos/host.ts";

const postgresBin = postgresDirectory ?? "";

const giteaStart = `
  settings=/etc/gitea/app.ini
  env | sed -n 's/^GITEA__\\([a-z]*\\)__\\([A-Z_]*\\)=/[\\1]\\n\\2 = /p' >$settings
  printf '[cron.update_checker]\\nENABLED = false\\n' >>$settings
  exec gitea --config $settings "$@"`;

const postgresStart = `
  if [ "$(id -u)" = 0 ]; then
    mkdir -p "$PGDATA" /var/run/postgresql
    chown postgres:postgres "$PGDATA" /var/run/postgresql
    chmod 700 "$PGDATA"
    exec /usr/bin/setpriv --reuid 999 --regid 999 --clear-groups "$0" "$@"
  fi
  if [ ! -s "$PGDATA/PG_VERSION" ]; then
    echo "\${POSTGRES_PASSWORD:?}" >/tmp/password
    initdb --data-checksums --no-locale --encoding UTF8 --username "$POSTGRES_USER" --pwfile /tmp/password
    echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
    echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
    echo "create database \${POSTGRES_DB:-$POSTGRES_USER}" | postgres --single template1
  fi
  exec "$@"`;

/** Copies a file or directory of the host into an image. */
export function copy(root: string, source: string, target: string = source): void {
  mkdirSync(dirname(join(root, target)), { recursive: true });
  execFileSync("cp", ["--recursive", "--dereference", source, join(root, target)]);
}

/** Copies the host's libraries that a program needs into an image. */
export function copyLibraries(root: string, program: string): void {
  for (const library of spawnSync("ldd", [program], { encoding: "utf8" }).stdout.match(/\/\S+/g) ?? [])
    copy(root, library);
}

function addPrograms(root: string, ...names: readonly string[]): void {
  for (const name of names) {
    copy(root, pathOf(name), `/usr/bin/${name}`);
    copyLibraries(root, pathOf(name));
  }
}

/** The first directory is the user's home. */
function addUser(root: string, name: string, id: number, ...directories: readonly string[]): void {
  appendFileSync(join(root, "etc/passwd"), `${name}:x:${id}:${id}::${directories[0]}:/bin/sh\n`);
  appendFileSync(join(root, "etc/group"), `${name}:x:${id}:\n`);
  for (const directory of directories) {
    mkdirSync(join(root, directory), { recursive: true });
    chownSync(join(root, directory), id, id);
  }
}

function addEntryPoint(root: string, script: string): void {
  writeFileSync(join(root, "start"), `#!/bin/sh -e${script}\n`, { mode: 0o755 });
}

/** The releases differ only in the variable `RELEASE`. */
export function gitea(release: number): ImageRecipe {
  return {
    name: `gitea/gitea:${release}`,
    config: {
      User: "git",
      Entrypoint: ["/start"],
      Cmd: ["web"],
      Env: ["PATH=/usr/bin:/bin", "GITEA_WORK_DIR=/var/lib/gitea", `RELEASE=${release}`],
      ExposedPorts: { "3000/tcp": {} },
      Volumes: { "/var/lib/gitea": {}, "/etc/gitea": {} },
    },
    populate: (root) => {
      addPrograms(root, "gitea", "git", "bash", "env");
      addUser(root, "git", 1000, "/var/lib/gitea", "/etc/gitea");
      addEntryPoint(root, giteaStart);
    },
  };
}

/** PostgreSQL, with its client. */
export const postgres: ImageRecipe = {
  name: "library/postgres:latest",
  config: {
    Entrypoint: ["/start"],
    Cmd: ["postgres"],
    Env: [`PATH=${postgresBin}:/usr/bin:/bin`, "PGDATA=/var/lib/postgresql/data", "POSTGRES_USER=postgres"],
    ExposedPorts: { "5432/tcp": {} },
    Volumes: { "/var/lib/postgresql/data": {} },
    StopSignal: "SIGINT",
  },
  populate: (root) => {
    for (const name of ["initdb", "pg_isready", "postgres", "psql"]) {
      copy(root, join(postgresBin, name));
      copyLibraries(root, join(postgresBin, name));
    }
    for (const name of ["dict_snowball.so", "plpgsql.so"]) copy(root, join(postgresBin, "../lib", name));
    copy(root, dirname(postgresBin).replace("/lib/", "/share/"));
    copy(root, "/usr/share/zoneinfo/UTC");
    addPrograms(root, "setpriv");
    addUser(root, "postgres", 999, "/var/lib/postgresql", "/var/lib/postgresql/data");
    addEntryPoint(root, postgresStart);
  },
};

/** Redis, whose image has a volume that no Compose file mounts. */
export const redis: ImageRecipe = {
  name: "library/redis:latest",
  config: {
    User: "redis",
    WorkingDir: "/data",
    Cmd: ["redis-server", "--protected-mode", "no"],
    ExposedPorts: { "6379/tcp": {} },
    Volumes: { "/data": {} },
  },
  populate: (root) => {
    addPrograms(root, "redis-server", "redis-cli");
    addUser(root, "redis", 999, "/data");
  },
};

/** Traefik, under the name that its manifest has. */
export function traefik(name: string): ImageRecipe {
  return {
    name: `library/${name}`,
    config: { Entrypoint: ["traefik"] },
    populate: (root) => {
      addPrograms(root, "traefik");
      // The build of conda-forge needs the dynamic loader, but does not list it.
      copyLibraries(root, "/bin/sh");
    },
  };
}

/** Writes an image where the registry looks for it. */
export function publishImage(directory: string, recipe: ImageRecipe): void {
  mkdirSync(directory, { recursive: true });
  const archive = join(directory, "image.tar");
  buildImage(archive, recipe);
  publishArchive(directory, recipe.name, archive);
  rmSync(archive);
}
