/** The hosts that Traefik's labels give to services. */
import { isIP } from "node:net";
import type { Context } from "../context.ts";
import { isDomain } from "../names.ts";
import { defaultHttpPort, type Route } from "../network/ingress.ts";
import type { Service } from "../project.ts";
import { isPort } from "../setting-rules.ts";
import { isDisabled, type Router, type TraefikLabels } from "./traefik-labels.ts";

const setting = "host-labels";
/** RFC 2606, 6762 and 8375 reserve most of these, and homes use the rest. */
const privateName = /^[^.]+$|\.(localhost|local|localdomain|lan|home|home\.arpa|internal|intern|test|fritz\.box)$/;

const hostPathOf = ({ name }: Service): string => `services.${name}.host`;

/** The paths of the settings that labels may give. A flag `none` for one of them is kept. */
export function labelledHostPaths({ routers }: TraefikLabels): readonly string[] {
  return routers.flatMap(({ served, owner }) => [served ?? [], owner ?? []].flat().map(hostPathOf));
}

/** Earlier releases ignored the labels, so the owner of such a project does not expect them to publish anything. Brings the record up to date. */
function followsLabels({ settings, record, options }: Context): boolean {
  if (options.cluster?.record === undefined) record.network.set(setting, "true");
  return (settings.get(setting) ?? record.network.get(setting)) === "true";
}

function whyUnused(
  context: Context,
  { speaksHttp, mayLeadElsewhere, served }: Router,
  host: string,
): string | undefined {
  if (!speaksHttp) return "its port does not speak plain HTTP";
  if (mayLeadElsewhere) return "its router may lead elsewhere than to this service";
  if (!isDomain(host) || isIP(host) !== 0) return "it is not one name";
  const hasCertificate = context.settings.has(`services.${served?.name}.tls-secret`);
  return privateName.test(host) && !hasCertificate ? "it is a name of a private network" : undefined;
}

function remedyFor({ name }: Service, { speaksHttp }: Router, host: string, port: number | undefined): string {
  const flag = (at: number | string): string => `--host ${name}:${at}=${/^[\w.-]+$/.test(host) ? host : "HOST"}`;
  if (speaksHttp) return `To serve it, pass ${flag(port ?? "PORT")}`;
  return `Publish that port under ports, or name one that speaks plain HTTP with ${flag("PORT")}`;
}

/** The routes of the services that have no setting `host`. A label that gives none leaves its service as it was without. */
export function labelRoutesOf(context: Context, traefik: TraefikLabels, stated: readonly Route[]): readonly Route[] {
  const { settings } = context;
  const isOn = followsLabels(context);
  const routes = new Map<string, Route>();
  // The port of a host is that of a router which takes all its paths.
  const isNarrow = ({ wholeHosts }: Router): number => Number(wholeHosts.length === 0);
  for (const router of traefik.routers.toSorted((one, other) => isNarrow(one) - isNarrow(other))) {
    const { served: service, owner, holder } = router;
    if (service === undefined || owner === undefined || service.isJob || isDisabled(context, holder)) continue;
    if ([service, owner].some((one) => settings.has(hostPathOf(one))) || settings.get(setting) === "false") continue;
    for (const host of router.hosts.filter((one) => one !== "*" && !stated.some((route) => route.host === one))) {
      const port = router.port ?? defaultHttpPort(service) ?? defaultHttpPort(owner);
      const other = routes.get(host);
      const why = isOn ? whyUnused(context, router, host) : `an earlier release made this project without it`;
      const remedy = remedyFor(service, router, host, port);
      if (why !== undefined || port === undefined || !isPort(port)) {
        const all = isOn || !router.speaksHttp ? "" : `, or set x-revoada.${setting}: true`;
        holder.fields.warn("labels", `the host ${host} is not served: ${why ?? "they name no port"}. ${remedy}${all}`);
      } else if (other === undefined || (other.service !== service && router.wholeHosts.includes(host)))
        routes.set(host, { service, host, port, isOfLabel: true });
    }
  }
  return [...routes.values()];
}
