/** The latency of writes to a cluster of three daemons while a follower fetches a blob from the leader. */
import { join } from "node:path";
import { openContent } from "@revoada/content-p2p";
import { parseNodeId, type ContentHash } from "@revoada/fabric";
import { memoryNetwork } from "@revoada/fabric/memory";
import { systemClock } from "@revoada/fabric/node";
import { type Daemon, Fleet } from "../fleet.ts";
import { elapsedMs, pause } from "../host.ts";
import { noteEnding, TemporaryDirectory } from "../leftovers.ts";
import { packagedCommand } from "../packaged.ts";
import type { Scope } from "../scope.ts";
import { percentile } from "../statistics.ts";
import { figure, ratio } from "../table.ts";
import { randomChunks } from "./chunks.ts";
import { tableOf, type Row } from "./rows.ts";

const mebibytes = 512;

/** Puts a blob into a store that its daemon has not opened yet. `content add` would copy it to all three nodes. */
async function plant(daemon: Daemon): Promise<ContentHash> {
  const transport = memoryNetwork({ clock: systemClock() }).transport(parseNodeId(daemon.id));
  await using content = await openContent({ directory: join(daemon.directory, "content"), transport });
  return await content.put(randomChunks(mebibytes, 0));
}

async function latency({ quick }: Scope): Promise<Row[]> {
  await using directory = new TemporaryDirectory("content");
  await using fleet = new Fleet({ directory: directory.path, size: 3, program: [packagedCommand()] });
  using endings = new DisposableStack();
  for (const daemon of fleet.daemons) endings.defer(noteEnding(() => daemon.signal("SIGKILL")));
  await fleet.form();
  const { daemon: leader } = await fleet.whole({ alive: 3 });
  const blob = await plant(leader);
  const { face } = await leader.client();
  const { control } = await (fleet.daemons.find((one) => one !== leader) as Daemon).client();
  const writeDuring = async (work: Promise<unknown>): Promise<number[]> => {
    const samples: number[] = [];
    const done = work.then(() => true);
    while ((await Promise.race([done, pause(2)])) !== true) {
      const value = {
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata: { name: "probe" },
        data: { at: String(performance.now()) },
      };
      samples.push(await elapsedMs(() => face.apply({ format: "json", body: Buffer.from(JSON.stringify(value)) })));
    }
    return samples;
  };
  const fetch = async (): Promise<void> => {
    for await (const _progress of control.stream("content.stream", { verb: "pin", blob }));
  };
  const rounds: { readonly idle: number[]; readonly busy: number[]; readonly fetchMs: number }[] = [];
  for (let round = 0; round <= (quick ? 1 : 4); round++) {
    const idle = await writeDuring(pause(3_000));
    const fetching = elapsedMs(fetch);
    const busy = await writeDuring(fetching);
    // The first round warms up.
    if (round > 0) rounds.push({ idle, busy, fetchMs: await fetching });
    await control.call("content.call", { verb: "remove", blob });
  }
  const p99 = (phase: "idle" | "busy"): number =>
    percentile(Float64Array.from(rounds.flatMap((round) => round[phase])).sort(), 0.99);
  const rate = (1000 * mebibytes * rounds.length) / rounds.reduce((sum, { fetchMs }) => sum + fetchMs, 0);
  const result = `${ratio(p99("busy") / p99("idle"))} (${figure(p99("busy"), 1)} and ${figure(p99("idle"), 1)} ms, at ${figure(rate)} MiB/s)`;
  return [["write p99 while a follower fetches from the leader, to idle", result, "≤ 3"]];
}

export function measure(scope: Scope): Promise<string> {
  return tableOf(scope, [latency]);
}
