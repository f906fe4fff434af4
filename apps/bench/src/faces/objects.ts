/** How writes, lists, restarts and memory change with the number of stored objects. */
import { createReadStream, statSync } from "node:fs";
import { join } from "node:path";
import { finished } from "node:stream/promises";
import type { Daemon } from "../fleet.ts";
import { pause } from "../host.ts";
import { TemporaryDirectory } from "../leftovers.ts";
import type { Scope } from "../scope.ts";
import { median } from "../statistics.ts";
import { figure, markdownTable, mebibytes, milliseconds, ratio } from "../table.ts";
import { Daemons } from "./daemons.ts";
import { comparePages } from "./pages.ts";
import { restartMs } from "./recovery.ts";

const payloadBytes = 256;
const objectsPerApply = 500;
const baselineObjects = 10_000;
/** Longer than the daemons wait to merge their journals, so that one cluster's work does not fall into the other's turn. */
const settleMs = 17_000;
/** Unmeasured turns warm up the JIT compiler. */
const warmUpTurns = 3;
/** Turns with compaction are longer, so that it cannot put its work off until they are over. */
const sustainedTurnMs = 15_000;

const columns = [
  "objects",
  "updates/s of 100 objects",
  "of random objects, files cached",
  "largest RSS",
  "store",
  "page of 1,000, files cached",
  "killed under load → first read",
];

/** Measures a growing cluster, in turns with one that keeps 10,000 objects. */
export async function measure({ quick, rounds = quick ? 1 : 8, say }: Scope): Promise<string> {
  await using directory = new TemporaryDirectory("objects");
  await using baselineDirectory = new TemporaryDirectory("baseline");
  await using daemons = new Daemons(directory.path);
  await using baseline = new Daemons(baselineDirectory.path);
  await daemons.form();
  await baseline.form();
  await fill((await baseline.fleet.leader()).daemon, 0, baselineObjects);
  // Short turns let both clusters see the same changes in the host's speed.
  const turnMs = quick ? 200 : 2_500;
  const rows: string[][] = [];
  const longRounds = Math.ceil(rounds / 3);
  let stored = 0;
  for (const objects of quick ? [30_000] : [100_000, 1_000_000]) {
    const { daemon: leader } = await daemons.fleet.leader();
    await fill(leader, stored, objects);
    for (const one of [baseline, daemons]) await updatesPerSecond(one, baselineObjects, warmUpTurns * turnMs);
    stored = objects;
    const row = [figure(objects)];
    for (const load of ["hot", "random"] as const) {
      let expected = 0;
      let measured = 0;
      // The mean, because merges of the journal fall into only some of the turns.
      for (let turn = 0; turn < rounds; turn++) {
        expected += await updatesPerSecond(baseline, load === "hot" ? undefined : baselineObjects, turnMs);
        if (load === "random") await cacheStores(daemons);
        measured += await updatesPerSecond(daemons, load === "hot" ? undefined : objects, turnMs);
      }
      row.push(`${figure(measured / rounds)} (${ratio(measured / expected)})`);
    }
    row.push(
      mebibytes(Math.max(...(await daemons.members()).map((member) => member.residentBytes))),
      mebibytes(statSync(storeFileOf(leader)).size),
    );
    if (!quick) await pause(settleMs);
    for (const one of [daemons, baseline]) await one.untilIdle(1_000);
    for (const one of [daemons, baseline]) await cacheStores(one);
    const [expectedMs, pageMs] = await comparePages(baseline.fleet, daemons.fleet);
    row.push(`${milliseconds(pageMs)} (${ratio(pageMs / expectedMs)})`);
    // Leaves writes that the follower has logged but not flushed.
    const kill = async (cluster: Daemons, follower: Daemon): Promise<void> => {
      await updatesPerSecond(cluster, cluster === baseline ? baselineObjects : objects, turnMs);
      await follower.kill();
    };
    row.push(await compareRestarts(daemons, baseline, longRounds, kill));
    say(row.join(" | "));
    rows.push(row);
  }
  const sustained = await sustainedUpdates(daemons, baseline, stored, longRounds, quick ? turnMs : sustainedTurnMs);
  const notes = [
    "Ratios are to a cluster with 10,000 objects.",
    `Updates/s of random objects among ${figure(stored)} while history is compacted, files cached: ${sustained}.`,
  ];
  return `${markdownTable(columns, rows)}\n\n${notes.join(" ")}`;
}

/** Medians of the restarts of a follower, in turns with the baseline. */
async function compareRestarts(
  daemons: Daemons,
  baseline: Daemons,
  rounds: number,
  end: (cluster: Daemons, follower: Daemon) => Promise<unknown>,
): Promise<string> {
  const restart = async (cluster: Daemons): Promise<number> => {
    // The other cluster may still be compacting the history of its turn, on the same cores.
    await (cluster === baseline ? daemons : baseline).untilIdle(1_000);
    return restartMs(cluster.fleet, (follower) => end(cluster, follower));
  };
  const expected: number[] = [];
  const measured: number[] = [];
  for (let round = 0; round < rounds; round++) {
    expected.push(await restart(baseline));
    measured.push(await restart(daemons));
  }
  return `${milliseconds(median(measured))} (${ratio(median(measured) / median(expected))})`;
}

/** By default history is compacted after five minutes. Both clusters now keep it for a second, so that each update also pays for its compaction. */
async function sustainedUpdates(
  daemons: Daemons,
  baseline: Daemons,
  objects: number,
  rounds: number,
  turnMs: number,
): Promise<string> {
  const turn = async (cluster: Daemons): Promise<number> => {
    await cacheStores(cluster);
    const perSecond = await updatesPerSecond(cluster, cluster === baseline ? baselineObjects : objects, turnMs);
    await cluster.untilIdle();
    return perSecond;
  };
  for (const cluster of [baseline, daemons]) {
    const { fleet } = cluster;
    await fleet.stopAll();
    await Promise.all(fleet.daemons.map((daemon) => fleet.restart(daemon, ["--history-seconds", "1"])));
    await fleet.whole({ alive: fleet.daemons.length });
    // Warms up the JIT compiler, and lets the earlier history be compacted.
    await turn(cluster);
  }
  let expected = 0;
  let measured = 0;
  for (let round = 0; round < rounds; round++) {
    expected += await turn(baseline);
    measured += await turn(daemons);
  }
  const storeBytes = Math.max(...daemons.fleet.daemons.map((daemon) => statSync(storeFileOf(daemon)).size));
  return `${figure(measured / rounds)} (${ratio(measured / expected)}), which leave a store of ${mebibytes(storeBytes)}`;
}

/** 100 callers update random objects among the first `objects`, or each its own. */
async function updatesPerSecond(daemons: Daemons, objects: number | undefined, measureMs: number): Promise<number> {
  await daemons.members();
  const options = { callers: 100, payloadBytes, warmUpMs: measureMs / 8, measureMs };
  return (await daemons.caller.call("load", options, objects)).perSecond;
}

function storeFileOf(daemon: Daemon): string {
  return join(daemon.directory, "store", "data.mdb");
}

/** Reads the stores into the page cache, from which a host may have evicted them. */
async function cacheStores({ fleet }: Daemons): Promise<void> {
  for (const daemon of fleet.daemons)
    await finished(createReadStream(storeFileOf(daemon), { highWaterMark: 1_048_576 }).resume());
}

async function fill(leader: Daemon, from: number, to: number): Promise<void> {
  const { face } = await leader.client();
  const data = { value: "x".repeat(payloadBytes) };
  const writer = async (start: number): Promise<void> => {
    for (let first = start; first < to; first += 2 * objectsPerApply) {
      const items = Array.from({ length: objectsPerApply }, (_, index) => {
        const metadata = { name: `caller-${first + index}`, namespace: "default" };
        return { apiVersion: "v1", kind: "ConfigMap", metadata, data };
      });
      await face.apply({ format: "json", body: Buffer.from(JSON.stringify(items)) });
    }
  };
  await Promise.all([writer(from), writer(from + objectsPerApply)]);
}
