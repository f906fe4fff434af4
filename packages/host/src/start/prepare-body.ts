import {
  FabricError,
  type FacePlugin,
  type FormatRegistry,
  type Logger,
  type ResourceDocument,
  type ResourceReader,
} from "@revoada/fabric";
import { formatResourceRef, objectCatalog, parseResourceRef } from "@revoada/fabric/objects";
import { inNamespace, storedObjectCodec } from "@revoada/format";
import type { ClusterLayers } from "@revoada/formation";

/** Treats a body as the faces' own clients would: objects that name no namespace go to `default`, and invalid ones are refused with `FORMAT_INVALID`. */
export function prepareBody(
  faces: readonly FacePlugin[],
  formats: FormatRegistry,
  logger: Logger,
): ClusterLayers["prepareBody"] {
  const loaders = faces.flatMap(({ kinds }) => kinds ?? []);
  if (loaders.length === 0) return undefined;
  return async ({ format, body, source = `${format} body` }, catalog) => {
    const objects = objectCatalog(catalog, storedObjectCodec(formats));
    const read: ResourceReader = async (selector, name) =>
      name === undefined
        ? (await objects.list(selector)).items
        : [(await objects.get(parseResourceRef({ ...selector, name }))) ?? []].flat();
    const documents = formats.get(format).decode(body, source);
    const known = await Promise.all(loaders.map((kinds) => kinds.load({ read, documents })));
    const kinds = (
      await Promise.all(known.map(async (face) => [...face.kinds, ...((await face.definedKinds?.()) ?? [])]))
    ).flat();
    const needsNamespace = ({ ref }: ResourceDocument): boolean =>
      ref.namespace === undefined &&
      kinds.some(
        (one) =>
          one.group === (ref.group ?? "") && one.kind === ref.kind && one.isNamespaced && !one.isNamespaceOptional,
      );
    const placed = documents.map((one) => (needsNamespace(one) ? inNamespace(one, "default") : one));
    for (const document of placed) {
      const name = `${source}: ${formatResourceRef(document.ref)}`;
      const owner = known[loaders.findIndex(({ group }) => group !== undefined && group === document.ref.group)];
      for (const face of owner === undefined ? known : [owner]) {
        const { error, warnings = [] } = (await face.review?.(document, false)) ?? {};
        if (error !== undefined) throw new FabricError("FORMAT_INVALID", `${name}: ${error}`);
        for (const warning of warnings) logger.warn(`${name}: ${warning}`);
      }
    }
    return documents.some(needsNamespace) ? formats.get(format).encode(placed) : body;
  };
}
