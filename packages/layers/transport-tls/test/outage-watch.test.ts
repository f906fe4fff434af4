import type { NodeId, ProbeResult } from "@revoada/fabric";
import { describe, expect, test } from "vitest";
import { OutageWatch, probeTargets } from "../src/outage-watch.ts";
import { ManualClock } from "./harness.ts";

/** Peers that each have one channel, whose ping has just been sent. */
function silentPeers(count = 1) {
  const clock = new ManualClock();
  const recoveries: { readonly atMs: number; readonly graceMs: number }[] = [];
  const channel = {
    heardAtMs: clock.monotonicMs() - 250,
    waitingSinceMs: clock.monotonicMs() as number | undefined,
    roundTripMs: 1,
    remoteAddress: "10.0.0.2",
    recover: (_outageMs: number, graceMs: number) => void recoveries.push({ atMs: clock.monotonicMs(), graceMs }),
  };
  const network = { answer: (): ProbeResult | undefined => undefined, delayMs: 0, probes: 0 };
  const watch = new OutageWatch({
    clock,
    channels: () => [channel],
    addresses: () => ["10.0.0.2:7400"],
    probe: (_addresses, timeoutMs) => {
      network.probes += 1;
      const answer = network.answer();
      const afterMs = answer === undefined ? timeoutMs : network.delayMs;
      return new Promise((resolve) => void clock.schedule(afterMs, () => resolve(answer ?? "unreachable")));
    },
    recovered: () => undefined,
  });
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 50) {
      clock.advance(50);
      for (let peer = 0; peer < count; peer++) watch.check(String(peer) as NodeId, clock.monotonicMs());
      for (let turn = 0; turn < 4; turn++) await Promise.resolve();
    }
  };
  return { clock, channel, network, recoveries, pass };
}

describe("a silent peer", () => {
  test.each([600, 3_000, 25_000])("is recovered within 200 ms after an outage of %i ms", async (outageMs) => {
    const { clock, network, recoveries, pass } = silentPeers();
    await pass(outageMs);
    expect(recoveries).toEqual([]);
    network.answer = () => "open";
    const backMs = clock.monotonicMs();
    await pass(5_000);
    expect(recoveries).toHaveLength(1);
    expect(recoveries[0]!.atMs - backMs).toBeLessThanOrEqual(200);
  });

  test.each([0, 600])("whose kernel answers the first probe after %i ms keeps its connections", async (delayMs) => {
    const { network, recoveries, pass } = silentPeers();
    Object.assign(network, { answer: () => "open", delayMs });
    await pass(10_000);
    expect([network.probes > 0, recoveries]).toEqual([true, []]);
  });

  test("keeps its connections when a single probe is lost", async () => {
    const { network, recoveries, pass } = silentPeers();
    network.answer = () => (network.probes === 1 ? undefined : "open");
    await pass(5_000);
    expect(recoveries).toEqual([]);
  });

  test("that is heard on another connection is not probed", async () => {
    const { channel, network, pass } = silentPeers();
    channel.heardAtMs += 300;
    await pass(5_000);
    expect(network.probes).toBe(0);
  });

  test("that is heard again but accepts no connections is not probed further", async () => {
    const { clock, channel, network, pass } = silentPeers();
    await pass(2_000);
    channel.heardAtMs = clock.monotonicMs();
    await pass(2_000);
    network.probes = 0;
    await pass(5_000);
    expect(network.probes).toBe(0);
  });

  test("is not probed after two minutes", async () => {
    const { network, pass } = silentPeers();
    await pass(125_000);
    network.probes = 0;
    await pass(5_000);
    expect(network.probes).toBe(0);
  });
});

test("a node that has lost 100 peers sends at most 80 probes a second, and recovers all", async () => {
  const { network, recoveries, pass } = silentPeers(100);
  await pass(5_000);
  expect(network.probes).toBeLessThanOrEqual(400);
  network.answer = () => "open";
  await pass(1_500);
  expect(recoveries).toHaveLength(100);
});

test.each([
  [["172.17.0.1:7400", "10.0.0.2:7401"], "::ffff:10.0.0.2", ["10.0.0.2:7401"]],
  [["node-2.example:7400"], "fd00::2", ["[fd00::2]:7400"]],
  [["node-2.example:7400", "10.0.0.2:7400"], undefined, ["10.0.0.2:7400"]],
])("a peer at %j that was last seen at %s is probed at %j", (addresses, remote, targets) => {
  expect(probeTargets(addresses, remote)).toEqual(targets);
});
