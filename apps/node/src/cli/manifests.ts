import { readdir, stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import type { ResourceReader } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { maxDocumentBytes, maxDocuments } from "@revoada/format/internal";
import { CliFileError } from "@revoada/host/internal/client";
import { builtinFaces } from "../builtins.ts";
import { CliUsageError } from "../errors.ts";
import type { FlagSpec, Invocation } from "./command.ts";
import { FileFormats, formatNames, type InputFile, type Manifest } from "./file-formats.ts";
import { readInput, readStdin } from "./files.ts";
import { pluginsOf } from "./plugins.ts";

const maxFiles = 10_000;

export const formatFlag: FlagSpec = {
  name: "format",
  value: "FORMAT",
  summary: "the format, if the file name does not show it",
  choices: formatNames(builtinFaces),
  hasMoreChoices: true,
};

/** The flags that select and parse files. */
export const manifestFlags: readonly FlagSpec[] = [
  {
    name: "file",
    short: "f",
    value: "FILE|DIR|-",
    summary: "a file, a directory of files, or - for standard input",
    completes: "file",
    repeatable: true,
  },
  { name: "recursive", short: "R", summary: "include subdirectories" },
  formatFlag,
  { name: "var", value: "NAME=VALUE", summary: "set a variable of HCL files", repeatable: true },
  {
    name: "var-file",
    value: "FILE",
    summary: "set variables of HCL files from a file",
    completes: "file",
    repeatable: true,
  },
];

/**
 * Reads everything that `--file` names, in order, and skips files without resources.
 *
 * Rejects with `FORMAT_INVALID`, or with `CLI_NOTHING_TO_APPLY` if there is no resource at all.
 */
export async function readManifests(invocation: Invocation): Promise<readonly Manifest[]> {
  const formats = new FileFormats(invocation, await pluginsOf(invocation));
  const manifests: Manifest[] = [];
  for (const source of invocation.values("file"))
    for await (const file of filesOf(invocation, formats, source)) manifests.push(await formats.decode(file));
  const count = manifests.reduce((sum, { documents }) => sum + documents.length, 0);
  if (count === 0 && !manifests.some(isRelevant))
    throw new CliUsageError("CLI_NOTHING_TO_APPLY", `${invocation.values("file").join(", ")}: there is no resource`);
  if (count > maxDocuments)
    throw new CliUsageError("CLI_NOTHING_TO_APPLY", `${count} resources, the limit is ${maxDocuments}`);
  return withoutRepeated(manifests).filter(isRelevant);
}

function isRelevant({ documents, errors = [] }: Manifest): boolean {
  return documents.length + errors.length > 0;
}

/** Lets the formats whose files do not name their resources choose the names. */
export async function withNames(manifests: readonly Manifest[], read: ResourceReader): Promise<readonly Manifest[]> {
  const groups = Map.groupBy(manifests, ({ chooseNames }) => chooseNames);
  const others = (groups.get(undefined) ?? []).flatMap(({ documents }) => documents);
  const named = new Map<Manifest, Manifest>();
  for (const [chooseNames, files] of groups) {
    const chosen = await chooseNames?.(files, others, read);
    for (const [index, file] of files.entries()) named.set(file, { ...file, ...chosen?.[index] });
  }
  return manifests.flatMap((file) => named.get(file) ?? []).filter(isRelevant);
}

async function* filesOf(invocation: Invocation, formats: FileFormats, given: string): AsyncGenerator<InputFile> {
  const locate = (source: string): string => resolve(invocation.io.workingDirectory, source);
  const read = async (source: string): Promise<InputFile> => ({
    source,
    path: locate(source),
    bytes: await readInput(invocation, source, maxDocumentBytes),
  });
  if (given === "-")
    return yield { source: "stdin", path: locate("stdin"), bytes: await readStdin(invocation, maxDocumentBytes) };
  const names = await listDirectory(formats, locate(given), invocation.has("recursive")).catch((error: unknown) => {
    throw new CliFileError("read", given, error);
  });
  if (names === undefined) return yield await read(given);
  if (names.length > maxFiles) throw new CliUsageError("CLI_NOTHING_TO_APPLY", `${given}: more than ${maxFiles} files`);
  const isManifest = (name: string): boolean => typeof formats.ofPath(locate(join(given, name))) === "string";
  // Beside manifests, other files are usually their inputs, such as the supervisord.conf of an image.
  const hasManifests = names.some(isManifest);
  for (const name of names) {
    const file = await read(join(given, name));
    if (formats.isUnrelated(file)) continue;
    if (isManifest(name) || !hasManifests) yield file;
    else invocation.io.stderr.write(`warning: skipped ${file.source}, which is beside manifests: name it with -f\n`);
  }
}

/** The sorted files of a known format. Undefined if `path` is not a directory. */
async function listDirectory(
  formats: FileFormats,
  path: string,
  recursive: boolean,
): Promise<readonly string[] | undefined> {
  if (!(await stat(path)).isDirectory()) return undefined;
  const names = await readdir(path, { recursive });
  const subdirectories = recursive ? [] : names.filter((name) => formats.isReadWithParent(join(path, name)));
  for (const directory of subdirectories)
    names.push(...(await readdir(join(path, directory))).map((name) => join(directory, name)));
  const files: string[] = [];
  for (const name of names.filter((one) => formats.ofPath(join(path, one)) !== undefined).toSorted())
    if (!(await stat(join(path, name))).isDirectory()) files.push(name);
  return files;
}

/** If several files hold a resource, the last one wins, as with kubectl. Twice in one file is an error. */
function withoutRepeated(manifests: readonly Manifest[]): readonly Manifest[] {
  const sources = new Map<string, string>();
  for (const { source, documents } of manifests.filter(({ chooseNames }) => chooseNames === undefined)) {
    for (const { ref } of documents) {
      const name = formatResourceRef(ref);
      if (sources.get(name) === source)
        throw new CliUsageError("FACE_DUPLICATE_RESOURCE", `${source}: ${name} is given twice`);
      sources.set(name, source);
    }
  }
  return manifests.map((one) => ({
    ...one,
    documents: one.documents.filter(
      ({ ref }) => one.chooseNames !== undefined || sources.get(formatResourceRef(ref)) === one.source,
    ),
  }));
}
