/** The service that makes Traefik's middlewares for the guards of Services. They follow the nodes' addresses, and come back after Traefik was removed. */
import { randomUUID } from "node:crypto";
import type {
  CatalogObject,
  NodeService,
  ObjectChange,
  ObjectWrite,
  ResourceRef,
  ResourceSelector,
  Revision,
  ServiceHost,
  ServiceInstance,
} from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/objects";
import { keepWatching, Notifier, whenAborted } from "@revoada/fabric/util";
import { storedFault, usableObject } from "@revoada/workload/controller";
import {
  isSame,
  type KubernetesObject,
  type Node,
  refOf,
  type Service,
  timestamp,
  valueOf,
} from "@revoada/workload/objects";
import {
  admittedNetworks,
  guardAnnotation,
  guardLabel,
  guardOf,
  type GuardStep,
} from "@revoada/workload/unstable/guards";
import { listAt, textAt } from "@revoada/workload/unstable/programs";
import { hasReplica } from "./traefik-watch.ts";
import { fieldAt } from "./traefik.ts";

type Host = Pick<ServiceHost, "node" | "nodes" | "objects" | "clock" | "logger" | "signal">;

interface Middleware extends KubernetesObject {
  readonly spec?: object;
}

const middlewareKind = { group: "traefik.io", kind: "Middleware" };
const serviceKind = { group: "", kind: "Service" };
const nodeKind = { group: "", kind: "Node" };
const definitionKind = { group: "apiextensions.k8s.io", kind: "CustomResourceDefinition" };
const definitionRef = { ...definitionKind, name: "middlewares.traefik.io" } as ResourceRef;
const progressMs = 3_600_000;
/** Within the limits of a transaction. */
const maxWrites = 100;

function specOf({ type, options }: GuardStep, nodes: readonly Node[], floating: readonly string[]): object {
  if (type === "login") return { basicAuth: options };
  if (type === "forward-auth") return { forwardAuth: options };
  const sourceRange = admittedNetworks([options["sourceRange"] ?? []].flat().map(String), nodes, floating);
  // Traefik rejects an empty list, and no visitor has this address.
  return { ipAllowList: { sourceRange: sourceRange.length === 0 ? ["0.0.0.0/32"] : sourceRange } };
}

/** The middlewares that these Services name, without the metadata that the API would add. */
function middlewaresFor(services: readonly Service[], nodes: readonly Node[]): readonly Middleware[] {
  const floating = services
    .flatMap((service) => listAt(service, "status", "loadBalancer", "ingress"))
    .map((one) => textAt(one, "ip"));
  const all = services.flatMap((service) =>
    guardOf(service).map((step) => {
      const metadata = {
        name: step.name,
        namespace: service.metadata.namespace ?? "",
        labels: { [guardLabel]: "true" },
      };
      return { apiVersion: "traefik.io/v1alpha1", kind: "Middleware", metadata, spec: specOf(step, nodes, floating) };
    }),
  );
  return [...new Map(all.map((one) => [formatResourceRef(refOf(one)), one])).values()];
}

/** Reads all at one revision, and expects what it replaces. So masters that act side by side never undo each other's work. */
async function reconcile({ objects, clock, signal }: Host): Promise<void> {
  const options = { consistency: "stale", signal } as const;
  const { items, revision } = await objects.list(middlewareKind, options);
  const list = async <T extends KubernetesObject>(kind: ResourceSelector): Promise<readonly T[]> =>
    (await objects.list(kind, { ...options, revision })).items.flatMap((one) =>
      storedFault(one) ? [] : usableObject<T>(one),
    );
  const definition = await objects.get(definitionRef, options);
  // A new object would hold up the deletion of its kind.
  if (definition === undefined || fieldAt(definition.value, "metadata", "deletionTimestamp") !== undefined) return;
  const stored = new Map(items.map((one) => [formatResourceRef(one.ref), one]));
  const obsolete = new Set(items.filter(({ value }) => fieldAt(value, "metadata", "labels", guardLabel) !== undefined));
  const writes: ObjectWrite[] = [];
  for (const wanted of middlewaresFor(await list(serviceKind), await list(nodeKind))) {
    const now = stored.get(formatResourceRef(refOf(wanted)));
    if (now !== undefined) obsolete.delete(now);
    if (now !== undefined && isSame({ spec: now.value["spec"] }, { spec: wanted.spec })) continue;
    const created = { uid: randomUUID(), creationTimestamp: timestamp(clock.wallMs()) };
    const generation = Number(fieldAt(now?.value, "metadata", "generation") ?? 0) + 1;
    const metadata = { ...created, ...(now?.value["metadata"] as object), ...wanted.metadata, generation };
    writes.push({ type: "put", ref: refOf(wanted), value: valueOf({ ...wanted, metadata }) });
  }
  // Each write wakes the next round, which takes the rest.
  const due = [...writes, ...Array.from(obsolete, ({ ref }) => ({ type: "delete", ref }) as const)].slice(0, maxWrites);
  const expect = due.map(({ ref }) => ({
    ref,
    revision: stored.get(formatResourceRef(ref))?.revision ?? (0 as const),
  }));
  if (due.length > 0) await objects.write({ expect, writes: due }, { signal });
}

function matters(object: CatalogObject | undefined): boolean {
  if (object?.ref.kind !== "Service") return object !== undefined;
  const isGuarded = fieldAt(object.value, "metadata", "annotations", guardAnnotation) !== undefined;
  return isGuarded || fieldAt(object.value, "spec", "type") === "LoadBalancer";
}

const isRelevant = (change: ObjectChange): boolean =>
  matters(change.previous) || (change.type === "put" && matters(change.object));

/** Follows the cluster while it has Traefik's kinds. Without them it watches only for those. */
async function follow(outer: Host): Promise<void> {
  const end = new AbortController();
  const host = { ...outer, signal: AbortSignal.any([outer.signal, end.signal]) };
  const { objects, signal } = host;
  const options = { fromRevision: (objects.revision() + 1) as Revision, progressMs, signal };
  const changed = new Notifier();
  let isDue = true;
  const watch = async (kind: ResourceSelector): Promise<void> => {
    for await (const batch of objects.watch(kind, { ...options, previous: true })) {
      isDue ||= batch.type === "changes" && batch.changes.some(isRelevant);
      changed.notify();
    }
  };
  const work = async (): Promise<void> => {
    for (;;) {
      await changed.until(() => isDue, signal);
      isDue = false;
      await reconcile(host);
    }
  };
  const untilRedefined = async (): Promise<void> => {
    for await (const batch of objects.watch(definitionKind, { ...options, name: definitionRef.name }))
      if (batch.type === "changes") return;
  };
  const isDefined = (await objects.get(definitionRef, { consistency: "stale", signal })) !== undefined;
  const tasks = isDefined ? [work(), ...[middlewareKind, serviceKind, nodeKind].map(watch)] : [];
  await Promise.race([untilRedefined(), ...tasks]).finally(() => end.abort());
}

function create(): ServiceInstance<Host> {
  return {
    start(given) {
      const end = new AbortController();
      const host = { ...given, signal: end.signal };
      const changed = new Notifier();
      whenAborted(
        end.signal,
        host.nodes.onChange(() => changed.notify()),
      );
      void keepWatching("cannot make the middlewares of guards", host, async () => {
        await changed.until(() => hasReplica(host), end.signal);
        await follow(host);
      });
      return { [Symbol.asyncDispose]: async () => end.abort() };
    },
  };
}

/** Keeps a middleware for each step of each Service's guard. */
export function traefikGuards(): NodeService {
  return { name: "traefik-guards", create };
}
