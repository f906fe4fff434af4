/** Checks resources before `apply` stores them, with the code of the faces that will act on them. */
import type {
  FaceKinds,
  FaceKindsContext,
  FacePlugin,
  ObjectValue,
  ResourceDocument,
  ResourceReview,
} from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { writeJson } from "@revoada/format";
import { ambiguousScalars } from "@revoada/format/internal";
import type { Manifest } from "./file-formats.ts";
import { loadKinds } from "./kinds.ts";

/** What a review found, each beginning with its file. */
export interface Findings {
  readonly errors: string[];
  readonly warnings: string[];
}

const maxAmbiguousScalars = 10;

/** The faces that may act on a resource. */
export type FacesOf = (document: ResourceDocument) => Promise<readonly FaceKinds[]>;

/** Loads a face at its first resource. A resource without an `apiVersion` is the user's own. */
export function facesByGroup(plugins: readonly FacePlugin[], context: FaceKindsContext): FacesOf {
  const loaded = new Map<string | undefined, readonly FaceKinds[]>();
  return async ({ ref, value }) => {
    if (typeof (value as ObjectValue | null)?.["apiVersion"] !== "string") return [];
    const group = plugins.some(({ kinds }) => kinds?.group === ref.group) ? ref.group : undefined;
    const faces = loaded.get(group) ?? (await loadKinds(plugins, context, (own) => own === group));
    loaded.set(group, faces);
    return faces;
  };
}

/** A kind with a schema refuses a value of the wrong type. In one without, `country: no` would change silently. */
function ambiguityWarnings({ source, yaml }: Manifest, own: ReadonlySet<string>): readonly string[] {
  if (yaml === undefined || own.size === 0) return [];
  return ambiguousScalars(yaml, (ref) => own.has(formatResourceRef(ref)), maxAmbiguousScalars).map(
    ({ line, text, value }) =>
      `${source}:${line}: ${text} is read as ${writeJson(value)}, as kubectl reads it; put it in quotes if it is text`,
  );
}

/** Has each resource reviewed by the first face that acts on it. */
export async function reviewManifests(facesOf: FacesOf, manifests: readonly Manifest[]): Promise<Findings> {
  const findings: Findings = { errors: [], warnings: [] };
  for (const manifest of manifests) {
    findings.errors.push(...(manifest.errors ?? []));
    const own = new Set<string>();
    for (const document of manifest.documents) {
      const name = formatResourceRef(document.ref);
      let review: ResourceReview | undefined;
      for (const face of await facesOf(document))
        review ??= await face.review?.(document, manifest.isConverted === true);
      if (review === undefined) own.add(name);
      if (review?.error !== undefined) findings.errors.push(`${manifest.source}: ${name}: ${review.error}`);
      for (const warning of review?.warnings ?? []) findings.warnings.push(`${manifest.source}: ${name}: ${warning}`);
    }
    findings.warnings.push(...ambiguityWarnings(manifest, own));
  }
  return findings;
}
