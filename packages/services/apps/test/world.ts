/** Three nodes on a virtual clock. The service is real; the test writes the objects, and plays the proxy and the pods. */
import {
  type App,
  appsKey,
  type AppsQuestion,
  type NodeId,
  type ObjectValue,
  type OverviewAddress,
  overviewKey,
  type PresentReboot,
  rebootsKey,
  type ResourceRef,
  type ServiceHost,
} from "@revoada/fabric";
import { podAccessKey } from "@revoada/fabric/internal";
import { jsonObjectCodec } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { TestCluster } from "@revoada/service-kit/testing";
import { addressPoolRef } from "@revoada/workload/internal/objects";
import { expect, onTestFinished, vi } from "vitest";
import type { Errand } from "../src/ask/sender.ts";
import { appsService } from "../src/service.ts";
import type { Reply } from "../src/visit/request.ts";

export const address = "192.0.2.100";
export const goNotFound = { status: 404, digest: "go" };
const groups: Record<string, string> = {
  Deployment: "apps",
  DaemonSet: "apps",
  Job: "batch",
  CronJob: "batch",
  Ingress: "networking.k8s.io",
  IngressClass: "networking.k8s.io",
  EndpointSlice: "discovery.k8s.io",
};

export const crashing = (exitCode: number, more: object = {}) => ({
  ready: false,
  state: { waiting: { reason: "CrashLoopBackOff" } },
  lastState: { terminated: { exitCode, reason: "Error", message: "a line of the log" } },
  ...more,
});

interface Place {
  readonly namespace?: string;
  readonly labels?: Record<string, string>;
}

export class World {
  readonly cluster: TestCluster = new TestCluster({
    wallMs: Date.UTC(2027, 0, 1),
    services: ({ name }) => [
      appsService({
        createSender: () => ({ send: (errand) => this.#send(errand, name) }),
        watchGaps: () => ({ beganMs: async () => this.gapBeganMs, mark: async () => undefined }),
      }),
    ],
    extend: (host) => this.#extend(host),
  });
  readonly clock = this.cluster.clock;
  readonly catalog = this.cluster.catalog;
  readonly objects = objectCatalog(this.catalog, jsonObjectCodec());
  /** What gossip says. A node that it takes for dead still answers. */
  readonly members = ["a", "b", "c"].map((name, index) => ({
    id: name as NodeId,
    name,
    addresses: [`192.0.2.1${index}:7400`],
    isAlive: true,
    facts: new Map([["apps", "1"]]),
    generation: 1,
  }));
  readonly errands: (Errand & { readonly from: string })[] = [];
  #changedMs = 0;
  /** An hour ago. */
  readonly #created = new Date(this.clock.wallMs() - 3_600_000).toISOString();
  leader: string | undefined = "a";
  /** What every node serves at `/metrics`. */
  metrics = "";
  gapBeganMs: number | undefined;
  reboot: PresentReboot | undefined;
  /** The nodes have other addresses, as behind a new router. */
  hasLeftSubnet = false;
  floating: OverviewAddress = { address, users: ["traefik/traefik"], holder: "a" };
  proxy: (errand: Errand, from: string) => Reply = () => ({ status: 200 });
  pod: (errand: Errand) => Reply = () => ({ status: 200 });

  static async start(prepare: (world: World) => Promise<unknown>): Promise<World> {
    const world = new World();
    await world.put(addressPoolRef, { spec: { addresses: [address] } });
    await world.put({ kind: "IngressClass", name: "traefik" }, {});
    await prepare(world);
    await world.cluster.start();
    world.#changedMs = world.clock.monotonicMs();
    onTestFinished(async () => {
      await world.cluster[Symbol.asyncDispose]();
      expect(world.cluster.logs.filter(({ level }) => level !== "info")).toEqual([]);
    });
    await world.pass(10);
    return world;
  }

  get now(): string {
    return new Date(this.clock.wallMs()).toISOString();
  }

  async pass(seconds: number): Promise<void> {
    const stepMs = seconds > 600 ? 5_000 : 500;
    for (let passedMs = 0; passedMs < 1000 * seconds; passedMs += stepMs) {
      this.clock.advance(stepMs);
      await new Promise(setImmediate);
      // A new leader loads its code in real time.
      if (this.clock.monotonicMs() - this.#changedMs <= 3_000 + stepMs) await vi.dynamicImportSettled();
    }
  }

  /** Passes time until the answer is there. */
  async settled<Result>(work: Promise<Result>): Promise<Result> {
    const state = { isDone: false };
    const watched = work.finally(() => (state.isDone = true));
    watched.catch(() => undefined);
    await new Promise(setImmediate);
    for (await vi.dynamicImportSettled(); !state.isDone; await vi.dynamicImportSettled()) await this.pass(0.5);
    return watched;
  }

  report(question: AppsQuestion = {}, node = "b") {
    return this.settled(this.cluster.node(node).host.service(appsKey)!.report(question));
  }

  async app(name: string, question?: AppsQuestion): Promise<App | undefined> {
    return (await this.report(question)).apps.find((app) => app.name === name);
  }

  /** Such as `down, pod: web exits with 1`. */
  async says(name = "web"): Promise<string> {
    const app = await this.app(name);
    return app?.fault === undefined ? String(app?.state) : `${app.state}, ${app.fault.link}: ${app.fault.message}`;
  }

  change(work: () => unknown): void {
    work();
    this.#changedMs = this.clock.monotonicMs();
    if (this.leader !== undefined) this.cluster.elect(this.leader);
    this.cluster.setQuorum(this.leader !== undefined);
  }

  member(name: string) {
    return this.members.find((one) => one.name === name) as (typeof this.members)[number];
  }

  async put(given: ResourceRef, value: object): Promise<void> {
    const ref = this.#refOf(given);
    const metadata = { name: ref.name, namespace: ref.namespace, creationTimestamp: this.#created };
    const whole = { ...value, metadata: { ...metadata, ...(value as { metadata?: object }).metadata } };
    await this.objects.write({
      writes: [{ type: "put", ref, value: JSON.parse(JSON.stringify(whole)) as ObjectValue }],
    });
  }

  async delete(ref: ResourceRef): Promise<void> {
    await this.objects.write({ writes: [{ type: "delete", ref: this.#refOf(ref) }] });
  }

  async deployment(
    name: string,
    { namespace, labels, ...more }: Place & { replicas?: number; metadata?: object } = {},
  ) {
    const template = {
      metadata: { labels: { app: name, ...labels } },
      spec: { containers: [{ name }], volumes: [{ persistentVolumeClaim: { claimName: "data" } }] },
    };
    await this.put(
      { kind: "Deployment", name, ...(namespace && { namespace }) },
      { metadata: { labels, ...more.metadata }, spec: { replicas: more.replicas ?? 1, template } },
    );
  }

  /** The pod of a Deployment. It is ready unless `container` says otherwise. */
  async podOf(
    name: string,
    container: object = {},
    more: Place & { node?: string; suffix?: string; metadata?: object } = {},
  ) {
    const { namespace, node = "c", suffix = "1" } = more;
    const status = { name, image: "shop:2", ready: true, restartCount: 0, state: { running: {} }, ...container };
    const ownerReferences = [
      { apiVersion: "apps/v1", uid: "1", kind: "ReplicaSet", name: `${name}-x`, controller: true },
    ];
    await this.put(
      { kind: "Pod", name: `${name}-${suffix}`, ...(namespace && { namespace }) },
      {
        metadata: { labels: { app: name, "pod-template-hash": "x" }, ownerReferences, ...more.metadata },
        spec: { nodeName: node, containers: [{ name, image: "shop:2" }] },
        status: {
          phase: "Running",
          podIP: "10.244.2.5",
          conditions: [{ type: "Ready", status: status.ready ? "True" : "False" }],
          containerStatuses: [status],
        },
      },
    );
  }

  async service(name: string, spec: object = {}, { namespace }: Place = {}, status: object = {}) {
    const place = { name, ...(namespace && { namespace }) };
    await this.put(
      { kind: "Service", ...place },
      { spec: { selector: { app: name }, ports: [{ port: 80 }], ...spec }, status },
    );
    await this.put(
      { kind: "EndpointSlice", ...place },
      {
        metadata: { labels: { "kubernetes.io/service-name": name } },
        ports: [{ port: 8080 }],
        endpoints: [{ targetRef: { name: `${name}-1` } }],
      },
    );
  }

  async ingress(
    name: string,
    more: Place & {
      annotations?: object;
      spec?: object;
      path?: string;
      ip?: string | readonly string[];
      service?: string;
    } = {},
  ) {
    const { namespace, annotations, path = "/", ip = address, service = name } = more;
    const paths = [{ path, backend: { service: { name: service, port: { number: 80 } } } }];
    await this.put(
      { kind: "Ingress", name, ...(namespace && { namespace }) },
      {
        metadata: { annotations },
        spec: { rules: [{ host: `${name}.example.org`, http: { paths } }], ...more.spec },
        status: { loadBalancer: { ingress: ip === "" ? [] : [ip].flat().map((one) => ({ ip: one })) } },
      },
    );
  }

  /** A Deployment with a ready pod, a Service and an Ingress. */
  async webApp(name = "web", place: Place = {}): Promise<void> {
    await this.deployment(name, place);
    await this.podOf(name, {}, place);
    await this.service(name, {}, place);
    await this.ingress(name, place);
  }

  #refOf(ref: ResourceRef): ResourceRef {
    const group = ref.group ?? groups[ref.kind];
    const isGlobal = ref.group !== undefined || ["IngressClass", "Node"].includes(ref.kind);
    return { ...(!isGlobal && { namespace: "default" }), ...ref, ...(group && { group }) };
  }

  #extend({ cluster, nodes, service }: ServiceHost): Partial<ServiceHost> {
    const overview = { addresses: async () => [this.floating], backup: async () => undefined, volumes: async () => [] };
    const open = async () => ({
      receive: () => [{ channel: "stdout", bytes: Buffer.from(this.metrics) }],
      [Symbol.asyncDispose]: async () => undefined,
    });
    const services = new Map<unknown, unknown>([
      [overviewKey, overview],
      [rebootsKey, { present: () => this.reboot }],
      [podAccessKey, { agents: { open } }],
    ]);
    return {
      service: (key) => (services.has(key) ? (services.get(key) as never) : service(key)),
      cluster: { ...cluster, origin: () => ({ ...cluster.origin(), founding: true }) },
      nodes: {
        ...nodes,
        list: () => this.members,
        membership: () => ({ members: new Map(this.members.map((one) => [one.id, one])) }) as never,
      },
    };
  }

  async #send(errand: Errand, from: string) {
    this.errands.push({ ...errand, from });
    const isUnrouted = errand.hostHeader !== undefined;
    const asked = errand.to === "pod" ? this.pod(errand) : this.proxy(errand, from);
    const reply = isUnrouted && !("failure" in asked && asked.failure !== "timeout") ? goNotFound : asked;
    if ("failure" in reply && ["timeout", "unreachable"].includes(reply.failure))
      await new Promise<void>((resolve) => this.clock.schedule(errand.timeoutMs, resolve));
    const isOnLink = !this.hasLeftSubnet && errand.address.startsWith("192.0.2.");
    return { reply, isFromOutside: isOnLink ? from !== this.floating.holder : errand.isVisitor };
  }
}
