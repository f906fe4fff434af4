import { isFabricError } from "@revoada/fabric";
import { isClockSet, TaskFailures } from "@revoada/utils";
import type { Advisor } from "./advisor.ts";
import { attempt, type IssuerContext } from "./attempt.ts";
import { removeRoute } from "./challenge/route.ts";
import type { Changes } from "./changes.ts";
import { type Assessment, nextChangeMs, nextDue, type Plan, plan } from "./core/plan.ts";
import { readinessOfPeers } from "./host.ts";
import { annotate } from "./objects/ingress.ts";
import { ensureMarker } from "./objects/marker.ts";
import { statusOf } from "./report.ts";
import { Store } from "./store.ts";
import type { Survey } from "./survey.ts";

/** The wall clock may jump. */
const maxWaitMs = 60_000;
const errorWaitMs = 2_000;
/** After these, the fault may be this machine's: its firewall, its route out or its disk. */
const maxFailuresInRow = 2;

/** The work of the master with the lease. It orders one certificate at a time, since some DNS providers hold only one record. */
export class Issuer {
  readonly #context: IssuerContext;
  readonly #changes: Changes;
  readonly #advisor: Advisor;
  readonly #ended = new AbortController();
  #attempt: Promise<void> | undefined;
  #consultation: Promise<void> | undefined;
  #failuresInRow = 0;

  constructor(context: IssuerContext, changes: Changes, advisor: Advisor) {
    this.#context = context;
    this.#changes = changes;
    this.#advisor = advisor;
  }

  /** Resolves when the lease ends, or another master should have it. */
  async run(): Promise<void> {
    const { host } = this.#context;
    const failures = new TaskFailures("cannot manage certificates", host);
    while (!host.signal.aborted && !(await this.#shouldResign())) {
      const seen = this.#changes.count;
      let waitMs = errorWaitMs;
      try {
        waitMs = Math.min(maxWaitMs, await this.#reconcile());
        failures.clear();
      } catch (error) {
        if (isFabricError(error, "CATALOG_FENCED")) break;
        failures.record(error);
      }
      await this.#changes.after(seen, waitMs, host);
    }
    this.#ended.abort();
    await Promise.all([this.#attempt, this.#consultation]);
  }

  async #shouldResign(): Promise<boolean> {
    const { host, authority } = this.#context;
    if (this.#attempt !== undefined || !readinessOfPeers(host).includes("ready")) return false;
    return this.#failuresInRow >= maxFailuresInRow || (await authority.obstacle(host)) !== undefined;
  }

  /** Resolves with the time until the next round. */
  async #reconcile(): Promise<number> {
    const { host, fence, settings, surveyor } = this.#context;
    // A survey that began during an attempt may lack its result.
    const isIdle = this.#attempt === undefined;
    const survey = await surveyor.survey("linearizable");
    const nowMs = host.clock.wallMs();
    if (!isClockSet(nowMs)) return maxWaitMs;
    const planned = plan(survey, nowMs);
    const store = new Store(host, fence);
    await store.replaceClaims(survey.claims, planned.claims);
    if (isIdle) {
      await store.removeHistories(planned.obsolete);
      await store.removeAdvice(planned.obsoleteAdvice);
      await removeRoute(host, fence);
      const due = nextDue(planned);
      if (due !== undefined) this.#attempt = this.#try(due, survey);
    }
    this.#consultation ??= this.#consult(planned);
    await ensureMarker(host, settings, planned.claims, fence);
    await this.#publish(survey, planned);
    return nextChangeMs(planned, nowMs) - host.clock.wallMs();
  }

  async #try(due: Assessment, { ingresses }: Survey): Promise<void> {
    const ingress = ingresses.find(({ ref }) => ref.namespace === due.namespace && due.ingresses.includes(ref.name));
    const isIssued = await attempt(this.#context, due, ingress?.value);
    this.#failuresInRow = isIssued ? 0 : this.#failuresInRow + 1;
    this.#attempt = undefined;
    this.#changes.note();
  }

  /** Beside the loop, so that a slow authority holds up no order. What it stores starts the next round. */
  async #consult({ certificates }: Plan): Promise<void> {
    const { host } = this.#context;
    const signal = AbortSignal.any([host.signal, this.#ended.signal]);
    await this.#advisor.consult({ ...this.#context, host: { ...host, signal } }, certificates);
    this.#consultation = undefined;
  }

  async #publish({ ingresses }: Survey, { certificates }: Plan): Promise<void> {
    const { host, fence } = this.#context;
    const byNamespace = Map.groupBy(certificates, ({ namespace }) => namespace);
    for (const ingress of ingresses) {
      const { namespace = "", name } = ingress.ref;
      const own = byNamespace.get(namespace)?.filter((one) => one.ingresses.includes(name)) ?? [];
      await annotate(host, ingress, own.map(statusOf), fence).catch((error: unknown) => {
        if (!isFabricError(error) || error.retryable || error.code === "CATALOG_FENCED") throw error;
        // One that has grown too large must not hold up the others.
        host.logger.warn("cannot annotate an Ingress", { namespace, name, error });
      });
    }
  }
}
