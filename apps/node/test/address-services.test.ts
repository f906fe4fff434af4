import { setImmediate } from "node:timers/promises";
import { type ClusterNode, type NodeService, type ServiceHost, silentLogger } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { describe, expect, test } from "vitest";
import { addressWatch } from "../src/address/address-watch.ts";
import { peerSearch } from "../src/address/peer-search.ts";
import type { HostAddress } from "../src/setup/host-address.ts";

/** Starts a service on node a of the voters a, b and c. */
async function running<Needs>(service: NodeService<Needs>, silentAtStart: readonly string[] = []) {
  const clock = virtualClock();
  const listeners = new Set<() => void>();
  const names = ["a", "b", "c"];
  const disconnected: string[] = [];
  let silent = silentAtStart;
  const byName = <T>(value: (name: string) => T) => new Map(names.map((name) => [name, value(name)]));
  const nodes = {
    list: () => names.map((id) => ({ id, isAlive: !silent.includes(id) }) as ClusterNode),
    formation: () => ({ nodes: byName(() => ({ replica: "voter" })) }),
    membership: () => ({ members: byName((name) => ({ status: silent.includes(name) ? "dead" : "alive" })) }),
    onChange(listener: () => void) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
  const transport = {
    listening: () => ["192.0.2.11:7400"],
    statistics: () => [{ peer: "b", connected: ["gossip"] }],
    disconnect: (peer: string) => disconnected.push(peer),
    redial: () => undefined,
  };
  const parts: Partial<Record<keyof ServiceHost, unknown>> = {
    ...{ clock, nodes, transport, logger: silentLogger },
    signal: new AbortController().signal,
    service: () => undefined,
  };
  const host = parts as Needs;
  const instance = await service.create();
  await instance.start(host);
  return {
    disconnected,
    problems: () => instance.problems?.(host),
    /** In steps, so that what a timer has begun can set the next one. */
    async pass(ms: number): Promise<void> {
      for (let leftMs = ms; leftMs > 0; leftMs -= 1_000) {
        clock.advance(Math.min(leftMs, 1_000));
        await setImmediate();
      }
    },
    silence(...ids: readonly string[]) {
      silent = ids;
      for (const listener of listeners) listener();
    },
  };
}

describe("a running node", () => {
  async function watching(options: { readonly link?: string; readonly hasMoved?: boolean }) {
    const state = { cidrs: ["192.0.2.11/24"], moves: 0, looks: 0 };
    const addresses = (): readonly HostAddress[] => {
      state.looks += 1;
      return state.cidrs.map((cidr) => ({ link: "lan7", address: cidr.replace(/\/.*/, ""), cidr }));
    };
    const isOwn = async (own: string): Promise<boolean> => addresses().some(({ address }) => address === own);
    const { link, hasMoved = false } = options;
    const node = await running(addressWatch({ link, hasMoved, addresses, isOwn, onMove: () => (state.moves += 1) }));
    await node.pass(1);
    return { state, ...node };
  }

  test("moves as soon as its peers fall silent, and drops the connections from its old address", async () => {
    const node = await watching({ link: "lan7" });
    node.state.cidrs = ["192.0.2.51/24"];
    node.silence("b", "c");
    await node.pass(200);
    expect([node.state.moves, node.disconnected]).toEqual([1, ["b"]]);
    await node.pass(60_000);
    expect(node.state.moves).toBe(1);
  });

  test.for(["10.1.0.5/24", "192.0.2.11/16"])("moves to %s without a sign from peers", async (cidr) => {
    const node = await watching({ link: "lan7" });
    node.state.cidrs = [cidr];
    await node.pass(5_000);
    expect(node.state.moves).toBe(1);
  });

  test("says that its link has no address, and stays if the same one returns", async () => {
    const node = await watching({ link: "lan7" });
    node.state.cidrs = [];
    await node.pass(60_000);
    expect(node.problems()).toMatchObject([{ message: expect.stringContaining("lan7 is down"), failsHealth: true }]);
    node.state.cidrs = ["192.0.2.11/24"];
    await node.pass(60_000);
    expect([node.state.moves, node.problems()]).toEqual([0, []]);
  });

  test("that has just moved does not follow a lease that flaps", async () => {
    const node = await watching({ link: "lan7", hasMoved: true });
    for (let flap = 0; flap < 10; flap += 1) {
      node.state.cidrs = [flap % 2 === 0 ? "192.0.2.51/24" : "192.0.2.11/24"];
      node.silence("b");
      await node.pass(3_000);
    }
    expect(node.state.moves).toBe(0);
    node.state.cidrs = ["192.0.2.51/24"];
    await node.pass(7_000);
    expect(node.state.moves).toBe(1);
  });

  test("with a fixed address does nothing at rest, and names the edit when the address is gone", async () => {
    const node = await watching({});
    await node.pass(60_000);
    expect(node.state.looks).toBe(1);
    node.state.cidrs = ["192.0.2.51/24"];
    node.silence("b", "c");
    await node.pass(10_000);
    expect(node.problems()).toMatchObject([{ message: expect.stringContaining('by "interface: lan7"') }]);
    expect(node.state.moves).toBe(0);
  });
});

describe("mDNS", () => {
  async function searching(hasMoved: boolean, silent: readonly string[], failures = 0) {
    const turns: boolean[] = [];
    const search = async (isOn: boolean): Promise<void> => {
      if (turns.push(isOn) <= failures) throw new Error("the port is taken");
    };
    return { turns, ...(await running(peerSearch({ hasMoved, search }), silent)) };
  }

  test.for<[string, boolean, readonly string[], number]>([
    ["soon after a move", true, ["c"], 1_000],
    ["later without a quorum", false, ["b", "c"], 30_000],
    ["only long after a failover", false, ["c"], 300_000],
  ])("starts %s, and stops when all members are back", async ([, hasMoved, silent, delayMs]) => {
    const node = await searching(hasMoved, silent);
    await node.pass(delayMs - 1);
    expect(node.turns).toEqual([]);
    await node.pass(1);
    node.silence("b");
    await node.pass(600_000);
    expect(node.turns).toEqual([true]);
    node.silence();
    expect(node.turns).toEqual([true, false]);
  });

  test("stays off on a node that has moved and reached all members, also when one then reboots", async () => {
    const node = await searching(true, ["b", "c"]);
    node.silence();
    node.silence("c");
    await node.pass(120_000);
    node.silence();
    await node.pass(600_000);
    expect(node.turns).toEqual([]);
  });

  test("is tried again until it starts", async () => {
    const node = await searching(true, ["c"], 2);
    await node.pass(600_000);
    expect(node.turns).toEqual([true, true, true]);
  });
});
