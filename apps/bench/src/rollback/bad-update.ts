/** Gitea goes back from an update that drops tables, with the registry off and after a power cut. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { ImageRecipe } from "@revoada/harness/machines";
import { authorityUrl } from "../apps/cluster.ts";
import { GiteaClient, giteaHost, giteaUser } from "../apps/gitea-client.ts";
import { copy, copyLibraries, gitea, postgres, traefik } from "../apps/images.ts";
import { postgresDirectory } from "../chaos/host.ts";
import type { ClusterOptions } from "../volumes/cluster.ts";
import { type Command, ProjectCluster } from "./cluster.ts";

/** One bad update and its rollback. */
export interface Round {
  readonly megabytes: number;
  /** Whether the command starts at the power cut, or once the bad version answers from another machine. */
  readonly isAtOnce: boolean;
}

interface Stage {
  readonly cluster: ProjectCluster;
  readonly client: GiteaClient;
}

/** Gitea creates the tables again, empty. On data that it has not migrated, this version would do it once more. */
const migration = `
  if [ ! -e /var/lib/gitea/migrated ]; then
    PGPASSWORD=$GITEA__database__PASSWD psql -h db -U gitea -c 'drop table package_version, package_file'
    touch /var/lib/gitea/migrated
  fi
  exec /start "$@"`;

const seconds = (durationMs: number): string => `${(durationMs / 1000).toFixed(1)} s`;

function release(name: "good" | "bad"): ImageRecipe {
  const { config, populate } = gitea(1);
  const Env = ["PATH=/usr/bin:/bin", "GITEA_WORK_DIR=/var/lib/gitea", "GITEA_CUSTOM=/custom"];
  return {
    name: "gitea/gitea:latest",
    config: { ...config, Env, Entrypoint: [name === "bad" ? "/migrate" : "/start"] },
    populate: (root) => {
      populate?.(root);
      mkdirSync(join(root, "custom/public/assets"), { recursive: true });
      writeFileSync(join(root, "custom/public/assets/release.txt"), name);
      if (name === "good") return;
      const client = join(postgresDirectory ?? "", "psql");
      copy(root, client, "/usr/bin/psql");
      copyLibraries(root, client);
      writeFileSync(join(root, "migrate"), `#!/bin/sh -e${migration}\n`, { mode: 0o755 });
    },
  };
}

function visit({ hub }: ProjectCluster): Promise<string> {
  return hub.run("curl", "-fsS", "--connect-timeout", "1", "-m", "5", `https://${giteaHost}/assets/release.txt`);
}

async function untilServes(cluster: ProjectCluster, name: string, isOver = (): boolean => false): Promise<void> {
  const serves = (): Promise<boolean> => sleep(150).then(async () => isOver() || (await visit(cluster)) === name);
  await cluster.until(`the ${name} version`, serves, 300_000);
}

/** The time from the start of a command, which replaces the present version, until a visitor has this one. */
async function timeUntil(cluster: ProjectCluster, command: Command, name: string): Promise<number> {
  const startedMs = performance.now();
  let isOver = false;
  const answered = untilServes(cluster, name, () => isOver).then(() => performance.now() - startedMs);
  // The command itself waits for an answer.
  const [durationMs] = await Promise.all([answered, cluster.run(command).finally(() => (isOver = true))]);
  cluster.log(`the ${name} version answered after ${seconds(durationMs)}`);
  assert.equal(await visit(cluster), name);
  return durationMs;
}

async function install(cluster: ProjectCluster): Promise<GiteaClient> {
  await cluster.start();
  await cluster.installTraefik(giteaHost);
  const https = `https enable --email admin@example.org --accept-terms --server ${authorityUrl}`;
  await cluster.servers[0].revoada(...https.split(" "));
  await cluster.configureBackups();
  copyFileSync(join(import.meta.dirname, "compose.yaml"), join(cluster.hub.directory, "compose.yaml"));
  writeFileSync(join(cluster.hub.directory, ".env"), `DATABASE_PASSWORD=${randomUUID()}\n`);
  await cluster.run(cluster.compose("up", "--host", `web=${giteaHost}`, "--max-loss", "1m"));
  const create = `exec -T web gitea --config /etc/gitea/app.ini admin user create --username ${giteaUser}
    --email ${giteaUser}@example.org --random-password --must-change-password=false --access-token`;
  const output = await cluster.run(cluster.compose(...create.split(/\s+/)));
  const token = /\b[\da-f]{40}\b/.exec(output)?.[0];
  assert.ok(token, `Gitea printed no token:\n${output}`);
  return new GiteaClient(cluster.hub, token);
}

/** Adds random files of 1 MB beside the uploads, until the volume has this much. */
async function fill(cluster: ProjectCluster, megabytes: number): Promise<void> {
  const inService = (service: string, script: string): Promise<string> =>
    cluster.run(cluster.compose("exec", "-T", service, "sh", "-ec", script));
  const used = async (service: string, path: string): Promise<number> =>
    Number(/^\d+/m.exec(await inService(service, `du -sm ${path}`))?.[0]);
  const missing = megabytes - (await used("web", "/var/lib/gitea")) - (await used("db", "/var/lib/postgresql/data"));
  if (missing <= 0) return;
  const write = "dd if=/dev/urandom of=$name bs=1M count=1 2>/dev/null";
  await inService("web", `cd "$(mktemp -dp /var/lib/gitea)"; for name in $(seq ${missing}); do ${write}; done`);
}

async function uploadSome(client: GiteaClient): Promise<readonly string[]> {
  const ids: string[] = [];
  while (ids.length < 10) {
    const { id, failure } = await client.upload();
    assert.equal(failure, undefined);
    ids.push(id);
  }
  return ids;
}

async function requireUploads(client: GiteaClient, expected: Iterable<string>): Promise<void> {
  assert.deepEqual(await client.verify(), new Set(expected));
}

async function play({ cluster, client }: Stage, { megabytes, isAtOnce }: Round): Promise<string> {
  await fill(cluster, megabytes);
  const backedUp = await client.verify();
  if (!isAtOnce) await cluster.run(cluster.backup(cluster.servers[0], "create"));
  await cluster.untilSafe();
  const earlier = [...backedUp, ...(await uploadSome(client))];

  cluster.push(release("bad"));
  await cluster.run(cluster.compose("up", "--pull", "always"));
  await untilServes(cluster, "bad");
  const later = await uploadSome(client);
  await requireUploads(client, later);
  await cluster.untilSafe();

  await cluster.stopRegistry();
  await cluster.pullPlug(await cluster.primary());
  if (!isAtOnce) await untilServes(cluster, "bad");
  const rollbackMs = await timeUntil(cluster, cluster.compose("rollback", "--yes"), "good");
  await requireUploads(client, earlier);
  const undoMs = await timeUntil(cluster, cluster.compose("rollback", "--undo", "--yes"), "bad");
  await requireUploads(client, later);
  const times = `the rollback ${seconds(rollbackMs)}, with all ${earlier.length} earlier uploads; its undo ${seconds(undoMs)}`;

  await cluster.restorePower();
  await requireUploads(client, later);
  // The next round starts from the good version.
  const restore = cluster.backup(cluster.servers[0], "restore", "latest", "--namespace", "git", "--replace", "--yes");
  const backMs = await timeUntil(cluster, isAtOnce ? cluster.compose("rollback", "--yes") : restore, "good");
  await requireUploads(client, isAtOnce ? earlier : backedUp);
  await cluster.discardFormerPools();
  await cluster.startRegistry();
  if (isAtOnce) return times;

  return `${times}; a restore of the backup ${seconds(backMs)}; ${await timeRestart(cluster)}`;
}

/** What any way back must take: the programs' own stop and start. */
async function timeRestart(cluster: ProjectCluster): Promise<string> {
  const startedMs = performance.now();
  await cluster.run(cluster.compose("stop"));
  const stopMs = performance.now() - startedMs;
  return `a stop and start ${seconds(stopMs + (await timeUntil(cluster, cluster.compose("start"), "good")))}`;
}

/** Rejects if a round goes wrong. Times are reported, not judged. */
export async function runBadUpdates(
  directory: string,
  options: ClusterOptions,
  rounds: ReadonlyMap<string, Round>,
  say: (line: string) => void,
): Promise<void> {
  await using cluster = new ProjectCluster(directory, options, (name) => [release("good"), postgres, traefik(name)]);
  const client = await install(cluster);
  for (const [name, round] of rounds) say(`${name}: ${await play({ cluster, client }, round)}`);
}
