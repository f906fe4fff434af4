import type { DeviceGrant, DeviceRequest, RunSpec } from "@revoada/fabric";
import { isExtendedResource } from "../../contract/registered-node.ts";
import { parseQuantity } from "../../helpers/quantity.ts";
import type { Container } from "../../types/container.ts";
import type { Pod, PodSpec } from "../../types/pod.ts";
import { isSidecar } from "./pod-plan.ts";

/** An init container has ended before any later container starts. A sidecar has not. */
function idleContainersOf({ initContainers = [], containers }: PodSpec, name: string): readonly string[] {
  const order = [...initContainers, ...containers];
  const position = order.findIndex((one) => one.name === name);
  const endsEarly = (index: number): boolean => index < initContainers.length && !isSidecar(order[index] as Container);
  return order.filter((_, index) => index !== position && endsEarly(Math.min(index, position))).map((one) => one.name);
}

/** The extended resources of a container; undefined if it asks for none. */
export function deviceRequestOf({ metadata, spec }: Pod, { name, resources }: Container): DeviceRequest | undefined {
  const counts = Object.entries({ ...resources?.limits, ...resources?.requests })
    .map(([resource, quantity]) => [resource, Math.ceil(parseQuantity(quantity) ?? 0)] as const)
    .filter(([resource, count]) => isExtendedResource(resource) && count > 0);
  const isEphemeral = spec.ephemeralContainers?.some((one) => one.name === name) === true;
  if (counts.length === 0 || isEphemeral) return undefined;
  return {
    podUid: metadata.uid ?? "",
    container: name,
    counts: Object.fromEntries(counts),
    idleContainers: idleContainersOf(spec, name),
  };
}

/** Adds what a grant has besides variables. The container's own mounts keep their paths. */
export function withDevices(spec: RunSpec, { mounts, annotations, cdiDevices }: DeviceGrant): RunSpec {
  const added = mounts.filter(({ path }) => spec.mounts.every((own) => own.path !== path));
  return {
    ...spec,
    mounts: [...spec.mounts, ...added],
    ...(spec.container && { container: { ...spec.container, annotations, cdiDevices } }),
  };
}
