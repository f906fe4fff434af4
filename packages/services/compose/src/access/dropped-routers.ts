/** A host leads to one port here. Traefik could send some of its requests elsewhere. */
import type { Context } from "../context.ts";
import type { Route } from "../network/ingress.ts";
import { podOwnerOf } from "../project.ts";
import { isDisabled, type TraefikLabels } from "./traefik-labels.ts";

/** Refuses a host that only labels give. An owner who has chosen its port is warned. */
export function reportDroppedRouters(context: Context, { routers }: TraefikLabels, routes: readonly Route[]): void {
  for (const { name, holder, owner, served, port, hosts, wholeHosts } of routers) {
    if (served === undefined || isDisabled(context, holder)) continue;
    if (context.settings.get(`services.${served.name}.host`) === "none") continue;
    const leadsThere = (route: Route): boolean =>
      podOwnerOf(context, route.service) === owner && (port === undefined || port === route.port);
    const target = port === undefined ? served.name : `port ${port} of ${served.name}`;
    for (const route of routes.filter((one) => !leadsThere(one))) {
      const { service, host, isOfLabel } = route;
      const problem = `the router ${name} to ${target} is not supported: all of ${host} leads to port ${route.port} of ${service.name}`;
      const isOfPath = wholeHosts.length === 0 && (hosts.includes(host) || service === served);
      if (isOfLabel && hosts.includes(host))
        holder.fields.refuse(
          "labels",
          `${problem}. Give the router a host of its own, or do without it: --host ${service.name}:${route.port}=${host}`,
        );
      else if (!isOfLabel && isOfPath && !routes.some(leadsThere)) holder.fields.warn("labels", problem);
    }
  }
}
