import type { Service } from "../../types/service.ts";

export const conflictCondition = "LoadBalancerPortsError";

/** A Service with a class belongs to another implementation. */
export function isLoadBalancer({ spec }: Service): boolean {
  return spec?.type === "LoadBalancer" && spec.loadBalancerClass === undefined;
}

export function hasIngress({ status }: Service): boolean {
  return ((status?.loadBalancer as { ingress?: readonly unknown[] } | undefined)?.ingress ?? []).length > 0;
}

export function hasPortConflict({ status }: Service): boolean {
  return (status?.conditions ?? []).some(({ type }) => type === conflictCondition);
}

/** For example `80/TCP`. */
export function portsOf({ spec }: Service): readonly string[] {
  return (spec?.ports ?? []).map(({ port, protocol = "TCP" }) => `${port}/${protocol}`);
}
