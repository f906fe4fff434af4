import {
  type CatalogObject,
  type Face,
  type FaceReadOptions,
  isFabricError,
  type PlainValue,
  type ResourceReader,
  type ResourceRef,
  type ResourceSelector,
  type Revision,
  type StoredResource,
} from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { parseResourceRef } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";

const pageSize = 500;

/** The result of a list. */
export interface Listing<Item> {
  readonly revision: Revision;
  /** The maximum staleness of a stale read. */
  readonly ageMs?: number;
  readonly items: readonly Item[];
}

/** Lists all resources that a selector matches, page by page, and returns what `keep` makes of each, sorted by kind, namespace and name. */
export async function listAll<Item>(
  face: Pick<Face, "list">,
  selector: ResourceSelector,
  options: FaceReadOptions,
  keep: (resource: StoredResource) => Item,
  { hiddenGroups = [] }: { readonly hiddenGroups?: readonly string[] } = {},
): Promise<Listing<Item>> {
  const found: { readonly ref: ResourceRef; readonly item: Item }[] = [];
  let page = await face.list(selector, { limit: pageSize, ...options });
  const { revision, ageMs } = page;
  for (;;) {
    for (const resource of page.items)
      if (!hiddenGroups.includes(resource.ref.group ?? "")) found.push({ ref: resource.ref, item: keep(resource) });
    if (page.next === undefined) break;
    page = await face.list(selector, { limit: pageSize, ...options, next: page.next });
  }
  const items = found.toSorted((one, other) => compareRefs(one.ref, other.ref)).map(({ item }) => item);
  return { revision, ...(ageMs === undefined ? {} : { ageMs }), items };
}

function compareRefs(one: ResourceRef, other: ResourceRef): number {
  return (
    compareText(one.kind, other.kind) ||
    compareText(one.group, other.group) ||
    compareText(one.namespace, other.namespace) ||
    compareText(one.name, other.name)
  );
}

function compareText(one = "", other = ""): number {
  return one === other ? 0 : one < other ? -1 : 1;
}

/** The value of a body, whole numbers of 64 bits included. */
export function valueOf({ ref, format, body }: Pick<StoredResource, "ref" | "format" | "body">): PlainValue {
  return defaultFormats().get(format).decode(body, formatResourceRef(ref))[0]?.value ?? null;
}

/** The stored resources, as plugins read them. */
export function resourceReader(face: Pick<Face, "get" | "list">, given: FaceReadOptions): ResourceReader {
  const options = { ...given, format: "json" } as const;
  const objectOf = (one: StoredResource): CatalogObject =>
    ({ ref: one.ref, revision: one.revision, value: valueOf(one) ?? {} }) as CatalogObject;
  return async (selector, name) => {
    if (name === undefined) return (await listAll(face, selector, options, objectOf)).items;
    const found = await face.get(parseResourceRef({ ...selector, name }), options).catch(ignoreNotFound);
    return found === undefined ? [] : [objectOf(found)];
  };
}

/** Rethrows every error but `FACE_RESOURCE_NOT_FOUND`. */
export function ignoreNotFound(error: unknown): undefined {
  if (!isFabricError(error, "FACE_RESOURCE_NOT_FOUND")) throw error;
}
