import { mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ServedFaceContext, silentLogger } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { revocationFile } from "../src/grant-files.ts";
import { Revocations } from "../src/revocations.ts";

test("a replica that is behind at its start does not make new links older than a revocation", async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), "revocations-"));
  const published = async (revision: number, isStarting: boolean): Promise<number> => {
    const context = {
      access: { lastRevocation: async () => revision },
      node: { directory: directory.path },
      clock: virtualClock(),
      logger: silentLogger,
      signal: new AbortController().signal,
    };
    await new Revocations(context as unknown as ServedFaceContext).publish({ isStarting });
    return JSON.parse(readFileSync(join(directory.path, revocationFile), "utf8")).revision;
  };
  expect(await published(7, true)).toBe(7);
  expect(await published(0, true)).toBe(7);
  expect(await published(9, true)).toBe(9);
  expect(await published(2, false)).toBe(2);
});
