import type { VirtualHost } from "@revoada/fabric/internal";
import type { ConsensusStatus, Logger, Metrics, Transport } from "@revoada/fabric";
import { memoryNetwork, virtualClock, type VirtualClock } from "@revoada/fabric/memory";
import { ClusterClock } from "@revoada/utils";
import { expect, test } from "vitest";
import { ClockSync } from "../src/clocks/clock-sync.ts";
import { ClockCheck } from "../src/loop/clock-check.ts";
import type { FormationState } from "../src/machine/formation-state.ts";
import { formed, TestNode, type ClusterKit } from "./doubles/cluster-kit.ts";
import { nodeId } from "./doubles/keys.ts";

const names = ["a", "b", "c", "d", "e"] as const;

/** Voters on one time line with separate wall clocks. The test chooses the leader. */
class Voters {
  readonly clock: VirtualClock = virtualClock();
  readonly network = memoryNetwork({ clock: this.clock, latencyMs: 1 });
  readonly hosts = new Map<string, VirtualHost>();
  readonly transports = new Map<string, Transport>();
  readonly checks = new Map<string, ClockCheck>();
  readonly clocks = new Map<string, ClusterClock>();
  readonly syncs = new Map<string, ClockSync>();
  readonly lines: string[] = [];
  readonly gauges = new Map<string, number>();
  readonly #listeners: ((status: ConsensusStatus) => void)[] = [];
  readonly voters: readonly string[];
  #leader: string | undefined;
  #term = 1;

  constructor(voters: readonly string[]) {
    this.voters = voters;
  }

  static async of(count: number): Promise<Voters> {
    const voters = new Voters(names.slice(0, count));
    for (const name of [...voters.voters, "worker"]) await voters.#add(name);
    return voters;
  }

  async #add(name: string): Promise<void> {
    const host = this.clock.host(name);
    this.hosts.set(name, host);
    const transport = this.network.transport(nodeId(name));
    this.transports.set(name, transport);
    await this.clock.run(transport.start());
    const say = (level: string) => (_message: string, fields?: Readonly<Record<string, unknown>>) =>
      void this.lines.push(`${name} ${level} ${String(fields?.["aheadMs"])}`);
    const logger: Logger = { ...quiet, warn: say("warn"), info: say("info") };
    const metrics: Metrics = {
      count() {},
      observe() {},
      gauge: (key, value) => void this.gauges.set(`${name} ${key}`, value),
    };
    const consensus = {
      status: () => this.#statusOf(name),
      onChange: (listener: (status: ConsensusStatus) => void) => {
        this.#listeners.push(listener);
        return () => undefined;
      },
    };
    const clock = new ClusterClock(host);
    const sync = new ClockSync({
      transport,
      clock,
      logger,
      metrics,
      sources: () => ({ voters: this.voters.map((voter) => nodeId(voter)), others: [] }),
      isLeader: () => this.#leader === name,
      committedMs: () => 0,
      onChange() {},
    });
    this.clocks.set(name, clock);
    this.syncs.set(name, sync);
    this.checks.set(name, new ClockCheck({ consensus, clock, sync }));
  }

  #statusOf(name: string): ConsensusStatus {
    const voters = this.voters.map((voter) => ({ id: nodeId(voter) }));
    const role = this.#leader === name ? "leader" : "follower";
    return { id: nodeId(name), role, term: this.#term, configuration: { voters } } as unknown as ConsensusStatus;
  }

  /** Makes a node the leader of a new term, or clears the leader. The first call boots all nodes. */
  async elect(name: string | undefined): Promise<ClockCheck> {
    if (this.#term === 1) for (const sync of this.syncs.values()) sync.start();
    this.#term += 1;
    this.#leader = name;
    for (const listener of this.#listeners) listener(this.#statusOf(name ?? "a"));
    await this.clock.advanceAsync(10);
    return this.check(name ?? "a");
  }

  check(name: string): ClockCheck {
    const check = this.checks.get(name);
    if (check === undefined) throw new Error(`there is no ${name}`);
    return check;
  }

  jump(name: string, deltaMs: number): void {
    this.hosts.get(name)?.jumpWall(deltaMs);
  }

  stop(name: string): void {
    this.syncs.get(name)?.stop();
    this.syncs.delete(name);
  }

  /** The nodes whose time is not the true one. */
  misled(): readonly string[] {
    return [...this.syncs.keys()].filter(
      (name) => Math.abs((this.clocks.get(name)?.wallMs() ?? 0) - this.wallMs()) > 5,
    );
  }

  wallMs(): number {
    return Math.floor(this.clock.wallMs());
  }
}

const quiet: Logger = { debug() {}, info() {}, warn() {}, error() {}, child: () => quiet };
const hourMs = 3_600_000;

test("a leader reports once that its clock is over five seconds from the median, and again on recovery", async () => {
  const voters = await Voters.of(3);
  const check = await voters.elect("a");
  expect(check.verdict()).toEqual({ aheadMs: 0, trusted: true });
  for (const [jumpMs, aheadMs, trusted] of [
    [5_000, 0, true],
    [500, 5_500, false],
    [hourMs, hourMs + 5_500, false],
    [-hourMs - 5_500, 0, true],
    [-6_000, -6_000, false],
  ] as const) {
    voters.jump("a", jumpMs);
    await voters.clock.advanceAsync(6_000);
    expect(check.verdict()).toMatchObject({ trusted });
    expect(Math.abs((check.verdict()?.aheadMs ?? 0) - aheadMs)).toBeLessThanOrEqual(2);
    expect(voters.gauges.get("a revoada_cluster_clock_trusted")).toBe(trusted ? 1 : 0);
    await voters.clock.advanceAsync(20_000);
  }
  expect(voters.lines.map((line) => line.split(" ").slice(0, 2).join(" "))).toEqual(["a warn", "a info", "a warn"]);
});

test("the leader's clock is outvoted by two of three voters, but not by one", async () => {
  const voters = await Voters.of(3);
  voters.jump("b", hourMs);
  const check = await voters.elect("a");
  expect(check.verdict()).toMatchObject({ trusted: true });
  voters.jump("c", hourMs);
  await voters.clock.advanceAsync(6_000);
  expect(check.verdict()).toMatchObject({ trusted: false });
});

test("a leader's time ignores a wall clock jump until the voters agree with it", async () => {
  const voters = await Voters.of(3);
  const check = await voters.elect("a");
  const startMs = check.nowMs(0);
  expect(Math.abs(startMs - voters.wallMs())).toBeLessThanOrEqual(1);
  for (const deltaMs of [hourMs, -2 * hourMs]) {
    voters.jump("a", deltaMs);
    await voters.clock.advanceAsync(10_000);
    expect(Math.abs(check.nowMs(0) - voters.wallMs())).toBeLessThanOrEqual(1);
  }
  voters.jump("a", hourMs + 4_000);
  await voters.clock.advanceAsync(6_000);
  expect(check.nowMs(0)).toBe(voters.wallMs() + 4_000);
});

test("a new leader whose wall clock is wrong uses the voters' median, however old the last command is", async () => {
  const voters = await Voters.of(3);
  const committedMs = voters.wallMs() - hourMs;
  voters.jump("b", hourMs);
  const check = await voters.elect("b");
  expect(check.verdict()).toMatchObject({ trusted: false });
  expect(Math.abs(check.nowMs(committedMs) - voters.wallMs())).toBeLessThanOrEqual(4);
  await voters.clock.advanceAsync(7_000);
  expect(Math.abs(check.nowMs(committedMs) - voters.wallMs())).toBeLessThanOrEqual(4);
});

test("committed time that is ahead runs at half speed until it is correct", async () => {
  const voters = await Voters.of(3);
  const check = await voters.elect("c");
  const aheadMs = voters.wallMs() + 20_000;
  expect(check.nowMs(aheadMs)).toBe(aheadMs);
  await voters.clock.advanceAsync(20_000);
  expect(check.nowMs(aheadMs)).toBe(aheadMs + 10_000);
  await voters.clock.advanceAsync(30_000);
  expect(Math.abs(check.nowMs(aheadMs) - voters.wallMs())).toBeLessThanOrEqual(1);
});

test("a new leader knows the time once a majority has answered, while another voter is silent", async () => {
  const voters = await Voters.of(3);
  voters.network.partition([nodeId("a")], [nodeId("b"), nodeId("c")]);
  const check = await voters.elect("b");
  await voters.clock.run(check.ready(new AbortController().signal), { withinMs: 100 });
  expect(Math.abs(check.nowMs(0) - voters.wallMs())).toBeLessThanOrEqual(1);
});

test("a leader without a majority of answers waits until it loses leadership", async () => {
  const voters = await Voters.of(3);
  voters.network.partition([nodeId("b")], [nodeId("a"), nodeId("c")]);
  const check = await voters.elect("b");
  let isReady = false;
  const ready = check.ready(new AbortController().signal).then(() => {
    isReady = true;
  });
  await voters.clock.advanceAsync(20_000);
  expect(isReady).toBe(false);
  await voters.elect("a");
  await voters.clock.run(ready);
  expect(isReady).toBe(true);
});

test("the last result is kept while too few voters answer", async () => {
  const voters = await Voters.of(5);
  const check = await voters.elect("a");
  voters.network.partition(
    ["a", "e"].map((name) => nodeId(name)),
    ["b", "c", "d"].map((name) => nodeId(name)),
  );
  voters.jump("a", hourMs);
  await voters.clock.advanceAsync(20_000);
  expect(check.verdict()).toEqual({ aheadMs: hourMs, trusted: false });
  expect(Math.abs(check.nowMs(0) - voters.wallMs())).toBeLessThanOrEqual(1);
  voters.network.heal();
  await voters.clock.advanceAsync(20_000);
  expect(check.verdict()).toMatchObject({ trusted: false });
});

const errors = [
  ["a month ahead", 720 * hourMs],
  ["in 1970", -virtualClock().wallMs()],
] as const;

test.each(errors)("a leader, voter or worker whose clock jumps to %s never reads that time", async (_, errorMs) => {
  const voters = await Voters.of(3);
  await voters.elect("a");
  for (const name of ["a", "b", "worker"])
    for (const jumpMs of [errorMs, -errorMs]) {
      voters.jump(name, jumpMs);
      expect(voters.misled()).toEqual([]);
      await voters.clock.advanceAsync(70_000);
      expect(voters.misled()).toEqual([]);
    }
});

test.each(errors)("a voter that boots %s misleads nobody while another voter is down", async (_, errorMs) => {
  const voters = await Voters.of(3);
  voters.stop("c");
  voters.jump("a", errorMs);
  await voters.elect("a");
  expect(voters.misled()).toEqual([]);
});

test("of two running voters, the one whose clock is set back is overruled", async () => {
  const voters = await Voters.of(3);
  voters.stop("c");
  await voters.elect("a");
  voters.jump("a", -hourMs);
  await voters.clock.advanceAsync(70_000);
  expect(voters.misled()).toEqual([]);
});

test("one clock that is set overrules two in 1970", async () => {
  const voters = await Voters.of(3);
  for (const name of ["a", "b"]) voters.jump(name, -voters.wallMs());
  await voters.elect("a");
  expect(voters.misled()).toEqual([]);
});

test("all nodes follow within two seconds when all clocks are set", async () => {
  const voters = await Voters.of(3);
  await voters.elect("a");
  for (const host of [voters.clock, ...voters.hosts.values()]) host.jumpWall(96 * hourMs);
  await voters.clock.advanceAsync(2_000);
  expect(voters.misled()).toEqual([]);
});

test("a lone voter uses its own clock at once", async () => {
  const voters = await Voters.of(1);
  voters.jump("a", hourMs);
  const check = await voters.elect("a");
  expect(check.nowMs(0)).toBe(voters.wallMs() + hourMs);
  expect(check.verdict()).toEqual({ aheadMs: 0, trusted: true });
});

test("a malformed answer is ignored", async () => {
  const voters = await Voters.of(3);
  for (const name of ["b", "c"]) voters.stop(name);
  for (const name of ["b", "c"])
    voters.transports
      .get(name)
      ?.handle({ name: "/revoada/clock/1", channel: "consensus" }, { onRequest: async () => Uint8Array.of(1) });
  const check = await voters.elect("a");
  expect(check.verdict()).toBe(undefined);
});

test("a leader whose clock is an hour ahead accepts valid tokens and reports the skew in its health", async () => {
  const { kit, nodes } = await formed("b", "c");
  const token = await kit.token({ ttlMs: 600_000 });
  const { timeMs } = stateOf(kit);
  kit.founder.host.jumpWall(hourMs);
  await kit.clock.advanceAsync(15_000);
  expect(kit.founder.cluster.health().clock).toMatchObject({ trusted: false });
  expect(nodes[1]?.cluster.health().clock).toBe(undefined);
  const newcomer = new TestNode(kit, "d");
  newcomer.joined = await kit.run(newcomer.ask(token));
  const after = stateOf(kit);
  expect(after.formation.nodes.has(nodeId("d"))).toBe(true);
  expect(after.timeMs).toBeGreaterThan(timeMs);
  expect(after.timeMs).toBeLessThanOrEqual(kit.clock.wallMs() + 1);
  kit.founder.host.jumpWall(-hourMs);
  await kit.clock.advanceAsync(15_000);
  expect(kit.founder.cluster.health().clock).toMatchObject({ trusted: true });
  await kit.clock.advanceAsync(600_000);
  await expect(kit.run(new TestNode(kit, "e").ask(token))).rejects.toThrow();
});

function stateOf(kit: ClusterKit): FormationState {
  const { state } = kit.founder.cluster.running().machine.formation;
  if (state === undefined) throw new Error("there is no genesis");
  return state;
}
