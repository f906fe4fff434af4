import { FabricError } from "@revoada/fabric";
import { expect, test } from "vitest";
import type { NodeEnd } from "../src/node-process.ts";
import { runAgain } from "../src/start/run-again.ts";

const damaged: NodeEnd = {
  reason: "failed",
  error: new FabricError("CATALOG_STORE_CORRUPT", "a node fails its check"),
};
const otherFailure: NodeEnd = { reason: "failed", error: new Error("a bug") };

/** How often a node runs that ends in these ways, one after the other, and the end that counts. */
async function runsOf(...ends: readonly NodeEnd[]): Promise<readonly [number, NodeEnd]> {
  let runs = 0;
  const end = await runAgain(async () => ends[runs++] as NodeEnd, new AbortController().signal);
  return [runs, end];
}

test("a node whose store was found to be damaged is started again, three times at most", async () => {
  expect(await runsOf(damaged, { reason: "stopped" })).toEqual([2, { reason: "stopped" }]);
  expect(await runsOf(damaged, damaged, { reason: "rotated" }, damaged, damaged)).toEqual([5, damaged]);
});

test("a node that failed for another reason, or was stopped, is not started again", async () => {
  expect(await runsOf(otherFailure)).toEqual([1, otherFailure]);
  expect(await runAgain(async () => damaged, AbortSignal.abort())).toEqual(damaged);
});
