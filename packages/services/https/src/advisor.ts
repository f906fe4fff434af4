import { dayMs, isDefect, sleep } from "@revoada/utils";
import type { IssuerContext } from "./attempt.ts";
import { chooseTimeMs } from "./core/advice.ts";
import { secretId } from "./core/facts.ts";
import { hourMs, minuteMs } from "./core/history.ts";
import type { Assessment } from "./core/plan.ts";
import { formatTime } from "./objects/values.ts";
import { Store } from "./store.ts";

const minWaitMs = 10 * minuteMs;
const defaultWaitMs = 6 * hourMs;
const errorWaitMs = hourMs;
/** Between two certificates. */
const pauseMs = 1_000;

/** Keeps the authority's advice on each certificate up to date. When it has asked is only in memory, so that a cluster at rest commits nothing. */
export class Advisor {
  /** By the certificate's id, on the monotonic clock. */
  readonly #nextMs = new Map<string, number>();

  /** Asks about the certificates whose turn it is. Never rejects. */
  async consult(context: IssuerContext, certificates: readonly Assessment[]): Promise<void> {
    const { host, authority } = context;
    const { clock, signal } = host;
    for (const [id, atMs] of this.#nextMs) if (atMs <= clock.monotonicMs()) this.#nextMs.delete(id);
    for (const assessment of certificates) {
      const { state, certificate, renewAtMs = 0 } = assessment;
      const id = certificate?.id;
      if (state !== "issued" || renewAtMs <= clock.wallMs() || id === undefined || this.#nextMs.has(id)) continue;
      if (signal.aborted || !authority.followsAdvice()) return;
      const waitMs = await this.#ask(context, assessment, id).catch((error: unknown) => {
        const fields = { secret: secretId(assessment), error };
        if (!signal.aborted) host.logger[isDefect(error) ? "error" : "warn"]("cannot ask when to renew", fields);
        return errorWaitMs;
      });
      this.#nextMs.set(id, clock.monotonicMs() + Math.min(Math.max(waitMs, minWaitMs), dayMs));
      await sleep(pauseMs, host);
    }
  }

  /** Resolves with the time until the next question. */
  async #ask(context: IssuerContext, assessment: Assessment, id: string): Promise<number> {
    const { host, fence, settings, authority } = context;
    const info = await authority.renewalInfo(host, settings, id);
    if (info === undefined) return dayMs;
    const atMs = chooseTimeMs(info.window, assessment.advice, host.random.float(), host.clock.wallMs());
    if (atMs !== assessment.advice?.atMs) {
      await new Store(host, fence).putAdvice({ certificate: id, atMs });
      const fields = { secret: secretId(assessment), at: formatTime(atMs), explanation: info.explanation };
      host.logger.info("the authority has suggested when to renew", fields);
    }
    return info.retryAfterMs ?? defaultWaitMs;
  }
}
