import { mkdirSync } from "node:fs";
import {
  FabricError,
  type NodeId,
  type NodeService,
  type PlainValue,
  type ServiceHost,
  type ServiceInstance,
  type ServiceMethod,
  type ServiceProblem,
  type ServiceStatus,
} from "@revoada/fabric";
import type { VirtualClock } from "@revoada/fabric/memory";
import { toPlain } from "@revoada/utils";
import type { CommandClient } from "../command.ts";
import { loadBuilder } from "../schema.ts";
import { acrossWire, type Endpoint } from "./network.ts";

type VirtualHost = ReturnType<VirtualClock["host"]>;

/** A node of a {@link TestCluster}. */
export interface TestNode {
  readonly name: string;
  /** Equal to the name. */
  readonly id: NodeId;
  /** What it gossips. */
  readonly facts: Map<string, string>;
  /** The host of its present run. */
  readonly host: ServiceHost;
  /** Its control socket, for a command's `call` and `stream`. */
  readonly control: CommandClient;
  readonly isAlive: boolean;
  /** Set it to false for a node that is out of touch with the majority. */
  hasQuorum: boolean;
  /** Set it to true for a node that reaches no other, and so has no quorum. */
  isCutOff: boolean;
  replica: "voter" | "learner" | "none";
  /** Starts the services anew. A node that runs crashes first. */
  start(): Promise<void>;
  /** Stops in order: `beforeStop`, then the disposal of each service. */
  stop(): Promise<void>;
  /** Stops as in a power cut: no timer, write or message follows. */
  crash(): void;
  problems(): readonly ServiceProblem[];
  statuses(): readonly ServiceStatus[];
}

/** One run of a node. */
export interface Run extends Endpoint {
  readonly clock: VirtualHost;
  readonly instances: ServiceInstance[];
}

/** What a node needs of its cluster. */
export interface Surroundings {
  readonly clock: { host(name: string): VirtualHost };
  services(node: TestNode): readonly NodeService[];
  hostOf(node: Member, run: Run): ServiceHost;
  changed(): void;
}

export class Member implements TestNode {
  readonly name: string;
  readonly id: NodeId;
  readonly isLimited: boolean;
  readonly facts: Map<string, string> = new Map();
  readonly control: CommandClient;
  generation = 0;
  run: Run;
  readonly #cluster: Surroundings;
  #end = new AbortController();
  #started = new AsyncDisposableStack();
  #host: ServiceHost | undefined;
  #hasQuorum = true;
  #isCutOff = false;
  #replica: TestNode["replica"];

  constructor(name: string, isLimited: boolean, cluster: Surroundings) {
    this.name = name;
    this.id = name as NodeId;
    this.isLimited = isLimited;
    this.#replica = isLimited ? "none" : "voter";
    this.#cluster = cluster;
    this.run = this.#newRun();
    this.control = {
      call: async (method, parameters = null, options) =>
        (await Array.fromAsync(this.#answer(method, parameters, options)))[0] ?? null,
      stream: (method, parameters = null, options) => this.#answer(method, parameters, options),
    };
  }

  get host(): ServiceHost {
    return (this.#host ??= this.#cluster.hostOf(this, this.run));
  }

  get isAlive(): boolean {
    return !this.run.signal.aborted;
  }

  get hasQuorum(): boolean {
    return this.#hasQuorum && !this.#isCutOff;
  }

  set hasQuorum(hasQuorum: boolean) {
    this.#hasQuorum = hasQuorum;
    this.#cluster.changed();
  }

  get isCutOff(): boolean {
    return this.#isCutOff;
  }

  set isCutOff(isCutOff: boolean) {
    this.#isCutOff = isCutOff;
    this.#cluster.changed();
  }

  get replica(): TestNode["replica"] {
    return this.#replica;
  }

  set replica(replica: TestNode["replica"]) {
    this.#replica = replica;
    this.#cluster.changed();
  }

  async start(): Promise<void> {
    this.crash();
    this.#end = new AbortController();
    this.#started = new AsyncDisposableStack();
    this.#host = undefined;
    this.run = this.#newRun();
    this.generation += 1;
    this.#cluster.changed();
    const { host, run } = this;
    const started = this.#started;
    mkdirSync(host.directory, { recursive: true });
    // Virtual time does not wait for the disk.
    await loadBuilder();
    for (const service of this.#cluster.services(this)) {
      const instance = await service.create();
      const result = await instance.start(host);
      if (typeof result?.[Symbol.asyncDispose] === "function") started.use(result);
      run.instances.push(instance);
    }
  }

  async stop(): Promise<void> {
    for (const instance of this.run.instances.toReversed()) await instance.beforeStop?.("stopped");
    await this.#started.disposeAsync();
    this.crash();
  }

  crash(): void {
    this.run.clock.stop();
    this.#end.abort();
    this.run.instances.length = 0;
    this.#cluster.changed();
  }

  problems(): readonly ServiceProblem[] {
    return this.run.instances.flatMap((instance) => instance.problems?.(this.host) ?? []);
  }

  statuses(): readonly ServiceStatus[] {
    return this.run.instances.flatMap((instance) => instance.status?.(this.host) ?? []);
  }

  #newRun(): Run {
    const clock = this.#cluster.clock.host(this.name);
    return { id: this.id, clock, handlers: new Map(), signal: this.#end.signal, instances: [] };
  }

  #methodOf(name: string): ServiceMethod {
    if (!this.isAlive) throw new FabricError("CONTROL_CLOSED", `${this.name} does not run`, { retryable: true });
    const method = this.run.instances.flatMap(({ methods = [] }) => methods).find((one) => one.name === name);
    if (method === undefined) throw new FabricError("CONTROL_UNKNOWN_METHOD", `there is no method ${name}`);
    return method;
  }

  async *#answer(
    name: string,
    parameters: PlainValue,
    options?: { readonly signal?: AbortSignal | undefined },
  ): AsyncIterable<PlainValue> {
    const method = this.#methodOf(name);
    const over = new AbortController();
    const signal = AbortSignal.any([over.signal, this.run.signal, options?.signal ?? over.signal]);
    const call = { host: this.host, signal };
    try {
      const items = "stream" in method ? method.stream(parameters, call) : [await method.answer(parameters, call)];
      for await (const item of items) yield toPlain(item ?? null);
    } catch (error) {
      throw acrossWire(error, "CONTROL_INTERNAL");
    } finally {
      over.abort();
    }
  }
}
