/** The file formats of `apply` and `delete`. The parsers of faces are imported only for their files. */
import { dirname, join, resolve } from "node:path";
import type { ResourceDocument, ResourceFormat } from "@revoada/fabric";
import { decodeText, defaultFormats, FormatInvalidError, isEmptyBody, maxDocumentBytes } from "@revoada/format";
import type { HclBody, HclOptions } from "@revoada/format/hcl";
import { CliUsageError } from "../errors.ts";
import { readBounded } from "../files.ts";
import type { Invocation } from "./command.ts";

export const fileFormats = ["yaml", "json", "native", "hcl", "systemd", "supervisor", "procfile"] as const;
type FileFormat = (typeof fileFormats)[number];

/** The first match counts, so that a drop-in is not taken for supervisor configuration. */
const namePatterns: readonly (readonly [RegExp, FileFormat])[] = [
  [/\.ya?ml$/i, "yaml"],
  [/\.json$/i, "json"],
  [/\.rvd$/i, "native"],
  [/\.(?:hcl|nomad)$/i, "hcl"],
  [/\.(?:service|timer|target|socket|path)$|[./](?:service|timer|target|socket|path)\.d\/[^/]+\.conf$/, "systemd"],
  [/\.(?:conf|ini)$/i, "supervisor"],
  [/\/Procfile(?:\.[^/]+)?$/i, "procfile"],
];

/** What marks the content of formats whose extensions other programs use too. */
const contentPatterns: Partial<Record<FileFormat, RegExp>> = {
  hcl: /^[ \t]*(?:job\s+"?[^\n:={]+\{|kind\s*=)/m,
  supervisor: /^[ \t]*\[(?:supervisord\]|include\]|(?:program|group|eventlistener|fcgi-program):)/m,
};

export interface InputFile {
  /** The name in messages: the path as it was given, or `stdin`. */
  readonly source: string;
  /** The absolute path. */
  readonly path: string;
  readonly bytes: Uint8Array;
}

/** The resources of one file. */
export interface Manifest {
  readonly source: string;
  /** The format in which they are stored. */
  readonly format: ResourceFormat;
  readonly documents: readonly ResourceDocument[];
  /** True for a face's own file format, whose objects have only a name and a `spec`. */
  readonly isConverted?: boolean;
  readonly warnings?: readonly string[];
  /** The text of a YAML file. */
  readonly yaml?: string;
  /** For a Procfile, its Program under each name that it can take. */
  readonly namings?: readonly ResourceDocument[];
}

export function formatOfName(path: string): FileFormat | undefined {
  return namePatterns.find(([pattern]) => pattern.test(path))?.[1];
}

/** True for files that only look like resources by name, such as `nginx.conf`, `vars.hcl` or `Procfile.dev`. */
export function isUnrelated(file: InputFile): boolean {
  const format = formatOfName(file.path) ?? "yaml";
  if (format === "procfile") return !/\/Procfile$/i.test(file.path);
  return !/\.nomad(?:\.hcl)?$/i.test(file.path) && contentPatterns[format]?.test(lossyText(file)) === false;
}

/** Decodes a file by `--format`, its name or its content. A file with only comments has no documents. */
export async function decodeFile(invocation: Invocation, file: InputFile): Promise<Manifest> {
  try {
    const format = invocation.value("format") as FileFormat | undefined;
    return await (format === undefined ? decodeByName(invocation, file) : decodeAs(invocation, file, format));
  } catch (error) {
    if (isEmptyBody(error)) return { source: file.source, format: "yaml", documents: [] };
    throw error;
  }
}

/** kubectl reads JSON and YAML whatever the name says, so the name decides only which error is shown and what else a file can be. */
async function decodeByName(invocation: Invocation, file: InputFile): Promise<Manifest> {
  const format = formatOfName(file.path);
  if (format === undefined) return decodeByContent(invocation, file);
  if (format === "json" || format === "yaml")
    return decodeAs(invocation, file, format).catch((error: unknown) =>
      decodeAs(invocation, file, format === "json" ? "yaml" : "json").catch(() => Promise.reject(error)),
    );
  const manifest = /apiVersion"?\s*:/.test(lossyText(file))
    ? await decodeManifest(invocation, file).catch(() => undefined)
    : undefined;
  return manifest ?? decodeAs(invocation, file, format);
}

function decodeManifest(invocation: Invocation, file: InputFile): Promise<Manifest> {
  return decodeAs(invocation, file, "json").catch(() => decodeAs(invocation, file, "yaml"));
}

/** JSON and YAML come first, since a manifest can embed a file of any other format. */
async function decodeByContent(invocation: Invocation, file: InputFile): Promise<Manifest> {
  try {
    return await decodeManifest(invocation, file);
  } catch (error) {
    const text = lossyText(file);
    const format = fileFormats.find((candidate) => contentPatterns[candidate]?.test(text));
    if (format === undefined || /^kind:/m.test(text)) throw error;
    return decodeAs(invocation, file, format);
  }
}

async function decodeAs(invocation: Invocation, file: InputFile, format: FileFormat): Promise<Manifest> {
  const { source, path, bytes } = file;
  switch (format) {
    case "hcl":
      return decodeHcl(invocation, file);
    case "systemd": {
      const { objectsOfFile, warningsOfFile } = await import("@revoada/face-systemd/files");
      const text = lossyText(file);
      return converted(source, objectsOfFile(path, text), warningsOfFile(path, text));
    }
    case "supervisor":
    case "procfile": {
      const { namingsOf, objectsOfFile, warningsOf } = await import("@revoada/face-bare-metal/files");
      const named = format === "procfile" && formatOfName(path) !== format ? join(dirname(path), "Procfile") : path;
      const programs = objectsOfFile(named, decodeText(bytes, source), invocation.io.environment);
      const warnings = programs.flatMap(warningsOf).map((warning) => `${source}: ${warning}`);
      const manifest = converted(source, programs, warnings);
      if (format === "supervisor") return manifest;
      return { ...manifest, namings: converted(source, programs.flatMap(namingsOf), []).documents };
    }
    default: {
      const documents = defaultFormats().get(format).decode(bytes, source);
      return { source, format, documents, ...(format === "yaml" ? { yaml: decodeText(bytes, source) } : {}) };
    }
  }
}

function converted(source: string, objects: readonly object[], warnings: readonly string[]): Manifest {
  const documents = defaultFormats()
    .get("json")
    .decode(Buffer.from(JSON.stringify(objects)), source);
  return { source, format: "json", documents, isConverted: true, warnings };
}

/** Tolerates bytes that are not UTF-8, as systemd does in comments. */
function lossyText({ bytes, source }: InputFile): string {
  try {
    return decodeText(bytes, source);
  } catch (error) {
    if (!(error instanceof FormatInvalidError)) throw error;
    return new TextDecoder().decode(bytes);
  }
}

/** A file with a `job` block is a Nomad job. Any other holds resources. */
async function decodeHcl(invocation: Invocation, { source, path, bytes }: InputFile): Promise<Manifest> {
  const { hclFormat, parseHcl } = await import("@revoada/format/hcl");
  const text = decodeText(bytes, source);
  const { blocks } = parseHcl(text, source);
  const options = await hclVariables(invocation);
  const declared = blocks.flatMap(({ type, labels, body }) =>
    type === "variables" ? [...body.attributes.keys()] : labels,
  );
  const warnings = Object.keys(flagVariables(invocation))
    .filter((name) => !declared.includes(name))
    .map((name) => `${source}: --var ${name} is not declared in this file`);
  if (!blocks.some(({ type }) => type === "job"))
    return { source, format: "json", documents: hclFormat(options).decode(bytes, source), warnings };
  const { objectsOfFile } = await import("@revoada/face-nomad/files");
  return converted(
    source,
    objectsOfFile(path, text, { ...options, source, namespace: invocation.value("namespace") }),
    warnings,
  );
}

/** As in Nomad, `--var` overrides `--var-file`, which overrides `NOMAD_VAR_name`. */
async function hclVariables(invocation: Invocation): Promise<HclOptions> {
  const { parseHcl } = await import("@revoada/format/hcl");
  const { workingDirectory, environment } = invocation.io;
  const variableFiles: HclBody[] = [];
  for (const name of invocation.values("var-file")) {
    const bytes = await readBounded(resolve(workingDirectory, name), maxDocumentBytes, name);
    variableFiles.push(parseHcl(decodeText(bytes, name), name));
  }
  const inherited = Object.entries(environment).flatMap(([key, value = ""]) => {
    const name = /^NOMAD_VAR_(.+)/.exec(key)?.[1];
    return name === undefined || variableFiles.some(({ attributes }) => attributes.has(name))
      ? []
      : [[name, value] as const];
  });
  return { variableFiles, variables: { ...Object.fromEntries(inherited), ...flagVariables(invocation) } };
}

function flagVariables(invocation: Invocation): Record<string, string> {
  return Object.fromEntries(
    invocation.values("var").map((pair) => {
      const equals = pair.indexOf("=");
      if (equals < 1)
        throw new CliUsageError("CLI_INVALID_VALUE", `--var: expected NAME=VALUE, got ${JSON.stringify(pair)}`);
      return [pair.slice(0, equals), pair.slice(equals + 1)];
    }),
  );
}
