import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { succeedPrevious } from "../src/worker/assignment.ts";
import { AllocationDirectory } from "../src/worker/directory.ts";

test.skipIf(process.platform !== "linux")(
  "a sticky disk takes nothing from a task directory that links outside",
  async () => {
    const base = mkdtempSync(join(tmpdir(), "revoada-sticky-"));
    onTestFinished(() => rmSync(base, { recursive: true }));
    for (const path of ["outside/local", "old/allocation"]) mkdirSync(join(base, path), { recursive: true });
    symlinkSync(join(base, "outside"), join(base, "old/allocation/web"));
    const context = {
      agent: { directory: join(base, "new"), runs: () => new Map(), objects: { get: async () => undefined } },
      assignment: {
        allocation: { PreviousAllocation: "old" },
        group: { EphemeralDisk: { Sticky: true }, Tasks: [{ Name: "web" }] },
      },
      directory: new AllocationDirectory(join(base, "new/allocation")),
    };
    await expect(succeedPrevious(context as never, new AbortController().signal)).rejects.toThrow("escapes");
    expect(readdirSync(join(base, "outside"))).toEqual(["local"]);
  },
);
