/** Programs, as commands read, list and review them. */
import { dirname, join } from "node:path";
import {
  FabricError,
  type FaceFile,
  type FaceFileContent,
  type FaceFileReader,
  type FileResources,
  type ObjectValue,
  type ResourceDocument,
  type ResourceReader,
  type ResourceReview,
} from "@revoada/fabric";
import { namingsOf, objectsOfFile, type Program, reviewProgram, unknownPartsOfFile, warningsOf } from "./files.ts";
import { apiGroup } from "./objects.ts";

export { kinds } from "./files.ts";

const selector = { group: apiGroup, kind: "Program" };

export function read({ source, path, text, environment }: FaceFile): FaceFileContent {
  const objects = objectsOfFile(path, text, environment);
  const dropped = [...unknownPartsOfFile(path, text, environment), ...objects.flatMap(warningsOf)];
  return { objects, errors: dropped.map((error) => `${source}: ${error}`) };
}

/** Checks a Program that was written by hand. The others were checked when they were read. */
export function review({ ref, value }: ResourceDocument, isConverted: boolean): ResourceReview | undefined {
  if (ref.kind !== selector.kind) return undefined;
  return isConverted ? { warnings: [] } : reviewProgram(ref, value as ObjectValue);
}

export const procfiles: FaceFileReader = {
  read: (file) =>
    read(/\/Procfile(?:\.[^/]+)?$/i.test(file.path) ? file : { ...file, path: join(dirname(file.path), "Procfile") }),
  chooseNames,
};

/** The directory in which the processes of a Program run. */
function directoryOf(program: unknown): unknown {
  return (program as Partial<Program> | undefined)?.spec?.processes?.[0]?.["directory"];
}

/**
 * Names the Program of each Procfile so that it replaces only its own: it keeps the name under which its directory is stored, or else takes the shortest
 * that is free.
 */
async function chooseNames(
  files: readonly FileResources[],
  others: readonly ResourceDocument[],
  readStored: ResourceReader,
): Promise<readonly FileResources[]> {
  const given = others.filter(({ ref }) => ref.kind === selector.kind);
  const programs = new Map<string, unknown>(given.map(({ ref, value }) => [ref.name, value]));
  const named: FileResources[] = [];
  for (const { source, documents, warnings = [] } of files) {
    const namings = documents
      .flatMap(({ value }) => namingsOf(value as unknown as Program))
      .map((one) => ({ ref: { ...selector, name: one.metadata.name }, value: one as unknown as ObjectValue }));
    for (const { ref } of namings)
      if (!programs.has(ref.name)) programs.set(ref.name, (await readStored(selector, ref.name))[0]?.value);
    const own = namings.find(({ ref, value }) => directoryOf(programs.get(ref.name)) === directoryOf(value));
    const chosen = own ?? namings.find(({ ref }) => programs.get(ref.name) === undefined);
    if (chosen === undefined)
      throw new FabricError("FACE_DUPLICATE_RESOURCE", `${source}: other programs have all names that it can take`);
    programs.set(chosen.ref.name, chosen.value);
    const note = `${source}: program ${namings[0]?.ref.name} is another one, so this one is ${chosen.ref.name}`;
    named.push({
      source,
      documents: [chosen],
      warnings: own || chosen === namings[0] ? warnings : [...warnings, note],
    });
  }
  // Of several Procfiles in one directory, the last counts.
  const isLast = ({ ref, value }: ResourceDocument): boolean => programs.get(ref.name) === value;
  return named.map((file) => ({ ...file, documents: file.documents.filter(isLast) }));
}
