/** Three voters and a restricted worker on a virtual clock. The service is real; the test plays machines, moves and predictions. */
import {
  type AuditEvent,
  FabricError,
  type PlainValue,
  type Reboots,
  rebootsKey,
  type ServiceHost,
  type ServiceInstance,
  silentLogger,
} from "@revoada/fabric";
import { memoryCatalog, seededRandom, virtualClock } from "@revoada/fabric/memory";
import type { RebootPlan, RebootReport } from "@revoada/reboot";
import { isDefect, sleepOrThrow } from "@revoada/utils";
import type { Prediction } from "@revoada/what-if";
import type { Outage } from "@revoada/what-if/internal";
import { expect, onTestFinished, vi } from "vitest";
import type { Followed, System } from "../src/machine/system.ts";
import type { Moves } from "../src/moves/moves.ts";
import { createService } from "../src/service.ts";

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
  facts = new Map<string, string>();
  daemon: { instance: ServiceInstance; host: ServiceHost; stop: () => unknown } | undefined;
  handler: Handler | undefined;
  onRequired: (() => void) | undefined;

  constructor(name: string) {
    this.name = name;
  }

  get isAlive(): boolean {
    return this.daemon !== undefined;
  }
}

export class World {
  /** Noon on a Monday. */
  readonly clock = virtualClock({ wallMs: Date.UTC(2027, 0, 4, 12) });
  readonly catalog = memoryCatalog();
  readonly a = new Machine("a");
  readonly b = new Machine("b");
  readonly c = new Machine("c");
  readonly worker = new Machine("w");
  readonly machines = [this.a, this.b, this.c, this.worker];
  readonly voters = [this.a, this.b, this.c];
  readonly cordoned = new Set<string>();
  /** The reboots and the spreading of apps, in their order. */
  readonly events: string[] = [];
  leases: { id: number; duty: string; holder: string }[] = [];
  missing: string[] = [];
  vacateError: Error | undefined;
  onSpread: (signal: AbortSignal) => unknown = () => undefined;
  readonly audited: AuditEvent[] = [];
  mostDown = 0;
  /** Called before each write and each move, and after each write. */
  onEffect: () => void = () => undefined;
  #leader = this.a;
  readonly #listeners = new Set<() => void>();
  readonly #random = seededRandom(1);
  readonly #defects: unknown[] = [];

  static async start(): Promise<World> {
    // So that the service's own imports take no real time.
    await Promise.all([import("../src/commands.ts"), import("../src/leader.ts")]);
    const world = new World();
    for (const machine of world.machines) await world.startDaemon(machine);
    onTestFinished(() => {
      for (const machine of world.machines) world.kill(machine);
      expect(world.#defects).toEqual([]);
    });
    await world.pass(1);
    return world;
  }

  get leader(): Machine | undefined {
    return this.voters.filter(({ isAlive }) => isAlive).length >= 2 ? this.#leader : undefined;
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
    const { instance, host } = on.daemon!;
    const method = instance.methods!.find(({ name }) => name === `reboot.${verb}`)!;
    const call = { host, signal: new AbortController().signal };
    return ("answer" in method && (await method.answer(parameters as PlainValue, call))) as Answer;
  }

  order(parameters: object = { all: true }): Promise<RebootPlan> {
    return this.call("start", { timeoutMs: 120_000, ...parameters });
  }

  async run(): Promise<RebootReport["run"]> {
    return (await this.call("status", {}, this.leader)).run;
  }

  problems(): readonly string[] {
    const { instance, host } = this.leader!.daemon!;
    return instance.problems!(host).map(({ message }) => message);
  }

  /** The line in `revoada status`. */
  report(machine: Machine): string | undefined {
    const { instance, host } = machine.daemon ?? {};
    return host && instance!.status!(host)?.summary;
  }

  /** What other services are told. */
  get offered(): Reboots {
    return this.leader!.daemon!.instance.offers!.find(({ name }) => name === rebootsKey.name)!.api as Reboots;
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

  /** Returns the function that restores it. Like a real restore, that gives each key the version 1. */
  async snapshot(): Promise<() => Promise<unknown>> {
    const all = { start: Uint8Array.of(0), end: Uint8Array.of(255, 255) };
    const { entries } = await this.catalog.range(all);
    const puts = entries.map(({ key, value }) => ({ type: "put", key, value }) as const);
    return () =>
      Promise.all([
        this.catalog.txn({ compare: [], then: [{ type: "delete", key: all.start, end: all.end }], else: [] }),
        this.catalog.txn({ compare: [], then: puts, else: [] }),
      ]);
  }

  /** Ends a daemon, and leaves its machine on. */
  kill(machine: Machine): void {
    machine.daemon?.stop();
    machine.daemon = undefined;
    this.elect(this.#leader.isAlive ? this.#leader : undefined);
  }

  /** Without a choice, another live voter leads. */
  elect(choice?: Machine): void {
    this.#leader = choice ?? this.voters.find((one) => one.isAlive && one !== this.#leader) ?? this.#leader;
    this.mostDown = Math.max(this.mostDown, this.machines.filter(({ isAlive }) => !isAlive).length);
    for (const listener of this.#listeners) listener();
  }

  boot(machine: Machine): Promise<void> {
    machine.boots += 1;
    machine.requiredMs = machine.isAlwaysRequired ? this.clock.wallMs() : undefined;
    return this.startDaemon(machine);
  }

  async startDaemon(machine: Machine): Promise<void> {
    machine.facts = new Map();
    const host = this.#hostOf(machine);
    const instance = createService(
      () => this.#systemOf(machine),
      async () => this.#moves(),
    );
    const running = (await instance.start(host)) as AsyncDisposable;
    machine.daemon = { instance, host, stop: () => running[Symbol.asyncDispose]() };
    this.elect(this.#leader.isAlive ? this.#leader : undefined);
    if (this.machines.every(({ boots, isAlive }) => boots === 1 && isAlive)) this.mostDown = 0;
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

  #catalogOf(): object {
    const requireQuorum = (): void => {
      if (this.leader === undefined) throw new FabricError("RAFT_NO_QUORUM", "no quorum", { retryable: true });
    };
    const { catalog } = this;
    const leases = {
      list: async () => this.leases,
      duties: () => this.leases.map((one) => ({ ...one, lease: one.id })),
      grant: async (lease: { duty: string; holder: string }) => {
        if (this.leases.some(({ duty }) => duty === lease.duty)) throw new FabricError("CATALOG_DUTY_HELD", "held");
        this.leases.push({ ...lease, id: catalog.revision() });
      },
      keepAlive: async () => undefined,
      revoke: async (id: number) => void (this.leases = this.leases.filter((one) => one.id !== id)),
    };
    return {
      leases,
      watch: catalog.watch.bind(catalog),
      get: async (key: Uint8Array) => (requireQuorum(), catalog.get(key)),
      range: async (...[request, options]: Parameters<typeof catalog.range>) => {
        options?.signal?.throwIfAborted();
        if (options?.consistency !== "stale") requireQuorum();
        return catalog.range(request);
      },
      txn: async (...[transaction, options]: Parameters<typeof catalog.txn>) => {
        this.onEffect();
        options?.signal?.throwIfAborted();
        requireQuorum();
        const result = await catalog.txn(transaction);
        this.onEffect();
        return result;
      },
    };
  }

  #hostOf(machine: Machine): ServiceHost {
    const { name } = machine;
    const records = this.machines.map(
      (one) =>
        [one.name, one === this.worker ? { replica: "none", limitedTo: "worker" } : { replica: "voter" }] as const,
    );
    const onChange = (listener: () => void) => {
      const own = (): void => listener();
      this.#listeners.add(own);
      return () => this.#listeners.delete(own);
    };
    const set = (key: string, value: string): void => {
      machine.facts.set(key, value);
      for (const listener of this.#listeners) listener();
    };
    const status = () => ({ role: this.leader === machine ? "leader" : "follower", quorum: this.leader !== undefined });
    const note = (_message: string, fields?: { error?: unknown }) =>
      isDefect(fields?.error) && this.#defects.push(fields);
    const logger = { ...silentLogger, warn: note, error: note, child: () => logger };
    const ask = async ({ nodes }: { nodes?: readonly string[] }) =>
      this.machines.filter((one) => nodes?.includes(one.name) ?? one.isAlive).map((one) => this.#predict(one));
    return {
      node: { id: name, name },
      directory: name,
      nodes: {
        onChange,
        leader: () => this.leader?.name,
        formation: () => ({ nodes: new Map<string, object>(records) }),
        list: () =>
          this.machines.map((one) => ({ id: one.name, name: one.name, isAlive: one.isAlive, facts: one.facts })),
      },
      cluster: { gossip: () => ({ set }), replica: () => ({ consensus: { status, onChange } }) },
      transport: {
        handle(_protocol: unknown, { onRequest }: { onRequest: Handler }) {
          machine.handler = onRequest;
          return () => undefined;
        },
        request: (to: string, _protocol: unknown, payload: Uint8Array) =>
          this.machines.find((one) => one.name === to)!.handler!(payload, { peer: name }),
      },
      catalog: this.#catalogOf(),
      objects: { list: async () => ({ items: [] }) },
      service: () => ({ ask }),
      auditor: () => ({ record: (event: AuditEvent) => this.audited.push(event) }),
      clock: this.clock,
      random: this.#random,
      logger,
    } as unknown as ServiceHost;
  }
}
