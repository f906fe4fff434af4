import type { ResourceRef, ResourceSelector, Revision, ServiceProblem, ServiceStatus } from "@revoada/fabric";
import { privateKey } from "@revoada/fabric/objects";
import { type HeldLease, holdLease } from "@revoada/service-kit";
import { alignedDelayMs, isClockSet, keepWatching, sleep } from "@revoada/utils";
import { Advisor } from "./advisor.ts";
import { type Authority, legoAuthority } from "./authority.ts";
import { Changes } from "./changes.ts";
import type { Facts } from "./core/facts.ts";
import { type Assessment, plan } from "./core/plan.ts";
import { dutyName, gossipReadiness, type HttpsHost, readinessOfPeers, serviceName } from "./host.ts";
import { Issuer } from "./issuer.ts";
import { ingressKind } from "./objects/ingress.ts";
import { settingsRecord } from "./records.ts";
import { problemsOf, setGauges } from "./report.ts";
import type { Settings } from "./settings.ts";
import { Surveyor } from "./survey.ts";

const surveyMs = 60_000;
/** The watches need no reports of progress, which would wake an idle node. */
const progressMs = 3_600_000;
/** Lets another master take the lease first. */
const yieldMs = 3_000;
/** Without it, two quick masters could pass the lease back and forth, and never to a third. */
const maxJitterMs = 500;

/** Takes the lease of the master that orders. A singleton duty would renew one while the service is off, and could not prefer masters with lego. */
async function takeLease(host: HttpsHost): Promise<HeldLease | undefined> {
  const holder = host.node.id;
  // A grant that is refused would still be written to the log.
  if (host.catalog.leases.duties().some((held) => held.duty === dutyName && held.holder !== holder)) return undefined;
  // Without a quorum the work goes on, so that a certificate under way is not lost. A new order needs a fenced write.
  return holdLease(host, { name: dutyName, holder, replacesOwn: true, maxSilenceMs: Infinity });
}

/** A master while the service is on, for one version of the settings. Each judges the certificates itself, so health also fails if none orders. */
export class RunningHttps {
  readonly #host: HttpsHost;
  readonly #settings: Settings;
  readonly #authority: Authority;
  readonly #surveyor: Surveyor;
  readonly #changes = new Changes();
  /** Outlasts the lease, since failures pass that back and forth. */
  readonly #advisor = new Advisor();
  #facts: Facts | undefined;
  #obstacle: string | undefined;

  constructor(host: HttpsHost, settings: Settings, authority: Authority = legoAuthority()) {
    this.#host = host;
    this.#settings = settings;
    this.#authority = authority;
    this.#surveyor = new Surveyor(host, settings);
  }

  status(): ServiceStatus {
    const { dns, challengePort } = this.#settings;
    const certificates = this.#certificates();
    const issued = certificates.filter(({ state }) => state === "issued").length;
    return {
      summary: `${issued} of ${certificates.length} certificates issued`,
      details: dns === undefined ? { challengePort } : { dns },
    };
  }

  problems(): readonly ServiceProblem[] {
    const nowMs = this.#host.clock.wallMs();
    const subject = serviceName;
    if (!isClockSet(nowMs))
      return [{ subject, message: "certificates are not renewed until the clock is set", failsHealth: true }];
    const problems = problemsOf(this.#certificates(), nowMs);
    if (this.#obstacle === undefined) return problems;
    return [{ subject, message: this.#obstacle, failsHealth: !this.#hasReadyPeer() }, ...problems];
  }

  /** Resolves when the host's signal aborts. */
  async run(): Promise<void> {
    const host = this.#host;
    const subscriptions = [
      host.metrics.beforeRead?.(() => setGauges(host.metrics, this.#certificates())),
      host.catalog.leases.onDutiesChange(() => this.#changes.note()),
      host.nodes.onChange(() => this.#changes.note()),
    ];
    const isRead = ({ namespace = "", name }: ResourceRef): boolean =>
      this.#surveyor.reads({ namespace, secret: name });
    await Promise.all([
      keepWatching("cannot watch Ingresses", host, () => this.#watchObjects(ingressKind, () => true)),
      keepWatching("cannot watch the Secrets of certificates", host, () =>
        this.#watchObjects({ group: "", kind: "Secret" }, isRead),
      ),
      keepWatching("cannot watch the orders of certificates", host, () => this.#watchStore()),
      this.#repeat("cannot examine lego", () => this.#examine()),
      this.#repeat("cannot read certificates", () => this.#observe()),
      this.#repeat("cannot take over the renewal of certificates", () => this.#campaign()),
    ]);
    for (const stop of subscriptions) stop?.();
    setGauges(host.metrics, []);
  }

  #certificates(): readonly Assessment[] {
    return this.#facts === undefined ? [] : plan(this.#facts, this.#host.clock.wallMs()).certificates;
  }

  #hasReadyPeer(): boolean {
    return readinessOfPeers(this.#host).includes("ready");
  }

  #repeat(task: string, round: () => Promise<void>): Promise<void> {
    return keepWatching(task, this.#host, async () => {
      const seen = this.#changes.count;
      await round();
      await this.#changes.after(seen, alignedDelayMs(surveyMs, this.#host.clock), this.#host);
    });
  }

  async #examine(): Promise<void> {
    if (await this.#authority.examine(this.#host, this.#settings)) this.#changes.note();
  }

  async #observe(): Promise<void> {
    this.#obstacle = await this.#authority.obstacle(this.#host);
    gossipReadiness(this.#host, this.#obstacle === undefined ? "ready" : "idle");
    this.#facts = await this.#surveyor.survey("stale");
  }

  async #campaign(): Promise<void> {
    const host = this.#host;
    const isReady = (await this.#authority.obstacle(host)) === undefined;
    await sleep(isReady ? host.random.float() * maxJitterMs : yieldMs, host);
    // If no master has lego, one still has to say so on the Ingresses.
    if (host.signal.aborted || (!isReady && this.#hasReadyPeer())) return;
    if (await this.#issue()) await sleep(yieldMs, host);
  }

  /** Orders certificates for as long as this master holds the lease. Resolves with false if another has it. */
  async #issue(): Promise<boolean> {
    await using lease = await takeLease(this.#host);
    if (lease === undefined) return false;
    const host = { ...this.#host, signal: lease.signal };
    const settings = this.#settings;
    // `disable` revokes only a lease that it finds.
    if (JSON.stringify(await settingsRecord.get(host)) !== JSON.stringify(settings)) return true;
    const context = { host, settings, fence: lease.fence, surveyor: this.#surveyor, authority: this.#authority };
    await new Issuer(context, this.#changes, this.#advisor).run();
    return true;
  }

  /** A new survey covers what happened before. */
  #beginWatch(): { readonly fromRevision: Revision; readonly progressMs: number; readonly signal: AbortSignal } {
    this.#changes.note();
    return { fromRevision: (this.#host.catalog.revision() + 1) as Revision, progressMs, signal: this.#host.signal };
  }

  async #watchObjects(selector: ResourceSelector, matters: (ref: ResourceRef) => boolean): Promise<void> {
    for await (const batch of this.#host.objects.watch(selector, { ...this.#beginWatch(), previous: false })) {
      if (batch.type !== "changes") continue;
      if (batch.changes.some((one) => matters(one.type === "put" ? one.object.ref : one.ref))) this.#changes.note();
    }
  }

  async #watchStore(): Promise<void> {
    const range = { start: privateKey(serviceName, Uint8Array.of()), end: privateKey(serviceName, Uint8Array.of(255)) };
    for await (const { type } of this.#host.cluster.catalog().watch({ ...range, ...this.#beginWatch() }))
      if (type !== "progress") this.#changes.note();
  }
}
