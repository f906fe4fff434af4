import { isBuiltInRuntime } from "../../contract/pod-marks.ts";
import { isSame } from "../../helpers/canonical.ts";
import { parseQuantity } from "../../helpers/quantity.ts";
import type { Node, RuntimeClass } from "../../types/core.ts";
import type { PodSpec } from "../../types/pod.ts";
import type { Refusal } from "./quota.ts";

/** What a pod's `runtimeClassName` refers to. */
export interface RuntimeChoice {
  readonly runtimeClass: RuntimeClass | undefined;
  /** Asked if there is no class, since a plugin's runtime needs none, and for a viewer of a history that names its node. */
  readonly nodes: () => Iterable<Node>;
}

function amountsOf(overhead: PodSpec["overhead"] = {}): object {
  return Object.fromEntries(Object.entries(overhead).map(([name, amount]) => [name, parseQuantity(amount)]));
}

/** Adds the overhead, node selector and tolerations of a pod's RuntimeClass. Idempotent. */
export function withRuntimeClass(spec: PodSpec, { runtimeClass, nodes }: RuntimeChoice): PodSpec | Refusal {
  const { runtimeClassName: name = "", nodeSelector = {}, tolerations = [] } = spec;
  if (runtimeClass === undefined) {
    const hasRuntime = ({ status }: Node): boolean =>
      status?.runtimeHandlers?.some((one) => one?.name === name) === true;
    const isKnown = name === "" || isBuiltInRuntime(name) || [...nodes()].some(hasRuntime);
    return isKnown ? spec : { refusal: `pod rejected: RuntimeClass "${name}" not found` };
  }
  const overhead = runtimeClass.overhead?.podFixed;
  if (overhead && spec.overhead && !isSame(amountsOf(overhead), amountsOf(spec.overhead)))
    return { refusal: "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead" };
  const { nodeSelector: selector = {}, tolerations: own = [] } = runtimeClass.scheduling ?? {};
  const key = Object.keys(selector).find((one) => (nodeSelector[one] ?? selector[one]) !== selector[one]);
  if (key !== undefined)
    return {
      refusal: `conflict: runtimeClass.scheduling.nodeSelector[${key}] = ${selector[key]}; pod.spec.nodeSelector[${key}] = ${nodeSelector[key]}`,
    };
  const added = own.filter((one) => !tolerations.some((other) => isSame(one, other)));
  return {
    ...spec,
    ...(overhead && { overhead }),
    ...(Object.keys(selector).length > 0 && { nodeSelector: { ...nodeSelector, ...selector } }),
    ...(added.length > 0 && { tolerations: [...tolerations, ...added] }),
  };
}
