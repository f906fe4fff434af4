/** When a failing path moves an address. */
import type { PodPaths } from "@revoada/workload/internal/objects";

/** For each Service on an address, the nodes of the pods that a holder could send a visitor to. Empty if one is outside the pod network. */
export type Backends = readonly (readonly string[])[];

/** Even an address that needs no forwarding can be probed only on a node that forwards. That counts less than a Service. */
const notForwardingCost = 0.9;
/** A node that loses packets to all others probably loses those of visitors too. */
const lossyLinkCost = 0.5;

/** How many of the Services have pods, none of which the node reaches. */
export function unreachedServices(paths: PodPaths, node: string, backends: Backends): number {
  return backends.filter((nodes) => nodes.length > 0 && !nodes.some((to) => paths.delivers(node, to))).length;
}

/**
 * What failing paths take off a node's fitness: 1 for each Service that it cannot serve, a little less for each that it serves only over lossy
 * paths, and less again for the other nodes that it does not reach, because an ingress controller there passes visitors on to them. If all paths fail, only the node's own forwarding counts.
 */
export function pathCost(paths: PodPaths, node: string, backends: Backends): number {
  if (paths.isWhole) return 0;
  if (paths.dropsLocally(node)) return unreachedServices(paths, node, backends) + notForwardingCost;
  if (!paths.hasWorkingPath) return 0;
  const cuts = paths.cutsOf(node);
  if (backends.length === 0)
    return paths.blameOf(node) !== undefined && cuts.some((other) => paths.isLossy(node, other)) ? lossyLinkCost : 0;
  const lost = cuts.filter((other) => paths.blameOf(other) === undefined);
  const lossy = backends.filter((nodes) => {
    const reached = nodes.filter((to) => paths.delivers(node, to));
    return reached.length > 0 && reached.every((to) => paths.isLossy(node, to));
  });
  const { length } = paths.names;
  return unreachedServices(paths, node, backends) + (lossy.length * length + lost.length) / (length + 1);
}

/** A wait that doubles each time that it is used, until it has not been for a while. */
class GrowingWait {
  readonly #firstMs: number;
  readonly #maxMs: number;
  #uses = 0;
  #resetAtMs = -Infinity;

  constructor(firstMs: number, maxMs: number) {
    this.#firstMs = firstMs;
    this.#maxMs = maxMs;
  }

  lengthMs(nowMs: number): number {
    return nowMs >= this.#resetAtMs ? this.#firstMs : Math.min(this.#firstMs * 2 ** this.#uses, this.#maxMs);
  }

  use(nowMs: number): void {
    this.#uses = nowMs >= this.#resetAtMs ? 1 : this.#uses + 1;
    this.#resetAtMs = nowMs + 2 * this.#maxMs;
  }
}

/** The reports about one fault come from several nodes, within this time. Acting on the first would move addresses in vain. */
export const agreementMs = 5_000;
const maxYieldWaitMs = 5 * 60_000;
/** The probes may still be about the former holder. */
const newHolderMs = 3_000;
const maxFailedHolders = 2;
const firstPenaltyMs = 60_000;
const maxPenaltyMs = 60 * 60_000;

/** One node's memory of the paths to one address. */
export class PathMoves {
  readonly #yieldWait = new GrowingWait(agreementMs, maxYieldWaitMs);
  readonly #penalty = new GrowingWait(firstPenaltyMs, maxPenaltyMs);
  #yieldAtMs: number | undefined;
  #hasYielded = false;
  #failing: { readonly holder: string; readonly sinceMs: number } | undefined;
  /** Since the address last answered. So is `#wasPenalized`. */
  readonly #failedHolders = new Set<string>();
  #wasPenalized = false;
  #penalizedUntilMs = -Infinity;

  /** Call regularly. `isOutranked` is true while this node holds the address, and another has better paths. */
  mayYield(isOutranked: boolean, nowMs: number): boolean {
    this.#yieldAtMs = isOutranked ? (this.#yieldAtMs ?? nowMs + this.#yieldWait.lengthMs(nowMs)) : undefined;
    const isDue = this.#yieldAtMs !== undefined && nowMs >= this.#yieldAtMs;
    if (isDue && !this.#hasYielded) this.#yieldWait.use(nowMs);
    this.#hasYielded = isDue;
    return isDue;
  }

  /** Call regularly, with what the other nodes have found at the present holder. True once their probes have failed there for a while. */
  noteProbes(holder: string | undefined, result: "works" | "fails" | "unknown", nowMs: number): boolean {
    if (result === "works") {
      this.#failedHolders.clear();
      this.#wasPenalized = false;
    }
    if (holder === undefined || result !== "fails") this.#failing = undefined;
    else if (this.#failing?.holder !== holder) this.#failing = { holder, sinceMs: nowMs };
    if (this.#failing === undefined || nowMs - this.#failing.sinceMs < newHolderMs) return false;
    this.#failedHolders.add(this.#failing.holder);
    return true;
  }

  /**
   * Nobody can probe a node that has given the address up. So it is avoided for a while, and longer each time. If the address fails at one holder
   * after another, the fault is not theirs, and it stays.
   */
  penalize(nowMs: number): void {
    if (this.#wasPenalized || this.#failedHolders.size > maxFailedHolders) return;
    this.#wasPenalized = true;
    this.#penalizedUntilMs = nowMs + this.#penalty.lengthMs(nowMs);
    this.#penalty.use(nowMs);
  }

  isPenalized(nowMs: number): boolean {
    return nowMs < this.#penalizedUntilMs;
  }
}
