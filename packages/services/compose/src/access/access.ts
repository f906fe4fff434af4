/** Who may visit the project's services. */
import {
  type AccessEntry,
  accessObject,
  type AccessRecord,
  hasAccess,
  openEntry,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { Context } from "../context.ts";
import { serviceLabelValue } from "../names.ts";
import { type Route, routesOf } from "../network/ingress.ts";
import { type Publication, publicationsOf } from "../network/published.ts";
import { podOwnerOf, type Service } from "../project.ts";
import { readAccessFlags, type Statement } from "./access-flags.ts";
import { reportDroppedRouters } from "./dropped-routers.ts";
import { EarlierAccess } from "./earlier-access.ts";
import {
  hasPublicPorts,
  mayPublish,
  portListFrom,
  portNetworksOf,
  type PortRules,
  refuseHostNetworks,
} from "./guarded-ports.ts";
import { labelGuardOf } from "./label-guards.ts";
import { labelRoutesOf } from "./label-hosts.ts";
import {
  allowStep,
  decideAccess,
  guardFrom,
  keptFlags,
  refuseLoss,
  type Rules,
  rulesInFile,
  type ServiceAccess,
} from "./service-access.ts";
import { GuardObjects, secretsOf } from "./steps.ts";
import { labelsIn, type TraefikLabels } from "./traefik-labels.ts";

export interface Access {
  /** Without those of services that stay unpublished. */
  readonly routes: readonly Route[];
  readonly publications: readonly Publication[];
  readonly record: AccessRecord;
  /** The record, and what the guards need. They outlast the project's other objects. */
  readonly objects: readonly KubernetesObject[];
}

interface Surroundings {
  readonly context: Context;
  readonly traefik: TraefikLabels;
  readonly objects: GuardObjects;
  readonly earlier: EarlierAccess;
  readonly statements: ReadonlyMap<string, Statement>;
  readonly project: Rules;
}

interface Decision extends PortRules {
  readonly entry: AccessEntry;
  readonly replaces: string | undefined;
  readonly routes: readonly Route[];
  /** True if it has a `login` or `allow` of its own. */
  readonly hasOwnGuard: boolean;
}

/** The flags that take the place of the guards that are not translated. */
function replacementsOf({ name }: Service, { foreign }: ServiceAccess): readonly string[] {
  return [...new Set(foreign.map(({ kind }) => `--${kind} ${name}=${kind === "allow" ? "lan" : "USER"}`))];
}

/** A host that the owner has asked for is refused. One that only a label names is left out. */
function reportForeign(service: Service, access: ServiceAccess, routes: readonly Route[]): void {
  const { name, fields } = service;
  const flags = replacementsOf(service, access);
  const guards = access.foreign.map(({ what }) => what).join("; ");
  const problem = `is not published, because this cannot be translated and may guard it: ${guards}`;
  const message = `${name} ${problem}. Pass ${flags.join(" ")} in its place, or --public ${name} if anybody may visit`;
  if (routes.some(({ isOfLabel }) => !isOfLabel)) fields.refuse("labels", message);
  else if (routes.length > 0) fields.warn("labels", message);
}

function decide(surroundings: Surroundings, service: Service, wanted: readonly Route[]): Decision {
  const { context, traefik, objects, earlier, statements, project } = surroundings;
  const hosts = wanted.map(({ host }) => host);
  const ports = wanted.map(({ port }) => port);
  const labels = labelGuardOf({ project: context, traefik, objects }, service, ports);
  const past = earlier.pastOf(service, hosts);
  const stated = statements.get(service.name) ?? {};
  const file = rulesInFile(context, objects, `services.${service.name}.`);
  const inputs = { service, past, stated, file, project, labels };
  const access = decideAccess(context, inputs);
  const { flags, guard, allow, foreign, isPublic } = access;
  const isReachable = wanted.length > 0 || service.fields.has("ports");
  if (isReachable) refuseLoss(context, inputs, access, statements.get("") ?? {});
  if (foreign.length > 0) reportForeign(service, access, wanted);
  else if (wanted.length > 0 && !isPublic) for (const note of labels.notes) service.fields.warn("labels", note);
  if (!isReachable && (file.login ?? file.allow ?? stated.login ?? stated.allow ?? "none") !== "none")
    service.fields.warn("", "has no host and no published port, so its guard has no effect yet");
  if (wanted.length === 0 && labelsIn(context, service).some(([label]) => label.startsWith("caddy")))
    service.fields.warn("labels", `those for Caddy give no host: use --host ${service.name}=HOST`);
  const ofSetting = allow === undefined ? undefined : allowStep(allow).name;
  const hidesPorts = guard.some(({ name }) => name !== ofSetting);
  const wasGuarded = past.entry.isOpened === true || past.candidates.some((one) => one.guard.length > 0);
  const webPorts = [...new Set([...ports, ...labels.ports])];
  const hasOpenPorts = [service, podOwnerOf(context, service)].some((one) => hasPublicPorts(context, one));
  const entry = {
    hosts: hosts.length > 0 ? hosts : past.entry.hosts,
    flags,
    // Without a host, nobody has been asked whether it may lose its guard.
    guard: isReachable || isPublic ? guard : past.entry.guard,
    annotations: past.entry.annotations,
    ...(isReachable && guard.length === 0 && (isPublic || wasGuarded) && { isOpened: true }),
    ...(isReachable && hidesPorts && !hasPublicPorts(context, service) && { hiddenPorts: webPorts }),
    ...(allow !== undefined && !hasOpenPorts && { portList: portListFrom(allow) }),
  };
  const routes = foreign.length > 0 ? [] : wanted;
  return {
    service,
    entry,
    replaces: past.replaces,
    routes,
    hidesPorts,
    webPorts,
    hasHost: routes.length > 0,
    wantsHost: wanted.length > 0,
    replacements: replacementsOf(service, access),
    hasOwnGuard: (file.login ?? file.allow ?? flags["login"] ?? flags["allow"]) !== undefined,
    allow,
  };
}

/** The guard of a service does not cover the hosts of the others in its network, such as that of a VPN's client. Its owner may think so. */
function refuseMisplacedGuards(context: Context, all: readonly Decision[]): void {
  const misplaced = all.filter(({ hasOwnGuard, wantsHost }) => hasOwnGuard && !wantsHost).map(({ service }) => service);
  for (const { service, hasHost, entry } of all) {
    const other = misplaced.find((one) => podOwnerOf(context, one) === podOwnerOf(context, service));
    if (other !== undefined && hasHost && entry.guard.length === 0 && entry.isOpened !== true)
      service.fields.refuse(
        "",
        `the guard of ${other.name} does not cover the host of ${service.name}. Give ${service.name} one too, or pass --public ${service.name}`,
      );
  }
}

/** The entries after this `up`. Those of the services that it leaves alone stay as they are. */
function entriesOf(
  { context, earlier, statements }: Surroundings,
  decisions: readonly Decision[],
): AccessRecord["services"] {
  const entries = new Map(Object.entries(earlier.record.services));
  for (const { service, entry, replaces, routes } of decisions) {
    const key = serviceLabelValue(service.name);
    if (context.options.untouched?.includes(service.name)) {
      const isChanged =
        routes.length > 0 && JSON.stringify(entry.guard) !== JSON.stringify(entries.get(key)?.guard ?? []);
      if (statements.has(service.name) || (statements.has("") && isChanged))
        context.report.refuse(`service ${service.name}`, "would keep its present guard. Name it in this command too");
      continue;
    }
    if (replaces !== undefined) entries.delete(replaces);
    const hasLeft = (host: string): boolean => routes.some((route) => route.host === host);
    for (const [other, its] of entries)
      entries.set(other, { ...its, hosts: its.hosts.filter((host) => !hasLeft(host)) });
    const isOfNote = entry.hosts.length + entry.guard.length + Object.keys(entry.flags).length > 0;
    if (isOfNote) entries.set(key, entry);
    else entries.delete(key);
  }
  return Object.fromEntries(entries);
}

/** The names of the Secrets and NetworkPolicies that a record needs. */
export function namesUsedBy({ project, services }: AccessRecord): ReadonlySet<string> {
  return new Set(
    [project, ...Object.values(services)].flatMap(({ guard, flags }) => [
      ...guard.map(({ name }) => name),
      ...secretsOf(guard),
      ...(flags["login"] === undefined ? [] : [flags["login"]]),
    ]),
  );
}

export function planAccess(context: Context, traefik: TraefikLabels): Access {
  const { namespace, directory, services, settings, report, options } = context;
  const objects = new GuardObjects(context, settings.get("ingress-namespace") ?? "traefik");
  const earlier = new EarlierAccess(context);
  const statements = readAccessFlags(context, objects);
  const flags = keptFlags(earlier.record.project.flags, statements.get("") ?? {});
  const file = rulesInFile(context, objects, "");
  for (const key of ["login", "allow"] as const)
    if (flags[key] !== undefined && file[key] !== undefined && flags[key] !== file[key])
      report.warn(`x-revoada.${key}`, `a flag overrides it; pass --${key} none to follow the file`);
  const project = { login: flags["login"] ?? file.login, allow: flags["allow"] ?? file.allow };
  const surroundings = { context, traefik, objects, earlier, statements, project };
  const stated = routesOf(context, traefik);
  const wanted = [...stated, ...labelRoutesOf(context, traefik, stated)];
  const all = Array.from(services.values(), (service) =>
    decide(
      surroundings,
      service,
      wanted.filter((route) => route.service === service),
    ),
  );
  // The labels of a pod are judged by its services that have hosts, if there are any.
  const isHosted = ({ service }: Decision): boolean =>
    all.some((one) => one.hasHost && podOwnerOf(context, one.service) === podOwnerOf(context, service));
  const rules = all.map((one) => (one.hasHost || !isHosted(one) ? one : { ...one, hidesPorts: false }));
  const routes = all.flatMap((one) => one.routes);
  reportDroppedRouters(context, traefik, routes);
  refuseMisplacedGuards(context, all);
  refuseHostNetworks(context, rules);
  const publications = publicationsOf(context, routes, (port) => mayPublish(context, port, rules));
  const record = {
    directory,
    project: {
      ...openEntry,
      flags,
      guard: guardFrom({}, project),
      ...(project.login !== undefined && { hiddenPorts: [] }),
      ...(project.allow !== undefined && { portList: portListFrom(project.allow) }),
    },
    services: entriesOf(surroundings, all),
    ...portNetworksOf(context, publications, rules),
  };
  const isGuarded = [record.project, ...Object.values(record.services)].some(({ guard }) => guard.length > 0);
  if (isGuarded) context.record.network.set("guarded", "true");
  else context.record.network.delete("guarded");
  const isStored = options.cluster?.access?.records.some(({ metadata }) => metadata.namespace === namespace) === true;
  const own = isStored || hasAccess(record) ? [accessObject(namespace, record)] : [];
  return { routes, publications, record, objects: [...objects.named(namesUsedBy(record)), ...own] };
}
