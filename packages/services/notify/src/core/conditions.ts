/** Reports a condition once it has lasted, and forgets it once it has stayed away. What comes and goes in between makes no message. */
import { Durations } from "./durations.ts";
import type { Draft } from "./message.ts";

/** Keeps the journal within one catalog value. */
const maxConditions = 300;

/** A problem, risk or expiry that was reported. */
export interface ReportedCondition {
  readonly key: string;
  /** How many things it stands for. It is reported again when there are more. */
  readonly count: number;
  /** Some of the nodes that saw it. */
  readonly nodes?: readonly string[];
}

export interface Condition extends ReportedCondition {
  readonly draft: Draft;
}

export interface ConditionRules {
  readonly lastingMs: number;
  readonly goneMs: number;
  /** The message for its end, if it has one. */
  readonly ended?: (key: string) => Draft;
}

export interface Observation {
  readonly conditions: readonly Condition[];
  /** Members that could not be asked. A condition that only they saw has not ended. */
  readonly silent?: ReadonlySet<string>;
}

export function asReported(conditions: readonly Condition[]): readonly ReportedCondition[] {
  return conditions.slice(0, maxConditions).map(({ draft: _draft, ...reported }) => reported);
}

export class ConditionTracker {
  readonly #rules: ConditionRules;
  readonly #worse = new Durations();
  readonly #better = new Durations();

  constructor(rules: ConditionRules) {
    this.#rules = rules;
  }

  due(
    before: readonly ReportedCondition[],
    { conditions, silent }: Observation,
    monotonicMs: number,
  ): { readonly reported: readonly ReportedCondition[]; readonly drafts: readonly Draft[] } {
    const { lastingMs, goneMs, ended } = this.#rules;
    const reported = new Map(before.map((one) => [one.key, one]));
    const present = new Map(conditions.slice(0, maxConditions).map((one) => [one.key, one]));
    const worse = [...present.values()].filter(({ key, count }) => count > (reported.get(key)?.count ?? 0));
    const better = before
      .filter(({ key, count }) => (present.get(key)?.count ?? 0) < count)
      .filter(({ nodes }) => nodes?.every((node) => silent?.has(node)) !== true);
    const stateOf = ({ key }: ReportedCondition): string => `${key} ${present.has(key)}`;
    this.#worse.observe(
      worse.map(({ key }) => key),
      monotonicMs,
    );
    this.#better.observe(better.map(stateOf), monotonicMs);
    const drafts: Draft[] = [];
    for (const { draft, ...one } of worse) {
      if (this.#worse.of(one.key) < lastingMs) continue;
      reported.set(one.key, one);
      drafts.push(draft);
    }
    for (const one of better) {
      if (this.#better.of(stateOf(one)) < goneMs) continue;
      const count = present.get(one.key)?.count ?? 0;
      reported.set(one.key, { ...one, count });
      if (count === 0 && ended !== undefined) drafts.push(ended(one.key));
    }
    return { reported: [...reported.values()].filter(({ count }) => count > 0).slice(-2 * maxConditions), drafts };
  }
}
