import { readFileSync, renameSync, writeFileSync } from "node:fs";

/** Reads what {@link save} wrote. Undefined if the file is missing, or was torn by a power cut. */
export function load<T>(path: string): T | undefined {
  try {
    return JSON.parse(readFileSync(path, "utf8")) as T;
  } catch {
    return undefined;
  }
}

/** Keeps a small value across restarts of the daemon. */
export function save(path: string, value: unknown): void {
  writeFileSync(`${path}.new`, JSON.stringify(value), { mode: 0o600 });
  renameSync(`${path}.new`, path);
}
