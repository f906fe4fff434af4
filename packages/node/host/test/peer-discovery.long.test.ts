import { identityFromSeed } from "@revoada/attest-blake3";
import { silentLogger, silentMetrics, type Logger, type NodeId, type Transport } from "@revoada/fabric";
import { memoryNetwork, seededRandom, virtualClock } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { keyProbe, tlsTransport } from "@revoada/transport-tls";
import { describe, expect, onTestFinished, test } from "vitest";
import { PeerDiscovery } from "../src/peers/peer-discovery.ts";
import { libp2p, seeds, type DiscoverySource } from "../src/peers/sources.ts";

const group = new Uint8Array(32).fill(7);
const seedOf = (name: number): Uint8Array => new Uint8Array(32).fill(name);
const idOf = (name: number): NodeId => identityFromSeed(seedOf(name)).id;

/** A transport on loopback that was started. */
async function transportOf(name: number): Promise<Transport> {
  const transport = tlsTransport({
    privateKey: seedOf(name),
    listen: ["127.0.0.1:0"],
    clock: systemClock(),
    random: systemRandom(),
  });
  await transport.start();
  onTestFinished(() => transport.shutdown());
  return transport;
}

/** A node's discovery, and the addresses that it passes to the transport. */
async function finding(
  name: number,
  sources: readonly DiscoverySource[],
  known: (id: NodeId) => readonly string[] = () => [],
): Promise<{
  readonly finding: PeerDiscovery;
  readonly all: ReadonlyMap<NodeId, readonly string[]>;
  told(id: NodeId): Promise<readonly string[]>;
}> {
  const transport = await transportOf(name);
  const told = new Map<NodeId, readonly string[]>();
  const waiting = new Map<NodeId, () => void>();
  const setAddresses = transport.setAddresses.bind(transport);
  transport.setAddresses = (id, addresses) => {
    setAddresses(id, addresses);
    told.set(id, addresses);
    waiting.get(id)?.();
  };
  const made = new PeerDiscovery({
    sources,
    identify: keyProbe,
    privateKey: seedOf(name),
    transport,
    known,
    clock: systemClock(),
    random: systemRandom(),
    logger: silentLogger,
    metrics: silentMetrics,
  });
  onTestFinished(() => made[Symbol.asyncDispose]());
  return {
    finding: made,
    all: told,
    async told(id) {
      while (!told.has(id)) await new Promise<void>((resolve) => void waiting.set(id, resolve));
      return told.get(id) ?? [];
    },
  };
}

describe("finding others", () => {
  test("probes the id of a seed without one, and lists discovered addresses before known ones", async () => {
    const [address = ""] = (await transportOf(2)).listening();
    const { finding: made, told } = await finding(1, [seeds([address])], (id) => (id === idOf(2) ? ["old:1"] : []));
    expect(made.isLooking).toBe(true);
    await made.meet(group);
    expect(await told(idOf(2))).toEqual([address, "old:1"]);
    expect(made.addressesOf(idOf(2))).toEqual([address, "old:1"]);
  });

  test("uses a seed's stated id as a dialling hint", async () => {
    const { finding: made, told } = await finding(1, [seeds([`${idOf(3)}@127.0.0.1:1`])]);
    await made.meet(group);
    expect(await told(idOf(3))).toEqual(["127.0.0.1:1"]);
  });

  test("keeps running for the same group, and restarts for another", async () => {
    const first = await finding(1, [libp2p({ listen: "127.0.0.1:0" })]);
    await first.finding.meet(group);
    await first.finding.meet(Uint8Array.from(group));
    await first.finding.meet(new Uint8Array(32).fill(8));
    expect(first.finding.addressesOf(idOf(2))).toEqual([]);
  });

  test("adopts new settings, and keeps the old ones if the new ones cannot work", async () => {
    const { finding: made, told } = await finding(1, []);
    await made.meet(group);
    expect(made.isLooking).toBe(false);
    await made.reconfigure([seeds([`${idOf(3)}@127.0.0.1:1`])]);
    expect(made.isLooking).toBe(true);
    expect(await told(idOf(3))).toEqual(["127.0.0.1:1"]);
    await expect(made.reconfigure([libp2p({ listen: "no address" })])).rejects.toThrow();
    expect(made.addressesOf(idOf(3))).toEqual(["127.0.0.1:1"]);
    await made.reconfigure([]);
    expect(made.isLooking).toBe(false);
  });

  test("skips live, foreign and removed nodes", async () => {
    const addresses = [2, 3, 4, 5].map((name) => `${idOf(name)}@127.0.0.1:${name}`);
    const { finding: made, told, all } = await finding(1, [seeds(addresses)]);
    const members = new Map([[idOf(2), { status: "alive" }]]);
    made.shun((id) => id === idOf(4));
    made.follow({ view: () => ({ self: idOf(1), members }) as never }, (id) => id !== idOf(3));
    await made.meet(group);
    await told(idOf(5));
    expect([...all.keys()]).toEqual([idOf(5)]);
  });

  test("starts nothing if no source is configured", async () => {
    const clock = virtualClock();
    const network = memoryNetwork({ clock, random: seededRandom("none"), directory: false });
    const quiet = new PeerDiscovery({
      sources: [],
      identify: keyProbe,
      privateKey: seedOf(1),
      transport: network.transport(idOf(1)),
      known: () => ["known:1"],
      clock,
      random: seededRandom("none"),
      logger: silentLogger,
      metrics: silentMetrics,
    });
    await quiet.meet(group);
    expect([quiet.isLooking, quiet.addressesOf(idOf(2))]).toEqual([false, ["known:1"]]);
    await quiet[Symbol.asyncDispose]();
  });

  test("warns about network discovery from a host-local address", async () => {
    const warnings: string[] = [];
    const logger: Logger = { ...silentLogger, warn: (message) => void warnings.push(message), child: () => logger };
    const transport = await transportOf(1);
    const made = new PeerDiscovery({
      sources: [libp2p({ listen: "127.0.0.1:1", mdns: true })],
      identify: keyProbe,
      privateKey: seedOf(1).subarray(1),
      transport,
      known: () => [],
      clock: systemClock(),
      random: systemRandom(),
      logger,
      metrics: silentMetrics,
    });
    // An invalid key fails the start before anything is sent on the host's network.
    await expect(made.meet(group)).rejects.toMatchObject({ code: "FABRIC_INVALID_VALUE" });
    expect(warnings).toHaveLength(1);
    await made[Symbol.asyncDispose]();
  });
});
