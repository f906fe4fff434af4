import type { PrivateCatalog, ResourceSelector, Revision } from "@revoada/fabric";
import { objectCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";

/** Resolves once an object matches one of the selectors, and calls `onNone` if it has to wait for one. Decodes no object. */
export async function untilExists(
  selectors: readonly ResourceSelector[],
  context: { readonly catalog: PrivateCatalog; readonly signal: AbortSignal },
  onNone?: () => void,
): Promise<void> {
  const objects = objectCatalog(context.catalog, storedObjectCodec(defaultFormats()));
  const pages = await Promise.all(
    selectors.map((selector) => objects.list(selector, { limit: 1, count: false, signal: context.signal })),
  );
  if (pages.some(({ items }) => items.length > 0)) return;
  const fromRevision = (Math.min(...pages.map(({ revision }) => revision)) + 1) as Revision;
  const found = new AbortController();
  const watches = selectors.map(async (selector) => {
    const options = { fromRevision, previous: false, signal: AbortSignal.any([context.signal, found.signal]) };
    for await (const batch of objects.watch(selector, options)) if (batch.type === "changes") return;
    throw new Error("the watch ended");
  });
  onNone?.();
  await Promise.race(watches).finally(() => found.abort());
}
