import { readFileSync, renameSync, writeFileSync } from "node:fs";

/** Replaces a small file atomically. It is not synced: it outlives the process, but a power loss may leave it empty. */
export function replaceFile(path: string, text: string, mode: number = 0o666): void {
  writeFileSync(`${path}.new`, text, { mode });
  renameSync(`${path}.new`, path);
}

/** Reads JSON that {@link replaceFile} wrote. Undefined if the file is missing or damaged. */
export function readJsonFile<Content>(path: string): Content | undefined {
  try {
    return JSON.parse(readFileSync(path, "utf8")) as Content;
  } catch {
    return undefined;
  }
}
