import {
  type Face,
  type FaceKinds,
  type FaceKindsContext,
  type FacePlugin,
  isFabricError,
  type ListedKind,
  type PlainValue,
  type ResourceRef,
} from "@revoada/fabric";
import { hint } from "@revoada/utils";
import { CliUsageError } from "../errors.ts";
import type { Invocation } from "./command.ts";
import { pluginsOf } from "./plugins.ts";
import { resourceReader } from "./stored-resources.ts";

/** The part of a face that kind discovery needs. */
type Lists = Pick<Face, "get" | "list">;

/** A kind as a command names it: `Deployment.apps`, `deployments`, `deploy`. */
export interface KnownKind {
  readonly kind: string;
  /** The group that was named, if any: lists then hold no other. */
  readonly group?: string;
  /** Groups that lists leave out even if they have a kind of this name. */
  readonly hiddenGroups?: readonly string[];
  /** Groups in which a resource of this name is looked for, in this order. */
  readonly groups: readonly string[];
  /** This and `columns` are absent for kinds that no face knows. */
  readonly isNamespaced?: boolean;
  readonly columns?: ListedKind["columns"];
}

const kindPattern = /^[A-Za-z](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?$/;

/** Matches the kind, its plural, its singular and its short names, in any case. */
function matches(kind: ListedKind, name: string, group: string | undefined): boolean {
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

/** Loads the kinds of the faces whose group `isWanted`. */
export function loadKinds(
  plugins: readonly FacePlugin[],
  context: FaceKindsContext,
  isWanted: (group: string | undefined) => boolean,
): Promise<readonly FaceKinds[]> {
  return Promise.all(plugins.flatMap(({ kinds }) => (kinds && isWanted(kinds.group) ? [kinds.load(context)] : [])));
}

/** The first kind that passes the test. Definitions are read only if they are needed. */
export async function firstKind(
  faces: readonly FaceKinds[],
  test: (kind: ListedKind) => boolean,
): Promise<ListedKind | undefined> {
  for (const face of faces) {
    const found = face.kinds.find(test) ?? (await face.definedKinds?.())?.find(test);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** The plurals of all kinds that need no definition, for completion. */
export async function kindNames(plugins: readonly FacePlugin[]): Promise<readonly string[]> {
  const faces = await loadKinds(plugins, { documents: [], read: () => Promise.resolve([]) }, () => true);
  return [...new Set(faces.flatMap(({ kinds }) => kinds.map(({ plural }) => plural)))].toSorted();
}

const nameColumn = { name: "Name", cell: ({ metadata }: { metadata: { name: string } }) => metadata.name };

function knownKind({
  kind,
  group,
  storageGroup = group,
  isNamespaced,
  columns,
}: ListedKind): KnownKind & { group: string } {
  const all = columns.some(({ name }) => name === nameColumn.name) ? columns : [nameColumn, ...columns];
  return { kind, group: storageGroup, groups: [...new Set([storageGroup, group])], isNamespaced, columns: all };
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
 * Finds the kind that a word means, whether it is the kind itself, in lower case, a plural or a short name. Rejects with `CLI_UNKNOWN_KIND` for a word in lower case where no
 * face has such a kind and no resource of it is stored.
 */
export async function findKind(invocation: Invocation, face: Lists, word: string): Promise<KnownKind> {
  const { signal } = invocation.io;
  const plugins = await pluginsOf(invocation);
  const context = { documents: [], read: resourceReader(face, { consistency: "stale", signal }) };
  const { name, group } = splitKind(word);
  const general = await loadKinds(plugins, context, (own) => own === undefined);
  const served = await firstKind(general, (kind) => matches(kind, name, group));
  if (served !== undefined && group !== undefined) return knownKind(served);
  if (served !== undefined && (served.kind === name || !(await isOwnKind(face, name, signal)))) {
    const { group: storageGroup, ...known } = knownKind(served);
    const hiddenGroups = plugins.flatMap(({ kinds }) => kinds?.group ?? []).filter((own) => own !== storageGroup);
    return { ...known, hiddenGroups, groups: [...new Set([storageGroup, ""])] };
  }
  const stored = await storedKind(face, { name, ...(group === undefined ? {} : { group }) }, signal);
  const likelyGroup = group ?? stored?.groups[0];
  const others = await loadKinds(plugins, context, (own) => own !== undefined && own === (likelyGroup ?? own));
  const ofFace = await firstKind(others, (kind) => matches(kind, name, likelyGroup));
  if (ofFace !== undefined && !(group === undefined && (await isOwnKind(face, name, signal)))) return knownKind(ofFace);
  if (stored !== undefined) return stored;
  // A user's own kind exists before its first resource, and after its last.
  if (/^[A-Z]/.test(name) && kindPattern.test(name))
    return { kind: name, ...(group === undefined ? {} : { group }), groups: [group ?? ""] };
  const all = [...general, ...others].flatMap(({ kinds }) => kinds);
  const known = all.flatMap(({ kind, plural, singular = kind.toLowerCase() }) => [plural, singular]);
  throw new CliUsageError("CLI_UNKNOWN_KIND", `unknown kind ${JSON.stringify(word.slice(0, 100))}${hint(name, known)}`);
}

/** False for a resource that a selector of the kind matches, but that the word does not mean. */
export function isListed({ hiddenGroups = [] }: Partial<KnownKind>, { group = "" }: ResourceRef): boolean {
  return !hiddenGroups.includes(group);
}

/** A resource as columns take it. */
export function objectOf(ref: ResourceRef, value: PlainValue): object {
  const fields = (typeof value === "object" && value !== null ? value : {}) as Readonly<Record<string, unknown>>;
  const metadata = { ...(fields["metadata"] as object | undefined), name: ref.name };
  return { ...fields, metadata: ref.namespace === undefined ? metadata : { ...metadata, namespace: ref.namespace } };
}
