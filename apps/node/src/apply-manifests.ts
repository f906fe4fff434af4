/** Applies manifests through a client as `revoada apply` does. */
import { applyCompleted } from "@revoada/control/client";
import {
  type AppliedResource,
  type Face,
  FabricError,
  type FacePlugin,
  type ResourceDocument,
  type ResourceRef,
} from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { defaultFormats } from "@revoada/format";
import { inNamespace } from "@revoada/format/internal";
import { builtinFaces } from "./builtins.ts";
import { defaultNamespace } from "./cli/commands/common.ts";
import type { Manifest } from "./cli/file-formats.ts";
import { firstKind } from "./cli/kinds.ts";
import { facesByGroup, type FacesOf, reviewManifests } from "./cli/review.ts";
import { ignoreNotFound, resourceReader } from "./cli/stored-resources.ts";
import type { NodeClient } from "./client.ts";
import { CliValueError } from "./errors.ts";

/** Options of {@link applyManifests}. */
export interface ApplyManifestsOptions {
  /** The namespace of objects that name none. Default: `default`. */
  readonly namespace?: string | undefined;
  /** Faces besides the built-in ones that check and complete their objects. */
  readonly faces?: readonly FacePlugin[];
  /** Called with each warning that the command would print, such as one about a deprecated version. */
  readonly onWarning?: (warning: string) => void;
  readonly signal?: AbortSignal;
}

type Interruptible = Pick<ApplyManifestsOptions, "signal">;

async function exists(node: NodeClient, ref: ResourceRef, options: Interruptible): Promise<boolean> {
  return (await node.face.get(ref, options).catch(ignoreNotFound)) !== undefined;
}

/** Returns a test for a resource that an early release stored without a namespace, and that has no copy in the default one. */
function strayTest(node: NodeClient, options: Interruptible): (ref: ResourceRef) => Promise<boolean> {
  const hasStrays = new Map<string, boolean>();
  return async (ref) => {
    const { group = "", kind } = ref;
    const key = `${group}/${kind}`;
    if (!hasStrays.has(key))
      hasStrays.set(
        key,
        (await node.face.list({ group, kind, namespace: "" }, { limit: 1, ...options })).items.length > 0,
      );
    if (hasStrays.get(key) === false || !(await exists(node, ref, options))) return false;
    return !(await exists(node, { ...ref, namespace: defaultNamespace }, options));
  };
}

/**
 * The manifests with the namespaces that kubectl would give them. Throws `CLI_INVALID_VALUE` for a resource that names another one than `--namespace`.
 */
export async function withNamespaces(
  node: NodeClient,
  facesOf: FacesOf,
  manifests: readonly Manifest[],
  { namespace: asked, signal, onWarning }: ApplyManifestsOptions,
): Promise<readonly Manifest[]> {
  const isStray = strayTest(node, { ...(signal && { signal }) });
  const place = async (source: string, document: ResourceDocument): Promise<ResourceDocument> => {
    const { ref } = document;
    const name = `${source}: ${formatResourceRef(ref)}`;
    if (asked !== undefined && ref.namespace !== undefined && ref.namespace !== asked)
      throw new CliValueError(`${name} belongs to another namespace than --namespace ${asked}`);
    if (ref.namespace !== undefined) return document;
    const faces = await facesOf(document);
    const known = await firstKind(faces, ({ group, kind }) => group === (ref.group ?? "") && kind === ref.kind);
    if (!known?.isNamespaced || known.isNamespaceOptional) return document;
    if (asked !== undefined || !(await isStray(ref))) return inNamespace(document, asked ?? defaultNamespace);
    onWarning?.(
      `${name} stays without a namespace, where kubectl and pods miss it; to move it, delete it and apply it again`,
    );
    return document;
  };
  const placed: Manifest[] = [];
  for (const manifest of manifests) {
    const documents: ResourceDocument[] = [];
    for (const document of manifest.documents) documents.push(await place(manifest.source, document));
    placed.push({ ...manifest, documents });
  }
  return placed;
}

/**
 * Applies the manifests of a body in one transaction, as `revoada apply` does: each object is checked, gets its namespace and defaults,
 * and keeps its identity. Rejects with `FORMAT_INVALID` if one is invalid. `node.face.apply` stores a body as it is.
 */
export async function applyManifests(
  node: NodeClient,
  { body, ...input }: Parameters<Face["apply"]>[0],
  options: ApplyManifestsOptions = {},
): Promise<readonly AppliedResource[]> {
  const { format, source = `${format} body` } = input;
  const { faces = [], onWarning, signal } = options;
  const interruptible = { ...(signal && { signal }) };
  const formats = defaultFormats();
  const documents = formats.get(format).decode(body, source);
  const read = resourceReader(node.face, { consistency: "stale", ...interruptible });
  const facesOf = facesByGroup([...faces, ...builtinFaces], { documents, read });
  const placed = await withNamespaces(node, facesOf, [{ source, format, documents }], options);
  const { errors, warnings } = await reviewManifests(facesOf, placed);
  for (const warning of warnings) onWarning?.(warning);
  if (errors[0] !== undefined) throw new FabricError("FORMAT_INVALID", errors[0]);
  const completed = { ...input, documents: placed.flatMap((manifest) => manifest.documents), formats, facesOf };
  return applyCompleted(node.face, completed, interruptible);
}
