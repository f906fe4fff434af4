/** Who may visit a Compose project does not go back in time with it. Saved Ingresses and Services get the guards that the project has now. */
import {
  type AccessEntry,
  accessObject,
  type AccessRecord,
  composeServiceOf,
  type ConfigMap,
  type ContainerPort,
  type Deployment,
  emptyAccess,
  guardLabel,
  type GuardStep,
  hasAccess,
  isAccessRecord,
  isUsualWebPort,
  openEntry,
  parseAccess,
  portListOf,
  predecessorsOf,
  type ProjectIngress,
  restricts,
  routingOf,
  type Service,
  stepPrefix,
  traefikClass,
  withGuard,
  withLiveAccess,
  withPortList,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { publishedName } from "./copy/identity.ts";

type Objects = readonly KubernetesObject[];

export interface PresentAccess {
  /** The record to store. Undefined if the project has nothing to keep now. */
  readonly record: ConfigMap | undefined;
  /** A saved object as it is restored; undefined if it is not. It changes only Ingresses, Services and NetworkPolicies. */
  readonly change: (object: KubernetesObject) => KubernetesObject | undefined;
}

const closedStep: GuardStep = { name: `${stepPrefix}0`, type: "closed", options: {} };
const isDecided = (entry: AccessEntry): boolean => entry.guard.length > 0 || entry.isOpened === true;

function recordIn(objects: Objects, namespace: string | undefined): AccessRecord {
  const own = objects.filter(({ metadata }) => metadata.namespace === namespace);
  const stored = own.find(isAccessRecord);
  return withLiveAccess((stored && parseAccess(stored)) ?? emptyAccess, own);
}

/** The hosts that other projects guard. One of them may be this project under its new name. */
function guardedElsewhere(present: Objects, namespace: string): readonly string[] {
  const others = new Set(
    present.flatMap((one) => (one.kind === "Ingress" || isAccessRecord(one) ? one.metadata.namespace : [])),
  );
  others.delete(namespace);
  const entries = [...others].flatMap((other) => Object.values(recordIn(present, other).services));
  return entries.flatMap(({ guard, hosts }) => (guard.length > 0 ? hosts : []));
}

/** A saved entry, with the project's present steps in place of its own of those types. */
function under({ guard, hiddenPorts, portList }: AccessEntry, saved: AccessEntry): AccessEntry {
  if (guard.length === 0 || saved.flags["public"] !== undefined) return saved;
  const others = saved.guard.filter(({ type }) => !guard.some((step) => step.type === type));
  const present = { ...(portList && { portList }), isOpened: false, guard: [...guard, ...others] };
  return { ...(hiddenPorts && { hiddenPorts }), ...saved, ...present };
}

/** The record with an entry under the name of each saved service that is to be guarded. The present has the last word, where it has one. */
function recordFor(
  saved: Objects,
  then: AccessRecord,
  now: AccessRecord,
  hostsToClose: readonly string[],
): AccessRecord {
  const running = saved.flatMap((object) => composeServiceOf(object) ?? []);
  // A project that was down has only its record.
  const names = [...new Set([...running, ...Object.keys(then.services)])];
  const services = new Map(Object.entries(now.services));
  for (const name of names) {
    const before = then.services[name] ?? openEntry;
    const { hosts } = before;
    const candidates = predecessorsOf(now, { name, hosts }, names).map((key) => ({
      key,
      entry: now.services[key] ?? openEntry,
    }));
    // Only its own entry can open a service.
    const source =
      candidates.find(({ entry }) => entry.guard.length > 0) ??
      candidates.find(({ key, entry }) => key === name && entry.isOpened);
    const annotations = (source ?? candidates.find(({ entry }) => restricts(entry)))?.entry.annotations ?? {};
    // Its passwords are in another namespace, or lost.
    const closed = { ...openEntry, guard: hosts.some((host) => hostsToClose.includes(host)) ? [closedStep] : [] };
    const entry = source?.entry ?? [under(now.project, before), closed].find(isDecided) ?? openEntry;
    const isPresent = source !== undefined && (hosts.length === 0 || !running.includes(name));
    if (isPresent || (hosts.length === 0 && !isDecided(entry))) continue;
    if (source !== undefined && !names.includes(source.key)) services.delete(source.key);
    services.set(name, { ...entry, hosts, annotations: { ...before.annotations, ...annotations } });
  }
  // A project that was made anew since knows nothing of the saved settings.
  const isFresh = ![now.project, ...Object.values(now.services)].some(isDecided) && now.portNetworks.length === 0;
  return {
    ...(isFresh ? then : now),
    directory: now.directory || then.directory,
    services: Object.fromEntries(services),
  };
}

/** A container's port, with the service whose pod has it. */
type PodPort = ContainerPort & { readonly service: string | undefined };

/** The ports at which visitors would get past a guard. */
function bypassingPorts({ services, portList }: AccessRecord, saved: Objects): readonly PodPort[] {
  const published = saved.find((one): one is Service => one.kind === "Service" && one.metadata.name === publishedName);
  const restoredList = portList ?? (published && portListOf(published).portList);
  const routed = saved.flatMap((one) => (one.kind === "Ingress" ? routingOf(one).ports : []));
  const known = [...routed, ...Object.values(services).flatMap((entry) => entry.hiddenPorts ?? [])];
  const workloads = saved.filter((one): one is Deployment => one.kind === "Deployment");
  const present = saved.map(composeServiceOf);
  // A service that had only its ports then may have another name now.
  const isRenamed = Object.entries(services).some(([name, entry]) => entry.hiddenPorts && !present.includes(name));
  return workloads.flatMap((workload) => {
    const { containers } = workload.spec.template.spec;
    // The other services of its pod have no workload, and their containers have their names.
    const entries = [composeServiceOf(workload) ?? "", ...containers.map(({ name }) => name)].flatMap(
      (name) => services[name] ?? [],
    );
    const hides = entries.length === 0 ? isRenamed : entries.some((entry) => entry.hiddenPorts !== undefined);
    // The load balancer has one list, and lacks that of a service which publishes no port now.
    const lists = entries.flatMap((entry) => entry.portList ?? []);
    const lacksList = lists.length > 0 && lists.every((list) => list !== restoredList);
    return containers
      .flatMap(({ ports = [] }) => ports)
      .filter(({ containerPort: port }) => lacksList || (hides && (isUsualWebPort(port) || known.includes(port))))
      .map((port) => ({ ...port, service: composeServiceOf(workload) }));
  });
}

function publishedAs(service: Service, hidden: readonly PodPort[], record: AccessRecord): Service | undefined {
  const all = service.spec?.ports ?? [];
  const ports = all.filter(({ targetPort }) => !hidden.some(({ name }) => name === targetPort));
  if (ports.length === all.length) return withPortList(service, record);
  return ports.length === 0 ? undefined : withPortList({ ...service, spec: { ...service.spec, ports } }, record);
}

/** A NetworkPolicy, as far as `revoada compose` writes it. */
interface ProjectPolicy extends KubernetesObject {
  readonly spec?: {
    readonly ingress?: readonly {
      readonly from?: readonly object[];
      readonly ports?: readonly { readonly protocol?: string; readonly port?: number | string }[];
    }[];
  };
}

/** Its rule for published ports lets in anybody, also the pods of other projects. */
function policyWithout(policy: ProjectPolicy, hidden: readonly PodPort[]): ProjectPolicy {
  const own = hidden.filter(({ service }) => service === composeServiceOf(policy));
  const rules = policy.spec?.ingress ?? [];
  const ingress = rules.flatMap((rule) => {
    const ports = rule.ports?.filter(
      ({ port, protocol = "TCP" }) =>
        !own.some((one) => one.containerPort === port && (one.protocol ?? "TCP") === protocol),
    );
    if (rule.from !== undefined || ports === undefined || ports.length === rule.ports?.length) return [rule];
    // A rule without ports would allow them all.
    return ports.length === 0 ? [] : [{ ports }];
  });
  return rules.every((rule) => ingress.includes(rule)) ? policy : { ...policy, spec: { ...policy.spec, ingress } };
}

/** Both lists may have objects of other namespaces. */
interface Times {
  readonly saved: Objects;
  readonly present: Objects;
  /** Any host may have got a guard that `present` lacks. */
  readonly isUncertain?: boolean;
  readonly newUid: () => string;
}

export function presentAccess(namespace: string, times: Times): PresentAccess {
  const { saved: all, present, newUid } = times;
  const isOwn = ({ metadata }: KubernetesObject): boolean => metadata.namespace === namespace;
  const saved = all.filter(isOwn);
  const now = recordIn(present, namespace);
  const then = recordIn(saved, namespace);
  const savedHosts = Object.values(then.services).flatMap(({ hosts }) => hosts);
  const record = recordFor(saved, then, now, times.isUncertain ? savedHosts : guardedElsewhere(present, namespace));
  const isClosed = Object.values(record.services).some(({ guard }) => guard.includes(closedStep));
  if (!hasAccess(now) && !isClosed) return { record: undefined, change: (object) => object };
  const backends = saved.flatMap((one) => (one.kind === "Ingress" ? routingOf(one).backends : []));
  const pinned = present.find(
    (one) => one.kind === "Ingress" && isOwn(one) && now.services[composeServiceOf(one) ?? ""]?.guard[0],
  );
  const ingressClassName = (pinned as ProjectIngress | undefined)?.spec?.ingressClassName ?? traefikClass;
  const hidden = bypassingPorts(record, saved);
  const change: PresentAccess["change"] = (object) => {
    const { kind, metadata, spec } = object as ProjectIngress;
    if (!isOwn(object)) return object;
    if (kind === "Service" && metadata.name === publishedName) return publishedAs(object, hidden, record);
    if (kind === "NetworkPolicy") return policyWithout(object, hidden);
    const entry = record.services[composeServiceOf(object) ?? ""] ?? openEntry;
    if (kind === "Service" && backends.includes(metadata.name) && isDecided(entry))
      return withGuard(object, entry.guard);
    if (kind !== "Ingress" || !restricts(entry)) return object;
    const annotations = { ...metadata.annotations, ...entry.annotations };
    return {
      ...object,
      metadata: { ...metadata, annotations },
      spec: { ...spec, ...(entry.guard.length > 0 && { ingressClassName }) },
    };
  };
  const stored = [...present, ...saved].find((one) => isAccessRecord(one) && isOwn(one));
  const next = accessObject(namespace, record);
  return { record: { ...next, metadata: stored?.metadata ?? { ...next.metadata, uid: newUid() } }, change };
}

/** The saved objects with the present guards, and with the record in place of a saved one. */
export function withPresentAccess(namespace: string, times: Times): Objects {
  const { record, change } = presentAccess(namespace, times);
  // Masters make the middlewares anew, for the addresses that the nodes have now.
  const saved = times.saved.filter(
    ({ kind, metadata }) => kind !== "Middleware" || !(guardLabel in (metadata.labels ?? {})),
  );
  if (record === undefined) return saved;
  return [...saved.filter((one) => !isAccessRecord(one)).flatMap((one) => change(one) ?? []), record];
}
