/**
 * The service that enforces who may visit: it makes Traefik's middlewares for the guards of Services, and the source ranges of published ports. Both
 * follow the nodes' addresses.
 */
import { randomUUID } from "node:crypto";
import type {
  CatalogObject,
  NodeService,
  ObjectChange,
  ObjectValue,
  ResourceRef,
  ResourceSelector,
  Revision,
  ServiceHost,
} from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { defineService } from "@revoada/service-kit";
import { Notifier } from "@revoada/utils";
import { storedFault, usableObject } from "@revoada/workload/internal/controller";
import {
  allowAnnotation,
  guardAnnotation,
  guardLabel,
  isSame,
  type Node,
  refOf,
  type Service,
  timestamp,
  valueOf,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { type Derived, middlewaresFor, sourceRangesFor, traefikDefinitions, traefikGroup } from "./guard-objects.ts";
import { fieldAt, guardRoleRef } from "./traefik.ts";

type Host = Pick<ServiceHost, "objects" | "clock" | "signal">;

/** A write in place of `now`. Without a value it deletes. */
interface Update {
  readonly ref: ResourceRef;
  readonly now: CatalogObject | undefined;
  readonly value?: ObjectValue;
}

const middlewareKind = { group: traefikGroup, kind: "Middleware" };
const serviceKind = { group: "", kind: "Service" };
const nodeKind = { group: "", kind: "Node" };
const ingressKind = { group: "networking.k8s.io", kind: "Ingress" };
const definitionKind = { group: "apiextensions.k8s.io", kind: "CustomResourceDefinition" };
const roleKind = { group: "rbac.authorization.k8s.io", kind: "ClusterRole" };
const progressMs = 3_600_000;
/** Within the limits of a transaction. */
const maxWrites = 100;

const usable = <T extends KubernetesObject>(items: readonly CatalogObject[]): readonly T[] =>
  items.flatMap((one) => (storedFault(one) ? [] : usableObject<T>(one)));

function isGuarded(object: CatalogObject | undefined): boolean {
  const has = (key: string): boolean => fieldAt(object?.value, "metadata", "annotations", key) !== undefined;
  return has(guardAnnotation) || has(allowAnnotation);
}

/** With the metadata that the API would add. */
function updateTo(wanted: Derived, now: CatalogObject | undefined, { clock }: Host): Update {
  const created = { uid: randomUUID(), creationTimestamp: timestamp(clock.wallMs()) };
  const generation = Number(fieldAt(now?.value, "metadata", "generation") ?? 0) + 1;
  const metadata = { ...created, ...(now?.value["metadata"] as object), ...wanted.metadata, generation };
  return { ref: refOf(wanted), now, value: valueOf({ ...wanted, metadata }) };
}

function middlewareUpdates(all: readonly Derived[], items: readonly CatalogObject[], host: Host): readonly Update[] {
  const stored = new Map(items.map((one) => [formatResourceRef(one.ref), one]));
  const obsolete = new Set(items.filter(({ value }) => fieldAt(value, "metadata", "labels", guardLabel) !== undefined));
  const changed = all.flatMap((wanted) => {
    const now = stored.get(formatResourceRef(refOf(wanted)));
    if (now !== undefined) obsolete.delete(now);
    return now && isSame({ spec: now.value["spec"] }, { spec: wanted.spec }) ? [] : updateTo(wanted, now, host);
  });
  return [...Array.from(obsolete, (now) => ({ ref: now.ref, now })), ...changed];
}

function rangeUpdates(services: readonly CatalogObject[], nodes: readonly Node[]): readonly Update[] {
  return services.flatMap((now) => {
    const [service] = usable<Service>([now]);
    const ranges = service && sourceRangesFor(service, nodes);
    if (ranges === undefined || ranges.join() === service?.spec?.loadBalancerSourceRanges?.join()) return [];
    const spec = { ...(now.value["spec"] as ObjectValue), loadBalancerSourceRanges: [...ranges] };
    return { ref: now.ref, now, value: { ...now.value, spec } };
  });
}

/**
 * Reads all at one revision, and expects what it replaces. So masters that act side by side never undo each other's work. Resolves with whether any
 * Service has a guard or an allow list.
 */
async function reconcile(host: Host): Promise<boolean> {
  const { objects, signal } = host;
  const options = { consistency: "stale", signal } as const;
  const { items: services, revision } = await objects.list(serviceKind, options);
  const list = async (kind: ResourceSelector): Promise<readonly CatalogObject[]> =>
    (await objects.list(kind, { ...options, revision })).items;
  const hasGuards = services.some(isGuarded);
  const nodes = hasGuards ? usable<Node>(await list(nodeKind)) : [];
  const updates = [...rangeUpdates(services.filter(isGuarded), nodes)];
  const wantsKinds = (await objects.get(guardRoleRef, options)) !== undefined;
  for (const wanted of traefikDefinitions()) {
    const now = await objects.get(refOf(wanted), options);
    if (now === undefined && wantsKinds) updates.push(updateTo(wanted, now, host));
    // A new object would hold up the deletion of its kind.
    const isServed = now !== undefined && fieldAt(now.value, "metadata", "deletionTimestamp") === undefined;
    if (!isServed || fieldAt(wanted.spec, "names", "kind") !== middlewareKind.kind) continue;
    const middlewares = hasGuards
      ? middlewaresFor({ nodes, services: usable(services), ingresses: usable(await list(ingressKind)) })
      : [];
    updates.push(...middlewareUpdates(middlewares, await list(middlewareKind), host));
  }
  // Each write wakes the next round, which takes the rest.
  const due = updates.slice(0, maxWrites);
  const expect = due.map(({ ref, now }) => ({ ref, revision: now?.revision ?? (0 as const) }));
  const writes = due.map(({ ref, value }) =>
    value === undefined ? ({ type: "delete", ref } as const) : ({ type: "put", ref, value } as const),
  );
  if (due.length > 0) await objects.write({ expect, writes }, { signal });
  return hasGuards;
}

/** While no Service has a guard, other Services, Nodes and Ingresses start no round. */
async function follow(outer: Host): Promise<void> {
  const end = new AbortController();
  const host = { ...outer, signal: AbortSignal.any([outer.signal, end.signal]) };
  const { objects, signal } = host;
  const options = { fromRevision: (objects.revision() + 1) as Revision, progressMs, signal };
  const changed = new Notifier();
  let isDue = true;
  let mayHaveGuards = true;
  const watch = async (kind: ResourceSelector, matters: (change: ObjectChange) => boolean): Promise<void> => {
    for await (const batch of objects.watch(kind, options)) {
      isDue ||= batch.type === "changes" && batch.changes.some(matters);
      changed.notify();
    }
  };
  const work = async (): Promise<void> => {
    for (;;) {
      await changed.until(() => isDue, signal);
      isDue = false;
      mayHaveGuards = true;
      mayHaveGuards = await reconcile(host);
    }
  };
  await Promise.race([
    work(),
    ...[middlewareKind, definitionKind, roleKind].map((kind) => watch(kind, () => true)),
    ...[nodeKind, ingressKind].map((kind) => watch(kind, () => mayHaveGuards)),
    watch(serviceKind, (change) => mayHaveGuards || (change.type === "put" && isGuarded(change.object))),
  ]).finally(() => end.abort());
}

/** Keeps a middleware for each step of each Service's guard, and the source ranges of each allow list. */
export function traefikGuards(): NodeService {
  return defineService("traefik-guards", () => ({
    runsOn: "replicas",
    run: follow,
    failureMessage: "cannot enforce the guards of Services",
  }));
}
