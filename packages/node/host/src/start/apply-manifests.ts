import { applyCompleted } from "@revoada/control/client";
import {
  type Clock,
  FabricError,
  type FaceKinds,
  type FacePlugin,
  type FormatRegistry,
  type Logger,
  type ResourceDocument,
  type ResourceReader,
} from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { objectCatalog, parseResourceRef } from "@revoada/fabric/objects";
import { inNamespace, storedObjectCodec } from "@revoada/format/internal";
import type { ClusterLayers } from "@revoada/formation";

/** Treats a body as the faces' own clients would: objects that name no namespace go to `default`, invalid ones are refused with `FORMAT_INVALID`, and the others are completed. */
export function applyManifests(
  faces: readonly FacePlugin[],
  formats: FormatRegistry,
  logger: Logger,
  clock: Clock,
): ClusterLayers["apply"] {
  const loaders = faces.flatMap(({ kinds }) => kinds ?? []);
  if (loaders.length === 0) return undefined;
  return async (store, catalog, { body, ...input }, options) => {
    const { format, source = `${format} body` } = input;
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
    const facesOf = ({ ref }: ResourceDocument): readonly FaceKinds[] => {
      const owner = known[loaders.findIndex(({ group }) => group !== undefined && group === ref.group)];
      return owner === undefined ? known : [owner];
    };
    for (const document of placed) {
      const name = `${source}: ${formatResourceRef(document.ref)}`;
      for (const face of facesOf(document)) {
        const { error, warnings = [] } = (await face.review?.(document, false)) ?? {};
        if (error !== undefined) throw new FabricError("FORMAT_INVALID", `${name}: ${error}`);
        for (const warning of warnings) logger.warn(`${name}: ${warning}`);
      }
    }
    const original = documents.some(needsNamespace) ? {} : { body };
    return applyCompleted(store, { ...input, ...original, documents: placed, formats, facesOf, clock }, options);
  };
}
