/** A process that runs content stores over TLS on loopback, as `Peer` orders. */
import { hash as digest } from "node:crypto";
import { mkdirSync, openSync, writeSync } from "node:fs";
import { join } from "node:path";
import { openContent, type PeerContent } from "@revoada/content-p2p";
import { type ContentHash, type Metrics, type NodeId, silentMetrics, type Transport } from "@revoada/fabric";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { tlsTransport } from "@revoada/transport-tls";
import { pause } from "../host.ts";
import type { Place } from "../layers.ts";
import { randomChunks } from "./chunks.ts";

export interface PeerOptions {
  /** The number of nodes in the process, each with its own store and transport. */
  readonly stores?: number;
  readonly countsTraffic?: boolean;
  readonly uploadBytesPerSecond?: number;
}

const nodes: { readonly transport: Transport; readonly content: PeerContent }[] = [];
let known: readonly NodeId[] = [];

/** Counts sent and received bytes in a file, which outlives a SIGKILL. */
function trafficMetrics(directory: string): Metrics {
  mkdirSync(directory, { recursive: true });
  const file = openSync(join(directory, `traffic-${process.pid}`), "w");
  const totals = new Float64Array(2);
  const count: Metrics["count"] = (name, value = 1) => {
    const index = ["revoada_content_sent_bytes_total", "revoada_content_received_bytes_total"].indexOf(name);
    totals[index] = (totals[index] ?? 0) + value;
    writeSync(file, totals, 0, totals.byteLength, 0);
  };
  return { ...silentMetrics, count };
}

export async function open(directory: string, options: PeerOptions): Promise<Place[]> {
  const { stores = 1, countsTraffic = true, uploadBytesPerSecond = Infinity } = options;
  const metrics = countsTraffic ? trafficMetrics(directory) : silentMetrics;
  for (let index = 0; index < stores; index++) {
    const path = join(directory, String(index));
    const transport = tlsTransport({
      privateKey: digest("sha256", path, "buffer"),
      listen: ["127.0.0.1:0"],
      admission: () => true,
      // All nodes share one address, and with it the handshake budget that each would have alone.
      limits: { handshakesPerSecond: 2_500, handshakeBurst: 400 },
      clock: systemClock(),
      random: systemRandom(),
    });
    await transport.start();
    nodes.push({
      transport,
      content: await openContent({ directory: path, transport, peers: () => known, metrics, uploadBytesPerSecond }),
    });
  }
  return nodes.map(({ transport }) => ({ id: transport.localId, addresses: transport.listening() }));
}

/** Works on all stores at once, and returns the result of the first. */
async function onAll<Result>(work: (content: PeerContent) => Promise<Result>): Promise<Result> {
  return (await Promise.all(nodes.map(({ content }) => work(content))))[0] as Result;
}

export function meet(places: readonly Place[]): void {
  known = places.map(({ id }) => id);
  for (const { transport } of nodes)
    for (const { id, addresses } of places) if (id !== transport.localId) transport.setAddresses(id, addresses);
}

export function put(mebibytes: number, seed: number): Promise<ContentHash> {
  return onAll((content) => content.put(randomChunks(mebibytes, seed), { tag: "current" }));
}

export async function fetch(hash: ContentHash): Promise<void> {
  await onAll((content) => content.tag("current", hash).then(() => content.fetch(hash)));
}

export async function readSlowly(hash: ContentHash): Promise<void> {
  for (const { content } of nodes) for await (const _chunk of content.read(hash)) await pause(1);
}

export async function verify(hash: ContentHash): Promise<void> {
  for (const { content } of nodes)
    if (!(await content.verify(hash))) throw new Error(`blob ${hash} is incomplete or damaged`);
}

export async function collect(): Promise<void> {
  await onAll((content) => content.collect());
}
