import { type FaceReadOptions, isFabricError, type ResourceRef, type ResourceSelector } from "@revoada/fabric";
import { parseResourceSelector } from "@revoada/fabric/internal";
import { parseResourceRef } from "@revoada/fabric/objects";
import type { NodeClient } from "../client.ts";
import { CliValueError } from "../errors.ts";
import type { FlagSpec, Invocation } from "./command.ts";
import { defaultNamespace } from "./commands/common.ts";
import { findKind, type KnownKind } from "./kinds.ts";

export const staleFlag: FlagSpec = {
  name: "stale",
  summary: "read from this node without a quorum; the result may be stale",
};
export const allNamespacesFlag: FlagSpec = {
  name: "all-namespaces",
  short: "A",
  summary: "resources of all namespaces",
};

/** `KIND`, `KIND NAME…` or `KIND/NAME…` as a command was given them. */
export interface Target {
  readonly kind: string;
  readonly name?: string;
}

/** Reads the arguments that name resources. Throws `CLI_INVALID_VALUE` for a mixture of both forms. */
export function targetsOf(words: readonly string[]): readonly Target[] {
  const [first = "", ...names] = words;
  if (!first.includes("/"))
    return names.length === 0 ? [{ kind: first }] : names.map((name) => ({ kind: first, name }));
  return words.map((word) => {
    const [kind = "", name = "", more] = word.split("/");
    if (kind !== "" && name !== "" && more === undefined) return { kind, name };
    throw new CliValueError(`expected KIND/NAME, got ${JSON.stringify(word.slice(0, 100))}`);
  });
}

/** Read options from the flags. */
export function readOptions(invocation: Invocation): FaceReadOptions {
  const consistency = invocation.has("stale") ? "stale" : "linearizable";
  return { consistency, signal: invocation.io.signal };
}

/** Candidate references for a resource named without group or namespace. */
function placesOf(invocation: Invocation, known: KnownKind, name: string): readonly ResourceRef[] {
  const asked = invocation.value("namespace");
  const otherwise = known.isNamespaced === true ? [defaultNamespace, ""] : [""];
  const namespaces = asked === undefined ? otherwise : known.isNamespaced === false ? [asked, ""] : [asked];
  return namespaces.flatMap((namespace) =>
    known.groups.map((group) => parseResourceRef({ group, kind: known.kind, namespace, name })),
  );
}

/** Tries `ask` on each candidate reference. Rejects with the first `FACE_RESOURCE_NOT_FOUND` if none exists. */
export async function atItsPlace<T>(
  invocation: Invocation,
  node: Pick<NodeClient, "face">,
  target: Target,
  ask: (ref: ResourceRef, known: KnownKind) => Promise<T>,
): Promise<T> {
  const known = await findKind(invocation, node.face, target.kind);
  return firstFound(placesOf(invocation, known, target.name ?? ""), (ref) => ask(ref, known));
}

/** The result of `ask` for the first of the references that exists. */
export async function firstFound<T>(places: readonly ResourceRef[], ask: (ref: ResourceRef) => Promise<T>): Promise<T> {
  let missing: unknown;
  for (const ref of places) {
    try {
      return await ask(ref);
    } catch (error) {
      if (!isFabricError(error, "FACE_RESOURCE_NOT_FOUND")) throw error;
      missing ??= error;
    }
  }
  throw missing;
}

/** The selectors of what `KIND` means in the namespaces that the flags name. */
export function selectorsOf(
  invocation: Invocation,
  { kind, group, isNamespaced }: KnownKind,
): readonly ResourceSelector[] {
  const selector = { kind, ...(group === undefined ? {} : { group }) };
  const asked = invocation.value("namespace");
  if (invocation.has("all-namespaces") || isNamespaced === false) return [selector];
  if (asked !== undefined) return [parseResourceSelector({ ...selector, namespace: asked })];
  // Older releases stored resources without a namespace that kubectl would have put into the default one.
  return isNamespaced === true ? ["", defaultNamespace].map((namespace) => ({ ...selector, namespace })) : [selector];
}

/** Describes the staleness of a stale read. */
export function renderAge(ageMs: number): string {
  return ageMs === 0
    ? "read from this node alone; up to date"
    : `read from this node alone; it was last up to date ${(ageMs / 1000).toFixed(1)} s ago`;
}
