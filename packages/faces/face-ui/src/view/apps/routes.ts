import type { App, AppUrl } from "@revoada/fabric";
import { type Cache, type Route, routesOf } from "@revoada/workload/internal/objects";

export const ingresses = { group: "networking.k8s.io", kind: "Ingress" } as const;

/** The route whose certificate a URL is served with. Undefined without TLS. */
export function routeOf(cache: Cache, app: App, { ingress: name, url }: AppUrl): Route | undefined {
  const [, host] = /^https:\/\/([^/]*)/.exec(url) ?? [];
  // A Service can also select the pods of another face.
  const namespace = app.namespace || app.programs[0]?.namespace || "default";
  const ingress = cache.get({ ...ingresses, namespace, name });
  if (host === undefined || ingress === undefined) return undefined;
  const routes = routesOf(ingress);
  // A rule without a host has the address in its URL.
  return routes.find((route) => route.host === host) ?? routes.find((route) => route.host === "");
}
