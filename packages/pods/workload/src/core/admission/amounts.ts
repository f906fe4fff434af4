import type { Quantity } from "../../types/meta.ts";
import type { PodSpec } from "../../types/pod.ts";
import { type ExactQuantity, readQuantity } from "./exact-quantity.ts";

/** Quantities by resource name, as objects hold them. */
export type ResourceList = Readonly<Record<string, Quantity>>;
/** Parsed quantities by resource name. */
export type Amounts = ReadonlyMap<string, ExactQuantity>;

export const zero: ExactQuantity = { nano: 0n, format: "decimal" };

export function parseAmounts(list: ResourceList | undefined): Amounts {
  return new Map(Object.entries(list ?? {}).map(([name, value]) => [name, readQuantity(String(value)) ?? zero]));
}

export function add(a: ExactQuantity, b: ExactQuantity): ExactQuantity {
  return { nano: a.nano + b.nano, format: a.nano === 0n ? b.format : a.format };
}

function combine(all: readonly Amounts[], operation: typeof add): Amounts {
  const result = new Map<string, ExactQuantity>();
  for (const amounts of all)
    for (const [name, amount] of amounts) result.set(name, operation(result.get(name) ?? zero, amount));
  return result;
}

export function sum(all: readonly Amounts[]): Amounts {
  return combine(all, add);
}

/** A pod's effective requests or limits: the peak over its init phase and its running phase. Sidecars count in both. */
export function podAmounts(spec: PodSpec, field: "requests" | "limits"): Amounts {
  const phases: Amounts[] = [];
  let sidecars: Amounts = new Map();
  for (const { resources, restartPolicy } of spec.initContainers ?? []) {
    const phase = sum([sidecars, parseAmounts(resources?.[field])]);
    if (restartPolicy === "Always") sidecars = phase;
    phases.push(phase);
  }
  phases.push(sum([sidecars, ...spec.containers.map(({ resources }) => parseAmounts(resources?.[field]))]));
  return combine(phases, (a, b) => (a.nano > b.nano ? a : b));
}
