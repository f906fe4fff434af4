import { KeyedMutex, type TaskContext } from "@revoada/utils";
import { WorkQueue } from "@revoada/workload/controller";
import { timestamp } from "@revoada/workload/internal/objects";
import { equal, type Json, type KubeObject, listAt, mapAt, textAt } from "../api/object.ts";
import { cleanupFinalizer, isEstablished } from "../kinds/custom-kinds.ts";
import { groupOfDefinition, registerDefinitions } from "../kinds/register-definitions.ts";
import type { KindRegistry } from "../kinds/registry.ts";
import type { Informer, Lookup } from "../store/informer.ts";
import type { Store } from "../store/store.ts";
import { ignoreGone, type Writer } from "../write/writer.ts";
import { controllerOptions, controllerTarget } from "./system-user.ts";

const name = "custom-resource-definitions";
/** The interval between checks for the remaining objects of a terminating definition. */
const cleanupPauseMs = 250;

export interface DefinitionDependencies {
  readonly definitions: Informer;
  readonly store: Store;
  readonly registry: KindRegistry;
  readonly writer: Writer;
  readonly nowMs: () => number;
}

/** Establishes CustomResourceDefinitions, and deletes the objects of terminating ones. */
export function serveDefinitions(parts: DefinitionDependencies, options: TaskContext): void {
  const { definitions, registry } = parts;
  const inGroup = registerDefinitions(definitions, registry);
  const reconcile = async (key: string): Promise<number | void> => {
    const found = definitions.get("", key);
    if (found === undefined) return undefined;
    if (found.metadata.deletionTimestamp === undefined) return acceptNames(parts, inGroup, key, options.signal);
    return found.metadata.finalizers?.includes(cleanupFinalizer) ? clean(parts, found, options.signal) : undefined;
  };
  // One at a time per API group, so that two definitions cannot both be granted the same names.
  const lock = new KeyedMutex();
  const queue = new WorkQueue(options, (key) => lock.run(key.slice(key.indexOf(".")), () => reconcile(key)));
  definitions.onChange(({ ref, object, previous }) => {
    queue.add(ref.name);
    // Another definition may have been waiting for these names.
    for (const group of new Set([object, previous].filter((one) => one !== undefined).map(groupOfDefinition)))
      for (const other of inGroup(group)) if (!isEstablished(other)) queue.add(other.metadata.name ?? "");
  });
}

async function acceptNames(
  parts: DefinitionDependencies,
  inGroup: Lookup,
  definition: string,
  signal: AbortSignal,
): Promise<void> {
  const { definitions, writer, nowMs } = parts;
  const target = controllerTarget(name, definitions.kind, { name: definition }, signal, "status");
  const accept = (current: KubeObject): KubeObject => {
    const others = inGroup(groupOfDefinition(current)).filter(
      (one) => one.metadata.name !== definition && isEstablished(one),
    );
    const status = acceptedStatus(current, others, timestamp(nowMs()));
    return { ...current, status };
  };
  const cached = definitions.get("", definition);
  if (cached === undefined || equal(accept(cached)["status"], cached["status"])) return;
  await ignoreGone(writer.update(target, accept, controllerOptions(name)));
}

/** Resolves with a pause while the terminating definition still has objects. */
async function clean(
  parts: DefinitionDependencies,
  definition: KubeObject,
  signal: AbortSignal,
): Promise<number | void> {
  const { definitions, store, registry, writer } = parts;
  const group = textAt(definition, "spec", "group");
  const kind = textAt(definition, "spec", "names", "kind");
  // The storage version needs no conversion webhook, which may have been uninstalled already.
  const preferred = registry.stored({ group, kind });
  const own = registry.byKind(group, preferred?.custom?.storageVersion ?? "", kind) ?? preferred;
  if (own !== undefined && own.custom?.definition === definition.metadata.name) {
    const { objects } = await store.list(own, signal);
    for (const { ref, object } of objects)
      if (object.metadata.deletionTimestamp === undefined)
        await ignoreGone(writer.delete(controllerTarget(name, own, ref, signal), { isDryRun: false }));
    if (objects.length > 0 && (await store.list(own, signal)).objects.length > 0) return cleanupPauseMs;
  }
  const target = controllerTarget(name, definitions.kind, { name: definition.metadata.name as string }, signal);
  const release = (current: KubeObject): KubeObject => {
    const finalizers = (current.metadata.finalizers ?? []).filter((one) => one !== cleanupFinalizer);
    return { ...current, metadata: { ...current.metadata, finalizers } };
  };
  await ignoreGone(writer.update(target, release, controllerOptions(name)));
  return undefined;
}

function condition(type: string, isTrue: boolean, reason: string, message: string): Json {
  return { type, status: isTrue ? "True" : "False", reason, message };
}

/** Names that another definition of the group has already. */
function takenNames(definition: KubeObject, others: readonly KubeObject[]): readonly string[] {
  const namesOf = (names: unknown): readonly string[] => [
    ...["plural", "singular", "kind", "listKind"].map((field) => textAt(names, field)),
    ...listAt(names, "shortNames").map(String),
  ];
  const taken = new Set(others.flatMap((one) => namesOf(mapAt(one, "status", "acceptedNames"))));
  return namesOf(mapAt(definition, "spec", "names")).filter((one) => taken.has(one));
}

/** Computes the accepted names and the conditions NamesAccepted and Established. */
function acceptedStatus(definition: KubeObject, others: readonly KubeObject[], now: string): Json {
  const taken = takenNames(definition, others);
  const isFree = taken.length === 0;
  const before = listAt(definition, "status", "conditions");
  const wanted = [
    isFree
      ? condition("NamesAccepted", true, "NoConflicts", "no conflicts found")
      : condition("NamesAccepted", false, "NameConflict", `${JSON.stringify(taken[0])} is already in use`),
    isFree || isEstablished(definition)
      ? condition("Established", true, "InitialNamesAccepted", "the initial names have been accepted")
      : condition("Established", false, "NotAccepted", "not all names are accepted"),
  ];
  const conditions = wanted.map((one) => {
    const old = before.find((other) => textAt(other, "type") === one["type"]);
    const isSame = textAt(old, "status") === one["status"] && textAt(old, "reason") === one["reason"];
    return isSame ? old : { ...one, lastTransitionTime: now };
  });
  const kept = before.filter((old) => !wanted.some((one) => one["type"] === textAt(old, "type")));
  const status = mapAt(definition, "status");
  const acceptedNames = isFree
    ? mapAt(definition, "spec", "names")
    : (status["acceptedNames"] ?? { plural: "", kind: "" });
  const next = { ...status, conditions: [...conditions, ...kept], acceptedNames };
  return equal(next, status) ? status : next;
}
