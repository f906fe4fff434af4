import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type Clock,
  FabricError,
  InvalidValueError,
  type LogFields,
  type Logger,
  type NodeService,
  type Protocol,
  type ServiceHost,
  type ServiceKey,
  silentMetrics,
} from "@revoada/fabric";
import {
  jsonObjectCodec,
  type MemoryCatalog,
  seededRandom,
  virtualClock,
  type VirtualClock,
} from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { whenAborted } from "@revoada/utils";
import { testMessenger } from "./network.ts";
import { Member, type Run, type TestNode } from "./node.ts";
import { TestStore } from "./store.ts";

/** Options of a {@link TestCluster}. */
export interface TestClusterOptions {
  /** A function is called at each start of a node. */
  readonly services: readonly NodeService[] | ((node: TestNode) => readonly NodeService[]);
  /** The names of the voters. The first one leads. Default: `a`, `b` and `c`. */
  readonly voters?: readonly string[];
  /** The names of nodes that joined with a worker token. */
  readonly workers?: readonly string[];
  /** The wall time at the start. */
  readonly wallMs?: number;
  /** Adds or replaces members of a node's host. It has no `signer`, `deriveKey`, `access`, `dht` or `control` unless this adds them. */
  readonly extend?: (host: ServiceHost, node: TestNode) => Partial<ServiceHost>;
}

/**
 * Nodes that run real services over one catalog in memory. The test decides who leads and who has a quorum. Only `clock` moves time: calls, commands and
 * writes take none.
 */
export class TestCluster implements AsyncDisposable {
  readonly clock: VirtualClock;
  /** The keys that all nodes share. Secrets are not encrypted, and no replica lags. */
  readonly catalog: MemoryCatalog;
  /** What the nodes have logged, except at the level `debug`. */
  readonly logs: { level: "info" | "warn" | "error"; node: string; message: string; fields: LogFields }[] = [];
  /** Return true to lose the answer to a request that was carried out. */
  losesAnswer: (protocol: Protocol) => boolean = () => false;
  readonly #options: TestClusterOptions;
  readonly #members: readonly Member[];
  readonly #store: TestStore;
  readonly #listeners = new Set<() => void>();
  readonly #random = seededRandom(1);
  readonly #directory = mkdtempSync(join(tmpdir(), "revoada-test-"));
  #leader: TestNode;
  #term = 1;

  constructor(options: TestClusterOptions) {
    const { services, voters = ["a", "b", "c"], workers = [], wallMs } = options;
    this.#options = options;
    this.clock = virtualClock(wallMs === undefined ? {} : { wallMs });
    this.#store = new TestStore(this.clock, () => this.nodes.some((node) => node.isAlive && node.hasQuorum));
    this.catalog = this.#store.keys;
    const surroundings = {
      clock: this.clock,
      services: (node: TestNode) => (typeof services === "function" ? services(node) : services),
      hostOf: (node: Member, run: Run) => this.#hostOf(node, run),
      changed: () => this.#changed(),
    };
    this.#members = [...voters, ...workers].map((name) => new Member(name, workers.includes(name), surroundings));
    this.#leader = this.node(voters[0] ?? "");
  }

  get nodes(): readonly TestNode[] {
    return this.#members;
  }

  get leader(): TestNode {
    return this.#leader;
  }

  node(name: string): TestNode {
    const node = this.#members.find((one) => one.name === name);
    if (node === undefined) throw new InvalidValueError("node", name, "the name of a node of the test cluster");
    return node;
  }

  /** Starts all nodes. */
  async start(): Promise<this> {
    await Promise.all(this.#members.map((node) => node.start()));
    await this.pass(0);
    return this;
  }

  /** Lets virtual time pass, and the services work. */
  pass(durationMs: number): Promise<void> {
    return this.clock.advanceAsync(durationMs);
  }

  /** Makes a node the leader of a new term. Nothing else does, not even the leader's crash. */
  elect(name: string): void {
    this.#leader = this.node(name);
    this.#term += 1;
    this.#store.restartLeases();
    this.#changed();
  }

  /** Takes the quorum from all nodes, or returns it with a new term. */
  setQuorum(hasQuorum: boolean): void {
    if (hasQuorum) this.elect(this.#leader.name);
    for (const node of this.#members) node.hasQuorum = hasQuorum;
  }

  /** Resolves with a function that restores the catalog as it is now. */
  backUp(): Promise<() => Promise<void>> {
    return this.#store.backUp();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.#members) node.crash();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #changed(): void {
    for (const listener of this.#listeners) listener();
  }

  #hostOf(node: Member, run: Run): ServiceHost {
    const { id, name } = node;
    const { signal, instances } = run;
    const clock: Clock = {
      wallMs: () => this.clock.wallMs(),
      monotonicMs: () => run.clock.monotonicMs(),
      schedule: (delayMs, callback) => run.clock.schedule(delayMs, callback),
      nextTurn: (callback) => run.clock.nextTurn(callback),
    };
    const catalog = this.#store.viewOf((isStale) => {
      if (signal.aborted) throw new FabricError("RAFT_STOPPED", `${name} has stopped`);
      if (!node.hasQuorum && !(isStale && node.replica !== "none"))
        throw new FabricError("RAFT_NO_QUORUM", `${name} has no quorum`, { retryable: true });
    });
    const reach = (peer: string): Run | undefined =>
      this.#members.find((one) => one.id === peer && one !== node && one.isAlive && !one.isCutOff && !node.isCutOff)
        ?.run;
    const host = {
      node: { id, name, version: "0.0.0", formerIds: [], addresses: [] },
      directory: join(this.#directory, name),
      cluster: { ...this.#clusterOf(node, signal), catalog: () => catalog },
      nodes: this.#nodesOf(node, signal),
      transport: testMessenger(run, { reach, losesAnswer: (protocol) => this.losesAnswer(protocol) }),
      catalog,
      objects: objectCatalog(catalog, jsonObjectCodec()),
      faces: [],
      service: (key: ServiceKey<unknown>) =>
        instances.flatMap(({ offers = [] }) => offers).find((offer) => offer.name === key.name)?.api,
      auditor: () => undefined,
      clock,
      random: this.#random,
      logger: this.#loggerOf(name, {}),
      metrics: silentMetrics,
      renderMetrics: () => "",
      signal,
    } as unknown as ServiceHost;
    return { ...host, ...this.#options.extend?.(host, node) };
  }

  #onChange(listener: () => void, signal: AbortSignal): () => void {
    // One function may be subscribed twice.
    const own = (): void => listener();
    this.#listeners.add(own);
    const stopListening = whenAborted(signal, () => this.#listeners.delete(own));
    return () => {
      this.#listeners.delete(own);
      stopListening();
    };
  }

  #clusterOf(node: Member, signal: AbortSignal): object {
    const consensus = {
      status: () => ({ role: node === this.#leader ? "leader" : "follower", quorum: node.hasQuorum, term: this.#term }),
      onChange: (listener: () => void) => this.#onChange(listener, signal),
    };
    const set = (key: string, value: string): void => {
      if (node.facts.get(key) === value) return;
      node.facts.set(key, value);
      this.#changed();
    };
    return {
      origin: () => ({ genesis: { clusterId: "0".repeat(64) }, founding: false }),
      gossip: () => ({ set }),
      rights: () => ({ isRestricted: (id: string) => this.#members.find((one) => one.id === id)?.isLimited ?? true }),
      replica: () => ({ consensus, holdsReplica: () => node.replica !== "none", isStalled: () => false }),
    };
  }

  #nodesOf(node: Member, signal: AbortSignal): object {
    const byId = (value: (one: Member) => object) => new Map(this.#members.map((one) => [one.id, value(one)]));
    const isAlive = (one: Member): boolean => one.isAlive && (one === node || !(one.isCutOff || node.isCutOff));
    const recordOf = ({ replica, isLimited }: Member): object => ({
      state: "active",
      flags: [],
      replica,
      ...(isLimited ? { role: "worker", limitedTo: "worker" } : { role: "master" }),
    });
    const memberOf = (one: Member): object => {
      const { id, facts, generation } = one;
      return { id, keys: facts, generation, status: isAlive(one) ? "alive" : "dead" };
    };
    return {
      leader: () => (node.hasQuorum ? this.#leader.id : undefined),
      formation: () => ({ generation: 0, nodes: byId(recordOf), tombstones: new Set() }),
      membership: () => ({ self: node.id, members: byId(memberOf) }),
      list: () =>
        this.#members.map((one) => ({
          id: one.id,
          name: one.name,
          addresses: [],
          isAlive: isAlive(one),
          facts: one.facts,
        })),
      onChange: (listener: () => void) => this.#onChange(listener, signal),
    };
  }

  #loggerOf(node: string, own: LogFields): Logger {
    const at = (level: "info" | "warn" | "error") => (message: string, fields?: LogFields) =>
      void this.logs.push({ level, node, message, fields: { ...own, ...fields } });
    const child = (fields: LogFields): Logger => this.#loggerOf(node, { ...own, ...fields });
    return { debug() {}, info: at("info"), warn: at("warn"), error: at("error"), child };
  }
}
