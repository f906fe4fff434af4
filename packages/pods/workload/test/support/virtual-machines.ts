import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { sessionTimings, type VirtualHost } from "@revoada/fabric/internal";
import { jsonObjectCodec } from "@revoada/fabric/memory";
import { objectCatalog, privateCatalog } from "@revoada/fabric/objects";
import type { WitnessAnswer } from "@revoada/utils/runtime";
import { WitnessedNodes } from "@revoada/workload";
import { type NodeAgent, nodeAgent } from "@revoada/workload/agent";
import { nodeProblemKeys, shuttingDown } from "../../src/contract/node-problems.ts";
import { workloadKeys } from "../../src/contract/session.ts";
import { TestCluster, type TestNode } from "../support.ts";
import { CatalogLink, MemoryLeases } from "./memory-leases.ts";
import { VirtualImages, type VirtualRegistry } from "./virtual-images.ts";
import { type VirtualRun, VirtualRuntime } from "./virtual-runtime.ts";

/** How soon the cluster notices that processes are gone, and that a machine fell silent. */
const goneMs = 1_000;
const silentMs = 3_000;

/** A virtual machine with the production agent. Its daemon and supervisor fail independently. */
export class VirtualMachine implements Disposable {
  readonly name: string;
  readonly images: VirtualImages | undefined;
  readonly #cluster: VirtualMachines;
  readonly #architecture: string;
  #supervisor: VirtualHost;
  #runtime: VirtualRuntime;
  #daemon: VirtualHost | undefined;
  #link: CatalogLink | undefined;
  #agent: NodeAgent | undefined;
  #outages = 0;
  #isReachable = true;

  constructor({ name, architecture = "amd64" }: TestNode, cluster: VirtualMachines) {
    this.#architecture = architecture;
    this.name = name;
    this.#cluster = cluster;
    this.images = cluster.registry && new VirtualImages(name, cluster.registry, architecture);
    [this.#supervisor, this.#runtime] = this.#startSupervisor();
    this.startNode();
  }

  /** Does not wait for the agent: one that is dead or cut off would never be done. */
  [Symbol.dispose](): void {
    void this.#agent?.[Symbol.asyncDispose]();
  }

  #startSupervisor(): [VirtualHost, VirtualRuntime] {
    const host = this.#cluster.clock.host(`${this.name}/supervisor`);
    const { ignoresTerm } = this.#cluster;
    return [
      host,
      new VirtualRuntime(this.name, host, {
        ignoresTerm,
        images: this.images,
        onRun: (run) => this.#cluster.runs.push(run),
      }),
    ];
  }

  startNode(): void {
    const { clock, memory, leases, nodes, directory } = this.#cluster;
    this.#daemon = clock.host(`${this.name}/node`);
    this.#link = new CatalogLink(memory, leases, this.#daemon);
    const catalog = this.#link.catalog();
    this.#agent = nodeAgent({
      node: { id: nodes.idOf(this.name), name: this.name, address: "127.0.0.1" },
      objects: objectCatalog(catalog, jsonObjectCodec()),
      session: {
        keys: privateCatalog(catalog, workloadKeys),
        leases: this.#link.leases(),
        strategy: () => this.#cluster.sessions,
      },
      runtimes: [this.#runtime],
      nodeInfo: { architecture: this.#architecture },
      directory: join(directory, this.name),
      clock: this.#daemon,
      hrtime: () => BigInt(Math.round(clock.monotonicMs() * 1e6)),
    });
    this.#answers();
  }

  get runtime(): VirtualRuntime {
    return this.#runtime;
  }

  get startFault(): string | undefined {
    return this.#agent?.startFault?.(this.#runtime);
  }

  #answers(): void {
    this.#isReachable = true;
    this.#outages += 1;
    this.#cluster.nodes.set(this.name, { isAlive: true });
  }

  /** Marks the machine dead after a delay, unless it recovers first. */
  #falls(noticedAfterMs: number): void {
    this.#outages += 1;
    const outage = this.#outages;
    this.#cluster.clock.schedule(noticedAfterMs, () => {
      if (outage === this.#outages) this.#cluster.nodes.set(this.name, { isAlive: false });
    });
  }

  /** SIGKILL for the node's process alone. */
  killNode(): void {
    this.#daemon?.stop();
    this.#link?.cut();
    void this.#runtime[Symbol.asyncDispose]();
    this.#falls(goneMs);
  }

  /** Ends the node as a planned restart does. */
  async stopNode(): Promise<void> {
    await this.#agent?.prepareRestart();
    this.killNode();
  }

  async shutDown(): Promise<void> {
    this.#cluster.nodes.set(this.name, { facts: { [nodeProblemKeys.notReady]: shuttingDown } });
    await this.#agent?.prepareShutdown({ graceMs: Infinity });
    await this.#agent?.[Symbol.asyncDispose]();
    this.powerOff();
  }

  /** SIGKILL for everything on the machine. */
  powerOff(): void {
    this.killNode();
    this.#runtime.kill();
    this.#supervisor.stop();
  }

  boot(): void {
    this.#cluster.nodes.set(this.name, { facts: {} });
    [this.#supervisor, this.#runtime] = this.#startSupervisor();
    this.startNode();
  }

  cutOff(): void {
    this.#isReachable = false;
    this.#link?.cut();
    this.#falls(silentMs);
  }

  heal(): void {
    this.#link?.heal();
    this.#answers();
  }

  get witness(): WitnessAnswer {
    if (!this.#isReachable) return "silent";
    return this.#runtime.isRunning ? "running" : "refused";
  }

  /** Holds up the node's event loop, as a long garbage collection does. */
  stallNode(durationMs: number): void {
    this.#daemon?.stall(durationMs);
  }
}

/** A cluster of virtual machines that records when and where each program ran. */
export class VirtualMachines extends TestCluster {
  readonly directory: string = mkdtempSync(join(tmpdir(), "revoada-machines-"));
  readonly leases: MemoryLeases = new MemoryLeases(this.memory, this.clock);
  readonly runs: VirtualRun[] = [];
  readonly machines: ReadonlyMap<string, VirtualMachine>;
  readonly ignoresTerm: () => boolean;
  /** With one, the machines run containers instead of processes. */
  readonly registry: VirtualRegistry | undefined;

  constructor(
    nodes: readonly TestNode[],
    options: { readonly ignoresTerm?: () => boolean; readonly registry?: VirtualRegistry } = {},
  ) {
    super(nodes);
    this.registry = options.registry;
    this.ignoresTerm = options.ignoresTerm ?? (() => false);
    this.machines = new Map(nodes.map((node) => [node.name, new VirtualMachine(node, this)]));
  }

  /** Lets the controllers ask the machines of silent nodes. Call before `takeDuty`. */
  useWitnesses(): void {
    this.members = new WitnessedNodes({
      nodes: this.nodes,
      ask: async ({ id }) => this.machines.values().find(({ name }) => this.nodes.idOf(name) === id)!.witness,
      restartMs: () => sessionTimings(this.sessions).restartMs,
      clock: this.clock,
    });
  }

  machine(name: string): VirtualMachine {
    return this.machines.get(name) as VirtualMachine;
  }

  /** The current runs of a pod. */
  running(pod: string): readonly VirtualRun[] {
    return this.runs.filter((run) => run.pod === pod && run.toMs === undefined);
  }

  /** Pairs of overlapping runs of the same pod. */
  overlaps(): readonly (readonly [VirtualRun, VirtualRun])[] {
    return this.runs.flatMap((one, index) =>
      this.runs
        .slice(index + 1)
        .filter((other) => one.pod === other.pod && other.fromMs < (one.toMs ?? Number.POSITIVE_INFINITY))
        .map((other) => [one, other] as const),
    );
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    for (const machine of this.machines.values()) machine[Symbol.dispose]();
    await super[Symbol.asyncDispose]();
    rmSync(this.directory, { recursive: true, force: true });
  }
}
