import { encodingAuditor } from "@revoada/audit/internal";
import type { ServedFace, ServedFaceContext, StartedFace } from "@revoada/fabric";

/** Starts a face whose calls go to `append`, encoded in this thread. */
export async function startAudited(
  face: ServedFace,
  context: ServedFaceContext,
  append: (entry: string) => void,
): Promise<StartedFace> {
  const audit = encodingAuditor(face.manifest.name, context.clock, append);
  if (face.manifest.auditsRequests === true) return face.start({ ...context, audit });
  return (await import("./context-calls.ts")).startObserved(face, { ...context, audit }, audit);
}
