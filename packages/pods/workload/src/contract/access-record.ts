/**
 * Who may visit the services of a Compose project, and what their owner has added to their Ingresses. The record lacks the project's label, so neither
 * `down` nor a rollback takes it for a part of the project.
 */
import { isRecord } from "@revoada/utils";
import type { ConfigMap } from "../types/core.ts";
import type { KubernetesObject } from "../types/meta.ts";
import type { Service } from "../types/service.ts";
import { allowAnnotation } from "./allowed-networks.ts";
import { guardOf, type GuardStep, isGuardStep } from "./guards.ts";

/** The ConfigMap of an {@link AccessRecord}. */
export const accessRecordName = "revoada-access";
/** On that ConfigMap, and on the Secrets and NetworkPolicies that guards need. */
export const accessLabel = "compose.revoada.dev/access";
/** On an Ingress: the middlewares that its owner has added. Any of them may be a guard. */
export const ownMiddlewaresAnnotation = "traefik.ingress.kubernetes.io/router.middlewares";
const projectLabel = "compose.revoada.dev/project";
const serviceLabel = "compose.revoada.dev/service";

type Texts = Readonly<Record<string, string>>;

/** What is known of one service. */
export interface AccessEntry {
  /** The last that it had. */
  readonly hosts: readonly string[];
  /** The settings that flags have given it. */
  readonly flags: Texts;
  readonly guard: readonly GuardStep[];
  /** The owner's. */
  readonly annotations: Texts;
  /** True if its owner has said that it needs no guard. */
  readonly isOpened?: boolean;
  /** Present if its ports for HTTP must not be published, because they would bypass the guard: these, and the usual ones. */
  readonly hiddenPorts?: readonly number[];
  /** The allow list that holds for its published ports, also while it has none. */
  readonly portList?: string;
}

/** The content of the ConfigMap {@link accessRecordName}. */
export interface AccessRecord {
  /** That of the project's files. It tells a renamed project. */
  readonly directory: string;
  /** The settings of the whole project, as an entry for a service that has none. */
  readonly project: AccessEntry;
  /** By the value of the service's label. Those that have left the file stay. */
  readonly services: Readonly<Record<string, AccessEntry>>;
  /** The networks that may connect to the published ports. Empty for all. */
  readonly portNetworks: readonly string[];
  /** The allow list from which they came. */
  readonly portList?: string | undefined;
}

/** The entry of a service that nothing guards. */
export const openEntry: AccessEntry = { hosts: [], flags: {}, guard: [], annotations: {} };
/** The record of a project that has none. */
export const emptyAccess: AccessRecord = { directory: "", project: openEntry, services: {}, portNetworks: [] };

const areTexts = (values: unknown): boolean => Array.isArray(values) && values.every((one) => typeof one === "string");

function isEntry(value: unknown): boolean {
  if (!isRecord(value)) return false;
  const { hosts, flags, guard, annotations, hiddenPorts = [], portList = "" } = value;
  const hasTexts = [flags, annotations].every((one) => isRecord(one) && areTexts(Object.values(one)));
  const hasPorts = Array.isArray(hiddenPorts) && typeof portList === "string";
  return hasTexts && hasPorts && areTexts(hosts) && Array.isArray(guard) && guard.every(isGuardStep);
}

/** Whether an object is the ConfigMap of a record. */
export function isAccessRecord({ kind, metadata }: KubernetesObject): boolean {
  return kind === "ConfigMap" && metadata.name === accessRecordName && accessLabel in (metadata.labels ?? {});
}

/** Parses a record. Undefined if it is damaged, or of a later version. */
export function parseAccess({ data = {} }: ConfigMap): AccessRecord | undefined {
  try {
    const record = JSON.parse(data["access"] ?? "") as AccessRecord;
    const { directory, project, services, portNetworks, portList = "" } = record;
    const hasEntries = isRecord(services) && [project, ...Object.values(services)].every(isEntry);
    return data["version"] === "1" && hasEntries && areTexts([directory, portList, ...portNetworks])
      ? record
      : undefined;
  } catch {
    return undefined;
  }
}

/** The ConfigMap of a record. */
export function accessObject(namespace: string, record: AccessRecord): ConfigMap {
  const metadata = { name: accessRecordName, namespace, labels: { [accessLabel]: "true" } };
  const data = { version: "1", access: JSON.stringify(record, undefined, 1) };
  return { apiVersion: "v1", kind: "ConfigMap", metadata, data };
}

/** The load balancer of the published ports, with the allow list of a record. */
export function withPortList(
  service: Service,
  { portNetworks, portList }: Pick<AccessRecord, "portNetworks" | "portList">,
): Service {
  if (portList === undefined) return service;
  const { metadata, spec } = service;
  return {
    ...service,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [allowAnnotation]: portList } },
    spec: { ...spec, loadBalancerSourceRanges: portNetworks },
  };
}

/** The allow list that a load balancer has. */
export function portListOf({ metadata, spec }: Service): Pick<AccessRecord, "portNetworks" | "portList"> {
  return { portNetworks: spec?.loadBalancerSourceRanges ?? [], portList: metadata.annotations?.[allowAnnotation] };
}

/** Whether an entry has anything that a visitor could miss. */
export function restricts({ guard, annotations }: AccessEntry): boolean {
  return guard.length > 0 || Object.keys(annotations).length > 0;
}

/** The value of an object's service label, if it is part of a project. */
export function composeServiceOf({ metadata: { labels = {}, namespace } }: KubernetesObject): string | undefined {
  return labels[projectLabel] === namespace ? labels[serviceLabel] : undefined;
}

/** An Ingress, as far as `revoada compose` writes it. */
export interface ProjectIngress extends KubernetesObject {
  readonly spec?: {
    readonly ingressClassName?: string;
    readonly rules?: readonly {
      readonly host?: string;
      readonly http?: {
        readonly paths?: readonly {
          readonly backend?: {
            readonly service?: { readonly name?: string; readonly port?: { readonly number?: number } };
          };
        }[];
      };
    }[];
  };
}

/** The hosts of an Ingress, and the names and ports of the Services behind it. */
export function routingOf({ spec }: ProjectIngress): { hosts: string[]; backends: string[]; ports: number[] } {
  const rules = spec?.rules ?? [];
  const services = rules.flatMap(({ http }) => http?.paths ?? []).flatMap(({ backend }) => backend?.service ?? []);
  return {
    hosts: rules.flatMap(({ host }) => host ?? []),
    backends: services.flatMap(({ name }) => name ?? []),
    ports: services.flatMap(({ port }) => port?.number ?? []),
  };
}

/** Controllers and clients write these from what they observe. */
const observed = /^(revoada\.dev\/https|kubectl\.kubernetes\.io\/last-applied-configuration)$/;
/** `up` writes these, and an owner may too. */
const generated =
  /^(traefik\.ingress\.kubernetes\.io\/router\.entrypoints|kubernetes\.io\/tls-acme|apps\.revoada\.dev\/check)$/;

function ownersAnnotations({ metadata }: KubernetesObject, recorded: Texts): Texts {
  const { managedFields = [] } = metadata as { readonly managedFields?: readonly { readonly manager?: string }[] };
  const ofOthers = JSON.stringify(managedFields.filter(({ manager }) => manager !== "revoada-compose"));
  const isOwners = ([key, value]: readonly [string, string]): boolean => {
    if (!generated.test(key)) return !observed.test(key);
    if (key.endsWith("entrypoints")) return value !== "websecure";
    return recorded[key] === value || ofOthers.includes(`"f:${key}"`);
  };
  return Object.fromEntries(Object.entries(metadata.annotations ?? {}).filter(isOwners));
}

/** A record with what the project's Ingresses and Services among `objects` have now. */
export function withLiveAccess(record: AccessRecord, objects: readonly KubernetesObject[]): AccessRecord {
  const services = new Map(Object.entries(record.services));
  for (const ingress of objects.filter(({ kind }) => kind === "Ingress")) {
    const name = composeServiceOf(ingress);
    if (name === undefined) continue;
    const { hosts, backends } = routingOf(ingress);
    const entry = services.get(name) ?? openEntry;
    const backend = objects.find(({ kind, metadata }) => kind === "Service" && backends.includes(metadata.name));
    // An `up` writes the record first, so a guard in it is the newer one.
    const guard = entry.guard.length > 0 || entry.isOpened || backend === undefined ? entry.guard : guardOf(backend);
    services.set(name, { ...entry, hosts, guard, annotations: ownersAnnotations(ingress, entry.annotations) });
  }
  return { ...record, services: Object.fromEntries(services) };
}

/** Whether a record has anything that is worth keeping. */
export function hasAccess({ project, services, portNetworks }: AccessRecord): boolean {
  const isSet = (entry: AccessEntry): boolean =>
    restricts(entry) || entry.isOpened === true || Object.keys(entry.flags).length > 0;
  return portNetworks.length > 0 || [project, ...Object.values(services)].some(isSet);
}

/**
 * The names of the entries that a service continues, the likeliest first: its own, and those with one of its hosts. A service that has neither may
 * be any that is not among `present`, under a new name and host.
 */
export function predecessorsOf(
  { services }: AccessRecord,
  { name, hosts }: { readonly name: string; readonly hosts: readonly string[] },
  present: readonly string[],
): readonly string[] {
  const entries = Object.entries(services);
  const byHost = entries.filter(([, entry]) => entry.hosts.some((host) => hosts.includes(host))).map(([key]) => key);
  const certain = [...new Set([...(Object.hasOwn(services, name) ? [name] : []), ...byHost])];
  if (certain.length > 0 || hosts.length === 0) return certain;
  return entries.filter(([key, entry]) => !present.includes(key) && restricts(entry)).map(([key]) => key);
}

/** Whether a container's port is one at which apps usually serve HTTP or HTTPS. */
export function isUsualWebPort(port: number): boolean {
  return port === 80 || port === 8080 || port % 1000 === 443;
}
