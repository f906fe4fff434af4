import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** A temporary directory. Its removal is registered with `release`, by default for the end of the test. */
export function temporaryDirectory(release: (undo: () => void) => void = onTestFinished): string {
  const directory = mkdtempSync(join(tmpdir(), "revoada-test-"));
  release(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}
