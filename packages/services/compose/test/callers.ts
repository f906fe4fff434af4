import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Caller, DeployEvent } from "@revoada/compose/deploy";
import { onTestFinished } from "vitest";

/** A user whose home, path and working directory hold only these files. */
export function callerWith(files: Record<string, string> = {}): Caller & { readonly events: DeployEvent[] } {
  const directory = mkdtempSync(join(tmpdir(), "revoada-test-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text, { mode: 0o755 });
  const events: DeployEvent[] = [];
  return {
    workingDirectory: directory,
    environment: { PATH: directory, HOME: directory, DOCKER_CONFIG: directory },
    signal: new AbortController().signal,
    report: (event) => void events.push(event),
    events,
  };
}
