/** What each machine of a home with twelve small apps costs at rest, beside Docker Swarm. The two run one after the other. */
import { dayMs } from "@revoada/utils";
import { whyNoDocker } from "../docker/dockerd.ts";
import { pause } from "../host.ts";
import { TemporaryDirectory } from "../leftovers.ts";
import { installPackage } from "../packaged.ts";
import type { Scope } from "../scope.ts";
import { whyNoStandbys } from "../standby/cluster.ts";
import { figure } from "../table.ts";
import { appCount } from "./app.ts";
import { RevoadaSide } from "./revoada.ts";
import type { Side } from "./side.ts";
import { SwarmSide } from "./swarm.ts";
import { type DiskUse, restTable } from "./table.ts";
import { measureUsage, type Usage } from "./usage.ts";

/** V8 frees the garbage of a busy time after 100 to 150 s. */
const settleMs = 150_000;

/** The full window holds two rounds of what happens once a minute. */
function windowMsOf({ quick }: Scope): number {
  return quick ? 30_000 : 120_000;
}

async function settle(side: Side, scope: Scope): Promise<void> {
  scope.say(`${side.daemon} runs ${appCount} apps`);
  await pause(scope.quick ? 15_000 : settleMs);
  await side.check();
}

async function atRest(side: Side, scope: Scope): Promise<Usage> {
  const usage = await measureUsage(side, windowMsOf(scope));
  await side.check();
  return usage;
}

async function measureRevoada(scope: Scope): Promise<{ usage: Usage; disk: DiskUse }> {
  await using release = new TemporaryDirectory("package");
  await using directory = new TemporaryDirectory("home");
  await using side = await RevoadaSide.open(directory.path, await installPackage(release.path));
  await settle(side, scope);
  const before = side.pools();
  const startMs = performance.now();
  const usage = await atRest(side, scope);
  const days = (performance.now() - startMs) / dayMs;
  const after = side.pools();
  const dataBytes = scope.quick ? 1e9 : 1e10;
  const disk = {
    reservedBytes: after.map(({ reservedBytes }) => reservedBytes),
    bytesPerDay: after.map(({ writtenBytes }, at) => (writtenBytes - (before[at]?.writtenBytes ?? 0)) / days),
    dataBytes,
    reservedForDataBytes: await side.reservedAfterWriting(dataBytes),
  };
  return { usage, disk };
}

async function measureSwarm(scope: Scope): Promise<{ usage: Usage; version: string }> {
  await using directory = new TemporaryDirectory("swarm");
  await using side = await SwarmSide.open(directory.path);
  await settle(side, scope);
  return { usage: await atRest(side, scope), version: await side.version() };
}

export async function measure(scope: Scope): Promise<string> {
  const obstacle = whyNoStandbys() ?? whyNoDocker();
  if (obstacle !== undefined) return `Not measured: ${obstacle}.`;
  const ours = await measureRevoada(scope);
  const theirs = await measureSwarm(scope);
  const note = [
    `Means of three machines with ${appCount} apps during ${figure(windowMsOf(scope) / 1_000)} s, and their range. CPU is in percent of one core.`,
    `Docker ${theirs.version} runs as three Swarm managers with overlay networks. It copies no data, and runs without its routing mesh.`,
  ];
  return `${restTable(ours.usage, theirs.usage, ours.disk)}\n\n${note.join(" ")}`;
}
