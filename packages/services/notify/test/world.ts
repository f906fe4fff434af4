/** Three voters and a restricted worker that run the service. The test sets what the other services of the nodes report. */
import {
  type App,
  appsKey,
  healthChecksKey,
  type Incident,
  type IssuedCredential,
  type NodeService,
  overviewKey,
  rebootsKey,
  type Risk,
  risksKey,
  type RiskWarning,
  type ServiceProblem,
} from "@revoada/fabric";
import { TestCluster, type TestNode } from "@revoada/service-kit/testing";
import { expect, onTestFinished } from "vitest";
import type { Outage } from "../src/calls.ts";
import type { Message } from "../src/core/message.ts";
import { NotifyError } from "../src/errors.ts";
import { RunningNotifications } from "../src/running.ts";
import { notifyService } from "../src/service.ts";
import { Store } from "../src/store.ts";
import type { TargetKind } from "../src/target.ts";

/** A node, and what surrounds it. */
type Machine = TestNode & { hasUplink: boolean; otherProblems: ServiceProblem[]; file?: Outage | undefined };

export class World {
  readonly cluster: TestCluster = new TestCluster({
    workers: ["worker"],
    wallMs: Date.UTC(2027, 0, 1),
    services: (node) => [this.#serviceOf(node as Machine)],
    extend: (_host, node) => ({
      service: ({ name }) => this.#offersOf(node as Machine)[name] as never,
    }),
  });
  readonly clock = this.cluster.clock;
  readonly catalog = this.cluster.catalog;
  readonly a = this.#machine("a");
  readonly b = this.#machine("b");
  readonly c = this.#machine("c");
  readonly worker = this.#machine("worker");
  readonly machines = [this.a, this.b, this.c, this.worker];
  readonly sent: (Message & { readonly target: string; readonly from: string })[] = [];
  readonly incidents: Incident[] = [];
  rebooting: string | undefined;
  stoppedRun: { id: string; reason: string } | undefined;
  risks: Risk[] = [];
  warnings: RiskWarning[] = [];
  assessmentMs = 0;
  credentials: IssuedCredential[] = [];
  /** Absent in a cluster without the service. */
  apps: Map<string, App> | undefined;
  /** The requests that have reached a target. */
  requests = 0;
  retryAfterMs: number | undefined;
  failure: (target: string, message: Message) => "NOTIFY_UNDELIVERED" | "NOTIFY_REJECTED" | undefined = () => undefined;

  static async start(prepare?: (world: World) => unknown): Promise<World> {
    const world = new World();
    await world.add("ntfy");
    await prepare?.(world);
    await world.cluster.start();
    onTestFinished(async () => {
      await world.cluster[Symbol.asyncDispose]();
      expect(world.cluster.logs.filter(({ level }) => level === "error")).toEqual([]);
    });
    await world.pass(5);
    return world;
  }

  add(kind: TargetKind): Promise<void> {
    return new Store(this.cluster.leader.host).add({ name: kind, kind, url: "http://127.0.0.1/topic" });
  }

  /** The titles that a target gets in the next seconds. */
  async pass(seconds: number, target = "ntfy"): Promise<readonly string[]> {
    const before = this.sent.length;
    await new Promise(setImmediate);
    // Cheaper than a turn of the event loop for each timer.
    for (let passed = 0; passed < seconds; passed += 2) {
      this.clock.advance(2_000);
      await new Promise(setImmediate);
    }
    return this.sent.slice(before).flatMap((one) => (one.target === target ? one.title : []));
  }

  boot(machine: TestNode): void {
    void machine.start();
  }

  lose(machine: TestNode, facts: Partial<Incident> = {}): void {
    machine.crash();
    const id = String(this.incidents.length);
    const nodes = [{ id: machine.id, name: machine.name }];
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

  #machine(name: string): Machine {
    const node = this.cluster.node(name);
    return Object.assign(node, { hasUplink: true, otherProblems: [] });
  }

  #serviceOf(machine: Machine): NodeService {
    return notifyService(
      async (host) =>
        new RunningNotifications(host, {
          file: { read: async () => machine.file, write: async (outage) => void (machine.file = outage) },
          send: async ({ name }, message) => {
            if (!machine.hasUplink) throw new NotifyError("NOTIFY_UNDELIVERED", "connect ENETUNREACH");
            this.requests += 1;
            const code = this.failure(name, message);
            if (code !== undefined) throw new NotifyError(code, "refused", this.retryAfterMs);
            this.sent.push({ ...message, target: name, from: machine.name });
          },
        }),
    );
  }

  #offersOf(machine: Machine): Record<string, object | undefined> {
    return {
      [appsKey.name]: this.apps && { report: async () => ({ apps: [...this.apps!.values()] }) },
      [overviewKey.name]: {
        incidents: async () => this.incidents,
        health: async () => ({ stale: { remedy: "Start the voters." } }),
      },
      [healthChecksKey.name]: {
        problems: () => [...machine.otherProblems, ...machine.problems()],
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
  }
}
