/** Units, as commands read, list and review them. */
import type { FaceFile, FaceFileContent, ObjectValue, ResourceDocument, ResourceReview } from "@revoada/fabric";
import { isUnitFile, objectsOfFile, warningsOfFile } from "./files.ts";

export { kinds } from "./files.ts";

export function read({ path, text }: FaceFile): FaceFileContent {
  return { objects: objectsOfFile(path, text), warnings: warningsOfFile(path, text) };
}

/** Checks a UnitFile that was written by hand. The others were checked when they were read. */
export function review({ ref, value }: ResourceDocument, isConverted: boolean): ResourceReview | undefined {
  if (ref.kind !== "UnitFile") return undefined;
  const { path, text, link } = ((value as ObjectValue)["spec"] ?? {}) as ObjectValue;
  if (isConverted || typeof link === "string") return { warnings: [] };
  if (typeof path === "string" && typeof text === "string" && /^(etc|run|lib)\//.test(path) && isUnitFile(path))
    return { warnings: warningsOfFile(path, text) };
  return { error: "expected spec.text, and a spec.path such as lib/web.service", warnings: [] };
}
