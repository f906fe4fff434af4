/** What `revoada https` does on the node. */
import type { Consistency } from "@revoada/fabric";
import { unlessCode } from "@revoada/utils";
import { removeRoute } from "./challenge/route.ts";
import { enableCommand } from "./conventions.ts";
import { covers, normalizeHost } from "./core/hosts.ts";
import { type Assessment, plan } from "./core/plan.ts";
import { HttpsError } from "./errors.ts";
import { dutyName, type HttpsHost, isMaster, readinessOfPeers } from "./host.ts";
import { LegoSession } from "./lego/session.ts";
import type { HttpsOrder } from "./methods.ts";
import { annotate, listIngresses } from "./objects/ingress.ts";
import { ensureMarker, removeMarker } from "./objects/marker.ts";
import { settingsRecord } from "./records.ts";
import { type HttpsReport, statusOf } from "./report.ts";
import { challengeOf, parseSettings, type Settings } from "./settings.ts";
import { Store } from "./store.ts";
import { Surveyor } from "./survey.ts";

export class Commands {
  readonly #host: HttpsHost;
  readonly #store: Store;

  constructor(host: HttpsHost) {
    this.#host = host;
    this.#store = new Store(host);
  }

  async enable(order: HttpsOrder): Promise<HttpsReport> {
    const host = this.#host;
    const { settings, variables } = parseSettings(order);
    const known = await this.#store.account(settings).catch(unlessCode("ACCESS_SECRET_UNREADABLE"));
    if (!isMaster(host, host.node.id) && readinessOfPeers(host).length === 0)
      throw new HttpsError("HTTPS_NO_MASTER", "no live master runs the service https");
    await using lego = await LegoSession.open(host, settings, variables);
    await this.#store.enable(settings, variables, await lego.register(known));
    await ensureMarker(host, settings, await this.#store.claims());
    return await this.retry("");
  }

  /** Can be repeated if it was interrupted. */
  async disable(): Promise<HttpsReport> {
    const { catalog, signal } = this.#host;
    await this.#store.disable();
    // The issuer must not write again what is removed here.
    const lease = (await catalog.leases.list({ signal })).find(({ duty }) => duty === dutyName);
    if (lease !== undefined)
      await catalog.leases.revoke(lease.id, { signal }).catch(unlessCode("CATALOG_LEASE_NOT_FOUND"));
    await removeMarker(this.#host);
    for (const ingress of await listIngresses(this.#host, "linearizable")) await annotate(this.#host, ingress, []);
    await removeRoute(this.#host);
    return { certificates: [] };
  }

  async status(): Promise<HttpsReport> {
    const { cluster, catalog, nodes } = this.#host;
    const replica = cluster.replica();
    const consistency = replica.holdsReplica() && !replica.consensus.status().quorum ? "stale" : "linearizable";
    const settings = await settingsRecord.get(this.#host, { consistency });
    if (settings === undefined) return { certificates: [] };
    const { server, email, dns, domains } = settings;
    const holder = catalog.leases.duties().find(({ duty }) => duty === dutyName)?.holder;
    const certificates = await this.#assess(settings, consistency);
    return {
      settings: { server, email, challenge: challengeOf(settings), dns, domains },
      issuer: nodes.list().find(({ id }) => id === holder)?.name,
      certificates: certificates.map((one) => ({ namespace: one.namespace, ...statusOf(one) })),
    };
  }

  /** An empty name stands for all hosts. */
  async retry(hostName: string): Promise<HttpsReport> {
    const name = normalizeHost(hostName);
    const settings = await settingsRecord.get(this.#host);
    if (settings === undefined) throw new HttpsError("HTTPS_OFF", `automatic HTTPS is off. Run: ${enableCommand}`);
    const chosen = (await this.#assess(settings, "linearizable")).filter(
      ({ hosts }) => name === "" || covers(hosts, name),
    );
    if (name !== "" && chosen.length === 0)
      throw new HttpsError("HTTPS_INVALID", `no Ingress asks for a certificate for ${name}. See: revoada https status`);
    for (const { history } of chosen) if (history.waitMs > 0) await this.#store.endBackOff(history);
    return this.status();
  }

  async #assess(settings: Settings, consistency: Consistency): Promise<readonly Assessment[]> {
    const survey = await new Surveyor(this.#host, settings).survey(consistency);
    return plan(survey, this.#host.clock.wallMs()).certificates;
  }
}
