import type { CatalogObject } from "@revoada/fabric";
import { at, listAt, maxListLength, textAt } from "./fields.ts";

/** One host and path of an Ingress. */
export interface Route {
  readonly ingress: CatalogObject;
  readonly namespace: string;
  /** Empty for any host. */
  readonly host: string;
  readonly path: string;
  readonly backend: unknown;
  /** The Secret with its certificate. Undefined without TLS, and empty for the controller's own certificate. */
  readonly secret: string | undefined;
}

function secretOf(spec: unknown, host: string): string | undefined {
  const entries = listAt(spec, "tls").slice(0, maxListLength);
  const naming = (name: string): unknown => entries.find((one) => listAt(one, "hosts").includes(name));
  const entry =
    naming(host) ?? naming(host.replace(/^[^.]+/, "*")) ?? entries.find((one) => listAt(one, "hosts").length === 0);
  return entry === undefined ? undefined : textAt(entry, "secretName");
}

/** The routes of an Ingress. One that only answers a challenge for a certificate has none. */
export function routesOf(ingress: CatalogObject): readonly Route[] {
  const spec = at(ingress.value, "spec");
  const fallback = { backend: at(spec, "defaultBackend") };
  const targets = listAt(spec, "rules").flatMap((rule) => {
    const paths = listAt(rule, "http", "paths");
    return (paths.length > 0 ? paths : [fallback]).map((target) => ({ host: textAt(rule, "host"), target }));
  });
  if (fallback.backend !== undefined) targets.push({ host: "", target: fallback });
  return targets
    .slice(0, maxListLength)
    .map(({ host, target }) => ({
      ingress,
      namespace: ingress.ref.namespace ?? "default",
      host,
      path: textAt(target, "path").replace(/^\/?/, "/"),
      backend: at(target, "backend"),
      secret: secretOf(spec, host),
    }))
    .filter(({ path }) => !path.startsWith("/.well-known/acme-challenge"));
}
