/** Fetches while processes are killed or stopped. A blob that ends up incomplete or damaged fails the run. */
import { contentHash } from "@revoada/content-p2p";
import { seededRandom } from "@revoada/fabric/memory";
import { until } from "@revoada/harness";
import { elapsedMs, pause } from "../host.ts";
import type { Scope } from "../scope.ts";
import { figure } from "../table.ts";
import { mebibyte, randomChunks } from "./chunks.ts";
import { Swarm, type Peer } from "./peer.ts";
import { tableOf, type Row } from "./rows.ts";

const percent = (bytes: number, needed: number): string => `${figure(100 * Math.max(0, bytes / needed - 1), 2)} %`;

async function untilReceived(peer: Peer, bytes: number): Promise<void> {
  await until("a fetch to make progress", () => peer.bytes("received") >= bytes, { withinMs: 60_000, intervalMs: 5 });
}

/** Repeats a call whose process, or every holder, was killed. */
async function retry(call: () => Promise<unknown>): Promise<void> {
  const succeeds = async (): Promise<boolean> => {
    try {
      await call();
      return true;
    } catch (error) {
      if (/worker (has )?ended|no reachable node/.test(String(error))) return false;
      throw error;
    }
  };
  await until("a live worker and a reachable holder", succeeds, { withinMs: 120_000, intervalMs: 20 });
}

/** Five holders, of which two get a signal at half of a fetch. A stopped process is a black hole: its connections stay open. */
async function losingHolders(): Promise<Row[]> {
  const mebibytes = 64;
  const run = async (signal: "SIGCONT" | "SIGKILL" | "SIGSTOP"): Promise<{ ms: number; extraMiB: number }> => {
    await using swarm = new Swarm();
    for (let index = 0; index < 5; index++) await (await swarm.add()).put(mebibytes);
    const fetcher = await swarm.add();
    const hash = await contentHash(randomChunks(mebibytes, 0));
    const strike = async (): Promise<void> => {
      await untilReceived(fetcher, (mebibytes * mebibyte) / 2);
      for (const { worker } of swarm.peers.slice(0, 2)) if (worker.pid > 0) process.kill(worker.pid, signal);
    };
    const ms = await elapsedMs(() => Promise.all([fetcher.worker.call("fetch", hash), strike()]));
    await fetcher.worker.call("verify", hash);
    return { ms, extraMiB: swarm.bytes("sent") / mebibyte - mebibytes };
  };
  const undisturbed = await run("SIGCONT");
  const rows: Row[] = [];
  for (const [signal, verb] of [
    ["SIGKILL", "die"],
    ["SIGSTOP", "go silent"],
  ] as const) {
    const { ms, extraMiB } = await run(signal);
    const result = `${figure(ms)} ms instead of ${figure(undisturbed.ms)}; ${figure(extraMiB, 1)} MiB sent twice`;
    rows.push([`2 of 5 holders ${verb} at half of ${mebibytes} MiB`, result, "≤ 1 s more"]);
  }
  return rows;
}

async function losingTheFetcher({ quick }: Scope): Promise<Row[]> {
  await using swarm = new Swarm();
  const mebibytes = quick ? 128 : 512;
  const holder = await swarm.add();
  const fetcher = await swarm.add();
  const hash = await holder.put(mebibytes);
  const restart = untilReceived(fetcher, (mebibytes * mebibyte) / 2).then(() => swarm.restart(fetcher));
  await Promise.all([retry(() => fetcher.worker.call("fetch", hash)), restart]);
  await fetcher.worker.call("verify", hash);
  return [
    [
      `the fetcher dies at half of ${mebibytes} MiB: sent twice`,
      percent(swarm.bytes("sent"), mebibytes * mebibyte),
      "≤ 1 %",
    ],
  ];
}

/** Two holders and two fetchers put, fetch, collect and verify one blob after the other, with uplinks of 16 MiB/s. */
async function randomKills({ quick }: Scope): Promise<Row[]> {
  await using swarm = new Swarm();
  const kills = quick ? 10 : 100;
  const mebibytes = 64;
  const random = seededRandom("content kills");
  for (let index = 0; index < 4; index++) await swarm.add({ uploadBytesPerSecond: 16 * mebibyte });
  const progress = { kills: 0, blobs: 0, hasFailed: false };
  const kill = async (): Promise<void> => {
    for (; progress.kills < kills && !progress.hasFailed; progress.kills++) {
      await pause(1000 * random.float());
      await swarm.restart(swarm.peers[random.uint32() % swarm.peers.length] as Peer);
    }
  };
  const transfer = async (): Promise<void> => {
    for (; progress.kills < kills && !progress.hasFailed; progress.blobs++) {
      const hash = await contentHash(randomChunks(mebibytes, progress.blobs));
      await Promise.all(swarm.peers.slice(0, 2).map((peer) => retry(() => peer.put(mebibytes, progress.blobs))));
      await Promise.all(swarm.peers.map((peer) => retry(() => peer.worker.call("fetch", hash))));
      await Promise.all(swarm.peers.map((peer) => retry(() => peer.worker.call("collect"))));
      await Promise.all(swarm.peers.map((peer) => retry(() => peer.worker.call("verify", hash))));
    }
  };
  const tasks = [kill(), transfer()];
  await Promise.all(tasks.map((task) => task.catch(() => (progress.hasFailed = true))));
  await Promise.all(tasks);
  const needed = 2 * progress.blobs * mebibytes * mebibyte;
  const result = `${2 * progress.blobs} fetches verified; ${percent(swarm.bytes("sent"), needed)} sent and ${percent(swarm.bytes("received"), needed)} stored twice`;
  return [[`${kills} × SIGKILL of holders and fetchers, at 16 MiB/s each`, result, "≤ 1 %"]];
}

export function measure(scope: Scope): Promise<string> {
  return tableOf(scope, [losingHolders, losingTheFetcher, randomKills]);
}
