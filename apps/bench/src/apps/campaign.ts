/** Gitea, PostgreSQL and Redis from one Compose file: an update, a misspelt image, a restore and power cuts, under uploads. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { bundle } from "../packaged.ts";
import { AppCluster, authorityUrl, whyNoApps } from "./cluster.ts";
import { GiteaClient, giteaHost, giteaUser, type Upload } from "./gitea-client.ts";
import { buildGiteaImages } from "./images.ts";

const maxLossMs = 60_000;

/** The settings of {@link runGitea}. */
export interface GiteaOptions {
  readonly directory: string;
  readonly powerCuts: number;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

interface Stage {
  readonly cluster: AppCluster;
  readonly client: GiteaClient;
}

const seconds = (durationMs: number): string => `${(durationMs / 1000).toFixed(1)} s`;
const isAcknowledged = ({ failure }: Upload): boolean => failure === undefined;

/** Runs a script beside the Compose file. Its output also goes to `workstation.log`. */
function inProject(cluster: AppCluster, script: string): Promise<string> {
  return cluster.onWorkstation(`cd; set -o pipefail; (${script}) 2>&1 | tee -a workstation.log >(cat >&2)`);
}

function upWithImage(cluster: AppCluster, image: string): Promise<string> {
  return inProject(cluster, `sed -i 's|image: gitea/.*|image: ${image}|' compose.yaml; revoada compose up`);
}

/** Waits for the success of an upload that starts from now on. */
function nextAcknowledged({ cluster, client }: Stage): Promise<Upload> {
  const sinceMs = performance.now();
  return cluster.until("an upload", () => client.uploads.find((one) => one.startedMs > sinceMs && isAcknowledged(one)));
}

/** The acknowledged ones among these uploads that Gitea does not list. */
function lostOf(uploads: readonly Upload[], listed: ReadonlySet<string>): readonly Upload[] {
  return uploads.filter((upload) => isAcknowledged(upload) && !listed.has(upload.id));
}

async function install(cluster: AppCluster): Promise<string> {
  copyFileSync(join(import.meta.dirname, "compose.yaml"), join(cluster.hub.directory, "compose.yaml"));
  writeFileSync(join(cluster.hub.directory, ".env"), `DATABASE_PASSWORD=${randomUUID()}\n`);
  const startedMs = performance.now();
  const output = await inProject(
    cluster,
    `revoada compose up --host web=${giteaHost} --size 1Gi --max-loss ${maxLossMs / 1000}s`,
  );
  const upMs = performance.now() - startedMs;
  assert.ok(output.includes(`https://${giteaHost}`), `up did not print the URL:\n${output}`);
  await cluster.until("HTTPS", () => cluster.hub.run("curl", "-fsSLm", "5", `https://${giteaHost}/api/healthz`));
  const redirect = await cluster.hub.run("curl", "-so", "/dev/null", "-w", "%{redirect_url}", `http://${giteaHost}/`);
  assert.equal(redirect, `https://${giteaHost}/`);
  return `up ended after ${seconds(upMs)}, and HTTPS answered after ${seconds(performance.now() - startedMs)}`;
}

async function createClient(cluster: AppCluster): Promise<GiteaClient> {
  const output = await inProject(
    cluster,
    `revoada compose exec -T web gitea --config /etc/gitea/app.ini admin user create --username ${giteaUser} \
      --email ${giteaUser}@example.org --random-password --must-change-password=false --access-token </dev/null`,
  );
  const token = /\b[\da-f]{40}\b/.exec(output)?.[0];
  assert.ok(token, `Gitea printed no token:\n${output}`);
  return new GiteaClient(cluster.hub, token);
}

async function update(stage: Stage): Promise<string> {
  const { cluster, client } = stage;
  const otherPods = (): Promise<string> =>
    inProject(cluster, "kubectl -n git get pods -o name | grep -E '/(db|cache)-'");
  const before = await otherPods();
  const uploads = await client.uploadDuring(async () => {
    await nextAcknowledged(stage);
    await upWithImage(cluster, "gitea/gitea:2");
    await nextAcknowledged(stage);
  });
  assert.match(await inProject(cluster, "revoada compose exec -T web env </dev/null"), /^RELEASE=2$/m);
  assert.equal(await otherPods(), before, "the update replaced a service that had not changed");
  assert.deepEqual(lostOf(uploads, await client.verify()), []);
  const times = uploads.filter(isAcknowledged).map(({ endedMs }) => endedMs);
  const gapMs = Math.max(...times.map((timeMs, at) => timeMs - (times[at - 1] ?? timeMs)));
  return `${seconds(gapMs)} without uploads, none lost`;
}

async function misspell({ cluster, client }: Stage): Promise<string> {
  const uploads = await client.uploadDuring(async () => {
    await assert.rejects(upWithImage(cluster, "gitea/gitae:2"), /has no such image/);
    await upWithImage(cluster, "gitea/gitea:2");
  });
  assert.deepEqual(
    uploads.filter((upload) => !isAcknowledged(upload)),
    [],
  );
  return `refused with its cause, and all ${uploads.length} uploads meanwhile succeeded`;
}

async function restore(stage: Stage): Promise<string> {
  const { cluster, client } = stage;
  const [master] = cluster.servers;
  const password = join(master.directory, "backup-password");
  writeFileSync(password, randomUUID(), { mode: 0o600 });
  await master.revoada(
    "backup",
    "configure",
    "--repository",
    join(master.directory, "backups"),
    "--password-file",
    password,
  );
  const before = [...client.uploads];
  await client.uploadDuring(() => master.revoada("backup", "create"));
  const later = await client.upload();
  assert.equal(later.failure, undefined);
  const startedMs = performance.now();
  await master.revoada("backup", "restore", "latest", "--namespace", "git", "--replace");
  await client.uploadDuring(() => nextAcknowledged(stage));
  const restoreMs = performance.now() - startedMs;
  const listed = await client.verify();
  assert.deepEqual(lostOf([...before, later], listed), [later]);
  return `Gitea was back after ${seconds(restoreMs)}, as it was at the backup, with ${listed.size} readable uploads`;
}

/** Leaves the machine off. */
async function pullPlug(stage: Stage): Promise<string> {
  const { cluster, client } = stage;
  const before = await client.verify();
  const sinceMs = performance.now();
  let cutMs = 0;
  let outageMs = 0;
  const uploads = await client.uploadDuring(async () => {
    const primary = await cluster.until("a copy that was made under uploads", async () => {
      await sleep(1000);
      const [claim] = await cluster.claims();
      const isCopied = claim?.copies?.every(({ ageMs = Infinity }) => ageMs < performance.now() - sinceMs - 1000);
      return isCopied === true && claim?.copies?.length !== 0 && cluster.named(claim?.node);
    });
    await cluster.stopRegistry();
    cutMs = performance.now();
    await cluster.strike(primary, "power cut");
    outageMs = (await nextAcknowledged(stage)).endedMs - cutMs;
  });
  const listed = await client.verify();
  assert.deepEqual(
    [...before].filter((id) => !listed.has(id)),
    [],
  );
  const lost = lostOf(uploads, listed);
  const lossMs = cutMs - (lost[0]?.endedMs ?? cutMs);
  assert.ok(lossMs <= maxLossMs, `the uploads of ${seconds(lossMs)} were lost`);
  return `an upload succeeded after ${seconds(outageMs)}; all ${listed.size} listed are readable; ${lost.length} of the last ${seconds(lossMs)} were lost`;
}

async function restorePower(cluster: AppCluster): Promise<void> {
  await cluster.startRegistry();
  for (const server of cluster.servers) if (!cluster.healthy.includes(server)) await cluster.heal(server);
  await cluster.untilWhole();
}

/** Rejects if a step goes wrong. Times are reported, not judged. */
export async function runGitea({ directory, powerCuts, signal, say }: GiteaOptions): Promise<void> {
  const obstacle = whyNoApps({
    git: "Debian's git",
    gitea: "conda-forge's gitea",
    "redis-server": "Debian's redis-server",
  });
  if (obstacle !== undefined) throw new Error(obstacle);
  const main = await bundle(join(directory, "program"));
  await using cluster = new AppCluster(directory, { main, signal, buildImages: buildGiteaImages });
  await cluster.start();
  await cluster.installTraefik(giteaHost);
  await cluster.servers[0].revoada(
    "https",
    "enable",
    "--email",
    "admin@example.org",
    "--accept-terms",
    "--server",
    authorityUrl,
  );
  say(`one command: ${await install(cluster)}`);
  const stage = { cluster, client: await createClient(cluster) };
  const findings: string[] = [];
  const step = async (name: string, run: (stage: Stage) => Promise<string>): Promise<void> => {
    try {
      say(`${name}: ${await run(stage)}`);
    } catch (error) {
      signal.throwIfAborted();
      findings.push(name);
      say(`WRONG: ${name}: ${String(error)}\nthe last upload: ${stage.client.uploads.at(-1)?.failure ?? "succeeded"}`);
    }
    await inProject(cluster, "date; kubectl -n git get pods -o wide; kubectl -n git events");
  };
  await step("an update", update);
  await step("a misspelt image", misspell);
  await step("a backup and restore", restore);
  for (let cut = 1; cut <= powerCuts; cut += 1) {
    if (cut > 1) await restorePower(cluster);
    await step(`power cut ${cut}, with the registry off`, pullPlug);
  }
  if (findings.length > 0) throw new Error(`these steps went wrong: ${findings.join("; ")}`);
}
