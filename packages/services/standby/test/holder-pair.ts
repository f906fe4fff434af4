/** Two holders on real pools. The test plays the controller and the network. */
import { execFileSync } from "node:child_process";
import { closeSync, fsyncSync, mkdtempSync, openSync, readSync, rmSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { isDeepStrictEqual } from "node:util";
import { type Duplex, FabricError, type Protocol, silentLogger, silentMetrics } from "@revoada/fabric";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { Notifier } from "@revoada/utils";
import { unmountBelow } from "@revoada/utils/runtime";
import { expect, onTestFinished } from "vitest";
import { btrfsInspectors } from "../src/btrfs/btrfs-inspector.ts";
import { type BtrfsOptions, btrfsPools } from "../src/btrfs/btrfs-pools.ts";
import { withHistory } from "../src/core/history.ts";
import type { VolumeRecord } from "../src/core/record.ts";
import type { NodeContext } from "../src/node/context.ts";
import { serveDigests } from "../src/node/digest-transfer.ts";
import { Holder } from "../src/node/holder.ts";
import { Pacer } from "../src/node/pacer.ts";
import { offerPoint } from "../src/node/point-transfer.ts";
import { serveCopy } from "../src/node/transfer.ts";
import { digestProtocol, pointProtocol } from "../src/protocol.ts";
import { diskOptions } from "./real-pools.ts";
import { recordWith, situation } from "./situations.ts";

export const verifyRate = 200 * 2 ** 20;

export const shell = (cwd: string, script: string) =>
  execFileSync("sh", ["-ec", script], { cwd, encoding: "utf8", stdio: "pipe" });

/** Changes a byte on the disk wherever the text stands. */
export function damage({ root, image }: { root: string; image: string }, text: string): void {
  shell(root, "sync -f .");
  const disk = openSync(image, "r+");
  const bytes = Buffer.alloc(2 ** 27);
  readSync(disk, bytes);
  expect(bytes.includes(text)).toBe(true);
  for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1)) writeSync(disk, "?", at);
  fsyncSync(disk);
  closeSync(disk);
}

function streamEnd(incoming: PassThrough, outgoing: PassThrough): Duplex {
  const end = {
    send: async (message: Uint8Array) => void outgoing.write(message),
    receive: () => incoming,
    abort: () => [incoming, outgoing].forEach((one) => one.destroy()),
  };
  return end as unknown as Duplex;
}

/** Node a is the primary of the files that `script` makes. Resolves when b has a copy, and both are verified. */
export async function holderPair(script: string, { isShared = false, makesDigests = true } = {}) {
  const folder = mkdtempSync(join(tmpdir(), "revoada-verify-"));
  const end = new AbortController();
  const changed = new Notifier();
  const holders = new Map<string, Holder>();
  const contexts: NodeContext[] = [];
  const clock = hastyClock();
  onTestFinished(async () => {
    end.abort();
    for (const holder of holders.values()) holder.endRole();
    await Promise.all(holders.values().map(({ stopped }) => stopped));
    for (const { pools } of contexts) await pools.close(record.id);
    await unmountBelow(folder);
    rmSync(folder, { recursive: true });
  });
  shell(folder, `mkdir seed a b; cd seed; ${script}`);
  let record = firstRecord(folder);
  let revision = 0;
  const publish = (change: Partial<VolumeRecord>) => {
    record = { ...record, ...change };
    revision += 1;
    for (const holder of holders.values()) holder.follow(record, revision);
  };
  const tellController = () => {
    const { node = "", snapshot } = record.standbys[0] ?? {};
    const copy = holders.get(node)?.report().copy;
    if (copy?.since === record.since && copy.snapshot !== snapshot)
      publish({ origin: undefined, standbys: [{ node, ...copy }] });
    const next = withHistory(record, situation(reportsOf(holders), { wallMs: clock.wallMs() }));
    if (!isDeepStrictEqual(next, record)) publish(next);
    changed.notify();
  };
  const seeds = seedsOf(() => record);
  const start = async (name: string) => {
    const home = join(folder, name);
    if (isShared) shell(home, "truncate -s 3G raw; mkfs.btrfs -q raw; mkdir disk; mount raw disk");
    const open = async (peer: string, protocol: Protocol) => {
      if (protocol === digestProtocol && !makesDigests) throw new FabricError("TRANSPORT_UNSUPPORTED", "not offered");
      return connect(serverOn(holders.get(peer) as Holder, protocol, context));
    };
    const { options, fillDisk } = diskOptions(home, end.signal);
    const context: NodeContext = await contextOf(home, isShared, options, {
      node: { name },
      clock,
      signal: end.signal,
      transport: { open },
      seeds,
      tellController,
    });
    contexts.push(context);
    return {
      context,
      fillDisk,
      root: join(home, "pools", record.id),
      image: join(home, isShared ? "raw" : `pools/${record.id}.img`),
    };
  };
  const places = { a: await start("a"), b: await start("b") };
  const until = (condition: () => boolean) => changed.until(condition);
  const nodeOf = (name: "a" | "b") => {
    const holder = new Holder(places[name].context, record.id, () => undefined);
    holders.set(name, holder);
    return { ...places[name], holder, report: () => holder.report(), verify: () => verify(holder, changed) };
  };
  const a = nodeOf("a");
  const b = nodeOf("b");
  publish({});
  await until(() => [a, b].every((one) => one.report().verification?.isPending === false));
  return { a, b, seeds, publish, until, skip: clock.skip, record: () => record };
}

function reportsOf(holders: ReadonlyMap<string, Holder>) {
  return Object.fromEntries(Array.from(holders, ([name, holder]) => [name, holder.report()]));
}

function serverOn({ primary, verifier, store }: Holder, protocol: Protocol, context: NodeContext) {
  if (protocol === pointProtocol && store !== undefined)
    return (stream: Duplex) =>
      serveCopy(context, stream, (request, ...call) => offerPoint(store, request.point ?? "", request, ...call));
  if (primary === undefined) throw new FabricError("TRANSPORT_CLOSED", "not ready");
  return (stream: Duplex) =>
    protocol === digestProtocol
      ? serveDigests(context, stream, (...call) => verifier.offer(...call))
      : serveCopy(context, stream, (...call) => primary.offer(context.node.name, ...call));
}

/** Notes the record at each release. */
function seedsOf(record: () => VolumeRecord) {
  const releases: VolumeRecord[] = [];
  return { releases, check: async () => undefined, release: async () => void releases.push(record()) };
}

function hastyClock() {
  const system = systemClock();
  let skippedMs = 0;
  // Polls and retries come at once.
  return {
    skip: (spanMs: number) => void (skippedMs += spanMs),
    monotonicMs: () => system.monotonicMs(),
    wallMs: () => system.wallMs() + skippedMs,
    schedule: (delayMs: number, act: () => void) =>
      system.schedule(delayMs <= 10_000 ? Math.min(delayMs, 100) : delayMs, act),
  };
}

function firstRecord(folder: string): VolumeRecord {
  const settings = { copies: 1, intervalMs: 200, maxLossMs: 0 };
  return recordWith({
    sizeBytes: 2 ** 24,
    settings,
    origin: { directory: join(folder, "seed") },
    standbys: [{ node: "b" }],
  });
}

function connect(serve: (stream: Duplex) => Promise<void>): Duplex {
  const up = new PassThrough({ objectMode: true });
  const down = new PassThrough({ objectMode: true });
  serve(streamEnd(up, down)).catch(() => down.destroy());
  return streamEnd(down, up);
}

async function verify({ verifier }: Holder, changed: Notifier) {
  verifier.request();
  await changed.until(() => !verifier.report().isRequested);
  return verifier.report().outcome;
}

async function contextOf(
  directory: string,
  isShared: boolean,
  options: BtrfsOptions,
  parts: object,
): Promise<NodeContext> {
  const poolDirectory = isShared ? join(directory, "disk") : undefined;
  const pacer = new Pacer(systemClock(), Infinity);
  const context = {
    ...parts,
    pools: await btrfsPools({ ...options, poolDirectory }),
    inspect: btrfsInspectors(systemClock(), verifyRate),
    nodes: { list: () => ["a", "b"].map((name) => ({ id: name, name, isAlive: true })) },
    random: systemRandom(),
    logger: silentLogger,
    metrics: silentMetrics,
    sending: pacer,
    receiving: pacer,
  };
  return context as unknown as NodeContext;
}
