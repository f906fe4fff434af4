/** The hosts that Traefik's labels give to services. */
import { isIP } from "node:net";
import type { Context } from "../context.ts";
import { isDomain } from "../names.ts";
import { defaultHttpPort, type Route } from "../network/ingress.ts";
import { isPort } from "../setting-rules.ts";
import { isDisabled, type Router, type TraefikLabels } from "./traefik-labels.ts";

const setting = "host-labels";
/** RFC 2606, 6762 and 8375 reserve most of these, and homes use the rest. */
const privateName = /^[^.]+$|\.(localhost|local|localdomain|lan|home|home\.arpa|internal|intern|test|fritz\.box)$/;

/** The paths of the settings that labels may give. A flag `none` for one of them is kept. */
export function labelledHostPaths({ routers }: TraefikLabels): readonly string[] {
  return routers.flatMap(({ owner }) => (owner === undefined ? [] : `services.${owner.name}.host`));
}

/** Earlier releases ignored the labels, so the owner of such a project does not expect them to publish anything. Brings the record up to date. */
function followsLabels({ settings, record, options }: Context): boolean {
  if (options.cluster?.record === undefined) record.network.set(setting, "true");
  return (settings.get(setting) ?? record.network.get(setting)) === "true";
}

function whyUnused(context: Context, { speaksHttp, owner }: Router, host: string): string | undefined {
  if (!speaksHttp) return "its port does not speak plain HTTP";
  if (!isDomain(host) || isIP(host) !== 0) return "it is not one name";
  const hasCertificate = context.settings.has(`services.${owner?.name}.tls-secret`);
  return privateName.test(host) && !hasCertificate ? "it is a name of a private network" : undefined;
}

/** The routes of the services that have no setting `host`. A label that gives none leaves its service as it was without. */
export function labelRoutesOf(context: Context, traefik: TraefikLabels, stated: readonly Route[]): readonly Route[] {
  const { settings } = context;
  const isOn = followsLabels(context);
  const routes = new Map<string, Route>();
  for (const router of traefik.routers) {
    const { owner: service, holder } = router;
    if (service === undefined || service.isJob || isDisabled(context, holder)) continue;
    if (settings.has(`services.${service.name}.host`) || settings.get(setting) === "false") continue;
    for (const host of router.hosts.filter((one) => one !== "*" && !stated.some((route) => route.host === one))) {
      const port = router.port ?? defaultHttpPort(service);
      const other = routes.get(host);
      const why = isOn ? whyUnused(context, router, host) : `an earlier release made this project without it`;
      const remedy = `To serve it, pass --host ${service.name}:${port ?? "PORT"}=${/^[\w.-]+$/.test(host) ? host : "HOST"}`;
      if (why !== undefined || port === undefined || !isPort(port)) {
        const all = isOn ? "" : `, or set x-revoada.${setting}: true`;
        holder.fields.warn("labels", `the host ${host} is not served: ${why ?? "they name no port"}. ${remedy}${all}`);
      } else if (other === undefined || (other.service !== service && router.wholeHosts.includes(host)))
        routes.set(host, { service, host, port, isOfLabel: true });
    }
  }
  return [...routes.values()];
}
