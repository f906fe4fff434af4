import type { FabricStrategy } from "@revoada/fabric";
import type { Echo, EchoResult, LossSample } from "@revoada/pod-network/internal";
import { LossMeter } from "./loss-meter.ts";

/** The pause between rounds while all paths work. After a miss, the next round follows at once. */
export const probeEveryMs = 3_000;
/** How long a probe waits for its answer. */
const missMs = 2_000;
const answersUntilRecovery = 2;

/** So many that gossip declares a dead machine dead first. */
export function missesUntilFailure({ membership }: Pick<FabricStrategy, "membership">): number {
  return Math.max(3, Math.ceil((membership.failureDetectorTimeoutMs + membership.suspicionMs) / missMs) + 1);
}

interface Path {
  result: EchoResult | undefined;
  /** How many probes in a row have contradicted `result`. */
  doubts: number;
  readonly loss: LossMeter;
}

/** Turns single probes into results that change only when they have lasted. It counts probes, so a pause of this process adds nothing. */
export class PathTracker {
  readonly #paths = new Map<string, Path>();

  /** The most probes in a row that any path has missed without having failed yet. */
  get misses(): number {
    const unsettled = this.#paths.values().filter(({ result = "works" }) => result === "works");
    return Math.max(0, ...unsettled.map(({ doubts }) => doubts));
  }

  record(key: string, probe: EchoResult, maxMisses: number): void {
    const path = this.#paths.getOrInsertComputed(key, () => ({ result: undefined, doubts: 0, loss: new LossMeter() }));
    const hasFailed = (path.result ?? "works") !== "works";
    const isAnswered = probe === "works";
    path.doubts = isAnswered === hasFailed ? path.doubts + 1 : 0;
    if (path.doubts > 0 && path.doubts < (hasFailed ? answersUntilRecovery : maxMisses)) return;
    path.result = probe;
    path.doubts = 0;
  }

  /** Undefined if it is not known. */
  resultOf(key: string): EchoResult | undefined {
    return this.#paths.get(key)?.result;
  }

  /** True if the loss of a path is worth measuring after this probe. So a path that loses nothing costs nothing more. */
  needsSample(key: string, { result, hasGaps }: Echo): boolean {
    return result === "works" && (hasGaps || this.#paths.get(key)?.loss.isSuspect === true);
  }

  recordLoss(key: string, sample: LossSample): void {
    this.#paths.get(key)?.loss.record(sample);
  }

  /** The share of lost probes on a path that works, but is lossy. Undefined for any other. */
  lossPercentOf(key: string): number | undefined {
    const path = this.#paths.get(key);
    return path?.result === "works" ? path.loss.lossPercent : undefined;
  }

  /** True if the path has failed or is lossy, or may be about to. */
  isSuspect(key: string): boolean {
    const path = this.#paths.get(key);
    return path !== undefined && (path.result !== "works" || path.doubts > 0 || path.loss.isSuspect);
  }

  /** Forgets all other paths. */
  keep(keys: readonly string[]): void {
    for (const key of this.#paths.keys()) if (!keys.includes(key)) this.#paths.delete(key);
  }
}
