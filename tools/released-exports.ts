/**
 * Keeps released exports from disappearing. The API reports cannot, because `pnpm api` rewrites them.
 */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseSync } from "oxc-parser";
import type { WorkspacePackage } from "./workspace.ts";

/** The names of each entry point. One that exists only as a type begins with `type:`. */
export type Exports = ReadonlyMap<string, readonly string[]>;

const lineWidth = 120;

function withoutKind(name: string): string {
  return name.replace(/^type:/, "");
}

function namesOf(file: string, entryFiles: ReadonlyMap<string, string>): readonly string[] {
  const statements = parseSync(file, readFileSync(file, "utf8")).module.staticExports;
  const behindStar = (specifier: string): readonly string[] =>
    namesOf(entryFiles.get(specifier) ?? join(dirname(file), specifier), entryFiles);
  return statements
    .flatMap(({ entries }) => entries)
    .flatMap(({ exportName, moduleRequest, isType }) => {
      const names = exportName.name === null ? behindStar(moduleRequest?.value ?? "") : [exportName.name];
      return isType ? names.map((name) => `type:${withoutKind(name)}`) : names;
    });
}

/** The source file of each entry point of the packages in `directory`. */
export function entryFilesOf(directory: string, packages: readonly WorkspacePackage[]): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  for (const { folder, manifest } of packages) {
    for (const [subpath, target] of Object.entries(manifest.exports ?? {})) {
      const source = typeof target === "object" ? target["@revoada/source"] : undefined;
      if (typeof source === "string") files.set(manifest.name + subpath.slice(1), join(directory, folder, source));
    }
  }
  return files;
}

/** Reads what the packages in `directory` export from their sources. `/internal` promises nothing and is left out. */
export function currentExports(directory: string, packages: readonly WorkspacePackage[]): Exports {
  const files = entryFilesOf(directory, packages);
  const promised = [...files].filter(([entry]) => !entry.endsWith("/internal"));
  return new Map(promised.map(([entry, file]) => [entry, namesOf(file, files)]));
}

/** Describes each released name that is gone. A type may become a class, but a class may not become a type. */
export function removedExports(released: Exports, current: Exports): readonly string[] {
  return [...released].flatMap(([entry, names]) => {
    const present = current.get(entry);
    if (present === undefined) return [`${entry} was released and is no entry point any more`];
    return names
      .filter((name) => !present.includes(name) && !present.includes(withoutKind(name)))
      .map((name) => `${entry} no longer exports ${withoutKind(name)}, which was released: deprecate it instead`);
  });
}

/** Parses paragraphs that each hold an entry point and its names. */
export function parseExports(text: string): Exports {
  const paragraphs = text.split("\n\n").map((paragraph) => paragraph.trim().split(/\s+/));
  return new Map(paragraphs.map(([entry = "", ...names]) => [entry, names]));
}

/** Writes the union of `lists` as {@link parseExports} reads it. */
export function formatExports(...lists: readonly Exports[]): string {
  const entries = new Set(lists.flatMap((list) => [...list.keys()]));
  const paragraphs = [...entries].toSorted().map((entry) => {
    const names = new Set(lists.flatMap((list) => list.get(entry) ?? []));
    const lines =
      [...names]
        .toSorted()
        .join(" ")
        .match(new RegExp(`\\S.{0,${lineWidth - 3}}(?= |$)`, "g")) ?? [];
    return `${[entry, ...lines].join("\n  ")}\n`;
  });
  return paragraphs.join("\n");
}
