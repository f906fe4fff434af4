/** Which machines are away, and whether that was planned. */
import type { ClusterNode, ClusterNodes } from "@revoada/fabric";
import { nodeProblemKeys, shuttingDown } from "@revoada/workload/internal/objects";

/** A node gossips it before its daemon stops. */
const restartingKey = "restarting";

export interface Absence {
  readonly sinceMs: number;
  readonly isPlanned: boolean;
}

/** While a machine confirms that its programs run, or has had no time to, only its daemon is away. */
export function isLost({ isAlive, silence }: ClusterNode): boolean {
  return !isAlive && silence === undefined;
}

export class Machines {
  readonly #nodes: Pick<ClusterNodes, "list" | "membership">;
  readonly #generations = new Map<string, number>();
  #away: ReadonlyMap<string, Absence> = new Map();
  #restart: { readonly node: string; readonly atMs: number };

  /** `start` is that of this node. */
  constructor(
    nodes: Pick<ClusterNodes, "list" | "membership">,
    start: { readonly node: string; readonly atMs: number },
  ) {
    this.#nodes = nodes;
    this.#restart = start;
  }

  /** By name. */
  get away(): ReadonlyMap<string, Absence> {
    return this.#away;
  }

  /** The last time that a node announced its stop, or was back from one. */
  get restart(): { readonly node: string; readonly atMs: number } {
    return this.#restart;
  }

  observe(nowMs: number): void {
    const { members } = this.#nodes.membership();
    const away = new Map<string, Absence>();
    for (const node of this.#nodes.list()) {
      const { id, name, facts } = node;
      const generation = members.get(id)?.generation ?? 0;
      const isBack = generation > (this.#generations.get(name) ?? Infinity);
      this.#generations.set(name, generation);
      const isPlanned = facts.get(nodeProblemKeys.notReady) === shuttingDown || facts.get(restartingKey) === "1";
      const wasLost = this.#away.get(name)?.isPlanned === false;
      const before = isBack ? undefined : this.#away.get(name);
      if (isPlanned || isLost(node))
        away.set(name, { sinceMs: before?.sinceMs ?? nowMs, isPlanned: isPlanned || before?.isPlanned === true });
      if ((isBack && !wasLost) || (isPlanned && before?.isPlanned !== true))
        this.#restart = { node: name, atMs: nowMs };
    }
    this.#away = away;
  }
}
