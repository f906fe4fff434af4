import type { DeviceRequest } from "@revoada/fabric";
import type { ContainerSetup } from "./messages.ts";

/** The devices of one resource that one container holds. */
export interface Allocation {
  readonly podUid: string;
  readonly container: string;
  readonly resource: string;
  readonly ids: readonly string[];
  /** The boot in which the plugin gave `setup`. Device nodes may have other names after the next. */
  readonly bootId: string;
  readonly setup: ContainerSetup;
  readonly needsPreStart: boolean;
}

/** The devices that a container can get. */
export interface Candidates {
  readonly free: readonly string[];
  /** Those among them that its pod holds already. Taking others first would leave fewer than the scheduler counts on. */
  readonly required: readonly string[];
}

export function isHeldBy(allocation: Allocation, holder: Pick<Allocation, "podUid" | "container">): boolean {
  return allocation.podUid === holder.podUid && allocation.container === holder.container;
}

/** `allocations` and `healthy` are those of one resource. */
export function candidatesFor(
  request: DeviceRequest,
  count: number,
  healthy: readonly string[],
  allocations: readonly Allocation[],
): Candidates {
  const own = allocations.filter((one) => isHeldBy(one, request));
  const idle = allocations.filter(
    ({ podUid, container }) => podUid === request.podUid && request.idleContainers.includes(container),
  );
  const reusable = [...own, ...idle];
  const taken = new Set(allocations.filter((one) => !reusable.includes(one)).flatMap(({ ids }) => ids));
  const free = new Set(healthy).difference(taken);
  const held = new Set(reusable.flatMap(({ ids }) => ids));
  return { free: [...free], required: [...held].filter((id) => free.has(id)).slice(0, count) };
}

/** Follows a plugin's preference as far as it names free devices. */
export function choose({ free, required }: Candidates, preferred: readonly string[], count: number): readonly string[] {
  const allowed = new Set(free);
  return [...new Set([...required, ...preferred.filter((id) => allowed.has(id)), ...free])].slice(0, count);
}
