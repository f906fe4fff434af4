import type { NodeState } from "./node-state.ts";

interface Domains {
  readonly members: ReadonlyMap<string | undefined, readonly NodeState[]>;
  readonly sums: Map<string, number>;
}

/**
 * Remembers what was counted over all nodes while one pod is placed, so that judging a node does not read the others again.
 *
 * A `rule` identifies a count: it is the affinity term or constraint that asks for it, or a name. No node may change while the census is in use.
 */
export class Census {
  readonly states: readonly NodeState[];
  readonly #results = new Map<object | string, unknown>();
  readonly #domains = new Map<object | string, Domains>();

  constructor(states: readonly NodeState[]) {
    this.states = states;
  }

  /** The result of `compute`, which is called once for a rule. */
  once<Result>(rule: object | string, compute: () => Result): Result {
    if (!this.#results.has(rule)) this.#results.set(rule, compute());
    return this.#results.get(rule) as Result;
  }

  /** The sum of `count` over the nodes in the domain of `state`; 0 if it has none. Preemption asks for a single domain, so each is counted on demand. */
  sum(
    rule: object | string,
    state: NodeState,
    domainOf: (state: NodeState) => string | undefined,
    count: (state: NodeState) => number,
  ): number {
    const domain = domainOf(state);
    if (domain === undefined) return 0;
    let domains = this.#domains.get(rule);
    if (domains === undefined) {
      domains = { members: Map.groupBy(this.states, domainOf), sums: new Map() };
      this.#domains.set(rule, domains);
    }
    let sum = domains.sums.get(domain);
    if (sum === undefined) {
      sum = (domains.members.get(domain) ?? []).reduce((total, member) => total + count(member), 0);
      domains.sums.set(domain, sum);
    }
    return sum;
  }
}
