/** Two masters on a virtual clock. The service is real; the test plays the authority. */
import type { ObjectValue, ResourceRef } from "@revoada/fabric";
import { jsonObjectCodec } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { certificatesOf } from "@revoada/https";
import { TestCluster, type TestNode } from "@revoada/service-kit/testing";
import { dayMs, sleepOrThrow } from "@revoada/utils";
import { expect, onTestFinished, vi } from "vitest";
import type { Authority } from "../src/authority.ts";
import { ingressKind } from "../src/objects/ingress.ts";
import { annotationsOf } from "../src/objects/values.ts";
import type { RenewalInfo } from "../src/renewal-info.ts";
import { RunningHttps } from "../src/running.ts";
import { httpsService } from "../src/service.ts";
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

type Master = TestNode & { hasAri: boolean };

export class World {
  readonly cluster: TestCluster = new TestCluster({
    voters: ["a", "b"],
    services: (node) => [
      httpsService(async (host, stored) => new RunningHttps(host, stored, this.#authorityOf(node as Master))),
    ],
  });
  readonly clock = this.cluster.clock;
  readonly a: Master = Object.assign(this.cluster.node("a"), { hasAri: false });
  readonly b: Master = Object.assign(this.cluster.node("b"), { hasAri: false });
  readonly objects = objectCatalog(this.cluster.catalog, jsonObjectCodec());
  readonly orders: { readonly by: string; readonly names: readonly string[]; readonly replaces: string | undefined }[] =
    [];
  /** The ids of the certificates that the authority was asked about. */
  readonly questions: string[] = [];
  advise: (id: string) => RenewalInfo | undefined = () => undefined;

  /** `a` has the lease. */
  static async start(): Promise<World> {
    const world = new World();
    onTestFinished(async () => {
      await world.cluster[Symbol.asyncDispose]();
      expect(world.cluster.logs.filter(({ level }) => level === "error")).toEqual([]);
    });
    await new Store(world.a.host).enable(settings, {}, { url: "", key: "" });
    for (const master of [world.a, world.b]) {
      await master.start();
      // It first removes lego's folder, in real time.
      await vi.waitUntil(() => master.statuses().length > 0, { interval: 1 });
      await world.pass(1);
    }
    expect(world.b.host.catalog.leases.duties()).toMatchObject([{ holder: "a" }]);
    return world;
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

  #authorityOf(master: Master): Authority {
    return {
      examine: async () => false,
      obstacle: async () => undefined,
      followsAdvice: () => master.hasAri,
      renewalInfo: async (_host, _settings, id) => {
        this.questions.push(id);
        return this.advise(id);
      },
      order: async ({ host, names, replaces, record }) => {
        await record();
        const id = certificateId(this.orders.push({ by: master.id, names, replaces }));
        await sleepOrThrow(orderSeconds * 1000, host);
        const notBeforeMs = this.clock.wallMs();
        return keyPair({ id, names, notBeforeMs, notAfterMs: notBeforeMs + 90 * dayMs });
      },
    };
  }
}
