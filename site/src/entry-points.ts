import { posix } from "node:path";
import { isInternal, publishedPackages, readSource } from "../../tools/workspace.ts";

export interface EntryPoint {
  /** What users import. */
  readonly specifier: string;
  readonly source: string;
  /** True if the first comment of the source has `@internal`. */
  readonly isPlumbing: boolean;
}

/** The entry points of the published libraries. */
export function entryPoints(): readonly EntryPoint[] {
  const entries: EntryPoint[] = [];
  for (const { folder, manifest } of publishedPackages()) {
    if (!folder.startsWith("packages/")) continue;
    for (const [subpath, target] of Object.entries(manifest.exports ?? {})) {
      const file = typeof target === "object" ? target["@revoada/source"] : undefined;
      const specifier = posix.join(manifest.name, subpath);
      if (typeof file !== "string" || isInternal(specifier)) continue;
      const source = posix.join(folder, file);
      const [comment = ""] = readSource(source).split("*/", 1);
      entries.push({ specifier, source, isPlumbing: comment.includes("@internal") });
    }
  }
  return entries;
}
