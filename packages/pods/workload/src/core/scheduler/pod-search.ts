import type { Labels } from "../../helpers/selectors.ts";
import type { LabelSelector } from "../../types/meta.ts";
import type { Pod, PodAffinityTerm } from "../../types/pod.ts";

/** A node that does not change would otherwise remember the queries of every rollout. */
const maxRemembered = 64;

/** Asks for the pods that an affinity term or a spread constraint counts. */
export interface PodQuery {
  /** Queries with the same key must match the same pods. */
  readonly key: string;
  /** The result of {@link requiredLabels} for its selector. */
  readonly labels: readonly string[];
  matches(pod: Pod): boolean;
}

/** A term of a pod's required anti-affinity. */
export interface Exclusion {
  readonly pod: Pod;
  readonly term: PodAffinityTerm;
}

/** Labels as keys of a search. Every pod also has the empty key. */
export function labelKeys(labels: Labels = {}): readonly string[] {
  return ["", ...Object.entries(labels).map(([name, value]) => `${name}=${value}`)];
}

/** The {@link labelKeys} that every match of a selector has. */
export function requiredLabels(selector: LabelSelector | undefined): readonly string[] {
  const equalities = (selector?.matchExpressions ?? []).flatMap(({ key, operator, values = [] }) =>
    operator === "In" && values.length === 1 ? `${key}=${values[0]}` : [],
  );
  return [...labelKeys(selector?.matchLabels), ...equalities];
}

export function antiAffinityOf({ spec }: Pod): readonly PodAffinityTerm[] {
  return spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
}

/** Finds pods of one node by their labels. It is valid until the node's pods change. */
export class PodSearch {
  readonly #pods: readonly Pod[];
  readonly #counts = new Map<string, ReadonlyMap<string, number>>();
  #byLabel: ReadonlyMap<string, readonly Pod[]> | undefined;
  #exclusions: ReadonlyMap<string | undefined, readonly Exclusion[]> | undefined;

  constructor(pods: readonly Pod[]) {
    this.#pods = pods;
  }

  /** The number of matches by namespace. The labels of a namespace can change while its pods do not. */
  count(query: PodQuery): ReadonlyMap<string, number> {
    const known = this.#counts.get(query.key);
    if (known !== undefined) return known;
    const counts = new Map<string, number>();
    for (const pod of this.#candidates(query)) {
      const { namespace = "" } = pod.metadata;
      if (query.matches(pod)) counts.set(namespace, (counts.get(namespace) ?? 0) + 1);
    }
    if (this.#counts.size === maxRemembered) this.#counts.clear();
    this.#counts.set(query.key, counts);
    return counts;
  }

  /** The terms that may match a pod with these {@link labelKeys}. */
  exclusions(labels: readonly string[]): readonly Exclusion[] {
    const byLabel = (this.#exclusions ??= Map.groupBy(
      this.#pods.flatMap((pod) => antiAffinityOf(pod).map((term) => ({ pod, term }))),
      ({ term }) => requiredLabels(term.labelSelector).at(-1),
    ));
    return byLabel.size === 0 ? [] : labels.flatMap((label) => byLabel.get(label) ?? []);
  }

  /** The pods with the rarest of the required labels. */
  #candidates({ labels }: PodQuery): readonly Pod[] {
    const byLabel = (this.#byLabel ??= this.#indexLabels());
    return labels
      .map((label) => byLabel.get(label) ?? [])
      .reduce((one, other) => (other.length < one.length ? other : one));
  }

  #indexLabels(): ReadonlyMap<string, readonly Pod[]> {
    const byLabel = new Map<string, Pod[]>();
    for (const pod of this.#pods) {
      for (const label of labelKeys(pod.metadata.labels)) {
        const pods = byLabel.get(label);
        if (pods === undefined) byLabel.set(label, [pod]);
        else pods.push(pod);
      }
    }
    return byLabel;
  }
}
