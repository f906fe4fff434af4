import type { Service } from "../../types/service.ts";

export const conflictCondition = "LoadBalancerPortsError";
/** True while a Service has an address of the pool, and false with the reason while it waits for one. */
export const addressCondition = "FloatingAddress";

/** A Service with a class belongs to another implementation. */
export function isLoadBalancer({ spec }: Service): boolean {
  return spec?.type === "LoadBalancer" && spec.loadBalancerClass === undefined;
}

export function hasIngress({ status }: Service): boolean {
  return ((status?.loadBalancer as { ingress?: readonly unknown[] } | undefined)?.ingress ?? []).length > 0;
}

export function ingressOf({ status }: Service): readonly string[] {
  const { ingress } = (status?.loadBalancer ?? {}) as { readonly ingress?: readonly { readonly ip?: string }[] };
  return (ingress ?? []).map(({ ip = "" }) => ip);
}

/** True if it may get its ports or an address when another Service gives them up. */
export function isWaiting({ status }: Service): boolean {
  return (status?.conditions ?? []).some(
    (one) => one.type === conflictCondition || (one.type === addressCondition && one.status === "False"),
  );
}

/** For example `80/TCP`. */
export function portsOf({ spec }: Service): readonly string[] {
  return (spec?.ports ?? []).map(({ port, protocol = "TCP" }) => `${port}/${protocol}`);
}
