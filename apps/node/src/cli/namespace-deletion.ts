/** Deletes a Namespace as kubectl does: it is marked, and its controller removes the content and then the Namespace. */
import { FabricError, type Face, type ObjectValue, type ResourceRef, type Revision } from "@revoada/fabric";
import { unlessCode } from "@revoada/utils";
import { conditionOf, type Namespace, timestamp } from "@revoada/workload/internal/objects";
import { CliUsageError } from "../errors.ts";
import { pause } from "./commands/common.ts";
import { ignoreNotFound, valueOf } from "./stored-resources.ts";

/** The Kubernetes API refuses these too. */
const protectedNames = new Set(["default", "kube-system", "kube-public"]);
const pollMs = 200;
const deletionMs = 120_000;

type Verbs = Pick<Face, "apply" | "delete" | "get">;
type Terms = NonNullable<Parameters<Face["delete"]>[1]> & { readonly signal: AbortSignal };

interface Found {
  readonly namespace: Namespace;
  readonly revision: Revision;
}

/** A copy that release 0.5 stored inside a namespace holds nothing. */
export function isNamespaceRef({ group = "", kind, namespace }: ResourceRef): boolean {
  return group === "" && kind === "Namespace" && namespace === undefined;
}

/** Undefined for a damaged one. The controllers skip that, and deleting only the object is its repair. */
async function readSound(face: Verbs, ref: ResourceRef, signal: AbortSignal): Promise<Found | undefined> {
  const { faultOf } = await import("@revoada/workload/internal/controller");
  const stored = await face
    .get(ref, { format: "json", signal })
    .catch(unlessCode("FACE_STORED_INVALID", "FORMAT_INVALID"));
  if (stored === undefined) return undefined;
  const value = valueOf(stored) as ObjectValue & Namespace;
  return faultOf(ref, value) === undefined ? { namespace: value, revision: stored.revision } : undefined;
}

/** Whether the deletion of a Namespace takes its content along. Rejects if it is missing, or may not be deleted. */
export async function deletesContent(face: Verbs, ref: ResourceRef, signal: AbortSignal): Promise<boolean> {
  if ((await readSound(face, ref, signal)) === undefined) return false;
  if (!protectedNames.has(ref.name)) return true;
  throw new CliUsageError("CLI_INVALID_VALUE", `the namespace ${ref.name} may not be deleted. Delete its objects`);
}

/** Only its content keeps it, because `revoada delete` waits for no other finalizer of what it names. */
function terminating({ metadata, spec, status, ...rest }: Namespace, name: string): object {
  return {
    ...rest,
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { deletionTimestamp: timestamp(Date.now()), ...metadata, name, finalizers: undefined },
    spec: { ...spec, finalizers: ["kubernetes"] },
    status: { ...status, phase: "Terminating" },
  };
}

/** Resolves with the revision at which the deletion has begun. */
export async function beginDeletion(face: Verbs, ref: ResourceRef, terms: Terms): Promise<Revision> {
  const { signal, ifRevision, fence } = terms;
  for (let attempt = 1; ; attempt += 1) {
    const found = await readSound(face, ref, signal);
    if (found === undefined) return (await face.delete(ref, terms)).revision;
    const body = new TextEncoder().encode(JSON.stringify(terminating(found.namespace, ref.name)));
    const input = { format: "json", body, ifRevision: ifRevision ?? found.revision, ...(fence && { fence }) } as const;
    const applying = face.apply(input, { signal });
    // The controllers write to a Namespace that is new, or is being deleted.
    const mayRepeat = ifRevision === undefined && attempt < 5;
    const [applied] = (await (mayRepeat ? applying.catch(unlessCode("FACE_CONFLICT")) : applying)) ?? [];
    if (applied !== undefined) return applied.revision;
  }
}

/** Until then, the controller would also delete what a script applies there next. */
export async function awaitDeletion(face: Verbs, ref: ResourceRef, signal: AbortSignal): Promise<void> {
  const deadlineMs = performance.now() + deletionMs;
  for (;;) {
    const { metadata, status } = (await readSound(face, ref, signal).catch(ignoreNotFound))?.namespace ?? {};
    // A namesake may have been created since.
    if (metadata?.deletionTimestamp === undefined) return;
    if (performance.now() > deadlineMs) {
      const left = conditionOf(status?.conditions, "NamespaceContentRemaining")?.message ?? "See revoada status";
      const message = `the namespace ${ref.name} is not empty after ${deletionMs / 1000} s, and its deletion goes on. ${left}`;
      throw new FabricError("NODE_DELETION_TIMEOUT", message, { retryable: true });
    }
    await pause(pollMs, signal);
  }
}
