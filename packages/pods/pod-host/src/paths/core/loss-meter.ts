import type { LossSample } from "@revoada/pod-network/internal";

/**
 * The share of lost probes above which a path becomes lossy, and below which it recovers. A path that loses 2% in each direction stays well below
 * both, and one that loses a fifth in one direction well above.
 */
const tolerated = { whole: 0.1, lossy: 0.07 } as const;
/** How many lost probes beyond or short of that share change the verdict. By chance, that happens less than once in a million times. */
const neededProbes = 10;
/** So that one sample, which may have met a short outage, decides nothing. */
const maxProbesPerSample = 5;
const keptSamples = 30;
/** The reported loss is gossiped, so it follows the samples only in steps. */
const stepPercent = 5;

/** Decides whether one path loses too many packets, by a cumulative sum (Page's CUSUM test). */
export class LossMeter {
  /** The share of probes that do not come back. Undefined unless the path is lossy. */
  lossPercent: number | undefined;
  /** From 0, where the path is whole, to {@link neededProbes}, where it is lossy. Between them the verdict stays. */
  #excess = 0;
  #samples: readonly LossSample[] = [];

  /** True while the path is lossy or may be, and so needs further samples. */
  get isSuspect(): boolean {
    return this.#excess > 0;
  }

  record(sample: LossSample): void {
    const wasLossy = this.lossPercent !== undefined;
    const excess = sample.lost - sample.sent * (wasLossy ? tolerated.lossy : tolerated.whole);
    this.#excess = Math.max(0, Math.min(neededProbes, this.#excess + Math.min(excess, maxProbesPerSample)));
    this.#samples = this.isSuspect ? [...this.#samples, sample].slice(-keptSamples) : [];
    if (!this.isSuspect) this.lossPercent = undefined;
    // While the path recovers, the figure stays.
    if (this.#excess < neededProbes) return;
    const total = (field: keyof LossSample): number => this.#samples.reduce((sum, one) => sum + one[field], 0);
    const percent = Math.round((100 * total("lost")) / total("sent"));
    if (Math.abs(percent - (this.lossPercent ?? -Infinity)) >= stepPercent) this.lossPercent = percent;
  }
}
