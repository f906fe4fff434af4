/** Three voters and a restricted worker on a virtual clock. The service is real; the test plays machines, moves and predictions. */
import {
  type AuditEvent,
  type Messenger,
  type PlainValue,
  type Reboots,
  rebootsKey,
  type ServiceHost,
} from "@revoada/fabric";
import type { RebootPlan, RebootReport } from "@revoada/reboot";
import { TestCluster, type TestNode } from "@revoada/service-kit/testing";
import { isDefect, sleepOrThrow } from "@revoada/utils";
import type { Prediction } from "@revoada/what-if";
import { type Outage, whatIfKey } from "@revoada/what-if/internal";
import { expect, onTestFinished, vi } from "vitest";
import type { Followed, System } from "../src/machine/system.ts";
import type { Moves } from "../src/moves/moves.ts";
import { rebootService } from "../src/service.ts";

type Handler = (payload: Uint8Array, call: { peer: string }) => Promise<Uint8Array>;

export class Machine {
  readonly name: string;
  boots = 1;
  /** How often its command has run. */
  orders = 0;
  /** `Infinity` for a machine that stays off. */
  bootMs = 40_000;
  /** What its command does. */
  effect: "reboots" | "nothing" | "fails" = "reboots";
  obstacle: string | undefined;
  requiredMs: number | undefined;
  /** True if each boot writes `/run/reboot-required` anew. */
  isAlwaysRequired = false;
  followed: Followed | undefined;
  /** What would be down without it. */
  outages: Partial<Outage>[] = [];
  readonly node: TestNode;
  readonly facts: Map<string, string>;
  /** A test may wrap it. */
  handler: Handler | undefined;
  onRequired: (() => void) | undefined;

  constructor(node: TestNode) {
    this.name = node.name;
    this.node = node;
    this.facts = node.facts;
  }

  get isAlive(): boolean {
    return this.node.isAlive;
  }
}

export class World {
  readonly cluster: TestCluster = new TestCluster({
    workers: ["w"],
    // Noon on a Monday.
    wallMs: Date.UTC(2027, 0, 4, 12),
    services: (node) => [
      rebootService({ systemOf: () => this.#systemOf(this.#machineOf(node)), loadMoves: async () => this.#moves() }),
    ],
    extend: (host, node) => this.#extend(host, this.#machineOf(node)),
  });
  readonly clock = this.cluster.clock;
  readonly catalog = this.cluster.catalog;
  readonly a = new Machine(this.cluster.node("a"));
  readonly b = new Machine(this.cluster.node("b"));
  readonly c = new Machine(this.cluster.node("c"));
  readonly worker = new Machine(this.cluster.node("w"));
  readonly machines = [this.a, this.b, this.c, this.worker];
  readonly voters = [this.a, this.b, this.c];
  readonly cordoned = new Set<string>();
  /** The reboots and the spreading of apps, in their order. */
  readonly events: string[] = [];
  missing: string[] = [];
  vacateError: Error | undefined;
  onSpread: (signal: AbortSignal) => unknown = () => undefined;
  readonly audited: AuditEvent[] = [];
  mostDown = 0;
  /** Called before each write and each move, and after each write. */
  onEffect: () => void = () => undefined;
  #leader = this.a;

  static async start(): Promise<World> {
    // So that the service's own imports take no real time.
    await Promise.all([import("../src/commands.ts"), import("../src/leader.ts")]);
    const world = new World();
    await world.cluster.start();
    onTestFinished(async () => {
      await world.cluster[Symbol.asyncDispose]();
      expect(world.cluster.logs.filter(({ fields }) => isDefect(fields["error"]))).toEqual([]);
    });
    await world.pass(1);
    return world;
  }

  get leader(): Machine | undefined {
    return this.voters.filter(({ isAlive }) => isAlive).length >= 2 ? this.#leader : undefined;
  }

  get leases(): readonly unknown[] {
    return this.a.node.host.catalog.leases.duties();
  }

  /** As another service would. */
  takeLease(duty: string, holder: string): Promise<unknown> {
    return this.a.node.host.catalog.leases.grant({ duty, holder, ttlMs: 60_000 });
  }

  get orders(): readonly number[] {
    return this.machines.map(({ orders }) => orders);
  }

  async pass(seconds: number): Promise<void> {
    const stepMs = Math.max(500, 5 * seconds);
    for (let passedMs = 0; passedMs < 1000 * seconds; passedMs += stepMs) {
      if (passedMs === 0) await vi.dynamicImportSettled();
      this.clock.advance(stepMs);
      await new Promise(setImmediate);
    }
  }

  async call<Answer = RebootReport>(verb: string, parameters: object = {}, on: Machine = this.b): Promise<Answer> {
    return (await on.node.control.call(`reboot.${verb}`, parameters as PlainValue)) as Answer;
  }

  order(parameters: object = { all: true }): Promise<RebootPlan> {
    return this.call("start", { timeoutMs: 120_000, ...parameters });
  }

  async run(): Promise<RebootReport["run"]> {
    return (await this.call("status", {}, this.leader)).run;
  }

  problems(): readonly string[] {
    return this.leader!.node.problems().map(({ message }) => message);
  }

  /** The line in `revoada status`. */
  report(machine: Machine): string | undefined {
    return machine.node.statuses()[0]?.summary;
  }

  /** What other services are told. */
  get offered(): Reboots {
    return this.leader!.node.host.service(rebootsKey)!;
  }

  /** The machine whose absence they are to excuse. */
  excused(): string | undefined {
    return this.offered.present()?.node;
  }

  require(...machines: readonly Machine[]): void {
    for (const machine of machines) {
      machine.requiredMs = this.clock.wallMs();
      machine.onRequired?.();
    }
  }

  /** Ends a daemon, and leaves its machine on. */
  kill(machine: Machine): void {
    machine.node.crash();
    this.elect(this.#leader.isAlive ? this.#leader : undefined);
  }

  /** Without a choice, another live voter leads. */
  elect(choice?: Machine): void {
    this.#leader = choice ?? this.voters.find((one) => one.isAlive && one !== this.#leader) ?? this.#leader;
    this.mostDown = Math.max(this.mostDown, this.machines.filter(({ isAlive }) => !isAlive).length);
    this.cluster.elect(this.#leader.name);
    this.cluster.setQuorum(this.leader !== undefined);
  }

  boot(machine: Machine): Promise<void> {
    machine.boots += 1;
    machine.requiredMs = machine.isAlwaysRequired ? this.clock.wallMs() : undefined;
    return this.startDaemon(machine);
  }

  async startDaemon(machine: Machine): Promise<void> {
    machine.facts.clear();
    await machine.node.start();
    this.elect(this.#leader.isAlive ? this.#leader : undefined);
  }

  #systemOf(machine: Machine): System {
    return {
      readFollowed: () => machine.followed,
      writeFollowed: async (followed) => void (machine.followed = followed),
      bootId: () => `${machine.name}-${machine.boots}`,
      requiredMs: () => machine.requiredMs,
      watchRequired: (listener) => void (machine.onRequired = listener),
      obstacle: async () => machine.obstacle,
      reboot: async () => {
        machine.orders += 1;
        this.events.push(this.cordoned.has(machine.name) ? machine.name : `${machine.name} without a cordon`);
        if (machine.effect === "reboots") this.kill(machine);
        if (!machine.isAlive && machine.bootMs < Infinity)
          this.clock.schedule(machine.bootMs, () => void this.boot(machine));
        return machine.effect === "fails" ? "Access\ndenied" : undefined;
      },
    };
  }

  #moves(): Moves {
    const begin = (signal: AbortSignal): void => {
      this.onEffect();
      signal.throwIfAborted();
    };
    return {
      note: async () => "layout",
      vacate: async (node, _before, { signal, report }) => {
        begin(signal);
        this.cordoned.add(node);
        report("moving web");
        await sleepOrThrow(3_000, { clock: this.clock, signal });
        if (this.vacateError !== undefined) throw this.vacateError;
      },
      admit: async (node, _before, { signal }) => {
        begin(signal);
        this.cordoned.delete(node);
      },
      undo: async ({ signal }) => {
        begin(signal);
        this.cordoned.clear();
      },
      missing: async () => this.missing,
      spread: async (_before, { signal }) => {
        begin(signal);
        if (this.events.at(-1) !== "spread") this.events.push("spread");
        await this.onSpread(signal);
      },
    };
  }

  #predict(machine: Machine): Prediction {
    const remaining = this.voters.filter((one) => one.isAlive && one !== machine);
    const lost = {
      id: "quorum",
      kind: "quorum",
      subject: "the quorum",
      reason: "no-quorum",
      cause: "1 of 3 would remain",
    };
    const outages = remaining.length < 2 ? [lost] : machine.outages;
    return {
      lost: [machine.name],
      quorum: { voters: this.voters },
      programs: outages,
      outages,
    } as unknown as Prediction;
  }

  #machineOf(node: TestNode): Machine {
    return this.machines.find((one) => one.node === node)!;
  }

  #extend({ nodes, catalog, transport, service }: ServiceHost, machine: Machine): Partial<ServiceHost> {
    const ask = async (question: { nodes?: readonly string[] }) =>
      this.machines.filter((one) => question.nodes?.includes(one.name) ?? one.isAlive).map((one) => this.#predict(one));
    const txn: typeof catalog.txn = async (transaction, options) => {
      this.onEffect();
      options?.signal?.throwIfAborted();
      const result = await catalog.txn(transaction);
      this.onEffect();
      return result;
    };
    const handle: Messenger["handle"] = (protocol, { onRequest }) => {
      machine.handler = onRequest as unknown as Handler;
      return transport.handle(protocol, { onRequest: (payload, context) => machine.handler!(payload, context) });
    };
    const isMember = ({ name }: { name: string }): boolean => this.machines.some((one) => one.name === name);
    return {
      nodes: { ...nodes, list: () => nodes.list().filter(isMember) },
      catalog: { ...catalog, txn },
      transport: { ...transport, handle },
      service: (key) => (key.name === whatIfKey.name ? ({ ask } as never) : service(key)),
      auditor: () => ({ record: (event) => void this.audited.push(event) }),
    };
  }
}
