import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { jsonObjectCodec, memoryCatalog, virtualClock } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { removeTree } from "@revoada/utils/runtime";
import { onTestFinished } from "vitest";
import type { BackupHost } from "../src/host.ts";

export const signal: AbortSignal = new AbortController().signal;

/** Node `a` of an empty cluster. Its clock stands still. */
export function fakeHost(given: object = {}): BackupHost {
  const directory = mkdtempSync(join(tmpdir(), "revoada-backup-"));
  onTestFinished(() => removeTree(directory));
  const catalog = memoryCatalog();
  const objects = objectCatalog(catalog, jsonObjectCodec());
  const names = { nodeName: "a", clusterId: "own", restic: "restic" };
  return { ...names, directory, catalog, objects, clock: virtualClock(), ...given } as unknown as BackupHost;
}
