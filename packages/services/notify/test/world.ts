/** Three voters and a restricted worker on a virtual clock. The loops are real; the test sets what the nodes observe. */
import {
  type App,
  appsKey,
  FabricError,
  healthChecksKey,
  type Incident,
  type IssuedCredential,
  type NodeId,
  overviewKey,
  type PrivateCatalog,
  type Protocol,
  rebootsKey,
  type Risk,
  risksKey,
  type RiskWarning,
  type ServiceProblem,
  silentLogger,
} from "@revoada/fabric";
import { memoryCatalog, seededRandom, virtualClock } from "@revoada/fabric/memory";
import { expect, onTestFinished } from "vitest";
import type { Message } from "../src/core/message.ts";
import { NotifyError } from "../src/errors.ts";
import { type NotifyHost, relayProtocol, serviceVersion } from "../src/host.ts";
import { type Outage, ownReport } from "../src/peers.ts";
import { RunningNotifications } from "../src/running.ts";
import { Store } from "../src/store.ts";
import type { TargetKind } from "../src/target.ts";

class Machine {
  readonly name: string;
  readonly keys = new Map([["notify", serviceVersion]]);
  end = new AbortController();
  generation = 0;
  hasQuorum = true;
  hasUplink = true;
  problems: ServiceProblem[] = [];
  file: Outage | undefined;
  running: RunningNotifications | undefined;

  constructor(name: string) {
    this.name = name;
  }

  get isAlive(): boolean {
    return !this.end.signal.aborted;
  }
}

export class World {
  readonly clock = virtualClock({ wallMs: Date.UTC(2027, 0, 1) });
  readonly catalog = memoryCatalog();
  readonly a = new Machine("a");
  readonly b = new Machine("b");
  readonly c = new Machine("c");
  readonly worker = new Machine("worker");
  readonly machines = [this.a, this.b, this.c, this.worker];
  readonly sent: (Message & { readonly target: string; readonly from: string })[] = [];
  readonly incidents: Incident[] = [];
  readonly #random = seededRandom(1);
  readonly #errors: unknown[] = [];
  leader = this.a;
  learners: Machine[] = [];
  rebooting: string | undefined;
  stoppedRun: { id: string; reason: string } | undefined;
  term = 1;
  risks: Risk[] = [];
  warnings: RiskWarning[] = [];
  assessmentMs = 0;
  credentials: IssuedCredential[] = [];
  /** Absent in a cluster without the service. */
  apps: Map<string, App> | undefined;
  /** The requests that have reached a target. */
  requests = 0;
  retryAfterMs: number | undefined;
  losesRelayAnswers = false;
  failure: (target: string, message: Message) => "NOTIFY_UNDELIVERED" | "NOTIFY_REJECTED" | undefined = () => undefined;

  static async start(prepare?: (world: World) => unknown): Promise<World> {
    const world = new World();
    await world.add("ntfy");
    await prepare?.(world);
    for (const machine of world.machines) world.boot(machine);
    onTestFinished(() => expect(world.#errors).toEqual([]));
    await world.pass(5);
    return world;
  }

  add(kind: TargetKind): Promise<void> {
    return new Store(this.hostOf(this.leader)).add({ name: kind, kind, url: "http://127.0.0.1/topic" });
  }

  /** The titles that a target gets in the next seconds. */
  async pass(seconds: number, target = "ntfy"): Promise<readonly string[]> {
    const before = this.sent.length;
    // Cheaper than a turn of the event loop for each timer.
    for (let passed = 0; passed < seconds; passed += 2) {
      this.clock.advance(2_000);
      await new Promise(setImmediate);
    }
    return this.sent.slice(before).flatMap((one) => (one.target === target ? one.title : []));
  }

  boot(machine: Machine): void {
    machine.end.abort();
    machine.end = new AbortController();
    machine.generation += 1;
    if (!machine.keys.has("notify")) return;
    machine.running = new RunningNotifications(this.hostOf(machine), {
      file: { read: async () => machine.file, write: async (outage) => void (machine.file = outage) },
      send: async ({ name }, message) => {
        if (!machine.hasUplink) throw new NotifyError("NOTIFY_UNDELIVERED", "connect ENETUNREACH");
        this.requests += 1;
        const code = this.failure(name, message);
        if (code !== undefined) throw new NotifyError(code, "refused", this.retryAfterMs);
        this.sent.push({ ...message, target: name, from: machine.name });
      },
    });
    void machine.running.run();
  }

  lose({ name, end }: Machine, facts: Partial<Incident> = {}): void {
    end.abort();
    const id = String(this.incidents.length);
    const nodes = [{ id: name as NodeId, name }];
    this.incidents.unshift({
      id,
      kind: "node",
      state: "over",
      nodes,
      lostMs: this.clock.wallMs(),
      blocks: [],
      programs: [],
      ...facts,
    });
  }

  /** Puts an app into a state from now on. It has one Deployment of its name. */
  setApp(name: string, state: App["state"], facts: Partial<App> = {}): void {
    const programs = [{ face: "kubernetes", kind: "Deployment", namespace: "default", name, pods: [] }];
    const isFaulty = state === "down" || state === "failing";
    this.apps ??= new Map();
    this.apps.set(name, {
      id: `default/${name}`,
      name,
      namespace: "default",
      isProject: false,
      state,
      sinceMs: this.clock.wallMs(),
      fault: isFaulty ? { link: "pod", message: "db exits with 1" } : undefined,
      unchecked: [],
      isMuted: false,
      urls: [],
      programs,
      claims: [],
      nodes: [],
      ...facts,
    });
  }

  setQuorum(hasQuorum: boolean): void {
    if (hasQuorum) this.term += 1;
    for (const machine of this.machines) machine.hasQuorum = hasQuorum;
  }

  hostOf(machine: Machine): NotifyHost {
    const byName = (value: (one: Machine) => object) => new Map(this.machines.map((one) => [one.name, value(one)]));
    const replicaOf = (one: Machine) => ({ replica: this.learners.includes(one) ? "learner" : "voter" });
    const formation = {
      nodes: byName((one) => (one === this.worker ? { replica: "none", limitedTo: "worker" } : replicaOf(one))),
    };
    const services: Record<string, object | undefined> = {
      [appsKey.name]: this.apps && { report: async () => ({ apps: [...this.apps!.values()] }) },
      [overviewKey.name]: {
        incidents: async () => this.incidents,
        health: async () => ({ stale: { remedy: "Start the voters." } }),
      },
      [healthChecksKey.name]: {
        problems: () => [...machine.problems, ...(machine.running?.problems ?? [])],
        credentials: async () => this.credentials,
      },
      [rebootsKey.name]: {
        present: () => this.rebooting && { node: this.rebooting, sinceMs: 0 },
        stopped: () => this.stoppedRun,
      },
      [risksKey.name]: {
        report: async ({ waitMs = 10_000 } = {}) =>
          waitMs < this.assessmentMs
            ? { state: "unknown", risks: [] }
            : { state: "at-risk", risks: this.risks, warnings: this.warnings },
      },
    };
    return {
      node: { id: machine.name, name: machine.name },
      nodes: {
        leader: () => (machine.hasQuorum ? this.leader.name : undefined),
        formation: () => formation,
        list: () => this.machines.map(({ name, isAlive, keys }) => ({ id: name, name, isAlive, facts: keys })),
        membership: () => ({
          members: byName(({ name, keys, generation, isAlive }) => ({
            id: name,
            keys,
            generation,
            status: isAlive ? "alive" : "dead",
          })),
        }),
      },
      cluster: {
        origin: () => ({ genesis: { clusterId: "0".repeat(64) } }),
        replica: () => ({ consensus: { status: () => ({ quorum: machine.hasQuorum, term: this.term }) } }),
      },
      transport: { request: this.#request.bind(this) },
      catalog: this.#catalogOf(machine),
      service: ({ name }: { name: string }) => services[name],
      clock: this.clock,
      random: this.#random,
      logger: { ...silentLogger, error: (...line: unknown[]) => this.#errors.push(line) },
      signal: machine.end.signal,
    } as unknown as NotifyHost;
  }

  async #request(name: string, protocol: Protocol, payload: Uint8Array): Promise<Uint8Array> {
    const peer = this.machines.find((one) => one.name === name)!;
    if (protocol !== relayProtocol)
      return Buffer.from(JSON.stringify(ownReport(this.hostOf(peer), peer.running?.outage)));
    const answer = await peer.running!.relay.answer(payload);
    if (this.losesRelayAnswers) throw new FabricError("TRANSPORT_CLOSED", "closed", { retryable: true });
    return answer;
  }

  #catalogOf(machine: Machine): Pick<PrivateCatalog, "get" | "txn"> {
    const refuse = () => Promise.reject(new FabricError("RAFT_NO_QUORUM", "no quorum", { retryable: true }));
    return {
      get: (key, options) => (machine.hasQuorum || options?.consistency === "stale" ? this.catalog.get(key) : refuse()),
      txn: (transaction) => (machine.hasQuorum ? this.catalog.txn(transaction) : refuse()),
    };
  }
}
