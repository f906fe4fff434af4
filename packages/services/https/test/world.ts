/** Two masters on a virtual clock. The loops are real; the test plays the authority. */
import {
  type CatalogTransaction,
  FabricError,
  type ObjectValue,
  type ResourceRef,
  silentLogger,
  silentMetrics,
} from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog, seededRandom, virtualClock } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { certificatesOf } from "@revoada/https";
import { dayMs, sleepOrThrow } from "@revoada/utils";
import { expect, onTestFinished } from "vitest";
import type { Authority } from "../src/authority.ts";
import type { Failure } from "../src/core/history.ts";
import type { HttpsHost } from "../src/host.ts";
import { ingressKind } from "../src/objects/ingress.ts";
import { annotationsOf } from "../src/objects/values.ts";
import type { RenewalInfo } from "../src/renewal-info.ts";
import { RunningHttps } from "../src/running.ts";
import { parseSettings } from "../src/settings.ts";
import { Store } from "../src/store.ts";
import { keyPair } from "./key-pair.ts";

export const parameters = { server: "https://127.0.0.1/dir", email: "me@example.org", acceptsTerms: true };
const { settings } = parseSettings({ ...parameters, dns: "exec" });
const orderSeconds = 10;
export const ingressIn = (namespace: string) => ({ ...ingressKind, namespace, name: "web" });
/** Of the first, second or a later certificate. */
export const certificateId = (serial: number) => `a2V5.${Buffer.of(serial).toString("base64url")}`;
const secretIn = (namespace: string) => ({ kind: "Secret", namespace, name: "tls" });

class Master {
  readonly id: string;
  readonly status = "alive";
  readonly keys = new Map<string, string>();
  end = new AbortController();
  running: RunningHttps | undefined;
  obstacle: string | undefined;
  failure: Failure | undefined;
  hasAri = false;

  constructor(id: string) {
    this.id = id;
  }
}

/** One lease, which ends only when it is revoked. Renewals never notice that, so only the fence stops a former holder. */
class Leases {
  readonly #listeners = new Set<() => void>();
  #granted = 0;
  held: { duty: string; holder: string; lease: number } | undefined;

  duties() {
    return this.held === undefined ? [] : [this.held];
  }

  async grant({ duty, holder }: { duty: string; holder: string }) {
    this.#granted += 1;
    this.held = { duty, holder, lease: this.#granted };
    return { id: this.#granted, token: { index: this.#granted } };
  }

  async keepAlive() {}

  async revoke(id: number | undefined) {
    if (this.held?.lease === id) this.held = undefined;
    for (const listener of this.#listeners) listener();
  }

  onDutiesChange(listener: () => void) {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

export class World {
  readonly clock = virtualClock();
  readonly leases = new Leases();
  readonly a = new Master("a");
  readonly b = new Master("b");
  readonly orders: { readonly by: string; readonly names: readonly string[]; readonly replaces: string | undefined }[] =
    [];
  /** The ids of the certificates that the authority was asked about. */
  readonly questions: string[] = [];
  advise: (id: string) => RenewalInfo | undefined = () => undefined;
  readonly #stored = memoryCatalog();
  readonly #catalog = {
    leases: this.leases,
    revision: () => this.#stored.revision(),
    get: this.#stored.get.bind(this.#stored),
    range: this.#stored.range.bind(this.#stored),
    watch: this.#stored.watch.bind(this.#stored),
    txn: async (transaction: CatalogTransaction) => {
      if (transaction.fence !== undefined && transaction.fence.token.index !== this.leases.held?.lease)
        throw new FabricError("CATALOG_FENCED", "fenced");
      return this.#stored.txn(transaction);
    },
  };
  readonly objects = objectCatalog(this.#catalog, jsonObjectCodec());
  readonly #random = seededRandom(1);
  readonly #errors: unknown[] = [];

  /** `a` has the lease. */
  static async start(): Promise<World> {
    const world = new World();
    await new Store(world.hostOf(world.a)).enable(settings, {}, { url: "", key: "" });
    for (const master of [world.a, world.b]) {
      world.boot(master);
      await world.pass(1);
    }
    expect(world.leases.held?.holder).toBe("a");
    onTestFinished(() => expect(world.#errors).toEqual([]));
    return world;
  }

  boot(master: Master): void {
    master.end.abort();
    master.end = new AbortController();
    master.running = new RunningHttps(this.hostOf(master), settings, this.#authorityOf(master));
    void master.running.run();
  }

  pass(seconds = orderSeconds + 2): Promise<void> {
    return this.clock.advanceAsync(seconds * 1000);
  }

  skipDays(days: number): Promise<void> {
    this.clock.jumpWall(days * dayMs);
    return this.pass(90);
  }

  async put(ref: ResourceRef, value: ObjectValue): Promise<void> {
    await this.objects.write({ writes: [{ type: "put", ref, value }] });
  }

  async delete(ref: ResourceRef): Promise<void> {
    await this.objects.write({ writes: [{ type: "delete", ref }] });
  }

  ask(namespace: string, host: string, annotations: ObjectValue = {}): Promise<void> {
    return this.put(ingressIn(namespace), {
      metadata: { annotations: { "kubernetes.io/tls-acme": "true", ...annotations } },
      spec: { tls: [{ hosts: [host], secretName: "tls" }] },
    });
  }

  async status(namespace: string) {
    return certificatesOf(annotationsOf((await this.objects.get(ingressIn(namespace)))?.value))[0];
  }

  async secret(namespace: string): Promise<ObjectValue | undefined> {
    return (await this.objects.get(secretIn(namespace)))?.value;
  }

  hostOf(master: Master, record: object = { state: "active", role: "master", replica: "voter", flags: [] }): HttpsHost {
    const masters = [this.a, this.b];
    return {
      node: { id: master.id, name: master.id },
      nodes: {
        formation: () => ({ nodes: new Map(masters.map(({ id }) => [id, record])) }),
        membership: () => ({ members: new Map(masters.map((one) => [one.id, one])) }),
        list: () => [],
        onChange: () => () => undefined,
      },
      cluster: {
        gossip: () => master.keys,
        catalog: () => this.#catalog,
        replica: () => ({ holdsReplica: () => false }),
      },
      catalog: this.#catalog,
      objects: this.objects,
      clock: this.clock,
      random: this.#random,
      metrics: silentMetrics,
      logger: { ...silentLogger, error: (...line: unknown[]) => this.#errors.push(line) },
      signal: master.end.signal,
    } as unknown as HttpsHost;
  }

  #authorityOf(master: Master): Authority {
    return {
      examine: async () => false,
      obstacle: async () => master.obstacle,
      followsAdvice: () => master.hasAri,
      renewalInfo: async (_host, _settings, id) => {
        this.questions.push(id);
        return this.advise(id);
      },
      order: async ({ host, names, replaces, record }) => {
        if (master.obstacle !== undefined) return { message: master.obstacle, isOrdered: false };
        await record();
        const id = certificateId(this.orders.push({ by: master.id, names, replaces }));
        await sleepOrThrow(orderSeconds * 1000, host);
        const notBeforeMs = this.clock.wallMs();
        return master.failure ?? keyPair({ id, names, notBeforeMs, notAfterMs: notBeforeMs + 90 * dayMs });
      },
    };
  }
}
