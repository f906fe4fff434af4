import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { FormatRegistry } from "@revoada/fabric";
import { memoryFaceContext } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { onTestFinished } from "vitest";

export function newContext() {
  const directory = mkdtempSync(join(tmpdir(), "revoada-bus-"));
  const stop = new AbortController();
  onTestFinished(() => {
    stop.abort();
    rmSync(directory, { recursive: true });
  });
  return memoryFaceContext({
    directory,
    signal: stop.signal,
    clock: systemClock(),
    random: systemRandom(),
    formats: {} as FormatRegistry,
  });
}
