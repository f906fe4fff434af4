import type { CatalogObject } from "@revoada/fabric";
import { listAt, maxListLength, textAt } from "@revoada/workload/unstable/programs";

export const ingresses = { group: "networking.k8s.io", kind: "Ingress" } as const;

/** One host of an Ingress that is served with TLS. */
export interface Route {
  readonly ingress: CatalogObject;
  /** Empty for any host. */
  readonly host: string;
  /** The Secret with its certificate. Empty for the controller's own certificate. */
  readonly secret: string;
}

function tlsOf(ingress: CatalogObject): readonly unknown[] {
  return listAt(ingress.value, "spec", "tls").slice(0, maxListLength);
}

/** The names of the Secrets with an Ingress's certificates. */
export function secretsOf(ingress: CatalogObject): readonly string[] {
  return tlsOf(ingress)
    .map((entry) => textAt(entry, "secretName"))
    .filter((name) => name !== "");
}

/** The route that serves a URL of an Ingress. Undefined without TLS. */
export function routeOf(ingress: CatalogObject, url: string): Route | undefined {
  const [, name] = /^https:\/\/([^/:]*)/.exec(url) ?? [];
  if (name === undefined) return undefined;
  // A rule without a host has the address in its URL.
  const host = listAt(ingress.value, "spec", "rules").some((rule) => textAt(rule, "host") === name) ? name : "";
  const entries = tlsOf(ingress);
  const naming = (wanted: string): unknown => entries.find((one) => listAt(one, "hosts").includes(wanted));
  const entry =
    naming(host) ?? naming(host.replace(/^[^.]+/, "*")) ?? entries.find((one) => listAt(one, "hosts").length === 0);
  return { ingress, host, secret: textAt(entry, "secretName") };
}
