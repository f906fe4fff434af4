/** How writes, lists, restarts and memory change with the number of stored objects. */
import { statSync } from "node:fs";
import { join } from "node:path";
import { type Daemon, until } from "@revoada/node/unstable/fleet";
import { pause } from "../host.ts";
import { TemporaryDirectory } from "../leftovers.ts";
import type { LoadResult } from "../load.ts";
import type { Scope } from "../scope.ts";
import { median } from "../statistics.ts";
import { figure, markdownTable, mebibytes, milliseconds, ratio } from "../table.ts";
import { Daemons } from "./daemons.ts";

const payloadBytes = 256;
const objectsPerApply = 500;
/** Long enough for the daemons to shrink their heaps. */
const idleMs = 30_000;

/** Measures one cluster as it grows. */
export async function measure({ quick, say }: Scope): Promise<string> {
  await using directory = new TemporaryDirectory("objects");
  await using daemons = new Daemons(directory.path);
  await daemons.form();
  await pause(idleMs);
  const idle = (await daemons.members()).map((member) => mebibytes(member.residentBytes)).join(", ");
  const rows: string[][] = [];
  let stored = 0;
  let firstRate: number | undefined;
  for (const objects of quick ? [10_000, 30_000] : [10_000, 100_000, 1_000_000]) {
    const { daemon: leader } = await daemons.fleet.leader();
    await fill(leader, stored, objects);
    stored = objects;
    const members = await daemons.members();
    const options = { callers: 100, payloadBytes, warmUpMs: quick ? 1_000 : 10_000, measureMs: 5_000 };
    const { perSecond } = (await daemons.ask({
      type: "load",
      face: "native",
      reads: false,
      options,
      objects,
    })) as LoadResult;
    firstRate ??= perSecond;
    const row = [
      figure(objects),
      `${figure(perSecond)} (${ratio(perSecond / firstRate)})`,
      milliseconds(await pageMs(leader)),
      mebibytes(Math.max(...members.map((member) => member.residentBytes))),
      mebibytes(statSync(join(leader.directory, "store", "data.mdb")).size),
      milliseconds(await restartMs(daemons, leader)),
    ];
    say(row.join(" | "));
    rows.push(row);
  }
  const columns = ["objects", "random updates/s", "page of 1,000", "largest RSS", "store", "restart to first read"];
  return `${markdownTable(columns, rows)}\n\nRSS of the idle, empty daemons, the leader first: ${idle}.`;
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

/** The median of the first ten pages. */
async function pageMs(daemon: Daemon): Promise<number> {
  const { face } = await daemon.client();
  const times: number[] = [];
  for (let next: string | undefined; times.length < 10;) {
    const startMs = performance.now();
    ({ next } = await face.list({ kind: "ConfigMap" }, next === undefined ? {} : { next }));
    times.push(performance.now() - startMs);
  }
  return median(times);
}

/** From the start of a stopped follower's process to its first linearizable read. */
async function restartMs({ fleet }: Daemons, leader: Daemon): Promise<number> {
  const follower = fleet.daemons.find((daemon) => daemon !== leader) as Daemon;
  await follower.stop();
  const startMs = performance.now();
  await fleet.restart(follower);
  const ref = { kind: "ConfigMap", namespace: "default", name: "caller-0" };
  await until("a read", 60_000, () => follower.ask(({ face }) => face.get(ref)));
  const tookMs = performance.now() - startMs;
  await fleet.whole({ alive: fleet.daemons.length });
  return tookMs;
}
