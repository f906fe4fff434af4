import { busError } from "../core/errors.ts";
import { isUnitFile, reviewFile } from "../files.ts";
import type { FileSet } from "../unit-file/file-set.ts";
import type { FileChange } from "../unit-file/install.ts";

/** Throws if `link` or `edit` would store a file that `revoada apply` refuses. */
export function reviewChanges(stored: FileSet, changes: readonly FileChange[]): void {
  const entries = new Map([...stored.entries, ...changes.map(({ path, entry }) => [path, entry] as const)]);
  const files = [...entries].flatMap(([path, entry]) =>
    entry?.text !== undefined && isUnitFile(path) ? { path, text: entry.text } : [],
  );
  for (const file of files.filter(({ path }) => changes.some((change) => change.path === path))) {
    const others = files.filter((one) => one !== file);
    const { error } = reviewFile(file, others);
    if (error !== undefined) throw busError("NotSupported", `Nothing was stored: ${error}.`);
  }
}
