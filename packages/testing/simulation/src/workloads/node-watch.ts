import {
  FabricError,
  type ClusterNode,
  type ClusterNodes,
  type Formation,
  type Generation,
  type Member,
  type NodeId,
  type NodeRecord,
  type StoreId,
} from "@revoada/fabric";
import type { VirtualHost } from "@revoada/fabric/internal";
import { encodePaths, ownVersion, pathsKey, versionKeys } from "@revoada/utils";
import type { WitnessAnswer } from "@revoada/utils/runtime";
import { agentStartedKey, nodeProblemKeys } from "@revoada/workload/internal/objects";
import type { Network } from "./network.ts";

/** The ground truth behind the simulated failure detector. */
export interface Peers {
  readonly names: () => readonly string[];
  readonly idOf: (name: string) => NodeId;
  readonly zoneOf: (name: string) => string;
  /** True if a machine's daemon is running and not paused. */
  readonly isResponsive: (name: string) => boolean;
  /** True if the machine's kernel reports that the daemon has exited. */
  readonly isClosed: (name: string) => boolean;
  /** What the machine's supervisor answers if a question reaches it. */
  readonly witness: (name: string) => WitnessAnswer;
  /** Why the machine says that it cannot start pods. */
  readonly startFault: (name: string) => string | undefined;
  /** Empty while the machine has enough memory. */
  readonly memoryPressure: (name: string) => string;
  /** True while the machine is falsely suspected. */
  readonly isMistaken: (name: string) => boolean;
}

const pollMs = 200;
/** The silence after which a machine counts as dead. */
const suspicionMs = 3_000;
const suspectMs = 500;

/** The formation and the failure detector, as one process knows them. */
export class NodeWatch implements ClusterNodes {
  readonly #self: string;
  readonly #host: VirtualHost;
  readonly #network: Network;
  readonly #peers: Peers;
  readonly #leader: (() => string | undefined) | undefined;
  readonly #heardMs = new Map<string, number>();
  /** When any machine that this one hears last heard each. */
  readonly #heardOfMs = new Map<string, number>();
  readonly #startFaults = new Map<string, string | undefined>();
  readonly #listeners = new Set<() => void>();
  #known = "";
  #lookedMs = 0;

  constructor(self: string, host: VirtualHost, network: Network, peers: Peers, leader?: () => string | undefined) {
    this.#leader = leader;
    this.#self = self;
    this.#host = host;
    this.#network = network;
    this.#peers = peers;
    this.#look();
  }

  formation(): Formation {
    const nodes = this.#peers.names().map((name): [NodeId, NodeRecord] => [
      this.#peers.idOf(name),
      {
        state: "active",
        role: this.#network.masters.includes(name) ? "master" : "worker",
        replica: this.#network.masters.includes(name) ? "voter" : "none",
        storeId: "0".repeat(32) as StoreId,
        generation: 1,
        incarnation: 0,
        zone: this.#peers.zoneOf(name),
        version: "1.0.0",
        flags: [],
        lastShiftMs: 0,
      },
    ]);
    return { generation: 0 as Generation, nodes: new Map(nodes), tombstones: new Set() };
  }

  membership(): ReturnType<ClusterNodes["membership"]> {
    const suspects = this.#peers.names().filter((name) => this.#isAlive(name) && this.#silentMs(name) > suspectMs);
    const members = new Map(suspects.map((name) => [this.#peers.idOf(name), { status: "suspect" } as Member]));
    return { self: this.#peers.idOf(this.#self), members };
  }

  /** Asks a machine's supervisor whether its programs run. */
  ask(id: string, timeoutMs: number): Promise<WitnessAnswer> {
    const name = this.#peers.names().find((one) => this.#peers.idOf(one) === id);
    const isReached =
      name !== undefined && this.#network.isConnected(this.#self, name) && !this.#network.isPathCut(this.#self, name);
    const answer = isReached ? this.#peers.witness(name) : "silent";
    const delayMs = isReached && answer !== "silent" ? this.#network.delayMs(this.#self, name) : timeoutMs;
    return new Promise((resolve) => void this.#host.input(delayMs, () => resolve(answer)));
  }

  leader(): NodeId | undefined {
    const name = this.#leader?.();
    return name === undefined ? undefined : this.#peers.idOf(name);
  }

  list(): readonly ClusterNode[] {
    return this.#peers.names().map((name) => ({
      id: this.#peers.idOf(name),
      name,
      addresses: [],
      isAlive: this.#isAlive(name),
      facts: new Map([
        [agentStartedKey, "1"],
        [versionKeys.member, String(ownVersion)],
        [pathsKey, this.#pathsFrom(name)],
        [nodeProblemKeys.notReady, this.#startFaults.get(name) ?? ""],
        [nodeProblemKeys.memoryPressure, this.#peers.memoryPressure(name)],
      ]),
    }));
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async order(): Promise<void> {
    throw new FabricError("FACE_UNAVAILABLE", "the simulator does not support node orders");
  }

  /** The results of a voter's probes. */
  #pathsFrom(name: string): string {
    const { masters } = this.#network;
    const others = masters.includes(name) ? masters.filter((other) => other !== name) : [];
    const outcomeOf = (other: string) => (this.#network.isPathCut(name, other) ? "silent" : "works");
    return encodePaths(new Map(others.map((other) => [this.#peers.idOf(other), outcomeOf(other)])));
  }

  /** As in gossip, a machine that another one hears stays alive. */
  #isAlive(name: string): boolean {
    if (name === this.#self) return true;
    if (this.#peers.isMistaken(name)) return false;
    return this.#lookedMs - (this.#heardOfMs.get(name) ?? 0) < suspicionMs && !this.#peers.isClosed(name);
  }

  /** Time in which this process was paused does not count: it has not looked. */
  #silentMs(name: string): number {
    return this.#lookedMs - (this.#heardMs.get(name) ?? 0);
  }

  #look(): void {
    this.#lookedMs = this.#host.monotonicMs();
    const responsive = this.#peers.names().filter((name) => this.#peers.isResponsive(name));
    const heard = responsive.filter((name) => this.#network.isOpen(name, this.#self));
    for (const name of heard) this.#heardMs.set(name, this.#lookedMs);
    for (const name of responsive)
      if (heard.some((other) => this.#network.isOpen(name, other))) {
        this.#heardOfMs.set(name, this.#lookedMs);
        this.#startFaults.set(name, this.#peers.startFault(name));
      }
    const known = this.list()
      .map(({ name, isAlive }) => `${name}:${isAlive}:${this.#silentMs(name) > suspectMs}:${name === this.#leader?.()}`)
      .concat([...this.#startFaults].flatMap(([name, fault]) => (fault === undefined ? [] : name)))
      .concat(this.#peers.names().map((name) => this.#peers.memoryPressure(name)))
      .join();
    if (known !== this.#known) for (const listener of this.#listeners) listener();
    this.#known = known;
    this.#host.schedule(pollMs, () => this.#look());
  }
}
