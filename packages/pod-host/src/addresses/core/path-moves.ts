/** When a failing path moves an address. */
import type { PodPaths } from "@revoada/workload/unstable/paths";

/** For each Service on an address, the nodes of the pods that a holder could send a visitor to. */
export type Backends = readonly (readonly string[])[];

/** How many of the Services have pods, none of which the node reaches. */
export function unreachedServices(paths: PodPaths, node: string, backends: Backends): number {
  return backends.filter((nodes) => nodes.length > 0 && !nodes.some((to) => paths.delivers(node, to))).length;
}

/**
 * What failing paths take off a node's fitness: 1 for each Service that it cannot serve, and less than 1 for the other nodes that it does not
 * reach, because an ingress controller there passes visitors on to them. If all paths fail, only the node's own forwarding counts.
 */
export function pathCost(paths: PodPaths, node: string, backends: Backends): number {
  if (paths.isWhole) return 0;
  // An address of the APIs alone needs no forwarding, but can be probed only on a node that forwards.
  if (backends.length === 0 || !paths.hasWorkingPath)
    return paths.dropsLocally(node) ? Math.max(1, backends.length) : 0;
  const lost = paths.cutsOf(node).filter((other) => paths.blameOf(other) === undefined);
  return unreachedServices(paths, node, backends) + lost.length / (paths.names.length + 1);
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
const firstPenaltyMs = 60_000;
const maxPenaltyMs = 60 * 60_000;

/** One node's memory of the paths to one address. */
export class PathMoves {
  readonly #yieldWait = new GrowingWait(agreementMs, maxYieldWaitMs);
  readonly #penalty = new GrowingWait(firstPenaltyMs, maxPenaltyMs);
  #yieldAtMs: number | undefined;
  #hasYielded = false;
  #unansweredSinceMs: number | undefined;
  #penalizedUntilMs = -Infinity;

  /** Call regularly. `isOutranked` is true while this node holds the address, and another has better paths. */
  mayYield(isOutranked: boolean, nowMs: number): boolean {
    this.#yieldAtMs = isOutranked ? (this.#yieldAtMs ?? nowMs + this.#yieldWait.lengthMs(nowMs)) : undefined;
    const isDue = this.#yieldAtMs !== undefined && nowMs >= this.#yieldAtMs;
    if (isDue && !this.#hasYielded) this.#yieldWait.use(nowMs);
    this.#hasYielded = isDue;
    return isDue;
  }

  /** Call regularly. `isUnanswered` is true while this node holds the address, and the others' probes of it fail. True once that has lasted. */
  noteProbes(isUnanswered: boolean, nowMs: number): boolean {
    this.#unansweredSinceMs = isUnanswered ? (this.#unansweredSinceMs ?? nowMs) : undefined;
    return this.#unansweredSinceMs !== undefined && nowMs - this.#unansweredSinceMs >= newHolderMs;
  }

  /** Nobody can probe a node that has given the address up. So it is avoided for a while, and longer each time. */
  penalize(nowMs: number): void {
    if (this.isPenalized(nowMs)) return;
    this.#penalizedUntilMs = nowMs + this.#penalty.lengthMs(nowMs);
    this.#penalty.use(nowMs);
  }

  isPenalized(nowMs: number): boolean {
    return nowMs < this.#penalizedUntilMs;
  }
}
