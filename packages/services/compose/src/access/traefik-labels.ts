/** Reads the routers, services and middlewares in a project's labels. As under Docker, their names hold for all containers. */
import { podOwnerOf, type Project, type Service } from "../project.ts";
import { reachOf, type RuleReach } from "./traefik-rule.ts";
import { listOf } from "./values.ts";

/** A router, service or middleware. */
export interface Definition {
  readonly name: string;
  /** The service that has the labels. */
  readonly holder: Service;
  /** By the rest of each label's name, in lower case. */
  readonly values: ReadonlyMap<string, string>;
}

export interface Router extends Definition, RuleReach {
  /** The service that its visitors reach. Undefined if that is none of the project's. */
  readonly served: Service | undefined;
  /** The service in whose pod that runs. */
  readonly owner: Service | undefined;
  readonly port: number | undefined;
  readonly speaksHttp: boolean;
  /** True if its Traefik service is in a file or has a URL, so that `served` is a guess. */
  readonly mayLeadElsewhere: boolean;
  /** With those of its Traefik service. */
  readonly middlewares: readonly string[];
  /** Its entry points, if none has a name that is usual for ports 80 and 443. They may have been closed to the internet. */
  readonly ownEntryPoints: readonly string[];
  readonly isTls: boolean;
}

export interface TraefikLabels {
  readonly routers: readonly Router[];
  readonly middlewares: readonly Definition[];
}

/** With those for Swarm. */
export function labelsIn({ outline }: Project, { name, fields }: Service): readonly (readonly [string, string])[] {
  return [...(outline.named("services").get(name)?.child("deploy").pairs("labels") ?? []), ...fields.pairs("labels")];
}

function definitionsOf(project: Project, section: string): readonly Definition[] {
  const pattern = new RegExp(String.raw`^traefik\.http\.${section}\.([^.]+)\.(.+?)(\[\d+\])?$`, "i");
  return [...project.services.values()].flatMap((holder) => {
    const byName = new Map<string, Map<string, string>>();
    for (const [label, value] of labelsIn(project, holder)) {
      const [, name, key = ""] = pattern.exec(label) ?? [];
      if (name === undefined) continue;
      const values = byName.getOrInsert(name.toLowerCase(), new Map());
      const earlier = values.get(key.toLowerCase());
      values.set(key.toLowerCase(), earlier === undefined ? value : `${earlier},${value}`);
    }
    return Array.from(byName, ([name, values]) => ({ name, holder, values }));
  });
}

/** The name of what a reference means in the labels. One to another provider keeps its `@`. */
export const localName = (reference: string): string => reference.toLowerCase().replace(/@(docker|swarm)$/, "");

function routerOf(project: Project, router: Definition, services: readonly Definition[]): Router {
  const { holder, values } = router;
  const wanted = localName(values.get("service") ?? "");
  const own = services.filter((one) => one.holder === holder);
  const target = wanted === "" ? own[0] : [...own, ...services].find(({ name }) => name === wanted);
  // Traefik names a container's service after it.
  const namesake = [...project.services.values()].find(({ name }) =>
    [name, `${name}-${project.name}`].includes(wanted),
  );
  const served = wanted.endsWith("@internal") ? undefined : (target?.holder ?? namesake ?? holder);
  const port = Number(target?.values.get("loadbalancer.server.port"));
  const entryPoints = listOf(values.get("entrypoints") ?? "");
  return {
    ...router,
    ...reachOf(values.get("rule")),
    served,
    owner: served && podOwnerOf(project, served),
    port: Number.isInteger(port) ? port : undefined,
    speaksHttp: (target?.values.get("loadbalancer.server.scheme") ?? "http") === "http",
    mayLeadElsewhere: wanted.includes("@") || target?.values.has("loadbalancer.server.url") === true,
    middlewares: [values, target?.values].flatMap((one) => listOf(one?.get("middlewares") ?? "")),
    ownEntryPoints: entryPoints.some((name) => /^(web|web[-_]?secured?|https?)$/i.test(name)) ? [] : entryPoints,
    isTls: values.keys().some((key) => key.startsWith("tls")) || entryPoints.some((name) => /secure|https/i.test(name)),
  };
}

export function readTraefikLabels(project: Project): TraefikLabels {
  const services = definitionsOf(project, "services");
  const routers = definitionsOf(project, "routers");
  // A container without a router gets one, which leads to its service.
  const implied = services
    .filter(({ name, holder }) => !routers.some((one) => one.holder === holder || one.values.get("service") === name))
    .map(({ name, holder }) => ({ name, holder, values: new Map([["service", name]]) }));
  return {
    routers: [...routers, ...implied].map((router) => routerOf(project, router, services)),
    middlewares: definitionsOf(project, "middlewares"),
  };
}

export function isDisabled(project: Project, service: Service): boolean {
  return labelsIn(project, service).some(([label, value]) => /^traefik\.enable$/i.test(label) && /^[f0]/i.test(value));
}
