import { controllerOf } from "../../helpers/objects.ts";
import { matchesLabels } from "../../helpers/selectors.ts";
import type { LabelSelector } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import { SelectorIndex } from "./selector-index.ts";

/** What a controller has derived from a set of pods, so that one pod's change need not read the others. */
export interface PodSummary {
  /** `before` is undefined for a pod that joins the set, `after` for one that leaves it. */
  replace(before: Pod | undefined, after: Pod | undefined): void;
}

export interface SummaryRequest<Summary extends PodSummary> {
  /** Selects among the pods of the holder's namespace. Without it, the set has the pods that the holder controls. */
  readonly selector?: LabelSelector;
  /** All that the summary depends on, besides its pods and the selector. If one is not identical to last time's, the summary is built anew. */
  readonly inputs: readonly unknown[];
  /** Makes the summary of no pods. */
  create(): Summary;
}

interface Entry {
  readonly scope: string;
  readonly selector: LabelSelector;
  readonly inputs: readonly unknown[];
  readonly summary: PodSummary;
  /** By the pod's id: the version that the summary has, and the current one. */
  readonly changes: Map<string, { readonly before: Pod | undefined; readonly after: Pod | undefined }>;
}

export function namespaceScope(namespace = ""): string {
  return `namespace ${namespace}`;
}

export function controllerScope(uid = ""): string {
  return `controller ${uid}`;
}

/** Keeps one summary for each holder. Changes are applied when it is read, so that a pod that it cannot process fails only its controller. */
export class PodSummaries {
  readonly #entries = new Map<string, Entry>();
  readonly #selectors = new SelectorIndex();

  /** `list` gives the whole set. */
  read<Summary extends PodSummary>(
    holder: string,
    scope: string,
    request: SummaryRequest<Summary>,
    list: () => readonly Pod[],
  ): Summary {
    const { selector = {} } = request;
    const inputs = [scope, JSON.stringify(selector), ...request.inputs];
    const known = this.#entries.get(holder);
    if (known?.inputs.every((input, at) => input === inputs[at]) === true)
      return this.#update(holder, known) as Summary;
    this.forget(holder);
    const summary = request.create();
    for (const pod of list()) summary.replace(undefined, pod);
    this.#entries.set(holder, { scope, selector, inputs, summary, changes: new Map() });
    this.#selectors.add(scope, selector.matchLabels ?? {}, holder);
    return summary;
  }

  forget(holder: string): void {
    const entry = this.#entries.get(holder);
    if (entry === undefined) return;
    this.#entries.delete(holder);
    this.#selectors.delete(entry.scope, entry.selector.matchLabels ?? {}, holder);
  }

  notePod(id: string, former: Pod | undefined, next: Pod | undefined): void {
    for (const { changes } of this.#entriesWith(former)) {
      const before = changes.has(id) ? changes.get(id)?.before : former;
      if (before === undefined) changes.delete(id);
      else changes.set(id, { before, after: undefined });
    }
    for (const { changes } of this.#entriesWith(next))
      changes.set(id, { before: changes.get(id)?.before, after: next });
  }

  #update(holder: string, { summary, changes }: Entry): PodSummary {
    try {
      for (const { before, after } of changes.values()) summary.replace(before, after);
    } catch (error) {
      this.forget(holder);
      throw error;
    }
    changes.clear();
    return summary;
  }

  *#entriesWith(pod: Pod | undefined): Generator<Entry> {
    if (pod === undefined) return;
    const { namespace, labels = {} } = pod.metadata;
    const controller = controllerOf(pod);
    const scopes = [namespaceScope(namespace), ...(controller === undefined ? [] : [controllerScope(controller.uid)])];
    for (const scope of scopes) {
      for (const holder of this.#selectors.matching(scope, labels)) {
        const entry = this.#entries.get(holder) as Entry;
        if (matchesLabels(entry.selector, labels)) yield entry;
      }
    }
  }
}
