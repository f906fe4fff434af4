import {
  type Face,
  isFabricError,
  type PlainValue,
  type ResourceDocument,
  type ResourceRef,
  type ResourceSelector,
} from "@revoada/fabric";
import type { Kind, KubeObject, Printer } from "@revoada/face-k8s/kinds";
import type { ListedKind } from "@revoada/face-systemd/files";
import { defaultFormats } from "@revoada/format";
import { CliUsageError } from "../errors.ts";
import { hint } from "./suggest.ts";

/** The part of a face that kind discovery needs. */
type Lists = Pick<Face, "list">;

/** A kind as a command names it: `Deployment.apps`, `deployments`, `deploy`. */
export interface KnownKind {
  readonly kind: string;
  /** The group that was named, if any: lists then hold no other. */
  readonly group?: string;
  /** A group that lists leave out although it has a kind of this name. */
  readonly hiddenGroup?: string;
  /** Groups in which a resource of this name is looked for, in this order. */
  readonly groups: readonly string[];
  /** True for kinds of Kubernetes whose resources belong to a namespace; undefined for kinds that only this cluster knows. */
  readonly isNamespaced?: boolean;
  /** The columns of kubectl; absent for kinds that it does not know. */
  readonly printer?: Printer;
}

const kindPattern = /^[A-Za-z](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?$/;
const definitions: ResourceSelector = { group: "apiextensions.k8s.io", kind: "CustomResourceDefinition" };

/** Matches the kind, its plural, its singular and its short names, in any case. */
function matches(
  kind: Pick<Kind, "group" | "kind" | "plural" | "shortNames"> & Partial<Pick<Kind, "singular">>,
  name: string,
  group: string | undefined,
): boolean {
  if (group !== undefined && kind.group !== group) return false;
  return [kind.kind.toLowerCase(), kind.plural, kind.singular, ...kind.shortNames].includes(name.toLowerCase());
}

/** `deployments.v1.apps` → name and group. The version is ignored. */
function splitKind(word: string): { readonly name: string; readonly group?: string } {
  const dot = word.indexOf(".");
  if (dot < 0) return { name: word };
  const group = word.slice(dot + 1).replace(/^v[0-9][a-z0-9]*(?:\.|$)/, "");
  return { name: word.slice(0, dot), group };
}

/** Looks up what a word may mean. A kind that a restricted node may not list counts as having no resources. */
async function lookUp(
  face: Lists,
  ...words: Parameters<Lists["list"]>
): Promise<Awaited<ReturnType<Lists["list"]>>["items"]> {
  try {
    return (await face.list(...words)).items;
  } catch (error) {
    if (isFabricError(error, "CLUSTER_NODE_RESTRICTED")) return [];
    throw error;
  }
}

/** The kinds that definitions of custom resources add. */
async function definedKinds(face: Lists, signal: AbortSignal): Promise<readonly Kind[]> {
  const { customKinds } = await import("@revoada/face-k8s/kinds");
  const items = await lookUp(face, definitions, { consistency: "stale", format: "json", signal });
  const json = defaultFormats().get("json");
  return items
    .flatMap(({ format, body }) => (format === "json" ? json.decode(body, "definition") : []))
    .flatMap(({ value }) => customKinds(value as unknown as KubeObject));
}

/** Plain `jobs` means those of Kubernetes, so Nomad's have short names. */
const nomadJobs: ListedKind = {
  group: "nomad.revoada.dev",
  kind: "Job",
  plural: "jobs",
  shortNames: ["nomadjob", "nomadjobs"],
  isNamespaced: true,
  columns: ["type", "phase", "version", "message"].map((name) => ({
    name,
    cell: ({ status }: { status?: Record<string, string | number> }) => String(status?.[name] ?? ""),
  })),
};

/** The kinds of the Nomad, systemd and supervisor faces. */
async function faceKinds(): Promise<readonly ListedKind[]> {
  const faces = await Promise.all([import("@revoada/face-systemd/files"), import("@revoada/face-bare-metal/files")]);
  return [nomadJobs, ...faces.flatMap(({ kinds }) => kinds)];
}

function knownFaceKind({ group, kind, isNamespaced, columns }: ListedKind): KnownKind {
  const printer: Printer = {
    columns: [{ name: "Name" }, ...columns].map(({ name }) => ({
      name,
      type: "string",
      format: "",
      description: "",
      priority: 0,
    })),
    cells: (object) => [object.metadata?.name, ...columns.map(({ cell }) => cell(object))],
  };
  return { kind, group, groups: [group], isNamespaced, printer };
}

/** True if a resource without a group has exactly this kind, such as `Deploy` or `Unit`. It goes before other meanings of the word. */
async function isOwnKind(face: Lists, kind: string, signal: AbortSignal): Promise<boolean> {
  if (!kindPattern.test(kind)) return false;
  const items = await lookUp(face, { group: "", kind }, { consistency: "stale", limit: 1, signal });
  return items.length > 0;
}

/** A kind that is defined nowhere, but of which resources are stored: `Machine`, `machine`, `machines`. */
async function storedKind(
  face: Lists,
  { name, group }: ReturnType<typeof splitKind>,
  signal: AbortSignal,
): Promise<KnownKind | undefined> {
  const capital = name.charAt(0).toUpperCase() + name.slice(1);
  for (const kind of new Set([name, capital, capital.replace(/s$/, ""), capital.replace(/ies$/, "y")])) {
    if (!kindPattern.test(kind)) continue;
    const selector = { kind, ...(group === undefined ? {} : { group }) };
    const items = await lookUp(face, selector, { consistency: "stale", limit: 1, signal });
    const [first] = items;
    if (first !== undefined) return { ...selector, groups: [group ?? first.ref.group ?? ""] };
  }
  return undefined;
}

/**
 * Finds the kind that a word means, whether it is the kind itself, in lower case, a plural or a short name. Rejects with `CLI_UNKNOWN_KIND` for a word in lower case where neither
 * Kubernetes nor a custom resource definition has such a kind and no resource of it is stored.
 */
export async function findKind(face: Lists, word: string, signal: AbortSignal): Promise<KnownKind> {
  const { builtinKinds, printerOf } = await import("@revoada/face-k8s/kinds");
  const { name, group } = splitKind(word);
  const served =
    builtinKinds.find((kind) => matches(kind, name, group)) ??
    (await definedKinds(face, signal)).find((kind) => matches(kind, name, group));
  if (served !== undefined && !(served.kind !== name && group === undefined && (await isOwnKind(face, name, signal)))) {
    const { kind, storageGroup, isNamespaced } = served;
    const listed = group === undefined ? { hiddenGroup: nomadJobs.group } : { group: storageGroup };
    const groups = [...new Set([storageGroup, group ?? ""])];
    return { kind, ...listed, groups, isNamespaced, printer: printerOf(served) };
  }
  const stored = await storedKind(face, { name, ...(group === undefined ? {} : { group }) }, signal);
  const ofFace = (await faceKinds()).find((kind) => matches(kind, name, group ?? stored?.groups[0]));
  if (ofFace !== undefined && !(group === undefined && (await isOwnKind(face, name, signal))))
    return knownFaceKind(ofFace);
  if (stored !== undefined) return stored;
  // A user's own kind exists before its first resource, and after its last.
  if (/^[A-Z]/.test(name) && kindPattern.test(name))
    return { kind: name, ...(group === undefined ? {} : { group }), groups: [group ?? ""] };
  const known = builtinKinds.flatMap(({ plural, singular }) => [plural, singular]);
  throw new CliUsageError("CLI_UNKNOWN_KIND", `unknown kind ${JSON.stringify(word.slice(0, 100))}${hint(name, known)}`);
}

/** The kinds of Kubernetes, and those of definitions that are stored or are among `documents`. */
export async function servedKinds(
  face: Lists,
  documents: readonly ResourceDocument[],
  signal: AbortSignal,
): Promise<readonly Kind[]> {
  const { builtinKinds, customKinds } = await import("@revoada/face-k8s/kinds");
  const added = documents
    .filter(({ ref }) => ref.group === definitions.group && ref.kind === definitions.kind)
    .flatMap(({ value }) => {
      const definition = value as KubeObject & { readonly spec?: { readonly names?: unknown } };
      return customKinds({ ...definition, status: { acceptedNames: definition.spec?.names } });
    });
  return [...builtinKinds, ...added, ...(await definedKinds(face, signal))];
}

/** False for a resource that a selector of the kind matches, but that the word does not mean. */
export function isListed({ hiddenGroup }: Pick<KnownKind, "hiddenGroup">, { group }: ResourceRef): boolean {
  return hiddenGroup === undefined || group !== hiddenGroup;
}

/** A resource as the printers of Kubernetes take it. */
export function objectOf(ref: ResourceRef, value: PlainValue): KubeObject {
  const fields = (typeof value === "object" && value !== null ? value : {}) as Readonly<Record<string, unknown>>;
  const metadata = { ...(fields["metadata"] as object | undefined), name: ref.name };
  return { ...fields, metadata: ref.namespace === undefined ? metadata : { ...metadata, namespace: ref.namespace } };
}
