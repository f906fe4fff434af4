import { isFabricError, type PlainValue, type ResourceDocument } from "@revoada/fabric";
import type { NodeClient } from "../client.ts";
import { CliUsageError } from "../errors.ts";
import type { Manifest } from "./file-formats.ts";
import { valueOf } from "./resource-access.ts";

/** The directory in which the processes of a Program run. */
function directoryOf(program: PlainValue): unknown {
  const { spec } = (program ?? {}) as { spec?: { processes?: readonly ({ directory?: unknown } | null)[] } };
  return spec?.processes?.[0]?.directory;
}

/**
 * Names the Program of each Procfile so that it replaces only its own: it keeps the name under which its directory is stored, or else takes the shortest
 * that is free.
 */
export async function withProcfileNames(
  node: NodeClient,
  manifests: readonly Manifest[],
  signal: AbortSignal,
): Promise<readonly Manifest[]> {
  const isProgram = ({ ref }: ResourceDocument): boolean => ref.kind === "Program";
  const others = manifests.flatMap(({ namings, documents }) => (namings ? [] : documents.filter(isProgram)));
  const programs = new Map(others.map(({ ref, value }): [string, PlainValue | undefined] => [ref.name, value]));
  const named: Manifest[] = [];
  for (const manifest of manifests) {
    const { namings, source } = manifest;
    if (namings === undefined) {
      named.push(manifest);
      continue;
    }
    for (const { ref } of namings)
      if (!programs.has(ref.name))
        programs.set(ref.name, await node.face.get(ref, { signal }).then(valueOf, unlessMissing));
    const isOwn = ({ ref, value }: ResourceDocument): boolean =>
      directoryOf(programs.get(ref.name) ?? null) === directoryOf(value);
    const own = namings.find(isOwn);
    const chosen = own ?? namings.find(({ ref }) => programs.get(ref.name) === undefined);
    if (chosen === undefined)
      throw new CliUsageError("FACE_DUPLICATE_RESOURCE", `${source}: other programs have all names that it can take`);
    programs.set(chosen.ref.name, chosen.value);
    const note = `${source}: program ${namings[0]?.ref.name} is another one, so this one is ${chosen.ref.name}`;
    const warnings = [...(manifest.warnings ?? []), ...(own || chosen === namings[0] ? [] : [note])];
    named.push({ ...manifest, documents: [chosen], warnings });
  }
  // Of several Procfiles in one directory, the last counts.
  return named.filter(({ namings, documents: [one] }) => !namings || programs.get(one?.ref.name ?? "") === one?.value);
}

function unlessMissing(error: unknown): undefined {
  if (!isFabricError(error, "FACE_RESOURCE_NOT_FOUND")) throw error;
  return undefined;
}
