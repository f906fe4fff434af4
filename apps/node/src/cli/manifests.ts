import { readdir, stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { formatResourceRef } from "@revoada/fabric";
import { maxDocumentBytes, maxDocuments } from "@revoada/format";
import { CliFileError, CliFileTooLargeError, CliUsageError } from "../errors.ts";
import { readBounded } from "../files.ts";
import type { FlagSpec, Invocation } from "./command.ts";
import { decodeFile, fileFormats, formatOfName, type InputFile, isUnrelated, type Manifest } from "./file-formats.ts";

const maxFiles = 10_000;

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
  { name: "format", value: "FORMAT", summary: "the format, if the file name does not show it", choices: fileFormats },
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
  const manifests: Manifest[] = [];
  for (const source of invocation.values("file"))
    for await (const file of filesOf(invocation, source)) manifests.push(await decodeFile(invocation, file));
  const count = manifests.reduce((sum, { documents }) => sum + documents.length, 0);
  if (count === 0)
    throw new CliUsageError("CLI_NOTHING_TO_APPLY", `${invocation.values("file").join(", ")}: there is no resource`);
  if (count > maxDocuments)
    throw new CliUsageError("CLI_NOTHING_TO_APPLY", `${count} resources, the limit is ${maxDocuments}`);
  return withoutRepeated(manifests).filter(({ documents }) => documents.length > 0);
}

async function* filesOf(invocation: Invocation, given: string): AsyncGenerator<InputFile> {
  const locate = (source: string): string => resolve(invocation.io.workingDirectory, source);
  const read = async (source: string): Promise<InputFile> => ({
    source,
    path: locate(source),
    bytes: await readBounded(locate(source), maxDocumentBytes, source),
  });
  if (given === "-") return yield { source: "stdin", path: locate("stdin"), bytes: await readStdin(invocation) };
  const names = await listDirectory(locate(given), invocation.has("recursive")).catch((error: unknown) => {
    throw new CliFileError("read", given, error);
  });
  if (names === undefined) return yield await read(given);
  if (names.length > maxFiles) throw new CliUsageError("CLI_NOTHING_TO_APPLY", `${given}: more than ${maxFiles} files`);
  // Beside manifests, other files are usually their inputs, such as the supervisord.conf of an image.
  const hasManifests = names.some(isManifest);
  for (const name of names) {
    const file = await read(join(given, name));
    if (isUnrelated(file)) continue;
    if (isManifest(name) || !hasManifests) yield file;
    else invocation.io.stderr.write(`warning: skipped ${file.source}, which is beside manifests: name it with -f\n`);
  }
}

function isManifest(name: string): boolean {
  return ["yaml", "json", "native"].includes(formatOfName(name) ?? "");
}

/** The sorted files of a known format, with the drop-ins of units. Undefined if `path` is not a directory. */
async function listDirectory(path: string, recursive: boolean): Promise<readonly string[] | undefined> {
  if (!(await stat(path)).isDirectory()) return undefined;
  const names = await readdir(path, { recursive });
  const dropInDirectories = recursive ? [] : names.filter((name) => formatOfName(`/${name}/any.conf`) === "systemd");
  for (const directory of dropInDirectories)
    names.push(...(await readdir(join(path, directory))).map((name) => join(directory, name)));
  const files: string[] = [];
  for (const name of names.filter((one) => formatOfName(join(path, one)) !== undefined).toSorted())
    if (!(await stat(join(path, name))).isDirectory()) files.push(name);
  return files;
}

/** If several files hold a resource, the last one wins, as with kubectl. Twice in one file is an error. */
function withoutRepeated(manifests: readonly Manifest[]): readonly Manifest[] {
  const sources = new Map<string, string>();
  // Procfiles get their names later.
  for (const { source, documents } of manifests.filter(({ namings }) => namings === undefined)) {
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
      ({ ref }) => one.namings !== undefined || sources.get(formatResourceRef(ref)) === one.source,
    ),
  }));
}

async function readStdin(invocation: Invocation): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let total = 0;
  for await (const chunk of invocation.io.stdin) {
    total += chunk.length;
    if (total > maxDocumentBytes) throw new CliFileTooLargeError("stdin", total, maxDocumentBytes);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
