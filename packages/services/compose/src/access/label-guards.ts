/** What has kept visitors from a service under Docker, according to the project's labels. */
import type { GuardStep } from "@revoada/workload/internal/objects";
import { membersOf, podOwnerOf, type Service } from "../project.ts";
import { entryPointValues, otherGuardsOf } from "./other-proxies.ts";
import type { ForeignGuard } from "./steps.ts";
import { localName, type Router } from "./traefik-labels.ts";
import {
  authServiceOf,
  type LabelContext,
  type Translated,
  translateMiddlewares,
  typeOf,
} from "./traefik-middlewares.ts";
import { listOf } from "./values.ts";

export interface LabelGuard {
  readonly steps: readonly GuardStep[];
  readonly foreign: readonly ForeignGuard[];
  /** The container's ports that the routers name. */
  readonly ports: readonly number[];
  /** What is different here, but lets nobody else in. */
  readonly notes: readonly string[];
}

interface Way {
  readonly router: Router;
  readonly steps: readonly GuardStep[];
  readonly foreign: readonly ForeignGuard[];
  readonly harmless: readonly string[];
}

/** Names such as `redirect-to-https@file`, `https-only` and `ssl-redirect`. */
const redirectName = /^(?:(?:redirect|redir|force|only|to|2|https?|ssl|tls|scheme|secure|web)[-_]?)+(?:@\w+)?$/i;

/** Any other is misspelt, so that Traefik has served nothing, or is `parentRefs`, which puts another router's middlewares in front. */
const routerKey =
  /^(rule|rulesyntax|entrypoints|middlewares|service|priority|tls(\.(options|certresolver|domains.*))?|(observability|respondingtimeouts)\..+)$/;

/** Most files send plain HTTP to a redirect that the proxy's own project defines. Here no app is served over plain HTTP. */
function isForeignRedirect({ traefik }: LabelContext, router: Router, reference: string): boolean {
  const isTwin = ({ isTls, owner, hosts }: Router): boolean =>
    isTls && owner === router.owner && router.hosts.every((host) => hosts.includes(host));
  const isDefined = traefik.middlewares.some(({ name }) => name === localName(reference));
  const isNamedSo = redirectName.test(reference) && /redir|https/i.test(reference);
  return !router.isTls && !isDefined && isNamedSo && traefik.routers.some(isTwin);
}

function wayOf(context: LabelContext, router: Router): Way {
  const references = [...entryPointValues(context.project, "middlewares"), ...router.middlewares];
  const translated = references.flatMap((one): readonly Translated[] =>
    isForeignRedirect(context, router, one) ? [{ harmless: "redirectscheme" }] : translateMiddlewares(context, [one]),
  );
  const steps = new Map(translated.flatMap((one) => ("type" in one ? [[one.name, one] as const] : [])));
  const foreign = translated.filter((one) => "what" in one);
  const harmless = translated.flatMap((one) => ("harmless" in one ? one.harmless : []));
  const tlsOptions = [router.values.get("tls.options") ?? entryPointValues(context.project, "tls.options")].flat();
  for (const name of tlsOptions.filter((one) => !/^default(@|$)/.test(one)))
    foreign.push({ kind: "login", what: `the TLS options ${name}, which may ask for a client's certificate` });
  for (const key of router.values.keys().filter((one) => !routerKey.test(one)))
    foreign.push({ kind: "login", what: `the key ${key} of the router ${router.name}, which may stand for a guard` });
  const diverts = router.owner === undefined || harmless.some((type) => /^(redirectregex|replacepath)/.test(type));
  const blocks = diverts && router.wholeHosts.length === 0 && !router.isOfRoot;
  if (blocks) foreign.push({ kind: "login", what: `the router ${router.name}, which keeps some requests from it` });
  else if (!router.isOfRoot)
    foreign.push(...translated.flatMap((one) => ("harmless" in one ? (one.confinement ?? []) : [])));
  return { router, steps: [...steps.values()], foreign, harmless };
}

/** The routers that lead to these ports of the service's pod, and those that answer in its place at their hosts. */
function routersOf({ project, traefik }: LabelContext, service: Service, ports: readonly number[]): readonly Router[] {
  const owner = podOwnerOf(project, service);
  const ofPod = traefik.routers.filter((router) => router.owner === owner);
  const ofPorts = ofPod.filter(({ port }) => port === undefined || ports.includes(port));
  const own = ofPorts.length > 0 ? ofPorts : ofPod;
  const hosts = own.flatMap((router) => router.hosts);
  const isInPlace = ({ owner: other, holder, hosts: its }: Router): boolean =>
    other === undefined && (holder === service || its.some((host) => hosts.includes(host)));
  return [...own, ...traefik.routers.filter(isInPlace)];
}

/** Why no router says what holds for all requests. */
function unevenGuard(ways: readonly Way[], guarded: Way | undefined): ForeignGuard {
  if (guarded !== undefined)
    return { kind: "login", what: `the guard of the router ${guarded.router.name}, which covers only some requests` };
  const routers = ways.map(({ router }) => router);
  const narrow = routers.find(({ hosts, wholeHosts }) => wholeHosts.length < hosts.length);
  if (narrow !== undefined) {
    const isByAddress = routers.every((one) => one.wholeHosts.length + one.hostsByAddress.length === one.hosts.length);
    const what = `the rule of the router ${narrow.name}, which takes only some requests`;
    return { kind: isByAddress ? "allow" : "login", what };
  }
  const entryPoints = [...new Set(routers.flatMap(({ ownEntryPoints }) => ownEntryPoints))].join(", ");
  return { kind: "allow", what: `the entry point ${entryPoints}, which may have been private` };
}

/** A service has one guard here. That of a router will do if it has served a whole host, and no other router has asked for more. */
function commonGuard(all: readonly Way[]): Pick<LabelGuard, "steps" | "foreign" | "notes"> {
  const serving = all.filter(({ router, harmless }) => router.isTls || !harmless.includes("redirectscheme"));
  const ways = (serving.length > 0 ? serving : all).filter(({ router }) => router.owner !== undefined);
  const hasAll = ({ steps }: Way, other: Way): boolean =>
    other.steps.every(({ name }) => steps.some((step) => step.name === name));
  const widest = ways.filter((way) => all.every((other) => hasAll(way, other)));
  const open = ways.filter(({ router }) => router.ownEntryPoints.length === 0 && router.wholeHosts.length > 0);
  const main = open.find((way) => widest.includes(way));
  const wholeHosts = new Set(["*", ...open.flatMap(({ router }) => router.wholeHosts)]);
  const narrower = ways.filter(({ router }) => router.hosts.some((host) => !wholeHosts.has(host)));
  if (ways.length === 0 || (main?.steps.length === 0 && narrower.length === 0))
    return { steps: [], foreign: [], notes: [] };
  if (main !== undefined && main.steps.length > 0) {
    const laxer = ways.filter((way) => !hasAll(way, main)).map(({ router }) => router.name);
    const notes = laxer.map((name) => `the requests of the router ${name} get the guard of ${main.router.name} too`);
    return { steps: main.steps, foreign: [], notes };
  }
  // The rule or the entry point is what remains of routers that all have the same steps.
  const isEven = widest.length === ways.length;
  const guarded = isEven ? undefined : all.findLast(({ steps }) => steps.length > 0);
  const foreign = [unevenGuard(main === undefined ? ways : narrower, guarded)];
  return { steps: isEven ? (widest[0]?.steps ?? []) : [], foreign, notes: [] };
}

/** A guard that a service defines and no label uses may be used by Traefik's own files. The service that forward auth asks offers it to others. */
function unusedGuards({ project, traefik }: LabelContext, service: Service): readonly ForeignGuard[] {
  const used = [
    ...entryPointValues(project, "middlewares"),
    ...traefik.routers.flatMap(({ middlewares }) => middlewares),
    ...traefik.middlewares.flatMap(({ values }) => listOf(values.get("chain.middlewares") ?? "")),
  ].map(localName);
  return traefik.middlewares
    .filter((one) => one.holder === service && !used.includes(one.name) && authServiceOf(project, one) === undefined)
    .filter((one) => /auth|list|plugin|chain/.test(typeOf(one)))
    .map((one) => ({
      kind: typeOf(one).endsWith("list") ? "allow" : "login",
      what: `the middleware ${one.name}, which no router of this project uses`,
    }));
}

/** `ports` are those to which the service's hosts lead. The labels of a pod's other services count too, as they share its address. */
export function labelGuardOf(context: LabelContext, service: Service, ports: readonly number[]): LabelGuard {
  const { project } = context;
  const ways = routersOf(context, service, ports).map((router) => wayOf(context, router));
  const common = commonGuard(ways);
  const members = membersOf(project, podOwnerOf(project, service));
  const foreign = [
    ...ways.flatMap((way) => way.foreign),
    ...common.foreign,
    ...members.flatMap((one) => [...unusedGuards(context, one), ...otherGuardsOf(project, one)]),
  ];
  // Plain HTTP is redirected anyway.
  const dropped = [...new Set(ways.flatMap(({ harmless }) => harmless))].filter((type) => type !== "redirectscheme");
  return {
    steps: common.steps,
    foreign: [...new Map(foreign.map((one) => [one.what, one])).values()],
    ports: ways.flatMap(({ router }) => router.port ?? []),
    notes: [
      ...common.notes,
      ...(dropped.length > 0 ? [`these middlewares have no effect: ${dropped.join(", ")}`] : []),
    ],
  };
}
