/** A rollback takes no host from another namespace. */
import type { KubernetesObject } from "@revoada/workload/objects";

export interface Ingress extends KubernetesObject {
  readonly spec?: {
    readonly rules?: readonly { readonly host?: string }[];
    readonly tls?: readonly { readonly hosts?: readonly string[] }[];
  };
  readonly status?: object;
}

export function hostsOf({ spec }: Ingress): readonly string[] {
  return (spec?.rules ?? []).flatMap(({ host }) => host ?? []);
}

/** By host: the other namespace that has it. A host that the project serves now stays, or anybody could take it by naming it. */
export function takenHosts(
  saved: readonly Ingress[],
  all: readonly Ingress[],
  ownerOf: (host: string) => string | undefined,
): ReadonlyMap<string, string> {
  const taken = new Map<string, string>();
  for (const ingress of saved) {
    const own = ingress.metadata.namespace;
    for (const host of hostsOf(ingress)) {
      const servers = all.filter((one) => hostsOf(one).includes(host)).map(({ metadata }) => metadata.namespace);
      // The challenges of automatic HTTPS have an Ingress in kube-system.
      const rival = servers.find((one) => one !== "kube-system") ?? ownerOf(host);
      if (rival !== undefined && rival !== own && !servers.includes(own)) taken.set(host, rival);
    }
  }
  return taken;
}

/** Undefined if no rule is left. */
export function withoutHosts(ingress: Ingress, taken: ReadonlyMap<string, string>): Ingress | undefined {
  if (!hostsOf(ingress).some((host) => taken.has(host))) return ingress;
  const rules = (ingress.spec?.rules ?? []).filter(({ host = "" }) => !taken.has(host));
  const tls = (ingress.spec?.tls ?? [])
    .map((one) => ({ ...one, hosts: (one.hosts ?? []).filter((host) => !taken.has(host)) }))
    .filter(({ hosts }) => hosts.length > 0);
  return rules.length === 0 ? undefined : { ...ingress, spec: { ...ingress.spec, rules, tls } };
}
