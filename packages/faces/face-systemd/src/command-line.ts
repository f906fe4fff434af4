/** Units, as commands read, list and review them. */
import type {
  FaceFile,
  FaceFileContent,
  FaceKinds,
  FaceKindsContext,
  ObjectValue,
  ResourceDocument,
  ResourceReview,
} from "@revoada/fabric";
import { unknownFieldsError } from "@revoada/workload/internal/controller";
import { isUnitFile, kinds, objectsOfFile, reviewFile } from "./files.ts";
import { group } from "./names.ts";
import type { SourceFile } from "./unit-file/definition.ts";

const kind = "UnitFile";

export function read({ path, text }: FaceFile): FaceFileContent {
  return { objects: objectsOfFile(path, text) };
}

const specOf = (value: unknown): ObjectValue => ((value as ObjectValue | undefined)?.["spec"] ?? {}) as ObjectValue;

function fileOf(value: unknown): SourceFile | undefined {
  const { path, text } = specOf(value);
  const isFile =
    typeof path === "string" && typeof text === "string" && /^(etc|run|lib)\//.test(path) && isUnitFile(path);
  return isFile ? { path, text } : undefined;
}

/** The files that the cluster will have. */
async function allFiles({ documents, read: readStored }: FaceKindsContext): Promise<readonly SourceFile[]> {
  const objects = [...(await readStored({ group, kind })), ...documents.filter(({ ref }) => ref.kind === kind)];
  const files = objects.flatMap(({ value }) => fileOf(value) ?? []);
  return [...new Map(files.map((file) => [file.path, file])).values()];
}

export function faceKinds(context: FaceKindsContext): FaceKinds {
  let files: Promise<readonly SourceFile[]> | undefined;
  const review = async ({ ref, value }: ResourceDocument): Promise<ResourceReview | undefined> => {
    if (ref.kind !== kind) return undefined;
    const unknown = unknownFieldsError(value, ["path", "text", "link"]);
    if (unknown !== undefined) return { error: unknown, warnings: [] };
    if (typeof specOf(value)["link"] === "string") return { warnings: [] };
    const file = fileOf(value);
    if (file === undefined)
      return { error: "expected spec.text, and a spec.path such as lib/web.service", warnings: [] };
    files ??= allFiles(context);
    return reviewFile(
      file,
      (await files).filter(({ path }) => path !== file.path),
    );
  };
  return { kinds, review };
}
