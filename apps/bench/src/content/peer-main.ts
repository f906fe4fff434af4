/** A process that runs content stores over TLS on loopback, as `Peer` orders. */
import { hash as digest } from "node:crypto";
import { mkdirSync, openSync, writeSync } from "node:fs";
import { join } from "node:path";
import { openContent, type PeerContent } from "@revoada/content-p2p";
import { silentMetrics, type Metrics, type NodeId, type Transport } from "@revoada/fabric";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { tlsTransport } from "@revoada/transport-tls";
import { pause } from "../host.ts";
import { takeOrders } from "../processes.ts";
import type { Place } from "../transport/orders.ts";
import { randomChunks, type Order } from "./peer.ts";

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

async function open({ directory, options }: Extract<Order, { type: "open" }>): Promise<Place[]> {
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

async function carryOut(
  { transport, content }: (typeof nodes)[number],
  order: Exclude<Order, { type: "open" }>,
): Promise<unknown> {
  switch (order.type) {
    case "meet":
      known = order.places.map(({ id }) => id);
      for (const { id, addresses } of order.places) if (id !== transport.localId) transport.setAddresses(id, addresses);
      return undefined;
    case "put":
      return content.put(randomChunks(order.mebibytes, order.seed), { tag: "current" });
    case "fetch":
      await content.tag("current", order.hash);
      return content.fetch(order.hash);
    case "read-slowly":
      for await (const _chunk of content.read(order.hash)) await pause(1);
      return undefined;
    case "verify":
      if (await content.verify(order.hash)) return undefined;
      throw new Error(`blob ${order.hash} is incomplete or damaged`);
    case "collect":
      return content.collect();
  }
}

takeOrders<Order>(async (order) =>
  order.type === "open" ? open(order) : (await Promise.all(nodes.map((node) => carryOut(node, order))))[0],
);
